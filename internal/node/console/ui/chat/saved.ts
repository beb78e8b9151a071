// What outlasts a page is in the site's own storage. No cookie is used, so blocking those of third parties changes nothing.

export interface Saved {
  token?: string // of an anonymous visitor
  seen?: string // the newest entry that was shown
  wrote?: number // when the visitor last did
  unsent?: { id: string; text: string }[]
}

const memory = new Map<string, string>() // where storage is denied or full

export function load(key: string): Saved {
  try {
    return (JSON.parse(memory.get(key) ?? localStorage.getItem(key) ?? '{}') as Saved | null) ?? {}
  } catch {
    return {}
  }
}

export function save(key: string, change: Saved): void {
  const text = JSON.stringify({ ...load(key), ...change })
  try {
    localStorage.setItem(key, text)
    memory.delete(key)
  } catch {
    memory.set(key, text)
  }
}

/** flag reads, or sets, a value that lasts as long as the tab. */
export function flag(key: string, value?: boolean): boolean {
  try {
    if (value !== undefined) sessionStorage.setItem(key, value ? '1' : '')
    return Boolean(sessionStorage.getItem(key))
  } catch {
    return false
  }
}

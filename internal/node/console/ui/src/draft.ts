// Unsaved text. It outlives a change of screen, a reload and a new sign-in, but not its tab.
import { signal } from '@preact/signals'
import { caller } from './fleet'

const drafts = signal<Record<string, unknown>>({}) // by key; null where there is none

addEventListener('beforeunload', (e) => {
  if (Object.values(drafts.value).some((draft) => draft !== null)) e.preventDefault()
})

/** useDraft returns the caller's draft of that name, and a function that replaces it, or with null removes it. */
export function useDraft<T>(name: string): [T | null, (draft: T | null) => void] {
  const key = JSON.stringify(['draft', location.pathname, caller.value?.name, name])
  const keep = (draft: T | null): void => {
    drafts.value = { ...drafts.value, [key]: draft }
    sessionStorage.removeItem(key)
    try {
      if (draft !== null) sessionStorage.setItem(key, JSON.stringify(draft))
    } catch {
      // It is too large for the browser's storage, and the page still has it.
    }
  }
  if (!(key in drafts.value)) drafts.peek()[key] = JSON.parse(sessionStorage.getItem(key) ?? 'null')
  return [drafts.value[key] as T | null, keep]
}

// Where the page is: the screen and its filters, all of it in the address.
import { signal } from '@preact/signals'

const screens = ['home', 'conversations', 'jobs', 'tasks', 'pages', 'usage', 'thread', 'fleet', 'timeline', 'mail', 'events', 'company', 'seat', 'prompts'] as const
export type Screen = (typeof screens)[number]

function read() {
  const [screen, query] = location.hash.slice(1).split('?')
  return { screen: screens.find((s) => s === screen) ?? 'home', query: new URLSearchParams(query) }
}

export const place = signal(read())
addEventListener('hashchange', () => (place.value = read()))

export function link(screen: Screen, query: Record<string, string> = {}): string {
  const q = new URLSearchParams(query).toString()
  return `#${screen}${q && '?' + q}`
}

/** note keeps a filter in the address without a new entry in the history. */
export function note(name: string, value: string | null) {
  const query = new URLSearchParams(place.value.query)
  if (value) query.set(name, value)
  else query.delete(name)
  history.replaceState(null, '', link(place.value.screen, Object.fromEntries(query)))
  place.value = read()
}

/** date reads a time in milliseconds from the address, null if there is none that a date can have. */
export function date(ms: string | null): number | null {
  return new Date(Number(ms)).getTime() || null
}

/** moment reads a moment from the address: a position of a log, or a time. */
export function moment(when: string | null): { position?: string; time?: string } | null {
  if (!when) return null
  return /^\d+$/.test(when) ? { position: when } : { time: when }
}

// The fixed texts. The node gives them in the page's language; English is built in, for a node of an earlier release.
import english from '../../../../../internal/config/texts/en.json'

export type Key = keyof typeof english

export interface Words {
  language?: string
  texts?: Partial<Record<Key, string>>
}

let words: Words = {}
const labels: (() => void)[] = []

/** t returns a text. Braces within a value stay as they are. */
export const t = (key: Key, values: Record<string, string | number> = {}): string =>
  (words.texts?.[key] ?? english[key]).replace(/\{(\w+)\}/g, (all, name: string) => String(values[name] ?? all))

export const language = (): string => words.language ?? 'en'

/** locale is the browser's if that is of the same language, so that a visitor keeps her region's dates and numbers. */
export const locale = (): string => (navigator.language.split('-')[0] === language() ? navigator.language : language())

/** label keeps a text in some attributes of an element that lasts as long as the page. */
export function label<E extends Element>(element: E, key: Key, ...attributes: string[]): E {
  const write = (): void => attributes.forEach((name) => element.setAttribute(name, t(key)))
  labels.push(write)
  write()
  return element
}

export function useWords(chosen: Words): void {
  words = chosen
  for (const write of labels) write()
}

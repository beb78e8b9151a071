// Elements are built one by one, so no text is ever parsed as HTML.
import { type Key, label } from './words'

export type Child = Node | string | false | undefined

export function h<K extends keyof HTMLElementTagNameMap>(tag: K, attributes: Record<string, string> = {}, ...children: Child[]): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag)
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value)
  element.append(...children.filter((child) => child !== false && child !== undefined))
  return element
}

const paths = {
  chat: 'M21 11.5a8.5 8.5 0 0 1-12.4 7.5L3 21l2-5.6A8.5 8.5 0 1 1 21 11.5Z',
  close: 'M6 6l12 12M18 6 6 18',
  send: 'M12 19V5M5.5 11.5 12 5l6.5 6.5',
  file: 'M16.5 7v9a4.5 4.5 0 0 1-9 0V6a3 3 0 0 1 6 0v10a1.5 1.5 0 0 1-3 0V7',
  thumb: 'M7 11H3v9h14l4-11h-7l1-5-3-1-5 8v9',
  restart: 'M11 5H7a3 3 0 0 0-3 3v9a3 3 0 0 0 3 3h9a3 3 0 0 0 3-3v-4M18 3l3 3-8 8-4 1 1-4Z',
}

export function icon(name: keyof typeof paths): SVGElement {
  const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg')
  const path = document.createElementNS('http://www.w3.org/2000/svg', 'path')
  svg.setAttribute('viewBox', '0 0 24 24')
  svg.setAttribute('aria-hidden', 'true')
  path.setAttribute('d', paths[name])
  svg.append(path)
  return svg
}

export function button(kind: string, name: string, picture: keyof typeof paths, click: () => void): HTMLButtonElement {
  const element = h('button', { type: 'button', class: kind, 'aria-label': name, title: name }, icon(picture))
  element.addEventListener('click', click)
  return element
}

/** fixedButton is a button whose name follows the language. */
export const fixedButton = (kind: string, name: Key, picture: keyof typeof paths, click: () => void): HTMLButtonElement =>
  label(button(kind, '', picture, click), name, 'aria-label', 'title')

/** say changes a live region only if its text differs, since each change is read out. */
export function say(region: HTMLElement, text: string): void {
  if (region.textContent !== text) region.textContent = text
}

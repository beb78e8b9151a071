// The Markdown that agents commonly write. A full parser would be larger than the rest of the chat.
import { type Child, h } from './dom'

// Every repetition is bounded, so that no text takes long.
const inlinePattern = /`([^`\n]{1,500})`|\*\*(\S[^\n]{0,500}?)\*\*|(?<![\w*])[*_]([^\s*_][^*_\n]{0,500}?)[*_](?![\w*])|\[([^\][\n]{1,300})\]\(([^\s()]{1,2000})\)|https?:\/\/[^\s<>"]{0,2000}[^\s<>".,;:!?)\]*]/g

function inline(text: string, depth = 0): Child[] {
  const out: Child[] = []
  let end = 0
  for (const match of depth < 3 ? text.matchAll(inlinePattern) : []) {
    const [all, code, strong, emphasis, label, href] = match
    out.push(text.slice(end, match.index))
    end = match.index + all.length
    if (code) out.push(h('code', {}, code))
    else if (strong) out.push(h('strong', {}, ...inline(strong, depth + 1)))
    else if (emphasis) out.push(h('em', {}, ...inline(emphasis, depth + 1)))
    else out.push(link(href ?? all, label) ?? all)
  }
  return [...out, text.slice(end)]
}

/** link leads only to web pages, and shows the host of any other site: agents repeat what strangers write. */
function link(href: string, label?: string): Node | undefined {
  let url: URL
  try {
    url = new URL(href)
  } catch {
    return undefined
  }
  if (!/^https?:$/.test(url.protocol) || url.username || url.password) return undefined
  const host = label !== undefined && url.host !== location.host && h('bdi', { dir: 'ltr' }, ` (${url.host})`)
  return h('a', { href: url.href, target: '_blank', rel: 'noopener noreferrer nofollow' }, h('bdi', {}, label ?? href), host)
}

const address = /(https?:\/\/[^\s<>"]{0,2000}[^\s<>".,;:!?)\]*])/

/** plain returns what a person typed, in which only addresses become links. */
export const plain = (text: string): Node => h('p', { dir: 'auto' }, ...text.split(address).map((part, i) => i % 2 === 1 && link(part) || part))

const bullet = /^\s{0,8}[-*+] /
const numbered = /^\s{0,8}(\d{1,6})[.)] /
const heading = /^#{1,6} /
const kinds = [/^\s{0,8}```/, bullet, numbered, /^\|.*\|\s?$/, heading, /^\s*$/]
const kindOf = (line: string): number => kinds.findIndex((kind) => kind.test(line))

function table(lines: string[]): Node {
  const rows = lines.filter((line) => /[^\s|:-]/.test(line)).map((line, i) =>
    h('tr', {}, ...line.trim().slice(1, -1).split('|').map((cell) => h(i === 0 && cell.trim() ? 'th' : 'td', {}, ...inline(cell.trim())))))
  return h('table', {}, ...rows)
}

function block(lines: string[]): Node {
  const [first = ''] = lines
  const items = (mark: RegExp): Node[] => lines.map((line) => h('li', {}, ...inline(line.replace(mark, ''))))
  if (bullet.test(first)) return h('ul', { dir: 'auto' }, ...items(bullet))
  if (numbered.test(first)) return h('ol', { dir: 'auto', start: String(parseInt(first)) }, ...items(numbered))
  if (kindOf(first) === 3) return table(lines)
  if (heading.test(first)) return h('p', { dir: 'auto' }, h('strong', {}, ...inline(lines.map((line) => line.replace(heading, '')).join('\n'))))
  return h('p', { dir: 'auto' }, ...inline(lines.join('\n')))
}

export function markdown(text: string): Node[] {
  if (text.length > 32_000) return [h('p', { dir: 'auto' }, text)]
  const lines = text.split(/\r?\n/)
  const blocks: Node[] = []
  for (let from = 0, to = 1; from < lines.length; from = to++) {
    const kind = kindOf(lines[from] ?? '')
    const fence = kind === 0
    while (to < lines.length && (kindOf(lines[to] ?? '') === kind) !== fence) to++
    if (fence) blocks.push(h('pre', {}, lines.slice(from + 1, to++).join('\n')))
    else if (kind !== 5) blocks.push(block(lines.slice(from, to)))
  }
  return blocks
}

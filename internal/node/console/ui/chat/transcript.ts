// Shows a conversation.
import type { Entry, Mark, State } from './api'
import type { Conversation, Outgoing } from './conversation'
import { button, h, icon, say } from './dom'
import { markdown, plain } from './markdown'
import { type Key, label, locale, t } from './words'

const states: Partial<Record<State, Key>> = {
  working: 'status_working',
  queued: 'status_queued',
  person: 'status_decision', // a notice has said why
  delayed: 'status_delayed',
  failed: 'failed',
}
const speakers = { visitor: 'label_visitor', agent: 'label_agent', notice: 'label_notice' } as const
const marks = [['good', 'mark_good'], ['bad', 'mark_bad']] as const
const pause = 30 * 60_000 // after which a message shows its time

export function size(bytes: number): string {
  const [unit, amount] = bytes < 1 << 20 ? ['kilobytes', Math.ceil(bytes / 1024)] as const : ['megabytes', bytes / (1 << 20)] as const
  return t(unit, { number: amount.toLocaleString(locale(), { maximumFractionDigits: 1, useGrouping: false }) })
}

function statusOf(c: Conversation): Key | undefined {
  if (c.offline) return 'status_offline'
  if (c.asked) return c.asked === 'sent' ? 'escalated' : 'sending'
  if (c.state === 'person' && c.entries.at(-1)?.from !== 'notice') return 'waits_for_person'
  return states[c.state]
}

function bubble({ from, by, text, files = [] }: Pick<Entry, 'from' | 'by' | 'text' | 'files'>): HTMLElement {
  if (by) return h('div', { class: 'bubble agent' }, h('bdi', { class: 'name' }, by, h('span', { class: 'hidden' }, ': ')), plain(text))
  return h('div', { class: `bubble ${from}` },
    h('span', { class: 'hidden' }, `${t(speakers[from])} `),
    ...from === 'agent' ? markdown(text) : [text !== '' && h('p', { dir: 'auto' }, text)],
    ...files.map((file) => h('p', { class: 'file' }, icon('file'), h('bdi', {}, file.name), h('small', {}, size(file.bytes)))))
}

function time(at: string): HTMLElement {
  const date = new Date(at)
  const today = date.toDateString() === new Date().toDateString()
  return h('time', { datetime: at }, date.toLocaleString(locale(), { timeStyle: 'short', dateStyle: today ? undefined : 'medium' }))
}

/** showMarks keeps two buttons under a reply that may be marked. A press on the chosen one takes the mark back. */
function showMarks(element: HTMLElement, reply: Entry, c: Conversation): void {
  if (!reply.markable) return element.querySelector('.marks')?.remove()
  const press = (mark: Mark): void => void c.mark(reply, c.markOf(reply) === mark ? '' : mark)
  const row = element.querySelector('.marks') ?? element.appendChild(h('div', { class: 'marks' }, ...marks.map(([mark, name]) => button(`plain ${mark}`, t(name), 'thumb', () => press(mark)))))
  marks.forEach(([mark], i) => row.children[i]?.setAttribute('aria-pressed', String(c.markOf(reply) === mark)))
}

/** arrange makes nodes the children of parent. It leaves those in place that are, or a screen reader would read them again. */
function arrange(parent: HTMLElement, nodes: HTMLElement[]): void {
  for (const child of Array.from(parent.children)) if (!nodes.includes(child as HTMLElement)) child.remove()
  nodes.forEach((node, i) => parent.children[i] === node || parent.insertBefore(node, parent.children[i] ?? null))
}

export class Transcript {
  private readonly log = label(h('div', { role: 'log' }), 'label_messages', 'aria-label')
  private readonly pending = h('div')
  private readonly draft = h('div', { class: 'bubble agent', 'aria-hidden': 'true', inert: '' })
  private readonly status = h('span', { role: 'status' })
  private readonly line = h('p', { class: 'status' }, h('span', { class: 'dots' }, h('i'), h('i'), h('i')), this.status)
  private readonly built = new WeakMap<Entry | Outgoing, HTMLElement>()
  private shownDraft = ''
  private following = true // the end is in view, and is to stay there
  readonly element: HTMLElement

  constructor(greeting: string, private readonly retry: () => void) {
    const content = h('div', { class: 'content' }, greeting !== '' && h('div', { class: 'bubble agent' }, ...markdown(greeting)), this.log, this.pending, this.draft, this.line)
    const element = this.element = label(h('div', { class: 'scroller', tabindex: '0', role: 'group' }, content), 'label_conversation', 'aria-label')
    let top = 0
    element.addEventListener('scroll', () => {
      this.following = element.scrollHeight - element.scrollTop - element.clientHeight < 40 || this.following && element.scrollTop >= top
      top = element.scrollTop
    })
    const sizes = new ResizeObserver(() => this.following && this.toEnd())
    sizes.observe(content)
    sizes.observe(element)
  }

  toEnd(): void {
    this.following = true
    this.element.scrollTop = this.element.scrollHeight
  }

  show(c: Conversation): void {
    this.log.setAttribute('aria-busy', String(!c.ready && c.entries.length > 0))
    arrange(this.log, c.entries.map((e, i) => {
      const before = c.entries[i - 1]
      const element = this.once(e, () => h('div', { class: 'entry' }, (!before || Date.parse(e.at) - Date.parse(before.at) > pause) && time(e.at), bubble(e)))
      showMarks(element, e, c)
      return element
    }))
    arrange(this.pending, c.outgoing.map((m) => this.outgoing(m)))
    this.draft.hidden = c.draft === ''
    if (this.shownDraft !== c.draft) this.draft.replaceChildren(...markdown(this.shownDraft = c.draft))
    this.line.dataset.state = c.offline ? 'offline' : c.state
    this.line.classList.toggle('late', c.withPerson && (c.state === 'working' || c.state === 'queued'))
    const status = statusOf(c)
    say(this.status, status ? t(status) : '')
  }

  private outgoing(m: Outgoing): HTMLElement {
    const element = this.once(m, () => {
      const again = h('button', { type: 'button', class: 'again' }, t('send_again'))
      again.addEventListener('click', this.retry)
      const files = m.files.map((file) => ({ name: file.name, bytes: file.size }))
      return h('div', { class: 'entry' }, bubble({ from: 'visitor', text: m.text, files }), h('small', { class: 'sending' }, t('sending')), again)
    })
    element.dataset.state = m.state
    return element
  }

  private once(of: Entry | Outgoing, build: () => HTMLElement): HTMLElement {
    const element = this.built.get(of) ?? build()
    this.built.set(of, element)
    return element
  }
}

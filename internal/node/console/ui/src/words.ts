/** span is a length of time for people: 42 s, 7 min, 3 h 20 min, 5 d. */
export function span(ms: number): string {
  const s = Math.max(0, Math.round(ms / 1000))
  if (s < 100) return `${s} s`
  const min = Math.round(s / 60)
  if (min < 100) return `${min} min`
  const h = Math.floor(min / 60)
  if (h < 48) return min % 60 ? `${h} h ${min % 60} min` : `${h} h`
  return `${Math.round(h / 24)} d`
}

/** clock is a moment for people, with the day if it is not today. */
export function clock(at: number | string, parts: Intl.DateTimeFormatOptions = { second: '2-digit' }): string {
  const t = new Date(at)
  const time = t.toLocaleTimeString([], { hour: '2-digit', minute: '2-digit', ...parts, hourCycle: 'h23' })
  if (t.toDateString() === new Date().toDateString()) return time
  const year = t.getFullYear() > new Date().getFullYear() ? 'numeric' : undefined
  return `${t.toLocaleDateString([], { year, month: 'short', day: 'numeric' })} ${time}`
}

/** lostInWords says which time a restore lost. */
export const lostInWords = (r: { backupAt: string; restoredAt: string }) =>
  `A backup of ${clock(r.backupAt)} was restored at ${clock(r.restoredAt)}, and what happened in between is lost.`

export const count = (n: number, one: string, many = one + 's') => `${n.toLocaleString('en')} ${n === 1 ? one : many}`

const lengths = [{ Y: 31_536_000, M: 2_628_000, W: 604_800, D: 86_400 }, { H: 3600, M: 60, S: 1 }] as Record<string, number>[]

/** seconds reads a duration as the API writes it, such as P1DT2H3.5S. */
export const seconds = (duration: string | null) => (duration ?? '').split('T').flatMap((part, i) =>
  [...part.matchAll(/([\d.]+)([A-Z])/g)].map(([, n, unit]) => Number(n) * lengths[i][unit])).reduce((a, b) => a + b, 0)

/** took is span for what may take less than a second. */
export const took = (ms: number) => (ms < 1000 ? `${Math.round(ms)} ms` : span(ms))

export const dollars = (n: number): string => (n > 0 && n < 0.005 ? '<$0.01' : n.toLocaleString('en', { style: 'currency', currency: 'USD' }))

/** clip shortens a text after a whole word, and shows that it did. */
export const clip = (text: string, most: number): string => (text.length <= most ? text : text.slice(0, most + 1).replace(/\s+\S{0,40}$/, '') + ' …')

/** excerpt is the start of a text for a short summary, without the commonest Markdown. */
export const excerpt = (text: string): string => text.slice(0, 400).replace(/^#+ /gm, '').replace(/\|[-:| ]*/g, ' ').replace(/(?<!\w)(\*\*|\*|`)(\S.*?)\1/g, '$2')

/** toolName is a tool for people: "get order (shop)" for shop__get_order. */
export const toolName = (tool: string): string => tool.replace(/^(.+?)__(.+)$/, '$2 ($1)').replaceAll('_', ' ')

/** isJobResult recognises the mail that ends a job, as memory keeps it: one "key: value" a line. */
export const isJobResult = (text: string): boolean => /^job: job-\w+\nkind: /m.test(text)

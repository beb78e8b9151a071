// The history of events, newest first, and what comes while one looks.
import { useEffect, useState } from 'preact/hooks'
import { ask, follow, gql } from './api'
import { pause, turned } from './fleet'
import type { Event, PageInfo } from './schema'

export type Told = Pick<Event, 'position' | 'type' | 'subject' | 'handle' | 'at' | 'source' | 'epoch' | 'actor' | 'reason'>
export interface Filter {
  handle?: string
  node?: string
  types?: string[]
  from?: object
  to?: object
}

const fields = `cursor node { position type subject handle at source epoch actor reason }`
const history = gql`query($filter: EventFilter, $first: Int, $after: String) {
  events(filter: $filter, first: $first, after: $after) { asOf { cursor } edges { ${fields} } pageInfo { hasNextPage endCursor } }
}`
const tail = gql`subscription($filter: EventFilter, $after: String) { events(filter: $filter, after: $after) { ${fields} } }`

type Edge = { cursor: string; node: Told }
type Page = { asOf: { cursor: string }; edges: Edge[]; pageInfo: PageInfo }

const pageSize = 100
const mostNew = 10_000 // of what comes; beyond it the list begins anew

const read = async (filter: Filter, after: string | null, first = pageSize) =>
  (await ask<{ events: Page }>(history, { filter, first, after })).events

/** Events is what is known of the events that a filter lets through. */
export class Events {
  private fresh: Told[] = [] // what came since the first page, the newest last
  private old: Told[] = [] // the newest first
  private older: string | null = null
  private reading = false
  why: string | null = null
  begun = false

  constructor(private filter: Filter, private changed: () => void) {}

  get length() { return this.fresh.length + this.old.length }
  get came() { return this.fresh.length }
  get ended() { return this.begun && this.older === null }
  at = (i: number): Told => (i < this.fresh.length ? this.fresh[this.fresh.length - 1 - i] : this.old[i - this.fresh.length])

  /** run reads the newest page, then follows the log, and goes on after the last event when the connection breaks. */
  async run(stop: AbortSignal) {
    let after: string | null = null
    while (!stop.aborted) {
      if (document.hidden) await turned(stop)
      const away = new AbortController()
      void turned(away.signal).then(() => away.abort())
      try {
        if (!after || this.fresh.length > mostNew) after = await this.begin()
        this.say(null)
        if (this.filter.to) return
        const { from: _, ...filter } = this.filter
        for await (const { events: e } of follow<{ events: Edge }>(tail, { filter, after }, AbortSignal.any([stop, away.signal]))) {
          after = e.cursor
          this.fresh.push(e.node)
          this.changed()
          if (this.fresh.length > mostNew) break
        }
      } catch (e) {
        if (!this.begun) this.say((e as Error).message)
        if (Array.isArray(e) || (e as Error)?.constructor === Error) after = null // the node refuses to go on after it; else the connection broke
      }
      away.abort()
      await pause(1000)
    }
  }

  private async begin(): Promise<string> {
    const page = await read(this.filter, null)
    this.fresh = []
    this.take(page, [])
    return page.asOf.cursor
  }

  private take(page: Page, before: Told[]) {
    this.old = [...before, ...page.edges.map((e) => e.node)]
    this.older = page.pageInfo.hasNextPage ? page.pageInfo.endCursor : null
    this.begun = true
    this.say(null)
  }

  /** more reads the next older page. */
  async more() {
    if (!this.older || this.reading) return
    this.reading = true
    await read(this.filter, this.older).then((page) => this.take(page, this.old), (e) => this.say(e.message))
    this.reading = false
  }

  private say(why: string | null) {
    this.why = why
    this.changed()
  }
}

/** useEvents keeps the events of a filter while they are on screen. */
export function useEvents(filter: Filter): Events {
  const [, draw] = useState(0)
  const key = JSON.stringify(filter)
  const make = () => ({ key, events: new Events(filter, () => draw((n) => n + 1)) })
  const [kept, keep] = useState(make)
  const now = kept.key === key ? kept : make()
  if (now !== kept) keep(now)
  useEffect(() => {
    const stop = new AbortController()
    void now.events.run(stop.signal)
    return () => stop.abort()
  }, [key])
  return now.events
}

/** save writes all events that a filter lets through to a file, a line each. */
export async function save(filter: Filter, tell: (saved: number) => void) {
  const lines: string[] = []
  for (let after: string | null = null; ; ) {
    const page = await read(filter, after, 500)
    lines.push(...page.edges.map((e) => JSON.stringify(e.node) + '\n'))
    tell(lines.length)
    if (!page.pageInfo.hasNextPage) break
    after = page.pageInfo.endCursor
  }
  const link = document.createElement('a')
  link.href = URL.createObjectURL(new Blob(lines, { type: 'application/jsonl' }))
  link.download = 'events.jsonl'
  link.click()
  URL.revokeObjectURL(link.href)
}

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { tint } from './colour'
import { type Filter, type Told, save, useEvents } from './events'
import { Filter as Field } from './filters'
import { nodeOf } from './fleet'
import { Unseen } from './list'
import { link, moment, note, place } from './place'
import type { Event } from './schema'
import { row, useWindow } from './window'
import { local } from './when'
import { clock, count } from './words'

const one = gql`query($from: Position!, $to: Position!) {
  events(filter: { from: { position: $from }, to: { position: $to } }, first: 1) {
    edges { node { position id type subject handle at source epoch correlation causation actor reason data } }
  }
}`

/** filterOf reads the filter in the page's address. */
function filterOf(query: URLSearchParams): Filter {
  const types = query.get('type')?.split(/[\s,]+/).filter(Boolean)
  return JSON.parse(JSON.stringify({
    handle: query.get('handle') ?? undefined,
    node: query.get('node') ?? undefined,
    types: types?.length ? types : undefined,
    from: moment(query.get('from')) ?? undefined,
    to: moment(query.get('to')) ?? undefined,
  }))
}

export function EventsScreen() {
  const { query } = place.value
  const filter = filterOf(query)
  const chosen = query.get('event')?.match(/^[1-9]\d*$/)?.[0] ?? null
  return (
    <div class="events">
      <Filters filter={filter} />
      <div class={chosen ? 'with-one' : 'without'}>
        <Log key={JSON.stringify(filter)} filter={filter} chosen={chosen} />
        {chosen && <One position={chosen} />}
      </div>
    </div>
  )
}

const types = ['seat-claimed', 'seat-released', 'seat-fenced', 'seat-established', 'node-claimed', 'node-reported', 'node-released', 'company-applied']

function Filters({ filter }: { filter: Filter }) {
  const { query } = place.value
  const [saved, tell] = useState<string | null>(null)
  const time = (name: string) => ({ type: 'datetime-local' as const, value: local(query.get(name), 16), onChange: (e: { currentTarget: HTMLInputElement }) => note(name, e.currentTarget.value && new Date(e.currentTarget.value).toISOString()) })
  const keep = () => save(filter, (n) => tell(`${count(n, 'event')} read`)).then(() => tell(null), (e) => tell(e.message))
  return (
    <search class="row">
      <label>Seat <Field name="handle" /></label>
      <label>Node <Field name="node" /></label>
      <label>Type <Field name="type" list="types" /></label>
      <datalist id="types">{types.map((t) => <option value={t} />)}</datalist>
      <label>From <input {...time('from')} /></label>
      <label>To <input {...time('to')} /></label>
      <span>
        <button onClick={keep}>Save as a file</button> {saved && <span role="status">{saved}</span>}
        {Object.keys(filter).length > 0 && <a class="link" href={link('events')}>Show all</a>}
      </span>
    </search>
  )
}

function Log({ filter, chosen }: { filter: Filter; chosen: string | null }) {
  const events = useEvents(filter)
  const [seen, list] = useWindow(events.length)
  const came = useRef(0)
  useLayoutEffect(() => { // what is being read stays where it is
    const added = events.came - came.current
    came.current = events.came
    if (added > 0 && list.current!.scrollTop > 0) list.current!.scrollTop += added * row
  }, [events.came])
  useEffect(() => { if (seen.last >= events.length) void events.more() }, [seen.last, events.length])
  const visible = Array.from({ length: Math.max(0, Math.min(seen.last, events.length) - seen.first) }, (_, i) => events.at(seen.first + i))
  return (
    <section class="log" aria-label="Events">
      <Unseen why={events.why} old={events.begun} />
      {!events.begun && !events.why && <p class="soft">Loading</p>}
      {events.begun && events.length === 0 && <p class="soft">There is no such event.</p>}
      <div class="lanes" ref={list} tabIndex={0} role="group" aria-label="Events, newest first">
        <div style={{ height: `${events.length * row}px` }}>
          <ul style={{ transform: `translateY(${seen.first * row}px)` }}>{visible.map((e) => <Row key={e.position} e={e} chosen={e.position === chosen} />)}</ul>
        </div>
      </div>
      {events.ended && events.length > 0 && <p class="soft">{count(events.length, 'event')} in all.</p>}
    </section>
  )
}

function Row({ e, chosen }: { e: Told; chosen: boolean }) {
  const node = nodeOf(e.source)
  return (
    <li class={chosen ? 'chosen' : ''}>
      <time dateTime={e.at}>{clock(e.at)}</time>
      <a class="type" href={link('events', { ...Object.fromEntries(place.value.query), event: e.position })}>{e.type}</a>
      <span class="of">{e.handle ? <a href={link('seat', { handle: e.handle })}>{e.handle}</a> : e.type.startsWith('worker-') && e.subject.split('.').at(-2)}</span>
      {node && <span class={`chip ${tint(node)}`}>{node}</span>}
      <span class="soft">{[e.epoch && `epoch ${e.epoch}`, e.actor && `by ${e.actor}`].filter(Boolean).join(', ')}{e.reason && `: ${e.reason}`}</span>
    </li>
  )
}

/** One is all that an event says, with links to what it is about. */
function One({ position }: { position: string }) {
  const { got, why } = useAnswer<{ events: { edges: { node: Event }[] } }>(one, { from: String(BigInt(position) - 1n), to: position })
  const e = got?.events.edges[0]?.node
  const node = e && nodeOf(e.source)
  const at = e && String(Date.parse(e.at))
  const { document: _, roster: __, ...says } = (e?.data ?? {}) as Record<string, unknown> // both are compressed
  const revision = says.revision as number | undefined
  return (
    <section class="one" aria-label={`Event ${position}`}>
      <header class="title">
        <h2>{e?.type ?? 'Event'}</h2>
        <span class="soft">position {position}</span>
        <div class="acts"><button class="small" onClick={() => note('event', null)}>Close</button></div>
      </header>
      <Unseen why={why} old={!!got} />
      {got && !e && <p class="soft">The log has no event there, or a renewal.</p>}
      {e && (
        <>
          <p>{new Date(e.at).toLocaleString()}</p>
          {e.handle && <p>About <a class="link" href={link('seat', { handle: e.handle })}>{e.handle}</a>: <a class="link" href={link('timeline', { find: e.handle, seat: e.handle, at: at! })}>who held it then</a>, <a class="link" href={link('events', { handle: e.handle })}>all its events</a></p>}
          {node && <p>Written by <a class="link" href={link('events', { node })}>{node}</a> <span class="soft">({e.source})</span>{e.epoch && ` in epoch ${e.epoch}`}</p>}
          {e.type === 'company-applied' && <p><a class="link" href={link('company', revision ? { revision: String(revision), show: 'changes' } : {})}>What it changed in the company</a></p>}
          {e.type.startsWith('mail-') && e.handle && <p><a class="link" href={link('mail', { handle: e.handle, decided: 'yes' })}>The mail</a></p>}
          <p><a class="link" href={link('fleet', { when: position })}>The fleet right after it</a></p>
          {e.actor && <p>{e.actor} asked for it{e.reason && `: ${e.reason}`}</p>}
          <pre tabIndex={0} aria-label="What it says">{e.data === null ? 'It is too long to be shown here.' : JSON.stringify(says, null, 2)}</pre>
          <p class="soft">Id {e.id}{e.correlation && `, belongs to ${e.correlation}`}{e.causation && `, caused by ${e.causation}`}. Stored under {e.subject}.</p>
        </>
      )}
    </section>
  )
}

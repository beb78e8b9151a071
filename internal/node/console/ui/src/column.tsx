// A node with its seats, now or as it was.
import type { ComponentChildren } from 'preact'
import { tint } from './colour'
import type { Seat } from './fleet'
import { failing } from './needs'
import { link } from './place'
import type { Node } from './schema'
import { count, span } from './words'

export const mostCells = 180 // of all nodes together; the timeline lists all

export function stateOf(n: Pick<Node, 'state' | 'since'> & Partial<Pick<Node, 'silence'>>, now: number): string {
  if (n.silence && n.state !== 'LAPSED') return `silent for ${span(now - Date.parse(n.silence.since))}`
  const words = { READY: n.since ? `up ${span(now - Date.parse(n.since))}` : 'up', DRAINING: 'draining', CORDONED: 'cordoned', WITHDRAWN: 'cannot run seats', LAPSED: 'dead or cut off', UNKNOWN: 'not known' }
  return words[n.state]
}

export const healthOf = (n: Pick<Node, 'state' | 'silence'>): Props['health'] =>
  n.state === 'LAPSED' || n.state === 'WITHDRAWN' ? 'down' : n.silence || n.state === 'UNKNOWN' ? 'doubtful' : undefined

interface Props {
  id: string
  title: string
  state: string
  ill?: boolean
  health?: 'down' | 'doubtful'
  /** Whether it shows the present, in which seats may be failing. */
  live?: boolean
  held: Seat[]
  /** How many it has, if held is only some of them. */
  all?: number
  room: number
  children?: ComponentChildren
}

export function Column({ id, title, state, ill, health, live, held, all = held.length, room, children }: Props) {
  const failed = new Set(live ? failing.value.map((s) => s.handle) : [])
  const fails = (s: Seat) => failed.has(s.handle) || !!s.startError || s.state === 'UNPROVEN' || s.state === 'UNPLACEABLE'
  const odd = (s: Seat) => (s.state === 'HELD' && !fails(s) ? 1 : 0)
  const shown = held.toSorted((a, b) => odd(a) - odd(b) || (a.handle < b.handle ? -1 : 1)).slice(0, room)
  return (
    <section class={`column ${tint(id || null)} ${health ?? ''}`} aria-label={`${title}: ${count(all, 'seat')}, ${state}`}>
      <header>
        <h2>{title}</h2>
        <span class="number">{count(all, 'seat')}</span>
        <p class={ill ? 'warn' : ''}>{state}</p>
        {children}
      </header>
      <ul>{shown.map((s) => <Cell key={s.handle} seat={s} fails={fails(s)} />)}</ul>
      {all > shown.length && <a class="more" href={link('timeline', { find: id })}>and {(all - shown.length).toLocaleString('en')} more</a>}
    </section>
  )
}

const doing: Partial<Record<Seat['state'], string>> = {
  ESTABLISHING: 'starting', RELEASING: 'leaving', UNPROVEN: 'stuck', UNOWNED: 'waiting', UNPLACEABLE: 'no node fits', REMOVED: 'removed', UNKNOWN: 'not known',
}

function Cell({ seat, fails }: { seat: Seat; fails: boolean }) {
  const note = seat.handoff?.to ? `to ${seat.handoff.to}` : seat.paused ? 'paused' : doing[seat.state] ?? (fails && 'failing')
  return (
    <li data-seat={seat.handle} class={`cell ${seat.state.toLowerCase()} ${fails ? 'failing' : ''}`}>
      <a href={link('seat', { handle: seat.handle })} title={seat.title ?? undefined}>
        {seat.handle}
        {note && <small> {note}</small>}
      </a>
    </li>
  )
}

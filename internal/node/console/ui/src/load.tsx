// What seats are working on now, and what they did in the last day.
import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import type { Status } from './badge'
import { isUnattended, waitsFor } from './job'
import { nodesOf, type Page } from './pages'
import { link } from './place'
import type { ConversationStatus, HourTurns, Job, Load, Seat, SeatState } from './schema'
import { clock, count, seconds, span } from './words'

const waitingForPeople = gql`query($handle: ID) {
  findConversations(handle: $handle, state: WAITING, first: 100) { edges { node { handle at taking { waitingSince } } } pageInfo { hasNextPage } }
}`

/** ForPeople has the conversations that wait for a person, which a seat's load leaves out. It is undefined if they are not known. */
export type ForPeople = Page<ConversationStatus> | undefined

export function useForPeople(handle?: string): ForPeople {
  const { got, why } = useAnswer<{ findConversations: Page<ConversationStatus> }>(waitingForPeople, { handle }, 3000)
  return why ? undefined : got?.findConversations
}

interface FiguresProps { load: Load | null; people: ForPeople; now: number; handle?: string }

/** figuresOf returns null for what is not known, and ends with a plus what may be more. */
function figuresOf({ load, people, now, handle }: FiguresProps): Record<'running' | 'queued' | 'person' | 'wait', string | null> {
  const atLeast = (n: number | null, more: boolean): string | null => (n === null || (more && !n) ? null : n.toLocaleString('en') + (more ? '+' : ''))
  const waits = nodesOf(people).filter((c) => !handle || c.handle === handle).flatMap((c) => (c.taking ? c.taking.waitingSince ?? [] : c.at)).map((at) => now - Date.parse(at))
  const morePeople = !people || people.pageInfo.hasNextPage // the list begins with the newest
  const person = atLeast(waits.length, morePeople)
  if (!load) return { running: null, queued: null, person, wait: null }
  const queued = atLeast(load.waitingConversations, load.moreWaiting)
  if (load.oldestWait) waits.push(1000 * seconds(load.oldestWait))
  return {
    running: (load.runningTurns + load.heldConversations).toLocaleString('en'), queued, person,
    wait: waits.length ? span(Math.max(...waits)) + (morePeople ? '+' : '') : queued === '0' && person === '0' ? 'none' : null,
  }
}

/** Figures shows the load of one seat, or without a handle that of all. With brief it fits a row of a list. */
export function Figures({ brief, ...props }: FiguresProps & { brief?: boolean }): JSX.Element {
  const { load, handle } = props
  const { running, queued, person, wait } = figuresOf(props)
  const figure = (label: string, value: string | null, state?: string, unit?: string): JSX.Element => (
    <div>
      <dt>{label}</dt>
      <dd>
        {value === null ? <span class="soft">not known</span>
          : ['0', 'none'].includes(value) ? <b class="soft">{value}</b>
          : state ? <a href={link('conversations', { ...(handle && { seat: handle }), state })} aria-label={`${value} ${label.toLowerCase()}`}><b>{value}</b></a> : <b>{value}</b>}
        {value !== null && unit && <span class="soft"> {unit}</span>}
      </dd>
    </div>
  )
  const room = (load?.concurrency ?? 1) > 1 ? `of ${load!.concurrency}` : undefined
  return (
    <dl class="load">
      {figure('Running', running, 'working', room)}{figure('Queued', queued, 'queued')}{!brief && figure('For a person', person, 'waiting')}{figure('Longest wait', wait)}
    </dl>
  )
}

/** DayChart has a bar for each hour. Its scale is its own, so the caption gives the sum. */
export function DayChart({ hours, axis }: { hours: HourTurns[] | null; axis?: boolean }): JSX.Element {
  if (!hours) return <p class="day soft">Its day is not known.</p>
  const most = Math.max(...hours.map((h) => h.turns))
  const sum = `${count(hours.reduce((n, h) => n + h.turns, 0), 'turn')} in 24 h`
  const busiest = most ? `most at ${clock(hours.find((h) => h.turns === most)!.from, {})} (${most.toLocaleString('en')})` : ''
  return (
    <div class="day">
      <p class="line"><span>{sum}</span>{axis && <span>{busiest}</span>}</p>
      <div class="hours" role="img" aria-label={`Turns by hour${busiest && `, ${busiest}`}`}>
        {hours.map((h) => <span title={`${clock(h.from, {})}: ${count(h.turns, 'turn')}`}>{h.turns > 0 && <i style={{ height: `${100 * h.turns / most}%` }} />}</span>)}
      </div>
      {axis && <p class="line" aria-hidden="true"><span>{clock(hours[0].from, {})}</span><span>{clock(hours[hours.length >> 1].from, {})}</span><span>now</span></p>}
    </div>
  )
}

const states: Record<Exclude<SeatState, 'HELD'>, Status> = {
  ESTABLISHING: ['plain', 'starting'], RELEASING: ['plain', 'moving'], UNPROVEN: ['bad', 'stuck'], UNOWNED: ['waits', 'no node'],
  UNPLACEABLE: ['bad', 'no node fits'], REMOVED: ['plain', 'removed'], UNKNOWN: ['waits', 'not known'],
}

/** activityOf says "idle" only if it knows all open jobs. */
export function activityOf(seat: Seat, jobs?: Page<Job>): Status {
  const own = nodesOf(jobs).filter((j) => j.handle === seat.handle && (j.kind !== 'CONVERSATION' || j.state !== 'WAITING')) // no seat waits for a taken conversation
  const job = (state: Job['state']): Job | undefined => own.find((j) => j.state === state)
  if (seat.startError) return ['bad', 'cannot start']
  if (seat.state !== 'HELD') return states[seat.state]
  if (seat.silence) return ['waits', 'node is silent']
  if (seat.paused) return ['waits', 'paused']
  if (seat.budgetWait) return ['waits', 'waits for budget']
  if (seat.lastError.state === 'WAITING' || seat.lastError.state === 'RUNNING') return ['bad', 'failing']
  if (seat.working || job('RESUMING')) return ['good', 'working']
  if (own.some((j) => j.state === 'RUNNING' && !j.queued)) return ['good', 'running a job']
  if (job('RUNNING')) return ['waits', 'job is queued']
  if (job('STUCK')) return ['bad', 'job is stuck']
  const forPerson = own.find((j) => j.state === 'WAITING' && !isUnattended(j))
  if (forPerson) return waitsFor(forPerson)
  if (seat.lastError.state === 'SETTLED') return ['bad', 'last turn failed']
  if (job('WAITING')) return waitsFor(job('WAITING')!)
  if (seat.working === null) return states.UNKNOWN
  return ['plain', jobs && !jobs.pageInfo.hasNextPage ? 'idle' : 'between turns']
}

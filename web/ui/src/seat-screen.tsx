import type { JSX } from 'preact'
import { type Act, Button, Refusal } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Calls, Working } from './calls'
import { Chat } from './chat'
import { tint } from './colour'
import { nodeOf } from './fleet'
import { Entry, List, More, said, Unseen } from './list'
import { Parked } from './mail-screen'
import { Memory } from './memory'
import { link, place } from './place'
import type { PlacementExplanation, Saga, Seat, WaitingMail } from './schema'
import { clock, count, seconds, span, took } from './words'

const looking = gql`query($handle: ID!) {
  seat(handle: $handle) {
    handle title state owner epoch since paused pause { by reason since } working unprovenSeconds unprovenWhy startError budgetWait
    lastError { state why at attempt nextAttempt } handoff { id step from to } silence { seatsMoveAt }
  }
  sagas(kind: HANDOFF, handle: $handle, open: false, first: 1) { edges { node { from to reason outcome cause endedAt darkFor } } }
}`
// The explanation reads every seat of the company, so the page does not wait for it.
const explaining = gql`query($handle: ID!) { explainPlacement(handle: $handle) { verdict why eligible } }`
const waiting = gql`query($handle: ID!, $after: String) {
  waitingMail(handle: $handle, first: 20, after: $after) {
    edges { node { position type conversation source at state attempts data undecodable } } pageInfo { hasNextPage endCursor }
  }
}`
type Seen = { seat?: Seat | null; sagas: { edges: { node: Saga }[] } | null }

const parts: Record<string, [title: string, part: (props: { handle: string; now: number }) => JSX.Element]> = {
  chat: ['Chat', Chat],
  mail: ['Mail', Mail],
  memory: ['Memory', Memory],
  calls: ['Outside calls', Calls],
}

export function SeatScreen({ now }: { now: number }) {
  const { query } = place.value
  const handle = query.get('handle') ?? ''
  const { got, why } = useAnswer<Seen>(looking, { handle }, 3000, handle)
  const placement = useAnswer<{ explainPlacement: PlacementExplanation | null }>(explaining, { handle }, 5000, handle)
  const placed = placement.why ? null : placement.got?.explainPlacement ?? null
  if (!got) return why ? <Unseen why={why} /> : <p class="calm">Loading</p>
  const { seat } = got
  if (seat === undefined) return <Unseen why="the node does not know how the seat is" />
  if (!seat) return <p class="calm">The log has never named a seat “{handle}”.</p>
  const chosen = Object.keys(parts).find((id) => id === query.get('part')) ?? 'chat'
  const [, Part] = parts[chosen]
  return (
    <article class="seat">
      <header class="title">
        <h2>{seat.handle}</h2>
        <span class="soft">{seat.title}</span>
        <div class="acts">{actsOn(seat, placed).map((act) => <Button key={act.name} act={act} off={!!act.choice && !placement.got && !placement.why} />)}</div>
      </header>
      <Refusal />
      <Unseen why={why} old />
      <State seat={seat} placement={placed?.why ?? (placement.why ? 'not known just now' : 'loading')} />
      {got.sagas?.edges.map(({ node: m }) => seat.since && m.endedAt && Date.parse(m.endedAt) >= Date.parse(seat.since) && !seat.handoff && <LastMove move={m} at={clock(m.endedAt)} />)}
      {seat.working && <Working handle={handle} now={now} />}
      {seat.budgetWait && <p class="warn">It starts no turn: {seat.budgetWait}.</p>}
      <LastError e={seat.lastError} now={now} />
      <nav class="parts" aria-label="About this seat">
        {Object.entries(parts).map(([id, [title]]) => <a href={link('seat', { handle, part: id })} aria-current={id === chosen ? 'true' : undefined}>{title}</a>)}
      </nav>
      <Part key={handle} handle={handle} now={now} />
    </article>
  )
}

function actsOn(seat: Seat, placed: PlacementExplanation | null): Act[] {
  const all = { on: seat.handle, args: { handle: seat.handle } }
  const pause: Act = { ...all, name: 'Pause', mutation: 'pauseSeat', tick: { arg: 'stopTurn', label: 'End the turn that runs, too' } }
  const resume: Act = { ...all, name: 'Resume', mutation: 'resumeSeat' }
  const among = placed?.eligible.filter((id) => id !== nodeOf(seat.owner)) ?? []
  const none = placed && placed.verdict !== 'unknown' ? 'No other node may take it now.' : 'It is not known now which nodes may take it.'
  return [
    seat.paused ? resume : pause,
    ...(seat.owner
      ? [
          { ...all, name: 'Move', mutation: 'moveSeat', choice: { arg: 'to', label: 'To', among, none } },
          { ...all, name: 'Release', mutation: 'releaseSeat' },
          { ...all, name: 'Fence', mutation: 'fenceSeat', look: 'danger' as const },
        ]
      : []),
  ]
}

function State({ seat, placement }: { seat: Seat; placement: string }) {
  const node = nodeOf(seat.owner)
  return (
    <>
      <p>
        {node ? <>Held by <b class={`chip ${tint(node)}`}>{node}</b> in epoch {seat.epoch}{seat.since && <>, since {clock(seat.since)}</>}. </> : 'It has no holder. '}
        {doing(seat)} <a class="link" href={link('timeline', { find: seat.handle })}>Who held it before</a>
      </p>
      <p class="meta">Placement: {placement}.</p>
      {seat.startError && <p class="warn">It could not be started: {seat.startError}</p>}
      {seat.pause && <p>Paused by {seat.pause.by}{seat.pause.since && ` at ${clock(seat.pause.since)}`}: {seat.pause.reason}</p>}
      {seat.handoff && <p role="status">On its way from {seat.handoff.from} to {seat.handoff.to}: {seat.handoff.step}.</p>}
      {seat.unprovenSeconds !== null && <p class="warn">It cannot be torn down, for {span(1000 * seat.unprovenSeconds)} now. {seat.unprovenWhy}</p>}
    </>
  )
}

const causes: Record<string, string> = {
  draining: 'the other node was being drained', replaced: 'it belonged elsewhere by then', recalled: 'it belonged elsewhere by then',
  deadline: 'a step took too long', failed: 'a node could not do its part', gone: 'a node was gone', lost: 'another node had taken it',
}

/** LastMove says how a move ended, also one that was given up. */
function LastMove({ move: m, at }: { move: Saga; at: string }) {
  const why = { drain: `${m.from} was drained`, rebalance: 'the shares of the nodes had changed', move: 'a person asked for it' }[m.reason ?? ''] ?? m.reason
  if (m.outcome !== 'COMPLETED') return <p>It was to move from {m.from} to {m.to} because {why}. The move was given up at {at}{m.cause && `: ${causes[m.cause] ?? m.cause}`}.</p>
  return <p class="meta">It moved from {m.from} to {m.to} at {at} because {why}{m.darkFor && `, and was without a node for ${took(1000 * seconds(m.darkFor))}`}.</p>
}

function doing(s: Seat): string {
  if (s.silence) return `Its node is silent; the seat moves at ${clock(s.silence.seatsMoveAt)} unless it answers.`
  if (s.state === 'UNKNOWN') return 'Whether that node lives is not known just now.'
  if (s.state !== 'HELD') return ''
  if (s.working === null) return 'Whether a turn runs is not known just now.'
  return s.working ? 'A turn runs.' : 'No turn runs.'
}

function LastError({ e, now }: { e: Seat['lastError']; now: number }) {
  if (e.state === 'NONE') return null
  if (e.state === 'UNKNOWN') return <p class="soft">Whether its last turn failed is not known just now.</p>
  return (
    <section>
      <h3 class="bad">Why its last turn failed</h3>
      <pre>{e.why ?? 'It is not known.'}</pre>
      <p class="soft">
        {e.at && `${span(now - Date.parse(e.at))} ago, attempt ${e.attempt}. `}
        {e.state === 'SETTLED' ? 'The mail is not tried again.' : e.state === 'RUNNING' ? 'It is being tried again.' : e.nextAttempt && `Next attempt at ${clock(e.nextAttempt)}.`}
      </p>
    </section>
  )
}

const states = { UNREAD: 'not read yet', READ: 'read', RUNNING: 'a turn runs on it', FAILED: 'a turn failed, and it is tried again', HELD: 'held behind a run' }

function Mail({ handle }: { handle: string }) {
  return (
    <>
      <h3>Waiting</h3>
      <List<WaitingMail> title="Waiting mail" none="No mail waits." query={waiting} variables={{ handle }} every={3000} about={handle}>
        {(m, again) => (
          <Entry key={m.position} what={<p class="clip">{m.undecodable ? `It cannot be read: ${m.undecodable}` : said(m.data) || 'It says nothing.'}</p>}
            about={<>{clock(m.at)}, {states[m.state]}{m.attempts > 0 && `, ${count(m.attempts, 'turn')}`}{m.source && `, from ${m.source}`}{m.conversation && `, conversation ${m.conversation}`}</>}
            acts={m.state !== 'RUNNING' && <Button quiet act={{ name: 'Drop', on: `mail ${m.position} of ${handle}`, mutation: 'dropWaiting', args: { handle, positions: [m.position] }, done: again }} />}>
            <More title="All of it">{() => <pre>{JSON.stringify(m.data, null, 2)}</pre>}</More>
          </Entry>
        )}
      </List>
      <h3>Set aside</h3>
      <Parked handle={handle} />
    </>
  )
}

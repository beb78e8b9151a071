import type { JSX } from 'preact'
import { type Act, Button } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge } from './badge'
import { Calls } from './calls'
import { Chat } from './chat'
import { tint } from './colour'
import { nameOf } from './customer'
import { nodeOf } from './fleet'
import { useOpenJobs } from './home-screen'
import { Entry, inBrief, List, More, Unseen } from './list'
import { activityOf } from './load'
import { Parked } from './mail-screen'
import { Memory } from './memory'
import { link, place } from './place'
import { PromptEditor } from './prompt-editor'
import { editable, may, mayOpen, wholeCompany } from './rights'
import type { PlacementExplanation, Saga, Seat, WaitingMail } from './schema'
import { Work } from './seat-work'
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
    edges { node { position type conversation from at state attempts data undecodable } } pageInfo { hasNextPage endCursor }
  }
}`
type Seen = { seat?: Seat | null; sagas: { edges: { node: Saga }[] } | null }

const parts = { work: 'Work', prompt: 'Prompt', chat: 'Chat', mail: 'Inbox', memory: 'Memory', calls: 'Calls', ownership: 'Ownership' }
type Part = keyof typeof parts

export function SeatScreen({ now }: { now: number }) {
  const { query } = place.value
  const handle = query.get('handle') ?? ''
  const { got, why } = useAnswer<Seen>(looking, { handle }, 3000, handle)
  const jobs = useOpenJobs(handle)
  if (!got) return why ? <Unseen why={why} /> : <p class="calm">Loading</p>
  const { seat } = got
  if (seat === undefined) return <Unseen why="the node does not know how the seat is" />
  if (!seat) return <p class="calm">The log has never named a seat “{handle}”.</p>
  const allowed = (Object.keys(parts) as Part[]).filter((id) => id !== 'prompt' || may('OPERATE')) // Work shows the prompt to the others
  const chosen = allowed.find((id) => id === query.get('part')) ?? (query.has('conversation') ? 'chat' : 'work')
  const offered = Object.entries(parts).filter(([id]) => id !== 'prompt' || editable.value.includes(handle))
  const on = { on: handle, args: { handle } }
  const pause: Act = seat.paused ? { ...on, name: 'Resume', mutation: 'resumeSeat' } : { ...on, name: 'Pause', mutation: 'pauseSeat', tick: { arg: 'stopTurn', label: 'End the turn that runs, too' } }
  const shown: Record<Part, JSX.Element> = {
    work: <Work key={handle} seat={seat} now={now} />,
    prompt: <PromptEditor key={handle} handle={handle} />,
    chat: <Chat key={handle} handle={handle} />,
    mail: <Mail key={handle} handle={handle} />,
    memory: <Memory key={handle} handle={handle} />,
    calls: <Calls key={handle} handle={handle} />,
    ownership: <Ownership key={handle} seat={seat} move={got.sagas?.edges[0]?.node} />,
  }
  return (
    <article class="seat">
      <header class="title">
        <h2>{seat.handle}</h2>
        <span class="soft roomy">{seat.title}</span>
        <Badge status={activityOf(seat, jobs)} />
        <div class="acts"><Button act={pause} /></div>
      </header>
      <Unseen why={why} old />
      <Troubles seat={seat} />
      <LastError e={seat.lastError} now={now} />
      <nav class="parts" aria-label="About this seat">
        {offered.map(([id, title]) => <a href={link('seat', { handle, part: id })} aria-current={id === chosen ? 'true' : undefined}>{title}</a>)}
      </nav>
      {shown[chosen]}
    </article>
  )
}

/** Troubles says what keeps the seat from working, on every tab. */
function Troubles({ seat }: { seat: Seat }) {
  return (
    <>
      {seat.startError && <p class="warn">It could not be started: {seat.startError}</p>}
      {seat.pause && <p>Paused by {seat.pause.by}{seat.pause.since && ` at ${clock(seat.pause.since)}`}: {seat.pause.reason}</p>}
      {seat.budgetWait && <p class="warn">It starts no turn: {seat.budgetWait}.</p>}
      {seat.unprovenSeconds !== null && <p class="warn">It cannot be torn down, for {span(1000 * seat.unprovenSeconds)} now. {seat.unprovenWhy}</p>}
    </>
  )
}

function Ownership({ seat, move }: { seat: Seat; move?: Saga }) {
  const node = nodeOf(seat.owner)
  return (
    <section class="card ownership" aria-label="Ownership">
      <p>
        {node ? <>Held by <b class={`chip ${tint(node)}`}>{node}</b> in epoch {seat.epoch}{seat.since && <>, since {clock(seat.since)}</>}. </> : 'It has no holder. '}
        {doing(seat)} {mayOpen('timeline') && <a class="link" href={link('timeline', { find: seat.handle })}>Who held it before</a>}
      </p>
      {seat.handoff && <p role="status">On its way from {seat.handoff.from} to {seat.handoff.to}: {seat.handoff.step}.</p>}
      {move?.endedAt && seat.since && Date.parse(move.endedAt) >= Date.parse(seat.since) && !seat.handoff && <LastMove move={move} at={clock(move.endedAt)} />}
      {wholeCompany() ? <Placement seat={seat} /> : <Moves seat={seat} />}
    </section>
  )
}

/** Placement names other nodes, which only those may see who see the whole company. */
function Placement({ seat }: { seat: Seat }) {
  const { handle } = seat
  const { got, why } = useAnswer<{ explainPlacement: PlacementExplanation | null }>(explaining, { handle }, 5000, handle)
  const placed = why ? null : got?.explainPlacement
  const among = placed?.eligible.filter((id) => id !== nodeOf(seat.owner)) ?? []
  const none = placed && placed.verdict !== 'unknown' ? 'No other node may take it now.' : 'It is not known now which nodes may take it.'
  const move: Act = { on: handle, args: { handle }, name: 'Move', mutation: 'moveSeat', choice: { arg: 'to', label: 'To', among, none } }
  return (
    <>
      <p class="meta">Placement: {placed?.why ?? (why ? 'not known just now' : 'loading')}.</p>
      <Moves seat={seat}><Button act={move} off={!got && !why} /></Moves>
    </>
  )
}

function Moves({ seat: { handle, owner }, children }: { seat: Seat; children?: JSX.Element }) {
  if (!owner) return null
  const on = { on: handle, args: { handle } }
  return <div class="acts">{children}<Button act={{ ...on, name: 'Release', mutation: 'releaseSeat' }} /><Button act={{ ...on, name: 'Fence', mutation: 'fenceSeat', look: 'danger' }} /></div>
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
        {e.state === 'SETTLED' ? 'The mail is not tried again.' : e.state === 'RUNNING' ? 'It is being tried again.' : e.nextAttempt && (Date.parse(e.nextAttempt) > now ? `Next attempt at ${clock(e.nextAttempt)}.` : 'The next attempt is due.')}
      </p>
    </section>
  )
}

const states = { UNREAD: 'not read yet', READ: 'read', RUNNING: 'a turn runs on it', FAILED: 'a turn failed, and it is tried again', HELD: 'held behind a run' }

function Mail({ handle }: { handle: string }) {
  return (
    <>
      <h3>Waiting</h3>
      <List<WaitingMail> title="Waiting messages" none="No message waits." query={waiting} variables={{ handle }} every={3000} about={handle}>
        {(m, again) => (
          <Entry key={m.position} what={<p class="clip">{m.undecodable ? `It cannot be read: ${m.undecodable}` : inBrief(m.data) || 'It says nothing.'}</p>}
            about={<>{clock(m.at)}, {states[m.state]}{m.attempts > 0 && `, ${count(m.attempts, 'turn')}`}{m.from && `, from ${nameOf(m.from)}`}{m.conversation && m.conversation !== m.from && `, conversation ${nameOf(m.conversation)}`}</>}
            acts={m.state !== 'RUNNING' && <Button quiet act={{ name: 'Drop', on: `message ${m.position} to ${handle}`, mutation: 'dropWaiting', args: { handle, positions: [m.position] }, done: again }} />}>
            <More title="All of it">{() => <pre>{JSON.stringify(m.data, null, 2)}</pre>}</More>
          </Entry>
        )}
      </List>
      <h3>Set aside</h3>
      <Parked handle={handle} />
    </>
  )
}

// Does anything wait for me, what are they doing, what did they say, and what does it cost?
import type { ComponentChildren, JSX } from 'preact'
import { Refusal } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, SeatLink, type Status } from './badge'
import { Filter, param } from './filters'
import { seats } from './fleet'
import { Needs } from './fleet-screen'
import { JobList, JobSummary } from './job'
import { List, said, Unseen } from './list'
import { nodesOf, type Page } from './pages'
import { link } from './place'
import type { Job, Seat, SeatSchedule, SeatState, Turn, WaitingMail } from './schema'
import { Caps, Totals, useSpending } from './spending'
import { jobOf, questionOf, statusOf } from './turn'
import { clock, count, excerpt, span } from './words'

const seatsPerPage = 10

const seatPage = gql`query($prefix: String, $first: Int, $after: String) {
  seats(filter: {handlePrefix: $prefix}, first: $first, after: $after) {
    edges { node { handle title state paused working startError budgetWait silence { since } lastError { state why } } } pageInfo { hasNextPage endCursor }
  }
}`
const openJobs = gql`query { jobs(states: [RUNNING, WAITING, RESUMING, STUCK], first: 100) { edges { node { handle state to } } pageInfo { hasNextPage } } }`
const inbox = gql`query($handle: ID!) { waitingMail(handle: $handle, first: 4) { edges { node { state data } } } }`
const latest = gql`query { turns(first: 10) { edges { node { position chains tokens next completion { handle at outcome reply why } } } } }`
const schedules = gql`query { nextSchedules(first: 5) { handle name next lastOutcome } }`

export function HomeScreen({ now }: { now: number }): JSX.Element {
  return (
    <div class="sheet wide">
      <Needs now={now} />
      <Refusal />
      <div class="home">
        <div class="stack">
          <div><h2>Waiting for you</h2><JobList title="Waiting for you" none="No approval or question is waiting." states={['WAITING', 'STUCK']} first={5} /></div>
          <LatestTurns />
        </div>
        <div class="stack"><Seats /><Spending /><Schedules now={now} /></div>
      </div>
    </div>
  )
}

function Panel({ title, got, why, children }: { title: string; got: unknown; why: string | null; children: ComponentChildren }): JSX.Element {
  return <section aria-label={title}><h2>{title}</h2><Unseen why={why} old={!!got} />{got ? children : !why && <p class="soft">Loading</p>}</section>
}

function summaryOf(t: Turn): ComponentChildren {
  const [job, question] = [jobOf(t), questionOf(t)]
  if (job) return <JobSummary id={job} />
  return excerpt(question ? `Asked ${question.to}: ${question.text}` : t.completion.why ?? said(t.completion.reply)).trim() || 'Completed'
}

function LatestTurns(): JSX.Element {
  const { got, why } = useAnswer<{ turns: Page<Turn> }>(latest, {}, 1500)
  const turns = nodesOf(got?.turns)
  return (
    <Panel title="Latest turns" got={got} why={why}>
      {turns.length === 0 ? <p class="soft">No turn in the last seven days. Choose a seat to write to it.</p> : (
        <ul class="entries">
          {turns.map((t) => {
            const [{ handle, at }, status] = [t.completion, statusOf(t)]
            return (
              <li key={t.position} class="entry brief">
                <SeatLink handle={handle} />
                <a class="ellipsis" href={t.chains.length ? link('thread', { chain: t.chains[0], handle }) : link('seat', { handle })}>{summaryOf(t)}</a>
                <span class="meta">{status && <Badge status={status} />}{t.tokens !== null && <span class="roomy">{count(t.tokens, 'token')}</span>}<time>{clock(at, {})}</time></span>
              </li>
            )
          })}
        </ul>
      )}
    </Panel>
  )
}

const states: Record<Exclude<SeatState, 'HELD'>, Status> = {
  ESTABLISHING: ['plain', 'starting'], RELEASING: ['plain', 'moving'], UNPROVEN: ['bad', 'stuck'], UNOWNED: ['waits', 'no node'],
  UNPLACEABLE: ['bad', 'no node fits'], REMOVED: ['plain', 'removed'], UNKNOWN: ['waits', 'not known'],
}

/** activityOf says "idle" only if it knows all open jobs. */
function activityOf(seat: Seat, jobs?: Page<Job>): Status {
  const job = (state: Job['state']): Job | undefined => nodesOf(jobs).find((j) => j.handle === seat.handle && j.state === state)
  if (seat.startError) return ['bad', 'cannot start']
  if (seat.state !== 'HELD') return states[seat.state]
  if (seat.silence) return ['waits', 'node is silent']
  if (seat.paused) return ['waits', 'paused']
  if (seat.budgetWait) return ['waits', 'waits for budget']
  if (seat.lastError.state === 'WAITING' || seat.lastError.state === 'RUNNING') return ['bad', 'failing']
  if (seat.working || job('RESUMING')) return ['good', 'working']
  if (job('RUNNING')) return ['good', 'running a job']
  if (job('STUCK')) return ['bad', 'job is stuck']
  if (job('WAITING')) return ['waits', `waits for ${job('WAITING')!.to ?? 'an operator'}`]
  if (seat.lastError.state === 'SETTLED') return ['bad', 'last turn failed']
  if (seat.working === null) return states.UNKNOWN
  return ['plain', jobs && !jobs.pageInfo.hasNextPage ? 'idle' : 'between turns']
}

function Seats(): JSX.Element {
  const { got, why } = useAnswer<{ jobs: Page<Job> }>(openJobs, {}, 2000)
  const prefix = param('find')
  return (
    <div>
      <div class="line"><h2>Seats</h2>{(prefix || seats.value.size > seatsPerPage) && <Filter name="find" label="Find a seat" />}</div>
      <List<Seat> title="Seats" none={prefix ? 'No handle begins with that.' : 'The company has no seats.'} query={seatPage} variables={{ prefix, first: seatsPerPage }} every={1500}>
        {(seat) => (
          <li key={seat.handle} class="entry brief">
            <SeatLink handle={seat.handle} />
            <span class="soft ellipsis">{seat.working ? <CurrentMail handle={seat.handle} /> : seat.startError ?? seat.budgetWait ?? seat.lastError.why?.replace(/^.*? failed: /, '') ?? seat.title}</span>
            <Badge status={activityOf(seat, why ? undefined : got?.jobs)} />
          </li>
        )}
      </List>
    </div>
  )
}

function CurrentMail({ handle }: { handle: string }): JSX.Element {
  const { got } = useAnswer<{ waitingMail: Page<WaitingMail> | null }>(inbox, { handle }, 3000)
  return <bdi>{excerpt(said(nodesOf(got?.waitingMail).find((m) => m.state === 'RUNNING')?.data))}</bdi>
}

function Spending(): JSX.Element {
  const { got, why } = useSpending(4)
  return <Panel title="Spending" got={got} why={why}>{got && <div class="card"><Totals spending={got} /><Caps spending={got} most={5} /></div>}</Panel>
}

function Schedules({ now }: { now: number }): JSX.Element {
  const { got, why } = useAnswer<{ nextSchedules: SeatSchedule[] }>(schedules, {}, 5000)
  return (
    <Panel title="Next schedules" got={got} why={why}>
      {!got?.nextSchedules.length ? <p class="soft">No role has a schedule.</p> : (
        <ul class="entries">
          {got.nextSchedules.map((s) => (
            <li class="entry brief">
              <SeatLink handle={s.handle} />
              <span class="ellipsis">{s.name}</span>
              <span class="meta">{s.lastOutcome?.startsWith('skipped') && <Badge status={['waits', 'last skipped']} />}<time title={clock(s.next)}>in {span(Date.parse(s.next) - now)}</time></span>
            </li>
          ))}
        </ul>
      )}
    </Panel>
  )
}

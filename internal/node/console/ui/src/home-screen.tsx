// Does anything wait for me, what are they doing, what did they say, and what does it cost?
import type { ComponentChildren, JSX } from 'preact'
import { Alarms } from './alarms'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, SeatLink } from './badge'
import { Filter, param } from './filters'
import { caller, ended, features, seats } from './fleet'
import { Needs } from './fleet-screen'
import { JobSummary } from './job'
import { inBrief, List, Panel } from './list'
import { activityOf, DayChart, Figures, type ForPeople, useForPeople } from './load'
import { nodesOf, type Page } from './pages'
import { link } from './place'
import { withoutPush } from './repository'
import { may, mayOpen, wholeCompany } from './rights'
import { Runs, Waiting } from './runs-home'
import type { Day, Fleet, Job, Seat, SeatSchedule, Turn } from './schema'
import { Caps, Totals, useSpending } from './spending'
import { isSilent, jobOf, personReplied, questionOf, replyOf, runReply, statusOf, wentToPerson } from './turn'
import { Week, weekQuery } from './week'
import { clock, count, excerpt, span } from './words'

const seatsPerPage = 10

const loadFields = `runningTurns concurrency heldConversations waitingConversations moreWaiting oldestWait`
const allLoad = gql`query { fleet { load { ${loadFields} } } }`
const seatPage = gql`query($prefix: String, $first: Int, $after: String) {
  seats(filter: {handlePrefix: $prefix}, first: $first, after: $after) {
    edges { node {
      handle title state paused working startError budgetWait silence { since } lastError { state why } turnsByHour { from turns } load { ${loadFields} channelError }
    } }
    pageInfo { hasNextPage endCursor }
  }
}`
const openJobs = gql`query($handle: ID) { jobs(handle: $handle, states: [RUNNING, WAITING, RESUMING, STUCK], first: 100) { edges { node { handle kind state queued to } } pageInfo { hasNextPage } } }`
const latest = gql`query($handle: ID) { turns(handle: $handle, first: 10) { edges { node { position chains conversation type tokens next completion { handle eventIds at outcome reply why } } } } }`
const schedules = gql`query { nextSchedules(first: 5) { handle name next lastOutcome } }`

export function HomeScreen({ now }: { now: number }): JSX.Element {
  const all = wholeCompany()
  const people = useForPeople()
  const waiting = may('DECIDE') ? 'Waiting for you' : 'Waiting for a person'
  return (
    <div class="sheet wide">
      {all ? <Needs now={now} /> : <Alarms />}
      <div class="home">
        <div class="stack">
          <div><h2>{waiting}</h2><Waiting title={waiting} first={5} /></div>
          {features.value?.sandboxes && !ended.value && <Runs now={now} />}
          {all && !ended.value && <LastDays />}
          {all && <LatestTurns />}
        </div>
        <div class="stack">{all && !ended.value && <Now people={people} now={now} />}<Seats people={people} now={now} />{all && <><Spending /><Schedules now={now} /></>}</div>
      </div>
    </div>
  )
}

interface Waits { people: ForPeople; now: number }

function Now(waits: Waits): JSX.Element {
  const { got, why } = useAnswer<{ fleet: Pick<Fleet, 'load'> }>(allLoad, {}, 1500)
  return <Panel title="Conversations now" got={got} why={why}><div class="card big"><Figures load={why ? null : got?.fleet.load ?? null} {...waits} /></div></Panel>
}

function LastDays(): JSX.Element {
  const { got, why } = useAnswer<{ week: Day[] }>(weekQuery, {}, 30_000)
  return <Panel title="Last seven days" got={got} why={why}>{got && <Week days={got.week} />}</Panel>
}

function summaryOf(t: Turn): ComponentChildren {
  const [job, question] = [jobOf(t), questionOf(t)]
  if (t.type === personReplied) return excerpt(`${replyOf(t).name} replied: ${replyOf(t).text}`)
  if (job) return <JobSummary id={job} />
  if (isSilent(t.completion.reply)) return 'Chose to send nothing'
  const [ran, reply] = [t.completion.eventIds[0].match(/^(job-.+)\.finished$/)?.[1], runReply(t)]
  if (ran && reply) return <><JobSummary id={ran} bare />: {excerpt(withoutPush(reply.text))}</>
  return excerpt(question ? `Asked ${question.to}: ${question.text}` : t.completion.why ?? inBrief(t.completion.reply)).trim() || 'Completed'
}

/** addressOf prefers the customer's conversation to the thread of what one message caused. */
function addressOf({ conversation, chains: [chain], completion: { handle, eventIds } }: Turn): string {
  if (conversation) return link('conversations', { handle, conversation })
  return chain && mayOpen('thread') ? link('thread', { chain, handle }) : link('conversations', { handle, mail: eventIds[0] })
}

export function LatestTurns({ handle: only }: { handle?: string }): JSX.Element {
  const { got, why } = useAnswer<{ turns: Page<Turn> }>(latest, { handle: only }, 1500)
  const turns = nodesOf(got?.turns).filter((t) => !wentToPerson(t))
  return (
    <Panel title="Latest turns" got={got} why={why}>
      {turns.length === 0 ? <p class="soft">No turn in the last seven days.</p> : (
        <ul class="entries">
          {turns.map((t) => {
            const [{ handle, at }, status] = [t.completion, statusOf(t)]
            return (
              <li key={t.position} class="entry brief">
                {!only && <SeatLink handle={handle} />}
                <a class="ellipsis" href={addressOf(t)}>{summaryOf(t)}</a>
                <span class="meta">{status && <Badge status={status} />}{!only && t.tokens !== null && <span class="roomy">{count(t.tokens, 'token')}</span>}<time>{clock(at, {})}</time></span>
              </li>
            )
          })}
        </ul>
      )}
    </Panel>
  )
}

/** useOpenJobs returns nothing unless it is up to date. */
export function useOpenJobs(handle?: string): Page<Job> | undefined {
  const { got, why } = useAnswer<{ jobs: Page<Job> }>(openJobs, { handle }, 2000)
  return why ? undefined : got?.jobs
}

function Seats(waits: Waits): JSX.Element {
  const jobs = useOpenJobs()
  const prefix = param('find')
  return (
    <div>
      <div class="line"><h2>Seats</h2>{(prefix || (caller.value?.seats?.length ?? seats.value.size) > seatsPerPage) && <Filter name="find" label="Find a seat" />}</div>
      <List<Seat> title="Seats" none={prefix ? 'No handle begins with that.' : 'The company has no seats.'} query={seatPage} variables={{ prefix, first: seatsPerPage }} every={1500}>
        {(seat) => {
          const trouble = seat.startError ?? seat.budgetWait ?? seat.load?.channelError ?? seat.lastError.why?.replace(/^.*? failed: /, '')
          return (
            <li key={seat.handle} class="entry busy">
              <header><SeatLink handle={seat.handle} /><span class="soft ellipsis">{seat.title}</span><Badge status={activityOf(seat, jobs)} /></header>
              {trouble && <p class="warn ellipsis" title={trouble}>{trouble}</p>}
              {ended.value ? <span /> : <Figures brief load={seat.load} handle={seat.handle} {...waits} />}
              <DayChart hours={seat.turnsByHour} />
            </li>
          )
        }}
      </List>
    </div>
  )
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

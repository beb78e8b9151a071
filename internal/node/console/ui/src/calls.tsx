import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { inWords } from './arguments'
import { Entry, inBrief, List, More, said, Unseen } from './list'
import { nodesOf, type Page } from './pages'
import { link, note, place } from './place'
import { mayOpen } from './rights'
import type { Call, CallOutcome, RecordedCall, WaitingMail } from './schema'
import { clock, span, took } from './words'

/** Which names a conversation of a seat, or a single mail outside any conversation. */
export interface Which { handle: string; conversation: string | null; eventId: string | null }

const fields = `position tool to outcome why arguments result began ended epoch eventIds node`
const listing = gql`query($handle: ID!, $outcomes: [CallOutcome!], $after: String) {
  calls(handle: $handle, outcomes: $outcomes, first: 20, after: $after) { edges { node { ${fields} } } pageInfo { hasNextPage endCursor } totalCount }
}`
const recordedFields = `run step tool outcome why arguments result began ended epoch eventIds`
const recorded = gql`query($handle: ID!, $outcomes: [CallOutcome!], $after: String) {
  callsBetween(handle: $handle, outcomes: $outcomes, first: 20, after: $after) { edges { node { ${recordedFields} } } pageInfo { hasNextPage endCursor } }
}`
const anyRecord = gql`query($handle: ID!) { attempts(handle: $handle, first: 1) { edges { cursor } } }`
const failed = gql`query($handle: ID!, $conversation: String, $eventId: ID) {
  failedCalls(handle: $handle, conversation: $conversation, eventId: $eventId) { ${recordedFields} }
}`
const working = gql`query($handle: ID!) {
  waitingMail(handle: $handle, first: 20) { edges { node { id state attempts data } } }
  calls(handle: $handle, first: 30) { edges { node { ${fields} } } }
}`

export const outcomes: Record<CallOutcome, string> = {
  MADE: 'returned', FAILED: 'failed, and may have had an effect', REFUSED: 'refused, so it was not made', RUNNING: 'runs now', UNKNOWN: 'not known whether it was made',
}
const ill = (o: CallOutcome) => o === 'FAILED' || o === 'UNKNOWN'

/** AnyCall comes from the records, or from the seat's memory. */
type AnyCall = Omit<Call, 'position' | 'to' | 'node'> & Partial<Pick<Call, 'to' | 'node'>>

export const CallName = ({ call }: { call: AnyCall }) => <><b>{call.tool}</b>{call.to && <> to <b>{call.to}</b></>}</>

/** Calls lists a seat's calls from the records. Only its memory has those that still run or whose node died, and those of a seat without records. */
export function Calls({ handle }: { handle: string }) {
  const chosen = place.value.query.get('outcome') as CallOutcome | 'remembered' | null
  const only = chosen === 'remembered' ? null : chosen
  const { got, why } = useAnswer<{ attempts: { edges: unknown[] } }>(anyRecord, { handle }, 5000)
  const fromRecords = !!got?.attempts.edges.length && !['RUNNING', 'UNKNOWN', 'remembered'].includes(chosen ?? '')
  const list = { title: 'Outside calls', none: only ? 'There is no such call.' : 'Its agents called nothing outside, as far as that is kept.', variables: { handle, outcomes: only && [only] }, every: 5000 }
  return (
    <>
      <label class="filter">Show <select value={chosen ?? ''} onChange={(e) => note('outcome', e.currentTarget.value)}>
        <option value="">all calls</option>
        {Object.entries(outcomes).map(([id, words]) => <option value={id}>{words}</option>)}
        <option value="remembered">calls that the seat remembers</option>
      </select></label>
      {fromRecords && !only && <Unsettled handle={handle} />}
      {fromRecords && <List<RecordedCall> {...list} query={recorded}>{(c) => <OneCall key={`${c.run} ${c.step}`} c={c} handle={handle} />}</List>}
      {!fromRecords && (got || why) && <List<Call> {...list} query={listing}>{(c) => <OneCall key={c.position} c={c} handle={handle} />}</List>}
    </>
  )
}

/** Unsettled shows the calls that a record may lack. */
function Unsettled({ handle }: { handle: string }): JSX.Element {
  const { got, why } = useAnswer<{ calls: Page<Call> }>(listing, { handle, outcomes: ['RUNNING', 'UNKNOWN'] }, 5000)
  const calls = nodesOf(got?.calls)
  if (calls.length === 0) return <Unseen why={why && `calls that still run or whose node died, because ${why}`} />
  return (
    <section class="list" aria-label="Calls without a known outcome">
      <p class="soft">Without a known outcome</p>
      <ul class="entries">{calls.map((c) => <OneCall key={c.position} c={c} handle={handle} />)}</ul>
      <p class="soft">All recorded calls</p>
    </section>
  )
}

/** FailedCalls stands above a conversation, whose replies may not mention them. */
export function FailedCalls(which: Which): JSX.Element {
  const { got, why } = useAnswer<{ failedCalls: RecordedCall[] }>(failed, which, 10_000)
  const calls = got?.failedCalls
  return (
    <section class="failed-calls" aria-label="Failed calls" tabIndex={0}>
      <Unseen why={why} old={!!calls} />
      <ul>{calls?.map((c) => <OneCall key={`${c.run} ${c.step}`} c={c} handle={which.handle} />)}</ul>
    </section>
  )
}

/** OneCall does not say that a recorded call may have had an effect, since the records also have calls that only read. */
function OneCall({ c, handle }: { c: AnyCall; handle: string }) {
  return (
    <Entry what={<><CallName call={c} /> <span class={ill(c.outcome) ? 'warn' : 'soft'}>{c.outcome === 'FAILED' && 'run' in c ? 'failed' : outcomes[c.outcome]}</span></>}
      about={<>{c.began ? clock(c.began) : 'when is not known'}{c.began && c.ended && `, took ${took(Date.parse(c.ended) - Date.parse(c.began))}`}{c.node && `, its effects stay on ${c.node}`}</>}>
      {c.arguments !== null && <p class="clip soft">{inWords(JSON.stringify(c.arguments))}</p>}
      {c.why && <p class={ill(c.outcome) ? 'warn' : ''}>{c.why}</p>}
      <More title="Arguments and result">
        {() => (
          <>
            <pre aria-label="Arguments">{c.arguments === null ? 'The arguments are not kept.' : JSON.stringify(c.arguments, null, 2)}</pre>
            <pre aria-label="Result">{c.result === null ? 'No result is kept.' : said(c.result)}</pre>
            <p class="soft">Made in epoch {c.epoch} of the seat.</p>
            {mayOpen('mail') && c.eventIds.map((id) => <p><a class="link" href={link('mail', { to: handle, id })}>The message that it was made for</a></p>)}
          </>
        )}
      </More>
    </Entry>
  )
}

type Seen = { waitingMail?: { edges: { node: WaitingMail }[] } | null; calls: { edges: { node: Call }[] } }

/** Working shows the turn that runs, call by call. */
export function Working({ handle, now }: { handle: string; now: number }) {
  const { got, why } = useAnswer<Seen>(working, { handle }, 1000)
  const mail = got?.waitingMail?.edges.map((e) => e.node).filter((m) => m.state === 'RUNNING') ?? []
  const calls = got?.calls.edges.map((e) => e.node).filter((c) => c.eventIds.some((id) => mail.some((m) => m.id === id))) ?? []
  return (
    <section class="working" aria-label="What it does now" tabIndex={0}>
      <Unseen why={why ?? (got && got.waitingMail === undefined ? 'the log does not say which mail it works on' : null)} old={!!why && !!got} />
      {mail.map((m) => <p class="clip">Works on: {inBrief(m.data)}{m.attempts > 1 && <span class="soft"> (turn {m.attempts})</span>}</p>)}
      {calls.length > 0 && (
        <ol>{calls.toReversed().map((c) => <li key={c.position}><CallName call={c} /> <span class="soft">{outcomes[c.outcome]}{c.outcome === 'RUNNING' && c.began && `, for ${span(now - Date.parse(c.began))}`}</span></li>)}</ol>
      )}
      {mail.length > 0 && calls.length === 0 && <p class="soft">It has called nothing outside so far.</p>}
    </section>
  )
}

// One job, wherever it is shown, with the decisions that it waits for.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { accepted, type Act, Button } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Arguments, ArgumentsForm, type Field, fieldsOf, isValid, objectOf } from './arguments'
import { Background, Fact } from './background'
import { Badge, SeatLink, type Status, ThreadLink } from './badge'
import { issueName } from './customer'
import { features, onlyRuns } from './fleet'
import { List, More, said, Unseen } from './list'
import { link, place } from './place'
import { changesDiscarded, Checkpoint, ForgeLinks, Push, questions, spent, StopWarning } from './repository'
import { may } from './rights'
import { RunSteps, Watch } from './run'
import type { Job, JobMarkKind, JobOutcome, JobQuestion, JobState, Requester } from './schema'
import { Taken } from './taken'
import { clock, count, excerpt, seconds, took, toolName } from './words'

const fields = `id handle kind state queued outcome end why to by decidedAt brief question answer title tool argumentsText requestedArgumentsText rule requester { channel user issuer } exitCode launch node conversation eventIds chain created ended mayDecide marks { kind job text } due questions { to question replyText failed }
  issueUrl issueTitle pullRequestUrl push { branch startCommit commit publishing pushed } usage { tokens usd exact } ran retries checkpoint { savedAt skipped continuedFrom }`
const listing = gql`query($handle: ID, $states: [JobState!], $first: Int, $after: String) {
  jobs(handle: $handle, states: $states, first: $first, after: $after) { edges { node { ${fields} } } pageInfo { hasNextPage endCursor } totalCount }
}`
const forPeople = gql`query($handle: ID, $first: Int, $after: String) {
  jobsForPeople(handle: $handle, first: $first, after: $after) { edges { node { ${fields} } } pageInfo { hasNextPage endCursor } totalCount }
}`
const one = gql`query($id: ID!) { job(id: $id) { ${fields} } }`
const about = gql`query($id: ID!) { job(id: $id) { handle kind to title tool brief question conversation issueUrl issueTitle due questions { to } } }`
const result = gql`query($id: ID!) { job(id: $id) { result } }`
const prompt = gql`query($handle: ID!) { seat(handle: $handle) { prompt } }`
const waiting = gql`query { jobsForPeople(first: 1) { totalCount } }`

/** WaitingCount tells in how many jobs and questions a person has to act. */
export function WaitingCount(): ComponentChildren {
  const { got, why, again } = useAnswer<{ jobsForPeople: { totalCount: number | null } }>(waiting, {}, 15_000)
  useEffect(() => { if (accepted.value) again() }, [accepted.value])
  const asked = questions.value
  const n = (got?.jobsForPeople.totalCount ?? 0) + (asked.all?.length ?? 0)
  return n ? <span class="badge count">{why || asked.why ? '?' : n}<span class="unseen"> waiting</span></span> : null
}

interface ListProps { title: string; none: string; first: number; states?: JobState[]; handle?: string | null; needPerson?: boolean }

export function JobList({ title, none, needPerson, ...variables }: ListProps): JSX.Element {
  return (
    <List<Job> title={title} none={none} query={needPerson ? forPeople : listing} variables={variables} every={2000}>
      {(job, refresh) => <li key={job.id} class="entry"><JobCard job={job} refresh={refresh} standalone /></li>}
    </List>
  )
}

/** JobById follows a job until it has ended. If it is alone on its page, its steps are never folded. */
export function JobById({ id, alone }: { id: string; alone?: boolean }): JSX.Element {
  const [over, setOver] = useState(false)
  const { got, why, again } = useAnswer<{ job: Job | null }>(one, { id }, over ? 0 : 1500)
  const [watched, setWatched] = useState(!!alone) // its steps stay when it ends
  if (!watched && got?.job?.state === 'RUNNING') setWatched(true)
  if (got && !over && (!got.job || got.job.state === 'ENDED')) setOver(true)
  return (
    <div>
      <Unseen why={why} old={!!got} />
      {got?.job ? <JobCard job={got.job} refresh={again} watched={watched} /> : !why && <p class="soft">{got ? 'The record of this job has expired.' : 'Loading'}</p>}
      {got?.job === null && features.value?.sandboxes && <More title="Steps">{() => <RunSteps id={id} />}</More>}
    </div>
  )
}

const titleOf = (job: Job): string => job.title || toolName(job.tool ?? '')

/** Task names what a sandbox job is to do. The brief of runner.sandbox begins with the role's prompt, which is the same for all. */
function Task({ job }: { job: Job }): JSX.Element {
  const issue = issueName(job)
  return <bdi>{issue ?? (onlyRuns(job.handle) ? <AfterPrompt job={job} /> : excerpt(job.brief ?? ''))}</bdi>
}

function AfterPrompt({ job: { handle, brief } }: { job: Job }): string {
  const { got } = useAnswer<{ seat: { prompt: string | null } | null }>(prompt, { handle })
  const before = got?.seat?.prompt ?? ''
  return got && brief?.startsWith(before) ? excerpt(brief.slice(before.length).trim()) : 'A task'
}

/** JobSummary says in one line why a turn suspended. With bare, it only names a sandbox job's task. */
export function JobSummary({ id, bare }: { id: string; bare?: boolean }): JSX.Element {
  const job = useAnswer<{ job: Job | null }>(about, { id }).got?.job
  if (job?.kind === 'SANDBOX') return <>{!bare && 'Started a run: '}<Task job={job} /></>
  const summary = job && {
    APPROVAL: `Asked for approval: ${titleOf(job)}`, QUESTION: `Asked ${job.to}: ${job.question}`, CONVERSATION: `Handed the conversation to ${job.to}`,
    TIMER: `Began to wait until ${job.due && clock(job.due)}`, QUESTIONS: `Asked ${job.questions?.map((q) => q.to).join(', ')}`,
  }[job.kind]
  return <bdi>{excerpt(summary ?? (bare ? 'A run' : 'Started a job'))}</bdi>
}

const outcomes: Record<JobOutcome, Status> = {
  DONE: ['good', 'done'], ANSWERED: ['good', 'answered'], MADE: ['good', 'approved and made'], DENIED: ['plain', 'denied'], FAILED: ['bad', 'failed'],
  TIMEOUT: ['bad', 'timed out'], LOST: ['bad', 'sandbox lost'], UNKNOWN: ['bad', 'not known whether it was made'],
}

/** waitsFor is the status of a job that is WAITING. Only a wait for a person is amber. */
export function waitsFor({ kind, to, due }: { kind?: string; to: string | null; due: string | null }): Status {
  if (kind === 'TIMER') return ['plain', due ? `waits until ${clock(due)}` : 'waits for a time']
  return kind === 'QUESTIONS' ? ['plain', 'waits for other seats'] : ['waits', `waits for ${to ?? 'an operator'}`]
}

export const isUnattended = ({ kind }: Job): boolean => kind === 'TIMER' || kind === 'QUESTIONS'

export function statusOf(job: Job): Status {
  switch (job.state) {
    case 'RUNNING': return job.queued ? ['waits', 'queued'] : ['good', job.push?.publishing ? 'publishing' : 'running']
    case 'WAITING': return waitsFor(job)
    case 'READY': return ['plain', 'ready to continue']
    case 'RESUMING': return ['good', 'resuming']
    case 'STUCK': return ['bad', 'stuck']
  }
  if (questions.value.all?.some((c) => c.lastRun === job.id)) return ['waits', 'waits for an answer']
  if (job.outcome === 'DONE' && job.why?.includes(changesDiscarded)) return ['waits', 'changes discarded']
  if (job.end === 'BROKE') return ['bad', 'the agent failed afterwards']
  return job.end === 'COMPLETED' && job.outcome ? outcomes[job.outcome] : ['plain', job.end === 'SEAT_REMOVED' ? 'seat removed' : 'cancelled']
}

function decisionOf({ kind, state, outcome }: Job): string {
  if (outcome === 'ANSWERED') return 'answered'
  if (outcome === 'DENIED') return 'denied'
  return kind === 'APPROVAL' && state === 'READY' && !outcome ? 'approved' : 'decided'
}

/** conversationOf returns where the customer wrote. If her mail had no conversation, the job's is its own id. */
export function conversationOf({ id, handle, conversation, eventIds: [mail] }: Job): string {
  return link('conversations', conversation === id && mail ? { handle, mail } : { handle, conversation })
}

/** JobCard shows what a person decides on as written: Markdown can hide text, as in the title of a link. */
function JobCard({ job, refresh, standalone, watched = false }: { job: Job; refresh: () => void; standalone?: boolean; watched?: boolean }): JSX.Element {
  if (job.kind === 'CONVERSATION') return <Taken job={job} standalone={standalone} />
  const asks = job.state === 'WAITING' ? 'asks' : 'asked'
  const call = <>{asks}{!job.title && ' for approval'}: <b class="wraps"><bdi>{titleOf(job)}</bdi></b></>
  const saidAlready = [...job.marks?.map((mark) => mark.text) ?? [], job.push && `Pushed ${job.push.commit} to \`${job.push.branch}\`.`]
  const hasPrompt = !!job.issueUrl || onlyRuns(job.handle)
  const run = hasPrompt ? <>started a run: <b class="wraps"><Task job={job} /></b></> : 'started a sandbox job'
  const what = { APPROVAL: call, QUESTION: `${asks} a question`, SANDBOX: run, TIMER: 'set a timer', QUESTIONS: `${asks} other seats` }[job.kind]
  return (
    <div class="job">
      <div class="line"><span>{standalone ? <SeatLink handle={job.handle} /> : 'It'} {what}</span><Badge status={statusOf(job)} /></div>
      {job.kind === 'SANDBOX' && <Figures job={job} />}
      <Marks job={job} />
      {job.state === 'WAITING' && job.kind !== 'SANDBOX' && !isUnattended(job) && <Background job={job} withMessage={standalone} />}
      {job.brief && !hasPrompt && <p class="verbatim">{job.brief}</p>}
      {job.kind === 'APPROVAL' && job.requester && <Fact label="Customer"><Who requester={job.requester} /></Fact>}
      {job.push && <Push push={job.push} />}
      {job.retries > 0 && <Fact label="Retries">{count(job.retries, 'launch was', 'launches were')} lost or cut short by a cap, or could not be pushed.</Fact>}
      {job.checkpoint && <Checkpoint checkpoint={job.checkpoint} runs={job.state === 'RUNNING'} />}
      {job.rule && <Fact label="Rule"><p class="verbatim">{job.rule}</p></Fact>}
      {job.tool && !isUnattended(job) && <Fact label="Tool"><code>{job.tool}</code></Fact>}
      {job.requestedArgumentsText && <Fact label="Asked for"><Arguments json={job.requestedArgumentsText} /></Fact>}
      {job.argumentsText && <Fact label={job.requestedArgumentsText ? 'Changed to' : 'Details'}><Arguments json={job.argumentsText} /></Fact>}
      {job.question && <Fact label="Question"><p class="verbatim">{job.question}</p></Fact>}
      {job.due && <Fact label={job.kind === 'TIMER' ? 'Until' : 'At most until'}>{clock(job.due)}</Fact>}
      {job.questions?.map((q) => <Asked question={q} open={job.state === 'WAITING'} />)}
      {job.answer && <Fact label="Answer"><p class="verbatim">{job.answer}</p></Fact>}
      {job.why && !saidAlready.includes(job.why) && <Fact label="Why"><p class="verbatim">{job.why}</p></Fact>}
      <div class="folds">
        {job.kind === 'SANDBOX' && <Watch job={job} open={watched} />}
        {job.brief && hasPrompt && <More title="Brief">{() => <p class="verbatim">{job.brief}</p>}</More>}
        {(job.exitCode !== null || job.outcome === 'MADE') && <More title="Result">{() => <Result id={job.id} />}</More>}
      </div>
      <Decisions key={job.launch} job={job} refresh={refresh}>
        <p class="meta">
          {standalone && <time>{clock(job.created)}</time>}
          {job.ended && !job.ran && <span>took {took(Date.parse(job.ended) - Date.parse(job.created))}</span>}
          {job.node && <span>on {job.node}</span>}
          {job.exitCode !== null && <span>exit code {job.exitCode}</span>}
          {job.by && <span>{decisionOf(job)} by {job.by}</span>}
          {job.decidedAt && <span>decided at {clock(job.decidedAt)}</span>}
          <ForgeLinks of={job} />
          {standalone && may('READ') && <a class="link" href={conversationOf(job)}>Conversation</a>}
          {standalone && <ThreadLink chain={job.chain} handle={job.handle} />}
        </p>
      </Decisions>
    </div>
  )
}

function Asked({ question: { to, question, replyText, failed }, open }: { question: JobQuestion; open: boolean }): JSX.Element {
  return (
    <Fact label={`To ${to}`}>
      <p class="verbatim">{question}</p>
      {replyText ? <More title="Answer">{() => <p class="verbatim">{said(JSON.parse(replyText))}</p>}</More>
        : <p class={failed ? 'warn verbatim' : 'soft'}>{failed ?? (open ? 'No answer yet.' : 'No answer came.')}</p>}
    </Fact>
  )
}

/** Figures says nothing of what is not known. */
function Figures({ job: { usage, ran } }: { job: Job }): ComponentChildren {
  const figures = [usage && spent(usage), usage && usage.usd !== null && count(usage.tokens, 'token'), ran && `ran for ${took(1000 * seconds(ran))}`].filter(Boolean)
  return figures.length > 0 && <p class="meta">{figures.join(' · ')}</p>
}

function Who({ requester: { user, issuer, channel } }: { requester: Requester }): JSX.Element {
  return <p class="wraps">{user ? <>User <b><bdi>{user}</bdi></b>, verified by <bdi>{issuer}</bdi></> : 'Not verified'}{channel && <span class="soft"> · {channel}</span>}</p>
}

const marks: Record<JobMarkKind, string> = {
  SAME_CALL_MADE: 'Repeat', SAME_CALL_WAITS: 'Repeat', SIMILAR_CALL: 'Similar call', SERVER_CHANGED: 'Server changed', NEWER_MAIL: 'Newer mail', MAIL_UNCHECKED: 'Not checked',
}

/** readable puts the times of a mark into the reader's zone, and shortens the ids of jobs. */
const readable = (text: string): string => text.replace(/\d{4}-[\d-]+T[\d:]+Z/g, (at) => clock(at)).replace(/^(job-\w{8})\w+/, '$1…')

function Marks({ job }: { job: Job }): JSX.Element {
  return <>{job.marks?.map((mark) => <p key={mark.text} class="verbatim mark" title={mark.job ?? undefined}><b>{marks[mark.kind] ?? 'Check'}:</b> {readable(mark.text)}</p>)}</>
}

function Decisions({ job, refresh, children }: { job: Job; refresh: () => void; children: ComponentChildren }): JSX.Element {
  const [text, setText] = useState('')
  const [draft, setDraft] = useState<Field[] | null>(null) // while the arguments are being changed
  const approves = job.state === 'WAITING' && job.kind === 'APPROVAL'
  const answers = job.state === 'WAITING' && !approves
  const stopIsAbove = !!job.issueUrl && place.value.screen === 'conversations'
  const mine = job.mayDecide && may('DECIDE')
  const act = (name: string, mutation: string, more?: Partial<Act>): Act => ({
    name, mutation, on: approves ? `${toolName(job.tool ?? '')} for ${job.handle}` : `of ${job.handle}`, args: { id: job.id }, optionalReason: true, done: refresh,
    needs: ['cancelJob', 'retryJob'].includes(mutation) ? 'OPERATE' : 'DECIDE',
    details: <>{job.title && <p class="verbatim">{job.title}</p>}{job.argumentsText && <Arguments json={job.argumentsText} />}<Marks job={job} /></>, ...more,
  })
  const answer = { on: job.kind === 'TIMER' ? `of ${job.handle}` : job.handle, args: { id: job.id, text, launch: job.launch }, details: <blockquote class="verbatim">{text}</blockquote> }
  const changed = draft?.filter((f) => f.text !== f.was) ?? []
  const change = draft && changed.length > 0 && changed.every(isValid) && {
    args: { id: job.id, changes: objectOf(changed) },
    details: <><p>You changed {changed.map((f) => f.name).join(', ')}. The call is made with:</p><Arguments json={objectOf(draft)} /><Marks job={job} /></>,
  }
  return (
    <>
      {approves && mine && draft && <Fact label="Change to"><ArgumentsForm fields={draft} onChange={setDraft} /></Fact>}
      {answers && mine && <textarea aria-label={`Your answer to ${job.handle}`} placeholder="Your answer" rows={1} value={text} onInput={(e) => setText(e.currentTarget.value)} />}
      <div class="line">
        {children}
        <div class="acts">
          {!approves && job.state !== 'ENDED' && job.state !== 'RESUMING' && !stopIsAbove && <Button act={act(job.issueUrl ? 'Stop' : 'Cancel job', 'cancelJob', job.issueUrl ? { on: `the run for ${job.conversation}`, details: <StopWarning /> } : {})} />}
          {approves && mine && !draft && (
            <>
              <Button act={act('Deny', 'denyJob')} />
              {job.argumentsText?.startsWith('{"') && <button type="button" onClick={() => setDraft(fieldsOf(job.argumentsText!))}>Change</button>}
              <Button act={act('Approve', 'approveJob', { look: 'do' })} />
            </>
          )}
          {approves && mine && draft && (
            <>
              <button type="button" onClick={() => setDraft(null)}>Discard changes</button>
              <Button off={!change} act={act('Approve changed', 'approveChangedJob', { ...change, look: 'do' })} />
            </>
          )}
          {answers && mine && <Button off={!text.trim()} act={act(job.kind === 'TIMER' ? 'End the wait' : 'Answer', 'answerJob', { ...answer, look: 'do' })} />}
          {job.state === 'STUCK' && <Button act={act('Retry job', 'retryJob', { look: 'do' })} />}
        </div>
      </div>
    </>
  )
}

function Result({ id }: { id: string }): JSX.Element {
  const { got, why } = useAnswer<{ job: Pick<Job, 'result'> | null }>(result, { id })
  return <><Unseen why={why} />{got && <pre tabIndex={0}>{got.job?.result ?? 'No result is kept.'}</pre>}</>
}

// What Home says of coding runs: their questions, those that run, and those that failed.
import type { ComponentChildren, JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, SeatLink } from './badge'
import { issueName, titleOf } from './customer'
import { features, onlyRuns } from './fleet'
import { conversationOf, JobList, JobSummary, statusOf } from './job'
import { Panel, Unseen } from './list'
import { nodesOf, type Page } from './pages'
import { link } from './place'
import { ForgeLinks, questions } from './repository'
import type { ConversationStatus, Job } from './schema'
import { clock, count, span } from './words'

const running = gql`query { jobs(kind: SANDBOX, states: [RUNNING], first: 8) { edges { node { id handle state queued conversation issueUrl issueTitle eventIds created push { publishing } } } totalCount } }`
const failed = gql`query { findConversations(state: FAILED, first: 100) { edges { node { handle } } pageInfo { hasNextPage } } }`

/** Waiting lists all in which a person has to act. */
export function Waiting({ title, handle, first }: { title: string; handle?: string; first: number }): JSX.Element {
  const { all, why } = questions.value
  const asked = all?.filter((c) => !handle || c.handle === handle) ?? []
  const none = all && !why && asked.length === 0 ? 'No customer, approval or question is waiting.' : ''
  return (
    <>
      <Unseen why={why && `questions on issues, because ${why}`} />
      {asked.length > 0 && (
        <ul class="entries questions" aria-label="Questions on issues">
          {asked.slice(0, first).map((c) => <Question key={`${c.handle} ${c.conversation}`} c={c} />)}
          {asked.length > first && <li class="entry"><a class="link" href={link('conversations', { state: 'waiting' })}>{count(asked.length - first, 'more question')}</a></li>}
        </ul>
      )}
      <JobList title={title} none={none} handle={handle} needPerson first={first} />
    </>
  )
}

function Question({ c }: { c: ConversationStatus }): JSX.Element {
  return (
    <li class="entry job">
      <a class="link ellipsis" href={link('conversations', { handle: c.handle, conversation: c.conversation! })}><bdi>{titleOf(c)}</bdi></a>
      <p class="verbatim clip" dir="auto">{c.asked}</p>
      <p class="meta"><span><SeatLink handle={c.handle} /> asked at {clock(c.at, {})}</span><ForgeLinks of={c} /></p>
    </li>
  )
}

export function Runs({ now }: { now: number }): JSX.Element {
  const { got, why } = useAnswer<{ jobs: Page<Job> & { totalCount: number } }>(running, {}, 2000)
  const jobs = nodesOf(got?.jobs)
  const more = (got?.jobs.totalCount ?? 0) - jobs.length
  return (
    <Panel title="Runs" got={got} why={why} more={features.value!.sandboxRunners.length > 0 && <Failed />}>
      {jobs.length === 0 ? <p class="soft">Nothing runs now.</p> : (
        <ul class="entries">
          {jobs.map((job) => (
            <li key={job.id} class="entry brief">
              <SeatLink handle={job.handle} />
              <a class="ellipsis link" href={conversationOf(job)}><bdi>{issueName(job) ?? <JobSummary id={job.id} bare />}</bdi></a>
              <span class="meta"><Badge status={statusOf(job)} /><time class="roomy">{span(now - Date.parse(job.created))}</time></span>
            </li>
          ))}
        </ul>
      )}
      {more > 0 && <a class="link more" href={link('jobs', { state: 'running' })}>{count(more, 'older run')}</a>}
    </Panel>
  )
}

/** Failed counts conversations, so a run that was made good by a later one does not count. */
function Failed(): ComponentChildren {
  const { got, why } = useAnswer<{ findConversations: Page<ConversationStatus> }>(failed, {}, 5000)
  const n = nodesOf(got?.findConversations).filter((c) => onlyRuns(c.handle)).length
  const perhapsMore = got?.findConversations.pageInfo.hasNextPage
  if (!why && !n && !perhapsMore) return null
  const words = why || !n ? 'Failed runs: not known' : `${perhapsMore ? 'At least ' : ''}${count(n, 'failed run')}`
  return <a class={n ? 'link bad' : 'link'} href={link('conversations', { state: 'failed' })}>{words}</a>
}

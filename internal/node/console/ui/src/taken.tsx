// A conversation that was given to a person, among the jobs.
import type { JSX } from 'preact'
import { Button } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Fact } from './background'
import { Badge, SeatLink } from './badge'
import { nameOf, stateOf, titleOf } from './customer'
import { ended } from './fleet'
import { Unseen } from './list'
import { link } from './place'
import type { ConversationStatus, Job } from './schema'
import { clock } from './words'

const about = gql`query($handle: ID!, $conversation: String) {
  conversation(handle: $handle, conversation: $conversation) { conversation customer customerName state delivery question taking { person waitingSince } }
}`

/** Taken stands alone in a list. In the conversation itself it only says what the agent did. */
export function Taken({ job, standalone }: { job: Job; standalone?: boolean }): JSX.Element {
  if (!standalone) return <><p>It handed the conversation to <bdi>{job.to}</bdi>{job.brief && ':'}</p>{job.brief && <blockquote class="verbatim" dir="auto">{job.brief}</blockquote>}</>
  if (job.state === 'WAITING') return <WithPerson job={job} />
  const { handle, conversation } = job
  return (
    <div class="line">
      <span><a class="link" href={link('conversations', { handle, conversation })}>A conversation</a> of <SeatLink handle={handle} /> was with <bdi>{job.to}</bdi></span>
      {job.state === 'STUCK' && (
        <div class="acts">
          <Badge status={['bad', 'stuck']} />
          <Button act={{ name: 'Retry job', mutation: 'retryJob', on: `of ${handle}`, args: { id: job.id }, optionalReason: true, look: 'do' }} />
        </div>
      )}
      <time class="meta">{clock(job.created)}</time>
    </div>
  )
}

function WithPerson({ job }: { job: Job }): JSX.Element {
  const { handle, conversation } = job
  const { got, why } = useAnswer<{ conversation: ConversationStatus | null }>(about, { handle, conversation }, ended.value ? 0 : 3000)
  const c = got?.conversation
  const since = c?.taking?.waitingSince
  return (
    <div class="job">
      <div class="line"><span><b class="wraps"><bdi>{c ? titleOf(c) : nameOf(conversation)}</bdi></b> wrote to <SeatLink handle={handle} /></span>{c && <Badge status={stateOf(c)} />}</div>
      <Unseen why={why} old={!!c} />
      {c?.question && <p class="quoted verbatim" dir="auto">{c.question}</p>}
      {job.brief && <Fact label="Why"><p class="verbatim prose" dir="auto" tabIndex={0}>{job.brief}</p></Fact>}
      <div class="line">
        <p class="meta">{since && <span>waiting since {clock(since, {})}</span>}</p>
        <div class="acts"><a class="button do" href={link('conversations', { handle, conversation })}>Open the conversation</a></div>
      </div>
    </div>
  )
}

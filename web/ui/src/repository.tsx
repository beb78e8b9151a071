// What a conversation or a job has to do with a repository.
import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { Fact } from './background'
import { features } from './fleet'
import { nodesOf, type Page } from './pages'
import type { ConversationStatus, Job, JobCheckpoint, JobPush, JobUsage } from './schema'
import { clock, count, dollars } from './words'

const asking = gql`query($handle: ID, $wanted: Boolean!) {
  findConversations(handle: $handle, state: WAITING, first: 100) @include(if: $wanted) {
    edges { node { handle conversation channel at asked issueUrl issueTitle pullRequestUrl taking { job } } }
  }
}`

/** useQuestions follows the questions that runs have asked on their issues. They are no jobs: the run has ended. */
export function useQuestions(every: number, handle?: string): { questions: ConversationStatus[]; known: boolean; why: string | null } {
  const wanted = !!features.value?.repositories
  const { got, why } = useAnswer<{ findConversations?: Page<ConversationStatus> }>(asking, { handle, wanted }, wanted ? every : 0)
  const questions = nodesOf(got?.findConversations).filter((c) => c.asked && !c.taking)
  return wanted ? { questions, known: !!got && !why, why } : { questions, known: true, why: null }
}

/** spent gives the cost, or the tokens if some have no price. */
export const spent = ({ usd, tokens, exact }: JobUsage): string => (exact ? '' : 'about ') + (usd === null ? count(tokens, 'token') : dollars(usd))

/** ForgeLinks relies on the node, which gives only http and https addresses. */
export function ForgeLinks({ of }: { of: Pick<Job, 'issueUrl' | 'pullRequestUrl'> }): JSX.Element {
  const links = Object.entries({ 'Pull request': of.pullRequestUrl, 'Issue': of.issueUrl })
  return <>{links.map(([name, url]) => url && <span key={name}><a class="link" href={url} target="_blank" rel="noopener noreferrer">{name}{numberOf(url)}</a></span>)}</>
}

export const numberOf = (url: string): string => url.match(/\/\d+$/)?.[0].replace('/', ' #') ?? ''

const Commit = ({ id }: { id: string }): JSX.Element => <code title={id}>{id.slice(0, 10)}</code>

export function Push({ push: { branch, startCommit, commit, pushed } }: { push: JobPush }): JSX.Element {
  return (
    <Fact label="Branch">
      <code class="wraps">{branch}</code>, from <Commit id={startCommit} />{commit && <> to <Commit id={commit} />, {pushed ? 'pushed' : 'push not confirmed'}</>}
    </Fact>
  )
}

export function Checkpoint({ checkpoint: { savedAt, skipped, continuedFrom }, ended }: { checkpoint: JobCheckpoint; ended: boolean }): JSX.Element | null {
  const notes = [
    continuedFrom && `It continued from the work that was saved at ${clock(continuedFrom)}.`,
    !ended && (savedAt ? `Its work was last saved at ${clock(savedAt)}.` : 'No work is saved yet.'),
  ].filter(Boolean)
  return notes.length || skipped ? <Fact label="Checkpoint"><p>{notes.join(' ')}</p>{skipped && <p class="verbatim warn sentence">{skipped}</p>}</Fact> : null
}

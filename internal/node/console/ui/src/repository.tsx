// What a conversation or a job has to do with a repository.
import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Fact } from './background'
import { ended } from './fleet'
import { nodesOf, type Page } from './pages'
import type { ConversationStatus, Job, JobCheckpoint, JobPush, JobUsage } from './schema'
import { clock, count, dollars } from './words'

const asking = gql`query {
  findConversations(state: WAITING, first: 100) { edges { node { handle conversation channel at asked lastRun issueUrl issueTitle pullRequestUrl } } }
}`

/** questions has what runs have asked on their issues. They are no jobs: the run has ended. all is null until it is known. */
export const questions = signal<{ all: ConversationStatus[] | null; why: string | null }>({ all: [], why: null })

/** FollowQuestions reads them once for the whole page. Only a company with a repository needs it. */
export function FollowQuestions(): null {
  const { got, why } = useAnswer<{ findConversations: Page<ConversationStatus> }>(asking, {}, ended.value ? 0 : 3000)
  useLayoutEffect(() => {
    questions.value = { all: got && nodesOf(got.findConversations).filter((c) => c.asked), why }
    return () => { questions.value = { all: [], why: null } }
  }, [got, why])
  return null
}

/** withoutPush drops the sentence with a commit's hash from the beginning of a run's reply, if more follows. */
export const withoutPush = (reply: string): string => reply.replace(/^Pushed [\da-f]{40,} to \S+\.\s+/, '')

/** A job's why has the same sentences. */
export const changesDiscarded = 'The changes to the repository were discarded.'
export const howToKeepChanges = 'With repository.propose, such changes get a pull request.'

/** spent gives the cost, or the tokens if some have no price. */
export const spent = ({ usd, tokens, exact }: JobUsage): string => (exact ? '' : 'about ') + (usd === null ? count(tokens, 'token') : dollars(usd))

/** ForgeLinks relies on the node, which gives only http and https addresses. */
export function ForgeLinks({ of }: { of: Pick<Job, 'issueUrl' | 'pullRequestUrl'> }): JSX.Element {
  const links = Object.entries({ 'Pull request': of.pullRequestUrl, 'Issue': of.issueUrl })
  return <>{links.map(([name, url]) => url && <span key={name}><a class="link" href={url} target="_blank" rel="noopener noreferrer">{name}{numberOf(url)}</a></span>)}</>
}

export const numberOf = (url: string): string => url.match(/\/\d+$/)?.[0].replace('/', ' #') ?? ''

export const StopWarning = (): JSX.Element => <p>Work that is not pushed yet is deleted. A comment on the issue starts another run.</p>

const Commit = ({ id }: { id: string }): JSX.Element => <code title={id}>{id.slice(0, 10)}</code>

export function Push({ push: { branch, startCommit, commit, pushed } }: { push: JobPush }): JSX.Element {
  return (
    <Fact label="Branch">
      <code class="wraps">{branch}</code>, from <Commit id={startCommit} />{commit && <> to <Commit id={commit} />, {pushed ? 'pushed' : 'push not confirmed'}</>}
    </Fact>
  )
}

export function Checkpoint({ checkpoint: { savedAt, skipped, continuedFrom }, runs }: { checkpoint: JobCheckpoint; runs: boolean }): JSX.Element | null {
  const notes = [
    continuedFrom && `It continued from the work that was saved at ${clock(continuedFrom)}.`,
    runs && (savedAt ? `Its work was last saved at ${clock(savedAt)}.` : 'No work is saved yet.'),
  ].filter(Boolean)
  return notes.length || skipped ? <Fact label="Checkpoint"><p>{notes.join(' ')}</p>{skipped && <p class="verbatim warn sentence">{skipped}</p>}</Fact> : null
}

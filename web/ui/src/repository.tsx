// What a conversation or a job has to do with a repository.
import type { JSX } from 'preact'
import { Fact } from './background'
import type { Job, JobPush } from './schema'

/** ForgeLinks relies on the node, which gives only http and https addresses. */
export function ForgeLinks({ of }: { of: Pick<Job, 'issueUrl' | 'pullRequestUrl'> }): JSX.Element {
  const links = Object.entries({ 'Issue': of.issueUrl, 'Pull request': of.pullRequestUrl })
  return <>{links.map(([name, url]) => url && <span key={name}><a class="link" href={url} target="_blank" rel="noopener noreferrer">{name}{numberOf(url)}</a></span>)}</>
}

const numberOf = (url: string): string => url.match(/\/\d+$/)?.[0].replace('/', ' #') ?? ''

const Commit = ({ id }: { id: string }): JSX.Element => <code title={id}>{id.slice(0, 10)}</code>

export function Push({ push: { branch, startCommit, commit, pushed } }: { push: JobPush }): JSX.Element {
  return (
    <>
      <Fact label="Branch"><code class="wraps">{branch}</code></Fact>
      <Fact label="Commits">from <Commit id={startCommit} />{commit && <> to <Commit id={commit} />, {pushed ? 'pushed' : 'push not confirmed'}</>}</Fact>
    </>
  )
}

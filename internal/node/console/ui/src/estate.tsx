// What the screens for tasks and pages share.
import type { ComponentChildren, JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge } from './badge'
import { Unseen } from './list'
import { link } from './place'
import type { SearchResult } from './schema'
import { count, excerpt } from './words'

const probe = gql`query { paths(first: 1) { lag } }`
const searching = gql`query($query: String!, $kind: String) { search(query: $query, kind: $kind, limit: 30) { hits { kind id excerpt by } } }`
const titled = gql`query($id: ID!) { task(id: $id) { title } }`

/** Estate shows its children if the company has an estate, and says when the copy that answers is behind. */
export function Estate({ children }: { children: ComponentChildren }): ComponentChildren {
  const { got, why, refusal } = useAnswer<{ paths: { lag: number | null } }>(probe, {}, 5000)
  if (refusal === 'ESTATE_OFF') return <p class="calm">To let the seats share tasks and pages, add <code>{'estate: {}'}</code> to the <a class="link" href={link('company')}>company document</a>.</p>
  if (!got) return why ? <Unseen why={why} /> : <p class="soft">Loading</p>
  const { lag } = got.paths
  return <>{lag !== 0 && <p class="warn" role="status">{lag === null ? 'This may be out of date.' : `This is ${count(lag, 'change')} behind.`}</p>}{children}</>
}

export const author = (by: string): string => by.replace(/^seat:/, '').replace(/^person:(.*)/, '$1 (person)')

export const recordLink = (kind: string, id: string): string => (kind === 'task' ? link('tasks', { id }) : link('pages', { [kind]: id }))

/** TaskLink names a task by its id until its title is known. */
export function TaskLink({ id }: { id: string }): JSX.Element {
  const { got } = useAnswer<{ task: { title: string } | null }>(titled, { id })
  return <a class="link" href={recordLink('task', id)}>{got?.task?.title ?? id}</a>
}

export function Hits({ query, kind }: { query: string; kind?: 'task' }): JSX.Element {
  const { got, why } = useAnswer<{ search: SearchResult }>(searching, { query, kind })
  return (
    <section aria-label="Search results">
      <Unseen why={why} />
      {!got?.search.hits.length ? !why && <p class="soft">{got ? 'Nothing matches.' : 'Searching'}</p> : (
        <ul class="entries">
          {got.search.hits.map((hit) => (
            <li class="entry">
              <p class="line">
                {hit.kind === 'task' ? <TaskLink id={hit.id} /> : <a class="link" href={recordLink(hit.kind, hit.id)}>{hit.id}</a>}
                <span class="meta">{author(hit.by)}<Badge status={['plain', hit.kind]} /></span>
              </p>
              <p class="clip soft">{excerpt(hit.excerpt)}</p>
            </li>
          ))}
        </ul>
      )}
    </section>
  )
}

import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAnswer } from './answer'
import type { PageInfo } from './schema'
import { count } from './words'

type Page<T> = { asOf?: { position: string }; edges: { node: T }[]; pageInfo: Pick<PageInfo, 'hasNextPage' | 'endCursor'>; totalCount?: number | null }

interface Props<T> {
  title: string
  /** What to say when there is nothing, or ''. */
  none: string
  /** A query with $after, whose only field is the list. If entries move to the front when they change, it asks for asOf. */
  query: string
  variables: object
  every?: number
  about?: string
  children: (node: T, again: () => void) => ComponentChildren
}

/** List shows one page of a list at a time, however long it is. */
export function List<T>(props: Props<T>) {
  return <Paged key={props.query + JSON.stringify(props.variables)} {...props} />
}

function Paged<T>({ title, none, query, variables, every, about, children }: Props<T>) {
  const [cursors, go] = useState<(string | null)[]>([null]) // of this page and those before it
  const [began, begin] = useState<string>() // position of the first page when it was left
  const { got, why, again } = useAnswer<Record<string, Page<T> | null>>(query, { ...variables, after: cursors.at(-1) }, every, about)
  const page = got && Object.values(got)[0]
  if (page && !page.edges.length && !page.pageInfo.hasNextPage && cursors.length > 1) go(cursors.slice(0, -1)) // its entries have gone since; those before it may be there
  return (
    <section class="list" aria-label={title}>
      <Unseen why={why} old={!!page} />
      {!got && !why && <p class="soft">Loading</p>}
      {got && !page?.edges.length && (none || page?.pageInfo.hasNextPage) && <p class="soft">{page?.pageInfo.hasNextPage ? 'Nothing was found so far. Next searches on.' : none}</p>}
      {page && cursors.length > 1 && page.asOf?.position !== began && (
        <p class="warn" role="status">The list has changed since its first page, and some entries may have moved there. <button class="small" onClick={() => go([null])}>Begin again</button></p>
      )}
      {page && page.edges.length > 0 && <ul class="entries">{page.edges.map(({ node }) => children(node, again))}</ul>}
      {page && (cursors.length > 1 || page.pageInfo.hasNextPage) && (
        <div class="pager">
          <button disabled={cursors.length === 1} onClick={() => go(cursors.slice(0, -1))}>Back</button>
          <button disabled={!page.pageInfo.hasNextPage} onClick={() => {
            if (cursors.length === 1) begin(page.asOf?.position)
            go([...cursors, page.pageInfo.endCursor])
          }}>Next</button>
          {typeof page.totalCount === 'number' && <span class="soft">{count(page.totalCount, 'entry', 'entries')} in all</span>}
        </div>
      )}
    </section>
  )
}

/** Unseen says that something cannot be seen, so that it is not taken for empty. */
export function Unseen({ why, old }: { why: string | null; old?: boolean }) {
  if (!why) return null
  return <p class="warn" role="status">{old ? 'This is old, and the newest cannot be seen now' : 'This cannot be seen now'}: {why}</p>
}

interface PanelProps { title: string; got: unknown; why: string | null; more?: ComponentChildren; children: ComponentChildren }

export function Panel({ title, got, why, more, children }: PanelProps): JSX.Element {
  return <section aria-label={title}><div class="heading"><h2>{title}</h2>{more}</div><Unseen why={why} old={!!got} />{got ? children : !why && <p class="soft">Loading</p>}</section>
}

/** Entry is one thing in a list: what it is, what is known about it, and what can be done. */
export function Entry({ what, about, acts, children }: { what: ComponentChildren; about: ComponentChildren; acts?: ComponentChildren; children?: ComponentChildren }) {
  return (
    <li class="entry">
      {acts && <div class="acts">{acts}</div>}
      <div class="what">{what}</div>
      <p class="soft">{about}</p>
      {children}
    </li>
  )
}

/** More shows the rest of an entry once it is opened. */
export function More({ title, children }: { title: string; children: () => ComponentChildren }) {
  const [open, set] = useState(false)
  return <details onToggle={(e) => set(e.currentTarget.open)}><summary>{title}</summary>{open && children()}</details>
}

/** inBrief is said for a row of a list: the text of a message, or else its fields as "order: A-23, paid: true". */
export function inBrief(data: unknown): string {
  if (typeof data !== 'object' || !data) return String(data ?? '')
  if (Array.isArray(data)) return data.map(inBrief).join(', ')
  const { text, rawJSON } = data as Record<string, unknown>
  if (typeof text === 'string' && text) return text
  if (!Object.getPrototypeOf(data)) return String(rawJSON) // a long number; see parse in api.ts
  return Object.entries(data).map(([name, value]) => `${name}: ${inBrief(value)}`).join(', ')
}

/** said is what mail or a result says, for people. */
export function said(data: unknown): string {
  if (data === null || data === undefined) return ''
  if (typeof data === 'string') return data
  const text = (data as { text?: unknown }).text
  return typeof text === 'string' && Object.keys(data as object).length === 1 ? text : JSON.stringify(data, null, 1)
}

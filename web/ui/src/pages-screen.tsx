import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { author, Estate, Hits, recordLink } from './estate'
import { Filter, param } from './filters'
import { List, Unseen } from './list'
import { Markdown } from './markdown'
import type { File, Page, Path } from './schema'
import { clock, count } from './words'

const listing = gql`query($after: String) { paths(first: 20, after: $after) { edges { node { kind path } } pageInfo { hasNextPage endCursor } totalCount } }`
const queries = {
  page: gql`query($path: String!) { record: page(path: $path) { version by at text } }`,
  file: gql`query($path: String!) { record: file(path: $path) { version by at size } }`,
}

export function PagesScreen(): JSX.Element {
  const kind = param('file') ? 'file' : 'page'
  const [path, query] = [param(kind), param('search')]
  return (
    <div class="sheet wide">
      <div class="toolbar"><h2>Pages</h2><Filter name="search" label="Search" free /></div>
      <Estate>
        <div class="library">
          {query ? <Hits query={query} /> : path && <Reader kind={kind} path={path} />}
          <div class="picker">
            <List<Path> title="Pages and files" none="Nobody has written a page yet." query={listing} variables={{}} every={5000}>
              {(p) => <li key={p.kind + p.path}><a href={recordLink(p.kind, p.path)} aria-current={!query && p.kind === kind && p.path === path}>{p.path} {p.kind === 'file' && <small>file</small>}</a></li>}
            </List>
          </div>
        </div>
      </Estate>
    </div>
  )
}

function Reader({ kind, path }: { kind: keyof typeof queries; path: string }): JSX.Element {
  const { got, why } = useAnswer<{ record: Page | File | null }>(queries[kind], { path }, 5000)
  const record = got?.record
  if (!record) return why ? <Unseen why={why} /> : <p class="soft">{got ? `There is no such ${kind}.` : 'Loading'}</p>
  return (
    <article class="card">
      <Unseen why={why} old />
      <div class="toolbar"><h3>{path}</h3><p class="meta">version {record.version} by {author(record.by)}, {clock(record.at)}</p></div>
      {'text' in record ? <Markdown text={record.text} /> : <p>{count(record.size, 'byte')}. To download it, run <code>tenure file get {path}</code></p>}
    </article>
  )
}

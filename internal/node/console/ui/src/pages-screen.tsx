import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { useDraft } from './draft'
import { author, Estate, Hits, recordLink } from './estate'
import { Filter, param } from './filters'
import { List, Unseen } from './list'
import { Markdown } from './markdown'
import { PageEditor, type PageDraft } from './page-editor'
import { nodesOf, type Page as Listing } from './pages'
import { may } from './rights'
import type { File, Page, Path } from './schema'
import { clock, count } from './words'

const listing = gql`query($after: String) { paths(first: 20, after: $after) { edges { node { kind path } } pageInfo { hasNextPage endCursor } totalCount } }`
const queries = {
  page: gql`query($path: String!) { record: page(path: $path) { version by at text document } }`,
  file: gql`query($path: String!) { record: file(path: $path) { version by at size } }`,
}

export function PagesScreen(): JSX.Element {
  return (
    <div class="sheet wide">
      <div class="toolbar"><h2>Pages</h2><Filter name="search" label="Search" free /></div>
      <p class="explains">The documents that people and agents share, such as policies and help texts.</p>
      <Estate><Library /></Estate>
    </div>
  )
}

/** Library opens the first page unless the address names one. */
function Library(): JSX.Element {
  const { got, why } = useAnswer<{ paths: Listing<Path> }>(listing, {}, 5000)
  if (!got) return why ? <Unseen why={why} /> : <p class="soft">Loading</p>
  const kind = param('file') ? 'file' : 'page'
  const [path, query] = [param(kind) ?? nodesOf(got.paths).find((p) => p.kind === 'page')?.path, param('search')]
  if (!path && !query && got.paths.edges.length === 0) {
    return <p class="empty">Nobody has written a page yet. Pages hold what all seats should know. Add a folder of them with <code>tenure page sync FOLDER --to help/</code></p>
  }
  return (
    <div class="library">
      {query ? <Hits query={query} /> : path && <Reader key={kind + path} kind={kind} path={path} />}
      <div class="picker">
        <h3 class="meta">All pages and files</h3>
        <List<Path> title="Pages and files" none="None" query={listing} variables={{}} every={5000}>
          {(p) => <li key={p.kind + p.path}><a href={recordLink(p.kind, p.path)} aria-current={!query && p.kind === kind && p.path === path}>{p.path} {p.kind === 'file' && <small>file</small>}</a></li>}
        </List>
      </div>
    </div>
  )
}

function Reader({ kind, path }: { kind: keyof typeof queries; path: string }): JSX.Element {
  const { got, why, refusal } = useAnswer<{ record: Page | File | null }>(queries[kind], { path }, 5000)
  const [draft, keep] = useDraft<PageDraft>(`page ${path}`)
  const record = got?.record
  if (kind === 'page' && draft && refusal === 'UNKNOWN_RECORD') {
    return (
      <article class="card page-editor">
        <p class="warn" role="alert">{path} was deleted, and your text is not saved. Copy what you need of it.</p>
        <textarea aria-label="Your text" rows={18} readOnly value={draft.text} />
        <footer><button onClick={() => keep(null)}>Discard</button></footer>
      </article>
    )
  }
  if (!record) return why ? <Unseen why={why} /> : <p class="soft">{got ? `There is no such ${kind}.` : 'Loading'}</p>
  const page = 'text' in record && may('OPERATE') ? record : null
  return (
    <article class="card">
      <Unseen why={why} old />
      <header class="line meta">
        <span class="handle">{path}</span>
        <span>version {record.version} by {author(record.by)}, {clock(record.at)}</span>
        {page && !draft && <button class="small" onClick={() => keep({ text: page.text, version: page.version })}>Edit</button>}
      </header>
      {page && draft ? <PageEditor path={path} page={page} draft={draft} keep={keep} /> : <Content path={path} record={record} />}
    </article>
  )
}

function Content({ path, record }: { path: string; record: Page | File }): JSX.Element {
  return 'text' in record ? <Markdown text={record.text} /> : <p>{count(record.size, 'byte')}. To download it, run <code>tenure file get {path}</code></p>
}

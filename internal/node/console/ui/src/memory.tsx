import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge } from './badge'
import { nameOf } from './customer'
import { seats } from './fleet'
import { Entry, List, More, Unseen } from './list'
import { Markdown } from './markdown'
import { link, moment, note, place } from './place'
import type { MemoryContent, MemoryKind, MemoryRow } from './schema'
import { Now, When } from './when'
import { clock, count, isJobResult } from './words'

const row = `id kind position replaces at epoch source who trust scope from text content {
  __typename
  ... on Note { until about }
  ... on Episode { asked answered account outcome why conversation knew turns tools }
  ... on KnownPerson { person knownAs facts timesMet }
  ... on Skill { name summary body state pinned }
  ... on Forgotten { by why }
}`
const listing = gql`query($handle: ID!, $kinds: [MemoryKind!], $conversation: String, $at: PointInTime, $after: String) {
  memory(handle: $handle, kinds: $kinds, conversation: $conversation, at: $at, first: 20, after: $after) {
    asOf { position } edges { node { ${row} } } pageInfo { hasNextPage endCursor } totalCount
  }
}`
const searching = gql`query($handle: ID!, $query: String!, $kinds: [MemoryKind!]) {
  recall(handle: $handle, query: $query, kinds: $kinds, first: 20) { hits { row { ${row} } matched weak } searched }
}`
const one = gql`query($handle: ID!, $id: ID!, $at: PointInTime) { memoryRow(handle: $handle, id: $id, at: $at) { ${row} } }`

const kinds: Record<MemoryKind, string> = { NOTE: 'facts', EPISODE: 'turns', PERSON: 'people', SKILL: 'skills' }

/** Memory is what a seat remembers, now or at any moment before. */
export function Memory({ handle }: { handle: string }) {
  const { query } = place.value
  const kind = query.get('kind') as MemoryKind | null
  const [conversation, words, id] = [query.get('conversation'), query.get('words'), query.get('row')]
  const at = moment(query.get('when'))
  const variables = { handle, kinds: kind && [kind], at }
  const searches = words && !id
  const show = (r: MemoryRow, weak?: boolean) => <Row key={r.id} r={r} weak={weak} handle={handle} />
  return (
    <>
      <Filters kind={kind} words={words} />
      {searches && (at || conversation) && <p>A search covers all conversations, as they are now.</p>}
      {!searches && conversation && <p>Only one conversation: {nameOf(conversation)} <button class="small" onClick={() => note('conversation', null)}>Show all</button></p>}
      {!searches && at && <p>As it was {at.position ? `at position ${at.position} of its memory` : `on ${new Date(at.time!).toLocaleString()}`} <Now /></p>}
      {id ? <One handle={handle} id={id} at={at} show={show} />
        : words ? <Found handle={handle} words={words} kinds={variables.kinds} show={show} />
        : <List<MemoryRow> title="Memory" none="It remembers nothing of that." query={listing} variables={{ ...variables, conversation }} every={at ? 0 : 5000}>{(r) => show(r)}</List>}
    </>
  )
}

function Filters({ kind, words }: { kind: string | null; words: string | null }) {
  const [asked, write] = useState(words ?? '')
  return (
    <form class="row" role="search" onSubmit={(e) => { e.preventDefault(); note('words', asked.trim()) }}>
      <label>Show <select value={kind ?? ''} onChange={(e) => note('kind', e.currentTarget.value)}>
        <option value="">everything</option>
        {Object.entries(kinds).map(([id, name]) => <option value={id}>{name}</option>)}
      </select></label>
      <When />
      <label>Search as its agent does <input type="search" value={asked} onInput={(e) => { write(e.currentTarget.value); if (!e.currentTarget.value) note('words', null) }} /></label>
      <button>Search</button>
    </form>
  )
}

type Shown = (r: MemoryRow, weak?: boolean) => ComponentChildren

function One({ handle, id, at, show }: { handle: string; id: string; at: object | null; show: Shown }) {
  const { got, why } = useAnswer<{ memoryRow: MemoryRow | null }>(one, { handle, id, at })
  return (
    <>
      <p>Only one entry <button class="small" onClick={() => note('row', null)}>Show all</button></p>
      <Unseen why={why} old={!!got} />
      {got && (got.memoryRow ? <ul class="entries">{show(got.memoryRow)}</ul> : <p class="soft">It is not in the memory.</p>)}
    </>
  )
}

function Found({ handle, words, kinds, show }: { handle: string; words: string; kinds: MemoryKind[] | null; show: Shown }) {
  const { got, why } = useAnswer<{ recall: { hits: { row: MemoryRow; weak: boolean }[]; searched: number } }>(searching, { handle, query: words, kinds })
  const weak = got?.recall.hits.filter((h) => h.weak).length
  return (
    <>
      <Unseen why={why} old={!!got} />
      {got && <p class="soft">{count(got.recall.hits.length, 'entry', 'entries')} of {got.recall.searched.toLocaleString('en')} match, the best first{weak ? `; ${weak} only weakly` : ''}.</p>}
      {got && got.recall.hits.length > 0 && <ul class="entries">{got.recall.hits.map((h) => show(h.row, h.weak))}</ul>}
    </>
  )
}

/** origin says where a row comes from, and how far to believe it. */
function origin(r: MemoryRow): string {
  const wrote = { TURN: 'in a turn', REFLECTION: 'looking back on a turn', LEARNING: 'merged from other entries', PERSON: 'written by a person', IMPORT: 'imported' }[r.source]
  const trust = { OWN: 'its own experience', TOLD: r.who ? `told by ${nameOf(r.who)}` : 'somebody told it', OUTSIDE: r.who ? `read at ${r.who}` : 'read outside' }[r.trust]
  return `${trust}, ${wrote}`
}

function Row({ r, handle, weak }: { r: MemoryRow; handle: string; weak?: boolean }) {
  const c = r.content
  const tags = [r.scope && `only for ${r.scope.replace(/:(.*)/s, (_, id) => ` ${nameOf(id)}`)}`, weak && 'weak match']
  const here = (query: Record<string, string>) => link('seat', { handle, part: 'memory', ...query })
  return (
    <Entry what={<Content r={r} c={c} />} about={<>{r.at && `${clock(r.at)}, `}{origin(r)} {tags.map((tag) => tag && <><Badge status={['plain', tag]} /> </>)}</>}>
      <More title="Where it comes from">
        {() => (
          <ul>
            <li>Position {r.position} of its memory{r.replaces && `, in place of ${r.replaces}`}{r.epoch && `, written in epoch ${r.epoch}`}</li>
            {r.from.map((id) => <li>Made from <a class="link" href={here({ row: id })}>{id}</a></li>)}
            {c.__typename === 'Episode' && c.knew && <li><a class="link" href={here({ when: c.knew })}>What the seat knew when this turn began</a></li>}
            {c.__typename === 'Episode' && c.conversation && <li><a class="link" href={here({ conversation: c.conversation })}>The whole conversation</a></li>}
          </ul>
        )}
      </More>
    </Entry>
  )
}

const Step = ({ label, children }: { label: string; children: ComponentChildren }): JSX.Element => <div class="step"><span class="soft">{label}</span> <div>{children}</div></div>

/** Received folds the result of a job, and sets an answer apart from the question that it quotes. */
function Received({ text }: { text: string }): JSX.Element {
  if (isJobResult(text)) return <More title="The result of a job">{() => <pre tabIndex={0}>{text}</pre>}</More>
  const [, question, reply] = text.match(/^question: (.*)\nreply(?:\.text)?: ([^]*)$/) ?? []
  return reply ? <><blockquote class="soft">{question}</blockquote><p class="verbatim">{reply}</p></> : <p class="verbatim">{text}</p>
}

/** Ending tells a reply from the question or the job with which a turn paused. */
function Ending({ text, tools }: { text: string; tools: string[] }) {
  if (/^job: job-\w+$/.test(text)) return <Step label="Suspended">until a job ends</Step>
  const [line, to] = text.match(/^asked\.to: (.*)$/m) ?? text.match(/\n(.+)$/) ?? ['', ''] // older builds wrote no keys
  if (!tools.includes('ask') || !(text.startsWith('asked.') || seats.value.has(to))) return <Step label="Answered"><Markdown text={text} /></Step>
  return <Step label={`Asked ${to}`}><Markdown text={text.replace(line, '').replace('asked.question: ', '').trim()} /></Step>
}

function Content({ r, c }: { r: MemoryRow; c: MemoryContent }) {
  switch (c.__typename) {
    case 'Episode':
      return (
        <>
          {c.asked && <Step label="Received"><Received text={c.asked} /></Step>}
          {c.answered && <Ending text={c.answered} tools={c.tools} />}
          {c.account && <Step label="Summary"><p>{c.account}</p></Step>}
          {c.outcome !== 'done' && <p class="warn">The turn {c.outcome === 'failed' ? 'failed' : 'was stopped'}{c.why && `: ${c.why}`}</p>}
        </>
      )
    case 'KnownPerson':
      return <><b>{c.knownAs ?? c.person}</b><ul>{c.facts.map((f) => <li>{f}</li>)}</ul></>
    case 'Skill':
      return <><b>{c.name}</b>{c.state === 'ARCHIVED' && <span class="soft"> (archived)</span>}<p>{c.summary}</p><More title="All of it">{() => <pre>{c.body}</pre>}</More></>
    case 'Forgotten':
      return <p class="soft">Forgotten{c.by && ` by ${c.by}`}{c.why && `: ${c.why}`}</p>
    default:
      return <p>{r.text}</p>
  }
}

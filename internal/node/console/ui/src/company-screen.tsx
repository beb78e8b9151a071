import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Changes } from './changes'
import { useDraft } from './draft'
import { type Edit, Editor } from './editor'
import { revision as newest } from './fleet'
import { Entry, List, Unseen } from './list'
import { link, place } from './place'
import { may } from './rights'
import type { CompanyRevision } from './schema'
import { clock, count } from './words'

const revisions = gql`query($after: String) {
  companyRevisions(first: 10, after: $after) { edges { node { revision seatCount appliedAt actor reason } } pageInfo { hasNextPage endCursor } totalCount }
}`
const documents = gql`query($revision: Int!) { company(revision: $revision) { name document } }`

type Listed = Pick<CompanyRevision, 'revision' | 'seatCount' | 'appliedAt' | 'actor' | 'reason'>

export function CompanyScreen() {
  const inForce = newest.value
  const chosen = Number(place.value.query.get('revision')) || inForce
  const [edit, keep] = useDraft<Edit>('company')
  if (edit && inForce && may('ADMIN')) return <Editor edit={edit} inForce={inForce} keep={keep} />
  if (!chosen) return <p class="calm">No company was applied yet. Apply one with <code>tenure company apply</code>.</p>
  return (
    <div class="halves">
      <Document revision={chosen} inForce={inForce} edit={keep} />
      <section>
        <h2>Revisions</h2>
        <List<Listed> key={inForce} title="Revisions" none="There is none." query={revisions} variables={{}}>
          {(r) => (
            <Entry what={<a class="link" href={link('company', { revision: String(r.revision) })} aria-current={r.revision === chosen ? 'true' : undefined}>Revision {r.revision}</a>}
              about={<>{r.appliedAt && clock(r.appliedAt)}{r.actor && ` by ${r.actor}`}, {count(r.seatCount, 'seat')}</>}>
              {r.reason && <p>{r.reason}</p>}
            </Entry>
          )}
        </List>
      </section>
    </div>
  )
}

type Seen = { company: Pick<CompanyRevision, 'name' | 'document'> | null }

function Document({ revision, inForce, edit }: { revision: number; inForce: number | null; edit: (edit: Edit) => void }) {
  const { got, why } = useAnswer<Seen>(documents, { revision })
  const compared = place.value.query.get('show') === 'changes'
  const company = got?.company
  return (
    <section class="document">
      <header class="title">
        <h2>{company?.name ?? 'Company'}</h2>
        <span class="soft">revision {revision}{revision === inForce ? ', in force' : ''}</span>
        {company && inForce && may('ADMIN') && (
          <div class="acts">
            <button onClick={() => edit({ text: company.document, against: inForce })}>
              {revision === inForce ? 'Edit' : 'Go back to this'}
            </button>
          </div>
        )}
      </header>
      <Unseen why={why} old={!!got} />
      {!got && !why && <p class="soft">Loading</p>}
      {got && !company && <p>There is no revision {revision}.</p>}
      {company && (
        <>
          <nav class="parts" aria-label="What to show">
            <a href={link('company', { revision: String(revision) })} aria-current={compared ? undefined : 'true'}>Document</a>
            <a href={link('company', { revision: String(revision), show: 'changes' })} aria-current={compared ? 'true' : undefined}>Changes</a>
          </nav>
          {!compared && <Source text={company.document} />}
          {compared && (revision === 1 ? <p class="soft">This is the first revision.</p> : <Changed from={revision - 1} to={company.document} />)}
        </>
      )}
    </section>
  )
}

/** Source splits a document into blocks of 200 lines, so that the browser lays out only those on screen. */
function Source({ text }: { text: string }): JSX.Element {
  return useMemo(() => <pre class="source" tabIndex={0} aria-label="Document">{text.match(/(?:[^\n]*\n|[^\n]+){1,200}/g)?.map((block) => <span>{block}</span>)}</pre>, [text])
}

function Changed({ from, to }: { from: number; to: string }) {
  const { got, why } = useAnswer<Seen>(documents, { revision: from })
  if (!got) return why ? <Unseen why={why} /> : <p class="soft">Loading</p>
  return got.company ? <Changes before={got.company.document} after={to} /> : <p class="soft">The log does not have the revision before it.</p>
}

import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { ask, gql, patience } from './api'
import { Changes } from './changes'
import { Code, Findings, findingsOf } from './code'
import { Unseen } from './list'
import { note } from './place'
import type { ApplyResult, ApplyReview, CompanyRevision, Problem } from './schema'
import { count } from './words'

const problem = `path line column message fix`
const applying = gql`mutation($document: String!, $expected: Int!, $dryRun: Boolean!, $reason: String!) {
  applyCompany(document: $document, expectedRevision: $expected, dryRun: $dryRun, reason: $reason) {
    revision unchanged added removed moved changed renamed problems { ${problem} } warnings { ${problem} }
    review { stops { ${problem} } warnings { ${problem} } unchecked { ${problem} } askAgain }
  }
}`
const applied = gql`query($revision: Int!) { company(revision: $revision) { document actor reason } }`

const reviewPatience = 3 * patience // the nodes are asked, and a frozen one is waited for
const reviewWait = 55_000 // milliseconds; it outlasts a failover with the default lease
const reviewPause = 2000

type Applied = { company: Pick<CompanyRevision, 'document' | 'actor' | 'reason'> }

/** An Edit is a text that is to replace the revision against. */
export interface Edit { text: string; against: number; typed?: boolean }

interface Props { edit: Edit; inForce: number; keep: (edit: Edit | null) => void }

/** Editor changes the company: first it shows what an edit would do, then it asks why and applies it. */
export function Editor({ edit, inForce, keep }: Props): JSX.Element {
  const { text, against } = edit
  const [previewed, show] = useState<{ of: Edit; result: ApplyResult; before: string; until: number } | null>(null)
  const preview = previewed?.of === edit ? previewed : null // only what was shown can be applied
  const [failed, fail] = useState('')
  const [busy, work] = useState(false)
  const [forced, force] = useState(false)
  const apply = (dryRun: boolean, reason: string) =>
    ask<{ applyCompany: ApplyResult }>(applying, { document: text, expected: against, dryRun, reason }, undefined, reviewPatience).then((r) => r.applyCompany)
  const attempt = async (fn: () => Promise<void>) => {
    work(true)
    fail('')
    await fn().catch((e) => fail(e.message))
    work(false)
  }
  const look = () => attempt(async () => {
    const result = await apply(true, 'preview')
    const before = (await ask<Applied>(applied, { revision: against })).company.document
    force(false)
    show({ of: edit, result, before, until: Date.now() + reviewWait })
  })
  const review = preview?.result.review
  const stopped = !!review?.stops.length
  const waiting = !!preview && stopped && review.askAgain && !forced && Date.now() < preview.until
  useEffect(() => {
    if (!waiting) return
    let wanted = true
    const timer = setTimeout(async () => {
      const next = await apply(true, 'preview').catch(() => null) // the next try may reach the node
      // A seat that fails during the wait no longer counts as running, but is still not checked.
      const unchecked = !next || (next.review?.askAgain && !next.review.stops.length)
      if (wanted) show({ ...preview, result: unchecked ? preview.result : next })
    }, reviewPause)
    return () => { wanted = false; clearTimeout(timer) }
  }, [preview, waiting])
  const go = (e: SubmitEvent) => {
    e.preventDefault()
    if (stopped && !forced) return
    const reason = (new FormData(e.currentTarget as HTMLFormElement).get('reason') as string).trim()
    void attempt(async () => {
      const result = await apply(false, reason)
      if (result.problems.length) return show({ ...preview!, result })
      note('revision', null)
      keep(null)
    })
  }
  const ready = preview && !preview.result.problems.length && !preview.result.unchanged
  return (
    <section class="document editor">
      <header class="title">
        <h2>Change the company</h2>
        <span class="soft">from revision {against}{edit.typed && ', not applied yet'}</span>
      </header>
      {inForce > against && !busy && <Overtaken from={against} to={inForce} accept={() => { fail(''); keep({ ...edit, against: inForce }) }} />}
      {/* It stays, so that its cursor and what can be undone outlive a preview. */}
      <div hidden={!!preview}><Code text={text} write={(next) => keep({ text: next, against, typed: true })} /></div>
      {preview && <><Preview result={preview.result} /><Findings findings={findingsOf(withReview(preview.result))} /><Changes before={preview.before} after={text} /></>}
      {waiting && <p role="status">Waiting for the seat's holder, which can check this change.</p>}
      {failed && <p class="warn" role="alert">{failed}</p>}
      <form class="row" onSubmit={go}>
        {ready && <label class="grow">Reason, which the log keeps <input name="reason" required maxLength={500} autocomplete="off" /></label>}
        {ready && stopped && <label><input type="checkbox" checked={forced} onChange={(e) => force(e.currentTarget.checked)} /> Apply it even if a running seat stops</label>}
        <button type="button" disabled={busy} onClick={() => { if (!edit.typed || confirm('Discard your changes?')) keep(null) }}>Cancel</button>
        {preview && <button type="button" disabled={busy} onClick={() => show(null)}>Edit again</button>}
        {!preview && <button type="button" class="do" disabled={busy} onClick={look}>Show what it would do</button>}
        {ready && <button class="do" disabled={busy || (stopped && !forced)}>Apply</button>}
      </form>
    </section>
  )
}

/** withReview adds what the nodes have found to the document's own problems and warnings. */
function withReview(r: ApplyResult): ApplyResult {
  if (!r.review) return r
  const { stops, warnings, unchecked }: ApplyReview = r.review
  const notChecked = unchecked.map((p): Problem => ({ ...p, message: `not checked: ${p.message}` }))
  return { ...r, problems: [...r.problems, ...stops], warnings: [...r.warnings, ...warnings, ...notChecked] }
}

/** Overtaken shows what was applied during an edit. The node refuses the edit until the person has accepted that. */
function Overtaken({ from, to, accept }: { from: number; to: number; accept: () => void }): JSX.Element {
  const before = useAnswer<Applied>(applied, { revision: from })
  const after = useAnswer<Applied>(applied, { revision: to })
  const now = after.got?.company
  return (
    <div class="card overtaken">
      <p role="alert">Revision {to} was applied{now?.actor && ` by ${now.actor}`} while you were editing. Your text would undo these changes, unless you copy them into it.</p>
      <Unseen why={before.why ?? after.why} />
      {before.got && now && <><Changes before={before.got.company.document} after={now.document} /><button onClick={accept}>Continue from revision {to}</button></>}
    </div>
  )
}

/** Preview says what an apply would do to the seats. */
function Preview({ result: r }: { result: ApplyResult }) {
  if (r.problems.length) return <p class="warn" role="status">It has {count(r.problems.length, 'problem')}, so it cannot be applied.</p>
  if (r.unchanged) return <p role="status">It is in force already. Nothing would change.</p>
  const parts: [string, string[]][] = [
    ['These seats come', r.added],
    ['These seats go, and their mail is deleted after a grace', r.removed],
    ['Their placement changes, so they may move', r.moved],
    ['Their title or runner changes, and they stay where they are', r.changed],
  ]
  const some = parts.filter(([, seats]) => seats.length)
  return (
    <div role="status">
      {r.renamed && <p class="warn">The company gets another name, and every agent another identity.</p>}
      {some.map(([what, seats]) => <p>{what}: <b>{seats.slice(0, 20).join(', ')}</b>{seats.length > 20 && ` and ${seats.length - 20} more`}.</p>)}
      {!some.length && !r.renamed && <p>No seat would change.</p>}
    </div>
  )
}

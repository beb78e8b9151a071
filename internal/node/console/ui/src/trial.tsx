// Trying a prompt on past turns: which ones, what that costs, and the old and new replies side by side.
import { signal } from '@preact/signals'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useLeaving } from './act'
import { Badge } from './badge'
import { nameOf } from './customer'
import { More } from './list'
import { link } from './place'
import { type Proposal, propose, rehearseTurns } from './rehearse'
import { Caveats, Ending, RehearsedCalls, Reply } from './rehearsed'
import { maySee } from './rights'
import type { PlannedTurn, Rehearsal, RehearsedRun, StepUsage } from './schema'
import { costOf } from './steps'
import { clock, count } from './words'

interface Trial extends Proposal {
  results: ReadonlyMap<string, Rehearsal> // by the turn's mail
  stop: AbortController | null // null once it has ended
  why: string | null // it ended early
}

/** trials has each seat's last trial. Its results were paid for, so they outlive a change of screen. A seat runs one at a time. */
const trials = signal<ReadonlyMap<string, Trial>>(new Map())

async function begin(proposal: Proposal): Promise<void> {
  const stop = new AbortController()
  let trial: Trial = { ...proposal, results: new Map(), stop, why: null }
  const update = (change: Partial<Trial>): void => {
    trial = { ...trial, ...change }
    trials.value = new Map(trials.value).set(trial.handle, trial)
  }
  update({})
  const why = await rehearseTurns(proposal, stop.signal, (eventId, r) => update({ results: new Map(trial.results).set(eventId, r) }))
  update({ stop: null, why })
}

const runnable = ({ plan }: Proposal): number => plan.turns.filter((t) => t.skipped === null).length

interface Props { handle: string; prompt: string }

export function TryForm({ handle, prompt }: Props): JSX.Element {
  const [proposal, setProposal] = useState<Proposal | null>(null)
  const [busy, setBusy] = useState(false)
  const [failed, fail] = useState('')
  const submit = async (e: SubmitEvent): Promise<void> => {
    e.preventDefault()
    const form = new FormData(e.currentTarget as HTMLFormElement)
    setBusy(true)
    fail('')
    await propose(handle, prompt, { last: Number(form.get('last')), flagged: form.has('flagged') }).then(setProposal, (error: Error) => fail(error.message))
    setBusy(false)
  }
  return (
    <>
      <form class="try" onSubmit={submit}>
        <button disabled={busy || !prompt.trim() || !!trials.value.get(handle)?.stop}>Try on past conversations</button>
        <label>Newest turns <input name="last" type="number" min={1} max={1000} defaultValue="20" required /></label>
        <label><input name="flagged" type="checkbox" /> Only flagged replies</label>
      </form>
      {failed && <p class="warn" role="alert">It cannot be tried: {failed}</p>}
      {proposal && <Estimate proposal={proposal} close={() => setProposal(null)} />}
    </>
  )
}

function Estimate({ proposal, close }: { proposal: Proposal; close: () => void }): JSX.Element {
  const box = useRef<HTMLDialogElement>(null)
  useEffect(() => box.current!.showModal(), [])
  useLeaving(false, close)
  const { problems, turns, estimate } = proposal.plan
  const n = runnable(proposal)
  const skipped = turns.filter((t) => t.skipped !== null)
  const tokens = count(estimate.inputTokens + estimate.outputTokens, 'token')
  return (
    <dialog ref={box} aria-labelledby="try-title" onClose={close}>
      <form method="dialog" onSubmit={() => void begin(proposal)}>
        <h2 id="try-title">Try the prompt of {proposal.handle}</h2>
        {problems.map((p) => <p class="warn">{p.message}{p.fix && `; ${p.fix}`}</p>)}
        {problems.length === 0 && n === 0 && <p>No past turn matches, so there is nothing to try it on.</p>}
        {n > 0 && <p>This runs {count(n, 'turn')} again, for <b>about {estimate.usd === null ? tokens : `${costOf(estimate)} (${tokens})`}</b>.{estimate.usd === null && ' Their price is not known.'}</p>}
        {n > 0 && <p class="soft">That counts against the seat’s budget. Only the model is asked: no tool is called, and no customer gets anything.</p>}
        {skipped.length > 0 && <More title={`${count(skipped.length, 'turn')} will be skipped`}>{() => skipped.map((t) => <p class="soft">{clock(t.at)}: {t.skipped}</p>)}</More>}
        <footer>
          <button type="button" onClick={close}>Cancel</button>
          <button class="do" disabled={n === 0}>Start</button>
        </footer>
      </form>
    </dialog>
  )
}

/** total is null if a part is not known, and so is its price. */
function total(parts: (StepUsage | null | undefined)[]): StepUsage | null {
  const sum: StepUsage = { inputTokens: 0, cachedTokens: 0, outputTokens: 0, usd: 0 }
  for (const u of parts) {
    if (!u) return null
    sum.inputTokens += u.inputTokens
    sum.outputTokens += u.outputTokens
    sum.usd = sum.usd === null || u.usd === null ? null : sum.usd + u.usd
  }
  return sum
}

/** inOneUnit leaves out all prices if one is not known, so that the costs are all in tokens, and can be compared. */
function inOneUnit(trial: Trial): Trial {
  if (![...trial.results.values()].some((r) => r.before?.usage?.usd === null || r.after?.usage?.usd === null)) return trial
  const unpriced = (run: RehearsedRun | null): RehearsedRun | null => run && { ...run, usage: run.usage && { ...run.usage, usd: null } }
  return { ...trial, results: new Map([...trial.results].map(([id, r]) => [id, { ...r, before: unpriced(r.before), after: unpriced(r.after) }])) }
}

function summaryOf(trial: Trial): string {
  const all = [...trial.results.values()]
  const ran = all.filter((r) => r.after && r.state !== 'STOPPED')
  const cost = (side: 'before' | 'after'): string => costOf(total(ran.map((r) => r[side]?.usage))) || 'not known'
  const some = (n: number, words: string): string[] => (n > 0 ? [`${n.toLocaleString('en')} ${words}`] : [])
  const counts = [
    `${ran.length.toLocaleString('en')} of ${count(runnable(trial), 'turn')} tried`,
    ...some(all.filter((r) => r.sameCalls === false).length, 'with other calls'),
    ...some(all.filter((r) => r.state === 'UNFINISHED').length, 'unfinished'),
    ...some(all.filter((r) => r.state === 'FAILED').length, 'failed'),
    ...some(trial.plan.turns.length - runnable(trial) + all.filter((r) => r.state === 'SKIPPED').length, 'skipped'),
  ]
  return `${counts.join(', ')}.${ran.length > 0 ? ` Cost before: ${cost('before')}. Cost after: ${cost('after')}.` : ''}`
}

/** Results shows the seat's last trial. prompt is the text that is in the editor now. */
export function Results({ handle, prompt }: Props): ComponentChildren {
  const last = trials.value.get(handle)
  if (!last) return null
  const trial = inOneUnit(last)
  const { results, stop, why } = trial
  const outdated = trial.prompt !== prompt
  const differs = (t: PlannedTurn): number => Number(results.get(t.eventId)?.sameCalls === false)
  const shown = trial.plan.turns.filter((t) => t.skipped !== null || results.has(t.eventId)).toSorted((a, b) => differs(b) - differs(a))
  return (
    <section class="trial" aria-label="Results">
      <div class="line"><h3>Old and new replies</h3>{stop && <button onClick={() => stop.abort()}>Cancel</button>}</div>
      {outdated && (
        <div class="mark">
          <p role="status"><b>These results are for an earlier text.</b> You have changed the prompt since.</p>
          <More title="The text that was tried">{() => <p class="verbatim" dir="auto">{trial.prompt}</p>}</More>
        </div>
      )}
      {stop && <progress aria-label="Turns tried" value={results.size} max={runnable(trial)} />}
      <p role="status" aria-busy={!!stop}>{summaryOf(trial)}</p>
      {why && <p class="warn" role="alert">It ended early: {why}.</p>}
      <ol>{shown.map((t) => <Compared key={t.eventId} handle={handle} turn={t} result={results.get(t.eventId)} title={outdated ? 'With the earlier text' : 'With this prompt'} />)}</ol>
    </section>
  )
}

/** In ComparedProps, a turn that the plan skips has no result. */
interface ComparedProps { handle: string; turn: PlannedTurn; result?: Rehearsal; title: string }

function Compared({ handle, turn, result: r, title }: ComparedProps): JSX.Element {
  const name = <bdi>{nameOf(turn.conversation) || 'Message'}</bdi>
  const where = link('conversations', { handle, ...(turn.conversation === null ? { mail: turn.eventId } : { conversation: turn.conversation }) })
  return (
    <li class="card">
      <p class="meta">
        {maySee(handle) ? <a class="link" href={where}>{name}</a> : name}<time>{clock(turn.at)}</time><Ending state={r?.state ?? 'SKIPPED'} />
        {r?.after && <Badge status={r.sameCalls === null ? ['plain', 'calls not compared'] : r.sameCalls ? ['good', 'same calls'] : ['waits', 'other calls']} />}
      </p>
      {r?.message && <p class="quoted verbatim prose" dir="auto" tabIndex={0}>{r.message}</p>}
      {r && (r.before || r.after) && (
        <div class="sides">
          <Side title="Before" run={r.before} withCalls={!r.sameCalls} />
          <Side title={title} run={r.after} withCalls={!r.sameCalls} />
        </div>
      )}
      <Caveats of={r ?? { why: turn.skipped, approximate: [] }} />
    </li>
  )
}

function Side({ title, run, withCalls }: { title: string; run: RehearsedRun | null; withCalls: boolean }): JSX.Element {
  return (
    <div class="message" role="group" aria-label={title}>
      <p class="meta"><span class="handle">{title}</span>{run && <span>{costOf(run.usage) || 'cost not known'}</span>}</p>
      {run ? <Reply run={run} /> : <p class="soft">Nothing is known of this run.</p>}
      {run && withCalls && <RehearsedCalls calls={run.calls} />}
    </div>
  )
}

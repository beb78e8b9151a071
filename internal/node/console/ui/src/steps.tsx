// What each attempt at a turn did, on a time axis.
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, type Tone } from './badge'
import { recordLink } from './estate'
import { More, Unseen } from './list'
import { mayOpen } from './rights'
import type { AttemptRecord, StepUsage, TurnStep } from './schema'
import { clock, count, dollars, seconds, span } from './words'

const usage = `usage { inputTokens cachedTokens outputTokens usd }`
const record = gql`query($handle: ID!, $eventId: ID!) {
  turnRecord(handle: $handle, eventId: $eventId) {
    missingSteps version
    attempt { run number node epoch began outcome ${usage} }
    steps { number kind at took revision model text tool input output error outcome resumedSteps rule approved replayed cut redacted ${usage} }
  }
}`

const atOnce = 100 // steps of an attempt that are shown before somebody asks for more

interface Props {
  handle: string
  eventId: string
  /** More steps may come. */
  live?: boolean
  /** What else is known, for a turn without a record. */
  children?: ComponentChildren
}

export function Steps({ handle, eventId, live, children }: Props): JSX.Element {
  const { got, why, refusal } = useAnswer<{ turnRecord: AttemptRecord[] }>(record, { handle, eventId }, live ? 1000 : 0)
  const all = got?.turnRecord ?? []
  if (refusal || (got && all.length === 0)) return <><p class="soft">{why ?? (live ? 'No step is recorded yet.' : 'No record of its steps is kept.')}</p>{children}</>
  return (
    <div class="attempts">
      <Unseen why={why} old={!!got} />
      {!got && !why && <p class="soft">Loading</p>}
      {all.map((r, i) => <Attempt key={r.attempt.run} record={r} running={!!live && i === all.length - 1} />)}
    </div>
  )
}

const duration = (ms: number): string => (ms < 1000 ? `${Math.round(ms)} ms` : ms < 100_000 ? `${Number((ms / 1000).toFixed(1))} s` : span(ms))

const price = (usd: number): string => (usd > 0.0001 && usd < 1 ? `$${usd.toFixed(4).replace(/0?0$/, '')}` : dollars(usd))

export const costOf = (u: StepUsage | null): string => (!u ? '' : u.usd === null ? count(u.inputTokens + u.outputTokens, 'token') : price(u.usd))

/** extent returns when a step began and ended. The last step's took is that of the whole attempt. */
function extent(step: TurnStep): [from: number, to: number] {
  const from = Date.parse(step.at)
  return [from, from + (step.kind === 'ended' ? 0 : 1000 * seconds(step.took))]
}

/** tickOf returns a round distance that divides a length of time into two to five parts. */
function tickOf(ms: number): number {
  const unit = ms > 120_000 ? 60_000 : 1
  const power = unit * 10 ** Math.max(0, Math.floor(Math.log10(ms / unit / 4)))
  return [1, 2, 5, 10].map((n) => n * power).find((tick) => ms / tick <= 4)!
}

const endings: Record<string, Tone> = { completed: 'good', suspended: 'waits', failed: 'bad', broke: 'bad', panicked: 'bad' }

function Attempt({ record: { attempt, steps, missingSteps, version }, running }: { record: AttemptRecord; running: boolean }): JSX.Element {
  const [shown, show] = useState(atOnce)
  const began = Date.parse(attempt.began)
  const length = steps.reduce((most, s) => Math.max(most, extent(s)[1] - began), running && !attempt.outcome ? Math.max(1, Date.now() - began) : 1)
  const tick = tickOf(length)
  const ticks = Array.from({ length: Math.ceil(0.85 * length / tick) }, (_, i) => i * tick)
  const { outcome, usage: used } = attempt
  // The heading has the version, so a step that reported nothing else is left out.
  const listed = steps.filter((s) => s.kind !== 'started' && (s.kind !== 'instructions' || s.text || !version))
  return (
    <div class="attempt" style={{ '--tick': `${100 * tick / length}%` }}>
      <p class="meta">
        <b>Attempt {attempt.number}</b>
        <Badge status={outcome ? [endings[outcome] ?? 'plain', outcome] : running ? ['good', 'running'] : ['bad', 'did not finish']} />
        <span>{[duration(length), used && count(used.inputTokens + used.outputTokens, 'token'), used?.usd && price(used.usd), version && `version ${version}`].filter(Boolean).join(' · ')}</span>
      </p>
      <div class="step-row scale" aria-hidden="true"><span class="span">{ticks.map((t) => <span style={{ left: `${100 * t / length}%` }}>{t ? duration(t) : '0'}</span>)}</span></div>
      <ol aria-label={`Steps of attempt ${attempt.number}`}>
        {listed.slice(0, shown).map((s) => <Step key={s.number} step={s} began={began} length={length} />)}
      </ol>
      {listed.length > shown && <button class="small" onClick={() => show(shown + 5 * atOnce)}>Show more of {count(steps.length, 'step')}</button>}
      <More title="Where it ran">{() => <p class="soft">On {attempt.node}, in epoch {attempt.epoch} of the seat.</p>}</More>
      {missingSteps > 0 && <p class="warn">{count(missingSteps, 'step was', 'steps were')} lost, or expired.</p>}
    </div>
  )
}

const titles: Record<string, string> = {
  mail: 'Message', instructions: 'Instructions', documents: 'Documents', resumed: 'Resumed', answer: 'Model', review: 'Review', objection: 'Objection', correction: 'Correction', ended: 'End',
  opening: 'Opening', diverged: 'Left the record',
}

function Step({ step, began, length }: { step: TurnStep; began: number; length: number }): JSX.Element {
  const [open, setOpen] = useState(false)
  const [from, to] = extent(step).map((t) => Math.max(0, t - began))
  const timed = step.took !== null && step.kind !== 'ended'
  const trouble = step.tool && step.outcome && step.outcome !== 'made' ? step.outcome : step.error && 'failed'
  return (
    <li>
      <details onToggle={(e) => setOpen(e.currentTarget.open)}>
        <summary class="step-row">
          <span class="ellipsis">{step.tool ? <code>{step.tool}</code> : titles[step.kind] ?? step.kind}{trouble && <span class="bad"> {trouble}</span>}{step.replayed && <span class="soft"> answered from the record</span>}</span>
          <span class="span"><i class={trouble ? 'bad' : step.tool ? 'tool' : timed ? 'model' : 'instant'} style={{ left: `${100 * from / length}%`, width: `${100 * (to - from) / length}%` }} /></span>
          <span class="soft">{timed && duration(to - from)}</span>
          <span class="soft">{step.kind !== 'ended' && costOf(step.usage)}</span>
        </summary>
        {open && <Values step={step} />}
      </details>
      <Pages step={step} />
    </li>
  )
}

interface Passage { path: string; version: number; text: string }

const passagesOf = (step: Partial<TurnStep>): Passage[] | null => (step.kind === 'documents' && Array.isArray(step.output) ? step.output as Passage[] : null)

/** pathsOf returns the pages that the agent has read, in whole or in part, in a step. */
function pathsOf(step: TurnStep): string[] {
  const { page, hits } = (step.kind === 'call' ? step.output ?? {} : {}) as { page?: { path: string }; hits?: { kind: string; id: string }[] }
  if (step.tool === 'read_page' && page) return [page.path]
  if (step.tool === 'search' && hits) return hits.filter((hit) => hit.kind === 'page').map((hit) => hit.id)
  return passagesOf(step)?.map((passage) => passage.path) ?? []
}

/** Pages leads from a wrong answer to the page that it came from. */
function Pages({ step }: { step: TurnStep }): JSX.Element | null {
  const paths = pathsOf(step)
  if (paths.length === 0) return passagesOf(step) && <p class="step-pages soft">No page matches the message.</p>
  return <p class="step-pages">{paths.map((path) => (mayOpen('pages') ? <a class="link" href={recordLink('page', path)}>{path}</a> : <span>{path}</span>))}</p>
}

/** unwrapped returns the text of an MCP result that has nothing else, since JSON within JSON is hard to read. */
function unwrapped(output: unknown): unknown {
  const { content, isError: _, ...rest } = (output ?? {}) as Record<string, unknown>
  const plain = Array.isArray(content) && content.length === 1 && content[0]?.type === 'text' && Object.keys(rest).length === 0
  return plain ? content[0].text ?? output : output
}

/** Values shows all that a step has. input is the title of its input. */
export function Values({ step, input = step.tool ? 'Arguments' : step.kind === 'answer' ? 'Calls' : 'Message' }: { step: Partial<TurnStep> & { at: string }; input?: string }): JSX.Element {
  const u = step.usage
  const facts = [
    clock(step.at, { second: '2-digit', fractionalSecondDigits: 3 }), step.model, step.approved && 'approved by a person',
    typeof step.resumedSteps === 'number' && `goes on from ${count(step.resumedSteps, 'step')}`,
    u && `${count(u.inputTokens, 'token')} in${u.cachedTokens ? ` (${u.cachedTokens.toLocaleString('en')} cached)` : ''}, ${u.outputTokens.toLocaleString('en')} out`,
    step.cut && 'a long value was shortened', step.redacted && 'a secret was removed',
  ]
  const passages = passagesOf(step)?.map((p): [string, string] => [`${p.path}, version ${p.version}`, p.text])
  const values = { [input]: step.input, Rule: step.rule, Text: step.text, [step.tool ? 'Result' : step.kind === 'opening' ? 'Given to each attempt' : 'Reply']: step.tool ? unwrapped(step.output) : step.output, Error: step.error }
  return (
    <div class="step-values">
      <p class="soft">{facts.filter(Boolean).join(' · ')}</p>
      {(passages ?? Object.entries(values)).map(([title, value]) => value !== null && value !== undefined && (
        <figure class={title === 'Error' ? 'bad' : undefined}>
          <figcaption>{title}</figcaption>
          <pre tabIndex={0}>{typeof value === 'string' ? value : JSON.stringify(value, null, 2)}</pre>
        </figure>
      ))}
    </div>
  )
}

// What the agent of a sandbox job says and does, live and afterwards.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, type Status } from './badge'
import { ended } from './fleet'
import { inBrief, More, Unseen } from './list'
import { may } from './rights'
import { type Call, commandOf, type Item, itemsOf, terminalCodes, textOf } from './run-steps'
import type { Job, JobSteps, TurnStep } from './schema'
import { Values } from './steps'
import { clock, count } from './words'

const page = gql`query($id: ID!, $after: String) {
  jobSteps(id: $id, first: 500, after: $after) {
    cursor more ended unrecorded
    steps { attempt number kind at text tool callId input output error cut redacted }
  }
}`
const log = gql`query($id: ID!) { jobLog(id: $id) }`

const runs = (job?: Job): boolean => job?.state === 'RUNNING' && !job.queued

/** Watch shows a job's steps and its log. Unless open, it reads the steps only when asked, as a list has many jobs. */
export function Watch({ job, open }: { job: Job; open: boolean }): JSX.Element {
  const folded = <More title="Log">{() => <Log id={job.id} live={runs(job)} />}</More>
  const atOnce = runs(job) ? <Log id={job.id} live unasked /> : folded
  if (!may('READ')) return atOnce
  if (open) return <RunSteps id={job.id} job={job}>{(recorded) => (recorded ? folded : atOnce)}</RunSteps>
  return <><More title="Steps">{() => <RunSteps id={job.id} job={job} />}</More>{atOnce}</>
}

function Log({ id, live, unasked }: { id: string; live: boolean; unasked?: boolean }): JSX.Element {
  const { got, why } = useAnswer<{ jobLog: string | null }>(log, { id }, live ? 1500 : 0)
  const text = got?.jobLog?.replace(terminalCodes, '')
  return (
    <>
      <Unseen why={why} old={!!got} />
      {text ? <pre class="tail" role="log" aria-label="Log" tabIndex={0}><span>{text}</span></pre> : got && !unasked && <p class="soft">The command wrote no error output.</p>}
    </>
  )
}

/** In Read, last is undefined before the first answer, and null if nothing is kept. */
interface Read { steps: TurnStep[]; after: string | null; last?: JobSteps | null }

/** useSteps reads each step once. A page with steps moves the cursor, which asks for the next page at once. */
function useSteps(id: string, job?: Job): Read & { why: string | null } {
  const [read, setRead] = useState<Read>({ steps: [], after: null })
  const over = read.last !== undefined && (read.last?.ended ?? true) && job?.state !== 'RUNNING'
  const { got, why } = useAnswer<{ jobSteps: JobSteps | null }>(page, { id, after: read.after }, over || ended.value ? 0 : 1000)
  useEffect(() => {
    if (!got) return
    const last = got.jobSteps
    const moves = last && (last.more || last.steps.length > 0)
    setRead((was) => {
      if (!moves) return { ...was, last }
      return last.cursor === was.after ? was : { steps: [...was.steps, ...last.steps], after: last.cursor, last }
    })
  }, [got])
  return { ...read, why }
}

/** job is missing once its record has expired. */
interface Props { id: string; job?: Job; children?: (recorded: boolean) => ComponentChildren }

export function RunSteps({ id, job, children }: Props): JSX.Element {
  const { steps, last, why } = useSteps(id, job)
  const [loaded, setLoaded] = useState(false)
  if (!loaded && last !== undefined && !last?.more) setLoaded(true)
  const none = last?.unrecorded ? `No steps are recorded: ${last.unrecorded}` : job?.state === 'RUNNING' ? 'No step is recorded yet.' : 'No record of its steps is kept.'
  return (
    <>
      <Unseen why={why} old={loaded} />
      {!loaded && !why && <p class="soft">Loading{steps.length > 0 && `, ${count(steps.length, 'step')} so far`}</p>}
      {loaded && (steps.length ? <Items steps={steps} live={runs(job) && !job!.push?.publishing ? job!.launch : null} retries={job?.retries ?? 0} /> : <p class="soft verbatim">{none}</p>)}
      {children?.(!loaded || steps.length > 0)}
    </>
  )
}

const atFirst = 20 // of the newest items
const atMost = 300 // unless somebody asks for more

/** Items keeps its first item while new ones come, so that what somebody reads stays. live is the launch that runs. */
function Items({ steps, live, retries }: { steps: TurnStep[]; live: number | null; retries: number }): JSX.Element {
  const items = useMemo(() => itemsOf(steps), [steps])
  const [{ first, room }, show] = useState({ first: Math.max(0, items.length - atFirst), room: atMost })
  const from = Math.max(first, items.length - room)
  const rows = useMemo(() => items.slice(from).flatMap((item, i) => {
    const launch = item.step.attempt
    const begins = launch !== (items[from + i - 1]?.step.attempt ?? 1)
    const cause = retries >= launch - 1 ? ', after a launch was lost, reached a cap or could not be pushed' : ''
    return [begins && <li key={`launch ${launch}`} class="mark">Launch {launch}: the command started again{cause}.</li>, <Row key={item.key} item={item} live={launch === live} />]
  }), [items, from, live, retries])
  return (
    <>
      {from > 0 && <p><button class="small" onClick={() => show({ first: Math.max(0, from - atMost), room: room + atMost })}>Show earlier steps ({from.toLocaleString('en')})</button></p>}
      <ol class="run" aria-label="Steps of the run">{rows}</ol>
    </>
  )
}

const longText = 1500 // characters

function Row({ item: { step, call }, live }: { item: Item; live: boolean }): JSX.Element {
  if (call) return <CallRow call={call} at={step.at} live={live} />
  if (step.kind === 'gap') return <li class="mark verbatim">A gap in the steps{step.text ? `: ${step.text}` : '.'}</li>
  const text = step.text ?? ''
  return (
    <li>
      {text && <p class={text.length > longText ? 'verbatim clip' : 'verbatim'} dir="auto">{text}</p>}
      {text.length > longText && <More title="All of it">{() => <p class="verbatim" dir="auto">{text}</p>}</More>}
      {step.error && <p class="verbatim bad">The model’s answer failed: {step.error}</p>}
    </li>
  )
}

function statusOf({ result, open }: Call, live: boolean): Status | null {
  if (result) return result.error === null ? null : ['bad', 'failed']
  return open && live ? ['good', 'running'] : ['plain', 'no result']
}

const previewLines = 4
const previewLength = 400

/** CallRow shows the end of the output, where a command says how it went. Opened, it shows all that is recorded. */
function CallRow({ call, at, live }: { call: Call; at: string; live: boolean }): JSX.Element {
  const [open, setOpen] = useState(false)
  const { result, tool, input } = call
  const command = commandOf(call)
  const status = statusOf(call, live)
  const output = [textOf(result?.output), textOf(result?.error)].filter(Boolean).join('\n').trimEnd()
  const preview = output.slice(-previewLength).split('\n').slice(-previewLines).join('\n')
  const whole = { ...result, at, tool, input: command ?? input, output: result ? output : null, error: null }
  return (
    <li>
      <details onToggle={(e) => setOpen(e.currentTarget.open)}>
        <summary>
          <code class="clip">{command === null ? <><b>{tool}</b> {inBrief((input as { file_path?: unknown } | null)?.file_path ?? input).slice(0, 200)}</> : `$ ${command.slice(0, previewLength)}`}</code>
          {status && <Badge status={status} />}
          <time class="roomy">{clock(at)}</time>
        </summary>
        {open && <Values step={whole} input={command === null ? 'Arguments' : 'Command'} />}
      </details>
      {!open && preview && <pre>{preview !== output && <span class="soft">… ({count(output.split('\n').length, 'line')} in all){'\n'}</span>}{preview}</pre>}
    </li>
  )
}

// The company document in an editor, with what the node finds in it.
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ask, gql, Refused } from './api'
import type { CodeView, Finding } from './code-view'
import type { ApplyResult, Problem } from './schema'
import { count } from './words'

const problem = `path line column message fix`
const checking = gql`mutation($document: String!) {
  applyCompany(document: $document, dryRun: true, reason: "check") { problems { ${problem} } warnings { ${problem} } }
}`

const typingPause = 500 // milliseconds
const retryPause = 5000

export function findingsOf({ problems, warnings }: ApplyResult): Finding[] {
  const finding = (severity: Finding['severity']) => (p: Problem): Finding =>
    ({ severity, line: p.line, column: p.column, message: `${p.path && p.path + ': '}${p.message}${p.fix ? '; ' + p.fix : ''}` })
  return [...problems.map(finding('error')), ...warnings.map(finding('warning'))]
}

/** A Check is what the node has found in a text, or why it has not looked. */
interface Check { text: string; findings: Finding[]; why?: string }

/** useCheck returns the latest check, which is of an earlier text while somebody types. */
function useCheck(text: string): Check | null {
  const [check, set] = useState<Check | null>(null)
  useEffect(() => {
    const stop = new AbortController()
    const run = async (): Promise<void> => {
      try {
        const { applyCompany } = await ask<{ applyCompany: ApplyResult }>(checking, { document: text }, stop.signal)
        if (!stop.signal.aborted) set({ text, findings: findingsOf(applyCompany) })
      } catch (e) {
        if (stop.signal.aborted) return
        set({ text, findings: [], why: (e as Error).message })
        if (!(e instanceof Refused || (e as Error).cause)) timer = setTimeout(run, retryPause)
      }
    }
    let timer = setTimeout(run, typingPause)
    return () => { clearTimeout(timer); stop.abort() }
  }, [text])
  return check
}

function summary({ findings, why }: Check): string {
  if (why) return `It could not be checked: ${why}.`
  const [problems, warnings] = (['error', 'warning'] as const).map((severity) => findings.filter((f) => f.severity === severity).length)
  return `${problems ? count(problems, 'problem') : 'No problems'}, ${warnings ? count(warnings, 'warning') : 'no warnings'}.`
}

/** Code edits a text. Only its own changes may be passed back to it. */
export function Code({ text, write }: { text: string; write: (text: string) => void }): JSX.Element {
  const host = useRef<HTMLDivElement>(null)
  const latest = useRef({ text, write })
  latest.current = { text, write }
  const [view, setView] = useState<CodeView | null>(null)
  const [plain, fallBack] = useState(false) // the editor did not load, as after an upgrade of the node
  const check = useCheck(text)
  useEffect(() => {
    const opened = import('./code-view').then(({ open }) => {
      const made = host.current && open(host.current, latest.current.text, (typed) => latest.current.write(typed))
      setView(made)
      return made
    }).catch(() => fallBack(true))
    return () => void opened.then((made) => made?.destroy())
  }, [])
  useEffect(() => { if (check?.text === latest.current.text) view?.mark(check.findings) }, [view, check])
  return (
    <>
      {plain ? <textarea class="code" aria-label="Document" spellcheck={false} value={text} onInput={(e) => write(e.currentTarget.value)} /> : <div class="code" ref={host} />}
      <div class="checked">
        <p role="status" class={check?.why ? 'warn' : 'soft'}>{check ? summary(check) : 'Checking'}</p>
        {check && <Findings findings={check.findings} goTo={view?.goTo} />}
      </div>
    </>
  )
}

export function Findings({ findings, goTo }: { findings: Finding[]; goTo?: (finding: Finding) => void }): JSX.Element | null {
  if (!findings.length) return null
  return (
    <ul class="entries findings" aria-label="Problems and warnings" tabIndex={0}>
      {findings.map((f) => (
        <li class="entry">
          <b class={f.severity === 'error' ? 'bad' : 'warn'}>{f.severity === 'error' ? 'Problem' : 'Warning'}</b>
          {f.line && (goTo ? <button type="button" class="small" onClick={() => goTo(f)}>Line {f.line}</button> : <b>Line {f.line}</b>)}
          <span>{f.message}</span>
        </li>
      ))}
    </ul>
  )
}

// What a person can do from the page. One dialog says what it would do, asks why, and does it.
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { ask } from './api'
import { pause, turned } from './fleet'
import { may } from './rights'
import type { Role } from './schema'

export interface Act {
  name: string // the button's word
  on: string // what it acts on
  mutation: string
  args: Record<string, unknown>
  choice?: { arg: string; label: string; among: string[]; none: string }
  tick?: { arg: string; label: string }
  look?: 'do' | 'danger'
  details?: ComponentChildren // what is being decided
  optionalReason?: boolean
  needs?: Role // OPERATE unless it says so
  done?: () => void
}

const chosen = signal<Act | null>(null)
/** The action that the node has just accepted. */
export const accepted = signal<Act | null>(null)
addEventListener('hashchange', () => (accepted.value = null))

/** useLeaving calls close when the screen changes. A dialog that is busy stays, because it has yet to say how that went. */
export function useLeaving(busy: boolean, close: () => void): void {
  useLayoutEffect(() => {
    if (busy) return
    addEventListener('hashchange', close)
    return () => removeEventListener('hashchange', close)
  }, [busy])
}

/** Button is there only for those who may use it. */
export function Button({ act, quiet, off }: { act: Act; quiet?: boolean; off?: boolean }) {
  if (!may(act.needs ?? 'OPERATE')) return null
  return (
    <button type="button" class={quiet ? 'small' : act.look} disabled={off} aria-label={quiet ? `${act.name} ${act.on}` : undefined} onClick={() => (chosen.value = act)}>
      {act.name}
    </button>
  )
}

type Result = { __typename: string; message?: string; dryRun?: { would: string } | null }

/** operate asks for an act, or for what it would do. */
async function operate(act: Act, option: string, reason: string, dryRun: boolean): Promise<Result> {
  const args = { ...act.args, dryRun, reason, ...(act.choice && { [act.choice.arg]: option }), ...(act.tick && { [act.tick.arg]: option === 'yes' }) }
  const written = Object.entries(args).map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(', ')
  const { done } = await ask<{ done: Result }>(
    `mutation { done: ${act.mutation}(${written}) { __typename ... on Accepted { dryRun { would } } ... on Refused { message } } }`,
  )
  return done
}

export const Dialog = () => <>{chosen.value && <Form act={chosen.value} />}<Confirmation /></>

/** Confirmation says for a moment that an action was accepted, since what it acted on may have left the page. */
function Confirmation(): ComponentChildren {
  const act = accepted.value
  useEffect(() => {
    if (!act) return
    const timer = setTimeout(() => (accepted.value = null), 4000)
    return () => clearTimeout(timer)
  }, [act])
  return <div role="status">{act && !chosen.value && <p class="toast">Recorded: {act.name.toLowerCase()} {act.on}</p>}</div>
}

function Form({ act }: { act: Act }) {
  const box = useRef<HTMLDialogElement>(null)
  const [option, choose] = useState(act.choice?.among[0] ?? '')
  const [would, foresee] = useState<Result | null>(null)
  const [failed, fail] = useState('')
  const [busy, work] = useState(false)
  const close = () => { if (chosen.value === act) chosen.value = null }
  useLeaving(busy, close)
  useEffect(() => {
    box.current!.showModal()
    box.current!.scrollTop = 0 // focusing the reason scrolls past long details
  }, [])
  useEffect(() => {
    let asked = true
    const preview = async () => { // until it is accepted: the seat may be between two holders
      while (asked) {
        const result = await operate(act, option, 'preview', true).catch((e: Error): Result => ({ __typename: 'Refused', message: e.message }))
        if (asked) foresee(result)
        if (result.dryRun) return
        await pause(2000)
        if (document.hidden) await turned()
      }
    }
    foresee(null)
    if (!act.choice || option) void preview()
    return () => void (asked = false)
  }, [option])
  const go = async (e: SubmitEvent) => {
    e.preventDefault()
    const reason = new FormData(e.currentTarget as HTMLFormElement).get('reason') as string
    work(true)
    fail('')
    try {
      const done = await operate(act, option, reason.trim(), false)
      if (done.__typename === 'Refused') fail(done.message!)
      else {
        close()
        accepted.value = act
        act.done?.()
      }
    } catch (e) {
      fail(`${(e as Error).message}. It may have been done: look before you try again.`)
    }
    work(false)
  }
  const title = `${act.name} ${act.on}`
  return (
    <dialog ref={box} onClose={() => (busy ? box.current?.showModal() : close())} aria-label={title}>
      <form onSubmit={go}>
        <h2>{title}</h2>
        {act.details}
        {act.choice && (act.choice.among.length
          ? <label>{act.choice.label} <select value={option} onChange={(e) => choose(e.currentTarget.value)}>{act.choice.among.map((id) => <option>{id}</option>)}</select></label>
          : <p>{act.choice.none}</p>)}
        {act.tick && <label><input type="checkbox" onChange={(e) => choose(e.currentTarget.checked ? 'yes' : '')} /> {act.tick.label}</label>}
        <p class={would?.__typename === 'Refused' ? 'warn' : ''} role="status">{would?.message ?? (would?.dryRun ? `This would ${would.dryRun.would.replace(`${act.on}: `, '').replace(/^[\w-]+( job-\w+)?: /, '')}.` : '')}</p>
        <label>Reason{act.optionalReason && ' (optional)'}, which the log keeps <input name="reason" required={!act.optionalReason} maxLength={500} autocomplete="off" /></label>
        {failed && <p class="warn" role="alert">{failed}</p>}
        <footer>
          <button type="button" disabled={busy} onClick={close}>{act.name.startsWith('Cancel') ? 'Back' : 'Cancel'}</button>
          <button class={act.look === 'danger' ? 'do danger' : 'do'} disabled={!would?.dryRun || busy}>{act.name}</button>
        </footer>
      </form>
    </dialog>
  )
}

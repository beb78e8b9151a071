// Changing a model seat's prompt. It asks only for what a prompt's editor with the role decide may use.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { ask, gql, Refused } from './api'
import { Changes } from './changes'
import { useDraft } from './draft'
import { param } from './filters'
import { revision } from './fleet'
import { Unseen } from './list'
import { link } from './place'
import { editable } from './rights'
import type { ApplyResult, EditablePrompt } from './schema'
import { Results, TryForm } from './trial'
import { NotSaved, useWrite } from './write'

const handles = gql`query { editablePrompts { handle } }`
const prompts = gql`query { editablePrompts { handle prompt } }`
const applying = gql`mutation($handle: ID!, $prompt: String!, $expected: String!, $reason: String!) {
  applyPrompt(handle: $handle, prompt: $prompt, expectedPrompt: $expected, reason: $reason) { problems { message fix } }
}`

type Prompts = { editablePrompts: EditablePrompt[] }

/** FollowEditable keeps editable up to date. It also asks between revisions: some callers see none, and a node shows one before it works by it. */
export function FollowEditable(): ComponentChildren {
  const { got } = useAnswer<Prompts>(handles, { revision: revision.value }, 10_000)
  useEffect(() => {
    if (got) editable.value = got.editablePrompts.map((p) => p.handle)
  }, [got])
  return null
}

/** PromptsScreen is for an editor who may not open a seat's screen. */
export function PromptsScreen(): JSX.Element {
  const handle = editable.value.find((h) => h === param('handle')) ?? editable.value[0]
  return (
    <article class="seat">
      <header class="title"><h2>The prompt of {handle}</h2></header>
      {editable.value.length > 1 && (
        <nav class="parts" aria-label="Seats">{editable.value.map((h) => <a href={link('prompts', { handle: h })} aria-current={h === handle ? 'true' : undefined}>{h}</a>)}</nav>
      )}
      <PromptEditor key={handle} handle={handle} />
    </article>
  )
}

/** An Edit is a text that is to replace the prompt from. */
interface Edit { text: string; from: string }

export function PromptEditor({ handle }: { handle: string }): JSX.Element {
  const { got, why } = useAnswer<Prompts>(prompts, {}, 5000)
  const seen = got?.editablePrompts.find((p) => p.handle === handle)?.prompt
  if (seen === undefined) return why ? <Unseen why={why} /> : <p class="calm">{got ? 'You may not change this prompt.' : 'Loading'}</p>
  return <><Unseen why={why} old /><Editor handle={handle} seen={seen} /></>
}

function Editor({ handle, seen }: { handle: string; seen: string }): JSX.Element {
  const [edit, keep] = useDraft<Edit>(`prompt ${handle}`)
  const [applied, setApplied] = useState<string | null>(null)
  const [replaced, setReplaced] = useState<string | null>(null) // the node may show that prompt for a moment longer
  useEffect(() => setReplaced(null), [seen])
  const inForce = applied !== null && seen === replaced ? applied : seen
  const { text, from } = edit ?? { text: inForce, from: inForce }
  useEffect(() => {
    if (edit?.text === inForce) keep(null) // only then, so that what is typed during an apply stays
  }, [edit, inForce])
  const changed = text !== inForce
  const [reason, setReason] = useState('') // it outlives the form, which begins anew after somebody else's change
  const status = useRef<HTMLParagraphElement>(null)
  const typed = useRef(text) // done runs after the node's answer, when more may have been typed
  typed.current = text
  const done = (): void => {
    if (typed.current !== text) keep({ text: typed.current, from: text })
    setApplied(text)
    setReplaced(from)
    setReason('')
    status.current?.focus() // the form is about to go, and may be far below
  }
  return (
    <section class="prompt-editor" aria-label="Prompt">
      {changed && from !== inForce && (
        <div class="card overtaken">
          <p role="alert">Somebody changed the prompt while you were editing. Your text would undo these changes, unless you copy them into it.</p>
          <Changes before={from} after={inForce} />
          <button onClick={() => keep({ text, from: inForce })}>Continue with my text</button>
        </div>
      )}
      <textarea aria-label={`Prompt of ${handle}`} rows={10} dir="auto" value={text} onInput={(e) => keep({ text: e.currentTarget.value, from })} />
      <p ref={status} class="meta" role="status" tabIndex={-1}>{changed ? 'Not applied yet. The seat still uses the old prompt.' : applied === inForce ? 'Applied. New turns use this prompt.' : 'This is the prompt in force.'}</p>
      <TryForm handle={handle} prompt={text} />
      <Results handle={handle} prompt={text} />
      {changed && <Apply key={from} handle={handle} edit={{ text, from }} inForce={inForce} reason={reason} setReason={setReason} done={done} discard={() => keep(null)} />}
    </section>
  )
}

interface ApplyProps { handle: string; edit: Edit; inForce: string; reason: string; setReason: (reason: string) => void; done: () => void; discard: () => void }

function Apply({ handle, edit, inForce, reason, setReason, done, discard }: ApplyProps): JSX.Element {
  const { busy, failure, run } = useWrite()
  const submit = (e: SubmitEvent): void => {
    e.preventDefault()
    run(edit, async () => {
      const { applyPrompt: { problems } } = await ask<{ applyPrompt: ApplyResult }>(applying, { handle, prompt: edit.text, expected: edit.from, reason: reason.trim() })
      if (problems.length > 0) throw new Refused(problems.map((p) => (p.fix ? `${p.message}; ${p.fix}` : p.message)).join('. '))
      done()
    })
  }
  return (
    <form onSubmit={submit} aria-label="Apply">
      <h3>Your changes</h3>
      <Changes before={inForce} after={edit.text} />
      <div class="row">
        <label class="grow">Reason, which the log keeps <input required maxLength={500} autocomplete="off" value={reason} onInput={(e) => setReason(e.currentTarget.value)} /></label>
        <button type="button" disabled={busy} onClick={() => confirm('Discard your changes?') && discard()}>Discard</button>
        <button class="do" disabled={busy || edit.from !== inForce}>Apply</button>
      </div>
      {failure && <NotSaved error={failure} />}
      {edit.from !== inForce && <p class="warn">First look at the other change, above your text.</p>}
    </form>
  )
}

// The forms that add and change tasks.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useDraft } from './draft'
import { author } from './estate'
import { seats } from './fleet'
import type { Task } from './schema'
import { newId } from './send'
import { add, claim, comment, Conflict, defaultPriority, differences, update, type Values, valuesOf } from './task-writes'
import { NotSaved, useWrite, type Write } from './write'

export const states: Record<string, string> = { open: 'Open', doing: 'Doing', done: 'Done', dropped: 'Dropped' }

const mostOffered = 100

/** Done closes a form. It gets the task as it was written, or nothing if the form was cancelled. */
type Done = (task?: Task) => void

function Failure({ error }: { error: Error | null }): JSX.Element | null {
  if (!error) return null
  if (!(error instanceof Conflict)) return <NotSaved error={error} />
  const now = valuesOf(error.task)
  return (
    <div class="conflict" role="alert">
      <p class="warn">Not saved: the task has changed, last by {author(error.task.by)}. Save again to overwrite this:</p>
      {error.fields.map((field) => <p class="verbatim"><b>{field}</b>: {String(now[field]) || 'none'}</p>)}
    </div>
  )
}

/** useSeen keeps the task that a form was opened on, and after a conflict the one that was shown with it. */
function useSeen(task: Task, failure: Error | null): Task {
  const seen = useRef(task)
  if (failure instanceof Conflict) seen.current = failure.task
  return seen.current
}

interface ModalProps { title: string; action: string; write: Write; submit: () => void; done: Done; dirty?: boolean; children: ComponentChildren }

function Modal({ title, action, write, submit, done, dirty, children }: ModalProps): JSX.Element {
  const box = useRef<HTMLDialogElement>(null)
  useEffect(() => box.current!.showModal(), [])
  const escape = (e: Event): void => { if (write.busy || (dirty && !confirm('Discard what you have typed?'))) e.preventDefault() }
  return (
    <dialog ref={box} class="task-form" aria-label={title} onCancel={escape} onClose={() => done()}>
      <form onSubmit={(e) => { e.preventDefault(); submit() }}>
        <h2>{title}</h2>
        {children}
        <Failure error={write.failure} />
        <footer>
          <button type="button" disabled={write.busy} onClick={() => box.current!.close()}>Cancel</button>
          <button class="do" aria-disabled={write.busy}>{action}</button>
        </footer>
      </form>
    </dialog>
  )
}

/** Typed is a task's form as a person has filled it in. */
type Typed = Record<'title' | 'text' | 'owner' | 'priority' | 'labels', string>

const blank: Typed = { title: '', text: '', owner: '', priority: String(defaultPriority), labels: '' }
const typedOf = (t: Task): Typed => ({ title: t.title, text: t.text ?? '', owner: t.owner ?? '', priority: String(t.priority), labels: t.labels.join(', ') })
const handleOf = (text: string): string => text.trim().replace(/^@/, '').toLowerCase()

const parsed = (t: Typed): Partial<Values> => ({
  title: t.title.trim(), text: t.text, owner: handleOf(t.owner), priority: Number(t.priority),
  labels: [...new Set(t.labels.toLowerCase().split(/[\s,;#]+/).filter(Boolean))],
})

function Owner({ value, set }: { value: string; set: (owner: string) => void }): JSX.Element {
  const offered = [...seats.value.values()].filter((s) => s.state !== 'REMOVED' && s.handle.startsWith(handleOf(value))).slice(0, mostOffered)
  return (
    <>
      <label>Owner <input list="owners" placeholder="nobody" autocomplete="off" autocapitalize="none" value={value} onInput={(e) => set(e.currentTarget.value)} /></label>
      <datalist id="owners">{offered.map((s) => <option value={s.handle}>{s.title}</option>)}</datalist>
    </>
  )
}

function Fields({ typed, set }: { typed: Typed; set: (typed: Typed) => void }): JSX.Element {
  const bind = (field: keyof Typed) => ({ value: typed[field], onInput: (e: Event) => set({ ...typed, [field]: (e.currentTarget as HTMLInputElement).value }) })
  return (
    <fieldset>
      <label class="across">Title <input required autocomplete="off" {...bind('title')} /></label>
      <label class="across">Description <textarea rows={5} {...bind('text')} /></label>
      <Owner value={typed.owner} set={(owner) => set({ ...typed, owner })} />
      <label>Priority <select {...bind('priority')}>{['0, first', '1', '2, normal', '3, last'].map((name, n) => <option value={n}>{name}</option>)}</select></label>
      <label class="across">Labels <input autocomplete="off" autocapitalize="none" {...bind('labels')} /></label>
    </fieldset>
  )
}

/** AddTask keeps its key with its draft, so that even after a reload a lost answer adds no second task. */
export function AddTask({ done }: { done: Done }): JSX.Element {
  const [draft, keep] = useDraft<{ typed: Typed; op: string; sent: Typed[] }>('task')
  const { typed, op, sent } = draft ?? { typed: blank, op: newId(), sent: [] }
  const write = useWrite()
  const finish: Done = (task) => { keep(null); done(task) }
  const submit = (): void => write.run(typed, async (correction) => {
    keep({ typed, op, sent: [...sent, typed] })
    const task = await add(parsed(typed), op)
    // An earlier attempt may be the one that added it.
    const corrected = Object.assign({}, ...sent.map((earlier) => differences(parsed(earlier) as Values, parsed(typed))))
    finish(await update(task, differences(valuesOf(task), corrected), correction))
  })
  return (
    <Modal title="New task" action="Add" write={write} submit={submit} done={finish} dirty={!!draft}>
      <Fields typed={typed} set={(next) => keep({ typed: next, op, sent })} />
    </Modal>
  )
}

/** EditTask writes only the fields that were typed in. */
export function EditTask({ task, done }: { task: Task; done: Done }): JSX.Element {
  const write = useWrite()
  const seen = useSeen(task, write.failure)
  const [opened] = useState(typedOf(task))
  const [typed, set] = useState(opened)
  const change = differences(parsed(opened) as Values, parsed(typed))
  const submit = (): void => write.run(change, async (op) => done(await update(seen, change, op)))
  return <Modal title="Edit task" action="Save" write={write} submit={submit} done={done} dirty={Object.keys(change).length > 0}><Fields typed={typed} set={set} /></Modal>
}

export function AssignTask({ task, done }: { task: Task; done: Done }): JSX.Element {
  const write = useWrite()
  const seen = useSeen(task, write.failure)
  const [owner, set] = useState(task.owner ?? '')
  const submit = (): void => write.run(owner, async (op) => done(await update(seen, differences(valuesOf(seen), { owner: handleOf(owner) }), op)))
  return (
    <Modal title="Assign task" action="Save" write={write} submit={submit} done={done}>
      <p>{task.title}</p>
      <fieldset class="single"><Owner value={owner} set={set} /></fieldset>
      <p class="soft">{seen.state === 'doing' && `${seen.owner} is working on it, and would lose it. `}An agent is woken once its task is ready.</p>
    </Modal>
  )
}

/** moves says what each state would mean for the task, and whether it can get there. */
function moves({ state, owner, ready }: Task): [state: string, means: string, possible: boolean][] {
  const doing = !owner ? 'Needs an owner.' : ready ? `Claims it for ${owner}.` : 'It waits for other tasks.'
  const all: ReturnType<typeof moves> = [['open', `Takes it from ${owner}.`, true], ['doing', doing, !!owner && ready], ['done', 'This is final.', true], ['dropped', 'This is final.', true]]
  return all.filter(([to]) => to !== state)
}

export function MoveTask({ task, done }: { task: Task; done: Done }): JSX.Element {
  const write = useWrite()
  const seen = useSeen(task, write.failure)
  const [state, choose] = useState('')
  const submit = (): void => write.run(state, async (op) => done(await (state === 'doing' ? claim(seen, op) : update(seen, { state }, op))))
  return (
    <Modal title="Move task" action="Save" write={write} submit={submit} done={done}>
      <p>{task.title}</p>
      <div class="moves" role="radiogroup" aria-label="Move to">
        {moves(seen).map(([to, means, possible]) => (
          <label key={to}><input type="radio" name="state" required disabled={!possible} checked={to === state} onChange={() => choose(to)} /><b>{states[to]}</b> <span class="soft">{means}</span></label>
        ))}
      </div>
    </Modal>
  )
}

/** Comment keeps its key with its draft, as AddTask does. Other words are another comment. */
export function Comment({ id }: { id: string }): JSX.Element {
  const [draft, keep] = useDraft<{ text: string; op: string }>(`comment ${id}`)
  const write = useWrite()
  const submit = (e: Event): void => {
    e.preventDefault()
    if (draft?.text.trim()) write.run(null, async () => { await comment(id, draft.text, draft.op); keep(null) })
  }
  return (
    <form onSubmit={submit}>
      <div class="composer">
        <textarea aria-label="Comment" placeholder="Add a comment" rows={2} readOnly={write.busy} value={draft?.text ?? ''}
          onInput={({ currentTarget: { value } }) => keep(value ? { text: value, op: newId() } : null)}
          onKeyDown={(e) => { if (e.key === 'Enter' && (e.ctrlKey || e.metaKey)) submit(e) }} />
        <button class="do" aria-disabled={write.busy}>Comment</button>
      </div>
      <Failure error={write.failure} />
    </form>
  )
}

import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge } from './badge'
import { author, Estate, Hits, recordLink, TaskLink } from './estate'
import { Filter, param } from './filters'
import { List, Unseen } from './list'
import { Markdown } from './markdown'
import { link } from './place'
import { may } from './rights'
import type { Task } from './schema'
import { AddTask, AssignTask, Comment, EditTask, MoveTask, states } from './task-forms'
import { defaultPriority } from './task-writes'
import { clock } from './words'

const fields = `id title state owner priority labels ready version`
const listing = gql`query($state: String, $owner: ID, $label: String, $after: String) {
  tasks(state: $state, owner: $owner, label: $label, first: 15, after: $after) { edges { node { ${fields} } } pageInfo { hasNextPage endCursor } totalCount }
}`
const one = gql`query($id: ID!) { task(id: $id) { ${fields} text needs by at notes { by at text } } }`

const forms = { Edit: EditTask, Assign: AssignTask, Move: MoveTask }

/** Chosen is the form that is open. It is kept above the lists, whose cards move while it is. */
type Chosen = { form: keyof typeof forms; task: Task } | 'new'
type Choose = (chosen: Chosen) => void

export function TasksScreen(): JSX.Element {
  const id = param('id')
  const [chosen, choose] = useState<Chosen | null>(null)
  const [written, setWritten] = useState<Task | null>(null)
  const status = useRef<HTMLParagraphElement>(null)
  useEffect(() => { choose(null); setWritten(null) }, [id])
  useEffect(() => { if (written) status.current!.focus() }, [written]) // the button that had the focus may be gone
  const done = (task?: Task): void => { choose(null); if (task) setWritten({ ...task }) }
  const Form = chosen && chosen !== 'new' && forms[chosen.form]
  return (
    <div class={id ? 'sheet' : 'sheet wide'}>
      {!id && <><Filters /><p class="explains">The to-do list that people and agents share.</p></>}
      <p class="written soft" role="status" tabIndex={-1} ref={status}>
        {written && <>Saved: <a class="link" href={recordLink('task', written.id)}>{written.title}</a> is {written.state}, and has {written.owner ? `the owner ${written.owner}` : 'no owner'}.</>}
      </p>
      <Estate>{id ? <TaskPage key={id} id={id} choose={choose} /> : <Board choose={choose} />}</Estate>
      {chosen === 'new' && <AddTask done={done} />}
      {Form && <Form task={chosen.task} done={done} />}
    </div>
  )
}

function Filters(): JSX.Element {
  return <div class="toolbar"><h2>Tasks</h2>{!param('search') && <><Filter name="owner" label="Owner" /><Filter name="label" label="Label" /></>}<Filter name="search" label="Search" free /></div>
}

function Board({ choose }: { choose: Choose }): JSX.Element {
  const query = param('search')
  if (query) return <Hits query={query} kind="task" />
  return (
    <div class="tasks">
      {Object.entries(states).map(([state, title]) => (
        <div>
          <div class="line"><h3>{title}</h3>{state === 'open' && may('OPERATE') && <button class="do new-task" onClick={() => choose('new')}>New task</button>}</div>
          <List<Task> title={title} none="None" query={listing} variables={{ state, owner: param('owner'), label: param('label') }} every={3000}>
            {(task) => <li key={task.id} class="entry"><a href={recordLink('task', task.id)}>{task.title}</a><Facts task={task} /><Acts task={task} among={['Assign', 'Move']} choose={choose} /></li>}
          </List>
        </div>
      ))}
    </div>
  )
}

/** Acts are the buttons of a task. A closed one takes only comments. */
function Acts({ task, among, choose }: { task: Task; among: (keyof typeof forms)[]; choose: Choose }): JSX.Element | null {
  if (!may('OPERATE') || !['open', 'doing'].includes(task.state)) return null
  return <div class="task-acts">{among.map((form) => <button class="small" aria-label={`${form} ${task.title}`} onClick={() => choose({ form, task })}>{form}</button>)}</div>
}

function Facts({ task }: { task: Task }): JSX.Element {
  return (
    <p class="meta">
      {task.owner ? <a class="handle" href={link('tasks', { owner: task.owner })}>{task.owner}</a> : <span>no owner</span>}
      {task.priority !== defaultPriority && <span>priority {task.priority}</span>}
      {task.state === 'open' && !task.ready && <Badge status={['waits', 'blocked']} />}
      {task.labels.map((label) => <a href={link('tasks', { label })}>#{label}</a>)}
    </p>
  )
}

function TaskPage({ id, choose }: { id: string; choose: Choose }): JSX.Element {
  const { got, why } = useAnswer<{ task: Task | null }>(one, { id }, 3000)
  const task = got?.task
  if (!task) return why ? <Unseen why={why} /> : <p class="soft">{got ? 'There is no such task.' : 'Loading'}</p>
  return (
    <article class="stack">
      <Unseen why={why} old />
      <div>
        <div class="title"><h2 class="task-title">{task.title}</h2><Badge status={[task.state === 'done' ? 'good' : 'plain', task.state]} /></div>
        <Facts task={task} />
        <p class="meta"><span>{task.id}</span><span>changed by {author(task.by)}, {clock(task.at)}</span></p>
        {task.needs.length > 0 && <p class="meta">Needs {task.needs.map((need) => <TaskLink id={need} />)}</p>}
        <Acts task={task} among={['Edit', 'Assign', 'Move']} choose={choose} />
      </div>
      {task.text && <div class="card"><Markdown text={task.text} /></div>}
      {task.notes?.map((n) => <div class="message in"><p class="meta"><span class="handle">{author(n.by)}</span><time>{clock(n.at)}</time></p><Markdown text={n.text} /></div>)}
      {may('OPERATE') && <Comment id={id} />}
    </article>
  )
}

import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge } from './badge'
import { author, Estate, Hits, recordLink, TaskLink } from './estate'
import { Filter, param } from './filters'
import { List, Unseen } from './list'
import { Markdown } from './markdown'
import { link } from './place'
import type { Task } from './schema'
import { clock } from './words'

const fields = `id title state owner priority labels ready`
const listing = gql`query($state: String, $owner: ID, $label: String, $after: String) {
  tasks(state: $state, owner: $owner, label: $label, first: 15, after: $after) { edges { node { ${fields} } } pageInfo { hasNextPage endCursor } totalCount }
}`
const one = gql`query($id: ID!) { task(id: $id) { ${fields} text needs by at notes { by at text } } }`

const states = { open: 'Open', doing: 'Doing', done: 'Done', dropped: 'Dropped' }
const defaultPriority = 2

export function TasksScreen(): JSX.Element {
  const [id, query] = [param('id'), param('search')]
  if (id) return <div class="sheet"><Estate><TaskPage id={id} /></Estate></div>
  return (
    <div class="sheet wide">
      <div class="toolbar"><h2>Tasks</h2>{!query && <><Filter name="owner" label="Owner" /><Filter name="label" label="Label" /></>}<Filter name="search" label="Search" free /></div>
      <Estate>
        {query ? <Hits query={query} kind="task" /> : (
          <div class="tasks">
            {Object.entries(states).map(([state, title]) => (
              <div>
                <h3>{title}</h3>
                <List<Task> title={title} none="None" query={listing} variables={{ state, owner: param('owner'), label: param('label') }} every={3000}>
                  {(task) => <li key={task.id} class="entry"><a href={recordLink('task', task.id)}>{task.title}</a><Facts task={task} /></li>}
                </List>
              </div>
            ))}
          </div>
        )}
      </Estate>
    </div>
  )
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

function TaskPage({ id }: { id: string }): JSX.Element {
  const { got, why } = useAnswer<{ task: Task | null }>(one, { id }, 3000)
  const task = got?.task
  if (!task) return why ? <Unseen why={why} /> : <p class="soft">{got ? 'There is no such task.' : 'Loading'}</p>
  return (
    <article class="stack">
      <Unseen why={why} old />
      <div>
        <div class="title"><h2>{task.title}</h2><Badge status={[task.state === 'done' ? 'good' : 'plain', task.state]} /></div>
        <Facts task={task} />
        <p class="meta"><span>{task.id}</span><span>changed by {author(task.by)}, {clock(task.at)}</span></p>
        {task.needs.length > 0 && <p class="meta">Needs {task.needs.map((need) => <TaskLink id={need} />)}</p>}
      </div>
      {task.text && <div class="card"><Markdown text={task.text} /></div>}
      {task.notes?.map((n) => <div class="message in"><p class="meta"><span class="handle">{author(n.by)}</span><time>{clock(n.at)}</time></p><Markdown text={n.text} /></div>)}
    </article>
  )
}

// Changes to tasks. Each has an idempotency key, and none overwrites what somebody else has changed meanwhile.
import { ask, gql } from './api'
import type { Task } from './schema'

const fields = `id title text state owner priority labels ready version by`
const reading = gql`query($id: ID!) { task(id: $id) { ${fields} } }`
const adding = gql`mutation($title: String!, $text: String, $owner: ID, $priority: Int, $labels: [String!], $op: String!) {
  task: addTask(title: $title, text: $text, owner: $owner, priority: $priority, labels: $labels, op: $op) { ${fields} }
}`
const updating = gql`mutation($id: ID!, $state: String, $title: String, $text: String, $owner: ID, $priority: Int, $labels: [String!], $note: String, $version: Int, $op: String!) {
  task: updateTask(id: $id, state: $state, title: $title, text: $text, owner: $owner, priority: $priority, labels: $labels, note: $note, version: $version, op: $op) { ${fields} }
}`
const claiming = gql`mutation($id: ID!, $as: ID!, $op: String!) { task: claimTask(id: $id, as: $as, op: $op) { ${fields} } }`

const maxAttempts = 4

export const defaultPriority = 2

/** Values are what a person can set. An owner of '' is nobody. */
export interface Values { title: string; text: string; owner: string; priority: number; labels: string[]; state: string }
export type Field = keyof Values

export const valuesOf = (t: Task): Values => ({ title: t.title, text: t.text ?? '', owner: t.owner ?? '', priority: t.priority, labels: t.labels, state: t.state })

/** differences returns those of the wanted values that are not as in from. */
export const differences = (from: Values, wanted: Partial<Values>): Partial<Values> =>
  Object.fromEntries(Object.entries(wanted).filter(([field, value]) => JSON.stringify(value) !== JSON.stringify(from[field as Field])))

/** Conflict says that somebody else has changed those fields. Nothing was written. */
export class Conflict extends Error {
  constructor(readonly task: Task, readonly fields: Field[]) { super('the task has changed') }
}

async function request(query: string, variables: object): Promise<Task> {
  const { task } = await ask<{ task: Task | null }>(query, variables)
  if (!task) throw new Error('the task was deleted', { cause: 'UNKNOWN_RECORD' })
  return task
}

export const add = (values: Partial<Values>, op: string): Promise<Task> => request(adding, { ...values, state: undefined, op })

export const comment = (id: string, note: string, op: string): Promise<Task> => request(updating, { id, note, op })

export const claim = (task: Task, op: string): Promise<Task> => request(claiming, { id: task.id, as: task.owner, op })

/**
 * update changes the task that a person has seen. A task has one version for all its fields and comments, so a newer
 * one is a conflict only if it differs in what the change depends on.
 */
export async function update(seen: Task, change: Partial<Values>, op: string): Promise<Task> {
  const written = Object.keys(change) as Field[]
  if (!written.length) return seen
  const handsOver = 'state' in change || 'owner' in change // either can take the task from a seat that works on it
  const guarded = new Set<Field>(handsOver ? [...written, 'state', 'owner'] : written)
  for (let { version } = seen, attempt = 1; ; attempt++) {
    try {
      return await request(updating, { id: seen.id, ...change, version, op })
    } catch (e) {
      if ((e as Error).cause !== 'STALE_VERSION' || attempt === maxAttempts) throw e
    }
    const now = await request(reading, { id: seen.id })
    const changed = Object.keys(differences(valuesOf(seen), valuesOf(now))) as Field[]
    const conflicts = changed.filter((field) => guarded.has(field))
    if (conflicts.length) throw new Conflict(now, conflicts)
    version = now.version
  }
}

import type { JSX } from 'preact'
import { Choice, chosen, Filter, param } from './filters'
import { JobList } from './job'
import type { JobState } from './schema'

const groups = { all: 'All', running: 'Running', waiting: 'Waiting', ended: 'Ended' }
const states: Record<keyof typeof groups, JobState[] | undefined> = { all: undefined, running: ['RUNNING', 'READY', 'RESUMING'], waiting: ['WAITING', 'STUCK'], ended: ['ENDED'] }

export function JobsScreen(): JSX.Element {
  return (
    <div class="sheet">
      <div class="toolbar"><h2>Jobs</h2><Choice name="state" label="State" options={groups} /><Filter name="handle" label="Seat" /></div>
      <JobList title="Jobs" none="No jobs match. A job is a command in a sandbox, a question to a person, or a call that needs approval." first={15} states={states[chosen('state', groups)]} handle={param('handle')} />
    </div>
  )
}

import type { JSX } from 'preact'
import { Alarms } from './alarms'
import { Choice, chosen, Filter, param } from './filters'
import { JobById, JobList } from './job'
import { screenTitle } from './menu'
import { link } from './place'
import { may } from './rights'
import type { JobState } from './schema'

const groups = { all: 'All', running: 'Running', waiting: 'Waiting', ended: 'Ended' }
const states: Record<keyof typeof groups, JobState[] | undefined> = { all: undefined, running: ['RUNNING', 'READY', 'RESUMING'], waiting: ['WAITING', 'STUCK'], ended: ['ENDED'] }

export function JobsScreen(): JSX.Element {
  const id = param('job')
  const onlyRuns = screenTitle('jobs') === 'Runs'
  const title = onlyRuns ? 'Runs' : 'Approvals and jobs'
  if (id) {
    return (
      <div class="sheet">
        <Alarms />
        <div class="toolbar"><h2>{title}</h2><a class="link" href={link('jobs')}>Show all</a></div>
        <div class="card"><JobById key={id} id={id} alone /></div>
      </div>
    )
  }
  return (
    <div class="sheet">
      {!may('READ') && <Alarms />}
      <div class="toolbar"><h2>{title}</h2><Choice name="state" label="State" options={groups} /><Filter name="handle" label="Seat" /></div>
      {!onlyRuns && <p class="explains">Calls that need a person’s approval, questions and conversations for a person, commands that run in a sandbox, timers, and questions to other seats.</p>}
      <JobList title="Jobs" none="Nothing matches." first={15} states={states[chosen('state', groups)]} handle={param('handle')} />
    </div>
  )
}

// The nodes' slots for placed sandboxes, and the jobs that wait for one.
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { link } from './place'
import type { Fleet, Sandboxes, SandboxHost } from './schema'
import { count } from './words'

const looking = gql`query { fleet { sandboxes { queued hosts { node closed slots free jobs { id handle } } } } }`

/** useSandboxes returns null, and rarely asks again, while no role places its sandboxes. */
export function useSandboxes(): Sandboxes | null {
  const [last, setLast] = useState<Sandboxes | null>(null)
  const { got, why } = useAnswer<{ fleet: Pick<Fleet, 'sandboxes'> | null }>(looking, {}, last ? 2000 : 60_000)
  if (got?.fleet && got.fleet.sandboxes !== last) setLast(got.fleet.sandboxes)
  if (!last || (got?.fleet && !why)) return last
  return { queued: null, hosts: last.hosts.map((h) => ({ ...h, slots: null, free: null, jobs: null })) }
}

export function Queued({ jobs }: { jobs: number | null }): JSX.Element | null {
  if (jobs === null) return <p class="warn slots">It is not known how many jobs are queued.</p>
  return jobs ? <p class="calm slots"><a class="link" href={link('jobs', { state: 'running' })}>{count(jobs, 'job')}</a> {jobs === 1 ? 'is' : 'are'} queued.</p> : null
}

export function Slots({ host }: { host?: SandboxHost }): JSX.Element | null {
  if (!host) return null
  if (!host.jobs || host.slots === null) return <p class="warn slots">Its sandboxes and slots are not known.</p>
  const running = [...Map.groupBy(host.jobs, (j) => j.handle)].map(([handle, jobs]) => `${jobs.length} of ${handle}`).join(', ')
  return (
    <p class="slots" title={host.jobs.map((j) => j.id).join('\n')}>
      {host.closed ? 'It takes no new sandbox.' : `${host.free} of ${count(host.slots, 'slot')} free.`}
      {running && ` Sandboxes ${host.closed ? 'still running' : 'running'}: ${running}.`}
    </p>
  )
}

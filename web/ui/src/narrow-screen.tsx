// What the console shows to a caller who may see only a part of the company: its jobs, or why it shows nothing.
import type { JSX } from 'preact'
import { caller } from './fleet'
import { JobsScreen } from './jobs-screen'
import { link, place } from './place'

export function NarrowScreen(): JSX.Element {
  const { name, role, seats } = caller.value!
  if (role === 'SEND') return <div class="sheet"><p class="why">{name} may only send mail, so the console has nothing to show. Sign in with a token that has the role read.</p></div>
  if (['home', 'jobs'].includes(place.value.screen)) return <JobsScreen />
  return (
    <div class="sheet">
      <p class="why">
        This screen needs the right to read the whole company, and {name} {role === 'DECIDE' ? 'may only decide jobs' : `is limited to ${seats!.join(', ')}. The tenure command shows those seats`}.
      </p>
      <p><a href={link('jobs')}>Show the jobs</a></p>
    </div>
  )
}

// What keeps failing, and the approved calls that went wrong.
import type { ComponentChildren, JSX } from 'preact'
import { useAnswer } from './answer'
import { ask, gql } from './api'
import { ended } from './fleet'
import { Unseen } from './list'
import { may } from './rights'
import type { Alarm } from './schema'
import { clock } from './words'
import { NotSaved, useWrite } from './write'

const listing = gql`query($live: Boolean!) { alarms @include(if: $live) { id kind handle node since text link } }`
const marking = gql`mutation($id: ID!) { markAlarmSeen(id: $id) }`

const mostShown = 12

/** useAlarms returns none in a replay. */
export function useAlarms(): { alarms: Alarm[]; known: boolean; why: string | null } {
  const { got, why } = useAnswer<{ alarms?: Alarm[] }>(listing, { live: !ended.value }, ended.value ? 0 : 4000)
  return { alarms: got?.alarms ?? [], known: !!got && !why, why }
}

export const AlarmItems = ({ alarms }: { alarms: Alarm[] }): JSX.Element => (
  <>
    {alarms.slice(0, mostShown).map((a) => <AlarmItem key={a.id} alarm={a} />)}
    {alarms.length > mostShown && <li>and {alarms.length - mostShown} more such alarms</li>}
  </>
)

function AlarmItem({ alarm: a }: { alarm: Alarm }): JSX.Element {
  const { busy, failure, run } = useWrite()
  return (
    <li class="alarm">
      <span><a class="link" href={a.link}>{a.handle ?? a.node}: {a.text}</a> <time class="soft">{a.kind !== 'approved_call' && 'since '}{clock(a.since, {})}</time></span>
      {may('DECIDE') && <button class="small" disabled={busy} onClick={() => run(a.id, () => ask(marking, { id: a.id }))}>Mark as seen</button>}
      {failure && <NotSaved error={failure} />}
    </li>
  )
}

/** Alarms is the banner for those who do not see the whole fleet. */
export function Alarms(): ComponentChildren {
  const { alarms, why } = useAlarms()
  if (alarms.length === 0) return <Unseen why={why && `alarms, because ${why}`} />
  return <section class="needs" aria-label="Needs a person"><ul><AlarmItems alarms={alarms} /></ul></section>
}

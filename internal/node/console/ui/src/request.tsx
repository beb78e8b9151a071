// One request as a tree of turns, with what each has cost.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Button } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, SeatLink, type Status } from './badge'
import { ended } from './fleet'
import { waitsFor } from './job'
import { More, Unseen } from './list'
import { wholeCompany } from './rights'
import type { ExplainedTurn, TurnExplanation } from './schema'
import { dollars } from './words'

const explanation = gql`query($handle: ID!, $eventId: ID!) {
  explainTurn(handle: $handle, eventId: $eventId) {
    turns { handle eventId parent usd outcome job { kind state queued to due } } cost { usd unpricedTokens complete } answer { outcome } gaps
  }
}`

interface Props { handle: string; eventId: string }

/** Request asks only once it is opened, because an explanation costs the node much. */
export function Request(props: Props): ComponentChildren {
  return wholeCompany() && <li class="request"><More title="Turns and cost">{() => <Tree {...props} />}</More></li>
}

/** depthsOf says how far each turn is indented. A seat that goes on with its own work stays where it was. */
function depthsOf(turns: ExplainedTurn[]): number[] {
  const depths: number[] = []
  for (const [i, t] of turns.entries()) {
    const parent = turns.slice(0, i).findIndex((p) => p.eventId === t.parent)
    depths.push(parent < 0 ? 0 : depths[parent] + Number(turns[parent].handle !== t.handle))
  }
  return depths
}

const outcomes: Record<string, Status> = { running: ['good', 'running'], failed: ['bad', 'failed'], parked: ['bad', 'set aside'], waiting: ['waits', 'with a person'] }

function statusOf({ outcome, job }: ExplainedTurn): Status {
  if (outcome === 'suspended' && job?.state === 'waiting') return waitsFor({ ...job, kind: job.kind?.toUpperCase() })
  if (job?.state === 'running') return job.queued ? ['waits', 'job is queued'] : ['good', 'running a job']
  if (job?.state === 'stuck') return ['bad', 'job is stuck']
  return outcome ? outcomes[outcome] ?? ['plain', outcome] : ['plain', 'no result yet']
}

const isOver = ({ outcome, job }: ExplainedTurn): boolean => ['done', 'failed', 'stopped', 'suspended'].includes(outcome ?? '') && (job?.state ?? 'ended') === 'ended'

const hasUnlisted = ({ gaps }: TurnExplanation): boolean => gaps.some((gap) => gap.includes('more turns'))

function totalOf({ usd, unpricedTokens, complete }: TurnExplanation['cost']): string {
  if (unpricedTokens) return usd ? `over ${dollars(usd)}` : 'no price'
  return complete ? dollars(usd) : `about ${dollars(usd)}`
}

function Tree({ handle, eventId }: Props): JSX.Element {
  const [settled, setSettled] = useState(false)
  const { got, why, again } = useAnswer<{ explainTurn: TurnExplanation | null }>(explanation, { handle, eventId }, ended.value || settled ? 0 : 3000)
  const x = got?.explainTurn
  const depths = depthsOf(x?.turns ?? [])
  const mayBeOpen = got && (!x?.answer.outcome || !x.turns.every(isOver) || hasUnlisted(x))
  useEffect(() => setSettled(!!got && !mayBeOpen), [got, mayBeOpen])
  return (
    <>
      <Unseen why={why} old={!!got} />
      {!x && !why && <p class="soft">{got ? 'No turn of it is on record.' : 'Loading'}</p>}
      <ol aria-label="Turns of the request">
        {x?.turns.map((t, i) => (
          <li key={`${t.handle} ${t.eventId}`} aria-level={depths[i] + 1} style={{ marginLeft: `${Math.min(depths[i], 8)}rem` }}>
            <SeatLink handle={t.handle} /><Badge status={statusOf(t)} />{!!t.usd && <span>{dollars(t.usd)}</span>}
          </li>
        ))}
      </ol>
      {x?.gaps.map((gap) => <p class="soft sentence">{gap}.</p>)}
      <div class="line">
        <b>{x && `Total: ${totalOf(x.cost)}`}</b>
        {mayBeOpen && <Button act={{ name: 'Cancel', on: 'this request', mutation: 'cancelWork', args: { handle, eventId }, look: 'danger', done: again }} />}
      </div>
    </>
  )
}

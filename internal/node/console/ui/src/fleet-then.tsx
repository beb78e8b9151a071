// The fleet as it was at a moment.
import { useAnswer } from './answer'
import { gql } from './api'
import { Column, mostCells, stateOf } from './column'
import { nodes, type Seat } from './fleet'
import { Unseen } from './list'
import { link, moment } from './place'
import type { Fleet } from './schema'
import { Now, When } from './when'
import { clock, count, lostInWords } from './words'

const looking = gql`query($at: PointInTime!, $room: Int!) {
  fleet(at: $at) {
    asOf { position asOf } seatCount heldCount restore { backupAt restoredAt }
    nodes { id state since lapse { heldUntil } seatsHeld seats(first: $room) { edges { node { handle title state owner paused } } } }
  }
}`

// Asked alone: it fails if it depends on a node that may have been dead, and the rest can be shown without it.
const placing = gql`query($at: PointInTime!) { fleet(at: $at) { unplaceable } }`

export function FleetThen({ when }: { when: string }) {
  const room = Math.max(1, Math.floor(mostCells / (nodes.value.length + 1)))
  const { got, why } = useAnswer<{ fleet: Fleet }>(looking, { at: moment(when), room })
  if (!got) {
    return (
      <div class="above">
        <p class={why ? 'warn' : 'calm'} role="status">{why ? `The fleet cannot be shown as it was: ${why}` : 'Loading the fleet as it was'} <Now /></p>
        <When />
      </div>
    )
  }
  const { asOf, seatCount, heldCount, restore, nodes: then } = got.fleet
  const at = Date.parse(asOf.asOf ?? '') || 0
  const shown = moment(when)?.time && !restore ? Date.parse(when) : at
  const doubtful = then.filter((n) => n.state === 'LAPSED' || n.state === 'UNKNOWN').reduce((sum, n) => sum + (n.seatsHeld ?? 0), 0)
  return (
    <>
      <Unseen why={why} old />
      {restore && <p class="warn" role="status">The fleet at this time is not known. {lostInWords(restore)} This is the fleet of the backup.</p>}
      <div class="above">
        <p class="calm">
          As it was on {new Date(shown).toLocaleString()}, after the event at position <a class="link" href={link('events', { to: asOf.position })}>{asOf.position}</a>:{' '}
          {heldCount.toLocaleString('en')} of {count(seatCount, 'seat')} had a holder.
          {doubtful > 0 && !restore && ` The holders of ${doubtful.toLocaleString('en')} of them may have been dead.`} <Now />
        </p>
        <When />
      </div>
      <div class="board">
        {seatCount > heldCount && <Unheld when={when} all={seatCount - heldCount} room={room} />}
        {then.map((n) => {
          const held = n.seats.edges.map((e) => ({ ...e.node, startError: null, handoff: null }) as Seat)
          const seen = n.lapse && shown > Date.parse(n.lapse.heldUntil) ? `, last seen ${clock(n.lapse.heldUntil)}` : ''
          return <Column key={n.id} id={n.id} title={n.id} state={stateOf(n, shown) + seen} ill={n.state !== 'READY'} held={held} all={n.seatsHeld ?? held.length} room={room} />
        })}
      </div>
    </>
  )
}

function Unheld({ when, all, room }: { when: string; all: number; room: number }) {
  const { got, why } = useAnswer<{ fleet: Fleet }>(placing, { at: moment(when) })
  const dark = got?.fleet.unplaceable.map((handle) => ({ handle, state: 'UNPLACEABLE' }) as Seat) ?? []
  return <Column id="" title="No node" state={why ? 'no node ran these; it is not known whether any could have' : 'no node ran these'} held={dark} all={all} room={room} />
}

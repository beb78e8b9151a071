// What a person can do with a node, and how far a drain is.
import { effect, signal } from '@preact/signals'
import { type Act, Button } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { nodeOf, nodes, seats, type Seat } from './fleet'
import { link } from './place'
import type { Node } from './schema'
import { count, span } from './words'

export function NodeActs({ node }: { node: Node }) {
  if (node.state === 'LAPSED' || node.state === 'UNKNOWN') return null
  const held = handlesOf(node.id)
  const all = { on: node.id, args: { id: node.id } }
  const acts: Act[] = [
    ...(node.state === 'DRAINING' ? [] : [{ ...all, name: 'Drain', mutation: 'drainNode', done: () => begin(node.id, held) }]),
    node.state === 'READY' || node.state === 'WITHDRAWN' ? { ...all, name: 'Cordon', mutation: 'cordonNode' } : { ...all, name: 'Uncordon', mutation: 'uncordonNode' },
  ]
  return <div class="acts">{acts.map((act) => <Button key={act.name} quiet act={act} />)}</div>
}

interface Draining {
  had: ReadonlySet<string> // seats that the node has had since it began
  begun: boolean // the page has seen it begin
}

/** Drains that the page has seen, until the node is uncordoned. */
const drains = signal<ReadonlyMap<string, Draining>>(new Map())

/** begin notes a drain that was asked for here: it may be over before the page sees the node again. */
const begin = (node: string, held: string[]) => void (drains.value = new Map(drains.value).set(node, { had: new Set(held), begun: false }))

effect(() => {
  const now = new Map<string, Draining>()
  for (const n of nodes.value) {
    const was = drains.peek().get(n.id)
    if (n.state === 'DRAINING') now.set(n.id, { had: new Set([...(was?.had ?? []), ...handlesOf(n.id)]), begun: true })
    else if (was && (n.state === 'CORDONED' || !was.begun)) now.set(n.id, { had: was.had, begun: was.begun || n.state === 'CORDONED' })
  }
  drains.value = now
})

const heldBy = (node: string): Seat[] => [...seats.value.values()].filter((s) => nodeOf(s.owner) === node)
const handlesOf = (node: string) => heldBy(node).map((s) => s.handle)

/** Drain follows a node's drain to its end. */
export function Drain({ node, now }: { node: Node; now: number }) {
  const had = drains.value.get(node.id)?.had
  if (!had) return null
  const left = heldBy(node.id)
  const gone = had.size ? `${had.size - left.length} of ${count(had.size, 'seat')} handed over` : 'it had no seats'
  if (node.state === 'CORDONED') {
    return <p role="status">{left.length ? `The drain is over: ${gone}. It keeps and serves the rest.` : `Drained: ${gone}. It takes none until you uncordon it.`}</p>
  }
  const first = left.toSorted((a, b) => began(a) - began(b))[0]
  return (
    <p role="status">
      {gone}
      {first && <>, waiting for <a class="link" href={link('seat', { handle: first.handle })}>{first.handle}</a><TurnInProgress handle={first.handle} />{first.handoff && `, ${span(now - began(first))}`}</>}
    </p>
  )
}

const began = (s: Seat) => (s.handoff ? Date.parse(s.handoff.startedAt) : Infinity)

const working = gql`query($handle: ID!) { seat(handle: $handle) { working } }`

/** TurnInProgress polls, because no event tells that a turn began or ended. */
function TurnInProgress({ handle }: { handle: string }): string | null {
  const { got, why } = useAnswer<{ seat: { working: boolean | null } | null }>(working, { handle }, 2000)
  return !why && got?.seat?.working ? ': turn in progress' : null
}

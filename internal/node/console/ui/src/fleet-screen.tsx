import { computed } from '@preact/signals'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { AlarmItems, useAlarms } from './alarms'
import { Column, healthOf, mostCells, stateOf } from './column'
import { Drain, NodeActs } from './drain'
import { asOf, blind, complete, nodeOf, nodes, revision, type Seat, seats } from './fleet'
import { FleetThen } from './fleet-then'
import { failing, integrations, limits, mailSearch, parked, questions, turnSearch, unasked } from './needs'
import { link, place } from './place'
import { Queued, Slots, useSandboxes } from './sandboxes'
import { When } from './when'
import { clip, clock, count, span } from './words'

export function FleetScreen({ now }: { now: number }) {
  const when = place.value.query.get('when')
  return when ? <FleetThen when={when} /> : <FleetNow now={now} />
}

const byNode = computed(() => Map.groupBy([...seats.value.values()].filter((s) => s.owner || s.state !== 'REMOVED'), (s) => nodeOf(s.owner) ?? ''))

function FleetNow({ now }: { now: number }) {
  const held = byNode.value
  const present = new Set(nodes.value.map((n) => n.id))
  const away = [...held.keys()].filter((id) => id && !present.has(id)).sort()
  const dark = held.get('') ?? []
  const board = useMoves()
  const sandboxes = useSandboxes()
  const room = Math.max(1, Math.floor(mostCells / (nodes.value.length + away.length + Math.min(1, dark.length))))
  return (
    <>
      <div class="above">
        <Needs now={now} />
        <When />
      </div>
      {sandboxes && <Queued jobs={sandboxes.queued} />}
      <div class="board" ref={board}>
        {dark.length > 0 && <Column id="" title="No node" state="nothing runs these" held={dark} room={room} />}
        {nodes.value.map((n) => (
          <Column key={n.id} id={n.id} title={n.id} state={stateOf(n, now)} ill={n.state !== 'READY' || !!n.silence} health={healthOf(n)} live held={held.get(n.id) ?? []} all={complete.value ? undefined : n.seatsHeld ?? undefined} room={room}>
            <NodeActs node={n} />
            <Drain node={n} now={now} />
            <Slots host={sandboxes?.hosts.find((h) => h.node === n.id)} />
          </Column>
        ))}
        {away.map((id) => <Column key={id} id={id} title={id} state="gone" ill health="down" held={held.get(id)!} room={room} />)}
      </div>
    </>
  )
}

/** useMoves lets cells glide from where they were to where they are. */
function useMoves() {
  const board = useRef<HTMLDivElement>(null)
  const before = useRef(new Map<string, { column: Element; x: number; y: number }>())
  useLayoutEffect(() => {
    const still = matchMedia('(prefers-reduced-motion: reduce)').matches
    const now: typeof before.current = new Map()
    for (const cell of board.current!.querySelectorAll<HTMLElement>('[data-seat]')) {
      const { x, y } = cell.getBoundingClientRect()
      const at = { column: cell.closest('section')!, x: x + scrollX, y: y + scrollY }
      const was = before.current.get(cell.dataset.seat!)
      now.set(cell.dataset.seat!, at)
      if (!was || was.column === at.column || still) continue
      cell.animate([{ transform: `translate(${was.x - at.x}px, ${was.y - at.y}px)`, zIndex: 1 }, { transform: 'none', zIndex: 1 }], { duration: 600, easing: 'cubic-bezier(.3,.8,.3,1)' })
    }
    before.current = now
  }, [seats.value, nodes.value])
  return board
}

/** Needs lists what a person has to look at, or says that there is nothing. */
export function Needs({ now }: { now: number }) {
  const needs = [...ofSight(), ...ofNodes(now), ...ofSeats.value, ...ofLimits(), ...ofIntegrations(), ...ofMail(now)]
  const { alarms, known } = useAlarms()
  if (needs.length + alarms.length > 0) {
    return (
      <section class="needs" aria-label="Needs a person">
        <ul><AlarmItems alarms={alarms} />{needs.slice(0, 12).map(([who, what, where]) => <li><a class="link" href={where}>{who}</a> {what}</li>)}</ul>
        {needs.length > 12 && <p>and {needs.length - 12} more</p>}
      </section>
    )
  }
  if (!complete.value) return <p class="calm">Loading seats, {seats.value.size.toLocaleString('en')} so far</p>
  const having = (state: Seat['state']) => [...seats.value.values()].filter((s) => s.state === state).length
  const [running, dark] = [having('HELD'), having('UNKNOWN')]
  if (dark) return <p class="calm">What becomes of {count(dark, 'seat')} is not known yet: {asOf.value!.answeredBy} cannot tell which nodes live.</p>
  const sought = Object.entries({ 'turns that fail': turnSearch.value, 'mail that was set aside': mailSearch.value }).filter(([, s]) => !s.ended || s.why).map(([what]) => what)
  if (!known && !sought.length) sought.push('services that fail')
  const calm = unasked.value ? `No alarm is known, but the old mail of ${count(unasked.value, 'seat')} was not searched for questions.` : 'No alarms.'
  return <p class="calm">{sought.length ? `Still looking for ${sought.join(' and ')}.` : calm} {count(running, 'seat')} {running === 1 ? 'runs' : 'run'} on {count(nodes.value.length, 'node')}.</p>
}

type Need = [who: string, what: string, where: string]

const ofSight = (): Need[] => blind.value ? [[asOf.value!.answeredBy, 'cannot see the log, so more may need you than this list says. Check that most of the nodes that keep the log run.', link('timeline')]] : []

function ofNodes(now: number): Need[] {
  return nodes.value.flatMap((n): Need[] => {
    const where = link('timeline', { find: n.id })
    if (n.state === 'LAPSED') return [[n.id, `is dead or cut off from the log. ${byNode.value.has(n.id) ? 'Other nodes are taking its seats.' : 'Its seats run elsewhere; start it again when you can.'}`, where]]
    if (n.silence) return [[n.id, `has been silent for ${span(now - Date.parse(n.silence.since))}. ${n.seatsHeld === 0 ? 'It holds no seat.' : `Unless it answers, its seats move in ${span(Date.parse(n.silence.seatsMoveAt) - now)}.`}`, where]]
    if (n.state === 'WITHDRAWN') return [[n.id, 'cannot run seats and has given them back. Its log says why.', where]]
    if (n.companyRevision !== null && revision.value !== null && n.companyRevision < revision.value) return [[n.id, `is at revision ${n.companyRevision} of the company; ${revision.value} is in force.`, where]]
    return []
  })
}

function problemOf(s: Seat): string | null {
  if (s.startError !== null) return `could not be started: ${clip(s.startError, 600)}.`
  if (s.state === 'UNPLACEABLE') return 'has no node that may run it. Start one that fits its placement, or change the placement.'
  if (s.unprovenSeconds !== null) return `cannot be torn down, for ${span(1000 * s.unprovenSeconds)} now${s.unprovenWhy ? ': ' + s.unprovenWhy : '.'}`
  return null
}

const ofSeats = computed(() => [...seats.value.values()].filter(problemOf).map((s): Need => [s.handle, problemOf(s)!, link('seat', { handle: s.handle })]))

function ofLimits(): Need[] {
  return limits.value.map(({ seats: [handle], why }): Need => [handle ?? 'The company', `reached a limit: ${why}.`, handle ? link('seat', { handle }) : link('company', {})])
}

function ofIntegrations(): Need[] {
  return integrations.value.flatMap(({ kind, why, findings }) => [
    ...(why ? [`failed its check: ${clip(why, 600)}`] : []),
    ...findings.map((f) => `needs action${f.seat ? ` for ${f.seat}` : ''}: ${f.problem}${f.fix ? `; ${f.fix}` : ''}`),
  ].map((what): Need => [kind, what, link('company')]))
}

function ofMail(now: number): Need[] {
  const set = [...parked.value].map(([handle, n]): Need => [handle, `has ${count(n, 'message')} that ${n === 1 ? 'was' : 'were'} set aside.`, link('mail', { handle })])
  const failed = failing.value.map(({ handle, lastError: e }): Need => {
    const again = e.nextAttempt && Date.parse(e.nextAttempt) > now ? ` It tries again at ${clock(e.nextAttempt)}.` : ''
    return [handle, `failed a turn${e.why ? ': ' + clip(e.why, 600) : ''}.${again}`, link('seat', { handle })]
  })
  const asked = questions.value.map(({ source, to, at }): Need => [to, `has not answered ${source && seats.value.has(source) ? source : 'a question'} for ${span(now - Date.parse(at))}.`, link('seat', { handle: to })])
  return [...set, ...asked, ...failed]
}

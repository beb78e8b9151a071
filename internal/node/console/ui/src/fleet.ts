// What the page knows of the fleet, kept up to date: a snapshot first, then events.
import { computed, signal } from '@preact/signals'
import { ask, follow, gql, Late, patience, Refused, SignedOut } from './api'
import { lookForNeeds } from './needs'
import { pages } from './pages'
import type { AsOf, Caller, Event, Features, Fleet, Node, Seat as FullSeat } from './schema'

export type Seat = Pick<FullSeat, 'handle' | 'title' | 'state' | 'owner' | 'since' | 'paused' | 'startError' | 'unprovenSeconds' | 'unprovenWhy'> & {
  handoff: { to: string | null; startedAt: string } | null
}

export const asOf = signal<AsOf | null>(null)
export const caller = signal<Caller | null>(null)
/** What the company uses; null if that is not known. */
export const features = signal<Features | null>(null)
/** onlyRuns reports whether a seat's turns do nothing but start a sandbox job and pass on its result. */
export const onlyRuns = (handle: string): boolean => !!features.value?.sandboxRunners.includes(handle)
/** Whether the caller may see only a part of the company, and so not the fleet. */
export const narrow = computed(() => !!caller.value && (!!caller.value.seats || ['SEND', 'DECIDE'].includes(caller.value.role)))
export const nodes = signal<Node[]>([])
export const seats = signal<ReadonlyMap<string, Seat>>(new Map())
/** Whether seats has all of them; the first pages of a large fleet are shown before. */
export const complete = signal(false)
export const revision = signal<number | null>(null)
/** Since when the page cannot see the fleet; null while it can. */
export const lost = signal<number | null>(null)
/** Whether the node answers though it cannot see the log itself. */
export const blind = signal(false)
/** Why the node has refused the page's last look, as under a name that it does not know; else ''. */
export const refusal = signal('')
export const signedIn = signal(true)
/** Where an exported history ends that `tenure replay` shows; null for a fleet. The replay is not a node of the fleet. */
export const ended = computed(() => {
  const { answeredBy, asOf: at } = asOf.value ?? {}
  return answeredBy === 'replay' && at && !nodes.value.some((n) => n.id === answeredBy) ? Date.parse(at) : null
})
/** shown is the newest moment that the page knows of. */
export const shown = (now = Date.now()) => ended.value ?? lost.value ?? now

const seatFields = `handle title state owner since paused startError unprovenSeconds unprovenWhy handoff { to startedAt }`
const inUse = `features { estate sandboxes sandboxRunners repositories servers approvals escalations webChat }`

const looking = gql`query {
  asOf { answeredBy position cursor copy lag asOf }
  caller { name role seats }
  ${inUse}
  fleet { nodes { id state silence { since seatsMoveAt } since seatsHeld seatsWithdrawn companyRevision roles } }
  company { revision }
}`
type Looked = { asOf: AsOf; caller: Caller; features?: Features | null; fleet: Pick<Fleet, 'nodes'> | null; company: { revision: number } | null }

const lookingNarrowly = gql`query { asOf { answeredBy position cursor copy lag asOf } caller { name role seats } ${inUse} }`

const listing = gql`query($first: Int, $after: String) {
  seats(first: $first, after: $after) { edges { node { ${seatFields} } } pageInfo { hasNextPage endCursor } }
}`
const events = gql`subscription($after: String) { events(after: $after) { node { position type handle at } } }`

export type Told = Pick<Event, 'position' | 'type' | 'handle' | 'at'>
const listeners = new Set<(handles: string[]) => void>()

/** onChange calls fn with the seats that events were about; it returns how to stop that. */
export function onChange(fn: (handles: string[]) => void): () => void {
  listeners.add(fn)
  return () => void listeners.delete(fn)
}

export const nodeOf = (owner: string | null) => owner?.replace(/:[^:]*$/, '') ?? null

/** turned resolves when a hidden page is looked at again, or when one that is looked at is hidden. */
export const turned = (stop?: AbortSignal) => new Promise((done) => document.addEventListener('visibilitychange', done, { once: true, signal: stop }))

let heard = Date.now() // when the page last knew how the fleet was

/** hear notes that a node has told how the fleet is, as far as it can see that. */
function hear() {
  blind.value = !ended.value && asOf.value!.copy === 'UNKNOWN'
  if (blind.value) {
    lost.value ??= heard
    return
  }
  heard = Date.now()
  lost.value = null
}

const lasting = 10_000 // milliseconds after which a connection counts as good

/** run keeps the signals up to date until the session ends. A hidden page asks for nothing. */
export async function run() {
  for (let wait = 500; ; wait = Math.min(2 * wait, 5000)) {
    if (document.hidden) {
      await turned()
      if (complete.value) lost.value = heard
    }
    const stop = new AbortController()
    let began = Infinity
    try {
      const cursor = (await patiently(look, stop.signal)).asOf.cursor
      if (narrow.value) { // its lists ask again by themselves
        hear()
        await pause(5000)
        continue
      }
      void lookForNeeds(stop.signal, !!ended.value)
      await list()
      hear()
      began = Date.now()
      for (const fn of listeners) fn([...seats.value.keys()])
      if (document.hidden) continue // it was hidden before turned would have told
      await Promise.race([watch(cursor, stop.signal), lookAgain(stop.signal), turned(stop.signal)])
      if (document.hidden) continue
    } catch (e) {
      if (e instanceof SignedOut) {
        signedIn.value = false
        return
      }
      refusal.value = e instanceof Refused ? e.message : ''
    } finally {
      stop.abort()
    }
    lost.value ??= heard
    blind.value = false
    if (Date.now() - began > lasting) wait = 500 // else all seats would be listed again and again
    await pause(wait)
  }
}

/**
 * patiently runs fn again after a while if the node is too busy to answer. Starting over would cost the
 * node more: it would have to list all seats, and to find the page's place in the log.
 */
async function patiently<T>(fn: () => Promise<T>, stop: AbortSignal): Promise<T> {
  for (;;) {
    try {
      return await fn()
    } catch (e) {
      if (!(e instanceof Late) || stop.aborted) throw e
      lost.value ??= heard
      await pause(patience)
      stop.throwIfAborted()
    }
  }
}

export const pause = (ms: number) => new Promise((done) => setTimeout(done, ms))

async function look(): Promise<Looked> {
  const got = await ask<Looked>(narrow.value ? lookingNarrowly : looking).catch((e) => {
    if (e instanceof Refused) return ask<Looked>(lookingNarrowly)
    throw e
  })
  caller.value = got.caller
  if (got.features && JSON.stringify(got.features) !== JSON.stringify(features.value)) features.value = got.features
  if (narrow.value) {
    asOf.value = got.asOf
    return got
  }
  if (!got.fleet) throw new Error('the node cannot see the fleet')
  asOf.value = got.asOf
  nodes.value = got.fleet.nodes
  revision.value = got.company?.revision ?? null
  return got
}

let listed: number | null = null // revision of the company that seats has

async function list() {
  listed = revision.value
  const found = new Map<string, Seat>()
  for await (const page of pages<Seat>(listing)) {
    for (const seat of page) found.set(seat.handle, seat)
    if (!complete.value) seats.value = new Map(found)
  }
  seats.value = found
  complete.value = true
}

const mostOdd = 200 // seats that are read again though nothing tells that they changed

/** lookAtNodes reads the nodes again, and the seats that depend on what has changed there. */
async function lookAtNodes() {
  const condition = (n: Node) => `${n.state} ${!!n.silence}` // a silent node has lost its quick seats
  const before = new Map(nodes.value.map((n) => [n.id, condition(n)]))
  await look()
  if (revision.value !== listed) await list()
  const changed = nodes.value.filter((n) => before.get(n.id) !== condition(n)).map((n) => n.id)
  const odd = [...seats.value.values()].filter((s) => s.state !== 'HELD' || changed.includes(nodeOf(s.owner)!)).map((s) => s.handle)
  await read(changed.length ? odd : odd.slice(0, mostOdd))
}

/** lookAgain asks for what no event tells: whether nodes are silent. */
async function lookAgain(stop: AbortSignal) {
  while (!stop.aborted) {
    await patiently(lookAtNodes, stop)
    if (stop.aborted) return
    hear()
    await pause(2000)
  }
}

/** watch reads again what events are about, many events at once. */
async function watch(after: string, stop: AbortSignal) {
  const touched = new Set<string>()
  let reading = Promise.resolve()
  const failed = Promise.withResolvers<never>()
  const hear = async () => {
    for await (const { events: e } of follow<{ events: { node: Told } }>(events, { after }, stop)) {
      const scheduled = touched.size > 0
      touched.add(e.node.handle ?? '') // without a seat it is about a node, or the company
      if (scheduled) continue
      reading = reading.then(() => pause(100)).then(async () => {
        const others = touched.delete('')
        const handles = [...touched]
        touched.clear()
        if (others) await patiently(lookAtNodes, stop)
        await patiently(() => read(handles), stop)
        for (const fn of listeners) fn(handles)
      })
      reading.catch(failed.reject)
    }
    throw new Error('the subscription ended')
  }
  await Promise.race([hear(), failed.promise])
}

const atOnce = 100 // seats of one request; the node refuses much longer ones

/** read reads some seats again. */
async function read(handles: string[]) {
  for (let i = 0; i < handles.length; i += atOnce) {
    const some = handles.slice(i, i + atOnce)
    const got = await ask<Record<string, Seat | null>>(`{ ${some.map((h, n) => `s${n}: seat(handle: "${h}") { ${seatFields} }`).join(' ')} }`)
    const now = new Map(seats.value)
    for (const seat of Object.values(got)) if (seat) now.set(seat.handle, seat)
    seats.value = now
  }
}

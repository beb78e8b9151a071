// Tenures of the seats that are on screen.
import { computed, signal } from '@preact/signals'
import { pauseAfter } from './answer'
import { ask, patience } from './api'
import { nodes, onChange } from './fleet'
import type { PageInfo, Restore, Tenure } from './schema'

export type Lane = { tenures: Tenure[]; older: string | null } // the newest claim first

export const lanes = signal<ReadonlyMap<string, Lane>>(new Map())

const pageSize = 20
const most = 400 // of a lane; more than one can see
const atOnce = 50 // lanes of one request
const fields = `edges { node { handle epoch owner nodeId claimedAt claimedPosition endedAt endedPosition end reason lapse { heldUntil lapsedBy } restore { backupAt restoredAt } } } pageInfo { hasNextPage endCursor }`

/** Since when the lanes on screen are wanted. */
let wanted: ReadonlyMap<string, number> = new Map()

/** The seats that events were about since their newest tenures were asked for. */
const changed = new Set<string>()

/** Why lanes on screen cannot be read now. */
export const unseen = signal<string | null>(null)

// Lanes outlive the screen, so events are heard while it is closed, too. What is not on screen is read once it is.
function outdate(handles: string[]) {
  for (const h of handles) changed.add(h)
  lanes.value = new Map([...lanes.value].filter(([h]) => wanted.has(h) || !changed.has(h)))
  void read()
}
onChange(outdate)

let reading = false
let wake = () => {}

// No event says that a node has fallen silent, has lapsed, or is back.
let conditions = new Map<string, string>()
nodes.subscribe((all) => {
  const before = conditions
  conditions = new Map(all.map((n) => [n.id, `${n.state} ${!!n.silence}`]))
  const stale = [...lanes.peek()].filter(([, { tenures: [t] }]) => t && !t.end && before.get(t.nodeId) !== conditions.get(t.nodeId))
  if (stale.length) outdate(stale.map(([handle]) => handle))
})

/** show reads lanes until each reaches back to its time, and keeps them up to date until it is called again. */
export function show(lanesFrom: ReadonlyMap<string, number>) {
  wanted = lanesFrom
  wake()
  void read()
}

const short = (lane: Lane | undefined, from: number) => !reaches(lane, from) && (lane?.tenures.length ?? 0) < most
const due = () => [...wanted].filter(([h, from]) => changed.has(h) || short(lanes.value.get(h), from)).map(([h]) => h)

/**
 * read asks for many lanes at once and waits for the answer, so that it does not read lanes which have left the
 * screen meanwhile, and no answer comes after a newer one. It goes on after ever longer pauses when it fails.
 */
async function read() {
  if (reading) return
  reading = true
  for (let wait = 1000, handles; (handles = due()).length; ) {
    try {
      await load(handles.slice(0, atOnce))
      wait = 1000
    } catch (e) {
      unseen.value = (e as Error).message
      wait = pauseAfter(e, wait, 2000)
      await new Promise<void>((done) => { wake = done; setTimeout(done, wait) })
    }
  }
  unseen.value = null
  reading = false
}

type Page = { edges: { node: Tenure }[]; pageInfo: PageInfo }

/** load reads the newest page of lanes that have changed or were never read, and the next older page of others. */
async function load(handles: string[]) {
  const after = handles.map((h) => (changed.delete(h) ? null : lanes.value.get(h)?.older ?? null))
  const one = (h: string, n: number) => `s${n}: seat(handle: "${h}") { tenures(first: ${pageSize}, after: ${JSON.stringify(after[n])}) { ${fields} } }`
  let got: Record<string, { tenures: Page } | null> = {}
  try {
    got = await ask(`{ ${handles.map(one).join(' ')} }`, undefined, undefined, patience, true) // an unreadable lapse must not look like no lapse
  } finally {
    const now = new Map(lanes.value)
    handles.forEach((h, n) => {
      if (!(`s${n}` in got)) changed.add(h)
      else if (after[n] === null) now.set(h, renewed(now.get(h), got[`s${n}`]?.tenures))
      else if (now.has(h)) now.set(h, extended(now.get(h)!, got[`s${n}`]?.tenures))
    })
    lanes.value = now
  }
  if (Object.keys(got).length < handles.length) throw new Error('the node cannot see all tenures now')
}

const tenuresOf = (page: Page | undefined) => page?.edges.map((e) => e.node) ?? []
const olderThan = (page: Page | undefined) => (page?.pageInfo.hasNextPage ? page.pageInfo.endCursor : null)

const extended = (was: Lane, page: Page | undefined): Lane => ({ tenures: [...was.tenures, ...tenuresOf(page)], older: olderThan(page) })

/** renewed puts the newest page on top of a lane. If they do not meet, others may lie between them, and the lane begins anew. */
function renewed(was: Lane | undefined, page: Page | undefined): Lane {
  const newest = tenuresOf(page)
  const meets = was?.tenures.findIndex((t) => t.epoch === newest.at(-1)?.epoch) ?? -1
  if (meets < 0) return { tenures: newest, older: olderThan(page) }
  return { tenures: [...newest, ...was!.tenures.slice(meets + 1)], older: was!.older }
}

/** overlaps says whether a tenure began before the one before it had ended, by the log's order. */
export function overlaps(tenures: Tenure[], i: number): boolean {
  const before = tenures[i + 1]
  return !!before && (!before.endedPosition || BigInt(before.endedPosition) > BigInt(tenures[i].claimedPosition))
}

/** reaches says whether all that a seat's holders did since that time has been read. */
export function reaches(lane: Lane | undefined, at: number): boolean {
  return !!lane && (!lane.older || Date.parse(lane.tenures.at(-1)!.claimedAt) <= at)
}

/** holderAt returns the tenure in force at that time. */
export function holderAt(lane: Lane | undefined, at: number): Tenure | undefined {
  const t = lane?.tenures.find((t) => Date.parse(t.claimedAt) <= at)
  return t && (!t.endedAt || Date.parse(t.endedAt) > at) ? t : undefined
}

/** The restores of the fleet. Each lost the time of all seats, also of those that had no tenure for it to end. */
export const fleetRestores = signal<Restore[]>([])

// A person who is limited to some seats learns of restores only from their tenures.
const restores = computed(() => {
  const all = [...fleetRestores.value, ...[...lanes.value.values()].flatMap((lane) => lane.tenures.flatMap((t) => t.restore ?? []))]
  return [...new Map(all.map((r) => [r.restoredAt, r])).values()]
})

/** lostTo returns the restore that lost that time. */
export const lostTo = (at: number): Restore | undefined => restores.value.find((r) => Date.parse(r.backupAt) < at && at < Date.parse(r.restoredAt))

/** doubtAt says why a seat's tenure, or the lack of one, does not tell who ran it at that time. */
export function doubtAt(t: Tenure | undefined, at: number): 'lapsed' | 'not known' | null {
  if (lostTo(at)) return 'not known'
  if (!t?.lapse || at <= Date.parse(t.lapse.heldUntil)) return null
  return t.lapse.lapsedBy && at >= Date.parse(t.lapse.lapsedBy) ? 'lapsed' : 'not known'
}

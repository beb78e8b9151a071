// What needs a person though no event tells of it: turns that fail, mail that was set aside, questions without an answer.
import { signal } from '@preact/signals'
import { ask, gql } from './api'
import { pages, type Page } from './pages'
import type { Fleet, Integration, LimitReached, Mailbox, Seat, WaitingMail } from './schema'
import { seconds } from './words'

export type Failing = Pick<Seat, 'handle' | 'lastError'>
export type Question = Pick<WaitingMail, 'source' | 'at'> & { to: string }
type Box = Pick<Mailbox, 'handle' | 'parked' | 'pending' | 'oldestAge'>

/** Seats whose newest turn failed, and whose mail is tried again. */
export const failing = signal<Failing[]>([])
/** Mail that was set aside, by seat, as far as mailboxes were read. */
export const parked = signal<ReadonlyMap<string, number>>(new Map())
/** Caps that are exhausted, and mail loops that were stopped. */
export const limits = signal<LimitReached[]>([])
export const integrations = signal<Integration[]>([])
export const questions = signal<Question[]>([])
/** How many seats have old mail that was not looked through for questions. */
export const unasked = signal(0)

/** Search is how far a search is: how many it has read, whether it has ever come to its end, and why it cannot go on. */
export interface Search { read: number; ended: boolean; why: string | null }
const begin: Search = { read: 0, ended: false, why: null }
export const turnSearch = signal(begin)
export const mailSearch = signal(begin)

const failures = gql`query($first: Int, $after: String) {
  seats(filter: {failing: true}, first: $first, after: $after) { edges { node { handle lastError { state why at nextAttempt } } } pageInfo { hasNextPage endCursor } }
}`
const boxes = gql`query($first: Int, $after: String) {
  mailboxes(first: $first, after: $after) { edges { node { handle parked pending oldestAge } } pageInfo { hasNextPage endCursor } }
}`
const reached = gql`query { fleet { limitsReached { seats why } } integrations { kind why findings { seat problem fix } } }`
const counting = gql`query($handle: ID!) { mailbox(handle: $handle) { parked } }`
const waiting = gql`query($handle: ID!) { waitingMail(handle: $handle, first: 50) { edges { node { type source at state } } } }`

/** lookForNeeds searches until stop says so. Each search goes on alone, so that a slow one holds up no other. */
export const lookForNeeds = (stop: AbortSignal, isReplay: boolean) => Promise.all([
  search(turnSearch, lookForFailures, stop),
  search(mailSearch, () => lookForMail(stop, isReplay), stop),
])

/** search runs fn repeatedly, for about a fiftieth of the time; more often while it fails, or shows an alarm that may be over. */
async function search(how: typeof turnSearch, fn: (stop: AbortSignal) => Promise<void>, stop: AbortSignal) {
  let before = 0
  while (!stop.aborted) {
    const began = Date.now()
    const why = await fn(stop).then(() => null, (e: Error) => e.message)
    if (stop.aborted) return
    how.value = { ...how.value, ended: how.value.ended || !why, why }
    const took = Date.now() - began
    const alarmed = (how === turnSearch ? failing.value.length + limits.value.length : questions.value.length) > 0
    const slow = Math.min(took, before) // one slow search, as while the page loads, must not delay the next
    before = took
    await new Promise((done) => setTimeout(done, Math.max(4000, 2 * took, why ? 0 : (alarmed ? 10 : 50) * slow)))
  }
}

async function lookForFailures(stop: AbortSignal) {
  const found: Failing[] = []
  for await (const page of pages<Failing>(failures, stop)) found.push(...page)
  const having = (...states: string[]) => found.filter((s) => states.includes(s.lastError.state))
  failing.value = having('WAITING', 'RUNNING')
  const got = await ask<{ fleet: Pick<Fleet, 'limitsReached'>; integrations?: Integration[] | null }>(reached, {}, stop)
  limits.value = got.fleet.limitsReached ?? limits.value
  integrations.value = got.integrations ?? integrations.value
  if (having('UNKNOWN').length) throw new Error('the log does not say now which turns fail')
}

async function lookForMail(stop: AbortSignal, isReplay: boolean) {
  const found = new Map<string, number>()
  const waits: Box[] = []
  let read = 0
  let counted = true
  for await (const page of pages<Box>(boxes, stop)) {
    for (const box of page) {
      if (box.parked === null) throw new Error('the node cannot see now which mail was set aside')
      counted &&= box.pending !== null
      if (box.parked) found.set(box.handle, box.parked)
      if (box.oldestAge) waits.push(box)
    }
    read += page.length
    if (mailSearch.value.ended) continue // what it found before is still shown, and better than a part
    parked.value = new Map(found)
    mailSearch.value = { ...mailSearch.value, read }
  }
  parked.value = found
  if (!counted && !isReplay) throw new Error('the log does not say now which mail waits')
  await lookForQuestions(waits, stop)
}

const patience = 60 // seconds that a question may wait before it needs a person
const mostAsked = 20 // seats whose mail is looked through for questions, those with the oldest mail

async function lookForQuestions(boxes: Box[], stop: AbortSignal) {
  const found: Question[] = []
  boxes.sort((a, b) => seconds(b.oldestAge) - seconds(a.oldestAge))
  for (const { handle } of boxes.slice(0, mostAsked)) {
    const { waitingMail } = await ask<{ waitingMail: Page<WaitingMail> | null }>(waiting, { handle }, stop)
    for (const { node: m } of waitingMail?.edges ?? []) {
      if (m.type === 'a2a_request' && m.state !== 'RUNNING' && Date.now() - Date.parse(m.at) >= 1000 * patience) found.push({ source: m.source, at: m.at, to: handle })
    }
  }
  questions.value = found
  unasked.value = boxes.slice(mostAsked).filter((b) => seconds(b.oldestAge) >= patience).length
}

/** recount counts the mail of a seat that is set aside again, after a person has decided on some. */
export async function recount(handle: string) {
  const { mailbox } = await ask<{ mailbox: { parked: number | null } | null }>(counting, { handle })
  const n = mailbox?.parked ?? null
  if (n === null) return
  const now = new Map(parked.value)
  if (n) now.set(handle, n)
  else now.delete(handle)
  parked.value = now
}

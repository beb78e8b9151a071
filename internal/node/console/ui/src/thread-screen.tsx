// Everything that one message caused, across seats.
import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { param } from './filters'
import { seats } from './fleet'
import { Unseen } from './list'
import { nodesOf, type Page } from './pages'
import { link } from './place'
import type { ParkedMail, Tenure, Turn, WaitingMail } from './schema'
import { inOrder, isOpen, OpenMail, ParkedNote, questionOf, type Timed, TurnPager, TurnView, useTurns } from './turn'
import { clock, count, dollars, took } from './words'

const maxSeats = 15 // whose inboxes and tenures one request reads

const aboutSeat = (handle: string, i: number): string => `
  open${i}: waitingMail(handle: ${handle}, first: 100) { edges { node { position id chain from at state lastError { why attempt } } } pageInfo { hasNextPage } }
  parked${i}: parkedMail(handle: ${handle}, first: 50) { edges { node { position handle chain at reason } } }
  tenures${i}: tenures(handle: ${handle}, first: 50) { edges { node { handle epoch nodeId claimedAt end } } }`

interface Around {
  [open: `open${number}`]: Page<WaitingMail> | null | undefined
  [parked: `parked${number}`]: Page<ParkedMail>
  [tenures: `tenures${number}`]: Page<Tenure>
}

const startOf = (t: Turn): string => t.began ?? t.completion.at

/** continues reports whether t read a question or an answer that the thread shows as its author's words. */
function continues(t: Turn, turns: Turn[]): boolean {
  const { handle, eventIds } = t.completion
  const authors = turns.filter((other) => t.from.includes(other.completion.handle))
  if (eventIds.length > 1 || authors.length === 0) return false
  return t.type === 'a2a_request' ? authors.some((a) => questionOf(a)?.to === handle) : turns.some((other) => other.next === eventIds[0])
}

export function ThreadScreen(): JSX.Element {
  const chain = param('chain') ?? ''
  const { got, why, turns, earlier } = useTurns({ chain, first: 50 })
  const recipients = turns.flatMap((t) => t.memory?.calls.map((c) => c.to ?? '') ?? []).filter((to) => seats.value.has(to))
  const involved = [...new Set([param('handle') ?? '', ...turns.map((t) => t.completion.handle), ...recipients])].filter(Boolean)
  const handles = involved.slice(0, maxSeats)
  const around = useAnswer<Around>(`{ __typename ${handles.map((h, i) => aboutSeat(JSON.stringify(h), i)).join('')} }`, {}, 3000)
  const open = handles.flatMap((handle, i) => nodesOf(around.got?.[`open${i}`]).filter((m) => m.chain === chain && isOpen(m, handle, turns)).map((m) => <OpenMail key={`open ${m.position}`} mail={m} handle={handle} />))
  const unfinished = open.length > 0 || turns.some((t) => t.next && !turns.some((later) => later.completion.eventIds.includes(t.next!)))
  const partial = involved.length > maxSeats || (around.got && handles.some((_, i) => around.got![`open${i}`] === undefined || around.got![`open${i}`]?.pageInfo.hasNextPage))
  const items = inOrder([
    ...turns.map((t): Timed => [startOf(t), <TurnView key={t.position} turn={t} inThread quiet={continues(t, turns)} />]),
    ...handles.flatMap((_, i) => [
      ...nodesOf(around.got?.[`parked${i}`]).filter((m) => m.chain === chain).map((m): Timed => [m.at, <ParkedNote key={`parked ${m.position}`} mail={m} />]),
      ...moves(nodesOf(around.got?.[`tenures${i}`]), turns, unfinished),
    ]),
  ])
  return (
    <div class="sheet">
      <div class="toolbar"><h2>What one message led to</h2>{turns.length > 0 && <Totals turns={turns} unfinished={unfinished} paged={!!earlier || !!param('before')} />}</div>
      <Unseen why={why ?? around.why} old={!!got} />
      {!got && !why && <p class="soft">Loading</p>}
      <TurnPager earlier={earlier} />
      {got && around.got && !earlier && open.length === 0 && !turns.some((t) => t.root) && (
        <p class="calm">{items.length ? 'The first turn has expired, or did not complete.' : 'This message has expired, or never existed.'} Turns are kept for seven days.</p>
      )}
      <ol class="turns thread" aria-label="What it led to">{items}{open}</ol>
      {partial && <p class="warn">Not every inbox could be searched, so more messages may be waiting.</p>}
    </div>
  )
}

const endings = { RELEASED: '', LAPSED: ' after its node stopped answering', FENCED: ' after a person took it from its node' }

/** moves lists a seat's changes of holder from its first attempt in the thread on. Tenures come newest first. */
function moves(tenures: Tenure[], turns: Turn[], unfinished: boolean): Timed[] {
  const epochs = turns.filter((t) => t.completion.handle === tenures[0]?.handle).flatMap((t) => [t.completion.epoch, ...t.retries.map((r) => r.epoch)]).map(Number)
  return tenures.flatMap((t, i): Timed[] => {
    const before = tenures[i + 1]
    if (!before || Number(t.epoch) <= Math.min(...epochs) || (!unfinished && Number(t.epoch) > Math.max(...epochs))) return []
    const what = before.nodeId === t.nodeId ? `restarted on ${t.nodeId}` : `moved from ${before.nodeId} to ${t.nodeId}`
    return [[t.claimedAt, (
      <li key={`${t.handle} ${t.epoch}`} class="turn">
        <p class="meta retry"><span>{t.handle} {what}{before.end && endings[before.end]}</span><time>{clock(t.claimedAt)}</time><a class="link" href={link('timeline', { find: t.handle })}>Timeline</a></p>
      </li>
    )]]
  })
}

function Totals({ turns, unfinished, paged }: { turns: Turn[]; unfinished: boolean; paged: boolean }): JSX.Element {
  const sum = (key: 'tokens' | 'usd'): number => turns.reduce((n, t) => n + (t[key] ?? 0), 0)
  const times = turns.flatMap((t) => [startOf(t), t.completion.at]).map(Date.parse)
  const parts = [
    count(turns.length, 'turn'), count(new Set(turns.map((t) => t.completion.handle)).size, 'seat'), took(Math.max(...times) - Math.min(...times)),
    sum('tokens') && count(sum('tokens'), 'token'), sum('usd') && `${turns.some((t) => t.retries.length || (t.tokens && t.usd === null)) ? 'at least ' : ''}${dollars(sum('usd'))}`,
  ]
  return <p class="soft">{parts.filter(Boolean).join(', ')}{paged ? ' on this page' : unfinished && ' so far'}</p>
}

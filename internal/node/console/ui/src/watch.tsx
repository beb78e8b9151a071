import { useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { nodeOf, seats } from './fleet'
import { said, Unseen } from './list'
import { link } from './place'
import type { Completion, ParkedMail, Seat, WaitingMail } from './schema'
import { clock, span } from './words'

const watching = gql`query($handle: ID!, $id: ID!) {
  completion(handle: $handle, eventId: $id) { node attempts }
  lastCompletion(handle: $handle, eventId: $id) { outcome at reply replyBytes why }
  waitingMail(handle: $handle, first: 100) { edges { node { position id at state attempts lastError { why nextAttempt } } } pageInfo { hasNextPage } }
  seat(handle: $handle) { budgetWait }
  parkedMail(handle: $handle, first: 100) { edges { node { id position reason at } } }
}`

type Seen = {
  seat?: Pick<Seat, 'budgetWait'> | null
  completion: Completion | null
  lastCompletion: Completion | null
  waitingMail: { edges: { node: WaitingMail }[]; pageInfo: { hasNextPage: boolean } } | null
  parkedMail: { edges: { node: ParkedMail }[] }
}

const endings: Record<string, string> = { failed: ', and it failed, perhaps after it had acted', stopped: ', and it was stopped' }

/** Watch follows one message until something has come of it. */
export function Watch({ handle, id, now }: { handle: string; id: string; now: number }) {
  const [over, end] = useState(false)
  const { got, why } = useAnswer<Seen>(watching, { handle, id }, over ? 0 : 500)
  const first = got?.completion
  const done = first && got?.lastCompletion // parked mail has no first turn, and may be sent again
  if (done && !over) end(true)
  const waits = got?.waitingMail?.edges.find((e) => e.node.id === id)?.node
  const aside = got?.parkedMail.edges.find((e) => e.node.id === id)?.node
  const read = !!first || !!aside || (!!waits && waits.state !== 'UNREAD')
  const ran = !!first || !!waits?.attempts
  const steps: [string, boolean, string][] = [
    ['Stored', !!(waits || first || aside), waits ? `at ${clock(waits.at)}` : ''],
    ['Read', read, waits?.state === 'HELD' ? 'held behind a run' : ''],
    ['Run', ran, running(handle, waits, first, now)],
    ['Agent finished', !!done, done ? `${clock(done.at)}${endings[done.outcome] ?? ''}` : first ? 'it waits for a job or a colleague' : ''],
  ]
  return (
    <section class="watch" aria-label="What comes of the message">
      <h3>Your message to <a class="link" href={link('seat', { handle })}>{handle}</a></h3>
      <Unseen why={why} old={!!got} />
      <ol aria-live="polite">{steps.map(([name, reached, more]) => <li class={reached ? 'reached' : ''}><b>{name}</b><span class="unseen">{reached ? '' : ' not yet'}</span> {more}</li>)}</ol>
      {waits?.lastError.why && <p class="warn">A turn failed: {waits.lastError.why}{waits.lastError.nextAttempt && `. The next attempt is at ${clock(waits.lastError.nextAttempt)}.`}</p>}
      {waits && waits.state !== 'RUNNING' && got?.seat?.budgetWait && <p class="warn">It waits: {got.seat.budgetWait}.</p>}
      {aside && !first && <p class="warn">It was set aside: {aside.reason}. <a class="link" href={link('mail', { handle })}>Decide what becomes of it</a></p>}
      {done && <pre aria-label="Answer">{done.why ?? (said(done.reply) || (done.replyBytes ? 'The answer is too long to be shown here.' : 'It gave no answer.'))}</pre>}
      {got && !waits && !first && !aside && <p class="soft">{got.waitingMail?.pageInfo.hasNextPage ? 'More than 100 others wait before it.' : 'What has become of it is not known yet.'}</p>}
    </section>
  )
}

function running(handle: string, waits: WaitingMail | undefined, done: Completion | null | undefined, now: number): string {
  if (done) return `on ${done.node ?? 'a node that is not known'}${(done.attempts ?? 1) > 1 ? `, in ${done.attempts} turns` : ''}`
  const seat = seats.value.get(handle)
  if (waits?.state === 'RUNNING') return `on ${nodeOf(seat?.owner ?? null) ?? 'its node'}, turn ${waits.attempts}`
  if (!waits) return ''
  const waited = `it waits for ${span(now - Date.parse(waits.at))}`
  if (seat?.paused) return `${waited}: ${handle} is paused`
  return seat && !seat.owner ? `${waited}: no node holds ${handle}` : ''
}

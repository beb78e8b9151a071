// One conversation, live.
import type { ComponentChildren, JSX, RefObject } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Button } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, SeatLink } from './badge'
import { Avatar, channels, isSender, nameOf, states, titleOf } from './customer'
import type { Erasable } from './erase'
import { param } from './filters'
import { ended } from './fleet'
import { JobById } from './job'
import { More, Unseen } from './list'
import { nodesOf } from './pages'
import { link } from './place'
import { LiveReply } from './preview'
import { may } from './rights'
import type { ConversationStatus, Message, Seat, Turn } from './schema'
import { Steps } from './steps'
import { distinct, inOrder, jobOf, MessageView, progressOf, type Timed, TurnPager, TurnView } from './turn'
import { count } from './words'

const message = `id type from fromName at data attachments { name type bytes leftOut path }`
const status = gql`query($handle: ID!, $conversation: String, $eventId: ID) {
  conversation(handle: $handle, conversation: $conversation, eventId: $eventId) {
    handle conversation eventId customer customerName channel state lastTurn job openKnown unanswered { ${message} state why parked }
  }
}`
const history = gql`query($handle: ID!, $conversation: String, $eventId: ID, $after: String, $remembered: Boolean!) {
  conversation(handle: $handle, conversation: $conversation, eventId: $eventId) {
    turns(first: 20, after: $after) {
      edges { node {
        position chains type from began tokens usd next retries { epoch end count why at } messages { ${message} }
        completion { handle eventIds node epoch at outcome attempts reply replyBytes why }
        memory @include(if: $remembered) { expired mail tools calls { position tool to outcome began ended } }
      } }
      pageInfo { hasNextPage endCursor }
    }
  }
}`
const budget = gql`query($handle: ID!) { seat(handle: $handle) { budgetWait } }`

export interface Which { handle: string; conversation: string | null; eventId: string | null }
type Answered = { conversation: ConversationStatus | null }
interface Shown { c: ConversationStatus | null; turns: Turn[]; earlier: string | null }

/**
 * useConversation polls a conversation's status, which is cheap, and reads its turns again only when there is a new one.
 * It shows the two together, so that a message does not vanish between them.
 */
function useConversation(which: Which): { shown: Shown | null; why: string | null } {
  const [remembered, remember] = useState(false) // a turn has no record, so its mail comes from the seat's memory
  const now = useAnswer<Answered>(status, which, ended.value ? 0 : 1000)
  const c = now.got?.conversation
  const past = useAnswer<Answered>(history, { ...which, after: param('before'), remembered, lastTurn: c?.lastTurn }, remembered ? 3000 : 0)
  const shown = useRef<Shown | null>(null)
  const page = past.got?.conversation?.turns
  const turns = distinct(nodesOf(page).toReversed())
  if (!remembered && turns.some((t) => !t.messages && t.type !== 'job_finished')) remember(true)
  if (c !== undefined && (past.got || !c?.lastTurn || (past.why && !shown.current))) {
    shown.current = { c, turns, earlier: page?.pageInfo.hasNextPage ? page.pageInfo.endCursor : null }
  }
  return { shown: shown.current, why: now.why ?? past.why }
}

interface Props { which: Which; back: string; erase: (of: Erasable) => void }

export function Conversation({ which, back, erase }: Props): JSX.Element {
  const { shown, why } = useConversation(which)
  const c = shown?.c
  return (
    <section class="conversation" aria-label="Conversation">
      <header>
        <a class="back" href={back} aria-label="Back to the list">‹</a>
        {c && <Heading c={c} erase={erase} />}
      </header>
      <Unseen why={why} old={!!shown} />
      {c ? <Log c={c} turns={shown.turns} earlier={shown.earlier} />
        : <p class="nothing">{shown ? 'Nothing is kept of this conversation: it has expired, was erased, or never existed.' : !why && 'Loading'}</p>}
    </section>
  )
}

function Heading({ c, erase }: { c: ConversationStatus; erase: Props['erase'] }): JSX.Element {
  const { handle, conversation, customer } = c
  const name = titleOf(c)
  const sender = isSender(customer) ? customer : null
  const address = nameOf(sender ?? conversation)
  const runs = conversation && c.unanswered.some((m) => m.state === 'WORKING')
  return (
    <>
      <Avatar name={name} />
      <div class="whose">
        <div><h2 class="ellipsis"><bdi>{name}</bdi></h2><Badge status={states[c.state]} /></div>
        <p class="meta"><span>{channels[c.channel] ?? c.channel} with <SeatLink handle={handle} /></span>{address !== name && <bdi class="ellipsis">{address}</bdi>}</p>
      </div>
      <div class="acts">
        {runs && <Button act={{ name: 'Stop', on: `the turn for ${name}`, mutation: 'stopConversation', args: { handle, conversation } }} />}
        {may('ADMIN') && (sender || conversation) && <button onClick={() => erase({ name, sender, conversation })}>Erase</button>}
      </div>
    </>
  )
}

/** useSteady keeps what was just opened where it is. The log otherwise holds on to its end, and would push it up. */
function useSteady(): RefObject<HTMLDivElement | null> {
  const log = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const scroller = log.current!
    let opened: { summary: Element; top: number; until: number } | undefined
    scroller.addEventListener('click', (e) => {
      const summary = (e.target as Element).closest('summary')
      opened = summary ? { summary, top: summary.getBoundingClientRect().top, until: Date.now() + 2000 } : undefined // its content may have to load
    })
    const resized = new ResizeObserver(() => {
      if (opened?.summary.isConnected && Date.now() < opened.until) scroller.scrollTop += opened.summary.getBoundingClientRect().top - opened.top
    })
    resized.observe(scroller.firstElementChild!)
    return () => resized.disconnect()
  }, [])
  return log
}

const maxUnanswered = 50 // that are shown

function Log({ c, turns, earlier }: { c: ConversationStatus } & Omit<Shown, 'c'>): JSX.Element {
  const { handle, job } = c
  const log = useSteady()
  const withCustomer = isSender(c.customer) || turns.some((t) => t.from.some(isSender))
  const latest = !param('before')
  const open = latest ? c.unanswered.filter((m) => !turns.some((t) => t.completion.eventIds.includes(m.id))) : []
  const running = open.filter((m) => m.state === 'WORKING')
  const waiting = open.filter((m) => !m.parked && m.state !== 'WORKING')
  const item = (m: Message): JSX.Element => <Unanswered key={`${m.id} ${m.parked}`} message={m} handle={handle} withCustomer={withCustomer} />
  return (
    <div ref={log} class="scroller" role="log" aria-label="Messages" tabIndex={0}>
      <div>
        <Ids c={c} />
        <TurnPager earlier={earlier} />
        <ol class="turns">
          {inOrder([
            ...turns.map((t): Timed => [t.completion.at, <TurnView key={t.position} turn={t} withCustomer={withCustomer} />]),
            ...open.filter((m) => m.parked).map((m): Timed => [m.at, item(m)]),
          ])}
          {latest && job && !turns.some((t) => jobOf(t) === job) && <li class="turn"><div class="message"><JobById id={job} /></div></li>}
          {running.map(item)}
          {running.length > 0 && <li key={`live ${running[0].id}`} class="turn"><LiveReply handle={handle} eventId={running[0].id} /></li>}
          {waiting.slice(0, maxUnanswered).map(item)}
        </ol>
        {waiting.length > maxUnanswered && <p class="soft">{count(waiting.length - maxUnanswered, 'more message')} queued.</p>}
        {latest && c.state === 'QUEUED' && !ended.value && <BudgetWait handle={handle} />}
        {!c.openKnown && !ended.value && <p class="warn">More may wait in <a class="link" href={link('seat', { handle, part: 'mail' })}>the seat’s inbox</a>, which is too long to search.</p>}
      </div>
    </div>
  )
}

/** Ids has what commands and the API call this conversation. */
function Ids({ c }: { c: ConversationStatus }): JSX.Element {
  const ids = Object.entries({ Seat: c.handle, Customer: c.customer, Conversation: c.conversation, Message: c.eventId }).filter(([, id]) => id)
  return <More title="Technical details">{() => <dl class="fields">{ids.map(([name, id]) => <div><dt>{name}</dt><dd class="verbatim"><code>{id}</code></dd></div>)}</dl>}</More>
}

function BudgetWait({ handle }: { handle: string }): ComponentChildren {
  const why = useAnswer<{ seat: Pick<Seat, 'budgetWait'> | null }>(budget, { handle }, 3000).got?.seat?.budgetWait
  return why && <p class="warn">It waits: {why}.</p>
}

function Unanswered({ message: m, handle, withCustomer }: { message: Message; handle: string; withCustomer: boolean }): ComponentChildren {
  const progress = m.parked ? undefined : progressOf(m.state === 'WORKING' ? 'RUNNING' : m.state === 'FAILED' ? 'FAILED' : 'READ', handle)
  return (
    <li class="turn">
      <MessageView message={m} status={progress?.[0] === 'good' ? undefined : progress} withCustomer={withCustomer} />
      {m.why && m.state === 'FAILED' && (
        <div class="message">
          <p class="meta">
            <SeatLink handle={handle} /><Badge status={['bad', m.parked ? 'set aside' : 'failed']} />
            {m.parked && <Button quiet act={{ name: 'Replay', on: 'this message', mutation: 'replayParked', args: { handle, positions: [m.parked] } }} />}
          </p>
          <p class="verbatim">{m.why}</p>
          <More title="Steps">{() => <Steps handle={handle} eventId={m.id} live={!m.parked} />}</More>
        </div>
      )}
    </li>
  )
}

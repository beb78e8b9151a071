// One conversation, live.
import type { ComponentChildren, JSX, RefObject } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Button } from './act'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge, SeatLink } from './badge'
import { Block } from './block'
import { FailedCalls, type Which } from './calls'
import { Avatar, channels, customerOf, isSender, nameOf, stateOf, titleOf } from './customer'
import type { Erasable } from './erase'
import { Spoken } from './exchange'
import { param } from './filters'
import { FlagView, OtherFlags, ReplyFlags } from './flags'
import { ended } from './fleet'
import { JobById } from './job'
import { More, Unseen } from './list'
import { nodesOf } from './pages'
import { link } from './place'
import { LiveReply } from './preview'
import { ForgeLinks, spent, StopWarning } from './repository'
import { Request } from './request'
import { may, wholeCompany } from './rights'
import type { ConversationMessage, ConversationStatus, Message, Seat, Turn } from './schema'
import { Steps } from './steps'
import { StepIn } from './taking'
import { distinct, inOrder, jobOf, MessageView, personReplied, progressOf, questionOf, type Timed, timeOf, TurnPager, TurnView, wentToPerson } from './turn'
import { count } from './words'

const message = `id type from fromName at data attachments { name type bytes leftOut path }`
const basics = `handle conversation eventId customer customerName channel state delivery at question mayReply issueUrl issueTitle pullRequestUrl asked usage { tokens usd exact } flags { eventId kind note by at } taking { job person escalated reason waitingSince returnsAt }`
const status = gql`query($handle: ID!, $conversation: String, $eventId: ID) {
  conversation(handle: $handle, conversation: $conversation, eventId: $eventId) {
    ${basics} callFailed lastTurn job openKnown unanswered { ${message} state why parked }
  }
}`
const statusOfHers = gql`query($handle: ID!, $conversation: String, $eventId: ID) { conversation(handle: $handle, conversation: $conversation, eventId: $eventId) { ${basics} } }`
const exchange = gql`query($handle: ID!, $conversation: String, $eventId: ID) {
  conversation(handle: $handle, conversation: $conversation, eventId: $eventId) {
    messages(last: 100) { id author from fromName at text attachments { name type bytes leftOut path } delivery why waitsForPerson eventId }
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

export function Conversation(props: Props): JSX.Element {
  return may('READ') ? <Whole {...props} /> : <Hers {...props} />
}

const settlesWithin = 10_000 // milliseconds after a change of status in which a notice may follow it

/** useExchange reads the messages, which costs the node much. So it does that often only while one is being sent, or the status has just changed. */
function useExchange(which: Which, c: ConversationStatus | null | undefined): { messages?: ConversationMessage[]; why: string | null } {
  const [quiet, setQuiet] = useState(false)
  const { got, why } = useAnswer<Answered>(exchange, which, ended.value ? 0 : quiet ? 15_000 : 1500)
  const messages = got?.conversation?.messages
  const unsettled = !got || messages?.some((m) => m.delivery === 'SENDING')
  useEffect(() => {
    setQuiet(false)
    if (unsettled) return
    const timer = setTimeout(() => setQuiet(true), settlesWithin)
    return () => clearTimeout(timer)
  }, [JSON.stringify(c), unsettled])
  return { messages, why }
}

function Whole(props: Props): JSX.Element {
  const { shown, why } = useConversation(props.which)
  const { messages, why: unread } = useExchange(props.which, shown?.c)
  return (
    <Frame {...props} c={shown?.c} why={why ?? unread} none="Nothing is kept of this conversation: it has expired, was erased, or never existed.">
      {shown?.c?.callFailed && <FailedCalls {...props.which} />}
      {shown?.c && <Log {...shown} c={shown.c} messages={messages ?? []} />}
    </Frame>
  )
}

/** Hers is for a person who may only decide. She reads what was said, and not how the agent worked. */
function Hers(props: Props): JSX.Element {
  const { got, why } = useAnswer<Answered>(statusOfHers, props.which, 1500)
  const { messages, why: unread } = useExchange(props.which, got?.conversation)
  const reason = got?.conversation?.taking?.reason
  const flagsOf = (m: ConversationMessage): ComponentChildren => m.author === 'AGENT' && got?.conversation?.flags?.filter((f) => f.eventId === m.eventId).map((f) => <FlagView flag={f} />)
  return (
    <Frame {...props} c={got?.conversation} why={why ?? unread} none="This conversation is not with you. It may have gone back to the agent.">
      <div class="scroller" role="log" aria-label="Messages" tabIndex={0}>
        <div>
          <ol class="turns">{messages?.map((m) => <Spoken key={m.id} message={m} handle={props.which.handle}>{flagsOf(m)}</Spoken>)}</ol>
          {reason && <p class="reason verbatim"><b>Why it is with you:</b> <bdi>{reason}</bdi></p>}
        </div>
      </div>
    </Frame>
  )
}

/** In FrameProps, c is undefined until it is known. */
interface FrameProps extends Props { c?: ConversationStatus | null; why: string | null; none: string; children: ComponentChildren }

function Frame({ c, why, none, back, erase, children }: FrameProps): JSX.Element {
  return (
    <section class="conversation" aria-label="Conversation">
      <header>
        <a class="back" href={back} aria-label="Back to the list">‹</a>
        {c && (c.issueUrl ? <IssueHeading c={c} /> : <Heading c={c} erase={erase} />)}
      </header>
      <Unseen why={why} old={!!c} />
      {c ? <>{children}<StepIn c={c} more={<SenderActs c={c} erase={erase} />} /></> : <p class="nothing">{c === null ? none : !why && 'Loading'}</p>}
    </section>
  )
}

function Heading({ c, erase }: { c: ConversationStatus; erase: Props['erase'] }): JSX.Element {
  const { handle, conversation, customer } = c
  const name = titleOf(c)
  const sender = isSender(customer) ? customer : null
  const address = nameOf(sender ?? conversation)
  const betweenTurns = !c.taking && (c.state === 'WORKING' || c.state === 'WAITING' || (c.state === 'QUEUED' && !!c.job))
  const runs = conversation && may('OPERATE') && (betweenTurns || c.unanswered.some((m) => m.state === 'WORKING'))
  return (
    <>
      <Avatar name={name} />
      <div class="whose">
        <div><h2 class="ellipsis"><bdi>{name}</bdi></h2><Badge status={stateOf(c)} /></div>
        <p class="meta"><span>{channels[c.channel] ?? c.channel} with <SeatLink handle={handle} /></span>{address !== name && <bdi class="ellipsis">{address}</bdi>}</p>
        {c.pullRequestUrl && <p class="meta"><ForgeLinks of={c} /></p>}
      </div>
      <div class="acts">
        {runs && <Button act={{ name: 'Stop', on: `the work for ${name}`, mutation: 'stopConversation', args: { handle, conversation } }} />}
        <SenderActs c={c} erase={erase} />
      </div>
    </>
  )
}

function SenderActs({ c, erase }: { c: ConversationStatus; erase: Props['erase'] }): JSX.Element {
  const { conversation, customer } = c
  const name = customerOf(c)
  const sender = isSender(customer) ? customer : null
  return (
    <>
      {sender && wholeCompany() && !ended.value && <Block sender={sender} name={name} />}
      {may('ADMIN') && (sender || conversation) && <button onClick={() => erase({ name, sender, conversation })}>Erase</button>}
    </>
  )
}

function IssueHeading({ c }: { c: ConversationStatus }): JSX.Element {
  const run = c.job !== c.taking?.job && c.job
  return (
    <>
      <div class="whose issue">
        <h2 class="clip"><bdi>{titleOf(c)}</bdi></h2>
        <p class="meta"><Badge status={stateOf(c)} /><ForgeLinks of={c} />{c.usage && <span>{spent(c.usage)}</span>}<span class="roomy"><SeatLink handle={c.handle} /></span></p>
      </div>
      <div class="acts">
        {run && <Button act={{ name: 'Stop', on: `the run for ${c.conversation}`, mutation: 'cancelJob', args: { id: run }, optionalReason: true, details: <StopWarning /> }} />}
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

interface LogProps extends Shown { c: ConversationStatus; messages: ConversationMessage[] }

/** besideTurns returns the messages of the time on this page that no turn and no open mail shows. A person's always come from here, with their delivery. */
function besideTurns({ c, turns, earlier, messages }: LogProps): ConversationMessage[] {
  const shown = new Set([...turns.flatMap((t) => t.completion.eventIds), ...c.unanswered.map((m) => m.id)])
  const times = turns.map((t) => Date.parse(timeOf(t)))
  const [from, to] = [earlier ? Math.min(...times) : -Infinity, param('before') ? Math.max(...times) : Infinity]
  const inPage = (m: ConversationMessage): boolean => (m.waitsForPerson || from <= Date.parse(m.at)) && Date.parse(m.at) <= to
  return messages.filter((m) => (m.author === 'PERSON' && shown.has(m.eventId!)) || (inPage(m) && (m.author === 'NOTICE' || (m.author !== 'AGENT' && !shown.has(m.eventId ?? m.id)))))
}

/** sentBy returns the reply of a turn. Through the API, an answer without a reply address is read by who asked. */
function sentBy(t: Turn, { c, messages }: LogProps): ConversationMessage | undefined {
  const sent = messages.find((m) => m.author === 'AGENT' && t.completion.eventIds.includes(m.eventId!))
  return sent?.delivery !== 'NOT_SENT' || ['web', 'email', 'slack', 'repository'].includes(c.channel) ? sent : undefined
}

/** flagsAt returns what goes under a turn's reply. Any mail of a turn names its reply. */
function flagsAt(t: Turn, c: ConversationStatus): ComponentChildren {
  const { eventIds, reply, replyBytes } = t.completion
  const flags = c.flags?.filter((f) => eventIds.includes(f.eventId))
  const replied = !jobOf(t) && !questionOf(t) && (reply !== null || (replyBytes ?? 0) > 'null'.length)
  return (replied || !!flags?.length) && <ReplyFlags handle={c.handle} eventId={eventIds[0]} flags={flags} />
}

/** beginsRequest reports whether an agent worked on the turn's mail, and no earlier turn on the page leads to it. */
function beginsRequest(t: Turn, turns: Turn[]): boolean {
  return t.type !== personReplied && !wentToPerson(t) && !t.completion.erased && !turns.some((other) => t.completion.eventIds.includes(other.next!))
}

function Log(props: LogProps): JSX.Element {
  const { c, turns, earlier } = props
  const beside = besideTurns(props)
  const repeats = (t: Turn): boolean => t.type === personReplied && beside.some((m) => m.author === 'PERSON' && t.completion.eventIds.includes(m.eventId!))
  const { handle, job } = c
  const log = useSteady()
  const withCustomer = isSender(c.customer) || turns.some((t) => t.from.some(isSender))
  const latest = !param('before')
  const open = latest ? c.unanswered.filter((m) => !turns.some((t) => t.completion.eventIds.includes(m.id))) : []
  const running = open.filter((m) => m.state === 'WORKING')
  const waiting = open.filter((m) => !m.parked && m.state !== 'WORKING')
  const item = (m: Message): JSX.Element => <Unanswered key={`${m.id} ${m.parked}`} message={m} handle={handle} withCustomer={withCustomer} />
  const requests = turns.filter((t) => beginsRequest(t, turns))
  const withTree = requests.filter((t) => t.next || (latest && running.length === 0 && t === requests.at(-1)))
  return (
    <div ref={log} class="scroller" role="log" aria-label="Messages" tabIndex={0}>
      <div>
        <Ids c={c} />
        <OtherFlags flags={c.flags?.filter((f) => !turns.some((t) => t.completion.eventIds.includes(f.eventId))) ?? []} />
        <TurnPager earlier={earlier} />
        <ol class="turns">
          {inOrder([
            ...turns.filter((t) => !repeats(t)).map((t): Timed => [timeOf(t), <TurnView key={`${t.completion.at} ${t.completion.eventIds[0]}`} turn={t} withCustomer={withCustomer} sent={sentBy(t, props)} flags={flagsAt(t, c)} />]),
            ...withTree.map((t): Timed => [timeOf(t), <Request key={`request ${t.position}`} handle={handle} eventId={t.completion.eventIds[0]} />]),
            ...beside.map((m): Timed => [m.at, <Spoken key={`said ${m.id}`} message={m} handle={handle} />]),
            ...open.filter((m) => m.parked).map((m): Timed => [m.at, item(m)]),
          ])}
          {latest && job && job !== c.taking?.job && !turns.some((t) => jobOf(t) === job) && <li class="turn"><div class="message"><JobById key={job} id={job} /></div></li>}
          {running.map(item)}
          {running.length > 0 && <li key={`live ${running[0].id}`} class="turn"><LiveReply handle={handle} eventId={running[0].id} /></li>}
          {running.length > 0 && <Request key={`request ${running[0].id}`} handle={handle} eventId={running[0].id} />}
          {waiting.slice(0, maxUnanswered).map(item)}
        </ol>
        {waiting.length > maxUnanswered && <p class="soft">{count(waiting.length - maxUnanswered, 'more message')} queued.</p>}
        {latest && c.state === 'QUEUED' && !ended.value && <BudgetWait handle={handle} />}
        {!c.flags && !ended.value && <p class="meta">Whether its replies are flagged is not known just now.</p>}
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

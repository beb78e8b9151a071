// Turns and open mail as messages, for Conversations, Chat and Thread.
import type { ComponentChildren, JSX } from 'preact'
import { type Answer, useAnswer } from './answer'
import { gql } from './api'
import { Attachments } from './attachments'
import { Badge, SeatLink, type Status, ThreadLink } from './badge'
import { CallName, outcomes } from './calls'
import { isSender, nameOf } from './customer'
import { deliveryOf, forAgentOnly, Undelivered } from './exchange'
import { param } from './filters'
import { onlyRuns, seats } from './fleet'
import { JobById } from './job'
import { More, said } from './list'
import { Markdown } from './markdown'
import type { Page } from './pages'
import { link, note } from './place'
import { changesDiscarded, howToKeepChanges } from './repository'
import { mayOpen } from './rights'
import type { ConversationMessage, Message, ParkedMail, Turn, TurnMemory, WaitingMail, WaitingMailState } from './schema'
import { Steps } from './steps'
import { clock, count, dollars, took, toolName } from './words'

const listing = gql`query($handle: ID, $conversation: String, $chain: ID, $first: Int, $after: String) {
  turns(handle: $handle, conversation: $conversation, chain: $chain, first: $first, after: $after) {
    edges { node {
      position chains root conversation type from began tokens usd next retries { epoch end count why at }
      completion { handle eventIds node epoch at outcome attempts reply replyBytes why erased }
      memory { expired mail tools calls { position tool to outcome began ended } }
    } }
    pageInfo { hasNextPage endCursor }
  }
}`

interface TurnFilter { first: number; handle?: string; conversation?: string | null; chain?: string }
type Turns = Answer<{ turns: Page<Turn> }> & { turns: Turn[]; earlier: string | null }

/** useTurns follows a page of turns, oldest first. The address says which page. */
export function useTurns(filter: TurnFilter): Turns {
  const answer = useAnswer<{ turns: Page<Turn> }>(listing, { ...filter, after: param('before') }, 1500)
  const page = answer.got?.turns
  const turns = distinct(page?.edges.map((e) => e.node).toReversed() ?? [])
  return { ...answer, turns, earlier: page?.pageInfo.hasNextPage ? page.pageInfo.endCursor : null }
}

/** distinct leaves out mail that answered a job's question. It is recorded like the turn that began the job, whose card shows it. */
export const distinct = (all: Turn[]): Turn[] => all.filter((t, i) => !jobOf(t) || all.findIndex((other) => other.next === t.next) === i)

export function TurnPager({ earlier }: { earlier: string | null }): ComponentChildren {
  return (earlier || param('before')) && (
    <div class="pager">
      {earlier && <button onClick={() => note('before', earlier)}>Earlier</button>}
      {param('before') && <button onClick={() => note('before', null)}>Back to the latest</button>}
    </div>
  )
}

// These go by next, which the node writes: an agent can shape its reply like a job or a question.
export const jobOf = (t: Turn): string | undefined => t.next?.match(/^(job-.+)\.finished$/)?.[1]

/** wentToPerson reports whether a person answered the turn's mail, so that no agent ran. Her reply is a turn of its own. */
export const wentToPerson = (t: Turn): boolean => /^job-.+\.reply$/.test(t.next ?? '')

export const personReplied = 'person_replied'

export function replyOf(t: Turn): { name: string; text: string } {
  const { name, by, text } = (t.completion.reply ?? {}) as Record<string, unknown>
  return { name: said(name) || said(by) || 'A person', text: said(text) || 'The reply is too long to show here.' }
}

/** timeOf is where a turn belongs among messages. Mail that went to a person completes with her reply, or even after it. */
export const timeOf = (t: Turn): string => (wentToPerson(t) && t.messages?.[0]?.at) || t.completion.at

export function questionOf(t: Turn): { to: string; text: string } | null {
  if (!t.next || jobOf(t) || wentToPerson(t)) return null
  const asked = (t.completion.reply as { asked?: { to?: unknown; question?: unknown } } | null)?.asked
  return { to: said(asked?.to) || 'another seat', text: said(asked?.question) }
}

/** runReply returns what runner.sandbox has replied, or null for the reply of any other runner. */
export function runReply({ completion: { handle, reply } }: Turn): { outcome: string; text: string; discarded: boolean } | null {
  const { outcome, text, discarded } = (reply ?? {}) as Record<string, unknown>
  if (!onlyRuns(handle) || typeof outcome !== 'string' || typeof text !== 'string') return null
  return { outcome, text: discarded ? `${changesDiscarded} ${howToKeepChanges}\n\n${text}` : text, discarded: !!discarded }
}

export function statusOf(t: Turn): Status | null {
  const { outcome } = t.completion
  if (['failed', 'timeout', 'lost'].includes(runReply(t)?.outcome ?? '')) return ['bad', 'failed']
  if (runReply(t)?.discarded) return ['waits', 'changes discarded']
  return outcome === 'done' ? null : [outcome === 'failed' ? 'bad' : 'plain', outcome]
}

/** Body shows text as Markdown, and other data by its fields. */
function Body({ data }: { data: unknown }): JSX.Element {
  if (typeof data === 'string') return <Markdown text={data} />
  if (typeof data !== 'object' || !data || Array.isArray(data)) return <pre>{JSON.stringify(data, null, 2)}</pre>
  const { text } = data as { text?: unknown }
  const fields = Object.entries(data).filter(([name]) => name !== 'text' || typeof text !== 'string')
  return (
    <>
      {typeof text === 'string' ? <Markdown text={text} /> : fields.length === 0 && <p class="soft">It has no text.</p>}
      {fields.length > 0 && <dl class="fields">{fields.map(([name, value]) => <div><dt>{name}</dt><dd class="verbatim">{typeof value === 'string' ? value : JSON.stringify(value, null, 1)}</dd></div>)}</dl>}
    </>
  )
}

/** mailOf returns what a turn's mail said, without the envelope of a question or an answer between seats. */
function mailOf({ type, memory }: Turn): string {
  const text = memory?.mail ?? ''
  if (type === 'a2a_request') return text.replace(/^question: /, '')
  return type === 'a2a_message' ? text.replace(/^question: .*\nreply(\.text)?: /, '') : text
}

const Quoted = ({ text }: { text: string }): JSX.Element => <More title="Quoted text">{() => <p class="soft verbatim">{text}</p>}</More>

/** Said shows the words of a message, without what its channel or a colleague's question wraps them in. */
function Said({ message: { type, from, data } }: { message: Message }): ComponentChildren {
  const { text, subject, quoted, question, reply } = (data ?? {}) as Record<string, unknown>
  if (type === 'a2a_request' && typeof question === 'string') return <Markdown text={question} />
  if (type === 'a2a_message' && reply !== undefined) return <Body data={reply} />
  if (!/^(web|email|slack|repository):/.test(from ?? '') || typeof text !== 'string') return data !== null && <Body data={data} />
  return <>{typeof subject === 'string' && subject && <p class="subject">{subject}</p>}{text && <p class="verbatim">{text}</p>}{typeof quoted === 'string' && <Quoted text={quoted} />}</>
}

/** isAside reports whether an operator or a colleague wrote to the agent. In a customer's conversation, she gets neither that nor the answer. */
const isAside = (type: string | null, from: string | null): boolean => type === 'task_assigned' && !!from && !isSender(from)

interface MessageProps { message: Message; status?: Status; withCustomer?: boolean }

export function MessageView({ message, status, withCustomer }: MessageProps): JSX.Element {
  const aside = withCustomer && isAside(message.type, message.from)
  return (
    <div class={aside ? 'message aside' : 'message in'}>
      <p class="meta">
        <bdi class="handle">{nameOf(message.from, message.fromName) || 'Message'}</bdi><time>{clock(message.at)}</time>{status && <Badge status={status} />}
        {aside && <Badge status={forAgentOnly} />}
      </p>
      <Said message={message} />
      {message.attachments.length > 0 && <Attachments files={message.attachments} />}
    </div>
  )
}

function Incoming({ turn }: { turn: Turn }): JSX.Element {
  const { memory, from, completion } = turn
  return (
    <div class="message in">
      <p class="meta"><bdi class="handle">{from.map((sender) => nameOf(sender)).join(', ') || 'Message'}</bdi><span>to {completion.handle}</span>{completion.eventIds.length > 1 && <span>{completion.eventIds.length} messages</span>}</p>
      {!memory ? <p class="warn">This message cannot be read until the seat’s holder answers.</p>
        : memory.expired ? <p class="soft">This message has expired, or was forgotten.</p>
        : memory.mail ? <Markdown text={mailOf(turn)} /> : <p class="soft">It has no text.</p>}
    </div>
  )
}

/** Tools lists what the seat remembers of a turn's calls, for a turn without a record. */
function Tools({ memory: { calls, tools } }: { memory: TurnMemory }): JSX.Element {
  return (
    <ul class="calls">
      {calls.map((c) => <li><CallName call={c} /> <span class="soft">{outcomes[c.outcome]}{c.began && c.ended && `, ${took(Date.parse(c.ended) - Date.parse(c.began))}`}</span></li>)}
      {tools.filter((name) => !calls.some((c) => c.tool === name)).map((name) => <li><b>{name}</b></li>)}
    </ul>
  )
}

function stepsTitle({ memory }: Turn): string {
  const calls = memory?.calls ?? []
  const names = [...new Set(calls.map((c) => (c.to ? `${c.tool} to ${c.to}` : c.tool))), ...memory?.tools.filter((name) => !calls.some((c) => c.tool === name)) ?? []]
  return names.length ? `Steps: ${names.map(toolName).join(', ')}` : 'Steps'
}

function costOf({ began, tokens, usd, completion: c }: Turn): string {
  const time = began ? `${took(Math.max(0, Date.parse(c.at) - Date.parse(began)))} ` : ''
  return [`${time}on ${c.node}`, tokens !== null && count(tokens, 'token'), usd !== null && dollars(usd)].filter(Boolean).join(' · ')
}

interface TurnProps {
  turn: Turn
  inThread?: boolean
  /** The mail is on the page already. */
  quiet?: boolean
  withCustomer?: boolean
  /** The reply as the customer was to get it, where that is known. */
  sent?: ConversationMessage
  /** What goes under the agent's reply. */
  flags?: ComponentChildren
}

/** TurnView shows what a seat read, did and said. */
export function TurnView({ quiet, ...props }: TurnProps): JSX.Element {
  const { turn, withCustomer } = props
  if (turn.completion.erased) return <li class="turn"><p class="retry soft">{clock(turn.completion.at)}: the customer of this turn was erased.</p></li>
  if (turn.type === personReplied) return <li class="turn"><PersonsReply {...props} /></li>
  return (
    <li class="turn">
      {turn.type !== 'job_finished' && !quiet && (turn.messages?.map((m) => <MessageView message={m} withCustomer={withCustomer} />) ?? <Incoming turn={turn} />)}
      {turn.retries.map((r) => <p class="retry warn">{count(r.count, 'attempt')} {r.end === 'failed' ? 'failed' : 'did not finish'}{r.why && `: ${r.why}`}</p>)}
      {!wentToPerson(turn) && <AgentsReply {...props} />}
    </li>
  )
}

function PersonsReply({ turn }: TurnProps): JSX.Element {
  const { name, text } = replyOf(turn)
  return (
    <div class="message person">
      <p class="meta"><bdi class="handle">{name}</bdi><time>{clock(turn.completion.at)}</time><Badge status={['plain', 'delivery not shown here']} /></p>
      <p class="verbatim" dir="auto">{text}</p>
    </div>
  )
}

export function isSilent(reply: unknown): boolean {
  const { text, silent } = (reply ?? {}) as Record<string, unknown>
  return silent === true && text === ''
}

function whyNoReply({ position, completion: { why, reply, replyBytes } }: Turn): string {
  if (why) return why
  if (isSilent(reply)) return 'It chose to send nothing.'
  if (replyBytes && replyBytes > 'null'.length) return 'The reply is too long to show here.'
  const expired = Number(position) === 0 // so it is not known whether its mail went to a person or a job
  return expired ? 'No reply is on record for this step. A person may have answered, or the agent later.' : 'It gave no reply.'
}

function AgentsReply({ turn, inThread, withCustomer, sent, flags }: TurnProps): JSX.Element {
  const c = turn.completion
  const [job, question, status] = [jobOf(turn), questionOf(turn), statusOf(turn)]
  const aside = withCustomer && turn.from.length > 0 && turn.from.every((from) => isAside(turn.type, from))
  const delivery = sent?.delivery ?? (aside ? 'NOT_SENT' : null)
  return (
    <div class={aside ? 'message aside' : 'message'}>
      <p class="meta">
        <span><SeatLink handle={c.handle} />{question && <> asks <bdi>{question.to}</bdi></>}</span>
        {status && <Badge status={status} />}
        <time>{clock(c.at)}</time>
        {delivery && <Badge status={deliveryOf(delivery)} />}
        {inThread && <span class="cost">{costOf(turn)}</span>}
        {inThread && turn.chains[0] !== param('chain') && <span>It also answered another message. <ThreadLink chain={turn.chains[0]} handle={c.handle} /></span>}
      </p>
      {job ? <JobById id={job} /> : question ? <Markdown text={question.text} /> : c.reply !== null && !isSilent(c.reply) ? <Body data={runReply(turn)?.text ?? c.reply} />
        : <p class="soft verbatim">{whyNoReply(turn)}</p>}
      <Undelivered message={sent} />
      {flags}
      {!onlyRuns(c.handle) && ( // the steps of such a seat are those of its job
        <More title={stepsTitle(turn)}>
          {() => (
            <>
              <Steps handle={c.handle} eventId={c.eventIds[0]}>{turn.memory && <Tools memory={turn.memory} />}</Steps>
              {!inThread && <p class="meta"><ThreadLink chain={turn.chains[0]} handle={c.handle} /></p>}
            </>
          )}
        </More>
      )}
    </div>
  )
}

export function progressOf(state: WaitingMailState, handle: string): Status {
  const seat = seats.value.get(handle)
  if (seat && seat.state !== 'HELD' && seat.state !== 'RELEASING') return ['waits', 'waits for a node']
  if (state === 'RUNNING') return ['good', `${handle} is working`]
  if (seat?.paused) return ['waits', `${handle} is paused`]
  return state === 'FAILED' ? ['bad', 'failed, will be retried'] : ['plain', state === 'HELD' ? 'waits for a job' : 'queued']
}

/** isOpen leaves out mail that is completed and not yet settled. */
export const isOpen = (mail: WaitingMail, handle: string, turns: Turn[]): boolean =>
  !turns.some(({ completion: c }) => c.handle === handle && c.eventIds.includes(mail.id ?? ''))

export function OpenMail({ mail, handle }: { mail: WaitingMail; handle: string }): JSX.Element {
  return (
    <li class="turn">
      <div class="message in">
        <p class="meta"><bdi class="handle">{nameOf(mail.from) || 'Message'}</bdi><span>to {handle}</span><time>{clock(mail.at)}</time><Badge status={progressOf(mail.state, handle)} /></p>
        {mail.data !== undefined && <Body data={mail.data} />}
      </div>
      {mail.lastError.why && <p class="retry warn">Attempt {mail.lastError.attempt} failed: {mail.lastError.why}</p>}
    </li>
  )
}

export function ParkedNote({ mail }: { mail: ParkedMail }): JSX.Element {
  return <li class="turn"><p class="retry warn">{clock(mail.at)}: a message to {mail.handle} was <a class="link" href={mayOpen('mail') ? link('mail', { handle: mail.handle }) : link('seat', { handle: mail.handle, part: 'mail' })}>set aside</a>: {mail.reason}</p></li>
}

export type Timed = [at: string, item: JSX.Element]

export const inOrder = (items: Timed[]): JSX.Element[] => items.toSorted(([a], [b]) => Date.parse(a) - Date.parse(b)).map(([, item]) => item)

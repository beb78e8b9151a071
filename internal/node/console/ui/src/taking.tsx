// Stepping into a conversation: who has it, taking it and giving it back, and replying to the customer.
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { refreshAnswers } from './answer'
import { ask, gql, Refused } from './api'
import { holderOf, titleOf } from './customer'
import { useDraft } from './draft'
import { More } from './list'
import { numberOf } from './repository'
import { may } from './rights'
import type { ConversationStatus, OperationResult, Taking, UnderWay } from './schema'
import { newId } from './send'
import { clock } from './words'

const result = `__typename ... on Accepted { underWay { text } } ... on Refused { message }`
const take = gql`mutation($handle: ID!, $conversation: String!) { done: takeConversation(handle: $handle, conversation: $conversation) { ${result} } }`
const giveBack = gql`mutation($handle: ID!, $conversation: String!) { done: returnConversation(handle: $handle, conversation: $conversation) { ${result} } }`
const reply = gql`mutation($handle: ID!, $conversation: String!, $text: String!, $keepAgent: Boolean, $id: ID) {
  done: replyToConversation(handle: $handle, conversation: $conversation, text: $text, keepAgent: $keepAgent, id: $id) { ${result} }
}`

/** Operate reports whether the node has accepted. All three mutations are safe to repeat. */
type Operate = (mutation: string, more?: object) => Promise<boolean>

/** StepIn offers no reply on an issue, where that would silence the agent, until it is taken. There, more has the buttons that are rarely needed. */
export function StepIn({ c, more }: { c: ConversationStatus; more: ComponentChildren }): ComponentChildren {
  const { handle, conversation, taking } = c
  const [busy, setBusy] = useState(false)
  const [failed, fail] = useState('')
  const [underWay, setUnderWay] = useState<UnderWay[]>([])
  const operate: Operate = async (mutation, more) => {
    setBusy(true)
    fail('')
    try {
      const { done } = await ask<{ done: OperationResult }>(mutation, { handle, conversation, ...more })
      if (done.__typename === 'Accepted') setUnderWay(done.underWay ?? [])
      else fail(done.message)
      return done.__typename === 'Accepted'
    } catch (e) {
      fail(e instanceof Refused ? e.message : `It is not known whether that worked: ${(e as Error).message}. Try again unchanged, and it is done only once.`)
      return false
    } finally {
      setBusy(false)
      refreshAnswers()
    }
  }
  const toggle = (e: MouseEvent): void => {
    if (e.detail < 2) void operate(taking ? giveBack : take) // the second click of a double one may find the opposite button
  }
  if (!conversation || !(taking || c.issueUrl || may('DECIDE'))) return null
  const button = may('OPERATE') && <button disabled={busy} onClick={toggle}>{taking ? 'Give back' : 'Take over'}</button>
  return (
    <section class={taking ? 'step-in taken' : 'step-in'} aria-label="Who answers">
      <div class="who-answers">
        <p role="status">{taking ? <Holder taking={taking} /> : c.issueUrl ? <OnForge c={c} /> : 'The agent answers.'}</p>
        {(taking || !c.issueUrl) && button}
      </div>
      {c.issueUrl && may('OPERATE') && <More title="More actions">{() => <div class="acts">{more}{!taking && button}</div>}</More>}
      {taking && underWay.length > 0 && (
        <div class="mark" role="status"><b>Still under way when you took it:</b><ul>{underWay.map((u) => <li class="verbatim">{u.text}</li>)}</ul></div>
      )}
      {failed && <p class="warn" role="alert">{failed}</p>}
      {c.mayReply && (taking || !c.issueUrl) && may('DECIDE') && <ReplyBox c={c} busy={busy} operate={operate} />}
    </section>
  )
}

function OnForge({ c: { asked, issueUrl, pullRequestUrl } }: { c: ConversationStatus }): JSX.Element {
  const url = pullRequestUrl ?? issueUrl!
  const place = <a class="link" href={url} target="_blank" rel="noopener noreferrer">{pullRequestUrl ? 'pull request' : 'issue'}{numberOf(url)}</a>
  return asked ? <b>The agent has asked a question. Answer it with a comment on {place}.</b> : <>To instruct the agent, comment on {place}.</>
}

function Holder({ taking }: { taking: Taking }): JSX.Element {
  const { returnsAt } = taking
  return <><b>With <bdi>{holderOf(taking)}</bdi>.</b> {returnsAt ? `Without a reply, the agent goes on at ${clock(returnsAt, {})}.` : 'The agent is silent.'}</>
}

interface Reply { text: string; id: string }

/** Draft keeps what was last tried: sent again after a lost answer, also after a reload, the same words reach the customer once. */
interface Draft extends Reply { tried?: Reply }

function ReplyBox({ c, busy, operate }: { c: ConversationStatus; busy: boolean; operate: Operate }): JSX.Element {
  const [draft, keep] = useDraft<Draft>(`reply ${c.handle} ${c.conversation}`)
  const { text, id, tried } = draft ?? { text: '', id: '' }
  const [keepAgent, setKeepAgent] = useState(false)
  const setText = (typed: string): void => keep(typed ? { text: typed, id: typed === tried?.text ? tried.id : newId(), tried } : null)
  const submit = async (e: Event): Promise<void> => {
    e.preventDefault()
    if (busy || !text.trim()) return
    keep({ text, id, tried: { text, id } })
    if (await operate(reply, { text, id, keepAgent: keepAgent && !c.taking })) keep(null)
  }
  return (
    <form class="composer" onSubmit={submit}>
      <textarea aria-label="Your reply to the customer" placeholder={`Reply to ${titleOf(c)}`} rows={2} dir="auto" readOnly={busy}
        value={text} onInput={(e) => setText(e.currentTarget.value)} onKeyDown={(e) => { if (e.key === 'Enter' && (e.ctrlKey || e.metaKey)) void submit(e) }} />
      <button class="do" disabled={busy || !text.trim()}>Reply</button>
      {!c.taking && (
        <label>
          <input type="checkbox" checked={keepAgent} onChange={(e) => setKeepAgent(e.currentTarget.checked)} /> Keep the agent answering
          {!keepAgent && <span class="soft roomy"> (otherwise your reply takes over)</span>}
        </label>
      )}
    </form>
  )
}

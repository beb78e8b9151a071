import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { isSender, nameOf } from './customer'
import { param } from './filters'
import { List, Unseen } from './list'
import { nodesOf, type Page } from './pages'
import { link } from './place'
import { RehearsalChat } from './rehearsal-chat'
import { editable, may } from './rights'
import type { Conversation, ParkedMail, Seat, WaitingMail } from './schema'
import { newId, useSend } from './send'
import { inOrder, isOpen, OpenMail, ParkedNote, type Timed, TurnPager, TurnView, useTurns } from './turn'
import { clock, excerpt, isJobResult } from './words'

const conversations = gql`query($handle: ID!, $after: String) {
  conversations(handle: $handle, first: 6, after: $after) { asOf { position } edges { node { key people ended asked } } pageInfo { hasNextPage endCursor } }
}`
const inbox = gql`query($handle: ID!) {
  waitingMail(handle: $handle, first: 50) { edges { node { position id from conversation at state data lastError { why attempt } } } pageInfo { hasNextPage } }
  parkedMail(handle: $handle, first: 20) { edges { node { position handle conversation at reason } } }
}`
const prompt = gql`query($handle: ID!) { seat(handle: $handle) { prompt } }`

/** Chat has its mode in the address, so that a reload never turns a rehearsal into the live chat. The modes share no text field. */
export function Chat({ handle }: { handle: string }): JSX.Element {
  const rehearsing = param('mode') === 'rehearsal' && may('OPERATE') // the others cannot send here either
  // An admin may edit the prompts of all model seats. An operator sees only that a seat has a prompt, which agents have too.
  const prompted = !!useAnswer<{ seat: Pick<Seat, 'prompt'> | null }>(prompt, { handle }).got?.seat?.prompt
  const offered = editable.value.includes(handle) || (prompted && may('OPERATE') && !may('ADMIN'))
  return (
    <>
      {(rehearsing || offered) && (
        <nav class="modes" aria-label="Mode of the chat">
          <a href={link('seat', { handle, part: 'chat' })} aria-current={rehearsing ? undefined : 'true'}>Live, with real tools</a>
          <a href={link('seat', { handle, part: 'chat', mode: 'rehearsal' })} aria-current={rehearsing ? 'true' : undefined}>Rehearsal</a>
        </nav>
      )}
      {rehearsing ? <RehearsalChat handle={handle} /> : <LiveChat handle={handle} />}
    </>
  )
}

function LiveChat({ handle }: { handle: string }): JSX.Element {
  const conversation = param('conversation')
  return (
    <div class="chat">
      <Messages handle={handle} conversation={conversation} />
      <div class="picker">
        <a class="all" href={link('seat', { handle, part: 'chat' })} aria-current={!conversation}>All messages</a>
        <List<Conversation> title="Conversations" none="No conversations" query={conversations} variables={{ handle }} every={3000}>
          {(c) => (
            <li key={c.key}>
              <a href={link('seat', { handle, conversation: c.key })} aria-current={c.key === conversation}>
                <span class="ellipsis" title={c.key}>{titleOf(c)}</span>
                <small class="ellipsis">{[c.ended && clock(c.ended, {}), ...c.people.map((sender) => nameOf(sender))].filter(Boolean).join(', ')}</small>
              </a>
            </li>
          )}
        </List>
      </div>
    </div>
  )
}

/** titleOf prefers the latest message to a key that was generated. */
function titleOf({ key, asked }: Conversation): string {
  if (!/^(console-[\da-f]{8}|(job-)?[\da-f]{32,})$/.test(key)) return nameOf(key)
  return isJobResult(asked) ? 'Result of a job' : excerpt(asked.replace(/^question: /, '')).trim() || key
}

interface Props { handle: string; conversation: string | null }

function Messages({ handle, conversation }: Props): JSX.Element {
  const { got, why, turns, earlier, again } = useTurns({ handle, conversation, first: 20 })
  const open = useAnswer<{ waitingMail?: Page<WaitingMail> | null; parkedMail: Page<ParkedMail> }>(inbox, { handle }, 1500)
  const here = (m: { conversation: string | null }): boolean => !param('before') && (!conversation || m.conversation === conversation)
  const withCustomer = !!conversation && turns.some((t) => t.from.some(isSender))
  const items = [
    ...inOrder([
      ...turns.map((t): Timed => [t.completion.at, <TurnView key={t.position} turn={t} withCustomer={withCustomer} />]),
      ...nodesOf(open.got?.parkedMail).filter(here).map((m): Timed => [m.at, <ParkedNote key={`parked ${m.position}`} mail={m} />]),
    ]),
    ...nodesOf(open.got?.waitingMail).filter((m) => here(m) && isOpen(m, handle, turns)).map((m) => <OpenMail key={`open ${m.position}`} mail={m} handle={handle} />),
  ]
  return (
    <section aria-label="Chat">
      <Unseen why={why ?? open.why ?? (open.got && open.got.waitingMail === undefined ? 'the inbox cannot be read' : null)} old={!!got} />
      <div key={conversation} class="scroller" role="log" aria-label="Messages" tabIndex={0}>
        <div>
          <TurnPager earlier={earlier} />
          {!got && !why && <p class="soft">Loading</p>}
          {got && !earlier && (
            <p class="meta"><span>{items.length === 0 && 'No recent messages. '}Turns expire here after seven days; older ones are in its <a class="link" href={link('seat', { handle, part: 'memory', ...(conversation && { conversation }) })}>memory</a>.</span></p>
          )}
          <ol class="turns">{items}</ol>
          {open.got?.waitingMail?.pageInfo.hasNextPage && <p class="soft">More messages wait in its <a class="link" href={link('seat', { handle, part: 'mail' })}>inbox</a>.</p>}
        </div>
      </div>
      {may('SEND') && <Composer handle={handle} conversation={conversation} sent={() => { again(); open.again() }} />}
    </section>
  )
}

const newConversation = (): string => `console-${newId().slice(0, 8)}`

function Composer({ handle, conversation, sent }: Props & { sent: () => void }): JSX.Element {
  const [text, setText] = useState('')
  const [fresh, setFresh] = useState(newConversation) // kept after a failure, so that a retry is the same mail
  const { send, busy, failed } = useSend()
  const submit = async (e: Event): Promise<void> => {
    e.preventDefault()
    const to = { handle, conversation: conversation ?? fresh }
    const from = location.hash
    if (busy || !text.trim() || !await send({ ...to, data: { text } })) return
    setText('')
    setFresh(newConversation())
    if (location.hash === from) location.hash = link('seat', to)
    sent()
  }
  return (
    <form class="composer" onSubmit={submit}>
      <p class="mark"><b>Its tools are live:</b> a refund that you ask for here is really made. You write to the agent, not to a customer.</p>
      <textarea aria-label={`Message to ${handle}`} placeholder={conversation ? `Write to ${handle}` : `Start a conversation with ${handle}`} rows={2} readOnly={busy}
        value={text} onInput={(e) => setText(e.currentTarget.value)} onKeyDown={(e) => { if (e.key === 'Enter' && !e.shiftKey && !e.isComposing) void submit(e) }} />
      <button class="do" disabled={busy || !text.trim()}>Send</button>
      {failed && <p class="warn" role="alert">{failed}</p>}
    </form>
  )
}

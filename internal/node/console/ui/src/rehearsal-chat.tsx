// The Chat tab's rehearsal. The node keeps nothing of it, so the page sends what was said before with each message.
import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Badge } from './badge'
import { rehearseMessage } from './rehearse'
import { Caveats, Ending, RehearsedCalls, Reply } from './rehearsed'
import { may } from './rights'
import type { Rehearsal } from './schema'
import { costOf } from './steps'

interface Exchange { user: string; text: string; answer: Rehearsal }

const maxEarlier = 50 // that the node takes

/** chats has each seat's rehearsed conversation, until the page is loaded again. */
const chats = signal<ReadonlyMap<string, Exchange[]>>(new Map())

/** earlierOf leaves out the messages that the model did not get to answer, as a live turn that failed is not in the history. */
const earlierOf = (chat: Exchange[]): { text: string; reply: string }[] =>
  chat.filter(({ answer }) => answer.state === 'DONE' || answer.state === 'UNFINISHED').slice(-maxEarlier).map(({ text, answer }) => ({ text, reply: answer.after?.reply ?? '' }))

export function RehearsalChat({ handle }: { handle: string }): JSX.Element {
  const chat = chats.value.get(handle) ?? []
  const keep = (next: Exchange[]): void => { chats.value = new Map(chats.value).set(handle, next) }
  const [text, setText] = useState('')
  const [typedUser, setUser] = useState(chat[0]?.user ?? '')
  const user = chat[0]?.user ?? typedUser.trim() // a conversation has one customer
  const mayRead = !user || may('ADMIN')
  const [wantsReads, setLiveReads] = useState(false)
  const liveReads = wantsReads && mayRead
  const [busy, setBusy] = useState(false)
  const [failed, fail] = useState('')
  const running = useRef<AbortController | null>(null)
  useEffect(() => () => running.current?.abort(), [])
  const submit = async (e: Event): Promise<void> => {
    e.preventDefault()
    if (running.current || !text.trim()) return
    const stop = new AbortController()
    running.current = stop
    setBusy(true)
    fail('')
    try {
      keep([...chat, { user, text, answer: await rehearseMessage({ handle, user: user || undefined, text, earlier: earlierOf(chat), liveReads }, stop.signal) }])
      setText('')
    } catch (error) {
      if (!stop.signal.aborted) fail(`It was not rehearsed: ${(error as Error).message}`)
    }
    running.current = null
    setBusy(false)
  }
  return (
    <div class="chat rehearsal">
      <section aria-label="Rehearsal">
        <div class="scroller" role="log" aria-label="Rehearsed messages" tabIndex={0}>
          <div>
            <p class="meta">{handle} answers as it would answer {user ? 'a signed-in user' : 'a new visitor'} of its web chat. Only this page keeps the conversation.</p>
            <ol class="turns">
              {chat.map((x) => <li class="turn"><Asked user={user} text={x.text} /><Answered handle={handle} answer={x.answer} /></li>)}
              {busy && <li class="turn"><Asked user={user} text={text} /><div class="message"><p class="meta"><span class="handle">{handle}</span><Badge status={['plain', 'rehearsing']} /></p></div></li>}
            </ol>
          </div>
        </div>
        <form class="composer" onSubmit={submit}>
          <p class="mark"><b>This is a rehearsal:</b> {liveReads ? 'only tools that read are called' : 'no tool is called'}, and nothing is sent or remembered. The model’s cost counts.</p>
          <textarea aria-label={`Message to rehearse with ${handle}`} placeholder="Write as a customer would" rows={2} readOnly={busy}
            value={text} onInput={(e) => setText(e.currentTarget.value)} onKeyDown={(e) => { if (e.key === 'Enter' && !e.shiftKey && !e.isComposing) void submit(e) }} />
          <button class="do" disabled={busy || !text.trim()}>Rehearse</button>
          <div class="line">
            <label><input type="checkbox" checked={liveReads} disabled={busy || !mayRead} onChange={(e) => setLiveReads(e.currentTarget.checked)} /> Really call tools that only read</label>
            {busy && <button type="button" class="small" onClick={() => running.current?.abort()}>Cancel</button>}
            {!busy && chat.length > 0 && <button type="button" class="small" onClick={() => keep([])}>Start over</button>}
          </div>
          <details>
            <summary>Write as a signed-in user</summary>
            <label>User id <input maxLength={128} value={chat.length > 0 ? user : typedUser} disabled={busy || chat.length > 0} onInput={(e) => setUser(e.currentTarget.value)} /></label>
            <p class="soft">Bound arguments get this id. Only an admin can really call tools in a user’s name.{chat.length > 0 && ' Start over to change it.'}</p>
          </details>
          {failed && <p class="warn" role="alert">{failed}</p>}
        </form>
      </section>
    </div>
  )
}

const Asked = ({ user, text }: { user: string; text: string }): JSX.Element => <div class="message in"><p class="meta"><span class="handle">You, as {user ? <>the user <bdi>{user}</bdi></> : 'a visitor'}</span></p><p class="verbatim" dir="auto">{text}</p></div>

function Answered({ handle, answer }: { handle: string; answer: Rehearsal }): JSX.Element {
  const { after, state } = answer
  return (
    <div class="message">
      <p class="meta"><span class="handle">{handle}</span><Badge status={['plain', 'rehearsed']} /><Ending state={state} />{after && <span>{costOf(after.usage)}</span>}</p>
      {after && after.calls.length > 0 && <RehearsedCalls calls={after.calls} />}
      {after && (state === 'DONE' || after.reply !== null) && <Reply run={after} />}
      <Caveats of={answer} />
    </div>
  )
}

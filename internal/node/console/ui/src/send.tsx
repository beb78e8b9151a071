import { useRef, useState } from 'preact/hooks'
import { ask, gql } from './api'
import { seats } from './fleet'
import { link, place } from './place'

const sending = gql`mutation($handle: ID!, $data: JSON!, $id: ID!, $conversation: String) {
  sendMessage(handle: $handle, type: "task_assigned", data: $data, id: $id, conversation: $conversation) { id }
}`

const mostOffered = 100

export const newId = () => [...crypto.getRandomValues(new Uint8Array(16))].map((b) => b.toString(16).padStart(2, '0')).join('')

interface Mail { handle: string; data: unknown; conversation: unknown }

/** useSend sends mail. send returns its id, or null if it failed. */
export function useSend(): { send: (mail: Mail) => Promise<string | null>; busy: boolean; failed: string } {
  const tried = useRef(new Map<string, string>()) // ids of mail whose answer was lost: sent again unchanged, it is worked on once
  const [failed, fail] = useState('')
  const [busy, work] = useState(false)
  const send = async (mail: Mail) => {
    const id = tried.current.get(JSON.stringify(mail)) ?? newId()
    tried.current.set(JSON.stringify(mail), id)
    work(true)
    fail('')
    try {
      await ask(sending, { ...mail, id })
      tried.current.clear()
      return id
    } catch (e) {
      fail(`${(e as Error).message}. If you send it again unchanged, it is worked on once.`)
      return null
    } finally {
      work(false)
    }
  }
  return { send, busy, failed }
}

export function Send() {
  const [to, choose] = useState(place.value.query.get('to') ?? '')
  const { send, busy, failed } = useSend()
  const go = async (e: SubmitEvent) => {
    e.preventDefault()
    const form = e.currentTarget as HTMLFormElement
    const said = new FormData(form)
    const id = await send({ handle: to, data: { text: said.get('text') }, conversation: said.get('conversation') || null })
    if (!id) return
    location.hash = link('mail', { to, id })
    form.querySelector('textarea')!.value = ''
  }
  const offered = [...seats.value.values()].filter((s) => s.state !== 'REMOVED' && s.handle.startsWith(to)).slice(0, mostOffered)
  return (
    <form class="send" onSubmit={go}>
      <p class="explains">
        The agent gets this and acts on it with its real tools. No customer gets it, or the answer: reply to a customer in <a class="link" href={link('conversations')}>Conversations</a>.
      </p>
      <fieldset disabled={busy}>
        <label>To <input name="to" list="seats" required autocomplete="off" value={to} onInput={(e) => choose(e.currentTarget.value.trim().toLowerCase())} /></label>
        <datalist id="seats">{offered.map((s) => <option value={s.handle}>{s.title}</option>)}</datalist>
        <label>Conversation, if any <input name="conversation" autocomplete="off" maxLength={200} /></label>
        <label class="across">Message <textarea name="text" rows={4} required /></label>
        <button class="do">Send</button>
      </fieldset>
      {failed && <p class="warn" role="alert">{failed}</p>}
    </form>
  )
}

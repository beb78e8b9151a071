// Blocking a sender, and ending that.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useLeaving } from './act'
import { refreshAnswers, useAnswer } from './answer'
import { ask, gql } from './api'
import { may } from './rights'
import type { SenderBlock } from './schema'
import { clock } from './words'

const state = gql`query($id: String!) { senderBlock(id: $id) { blocked by at } }`
const block = gql`mutation($id: String!) { blockSender(id: $id) { blocked } }`
const unblock = gql`mutation($id: String!) { unblockSender(id: $id) { blocked } }`

interface Props { sender: string; name: string }

/** Block is the button, and says so if the sender is blocked. It shows nothing while that is not known. */
export function Block({ sender, name }: Props): ComponentChildren {
  const now = useAnswer<{ senderBlock: SenderBlock }>(state, { id: sender }, 5000).got?.senderBlock
  const [asked, setAsked] = useState<SenderBlock | null>(null) // as it was then, so that the dialog never turns into its opposite
  return now && (
    <>
      {now.blocked && <span class="badge bad">Blocked</span>}
      {may('OPERATE') && <button onClick={() => setAsked(now)}>{now.blocked ? 'Unblock' : 'Block'}</button>}
      {asked && <Confirm sender={sender} name={name} was={asked} close={() => setAsked(null)} />}
    </>
  )
}

function Confirm({ sender, name, was, close }: Props & { was: SenderBlock; close: () => void }): JSX.Element {
  const box = useRef<HTMLDialogElement>(null)
  const [busy, setBusy] = useState(false)
  const [failed, fail] = useState('')
  useEffect(() => box.current!.showModal(), [])
  useLeaving(busy, close)
  const submit = async (e: SubmitEvent): Promise<void> => {
    e.preventDefault()
    setBusy(true)
    await ask(was.blocked ? unblock : block, { id: sender }).then(close, (error: Error) => fail(error.message))
    setBusy(false)
    refreshAnswers()
  }
  const verb = was.blocked ? 'Unblock' : 'Block'
  return (
    <dialog ref={box} aria-labelledby="block-title" onClose={() => (busy ? box.current?.showModal() : close())}>
      <form onSubmit={submit}>
        <h2 id="block-title">{verb} <bdi>{name}</bdi></h2>
        <p>
          {was.blocked ? `Blocked by ${was.by} at ${clock(was.at!, {})}. New messages will be answered again. Those that were dropped do not come back.`
            : 'All messages of this sender will be dropped unread, by every agent, also those that wait now. You can unblock the sender here.'}
        </p>
        {failed && <p class="warn" role="alert">{failed}</p>}
        <footer>
          <button type="button" disabled={busy} onClick={close}>Cancel</button>
          <button class={was.blocked ? 'do' : 'do danger'} disabled={busy}>{verb}</button>
        </footer>
      </form>
    </dialog>
  )
}

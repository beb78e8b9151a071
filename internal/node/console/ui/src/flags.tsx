// What visitors and operators think of an agent's replies.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useLeaving } from './act'
import { ask, gql } from './api'
import { Badge, type Status } from './badge'
import { More } from './list'
import { may } from './rights'
import type { Flag, FlagKind } from './schema'
import { clock, count } from './words'
import { NotSaved, useWrite } from './write'

const flagging = gql`mutation($handle: ID!, $eventId: ID!, $note: String!) { flagReply(handle: $handle, eventId: $eventId, note: $note) { kind } }`
const unflagging = gql`mutation($handle: ID!, $eventId: ID!) { unflagReply(handle: $handle, eventId: $eventId) }`

/** kinds is in the order of what matters most. */
const kinds: Record<FlagKind, Status> = { NOTED: ['waits', 'Flagged'], BAD: ['bad', 'Marked bad'], GOOD: ['good', 'Marked good'] }

/** FlagBadge stands for all flags of a conversation. */
export function FlagBadge({ flags }: { flags?: Pick<Flag, 'kind'>[] | null }): ComponentChildren {
  const kind = (Object.keys(kinds) as FlagKind[]).find((k) => flags?.some((f) => f.kind === k))
  return kind && <Badge status={kinds[kind]} />
}

export function FlagView({ flag: f }: { flag: Flag }): JSX.Element {
  return (
    <div class="flag">
      <p class="meta"><Badge status={kinds[f.kind] ?? ['plain', f.kind.toLowerCase()]} /><span>by <bdi>{f.by ?? 'the visitor'}</bdi></span><time>{clock(f.at, {})}</time></p>
      {f.note && <p class="verbatim" dir="auto">{f.note}</p>}
    </div>
  )
}

/** OtherFlags has the flags whose replies are not on this page. */
export const OtherFlags = ({ flags }: { flags: Flag[] }): ComponentChildren =>
  flags.length > 0 && <More title={`${count(flags.length, 'flag')} on replies that are not on this page`}>{() => flags.map((f) => <FlagView flag={f} />)}</More>

interface Props { handle: string; eventId: string }

/** ReplyFlags shows the flags of one reply, and lets an operator set its note. While they are not known it has no button, since a note could replace one unseen. */
export function ReplyFlags({ handle, eventId, flags }: Props & { flags?: Flag[] }): JSX.Element {
  const noted = flags?.find((f) => f.kind === 'NOTED')
  const [open, setOpen] = useState(false)
  return (
    <>
      {flags?.map((f) => <FlagView flag={f} />)}
      {flags && may('OPERATE') && <button class="small quiet flag-it" onClick={() => setOpen(true)}>{noted ? 'Change the flag' : 'Flag'}</button>}
      {open && <NoteForm handle={handle} eventId={noted?.eventId ?? eventId} note={noted?.note ?? null} close={() => setOpen(false)} />}
    </>
  )
}

function NoteForm({ handle, eventId, note, close }: Props & { note: string | null; close: () => void }): JSX.Element {
  const box = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState(note ?? '')
  const { busy, failure, run } = useWrite()
  useEffect(() => box.current!.showModal(), [])
  useLeaving(busy, close)
  const write = (mutation: string, more?: object): void => run(mutation, async () => {
    await ask(mutation, { handle, eventId, ...more })
    box.current!.close() // returns the focus to the button
    close()
  })
  const submit = (e: SubmitEvent): void => {
    e.preventDefault()
    write(flagging, { note: text.trim() })
  }
  return (
    <dialog ref={box} aria-labelledby="flag-title" onClose={() => (busy ? box.current?.showModal() : close())}>
      <form onSubmit={submit}>
        <h2 id="flag-title">Flag this reply</h2>
        <label>What is wrong with it <textarea rows={4} maxLength={2000} dir="auto" readOnly={busy} value={text} onInput={(e) => setText(e.currentTarget.value)} /></label>
        <p class="soft">The agent does not see the note. The customer sees it only in an export of her data.</p>
        {failure && <NotSaved error={failure} />}
        <footer>
          {note !== null && <button type="button" class="danger" disabled={busy} onClick={() => write(unflagging)}>Remove the flag</button>}
          <button type="button" disabled={busy} onClick={close}>Cancel</button>
          <button class="do" disabled={busy || !text.trim()}>Save</button>
        </footer>
      </form>
    </dialog>
  )
}

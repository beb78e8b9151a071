// Erasing a customer: what it would erase, the reason, and the receipt.
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useLeaving } from './act'
import { useAnswer } from './answer'
import { ask, gql } from './api'
import { More, Unseen } from './list'
import type { Erasure, Remnant } from './schema'
import { clock } from './words'

const receipt = `id done seats maskedUntil found { place count what } shared { handle id } masked { place what stays } unreached { place what stays }`
const erase = gql`mutation($sender: String, $conversation: String, $dryRun: Boolean, $reason: String!) {
  erase(sender: $sender, conversation: $conversation, dryRun: $dryRun, reason: $reason) { ${receipt} }
}`
const progress = gql`query($id: ID!) { erasure(id: $id) { ${receipt} } }`

const patience = 40_000 // milliseconds; the node answers after about 20 seconds

/** places has the owner's words for where the node names its own parts. */
const places: Record<string, string> = {
  memory: 'things that agents remember', records: 'records of what agents read and did', attachments: 'messages with files', waiting: 'messages that wait',
  parked: 'messages that were set aside', jobs: 'approvals, questions and jobs', completions: 'replies of agents, which are hidden',
}

/** Erasable has a sender, a conversation, or both. */
export interface Erasable { name: string; sender: string | null; conversation: string | null }

export function EraseDialog({ of, close }: { of: Erasable; close: (erased: boolean) => void }): JSX.Element {
  const box = useRef<HTMLDialogElement>(null)
  const [begun, setBegun] = useState<Erasure | null>(null)
  const [busy, setBusy] = useState(false)
  useEffect(() => box.current!.showModal(), [])
  useLeaving(busy || !!begun, () => close(false))
  return (
    <dialog ref={box} class="erase" aria-labelledby="erase-title" onClose={() => (busy ? box.current?.showModal() : close(!!begun))}>
      {begun ? <Receipt begun={begun} close={() => close(true)} /> : <Request of={of} busy={busy} setBusy={setBusy} began={setBegun} cancel={() => close(false)} />}
    </dialog>
  )
}

interface RequestProps { of: Erasable; busy: boolean; setBusy: (busy: boolean) => void; began: (e: Erasure) => void; cancel: () => void }

function Request({ of, busy, setBusy, began, cancel }: RequestProps): JSX.Element {
  const [kind, setKind] = useState<'sender' | 'conversation'>(of.sender ? 'sender' : 'conversation')
  const [failed, fail] = useState('')
  const whom = { [kind]: of[kind] }
  const { got, why } = useAnswer<{ erase: Erasure }>(erase, { ...whom, dryRun: true, reason: 'preview' })
  const submit = async (e: SubmitEvent): Promise<void> => {
    e.preventDefault()
    const reason = (new FormData(e.currentTarget as HTMLFormElement).get('reason') as string).trim()
    setBusy(true)
    fail('')
    await ask<{ erase: Erasure }>(erase, { ...whom, reason }, undefined, patience).then((done) => began(done.erase), (error: Error) => fail(error.message))
    setBusy(false)
  }
  const option = (value: typeof kind, label: string): JSX.Element => (
    <label><input type="radio" name="kind" disabled={busy} checked={kind === value} onChange={() => setKind(value)} /> <span>{label} <code>{of[value]}</code></span></label>
  )
  return (
    <form onSubmit={submit}>
      <h2 id="erase-title">Erase <bdi>{of.name}</bdi></h2>
      <div role="radiogroup" aria-label="What to erase">
        {of.sender && option('sender', 'All of this customer')}
        {of.conversation && option('conversation', 'This conversation')}
      </div>
      <div role="status">
        {got ? <Found erasure={got.erase} lead="This would erase" /> : why ? <p class="warn">{why}</p> : <p class="soft">Looking for what would be erased</p>}
      </div>
      <label>Reason, which the log keeps for good. Do not name the customer. <input name="reason" required maxLength={500} autocomplete="off" /></label>
      {failed && <p class="warn" role="alert">{failed}</p>}
      <footer>
        <button type="button" disabled={busy} onClick={cancel}>Cancel</button>
        <button class="do danger" disabled={!got || busy}>{busy ? 'Erasing' : 'Erase for good'}</button>
      </footer>
    </form>
  )
}

function Found({ erasure: { found, seats }, lead }: { erasure: Erasure; lead: string }): JSX.Element {
  if (found.length === 0) return <p>Nothing was found.</p>
  return (
    <>
      <p>{lead}, on {seats.join(', ')}:</p>
      <table class="found"><tbody>{found.map((f) => <tr><td>{places[f.place] ?? f.what}</td><td>{f.count.toLocaleString('en')}</td></tr>)}</tbody></table>
    </>
  )
}

const Remnants = ({ list }: { list: Remnant[] }): JSX.Element => (
  <table class="remnants">
    <thead><tr><th>What</th><th>Stays</th></tr></thead>
    <tbody>{list.map((r) => <tr><td>{r.what}</td><td class="soft">{r.stays.split('`').map((part, i) => (i % 2 ? <code>{part}</code> : part))}</td></tr>)}</tbody>
  </table>
)

function Receipt({ begun, close }: { begun: Erasure; close: () => void }): JSX.Element {
  const [erasure, setErasure] = useState(begun)
  const { got, why } = useAnswer<{ erasure: Erasure | null }>(progress, { id: begun.id }, erasure.done ? 0 : 1000)
  if (got?.erasure && got.erasure !== erasure && !erasure.done) setErasure(got.erasure)
  const { id, done, shared, masked, maskedUntil, unreached } = erasure
  return (
    <form onSubmit={(e) => { e.preventDefault(); close() }}>
      <h2 id="erase-title" aria-live="polite">{done ? 'Erased' : 'Erasing goes on, also if you close this'}</h2>
      {!done && <Unseen why={why} old />}
      <div><Found erasure={erasure} lead={done ? 'This was erased' : 'Found so far'} /></div>
      {shared.length > 0 && <p class="warn">These rows of memory were kept, because others need them: {shared.map((row) => `${row.handle} ${row.id}`).join(', ')}</p>}
      {masked.length > 0 && <More title={`Hidden, and still on disk${maskedUntil ? ` (replies until ${clock(maskedUntil, {})})` : ''}`}>{() => <Remnants list={masked} />}</More>}
      <details open><summary>What an erasure cannot reach</summary><Remnants list={unreached} /></details>
      <p class="soft">Receipt <code>{id}</code></p>
      <footer><button class="do" ref={(button) => { if (document.activeElement === document.body) button?.focus({ preventScroll: true }) }}>Close</button></footer>
    </form>
  )
}

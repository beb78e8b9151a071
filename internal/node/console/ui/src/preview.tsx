// A reply as it is being written.
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { follow, gql } from './api'
import { Badge, SeatLink } from './badge'
import { pause } from './fleet'
import { More } from './list'
import { Markdown } from './markdown'
import type { Preview } from './schema'
import { Steps } from './steps'
import { toolName } from './words'

const previews = gql`subscription($handle: ID!, $eventId: ID!) { previews(handle: $handle, eventId: $eventId) { kind text tool } }`

const maxText = 256 << 10 // characters

interface Draft { text: string; tool: string | null }
const blank: Draft = { text: '', tool: null }

function next(draft: Draft, { kind, text, tool }: Preview): Draft {
  if (kind === 'TEXT') return { text: (draft.text + text).slice(0, maxText), tool: null }
  return kind === 'STEP' ? { ...draft, tool } : kind === 'RESET' ? blank : draft
}

/** LiveReply follows the turn that works on some mail. */
export function LiveReply({ handle, eventId }: { handle: string; eventId: string }): JSX.Element {
  const [draft, setDraft] = useState(blank)
  useEffect(() => {
    const stop = new AbortController()
    const watch = async (): Promise<void> => {
      for (let wait = 1000; !stop.signal.aborted; wait = Math.min(2 * wait, 30_000)) {
        try {
          let seen = blank // a subscription begins with the attempt
          for await (const got of follow<{ previews: Preview }>(previews, { handle, eventId }, stop.signal)) setDraft(seen = next(seen, got.previews))
          return
        } catch {
          await pause(wait) // the reply comes with the turn all the same
        }
      }
    }
    void watch()
    return () => stop.abort()
  }, [handle, eventId])
  return (
    <div class="message live">
      <p class="meta"><SeatLink handle={handle} /><Badge status={['good', draft.tool ? `uses ${toolName(draft.tool)}` : draft.text ? 'writing' : 'working']} /></p>
      {draft.text && <div aria-live="off"><Markdown text={draft.text} /></div>}
      <More title="Steps so far">{() => <Steps handle={handle} eventId={eventId} live />}</More>
    </div>
  )
}

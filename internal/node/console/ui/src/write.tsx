// What the forms that write to the estate share.
import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { refreshAnswers } from './answer'
import { Refused, SignedOut } from './api'
import { newId } from './send'

export interface Write {
  busy: boolean
  failure: Error | null
  /** run makes one write at a time. Until one succeeds, the same intent gets the same idempotency key. */
  run: (intent: unknown, write: (op: string) => Promise<void>) => void
}

export function useWrite(): Write {
  const ops = useRef(new Map<string, string>())
  const running = useRef(false) // a second click can come before the next render
  const [busy, setBusy] = useState(false)
  const [failure, setFailure] = useState<Error | null>(null)
  const run: Write['run'] = (intent, write) => {
    if (running.current) return
    const key = JSON.stringify(intent)
    if (!ops.current.has(key)) ops.current.set(key, newId())
    setBusy((running.current = true))
    setFailure(null)
    void write(ops.current.get(key)!).then(() => ops.current.clear(), setFailure).finally(() => {
      setBusy((running.current = false))
      refreshAnswers()
    })
  }
  return { busy, failure, run }
}

/** NotSaved says why a write has failed, and whether it may have been made all the same. */
export function NotSaved({ error }: { error: Error }): JSX.Element {
  const why = error instanceof SignedOut ? 'you are signed out' : error.message.replace(/^[A-Z_]+: /, '')
  const refused = error.cause || error instanceof Refused || error instanceof SignedOut
  return <p class="warn" role="alert">{refused ? `Not saved: ${why}.` : `This may not have been saved: ${why}. It is safe to try again.`}</p>
}

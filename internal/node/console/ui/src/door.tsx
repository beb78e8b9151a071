// The page for those who are not signed in.
import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { signIn } from './api'
import { SignInButton } from './provider'

/** Why the last sign-in failed. */
export const refused = signal<string | null>(null)

/** exchange trades a token for a session, as `tenure open` does. The page keeps no token. */
async function exchange(token: string): Promise<string | null> {
  const unknown = 'This node does not know that token.'
  if (!/^[ -~]+$/.test(token)) return unknown // no header could carry it
  const answer = await fetch('session/code', { method: 'POST', headers: { 'Authorization': `Bearer ${token}`, 'Content-Type': 'application/json' }, body: '{}' })
  if (answer.status === 401) return unknown
  const said = await answer.json()
  return answer.ok ? signIn(said.code) : said.errors[0].message
}

export function Door(): JSX.Element {
  const [busy, setBusy] = useState(false)
  useLayoutEffect(() => { // `tenure open` signs in another tab, and this one may have the address that a notice led to
    const stop = new AbortController()
    addEventListener('storage', (e) => e.newValue && location.reload(), { signal: stop.signal })
    return () => stop.abort()
  }, [])
  const submit = async (e: SubmitEvent): Promise<void> => {
    e.preventDefault()
    const token = (new FormData(e.currentTarget as HTMLFormElement).get('token') as string).trim()
    setBusy(true)
    refused.value = await exchange(token).catch(() => 'The node did not answer, so you are not signed in.')
    if (refused.value) setBusy(false)
    else location.reload()
  }
  return (
    <main class="door">
      <div class="card stack">
        <h1>Sign in to Tenure</h1>
        {refused.value && <p class="warn" role="alert">{refused.value}</p>}
        <SignInButton onRefused={(why) => (refused.value = why)} />
        <form onSubmit={submit}>
          <label>API token <input name="token" type="password" required autocomplete="off" /></label>
          <button disabled={busy}>Sign in with a token</button>
        </form>
        <div>
          <p class="soft">Or run this on a machine that has a token:</p>
          <pre>tenure open --addr {location.origin + location.pathname.replace(/\/$/, '')}</pre>
        </div>
      </div>
    </main>
  )
}

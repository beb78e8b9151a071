// Signing in through the company's OpenID Connect provider, which sends the browser back to this page.
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { keepKey } from './api'

/** The ticket stays in this tab, so that an address from somebody else signs nobody in. */
const flowName = new URL('sign-in', location.href).pathname
interface Flow { ticket: string; hash: string }

async function call<T>(method: string, body?: object): Promise<T> {
  const sent = body && { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) }
  const said = await fetch('sign-in', { method, ...sent }).then((answer) => answer.json()).catch(() => {
    throw new Error('the node does not answer')
  })
  if (said.errors) throw new Error(said.errors[0].message)
  return said
}

const refusal = (e: Error) => `You are not signed in: ${e.message}.`

async function begin() {
  const { url, ticket } = await call<{ url: string; ticket: string }>('POST', { redirect: location.origin + location.pathname })
  sessionStorage.setItem(flowName, JSON.stringify({ ticket, hash: location.hash } satisfies Flow))
  location.assign(url)
}

/** finishSignIn takes the provider's answer out of the page's address, if it has one, and returns why it was refused. */
export async function finishSignIn(): Promise<string | null> {
  const query = location.search
  if (!new URLSearchParams(query).has('state')) return null
  const flow: Flow = JSON.parse(sessionStorage.getItem(flowName) ?? '{"ticket": "", "hash": ""}')
  sessionStorage.removeItem(flowName)
  history.replaceState(null, '', location.pathname + flow.hash)
  dispatchEvent(new HashChangeEvent('hashchange'))
  try {
    keepKey((await call<{ key: string }>('PUT', { ticket: flow.ticket, query })).key)
    return null
  } catch (e) {
    return refusal(e as Error)
  }
}

/** SignInButton shows nothing unless the node has a provider. */
export function SignInButton({ onRefused }: { onRefused: (why: string) => void }): JSX.Element | null {
  const [available, setAvailable] = useState(false)
  useEffect(() => { call<{ available: boolean }>('GET').then((said) => setAvailable(said.available), () => {}) }, [])
  if (!available) return null
  return <p><button class="do" onClick={() => begin().catch((e) => onRefused(refusal(e)))}>Sign in with your company account</button></p>
}

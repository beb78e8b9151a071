import { createClient } from 'graphql-ws'

/** The node asks for a session, and there is none or it has ended. */
export class SignedOut extends Error {}

/** The node is too busy to answer in time. */
export class Late extends Error {}

/** The node is not there, or cannot be reached. */
export class Away extends Error {}

/** The node will never answer this question. */
export class Refused extends Error {}
const final = ['BAD_REQUEST', 'TOO_COMPLEX', 'BEFORE_HISTORY', 'FORBIDDEN']

/** The node cannot answer now, as while a seat moves to another node. */
export class Unavailable extends Error {}
const passing = ['UNAVAILABLE', 'NO_HOLDER', 'HOLDER_UNAVAILABLE']

export const patience = 10_000 // milliseconds for an answer

/**
 * key is the half of the session that only this page has: browsers send the cookie to other ports of the host, too. A
 * proxy may serve several nodes under one origin, so its name has the path.
 */
const keyName = new URL('session', location.href).pathname
const key = () => localStorage.getItem(keyName) ?? 'none'
export const keepKey = (value: string) => localStorage.setItem(keyName, value)

/** Keyed names the key as a protocol, because a WebSocket takes no headers. */
class Keyed extends WebSocket {
  constructor(url: string, protocol: string) { super(url, [protocol, key()]) }
}

/** parse keeps whole numbers that a double would round, such as ids in a call's arguments, for JSON.stringify to write. */
function parse(text: string) {
  const { rawJSON } = JSON as { rawJSON?: (source: string) => unknown }
  if (!rawJSON || !/[:,[]-?\d{16}/.test(text)) return JSON.parse(text)
  return JSON.parse(text, (_, value, context?: { source: string }) => (Number.isInteger(value) && !Number.isSafeInteger(value) ? rawJSON(context!.source) : value))
}

/** gql marks queries, which schema.mjs checks against the schema. */
export const gql = String.raw

/**
 * ask sends a query. It gives up when stop is aborted or the time is over, and then the node stops working on it.
 * Fields that cannot be seen now are missing from the answer, and not null as what does not exist. If all are, it throws why.
 * With whole, a field is also missing if anything below it cannot be seen.
 */
export async function ask<T>(query: string, variables?: object, stop?: AbortSignal, within = patience, whole = false): Promise<T> {
  const late = AbortSignal.timeout(within)
  const failed = () => {
    throw late.aborted ? new Late(`the node has not answered within ${within / 1000} seconds`) : new Away('the node does not answer')
  }
  const answer = await fetch('graphql', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'Tenure-Session': key() },
    body: JSON.stringify({ query, variables }),
    signal: stop ? AbortSignal.any([late, stop]) : late,
  }).catch(failed)
  if (answer.status === 401) throw new SignedOut()
  const { data, errors } = await answer.text().then(parse).catch(failed)
  if (!data || (errors && Object.values(data).every((field) => field === null))) {
    const why = errors?.[0]
    const code = why?.extensions?.code
    const Failure = final.includes(code) ? Refused : passing.includes(code) ? Unavailable : Error
    throw new Failure(why?.message ?? answer.statusText, { cause: why?.extensions?.refusal })
  }
  for (const { path } of errors ?? []) if (path && (whole || data[path[0]] === null)) delete data[path[0]]
  return data
}

/** download fetches a file of the API as bytes without a type. */
export async function download(path: string, signal?: AbortSignal): Promise<Blob> {
  const answer = await fetch(path, { headers: { 'Tenure-Session': key() }, signal })
  if (!answer.ok) throw new Error((await answer.json().catch(() => null))?.errors?.[0]?.message ?? answer.statusText)
  return new Blob([await answer.arrayBuffer()], { type: 'application/octet-stream' })
}

const silence = 50_000 // milliseconds without a word; the node pings every 20 seconds

/** follow yields what a subscription sends, and throws when the connection breaks or is silent for too long. */
export async function* follow<T>(query: string, variables: object, stop: AbortSignal): AsyncGenerator<T> {
  stop.throwIfAborted()
  const url = new URL('graphql', location.href)
  url.protocol = url.protocol.replace('http', 'ws')
  let quiet: ReturnType<typeof setTimeout> | undefined
  const heard = () => {
    clearTimeout(quiet)
    quiet = setTimeout(end, silence)
  }
  const client = createClient({ url: url.href, webSocketImpl: Keyed, retryAttempts: 0, connectionAckWaitTimeout: 10_000, on: { message: heard } })
  const end = () => client.terminate()
  heard()
  stop.addEventListener('abort', end)
  try {
    for await (const { data, errors } of client.iterate<T>({ query, variables: variables as Record<string, unknown> })) {
      if (!data) throw new Error(errors?.[0]?.message)
      yield data
    }
  } finally {
    clearTimeout(quiet)
    stop.removeEventListener('abort', end)
    client.dispose()
  }
}

/** signIn exchanges the code in the page's address for a session. */
export async function signIn(code: string): Promise<string | null> {
  const answer = await fetch('session', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ code }),
  })
  const said = await answer.json()
  if (!answer.ok) return said.errors[0].message
  keepKey(said.key)
  return null
}

export function signOut() {
  const headers = { 'Tenure-Session': key() }
  localStorage.removeItem(keyName)
  return fetch('session', { method: 'DELETE', headers })
}

// The routes below /chat/HANDLE, as docs/reference/web-chat.md describes them.
import { language, t, type Words } from './words'

export interface Settings extends Words {
  title: string
  greeting: string
  require_sign_in: boolean
  max_text: number
  max_files: number
  max_file_bytes: number
  escalates?: boolean
}

/** A Mark is what the visitor thinks of a reply. The empty one takes a mark back. */
export type Mark = 'good' | 'bad' | ''

export interface Entry {
  id: string
  from: 'visitor' | 'agent' | 'notice'
  text: string
  files?: { name: string; bytes: number }[]
  to?: string
  by?: string // the person who wrote it in the agent's place
  notice?: string
  markable?: boolean
  mark?: Mark
  at: string
}

export type State = 'idle' | 'working' | 'queued' | 'person' | 'delayed' | 'failed'

export type ChatEvent =
  | { name: 'message'; data: Entry }
  | { name: 'text'; data: { text: string } }
  | { name: 'status'; data: { state: State } }
  | { name: 'ready' | 'reset' | 'ping' }

/** A Refusal is an answer that a retry would get too. Any other error may pass. */
export class Refusal extends Error {
  constructor(message: string, readonly status: number) {
    super(message)
  }
}

const silence = 40_000 // the node sends a ping every 15 s

export async function request(url: string, token: string, init: RequestInit = {}, lang = language()): Promise<Response> {
  const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...(init.headers as Record<string, string>) }
  const response = await fetch(`${url}?lang=${encodeURIComponent(lang)}`, { credentials: 'omit', signal: AbortSignal.timeout(silence), ...init, headers })
  if (response.ok) return response
  const body = (await response.json().catch(() => ({}))) as { errors?: { message: string }[] }
  const message = body.errors?.[0]?.message ?? t('refused')
  throw response.status >= 500 || response.headers.has('Retry-After') ? new Error(message) : new Refusal(message, response.status)
}

export async function post(base: string, token: string, id: string, text: string, files: File[]): Promise<void> {
  const form = new FormData()
  form.append('text', text)
  for (const file of files) form.append('file', file)
  await request(`${base}/messages`, token, { method: 'POST', headers: { 'Idempotency-Key': id }, body: form, signal: AbortSignal.timeout(files.length ? 300_000 : silence) })
}

export async function askForPerson(base: string, token: string, id: string): Promise<void> {
  await request(`${base}/person`, token, { method: 'POST', headers: { 'Idempotency-Key': id } })
}

export async function feedback(base: string, token: string, id: string, mark: Mark): Promise<void> {
  await request(`${base}/feedback`, token, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ id, mark }) })
}

/** openStream uses POST, because some tunnels hold back the answer to a GET until it ends. */
async function openStream(url: string, token: string, signal: AbortSignal): Promise<Response> {
  try {
    return await request(url, token, { method: 'POST', signal })
  } catch (error) {
    // An older node takes only GET. To a page of another origin, its refusal looks like a fault of the network.
    if (error instanceof TypeError || (error instanceof Refusal && error.status === 405)) return request(url, token, { signal })
    throw error
  }
}

/** listen reads events until the stream ends, falls silent or is stopped. EventSource cannot send a token. */
export async function listen(base: string, token: string, stop: AbortSignal, take: (event: ChatEvent) => void): Promise<void> {
  stop.throwIfAborted()
  const connection = new AbortController()
  const abort = (): void => connection.abort()
  let watchdog = setTimeout(abort, silence)
  stop.addEventListener('abort', abort)
  try {
    const { body } = await openStream(`${base}/events`, token, connection.signal)
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
    for (let rest = ''; reader;) {
      const { done, value } = await reader.read()
      if (done || stop.aborted) return
      clearTimeout(watchdog)
      watchdog = setTimeout(abort, silence)
      const blocks = (rest + value).split('\n\n')
      rest = blocks.pop() ?? ''
      for (const block of blocks) {
        const [name = '', data = ''] = block.split('\n').map((line) => line.slice(line.indexOf(' ') + 1))
        take({ name, data: JSON.parse(data) as unknown } as ChatEvent)
      }
    }
  } finally {
    clearTimeout(watchdog)
    stop.removeEventListener('abort', abort)
    abort()
  }
}

/** backoff waits before a retry, at random so that the visitors of a lost node do not all return at once. */
export const backoff = (failures: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, Math.min(250 * 2 ** failures, 10_000) * (0.5 + Math.random())))

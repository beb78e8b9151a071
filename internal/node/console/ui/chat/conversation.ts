// One visitor's conversation: what was said, what is yet to be sent, and the connection.
import { askForPerson, backoff, type ChatEvent, type Entry, feedback, listen, type Mark, post, Refusal, request, type State } from './api'
import { load, save, type Saved } from './saved'
import { t } from './words'

export interface Outgoing {
  id: string
  text: string
  files: File[]
  state: 'sending' | 'sent' | 'failed'
}

/** A User is one whom the site has signed in. renew gets a token when the last has expired. */
export interface User {
  token: string
  renew?: () => string | Promise<string>
}

const maxFailures = 15 // about two minutes; then the visitor decides
const maxAskFailures = 6 // long enough for a seat to move

const newID = (): string => Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, '0')).join('')

/** subject reads a token's user, which only keeps the saved state of users apart. */
function subject(token: string): string {
  try {
    return String((JSON.parse(atob((token.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/'))) as { sub: unknown }).sub)
  } catch {
    return '?'
  }
}

export class Conversation {
  readonly key: string
  entries: Entry[] = []
  outgoing: Outgoing[]
  draft = '' // the reply so far
  state: State = 'idle'
  ready = false // the transcript has been read
  offline = false
  asked: 'sending' | 'sent' | undefined // for a person, and the seat has said nothing since
  problem = ''
  changed: () => void = () => {}
  refused: (message: Outgoing) => void = () => {}

  private token: Promise<string> | undefined
  private stream: AbortController | undefined
  private wanted = false
  private flushing = false
  private readonly marking = new Map<Entry, Mark>() // chosen, and not yet stored

  constructor(private readonly base: string, readonly user?: User) {
    this.key = `tenure-chat ${base} ${user ? subject(user.token) : ''}`
    this.outgoing = (this.saved.unsent ?? []).map((m) => ({ ...m, files: [], state: 'sending' }))
    void this.flush()
  }

  get saved(): Saved {
    return load(this.key)
  }

  get unread(): boolean {
    const last = this.entries.at(-1)
    return this.ready && last !== undefined && last.from !== 'visitor' && last.id !== this.saved.seen
  }

  /** withPerson says whether the seat's last word was a person's, or that one will answer. */
  get withPerson(): boolean {
    const last = this.entries.findLast((e) => e.from !== 'visitor')
    return Boolean(last?.by) || last?.notice === 'escalated'
  }

  markRead(): void {
    if (this.unread) save(this.key, { seen: this.entries.at(-1)?.id })
  }

  /** connect keeps the stream open while it is wanted. Somebody who has never written has none. */
  connect(wanted = this.wanted): void {
    this.wanted = wanted
    if (!wanted) {
      this.stream?.abort()
      this.stream = undefined
    } else if (!this.stream && (this.user || this.saved.token)) {
      this.stream = new AbortController()
      void this.follow(this.stream.signal)
    }
  }

  /** reread drops the transcript, whose notices the node has worded. The next connection brings it again. */
  reread(): void {
    this.connect(false)
    Object.assign(this, { entries: [], ready: false, problem: '' })
  }

  /** close leaves the conversation. An anonymous one that is forgotten cannot be opened again. */
  close(forget: boolean): void {
    this.connect(false)
    this.changed = this.refused = () => {}
    if (forget) {
      this.outgoing = []
      save(this.key, { token: undefined, wrote: undefined, seen: undefined, unsent: [] })
    }
  }

  send(text: string, files: File[]): void {
    const id = newID()
    this.outgoing.push({ id, text, files, state: 'sending' })
    save(this.key, { wrote: Date.now(), unsent: [...this.saved.unsent ?? [], ...files.length ? [] : [{ id, text }]] })
    this.retry()
  }

  async askForPerson(): Promise<void> {
    const id = newID()
    Object.assign(this, { asked: 'sending', problem: '' })
    this.changed()
    for (let failures = 1; this.asked === 'sending'; failures++) {
      try {
        await this.authorized((token) => askForPerson(this.base, token, id))
        this.asked = this.withPerson ? undefined : 'sent' // the notice may have come first
        save(this.key, { wrote: Date.now() })
        this.connect()
      } catch (e) {
        if (e instanceof Refusal || failures === maxAskFailures) Object.assign(this, { asked: undefined, problem: e instanceof Refusal ? e.message : t('no_person') })
        else await backoff(failures)
      }
    }
    this.changed()
  }

  markOf(reply: Entry): Mark {
    return this.marking.get(reply) ?? reply.mark ?? ''
  }

  /** mark shows the choice at once, and undoes it if it is not stored. One request runs for a reply, so the last choice wins. */
  async mark(reply: Entry, mark: Mark): Promise<void> {
    const running = this.marking.has(reply)
    this.marking.set(reply, mark)
    this.problem = ''
    this.changed()
    if (running) return
    try {
      do {
        const chosen = this.markOf(reply)
        await this.authorized((token) => feedback(this.base, token, reply.id, chosen))
        reply.mark = chosen
      } while (this.markOf(reply) !== reply.mark)
    } catch {
      this.problem = t('not_marked')
    }
    this.marking.delete(reply)
    this.changed()
  }

  retry(): void {
    for (const m of this.outgoing) if (m.state === 'failed') m.state = 'sending'
    this.problem = ''
    this.changed()
    void this.flush()
  }

  /** authorized calls use with the token, and once more with a new one if that is refused. */
  private async authorized(use: (token: string) => Promise<void>): Promise<void> {
    for (let again = false; ; again = true) {
      const token = this.token ??= this.getToken(again)
      try {
        return await use(await token.catch((e: unknown) => {
          this.token = undefined
          throw e
        }))
      } catch (e) {
        if (again || !(e instanceof Refusal) || e.status !== 401) throw e
        if (this.token === token) this.token = undefined
      }
    }
  }

  private async getToken(expired: boolean): Promise<string> {
    const { user } = this
    if (user) return user.token = expired && user.renew ? await user.renew() : user.token
    const before = this.saved.token
    const { token } = (await (await request(`${this.base}/visitor`, before ?? '', { method: 'POST' })).json()) as { token: string }
    const now = this.saved.token
    if (now && now !== before) return now // another tab was first
    save(this.key, { token })
    return token
  }

  /** flush sends messages in order. A repeat has the same id, so the seat works on it once. */
  private async flush(): Promise<void> {
    if (this.flushing) return
    this.flushing = true
    for (let failures = 0; ;) {
      const m = this.outgoing.find((o) => o.state === 'sending')
      if (!m) break
      try {
        await this.authorized((token) => post(this.base, token, m.id, m.text, m.files))
        m.state = 'sent'
        failures = 0
        this.settle(m.id)
        this.connect()
      } catch (e) {
        if (e instanceof Refusal) {
          this.outgoing = this.outgoing.filter((o) => o !== m)
          this.problem = e.message
          this.settle(m.id)
          this.refused(m)
        } else if (++failures < (m.files.length ? 3 : maxFailures)) {
          await backoff(failures)
        } else {
          for (const o of this.outgoing) if (o.state === 'sending') o.state = 'failed'
          this.problem = t('not_sent')
        }
      }
      this.changed()
    }
    this.flushing = false
  }

  private settle(id: string): void {
    save(this.key, { unsent: this.saved.unsent?.filter((m) => m.id !== id) })
  }

  private async follow(stop: AbortSignal): Promise<void> {
    for (let failures = 0; !stop.aborted; failures++) {
      try {
        await this.authorized((token) => listen(this.base, token, stop, (event) => {
          if (event.name === 'ready') failures = 0
          this.take(event)
          this.changed()
        }))
      } catch (e) {
        if (e instanceof Refusal && !stop.aborted) {
          this.problem = e.message
          this.stream = undefined
          return this.changed()
        }
      }
      this.offline = failures > 1 && !stop.aborted
      this.changed()
      await backoff(failures)
    }
  }

  private take(event: ChatEvent): void {
    switch (event.name) {
      case 'message':
        return this.add(event.data)
      case 'ready': // the node now repeats the reply so far, and what the work waits for
        Object.assign(this, { ready: true, offline: false, draft: '', state: 'idle' })
        return
      case 'text':
        this.draft += event.data.text
        this.state = 'working'
        return
      case 'reset':
        this.draft = ''
        return
      case 'status':
        this.state = event.data.state
        if (this.state !== 'working') this.draft = ''
    }
  }

  /** add takes an entry once, although each connection begins with the whole transcript. Only its mark can have changed. */
  private add(entry: Entry): void {
    const known = this.entries.find((e) => e.id === entry.id && e.from === entry.from)
    if (known) {
      Object.assign(known, { markable: entry.markable, mark: entry.mark })
      return
    }
    if (entry.from !== 'visitor') {
      Object.assign(this, { draft: '', state: 'idle' })
      if (this.asked === 'sent') this.asked = undefined
      this.entries.push(entry)
      return
    }
    const reply = this.entries.findIndex((e) => e.to === entry.id) // a quick one is stored before its question
    this.entries.splice(reply < 0 ? this.entries.length : reply, 0, entry)
    this.outgoing = this.outgoing.filter((m) => m.id !== entry.id)
  }
}

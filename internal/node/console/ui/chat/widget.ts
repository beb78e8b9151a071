// The chat's frame: a button and a dialog on a site, or the whole of its own page.
import type { Settings } from './api'
import { Composer } from './composer'
import { Conversation, type User } from './conversation'
import { button, fixedButton, h, say } from './dom'
import { flag } from './saved'
import css from './style.css?inline'
import { Transcript } from './transcript'
import { language, t, useWords, type Words } from './words'

const expectReplies = 7 * 24 * 3600_000 // after the last message, a closed chat looks for them
const narrow = (): boolean => matchMedia('(max-width: 480px), (max-height: 480px)').matches

export class Widget {
  readonly host = document.createElement('tenure-chat')
  private readonly alert = h('p', { role: 'alert' })
  private readonly launcher = button('launcher', '', 'chat', () => this.toggle(!this.isOpen))
  private readonly restart = fixedButton('plain', 'restart', 'restart', () => this.startOver())
  private readonly ask = h('button', { type: 'button', class: 'ask' })
  private readonly transcript: Transcript
  private readonly composer: Composer
  private readonly dialog: HTMLDialogElement | undefined
  private conversation: Conversation
  private scheduled = false

  constructor(private readonly base: string, private readonly settings: Settings, page: boolean, user?: User) {
    useWords(settings)
    this.conversation = this.begin(user)
    this.transcript = new Transcript(settings.greeting, () => this.conversation.retry())
    this.composer = new Composer(settings, (text, files) => {
      this.conversation.send(text, files)
      this.transcript.toEnd()
    }, (problem) => {
      this.conversation.problem = problem
      this.update()
    })
    this.ask.addEventListener('click', () => {
      void this.conversation.askForPerson()
      this.transcript.toEnd()
      this.takeFocus() // the button is about to go
    })
    const parts = [
      h('div', { class: 'header' }, h(page ? 'h1' : 'h2', { dir: 'auto' }, settings.title), this.restart, !page && fixedButton('plain', 'close', 'close', () => this.toggle(false))),
      this.transcript.element, this.ask, this.alert, this.composer.element,
    ]
    this.dialog = page ? undefined : h('dialog', { class: 'panel', 'aria-label': settings.title }, ...parts)
    this.dialog?.addEventListener('close', () => this.isOpen || this.toggle(false))
    this.dialog?.addEventListener('keydown', (e) => {
      e.stopPropagation() // the site's shortcuts cannot see that a field has the focus
      if (e.key === 'Escape' && !e.isComposing) this.toggle(false)
    })
    const root = this.host.attachShadow({ mode: 'open' })
    const sheet = new CSSStyleSheet() // a site's policy for styles does not block this
    sheet.replaceSync(css)
    root.adoptedStyleSheets = [sheet]
    root.append(...this.dialog ? [this.launcher, this.dialog] : [h('div', { class: 'page' }, h('main', { class: 'panel' }, ...parts))])
    document.body.append(this.host)
    if (this.dialog && flag(base) && !narrow()) this.dialog.open = true // as on the last page, but without taking the focus
    document.addEventListener('visibilitychange', () => this.connect())
    addEventListener('storage', (e) => {
      if (e.key !== this.conversation.key) return
      if (!this.conversation.user && !this.conversation.saved.token && this.conversation.ready) this.signIn() // another tab started over
      this.connect()
    })
    this.connect()
  }

  private get isOpen(): boolean {
    return this.dialog?.open ?? true
  }

  toggle(open: boolean): void {
    if (!this.dialog) return
    flag(this.base, open)
    if (open && !this.isOpen) {
      if (narrow()) this.dialog.showModal()
      else this.dialog.show()
      this.takeFocus()
    } else if (!open) {
      this.dialog.close()
      this.launcher.focus()
    }
    this.connect()
  }

  private takeFocus(): void {
    const first = narrow() ? this.transcript.element : this.composer.input // a phone's keyboard would cover the messages
    first.focus()
  }

  /** signIn changes to the conversation of a user, or without one to the anonymous one. */
  signIn(user?: User, forget = false): void {
    const { key } = this.conversation
    this.conversation.close(forget)
    this.conversation = this.begin(user)
    if (this.conversation.key !== key) this.composer.clear()
    this.connect()
  }

  /** translate changes the language of the fixed texts. What the visitor has typed stays. */
  translate(words: Words): void {
    if (!words.language || words.language === language()) return
    useWords(words)
    this.conversation.reread()
    this.connect()
  }

  private begin(user?: User): Conversation {
    const c = new Conversation(this.base, user)
    c.changed = () => this.update()
    c.refused = (m) => this.composer.restore(m.text, m.files)
    return c
  }

  private startOver(): void {
    if (!confirm(t('confirm_restart'))) return
    this.signIn(undefined, true)
    this.composer.input.focus()
  }

  private get barred(): boolean {
    return this.settings.require_sign_in && !this.conversation.user
  }

  /** connect spares hidden tabs a stream, since a browser opens only six connections to a host. */
  private connect(): void {
    const c = this.conversation
    c.connect(!document.hidden && !this.barred && (this.isOpen || Date.now() - (c.saved.wrote ?? 0) < expectReplies))
    this.update()
  }

  private update(): void {
    if (this.scheduled) return
    this.scheduled = true
    requestAnimationFrame(() => {
      this.scheduled = false
      const c = this.conversation
      if (this.isOpen) c.markRead()
      this.host.lang = language()
      this.transcript.show(c)
      say(this.alert, this.barred ? t('sign_in') : c.problem)
      this.composer.element.hidden = this.barred
      say(this.ask, t('ask_for_person'))
      this.ask.hidden = !this.settings.escalates || this.barred || c.withPerson || c.asked !== undefined
      this.restart.hidden = Boolean(c.user) || c.entries.length === 0
      this.launcher.title = c.unread ? t('new_reply', { title: this.settings.title }) : this.settings.title
      this.launcher.setAttribute('aria-label', this.launcher.title)
      this.launcher.setAttribute('aria-expanded', String(this.isOpen))
      this.launcher.classList.toggle('unread', c.unread)
    })
  }
}

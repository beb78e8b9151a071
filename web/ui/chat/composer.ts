// Where the visitor writes. What is over a limit stays here, with the reason.
import type { Settings } from './api'
import { button, h } from './dom'
import { size } from './transcript'

export class Composer {
  readonly input = h('textarea', { rows: '1', dir: 'auto', 'aria-label': 'Message', placeholder: 'Write a message' })
  readonly element: HTMLElement
  private readonly chips = h('div', { class: 'chips' })
  private files: File[] = []

  constructor(private readonly settings: Settings, private readonly send: (text: string, files: File[]) => void, private readonly complain: (problem: string) => void) {
    const picker = h('input', { type: 'file', multiple: '', hidden: '' })
    picker.addEventListener('change', () => {
      this.add(Array.from(picker.files ?? []))
      picker.value = ''
    })
    this.input.addEventListener('input', () => this.fit())
    this.input.addEventListener('keydown', (e) => {
      // Enter also ends the composing of a word, and on a phone it is the only way to a new line.
      if (e.key !== 'Enter' || e.shiftKey || e.isComposing || e.keyCode === 229 || matchMedia('(pointer: coarse)').matches) return
      e.preventDefault()
      this.submit()
    })
    this.input.addEventListener('paste', (e) => {
      if (settings.max_files && !e.clipboardData?.getData('text')) this.add(Array.from(e.clipboardData?.files ?? []))
    })
    this.element = h('div', { class: 'composer' }, this.chips, h('div', { class: 'row' },
      ...settings.max_files ? [button('plain', 'Attach files', 'file', () => picker.click()), picker] : [],
      this.input, button('send', 'Send', 'send', () => this.submit())))
  }

  /** restore gives a refused message back. */
  restore(text: string, files: File[]): void {
    this.input.value = [text, this.input.value].filter(Boolean).join('\n')
    this.setFiles([...files, ...this.files].slice(0, this.settings.max_files))
    this.fit()
  }

  clear(): void {
    this.input.value = ''
    this.setFiles([])
    this.fit()
  }

  private submit(): void {
    const text = this.input.value.trim()
    const over = Array.from(text).length - this.settings.max_text
    if (over > 0) return this.complain(`This is too long. Please keep to ${this.settings.max_text} characters.`)
    if (text || this.files.length) {
      this.send(text, this.files)
      this.clear()
    }
    this.input.focus()
  }

  private add(files: File[]): void {
    const { max_files: most, max_file_bytes: largest } = this.settings
    const large = files.find((file) => file.size > largest)
    const all = [...this.files, ...files.filter((file) => file.size <= largest)]
    this.setFiles(all.slice(0, most))
    this.complain(large ? `\u2068${large.name}\u2069 is too large. A file may have ${size(largest)}.` : all.length > most ? `A message may have ${most} files.` : '')
  }

  private setFiles(files: File[]): void {
    this.files = files
    this.chips.replaceChildren(...files.map((file) => h('span', { class: 'chip' }, h('bdi', {}, file.name), button('plain', `Remove ${file.name}`, 'close', () => {
      this.setFiles(this.files.filter((other) => other !== file))
      this.input.focus()
    }))))
  }

  private fit(): void {
    this.input.style.height = 'auto'
    if (this.input.value) this.input.style.height = `${this.input.scrollHeight}px`
  }
}

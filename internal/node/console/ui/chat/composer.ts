// Where the visitor writes. What is over a limit stays here, with the reason.
import type { Settings } from './api'
import { button, fixedButton, h } from './dom'
import { size } from './transcript'
import { label, t } from './words'

export class Composer {
  readonly input = label(label(h('textarea', { rows: '1', dir: 'auto' }), 'label_input', 'aria-label'), 'write_here', 'placeholder')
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
      ...settings.max_files ? [fixedButton('plain', 'attach_files', 'file', () => picker.click()), picker] : [],
      this.input, fixedButton('send', 'send', 'send', () => this.submit())))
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
    if (over > 0) return this.complain(t('too_long', { max: this.settings.max_text }))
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
    if (large) this.complain(t('file_too_large', { name: `\u2068${large.name}\u2069`, size: size(largest) }))
    else this.complain(all.length > most ? t('too_many_files', { max: most }) : '')
  }

  private setFiles(files: File[]): void {
    this.files = files
    this.chips.replaceChildren(...files.map((file) => h('span', { class: 'chip' }, h('bdi', {}, file.name), button('plain', t('remove_file', { name: file.name }), 'close', () => {
      this.setFiles(this.files.filter((other) => other !== file))
      this.input.focus()
    }))))
  }

  private fit(): void {
    this.input.style.height = 'auto'
    if (this.input.value) this.input.style.height = `${this.input.scrollHeight}px`
  }
}

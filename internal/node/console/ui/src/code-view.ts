// CodeMirror, set up for the company document. It is large, so only editor.tsx loads it, when it is needed.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language'
import { type Diagnostic, lintGutter, nextDiagnostic, setDiagnostics } from '@codemirror/lint'
import { search, searchKeymap } from '@codemirror/search'
import type { Text } from '@codemirror/state'
import { EditorView, highlightActiveLineGutter, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view'
import { tags } from '@lezer/highlight'

/** A Finding is a problem or a warning. Its column counts characters, and both count from 1. */
export interface Finding { severity: 'error' | 'warning'; line: number | null; column: number | null; message: string }

export interface CodeView {
  mark(findings: Finding[]): void
  goTo(finding: Finding): void
  destroy(): void
}

const colours = HighlightStyle.define([
  { tag: tags.definition(tags.propertyName), color: 'var(--accent)' },
  { tag: tags.string, color: 'var(--good)' },
  { tag: [tags.comment, tags.labelName], color: 'var(--soft)' },
])

// The marks of the base theme are data: images, which the content security policy forbids.
const underline = (colour: string) => ({ backgroundImage: 'none', textDecoration: `underline wavy ${colour}`, textDecorationSkipInk: 'none', textUnderlineOffset: '3px' })
const control = { color: 'inherit', background: 'var(--panel)', border: '1px solid var(--line)', borderRadius: '6px', font: 'inherit' }

const theme = EditorView.theme({
  '&': { height: '100%', color: 'var(--text)' },
  '&.cm-focused': { outline: 'none' }, // the host has it
  '.cm-scroller': { font: 'inherit' },
  '.cm-content': { caretColor: 'var(--text)' },
  '.cm-line': { paddingLeft: 'calc(8ch + 6px)', textIndent: '-8ch' }, // a wrapped line hangs, so that it cannot pose as a key
  '.cm-gutters': { color: 'var(--soft)', background: 'var(--ground)', borderColor: 'var(--line)' },
  '.cm-activeLineGutter': { color: 'var(--text)', background: 'var(--line)' },
  '.cm-specialChar': { color: 'var(--bad)' },
  '.cm-lintRange-error': underline('var(--bad)'),
  '.cm-lintRange-warning': underline('var(--warn)'),
  '.cm-lint-marker': { content: 'normal', width: '0.8em', height: '0.8em', marginTop: '0.2em' },
  '.cm-lint-marker-error': { background: 'var(--bad)', borderRadius: '50%' },
  '.cm-lint-marker-warning': { background: 'var(--warn)', clipPath: 'polygon(50% 0, 100% 100%, 0 100%)' },
  '.cm-tooltip': { ...control, maxWidth: 'min(36rem, 90vw)', fontFamily: 'system-ui, sans-serif' },
  '.cm-diagnostic-error': { borderColor: 'var(--bad)' },
  '.cm-diagnostic-warning': { borderColor: 'var(--warn)' },
  '.cm-panels': { color: 'var(--text)', background: 'var(--ground)', borderColor: 'var(--line)', fontFamily: 'system-ui, sans-serif' },
  '.cm-textfield, .cm-button, .cm-button:active': control,
  '.cm-panel.cm-search [name=close]': { color: 'inherit', width: '24px', height: '24px' },
  '.cm-panel.cm-search label': { display: 'inline-flex', alignItems: 'center', gap: '2px', fontSize: 'inherit' },
  '.cm-searchMatch': { background: 'var(--line)' },
})

/** span returns the word or quoted text that a finding points at. */
function span(doc: Text, { line, column }: Finding): { from: number; to: number } {
  const { from, to, text } = doc.line(Math.min(line ?? 1, doc.lines))
  const before = [...text].slice(0, (column ?? 1) - 1).join('').length
  const word = text.slice(before).match(/^("[^"]*"|'[^']*'|.(?:(?!:\s|:$)[^\s,\]}])*)/u)?.[0]
  return word ? { from: from + before, to: from + before + word.length } : { from, to }
}

/** open shows a text in host. changed gets every new text, with the line ends that it had. */
export function open(host: HTMLElement, text: string, changed: (text: string) => void): CodeView {
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n'
  const view = new EditorView({
    // In a shadow root CodeMirror uses constructed style sheets. The policy forbids its style elements.
    parent: host.shadowRoot ?? host.attachShadow({ mode: 'open' }),
    doc: text,
    extensions: [
      lintGutter(), lineNumbers(), highlightActiveLineGutter(), history(), search({ top: true }), yaml(), syntaxHighlighting(colours), theme,
      highlightSpecialChars({ addSpecialChars: /[\u202a-\u202c\u2068]/ }), // the rest of those in bidi.ts
      keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap, { key: 'F8', run: nextDiagnostic }]),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': 'Document', tabindex: '0' }),
      EditorView.updateListener.of(({ docChanged, state: { doc } }) => { if (docChanged) changed(doc.sliceString(0, doc.length, lineEnd)) }),
    ],
  })
  view.focus()
  return {
    mark(findings) {
      const placed = findings.filter((f) => f.line).map((f): Diagnostic => ({ ...span(view.state.doc, f), severity: f.severity, message: f.message }))
      view.dispatch(setDiagnostics(view.state, placed))
    },
    goTo(finding) {
      const { from } = span(view.state.doc, finding)
      view.dispatch({ selection: { anchor: from }, effects: EditorView.scrollIntoView(from, { y: 'center' }) })
      view.focus()
    },
    destroy: () => view.destroy(),
  }
}

// Form fields whose values live in the page's address.
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { note, place } from './place'

export const param = (name: string): string | null => place.value.query.get(name) || null

/** chosen returns the option that the address names, or else the first. */
export function chosen<K extends string>(name: string, options: Record<K, unknown>): K {
  const keys = Object.keys(options) as K[]
  return keys.find((key) => key === param(name)) ?? keys[0]
}

export function Choice({ name, label, options }: { name: string; label: string; options: Record<string, string> }): JSX.Element {
  return (
    <div class="choice" role="group" aria-label={label}>
      {Object.entries(options).map(([key, title]) => <button aria-pressed={key === chosen(name, options)} onClick={() => note(name, key)}>{title}</button>)}
    </div>
  )
}

/** Filter applies its text on Enter, on leaving, and when it is cleared. Unless it is free text, it is a handle. */
export function Filter({ name, label, free, list }: { name: string; label?: string; free?: boolean; list?: string }): JSX.Element {
  const applied = param(name) ?? ''
  const [text, setText] = useState(applied)
  useLayoutEffect(() => setText(applied), [applied])
  const apply = (value: string): void => note(name, free ? value.trim() : value.trim().replace(/^@/, '').toLowerCase())
  const type = (value: string): void => {
    setText(value)
    if (!value) apply('')
  }
  return <input type="search" list={list} aria-label={label} placeholder={label} value={text} onInput={(e) => type(e.currentTarget.value)} onChange={(e) => apply(e.currentTarget.value)} />
}

import type { ComponentChildren, JSX } from 'preact'
import { link } from './place'
import { mayOpen, maySee } from './rights'

/** Tone is a status. Nothing else in the console is green, amber or red. */
export type Tone = 'good' | 'waits' | 'bad' | 'plain'
export type Status = [tone: Tone, words: string]

export const Badge = ({ status: [tone, words] }: { status: Status }): JSX.Element => <span class={`badge ${tone}`}>{words}</span>

export const SeatLink = ({ handle }: { handle: string }): JSX.Element =>
  (maySee(handle) ? <a class="handle" href={link('seat', { handle })}>{handle}</a> : <span class="handle">{handle}</span>)

/** ThreadLink names the seat too, because a chain without a completed turn is found only in that seat's inbox. */
export function ThreadLink({ chain, handle }: { chain?: string | null; handle: string }): ComponentChildren {
  return chain && mayOpen('thread') && <a class="link" href={link('thread', { chain, handle })}>What it led to</a>
}

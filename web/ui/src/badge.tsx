import type { ComponentChildren, JSX } from 'preact'
import { link } from './place'

/** Tone is a status. Nothing else in the console is green, amber or red. */
export type Tone = 'good' | 'waits' | 'bad' | 'plain'
export type Status = [tone: Tone, words: string]

export const Badge = ({ status: [tone, words] }: { status: Status }): JSX.Element => <span class={`badge ${tone}`}>{words}</span>

export const SeatLink = ({ handle }: { handle: string }): JSX.Element => <a class="handle" href={link('seat', { handle })}>{handle}</a>

/** ThreadLink names the seat too, because a chain without a completed turn is found only in that seat's inbox. */
export function ThreadLink({ chain, handle }: { chain?: string | null; handle: string }): ComponentChildren {
  return chain && <a class="link" href={link('thread', { chain, handle })}>Thread</a>
}

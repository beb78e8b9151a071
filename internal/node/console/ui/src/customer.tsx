// How a conversation is named and marked, in the list and above its messages.
import type { JSX } from 'preact'
import type { Status } from './badge'
import { caller } from './fleet'
import type { ConversationState, ConversationStatus, Delivery, Job, Taking } from './schema'

export const channels: Record<string, string> = { web: 'Web chat', email: 'E-mail', slack: 'Slack', repository: 'Repository', webhook: 'Webhook', schedule: 'Schedule', seat: 'Colleague', api: 'API' }

export const states: Record<ConversationState, Status> = {
  WAITING: ['waits', 'Waiting for a person'], WORKING: ['good', 'Working'], QUEUED: ['plain', 'Queued'], FAILED: ['bad', 'Failed'],
  STOPPED: ['plain', 'Stopped'], DONE: ['plain', 'Done'],
}

export const holderOf = ({ person }: Taking): string => (person === caller.value?.name ? 'you' : person)

const undelivered: Partial<Record<Delivery, Status>> = {
  SENDING: ['waits', 'Sending'], FAILED: ['bad', 'Not delivered'], NOT_SENT: ['bad', 'Not delivered'], UNKNOWN: ['plain', 'Delivery not known'],
}

/**
 * stateOf does not call a conversation done unless its last reply has reached the customer. And it tells a customer who
 * waits for a person from one whom the person has answered.
 */
export function stateOf({ state, delivery, taking }: ConversationStatus): Status {
  if (!taking) return (delivery && undelivered[delivery]) ?? states[state]
  return taking.waitingSince ? ['waits', `Waiting for ${holderOf(taking)}`] : ['plain', `With ${holderOf(taking)}`]
}

/** nameOf returns what to call a sender, or the conversation that has her id as its key. A search finds each of its words. */
export function nameOf(sender: string | null, name?: string | null): string {
  const [, kind, id] = sender?.match(/^web:[^:]+:(visitor|user):(.+)$/) ?? []
  return name || (kind ? (kind === 'user' ? `User ${id}` : `Visitor ${id.slice(0, 6)}`) : sender?.replace(/^(email|repository):/, '') ?? '')
}

export const customerOf = (c: ConversationStatus): string => nameOf(c.customer, c.customerName) || nameOf(c.conversation) || c.eventId!

/** issueName is "#12 Round the total", or the key team/shop#12 if the title is not kept. It is null unless that is an issue. */
export function issueName(of: { conversation: string | null; channel?: string } & Pick<Job, 'issueUrl' | 'issueTitle'>): string | null {
  const number = (of.issueUrl || of.channel === 'repository') && of.conversation?.match(/#\d+$/)?.[0]
  if (!number) return null
  return of.issueTitle ? `${number} ${of.issueTitle}` : of.conversation
}

export const titleOf = (c: ConversationStatus): string => issueName(c) ?? customerOf(c)

/** isSender tells somebody outside from a seat or an API token, whose names have no colon. */
export const isSender = (from: string | null): from is string => !!from?.includes(':')

export function Avatar({ name }: { name: string }): JSX.Element {
  const initials = (name.replace(/@.*|(?<=^Visitor) .*/, '').match(/(?<![\p{L}\p{M}\d])\p{L}/gu) ?? ['#']).slice(0, 2).join('').toUpperCase()
  const hue = [...name].reduce((sum, c) => (31 * sum + c.codePointAt(0)!) % 9973, 0) % 4
  return <span class={`avatar tint-${hue}`} aria-hidden="true" data-initials={initials} />
}

// What was said in a conversation beside its turns: a person's replies, fixed notices, and whether each reached the customer.
import type { ComponentChildren, JSX } from 'preact'
import { Attachments } from './attachments'
import { Badge, type Status } from './badge'
import { nameOf } from './customer'
import { Markdown } from './markdown'
import type { ConversationMessage, Delivery, MessageAuthor } from './schema'
import { clock } from './words'

const deliveries: Record<Delivery, Status> = {
  SENDING: ['waits', 'not delivered yet'], DELIVERED: ['good', 'delivered'], FAILED: ['bad', 'not delivered'], NOT_SENT: ['waits', 'not sent to the customer'],
  UNKNOWN: ['waits', 'delivery not known'],
}

export const deliveryOf = (delivery: Delivery | null | undefined): Status => deliveries[delivery ?? 'UNKNOWN']

export const forAgentOnly: Status = ['waits', 'to the agent, not to the customer']

export const Undelivered = ({ message: m }: { message?: ConversationMessage }): ComponentChildren =>
  m?.why && m.delivery !== 'DELIVERED' && <p class="undelivered verbatim">{m.why}</p>

const looks: Record<MessageAuthor, string> = { CUSTOMER: 'in', OPERATOR: 'aside', COLLEAGUE: 'aside', AGENT: '', PERSON: 'person', NOTICE: 'notice' }

export function Spoken({ message: m, handle, children }: { message: ConversationMessage; handle: string; children?: ComponentChildren }): JSX.Element {
  const name = m.author === 'NOTICE' ? 'Automatic notice' : m.author === 'AGENT' ? handle : nameOf(m.from, m.fromName) || 'Message'
  const status = looks[m.author] === 'aside' ? forAgentOnly : m.author === 'CUSTOMER' ? null : deliveryOf(m.delivery)
  return (
    <li class="turn">
      <div class={`message ${looks[m.author]}`}>
        <p class="meta">
          <bdi class="handle">{name}</bdi><time>{clock(m.at)}</time>
          {status && <Badge status={status} />}
          {m.waitsForPerson && <Badge status={['waits', 'waits for a person']} />}
        </p>
        {m.author === 'AGENT' ? <Markdown text={m.text} /> : m.text && <p class="verbatim" dir="auto">{m.text}</p>}
        {m.attachments.length > 0 && <Attachments files={m.attachments} />}
        <Undelivered message={m} />
        {children}
      </div>
    </li>
  )
}

// What led to a job: the customer's message, what the agent looked up, and its reason. All of it is shown as written.
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { inWords } from './arguments'
import { Badge } from './badge'
import { nameOf } from './customer'
import { More, Unseen } from './list'
import type { Job, JobBackground, JobLookup } from './schema'
import { clock, count, toolName } from './words'

const query = gql`query($id: ID!) {
  job(id: $id) { background { sender senderName message reason earlierLookups lookups { tool arguments result failed cut withheld } totals { text } earlierCalls { at arguments outcome } moreEarlierCalls } }
}`

const recordLag = 60_000 // milliseconds after which a record that is missing will not come

export const Fact = ({ label, children }: { label: string; children: ComponentChildren }): JSX.Element => <div class="fact"><span class="label">{label}</span><div>{children}</div></div>

/** Background leaves out the message where the conversation shows it already. */
export function Background({ job, withMessage }: { job: Job; withMessage?: boolean }): JSX.Element {
  const [whole, setWhole] = useState(false)
  const [counts, setCounts] = useState(false) // other conversations add to a total while the job waits
  const { got, why } = useAnswer<{ job: Pick<Job, 'background'> | null }>(query, { id: job.id }, !whole ? 1500 : counts ? 10_000 : 0)
  const b = got?.job?.background
  if (got && !whole && (b?.lookups || Date.now() - Date.parse(job.created) > recordLag)) setWhole(true)
  const unknown = job.kind === 'APPROVAL' && (b?.totals === null || b?.earlierCalls === null) // the node may have run out of time
  if ((b?.totals?.length || unknown) && !counts) setCounts(true)
  if (!b) return why ? <Unseen why={why} /> : <p class="soft">{!got && 'Loading'}</p>
  return (
    <>
      {withMessage && (
        <Fact label="Message">
          <div class="quoted">
            {(b.sender || b.senderName) && <p class="meta"><bdi class="handle">{nameOf(b.sender, b.senderName)}</bdi>{b.senderName && <bdi>{nameOf(b.sender)}</bdi>}</p>}
            {b.message ? <p class="verbatim prose" dir="auto" tabIndex={0}>{b.message}</p> : <p class="soft">No text of it is kept.</p>}
          </div>
        </Fact>
      )}
      <Fact label="Looked up">
        {b.earlierLookups > 0 && <p class="soft">{count(b.earlierLookups, 'earlier call')}, and then:</p>}
        {b.lookups?.length ? b.lookups.map((l, i, all) => <Lookup lookup={l} open={i >= all.length - 2 && isOutside(l)} />) : <p class="soft">{b.lookups ? 'Nothing.' : 'Not known: there is no record of this turn.'}</p>}
      </Fact>
      {b.reason && <Fact label="Its reason"><p class="verbatim prose" dir="auto" tabIndex={0}>{b.reason}</p></Fact>}
      {job.kind === 'APPROVAL' && <SoFar of={b} />}
      {counts && <Unseen why={why} old />}
    </>
  )
}

/** SoFar shows whether a large amount was split into small calls. */
function SoFar({ of: { totals, earlierCalls, moreEarlierCalls } }: { of: JobBackground }): JSX.Element {
  return (
    <>
      {totals?.length !== 0 && <Fact label="Total">{totals?.map((t) => <p class="wraps">{t.text}</p>) ?? <p class="soft">Not known.</p>}</Fact>}
      {(earlierCalls?.length !== 0 || moreEarlierCalls) && (
        <Fact label="Earlier calls">
          <p class="soft">{earlierCalls ? `Of this tool, in this conversation${moreEarlierCalls ? '; this list may be incomplete' : ''}:` : 'Not known: they are not on record for this conversation, or could not be read.'}</p>
          {earlierCalls?.map((c) => (
            <p class="wraps">
              <time class="soft">{clock(c.at)}</time> <Badge status={[c.outcome === 'made' ? 'plain' : 'bad', c.outcome]} /> <bdi>{inWords(c.arguments ?? '')}</bdi>
            </p>
          ))}
        </Fact>
      )}
    </>
  )
}

/** isOutside tells what a tool server or a colleague said from the agent's own housekeeping. */
const isOutside = (l: JobLookup): boolean => l.tool === 'ask' || l.tool.includes('__')

function Lookup({ lookup: l, open }: { lookup: JobLookup; open: boolean }): JSX.Element {
  const name = <><b>{toolName(l.tool)}</b> {l.failed && <><Badge status={['bad', 'failed']} /> </>}</>
  if (l.withheld) return <p class="lookup">{name}<span class="soft">not shown here</span></p>
  return (
    <details class="lookup" open={open}>
      <summary>{name}<bdi>{inWords(l.arguments ?? '')}</bdi></summary>
      <p class="verbatim prose" dir="auto" tabIndex={0}>{l.result ?? 'It returned nothing.'}</p>
      {l.cut && <p class="meta">Shortened</p>}
      <More title="Exact call">{() => <p class="verbatim"><code>{l.tool} {l.arguments}</code></p>}</More>
    </details>
  )
}

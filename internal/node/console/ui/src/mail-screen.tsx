import { useEffect } from 'preact/hooks'
import { Button } from './act'
import { gql } from './api'
import { nameOf } from './customer'
import { Entry, List, More, said, Unseen } from './list'
import { useAnswer } from './answer'
import { mailSearch, parked, recount } from './needs'
import { link, note, place } from './place'
import { may } from './rights'
import type { ParkedContent, ParkedMail } from './schema'
import { Send } from './send'
import { Watch } from './watch'
import { clock, count } from './words'

const records = gql`query($handle: ID!, $decided: Boolean!, $after: String) {
  parkedMail(handle: $handle, decided: $decided, first: 20, after: $after) {
    edges { node { position type conversation at reason attempts history { epoch end count why at } clipped decided { how by reason at } } }
    pageInfo { hasNextPage endCursor }
  }
}`
const contents = gql`query($handle: ID!, $position: Position!) { parkedContent(handle: $handle, position: $position) { data raw } }`

export function MailScreen({ now }: { now: number }) {
  const { query } = place.value
  const [handle, sent] = [query.get('to'), query.get('id')]
  const watch = handle && sent && <Watch key={sent} handle={handle} id={sent} now={now} />
  if (!may('SEND')) return <div class="sheet stack">{watch}<SetAside /></div>
  return (
    <div class="halves">
      <section>
        <h2>Write to an agent</h2>
        <Send />
        {watch}
      </section>
      <SetAside />
    </div>
  )
}

const mostSeats = 50

/** SetAside shows mail that runs no turn until a person decides on it. */
function SetAside() {
  const { query } = place.value
  const some = [...parked.value].sort(([a], [b]) => (a < b ? -1 : 1))
  const handle = query.get('handle') ?? some[0]?.[0]
  const decided = query.get('decided') === 'yes'
  return (
    <section>
      <h2>Set aside</h2>
      <p class="explains">Messages that an agent could not work on. They wait until you replay or drop them.</p>
      <Searched none={some.length === 0} />
      {some.length > 0 && (
        <nav class="parts" aria-label="Seats with mail set aside">
          {some.slice(0, mostSeats).map(([h, n]) => <a href={link('mail', { handle: h })} aria-current={h === handle ? 'true' : undefined}>{h} <small>{n}</small></a>)}
          {some.length > mostSeats && <span class="soft">and {count(some.length - mostSeats, 'more seat')}</span>}
        </nav>
      )}
      {handle && (
        <>
          <label class="filter"><input type="checkbox" checked={decided} onChange={(e) => note('decided', e.currentTarget.checked ? 'yes' : null)} /> Also what was replayed or dropped</label>
          <Parked handle={handle} decided={decided} />
        </>
      )}
    </section>
  )
}

/** Searched says how far the search is, so that a part is not taken for the whole. */
function Searched({ none }: { none: boolean }) {
  const { read, ended, why } = mailSearch.value
  return (
    <>
      {!ended && !why && <p class="soft" role="status">Searching the mailboxes, {read.toLocaleString('en')} so far</p>}
      {!ended && why && <p class="warn" role="status">Only {count(read, 'mailbox', 'mailboxes')} could be searched: {why}. The page tries again.</p>}
      {ended && <Unseen why={why} old />}
      {ended && none && !why && <p class="empty">No message is set aside.</p>}
    </>
  )
}

export function Parked({ handle, decided = false }: { handle: string; decided?: boolean }) {
  useEffect(() => void recount(handle), [handle])
  return (
    <List<ParkedMail> title={`Messages to ${handle} that were set aside`} none={`No message to ${handle} is set aside.`} query={records} variables={{ handle, decided }} every={5000}>
      {(m, again) => {
        const done = () => {
          again()
          void recount(handle)
        }
        const act = { on: `message ${m.position} to ${handle}`, args: { handle, positions: [m.position] }, done }
        return (
          <Entry key={m.position} what={m.reason} about={<>{clock(m.at)}, {m.type ?? 'of no type'}{m.conversation && `, conversation ${nameOf(m.conversation)}`}, {count(m.attempts, 'turn')}</>}
            acts={!m.decided && <>{!m.clipped && <Button quiet act={{ ...act, name: 'Replay', mutation: 'replayParked' }} />}<Button quiet act={{ ...act, name: 'Drop', mutation: 'dropParked' }} /></>}>
            {m.decided && <p>{{ REPLAYED: 'Replayed', REPLAYING: 'Being replayed', DROPPED: 'Dropped' }[m.decided.how]} by {m.decided.by}, {clock(m.decided.at)}: {m.decided.reason}</p>}
            <More title="What it says, and how its turns ended">
              {() => (
                <>
                  <Content handle={handle} position={m.position} />
                  <ul>{m.history.map((h) => <li>{count(h.count, 'turn')} in epoch {h.epoch} {h.end === 'failed' ? 'failed' : 'did not finish'}{h.at && `, the last one ${clock(h.at)}`}{h.why && `: ${h.why}`}</li>)}</ul>
                </>
              )}
            </More>
          </Entry>
        )
      }}
    </List>
  )
}

function Content({ handle, position }: { handle: string; position: string }) {
  const { got, why } = useAnswer<{ parkedContent: ParkedContent | null }>(contents, { handle, position })
  const mail = got?.parkedContent
  return (
    <>
      <Unseen why={why} />
      {got && <pre>{mail ? said(mail.data) || mail.raw || 'What it says is not kept.' : 'Its record is not kept any more.'}</pre>}
    </>
  )
}

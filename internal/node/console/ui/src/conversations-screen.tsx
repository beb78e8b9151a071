// The conversations of all seats, beside the one that is open.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Badge } from './badge'
import { Conversation } from './conversation'
import { Avatar, channels, issueName, stateOf, states, titleOf } from './customer'
import { type Erasable, EraseDialog } from './erase'
import { Filter, param } from './filters'
import { FlagBadge } from './flags'
import { caller, ended, seats } from './fleet'
import { Unseen } from './list'
import { nodesOf, type Page } from './pages'
import { link, note } from './place'
import { numberOf, spent, withoutPush } from './repository'
import { may } from './rights'
import type { ConversationState, ConversationStatus, ConversationStatusConnection, FlagKind, Seat } from './schema'
import { clock, excerpt, span } from './words'

const row = `handle conversation eventId customer customerName channel state callFailed delivery at summary question issueUrl issueTitle pullRequestUrl asked usage { tokens usd exact } taking { person waitingSince }`
const totals = `pageInfo { hasNextPage endCursor } working waiting queued openKnown`
const listing = gql`query($handle: ID, $state: ConversationState, $channel: String, $search: String, $after: String) {
  findConversations(handle: $handle, state: $state, channel: $channel, search: $search, after: $after) { edges { node { ${row} } } ${totals} }
}`
// Each row's flags are a request to the event log, and the filter reads all flags. So only this list has them, and is asked less often.
const listingFlagged = gql`query($kinds: [FlagKind!]!, $handle: ID, $state: ConversationState, $channel: String, $search: String, $after: String) {
  findConversations: flaggedConversations(kinds: $kinds, handle: $handle, state: $state, channel: $channel, search: $search, after: $after) {
    edges { node { ${row} flags { kind } } } ${totals}
  }
}`
const listingFailed = gql`query($handle: ID, $state: ConversationState, $channel: String, $search: String, $after: String) {
  findConversations: conversationsWithFailedCalls(handle: $handle, state: $state, channel: $channel, search: $search, after: $after) { edges { node { ${row} } } ${totals} }
}`
const troubles = gql`query($prefix: String) { seats(filter: {handlePrefix: $prefix}, first: 200) { edges { node { handle load { channelError } } } } }`

const filters = ['seat', 'state', 'channel', 'search', 'flags']

const flagFilters = new Map<string | null, FlagKind[]>([['flagged', ['BAD', 'NOTED']], ['good', ['GOOD']]])

/** here returns the address of this screen with its filters, and with a conversation open. */
function here(c?: ConversationStatus): string {
  const open = c && { handle: c.handle, ...(c.conversation === null ? { mail: c.eventId! } : { conversation: c.conversation }) }
  return link('conversations', { ...Object.fromEntries(filters.filter(param).map((name) => [name, param(name)!])), ...open })
}

export function ConversationsScreen({ now }: { now: number }): JSX.Element {
  const [erasing, setErasing] = useState<Erasable | null>(null)
  const [handle, conversation, eventId] = [param('handle'), param('conversation'), param('mail')]
  const which = handle && (conversation || eventId) ? { handle, conversation, eventId } : null
  const state = Object.keys(states).find((s) => s === param('state')?.toUpperCase()) as ConversationState | undefined
  const kinds = may('READ') && !ended.value ? flagFilters.get(param('flags')) : undefined // a replay has no flags
  const failed = may('READ') && param('flags') === 'failed'
  const filter = { handle: param('seat'), state, channel: param('channel'), search: param('search'), kinds, failed }
  const closeErase = (erased: boolean): void => {
    setErasing(null)
    if (erased) location.replace(link('conversations')) // the address names the customer
  }
  return (
    <div class={which ? 'desk reading' : 'desk'}>
      {!ended.value && may('READ') && <ChannelErrors seat={filter.handle} />}
      <Listing filter={filter} now={now} />
      {which ? <Conversation key={JSON.stringify(which)} which={which} back={here()} erase={setErasing} /> : <p class="conversation nothing">Choose a conversation to read it.</p>}
      {erasing && <EraseDialog of={erasing} close={closeErase} />}
    </div>
  )
}

/** ChannelErrors explains why messages or replies may be missing. */
function ChannelErrors({ seat }: { seat: string | null }): ComponentChildren {
  const { got } = useAnswer<{ seats: Page<Seat> }>(troubles, { prefix: seat }, 5000)
  const failing = nodesOf(got?.seats).filter((s) => s.load?.channelError && (!seat || s.handle === seat))
  return failing.length > 0 && (
    <ul class="troubles" aria-label="Failing channels" tabIndex={0}>
      {failing.map((s) => <li key={s.handle}><b>A channel fails.</b> {s.load!.channelError}</li>)}
    </ul>
  )
}

interface ListingProps { filter: { handle: string | null; state?: ConversationState; channel: string | null; search: string | null; kinds?: FlagKind[]; failed: boolean }; now: number }

function Listing({ filter, now }: ListingProps): JSX.Element {
  const key = JSON.stringify(filter)
  const [paged, setPaged] = useState<{ key: string; cursors: (string | null)[] }>({ key, cursors: [null] })
  const cursors = paged.key === key ? paged.cursors : [null] // of this page and those before it
  const go = (to: (string | null)[]): void => setPaged({ key, cursors: to })
  const [query, every] = filter.kinds ? [listingFlagged, 5000] : [filter.failed ? listingFailed : listing, 1500]
  const { got, why } = useAnswer<{ findConversations: ConversationStatusConnection }>(query, { ...filter, after: cursors.at(-1) }, ended.value ? 0 : every)
  const page = got?.findConversations
  const [counts, setCounts] = useState(page) // kept while another page loads
  if (page && page !== counts) setCounts(page)
  const next = page?.pageInfo.hasNextPage ? page.pageInfo.endCursor : null
  const searching = !!next && page!.edges.length === 0 // the node has looked at a part of the conversations
  if (searching) go([...cursors.slice(0, -1), next])
  const narrowed = Object.values(filter).some(Boolean)
  return (
    <section class="listing" aria-label="Conversations">
      {may('READ') && <Filters state={filter.state} counts={counts} />}
      <div key={key + cursors.length} class="rows">
        <Unseen why={why} old={!!page} />
        {((!page && !why) || searching) && <p class="nothing">Loading</p>}
        {page?.edges.length === 0 && !next && (
          <p class="nothing" role="status">{cursors.length > 1 ? 'There are no more.' : nothing(narrowed)}</p>
        )}
        <ul>{nodesOf(page).map((c) => <Row key={`${c.handle} ${c.conversation} ${c.eventId}`} c={c} now={now} />)}</ul>
        {page && !page.openKnown && !ended.value && <p class="warn">More messages wait or are set aside than this list reads, so some conversations are missing or seem done.</p>}
        {page && !searching && (next || cursors.length > 1) && (
          <div class="pager">
            <button disabled={cursors.length === 1} onClick={() => go(cursors.slice(0, -1))}>Newer</button>
            <button disabled={!next} onClick={() => go([...cursors, next])}>Older</button>
          </div>
        )}
      </div>
    </section>
  )
}

function nothing(narrowed: boolean): string {
  if (!may('READ')) return 'No conversation is with you.'
  return narrowed ? 'No conversation matches. Messages are searched for as long as the records of turns are kept.' : 'No conversations yet.'
}

const maxOffered = 200 // seats in a menu

function Filters({ state, counts }: { state?: ConversationState; counts?: ConversationStatusConnection }): JSX.Element {
  const handles = [...new Set([...caller.value?.seats ?? seats.value.keys(), param('seat') ?? []].flat())]
  const open: Partial<Record<ConversationState, number>> = { WAITING: counts?.waiting, WORKING: counts?.working, QUEUED: counts?.queued }
  return (
    <div class="filters">
      <div class="search">
        <Search />
        {!ended.value && <Menu name="flags" label="Flags" all="All replies" options={[['flagged', 'Flagged'], ['good', 'Good'], ['failed', 'Failed calls']]} />}
      </div>
      <Menu name="channel" label="Channel" all="All channels" options={Object.entries(channels)} />
      {handles.length > maxOffered ? <Filter name="seat" label="Seat" /> : <Menu name="seat" label="Seat" all="All seats" options={handles.map((h) => [h, h])} />}
      <div class="states" role="group" aria-label="State">
        <button aria-pressed={!state} onClick={() => note('state', null)}>All</button>
        {(Object.keys(states) as ConversationState[]).map((s) => (
          <button aria-pressed={s === state} onClick={() => note('state', s.toLowerCase())}>
            {states[s][1].split(' ')[0]}{!!open[s] && <> <b>{open[s]}{!counts!.openKnown && s === 'QUEUED' && '+'}</b></>}
          </button>
        ))}
      </div>
    </div>
  )
}

function Menu({ name, label, all, options }: { name: string; label: string; all: string; options: string[][] }): JSX.Element {
  return (
    <select aria-label={label} value={param(name) ?? ''} onChange={(e) => note(name, e.currentTarget.value)}>
      <option value="">{all}</option>
      {options.map(([value, title]) => <option value={value}>{title}</option>)}
    </select>
  )
}

/** Search applies its text once the typing pauses. */
function Search(): JSX.Element {
  const [typed, setTyped] = useState<string | null>(null)
  useEffect(() => {
    if (typed === null) return
    const timer = setTimeout(() => { note('search', typed); setTyped(null) }, 200)
    return () => clearTimeout(timer)
  }, [typed])
  return <input type="search" aria-label="Search conversations" placeholder="Search messages and names" value={typed ?? param('search') ?? ''} onInput={(e) => setTyped(e.currentTarget.value)} />
}

/** lineOf is the customer's newest message. An issue has its title above, so there it is what came of the run, once that has ended. */
function lineOf(c: ConversationStatus): string {
  const message = c.question ?? excerpt(c.summary)
  if (!issueName(c)) return message
  if (['WORKING', 'QUEUED'].includes(c.state)) return message.replace(`Issue ${c.conversation}: ${c.issueTitle}`, '')
  return c.asked ?? excerpt(withoutPush(c.summary))
}

function Row({ c, now }: { c: ConversationStatus; now: number }): JSX.Element {
  const [name, status] = [titleOf(c), stateOf(c)]
  const open = c.handle === param('handle') && (c.conversation === null ? c.eventId === param('mail') : c.conversation === param('conversation'))
  const where = issueName(c) ? [c.pullRequestUrl && `Pull request${numberOf(c.pullRequestUrl)}`, c.usage && spent(c.usage)] : [channels[c.channel] ?? c.channel]
  return (
    <li>
      <a href={here(c)} aria-current={open}>
        <Avatar name={issueName(c) ? '#' : name} />
        <b class="ellipsis"><bdi>{name}</bdi></b>
        <time dateTime={c.at} title={clock(c.at)}>{span(now - Date.parse(c.at)).replace(/ h .*/, ' h')}</time>
        <span class="ellipsis said"><bdi>{lineOf(c)}</bdi></span>
        <span class="where"><span class="ellipsis">{[...where, c.handle].filter(Boolean).join(' · ')}</span><FlagBadge flags={c.flags} />{c.callFailed && <Badge status={['bad', 'Call failed']} />}{status !== states.DONE && <Badge status={status} />}</span>
      </a>
    </li>
  )
}

// The first tab of a seat: what it has to do, what it did, and what it is told.
import type { JSX } from 'preact'
import { useAnswer } from './answer'
import { gql } from './api'
import { Working } from './calls'
import { ended } from './fleet'
import { LatestTurns } from './home-screen'
import { Panel } from './list'
import { DayChart, Figures, useForPeople } from './load'
import { link } from './place'
import { editable, may, mayOpen } from './rights'
import { Waiting } from './runs-home'
import type { Seat } from './schema'

const work = gql`query($handle: ID!) {
  seat(handle: $handle) {
    turnsByHour { from turns } load { runningTurns concurrency heldConversations waitingConversations moreWaiting oldestWait waitsFor channelError }
  }
}`
const prompt = gql`query($handle: ID!) { seat(handle: $handle) { prompt } }`

export function Work({ seat, now }: { seat: Seat; now: number }): JSX.Element {
  const { handle } = seat
  const { got, why } = useAnswer<{ seat: Seat | null }>(work, { handle }, 1500)
  const people = useForPeople(handle)
  const load = why ? null : got?.seat?.load ?? null
  return (
    <div class="home">
      <div class="stack">
        <Panel title="Conversations now" got={got} why={why} more={<a class="link" href={link('conversations', { seat: handle })}>All conversations</a>}>
          <div class="card stack big">
            {!ended.value && <Figures load={load} handle={handle} people={people} now={now} />}
            {load?.waitsFor === 'runner.service' && <p class="warn">Its service cannot be reached, so mail waits.</p>}
            {load?.waitsFor && load.waitsFor !== 'runner.service' && <p class="soft">To run more at once, raise <code>{load.waitsFor}</code>.</p>}
            {load?.channelError && <p class="warn verbatim">{load.channelError}</p>}
            <DayChart hours={got?.seat?.turnsByHour ?? null} axis />
          </div>
        </Panel>
        {seat.working && <Working handle={handle} now={now} />}
        <div class="later"><h2>Waiting for a person</h2><Waiting title="Waiting for a person" handle={handle} first={3} /></div>
      </div>
      <div class="stack"><Prompt handle={handle} /><LatestTurns handle={handle} /></div>
    </div>
  )
}

function Prompt({ handle }: { handle: string }): JSX.Element {
  const { got, why } = useAnswer<{ seat: Seat | null }>(prompt, { handle }, 10_000)
  const text = got?.seat?.prompt
  const editor = editable.value.includes(handle) ? link('seat', { handle, part: 'prompt' }) : text && may('ADMIN') && mayOpen('company') && link('company')
  return (
    <Panel title="Prompt" got={got} why={why} more={editor && <a class="link" href={editor}>Change it</a>}>
      {text ? <p class="card verbatim prompt" dir="auto" tabIndex={0}>{text}</p> : <p class="soft">The company gives it no prompt. A program brings its own.</p>}
    </Panel>
  )
}

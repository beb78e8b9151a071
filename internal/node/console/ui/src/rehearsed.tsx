// What a rehearsed turn did, for the trial of a prompt and for the Chat tab.
import type { ComponentChildren, JSX } from 'preact'
import { inWords } from './arguments'
import { Badge, type Status } from './badge'
import { Markdown } from './markdown'
import type { CallFate, Rehearsal, RehearsalState, RehearsedCall, RehearsedRun } from './schema'
import { toolName } from './words'

// Both lists may grow, so a value that is missing here is shown by its name.
const fates: Partial<Record<CallFate, Status>> = {
  MADE: ['plain', 'made'], RECORDED: ['plain', 'got the recorded result'], OTHER_ARGUMENTS: ['waits', 'got the result for other arguments'],
  SIMULATED: ['plain', 'simulated'], LIVE: ['waits', 'really read'], DENIED: ['bad', 'denied'], NEEDS_APPROVAL: ['waits', 'needs approval'],
  REFUSED: ['bad', 'refused'], NO_RESULT: ['waits', 'not made, no result'],
}
const ends: Partial<Record<RehearsalState, Status>> = {
  UNFINISHED: ['waits', 'unfinished'], SKIPPED: ['plain', 'skipped'], STOPPED: ['waits', 'stopped'], FAILED: ['bad', 'failed'],
}

/** Ending marks a rehearsal that did not end as a live turn would. */
export const Ending = ({ state }: { state: RehearsalState }): ComponentChildren => state !== 'DONE' && <Badge status={ends[state] ?? ['plain', state.toLowerCase()]} />

export const Reply = ({ run }: { run: RehearsedRun }): JSX.Element => (run.reply === null ? <p class="soft">It gave no reply.</p> : <Markdown text={run.reply} />)

export function RehearsedCalls({ calls }: { calls: RehearsedCall[] }): JSX.Element {
  return (
    <ul class="fates" aria-label="Calls">
      {calls.map((c) => (
        <li>
          <b>{toolName(c.tool)}</b> <bdi class="soft">{inWords(c.argumentsText)}</bdi> <Badge status={fates[c.fate] ?? ['plain', c.fate.toLowerCase()]} />
          {c.rule && <span class="soft"> by the rule <bdi>{c.rule}</bdi></span>}
        </li>
      ))}
      {calls.length === 0 && <li class="soft">No calls.</li>}
    </ul>
  )
}

/** Caveats says why a rehearsal ended as it did, and in what it may differ from a live turn. */
export function Caveats({ of: { why, approximate } }: { of: Pick<Rehearsal, 'why' | 'approximate'> }): JSX.Element {
  return (
    <>
      {why && <p class="undelivered verbatim">{why}</p>}
      {approximate.length > 0 && <p class="meta verbatim">Approximate: {approximate.join('; ')}</p>}
    </>
  )
}

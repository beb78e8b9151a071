// Asking the node for rehearsals: of past turns under another prompt, and of a message that was never sent.
import { ask, Away, gql, Late } from './api'
import { pause } from './fleet'
import type { Rehearsal, RehearsalPlan } from './schema'
import { newId } from './send'

const usage = `inputTokens cachedTokens outputTokens usd`
const run = `reply calls { tool argumentsText fate rule } usage { inputTokens cachedTokens outputTokens usd }`
const planning = gql`query($handle: ID!, $prompt: String!, $last: Int, $flagged: Boolean) {
  rehearsalPlan(handle: $handle, draft: {prompt: $prompt}, last: $last, flagged: $flagged) {
    problems { message fix } turns { eventId conversation at skipped } estimate { ${usage} } parallel
  }
}`
const ofTurn = gql`mutation($handle: ID!, $eventId: ID!, $prompt: String!, $id: ID!) {
  rehearsal: rehearseTurn(handle: $handle, eventId: $eventId, draft: {prompt: $prompt}, id: $id) { state why message sameCalls approximate before { ${run} } after { ${run} } }
}`
const ofMessage = gql`mutation($handle: ID!, $text: String!, $earlier: [RehearsedExchange!], $liveReads: Boolean, $id: ID!) {
  rehearsal: rehearseMessage(handle: $handle, text: $text, earlier: $earlier, liveReads: $liveReads, id: $id) { state why approximate after { ${run} } }
}`

const within = 20_000 // milliseconds for an answer; the node ends a rehearsal that nobody asks about for 30 seconds
const maxLostAnswers = 3
const maxInFlight = 4 // a browser opens six connections to a host, and the rest of the page needs some

/** outcome repeats a mutation until its rehearsal has ended. Every repeat has the same id, so the model is asked once. */
async function outcome(mutation: string, variables: object, stop: AbortSignal): Promise<Rehearsal> {
  const id = newId()
  for (let lost = 0; ;) {
    try {
      const { rehearsal } = await ask<{ rehearsal: Rehearsal }>(mutation, { ...variables, id }, stop, within)
      if (rehearsal.state !== 'RUNNING') return rehearsal
      lost = 0
    } catch (e) {
      lost++
      if (stop.aborted || !(e instanceof Away || e instanceof Late) || lost > maxLostAnswers) throw e
    }
    await pause(lost ? 1000 * lost : 100)
  }
}

export interface Sayings { handle: string; text: string; earlier: { text: string; reply: string }[]; liveReads: boolean }

export const rehearseMessage = (sayings: Sayings, stop: AbortSignal): Promise<Rehearsal> => outcome(ofMessage, sayings, stop)

/** A Proposal is a prompt to try, with the turns to try it on. */
export interface Proposal { handle: string; prompt: string; plan: RehearsalPlan }

export async function propose(handle: string, prompt: string, which: { last: number; flagged: boolean }): Promise<Proposal> {
  const { rehearsalPlan } = await ask<{ rehearsalPlan: RehearsalPlan }>(planning, { handle, prompt, ...which }, undefined, within)
  return { handle, prompt, plan: rehearsalPlan }
}

/**
 * rehearseTurns reports each turn of a proposal as it ends. After a turn that was stopped or a request that failed it starts no more,
 * but waits for those that run, since they are paid for. It returns why it ended early, or null.
 */
export async function rehearseTurns({ handle, prompt, plan }: Proposal, stop: AbortSignal, report: (eventId: string, r: Rehearsal) => void): Promise<string | null> {
  const queue = plan.turns.filter((t) => t.skipped === null)
  let why: string | null = null
  const work = async (): Promise<void> => {
    while (why === null && queue.length > 0) {
      const { eventId } = queue.shift()!
      try {
        const rehearsal = await outcome(ofTurn, { handle, eventId, prompt }, stop)
        if (rehearsal.state === 'STOPPED') why ??= rehearsal.why ?? 'the seat has used 80 % of a cap'
        report(eventId, rehearsal)
      } catch (e) {
        why ??= stop.aborted ? 'you cancelled it' : (e as Error).message
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(Math.max(plan.parallel, 1), maxInFlight) }, work))
  return why
}

// Asking the node for rehearsals: of past turns under another prompt, and of a message that was never sent.
import { ask, Away, gql, Late, Unavailable } from './api'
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
const ofUserMessage = gql`mutation($handle: ID!, $user: String!, $text: String!, $earlier: [RehearsedExchange!], $liveReads: Boolean, $id: ID!) {
  rehearsal: rehearseUserMessage(handle: $handle, user: $user, text: $text, earlier: $earlier, liveReads: $liveReads, id: $id) { state why approximate after { ${run} } }
}`

const within = 20_000 // milliseconds for an answer
const holderAwaited = 120_000 // milliseconds for a seat to move to another node
const maxLostAnswers = 3 // of one rehearsal
const maxInFlight = 4 // a browser opens six connections to a host, and the rest of the page needs some
// A request waits up to 2 s, so each of these is asked about every 10 s. The node ends a rehearsal that nobody asks about for a minute.
const maxRunning = 20

/**
 * poller returns a function that begins one rehearsal, or asks how far it is. The node gives a finished report once. If that answer
 * is lost, the next request runs the turn again and pays for it again, so lost answers are counted over the whole rehearsal.
 */
function poller(mutation: string, variables: object, stop: AbortSignal): () => Promise<Rehearsal> {
  const id = newId()
  let lost = 0
  let answered: number | undefined
  return async () => {
    answered ??= Date.now()
    for (;;) {
      try {
        const { rehearsal } = await ask<{ rehearsal: Rehearsal }>(mutation, { ...variables, id }, stop, within)
        answered = Date.now()
        return rehearsal
      } catch (e) {
        const wasLost = e instanceof Away || e instanceof Late
        if (wasLost) lost++
        const again = wasLost ? lost <= maxLostAnswers : e instanceof Unavailable && Date.now() - answered < holderAwaited
        if (stop.aborted || !again) throw e
      }
      await pause(1000 * Math.max(lost, 1))
    }
  }
}

interface Sayings { handle: string; user?: string; text: string; earlier: { text: string; reply: string }[]; liveReads: boolean }

export async function rehearseMessage(sayings: Sayings, stop: AbortSignal): Promise<Rehearsal> {
  const poll = poller(sayings.user ? ofUserMessage : ofMessage, sayings, stop)
  for (;;) {
    const rehearsal = await poll() // the node holds the request for a while
    if (rehearsal.state !== 'RUNNING') return rehearsal
  }
}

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
  const waiting = plan.turns.filter((t) => t.skipped === null).map(({ eventId }) => ({ eventId, poll: poller(ofTurn, { handle, eventId, prompt }, stop), begun: false }))
  // More turns run than requests are in flight. They take turns in this queue.
  const queue = waiting.splice(0, Math.min(Math.max(plan.parallel, 1), maxRunning))
  let why: string | null = null
  const work = async (): Promise<void> => {
    for (let turn = queue.shift(); turn; turn = queue.shift()) {
      const { eventId, poll, begun } = turn
      if (why !== null && !begun) continue
      try {
        const rehearsal = await poll()
        if (rehearsal.state === 'RUNNING') {
          queue.push({ ...turn, begun: true })
          continue
        }
        if (rehearsal.state === 'STOPPED') why ??= rehearsal.why ?? 'the seat has used 80 % of a cap'
        report(eventId, rehearsal)
        queue.push(...waiting.splice(0, 1))
      } catch (e) {
        why ??= stop.aborted ? 'you cancelled it' : (e as Error).message
      }
    }
  }
  await Promise.all(Array.from({ length: maxInFlight }, work))
  return why
}

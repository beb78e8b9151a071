// Turns the recorded steps of a sandbox job into what a person reads: words, and each call with its result.
import type { TurnStep } from './schema'

/** A Call is made by an answer. Its result is missing while it runs, and if that was not recorded. */
export interface Call { id: string; tool: string; input: unknown; result?: TurnStep; open: boolean }

/** An Item is a call, or else a step that says something itself. */
export interface Item { key: string; step: TurnStep; call?: Call }

function callsOf({ kind, input }: TurnStep): Call[] {
  if (kind !== 'answer' || !Array.isArray(input)) return [] // if the list was cut, each result still names its call
  return input.map((c) => ({ id: String(c?.id), tool: String(c?.tool), input: c?.input ?? null, open: true }))
}

/** take removes the call that a result answers from those with its id. An older one may never get its result. */
function take(calls: Call[], { tool, input }: TurnStep): Call | undefined {
  const same = calls.findLastIndex((call) => call.tool === tool && JSON.stringify(call.input) === JSON.stringify(input))
  return calls.splice(same, 1)[0] // -1 takes the newest, as if the input was cut
}

/** itemsOf lists each call once. A call stays open until its result comes, or a gap that may have had the result. */
export function itemsOf(steps: TurnStep[]): Item[] {
  const items: Item[] = []
  const waiting = new Map<string, Call[]>() // by launch and id; an agent may use an id again
  for (const step of steps.toSorted((a, b) => a.attempt - b.attempt || a.number - b.number)) {
    const key = `${step.attempt} ${step.number} ${step.kind}` // a late step may have the number of a gap
    if (step.kind === 'own_tool') {
      const result = { result: step, open: false }
      const call = take(waiting.get(`${step.attempt} ${step.callId}`) ?? [], step)
      if (call) Object.assign(call, result)
      else items.push({ key, step, call: { id: step.callId ?? '', tool: step.tool ?? '', input: step.input, ...result } })
      continue
    }

    if (step.kind === 'gap') for (const call of [...waiting.values()].flat()) call.open = false
    const calls = callsOf(step)
    if (step.text || step.error || step.kind === 'gap') items.push({ key, step })
    for (const [i, call] of calls.entries()) {
      const id = `${step.attempt} ${call.id}`
      waiting.set(id, [...waiting.get(id) ?? [], call])
      items.push({ key: `${key} ${i}`, step, call })
    }
  }
  return items
}

const shells = ['Bash', 'exec_command', 'shell', 'shell_command', 'local_shell']

const quoted = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)

/** commandOf returns the shell command that a call of Claude Code or Codex runs, or null for any other call. */
export function commandOf({ tool, input }: Call): string | null {
  const { command, cmd } = (input ?? {}) as Record<string, unknown>
  const line = command ?? cmd
  if (!shells.includes(tool)) return null
  if (typeof line === 'string') return line
  if (!Array.isArray(line) || !line.every((word) => typeof word === 'string')) return null
  const isScript = line.length === 3 && /^(\/usr)?(\/bin\/)?(ba|z)?sh -l?c$/.test(`${line[0]} ${line[1]}`)
  return isScript ? line[2] : line.map(quoted).join(' ')
}

// oxlint-disable-next-line no-control-regex -- terminal colours begin with ESC
export const terminalCodes = /\u001b\[[0-9;?]*[A-Za-z]/g

/** textOf returns a result as text. Models' APIs carry it as a string or as a list of blocks. */
export function textOf(output: unknown): string {
  if (output === null || output === undefined) return ''
  if (Array.isArray(output)) return output.map((block) => (typeof block?.type === 'string' ? textOf(block.text ?? `(${block.type})`) : textOf(block))).join('\n')
  return typeof output === 'string' ? unpacked(output).replace(terminalCodes, '') : JSON.stringify(output, null, 2)
}

/** unpacked takes the output out of the JSON text in which Codex's tool shell returns it. */
function unpacked(text: string): string {
  if (!text.startsWith('{"output":')) return text
  try {
    const { output, metadata } = JSON.parse(text)
    if (typeof output !== 'string' || typeof metadata?.exit_code !== 'number') return text
    return metadata.exit_code ? `${output.trimEnd()}\nExit code ${metadata.exit_code}` : output
  } catch {
    return text
  }
}

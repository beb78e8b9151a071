// Runs an agent without a node.

import type { JsonObject, Spent, TurnLine } from "./data.js";
import { type Agent, CallError, encode, type Link, maxName, type ResultLine, Turn } from "./turn.js";

const maxStep = 256 << 10; // bytes of a step's value
const waitingTools = ["ask", "ask_all", "run_sandbox", "wait"];

/** The other keys replace those of the turn line, such as `events`, `before` and `resume`. */
export interface Options extends Partial<TurnLine> {
  /** Each tool's value, or a function of its arguments, which may be async and may throw CallError. Others are refused. */
  tools?: Record<string, ((args: JsonObject) => unknown) | object | string | number | boolean | null>;
  /** Tools that suspend the turn, as `ask`, `ask_all`, `run_sandbox` and `wait` do. */
  approve?: string[];
  /** The role has a journal, so no call suspends: each returns its value from `tools` at once, and `wait` needs none. */
  journal?: boolean;
  /** The answer to each charge; true unless given. */
  room?: boolean;
  /** The values that an earlier attempt recorded with `turn.step`. */
  steps?: [name: string, value: unknown][];
  signal?: AbortSignal;
}

/** What the agent did. */
export interface Result {
  reply: unknown;
  calls: [tool: string, args: JsonObject][];
  charges: Spent[];
  /** What stayed of its stream. */
  text: string;
  suspended: boolean;
  /** The values on record. Pass them to `run` to test a further attempt. */
  steps: [name: string, value: unknown][];
}

/** Runs one turn on mail with that data, or that text, and throws what the agent throws. */
export async function run(agent: Agent, data: unknown = null, options: Options = {}): Promise<Result> {
  const { tools = {}, approve = [], room = true, steps = [], signal = new AbortController().signal, ...fields } = options;
  const event = { id: "mail-1", type: "task_assigned", data: typeof data === "string" ? { text: data } : data, conversation: "test" };
  const line = { type: "turn", seat: "test", agent_id: "test", epoch: 1, work_key: "test", attempt: 1, events: [event], ...fields };
  const node = new FakeNode({ tools, approve, journal: fields.journal === true, room, steps, signal });
  const reply = await Turn.finish(agent, new Turn(JSON.stringify(line), node));
  return { ...node.result, reply: sent({ type: "done", reply }).reply };
}

function sent<T extends JsonObject>(line: T): T {
  return JSON.parse(encode(line)) as T;
}

type Settings = Required<Pick<Options, "tools" | "approve" | "journal" | "room" | "steps" | "signal">>;

class FakeNode implements Link {
  readonly result: Result;
  readonly signal: AbortSignal;
  readonly #settings: Settings;
  readonly #unused: Result["steps"];

  constructor(settings: Settings) {
    this.result = { reply: null, calls: [], charges: [], text: "", suspended: false, steps: [...settings.steps] };
    this.#settings = settings;
    this.#unused = [...settings.steps];
    this.signal = settings.signal;
  }

  write(line: Parameters<Link["write"]>[0]): void {
    this.result.text = line.type === "text" ? this.result.text + line.text : "";
  }

  async request(tool: string, args: unknown): Promise<ResultLine> {
    this.signal.throwIfAborted();
    try {
      args = sent({ type: "call", args }).args;
    } catch (error) {
      throw new CallError(`${tool} was not called: ${String(error)}`, { cause: error });
    }
    try {
      const value = (await this.#call(tool, args as JsonObject)) ?? null;
      return sent({ type: "result", ok: true, value, suspended: this.result.suspended });
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      return { ok: false, error: error.message, suspended: this.result.suspended };
    }
  }

  async #call(tool: string, args: JsonObject): Promise<unknown> {
    const { tools, approve, journal, room } = this.#settings;
    const result = this.result;
    if (tool === "charge") {
      result.charges.push(args);
      return { room };
    }
    if (tool === "step") return this.#step(args as { name: string; value?: unknown });
    if (tool === "list_tools") {
      const names = [...new Set([...Object.keys(tools), ...approve])];
      return { tools: names.map((name) => ({ name, description: "", input_schema: { type: "object", properties: {} } })) };
    }
    if (result.suspended || (result.charges.length > 0 && !room)) {
      throw new CallError(`${tool} refused: this turn is ${result.suspended ? "over" : "over its budget"}`);
    }
    result.calls.push([tool, args]);
    if (approve.includes(tool) && !journal) {
      result.suspended = true;
      throw new CallError("approval required: job-1 waits for a person");
    }
    const known = Object.hasOwn(tools, tool);
    if (tool === "wait" && journal && !known) return { outcome: "done", now: new Date().toISOString() };

    const suspends = waitingTools.includes(tool) && !journal;
    if (!known && !suspends) throw new CallError(`${tool} refused: the test has no such tool; add it to tools`);
    const given = known ? tools[tool] : { id: "job-1" };
    const value: unknown = typeof given === "function" ? await given(args) : given;
    result.suspended = suspends;
    return value;
  }

  #step({ name, value }: { name: string; value?: unknown }): JsonObject {
    if (!name || Buffer.byteLength(name) > maxName) throw new CallError(`step refused: a name has 1 to ${maxName} bytes`);
    if (value === undefined) {
      const next = this.#unused.findIndex(([recorded]) => recorded === name);
      return next < 0 ? {} : { value: this.#unused.splice(next, 1)[0]![1] };
    }

    if (Buffer.byteLength(JSON.stringify(value)) > maxStep) throw new CallError(`step refused: a value has at most ${maxStep} bytes`);
    this.result.steps.push([name, value]);
    return {};
  }
}

// A turn, as its agent sees it.

import { AsyncLocalStorage } from "node:async_hooks";
import type { About, Did, Event, JsonObject, PastCall, Resume, Spent, TurnLine } from "./data.js";
import { eventsOf, isObject, resumeOf } from "./data.js";
import { steadyPrompt } from "./prompt.js";

const maxLine = 1 << 20; // bytes; a longer line would end the program with all its turns
export const maxName = 128; // bytes of a tool's or a step's name
const pieces = /.{1,65536}/gsu; // characters that fit a line however they are escaped
const maxVersion = 1024; // characters; the node keeps fewer
const maxInstructions = 256 << 10; // bytes; the record keeps no more
const maxAbout = maxLine - (1 << 16); // bytes, which leave room for the rest of the line
const cutMark = "\n[cut: the instructions are too long]";

/** The step whose function is running, also in whatever that function starts. */
const runningStep = new AsyncLocalStorage<{ turn: Turn; name: string }>();

/** A call was refused or has failed. With a journal, a call that was denied throws it too. */
export class CallError extends Error {
  override name = "CallError";
}

/**
 * The turn waits for an approval, an answer, a time or a sandbox, and may make no more calls. Let it pass, or catch it
 * and return the state to resume with. It is never thrown with a journal.
 */
export class Suspended extends CallError {
  override name = "Suspended";
}

/** A call was refused because a budget is used up. Let it pass: the mail waits, and keeps its attempt. */
export class OverBudget extends CallError {
  override name = "OverBudget";
}

/** Works on a turn, and returns its reply: anything that is JSON. An exception fails the turn. */
export type Agent = (turn: Turn) => unknown;

/** A tool of the seat. */
export interface Tool {
  name: string;
  description: string;
  /** The JSON Schema of its arguments. */
  inputSchema: JsonObject;
  /**
   * Calls the tool for a model, and returns its result or its error as text. Throws Suspended or OverBudget when the
   * model's loop has to end.
   */
  run: (args?: unknown) => Promise<string>;
}

export interface ResultLine {
  ok: boolean;
  value?: unknown;
  error?: string;
  suspended?: boolean;
}

export type PreviewLine = { type: "text"; text: string; about?: About } | { type: "reset" };

/** A turn's connection to the node, or to a test. */
export interface Link {
  signal: AbortSignal;
  /** Sends a line that gets no answer. */
  write(line: PreviewLine): void;
  /** Sends a call, and returns its result line. */
  request(tool: string, args: unknown): Promise<ResultLine>;
}

/** A line is over maxLine. If that fails the turn, the node does not retry it. */
class TooLong extends RangeError {}

/** Returns whether the error is a TooLong, or the CallError of one. */
export function isTooLong(error: unknown): boolean {
  return error instanceof TooLong || (error instanceof Error && error.cause instanceof TooLong);
}

/** Returns a line without its newline, or throws if the node could not read it. */
export function encode(line: JsonObject): string {
  const text = JSON.stringify(line);
  const size = Buffer.byteLength(text);
  if (size > maxLine) throw new TooLong(`the ${String(line.type)} line has ${size} bytes, and the limit is ${maxLine}`);
  return text;
}

/** Returns the line that reports these, unless both are empty. Older nodes take it for an empty preview. */
export function aboutLine({ version, instructions }: About): PreviewLine | undefined {
  if ([version, instructions].some((text) => typeof (text ?? "") !== "string")) {
    throw new TypeError("version and instructions must be strings");
  }

  const about: About = {};
  if (version) about.version = version.slice(0, maxVersion);
  if (instructions) {
    about.instructions = cut(instructions, maxInstructions);
    // An escaped byte can take six.
    if (Buffer.byteLength(JSON.stringify(about)) > maxAbout) about.instructions = cut(instructions, maxInstructions / 2);
  }

  return version || instructions ? { type: "text", text: "", about } : undefined;
}

function cut(text: string, limit: number): string {
  if (Buffer.byteLength(text) <= limit) return text;

  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(limit - cutMark.length)); // whole characters
  return text.slice(0, read) + cutMark;
}

interface Listed {
  tools: { name: string; description: string; input_schema: JsonObject }[];
  instructions?: string;
}

/** One attempt at some mail. */
export class Turn {
  /** The whole turn as JSON text, for a model. With a journal, it lacks what differs between attempts. */
  readonly prompt: string;
  readonly raw: TurnLine;
  readonly seat: string;
  readonly agent_id: string;
  readonly epoch: number;
  /** An idempotency key, which is the same for every attempt at the same mail. */
  readonly work_key: string;
  readonly attempt: number;
  /** A further attempt gets the recorded answers to the same requests, calls and steps. No call suspends. */
  readonly journal: boolean;
  readonly now: string | undefined;
  readonly weekday: string | undefined;
  readonly timezone: string | undefined;
  readonly readers: string | undefined;
  /** The mail to work on, oldest first. */
  readonly events: Event[];
  readonly memory: JsonObject | undefined;
  readonly thread: JsonObject | undefined;
  /** The passages that match the mail, or null if the seat's documents could not be searched. */
  readonly documents: JsonObject[] | null;
  readonly open_jobs: JsonObject[];
  /** What earlier attempts at this work did outside, or may have done. */
  readonly before: PastCall[];
  readonly resume: Resume | undefined;
  /** Aborts when the turn has to stop. Pass it to whatever may take long. */
  readonly signal: AbortSignal;
  did: Did | undefined;
  /** The turn has asked or waits for a job. Its reply becomes `resume.state`. */
  suspended = false;
  overBudget = false;

  readonly #link: Link;
  #calling: Promise<unknown> = Promise.resolve(); // the node makes one call at a time, and bounds those that wait
  #listed: Listed | undefined;
  #half = ""; // of a surrogate pair that was streamed last; UTF-8 cannot carry it alone

  constructor(line: string, link: Link) {
    const raw = JSON.parse(line) as TurnLine;
    this.raw = raw;
    this.seat = raw.seat;
    this.agent_id = raw.agent_id;
    this.epoch = raw.epoch;
    this.work_key = raw.work_key;
    this.attempt = raw.attempt;
    this.journal = raw.journal === true;
    this.now = raw.now;
    this.weekday = raw.weekday;
    this.timezone = raw.timezone;
    this.readers = raw.readers;
    this.events = eventsOf(raw.events);
    this.memory = raw.memory;
    this.thread = raw.thread;
    this.documents = raw.documents === undefined ? [] : raw.documents;
    this.open_jobs = raw.open_jobs ?? [];
    this.before = raw.before ?? [];
    this.resume = resumeOf(raw.resume);
    const resumed = this.resume ? [...this.resume.events, ...this.resume.results] : [];
    this.prompt = this.journal ? steadyPrompt(line, [...this.events, ...resumed]) : line;
    this.signal = link.signal;
    this.#link = link;
  }

  /** Runs the agent, and returns its reply once the calls that it began have ended. */
  static async finish(agent: Agent, turn: Turn): Promise<unknown> {
    try {
      const reply = await agent(turn);
      await turn.#calling;
      return reply ?? null;
    } catch (error) {
      if (error instanceof Suspended) return null;
      throw error;
    }
  }

  /**
   * Calls a tool of the seat, and returns its value, which is not checked against T. Throws CallError, or Error inside a step.
   * With a journal, a call that has to wait cancels the turn. When the result is there, the agent runs again from its start,
   * and that call returns it.
   */
  call<T = unknown>(tool: string, args: unknown = {}): Promise<T> {
    // A replayed step skips its calls, so a later equal call would get their result and never be made.
    const step = runningStep.getStore();
    if (step?.turn === this && tool !== "charge" && tool !== "list_tools") {
      const why = `${tool} was called inside the step "${step.name}", which a replay skips; call it outside`;
      return handled(Promise.reject(new Error(why)));
    }

    // With a journal, the node may hold a call back until a later one has come.
    const earlier = this.#calling;
    const value = (this.journal ? Promise.resolve() : earlier).then(() => this.#call(tool, args));
    this.#calling = value.catch(() => {}).then(() => earlier);
    return value as Promise<T>;
  }

  async #call(tool: string, args: unknown): Promise<unknown> {
    if (!tool || Buffer.byteLength(tool) > maxName) throw new CallError(`a tool's name has 1 to ${maxName} bytes`);
    const result = await this.#link.request(tool, args);
    this.suspended ||= result.suspended === true;
    if (result.ok && tool === "charge") this.overBudget = isObject(result.value) && result.value.room === false;
    if (result.ok) return result.value;

    throw new (this.suspended ? Suspended : this.overBudget ? OverBudget : CallError)(result.error);
  }

  /**
   * Returns what an earlier attempt recorded for this use of the name. Otherwise runs `fn`, and records its result.
   *
   * The result must be JSON, and is returned as JSON gives it back, so a Date becomes a string and undefined null. `fn`
   * runs again if the attempt ends before the result is stored. Steps that run at the same time need different names.
   * `fn` may neither call the seat's tools nor start a step.
   */
  step<T>(name: string, fn: () => Promise<T>): Promise<T> {
    return handled(this.#step(name, fn));
  }

  async #step<T>(name: string, fn: () => Promise<T>): Promise<T> {
    const recorded = await this.call<{ value?: T }>("step", { name });
    if (recorded.value !== undefined) return recorded.value;

    const result = await runningStep.run({ turn: this, name }, fn);
    const value = JSON.parse(JSON.stringify(result) ?? "null") as T;
    await this.call("step", { name, value });
    return value;
  }

  /** Reports what was spent since the last charge, and returns whether the budgets have room for more. */
  charge(spent: Spent): Promise<boolean> {
    return handled(this.call("charge", spent).then(() => !this.overBudget));
  }

  /** Shows a piece of the reply to whoever waits. It is only a preview: return the whole reply too. */
  stream(text: string): void {
    if (typeof text !== "string") throw new TypeError(`stream takes a string, not ${typeof text}`);
    const whole = this.#half + text;
    this.#half = /[\ud800-\udbff]$/.test(whole) ? whole.slice(-1) : "";
    for (const [piece] of whole.slice(0, whole.length - this.#half.length).matchAll(pieces)) this.#link.write({ type: "text", text: piece });
  }

  /** Takes back the text that was streamed. */
  reset(): void {
    this.#half = "";
    this.#link.write({ type: "reset" });
  }

  /** Puts the agent's version, or the instructions that it gives its model, into the turn's record. */
  report(about: About): void {
    const line = aboutLine(about);
    if (line) this.#link.write(line);
  }

  /** Returns the seat's tools, to offer to a model. */
  tools(): Promise<Tool[]> {
    return handled(this.#list().then(({ tools }) => tools.map(({ name, description, input_schema }): Tool => ({
      name, description, inputSchema: input_schema, run: (args) => handled(this.#run(name, args)),
    }))));
  }

  /** Returns what the seat's MCP servers say about their tools, to add to a model's instructions. */
  instructions(): Promise<string> {
    return handled(this.#list().then((listed) => listed.instructions ?? ""));
  }

  async #list(): Promise<Listed> {
    return (this.#listed ??= await this.call<Listed>("list_tools"));
  }

  async #run(tool: string, args: unknown): Promise<string> {
    let value: unknown;
    try {
      value = await this.call(tool, args);
    } catch (error) {
      if (!(error instanceof CallError) || error instanceof Suspended || error instanceof OverBudget) throw error;
      return `error: ${error.message}`;
    }
    if (this.suspended) throw new Suspended(`${tool} has ended this turn, and a new one brings the result`);
    return textOf(value);
  }
}

/** Marks a promise as handled. Otherwise, cancelling a turn that has not awaited it yet would end the process with all its turns. */
function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

/** Returns the text of an MCP result, and any other value as JSON. */
function textOf(value: unknown): string {
  const content = isObject(value) ? value.content : undefined;
  if (!Array.isArray(content) || content.length === 0 || !content.every(isObject)) return JSON.stringify(value ?? null);
  return content.map(textOfPart).join("\n");
}

function textOfPart(part: JsonObject): string {
  if (part.type === "image" || part.type === "audio") return `[${part.type} left out]`;
  return typeof part.text === "string" ? part.text : JSON.stringify(part);
}

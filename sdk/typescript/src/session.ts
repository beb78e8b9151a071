// The agent's side of the exec protocol, whatever carries its lines.

import { inspect } from "node:util";
import type { JsonObject } from "./data.js";
import { withFiles } from "./files.js";
import { type Agent, CallError, encode, isTooLong, type Link, type PreviewLine, type ResultLine, Turn } from "./turn.js";

const maxWhy = 4096; // characters; the node keeps no more

export type Line = { type: "turn" | "cancel" | "fenced"; run?: string } | ({ type: "result"; id: string } & ResultLine);

/** Carries a session's lines to the node. */
export interface Transport {
  /** Sends a line, which has no newline. */
  write(line: string): void;
  /** Returns whether so much waits to be sent that previews should be dropped. */
  congested?(): boolean;
  /** Resolves when a call may be written, or the session has stopped. */
  ready?(): Promise<void>;
  /** Stops reading, because the session has stopped. */
  close(): void;
}

/** The turns of one stdin or one connection. Once it has stopped, it writes nothing and starts no turn. */
export class Session {
  readonly agent: Agent;
  /** The line that opens each turn. */
  readonly about: PreviewLine | undefined;
  readonly transport: Transport;
  readonly runs = new Map<string | undefined, Run>();
  /** By id alone: only multiplexed results name their run. */
  readonly results = new Map<string, (result: ResultLine) => void>();
  calls = 0;
  reading = true;
  stopped = false;

  constructor(agent: Agent, about: PreviewLine | undefined, transport: Transport) {
    this.agent = agent;
    this.about = about;
    this.transport = transport;
  }

  /** Acts on a line from the node, which was parsed from that text. */
  dispatch(line: Line, text: string): void {
    if (this.stopped) return;

    switch (line.type) { // other types are a newer node's
      case "turn":
        new Run(this, line.run, text);
        break;
      case "result":
        this.results.get(line.id)?.(line);
        break;
      case "cancel":
        this.runs.get(line.run)?.cancel();
        break;
      case "fenced":
        this.stop();
    }
  }

  /** Cancels all turns without a last line: their mail is not at fault. */
  stop(): void {
    if (this.stopped) return;

    this.stopped = true;
    this.transport.close();
    for (const run of this.runs.values()) run.cancel();
  }

  /** Waits for the turns to end, now that no more lines will come. */
  async drain(): Promise<void> {
    this.reading = false;
    for (const answer of this.results.values()) answer({ ok: false, error: "stdin ended before the result came" });

    await Promise.all([...this.runs.values()].map((run) => run.ended));
  }
}

/** One turn's work, and its Link. It is in its session's `runs` from before the agent starts until it has ended. */
class Run implements Link {
  readonly #session: Session;
  readonly #name: string | undefined;
  readonly #abort = new AbortController();
  readonly signal = this.#abort.signal;
  readonly ended: Promise<void>;
  #turn: Turn | undefined; // once its files are here
  #open = true;
  #dropping = false;
  #interrupt: ((reason: unknown) => void) | undefined; // of the call that waits for its result

  constructor(session: Session, name: string | undefined, line: string) {
    this.#session = session;
    this.#name = name;
    session.runs.set(name, this);
    this.ended = this.#work(line);
  }

  cancel(): void {
    this.#open = false;
    this.#abort.abort();
    this.#interrupt?.(this.signal.reason);
  }

  write(line: PreviewLine): void {
    if (this.#open && ("about" in line || this.#admitsPreview(line))) this.#send(line);
  }

  // After one piece is dropped, all are until a reset, so that nobody reads a text with a hole in it.
  #admitsPreview(line: PreviewLine): boolean {
    if (line.type === "reset" || !this.#dropping) this.#dropping = this.#session.transport.congested?.() ?? false;
    return !this.#dropping;
  }

  async request(tool: string, args: unknown): Promise<ResultLine> {
    const session = this.#session;
    if (this.#open && session.transport.ready) await session.transport.ready();
    this.signal.throwIfAborted();
    if (!this.#open || !session.reading) throw new CallError(`${tool} was not called: the turn is over, or the node is gone`);

    const id = String(++session.calls);
    try {
      this.#send({ type: "call", id, tool, args });
    } catch (error) {
      throw new CallError(`${tool} was not called: ${String(error)}`, { cause: error });
    }
    this.signal.throwIfAborted(); // sending may have found the connection broken

    try {
      return await new Promise((resolve, reject) => {
        session.results.set(id, resolve);
        this.#interrupt = reject;
      });
    } finally {
      session.results.delete(id);
    }
  }

  #send(line: JsonObject): void {
    if (!this.#session.stopped) this.#session.transport.write(encode({ ...line, run: this.#name }));
  }

  async #work(line: string): Promise<void> {
    try {
      if (this.#session.about) this.write(this.#session.about);

      const reply = await withFiles(line, this, (withPaths) => {
        this.signal.throwIfAborted();
        this.#turn = new Turn(withPaths, this);
        return Turn.finish(this.#session.agent, this.#turn).finally(() => {
          this.#open = false; // already while its files are removed
        });
      });

      this.signal.throwIfAborted();
      this.#send({ type: "done", reply, did: this.#turn?.did });
    } catch (error) {
      this.#fail(error);
    }

    this.#open = false;
    this.#session.runs.delete(this.#name);
  }

  #fail(error: unknown): void {
    if (this.signal.aborted) return this.#send({ type: "failed", why: "cancelled" });

    let why = "the agent threw something that cannot be printed";
    const failed = { type: "failed", too_long: isTooLong(error) || undefined };
    try {
      console.error(error);
      why = (error instanceof Error ? String(error) : inspect(error)).slice(0, maxWhy);
      this.#send({ ...failed, why, did: this.#turn?.did });
    } catch { // the error or did is at fault
      this.#send({ ...failed, why });
    }
  }
}

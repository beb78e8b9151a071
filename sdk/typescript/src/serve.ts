// The program's side of the exec protocol.

import { inspect } from "node:util";
import type { JsonObject } from "./data.js";
import { claim } from "./stdio.js";
import { type Agent, CallError, encode, type Link, type ResultLine, Turn } from "./turn.js";

const maxWhy = 4096; // characters; the node keeps no more

/**
 * Runs the agent on each turn that the node sends, until no more come. The same program serves a plain role, one with
 * `keep_alive` and one with `multiplex`.
 */
export async function serve(agent: Agent): Promise<void> {
  await new Server(agent).serve();
}

type Line = { type: "turn" | "cancel" | "fenced"; run?: string } | ({ type: "result"; id: string } & ResultLine);

class Server {
  readonly agent: Agent;
  readonly stdio = claim();
  readonly input = this.stdio.input().setEncoding("utf8");
  readonly runs = new Map<string | undefined, Run>();
  /** By id alone: only multiplexed results name their run. */
  readonly results = new Map<string, (result: ResultLine) => void>();
  calls = 0;
  reading = true;
  stopped = false;

  constructor(agent: Agent) {
    this.agent = agent;
  }

  async serve(): Promise<void> {
    let terminated = false;
    const terminate = () => {
      terminated = true;
      this.stop();
    };
    process.on("SIGTERM", terminate);
    try {
      await this.read();
      this.reading = false;
      for (const answer of this.results.values()) answer({ ok: false, error: "stdin ended before the result came" });
      await Promise.all([...this.runs.values()].map((run) => run.ended));
    } finally {
      this.stop();
      process.off("SIGTERM", terminate);
    }
    if (terminated) process.exit(143);
  }

  // Not with readline, which also ends lines at U+2028.
  async read(): Promise<void> {
    let rest = "";
    try {
      for await (const chunk of this.input as AsyncIterable<string>) {
        const lines = (rest + chunk).split("\n");
        rest = lines.pop() ?? "";
        for (const line of lines) this.dispatch(line);
      }
    } catch (error) {
      if (!this.stopped) throw error;
    }
    this.dispatch(rest);
  }

  dispatch(text: string): void {
    if (this.stopped || !text.trim()) return;
    const line = JSON.parse(text) as Line;
    switch (line.type) { // other types are a newer node's
      case "turn":
        this.runs.set(line.run, new Run(this, line.run, text));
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
    this.stopped = true;
    this.input.destroy();
    for (const run of this.runs.values()) run.cancel();
  }
}

/** One turn's work, and its Link. */
class Run implements Link {
  readonly #server: Server;
  readonly #name: string | undefined;
  readonly #abort = new AbortController();
  readonly signal = this.#abort.signal;
  readonly ended: Promise<void>;
  #open = true;
  #interrupt: ((reason: unknown) => void) | undefined; // of the call that waits for its result

  constructor(server: Server, name: string | undefined, line: string) {
    this.#server = server;
    this.#name = name;
    this.ended = this.#work(new Turn(line, this));
  }

  cancel(): void {
    this.#open = false;
    this.#abort.abort();
    this.#interrupt?.(this.signal.reason);
  }

  write(line: JsonObject): void {
    if (this.#open) this.#send(line);
  }

  async request(tool: string, args: unknown): Promise<ResultLine> {
    const server = this.#server;
    this.signal.throwIfAborted();
    if (!this.#open || !server.reading) throw new CallError(`${tool} was not called: the turn is over, or stdin has ended`);
    const id = String(++server.calls);
    try {
      this.#send({ type: "call", id, tool, args });
    } catch (error) {
      throw new CallError(`${tool} was not called: ${String(error)}`, { cause: error });
    }
    try {
      return await new Promise((resolve, reject) => {
        server.results.set(id, resolve);
        this.#interrupt = reject;
      });
    } finally {
      server.results.delete(id);
    }
  }

  #send(line: JsonObject): void {
    if (!this.#server.stopped) this.#server.stdio.write(encode({ ...line, run: this.#name }) + "\n");
  }

  async #work(turn: Turn): Promise<void> {
    try {
      const reply = await Turn.finish(this.#server.agent, turn);
      this.signal.throwIfAborted();
      this.#send({ type: "done", reply, did: turn.did });
    } catch (error) {
      this.#fail(turn, error);
    }
    this.#open = false;
    this.#server.runs.delete(this.#name);
  }

  #fail(turn: Turn, error: unknown): void {
    if (this.signal.aborted) return this.#send({ type: "failed", why: "cancelled" });
    console.error(error);
    const why = (error instanceof Error ? String(error) : inspect(error)).slice(0, maxWhy);
    try {
      this.#send({ type: "failed", why, did: turn.did });
    } catch { // did is at fault
      this.#send({ type: "failed", why });
    }
  }
}

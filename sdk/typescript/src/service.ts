// Serves an agent over WebSockets.

import { createHash, timingSafeEqual } from "node:crypto";
import { type About, isObject } from "./data.js";
import { type Line, Session, type Transport } from "./session.js";
import { aboutLine, type Agent, type PreviewLine } from "./turn.js";

const dropPreviewsAt = 4 << 20; // bytes that wait to be sent
const maxQueued = 16 << 20; // bytes that wait to be sent; more close the connection
const maxRun = 1024; // characters; every line has to repeat them
const maxDelayMs = 2 ** 31 - 1; // a longer timer would fire at once
const closedState = 3;

// An event loop that was blocked runs its timers before it delivers the messages that came meanwhile.
const graceRounds = 10;
const graceRoundMs = 10;

type WhyClosed = [code: number, reason: string];
const normal: WhyClosed = [1000, ""];
const nonsense: WhyClosed = [4400, "a message was not a line of the exec protocol"];
const unauthorized: WhyClosed = [4401, "the token is wrong or missing"];
const silent: WhyClosed = [4408, "the node was silent for a lease TTL"];
const unread: WhyClosed = [4429, "too many lines were waiting for the node to read them"];

/** What a service needs of a WebSocket. The standard one has it, and so has that of the package `ws`. */
export interface ServiceSocket {
  readonly readyState: number;
  readonly bufferedAmount: number;
  send(text: string): void;
  close(code?: number, reason?: string): void;
  addEventListener(type: "message", listener: (event: { data: unknown }) => void): void;
  addEventListener(type: "close" | "error", listener: () => void): void;
}

export interface ServiceOptions extends About {
  /** What the node must send as `Authorization: Bearer TOKEN`, or a list of such tokens. Undefined is an error. */
  token: string | undefined | readonly (string | undefined)[];
}

/** Serves a WebSocket that was just accepted. Never rejects, and resolves when the connection and its turn are over. */
export type Accept = (socket: ServiceSocket, authorization: string | null | undefined) => Promise<void>;

/** Returns a function that runs the agent on each turn that a node sends over a WebSocket. Throws if a token is empty. */
export function service(agent: Agent, options: ServiceOptions): Accept {
  const tokens = [options?.token].flat().map((token) => (typeof token === "string" ? token.trim() : ""));
  if (tokens.length === 0 || tokens.includes("")) {
    throw new TypeError("token must be a non-empty string, or a list of them: without it anyone could run the agent");
  }

  const digests = tokens.map((token) => digest(token, "utf8"));
  const about = aboutLine(options);

  return async (socket, authorization) => {
    try {
      if (socket.readyState === closedState) return;

      // A refused socket needs the listener too: `ws` ends the process on an error that nobody listens for.
      const gone = new Promise<void>((resolve) => {
        socket.addEventListener("close", () => resolve());
        socket.addEventListener("error", () => resolve());
      });

      if (admits(digests, authorization ?? "")) await new Connection(agent, about, socket).serve(gone);
      else socket.close(...unauthorized);
      await gone;
    } catch (error) {
      console.error(error);
    }
  };
}

/** Gives all tokens one length, so that the time to compare them does not reveal theirs. */
function digest(token: string, encoding: "utf8" | "latin1"): Buffer {
  return createHash("sha256").update(token, encoding).digest();
}

function admits(digests: Buffer[], authorization: string): boolean {
  const token = /^bearer +(.*)/is.exec(authorization)?.[1] ?? "";
  const given = digest(token, "latin1"); // a header has one character for each byte
  return digests.map((known) => timingSafeEqual(given, known)).includes(true);
}

/** The Transport of one WebSocket. However it ends, its session stops. */
class Connection implements Transport {
  readonly #session: Session;
  readonly #socket: ServiceSocket;
  #whyClosed = normal;

  #ttlMs = 0; // how long the node may be silent in this turn; 0 for no limit
  #heardAt = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #waiting: (() => void)[] = []; // calls that wait for a message, or for the connection to close

  constructor(agent: Agent, about: PreviewLine | undefined, socket: ServiceSocket) {
    this.#session = new Session(agent, about, this);
    this.#socket = socket;
  }

  async serve(gone: Promise<void>): Promise<void> {
    this.#socket.addEventListener("message", ({ data }) => {
      try {
        if (!this.#session.stopped) this.#hear(typeof data === "string" ? data : "");
      } catch {
        this.#abandon(nonsense);
      }
    });

    await gone;
    this.#session.stop();
    await this.#session.drain();
  }

  /** Acts on a message, and throws if it is nonsense. */
  #hear(text: string): void {
    const line: unknown = JSON.parse(text);
    if (!isObject(line)) throw new TypeError("a line must be an object");

    if (line.type === "turn") {
      const { run, lease_ttl_ms: ttlMs = 0 } = line;
      const wellNamed = run === undefined || (typeof run === "string" && run.length <= maxRun);
      if (!wellNamed || this.#session.runs.has(run)) throw new TypeError("a turn needs a short run of its own");
      if (typeof ttlMs !== "number") throw new TypeError("lease_ttl_ms must be a number");
      this.#ttlMs = Math.min(ttlMs, maxDelayMs);
    }

    this.#heardAt = performance.now();
    this.#wake();
    this.#watch(this.#ttlMs, graceRounds);
    this.#session.dispatch(line as Line, text);
  }

  #watch(delayMs: number, rounds: number): void {
    clearTimeout(this.#timer);
    if (this.#ttlMs > 0) this.#timer = setTimeout(() => this.#onSilence(rounds), delayMs);
  }

  #onSilence(rounds: number): void {
    if (rounds > 0) this.#watch(graceRoundMs, rounds - 1);
    else if (this.#session.runs.size > 0) this.#abandon(silent);
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  #abandon(why: WhyClosed): void {
    this.#whyClosed = why;
    this.#session.stop();
  }

  write(line: string): void {
    if (this.#socket.bufferedAmount > maxQueued) return this.#abandon(unread);

    try {
      this.#socket.send(line);
    } catch { // the connection is broken
      this.#session.stop();
    }
  }

  congested(): boolean {
    return this.#socket.bufferedAmount > dropPreviewsAt;
  }

  async ready(): Promise<void> {
    // Either a message is waiting to be read, or the timer is about to cancel the turn.
    const overdue = this.#ttlMs > 0 && performance.now() - this.#heardAt > this.#ttlMs;
    if (overdue) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#wake();

    try {
      this.#socket.close(...this.#whyClosed);
    } catch {
      // Some sockets throw if they are closed already.
    }
  }
}

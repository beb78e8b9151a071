// What a turn line says. Keys are spelt as in the protocol.

export type JsonObject = Record<string, unknown>;

/** A file that came with mail. It is at `path` while the turn lasts; otherwise `left_out` says why not. */
export interface Attachment {
  name: string;
  type: string;
  /** Undefined if the size is not known. */
  bytes: number | undefined;
  path?: string;
  left_out?: string;
}

/** One piece of mail. Anyone who may send mail can claim any `sender`; `actor` names their API token. */
export interface Event {
  id: string;
  type: string;
  time: string;
  data: unknown;
  /** The data's `text`, or the data itself, if that is a string. */
  text: string | undefined;
  conversation: string;
  sender?: string;
  sender_name?: string;
  actor?: string;
  source?: string;
  subject?: string;
  attachments: Attachment[];
}

/** An outside call that was made earlier. With the outcome `unknown`, it may have been. */
export interface PastCall {
  tool: string;
  outcome: "made" | "failed" | "unknown";
  args?: JsonObject;
  at?: string;
  value?: unknown;
  why?: string;
}

/** What the turn that suspended hands on: its reply as `state`, its mail, its calls, and earlier answers. */
export interface Resume {
  state: unknown;
  events: Event[];
  calls: PastCall[];
  results: Event[];
}

/** What the agent did without the node. The seat remembers it with the turn. */
export interface Did {
  account?: string;
  tools?: string[];
  skills?: string[];
}

/** What was spent since the last charge. `cached_tokens` are part of `input_tokens`. */
export interface Spent {
  input_tokens?: number | undefined;
  cached_tokens?: number | undefined;
  output_tokens?: number | undefined;
  usd?: number | undefined;
}

/** The agent's version, and the instructions that it gives its model, for the turn's record. */
export interface About {
  version?: string | undefined;
  instructions?: string | undefined;
}

/** A turn as the node writes it. */
export interface TurnLine {
  run?: string;
  lease_ttl_ms?: number;
  traceparent?: string;
  seat: string;
  agent_id: string;
  epoch: number;
  work_key: string;
  attempt: number;
  journal?: boolean;
  now?: string;
  weekday?: string;
  timezone?: string;
  readers?: string;
  events: Partial<Event>[];
  memory?: JsonObject;
  thread?: JsonObject;
  documents?: JsonObject[] | null;
  open_jobs?: JsonObject[];
  before?: PastCall[];
  resume?: { state?: unknown; events?: Partial<Event>[] | null; calls?: PastCall[] | null; results?: Partial<Event>[] };
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function eventsOf(raw: Partial<Event>[] | null | undefined): Event[] {
  return (raw ?? []).map((event) => {
    const text = isObject(event.data) ? event.data.text : event.data;
    const attachments = (event.attachments ?? []).map((file) => (file.bytes === -1 ? { ...file, bytes: undefined } : file));
    return { id: "", type: "", time: "", data: null, conversation: "", ...event, text: typeof text === "string" ? text : undefined, attachments };
  });
}

export function resumeOf(raw: TurnLine["resume"]): Resume | undefined {
  return raw && { state: raw.state ?? null, events: eventsOf(raw.events), calls: raw.calls ?? [], results: eventsOf(raw.results) };
}

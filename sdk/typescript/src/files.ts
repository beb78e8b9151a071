// Fetches a turn's attachments, for a service that shares no disk with the node.

import { appendFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TurnLine } from "./data.js";
import { CallError, type Link } from "./turn.js";

const maxFileName = 80; // characters, counted from the end so that the extension stays
const fetchMembers = /"fetch"\s*:\s*("[^"\\]*(?:\\.[^"\\]*)*")/g;

/** An attachment whose `fetch` member begins at the position `at` of the turn line. */
interface Wanted {
  at: number;
  fetch: string;
  name: string;
}

/**
 * Calls `use` on the turn line with `path` or `left_out` for each attachment's `fetch`, and removes the files afterwards.
 * The line is edited as text, because parsing it and writing it again would round the numbers in the mail.
 */
export async function withFiles(line: string, link: Link, use: (line: string) => Promise<unknown>): Promise<unknown> {
  const wanted = wantedIn(line);
  if (wanted.length === 0) return use(line);

  const folder = await mkdtemp(join(tmpdir(), "tenure-"));
  try {
    const members = new Map<number, string>();
    for (const [index, { at, fetch, name }] of wanted.entries()) {
      const safeName = name.replace(/[^A-Za-z0-9._-]/gu, "_").slice(-maxFileName);
      members.set(at, await download(link, fetch, join(folder, `${index + 1}-${safeName}`)));
    }

    return await use(line.replace(fetchMembers, (member, _, at: number) => members.get(at) ?? member));
  } finally {
    await rm(folder, { recursive: true, force: true }).catch(console.error); // no reason to do the turn's work again
  }
}

function wantedIn(line: string): Wanted[] {
  // Mail may have such members too. With their positions in their values, parsing shows which are the attachments'.
  const marked = line.replace(fetchMembers, (_, value: string, at: number) => `"fetch":{"at":${at},"fetch":${value}}`);
  if (marked === line) return [];

  const { events, resume } = JSON.parse(marked) as TurnLine;
  const mail = [...(events ?? []), ...(resume?.events ?? []), ...(resume?.results ?? [])];
  const files: { name?: string; fetch?: Omit<Wanted, "name"> }[] = mail.flatMap((event) => event.attachments ?? []);
  return files.flatMap(({ name = "", fetch }) => (fetch ? [{ ...fetch, name }] : []));
}

/** Fetches one file, and returns the JSON member that replaces its `fetch`. */
async function download(link: Link, fetch: string, path: string): Promise<string> {
  let offset = 0;
  for (;;) {
    const result = await link.request("fetch_attachment", { fetch, offset });
    if (!result.ok) throw new CallError(`an attachment could not be fetched: ${result.error}`);

    const piece = result.value as { data?: string | null; more?: boolean; left_out?: string };
    if (piece.left_out) return `"left_out":${JSON.stringify(piece.left_out)}`;

    const data = Buffer.from(piece.data ?? "", "base64");
    await appendFile(path, data);
    offset += data.length;

    if (!piece.more) return `"path":${JSON.stringify(path)}`;
    if (data.length === 0) throw new CallError("an attachment could not be fetched: the node sent an empty piece");
  }
}

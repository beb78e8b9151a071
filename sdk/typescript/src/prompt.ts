// A turn line as a prompt that is the same in every attempt.
// The line is edited as text, because parsing it and writing it again would round the numbers in the mail.

import { basename } from "node:path";
import type { Event } from "./data.js";

const leftOut = ["journal", "attempt", "epoch", "before", "run", "traceparent"];
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],]/g;
const pathMembers = /"path"\s*:\s*("[^"\\]*(?:\\.[^"\\]*)*")/g;

/** Returns the line without the members in leftOut, and without the folders of the events' attachments. */
export function steadyPrompt(line: string, events: Event[]): string {
  const paths = new Set(events.flatMap((event) => event.attachments.map((file) => file.path)));
  const kept = [...members(line)].filter((member) => !leftOut.includes(member.split('"', 2)[1]!));

  return `{${kept.join(",")}}`.replace(pathMembers, (member, value: string) => {
    const path = JSON.parse(value) as string;
    return paths.has(path) ? `"path":${JSON.stringify(basename(path))}` : member;
  });
}

/** Yields the text of each member of the outermost object. */
function* members(line: string): Generator<string> {
  let depth = 0;
  let start = line.indexOf("{") + 1;
  for (const { 0: token, index } of line.matchAll(tokens)) {
    if (depth === 1 && (token === "," || token === "}")) {
      yield line.slice(start, index);
      start = index + 1;
    }

    if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") depth--;
  }
}

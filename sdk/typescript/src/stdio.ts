// Keeps stdin and stdout for the protocol.

import { closeSync, constants, fstatSync, openSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import type { Readable } from "node:stream";

export interface Stdio {
  /** Begins to read, which keeps the process alive. */
  input: () => Readable;
  write: (text: string) => void;
}

let claimed: Stdio | undefined;

/** From now on, whatever reads descriptor 0 finds it empty, and whatever writes to descriptor 1 reaches stderr. */
export function claim(): Stdio {
  if (claimed) return claimed;
  const stdin = move(0, constants.O_RDONLY | constants.O_NONBLOCK, "/dev/null", "r");
  const stdout = move(1, constants.O_WRONLY, "/dev/fd/2", "a");
  const unmoved = process.stdout.write.bind(process.stdout);
  process.stdout.write = process.stderr.write.bind(process.stderr);
  claimed = {
    input: () => (stdin === undefined ? process.stdin : new Socket({ fd: stdin, readable: true, writable: false })),
    write(text) {
      try {
        if (stdout === undefined) unmoved(text);
        else writeFileSync(stdout, text);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EPIPE") throw error; // else the node is gone, so stdin ends too
      }
    },
  };
  return claimed;
}

/**
 * Moves a pipe to a descriptor that no child inherits, returns that, and opens a file in its place. Node.js has no dup2,
 * but a pipe can be opened again, and open takes the lowest free number. Anything else stays where it is.
 */
function move(fd: number, flags: number, file: string, mode: string): number | undefined {
  let moved: number;
  try {
    if (!fstatSync(fd).isFIFO()) return undefined;
    closeSync(openSync(file, mode));
    moved = openSync(`/dev/fd/${fd}`, flags);
  } catch {
    return undefined;
  }
  closeSync(fd);
  if (openSync(file, mode) !== fd) throw new Error(`another thread took descriptor ${fd}: import tenure-sdk first`);
  return moved;
}

// Under a node, the rest of the program may print while it loads. Its children must not take the variable for theirs.
if (process.env.SEAT_STDIO === "exec") {
  delete process.env.SEAT_STDIO;
  claim();
}

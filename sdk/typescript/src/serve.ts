// Serves an agent over stdin and stdout.

import type { Readable } from "node:stream";
import type { About } from "./data.js";
import { type Line, Session } from "./session.js";
import { claim } from "./stdio.js";
import { aboutLine, type Agent } from "./turn.js";

/**
 * Runs the agent on each turn that the node sends, until no more come. The same program serves a plain role, one with
 * `keep_alive` and one with `multiplex`. `version` and `instructions` go into the record of each turn.
 */
export async function serve(agent: Agent, options: About = {}): Promise<void> {
  const about = aboutLine(options);
  const stdio = claim();
  const input = stdio.input().setEncoding("utf8");
  const session = new Session(agent, about, { write: (line) => stdio.write(line + "\n"), close: () => input.destroy() });

  let terminated = false;
  const terminate = () => {
    terminated = true;
    session.stop();
  };
  process.on("SIGTERM", terminate);

  try {
    await read(input, session);
    await session.drain();
  } finally {
    session.stop();
    process.off("SIGTERM", terminate);
  }

  if (terminated) process.exit(143);
}

// Not with readline, which also ends lines at U+2028.
async function read(input: Readable, session: Session): Promise<void> {
  const dispatch = (text: string) => {
    if (!session.stopped && text.trim()) session.dispatch(JSON.parse(text) as Line, text);
  };

  let rest = "";
  try {
    for await (const chunk of input as AsyncIterable<string>) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) dispatch(line);
    }
  } catch (error) {
    if (!session.stopped) throw error;
  }
  dispatch(rest);
}

// The agent of the transcripts and of conformance.py. It follows the steps in its mail.

import { type About, CallError, type Did, serve, type Spent, type Turn } from "tenure-sdk";
import "./banner.js";
import { execSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

let kept: Turn | undefined;

function fields(turn: Turn): unknown {
  return {
    seat: turn.seat,
    epoch: turn.epoch,
    work_key: turn.work_key,
    attempt: turn.attempt,
    timezone: turn.timezone,
    sender_name: turn.events[0]?.sender_name,
    memory: turn.memory,
    attachments: turn.events[0]?.attachments.map((file) => [file.name, file.type, file.bytes, file.path, file.left_out]),
    before: turn.before.map((call) => [call.tool, call.outcome]),
    state: turn.resume?.state,
    asked: turn.resume?.events[0]?.text,
    made: turn.resume?.calls.map((call) => call.value),
  };
}

function attempt(turn: Turn, tool: string, args: unknown): Promise<unknown> {
  return turn.call(tool, args).catch((error: unknown) => (error instanceof CallError ? error.message : Promise.reject(error)));
}

async function agent(turn: Turn): Promise<unknown[]> {
  const reply: unknown[] = [];
  for (const [step, first, args] of (turn.events[0]!.data as { steps: [string, unknown, unknown][] }).steps) {
    const name = first as string;
    switch (step) {
      case "call":
        reply.push(await turn.call(name, args));
        break;
      case "try":
        reply.push(await attempt(turn, name, args));
        break;
      case "together":
        reply.push(...(await Promise.all(Array.from({ length: first as number }, (_, n) => turn.call("echo", { n })))));
        break;
      case "run":
        reply.push(await (await turn.tools()).find((tool) => tool.name === name)?.run(args));
        break;
      case "tools":
        reply.push({
          tools: (await turn.tools()).map((t) => ({ name: t.name, description: t.description, input_schema: t.inputSchema })),
          instructions: await turn.instructions(),
        });
        break;
      case "step":
        reply.push(await turn.step(name, async () => {
          turn.stream(`${name} runs`);
          return args;
        }));
        break;
      case "prompt":
        reply.push(turn.prompt);
        break;
      case "charge":
        await turn.charge(first as Spent);
        break;
      case "text":
        turn.stream(name);
        break;
      case "reset":
        turn.reset();
        break;
      case "did":
        turn.did = first as Did;
        break;
      case "fields":
        reply.push(fields(turn));
        break;
      case "suspended":
        reply.push(turn.suspended);
        break;
      case "reply":
        reply.push(first);
        break;
      case "circular":
        reply.push(reply);
        break;
      case "keep":
        kept = turn;
        break;
      case "late":
        kept!.stream("late");
        reply.push(await attempt(kept!, "late", {}));
        break;
      case "noise":
        console.log("noise from print");
        writeSync(1, "noise from descriptor 1\n");
        execSync("cat; echo noise from a child $SEAT_STDIO.", { stdio: "inherit" });
        break;
      case "report":
        turn.report(first as About);
        break;
      case "flood":
        for (let n = 0; n < (args as number); n++) {
          if (name === "text") turn.stream(String(n).padEnd(1 << 16));
          else turn.report({ instructions: String(n).padEnd(1 << 16) });
        }
        console.error("flooded");
        break;
      case "show":
        await turn.call("show", { prompt: turn.prompt, raw: turn.raw.resume, path: turn.events[0]?.attachments[0]?.path });
        break;
      case "block":
        readFileSync(name);
        break;
      case "exit": // nothing that is thrown exits in JavaScript, but this cannot even be printed
        throw Object.assign(new Error(), { toString: null });
      case "wait":
        await once(turn.signal, "abort");
        await setTimeout(10);
        console.error("cleaned up");
    }
  }
  return reply;
}

const about = { version: process.env.AGENT_VERSION, instructions: process.env.AGENT_INSTRUCTIONS };
if (process.env.LISTEN_FD) (await import("./hosted.js")).host(agent, about);
else await serve(agent, about);

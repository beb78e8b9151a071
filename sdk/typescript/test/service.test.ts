import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { type Agent, service } from "tenure-sdk";

/** A node that answers the calls in `values`, and hangs up at any other line. */
class Socket extends EventTarget {
  readyState = 1;
  bufferedAmount = 0;
  got: string[] = [];
  values: Record<string, unknown> = {};

  say(line: unknown) {
    this.dispatchEvent(new MessageEvent("message", { data: JSON.stringify(line) }));
  }

  send(text: string) {
    const { type, tool, id } = JSON.parse(text);
    this.got.push(tool ?? type);
    queueMicrotask(() => (tool in this.values ? this.say({ type: "result", id, ok: true, value: this.values[tool] }) : this.close()));
  }

  close() {
    if (this.readyState === 3) return;
    this.readyState = 3;
    this.dispatchEvent(new Event("close"));
  }
}

async function linesOf(agent: Agent, values: Record<string, unknown>, attachments: unknown[] = []) {
  const socket = Object.assign(new Socket(), { values });
  const over = service(agent, { token: "t" })(socket as never, "Bearer t");
  socket.say({ type: "turn", run: "A", events: [{ attachments }] });

  await over;
  await setImmediate(); // by then an unhandled rejection has failed the test
  return socket.got;
}

test("a closed connection leaves no rejection unhandled", async () => {
  const lists: Agent = async (turn) => [turn.tools(), turn.instructions(), turn.charge({})][0];
  const listsLater: Agent = async (turn) => [turn.instructions(), turn.tools()][0];
  const runs: Agent = async (turn) => (await turn.tools()).map((tool) => tool.run({}))[0];

  assert.deepEqual(await linesOf(lists, {}), ["list_tools"]);
  assert.deepEqual(await linesOf(listsLater, {}), ["list_tools"]);
  assert.deepEqual(await linesOf(runs, { list_tools: { tools: [{ name: "a" }, { name: "b" }] } }), ["list_tools", "a"]);
});

test("no call is made while the files of a finished turn are removed", async () => {
  const agent: Agent = async (turn) => void setImmediate().then(() => void turn.call("refund"));
  const lines = await linesOf(agent, { fetch_attachment: { data: "", more: false } }, [{ name: "a", fetch: "1" }]);
  assert.deepEqual(lines, ["fetch_attachment", "done"]);
});

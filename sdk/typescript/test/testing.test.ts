import assert from "node:assert/strict";
import { test } from "node:test";
import { CallError, OverBudget, service, type Turn } from "tenure-sdk";
import { run } from "tenure-sdk/testing";

async function clerk(turn: Turn): Promise<unknown> {
  if (turn.resume) return `${String(turn.resume.state)}: ${turn.events[0]?.text}`;
  turn.stream("Hm.");
  turn.reset();
  turn.stream("Ordering ");
  await turn.charge({ input_tokens: 5, usd: undefined });
  turn.report({ version: "v1", instructions: "Order little." });
  turn.stream("now.");
  return turn.call("order", { what: turn.events[0]?.text });
}

test("records what the agent did", async () => {
  const want = { reply: ["ink"], calls: [["order", { what: "ink" }]], charges: [{ input_tokens: 5 }], text: "Ordering now.", suspended: false, steps: [] };
  assert.deepEqual(await run(clerk, "ink", { tools: { order: async ({ what }) => [what] } }), want);
  assert.deepEqual(await run(clerk, "ink", { tools: { order: ["ink"] } }), want);
});

test("suspends and resumes", async () => {
  const got = await run(clerk, "ink", { approve: ["order"] });
  assert.deepEqual([got.reply, got.suspended], [null, true]);
  assert.equal((await run(clerk, "made", { resume: { state: "ink" } })).reply, "ink: made");
});

test("each tool that waits suspends", async () => {
  for (const tool of ["ask", "ask_all", "run_sandbox", "wait"]) {
    const got = await run((turn) => turn.call(tool, {}).then(() => turn.call("order")), null, { tools: { order: 1 } });
    assert.deepEqual([got.calls, got.suspended], [[[tool, {}]], true]);
  }
});

async function buyer(turn: Turn): Promise<unknown> {
  const found = await turn.call<{ answers: { reply: number }[] }>("ask_all", { questions: [{ to: "price", question: "How much?" }] });
  const receipt = await turn.call("pay", { eur: found.answers[0]?.reply });
  const waited = await turn.call<{ outcome: string }>("wait", { seconds: 86400 });
  return [turn.journal, receipt, waited.outcome];
}

const ask_all = { answers: [{ reply: 90 }] };

test("with a journal the function goes on", async () => {
  const got = await run(buyer, null, { journal: true, tools: { ask_all, pay: ({ eur }) => `paid ${String(eur)}` }, approve: ["pay"] });
  assert.deepEqual([got.reply, got.suspended], [[true, "paid 90", "done"], false]);
  assert.deepEqual(got.calls.map(([tool]) => tool), ["ask_all", "pay", "wait"]);

  const early = await run(buyer, null, { journal: true, tools: { ask_all, pay: "paid", wait: { outcome: "answered" } } });
  assert.deepEqual(early.reply, [true, "paid", "answered"]);
});

test("with a journal a denial or a missing result throws", async () => {
  const pay = () => Promise.reject(new CallError("pay was denied: too much"));
  await assert.rejects(run(buyer, null, { journal: true, tools: { ask_all, pay }, approve: ["pay"] }), /CallError: pay was denied/);
  await assert.rejects(run(buyer, null, { journal: true }), /ask_all refused: the test has no such tool/);
});

test("a question ends a model's loop", async () => {
  const got = await run(async (turn) => (await turn.tools())[0]?.run({ to: "boss" }), null, { tools: { ask: { id: "q1" } } });
  assert.deepEqual([got.reply, got.calls, got.suspended], [null, [["ask", { to: "boss" }]], true]);
});

test("a call that is not awaited is made before the turn ends", async () => {
  const slow = () => new Promise((resolve) => setImmediate(resolve));
  const got = await run((turn) => void [turn.call("slow"), turn.call("missing")], null, { tools: { slow } });
  assert.deepEqual([got.calls.length], [2]);
});

test("a further attempt gets the values of its steps", async () => {
  let tickets = 0;
  async function agent(turn: Turn): Promise<unknown> {
    const drawn = [];
    for (let n = 0; n < turn.attempt; n++) drawn.push(await turn.step("ticket", async () => [tickets++, new Date(0)]));
    return drawn.map(([ticket, time]) => [ticket, typeof time]);
  }

  const first = await run(agent);
  assert.deepEqual([first.reply, first.calls], [[[0, "string"]], []]);
  const second = await run(agent, null, { attempt: 2, steps: first.steps });
  assert.deepEqual([second.reply, second.steps.length], [[[0, "string"], [1, "string"]], 2]);
});

test("a step without a result is recorded too", async () => {
  const { steps } = await run((turn) => turn.step("notify", async () => {}));
  assert.deepEqual(steps, [["notify", null]]);
  await run((turn) => turn.step("notify", async () => assert.fail("it ran again")), null, { steps });
});

test("refuses a step that cannot be recorded", async () => {
  const record = (name: string, value: unknown) => run((turn) => turn.step(name, async () => value));
  await assert.rejects(record("é".repeat(65), 1), /128 bytes/);
  await assert.rejects(record("page", "x".repeat(256 << 10)), /262144 bytes/);
  await assert.rejects(record("number", 1n), /BigInt/);
});

test("a step may not call tools or start a step", async () => {
  const got = await run(async (turn) => {
    async function callForAModel(): Promise<unknown> {
      await turn.charge({ usd: 1 });
      return (await turn.tools())[0]?.run();
    }

    await assert.rejects(turn.step("outer", callForAModel), { name: "Error", message: /order was called inside the step "outer"/ });
    await assert.rejects(turn.step("outer", () => turn.step("inner", callForAModel)), /step was called inside the step "outer"/);
    await turn.call("order", { what: "ink" });
  }, null, { tools: { order: 1 } });
  assert.deepEqual([got.calls, got.charges, got.steps], [[["order", { what: "ink" }]], [{ usd: 1 }], []]);
});

test("a call may run beside a step", async () => {
  const got = await run(async (turn) => {
    let step: Promise<unknown> | undefined;
    const end = await new Promise<(value: unknown) => void>((begun) => (step = turn.step("slow", () => new Promise(begun))));
    end(await turn.call("order"));
    return step;
  }, null, { tools: { order: 1 } });
  assert.deepEqual(got.steps, [["slow", 1]]);
});

test("throws what would fail the turn", async () => {
  await assert.rejects(run(clerk, "ink"), /no such tool/);
  await assert.rejects(run(clerk, "ink", { tools: { order: 1 }, room: false }), OverBudget);
  await assert.rejects(run(() => 1n), /BigInt/);
  await assert.rejects(run(clerk, "ink", { signal: AbortSignal.abort() }), { name: "AbortError" });
});

test("a charge that is not awaited may fail", async () => {
  await run((turn) => void turn.charge({ usd: 1 }), null, { signal: AbortSignal.abort() });
  await new Promise(setImmediate); // an unhandled rejection shows by now
});

test("a service demands a token", () => {
  for (const token of [undefined, "", " \n", [], ["good", ""], [undefined]]) {
    assert.throws(() => service(clerk, { token }), /token must be/);
  }
});

test("streams no half of a character", async () => {
  const { text } = await run(async (turn: Turn) => turn.stream("ok 😀".slice(0, -1)), "hi");
  assert.equal(text, "ok ");
});

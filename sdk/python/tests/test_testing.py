import asyncio
import unittest
from typing import Any

import tenure
from tenure.testing import run


async def clerk(turn: tenure.Turn) -> Any:
    if turn.resume:
        return f"{turn.resume.state}: {turn.events[0].data['outcome']}"
    turn.stream("Hm.")
    turn.reset()
    turn.stream("Ordering ")
    await turn.charge(input_tokens=5)
    turn.report(version="v1", instructions="Order little.")
    turn.stream("now.")
    return await turn.call("order", what=turn.events[0].text)


async def buyer(turn: tenure.Turn) -> Any:
    found = await turn.call("ask_all", questions=[{"to": "price", "question": "How much?"}])
    receipt = await turn.call("pay", eur=found["answers"][0]["reply"])
    waited = await turn.call("wait", seconds=86400)
    return [turn.journal, receipt, waited["outcome"]]


class TokenTest(unittest.TestCase):
    def test_a_service_demands_a_token(self) -> None:
        for token in (None, "", " \n", [], ["good", ""], [None], b"bytes"):
            with self.subTest(token), self.assertRaisesRegex(ValueError, "token must be"):
                tenure.asgi(clerk, token=token)


class RunTest(unittest.IsolatedAsyncioTestCase):
    async def test_records_what_the_agent_did(self) -> None:
        async def order(what: str) -> tuple[str]:
            return (what,)

        for tool in (order, lambda what: [what], ["ink"]):
            got = await run(clerk, "ink", tools={"order": tool})
            self.assertEqual((got.reply, got.calls), (["ink"], [("order", {"what": "ink"})]))
            self.assertEqual((got.text, got.charges, got.suspended), ("Ordering now.", [{"input_tokens": 5}], False))

    async def test_suspends_and_resumes(self) -> None:
        got = await run(clerk, "ink", approve=["order"])
        self.assertEqual((got.reply, got.suspended), (None, True))
        got = await run(clerk, {"outcome": "made"}, resume={"state": "ink"})
        self.assertEqual(got.reply, "ink: made")

    async def test_each_tool_that_waits_suspends(self) -> None:
        async def agent(turn: tenure.Turn) -> None:
            await turn.call(str(turn.events[0].text))
            await turn.call("order")

        for tool in ("ask", "ask_all", "run_sandbox", "wait"):
            got = await run(agent, tool, tools={"order": 1})
            self.assertEqual((got.calls, got.suspended), ([(tool, {})], True))

    async def test_with_a_journal_the_function_goes_on(self) -> None:
        tools = {"ask_all": {"answers": [{"reply": 90}]}, "pay": lambda eur: f"paid {eur}"}
        got = await run(buyer, journal=True, tools=tools, approve=["pay"])
        self.assertEqual((got.reply, got.suspended), ([True, "paid 90", "done"], False))
        self.assertEqual([tool for tool, _ in got.calls], ["ask_all", "pay", "wait"])

        got = await run(buyer, journal=True, tools={**tools, "wait": {"outcome": "answered"}})
        self.assertEqual(got.reply[2], "answered")

    async def test_with_a_journal_a_denial_or_a_missing_result_raises(self) -> None:
        def deny(eur: int) -> None:
            raise tenure.CallError(f"pay was denied: {eur} is too much")

        with self.assertRaisesRegex(tenure.CallError, "90 is too much"):
            await run(buyer, journal=True, tools={"ask_all": {"answers": [{"reply": 90}]}, "pay": deny}, approve="pay")
        with self.assertRaisesRegex(tenure.CallError, "ask_all refused: the test has no such tool"):
            await run(buyer, journal=True)

    async def test_only_with_a_journal_a_call_is_sent_while_another_has_no_result(self) -> None:
        class Node:
            sent = 0

            def write(self, line: object) -> None: ...

            async def request(self, line: object) -> Any:
                self.sent += 1
                await asyncio.sleep(0)
                return {"ok": True, "value": self.sent}

        for line, sent in ('{"journal":true}', [2, 2]), ("{}", [1, 2]):
            turn = tenure.Turn(line, Node())
            self.assertEqual(await asyncio.gather(turn.call("a"), turn.call("b")), sent)

    async def test_a_question_ends_a_models_loop(self) -> None:
        async def model(turn: tenure.Turn) -> str:
            return await (await turn.tools())[0].run(to="boss")

        got = await run(model, tools={"ask": {"id": "q1"}})
        self.assertEqual((got.reply, got.calls, got.suspended), (None, [("ask", {"to": "boss"})], True))

    async def test_a_further_attempt_gets_the_values_of_its_steps(self) -> None:
        tickets = iter(range(9))

        async def draw() -> dict[int, tuple[None]]:
            return {next(tickets): (None,)}

        async def agent(turn: tenure.Turn) -> str:
            return repr([await turn.step("ticket", draw) for _ in range(turn.attempt)])

        first = await run(agent)
        self.assertEqual((first.reply, first.calls), ("[{'0': [None]}]", []))
        second = await run(agent, attempt=2, steps=first.steps)
        self.assertEqual(second.reply, "[{'0': [None]}, {'1': [None]}]")
        self.assertEqual(second.steps, [("ticket", {"0": [None]}), ("ticket", {"1": [None]})])

    async def test_refuses_a_step_that_cannot_be_recorded(self) -> None:
        async def record(name: str, value: object) -> None:
            await run(lambda turn: turn.step(name, lambda: asyncio.sleep(0, value)))

        with self.assertRaisesRegex(tenure.CallError, "128 bytes"):
            await record("é" * 65, 1)
        with self.assertRaisesRegex(tenure.CallError, "262144 bytes"):
            await record("page", "x" * (256 << 10))
        with self.assertRaisesRegex(TypeError, "JSON"):
            await record("set", {1})

    async def test_a_step_may_not_call_tools_or_start_a_step(self) -> None:
        async def agent(turn: tenure.Turn) -> None:
            async def call_for_a_model() -> None:
                await turn.charge(usd=1)
                await asyncio.gather(*(tool.run() for tool in await turn.tools()))

            with self.assertRaisesRegex(RuntimeError, 'order was called inside the step "outer"'):
                await turn.step("outer", call_for_a_model)
            with self.assertRaisesRegex(RuntimeError, 'step was called inside the step "outer"'):
                await turn.step("outer", lambda: turn.step("inner", call_for_a_model))
            await turn.call("order", what="ink")

        got = await run(agent, tools={"order": 1})
        self.assertEqual((got.calls, got.charges, got.steps), ([("order", {"what": "ink"})], [{"usd": 1}], []))

    async def test_a_call_may_run_beside_a_step(self) -> None:
        async def agent(turn: tenure.Turn) -> Any:
            begun, called = asyncio.Event(), asyncio.Event()

            async def wait() -> bool:
                begun.set()
                return await called.wait()

            step = asyncio.create_task(turn.step("slow", wait))
            await begun.wait()
            value = await turn.call("order")
            called.set()
            return [value, await step]

        self.assertEqual((await run(agent, tools={"order": 1})).reply, [1, True])

    async def test_raises_what_would_fail_the_turn(self) -> None:
        async def not_json(_: tenure.Turn) -> float:
            return float("nan")

        with self.assertRaisesRegex(tenure.CallError, "no such tool"):
            await run(clerk, "ink")
        with self.assertRaises(tenure.OverBudget):
            await run(clerk, "ink", tools={"order": 1}, room=False)
        with self.assertRaisesRegex(ValueError, "JSON"):
            await run(not_json)

"""Run an agent without a node."""

import inspect
import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any

from ._data import Json
from ._turn import MAX_NAME, Agent, CallError, Turn, _dumps, encode, finish

__all__ = ["Result", "run"]

MAX_STEP = 256 << 10  # bytes of a step's value
WAITING_TOOLS = ("ask", "ask_all", "run_sandbox", "wait")


@dataclass
class Result:
    """What the agent did. `calls` has each call's tool and arguments; `text` is what stayed of its stream."""

    reply: Any = None
    calls: list[tuple[str, Json]] = field(default_factory=list)
    charges: list[Json] = field(default_factory=list)
    text: str = ""
    suspended: bool = False
    steps: list[tuple[str, Any]] = field(default_factory=list)
    """The names and values on record. Pass them to `run` to test a further attempt."""


async def run(
    agent: Agent,
    data: Any = None,
    *,
    tools: Mapping[str, Any] | None = None,
    approve: Collection[str] = (),
    journal: bool = False,
    room: bool = True,
    steps: Sequence[tuple[str, Any]] = (),
    **fields: Any,
) -> Result:
    """Run one turn on mail with that data, or that text, and raise what the agent raises.

    `tools` has each tool's value, or a function of its arguments, which may be async and may raise CallError. Other
    tools are refused. Those in `approve` suspend the turn, as do `ask`, `ask_all`, `run_sandbox` and `wait`.
    With `journal`, none of them suspends: each returns its value from `tools` at once, and `wait` needs none.
    `room` answers each charge.
    `steps` has the names and values that an earlier attempt recorded with `turn.step`.
    `fields` replace those of the turn line, such as `events`, `before` and `resume`.
    """
    mail = {"text": data} if isinstance(data, str) else data
    event = {"id": "mail-1", "type": "task_assigned", "data": mail, "conversation": "test"}
    line = {"type": "turn", "seat": "test", "epoch": 1, "work_key": "test", "attempt": 1, "events": [event], **fields}
    if journal:
        line["journal"] = True
    node = _Node(tools or {}, {approve} if isinstance(approve, str) else approve, journal, room, steps)
    reply = await finish(agent, Turn(json.dumps(line), node))
    node.result.reply = _sent({"type": "done", "reply": reply})["reply"]
    return node.result


def _sent(line: Json) -> Any:
    return json.loads(encode(line))


class _Node:
    def __init__(
        self,
        tools: Mapping[str, Any],
        approve: Collection[str],
        journal: bool,
        room: bool,
        steps: Sequence[tuple[str, Any]],
    ) -> None:
        self.tools = tools
        self.approve = approve
        self.journal = journal
        self.room = room
        self.unused = list(steps)
        self.result = Result(steps=list(steps))

    def write(self, line: Json) -> None:
        self.result.text = self.result.text + line["text"] if line["type"] == "text" else ""

    async def request(self, line: Json) -> Json:
        try:
            args = _sent(line)["args"]
        except (TypeError, ValueError) as error:
            raise CallError(f"{line['tool']} was not called: {error}") from error
        try:
            answer = {"ok": True, "value": await self.call(line["tool"], args)}
        except CallError as error:
            answer = {"ok": False, "error": str(error)}
        return {**_sent({"type": "result", **answer}), "suspended": self.result.suspended}

    async def call(self, tool: str, args: Json) -> Any:
        result = self.result
        if tool == "charge":
            result.charges.append(args)
            return {"room": self.room}
        if tool == "step":
            return self.step(args)
        if tool == "list_tools":
            schema = {"type": "object", "properties": {}}
            names = dict.fromkeys([*self.tools, *self.approve])
            return {"tools": [{"name": name, "description": "", "input_schema": schema} for name in names]}
        if result.suspended or (result.charges and not self.room):
            raise CallError(f"{tool} refused: this turn is {'over' if result.suspended else 'over its budget'}")
        result.calls.append((tool, args))
        if tool in self.approve and not self.journal:
            result.suspended = True
            raise CallError("approval required: job-1 waits for a person")
        if tool == "wait" and self.journal and tool not in self.tools:
            return {"outcome": "done", "now": datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")}

        suspends = tool in WAITING_TOOLS and not self.journal
        if tool not in self.tools and not suspends:
            raise CallError(f"{tool} refused: the test has no such tool; add it to tools")
        value = self.tools.get(tool, {"id": "job-1"})
        value = value(**args) if callable(value) else value
        value = await value if inspect.isawaitable(value) else value
        result.suspended = suspends
        return value

    def step(self, args: Json) -> Json:
        name = args["name"]
        if not 0 < len(name.encode(errors="replace")) <= MAX_NAME:
            raise CallError(f"step refused: a name has 1 to {MAX_NAME} bytes")
        if "value" not in args:
            names = [recorded for recorded, _ in self.unused]
            return {"value": self.unused.pop(names.index(name))[1]} if name in names else {}

        if len(_dumps(args["value"]).encode(errors="replace")) > MAX_STEP:
            raise CallError(f"step refused: a value has at most {MAX_STEP} bytes")
        self.result.steps.append((name, args["value"]))
        return {}

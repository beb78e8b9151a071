"""Run an agent without a node."""

import inspect
import json
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from ._data import Json
from ._turn import Agent, CallError, Turn, encode, finish

__all__ = ["Result", "run"]


@dataclass
class Result:
    """What the agent did. `calls` has each call's tool and arguments; `text` is what stayed of its stream."""

    reply: Any = None
    calls: list[tuple[str, Json]] = field(default_factory=list)
    charges: list[Json] = field(default_factory=list)
    text: str = ""
    suspended: bool = False


async def run(
    agent: Agent,
    data: Any = None,
    *,
    tools: Mapping[str, Any] | None = None,
    approve: Collection[str] = (),
    room: bool = True,
    **fields: Any,
) -> Result:
    """Run one turn on mail with that data, or that text, and raise what the agent raises.

    `tools` has each tool's value, or a function of its arguments, which may be async and may raise CallError. Other
    tools are refused. Those in `approve` suspend the turn, as do `ask` and `run_sandbox`. `room` answers each charge.
    `fields` replace those of the turn line, such as `events`, `before` and `resume`.
    """
    mail = {"text": data} if isinstance(data, str) else data
    event = {"id": "mail-1", "type": "task_assigned", "data": mail, "conversation": "test"}
    line = {"type": "turn", "seat": "test", "epoch": 1, "work_key": "test", "attempt": 1, "events": [event], **fields}
    node = _Node(tools or {}, {approve} if isinstance(approve, str) else approve, room)
    reply = await finish(agent, Turn(json.dumps(line), node))
    node.result.reply = _sent({"type": "done", "reply": reply})["reply"]
    return node.result


def _sent(line: Json) -> Any:
    return json.loads(encode(line))


class _Node:
    def __init__(self, tools: Mapping[str, Any], approve: Collection[str], room: bool) -> None:
        self.tools, self.approve, self.room = tools, approve, room
        self.result = Result()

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
        result, suspends = self.result, tool in ("ask", "run_sandbox")
        if tool == "charge":
            result.charges.append(args)
            return {"room": self.room}
        if tool == "list_tools":
            schema = {"type": "object", "properties": {}}
            names = dict.fromkeys([*self.tools, *self.approve])
            return {"tools": [{"name": name, "description": "", "input_schema": schema} for name in names]}
        if result.suspended or (result.charges and not self.room):
            raise CallError(f"{tool} refused: this turn is {'over' if result.suspended else 'over its budget'}")
        result.calls.append((tool, args))
        if tool in self.approve:
            result.suspended = True
            raise CallError("approval required: job-1 waits for a person")
        if tool not in self.tools and not suspends:
            raise CallError(f"{tool} refused: the test has no such tool; add it to tools")
        value = self.tools.get(tool, {"id": "job-1"})
        value = value(**args) if callable(value) else value
        value = await value if inspect.isawaitable(value) else value
        result.suspended = suspends
        return value

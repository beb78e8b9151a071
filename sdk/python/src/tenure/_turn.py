"""A turn, as its agent sees it."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeVar, cast

from ._data import Did, Event, Json, PastCall, Resume, calls_of, events_of, resume_of
from ._prompt import steady_prompt

MAX_LINE = 1 << 20  # bytes; a longer line would end the program with all its turns
MAX_ABOUT = MAX_LINE - (1 << 16)  # bytes; leaves room for the line's other fields
MAX_NAME = 128  # bytes of a tool's or a step's name
MAX_PIECE = 1 << 16  # characters that fit a line however they are escaped
MAX_VERSION = 1024  # characters; the node keeps fewer
MAX_INSTRUCTIONS = 256 << 10  # bytes; the record keeps no more
CUT_MARK = "\n[cut: the instructions are too long]"

T = TypeVar("T")

# The turn and the name of the step whose function is running, also in the tasks that this function starts.
_running_step: ContextVar[tuple["Turn | None", str]] = ContextVar("running_step", default=(None, ""))


class CallError(Exception):
    """A call was refused or has failed. With a journal, a call that was denied raises it too."""


class Suspended(CallError):
    """The turn waits for an approval, an answer, a time or a sandbox, and may make no more calls.

    Let it pass, or catch it and return the state to resume with. It is never raised with a journal.
    """


class OverBudget(CallError):
    """A call was refused because a budget is used up. Let it pass: the mail waits, and keeps its attempt."""


class TooLong(ValueError):
    """A line is over MAX_LINE. If that fails the turn, the node does not retry it."""


def is_too_long(error: BaseException) -> bool:
    """Return whether the error is a TooLong, or the CallError of one."""
    return isinstance(error, TooLong) or isinstance(error.__cause__, TooLong)


def encode(line: Json) -> bytes:
    """Return a line without its newline, or raise if the node could not read it."""
    # backslashreplace writes half a surrogate pair as JSON does.
    data = _dumps(line).encode(errors="backslashreplace")
    if len(data) > MAX_LINE:
        raise TooLong(f"the {line['type']} line has {len(data)} bytes, and the limit is {MAX_LINE}")
    return data


def _dumps(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def about_line(version: str | None, instructions: str | None) -> Json | None:
    """Return the line that reports these, or None if both are empty. Older nodes take it for an empty preview."""
    if not (isinstance(version, str | None) and isinstance(instructions, str | None)):
        raise TypeError("version and instructions must be strings")

    about = {}
    if version:
        about["version"] = version[:MAX_VERSION]
    if instructions:
        about["instructions"] = _cut(instructions, MAX_INSTRUCTIONS)
        if len(_dumps(about).encode(errors="replace")) > MAX_ABOUT:  # an escaped byte can take six
            about["instructions"] = _cut(instructions, MAX_INSTRUCTIONS // 2)

    return {"type": "text", "text": "", "about": about} if about else None


def _cut(text: str, limit: int) -> str:
    data = text.encode(errors="replace")
    if len(data) <= limit:
        return data.decode()
    return data[: limit - len(CUT_MARK)].decode(errors="ignore") + CUT_MARK


class Link(Protocol):
    """A turn's connection to the node, or to a test."""

    def write(self, line: Json) -> None:
        """Send a line that gets no answer."""

    async def request(self, line: Json) -> Json:
        """Send a call line, and return its result line."""


class Turn:
    """One attempt at some mail. Use it only on the event loop that runs the agent."""

    def __init__(self, line: str, link: Link) -> None:
        raw = json.loads(line)
        self.raw: Json = raw
        self.seat: str = raw.get("seat", "")
        self.agent_id: str = raw.get("agent_id", "")
        self.epoch: int = raw.get("epoch", 0)
        self.work_key: str = raw.get("work_key", "")
        """An idempotency key, which is the same for every attempt at the same mail."""
        self.attempt: int = raw.get("attempt", 1)
        self.journal: bool = raw.get("journal", False)
        """A further attempt gets the recorded answers to the same requests, calls and steps. No call suspends."""
        self.now: str | None = raw.get("now")
        self.weekday: str | None = raw.get("weekday")
        self.timezone: str | None = raw.get("timezone")
        self.readers: str | None = raw.get("readers")
        self.events: list[Event] = events_of(raw.get("events"))
        """The mail to work on, oldest first."""
        self.memory: Json | None = raw.get("memory")
        self.thread: Json | None = raw.get("thread")
        self.documents: list[Json] | None = raw.get("documents", [])
        """The passages that match the mail, or None if the seat's documents could not be searched."""
        self.open_jobs: list[Json] = raw.get("open_jobs", [])
        self.before: list[PastCall] = calls_of(raw.get("before"))
        """What earlier attempts at this work did outside, or may have done."""
        self.resume: Resume | None = resume_of(raw.get("resume"))
        resumed = self.resume.events + self.resume.results if self.resume else []
        self.prompt = steady_prompt(line, self.events + resumed) if self.journal else line
        """The whole turn as JSON text, for a model. With a journal, it lacks what differs between attempts."""
        self.did: Did = {}
        self.suspended = False
        """The turn has asked or waits for a job. Its reply becomes `resume.state`."""
        self.over_budget = False
        self._link = link
        # The node makes one call at a time, and bounds those that wait. With a journal it may hold a call back until
        # a later one has come.
        self._calling = asyncio.Semaphore(256 if self.journal else 1)
        self._listed: Json | None = None

    async def call(self, tool: str, /, **args: Any) -> Any:
        """Call a tool of the seat, and return its value. Raises CallError, or RuntimeError inside a step.

        With a journal, a call that has to wait cancels the agent's task. When the result is there, the agent runs again
        from its start, and that call returns it.
        """
        # A replayed step skips its calls, so a later equal call would get their result and never be made.
        turn, step = _running_step.get()
        if turn is self and tool not in ("charge", "list_tools"):
            raise RuntimeError(f'{tool} was called inside the step "{step}", which a replay skips; call it outside')

        if not 0 < len(tool.encode(errors="replace")) <= MAX_NAME:
            raise CallError(f"a tool's name has 1 to {MAX_NAME} bytes")
        async with self._calling:
            result = await self._link.request({"type": "call", "tool": tool, "args": args})
        self.suspended |= result.get("suspended", False)
        if result["ok"]:
            return result.get("value")

        kind = Suspended if self.suspended else OverBudget if self.over_budget else CallError
        raise kind(result["error"])

    async def step(self, name: str, fn: Callable[[], Awaitable[T]]) -> T:
        """Return what an earlier attempt recorded for this use of the name. Otherwise run `fn`, and record its result.

        The result must be JSON, and is returned as JSON gives it back, so a tuple becomes a list. `fn` runs again if
        the attempt ends before the result is stored. Steps that run at the same time need different names.
        `fn` may neither call the seat's tools nor start a step.
        """
        recorded = await self.call("step", name=name)
        if "value" in recorded:
            return cast(T, recorded["value"])

        outside = _running_step.set((self, name))
        try:
            value = json.loads(_dumps(await fn()))
        finally:
            _running_step.reset(outside)

        await self.call("step", name=name, value=value)
        return cast(T, value)

    async def charge(
        self,
        *,
        input_tokens: int | None = None,
        cached_tokens: int | None = None,
        output_tokens: int | None = None,
        usd: float | None = None,
    ) -> bool:
        """Report what was spent since the last charge, and return whether the budgets have room for more."""
        spent = {"input_tokens": input_tokens, "cached_tokens": cached_tokens, "output_tokens": output_tokens}
        known = {key: value for key, value in {**spent, "usd": usd}.items() if value is not None}
        self.over_budget = not (await self.call("charge", **known))["room"]
        return not self.over_budget

    def stream(self, text: str) -> None:
        """Show a piece of the reply to whoever waits. It is only a preview: return the whole reply too."""
        if not isinstance(text, str):
            raise TypeError(f"stream takes a str, not {type(text).__name__}")
        for at in range(0, len(text), MAX_PIECE):
            self._link.write({"type": "text", "text": text[at : at + MAX_PIECE]})

    def reset(self) -> None:
        """Take back the text that was streamed."""
        self._link.write({"type": "reset"})

    def report(self, *, version: str | None = None, instructions: str | None = None) -> None:
        """Put the agent's version, or the instructions that it gives its model, into the turn's record."""
        if line := about_line(version, instructions):
            self._link.write(line)

    async def tools(self) -> list["Tool"]:
        """Return the seat's tools, to offer to a model."""
        return [Tool(t["name"], t["description"], t["input_schema"], self) for t in (await self._list())["tools"]]

    async def instructions(self) -> str:
        """Return what the seat's MCP servers say about their tools, to add to a model's instructions."""
        return str((await self._list()).get("instructions", ""))

    async def _list(self) -> Json:
        listed = self._listed = self._listed or await self.call("list_tools")
        return listed


Agent = Callable[[Turn], Awaitable[object]]
"""Works on a turn, and returns its reply: anything that is JSON. An exception fails the turn."""


@dataclass(frozen=True)
class Tool:
    """A tool of the seat. `input_schema` is the JSON Schema of its arguments."""

    name: str
    description: str
    input_schema: Json
    _turn: Turn = field(repr=False, compare=False)

    async def run(self, /, **args: Any) -> str:
        """Call the tool for a model, and return its result or its error as text.

        Raises Suspended or OverBudget when the model's loop has to end.
        """
        try:
            value = await self._turn.call(self.name, **args)
        except (Suspended, OverBudget):
            raise
        except CallError as error:
            return f"error: {error}"
        if self._turn.suspended:
            raise Suspended(f"{self.name} has ended this turn, and a new one brings the result")
        return _text_of(value)


def _text_of(value: Any) -> str:
    """Return the text of an MCP result, and any other value as JSON."""
    content = value.get("content") if isinstance(value, dict) else None
    if not (content and isinstance(content, list) and all(isinstance(part, dict) for part in content)):
        return _dumps(value)
    return "\n".join(_text_of_part(part) for part in content)


def _text_of_part(part: Json) -> str:
    if part.get("type") in ("image", "audio"):
        return f"[{part['type']} left out]"
    return part["text"] if isinstance(part.get("text"), str) else _dumps(part)


async def finish(agent: Agent, turn: Turn) -> object:
    """Run the agent, and return its reply."""
    try:
        return await agent(turn)
    except Suspended:
        return None

"""The agent's side of the exec protocol, whatever carries its lines."""

import asyncio
import itertools
import traceback
from typing import Any, Protocol

from ._data import Json
from ._files import fetched
from ._turn import Agent, CallError, Turn, encode, finish, is_too_long

MAX_WHY = 4096  # characters; the node keeps no more


class Transport(Protocol):
    """Carries a session's lines to the node."""

    def write(self, line: bytes) -> None:
        """Send a line, which has no newline."""

    def congested(self) -> bool:
        """Return whether so much waits to be sent that previews should be dropped."""

    async def ready(self) -> None:
        """Wait until a call may be written, or the session has stopped."""

    def close(self) -> None:
        """Stop reading, because the session has stopped."""


class Session:
    """The turns of one stdin or one connection. Once it has stopped, it writes nothing and starts no turn."""

    def __init__(self, agent: Agent, about: Json | None, transport: Transport) -> None:
        self.agent = agent
        self.about = about  # the line that opens each turn
        self.transport = transport
        self.runs: dict[str | None, _Run] = {}
        self.results: dict[str, asyncio.Future[Json]] = {}  # by id alone: only multiplexed results name their run
        self.ids = itertools.count(1)
        self.reading = True
        self.stopped = False

    def dispatch(self, line: Any, text: str) -> None:
        """Act on a line from the node, which was parsed from that text."""
        if self.stopped:
            return

        match line:  # other types are a newer node's
            case {"type": "turn"}:
                self.runs[line.get("run")] = _Run(self, line.get("run"), text)
            case {"type": "result", "id": str(call)} if call in self.results and not self.results[call].done():
                self.results[call].set_result(line)
            case {"type": "cancel", "run": run} if run in self.runs:
                self.runs[run].cancel()
            case {"type": "fenced"}:
                self.stop()

    def stop(self) -> None:
        """Cancel all turns without a last line: their mail is not at fault."""
        self.stopped = True
        self.transport.close()
        for run in self.runs.values():
            run.cancel()

    async def drain(self) -> None:
        """Wait for the turns to end, now that no more lines will come."""
        self.reading = False
        for result in self.results.values():
            if not result.done():
                result.set_exception(CallError("stdin ended before the result came"))

        if self.runs:
            await asyncio.wait([run.task for run in self.runs.values()])


def _print_traceback(error: BaseException) -> None:
    """Print it from the agent's first frame on: the SDK's frames before that are always the same."""
    frames = error.__traceback__
    while frames and frames.tb_frame.f_globals.get("__package__") == __package__:
        frames = frames.tb_next
    traceback.print_exception(type(error), error, frames or error.__traceback__)


class _Run:
    """One turn's task, and its Link."""

    def __init__(self, session: Session, name: str | None, line: str) -> None:
        self.session = session
        self.name = name
        self.open = True
        self.dropping = False
        self.turn: Turn | None = None  # until its files are here

        self.task = asyncio.create_task(self.work(line))
        self.task.add_done_callback(self.end)  # runs also for a task that is cancelled before it starts

    async def work(self, line: str) -> object:
        if self.session.about:
            self.write(self.session.about)
            await asyncio.sleep(0)  # a WebSocket sends it from another task, and the agent may block or crash

        async with fetched(line, self) as with_paths:
            self.turn = Turn(with_paths, self)
            return await finish(self.session.agent, self.turn)

    def cancel(self) -> None:
        if self.open:  # a second time would interrupt its cleanup
            self.open = False
            self.task.cancel()

    def send(self, line: Json) -> None:
        if not self.session.stopped:
            self.session.transport.write(encode(line if self.name is None else {**line, "run": self.name}))

    def write(self, line: Json) -> None:
        if self.open and ("about" in line or self.admits_preview(line)):
            self.send(line)

    def admits_preview(self, line: Json) -> bool:
        # After one piece is dropped, all are until a reset, so that nobody reads a text with a hole in it.
        if line["type"] == "reset" or not self.dropping:
            self.dropping = self.session.transport.congested()
        return not self.dropping

    async def request(self, line: Json) -> Json:
        session = self.session
        if self.open:
            await session.transport.ready()
        if not (self.open and session.reading):
            raise CallError(f"{line['tool']} was not called: the turn is over, or the node is gone")

        call = str(next(session.ids))
        try:
            self.send({**line, "id": call})
        except (TypeError, ValueError) as error:
            raise CallError(f"{line['tool']} was not called: {error}") from error

        session.results[call] = asyncio.get_running_loop().create_future()
        try:
            return await session.results[call]
        finally:
            del session.results[call]

    def end(self, task: asyncio.Task[object]) -> None:
        cancelled = not self.open
        self.open = False
        self.session.runs.pop(self.name, None)

        did = {"did": self.turn.did} if self.turn and self.turn.did else {}
        try:
            reply = task.result()
            if not cancelled:
                return self.send({"type": "done", "reply": reply, **did})
        except (Exception, asyncio.CancelledError) as error:
            if not cancelled:
                _print_traceback(error)
                failed: Json = {"type": "failed", "why": f"{type(error).__name__}: {error}"[:MAX_WHY]}
                if is_too_long(error):
                    failed["too_long"] = True
                try:
                    return self.send(failed | did)
                except (TypeError, ValueError):  # did is at fault
                    return self.send(failed)
        return self.send({"type": "failed", "why": "cancelled"})

"""The program's side of the exec protocol."""

import asyncio
import contextlib
import itertools
import json
import os
import signal
import threading
import traceback

from . import _stdio
from ._data import Json
from ._turn import Agent, CallError, Turn, encode, finish

MAX_WHY = 4096  # characters; the node keeps no more


def serve(agent: Agent) -> None:
    """Run the agent on each turn that the node sends, until no more come.

    The same program serves a plain role, one with `keep_alive` and one with `multiplex`.
    """
    asyncio.run(serve_async(agent))


async def serve_async(agent: Agent) -> None:
    """Do what `serve` does, on a running event loop of the main thread."""
    await _Server(agent).serve()


class _Server:
    def __init__(self, agent: Agent) -> None:
        self.agent = agent
        self.stdin, self.stdout = _stdio.claim()
        self.loop = asyncio.get_running_loop()
        self.lines: asyncio.Queue[bytes] = asyncio.Queue()  # b"" ends them
        self.runs: dict[str | None, _Run] = {}
        self.results: dict[str, asyncio.Future[Json]] = {}  # by id alone: only multiplexed results name their run
        self.ids = itertools.count(1)
        self.reading = True
        self.stopped = False
        self.terminated = False

    async def serve(self) -> None:
        # A thread also reads files, and keeps the node's writes going while the loop is in one of ours.
        threading.Thread(target=self.read, daemon=True).start()
        self.loop.add_signal_handler(signal.SIGTERM, self.terminate)
        try:
            while (line := await self.lines.get()) and not self.stopped:
                if line.strip():
                    self.dispatch(line.decode(errors="replace").rstrip("\r\n"))
            self.reading = False
            for result in self.results.values():
                if not result.done():
                    result.set_exception(CallError("stdin ended before the result came"))
            if self.runs:
                await asyncio.wait([run.task for run in self.runs.values()])
        finally:
            self.stop()
            self.loop.remove_signal_handler(signal.SIGTERM)
        if self.terminated:
            raise SystemExit(128 + signal.SIGTERM)

    def read(self) -> None:
        with contextlib.suppress(RuntimeError), open(self.stdin, "rb", closefd=False) as stdin:  # the loop is closed
            try:
                for line in stdin:
                    self.loop.call_soon_threadsafe(self.lines.put_nowait, line)
            finally:
                self.loop.call_soon_threadsafe(self.lines.put_nowait, b"")

    def dispatch(self, text: str) -> None:
        match json.loads(text):  # other types are a newer node's
            case {"type": "turn"} as line:
                self.runs[line.get("run")] = _Run(self, line.get("run"), text)
            case {"type": "result", "id": call} as line if call in self.results and not self.results[call].done():
                self.results[call].set_result(line)
            case {"type": "cancel", "run": run} if run in self.runs:
                self.runs[run].cancel()
            case {"type": "fenced"}:
                self.stop()

    def terminate(self) -> None:
        self.terminated = True
        self.stop()

    def stop(self) -> None:
        """Cancel all turns without a last line: their mail is not at fault."""
        self.stopped = True
        self.lines.put_nowait(b"")
        for run in self.runs.values():
            run.cancel()

    def write(self, line: Json) -> None:
        data = memoryview(encode(line) + b"\n")
        with contextlib.suppress(BrokenPipeError):  # the node is gone, so stdin ends too
            while data and not self.stopped:
                data = data[os.write(self.stdout, data) :]


class _Run:
    """One turn's task, and its Link."""

    def __init__(self, server: _Server, name: str | None, line: str) -> None:
        self.server, self.name = server, name
        self.open = True
        self.turn = Turn(line, self)
        self.task = asyncio.create_task(finish(server.agent, self.turn))
        self.task.add_done_callback(self.end)  # runs also for a task that is cancelled before it starts

    def cancel(self) -> None:
        if self.open:  # a second time would interrupt its cleanup
            self.open = False
            self.task.cancel()

    def send(self, line: Json) -> None:
        self.server.write(line if self.name is None else {**line, "run": self.name})

    def write(self, line: Json) -> None:
        if self.open:
            self.send(line)

    async def request(self, line: Json) -> Json:
        if not (self.open and self.server.reading):
            raise CallError(f"{line['tool']} was not called: the turn is over, or stdin has ended")
        call = str(next(self.server.ids))
        try:
            self.send({**line, "id": call})
        except (TypeError, ValueError) as error:
            raise CallError(f"{line['tool']} was not called: {error}") from error
        self.server.results[call] = self.server.loop.create_future()
        try:
            return await self.server.results[call]
        finally:
            del self.server.results[call]

    def end(self, task: asyncio.Task[object]) -> None:
        cancelled, self.open = not self.open, False
        self.server.runs.pop(self.name, None)
        did = {"did": self.turn.did} if self.turn.did else {}
        try:
            reply = task.result()
            if not cancelled:
                return self.send({"type": "done", "reply": reply, **did})
        except (Exception, asyncio.CancelledError) as error:
            if not cancelled:
                traceback.print_exception(error)
                failed = {"type": "failed", "why": f"{type(error).__name__}: {error}"[:MAX_WHY]}
                try:
                    return self.send(failed | did)
                except (TypeError, ValueError):  # did is at fault
                    return self.send(failed)
        return self.send({"type": "failed", "why": "cancelled"})

"""Serves an agent over stdin and stdout."""

import asyncio
import contextlib
import json
import os
import signal
import threading

from . import _stdio
from ._data import Json
from ._session import Session
from ._turn import Agent, about_line


def serve(agent: Agent, *, version: str | None = None, instructions: str | None = None) -> None:
    """Run the agent on each turn that the node sends, until no more come.

    The same program serves a plain role, one with `keep_alive` and one with `multiplex`. `version` and `instructions`
    go into the record of each turn.
    """
    asyncio.run(serve_async(agent, version=version, instructions=instructions))


async def serve_async(agent: Agent, *, version: str | None = None, instructions: str | None = None) -> None:
    """Do what `serve` does, on a running event loop of the main thread."""
    await _Pipes(agent, about_line(version, instructions)).serve()


class _Pipes:
    """The Transport of a program that a node has started."""

    def __init__(self, agent: Agent, about: Json | None) -> None:
        self.session = Session(agent, about, self)
        self.stdin, self.stdout = _stdio.claim()
        self.loop = asyncio.get_running_loop()
        self.lines: asyncio.Queue[bytes] = asyncio.Queue()  # b"" ends them
        self.terminated = False

    async def serve(self) -> None:
        # A thread also reads files, and keeps the node's writes going while the loop is in one of ours.
        threading.Thread(target=self.read, daemon=True).start()
        self.loop.add_signal_handler(signal.SIGTERM, self.terminate)

        try:
            while (line := await self.lines.get()) and not self.session.stopped:
                if line.strip():
                    text = line.decode(errors="replace").rstrip("\r\n")
                    self.session.dispatch(json.loads(text), text)
            await self.session.drain()
        finally:
            self.session.stop()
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

    def terminate(self) -> None:
        self.terminated = True
        self.session.stop()

    def write(self, line: bytes) -> None:
        data = memoryview(line + b"\n")
        with contextlib.suppress(BrokenPipeError):  # the node is gone, so stdin ends too
            while data:
                data = data[os.write(self.stdout, data) :]

    def congested(self) -> bool:
        return False  # write blocks instead

    async def ready(self) -> None:
        pass  # a program does not outlive its lease

    def close(self) -> None:
        self.lines.put_nowait(b"")

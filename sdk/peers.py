"""Starts the scripted agent that the command line names, and talks to it as a node does.

With LISTEN_FD, the agent serves WebSockets on that socket, and accepts the comma-separated TOKENS. When the SDK has
finished with a connection, the agent prints "connection QUERY is over", with the query of the connection's URL.
"""

import abc
import contextlib
import itertools
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection, connect

COMMAND = sys.argv[1:]
MAX_LINE = 1 << 20
HUNG = int(os.environ.get("CONFORMANCE_TIMEOUT", "120"))  # seconds


class Peer(abc.ABC):
    @abc.abstractmethod
    def write(self, text: str) -> None:
        """Send one or more lines."""

    @abc.abstractmethod
    def read(self) -> Any:
        """Return the next line."""

    @abc.abstractmethod
    def end(self) -> str:
        """Stop sending, expect no further line, and return what the agent has printed."""

    def send(self, **line: Any) -> None:
        self.write(json.dumps(line))

    def turn(self, run: str, *steps: list[Any], **fields: Any) -> None:
        self.send(type="turn", run=run, events=[{"data": {"steps": steps}}], **fields)

    def answer(self, call: Any, value: Any = None) -> None:
        self.send(type="result", id=call["id"], ok=True, value=value)


class Program(Peer):
    def __init__(self, process: "subprocess.Popen[bytes]", stderr: Path) -> None:
        assert process.stdin and process.stdout
        self.process, self.stdin, self.stdout, self.stderr = process, process.stdin, process.stdout, stderr

    def write(self, text: str) -> None:
        self.stdin.write(text.encode() + b"\n")
        self.stdin.flush()

    def read(self) -> Any:
        line = self.stdout.readline()
        assert 0 < len(line) <= MAX_LINE + 1, f"a line of {len(line)} bytes; stderr has: {self.stderr.read_text()}"
        return json.loads(line.decode())

    def end(self, code: int = 0) -> str:
        """Close stdin, expect no further line, and return stderr."""
        self.stdin.close()
        got = self.stdout.read(), self.process.wait()
        assert got == (b"", code), f"{got}; stderr has: {self.stderr.read_text()}"
        return self.stderr.read_text()


@contextlib.contextmanager
def program(*, under_node: bool = True, **env: str) -> Iterator[Program]:
    """Start the agent on three pipes, as a node does."""
    env = {**os.environ, **env, **({"SEAT_STDIO": "exec"} if under_node else {})}
    with (
        tempfile.NamedTemporaryFile("ab") as stderr,
        subprocess.Popen(COMMAND, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr, env=env) as process,
    ):
        watchdog = threading.Timer(HUNG, process.kill)
        watchdog.start()
        try:
            yield Program(process, Path(stderr.name))
        finally:
            watchdog.cancel()
            process.kill()


class Service:
    def __init__(self, port: int, temp: Path) -> None:
        self.port = port
        self.temp = temp
        self.numbers = itertools.count()
        self.output = ""
        self.printed = threading.Condition()

    def collect(self, lines: Iterator[bytes]) -> None:
        for line in lines:
            with self.printed:
                self.output += line.decode(errors="replace")
                self.printed.notify_all()

    @contextlib.contextmanager
    def connect(self, authorization: str | None = "Bearer new", path: str = "/support/") -> Iterator["Connection"]:
        number = next(self.numbers)
        since = len(self.output)
        with connect(
            f"ws://127.0.0.1:{self.port}{path}?{number}",
            additional_headers={"Authorization": authorization} if authorization else {},
            proxy=None,
            compression=None,
            max_size=MAX_LINE,
            ping_interval=None,
            open_timeout=HUNG,
        ) as websocket:
            yield Connection(self, websocket, number, since)


class Connection(Peer):
    def __init__(self, service: Service, websocket: ClientConnection, number: int, since: int) -> None:
        self.service = service
        self.websocket = websocket
        self.number = number
        self.since = since  # how much the service had printed before

    def write(self, text: str) -> None:
        for line in text.split("\n"):
            self.websocket.send(line)

    def read(self) -> Any:
        line = self.websocket.recv(HUNG)
        assert isinstance(line, str) and "\n" not in line, line
        return json.loads(line)

    def closed(self) -> int | None:
        """Expect the connection to close with no further line, and return the service's code."""
        try:
            line = self.read()
        except ConnectionClosed as closed:
            return closed.rcvd.code if closed.rcvd else None
        raise AssertionError(f"a further line: {line}")

    def wait_for(self, text: str) -> str:
        """Wait until the service prints the text, and return what it has printed before that."""
        with self.service.printed:
            found = self.service.printed.wait_for(lambda: text in self.service.output[self.since :], HUNG)
            output = self.service.output[self.since :]

        assert found, f"{text!r} is not in: {output}"
        return output.partition(text)[0]

    def end(self) -> str:
        self.websocket.close()
        self.closed()
        return self.wait_for(f"connection {self.number} is over")


@contextlib.contextmanager
def service(**env: str) -> Iterator[Service]:
    """Start the agent behind a real server. Connections wait in the socket's queue until it is ready."""
    with tempfile.TemporaryDirectory() as temp:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            started = Service(listener.getsockname()[1], Path(temp))
            process = subprocess.Popen(
                COMMAND,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                pass_fds=[listener.fileno()],
                env={**os.environ, **env, "LISTEN_FD": str(listener.fileno()), "TOKENS": "old, new\n", "TMPDIR": temp},
            )

        collector = threading.Thread(target=started.collect, args=[process.stdout])
        collector.start()
        with process:
            try:
                yield started
            finally:
                process.kill()
                collector.join()

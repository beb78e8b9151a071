"""Serves an agent over WebSockets, as an ASGI application."""

import asyncio
import contextlib
import functools
import hashlib
import hmac
import json
import time
from collections.abc import Awaitable, Callable, MutableMapping, Sequence
from typing import Any

from ._data import Json
from ._session import Session
from ._turn import Agent, Turn, about_line

Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]

DROP_PREVIEWS_AT = 4 << 20  # bytes that wait to be sent
MAX_QUEUED = 16 << 20  # bytes that wait to be sent; more close the connection
MAX_RUN = 1024  # characters; every line has to repeat them
CLOSE_TIMEOUT = 5  # seconds

# An event loop that was blocked needs several rounds to deliver the messages that came meanwhile.
GRACE_ROUNDS = 10
GRACE_ROUND = 0.01  # seconds

# The codes and reasons with which a connection is closed.
NORMAL = (1000, "")
NONSENSE = (4400, "a message was not a line of the exec protocol")
SILENT = (4408, "the node was silent for a lease TTL")
UNREAD = (4429, "too many lines were waiting for the node to read them")


def asgi(
    agent: Agent, *, token: str | Sequence[str], version: str | None = None, instructions: str | None = None
) -> Callable[..., Awaitable[None]]:
    """Return an ASGI application that runs the agent on each turn that a node sends over a WebSocket.

    The node must send `Authorization: Bearer TOKEN`, with the token or any in a list of them. Raises ValueError if a
    token is empty. `version` and `instructions` go into the record of each turn.
    """
    tokens = [token] if isinstance(token, str) else list(token or ())
    if not tokens or not all(isinstance(each, str) and each.strip() for each in tokens):
        raise ValueError("token must be a non-empty string, or a list of them: without it anyone could run the agent")

    digests = [_digest(each.strip().encode()) for each in tokens]
    return _Application(functools.partial(_without_exit, agent), about_line(version, instructions), digests)


def _digest(token: bytes) -> bytes:
    """Give all tokens one length, so that the time to compare them does not reveal theirs."""
    return hashlib.sha256(token).digest()


async def _without_exit(agent: Agent, turn: Turn) -> object:
    try:
        return await agent(turn)
    except (Exception, asyncio.CancelledError, GeneratorExit):
        raise
    except BaseException as error:  # asyncio would let SystemExit end the event loop, with all other turns
        raise RuntimeError(f"the agent raised {error!r}") from error


class _Application:
    """Not a function, because Starlette's routes would pass a function their own WebSocket object."""

    def __init__(self, agent: Agent, about: Json | None, digests: list[bytes]) -> None:
        self.agent = agent
        self.about = about
        self.digests = digests

    async def __call__(self, scope: Message, receive: Receive, send: Send) -> None:
        match scope["type"]:
            case "websocket":
                await self.connect(scope, receive, send)
            case "http":
                headers = [(b"content-type", b"text/plain"), (b"upgrade", b"websocket"), (b"connection", b"upgrade")]
                body = b"This Tenure agent needs a WebSocket. Its server and any proxy must allow the upgrade.\n"
                await send({"type": "http.response.start", "status": 426, "headers": headers})
                await send({"type": "http.response.body", "body": body})
            case "lifespan":
                for stage in ("startup", "shutdown"):
                    await receive()
                    await send({"type": f"lifespan.{stage}.complete"})

    async def connect(self, scope: Message, receive: Receive, send: Send) -> None:
        if (await receive())["type"] != "websocket.connect":
            return

        if not self.admits(dict(scope["headers"]).get(b"authorization", b"")):
            await send({"type": "websocket.close"})  # the server answers 403
            return

        await send({"type": "websocket.accept"})
        await _Connection(self.agent, self.about).serve(receive, send)

    def admits(self, authorization: bytes) -> bool:
        scheme, _, token = authorization.strip().partition(b" ")
        given = _digest(token.strip())
        matches = [hmac.compare_digest(given, digest) for digest in self.digests]
        return scheme.lower() == b"bearer" and any(matches)


class _Connection:
    """The Transport of one WebSocket. However it ends, its session stops."""

    def __init__(self, agent: Agent, about: Json | None) -> None:
        self.session = Session(agent, about, self)
        self.closed = asyncio.Event()
        self.why_closed = NORMAL

        self.outbox: asyncio.Queue[bytes] = asyncio.Queue()
        self.queued = 0  # bytes in the outbox

        self.ttl = 0.0  # seconds that the node may be silent in this turn; 0 for no limit
        self.heard_at = 0.0
        self.changed = asyncio.Event()  # a message has come, or the connection has closed
        self.timer: asyncio.TimerHandle | None = None

    async def serve(self, receive: Receive, send: Send) -> None:
        pumps = [asyncio.create_task(self.read(receive)), asyncio.create_task(self.flush(send))]
        for pump in pumps:
            pump.add_done_callback(lambda _: self.session.stop())

        try:
            await self.closed.wait()
        finally:
            self.session.stop()
            for pump in pumps:
                pump.cancel()

            # Each server raises errors of its own on a broken connection.
            await asyncio.gather(*pumps, return_exceptions=True)
            code, reason = self.why_closed
            with contextlib.suppress(Exception):
                await asyncio.wait_for(send({"type": "websocket.close", "code": code, "reason": reason}), CLOSE_TIMEOUT)

            await self.session.drain()

    async def read(self, receive: Receive) -> None:
        while (message := await receive())["type"] == "websocket.receive":
            try:
                self.hear(message.get("text") or "")
            except Exception:
                self.abandon(NONSENSE)

            if self.session.stopped:
                return

    def hear(self, text: str) -> None:
        """Act on a message, and raise if it is nonsense."""
        line = json.loads(text)
        if not isinstance(line, dict):
            raise ValueError("a line must be an object")

        if line.get("type") == "turn":
            run = line.get("run")
            if run in self.session.runs or len(str(run)) > MAX_RUN:
                raise ValueError("a turn needs a short run of its own")
            self.ttl = line.get("lease_ttl_ms", 0) / 1000

        self.heard_at = time.monotonic()
        self.changed.set()
        self.watch(self.ttl, GRACE_ROUNDS)
        self.session.dispatch(line, text)

    def watch(self, delay: float, rounds: int) -> None:
        if self.timer:
            self.timer.cancel()
        if self.ttl > 0:
            self.timer = asyncio.get_running_loop().call_later(delay, self.on_silence, rounds)

    def on_silence(self, rounds: int) -> None:
        if rounds:
            self.watch(GRACE_ROUND, rounds - 1)
        elif self.session.runs:
            self.abandon(SILENT)

    async def flush(self, send: Send) -> None:
        while (line := await self.outbox.get()) and not self.session.stopped:
            await send({"type": "websocket.send", "text": line.decode()})
            self.queued -= len(line)

    def abandon(self, why: tuple[int, str]) -> None:
        self.why_closed = why
        self.session.stop()

    def write(self, line: bytes) -> None:
        if self.queued > MAX_QUEUED:
            self.abandon(UNREAD)
            return

        self.queued += len(line)
        self.outbox.put_nowait(line)

    def congested(self) -> bool:
        return self.queued > DROP_PREVIEWS_AT

    async def ready(self) -> None:
        # Either a message is waiting to be read, or the timer is about to cancel the turn.
        if 0 < self.ttl < time.monotonic() - self.heard_at:
            self.changed.clear()
            await self.changed.wait()

    def close(self) -> None:
        self.closed.set()
        self.changed.set()
        if self.timer:
            self.timer.cancel()

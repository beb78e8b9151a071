"""Serves an agent with uvicorn, in the way that peers.py describes."""

import os
import socket
from typing import Any

import fastapi
import tenure
import uvicorn


def host(agent: tenure.Agent, **about: str | None) -> None:
    bare = tenure.asgi(agent, token=os.environ["TOKENS"].split(","), **about)
    api = fastapi.FastAPI()
    api.mount("/support", bare)
    api.router.add_websocket_route("/route", bare)

    async def app(scope: dict[str, Any], receive: Any, send: Any) -> None:
        is_bare = scope["type"] == "lifespan" or scope["path"] == "/"
        await (bare if is_bare else api)(scope, receive, send)

        if scope["type"] == "websocket":
            print(f"connection {scope['query_string'].decode()} is over", flush=True)

    listener = socket.socket(fileno=int(os.environ["LISTEN_FD"]))
    uvicorn.Server(uvicorn.Config(app, lifespan="on", log_level="warning")).run([listener])

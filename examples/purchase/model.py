"""Asks the seat's model through the node. Any framework or client library can take the place of this file."""

import asyncio
import json
import os
from urllib.request import Request, urlopen


async def think(prompt: str) -> str:
    body = {"model": "scripted", "max_tokens": 500, "messages": [{"role": "user", "content": prompt}]}
    headers = {"Authorization": f"Bearer {os.environ['OPENAI_API_KEY']}", "Content-Type": "application/json"}
    request = Request(f"{os.environ['OPENAI_BASE_URL']}/chat/completions", json.dumps(body).encode(), headers)
    return await asyncio.to_thread(_answer, request)


def _answer(request: Request) -> str:
    with urlopen(request) as response:
        return str(json.load(response)["choices"][0]["message"]["content"])

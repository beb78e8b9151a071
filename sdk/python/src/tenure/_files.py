"""Fetches a turn's attachments, for a service that shares no disk with the node."""

import base64
import contextlib
import json
import os
import re
import tempfile
from collections.abc import AsyncIterator

from ._turn import CallError, Link

MAX_FILE_NAME = 80  # characters, counted from the end so that the extension stays
FETCH = re.compile(r'"fetch"\s*:\s*("[^"\\]*(?:\\.[^"\\]*)*")')


@contextlib.asynccontextmanager
async def fetched(line: str, link: Link) -> AsyncIterator[str]:
    """Yield the turn line with `path` or `left_out` for each attachment's `fetch`, and remove the files afterwards.

    The line is edited as text, because parsing it and writing it again would round the numbers in the mail.
    """
    wanted = _wanted(line)
    if not wanted:
        yield line
        return

    with tempfile.TemporaryDirectory(prefix="tenure-", ignore_cleanup_errors=True) as folder:
        members = {}
        for number, (member, name) in enumerate(wanted, 1):
            safe_name = re.sub(r"[^A-Za-z0-9._-]", "_", name)[-MAX_FILE_NAME:]
            path = os.path.join(folder, f"{number}-{safe_name}")
            members[member.start()] = await _download(link, json.loads(member[1]), path)

        yield FETCH.sub(lambda member: members.get(member.start(), member[0]), line)


def _wanted(line: str) -> list[tuple[re.Match[str], str]]:
    """Return each attachment's `fetch` member in the line, with the file's name."""
    members = {member.start(): member for member in FETCH.finditer(line)}
    if not members:
        return []

    # Mail may have such members too. With their positions as their values, parsing shows which are the attachments'.
    turn = json.loads(FETCH.sub(lambda member: f'"fetch":{member.start()}', line))
    resume = turn.get("resume") or {}
    events = [*(turn.get("events") or ()), *(resume.get("events") or ()), *(resume.get("results") or ())]
    files = [file for event in events for file in event.get("attachments") or ()]
    return [(members[file["fetch"]], file.get("name", "")) for file in files if "fetch" in file]


async def _download(link: Link, fetch: str, path: str) -> str:
    """Fetch one file, and return the JSON member that replaces its `fetch`."""
    # The pieces are small. A thread could still be writing one when a cancelled turn removes the folder.
    with open(path, "xb") as file:  # noqa: ASYNC230
        while True:
            args = {"fetch": fetch, "offset": file.tell()}
            result = await link.request({"type": "call", "tool": "fetch_attachment", "args": args})
            if not result["ok"]:
                raise CallError(f"an attachment could not be fetched: {result['error']}")

            piece = result["value"]
            if piece.get("left_out"):
                return '"left_out":' + json.dumps(piece["left_out"])

            written = file.write(base64.b64decode(piece.get("data") or ""))
            if not piece.get("more"):
                return '"path":' + json.dumps(path)
            if not written:
                raise CallError("an attachment could not be fetched: the node sent an empty piece")

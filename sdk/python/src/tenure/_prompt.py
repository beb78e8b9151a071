"""A turn line as a prompt that is the same in every attempt.

The line is edited as text, because parsing it and writing it again would round the numbers in the mail.
"""

import json
import os
import re
from collections.abc import Iterable, Iterator

from ._data import Event

LEFT_OUT = ("journal", "attempt", "epoch", "before", "run", "traceparent")
STRING = r'"[^"\\]*(?:\\.[^"\\]*)*"'
TOKEN = re.compile(STRING + r"|[{}\[\],]")
PATH = re.compile(rf'"path"\s*:\s*({STRING})')


def steady_prompt(line: str, events: Iterable[Event]) -> str:
    """Return the line without the members in LEFT_OUT, and without the folders of the events' attachments."""
    paths = {file.path for event in events for file in event.attachments}

    def without_folder(member: re.Match[str]) -> str:
        path = json.loads(member[1])
        return '"path":' + json.dumps(os.path.basename(path), ensure_ascii=False) if path in paths else member[0]

    kept = [member for member in _members(line) if member.split('"', 2)[1] not in LEFT_OUT]
    return PATH.sub(without_folder, "{" + ",".join(kept) + "}")


def _members(line: str) -> Iterator[str]:
    """Yield the text of each member of the outermost object."""
    depth = 0
    start = line.index("{") + 1
    for token in TOKEN.finditer(line):
        if depth == 1 and token[0] in (",", "}"):
            yield line[start : token.start()]
            start = token.end()

        if token[0] in ("{", "["):
            depth += 1
        elif token[0] in ("}", "]"):
            depth -= 1

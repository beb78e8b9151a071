"""What a turn line says."""

from dataclasses import dataclass, fields
from typing import Any, Literal, TypedDict

Json = dict[str, Any]


@dataclass(frozen=True)
class Attachment:
    """A file that came with mail. It is at `path` while the turn lasts; otherwise `left_out` says why not."""

    name: str
    type: str
    bytes: int | None = None
    """None if the size is not known."""
    path: str | None = None
    left_out: str | None = None


@dataclass(frozen=True)
class Event:
    """One piece of mail. Anyone who may send mail can claim any `sender`; `actor` names their API token."""

    id: str = ""
    type: str = ""
    time: str = ""
    data: Any = None
    conversation: str = ""
    sender: str | None = None
    sender_name: str | None = None
    actor: str | None = None
    source: str | None = None
    subject: str | None = None
    attachments: tuple[Attachment, ...] = ()

    @property
    def text(self) -> str | None:
        """The data's `text`, or the data itself, if that is a string."""
        text = self.data.get("text") if isinstance(self.data, dict) else self.data
        return text if isinstance(text, str) else None


@dataclass(frozen=True)
class PastCall:
    """An outside call that was made earlier. With the outcome `unknown`, it may have been."""

    tool: str
    outcome: Literal["made", "failed", "unknown"]
    args: Json | None = None
    at: str = ""
    value: Any = None
    why: str | None = None


@dataclass(frozen=True)
class Resume:
    """What the turn that suspended hands on: its reply as `state`, its mail, its calls, and earlier answers."""

    state: Any
    events: list[Event]
    calls: list[PastCall]
    results: list[Event]


class Did(TypedDict, total=False):
    """What the agent did without the node. The seat remembers it with the turn."""

    account: str
    tools: list[str]
    skills: list[str]


def _known(kind: type[Any], raw: Json) -> Json:
    """Leave out the keys that a newer node has added."""
    return {field.name: raw[field.name] for field in fields(kind) if field.name in raw}


def _attachment_of(raw: Json) -> Attachment:
    return Attachment(**_known(Attachment, raw | {"bytes": None} if raw.get("bytes") == -1 else raw))


def events_of(raw: list[Json] | None) -> list[Event]:
    events = []
    for event in raw or ():
        files = tuple(map(_attachment_of, event.get("attachments") or ()))
        events.append(Event(**_known(Event, event | {"attachments": files})))
    return events


def calls_of(raw: list[Json] | None) -> list[PastCall]:
    return [PastCall(**_known(PastCall, call)) for call in raw or ()]


def resume_of(raw: Json | None) -> Resume | None:
    if raw is None:
        return None
    return Resume(
        raw.get("state"), events_of(raw.get("events")), calls_of(raw.get("calls")), events_of(raw.get("results"))
    )

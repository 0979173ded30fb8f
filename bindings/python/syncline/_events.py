"""What a watch of a keyspace reports. "Watch" in docs/c.md explains the members."""

from dataclasses import dataclass, field
from typing import Any

from ._values import Value, value_of


@dataclass(frozen=True)
class Event:
    """A change of one place. A document has a `patch`, a text or list has `edits`, and the rest values."""

    place: tuple[str, ...]  # The key, and then the names in maps and the ids in lists.
    type: str
    element: Value = None
    before: Value = None
    after: Value = None
    has_before: bool = False  # These two tell an absent value from a stored None.
    has_after: bool = False
    patch: list[dict[str, Any]] = field(default_factory=list)
    edits: list[dict[str, Any]] = field(default_factory=list)
    new_spans: bool = False
    writer: str | None = None
    time: float | None = None  # In seconds since 1970, on the writer's clock.
    only_conflicts: bool = False  # The document reads as before, but its conflicts() differ.

    @property
    def key(self) -> str:
        return self.place[0]


@dataclass(frozen=True)
class Batch:
    """The events of one change. If the keyspace was `dropped`, all its data is gone, without events."""

    events: list[Event]
    version: str = ""
    local: bool = False
    replayed: bool = False
    dropped: bool = False
    snapshot: bool = False  # The events tell all that is there: clear what you mirror first.


def _event_of(parsed: dict[str, Any]) -> Event:
    edits = parsed.get("edits", [])
    for item in (item for edit in edits if isinstance(edit["insert"], list) for item in edit["insert"]):
        if "value" in item:
            item["value"] = value_of(item["value"])
    return Event(
        place=tuple(map(value_of, parsed["place"])),
        type=parsed["type"],
        element=value_of(parsed.get("element")),
        before=value_of(parsed.get("before")),
        after=value_of(parsed.get("after")),
        has_before="before" in parsed,
        has_after="after" in parsed,
        patch=parsed.get("patch", []),
        edits=edits,
        new_spans=parsed.get("new_spans", False),
        writer=parsed.get("writer"),
        time=parsed["time_ms"] / 1000 if "time_ms" in parsed else None,
        only_conflicts=parsed.get("only_conflicts", False),
    )


def batch_of(parsed: dict[str, Any]) -> Batch:
    if parsed.get("dropped"):
        return Batch([], dropped=True)
    events = list(map(_event_of, parsed["events"]))
    return Batch(
        events, parsed["version"], parsed["local"], parsed["replayed"], snapshot=parsed.get("snapshot", False)
    )

"""How a device's keyspaces stand with its hubs. docs/delivery.md explains each field."""

from typing import Any, Literal, NamedTuple


class Progress(NamedTuple):
    """How much of a hub's state has arrived."""

    stage: Literal["receiving", "merging", "moving", "interrupted", "paused"]
    bytes: int
    share: float | None
    problem: str | None


class Delivery(NamedTuple):
    """The state of one keyspace."""

    keyspace: str
    state: Literal["refused", "unavailable", "offline", "loading", "sending", "synced"]
    loaded: bool
    connected: bool
    access: Literal["none", "read", "write", "carry"] | None
    progress: Progress | None
    waiting: int
    cause: str | None
    reason: str | None
    remedy: str | None


class _SetAsideFields(NamedTuple):
    id: int
    keyspace: str
    time: float  # Seconds since 1970.
    cause: str | None
    reason: str
    values: dict[str, Any]  # None for a key that was removed.


class SetAside(_SetAsideFields):
    """Work that rules forbid, or that waited when the device started over in a keyspace or dropped it.

    As a tuple, it has `id`, `keyspace`, `time`, `cause`, `reason` and `values`.
    """

    restorable: bool = False  # Replica.restore() can repeat the changes.
    uncertain: bool = False  # Some changes may still take effect by themselves.
    arrived: bool = False  # The changes that had left the device have taken effect.
    files: tuple[str, ...] = ()  # The references of the files that no hub had; see Replica.set_aside_file().


class RefusedWork(NamedTuple):
    """Changes of a device that this hub doesn't take."""

    device: str
    store: str
    keyspace: str | None  # None if the hub doesn't let the device in at all.
    cause: str
    reason: str
    remedy: str


def _fields(parsed: dict[str, Any], names: tuple[str, ...]) -> list[Any]:
    return [parsed[name] for name in names]


def delivery_of(parsed: dict[str, Any]) -> Delivery:
    progress = parsed["progress"] and Progress(*_fields(parsed["progress"], Progress._fields))
    return Delivery(*_fields(parsed, Delivery._fields))._replace(progress=progress)


def set_aside_of(parsed: dict[str, Any]) -> SetAside:
    item = SetAside(*_fields(parsed, SetAside._fields))._replace(time=parsed["time"] / 1000)
    item.restorable, item.uncertain, item.arrived = _fields(parsed, ("restorable", "uncertain", "arrived"))
    item.files = tuple(parsed.get("files", ()))
    return item


def refused_work_of(parsed: dict[str, Any]) -> RefusedWork:
    return RefusedWork(*_fields(parsed, RefusedWork._fields))

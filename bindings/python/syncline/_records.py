"""The results of calls. `make calls` writes this from calls/features/."""

from dataclasses import dataclass
from typing import Any, Literal, NamedTuple

Access = Literal["none", "read", "write", "carry"]
DeliveryState = Literal["refused", "unavailable", "offline", "loading", "sending", "synced"]
FileState = Literal["unsent", "here", "fetching", "elsewhere", "missing", "refused"]
FindingLevel = Literal["notice", "warning", "error"]
Stage = Literal["receiving", "merging", "moving", "interrupted", "paused"]


class Progress(NamedTuple):
    """How much of a hub's state has arrived."""

    stage: Stage
    bytes: int
    share: float | None
    """Runs from 0 to 1, if it is known."""
    problem: str | None


def progress_of(parsed: dict[str, Any]) -> Progress:
    return Progress(
        parsed["stage"],
        parsed["bytes"],
        parsed["share"],
        parsed["problem"],
    )


class Delivery(NamedTuple):
    """How one keyspace stands with its hubs."""

    keyspace: str
    state: DeliveryState
    """`refused` and `unavailable` have a `cause`."""
    loaded: bool
    """Whether the first sync has come. It stays true offline."""
    connected: bool
    access: Access | None
    """What a hub allowed last, if one has answered."""
    progress: Progress | None
    waiting: int
    """The own changes that no hub is known to have, or that a hub lost."""
    cause: str | None
    reason: str | None
    """The cause in words. For `forbidden`, it names the key and the rule."""
    remedy: str | None
    """What the user or the operator can do."""


def delivery_of(parsed: dict[str, Any]) -> Delivery:
    return Delivery(
        parsed["keyspace"],
        parsed["state"],
        parsed["loaded"],
        parsed["connected"],
        parsed["access"],
        parsed["progress"] and progress_of(parsed["progress"]),
        parsed["waiting"],
        parsed["cause"],
        parsed["reason"],
        parsed["remedy"],
    )


class EditRow(NamedTuple):
    """What one update did to one document. Each side has only the members that changed."""

    key: str
    old: dict[str, Any] | None
    """There is none for an insert."""
    new: dict[str, Any] | None
    """There is none for a delete. An erased member is null."""


def edit_row_of(parsed: dict[str, Any]) -> EditRow:
    return EditRow(
        parsed["key"],
        parsed["old"],
        parsed["new"],
    )


class FileStatus(NamedTuple):
    """How one file stands."""

    keyspace: str
    reference: str
    state: FileState
    obstacle: str | None
    message: str | None
    """The obstacle in words, with its remedy."""
    size: int
    bytes_done: int
    """How far the upload or the download is, up to `size`."""
    copies: int
    """How many hubs are known to have a file that is here."""
    readable: bool
    """Whether the bytes are here."""
    pinned: bool


def file_status_of(parsed: dict[str, Any]) -> FileStatus:
    return FileStatus(
        parsed["keyspace"],
        parsed["reference"],
        parsed["state"],
        parsed["obstacle"],
        parsed["message"],
        parsed["size"],
        parsed["bytes_done"],
        parsed["copies"],
        parsed["readable"],
        parsed["pinned"],
    )


@dataclass(frozen=True)
class Finding:
    """Something that is wrong with a replica, or worth knowing."""

    code: str
    level: FindingLevel
    subject: str
    """A peer, a member or a keyspace. It is empty for this replica as a whole."""
    what: str
    """What is wrong, for people. It may change."""
    remedy: str
    """What to do, for people. It may change."""
    keyspace: str | None
    """Of several, this is the first."""
    store: str | None
    """The id of the peer's store."""
    cause: str | None
    """Tells apart the findings of some codes."""


def finding_of(parsed: dict[str, Any]) -> Finding:
    return Finding(
        parsed["code"],
        parsed["level"],
        parsed["subject"],
        parsed["what"],
        parsed["remedy"],
        parsed["keyspace"],
        parsed["store"],
        parsed["cause"],
    )


class Grant(NamedTuple):
    """A role of this device's user."""

    keyspace: str
    role: str
    access: Access
    manages: bool
    """Whether the role may invite, and change the roles of others."""


def grant_of(parsed: dict[str, Any]) -> Grant:
    return Grant(
        parsed["keyspace"],
        parsed["role"],
        parsed["access"],
        parsed["manages"],
    )


class Grantee(NamedTuple):
    """A user who has or had a role in a keyspace."""

    user: str
    role: str | None
    """There is none after a removal."""
    writes_as: str
    """Begins the user's `writer` in events, conflicts and writes."""


def grantee_of(parsed: dict[str, Any]) -> Grantee:
    return Grantee(
        parsed["user"],
        parsed["role"],
        parsed["writes_as"],
    )


@dataclass(frozen=True)
class Grantees:
    """The users of a keyspace, sorted by name."""

    members: tuple[Grantee, ...]
    former: tuple[Grantee, ...]
    """Removed users, and writers without a role."""


def grantees_of(parsed: dict[str, Any]) -> Grantees:
    return Grantees(
        tuple(map(grantee_of, parsed["members"])),
        tuple(map(grantee_of, parsed["former"])),
    )


@dataclass(frozen=True)
class Invitation:
    """A new invitation."""

    code: str
    """Hubs keep only its hash, so they can't show it again."""
    expires_ms: int
    """In milliseconds since 1970."""


def invitation_of(parsed: dict[str, Any]) -> Invitation:
    return Invitation(
        parsed["code"],
        parsed["expires_ms"],
    )


@dataclass(frozen=True)
class LastCopy:
    """Data of one keyspace that no other replica is proven to keep."""

    keyspace: str
    cause: str
    reason: str
    """What would be lost, for people. It may change."""
    remedy: str
    """What to do, for people. It may change."""


def last_copy_of(parsed: dict[str, Any]) -> LastCopy:
    return LastCopy(
        parsed["keyspace"],
        parsed["cause"],
        parsed["reason"],
        parsed["remedy"],
    )


@dataclass(frozen=True)
class NodeInfo:
    """A node that is connected to the cluster."""

    store: str
    """The id of its store."""
    name: str
    """The name that it has proved, or an empty text."""
    address: str
    """Where peers can dial it, or an empty text."""
    hub: str
    """The store of a device's hub. It is empty for a hub."""
    tags: dict[str, Any]
    """What it announces, as strings by their names."""


def node_info_of(parsed: dict[str, Any]) -> NodeInfo:
    return NodeInfo(
        parsed["store"],
        parsed["name"],
        parsed["address"],
        parsed["hub"],
        parsed["tags"],
    )


@dataclass(frozen=True)
class NodeEvent:
    """A change of another node."""

    kind: str
    node: NodeInfo


def node_event_of(parsed: dict[str, Any]) -> NodeEvent:
    return NodeEvent(
        parsed["kind"],
        node_info_of(parsed["node"]),
    )


@dataclass(frozen=True)
class NodePeer:
    """What a node knows about one peer."""

    address: str
    name: str
    """The name that the peer has proved, or an empty text."""
    connected: bool
    encrypted: bool
    in_sync: bool
    lacks_changes: int
    """How many changes the peer isn't known to have."""
    last_error: str
    """Why the last attempt or link ended, or an empty text."""


def node_peer_of(parsed: dict[str, Any]) -> NodePeer:
    return NodePeer(
        parsed["address"],
        parsed["name"],
        parsed["connected"],
        parsed["encrypted"],
        parsed["in_sync"],
        parsed["lacks_changes"],
        parsed["last_error"],
    )


@dataclass(frozen=True)
class NodePeers:
    """The peers of a node."""

    address: str
    """Where peers can dial this node, or an empty text."""
    peers: tuple[NodePeer, ...]


def node_peers_of(parsed: dict[str, Any]) -> NodePeers:
    return NodePeers(
        parsed["address"],
        tuple(map(node_peer_of, parsed["peers"])),
    )


class OpenInvitation(NamedTuple):
    """An invitation that can still be accepted."""

    id: str
    """Can revoke the invitation, but not accept it."""
    role: str
    maker: str | None
    """The inviting user. There is none for an operator."""
    expires_ms: int
    """In milliseconds since 1970."""


def open_invitation_of(parsed: dict[str, Any]) -> OpenInvitation:
    return OpenInvitation(
        parsed["id"],
        parsed["role"],
        parsed["maker"],
        parsed["expires_ms"],
    )


@dataclass(frozen=True)
class OpenInvitations:
    """The open invitations of a keyspace, sorted by their end."""

    invitations: tuple[OpenInvitation, ...]


def open_invitations_of(parsed: dict[str, Any]) -> OpenInvitations:
    return OpenInvitations(
        tuple(map(open_invitation_of, parsed["invitations"])),
    )


class RefusedWork(NamedTuple):
    """Changes of a device that this hub doesn't take."""

    device: str
    store: str
    keyspace: str | None
    """There is none if the hub doesn't let the device in at all."""
    cause: str
    reason: str
    remedy: str


def refused_work_of(parsed: dict[str, Any]) -> RefusedWork:
    return RefusedWork(
        parsed["device"],
        parsed["store"],
        parsed["keyspace"],
        parsed["cause"],
        parsed["reason"],
        parsed["remedy"],
    )


class Rejection(NamedTuple):
    """An update that the judge has refused, and undone."""

    id: str
    """Dismisses the rejection."""
    code: str
    """A SQLSTATE, or `denied`, `gone`, `changed`, `invalid` or `timeout`."""
    reason: str
    at: str
    """When it was rejected, in ISO 8601."""
    key: str
    """Identifies the edit."""
    version: str
    """What the wait for the verdict takes."""
    by: str
    """The name that the writer claims, such as `user:ada`, or an empty text."""
    rows: tuple[EditRow, ...]


def rejection_of(parsed: dict[str, Any]) -> Rejection:
    return Rejection(
        parsed["id"],
        parsed["code"],
        parsed["reason"],
        parsed["at"],
        parsed["key"],
        parsed["version"],
        parsed["by"],
        tuple(map(edit_row_of, parsed["rows"])),
    )


@dataclass(frozen=True)
class RoleChange:
    """A user's role after a change."""

    keyspace: str
    user: str
    role: str | None
    """There is none after a removal."""


def role_change_of(parsed: dict[str, Any]) -> RoleChange:
    return RoleChange(
        parsed["keyspace"],
        parsed["user"],
        parsed["role"],
    )


class _SetAsideFields(NamedTuple):
    id: int
    keyspace: str
    time: float
    """When it was set aside. In seconds since 1970."""
    cause: str | None
    """There is none if no hub had refused the changes."""
    reason: str
    values: dict[str, Any]
    """The keys that the changes touched, with their values. A removed key has none."""


class SetAside(_SetAsideFields):
    """Unsent changes that rules forbid, or that waited when the device gave up a keyspace."""

    restorable: bool = False
    """Whether a restore can repeat the changes. Else there are only values."""
    uncertain: bool = False
    """Whether some changes were sent, and may still take effect."""
    arrived: bool = False
    """Whether the changes that were sent have taken effect."""
    files: tuple[str, ...] = ()
    """The references of the files that no hub had."""
    lost_by_hub: bool | None = None
    """True if this is no unsent work, but what a restored hub has lost."""


def set_aside_of(parsed: dict[str, Any]) -> SetAside:
    record = SetAside(
        parsed["id"],
        parsed["keyspace"],
        parsed["time"] / 1000,
        parsed["cause"],
        parsed["reason"],
        parsed["values"],
    )
    record.restorable = parsed["restorable"]
    record.uncertain = parsed["uncertain"]
    record.arrived = parsed["arrived"]
    record.files = tuple(parsed.get("files", ()))
    record.lost_by_hub = parsed.get("lost_by_hub")
    return record


@dataclass(frozen=True)
class SyncProblem:
    """Something that won't get better unless the user or an operator acts."""

    kind: str
    keyspace: str | None
    """There is none if it concerns the whole device."""
    cause: str | None
    """There is none for `files` and `set_aside`."""
    reason: str
    """What is wrong, for people. It may change."""
    remedy: str
    """What to do, for people. It may change."""


def sync_problem_of(parsed: dict[str, Any]) -> SyncProblem:
    return SyncProblem(
        parsed["kind"],
        parsed["keyspace"],
        parsed["cause"],
        parsed["reason"],
        parsed["remedy"],
    )


@dataclass(frozen=True)
class SyncSummary:
    """What an app shows about all keyspaces of a device."""

    safe: bool
    """Whether hubs have all changes and files, and nothing is set aside."""
    current: bool
    """Whether the device is connected, and has its hubs' data and its roles."""
    current_at: float | None
    """When it was last current, if ever. In seconds since 1970."""
    problems: tuple[SyncProblem, ...]
    """It is empty if nobody must act."""


def sync_summary_of(parsed: dict[str, Any]) -> SyncSummary:
    return SyncSummary(
        parsed["safe"],
        parsed["current"],
        parsed["current_at"] and parsed["current_at"] / 1000,
        tuple(map(sync_problem_of, parsed["problems"])),
    )


class UserDeletion(NamedTuple):
    """What the deletion of a user does to the user's keyspaces."""

    deleted: list[str]
    """No other user has a role or changes in these."""
    left: list[str]
    """The other users keep these."""
    needs_owner: list[str]
    """Other users have roles in these, but none may manage."""


def user_deletion_of(parsed: dict[str, Any]) -> UserDeletion:
    return UserDeletion(
        list(parsed["deleted"]),
        list(parsed["left"]),
        list(parsed["needs_owner"]),
    )


class WaitingEdit(NamedTuple):
    """An update of any writer that the judge hasn't answered yet."""

    key: str
    """Identifies the edit."""
    version: str
    """What the wait for the verdict takes."""
    by: str
    """The name that the writer claims, such as `user:ada`, or an empty text."""
    rows: tuple[EditRow, ...]


def waiting_edit_of(parsed: dict[str, Any]) -> WaitingEdit:
    return WaitingEdit(
        parsed["key"],
        parsed["version"],
        parsed["by"],
        tuple(map(edit_row_of, parsed["rows"])),
    )

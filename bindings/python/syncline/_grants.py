"""Roles of users in keyspaces, and invitations. docs/grants.md explains them."""

from typing import Any, Literal, NamedTuple

from . import _native
from ._streams import Mailbox, Stream
from ._values import decode_json, milliseconds


class Grant(NamedTuple):
    """A role of this device's user."""

    keyspace: str
    role: str
    access: Literal["none", "read", "write", "carry"]
    manages: bool


class Grantee(NamedTuple):
    """A user who has or had a role in a keyspace."""

    user: str
    role: str | None  # None after a removal.
    writes_as: str  # Begins the user's `writer` in events, conflicts and writes.


class OpenInvitation(NamedTuple):
    """An invitation that can still be accepted."""

    id: str
    role: str
    maker: str | None  # None for an operator.
    expires_ms: int  # Since 1970.


class UserDeletion(NamedTuple):
    """What the deletion of a user does to the user's keyspaces."""

    deleted: list[str]
    left: list[str]
    needs_owner: list[str]


def _grant_of(parsed: dict[str, Any]) -> Grant:
    return Grant(*(parsed[name] for name in Grant._fields))


class Grants:
    """A device asks its hub, as its user. A hub acts as an operator. Only mine() and watch() work offline."""

    def __init__(self, replica: _native.Handle) -> None:
        self._replica = replica

    def mine(self) -> list[Grant]:
        return [_grant_of(each) for each in decode_json(_native.sl_my_grants(self._replica))]

    def watch(self) -> Stream[list[Grant]]:
        """Reports mine() whenever it may have changed."""
        mailbox = Mailbox()
        watch = _native.sl_watch_grants(self._replica, mailbox.handle)
        return Stream(mailbox, [watch], lambda _: self.mine())

    def set(self, keyspace: str, user: str, role: str | None, *, timeout: float = 10) -> None:
        """Gives a user a role. None removes the user, whose devices then evict the keyspace."""
        if role == "":
            raise ValueError("a role can't be empty: pass None to remove the user")
        _native.sl_grant(self._replica, keyspace, user, role or "", milliseconds(timeout))

    def invite(self, keyspace: str, role: str, *, days: float = 7, timeout: float = 10) -> str:
        """Returns a code that gives this role to the first user who accepts it in time."""
        ttl = max(round(days * 86_400_000), 0)
        made = _native.sl_invite(self._replica, keyspace, role, ttl, milliseconds(timeout))
        return str(decode_json(made)["code"])

    def accept(self, code: str, *, timeout: float = 10) -> Grant:
        return _grant_of(decode_json(_native.sl_accept(self._replica, code, milliseconds(timeout))))

    def invitations(self, keyspace: str, *, timeout: float = 10) -> list[OpenInvitation]:
        """Returns the open invitations, sorted by their end. Needs the right to manage."""
        parsed = decode_json(_native.sl_invitations(self._replica, keyspace, milliseconds(timeout)))
        fields = OpenInvitation._fields
        return [OpenInvitation(*(each[name] for name in fields)) for each in parsed["invitations"]]

    def revoke(self, keyspace: str, invitation: str, *, timeout: float = 10) -> None:
        """Ends an open invitation, given its id or its code."""
        _native.sl_revoke(self._replica, keyspace, invitation, milliseconds(timeout))

    def of(self, keyspace: str, *, timeout: float = 10) -> list[Grantee]:
        """Returns the users with a role."""
        return [each for each in self.writers(keyspace, timeout=timeout) if each.role]

    def writers(self, keyspace: str, *, timeout: float = 10) -> list[Grantee]:
        """Like of(), but also returns removed users, whose writes stay."""
        parsed = decode_json(_native.sl_grants_of(self._replica, keyspace, milliseconds(timeout)))
        users = parsed["members"] + parsed["former"]
        return sorted(Grantee(*(each[name] for name in Grantee._fields)) for each in users)

    def delete_keyspace(self, keyspace: str, *, timeout: float = 10) -> None:
        """Makes all hubs and devices drop the keyspace, and refuse its name for ever."""
        _native.sl_delete_keyspace(self._replica, keyspace, milliseconds(timeout))

    def delete_user(self, user: str, *, dry_run: bool = False, timeout: float = 10) -> UserDeletion:
        """Shuts a user out for ever, and deletes the keyspaces that only this user has."""
        call = _native.sl_preview_delete_user if dry_run else _native.sl_delete_user
        parsed = decode_json(call(self._replica, user, milliseconds(timeout)))
        return UserDeletion(*(parsed[name] for name in UserDeletion._fields))

"""Roles of users in keyspaces, and invitations. docs/users/grants.md explains them."""

from typing import Any

from ._calls import Encoded, call, call_async, in_ms, watch
from ._native import Handle
from ._records import (
    Grant,
    Grantee,
    OpenInvitation,
    UserDeletion,
    grant_of,
    grantees_of,
    open_invitations_of,
    user_deletion_of,
)
from ._streams import Stream


def _role(role: str | None) -> str:
    if role == "":
        raise ValueError("a role can't be empty: pass None to remove the user")
    return role or ""


def _ttl(days: float) -> Encoded:
    return Encoded(b"%d" % max(round(days * 86_400_000), 0))


def _writers(parsed: dict[str, Any]) -> list[Grantee]:
    users = grantees_of(parsed)
    return sorted(users.members + users.former)


def _deletion(dry_run: bool) -> str:
    return "preview_delete_user" if dry_run else "delete_user"


class Grants:
    """A device asks its hub, as its user. A hub acts as an operator. Only mine() and watch() work offline.

    The `_async` calls of one replica take turns, and a call's turn counts towards its timeout.
    """

    def __init__(self, replica: Handle) -> None:
        self._replica = replica

    def _ask(self, name: str, timeout: float, **arguments: object) -> Any:
        return call(self._replica, name, timeout_ms=in_ms(timeout), **arguments)

    async def _ask_async(self, name: str, timeout: float, **arguments: object) -> Any:
        return await call_async(self._replica, name, timeout_ms=in_ms(timeout), **arguments)

    def mine(self) -> list[Grant]:
        return list(map(grant_of, call(self._replica, "my_grants")))

    def watch(self) -> Stream[list[Grant]]:
        """Reports mine() whenever it may have changed."""
        return watch(self._replica, "watch_grants", lambda _: self.mine())

    def set(self, keyspace: str, user: str, role: str | None, *, timeout: float = 10) -> None:
        """Gives a user a role. None removes the user, whose devices then evict the keyspace."""
        self._ask("grant", timeout, keyspace=keyspace, user=user, role=_role(role))

    async def set_async(self, keyspace: str, user: str, role: str | None, *, timeout: float = 10) -> None:
        await self._ask_async("grant", timeout, keyspace=keyspace, user=user, role=_role(role))

    def invite(self, keyspace: str, role: str, *, days: float = 7, timeout: float = 10) -> str:
        """Returns a code that gives this role to the first user who accepts it in time."""
        return str(self._ask("invite", timeout, keyspace=keyspace, role=role, ttl_ms=_ttl(days))["code"])

    async def invite_async(self, keyspace: str, role: str, *, days: float = 7, timeout: float = 10) -> str:
        made = await self._ask_async("invite", timeout, keyspace=keyspace, role=role, ttl_ms=_ttl(days))
        return str(made["code"])

    def accept(self, code: str, *, timeout: float = 10) -> Grant:
        return grant_of(self._ask("accept", timeout, code=code))

    async def accept_async(self, code: str, *, timeout: float = 10) -> Grant:
        return grant_of(await self._ask_async("accept", timeout, code=code))

    def invitations(self, keyspace: str, *, timeout: float = 10) -> list[OpenInvitation]:
        """Returns the open invitations, sorted by their end. Needs the right to manage."""
        return list(open_invitations_of(self._ask("invitations", timeout, keyspace=keyspace)).invitations)

    async def invitations_async(self, keyspace: str, *, timeout: float = 10) -> list[OpenInvitation]:
        parsed = await self._ask_async("invitations", timeout, keyspace=keyspace)
        return list(open_invitations_of(parsed).invitations)

    def revoke(self, keyspace: str, invitation: str, *, timeout: float = 10) -> None:
        """Ends an open invitation, given its id or its code."""
        self._ask("revoke", timeout, keyspace=keyspace, invitation=invitation)

    async def revoke_async(self, keyspace: str, invitation: str, *, timeout: float = 10) -> None:
        await self._ask_async("revoke", timeout, keyspace=keyspace, invitation=invitation)

    def of(self, keyspace: str, *, timeout: float = 10) -> list[Grantee]:
        """Returns the users with a role."""
        return [each for each in self.writers(keyspace, timeout=timeout) if each.role]

    async def of_async(self, keyspace: str, *, timeout: float = 10) -> list[Grantee]:
        return [each for each in await self.writers_async(keyspace, timeout=timeout) if each.role]

    def writers(self, keyspace: str, *, timeout: float = 10) -> list[Grantee]:
        """Like of(), but also returns removed users, and writers without a role."""
        return _writers(self._ask("grants_of", timeout, keyspace=keyspace))

    async def writers_async(self, keyspace: str, *, timeout: float = 10) -> list[Grantee]:
        return _writers(await self._ask_async("grants_of", timeout, keyspace=keyspace))

    def delete_keyspace(self, keyspace: str, *, timeout: float = 10) -> None:
        """Makes all hubs and devices drop the keyspace, and refuse its name for ever."""
        self._ask("delete_keyspace", timeout, keyspace=keyspace)

    async def delete_keyspace_async(self, keyspace: str, *, timeout: float = 10) -> None:
        await self._ask_async("delete_keyspace", timeout, keyspace=keyspace)

    def delete_user(self, user: str, *, dry_run: bool = False, timeout: float = 10) -> UserDeletion:
        """Shuts a user out for ever, and deletes the keyspaces that only this user has."""
        return user_deletion_of(self._ask(_deletion(dry_run), timeout, user=user))

    async def delete_user_async(
        self, user: str, *, dry_run: bool = False, timeout: float = 10
    ) -> UserDeletion:
        return user_deletion_of(await self._ask_async(_deletion(dry_run), timeout, user=user))

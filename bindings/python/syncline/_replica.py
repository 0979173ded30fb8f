"""A replica: one copy of the data, in a file or in memory."""

import logging
import os
from collections.abc import Iterable, Mapping
from typing import Any

from . import _native
from ._calls import Encoded, call, call_async, flag, in_ms, integer, watch
from ._errors import StorageError
from ._expiry import Expiry
from ._grants import Grants
from ._keyspace import Keyspace
from ._library import check_usable_after_fork, close_and_wait, in_thread
from ._list_watch import OUTSIDE_OF_BLOCKS
from ._network import Link, Node
from ._queries import Tables
from ._records import (
    Delivery,
    FileStatus,
    Finding,
    LastCopy,
    RefusedWork,
    SetAside,
    SyncSummary,
    delivery_of,
    file_status_of,
    finding_of,
    last_copy_of,
    refused_work_of,
    set_aside_of,
    sync_summary_of,
)
from ._streams import Mailbox, Stream, forward_log
from ._values import decode_json, encode_json, encode_options, file_name, milliseconds


def open(
    path: str | os.PathLike[str] | None = None, *, log: logging.Logger | None = None, **options: Any
) -> "Replica":
    """Opens the replica in a file, or a new one in memory. Its log goes to `log`.

    The options are `durability`, `memory_bytes`, `commit_window`, `hold`, `judged`, `user` and `files_*`;
    see docs/c.md.
    """
    if path is not None:
        check_usable_after_fork("SQLite")
        options["path"] = file_name(path)
    try:
        handle = _native.sl_open(encode_options({"exact_integers": True, **options}, ("commit_window",)))
    except StorageError as error:
        if " is in use: " not in str(error):
            raise
        raise StorageError(
            f"{error}. Open a file only once, and give each process its own. For several workers or"
            ' a reloader, see "gunicorn and Flask" in docs/python.md'
        ) from None
    if path is not None:
        handle.note_file()
    if log is not None:
        forward_log(handle, log)
    return Replica(handle)


class Replica:
    """Stays open until close(), or until nothing refers to it or to an object that came from it."""

    def __init__(self, handle: _native.Handle) -> None:
        self._handle = handle
        self._notices: list[dict[str, str]] = []

    def keyspace(self, name: str) -> Keyspace:
        """Returns a keyspace, and creates it if it is new."""
        return Keyspace(_native.sl_keyspace_open(self._handle, name), name)

    def drop_keyspace(self, name: str, *, last_copy: bool = False) -> None:
        """Removes a keyspace from this replica. Other replicas keep it. Waiting work is set aside.

        Without `last_copy`, a hub raises NoPeerError unless another hub keeps the keyspace.
        """
        if last_copy:
            call(self._handle, "drop", keyspace=name, last_copy=flag(True))
        else:
            _native.sl_keyspace_drop(self._handle, name)

    def _status(self) -> dict[str, Any]:
        """Keeps the notices for status(), because the library reports each only once."""
        status: dict[str, Any] = decode_json(_native.sl_status(self._handle))
        self._notices = (self._notices + status["notices"])[-1024:]
        return status

    def status(self) -> dict[str, Any]:
        """Returns "id", "keyspaces", "members", "health", "metrics", and "notices" since the last call."""
        status = self._status()
        status["notices"], self._notices = self._notices, []
        return status

    @property
    def id(self) -> str:
        return str(self._status()["id"])

    def keyspaces(self) -> list[str]:
        return list(self._status()["keyspaces"])

    def add_member(self, id: str, label: str = "") -> None:
        """Adds the replica with this id to the members that Keyspace.wait() counts."""
        _native.sl_member(self._handle, id, label, True)

    def remove_member(self, id: str) -> None:
        _native.sl_member(self._handle, id, "", False)

    def backup(self, path: str | os.PathLike[str], *, force: bool = False) -> None:
        """Copies the running replica to a new file, and its attached files to the folder `PATH-files`.

        Before the replica's first sync or write, that needs `force`.
        """
        check_usable_after_fork("SQLite")
        if force:
            call(self._handle, "backup", path=file_name(path), force=Encoded(b"true"))
        else:
            _native.sl_backup(self._handle, os.fsencode(file_name(path)))

    def purge(self) -> int:
        """Removes erased values from the files. Returns how many changes stay, to wait for a hub."""
        return _native.sl_purge(self._handle)

    def convert(self, format: int) -> None:
        """Packs the documents of an older file into the compact format 7. Repeat it after a failure."""
        call(self._handle, "convert", format=integer(format))

    def trim_memory(self) -> None:
        """Frees the caches, for a system that is low on memory."""
        call(self._handle, "trim_memory")

    def tables(self, name: str, declaration: Mapping[str, Any] | str, **options: Any) -> Tables:
        """Opens the tables of a declaration; see docs/apps/queries.md. docs/c.md lists the options."""
        check_usable_after_fork("SQLite")
        declared: str | bytes = declaration if isinstance(declaration, str) else encode_json(declaration)
        return Tables(
            _native.sl_tables_open(self._handle, name, declared, encode_options(options, ("time_max",)))
        )

    def start_expiry(self, rules: Mapping[str, Any] | str) -> Expiry:
        """Starts to erase keys whose deadline has passed. docs/apps/expiry.md describes the rules."""
        given: str | bytes = rules if isinstance(rules, str) else encode_json(rules)
        handle = _native.sl_expiry_start(self._handle, given)
        handle.keep_open()
        return Expiry(handle)

    # ---- syncing ----

    def start_node(self, cluster: str = "default", **options: Any) -> Node:
        """Starts to sync. docs/c.md lists the options, such as `listen`, `join`, `attach` and `secret`."""
        check_usable_after_fork("OpenSSL")
        for name in ("join", "attach"):
            if isinstance(options.get(name), str):
                options[name] = [options[name]]
        durations = ("tick_interval", "idle_interval", "push_interval", "forget_after", "bootstrap_after")
        dialling = ("resolve_timeout", "rebalance_interval")
        given = encode_options(options | {"cluster": cluster}, durations + dialling)
        handle = _native.sl_node_start(self._handle, given)
        handle.keep_open()
        return Node(handle)

    def connect(self, **options: Any) -> Link:
        """Creates a link for your own transport. The options are `cluster`, `keyspaces` and `attached`."""
        wakes = Mailbox()
        return Link(_native.sl_connect(self._handle, encode_options(options), wakes.handle), wakes)

    def write_as(self, name: str, cluster: str = "default") -> None:
        """Writes as the device of this name, such as "user:ada". Call it before connect()."""
        check_usable_after_fork("OpenSSL")
        _native.sl_write_as(self._handle, cluster, name)

    # ---- delivery; see docs/apps/delivery.md ----

    def deliveries(self) -> list[Delivery]:
        """Returns the state of each keyspace."""
        return [delivery_of(each) for each in call(self._handle, "deliveries")]

    def summary(self) -> SyncSummary:
        """Returns whether this device's work is safe, whether its data is current, and what must be done."""
        return sync_summary_of(call(self._handle, "summary"))

    def watch_summary(self) -> Stream[SyncSummary]:
        """Reports summary() whenever more than its time has changed."""
        return watch(self._handle, "watch_summary", sync_summary_of)

    def catch_up_all(self, timeout: float | None = None) -> None:
        """Waits until this device has what its hubs have now, in all keyspaces."""
        call(self._handle, "catch_up_all", timeout_ms=in_ms(timeout))

    async def catch_up_all_async(self, timeout: float | None = None) -> None:
        await call_async(self._handle, "catch_up_all", timeout_ms=in_ms(timeout))

    def watch_deliveries(self) -> Stream[Delivery]:
        """Reports the state of a keyspace whenever it has changed."""
        return watch(self._handle, "watch_deliveries", delivery_of)

    @property
    def needs_login(self) -> bool:
        """Whether this device needs a new token for Node.log_in(), now or soon."""
        return bool(call(self._handle, "needs_login"))

    def watch_login(self) -> Stream[bool]:
        """Reports `needs_login` whenever it may have changed."""
        return watch(self._handle, "watch_login", lambda _: self.needs_login)

    def only_here(self, keyspace: str) -> dict[str, Any]:
        """Returns the keys that this device has changed and its hub lacks. A removed key has None."""
        return dict(call(self._handle, "only_here", keyspace=keyspace))

    def start_over(self, keyspace: str, *, force: bool = False) -> dict[str, Any]:
        """Sets only_here() aside and returns it. Empties the keyspace, which then gets the hub's state.

        Without `force`, raises DamagedError if the hub has the same changes, but other data.
        """
        return dict(call(self._handle, "start_over", keyspace=keyspace, force=flag(force)))

    def last_copies(self, timeout: float = 10) -> list[LastCopy]:
        """Asks the hubs, and returns what would be lost with this replica. Empty if they keep everything."""
        return [last_copy_of(each) for each in call(self._handle, "last_copies", timeout_ms=in_ms(timeout))]

    async def last_copies_async(self, timeout: float = 10) -> list[LastCopy]:
        found = await call_async(self._handle, "last_copies", timeout_ms=in_ms(timeout))
        return [last_copy_of(each) for each in found]

    def set_aside(self) -> list[SetAside]:
        """Returns the changes that were set aside, oldest first. They stay until restore() or dismiss()."""
        return [set_aside_of(each) for each in call(self._handle, "set_aside")]

    def restore(self, id: int, *, skip_forbidden: bool = False, even_if_uncertain: bool = False) -> None:
        """Repeats the changes of an item as if they had arrived late, and removes the item."""
        flags = {"skip_forbidden": skip_forbidden, "even_if_uncertain": even_if_uncertain}
        given = {name: Encoded(encode_json(each)) for name, each in flags.items() if each is not None}
        call(self._handle, "restore", id=integer(id), **given)

    def dismiss(self, id: int) -> None:
        call(self._handle, "dismiss", id=integer(id))

    def watch_set_aside(self) -> Stream[list[SetAside]]:
        """Reports set_aside() whenever it may have changed."""
        return watch(self._handle, "watch_set_aside", lambda _: self.set_aside())

    def refused_work(self) -> list[RefusedWork]:
        """Returns the work of devices that this hub doesn't take."""
        return [refused_work_of(each) for each in call(self._handle, "refused_work")]

    def findings(self) -> list[Finding]:
        """Returns what is wrong now, and what is worth knowing. With only notices, the replica is healthy."""
        return [finding_of(each) for each in call(self._handle, "findings")]

    @property
    def is_ready(self) -> bool:
        """Whether this replica has its cluster's data, and takes writes."""
        return bool(call(self._handle, "ready"))

    @property
    def grants(self) -> Grants:
        """Roles and invitations; see docs/users/grants.md."""
        return Grants(self._handle)

    # ---- agreed keyspaces; see docs/apps/agreed.md ----

    def found(self, name: str) -> Keyspace:
        """Creates a keyspace whose name begins with "agreed/", with this replica as its only voter."""
        _native.sl_found(self._handle, name)
        return self.keyspace(name)

    def voter_id(self, keyspace: str) -> str:
        return str(decode_json(_native.sl_voters(self._handle, keyspace))["self"])

    def voters(self, keyspace: str) -> list[str]:
        return list(decode_json(_native.sl_voters(self._handle, keyspace))["voters"])

    def set_voters(self, keyspace: str, ids: Iterable[str], timeout: float | None = 30) -> None:
        _native.sl_set_voters(self._handle, keyspace, encode_json(list(ids)), milliseconds(timeout))

    async def set_voters_async(self, keyspace: str, ids: Iterable[str], timeout: float | None = 30) -> None:
        await in_thread(lambda: self.set_voters(keyspace, ids, timeout))

    def rejoin(self, keyspace: str) -> dict[str, Any]:
        """Gives up this copy of an agreed keyspace, and gets it from peers again. Returns what it had."""
        return dict(call(self._handle, "rejoin", keyspace=keyspace))

    # ---- files; see docs/apps/attachments.md ----

    def files(self, keyspace: str) -> list[FileStatus]:
        """Returns the files of a keyspace that are here or are wanted."""
        return [file_status_of(each) for each in call(self._handle, "files", keyspace=keyspace)]

    def watch_files(self) -> Stream[FileStatus]:
        """Reports the status of a file whenever its state or its progress may have changed."""
        return watch(self._handle, "watch_files", file_status_of)

    def set_aside_file(
        self, work: SetAside, reference: str, offset: int = 0, size: int | None = None
    ) -> bytes:
        """Like File.read(), for a reference in work that was set aside."""
        return _native.sl_set_aside_file(self._handle, work.keyspace, reference, offset, size)

    # ---- the end ----

    def close(self) -> None:
        """Cancels open updates, ends waits and watches, releases leases, stops nodes, and closes the file."""
        try:
            OUTSIDE_OF_BLOCKS.save_all()
        finally:
            close_and_wait(self._handle)

    def __enter__(self) -> "Replica":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

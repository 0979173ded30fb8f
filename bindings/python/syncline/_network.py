"""Nodes, which sync over TCP and WebSockets, and links for a transport of your own."""

import contextlib
from collections.abc import Mapping
from typing import Any

from . import _native
from ._calls import Encoded, call, call_async, flag, in_ms, integer, named, watch
from ._errors import ClosedError, SynclineError, TimedOutError
from ._library import close_and_wait
from ._records import NodeEvent, NodeInfo, node_event_of, node_info_of
from ._streams import Mailbox, Stream
from ._values import decode_json, encode_json


class Node:
    """Syncs a replica on a thread of its own, until stop() or until the replica closes."""

    def __init__(self, handle: _native.Handle) -> None:
        self._handle = named(handle, node=integer(_native.node_id(handle)))

    @property
    def address(self) -> str:
        """Where peers can dial this node. Empty if they can't."""
        return str(call(self._handle, "node_peers")["address"])

    def peers(self) -> list[dict[str, Any]]:
        """Returns a dict for each peer, with members such as "connected", "in_sync" and "last_error"."""
        return list(call(self._handle, "node_peers")["peers"])

    def nodes(self) -> list[NodeInfo]:
        """Returns the connected nodes with their tags. A device needs `watch_nodes` to see all of them."""
        return [node_info_of(each) for each in call(self._handle, "node_list")]

    def watch(self) -> Stream[NodeEvent]:
        """Reports when another node appears, moves, changes its tags or leaves."""
        return watch(self._handle, "node_watch", node_event_of)

    def set_tags(self, tags: Mapping[str, str]) -> None:
        """Replaces the tags of this node. Raises LimitError for more than 16 tags or 512 bytes."""
        call(self._handle, "node_set_tags", tags=Encoded(encode_json(dict(tags))))

    def wait_synced(self, timeout: float | None = None, *, strict: bool = True) -> None:
        """Waits until this replica and its connected peers have exchanged what they had at the call.

        Raises DeniedError if the hubs deny a keyspace with own changes, or refuse a file. With
        `strict=False`, attached files don't count, and neither do keyspaces that the peers lack or deny.
        """
        call(self._handle, "node_wait", timeout_ms=in_ms(timeout), strict=flag(strict))

    async def wait_synced_async(self, timeout: float | None = None, *, strict: bool = True) -> None:
        await call_async(self._handle, "node_wait", timeout_ms=in_ms(timeout), strict=flag(strict))

    def wait_ready(self, timeout: float | None = None) -> None:
        """Waits until the replica has its cluster's data. A TimedOutError says what is missing."""
        call(self._handle, "node_wait_ready", timeout_ms=in_ms(timeout))

    async def wait_ready_async(self, timeout: float | None = None) -> None:
        await call_async(self._handle, "node_wait_ready", timeout_ms=in_ms(timeout))

    def log_in(self, token: str) -> None:
        """Gives the device of a user a new token. Call it again before the token expires."""
        call(self._handle, "node_log_in", token=token)

    def reload(self) -> None:
        """Reads the security files again."""
        call(self._handle, "node_reload")

    def forget(self, address: str) -> None:
        """Stops dialling and missing a hub that is gone for good."""
        call(self._handle, "node_forget", address=address)

    def bootstrap(self) -> bool:
        """Lets this new hub begin a cluster. Returns False if it has found one."""
        return bool(call(self._handle, "node_bootstrap"))

    def pause(self) -> None:
        """Closes all links, and opens none until resume(). Writing goes on."""
        call(self._handle, "node_pause")

    def resume(self) -> None:
        call(self._handle, "node_resume")

    def reconnect(self) -> None:
        """Probes the links and dials again. Call it when the network has changed."""
        call(self._handle, "node_reconnect")

    def adopt(self, names: str, keyspace: str, duration: float = 3600) -> None:
        """Lets these devices, such as "till/*", bring this hub all that they have. They could forge data."""
        call(self._handle, "node_adopt", names=names, keyspace=keyspace, duration_ms=in_ms(duration))

    def erase_by(self, name: str, keyspace: str) -> int:
        """Removes what a name wrote, on all replicas. Returns the number of values."""
        return int(call(self._handle, "node_erase_by", name=name, keyspace=keyspace))

    def stop(self, timeout: float | None = None) -> None:
        """Stops the node. A replica in memory raises afterwards if its linked hubs lack some of its data.

        With a timeout, any node raises afterwards unless a hub has this replica's writes. A call that is
        refused, as inside an update, leaves the node running.
        """
        try:
            if timeout is not None:
                call(self._handle, "node_stop", within_ms=in_ms(timeout))
            else:
                with contextlib.suppress(ClosedError):
                    call(self._handle, "node_stop", briefly=flag(True))
        finally:
            self._close_if_stopped()

    def leave(self, timeout: float = 5, *, force: bool = False) -> None:
        """Stops the node for good, so that peers forget it.

        If data or a majority would be lost, it only stops, and raises. With `force`, it leaves anyway.
        """
        try:
            call(self._handle, "node_leave", within_ms=in_ms(timeout), force=flag(force))
        finally:
            self._close_if_stopped()

    def _close_if_stopped(self) -> None:
        try:
            call(self._handle, "node_wait_ready", timeout_ms=in_ms(0))
        except ClosedError:
            close_and_wait(self._handle)
        except SynclineError:
            pass  # The node isn't ready, or this call was refused like the stop.

    async def stop_async(self, timeout: float | None = None) -> None:
        import asyncio

        await asyncio.to_thread(self.stop, timeout)  # A stop joins the node's thread.

    async def leave_async(self, timeout: float = 5, *, force: bool = False) -> None:
        import asyncio

        await asyncio.to_thread(self.leave, timeout, force=force)

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


class Link:
    """Talks to one peer. After receive() and wait(), call run(), and pass on what send() returns."""

    def __init__(self, handle: _native.Handle, wakes: Mailbox) -> None:
        self._handle = handle
        self._wakes = wakes

    def receive(self, data: bytes) -> None:
        """Takes bytes from the peer, in order and in pieces of any size."""
        _native.sl_receive(self._handle, data)

    def send(self) -> bytes:
        """Returns the next frame for the peer, or no bytes. Raises if the link has ended."""
        return _native.sl_send(self._handle)

    def run(self) -> float:
        """Does the work that is due. Returns in how many seconds to call it again."""
        return _native.sl_run(self._handle) / 1000

    def wait(self, timeout: float | None = None) -> None:
        """Waits until the link has new work, or until the timeout, which is no error."""
        with contextlib.suppress(TimedOutError):
            self._wakes.take(timeout)

    async def wait_async(self, timeout: float | None = None) -> None:
        import asyncio

        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self._wakes.take_async(), timeout)

    def status(self) -> dict[str, Any]:
        """Returns "established", "in_sync" and "lacks_changes"."""
        return dict(decode_json(_native.sl_link_status(self._handle)))

    def close(self) -> None:
        close_and_wait(self._handle)

    def __enter__(self) -> "Link":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

"""A keyspace, and an open update of it."""

import builtins
import json
from collections.abc import Callable, ItemsView, Iterator, Mapping, MutableMapping, ValuesView
from contextlib import AbstractContextManager, suppress
from typing import Any, Literal, NamedTuple

from . import _native
from ._agreed import Lease
from ._block import Block
from ._calls import call, call_async, flag, in_ms, integer, named, subscribe, watch
from ._documents import NOTHING, Doc
from ._editing import run_step
from ._errors import InvalidArgumentError, SynclineError, TooLargeError, WrongTypeError
from ._events import Batch, batch_of
from ._files import Content, File, attach, use_files
from ._in_place import Remembering, save_difference
from ._library import in_thread
from ._list_watch import OUTSIDE_OF_BLOCKS
from ._native import Handle
from ._other_types import LiveMap, assign_other, read_other
from ._records import Delivery, Rejection, WaitingEdit, delivery_of, rejection_of, waiting_edit_of
from ._rights import BoundedCounter
from ._streams import QUEUE_BYTES, Mailbox, Stream
from ._texts import Text
from ._types import Bound, Counter, List, Map, Register, Set
from ._values import (
    Marks,
    Step,
    Value,
    decode_json,
    encode_json,
    encode_place,
    encode_value,
    milliseconds,
    objects_of,
    text_bytes,
    value_of,
)
from ._views import View, assign_view

Goal = Literal["here", "durable", "majority", "all", "stable"]
Writer = Callable[["Transaction"], object]
KEYS_PER_PAGE = 1000


class Scope(Bound):
    """What a keyspace and an update share. `[]` reads any type, and makes a new key a document.

    After the key, `steps` lead to a nested object: names in maps, and positions or ids in lists.
    """

    __slots__ = ()

    def doc(self, key: str) -> Doc:
        return Doc(self, key)

    def text(self, key: str, *steps: Step) -> Text:
        return Text(self, encode_place(key, steps))

    def counter(self, key: str, *steps: Step, type: str = "pn_counter") -> Counter:
        return Counter(self, encode_place(key, steps), type)

    def bounded_counter(self, key: str, *steps: Step) -> BoundedCounter:
        return BoundedCounter(self, encode_place(key, steps), "bounded_counter")

    def register(self, key: str, *steps: Step, type: str = "lww_register") -> Register:
        return Register(self, encode_place(key, steps), type)

    def map(self, key: str, *steps: Step, type: str = "lww_map") -> Map:
        return Map(self, encode_place(key, steps), type)

    def set(self, key: str, *steps: Step, type: str = "or_set") -> Set:
        return Set(self, encode_place(key, steps), type)

    def list(self, key: str, *steps: Step) -> List:
        return List(self, encode_place(key, steps), "list")

    def get(self, key: str, default: Any = None) -> Any:
        """Returns a plain copy of what the key has."""
        if OUTSIDE_OF_BLOCKS and not self._is_update:
            OUTSIDE_OF_BLOCKS.save(text_bytes(key))
        if found := Doc(self, key)._read():
            return decode_json(found)
        objects = self._objects(encode_place(key))
        return objects_of(objects) if objects else default

    def erase(self, key: str) -> None:
        """Removes everything under the key, if there is anything.

        Outside an update, a key that is larger than a change is erased by several changes.
        """
        try:
            _native.sl_erase(self._target, key)
        except TooLargeError:
            if self._is_update:
                raise
            _native.sl_erase_in_parts(self._target, key)

    def seal(self, prefix: str, value: Any) -> str:
        """Writes a plain value of at most 16 KiB as a new document, and returns its key.

        The key has `prefix`, a random part and the value's hash. If the rules seal such keys, no user can
        change or erase it.
        """
        encoded = encode_json(value, [])
        keys: list[bytes] = []
        self._atomically(lambda update: keys.append(_native.sl_seal(update, prefix, encoded)))
        return keys[-1].decode(errors="surrogateescape")

    def merge_json(self, members: Mapping[str, Any]) -> None:
        """Writes each member to the key of its name, and keeps existing data.

        A list for a new key or a document needs a type, as in {"cart": {"$types": {"or_set": ["tea"]}}}.
        """
        _native.sl_merge_json(self._target, encode_json(members))

    def scan(self, prefix: str = "") -> Iterator[str]:
        """Yields the keys that start with `prefix`, in the order of their bytes.

        You may write meanwhile. A key that you add may come, too, so rename keys in a list() of them.
        """
        pages = self._pages(prefix)
        yield from next(pages)
        # All further keys are read at once. Otherwise a loop that adds later ones would never end.
        for page in list(pages):
            yield from page

    def _pages(self, prefix: str = "") -> Iterator[builtins.list[str]]:
        list_keys = _native.sl_peek_keys if self._is_update else _native.sl_keys
        first = b""
        while True:
            listed = list_keys(self._target, prefix, first, KEYS_PER_PAGE)
            page = list(map(value_of, decode_json(listed)))
            yield page
            if len(page) < KEYS_PER_PAGE:
                return
            first = text_bytes(page[-1]) + b"\0"

    def __getitem__(self, key: str) -> Any:
        found = Doc(self, key)._view(NOTHING)
        return read_other(self, key) if found is NOTHING else found

    def __setitem__(self, key: str, value: Any) -> None:
        if (plain := _native.plain_json(value)) and _native.sl_doc_try_put(self._target, key, plain):
            return
        if isinstance(value, Remembering) and save_difference(value, self, text_bytes(key), ""):
            return
        if isinstance(value, LiveMap) and value._is_saved_at(self, key):
            return
        if isinstance(value, View):
            assign_view(value, self, key, "", lambda: self._assign(key, value))
        else:
            self._assign(key, value)

    def _assign(self, key: str, value: Any) -> None:
        marks: Marks = []
        try:
            encoded = encode_json(value, marks)
        except (WrongTypeError, InvalidArgumentError):  # Other types also hold bytes and NaN.
            if key not in self or self.doc(key).exists():
                raise
            return self._atomically(lambda update: assign_other(update, key, value))

        def write(update: Handle) -> None:
            if not run_step(_native.sl_doc_try_put, update, (key, encoded), "", marks):
                assign_other(update, key, value)

        self._atomically(write)

    def __delitem__(self, key: str) -> None:
        if key not in self:
            raise KeyError(key)
        self.erase(key)

    def __contains__(self, key: object) -> bool:
        return isinstance(key, str) and self._has(encode_place(key))


class Transaction(Scope):
    """One atomic change that is being written. Its reads see its writes."""

    __slots__ = ()
    __iter__ = None  # Otherwise Python would try the keys 0, 1, 2 and so on.

    def __init__(self, handle: Handle) -> None:
        self._target = handle
        self._is_update = True

    @property
    def version(self) -> str:
        """A version that covers the change, after the end of its `with` block."""
        if (version := self._target.version()) is None:
            raise InvalidArgumentError("the update has no version, because no `with` block has committed it")
        return version.decode()

    def require(self, lease: Lease) -> None:
        """Makes agree() raise AbortedError, unless the lease still holds its key at the decision."""
        _native.sl_require(self._target, lease._handle)


def _adapt(write: Writer) -> Callable[[Handle], None]:
    def run(update: Handle) -> None:
        result: Any = write(Transaction(update))
        if hasattr(result, "__await__"):
            getattr(result, "close", int)()
            raise WrongTypeError("a writer runs under the replica's lock, and so can't be async")

    return run


class Other(NamedTuple):
    """What another replica shows. Only `name` is proven, so check `value`."""

    name: str
    id: str
    value: Any


class _PresentItems(ItemsView[str, Any]):
    _mapping: Mapping[str, Any]

    def __iter__(self) -> Iterator[tuple[str, Any]]:
        for key in self._mapping:
            try:
                value = self._mapping[key]
            except KeyError:  # A peer or another thread has erased it, or it has expired.
                continue
            yield key, value


class _PresentValues(ValuesView[Any]):
    _mapping: Mapping[str, Any]

    def __iter__(self) -> Iterator[Any]:
        return (value for _, value in _PresentItems(self._mapping))


class Keyspace(Scope, MutableMapping[str, Any]):
    """Keys with documents and other types. Any thread may use it. Each single write is a change.

    Timeouts are seconds, and None waits as long as the library can.
    """

    __slots__ = ("name",)
    __hash__ = object.__hash__

    def __init__(self, handle: Handle, name: str) -> None:
        self._target = named(handle, keyspace=name)
        self._is_update = False
        self.name = name

    def __repr__(self) -> str:
        return f"<syncline keyspace {self.name!r}>"

    # ---- writing ----

    def update(self, *, once: str = "") -> AbstractContextManager[Transaction]:  # type: ignore[override]
        """Returns one atomic change for a `with` block. An exception cancels it.

        The block has the replica's lock, so don't wait or `await` in it. If the token `once` has succeeded
        recently, the block runs, but its writes are dropped.
        """
        return _native.plan_update(self._target, once, Transaction)

    def write(self, write: Writer, *, once: str = "") -> str:
        """Like update(), but takes a function, which a known token skips. Returns the version."""
        return _native.sl_write(self._target, once, _adapt(write)).decode()

    def add_gathered(self, key: str, by: int = 1) -> int:
        """Adds to a counter without a commit, and returns its total with the adds that wait, and peers' adds.

        After 100 ms, all sums of the keyspace become one change. An update of the keyspace, a wait for
        "durable", a stop of the node and closing write them at once. A kill loses them.
        """
        return _native.sl_add_gathered(self._target, key, by)

    def seed(self, write: Writer) -> str:
        """Writes defaults that exist once, however many replicas seed them; see docs/types/seeds.md."""

        def run(update: Handle) -> None:
            Block.of(update).is_seed = True
            _adapt(write)(update)

        return _native.sl_seed(self._target, run).decode()

    def agree(self, write: Writer, timeout: float | None = 30) -> str:
        """Lets the voters decide a change. Runs `write` again if data that it read has changed."""
        return _native.sl_agree(self._target, _adapt(write), milliseconds(timeout)).decode()

    async def agree_async(self, write: Writer, timeout: float | None = 30) -> str:
        return await in_thread(lambda: self.agree(write, timeout))

    def hold(self, key: str, value: Value = True, *, ttl: float = 10, timeout: float | None = None) -> Lease:
        """Waits until the key of this agreed keyspace is free, and holds it. Others read `value` there."""
        limits = milliseconds(ttl), milliseconds(timeout)
        return Lease(_native.sl_hold(self._target, key, encode_value(value), *limits))

    async def hold_async(
        self, key: str, value: Value = True, *, ttl: float = 10, timeout: float | None = None
    ) -> Lease:
        return await in_thread(lambda: self.hold(key, value, ttl=ttl, timeout=timeout))

    def reserve_actor(self) -> str:
        """Returns the id under which this replica writes here, so that others can give it rights."""
        return _native.sl_reserve_actor(self._target).decode()

    # ---- reading ----

    def __iter__(self) -> Iterator[str]:
        return self.scan()

    def __len__(self) -> int:
        return sum(map(len, self._pages()))

    def items(self) -> ItemsView[str, Any]:
        """Leaves out the keys that are erased before the loop reaches them, like values()."""
        return _PresentItems(self)

    def values(self) -> ValuesView[Any]:
        return _PresentValues(self)

    def __bool__(self) -> bool:
        return _native.sl_keys(self._target, b"", b"", 1) != b"[]"

    def pop(self, key: str, *default: Any) -> Any:
        """Removes the key, and returns a plain copy of what it had."""
        with self.update() as tx:
            if key not in tx and not default:
                raise KeyError(key)
            found = tx.get(key, *default)
            tx.erase(key)
        return found

    def popitem(self) -> tuple[str, Any]:
        for key in map(value_of, decode_json(_native.sl_keys(self._target, b"", b"", 1))):
            return key, self.pop(key)
        raise KeyError("the keyspace is empty")

    def clear(self) -> None:
        for key in self:
            self.erase(key)

    def setdefault(self, key: str, default: Any = None) -> Any:
        """Writes a default if the key is absent. It yields to the writes of peers, member by member."""
        with self.update() as tx:
            if key not in tx:
                tx.doc(key).put_if_absent(default)
        return self[key]

    def to_json(self, prefix: str = "") -> str:
        """Returns all keys with this prefix, as they are at one moment."""
        return _native.sl_json(self._target, prefix).decode()

    def describe(self, key: str) -> Any:
        """Returns the live writes under a key, with their writers."""
        return decode_json(_native.sl_describe(self._target, key))

    @property
    def version(self) -> str:
        return _native.sl_digest(self._target)[0].decode()

    @property
    def digest(self) -> str:
        """Replicas with equal digests have equal data."""
        return _native.sl_digest(self._target)[1].decode()

    @property
    def pending(self) -> int:
        """How many own changes no peer is known to have."""
        return _native.sl_pending(self._target)

    @property
    def delivery(self) -> Delivery:
        """How this keyspace stands with the hubs; see docs/apps/delivery.md."""
        return delivery_of(call(self._target, "delivery"))

    def may_write(self, key: str) -> bool:
        """Returns whether the hubs let this replica write the key. Works offline; see docs/users/rules.md."""
        return bool(call(self._target, "may_write", key=key))

    def may_remove(self, key: str) -> bool:
        """Like may_write(), but asks about erasing the key."""
        return bool(call(self._target, "may_remove", key=key))

    @property
    def repairs(self) -> int:
        """How often data was repaired. Versions don't show that, so store this number with a version."""
        return _native.sl_repairs(self._target)

    def changes_since(self, version: str) -> Iterator[str]:
        """Returns the keys that changed since the version. Raises VersionTooOldError."""
        return iter([value_of(key) for key in decode_json(_native.sl_changes_since(self._target, version))])

    def keys_with_conflicts(self, prefix: str = "") -> list[str]:
        """Returns the keys whose documents have conflicts(), even erased ones, without a scan."""
        return [value_of(key) for key in call(self._target, "keys_with_conflicts", prefix=prefix)]

    # ---- waiting and watching ----

    def wait(self, version: str | None = None, goal: Goal = "here", timeout: float | None = None) -> None:
        """Waits until a version, or else the present one, has reached the goal; see sl_wait()."""
        awaited = self.version if version is None else version
        call(self._target, "wait", version=awaited, goal=goal, timeout_ms=in_ms(timeout))

    async def wait_async(
        self, version: str | None = None, goal: Goal = "here", timeout: float | None = None
    ) -> None:
        awaited = self.version if version is None else version
        await call_async(self._target, "wait", version=awaited, goal=goal, timeout_ms=in_ms(timeout))

    def confirm_hubs(self, hubs: int = 1, version: str | None = None, timeout: float | None = None) -> int:
        """Waits until so many hubs besides this replica have a version, or else the present one.

        It needs no members. Returns how many hubs have the version.
        """
        awaited = self._version_with_gathered() if version is None else version
        arguments = {"version": awaited, "hubs": integer(hubs), "timeout_ms": in_ms(timeout)}
        return int(call(self._target, "confirm_hubs", **arguments))

    async def confirm_hubs_async(
        self, hubs: int = 1, version: str | None = None, timeout: float | None = None
    ) -> int:
        awaited = self._version_with_gathered() if version is None else version
        arguments = {"version": awaited, "hubs": integer(hubs), "timeout_ms": in_ms(timeout)}
        return int(await call_async(self._target, "confirm_hubs", **arguments))

    def _version_with_gathered(self) -> str:
        # Even an empty update writes the gathered adds. A keyspace that refuses it has none.
        with suppress(SynclineError):
            self.write(lambda _tx: None)
        return self.version

    def wait_loaded(self, timeout: float | None = None) -> None:
        """Waits for the first sync. Raises at once if it can't come, such as DeniedError without access."""
        call(self._target, "wait_loaded", timeout_ms=in_ms(timeout))

    async def wait_loaded_async(self, timeout: float | None = None) -> None:
        await call_async(self._target, "wait_loaded", timeout_ms=in_ms(timeout))

    def catch_up(self, timeout: float | None = None) -> None:
        """Waits for what a majority of the members has now. Without members, a device asks its hubs."""
        call(self._target, "catch_up", timeout_ms=in_ms(timeout))

    async def catch_up_async(self, timeout: float | None = None) -> None:
        await call_async(self._target, "catch_up", timeout_ms=in_ms(timeout))

    def watch(
        self,
        prefix: str = "",
        *,
        since: str = "",
        queue_bytes: int = QUEUE_BYTES,
        events: bool = True,
        or_snapshot: bool = False,
    ) -> Stream[Batch]:
        """Reports each change under keys with this prefix, from now on or after the version `since`.

        Without `events`, a batch only says that such a key may have changed, which costs far less.
        With `or_snapshot`, a `since` that can't be served gives a `snapshot` instead of an error.
        """
        mailbox = Mailbox(queue_bytes)
        drops = subscribe(self._target, "watch_drop", mailbox)
        flags = {"events": flag(events), "or_snapshot": flag(or_snapshot)}
        changes = subscribe(self._target, "watch", mailbox, prefix=prefix, since=since, **flags)
        return Stream(mailbox, [drops, changes], batch_of)

    # ---- files; see docs/apps/attachments.md ----

    def attach(self, content: Content, type: str = "") -> str:
        """Stores bytes, a Path or a binary file, also offline. Returns a reference for any value."""
        return attach(self._target, content, type)

    async def attach_async(self, content: Content, type: str = "") -> str:
        return await in_thread(lambda: self.attach(content, type))

    def file(self, reference: str) -> File:
        """Returns the file with this reference. Downloads nothing."""
        return File(self._target, reference)

    def copy_file(self, file: File) -> None:
        """Makes the reference of another keyspace's file work here, too. Fetch the file first."""
        _native.sl_copy_file(use_files(self._target), file.reference, file._keyspace)

    def uploaded(self, timeout: float | None = None) -> None:
        """Waits until a hub has each file that was attached here. Raises at once if one is refused."""
        call(self._target, "uploaded", timeout_ms=in_ms(timeout))

    async def uploaded_async(self, timeout: float | None = None) -> None:
        await call_async(self._target, "uploaded", timeout_ms=in_ms(timeout))

    # ---- judged edits; see docs/bridges/judged-edits.md ----

    def waiting_edits(self) -> tuple[WaitingEdit, ...]:
        """Returns the updates of all writers that the judge hasn't answered, in the order of judging."""
        return tuple(map(waiting_edit_of, call(self._target, "waiting_edits")))

    def rejections(self) -> tuple[Rejection, ...]:
        """Returns the rejections that no writer has dismissed, oldest first."""
        return tuple(map(rejection_of, call(self._target, "rejections")))

    def dismiss_rejection(self, id: str) -> None:
        """Removes a rejection for all replicas. Works offline."""
        call(self._target, "dismiss_rejection", id=id)

    def judged(self, version: str, timeout: float | None = None) -> Rejection | None:
        """Waits until the update with this version is judged. Returns None if it was accepted."""
        parsed = call(self._target, "judged", version=version, timeout_ms=in_ms(timeout))
        return None if parsed is None else rejection_of(parsed)

    async def judged_async(self, version: str, timeout: float | None = None) -> Rejection | None:
        parsed = await call_async(self._target, "judged", version=version, timeout_ms=in_ms(timeout))
        return None if parsed is None else rejection_of(parsed)

    def watch_edits(self) -> Stream[None]:
        """Reports whenever waiting_edits() or rejections() may have changed."""
        return watch(self._target, "watch_edits", lambda _: None)

    # ---- presence; see docs/apps/presence.md ----

    def set_presence(self, value: Any) -> None:
        """Shows JSON of up to 1 KiB to the connected replicas. None ends this."""
        _native.sl_presence_set(self._target, b"" if value is None else encode_json(value))

    def others_present(self) -> tuple[Other, ...]:
        found = decode_json(_native.sl_presence(self._target))
        return tuple(Other(each["name"], each["id"], _presence_of(value_of(each["value"]))) for each in found)

    def watch_presence(self) -> Stream[tuple[Other, ...]]:
        """Reports others_present() whenever it may have changed."""
        return watch(self._target, "watch_presence", lambda _: self.others_present())


def _presence_of(shown: str) -> Any:
    """Returns the parsed JSON, or the string itself if a program in C or C++ shows something else."""
    try:
        return json.loads(shown)
    except (ValueError, RecursionError):
        return shown

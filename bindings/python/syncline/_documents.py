"""JSON documents: Doc names a place in one."""

import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from . import _native
from ._block import Block
from ._editing import Origin, run_step
from ._errors import InvalidArgumentError
from ._in_place import Remembering, save_difference
from ._live_dict import LiveDict
from ._live_list import LiveList
from ._native import plain_json, sl_doc_put
from ._seeding import read_in_seed
from ._texts import DocumentText, Text
from ._types import Bound
from ._values import Marks, below, decode_json, document_place, encode_json, text_bytes
from ._views import View, assign_view, read_view

NOTHING: Any = object()


class Doc(Bound):
    """A document, or a place in it. The place needn't exist, but a write needs its parent."""

    __slots__ = ("_key", "_pointer", "_id_member")

    def __init__(self, scope: Bound, key: str, pointer: str = "") -> None:
        self._target = scope._target
        self._is_update = scope._is_update
        self._key = key
        self._pointer = pointer
        self._id_member = ""

    def at(self, pointer: str) -> "Doc":
        """Returns the place that a JSON Pointer names from here, such as "/lines/0"."""
        if pointer and not pointer.startswith("/"):
            raise InvalidArgumentError(f"{pointer!r} is no JSON Pointer: begin it with /")
        return self._place(self._pointer + pointer)

    def pinned(self) -> "Doc":
        """Returns this place in a form that follows its elements when their arrays shift. It must exist."""
        if not (stored := self._origin().read()):
            raise InvalidArgumentError(
                f"{self._key!r} has nothing at {self._pointer!r}: write the place first"
            )
        return self._place(stored.pointer)

    def identified_by(self, member: str) -> "Doc":
        """Returns this place, whose writes then recognise the objects in arrays by this member."""
        place = self._place(self._pointer)
        place._id_member = member
        return place

    def _read(self) -> bytes:
        read = _native.sl_doc_peek if self._is_update else _native.sl_doc_get
        return read(self._target, self._key, self._pointer)

    def get(self, default: Any = None) -> Any:
        """Returns a copy of the value here, made of plain dicts and lists."""
        found = self._read()
        return decode_json(found) if found else default

    def json(self) -> str | None:
        """Returns the value here as JSON, with all digits of its numbers."""
        return self._read().decode() or None

    def exists(self) -> bool:
        return self._has(document_place(self._key), "document", self._pointer)

    def _size(self) -> int:
        """Returns the length of an array or a string, and 0 for anything else."""
        size = _native.sl_peek_size if self._is_update else _native.sl_size
        return size(self._target, document_place(self._key), "document", self._pointer)

    def _members(self, count_max: int) -> int:
        """Counts the members of an object, and returns 0 for anything else."""
        count = _native.sl_doc_peek_count if self._is_update else _native.sl_doc_count
        return count(self._target, self._key, self._pointer, count_max)

    def conflicts(self) -> list[dict[str, Any]]:
        """Returns the writes here and below that don't show, because of a concurrent write or erasure.

        Each has the keys `pointer`, `value`, `writer` and `time_ms`.
        """
        lost = decode_json(_native.sl_doc_conflicts(self._keyspace("conflicts"), self._key))
        return [each for each in lost if (each["pointer"] + "/").startswith(self._pointer + "/")]

    def put(self, value: Any, *, base: Any = NOTHING) -> None:
        """Writes what differs from the value here, or from `base`. For a form, prefer save()."""
        if base is NOTHING and not self._id_member and (plain := plain_json(value)):
            return sl_doc_put(self._target, self._key, self._pointer, plain)
        self._put(value, None if base is NOTHING else encode_json(base, []))

    def _put(self, value: Any, base: bytes | None) -> bytes:
        marks: Marks = []
        encoded = encode_json(value, marks)
        if base is None:
            self._write(sl_doc_put, encoded, marks=marks)
        else:
            self._write(_native.sl_doc_put_with_base, encoded, base, marks=marks)
        return encoded

    def save(self, value: Any, base: Any) -> bool:
        """Saves a form: writes what differs from `base`, which get() returned earlier.

        Returns False if the place, or a part that you have edited, was erased since. That stays erased,
        your edit of it becomes a conflict, and the rest is written.
        """
        return bool(self._write_value(_native.sl_doc_save, value, encode_json(base, [])))

    def set(self, value: Any) -> None:
        """Like put(), but also ends the conflicts here and below, even if the value is the present one."""
        self._write_value(_native.sl_doc_set, value, b"")

    def put_if_absent(self, value: Any) -> bool:
        """Writes a default, which yields to each concurrent write. Returns False if the place exists."""
        return bool(self._write_value(_native.sl_doc_put_if_absent, value))

    def _write_value(self, step: Callable[..., Any], value: Any, *more: Any) -> Any:
        marks: Marks = []
        return self._write(step, encode_json(value, marks), *more, marks=marks)

    def _write(self, step: Callable[..., Any], *arguments: Any, marks: Marks | None = None) -> Any:
        """Runs a step on this place, and returns its result."""
        arguments = self._key, self._pointer, *arguments
        if not marks and not self._id_member:
            return step(self._target, *arguments)
        results: list[Any] = []
        self._atomically(
            lambda update: results.append(run_step(step, update, arguments, self._id_member, marks))
        )
        return results[-1]

    def put_json(self, json: str | bytes) -> None:
        """Like put(), but takes JSON text, and keeps all digits of its numbers."""
        self._write(sl_doc_put, json)

    def merge(self, patch: Any) -> None:
        """Applies a JSON Merge Patch: dicts merge by key, and None erases one.

        Raises InvalidArgumentError if the document is absent. To create a record and keep the members
        that you haven't seen, call save(value, {}).
        """
        self._write_value(_native.sl_doc_merge, patch)

    def merge_existing(self, patch: Any) -> None:
        """Like merge(), but also raises if the place is an absent member."""
        self._write_value(_native.sl_doc_merge_existing, patch)

    def patch(self, operations: Sequence[Mapping[str, Any]]) -> None:
        """Applies a JSON Patch. A failed test raises AbortedError."""
        self._write(_native.sl_doc_patch, encode_json(operations))

    def erase(self) -> None:
        _native.sl_doc_erase(self._target, self._key, self._pointer)

    def insert(self, at: int | None, value: Any) -> None:
        """Inserts into the array here, which it creates if it is absent. With None, appends."""
        marks: Marks = []
        encoded = encode_json(value, marks)
        self._write(_native.sl_doc_insert, at, encoded, marks=marks)

    def append(self, value: Any) -> None:
        self.insert(None, value)

    def move(self, source: int, to: int) -> None:
        _native.sl_doc_move(self._target, self._key, self._pointer, source, to)

    def add(self, by: int = 1) -> None:
        """Adds to the integer here, so that concurrent additions all count."""
        _native.sl_doc_add(self._target, self._key, self._pointer, by)

    def text(self) -> Text:
        return DocumentText(self, self._key, self._pointer)

    def _place(self, pointer: str) -> "Doc":
        place = Doc(self, self._key, pointer)
        place._id_member = self._id_member
        return place

    def _child(self, name: str | int) -> "Doc":
        if not isinstance(name, str) and hasattr(name, "__index__") and name < 0:
            name = int(name) + len(self)
        return self._place(below(self._pointer, name))

    def _origin(self) -> Origin:
        return Origin(self, self._key, self._pointer, self._id_member)

    def _view(self, absent: Any) -> Any:
        if self._is_update and Block.of(self._target).is_seed:
            return read_in_seed(self._put, found) if (found := self._read()) else absent
        return read_view(self._origin(), absent)

    def __getitem__(self, name: str | int) -> Any:
        if (found := self._child(name)._view(NOTHING)) is NOTHING:
            raise KeyError(name) if isinstance(name, str) else IndexError(name)
        return found

    def __setitem__(self, name: str | int, value: Any) -> None:
        is_simple = type(name) is str and "/" not in name and "~" not in name and not self._id_member
        if is_simple and (plain := plain_json(value)):
            sl_doc_put(self._target, self._key, f"{self._pointer}/{name}", plain)
        elif isinstance(value, Remembering):
            child = self._child(name)
            if not save_difference(value, self, text_bytes(self._key), child._pointer):
                child.put(value)
        elif not isinstance(value, (LiveDict, LiveList)):
            self._child(name).put(value)
        elif not (self._is_update and isinstance(name, int) and self._move_here(name, value)):
            child = self._child(name)
            assign_view(value, self, self._key, child._pointer, lambda: child.put(value))

    def _move_here(self, at: int, value: View) -> bool:
        """Assigns another element of this array, as in a swap. Returns false for any other value."""
        origin = value._origin
        if not origin or not origin.has_document(self, self._key) or origin.asked == below(self._pointer, at):
            return False
        array = self._view(None)
        if not isinstance(array, LiveList) or not -len(array) <= at < len(array):
            return False
        array[at] = value
        return True

    def __delitem__(self, name: str | int) -> None:
        child = self._child(name)
        if not child.exists():
            raise IndexError(name) if isinstance(name, int) else KeyError(name)
        child.erase()

    def __contains__(self, wanted: object) -> bool:
        if isinstance(wanted, str) and not self._size():
            return self._child(wanted).exists()
        return wanted in self.get(())

    def __iter__(self) -> Iterator[Any]:
        return iter(self._view(()))

    def __len__(self) -> int:
        return self._size() or self._members(sys.maxsize) or len(self.get(()))

    def __bool__(self) -> bool:
        return bool(self._members(1) or self._size() or self.get())

    def __repr__(self) -> str:
        return f"<syncline document at {self._key!r}, {self._pointer!r}>"

"""Texts that several people edit at once. Positions count code points, like those of a str."""

from typing import Literal, NamedTuple

from . import _native
from ._block import Block
from ._native import Handle, sl_doc_splice, sl_splice
from ._types import Bound, Object
from ._values import Value, decode_json, encode_json, encode_place, encode_value, value_of

Expand = Literal["none", "before", "after", "both"]


class Span(NamedTuple):
    begin: int
    end: int
    attribute: str
    value: Value


class Text(Object):
    """A text under a key, or a string in a document."""

    __slots__ = ("_pointer",)
    _pointer: str

    def __init__(self, scope: Bound, place: bytes, kind: str = "text") -> None:
        super().__init__(scope, place, kind)
        self._pointer = ""

    def __str__(self) -> str:
        return str(value_of(decode_json(self._read() or b'""')))

    def __len__(self) -> int:
        return self._size(self._pointer)

    def splice(self, at: int, erased: int, inserted: str = "") -> None:
        """Replaces `erased` characters from `at` on."""
        sl_splice(self._target, self._place, at, erased, inserted)

    def insert(self, at: int, inserted: str) -> None:
        self.splice(at, 0, inserted)

    def erase(self, at: int, count: int = 1) -> None:
        self.splice(at, count)

    def append(self, inserted: str) -> None:
        def write(update: Handle) -> None:
            sl_splice(update, self._place, _native.sl_peek_size(update, self._place, "text", ""), 0, inserted)

        self._atomically(write)

    def assign(self, whole: str, base: str | None = None) -> None:
        """Makes the text read as given. Writes only what differs.

        With the `base` that a text field showed before, what peers have typed since then stays.
        """
        if base is not None:
            return _native.sl_assign(self._target, self._place, whole, base)
        _native.sl_put(self._target, self._place, "text", b"", encode_value(whole))

    def mark(self, begin: int, end: int, attribute: str, value: Value, expand: Expand = "after") -> None:
        """Formats characters. The value None removes the format."""
        _native.sl_mark(self._target, self._place, begin, end, attribute, encode_value(value), expand)

    def _spans(self) -> bytes:
        return _native.sl_spans(self._keyspace("spans"), self._place)

    def spans(self) -> list[Span]:
        found = decode_json(self._spans())
        return [Span(s["begin"], s["end"], value_of(s["attribute"]), value_of(s["value"])) for s in found]

    def anchor(self, at: int, side: Literal["left", "right"] = "left") -> str:
        """Returns a string that stands for a position, and follows later edits on each replica."""
        keyspace = self._keyspace("anchor")
        return _native.sl_anchor(keyspace, self._place, self._type, self._pointer, at, side).decode()

    def find(self, anchor: str) -> int:
        """Returns where an anchor is now."""
        return _native.sl_anchor_find(self._keyspace("find"), self._place, self._type, self._pointer, anchor)

    def history(self, steps_max: int = 1000) -> "History":
        keyspace = self._keyspace("history")
        return History(keyspace, _native.sl_history_open(self._place, self._type, self._pointer, steps_max))


class DocumentText(Text):
    __slots__ = ("_key",)

    def __init__(self, scope: Bound, key: str, pointer: str) -> None:
        super().__init__(scope, encode_place(key), "document")
        self._key = key
        self._pointer = pointer

    def __str__(self) -> str:
        read = _native.sl_doc_peek if self._is_update else _native.sl_doc_get
        found = read(self._target, self._key, self._pointer)
        return str(decode_json(found)) if found.startswith(b'"') else ""

    def splice(self, at: int, erased: int, inserted: str = "") -> None:
        sl_doc_splice(self._target, self._key, self._pointer, at, erased, inserted)

    def append(self, inserted: str) -> None:
        sl_doc_splice(self._target, self._key, self._pointer, None, 0, inserted)

    def assign(self, whole: str, base: str | None = None) -> None:
        encoded = encode_json(whole)

        def write(update: Handle) -> None:
            if whole == base and not Block.of(update).is_seed:
                return
            sl_doc_splice(update, self._key, self._pointer, 0, 0, "")  # Converts a plain string.
            if base is None:
                _native.sl_doc_put(update, self._key, self._pointer, encoded)
            else:
                _native.sl_doc_put_with_base(update, self._key, self._pointer, encoded, encode_json(base))

        self._atomically(write)

    def mark(self, begin: int, end: int, attribute: str, value: Value, expand: Expand = "after") -> None:
        encoded = encode_value(value)
        _native.sl_doc_mark(self._target, self._key, self._pointer, begin, end, attribute, encoded, expand)

    def _spans(self) -> bytes:
        return _native.sl_doc_spans(self._keyspace("spans"), self._key, self._pointer)


class History:
    """Undoes only the edits that were made through it. What others wrote meanwhile stays."""

    def __init__(self, keyspace: Handle, handle: Handle) -> None:
        self._keyspace = keyspace
        self._handle = handle

    def splice(self, at: int, erased: int, inserted: str = "") -> None:
        _native.sl_history_splice(self._keyspace, self._handle, at, erased, inserted)

    def mark(self, begin: int, end: int, attribute: str, value: Value, expand: Expand = "after") -> None:
        encoded = encode_value(value)
        _native.sl_history_mark(self._keyspace, self._handle, begin, end, attribute, encoded, expand)

    def end_step(self) -> None:
        """Ends what one undo() takes back, for example after a word or a pause."""
        _native.sl_history_end_step(self._handle)

    def undo(self) -> int | None:
        """Returns the position for the cursor, or None if there was nothing to undo."""
        return _native.sl_undo(self._keyspace, self._handle)

    def redo(self) -> int | None:
        return _native.sl_redo(self._keyspace, self._handle)

"""Makes the texts and counters that a written value declares. A declaration alone is no edit."""

from typing import Any

from . import _native
from ._block import Block
from ._native import Handle
from ._values import Marks, decode_json

_ABSENT: Any = object()
_IN_ARRAY: Any = object()


class Declarations:
    """The places that text() and counter() have marked in one value. `base` is None for a plain put."""

    def __init__(self, key: str, pointer: str, marks: Marks, json: bytes, base: bytes | None = None) -> None:
        self._key = key
        self._pointer = pointer
        self._marks = marks
        self._has_base = base is not None
        self._value = decode_json(json) if marks else None
        self._base = decode_json(base) if marks and base else _ABSENT

    def prepare(self, update: Handle) -> None:
        """Converts before the write where that lets the write merge with concurrent ones."""
        if not self._marks or Block.of(update).is_seed:
            return
        for inner, kind in self._marks:
            new, pointer = _member(self._value, inner), self._pointer + inner
            if new is _IN_ARRAY or self._is_unchanged(inner) or (new and not self._has_base):
                continue
            now = self._read(update, pointer)
            old = _member(self._base, inner) if self._has_base else now
            if not new and (old is _ABSENT or old is None):
                is_free = now is None or (now is old is _ABSENT and self._is_in_object(update, pointer))
                if is_free or _has_kind(now, kind):
                    _native.sl_doc_make(update, self._key, pointer, kind)
            elif self._has_base and now == old and _has_kind(now, kind):
                self._begin_edit(update, pointer, kind)

    def finish(self, update: Handle) -> None:
        """Converts what the write has written. A peer may have erased, replaced or shifted a place."""
        for inner, kind in self._marks:
            pointer = self._pointer + inner
            if self._has_base and self._is_unchanged(inner) and not Block.of(update).is_seed:
                continue
            if not self._has_base or _has_kind(self._read(update, pointer), kind):
                _native.sl_doc_make(update, self._key, pointer, kind)

    def _begin_edit(self, update: Handle, pointer: str, kind: str) -> None:
        if kind == "text":
            _native.sl_doc_splice(update, self._key, pointer, 0, 0, "")
        else:
            _native.sl_doc_add(update, self._key, pointer, 0)

    def _is_unchanged(self, inner: str) -> bool:
        old, new = _member(self._base, inner), _member(self._value, inner)
        return new is not _IN_ARRAY and type(old) is type(new) and old == new

    def _read(self, update: Handle, pointer: str) -> Any:
        found = _native.sl_doc_peek(update, self._key, pointer)
        return decode_json(found) if found else _ABSENT

    def _is_in_object(self, update: Handle, pointer: str) -> bool:
        parent = pointer.rpartition("/")[0]
        return bool(pointer) and _native.sl_doc_peek(update, self._key, parent).startswith(b"{")


def _member(value: Any, pointer: str) -> Any:
    """Follows a pointer through objects. In an array, equal positions needn't be one element."""
    for step in pointer.split("/")[1:]:
        if not isinstance(value, dict):
            return _IN_ARRAY if isinstance(value, list) else _ABSENT
        value = value.get(step.replace("~1", "/").replace("~0", "~"), _ABSENT)
    return value


def _has_kind(value: Any, kind: str) -> bool:
    return type(value) is str if kind == "text" else type(value) is int and -(2**63) <= value < 2**63

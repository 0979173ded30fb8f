"""Counters, registers, sets, maps and lists. Each object names a place, and reads it anew at each call."""

import operator
import warnings
from collections.abc import (
    Callable,
    Container,
    ItemsView,
    Iterable,
    Iterator,
    MutableMapping,
    MutableSet,
    ValuesView,
)
from dataclasses import dataclass
from typing import Any

from . import _native
from ._copies import read_only
from ._errors import InvalidArgumentError
from ._native import Handle, plain_scalar, sl_add, sl_put
from ._values import (
    ItemId,
    Step,
    Value,
    decode_json,
    encode_json,
    encode_step,
    encode_value,
    object_of,
    objects_of,
    value_of,
)


class Bound:
    """Reads and writes through a keyspace, where each write is a change, or through an open update."""

    __slots__ = ("_target", "_is_update")
    _target: Handle
    _is_update: bool

    def _atomically(self, write: Callable[[Handle], None]) -> None:
        if self._is_update:
            write(self._target)
        else:
            _native.sl_write(self._target, b"", write)

    def _keyspace(self, call: str) -> Handle:
        if self._is_update:
            raise InvalidArgumentError(
                f"{call}() doesn't work in an update: call it on the keyspace, afterwards"
            )
        return self._target

    def _has(self, place: bytes, kind: str = "", pointer: str = "") -> bool:
        ask = _native.sl_peek_exists if self._is_update else _native.sl_exists
        return bool(ask(self._target, place, kind, pointer))

    def _objects(self, place: bytes) -> dict[str, Any]:
        read = _native.sl_peek_objects if self._is_update else _native.sl_objects
        objects: dict[str, Any] = decode_json(read(self._target, place))
        return objects


class Object(Bound):
    __slots__ = ("_place", "_type")

    def __init__(self, scope: Bound, place: bytes, kind: str) -> None:
        self._target = scope._target
        self._is_update = scope._is_update
        self._place = place
        self._type = kind

    def _read(self, element: bytes = b"") -> bytes:
        read = _native.sl_peek if self._is_update else _native.sl_get
        return read(self._target, self._place, self._type, element)

    def _size(self, pointer: str = "") -> int:
        read = _native.sl_peek_size if self._is_update else _native.sl_size
        return read(self._target, self._place, self._type, pointer)

    def _whole(self, absent: Any) -> Any:
        objects = self._objects(self._place)
        if self._type not in objects:
            self._size()  # Raises if the place has another type.
        return object_of(self._type, objects.get(self._type, absent))

    def _exists(self) -> bool:
        return self._has(self._place, self._type) or self._size() > 0  # Raises like _whole().

    def _inside(self, step: Step) -> bytes:
        return b"%s,%s]" % (self._place[:-1], encode_step(step))

    def _remove(self, element: bytes) -> None:
        _native.sl_remove(self._target, self._place, self._type, element)

    def _clear(self) -> None:
        def write(update: Handle) -> None:
            found = decode_json(_native.sl_peek_objects(update, self._place)).get(self._type, [])
            if not found:
                _native.sl_peek_size(update, self._place, self._type, "")  # Raises like _whole().
            for name in object_of(self._type, found):
                _native.sl_remove(update, self._place, self._type, encode_value(name))

        self._atomically(write)

    def __repr__(self) -> str:
        return f"<syncline {self._type} at {self._place.decode()}>"


def _warn_of_test(handle: Object) -> bool:
    warnings.warn(f"{handle!r} is always true: test get() for its value", RuntimeWarning, stacklevel=3)
    return True


class Counter(Object):
    """An integer of 64 bits. Concurrent additions all count."""

    __slots__ = ()

    def get(self) -> int:
        return int(self._read() or 0)

    def add(self, by: int = 1) -> None:
        sl_add(self._target, self._place, self._type, by)

    __int__ = get

    def __bool__(self) -> bool:
        return _warn_of_test(self)


class Register(Object):
    """A single value. An mv_register reads as a list, and a uniques or histogram as its count."""

    __slots__ = ()

    def get(self, default: Any = None) -> Any:
        found = self._read()
        return object_of(self._type, decode_json(found)) if found else default

    def set(self, value: Any) -> None:
        encoded = encode_json(value) if self._type == "document" else encode_value(value)
        sl_put(self._target, self._place, self._type, b"", encoded)

    def __bool__(self) -> bool:
        return _warn_of_test(self)


class Collection(Object):
    """A set or a map."""

    __slots__ = ("_spares",)
    _spares: list[Any]

    def _any_of(self, whole: Container[Any], absent: Any) -> Any:
        """Returns a present element or name. One read serves a whole loop of pops."""
        spares = getattr(self, "_spares", [])
        while spares:
            if (spare := spares.pop()) in whole:
                return spare
        self._spares = spares = list(self._whole(absent))[::-1]
        if not spares:
            raise KeyError(f"the {self._type} is empty")
        return spares.pop()


class Set(Collection, MutableSet[Value]):
    """Single values. Unlike in Python's set, 1, 1.0 and True are three elements."""

    __slots__ = ()

    @classmethod
    def _from_iterable(cls, values: Iterable[Value]) -> set[Value]:
        return set(values)

    def add(self, value: Value) -> None:
        sl_put(self._target, self._place, self._type, encode_value(value), b"")

    def discard(self, value: Value) -> None:
        self._remove(encode_value(value))

    def pop(self) -> Value:
        value: Value = self._any_of(self, [])
        self.discard(value)
        return value

    def __contains__(self, value: object) -> bool:
        return bool(self._read(encode_value(value)))

    def __iter__(self) -> Iterator[Value]:
        return iter(self._whole([]))

    def __len__(self) -> int:
        return self._size()

    def __bool__(self) -> bool:
        return self._exists()

    def clear(self) -> None:
        """Removes all elements in one change."""
        self._clear()


class Map(Collection, MutableMapping[str, Any]):
    """Fields with single values. An or_map has objects instead, which you write by their longer place."""

    __slots__ = ()

    def to_dict(self) -> dict[str, Any]:
        fields: dict[str, Any] = self._whole({})
        return fields

    def __getitem__(self, name: str) -> Any:
        if self._type == "lww_map":
            if found := self._read(encode_value(name)):
                return value_of(decode_json(found))
        elif name in self:
            return read_only(objects_of(self._objects(self._inside(name))), self._type)
        raise KeyError(name)

    def __contains__(self, name: object) -> bool:
        if self._type == "lww_map":
            return bool(self._read(encode_value(name)))
        return isinstance(name, str) and bool(self) and self._has(self._inside(name))

    def __setitem__(self, name: str, value: Value) -> None:
        field = plain_scalar(name) or encode_value(name)
        sl_put(self._target, self._place, self._type, field, plain_scalar(value) or encode_value(value))

    def __delitem__(self, name: str) -> None:
        if name not in self:
            raise KeyError(name)
        self._remove(encode_value(name))

    def popitem(self) -> tuple[str, Any]:
        name = self._any_of(self, {})
        return name, self.pop(name)

    def __iter__(self) -> Iterator[str]:
        return iter(self.to_dict())

    def __len__(self) -> int:
        return self._size()

    def __bool__(self) -> bool:
        return self._exists()

    def clear(self) -> None:
        """Removes all names in one change."""
        self._clear()

    def items(self) -> ItemsView[str, Any]:
        return self._shown().items()

    def values(self) -> ValuesView[Any]:
        return self._shown().values()

    def _shown(self) -> dict[str, Any]:
        return dict(read_only(self.to_dict(), self._type))


@dataclass(frozen=True)
class Item:
    """An element of a list. It has a `value`, or is an object of a `type`."""

    id: ItemId
    value: Value = None
    type: str | None = None


class List(Object):
    """Single values or objects in an order. A position or an ItemId names an element."""

    __slots__ = ()

    def items(self) -> list[Item]:
        found = decode_json(self._read() or b"[]")
        return [Item(ItemId(each["id"]), value_of(each.get("value")), each.get("type")) for each in found]

    def _element(self, at: int | ItemId) -> bytes:
        if isinstance(at, ItemId):
            return encode_step(at)
        position, size = operator.index(at), len(self)
        if not -size <= position < size:
            raise IndexError(f"the list has {size} elements, and so no position {position}")
        return b"%d" % (position % size)

    def insert(self, at: int, value: Value = None, *, type: str | None = None) -> None:
        """Inserts a value, or an empty object of a type."""
        _native.sl_insert(self._target, self._place, at, type or b"", b"" if type else encode_value(value))

    def append(self, value: Value) -> None:
        sl_put(self._target, self._place, self._type, b"", plain_scalar(value) or encode_value(value))

    def move(self, element: int | ItemId, to: int) -> None:
        _native.sl_move(self._target, self._place, self._element(element), to)

    def __getitem__(self, at: int | ItemId) -> Any:
        element = self._element(at)
        if not (found := self._read(element)):
            raise IndexError(f"the list has no element {at}")
        if "value" in (item := decode_json(found)):
            return value_of(item["value"])
        inside = self._objects(self._inside(ItemId(item["id"])))
        kind = item["type"]
        return read_only(object_of(kind, inside[kind]), kind) if kind in inside else None

    def __setitem__(self, at: int | ItemId, value: Value) -> None:
        sl_put(self._target, self._place, self._type, self._element(at), encode_value(value))

    def __delitem__(self, at: int | ItemId) -> None:
        self._remove(self._element(at))

    def __iter__(self) -> Iterator[Any]:
        return iter(read_only(self._whole([]), self._type))

    def __contains__(self, value: object) -> bool:
        return value in iter(self)  # Python's own `in` would hide a WrongTypeError.

    def __len__(self) -> int:
        return self._size()

"""What [] does on a key that has another type than a document."""

import base64
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from . import _native
from ._conversions import converted
from ._copies import DictEdits, read_only
from ._errors import WrongTypeError
from ._in_place import Source, remembering
from ._native import Handle
from ._types import Bound
from ._values import (
    Marked,
    RawText,
    decode_json,
    encode_json,
    encode_place,
    encode_value,
    objects_of,
    text_bytes,
    value_of,
)
from ._views import ends_operator, note_operator

_COUNTERS = ("pn_counter", "g_counter", "bounded_counter")


class LiveMap(DictEdits):
    """The fields of an lww_map at the moment of their reading. It saves each edit."""

    _home: tuple[Bound, bytes] | None = None  # None if code such as dataclasses.asdict() has built it.

    def __ior__(self, other: Any) -> Any:  # type: ignore[misc]
        self.update(other)
        note_operator(self)
        return self

    def _is_saved_at(self, scope: Bound, key: str) -> bool:
        """Returns whether assigning this map only ends `scope[key] |= fields`."""
        is_home = self._home and self._home[0]._target is scope._target and self._home[1] == encode_place(key)
        return bool(is_home) and ends_operator(self)

    def _change(self, assigned: dict[str, Any], removed: Iterable[str] = ()) -> None:
        if self._home:
            scope, place = self._home
            scope._atomically(_field_writer(place, assigned, removed))
            assigned = {name: value_of(decode_json(encode_value(each))) for name, each in assigned.items()}
        for name in removed:
            dict.__delitem__(self, name)
        for name, value in assigned.items():
            dict.__setitem__(self, name, value)


def _field_writer(
    place: bytes, assigned: Mapping[str, Any], removed: Iterable[str]
) -> Callable[[Handle], None]:
    fields = [(encode_value(name), encode_value(value)) for name, value in assigned.items()]

    def write(update: Handle) -> None:
        for name in removed:
            _native.sl_remove(update, place, "lww_map", encode_value(name))
        for field in fields:
            _native.sl_put(update, place, "lww_map", *field)

    return write


def _source_of(scope: Bound, key: str, kind: str) -> Source:
    def save(base: Any, value: Any) -> None:
        if kind == "text":
            _native.sl_assign(scope._target, encode_place(key), value, base)
        else:
            _native.sl_add(scope._target, encode_place(key), kind, value - base)

    return Source(scope._target, text_bytes(key), "", save)


def read_other(scope: Bound, key: str) -> Any:
    place = encode_place(key)
    if not (objects := scope._objects(place)):
        raise KeyError(key)
    kind = " and ".join(objects)
    if kind in _COUNTERS or (kind == "text" and not scope._is_update):
        return remembering(objects_of(objects), _source_of(scope, key, kind))
    if kind != "lww_map":
        return read_only(objects_of(objects), kind)
    fields = LiveMap(objects_of(objects))
    fields._home = scope, place
    return fields


def _reset(update: Handle, key: str) -> None:
    name = "$" + key if key.startswith("$") else key
    if isinstance(key, RawText):
        name = "$base64:" + base64.b64encode(text_bytes(key)).decode()
    _native.sl_merge_json(update, encode_json({name: 0}))


def assign_other(update: Handle, key: str, value: Any) -> None:
    """Makes the key's object read as the value. A document would only hide the object."""
    place = encode_place(key)
    objects = decode_json(_native.sl_peek_objects(update, place))
    kind, old = " and ".join(objects), objects_of(objects)
    value = converted(value.value if isinstance(value, Marked) else value)
    if kind == "pn_counter" and type(value) is int and value == 0:
        _reset(update, key)
    elif kind in _COUNTERS and type(value) is int and value != old:
        raise WrongTypeError(
            f"the key {key!r} has the type {kind}, which would miscount if two replicas assigned {value}: "
            "use += or add(), or erase the key and assign syncline.counter()"
        )
    elif kind == "lww_register" or (kind == "text" and isinstance(value, str)):
        _native.sl_put(update, place, kind, b"", encode_value(value))
    elif kind in ("ew_flag", "dw_flag") and isinstance(value, bool):
        _native.sl_put(update, place, kind, b"", encode_value(value))
    elif kind == "lww_map" and isinstance(value, Mapping):
        changed = {
            name: each
            for name, each in value.items()
            if name not in old or encode_value(each) != encode_value(old[name])
        }
        _field_writer(place, changed, [name for name in old if name not in value])(update)
    elif value != old:
        raise WrongTypeError(
            f"the key {key!r} has the type {kind}, to which this {type(value).__name__} can't be assigned: "
            "use the calls of that type, or erase the key first"
        )

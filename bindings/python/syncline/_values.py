"""Turns Python's values into the JSON of the C interface, and back."""

import base64
import enum
import json
import math
import operator
import os
from collections.abc import Mapping
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from ._conversions import Opaque, converted
from ._errors import IntegerOverflowError, InvalidArgumentError, TooLargeError, WrongTypeError
from ._native import plain_json, plain_scalar

Value = None | bool | int | float | str | bytes
DEPTH_MAX = 512
VALUES_MAX = 4_000_000
JSON_BYTES_MAX = 128 << 20
TOO_LARGE = f"the JSON of one call may have {VALUES_MAX} values, and must fit into a change: split it"
# The places of a document that text(), counter() and whole() have marked: a pointer and a kind for each.
# A copied view adds its own, with True behind the kind.
Marks = list[tuple[str, str] | tuple[str, str, bool]]


@dataclass(frozen=True)
class ItemId(Opaque):
    """Names an element of a list, wherever it moves."""

    id: str


Step = str | int | ItemId


@dataclass(frozen=True)
class Marked(Opaque):
    kind: str
    value: Any


def text(initial: str = "") -> Any:
    """Marks a string in a document, so that concurrent edits of it merge."""
    return Marked("text", initial)


def counter(initial: int = 0) -> Any:
    """Marks an integer in a document, so that concurrent additions all count."""
    return Marked("counter", initial)


def whole(value: Any) -> Any:
    """Marks a dict or list in a document as one value. Of two concurrent edits, one becomes a conflict."""
    return Marked("whole", value)


class RawText(str):
    """Text that another program wrote, and that isn't UTF-8. It is written back as the same bytes."""


class Digits:
    """Remembers the digits of the floats that it has read, so that writing such a float doesn't round it."""

    def __init__(self) -> None:
        self._by_address: dict[int, tuple[float, str]] = {}

    def __bool__(self) -> bool:
        return bool(self._by_address)

    def decode(self, data: bytes) -> Any:
        if data[0] in b'"tfn' or data.isdigit():
            return decode_json(data)
        try:
            return json.loads(data.decode(), parse_float=self._real)
        except ValueError:  # int() takes only 4,300 digits.
            return json.loads(data.decode(), parse_float=self._real, parse_int=_long_integer)

    def _real(self, digits: str) -> float | Decimal:
        real = _real(digits)
        if isinstance(real, float) and repr(real) != digits:
            self._by_address[id(real)] = real, digits
        return real

    def of(self, value: object) -> bytes | None:
        known = self._by_address.get(id(value))
        return known[1].encode() if known else None


class HasDigits:
    """A container that knows the digits of its floats, and the kinds of its parts."""

    _digits: Digits | None = None

    def _marks(self, pointer: str, is_element: bool) -> Marks:
        """Returns what keeps the kinds of this container and of its scalars in a copy at the pointer."""
        raise NotImplementedError


def text_bytes(string: object) -> bytes:
    if isinstance(string, (bytes, bytearray, memoryview)):
        return bytes(string)
    if not isinstance(string, str):
        raise WrongTypeError(f"expected a str, but got {type(string).__name__}")
    try:
        return str.encode(string, errors="surrogateescape" if isinstance(string, RawText) else "strict")
    except UnicodeEncodeError as error:
        lone = error.object[error.start]
        raise InvalidArgumentError(f"a string has the lone surrogate {lone!a}, which UTF-8 lacks") from None


def _string(string: str) -> bytes:
    return plain_scalar(text_bytes(str.__str__(string)).decode()) or b""


def _integer(number: int) -> bytes:
    return str(Decimal(number)).encode()  # Unlike str(), this takes any number of digits.


def encode_value(value: object) -> bytes:
    """Returns the JSON for an element, a field or a register."""
    if plain := plain_scalar(value):
        return plain
    value = converted(value)
    if value is None or isinstance(value, bool):
        return encode_value(value)
    if isinstance(value, Decimal):
        return encode_value(_exact_number(value))
    if isinstance(value, enum.Enum):
        return encode_value(value.value)
    if isinstance(value, (bytes, bytearray, memoryview, RawText)):
        form = b"$text" if isinstance(value, RawText) else b"$base64"
        return b'{"%s":"%s"}' % (form, base64.b64encode(text_bytes(value)))
    if isinstance(value, str):
        return _string(value)
    if isinstance(value, int):
        if plain := plain_scalar(int(value)):
            return plain
        raise IntegerOverflowError("the integer exceeds 64 bits: store it in a document, or as a string")
    if isinstance(value, float):
        return plain_scalar(float(value)) or b'{"$real":"%s"}' % json.dumps(value).encode()
    raise WrongTypeError(
        f"a {type(value).__name__} is no single value: pass None, a bool, int, float, str or bytes, "
        "use a document, or call syncline.register_type()"
    )


def nearest_number(value: Decimal) -> int | float:
    if not value.is_finite():
        return math.nan if value.is_nan() else float(value)
    return int(value) if -(2**63) <= value < 2**63 and value == int(value) else float(value)


def _exact_number(value: Decimal) -> int | float:
    number = nearest_number(value)
    if value.is_finite() and Decimal(repr(number)) != value:
        raise WrongTypeError(
            f"a float would round the Decimal {value}: store it in a document, or as a string"
        )
    return number


def below(pointer: str, name: str | int) -> str:
    """Returns the JSON Pointer of a member or an element."""
    if isinstance(name, str):
        return pointer + "/" + name.replace("~", "~0").replace("/", "~1")
    if hasattr(name, "__index__"):
        return f"{pointer}/{operator.index(name):d}"
    raise WrongTypeError(f"a place in a document is a str or an int, but this is a {type(name).__name__}")


class _Json(bytearray):
    """JSON that grows. A small value may contain one part many times, so this needs limits."""

    values = 0


def encode_json(
    value: object, marks: Marks | None = None, digits: Digits | None = None, is_element: bool = False
) -> bytes:
    """Returns the JSON for a document. Refuses text() and its like, unless it can add them to `marks`."""
    plain = None if digits else plain_json(value)
    if plain:
        return plain
    if plain is False:
        raise TooLargeError(TOO_LARGE)
    parts = _Json()
    _add_json(value, "", 0, parts, marks, digits, is_element)
    return bytes(parts)


def _add_json(
    value: object,
    pointer: str,
    depth: int,
    parts: _Json,
    marks: Marks | None,
    digits: Digits | None,
    is_element: bool,
) -> None:
    if plain := (digits and digits.of(value)) or plain_scalar(value):
        return parts.extend(plain)
    if isinstance(value, HasDigits):
        digits = value._digits
        if marks is not None:
            marks.extend(value._marks(pointer, is_element))
    elif not isinstance(value, Marked):
        value = converted(value)
    if isinstance(value, Marked) and marks is not None:
        marks.append((pointer, value.kind))
        first = len(marks)
        _add_json(value.value, pointer, depth, parts, marks, digits, is_element)
        marks[first:] = [each for each in marks[first:] if len(each) == 2]  # A whole view loses its kinds.
        return
    if not isinstance(value, (Mapping, list, tuple)):
        parts.extend(_json_scalar(value, pointer))
        return
    if depth == DEPTH_MAX:
        raise TooLargeError(f"the document has more than {DEPTH_MAX} levels, or contains itself")
    is_object = isinstance(value, Mapping)
    members: Any = value.items() if isinstance(value, Mapping) else enumerate(value)
    parts.extend(b"{" if is_object else b"[")
    parts.values += len(value)
    has_room = parts.values <= VALUES_MAX
    for count, (name, member) in enumerate(members):
        if not has_room or len(parts) > JSON_BYTES_MAX:
            raise TooLargeError(TOO_LARGE)
        if is_object and not isinstance(name, str):
            raise WrongTypeError(f"the dict at {pointer!r} has the key {name!r}, but JSON has only strings")
        parts.extend((b"," if count else b"") + (_string(name) + b":" if is_object else b""))
        _add_json(member, below(pointer, name), depth + 1, parts, marks, digits, not is_object)
    parts.extend(b"}" if is_object else b"]")


def _json_scalar(value: object, pointer: str) -> bytes:
    if plain := plain_scalar(value):
        return plain
    if isinstance(value, enum.Enum):
        return _json_scalar(converted(value.value), pointer)
    if isinstance(value, str):
        return _string(value)
    if isinstance(value, int):
        return _integer(value)
    if isinstance(value, (float, Decimal)):
        if not Decimal(value).is_finite():
            raise InvalidArgumentError(f"the value at {pointer!r} is {value}, which JSON lacks: use None")
        return str(value).encode() if isinstance(value, Decimal) else encode_value(value)
    if isinstance(value, Marked):
        raise WrongTypeError(f"{value.kind}() at {pointer!r} only works in a value for a document")
    raise WrongTypeError(
        f"the value at {pointer!r} has the type {type(value).__name__}, which JSON lacks: "
        "convert it, or call syncline.register_type()"
    )


def encode_step(step: Step) -> bytes:
    return b'{"id":%s}' % _string(step.id) if isinstance(step, ItemId) else encode_value(step)


def encode_place(key: str, steps: tuple[Step, ...] = ()) -> bytes:
    if not steps:
        return b"[%s]" % encode_value(key)
    return b"[%s]" % b",".join([encode_value(key), *map(encode_step, steps)])


def document_place(key: str | bytes) -> bytes:
    return encode_place(
        key if isinstance(key, str) else RawText(text_bytes(key).decode(errors="surrogateescape"))
    )


def file_name(path: str | os.PathLike[str]) -> str:
    name = os.fsdecode(path)
    if not name or "\0" in name:
        raise InvalidArgumentError(f"{name!r} can't be the name of a file")
    return name


def encode_options(options: Mapping[str, object], durations: tuple[str, ...] = ()) -> bytes:
    """Leaves out each None. The options in `durations` are seconds, and get the ending _ms."""
    given: dict[str, object] = {}
    for name, value in options.items():
        if name in durations and isinstance(value, (int, float)):
            given[name + "_ms"] = milliseconds(value)
        elif value is not None:
            given[name] = file_name(value) if isinstance(value, os.PathLike) else value
    return encode_json(given)


def milliseconds(seconds: float | None) -> int:
    """Returns the longest timeout of the library, which is 49 days, for None."""
    longest = 2**32 - 1
    if seconds is None or seconds * 1000 >= longest:
        return longest
    if math.isnan(seconds):
        raise InvalidArgumentError("a duration is NaN: pass seconds, or None")
    return math.ceil(max(seconds, 0) * 1000)


def _real(digits: str) -> float | Decimal:
    real = float(digits)
    return real if math.isfinite(real) else Decimal(digits)


def _long_integer(digits: str) -> int:
    return int(Decimal(digits))


_DECODER = json.JSONDecoder(parse_float=_real)
_LONG_DECODER = json.JSONDecoder(parse_float=_real, parse_int=_long_integer)


def decode_json(data: bytes) -> Any:
    try:
        text = data.decode()
        if text[:1] in ("{", "["):  # decode() would search for spaces at both ends, which takes longer.
            found, end = _DECODER.raw_decode(text)
            if end == len(text):
                return found
        return _DECODER.decode(text)
    except ValueError:  # int() takes only 4,300 digits.
        return _LONG_DECODER.decode(data.decode())


def _raw_text(coded: str) -> str:
    return RawText(base64.b64decode(coded).decode(errors="surrogateescape"))


def value_of(parsed: Any) -> Any:
    """Returns the value that parsed JSON stands for. docs/guide.md has the forms with $."""
    if not isinstance(parsed, dict):
        return parsed
    if "$real" in parsed:
        return float(parsed["$real"])
    return _raw_text(parsed["$text"]) if "$text" in parsed else base64.b64decode(parsed["$base64"])


def _name_of(member: str) -> str:
    return _raw_text(member[8:]) if member.startswith("$base64:") else member.removeprefix("$")


def object_of(kind: str, parsed: Any) -> Any:
    """Returns what an object of this type reads as, from its JSON in sl_objects()."""
    if kind == "document" or kind.startswith("type_"):
        return parsed
    if isinstance(parsed, list):
        return [_child_of(each) for each in parsed]
    if kind.endswith("_map"):
        return {_name_of(name): _child_of(each) for name, each in parsed.items()}
    return value_of(parsed)


def objects_of(by_type: dict[str, Any]) -> Any:
    """Returns the only object at a place, or a dict with an object for each type."""
    objects = {kind: object_of(kind, parsed) for kind, parsed in by_type.items()}
    return objects.popitem()[1] if len(objects) == 1 else objects


def _child_of(parsed: Any) -> Any:
    return (
        objects_of(parsed["$types"]) if isinstance(parsed, dict) and "$types" in parsed else value_of(parsed)
    )

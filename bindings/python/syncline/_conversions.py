"""Converts the types that JSON lacks: dates, UUIDs, records, numpy's types, and registered ones."""

import dataclasses
import datetime
import enum
import functools
import json
import sys
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal
from typing import Any, TypeVar

from ._errors import WrongTypeError

T = TypeVar("T")
CONVERSIONS_MAX = 16  # For one value, whose conversion may need another.
_NATIVE = (type(None), int, float, str, dict, list, tuple)


class Opaque:
    """A dataclass of this package that doesn't stand for an object with its fields."""


def register_type(kind: type[T], convert: Callable[[T], object]) -> None:
    """Lets this process write a class and its subclasses. `convert` returns the value to store instead.

    Reads return the stored value. A registration replaces an earlier or built-in one for the class.
    """
    if not isinstance(kind, type) or not callable(convert):
        raise WrongTypeError("register_type() takes a class and a function")
    if kind is bool or kind in _NATIVE:
        raise WrongTypeError(f"{kind.__name__} is stored as it is: register a class of your own")
    _convert.register(kind, convert)


def converted(value: object) -> Any:
    """Returns what stands for the value, or the value itself if its type has no conversion."""
    for _ in range(CONVERSIONS_MAX):
        result = value if type(value) in _NATIVE else _convert(value)
        if type(result) is type(value):
            return result
        value = result
    raise WrongTypeError(f"the conversions of {type(value).__name__} form a cycle: return a type of JSON")


def _built_in(value: Any) -> object:
    """Imports nothing. If a program has a value of a module, it has imported the module."""
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat() if value == value else None  # The NaT of pandas differs from itself.
    if (uuid := sys.modules.get("uuid")) and isinstance(value, uuid.UUID):
        return str(value)
    if (numpy := sys.modules.get("numpy")) and isinstance(value, (numpy.generic, numpy.ndarray)):
        return _from_numpy(value)
    if isinstance(value, (*_NATIVE, Mapping, enum.Enum, type, Opaque)):
        return value
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    for module in ("pydantic.main", "pydantic.v1.main"):
        if isinstance(value, getattr(sys.modules.get(module), "BaseModel", ())):
            return _from_pydantic(value)
    return value


def _from_pydantic(model: Any) -> object:
    """Returns the JSON from which the model's class can build it again."""
    try:
        if hasattr(model, "model_dump"):
            stored = model.model_dump(mode="json", by_alias=True, round_trip=True)
            fields = model.model_dump(round_trip=True, warnings=False)
        else:
            stored, fields = json.loads(model.json(by_alias=True)), model.dict()
    except (TypeError, ValueError) as error:
        raise WrongTypeError(
            f"pydantic can't turn a {type(model).__name__} into JSON ({error}): "
            "give it a serializer, or call syncline.register_type()"
        ) from error
    # A serializer may reveal a secret, so it counts only if the JSON has its mask.
    secrets = [each for each in _scalars(fields) if hasattr(each, "get_secret_value")]
    masks = {mask for each in secrets if str(each) for mask in (str(each), "*" * 10)}
    if masks and not masks.isdisjoint(_scalars(stored)):
        raise WrongTypeError(
            f"a {type(model).__name__} has a secret, of which pydantic would store only a mask: "
            "exclude that field, or give it a serializer that calls get_secret_value()"
        )
    return stored


def _scalars(value: Any) -> Iterator[Any]:
    """Yields the keys and values at all depths."""
    if isinstance(value, Mapping):
        value = [*value, *value.values()]
    elif dataclasses.is_dataclass(value) and not isinstance(value, type):
        value = [getattr(value, field.name) for field in dataclasses.fields(value)]
    if isinstance(value, (list, tuple, set, frozenset, deque)):
        for each in value:
            yield from _scalars(each)
    else:
        yield value


def _from_numpy(value: Any) -> object:
    kind = value.dtype.kind
    if kind == "m":  # A duration would lose its unit.
        return value
    if value.ndim:
        return list(value) if kind == "M" else value.tolist()
    if kind == "M":
        return str(value) if value == value else None
    return Decimal(str(value)) if kind == "f" and value.itemsize > 8 else value.item()


_convert = functools.singledispatch(_built_in)
for _kind in _NATIVE:  # So a registration of `object` catches only what can't be stored otherwise.
    _convert.register(_kind, _built_in)

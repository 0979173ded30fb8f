"""The int and str that [] returns for a counter, and for a text that is in no view.

Python runs `shop[key] += 1` as a read, an operator and an assignment. The operator's result remembers what
was read, so that the assignment adds the difference. Any other number is assigned.
"""

import operator
from collections.abc import Callable
from typing import Any, NamedTuple

from ._conversions import register_type
from ._native import Handle
from ._types import Bound


class Source(NamedTuple):
    """Where a value was read, and how to write the difference between a base and a new value there."""

    target: Handle
    key: bytes
    pointer: str
    save: Callable[[Any, Any], None]


class Remembering:
    _plain: Any  # Returns the ordinary int or str.
    _source: Source | None = None
    _base: Any = None  # What was read, if an operator has changed it and no assignment has saved that.

    def __reduce_ex__(self, protocol: Any) -> Any:
        plain = self._plain()
        return type(plain), (plain,)

    def _take_base(self, place: tuple[Any, ...] | None) -> Any:
        """Returns once what an operator has changed into this value, if that was read at the place.

        `place` begins like a Source.
        """
        source = self._source
        if not source or not place or source.target is not place[0] or source[1:3] != place[1:3]:
            return None
        base, self._base = self._base, None
        return base


class ReadInt(Remembering, int):
    _plain = int.__index__


class ReadStr(Remembering, str):
    _plain = str.__str__


def _in_place(name: str) -> Callable[..., Any]:
    def operate(self: Remembering, other: Any) -> Any:
        plain = self._plain()
        result = getattr(operator, name)(plain, other)
        if type(result) is not type(plain) or not self._source:
            return result
        changed = remembering(result, self._source)
        changed._base = plain if self._base is None else self._base
        return changed

    return operate


for _name in "iadd isub imul ifloordiv imod ipow ilshift irshift iand ior ixor".split():
    setattr(ReadInt, f"__{_name}__", _in_place(_name))
for _name in "iadd imul imod".split():
    setattr(ReadStr, f"__{_name}__", _in_place(_name))
register_type(ReadInt, ReadInt._plain)
register_type(ReadStr, ReadStr._plain)


def remembering(value: int | str, source: Source) -> Any:
    made = ReadInt(value) if isinstance(value, int) else ReadStr(value)
    made._source = source
    return made


def save_difference(value: Remembering, scope: Bound, key: bytes, pointer: str) -> bool:
    """Returns False, and writes nothing, unless an in-place operator made the value from this place's."""
    if (base := value._take_base((scope._target, key, pointer))) is None or not value._source:
        return False
    if value != base:
        value._source.save(base, value._plain())
    return True

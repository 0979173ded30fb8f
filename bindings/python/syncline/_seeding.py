"""The dicts and lists from [] in a seed. Each edit puts the whole copy.

A seed's id is a hash of its writes, so these writes must never change. A seed runs alone on an empty
keyspace, where no thread or peer can come between a read and an edit.
"""

import copy
import functools
from collections.abc import Callable
from typing import Any

from ._values import decode_json, encode_json

Put = Callable[[Any, bytes], bytes]  # Takes a value and its base, and returns the value's JSON.


class _Origin:
    """The place from which dicts and lists were read. Saves their edits, like put() with a base."""

    def __init__(self, put: Put, found: bytes) -> None:
        self._put = put
        self._base: bytes | None = None
        self.root = self.adopt(decode_json(found))

    def adopt(self, value: Any) -> Any:
        """Returns the value with each dict and list in it replaced by one that saves its edits."""
        top = [value]
        unseen: list[Any] = [top]
        while unseen:
            self.adopt_members(unseen.pop(), unseen)
        return top[0]

    def adopt_members(self, container: Any, adopted: list[Any]) -> None:
        plain: Any = dict if isinstance(container, dict) else list
        for name, member in list(container.items() if plain is dict else enumerate(container)):
            if isinstance(member, (dict, list)) and getattr(member, "_origin", None) is not self:
                made: Any = SeedDict(member) if isinstance(member, dict) else SeedList(member)
                made._origin = self
                plain.__setitem__(container, name, made)
                adopted.append(made)

    def edit(self, container: Any, change: Callable[[], Any]) -> Any:
        # JSON that went through Python has other digits than the stored one. So the base takes that way, too.
        base = self._base or encode_json(self.root, [])
        before = copy.copy(container)
        try:
            result = change()
            self._base = self._put(self.root, base)
        except BaseException:
            plain: Any = type(before)
            plain.clear(container)
            (plain.update if plain is dict else plain.extend)(container, before)
            raise
        unseen = [container]
        while unseen:
            self.adopt_members(unseen.pop(), unseen)
        return result


class SeedDict(dict[str, Any]):
    """A dict from a document. It shows the moment of its reading, and saves each edit."""

    _origin: _Origin

    def __reduce_ex__(self, protocol: Any) -> Any:
        return dict, (dict(self),)

    def setdefault(self, name: str, default: Any = None) -> Any:
        if name not in self:
            self[name] = default
        return self[name]


class SeedList(list[Any]):
    """A list from a document. It shows the moment of its reading, and saves each edit."""

    _origin: _Origin

    def __reduce_ex__(self, protocol: Any) -> Any:
        return list, (list(self),)


def _saving(method: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(method)
    def edit(self: Any, /, *arguments: Any, **named: Any) -> Any:
        if not hasattr(self, "_origin"):  # Code such as dataclasses.asdict() builds one by its type.
            return method(self, *arguments, **named)
        return self._origin.edit(self, lambda: method(self, *arguments, **named))

    return edit


for _name in "__setitem__ __delitem__ __ior__ clear pop popitem update".split():
    setattr(SeedDict, _name, _saving(getattr(dict, _name)))
for (
    _name
) in "__setitem__ __delitem__ __iadd__ __imul__ append clear extend insert pop remove reverse sort".split():
    setattr(SeedList, _name, _saving(getattr(list, _name)))


def read_in_seed(put: Put, found: bytes) -> Any:
    """Returns the JSON that was read at a place, as dicts and lists that save their edits."""
    return _Origin(put, found).root if found[0] in b"[{" else decode_json(found)

"""Dicts and lists that notice their edits, and those that refuse them because they can't save them."""

from collections.abc import Callable, Iterable
from typing import Any

from ._errors import WrongTypeError


class DictEdits(dict[str, Any]):
    """Expresses each edit of a dict as members to assign and members to remove."""

    def _change(self, assigned: dict[str, Any], removed: Iterable[str] = ()) -> None:
        raise NotImplementedError

    def __reduce_ex__(self, protocol: Any) -> Any:
        return dict, (dict(self),)

    def __setitem__(self, name: str, value: Any) -> None:
        self._change({name: value})

    def __delitem__(self, name: str) -> None:
        self.pop(name)

    def __ior__(self, other: Any) -> Any:  # type: ignore[misc]
        self.update(other)
        return self

    def update(self, /, *other: Any, **named: Any) -> None:
        self._change(dict(*other, **named))

    def setdefault(self, name: str, default: Any = None) -> Any:
        if name not in self:
            self[name] = default
        return self[name]

    def pop(self, name: str, *default: Any) -> Any:
        if name not in self:
            return dict.pop(self, name, *default)
        value = self[name]
        self._change({}, [name])
        return value

    def popitem(self) -> tuple[str, Any]:
        for name in reversed(self):
            return name, self.pop(name)
        return super().popitem()

    def clear(self) -> None:
        self._change({}, list(self))


class _ReadOnly:
    _plain: Any
    _kind = ""  # Empty if code such as dataclasses.asdict() has built it. Then it takes edits.

    def __reduce_ex__(self, protocol: Any) -> Any:
        return self._plain, (self._plain(self),)


class ReadOnlyDict(_ReadOnly, dict[str, Any]):
    _plain = dict


class ReadOnlyList(_ReadOnly, list[Any]):
    _plain = list


def _refusing(name: str) -> Callable[..., Any]:
    def edit(self: Any, /, *arguments: Any, **named: Any) -> Any:
        is_unordered = self._kind in ("or_set", "rw_set", "g_set", "mv_register")
        loses_nothing = name in ("sort", "reverse") and is_unordered
        if self._kind and not loses_nothing:
            raise WrongTypeError(
                f"this {self._plain.__name__} was read from the type {self._kind}, and can't save edits: "
                "write through map(), set() or list() of the keyspace, or take a plain copy with its get()"
            )
        return getattr(self._plain, name)(self, *arguments, **named)

    return edit


for _name in "__setitem__ __delitem__ __ior__ clear pop popitem setdefault update".split():
    setattr(ReadOnlyDict, _name, _refusing(_name))
for _name in "__setitem__ __delitem__ __iadd__ __imul__".split():
    setattr(ReadOnlyList, _name, _refusing(_name))
for _name in "append clear extend insert pop remove reverse sort".split():
    setattr(ReadOnlyList, _name, _refusing(_name))


def read_only(value: Any, kind: str) -> Any:
    """Returns the value with dicts and lists that refuse edits. `kind` names the type that it is from."""
    top = [value]
    unseen: list[Any] = [top]
    while unseen:
        parent = unseen.pop()
        plain: Any = dict if isinstance(parent, dict) else list
        for name, member in parent.items() if plain is dict else enumerate(parent):
            if isinstance(member, (dict, list)):
                made: Any = ReadOnlyDict(member) if isinstance(member, dict) else ReadOnlyList(member)
                made._kind = kind
                plain.__setitem__(parent, name, made)
                unseen.append(made)
    return top[0]

"""The view of an array in a document."""

import operator
import weakref
from collections.abc import Iterable
from typing import Any

from ._editing import Editor, Stored
from ._errors import SynclineError
from ._list_watch import ListWatch
from ._splice import Splice
from ._values import below
from ._views import Adoption, View, base_of, detach, note_operator, replacement, saving


class LiveList(View, list[Any]):
    """An array in a document."""

    _plain = list
    _steps: list[str] | None  # Name the elements. None if the array is stored as one value.
    _addresses: list[int]  # The id() of each element. They reveal edits that went around the methods.
    # The elements with those ids. Views are weak references, because a block counts their owners.
    _former: list[Any]
    _watched: tuple[ListWatch, bytes] | None = None
    _overwritten: tuple[str, Any] | None = None  # The step and former value of the scalar assigned last.

    def __del__(self) -> None:
        if not self._watched:
            return
        watch, key = self._watched
        watch.remove(key, self)
        if self._is_changed() and (not self._source._is_update or self._is_in_open_block()):
            self._save_changes()

    @saving
    def __setitem__(self, at: Any, value: Any) -> None:
        if not isinstance(at, slice):
            return self._assign(self._position(at), value)
        span, values = range(len(self))[at], list(value)
        if span.step != 1:
            whole = list(self)
            whole[at] = values
            self._splice(0, len(self), whole, {each: each for each in range(len(self)) if each not in span})
        elif at == slice(None) and not self._shares_elements(values):
            content = self._source.encode(values)
            self._show(self._edit(lambda editor: editor.set(self._pointer, content)), values)
        else:
            self._splice(span.start, span.start + len(span), values)

    @saving
    def __delitem__(self, at: Any) -> None:
        if not isinstance(at, slice):
            self.pop(at)
        elif (span := range(len(self))[at]).step == 1:
            self._splice(span.start, span.start + len(span), [])
        else:
            self._select([each for each in range(len(self)) if each not in span])

    @saving
    def __iadd__(self, values: Iterable[Any]) -> Any:
        self.extend(values)
        note_operator(self)
        return self

    @saving
    def __imul__(self, times: Any) -> Any:
        self.extend(list(self) * (times - 1)) if operator.index(times) > 0 else self.clear()
        note_operator(self)
        return self

    @saving
    def append(self, value: Any) -> None:
        self._splice(len(self), len(self), [value])

    @saving
    def extend(self, values: Iterable[Any]) -> None:
        values = list(values)
        self._splice(len(self), len(self), values)

    @saving
    def insert(self, at: Any, value: Any) -> None:
        start = slice(operator.index(at), None).indices(len(self))[0]
        self._splice(start, start, [value], is_first=at == 0)

    @saving
    def pop(self, at: Any = -1) -> Any:
        at = self._position(at)
        value = self[at]
        self._splice(at, at + 1, [])
        return value

    @saving
    def remove(self, value: Any) -> None:
        self.pop(self.index(value))

    @saving
    def clear(self) -> None:
        self._splice(0, len(self), [])

    @saving
    def reverse(self) -> None:
        self._select(list(reversed(range(len(self)))))

    @saving
    def sort(self, *, key: Any = None, reverse: bool = False) -> None:
        keys = list(self if key is None else map(key, self))
        self._select(sorted(range(len(self)), key=keys.__getitem__, reverse=reverse))

    def _position(self, at: Any) -> int:
        position: int = operator.index(at)
        if not -len(self) <= position < len(self):
            raise IndexError(f"the list has {len(self)} elements, and so no position {position}")
        return position % len(self)

    def _assign(self, at: int, value: Any) -> None:
        if (first := self._first_of_swap(at, value)) is not None:
            return self._finish_swap(first, at, value)
        old = self[at]
        self._splice(at, at + 1, [value])
        self._overwritten = (self._steps[at], old) if self._steps and type(old) in (str, int, float) else None

    def _first_of_swap(self, at: int, value: Any) -> int | None:
        """Returns `i` if this ends `view[i], view[at] = view[at], view[i]` for distinct scalars."""
        step, old = self._overwritten or ("", None)
        if not step or value is not old or not self._steps or step not in self._steps:
            return None
        first = self._steps.index(step)
        if first == at or self[first] is not self[at] or list(map(id, self)) != self._addresses:
            return None
        others = list(self)
        others[first] = value
        has_cells = any(each is None or type(each) is bool for each in others)
        has_cells = has_cells or others.count(0) + others.count("") > 1
        return None if has_cells or others.count(value) + others.count(self[at]) > 2 else first

    def _finish_swap(self, first: int, second: int, value: Any) -> None:
        """Gives the first element its value back, and moves both. A peer's edit then follows its element."""
        assert self._steps
        array, steps, moved = self._pointer, (self._steps[first], self._steps[second]), self[second]
        content = self._source.encode(value)

        def write(editor: Editor) -> None:
            for step in steps:
                editor.require(f"{array}/{step}")
            editor.set(f"{array}/{steps[0]}", content, base_of(moved))
            editor.exchange(array, *steps)

        self._edit(write)
        self._show_range(slice(first, first + 1), [moved], [steps[1]])
        self._show_range(slice(second, second + 1), [value], [steps[0]])
        self._overwritten = None

    def _select(self, positions: list[int]) -> None:
        self._splice(0, len(self), [self[at] for at in positions], dict(enumerate(positions)))

    def _step_of(self, value: Any) -> str | None:
        """Returns the step of a view that is or was an element of this array, from any reading."""
        if not isinstance(value, View):
            return None
        origin, pointer, _ = value._departure or (value._origin, value._pointer, b"")
        array, _, step = pointer.rpartition("/")
        is_here = origin and array == self._pointer and origin.has_document(self._source, self._source.key)
        return step if is_here and step.startswith("@") else None

    def _shares_elements(self, values: Any) -> bool:
        return isinstance(values, (list, tuple)) and any(map(self._step_of, values))

    def _succeeded_by(self, values: Iterable[Any]) -> "LiveList":
        """Returns a new view of this array with these elements. This view keeps its content."""
        successor = LiveList(self)
        vars(successor).update(vars(self))
        successor._watch()
        successor[:] = values
        self._origin = None
        if block := successor._source.block():
            block.forget(successor._source.key)
        return successor

    def _splice(
        self,
        start: int,
        stop: int,
        values: list[Any],
        kept: dict[int, int] | None = None,
        is_first: bool = False,
    ) -> None:
        """Replaces a range. `kept` maps indexes of `values` to the positions of elements that only move."""
        if (
            len(self) != len(self._addresses)
            or list(map(id, self[start:stop])) != self._addresses[start:stop]
        ):
            self._save_changes()
        if start == stop and not values:
            return
        if self._steps is None:
            self._splice_by_position(start, stop, values)
        else:
            Splice(self, range(start, stop), values, kept or {}).save(is_first)

    def _splice_by_position(self, start: int, stop: int, values: list[Any]) -> None:
        origin, array = self._source, self._pointer
        if start == len(self):
            contents = list(map(origin.encode, values))
            results = self._edit(lambda editor: [editor.insert(array, None, each) for each in contents])
        elif stop - start == len(values) == 1:
            old, pointer = self[start], below(array, start)
            if values[0] is old and isinstance(old, View):
                return
            content = replacement(origin, values[0], old)

            def set_one(editor: Editor) -> list[Stored]:
                editor.require(pointer)
                if isinstance(old, View) or editor.size(array) != len(self):
                    self._require_same(editor, pointer, old)
                return [editor.set(pointer, content)]

            results = self._edit(set_one)
            detach(old)
        else:
            whole = [*self[:start], *values, *self[stop:]]
            content = origin.encode(whole)

            def set_all(editor: Editor) -> Stored:
                self._require_same(editor, array, self)
                return editor.set(array, content)

            return self._show(self._edit(set_all), whole)
        shown = [Adoption(origin, each).result(given) for each, given in zip(results, values, strict=True)]
        self._show_range(slice(start, stop), shown, [])

    def _show_range(self, span: slice, values: list[Any], steps: list[str]) -> None:
        list.__setitem__(self, span, values)
        self._addresses[span] = map(id, values)
        self._former[span] = _weakened(values)
        if self._steps is not None:
            self._steps[span] = steps

    def _show_all(self, elements: list[Any], steps: list[str] | None) -> None:
        list.__setitem__(self, slice(None), elements)
        self._steps, self._addresses, self._former = steps, list(map(id, elements)), _weakened(elements)
        self._watch()

    # ---- changes that went around the methods ----

    def _watch(self) -> None:
        if self._watched:
            self._watched[0].remove(self._watched[1], self)
        watch, key = self._watched = self._source.lists(), self._source.key
        watch.add(key, self)

    def _is_changed(self) -> bool:
        return self._origin is not None and list(map(id, self)) != self._addresses

    def _is_in_open_block(self) -> bool:
        try:
            self._source._target.check()
        except SynclineError:
            return False
        return True

    def _save_if_changed(self) -> None:
        if self._is_changed():
            self._save_changes()

    def _save_changes(self) -> None:
        """Goes back to the former elements, and repeats the change as an edit. So a peer's edits stay."""
        with self._source.lock:
            if not self._is_changed():  # Another thread was in the middle of an edit.
                return
            values = list(self)
            former = [each() if type(each) is weakref.ref else each for each in self._former]
            list.__setitem__(self, slice(None), former)
            self._addresses = list(map(id, former))
            places: dict[int, list[int]] = {}
            for at in reversed(range(len(former))):
                if (
                    former[at] is not None or self._former[at] is None
                ):  # Otherwise it was a view that is gone.
                    places.setdefault(id(former[at]), []).append(at)
            kept = {
                index: places[id(each)].pop() for index, each in enumerate(values) if places.get(id(each))
            }
            self._splice(0, len(former), values, kept)


def _weakened(elements: list[Any]) -> list[Any]:
    return [weakref.ref(each) if isinstance(each, View) else each for each in elements]

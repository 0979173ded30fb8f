"""Turns an edit of a list into insertions, assignments, moves and removals of elements."""

from typing import TYPE_CHECKING, Any

from ._editing import Editor, Element, Stored, last_step
from ._values import encode_json
from ._views import Adoption, Departure, View, base_of, detach, replacement

if TYPE_CHECKING:
    from ._live_list import LiveList


class Splice:
    """Replaces a range of a list. Decides which of the new values continue which elements."""

    def __init__(self, view: "LiveList", span: range, values: list[Any], kept: dict[int, int]) -> None:
        assert view._steps is not None
        self._view, self._steps, self._origin = view, view._steps, view._source
        self._span = span
        self._values = list(values)
        self._elements = {index: Element(self._steps[at]) for index, at in kept.items()}
        self._used = {each.step for each in self._elements.values()}
        self._free = {self._steps[at]: at for at in span if self._steps[at] not in self._used}
        self._rewritten: list[int] = []
        self._taken: list[int] = []  # These elements move into the range, and leave a copy behind.
        for match in (self._match_views, self._match_ids, self._match_rest):
            match([index for index in range(len(values)) if index not in self._elements])

    def _match_views(self, indexes: list[int]) -> None:
        view, origin, block = self._view, self._origin, self._origin.block()
        for index in indexes:
            value = self._values[index]
            if not (step := view._step_of(value)) or step in self._used:
                continue
            self._used.add(step)
            if block and step in block.removals(origin.key).get(view._pointer, ()):
                content = origin.encode(value)
                base = value._departure.json if value._departure else content.json
                self._elements[index] = Element(step, content, base, is_from_outside=True)
                self._free.pop(step, None)
            elif step in self._free and _is_alike(value, view[self._free[step]]):
                self._elements[index], self._values[index] = Element(step), view[self._free.pop(step)]
            elif step in self._free:
                self._rewrite(index, self._free[step])
            elif self._span and step in self._steps and _is_alike(value, view[at := self._steps.index(step)]):
                self._taken.append(at)
                self._elements[index], self._values[index] = Element(step, is_from_outside=True), view[at]

    def _match_ids(self, indexes: list[int]) -> None:
        id_of = self._view._id_of
        by_id = {id_of(self._view[at]): at for at in self._free.values()} if indexes else {}
        for index in indexes if by_id else ():
            if (name := id_of(self._values[index])) and name in by_id:
                self._rewrite(index, by_id.pop(name))

    def _match_rest(self, indexes: list[int]) -> None:
        """If the length stays, a value continues the element in its place, unless their ids differ."""
        view = self._view
        for index in indexes:
            value, at = self._values[index], self._span.start + index
            is_in_place = len(self._span) == len(self._values) and self._steps[at] in self._free
            if is_in_place and not _tell_apart(view._id_of(value), view._id_of(view[at])):
                self._rewrite(index, at)
            else:
                self._elements[index] = Element(None, self._origin.encode(value, is_element=True))

    def _rewrite(self, index: int, at: int) -> None:
        old = self._view[at]
        content = replacement(self._origin, self._values[index], old)
        self._elements[index] = Element(self._steps[at], content, base_of(old))
        self._rewritten.append(self._free.pop(self._steps[at]))

    def save(self, is_first: bool) -> None:
        view, origin, steps, array = self._view, self._origin, self._steps, self._view._pointer
        elements = [self._elements[index] for index in range(len(self._values))]

        def write(editor: Editor) -> dict[int, Stored]:
            for at in self._rewritten + self._taken:
                editor.require(f"{array}/{steps[at]}")
            # An assignment with a base keeps a peer's value as a conflict.
            for at in [*(at for at in self._rewritten if not base_of(view[at])), *self._free.values()]:
                if not origin._is_update and editor.position(array, steps[at]) is not None:
                    view._require_unreplaced(editor, f"{array}/{steps[at]}", view[at])
            copies = {
                at: editor.insert(array, editor.position(array, steps[at]), origin.encode(view[at]))
                for at in self._taken
            }
            behind = range(self._span.stop, len(steps))
            followers = (last_step(copies[at].pointer) if at in copies else steps[at] for at in behind)
            editor.arrange(array, elements, editor.steps(array) if is_first else followers)
            for step, at in self._free.items():
                editor.remove(array, step, may_return=isinstance(view[at], View))
            return copies

        self._show(elements, view._edit(write))

    def _show(self, elements: list[Element], copies: dict[int, Stored]) -> None:
        view, origin = self._view, self._origin
        for at, stored in copies.items():
            copy = Adoption(origin, stored).result(view[at])
            view._show_range(slice(at, at + 1), [copy], [last_step(stored.pointer)])
        for at in [*self._rewritten, *self._free.values()]:
            detach(old := view[at])
            if origin._is_update and isinstance(old, View) and self._steps[at] in self._free:
                old._departure = Departure(origin, old._pointer, origin.encode(old).json)
        shown = [
            Adoption(origin, each.stored).result(value) if each.stored else value
            for each, value in zip(elements, self._values, strict=True)
        ]
        steps = [last_step(each.stored.pointer) if each.stored else each.step or "" for each in elements]
        view._show_range(slice(self._span.start, self._span.stop), shown, steps)


def _tell_apart(one: tuple[str, Any] | None, other: tuple[str, Any] | None) -> bool:
    return bool(one and other and one[0] == other[0] and one[1] != other[1])


def _is_alike(one: Any, other: Any) -> bool:
    return one is other or encode_json(one, []) == encode_json(other)

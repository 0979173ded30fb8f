"""Reads and writes the places of views. In their pointers, identities stand for positions."""

import bisect
import itertools
import re
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, TypeVar

from . import _native
from ._block import Block
from ._errors import InvalidArgumentError
from ._list_watch import OUTSIDE_OF_BLOCKS, ListWatch
from ._native import Handle
from ._types import Bound
from ._values import Digits, Marks, decode_json, document_place, encode_json, text_bytes

T = TypeVar("T")
_NUMBER_STEP = re.compile(r"/\d+(?=/|$)")


class Encoded(NamedTuple):
    json: bytes
    marks: Marks
    is_counter: bool = False  # The place is a counter afterwards.
    operand: bytes = b""  # The value from which an operator such as += has computed this one.


class Stored(NamedTuple):
    """What a place holds. `arrays` has the steps of each array's elements; see sl_doc_get_pinned()."""

    value: Any
    pointer: str
    arrays: dict[str, list[str]]
    kind: str = ""  # "text" or "counter" if the place is one.
    counters: Sequence[str] = ()  # The pointers of such parts.
    texts: Sequence[str] = ()
    whole: Sequence[str] = ()


@dataclass
class Element:
    """An element that a part of an array shall have."""

    step: str | None = None  # None for a new element.
    content: Encoded | None = None  # None if the content stays.
    base: bytes = b""  # What the program knew as the content.
    is_from_outside: bool = False  # It stands in another part of the array, or was removed.
    stored: Stored | None = None  # The result, if it had `content`.


class Origin(Bound):
    """The place from which views were read."""

    __slots__ = ("key", "place", "asked", "id_member", "digits", "kinds", "lock")

    def __init__(self, scope: Bound, key: str, pointer: str, id_member: str) -> None:
        self._target = scope._target
        self._is_update = scope._is_update
        self.key = text_bytes(key)
        self.place = document_place(key)
        self.asked = pointer
        self.id_member = id_member
        self.digits = Digits()
        self.kinds: dict[str, str] = {}  # "text" or "whole", by pointer.
        self.lock = threading.RLock()

    def block(self) -> Block | None:
        return Block.of(self._target) if self._is_update else None

    def lists(self) -> ListWatch:
        return Block.of(self._target).lists if self._is_update else OUTSIDE_OF_BLOCKS

    def has_document(self, scope: Bound, key: str | bytes) -> bool:
        return self._target is scope._target and self.key == text_bytes(key)

    def encode(self, value: object, is_element: bool = False) -> Encoded:
        marks: Marks = []
        return Encoded(encode_json(value, marks, self.digits, is_element), marks, marks == [("", "counter")])

    def decode(self, json: bytes, identities: bytes) -> Stored:
        return Stored(self.digits.decode(json), **decode_json(identities))

    def read(self) -> Stored | None:
        if not self._is_update:
            found = _native.sl_doc_get_pinned(self._target, self.key, self.asked)
        elif self._may_pass_removals():  # An ordinary step completes them first.
            found = _native.sl_doc_peek_pinned(self._target, self.key, self.asked)
        else:
            found = self._in_block(lambda update: _native.sl_doc_peek_pinned(update, self.key, self.asked))
        return self.decode(*found) if found[0] else None

    def _may_pass_removals(self) -> bool:
        """Returns whether the asked pointer may lead through an array with removed elements."""
        if "/@" not in self.asked and not _NUMBER_STEP.search(self.asked):
            return False
        arrays = Block.of(self._target).removals(self.key)
        return any(array.count("/") < self.asked.count("/") for array in arrays)

    def edit(self, write: Callable[["Editor"], T]) -> T:
        """Runs `write` in the open update, or else in a change of its own."""
        if block := self.block():
            if (reading := block.reading(self.key)) and reading.origin is not self:
                block.forget(self.key)
            return self._in_block(lambda update: write(Editor(update, self, block)))
        results: list[T] = []
        self._atomically(lambda update: results.append(write(Editor(update, self, None))))
        return results[-1]

    def _in_block(self, steps: Callable[[Handle], T]) -> T:
        block = Block.of(self._target)
        block.is_in_view = True
        try:
            return steps(self._target)
        finally:
            block.is_in_view = False


def run_step(
    step: Callable[..., T], update: Handle, arguments: Sequence[Any], id_member: str, marks: Marks | None
) -> T:
    """Runs a step that matches elements by this member, and whose JSON has these marks."""
    try:
        if id_member:
            _native.sl_doc_identified_by(update, id_member)
        if marks:
            _native.sl_doc_declare(update, encode_json(marks).decode())
        return step(update, *arguments)
    finally:
        if id_member:
            _native.sl_doc_identified_by(update, "")
        if marks:  # Python may have refused an argument before the step could use them up.
            _native.sl_doc_declare(update, "")


class Editor:
    """Writes one edit of a view. Its checks come before its writes, so they don't fail a block."""

    def __init__(self, update: Handle, origin: Origin, block: Block | None) -> None:
        self._update = update
        self._origin = origin
        self._key = origin.key
        self._block = block

    def refusal(self, pointer: str, why: str) -> InvalidArgumentError:
        place = f"the place {pointer!r} of " if pointer else ""
        key = self._key.decode(errors="replace")
        return InvalidArgumentError(f"{place}the document {key!r} {why} since you read it: read it again")

    def require(self, pointer: str) -> None:
        is_hidden = self._block and self._block.hides(self._key, pointer)
        if is_hidden or not _native.sl_doc_locate(self._update, self._key, pointer)[0]:
            raise self.refusal(pointer, "was removed")

    def size(self, pointer: str) -> int:
        return _native.sl_peek_size(self._update, self._origin.place, "document", pointer)

    def has_position(self, pointer: str) -> bool:
        """Returns whether the pointer leads through an array whose elements have no identities."""
        return any(self.size(pointer[: step.start()]) for step in _NUMBER_STEP.finditer(pointer))

    def value(self, pointer: str) -> Any:
        return decode_json(_native.sl_doc_peek(self._update, self._key, pointer) or b"null")

    def read(self, pointer: str) -> Stored | None:
        found = _native.sl_doc_peek_pinned(self._update, self._key, pointer)
        return self._origin.decode(*found) if found[0] else None

    def is_one_value(self, pointer: str) -> bool:
        """Returns whether an element that exists is a plain scalar, or a whole array or object."""
        json, identities = _native.sl_doc_peek_pinned(self._update, self._key, pointer)
        parts = decode_json(identities)
        return "" in parts.get("whole", ()) if json[0] in b"[{" else "kind" not in parts

    def has_identities(self, array: str) -> bool:
        pinned = _native.sl_doc_locate(self._update, self._key, f"{array}/0")[0]
        return bool(pinned) and last_step(str(decode_json(pinned))).startswith("@")

    def set(self, pointer: str, content: Encoded, base: bytes = b"") -> Stored:
        if content.json[0] in b"[{":
            self._complete_removals(pointer)
        step = _native.sl_doc_edit if content.operand else _native.sl_doc_set
        return self._finish(self._put(step, pointer, content, content.operand or base), content)

    def set_default(self, pointer: str, content: Encoded) -> Stored:
        """Sets an absent place, so that concurrent writes win."""
        self._run(_native.sl_doc_put_if_absent, content, pointer, content.json)
        return self._finish(pointer, content)

    def erase(self, pointer: str) -> None:
        _native.sl_doc_erase(self._update, self._key, pointer)

    def insert(self, array: str, at: int | None, content: Encoded) -> Stored:
        at = self.size(array) if at is None else at
        self._run(_native.sl_doc_insert, content, array, at, content.json)
        return self._finish(self._pinned(f"{array}/{at}"), content)

    def position(self, array: str, step: str | None) -> int | None:
        return _native.sl_doc_locate(self._update, self._key, f"{array}/{step}")[1] if step else None

    def steps(self, array: str) -> Iterator[str]:
        for at in range(self.size(array)):
            yield last_step(self._pinned(f"{array}/{at}"))

    def remove(self, array: str, step: str, may_return: bool) -> None:
        if self._block and may_return:
            self._block.remove(self._key, array, step)
        elif self.position(array, step) is not None:
            self.erase(f"{array}/{step}")

    def arrange(self, array: str, elements: Sequence[Element], followers: Iterable[str]) -> None:
        """Puts elements in this order, before the first of `followers` that exists. Moves the fewest."""
        positions = [None if each.is_from_outside else self.position(array, each.step) for each in elements]
        staying = _longest_rising(positions)
        own = {each.step for each in elements}
        end = next((s for s in followers if s not in own and self.position(array, s) is not None), None)
        anchors = itertools.chain((elements[at].step for at in staying), [end])
        anchor = next(anchors)
        for element in elements:
            if element.step is None:
                assert element.content
                element.stored = self.insert(array, self.position(array, anchor), element.content)
                continue
            if element.step == anchor:
                anchor = next(anchors)
            else:
                self._move(array, element.step, anchor)
            if element.content and element.is_from_outside:
                element.stored = self._restore(array, element.step, element.content, element.base)
            elif element.content:
                element.stored = self.set(f"{array}/{element.step}", element.content, element.base)

    def exchange(self, array: str, one: str, other: str) -> None:
        """Swaps two elements that exist, and moves none between them."""
        low, high = sorted(self.position(array, step) or 0 for step in (one, other))
        _native.sl_doc_move(self._update, self._key, array, high, low)
        _native.sl_doc_move(self._update, self._key, array, low + 1, high)

    def _pinned(self, pointer: str) -> str:
        return str(decode_json(_native.sl_doc_locate(self._update, self._key, pointer)[0]))

    def _move(self, array: str, step: str, before: str | None) -> None:
        source, to = self.position(array, step), self.position(array, before)
        to = self.size(array) if to is None else to
        if source is not None and source + 1 != to:
            _native.sl_doc_move(self._update, self._key, array, source, to - (source < to))

    def _restore(self, array: str, step: str, content: Encoded, base: bytes) -> Stored:
        assert self._block
        self._block.restore(self._key, array, step)
        pointer = f"{array}/{step}"
        if content.json != base:
            self._complete_removals(pointer)
            pointer = self._put(_native.sl_doc_put_with_base, pointer, content, base)
        return self._finish(pointer, content)

    def _run(self, step: Callable[..., object], content: Encoded, *arguments: Any) -> None:
        run_step(step, self._update, (self._key, *arguments), self._origin.id_member, content.marks)

    def _put(self, write: Callable[..., object], pointer: str, content: Encoded, base: bytes) -> str:
        """Returns the place's pointer afterwards, because an object with another id is a new element."""
        array, _, step = pointer.rpartition("/")
        at = self.position(array, step) if content.json.startswith(b"{") else None
        self._run(write, content, pointer, content.json, base)
        return pointer if at is None else self._pinned(f"{array}/{at}")

    def _complete_removals(self, pointer: str) -> None:
        if self._block:
            self._block.complete_removals(self._update, self._key, pointer)

    def _finish(self, pointer: str, content: Encoded) -> Stored:
        if content.json[0] not in b"[{":
            kind, texts = "counter" if content.is_counter else "", [""] * (("", "text") in content.marks)
            return Stored(decode_json(content.json), pointer, {}, kind, texts=texts)
        return self._origin.decode(*_native.sl_doc_peek_pinned(self._update, self._key, pointer))


def last_step(pointer: str) -> str:
    return pointer.rpartition("/")[2]


def _longest_rising(numbers: Sequence[int | None]) -> list[int]:
    """Returns the indexes of a longest rising subsequence. Skips each None."""
    ends: list[tuple[int, int]] = []  # For each length, the lowest last number and its index.
    previous: dict[int, int] = {}
    for at, number in enumerate(numbers):
        if number is not None:
            length = bisect.bisect(ends, (number, at))
            if length:
                previous[at] = ends[length - 1][1]
            ends[slice(length, length + 1)] = [(number, at)]
    chain = [at for _, at in ends[-1:]]
    while chain and chain[-1] in previous:
        chain.append(previous[chain[-1]])
    return chain[::-1]

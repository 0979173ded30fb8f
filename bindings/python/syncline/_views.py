"""The dicts and lists from []. Each shows the moment of its reading with its own edits, and saves each edit.

They hold their content, because code in C, such as json.dumps(), reads a dict or list directly. An edit first
writes to the store, and changes the view only if that has succeeded.
"""

import enum
import functools
import json
import re
import threading
import weakref
from collections.abc import Callable, Iterable, Mapping
from decimal import Decimal
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar, cast

from . import _native
from ._block import Reading
from ._conversions import converted
from ._editing import Editor, Encoded, Origin, Stored
from ._in_place import ReadInt, Source, remembering
from ._types import Bound
from ._values import HasDigits, Marks, below, decode_json, encode_json

if TYPE_CHECKING:
    from ._live_dict import LiveDict
    from ._live_list import LiveList

T = TypeVar("T")
Method = TypeVar("Method", bound=Callable[..., Any])
# The names of id_rank() in crdt/document/element_matching.cc, from the surest on.
_ID_NAMES = "id uuid guid ulid cuid uid oid objectid pk key sku".split()
_NO_SIGNS = str.maketrans("", "", "_$@")
_LAST_ELEMENT = re.compile(r".*/@[0-9a-f]{16}(?=/|$)", re.DOTALL)
_VIEW_CLASSES: dict[type, Any] = {}  # For dict and for list.
_thread = threading.local()


class Departure(NamedTuple):
    """Where a removed element stood, and its JSON at that time."""

    origin: Origin
    pointer: str
    json: bytes


class View(HasDigits):
    """Without an origin, a view is an ordinary dict or list. It loses its origin when its parent drops it."""

    _plain: Any
    _origin: Origin | None = None
    _pointer = ""
    _kinds: Mapping[str, str] = {}  # Those of its origin, which it keeps when its parent drops it.
    _is_root = False
    _departure: Departure | None = None

    def __init_subclass__(cls) -> None:
        _VIEW_CLASSES.setdefault(cls._plain, cls)

    def __reduce_ex__(self, protocol: Any) -> Any:
        return self._plain, (self._plain(self),)

    def _marks(self, pointer: str, is_element: bool) -> Marks:
        if self._kinds.get(self._pointer) == "whole":
            # An element may be one value only because it has replaced another.
            was_element = re.search(r"/@[0-9a-f]{16}$", self._pointer)
            return [(pointer, "whole", True)] if is_element or not was_element else []
        marks: Marks = []
        members: Any = self
        steps = getattr(self, "_steps", None) or ()
        for name, member in members.items() if isinstance(self, dict) else enumerate(members):
            if isinstance(member, ReadInt):
                marks.append((below(pointer, name), "counter", True))
            elif self._kinds and type(member) is str:
                step = steps[name] if isinstance(name, int) and name < len(steps) else name
                if self._kinds.get(below(self._pointer, step)) == "text":
                    marks.append((below(pointer, name), "text", True))
        return marks

    @property
    def _source(self) -> Origin:
        assert self._origin
        return self._origin

    def _edit(self, write: Callable[[Editor], T]) -> T:
        def checked(editor: Editor) -> T:
            editor.require(self._pointer)
            if editor.has_position(self._pointer):
                self._require_same(editor, self._pointer, self)
            self._require_unreplaced(editor, self._pointer, self)
            return write(editor)

        return self._source.edit(checked)

    def _require_unreplaced(self, editor: Editor, pointer: str, known: Any) -> None:
        """Refuses an edit of a place that exists, if another value has replaced the element that it is in.

        That value has the same identity, but is stored as one value. No peer writes during a block.
        """
        found = None if self._source._is_update else _LAST_ELEMENT.match(pointer)
        if not found or (isinstance(known, list) and editor.has_identities(pointer)):
            return
        element = found[0]
        if (pointer == element and self._id_of(known)) or not editor.is_one_value(element):
            return  # An object with another id would have another identity.
        was_read = element.count("/") >= self._source.asked.count("/")
        had_parts = pointer != element and was_read and self._kinds.get(element) != "whole"
        if had_parts or _names_in(editor.value(pointer)) != _names_in(decode_json(encode_json(known))):
            raise editor.refusal(element, "was replaced")

    def _require_same(self, editor: Editor, pointer: str, known: Any) -> None:
        """Refuses an edit by position, if the position may have another element by now."""
        stored, name = editor.value(pointer), self._id_of(known)
        if name != self._id_of(stored) or (not name and stored != decode_json(encode_json(known))):
            raise editor.refusal(pointer, "has changed or moved")

    def _id_of(self, value: Any) -> tuple[str, Any] | None:
        """Returns the name and the value of the member that identifies an object, if it has one."""
        ranks = {}
        value = converted(value)
        for name in value if isinstance(value, Mapping) else ():
            if not isinstance(name, str) or value[name] is None:
                continue
            if name == (self._source.id_member or "id"):
                ranks[name] = -1
            elif (letters := name.translate(_NO_SIGNS).lower()) in _ID_NAMES:
                ranks[name] = _ID_NAMES.index(letters)
        if not ranks:
            return None
        name = min(sorted(ranks), key=ranks.__getitem__)
        plain = decode_json(encode_json(value[name], []))
        is_compound = isinstance(plain, (dict, list))
        return name, json.dumps(plain, sort_keys=True, default=str).encode() if is_compound else plain

    def _show(self, stored: Stored, given: Any) -> None:
        """Replaces the whole content. Views in `given` that were in this one stay in use."""
        origin = self._source
        detach(self)
        Adoption(origin, stored).into(self, given)


def _names_in(value: Any) -> Any:
    """Returns the strings of an object, or else the value itself."""
    members = value.items() if isinstance(value, dict) else ()
    return {name: member for name, member in members if isinstance(member, str)} or value


def note_operator(edited: object) -> None:
    """Notes that an in-place operator has just saved its edit of this dict or list."""
    _thread.last_operator = weakref.ref(edited), _native.steps_of_thread()


def ends_operator(value: object) -> bool:
    """Returns whether assigning this value is the last step of a statement such as `shop[key] += values`.

    The operator has saved its edit. So the assignment could only undo the edits of peers and other threads.
    """
    edited, steps = vars(_thread).pop("last_operator", (None, 0))
    return bool(edited and edited() is value and steps == _native.steps_of_thread())


def saving(method: Method) -> Method:
    """Runs an edit under the lock of its views, or as the ordinary method if the view has no origin."""

    @functools.wraps(method)
    def edit(self: View, /, *arguments: Any, **named: Any) -> Any:
        while origin := self._origin:
            origin._target.check()
            if not origin._is_update and not _native.can_wait():
                # Any call raises inside a block, for which the lock's holder may be waiting.
                _native.sl_pending(origin._target)
            with origin.lock:
                if self._origin is origin:
                    return method(self, *arguments, **named)
        return getattr(self._plain, method.__name__)(self, *arguments, **named)

    return cast(Method, edit)


class Adoption:
    """Makes views of what a place holds. `given` is the value that the program has written there, if any."""

    def __init__(self, origin: Origin, stored: Stored) -> None:
        self._origin = origin
        self._stored = stored
        self._block = origin.block()
        reading = self._block.reading(origin.key) if self._block else None
        self.reading = reading if reading and reading.origin is origin else None
        self._counters = {""} if stored.kind == "counter" else set(stored.counters)
        self._texts, self._whole = set(stored.texts), set(stored.whole)
        self._has_typed = bool(self._counters or self._texts)
        self._unfilled: list[tuple[Any, Any, Any, str]] = []

    def result(self, given: Any = None) -> Any:
        made = self._make(self._stored.value, given, self._stored.pointer, "")
        self._fill_all()
        return made

    def into(self, view: View, given: Any) -> None:
        self._attach(view, self._stored.value, given, self._stored.pointer, "")
        self._fill_all()

    def _make(self, value: Any, given: Any, pointer: str, path: str) -> Any:
        if isinstance(value, (dict, list)):
            kind = _VIEW_CLASSES[type(value)]
            returns = type(given) is kind and not given._origin and given._digits is self._origin.digits
            return self._attach(given if returns else kind(), value, given, pointer, path)
        if path in self._texts:
            self._origin.kinds[pointer] = "text"
        if path in self._counters:
            return remembering(value, _source_of(self._origin, pointer, pointer))
        if type(given) is float and given == value and self._origin.digits.of(given):
            return given
        if not isinstance(given, (Decimal, enum.Enum)):
            return value
        if self._block:  # A new reading would show another type.
            self._block.forget(self._origin.key)
        return given

    def _attach(self, view: View, value: Any, given: Any, pointer: str, path: str) -> View:
        view._origin, view._digits = self._origin, self._origin.digits
        view._pointer, view._departure, view._kinds = pointer, None, self._origin.kinds
        if path in self._whole:
            self._origin.kinds[pointer] = "whole"
        elif view._kinds:
            self._origin.kinds.pop(pointer, None)
        if self.reading:
            self.reading.add(view)
        self._unfilled.append((view, value, given, path))
        return view

    def _fill_all(self) -> None:
        while self._unfilled:
            view, *rest = self._unfilled.pop()
            self._fill_dict(view, *rest) if view._plain is dict else self._fill_list(view, *rest)

    def _fill_dict(self, view: "LiveDict", members: dict[str, Any], given: Any, path: str) -> None:
        if given := given if isinstance(given, dict) else {}:
            members = {name: None for name in given if name in members} | members  # In the given order.
            if self.reading:
                self.reading.note_new_member(view)
        for name, member in members.items():
            if given or self._has_typed or isinstance(member, (dict, list)):
                step = below("", name)
                members[name] = self._make(member, given.get(name), view._pointer + step, path + step)
        view._plain.clear(view)
        view._plain.update(view, members)

    def _fill_list(self, view: "LiveList", elements: list[Any], given: Any, path: str) -> None:
        steps = self._stored.arrays.get(path)
        positions: Iterable[int] = range(len(elements))
        if steps and self._block and (removed := self._block.removals(self._origin.key).get(view._pointer)):
            positions = [at for at in positions if steps[at] not in removed]
            elements, steps = [elements[at] for at in positions], [steps[at] for at in positions]
        given = given if isinstance(given, (list, tuple)) and len(given) == len(elements) else None
        for index, at in enumerate(positions):
            if given or self._has_typed or isinstance(elements[index], (dict, list)):
                pointer = f"{view._pointer}/{steps[index] if steps else at}"
                elements[index] = self._make(elements[index], given and given[index], pointer, f"{path}/{at}")
        view._show_all(elements, steps)


def detach(value: Any) -> None:
    unseen = [value]
    while unseen:
        view = unseen.pop()
        if type(view) in _VIEW_CLASSES.values():
            view._origin = None
            unseen.extend(view.values() if isinstance(view, dict) else view)


def replacement(origin: Origin, value: Any, old: Any) -> Encoded:
    """Encodes a value that replaces `old` in a view."""
    if type(value) is type(old) is float and value == old != 0:
        return origin.encode(old)  # The view knows the digits of this one.
    content = origin.encode(value)
    if not isinstance(old, ReadInt) or not content.json.removeprefix(b"-").isdigit():
        return content
    base = value._take_base(old._source) if isinstance(value, ReadInt) else None
    return content._replace(is_counter=True, operand=b"" if base is None else encode_json(base))


def base_of(old: Any) -> bytes:
    """Returns the value against which an assignment edits a text or a counter."""
    return encode_json(old) if type(old) in (int, str, ReadInt) else b""


def _source_of(origin: Origin, pinned: str, asked: str) -> Source:
    def save(base: Any, value: Any) -> None:
        def write(editor: Editor) -> None:
            editor.require(pinned)
            editor.set(pinned, origin.encode(value)._replace(operand=encode_json(base)))

        origin.edit(write)

    return Source(origin._target, origin.key, asked, save)


def read_view(origin: Origin, absent: Any) -> Any:
    """Returns what the place holds, with views for its arrays and objects."""
    block = None if origin.asked or origin.id_member else origin.block()
    if block and (earlier := block.reading(origin.key)) and (root := earlier.recycle()) is not None:
        return root
    origin.lists().save(origin.key)
    if not (stored := origin.read()):
        return absent
    # In a block, no peer comes between the read and the write of a text.
    if stored.kind == "counter" or (stored.kind and not origin._is_update):
        return remembering(stored.value, _source_of(origin, stored.pointer, origin.asked))
    if not isinstance(stored.value, (dict, list)):
        return stored.value
    reading = Reading(origin)
    if block:
        block.keep(origin.key, reading)
    reading.root = Adoption(origin, stored).result()
    reading.root._is_root = True
    return reading.root


def assign_view(view: View, scope: Bound, key: str, pointer: str, put: Callable[[], None]) -> None:
    """Assigns a view to a place, which may be the place that it was read from."""
    origin = view._origin
    if not (origin and view._is_root and origin.asked == pointer and origin.has_document(scope, key)):
        return put()
    if ends_operator(view):
        return
    put()
    with origin.lock:  # The elements may be new ones now.
        if (stored := origin.read()) and isinstance(stored.value, view._plain):
            view._show(stored, view)

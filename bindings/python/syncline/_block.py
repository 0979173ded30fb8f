"""What the views of one open update share."""

import sys
from typing import Any

from . import _native
from ._list_watch import ListWatch
from ._native import Handle
from ._values import decode_json, text_bytes, value_of

READINGS_MAX = 8
# For the pointer of each array, the steps of elements. The inner dict is an ordered set.
Removals = dict[str, dict[str, None]]


class Reading:
    """The views from one read of a document. The next read may return them again, which saves its cost."""

    def __init__(self, origin: object) -> None:
        self.origin = origin
        self.root: Any = None
        self._views: dict[int, object] = {}
        self._unsorted: set[int] = set()

    def add(self, view: object) -> None:
        self._views[id(view)] = view

    def note_new_member(self, view: object) -> None:
        self._unsorted.add(id(view))

    def recycle(self) -> Any:
        """Returns the root, or None if the program still has a view, which must keep showing its moment."""
        probe = dict.fromkeys(
            "ab", object()
        )  # Two references, like a view has from here and from its parent.
        if max(map(sys.getrefcount, self._views.values())) > max(map(sys.getrefcount, probe.values())):
            return None
        while self._unsorted:
            view: Any = self._views[self._unsorted.pop()]
            view._sort_members()
        return self.root


class Block:
    """Delays the removal of elements, and keeps the latest readings.

    Python moves an element by removing and inserting it. An element that comes back in time keeps its
    identity. Views hide it meanwhile. Any other use of its key, or the commit, completes the removal.
    """

    def __init__(self) -> None:
        self.is_seed = False
        self.is_in_view = False  # The present steps are those of a view.
        self.lists = ListWatch()
        self._removals: dict[bytes, Removals] = {}
        self._readings: dict[bytes, Reading] = {}

    @staticmethod
    def of(update: Handle) -> "Block":
        if (block := update.observer()) is None:
            update.observe(block := Block())
        assert isinstance(block, Block)
        return block

    def __call__(self, update: Handle, subject: object) -> None:
        """Runs before each step, with the step's key or place. Runs with None before the commit."""
        if self.is_in_view or not (self._removals or self._readings or self.lists):
            return
        keys = self._keys_in(subject)
        for key in keys:
            self.lists.save(key)
        self.is_in_view = True
        try:
            for key in keys:
                self._readings.pop(key, None)
                self.complete_removals(update, key)
        finally:
            self.is_in_view = False

    def _keys_in(self, subject: object) -> list[bytes]:
        if isinstance(subject, str):
            return [text_bytes(subject)]
        if isinstance(subject, bytes) and subject.startswith(b'["'):
            try:
                return [subject, text_bytes(value_of(decode_json(subject)[0]))]
            except ValueError:  # A key that only looks like a place.
                return [subject]
        return [*self._removals, *self._readings, *self.lists.keys()]

    # ---- removals ----

    def removals(self, key: bytes) -> Removals:
        return self._removals.get(key, {})

    def remove(self, key: bytes, array: str, step: str) -> None:
        self._removals.setdefault(key, {}).setdefault(array, {})[step] = None

    def restore(self, key: bytes, array: str, step: str) -> None:
        del self._removals[key][array][step]

    def hides(self, key: bytes, pointer: str) -> bool:
        """Returns whether the place is a removed element, or is inside one."""
        removals = self.removals(key)
        while removals and pointer:
            pointer, _, step = pointer.rpartition("/")
            if step in removals.get(pointer, ()):
                return True
        return False

    def complete_removals(self, update: Handle, key: bytes, within: str = "") -> None:
        removals = self.removals(key)
        for array in [each for each in removals if (each + "/").startswith(within + "/")]:
            for step in removals.pop(array):
                if _native.sl_doc_locate(update, key, f"{array}/{step}")[1] is not None:
                    _native.sl_doc_erase(update, key, f"{array}/{step}")

    # ---- readings ----

    def reading(self, key: bytes) -> Reading | None:
        return self._readings.get(key)

    def keep(self, key: bytes, reading: Reading) -> None:
        self._readings[key] = reading
        if len(self._readings) > READINGS_MAX:
            del self._readings[next(iter(self._readings))]

    def forget(self, key: bytes) -> None:
        self._readings.pop(key, None)

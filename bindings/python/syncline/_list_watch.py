"""Finds the lists that code in C has changed without calling their methods, as heapq does."""

import weakref
from typing import Any


class ListWatch:
    """The views of arrays that still exist, by the keys of their documents."""

    def __init__(self) -> None:
        self._views: dict[bytes, dict[int, weakref.ref[Any]]] = {}

    def __bool__(self) -> bool:
        return bool(self._views)

    def add(self, key: bytes, view: object) -> None:
        self._views.setdefault(key, {})[id(view)] = weakref.ref(view)

    def remove(self, key: bytes, view: object) -> None:
        views = self._views.get(key, {})
        views.pop(id(view), None)
        if not views:
            self._views.pop(key, None)

    def keys(self) -> list[bytes]:
        return list(self._views)

    def save(self, key: bytes) -> None:
        """Saves such changes in the views of this key."""
        for reference in list(self._views.get(key, {}).values()):
            if (view := reference()) is not None:
                view._save_if_changed()

    def save_all(self) -> None:
        for key in self.keys():
            self.save(key)


OUTSIDE_OF_BLOCKS = ListWatch()

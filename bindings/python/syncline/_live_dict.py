"""The view of an object in a document."""

from collections.abc import Iterable
from typing import Any

from ._copies import DictEdits
from ._editing import Editor, Stored
from ._live_list import LiveList
from ._values import below, encode_json
from ._views import Adoption, View, base_of, detach, note_operator, replacement, saving


class LiveDict(View, DictEdits):
    """An object in a document."""

    _plain: Any = dict
    update = saving(DictEdits.update)
    pop = saving(DictEdits.pop)
    popitem = saving(DictEdits.popitem)
    clear = saving(DictEdits.clear)

    @saving
    def __setitem__(self, name: str, value: Any) -> None:
        old = self.get(name)
        if isinstance(old, LiveList) and value is not old and old._shares_elements(value):
            dict.__setitem__(self, name, old._succeeded_by(value))
        else:
            self._change({name: value})

    @saving
    def __ior__(self, other: Any) -> Any:
        self.update(other)
        note_operator(self)
        return self

    @saving
    def setdefault(self, name: str, default: Any = None) -> Any:
        """Keeps a member that was written since the reading. The default yields to concurrent writes."""
        if name not in self:
            pointer, content = self._member(name), self._source.encode(default)

            def write(editor: Editor) -> tuple[Stored, Any]:
                self._require_object(editor, [name])
                found = editor.read(pointer)
                return (found, None) if found else (editor.set_default(pointer, content), default)

            self._show_member(name, *self._edit(write))
        return self[name]

    def _member(self, name: str) -> str:
        encode_json({name: None})  # Refuses a name that JSON lacks.
        return below(self._pointer, name)

    def _require_object(self, editor: Editor, names: Iterable[str]) -> None:
        """Refuses names that an array would take for elements, if an array has replaced this object."""
        if any(name.isdigit() or name.startswith(("-", "@")) for name in names):
            if editor.size(self._pointer) or ("-" in names and editor.value(self._pointer) == []):
                raise editor.refusal(self._pointer, "was replaced")

    def _change(self, assigned: dict[str, Any], removed: Iterable[str] = ()) -> None:
        writes = {}
        for name, value in assigned.items():
            old = self.get(name)
            if value is not old or not isinstance(old, View):
                writes[name] = self._member(name), replacement(self._source, value, old), base_of(old)

        def write(editor: Editor) -> list[Stored]:
            self._require_object(editor, [*writes, *removed])
            for name in removed:
                editor.erase(below(self._pointer, name))
            return [editor.set(*each) for each in writes.values()]

        results = self._edit(write) if writes or removed else []
        for name in removed:
            detach(dict.pop(self, name))
        for name in writes:
            detach(self.get(name))
        for name, stored in zip(writes, results, strict=True):
            self._show_member(name, stored, assigned[name])

    def _show_member(self, name: str, stored: Stored, given: Any) -> None:
        adoption = Adoption(self._source, stored)
        if name not in self and adoption.reading:
            adoption.reading.note_new_member(self)
        dict.__setitem__(self, name, adoption.result(given))

    def _sort_members(self) -> None:
        if self._origin:
            members = sorted(self.items())
            self._plain.clear(self)
            self._plain.update(self, members)

"""Three users edit one record for several rounds, in forms that may be out of date.

Each edit writes a new word, or removes one. A word may vanish only if a user who saw it has removed it. Any
other word must be in the record or in a conflict, and all additions to the counter must count.
"""

import copy
import random
import re
import string
from typing import Any

from .oracle import spell

DECLARED = {"note": "text", "stock": "counter"}


def words_in(value: Any) -> set[str]:
    return {found[0] for found in re.finditer(r"([a-zA-Z])\1{5}", spell(value))}


class History:
    def __init__(self, seed: int) -> None:
        self.chance = random.Random(seed)
        self._letters = list(string.ascii_letters)
        self.start = {
            "items": [{"text": self._word(), "done": False} for _ in range(3)],
            "lines": [{"id": at, "text": self._word(), "done": False} for at in range(3)],
            "tags": [self._word() for _ in range(3)],
            "note": "".join(f"- {self._word()}\n" for _ in range(3)),
            "stock": 10,
        }
        self.stock = 10
        self.log: list[str] = []  # The saves, for the report of a failure.
        self._due = words_in(self.start)

    def edited(self, user: str, base: dict[str, Any]) -> dict[str, Any]:
        """Returns what a user saves, whose form shows `base`."""
        value = copy.deepcopy(base)
        member = self.chance.choice(["items", "lines", "tags", "note"])
        if member == "note":
            lines = value["note"].splitlines(keepends=True)
            self._edit(lines, f"- {self._word()}\n")
            value["note"] = "".join(lines)
        elif member == "tags":
            self._edit(value["tags"], self._word())
        else:
            name = {"id": self.chance.randrange(3, 10**9)} if member == "lines" else {}
            self._edit(value[member], name | {"text": self._word(), "done": False})
        self._due = (self._due | words_in(value) - words_in(base)) - (words_in(base) - words_in(value))
        self.log.append(f"{user}: {spell(base[member])} -> {spell(value[member])}")
        return value

    def fault_in(self, record: dict[str, Any], lost: list[Any]) -> str | None:
        """Judges the record after a sync. A later save may end the present conflicts, so it forgets these."""
        self.log.append("sync")
        if missing := self._due - words_in([record, lost]):
            return f"{sorted(missing)} vanished from {spell(record)} with the conflicts {spell(lost)}"
        self._due &= words_in(record)
        return None if record["stock"] == self.stock else f"the stock is {record['stock']}, not {self.stock}"

    def _word(self) -> str:
        """No two words share a letter, because the conflict of a text may have only the changed letters."""
        return self._letters.pop() * 6

    def _edit(self, elements: list[Any], new: Any) -> None:
        step = self.chance.choice(["insert", "remove", "move", "rename", "tick"]) if elements else "insert"
        at = self.chance.randrange(len(elements) + (step == "insert"))
        if step == "insert":
            elements.insert(at, new)
        elif step == "remove":
            del elements[at]
        elif step == "move":
            elements.insert(self.chance.randrange(len(elements)), elements.pop(at))
        elif not isinstance(new, dict):
            elements[at] = new
        else:
            elements[at] |= {"text": new["text"]} if step == "rename" else {"done": not elements[at]["done"]}

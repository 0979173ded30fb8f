"""Judges the result of two concurrent saves by what both users meant."""

import enum
import json
from dataclasses import dataclass, field
from typing import Any


class Verdict(enum.Enum):
    RIGHT = "right"
    FLAGGED = "right, flagged"
    TRUE_CONFLICT = "true conflict"
    NEEDLESS_CONFLICT = "needless conflict"
    UNDECIDABLE = "undecidable"  # The result is right for other intents that have the same JSON.
    WRONG = "silently wrong"


def spell(value: Any) -> str:
    return json.dumps(value, sort_keys=True)


def atoms(value: Any) -> set[str]:
    """Returns the JSON of each string, number, boolean and null in a value."""
    if not isinstance(value, (dict, list)):
        return {spell(value)}
    return {atom for part in (value.values() if isinstance(value, dict) else value) for atom in atoms(part)}


@dataclass
class Intent:
    """What one user does to a record."""

    name: str
    json: Any  # What the user saves.
    edits: dict[Any, Any] = field(default_factory=dict)  # The meaning of the save, in the terms of its shape.
    add: int = 0  # If it isn't 0, the user adds this to the counter "stock" instead of saving.


@dataclass
class Outcome:
    """What the replicas show after both saves."""

    json: Any
    lost: list[Any]  # The values of the conflicts.
    is_reported: bool = False  # A save has returned false.
    is_refused: bool = False  # A call has failed, and so has written nothing.


class Shape:
    """A kind of record, with the intents of two users. Each user begins with `start`."""

    name: str
    start: dict[str, Any]
    intents: list[list[Any]]  # Ada's and Bob's.
    declared: dict[str, str] = {}  # The members that are a text, a counter or whole.
    earlier: dict[str, Any] | None = None  # If it is set, a save has made `start` from this value.

    def verdict(self, ada: Any, bob: Any, outcome: Outcome) -> Verdict:
        has_sign = bool(outcome.lost) or outcome.is_reported or outcome.is_refused
        if self.is_right(ada, bob, outcome.json):
            return Verdict.FLAGGED if has_sign else Verdict.RIGHT
        keeps_all = outcome.is_refused or self.written(ada, bob) <= atoms([outcome.json, outcome.lost])
        if not keeps_all or not self.is_sound(ada, bob, outcome.json):
            return Verdict.WRONG
        if has_sign:
            return Verdict.TRUE_CONFLICT if self.clash(ada, bob) else Verdict.NEEDLESS_CONFLICT
        return Verdict.UNDECIDABLE if self.has_twins(ada, bob, outcome.json) else Verdict.WRONG

    def is_right(self, ada: Any, bob: Any, result: Any) -> bool:
        """Returns whether the result has both intents, and nothing else."""
        raise NotImplementedError

    def is_sound(self, ada: Any, bob: Any, result: Any) -> bool:
        """Returns whether the result may stand beside a conflict."""
        raise NotImplementedError

    def clash(self, ada: Any, bob: Any) -> bool:
        """Returns whether no result can have both intents."""
        raise NotImplementedError

    def written(self, ada: Any, bob: Any) -> set[str]:
        """Returns the atoms that must be in the result or in a conflict."""
        return atoms([ada.json, bob.json]) - atoms(self.start) - {"null"}

    def has_twins(self, ada: Any, bob: Any, result: Any) -> bool:
        """Returns whether the result is right for other intents that save the same JSON."""
        return False

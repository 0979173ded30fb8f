"""Records with a compound value, with a counter, or with cards that move between arrays."""

import copy
from typing import Any

from .oracle import Intent, Shape, spell


def parts_of(value: Any) -> Any:
    return value if isinstance(value, dict) else range(len(value))


class Values(Shape):
    """An array or object. With `by_parts`, its parts are independent. Else they belong together."""

    def __init__(
        self, name: str, start: Any, values: list[Any], by_parts: bool, is_whole: bool = False
    ) -> None:
        self.name, self.start, self.by_parts = name, {"value": start}, by_parts
        self.declared = {"value": "whole"} if is_whole else {}
        self.intents = [[Intent(spell(value), {"value": value}) for value in values if value != start]] * 2

    def merged(self, ada: Intent, bob: Intent, by_parts: bool) -> Any:
        """Returns the value with both edits, or None if there is none."""
        base, ours, theirs = self.start["value"], ada.json["value"], bob.json["value"]
        if ours == theirs:
            return ours
        if not by_parts:
            return None
        merged = copy.copy(base)
        for part in parts_of(base):
            changed = [each[part] for each in (ours, theirs) if each[part] != base[part]]
            if changed and changed[0] != changed[-1]:
                return None
            merged[part] = changed[0] if changed else base[part]
        return merged

    def is_right(self, ada: Intent, bob: Intent, result: Any) -> bool:
        return not self.clash(ada, bob) and result["value"] == self.merged(ada, bob, self.by_parts)

    def clash(self, ada: Intent, bob: Intent) -> bool:
        return self.merged(ada, bob, self.by_parts) is None

    def is_sound(self, ada: Intent, bob: Intent, result: Any) -> bool:
        got, ours, theirs = result["value"], ada.json["value"], bob.json["value"]
        if got in (ours, theirs):
            return True
        may_mix = self.by_parts or (isinstance(got, dict) and not self.declared)
        return (
            may_mix
            and len(got) == len(ours)
            and all(got[part] in (ours[part], theirs[part]) for part in parts_of(got))
        )

    def has_twins(self, ada: Intent, bob: Intent, result: Any) -> bool:
        """The JSON of an object doesn't say whether its members are independent."""
        got = result["value"]
        return isinstance(got, dict) and got == self.merged(ada, bob, not self.by_parts)


class Stock(Shape):
    """A counter. A user counts the shelf, books by an addition, or books by saving a sum."""

    name = "stock"
    start = {"stock": 10}
    declared = {"stock": "counter"}

    def __init__(self) -> None:
        counts = [Intent(f"count {n}", {"stock": n}, {"count": n}) for n in (0, 8, 9, 11, 9.5, None)]
        sums = [Intent(f"save the sum with {n}", {"stock": 10 + n}, {"by": n}) for n in (-1, 1)]
        additions = [Intent(f"add {n}", self.start, {"by": n}, add=n) for n in (-1, 24)]
        self.intents = [counts + sums + additions] * 2

    @staticmethod
    def counts(ada: Intent, bob: Intent) -> set[Any]:
        return {each.edits["count"] for each in (ada, bob) if "count" in each.edits}

    def clash(self, ada: Intent, bob: Intent) -> bool:
        counts = self.counts(ada, bob)
        return len(counts) > 1 or (None in counts and "by" in ada.edits | bob.edits)

    def is_right(self, ada: Intent, bob: Intent, result: Any) -> bool:
        count = next(iter(self.counts(ada, bob)), 10)
        booked = ada.edits.get("by", 0) + bob.edits.get("by", 0)
        return not self.clash(ada, bob) and result["stock"] == (None if count is None else count + booked)

    def is_sound(self, ada: Intent, bob: Intent, result: Any) -> bool:
        return result["stock"] in (ada.json["stock"], bob.json["stock"], 10 + ada.add + bob.add)

    def written(self, ada: Intent, bob: Intent) -> set[str]:
        return set()


class Board(Shape):
    """Cards with ids in three arrays. A user moves, removes or renames one card."""

    name = "cards between arrays"
    COLUMNS = "todo", "doing", "done"
    CARDS = {
        1: {"column": "todo", "title": "Paint"},
        2: {"column": "todo", "title": "Sand"},
        3: {"column": "doing", "title": "Glue"},
    }
    REMOVAL = {"column": None}

    def __init__(self) -> None:
        self.start = self.after()
        self.intents = [[], []]
        for user, intents in enumerate(self.intents):
            for card, old in self.CARDS.items():
                moves = [{"column": to} for to in self.COLUMNS if to != old["column"]]
                for edit in *moves, self.REMOVAL, {"title": f"Title {user}"}:
                    intents.append(Intent(f"{card} {edit}", self.after({card: edit}), {card: edit}))

    def after(self, *edits: dict[int, Any]) -> dict[str, Any]:
        """Returns the board after these edits. A moved card is the last of its column."""
        cards = copy.deepcopy(self.CARDS)
        for each in edits:
            for card, edit in each.items():
                cards[card] |= edit
        order = sorted(cards, key=lambda card: cards[card]["column"] != self.CARDS[card]["column"])
        board: dict[str, Any] = {column: [] for column in self.COLUMNS}
        for card in order:
            if column := cards[card]["column"]:
                board[column].append({"id": card, "title": cards[card]["title"]})
        return board

    def clash(self, ada: Intent, bob: Intent) -> bool:
        (card, ours), (other, theirs) = *ada.edits.items(), *bob.edits.items()
        excludes = ours.keys() == theirs.keys() or self.REMOVAL in (ours, theirs)
        return card == other and ours != theirs and excludes

    def is_right(self, ada: Intent, bob: Intent, result: Any) -> bool:
        def is_like(board: dict[str, Any]) -> bool:
            return all(sorted(map(spell, board[each])) == sorted(map(spell, result[each])) for each in board)

        if not self.clash(ada, bob):
            return is_like(self.after(ada.edits, bob.edits))
        # A card that one user removes may stay as the other left it.
        pairs = (ada, bob), (bob, ada)
        return any(self.REMOVAL in own.edits.values() and is_like(other.json) for own, other in pairs)

    def is_sound(self, ada: Intent, bob: Intent, result: Any) -> bool:
        """The cards that neither user has touched stay in their columns."""
        untouched = self.after({card: self.REMOVAL for card in ada.edits | bob.edits})
        return all(card in result[column] for column in self.COLUMNS for card in untouched[column])

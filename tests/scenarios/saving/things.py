"""Arrays and texts of things. A thing has an identity, which its JSON may lack."""

import itertools
import random
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field
from typing import Any

from .oracle import Intent, Shape, spell

Thing = dict[Any, Any]  # Its members.
Name = int | str  # The position of a thing at the start, or a text for a new thing.
MIXED_SAVES = 24


@dataclass
class ListIntent(Intent):
    """`edits` has the new members of each edited thing."""

    order: list[Name] = field(default_factory=list)
    added: dict[Name, Thing] = field(default_factory=dict)
    moved: set[Name] = field(default_factory=set)
    things: list[Thing] = field(default_factory=list)


def differing(old: Thing, new: Thing) -> Thing:
    return {name: value for name, value in new.items() if old[name] != value}


def contradict(ours: Thing, theirs: Thing) -> bool:
    return any(theirs.get(name, value) != value for name, value in ours.items())


def fewest_moves(order: list[int]) -> list[tuple[int, ...]]:
    """Returns each smallest set of things whose moves explain this order."""
    for count in range(len(order) + 1):
        found = []
        for moved in itertools.combinations(order, count):
            rest = [each for each in order if each not in moved]
            if rest == sorted(rest):
                found.append(moved)
        if found:
            return found
    return []


@dataclass
class Things(Shape):
    """An array. Each user inserts, removes, replaces, moves or edits one thing."""

    name: str
    things: list[Thing]
    changes: Callable[[Thing, int], list[Thing]]  # The edits that user 0 or 1 may make to a thing.
    fresh: list[Thing]  # New things: Ada's, Bob's, and one that both may add.
    show: Callable[[Thing], Any] = dict  # Returns the element for a thing.
    path: tuple[str, ...] = ("items",)  # The members that lead to the array.
    are_equal_one: bool = True  # Two users who add equal things mean one thing.
    sinks: bool = False  # An edit may also move its thing to the end.
    earlier_things: list[Thing] | None = None
    seed: int | None = None  # If it is set, each save has two or three random edits.

    def __post_init__(self) -> None:
        self.names: list[Name] = list(range(len(self.things)))
        self.start = self.render(self.things)
        self.earlier = self.render(self.earlier_things) if self.earlier_things else None
        make = self.single_intents if self.seed is None else self.mixed_intents
        self.intents = [list(make(user)) for user in (0, 1)]

    # ---- JSON ----

    def render(self, things: list[Thing]) -> dict[str, Any]:
        value: Any = [self.show(each) for each in things]
        for member in reversed(self.path):
            value = {member: value}
        return value

    def element(self, thing: Thing) -> str:
        return spell(self.show(thing))

    def elements(self, result: Any) -> list[str]:
        for member in self.path:
            result = result[member]
        return [spell(each) for each in result]

    # ---- intents ----

    def intent(
        self,
        name: str,
        order: list[Any],
        edits: dict[Any, Thing] | None = None,
        added: dict[Any, Thing] | None = None,
        moved: Collection[Name] = (),
    ) -> ListIntent:
        edits, added = edits or {}, added or {}
        things = [added.get(each) or self.things[each] | edits.get(each, {}) for each in order]
        return ListIntent(name, self.render(things), edits, 0, order, added, set(moved), things)

    def single_intents(self, user: int) -> Iterator[ListIntent]:
        base, new = self.names, f"new {user}"
        own = {new: self.fresh[user]}
        for at in 0, 1, len(base):
            yield self.intent(f"insert at {at}", [*base[:at], new, *base[at:]], added=own)
        yield self.intent("append the common one", [*base, new], added={new: self.fresh[2]})
        for at, thing in enumerate(self.things):
            before, after = base[:at], base[at:][1:]
            yield self.intent(f"remove {at}", before + after)
            yield self.intent(f"replace {at}", [*before, new, *after], added=own)
            if after:
                yield self.intent(f"remove {at}, append", [*before, *after, new], added=own)
                yield self.intent(f"move {at} to the end", [*before, *after, at], moved=[at])
            if before:
                yield self.intent(f"move {at} to the top", [at, *before, *after], moved=[at])
            for number, edit in enumerate(self.changes(thing, user)):
                if not differing(thing, edit):
                    continue
                name, edits = f"edit {at} {edit}", {at: edit}
                yield self.intent(name, base, edits)
                if number == 0:
                    yield self.intent(f"{name}, insert before", [*before, new, at, *after], edits, own)
                if number == 0 and self.sinks and after:
                    yield self.intent(f"{name}, move to the end", [*before, *after, at], edits, moved=[at])

    def mixed_intents(self, user: int) -> Iterator[ListIntent]:
        chance, new = random.Random(2 * (self.seed or 0) + user), f"new {user}"
        for _ in range(MIXED_SAVES):
            order, edits, added, moved = list(self.names), {}, {}, set()
            for step in chance.sample(["insert", "remove", "move", "edit", "edit"], chance.choice((2, 3))):
                old = chance.choice([each for each in order if each in self.names])
                if step == "insert":
                    added[new] = self.fresh[chance.choice((user, user, 2))]
                    order.insert(chance.randrange(len(order) + 1), new)
                elif step == "edit":
                    edit = chance.choice(self.changes(self.things[old], user))
                    edits[old] = edits.get(old, {}) | differing(self.things[old], edit)
                else:
                    at = order.index(old)
                    order.remove(old)
                    if step == "move":
                        order.insert(chance.choice([to for to in range(len(order) + 1) if to != at]), old)
                        moved.add(old)
            edits = {old: edit for old, edit in edits.items() if old in order and edit}
            yield self.intent(f"{order} {edits}", order, edits, added, moved & set(order))

    def readings(self, intent: ListIntent, user: int) -> Iterator[ListIntent]:
        """Yields the intents with this JSON that keep each unchanged thing, and the intent by position."""
        kept = [self.things.index(each) if each in self.things else None for each in intent.things]
        free = [each for each in self.names if each not in kept]
        changed = kept.count(None)
        orders = [self.names] if len(kept) == len(self.names) else []
        for choice in map(iter, set(itertools.permutations(free + [None] * changed, changed))):
            orders.append([next(choice) if each is None else each for each in kept])
        for partial in orders:
            order = [f"new {user} {at}" if each is None else each for at, each in enumerate(partial)]
            things = dict(zip(order, intent.things))
            olds = [each for each in partial if each is not None]
            added = {each: thing for each, thing in things.items() if each not in olds}
            edits = {each: edit for each in olds if (edit := differing(self.things[each], things[each]))}
            yield from (self.intent("", order, edits, added, moved) for moved in fewest_moves(olds))

    # ---- the judge ----

    def is_right(self, ada: ListIntent, bob: ListIntent, result: Any) -> bool:
        return self.fits(ada, bob, result, self.are_equal_one)

    def has_twins(self, ada: ListIntent, bob: ListIntent, result: Any) -> bool:
        pairs = itertools.product([ada, *self.readings(ada, 0)], [bob, *self.readings(bob, 1)])
        return any(self.fits(*pair, result, is_one) for pair in pairs for is_one in (False, True))

    def fits(self, ada: ListIntent, bob: ListIntent, result: Any, are_equal_one: bool) -> bool:
        """A thing that one user edits or moves may outlive its removal by the other. Then nothing is lost."""
        must: dict[Name, str] = {}
        may = []
        for old, thing in enumerate(self.things):
            ours, theirs = ada.edits.get(old, {}), bob.edits.get(old, {})
            if contradict(ours, theirs):
                return False
            if (old in ada.order and old in bob.order) or ours or theirs:
                must[old] = self.element(thing | ours | theirs)
            elif old in ada.moved | bob.moved:
                may.append(self.element(thing))
        added = {new: self.element(thing) for new, thing in (ada.added | bob.added).items()}
        if are_equal_one:
            added = {new: text for text, new in {text: new for new, text in added.items()}.items()}
        must |= added
        got = self.elements(result)
        if not Counter(must.values()) <= Counter(got) <= Counter([*must.values(), *may]):
            return False
        positions = {each: got.index(text) for each, text in must.items() if got.count(text) == 1}
        return self.keeps_order(ada, bob, positions) and self.keeps_order(bob, ada, positions)

    @staticmethod
    def keeps_order(own: ListIntent, other: ListIntent, positions: dict[Name, int]) -> bool:
        """A moved thing has no one place among the things that the other user has moved, added or edited."""
        unsure = other.moved | (own.moved & other.edits.keys())
        if other.moved:
            unsure |= own.moved | own.added.keys() | own.edits.keys()
        places = [positions[each] for each in own.order if each in positions and each not in unsure]
        return places == sorted(places)

    def is_sound(self, ada: ListIntent, bob: ListIntent, result: Any) -> bool:
        """No element mixes two things."""
        versions = {self.element(thing) for thing in (ada.added | bob.added).values()}
        for old, thing in enumerate(self.things):
            edits = {}, ada.edits.get(old, {}), bob.edits.get(old, {})
            versions |= {self.element(thing | first | second) for first in edits for second in edits}
        return set(self.elements(result)) <= versions

    def clash(self, ada: ListIntent, bob: ListIntent) -> bool:
        return any(
            old not in other.order or contradict(edit, other.edits.get(old, {}))
            for own, other in ((ada, bob), (bob, ada))
            for old, edit in own.edits.items()
        )


class Lines(Things):
    """A text with a line for each thing."""

    declared = {"body": "text"}

    def render(self, things: list[Thing]) -> dict[str, Any]:
        return {"body": "".join(self.show(each) + "\n" for each in things)}

    def element(self, thing: Thing) -> str:
        return self.show(thing)

    def elements(self, result: Any) -> list[str]:
        return result["body"].splitlines()

    def written(self, ada: ListIntent, bob: ListIntent) -> set[str]:
        return set()

    def is_sound(self, ada: ListIntent, bob: ListIntent, result: Any) -> bool:
        """Beside a conflict, a line that both have changed may mix their edits. Untouched lines must stay."""

        def is_touched(old: int) -> bool:
            return any(old not in each.order or old in each.edits or old in each.moved for each in (ada, bob))

        untouched = (thing for old, thing in enumerate(self.things) if not is_touched(old))
        return all(self.show(thing) in result["body"] for thing in untouched)

"""Searches all orders of drops and hand-overs among three hubs for one that loses a change.

This is a model of the rule in sync/border/README.md. Any message may be late or lost, and any call may give
up. Each weaker rule must lose a change, which shows that the search can find one.
"""

import itertools
import unittest
from collections.abc import Iterator
from typing import NamedTuple

HOLDER, LEAVER, OLDER = "holds the keyspace", "doesn't hold it", "holds it, in an older release"


class Rule(NamedTuple):
    asks: bool = True
    doubts_while_dropping: bool = True
    distrusts_leavers: bool = True
    distrusts_older: bool = True


class Hub(NamedTuple):
    kind: str
    changes: int  # A bit for each change. It stays after a drop, as the last report that peers have.
    step: str = "idle"
    confirmed_by: frozenset[int] = frozenset()


World = tuple[Hub, ...]


def may_rely_on(rule: Rule, hub: Hub, peer: Hub, place: int) -> bool:
    if hub.changes & ~peer.changes:
        return False
    if hub.kind == OLDER:
        return True
    if hub.step == "idle":  # A hand-over trusts the last report.
        return hub.kind == LEAVER and peer.kind == HOLDER
    if rule.distrusts_older and peer.kind == OLDER:
        return False
    if rule.distrusts_leavers and (hub.kind, peer.kind) == (HOLDER, LEAVER):
        return False
    return place in hub.confirmed_by or not rule.asks


def steps_of(rule: Rule, world: World, own: int) -> Iterator[Hub]:
    hub = world[own]
    if hub.step == "gone":
        return
    if hub.kind != OLDER:
        yield Hub(hub.kind, hub.changes, "dropping" if hub.step == "idle" else "idle")
    for place, peer in enumerate(world):
        if place == own:
            continue
        yield hub._replace(changes=hub.changes | peer.changes)
        confirms = peer.step == "idle" or (peer.step == "dropping" and not rule.doubts_while_dropping)
        if hub.step == "dropping" and confirms:
            yield hub._replace(confirmed_by=hub.confirmed_by | {place})
        if may_rely_on(rule, hub, peer, place):
            yield Hub(hub.kind, hub.changes, "gone")


def fewest_copies(rule: Rule, kinds: tuple[str, ...]) -> int:
    """Returns the fewest copies that any change can be left with. Each hub begins with one of its own."""
    waiting = [tuple(Hub(kind, 1 << place) for place, kind in enumerate(kinds))]
    seen = set(waiting)
    fewest = len(kinds)
    while waiting and fewest > 0:
        world = waiting.pop()
        for own in range(len(world)):
            fewest = min(fewest, sum(hub.step != "gone" and hub.changes >> own & 1 for hub in world))
            for hub in steps_of(rule, world, own):
                after = tuple(hub if place == own else each for place, each in enumerate(world))
                if after not in seen:
                    seen.add(after)
                    waiting.append(after)
    return fewest


class Drops(unittest.TestCase):
    def test_no_order_loses_a_change(self) -> None:
        for pair in itertools.combinations_with_replacement((HOLDER, LEAVER), 2):
            for third in (HOLDER, LEAVER, OLDER):
                self.assertEqual(fewest_copies(Rule(), (*pair, third)), 1, (pair, third))

    def test_each_part_of_the_rule_is_needed(self) -> None:
        self.assertEqual(fewest_copies(Rule(asks=False), (HOLDER, HOLDER)), 0)
        self.assertEqual(fewest_copies(Rule(doubts_while_dropping=False), (HOLDER, HOLDER)), 0)
        self.assertEqual(fewest_copies(Rule(distrusts_leavers=False), (HOLDER, LEAVER)), 0)
        self.assertEqual(fewest_copies(Rule(distrusts_older=False), (HOLDER, OLDER)), 0)


if __name__ == "__main__":
    unittest.main()

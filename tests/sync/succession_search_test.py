"""Searches all orders in which voters lose their proof, are cloned, and are named again.

This is a model of "Naming a voter again" in sync/agreed/README.md. A decision is one step here, because
order_search_test covers the ballots. A request may be decided at any later time, also after its maker was
killed. Each weaker rule must lead to a fault, which shows that the search can find one.
"""

import unittest
from collections.abc import Iterator
from typing import NamedTuple

TWO_VOTES = "two stores vote under one id, or one that has forgotten its votes"
STRANGER = "a device has taken a seat"
OUSTED = "a clone has taken the seat of an original that the voters knew to be alive"
ENDLESS = "a seat has moved more often than stores have lost their proof"
UNDONE = "a change of the voters was undone"
STUCK = "a hub stays without its vote, although a majority is left"


class Rule(NamedTuple):
    takes_new_id: bool = True  # Also after a clean close.
    checks_prefix: bool = True
    names_predecessor: bool = True  # Otherwise each id of a store may follow each other one.
    heeds_links: bool = True
    heeds_objections: bool = True
    reads_voters: bool = True  # So that another change of the voters refuses the request.


class Id(NamedTuple):
    prefix: str  # Only that hub, and hubs that carry, can write under it.
    number: int


class Run(NamedTuple):
    store: str
    actor: Id
    had: frozenset[Id] = frozenset()  # The ids that this store has lost.
    is_linked: bool = True
    is_older: bool = False  # A release that neither claims, objects nor names.


class World(NamedTuple):
    voters: frozenset[Id]
    runs: tuple[Run, ...]
    events: tuple[str, ...]  # What may still happen, each once.
    claims: frozenset[tuple[Id, Id]] = frozenset()  # Heir and voter.
    objections: frozenset[Id] = frozenset()  # Heirs.
    request: tuple[frozenset[Id], Id, Id] | None = None  # The voters that it read, voter and heir.
    spare_moves: int = 0
    fault: str = ""


def with_run(world: World, place: int, run: Run) -> World:
    return world._replace(runs=(*world.runs[:place], run, *world.runs[place + 1:]))


def happen(rule: Rule, world: World, event: str) -> World:
    kind, store = event.split()
    place = "abcd".index(store)  # The clone is "d".
    if place >= len(world.runs):
        return world
    run = world.runs[place]
    fresh = Id(store, len(world.events) + 1)
    if kind == "remove":
        return world._replace(voters=frozenset(each for each in world.voters if each.prefix != store))
    if kind == "forge":  # A device names the hub's node in its seat, but has a prefix of its own.
        return world._replace(claims=world.claims | {(Id("device", 0), run.actor)})
    if kind == "cut":
        return with_run(world, place, run._replace(is_linked=not run.is_linked))
    if not rule.takes_new_id:
        return world._replace(fault=TWO_VOTES if kind != "move" and run.actor in world.voters else "")
    copy = Run(store, fresh, run.had | {run.actor}, is_older=run.is_older and kind != "clone")
    world = world._replace(spare_moves=world.spare_moves + 1)
    return world._replace(runs=(*world.runs, copy)) if kind == "clone" else with_run(world, place, copy)


def has_majority(world: World) -> bool:
    return 2 * sum(run.is_linked and run.actor in world.voters for run in world.runs) > len(world.voters)


def requests(rule: Rule, world: World) -> Iterator[World]:
    linked = [run for run in world.runs if run.is_linked]
    if not has_majority(world) or all(run.is_older for run in linked if run.actor in world.voters):
        return
    for heir, voter in world.claims:
        of_store = [run for run in linked if run.store == voter.prefix]
        is_there = heir.prefix == "device" or any(run.actor == heir for run in of_store)
        if voter not in world.voters or heir in world.voters or not is_there or not of_store:
            continue
        if rule.checks_prefix and heir.prefix != voter.prefix:
            continue
        has_rival = len(of_store) > 1 or of_store[0].actor == voter
        if (rule.heeds_links and has_rival) or (rule.heeds_objections and heir in world.objections):
            continue
        is_alive = heir in world.objections or any(run.actor == voter for run in linked)
        yield world._replace(request=(world.voters, voter, heir), fault=OUSTED if is_alive else "")


def decide(rule: Rule, world: World) -> World:
    assert world.request
    read, voter, heir = world.request
    world = world._replace(request=None)
    if read != world.voters:
        return world if rule.reads_voters else world._replace(fault=UNDONE)
    fault = STRANGER if heir.prefix == "device" else ENDLESS if world.spare_moves == 0 else ""
    return world._replace(voters=read - {voter} | {heir}, spare_moves=world.spare_moves - 1, fault=fault)


def own_steps(rule: Rule, world: World) -> Iterator[World]:
    """Yields what the hubs do by themselves."""
    for run in world.runs:
        if run.is_older or not run.is_linked:
            continue
        if run.actor in world.voters:
            heirs = {heir for heir, voter in world.claims if voter == run.actor}
            yield world._replace(objections=world.objections | heirs)
            continue
        for voter in world.voters:
            if voter in run.had if rule.names_predecessor else voter.prefix == run.store:
                yield world._replace(claims=world.claims | {(run.actor, voter)})
    if world.request is None:
        yield from requests(rule, world)
    elif has_majority(world):
        yield decide(rule, world)


def is_stuck(world: World) -> bool:
    """Returns whether a hub that is alone on its store lacks its vote. Call it when nothing more happens."""
    can_name = has_majority(world) and any(
        run.is_linked and not run.is_older and run.actor in world.voters for run in world.runs)
    return can_name and any(
        run.is_linked and not run.is_older and run.had & world.voters
        and sum(other.store == run.store for other in world.runs) == 1 for run in world.runs)


def faults(rule: Rule, events: tuple[str, ...], older: str = "") -> set[str]:
    runs = tuple(Run(store, Id(store, 0), is_older=store in older) for store in "abc")
    waiting = [World(frozenset(run.actor for run in runs), runs, events)]
    seen = set(waiting)
    found = set()
    while waiting:
        world = waiting.pop()
        if world.fault:
            found.add(world.fault)
            continue
        steps = [after for after in own_steps(rule, world) if after != world]
        if not steps and is_stuck(world):
            found.add(STUCK)
        for place, event in enumerate(world.events):
            rest = world.events[:place] + world.events[place + 1:]
            steps.append(happen(rule, world._replace(events=rest), event))
        waiting += set(steps) - seen
        seen.update(steps)
    return found


# A move, a restore of the files and a kill without a proof all look alike to the store.
CLONE = ("clone c", "cut c", "cut c", "restore c")
TWO_AT_ONCE = ("move b", "move c", "restore c", "remove a")
REMOVAL = ("move c", "remove c", "forge c", "cut a", "cut a")
SWAPS = ("clone c", "cut c", "cut c", "cut d")


class Succession(unittest.TestCase):
    def test_no_order_leads_to_a_fault(self) -> None:
        for events in CLONE, TWO_AT_ONCE, REMOVAL, SWAPS:
            for older in "", "a", "c", "ab":
                self.assertEqual(faults(Rule(), events, older), set(), (events, older))

    def test_each_part_of_the_rule_is_needed(self) -> None:
        self.assertIn(TWO_VOTES, faults(Rule(takes_new_id=False), CLONE))
        self.assertIn(STRANGER, faults(Rule(checks_prefix=False), REMOVAL))
        self.assertIn(OUSTED, faults(Rule(heeds_links=False), CLONE, older="c"))
        self.assertIn(OUSTED, faults(Rule(heeds_objections=False), CLONE))
        self.assertIn(UNDONE, faults(Rule(reads_voters=False), REMOVAL))
        self.assertIn(ENDLESS, faults(Rule(names_predecessor=False), SWAPS))


if __name__ == "__main__":
    unittest.main()

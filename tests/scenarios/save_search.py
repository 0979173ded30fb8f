"""Checks that a save is right, or shows a conflict, through each interface's own saving code.

Two users each save one edit of a record, offline and online. The judge in saving/ knows what they meant.
Three users then edit records for several rounds.
"""

import argparse
import collections
import contextlib
import itertools
import json
import random
import sys
from pathlib import Path
from typing import Any, NamedTuple

import features
from cluster import PATIENCE, Broken, Cluster
from drivers import exact
from play import Mismatch, Players
from saving import histories
from saving.oracle import Intent, Outcome, Shape, Verdict, spell
from saving.public_shapes import public_shapes
from saving.shapes import app_shapes

RIGHT_SHARE_MIN = 0.78  # A conflict for each pair of saves would be no repair.
RECORDS_PER_KEYSPACE = 500
ROUNDS = 6
WRONG_RUNS_SHOWN = 3  # Of each shape.
Verdicts = dict[str, collections.Counter[Verdict]]  # By the names of the shapes.


class Pair(NamedTuple):
    shape: Shape
    ada: Intent
    bob: Intent


class Users(Players):
    """Devices of one interface in a new keyspace."""

    def __init__(self, cluster: Cluster, interface: str, names: tuple[str, ...]) -> None:
        super().__init__(cluster, dict.fromkeys(names, interface), "saves")
        self.names = names
        self.call("hub", "counter.add", key="~sync/first", by=1)
        for name in names:
            self.call(name, "open")

    def answer(self, who: str, call: str, key: str, **arguments: Any) -> dict[str, Any]:
        step = {"call": call, "key": key, "pointer": "", "timeout_ms": PATIENCE * 500} | arguments
        return json.loads(exact.dumps(self.drivers[who].ask(step | {"keyspace": self.keyspace})))

    def read(self, key: str) -> tuple[Any, list[Any]]:
        """Returns a record and the values of its conflicts, which all users must see alike."""
        views = [
            (self.answer(who, "doc.get", key)["result"], self.answer(who, "doc.lost", key)["result"])
            for who in self.names
        ]
        if len({(spell(record), *sorted(map(spell, lost))) for record, lost in views}) > 1:
            raise Mismatch(f"the replicas differ: {views}")
        return views[0]

    def act(self, who: str, key: str, intent: Intent, base: Any) -> dict[str, Any]:
        if intent.add:
            answer = self.answer(who, "doc.add", key, pointer="/stock", by=intent.add)
        else:
            answer = self.answer(who, "doc.save", key, value=intent.json, base=base)
        if "error" in answer and not (intent.add and answer["error"] == "wrong_type"):
            raise Mismatch(f"{intent.name} gave {answer}")
        return answer


def outcomes_of(users: Users, pairs: list[Pair], is_online: bool) -> list[Outcome]:
    """If it is online, Bob saves after Ada's save has arrived. His form still has the old base."""
    records = {str(at): pair for at, pair in enumerate(pairs)}
    for key, (shape, _, _) in records.items():
        users.call("ada", "doc.put", key=key, value=shape.earlier or shape.start, declared=shape.declared)
        if shape.earlier:
            users.call("ada", "doc.put", key=key, value=shape.start)
    users.sync()
    with contextlib.nullcontext() if is_online else users.relay.holding():
        adas = [users.act("ada", key, pair.ada, pair.shape.start) for key, pair in records.items()]
        if is_online:
            users.sync()
        bobs = [users.act("bob", key, pair.bob, pair.shape.start) for key, pair in records.items()]
    users.sync()
    return [
        Outcome(*users.read(key), {"result": False} in answers, any("error" in each for each in answers))
        for key, *answers in zip(records, adas, bobs)
    ]


def search_pairs(cluster: Cluster, interface: str, pairs: list[Pair]) -> Verdicts:
    verdicts: Verdicts = collections.defaultdict(collections.Counter)
    for first, is_online in itertools.product(range(0, len(pairs), RECORDS_PER_KEYSPACE), (False, True)):
        batch = pairs[first:][:RECORDS_PER_KEYSPACE]
        outcomes = outcomes_of(Users(cluster, interface, ("ada", "bob")), batch, is_online)
        for (shape, ada, bob), outcome in zip(batch, outcomes):
            verdict = shape.verdict(ada, bob, outcome)
            verdicts[shape.name][verdict] += 1
            if verdict == Verdict.WRONG and verdicts[shape.name][verdict] <= WRONG_RUNS_SHOWN:
                run = f"{shape.name}, {'online' if is_online else 'offline'}: {ada.name} | {bob.name}"
                print(f"failed check: [{interface}] {run}: {outcome}", flush=True)
    return verdicts


def search_histories(cluster: Cluster, interface: str, seeds: range) -> int:
    """Returns how many histories have ended wrong."""
    users = Users(cluster, interface, ("ada", "bob", "eve"))
    running = {str(seed): histories.History(seed) for seed in seeds}
    for key, history in running.items():
        users.call("ada", "doc.put", key=key, value=history.start, declared=histories.DECLARED)
    users.sync()
    forms = {(key, who): history.start for key, history in running.items() for who in users.names}
    for _ in range(ROUNDS):
        with users.relay.holding():
            for (key, history), who in itertools.product(running.items(), users.names):
                if history.chance.random() < 0.5:  # Otherwise the form stays open, and misses this round.
                    continue
                value = history.edited(who, forms[key, who])
                users.act(who, key, Intent(history.log[-1], value), forms[key, who])
                users.act(who, key, Intent("add 3", None, add=3), None)
                history.stock += 3
                del forms[key, who]
        users.sync()
        for key, history in list(running.items()):
            record, lost = users.read(key)
            forms = {(key, who): record for who in users.names} | forms
            if fault := history.fault_in(record, lost):
                print(f"failed check: [{interface}] history {key}: {fault}", *history.log, sep="\n  ")
                del running[key]
    return len(seeds) - len(running)


def sample_of(pairs: list[Pair], size: int, seed: int) -> list[Pair]:
    """Draws one pair from each of `size` equal stretches, so each shape keeps its weight."""
    chance, size = random.Random(seed), min(size, len(pairs))
    bounds = [len(pairs) * at // max(size, 1) for at in range(size + 1)]
    return [pairs[chance.randrange(*stretch)] for stretch in itertools.pairwise(bounds)]


def print_table(verdicts: Verdicts) -> None:
    print(" " * 28 + "".join(f"{each.value:>19}" for each in Verdict))
    for name, counts in verdicts.items():
        print(f"{name:28}" + "".join(f"{counts[each]:19}" for each in Verdict))


def check(cluster: Cluster, interface: str, options: argparse.Namespace) -> list[bool]:
    """Returns for each search whether it has passed."""
    passed = []
    for family, shapes in ("app", app_shapes(options.seed)), ("public", public_shapes()):
        chosen = [shape for shape in shapes if options.only in shape.name]
        pairs = [Pair(shape, *intents) for shape in chosen for intents in itertools.product(*shape.intents)]
        if not options.all:
            pairs = sample_of(pairs, options.pairs, options.seed)
        if not pairs:
            continue
        verdicts = search_pairs(cluster, interface, pairs)
        if options.all:
            print_table(verdicts)
        total = sum(verdicts.values(), collections.Counter())
        share = total[Verdict.RIGHT] / total.total()
        has_too_few = family == "app" and share < RIGHT_SHARE_MIN and not options.only
        summary = f"{total[Verdict.WRONG]} of {total.total()} runs are silently wrong, {share:.1%} are right"
        print(f"{'failed check: ' * has_too_few}[{interface}] {family} shapes: {summary}", flush=True)
        passed.append(not total[Verdict.WRONG] and not has_too_few)
    if options.only in "histories":
        seeds = range(options.seed * 1000, options.seed * 1000 + (500 if options.all else 10))
        wrong = search_histories(cluster, interface, seeds)
        print(f"[{interface}] {wrong} of {len(seeds)} histories are silently wrong", flush=True)
        passed.append(not wrong)
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("interfaces", nargs="+", choices=features.INTERFACES)
    parser.add_argument("--all", action="store_true", help="run all pairs, and more histories")
    parser.add_argument("--pairs", type=int, default=200, help="the size of the sample otherwise")
    parser.add_argument("--seed", type=int, default=1, help="draws the sample, mixed saves and histories")
    parser.add_argument("--only", default="", metavar="TEXT", help="a part of a shape's name, or histories")
    parser.add_argument("--wheel", type=Path, help="the Python package, unless it is installed")
    options = parser.parse_args()

    passed = []
    for interface in options.interfaces:
        try:
            with contextlib.ExitStack() as stack:
                passed += check(Cluster(stack, options.wheel, False), interface, options)
        except (Mismatch, Broken, OSError) as error:
            print(f"failed check: [{interface}] the search ends here: {' '.join(str(error).split())}")
            passed.append(False)
    print(f"{passed.count(True)} passed, {passed.count(False)} failed, 0 skipped")
    return 0 if passed and all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())

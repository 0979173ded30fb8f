"""Compares changes in memory with those of pycrdt, in microseconds of processor time for each operation.

Both libraries take turns, and the best of several rounds counts. Marks each row that pycrdt wins.
Exits with 1 if that is a new loss, or if a known loss has grown.
"""

import argparse
import contextlib
import gc
import importlib
import importlib.metadata
import sys
import time
from collections.abc import Callable
from typing import Any

import syncline

pycrdt: Any = importlib.import_module("pycrdt")
BATCH = 1000
NAMES = [f"field{number}" for number in range(BATCH)]
# The rows that bench/README.md reports as lost, each with the ratio below which the loss has grown.
KNOWN_LOSSES = {("set a field of a document", f"{BATCH:,} in one"): 0.75}
Work = Callable[[Any, int], None]


def set_fields(fields: Any, turn: int) -> None:
    for name in NAMES:
        fields[name] = turn


def type_text(text: Any, turn: int) -> None:
    for at in range(turn * BATCH, (turn + 1) * BATCH):
        text.insert(at, "a")


def put_orders(orders: Any, turn: int) -> None:
    for name in NAMES:
        orders[f"{turn}/{name}"] = {"status": "open", "total": turn, "lines": ["tea", "jam"]}


def put_their_orders(orders: Any, turn: int) -> None:
    """A plain dict would be one value there, whose concurrent edits don't merge."""
    for name in NAMES:
        orders[f"{turn}/{name}"] = pycrdt.Map(
            {"status": "open", "total": turn, "lines": pycrdt.Array(["tea", "jam"])}
        )


def timed(turns: int, run: Callable[[int], None]) -> float:
    gc.collect()
    start = time.process_time()
    for turn in range(turns):
        run(turn)
    return (time.process_time() - start) / (turns * BATCH) * 1e6


def ours(target: Callable[[Any], Any], work: Work, is_batch: bool, turns: int) -> float:
    with syncline.open() as db:
        shop = db.keyspace("shop")
        shop["doc"] = {}

        def run(turn: int) -> None:
            if not is_batch:
                return work(target(shop), turn)
            with shop.update() as tx:
                work(target(tx), turn)

        return timed(turns, run)


def theirs(kind: Any, work: Work, is_batch: bool, turns: int) -> float:
    doc = pycrdt.Doc()
    target = doc.get("target", type=kind)

    def run(turn: int) -> None:
        with doc.transaction() if is_batch else contextlib.nullcontext():
            work(target, turn)

    return timed(turns, run)


def our_blocks(turns: int) -> float:
    with syncline.open() as db:
        shop = db.keyspace("shop")

        def run(turn: int) -> None:
            for name in NAMES:
                with shop.update() as tx:
                    tx.map("map")[name] = turn

        return timed(turns, run)


def their_blocks(turns: int) -> float:
    doc = pycrdt.Doc()
    fields = doc.get("target", type=pycrdt.Map)

    def run(turn: int) -> None:
        for name in NAMES:
            with doc.transaction():
                fields[name] = turn

    return timed(turns, run)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args().rounds
    cases: list[tuple[str, Callable[[Any], Any], Work, Any, Work, int]] = [
        ("set a field of a map", lambda scope: scope.map("map"), set_fields, pycrdt.Map, set_fields, 20),
        ("set a field of a document", lambda scope: scope.doc("doc"), set_fields, pycrdt.Map, set_fields, 20),
        ("put a new document", lambda scope: scope, put_orders, pycrdt.Map, put_their_orders, 5),
        ("type a character", lambda scope: scope.text("text"), type_text, pycrdt.Text, type_text, 5),
    ]
    version = importlib.metadata.version("pycrdt")
    print(f"| us for each operation | changes | syncline | pycrdt {version} | ratio |")
    print("|---|---|---|---|---|")
    misses = []

    def report(name: str, changes: str, pairs: list[tuple[float, float]]) -> None:
        here, there = min(pair[0] for pair in pairs), min(pair[1] for pair in pairs)
        ratio = there / here
        misses.append(ratio < KNOWN_LOSSES.get((name, changes), 1))
        verdict = " MISSED" if misses[-1] else " (a known loss)" if ratio < 1 else ""
        print(f"| {name} | {changes} | {here:.2f} | {there:.2f} | {ratio:.2f}{verdict} |", flush=True)

    for name, target, work, kind, their_work, turns in cases:
        for is_batch in (False, True):
            pairs = [
                (ours(target, work, is_batch, turns), theirs(kind, their_work, is_batch, turns))
                for _ in range(rounds)
            ]
            report(name, f"{BATCH:,} in one" if is_batch else "single", pairs)
    report(cases[0][0], "single, in a block", [(our_blocks(20), their_blocks(20)) for _ in range(rounds)])
    return 1 if any(misses) else 0


if __name__ == "__main__":
    sys.exit(main())

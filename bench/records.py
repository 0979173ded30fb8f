#!/usr/bin/env python3
"""Measures real records in files, and prints ratios to other systems in the same run.

Each system takes the records under random keys, with durable commits. It then reads all of them, and copies
them to a new peer. PostgreSQL takes part if it is installed, and the three daemons need wrk. A million
records need up to 10 GB of disk. Exits with 1 if a ratio misses its limit.
"""

import argparse
import contextlib
import itertools
import json
import random
import shutil
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Iterator
from pathlib import Path

from record_systems import (
    Figures,
    Postgres,
    Rows,
    measure_cluster,
    measure_daemon,
    measure_daemon_edits,
    measure_sqlite,
    measure_sqlite_edits,
)

# Each has a figure of ours, the system and figure to divide by, and the greatest ratio that is allowed.
RATIOS = (
    ("import, s", "SQLite", "import, s", 3),
    ("import, s", "PostgreSQL", "import, s", None),
    ("import, s", "earlier", "import, s", None),
    ("written by the import, MB", "JSON", "size, MB", None),
    ("new peer, s", "SQLite", "import, s", 1.5),
    ("new peer, s", "PostgreSQL", "new peer, s", None),
    ("export, s", "PostgreSQL", "export, s", None),
    ("export, s", "earlier", "export, s", None),
    ("disk, MB", "JSON", "size, MB", 2),
    ("memory, MB", "JSON", "size, MB", None),
    ("written, kB", "SQLite", "written, kB", 2.6),
    ("written, kB", "earlier", "written, kB", None),
    ("writes a second", "earlier", "writes a second", None),
)


def fetch_sample(folder: Path) -> Path:
    movies = folder / "node_modules/vega-datasets/data/movies.json"
    if not movies.exists() and shutil.which("npm"):
        folder.mkdir(parents=True, exist_ok=True)
        quiet = "--ignore-scripts", "--no-package-lock", "--no-audit", "--no-fund"
        subprocess.run(["npm", "install", "--prefix", folder, *quiet, "vega-datasets@3.3.1"], stdout=2)
    if not movies.exists():
        sys.exit("npm couldn't install vega-datasets: pass a JSON array of objects as --records")
    return movies


def rows_of(sample: Path, count: int) -> Rows:
    records = json.loads(sample.read_bytes())
    if not records or not all(isinstance(record, dict) for record in records):
        sys.exit(f"{sample} must have a JSON array of objects")
    bits = random.Random(count)
    keys = (str(uuid.UUID(bytes=bits.randbytes(16))) for _ in range(count))
    encode = json.JSONEncoder(separators=(",", ":")).encode
    return [(key, encode(record | {"id": key})) for key, record in zip(keys, itertools.cycle(records))]


@contextlib.contextmanager
def scratch() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="records-") as name:
        yield Path(name)


def measure_memory(program: Path, rows: Rows) -> Figures:
    lines = "".join(f"{key}\t{text}\n" for key, text in rows)
    printed = subprocess.check_output([program, "memory", "/dev/stdin"], input=lines.encode())
    return {"memory, MB": json.loads(printed)["bytes"] / 1e6}


def measure_all(daemons: dict[str, Path], rows: Rows) -> dict[str, Figures]:
    results = {"JSON": {"size, MB": sum(len(text) for _, text in rows) / 1e6}}
    with scratch() as folder:
        results["SQLite"] = measure_sqlite(folder, rows)
    for name, program in daemons.items():
        with scratch() as folder:
            results[name] = measure_daemon(program, folder, rows)
    if postgres := Postgres.find():
        with scratch() as folder:
            results["PostgreSQL"] = postgres.measure(folder, rows)
    else:
        print("PostgreSQL was skipped: it isn't installed")
    return results


def report(title: str, results: dict[str, Figures]) -> bool:
    """Prints the figures and their ratios. Returns whether all ratios keep their limits."""
    print(title)
    for system, figures in results.items():
        print(f"  {system:12}" + "   ".join(f"{name}: {value:.2f}" for name, value in figures.items()))
    keeps_limits = True
    for ours, system, theirs, limit in RATIOS:
        if ours not in results["Syncline"] or system not in results:
            continue
        ratio = results["Syncline"][ours] / results[system][theirs]
        is_missed = limit is not None and ratio > limit
        keeps_limits &= not is_missed
        label = f"{ours.partition(',')[0]} / {system} {theirs.partition(',')[0]}"
        print(f"  {label:44}{ratio:6.2f}" + (f"  at most {limit}" if limit else "") + ": missed" * is_missed)
    print(flush=True)
    return keeps_limits


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, epilog="TMPDIR chooses the disk.")
    parser.add_argument("--build", type=Path, default="build/release", help="the folder of the build")
    parser.add_argument("--records", type=Path, help="a JSON array; by default the movies of vega-datasets")
    parser.add_argument("--earlier", type=Path, help="an earlier daemon to compare with")
    parser.add_argument("--counts", type=int, nargs="*", default=[100_000, 1_000_000], help="of records")
    parser.add_argument("--seconds", type=int, default=40, help="of writes into three daemons, or 0")
    options = parser.parse_args()
    for file in options.build / "service/syncline", options.records, options.earlier:
        if file and not file.is_file():
            parser.error(f"{file} doesn't exist")
    if any(count < 1 for count in options.counts):
        parser.error("each count must be at least 1")
    return options


def main() -> int:
    options = parse_options()
    daemons = {"Syncline": options.build.resolve() / "service/syncline"}
    if options.earlier:
        daemons["earlier"] = options.earlier.resolve()
    library = options.build / "bench/records_bench"
    with scratch() as folder:
        results = {name: measure_daemon_edits(program, folder / name) for name, program in daemons.items()}
        keeps_limits = report("a lone small edit", results | {"SQLite": measure_sqlite_edits(folder)})
    for count in options.counts:
        rows = rows_of(options.records or fetch_sample(options.build / "bench/record_data"), count)
        results = measure_all(daemons, rows)
        if library.exists():
            results["Syncline"] |= measure_memory(library, rows)
        else:
            print(f"the memory was skipped: {library} isn't built")
        keeps_limits &= report(f"{count:,} records", results)
    if options.seconds > 0 and shutil.which("wrk"):
        results = {}
        for name, program in daemons.items():
            with scratch() as folder:
                results[name] = measure_cluster(program, folder, options.seconds)
        report("documents from 64 callers into three daemons", results)
    elif options.seconds > 0:
        print("the three daemons were skipped: wrk isn't installed")
    return 0 if keeps_limits else 1


if __name__ == "__main__":
    sys.exit(main())

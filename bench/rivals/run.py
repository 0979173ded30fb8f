#!/usr/bin/env python3
"""Compares Syncline with the native builds of yrs, Loro, Automerge, diamond-types and crdts.

`make rivals-bench` builds Syncline's driver, and runs this from the project's root. It prints the tables of
bench/README.md, which explains them and says where to get the recordings of texts.

The first run builds the rivals with cargo 1.95 or newer, in the folder RIVALS_BUILD or build/rivals. Their
scripts stay there, so that a profiler can run `DRIVER syncline SCRIPT FOLDER`.
"""

import argparse
import re
import shutil
import subprocess
import sys
import textwrap
import time
from pathlib import Path

import counting
import tables
from playing import Player, measure
from recordings import BUILD
from script import Script
from workloads import JOBS, LARGE

HERE = Path(__file__).resolve().parent
OURS = ("syncline", "alone")
OPTIONAL_RIVALS = ("automerge", "diamond", "loro")  # The features of Cargo.toml.
OUR_SECONDS_MAX = 60
SIZES = {"large": LARGE, "small": LARGE // 10}


def built_rivals(libraries: list[str]) -> Path:
    """Returns the rivals' driver. Builds it from a copy of its sources, so that the tree stays clean."""
    folder = BUILD / "rust"
    features = [name for name in OPTIONAL_RIVALS if name in libraries]
    program = folder / "-".join(["rivals", *features])
    folder.mkdir(parents=True, exist_ok=True)
    for name in ("Cargo.toml", "rivals.rs"):
        copy = folder / name
        if not copy.exists() or copy.read_bytes() != (HERE / name).read_bytes():
            for outdated in folder.glob("rivals*"):
                if not outdated.suffix:
                    outdated.unlink()
            shutil.copyfile(HERE / name, copy)
    if not program.exists():
        if not shutil.which("cargo"):
            sys.exit("the rivals need cargo: install it, or pass --libraries syncline alone")
        build = ["cargo", "build", "--release", "--target-dir", "target", "--features", ",".join(features)]
        if subprocess.run(build, cwd=folder).returncode:
            sys.exit(f"cargo couldn't build the rivals in {folder}: its messages above say why")
        shutil.copy(folder / "target/release/rivals", program)
    return program


def players_of(options: argparse.Namespace) -> dict[str, Player]:
    drivers = {"": options.driver} | ({tables.OTHER: options.ours} if options.ours else {})
    players = {}
    for library in options.libraries:
        if library in tables.RIVALS:
            players[library] = Player(built_rivals(options.libraries), library, options.limit, is_rival=True)
            continue
        for ending, driver in drivers.items():
            if not driver.is_file():
                sys.exit(f"{driver} doesn't exist: `make rivals-bench` builds a driver")
            players[library + ending] = Player(driver.resolve(), library, OUR_SECONDS_MAX, is_rival=False)
    return players


def run_job(name: str, players: dict[str, Player], options: argparse.Namespace) -> list[tables.Result]:
    began = time.monotonic()
    script, size = Script(), SIZES[options.size]
    try:
        JOBS[name].write(script, size)
    except FileNotFoundError as error:
        print(f"{name}: skipped, because {error.filename} is missing", file=sys.stderr)
        return []
    path = BUILD / "scripts" / f"{name}.{size}"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(script.text().encode())
    able = {title: player for title, player in players.items() if player.library in JOBS[name].libraries}
    if options.instructions:
        units = counting.units(script)
        figures = {title: [counting.count(player, script, path)] for title, player in able.items()}
    else:
        units, figures = script.units(), measure(able, script, path, options.rounds)
    print(f"{name}: {time.monotonic() - began:.1f} s", file=sys.stderr)
    return list(tables.results_of(units, figures))


def main() -> None:
    libraries = [*OURS, *tables.RIVALS]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    add = parser.add_argument
    add("jobs", nargs="?", default="", help=textwrap.fill("a pattern over: " + " ".join(JOBS), 80))
    add("--size", choices=SIZES, default="large", help="small is a tenth of large, which is the default")
    add("--rounds", type=int, default=3, help="the figures are the medians of so many rounds (default 3)")
    add("--instructions", action="store_true", help="count instructions with valgrind instead of timing")
    add("--limit", type=float, default=2, help="a rival's processor seconds for one job (default 2)")
    add("--libraries", nargs="+", choices=libraries, default=libraries, help="only these take part")
    add("--driver", type=Path, default=Path("build/release/bench/rivals_driver"), help="Syncline's driver")
    add("--ours", type=Path, metavar="PROGRAM", help="another build's driver; a last table compares the two")
    options = parser.parse_args()
    names = [name for name in JOBS if re.search(options.jobs, name)]
    if not names:
        parser.error(f"no job matches '{options.jobs}': --help lists them")
    if options.instructions and not shutil.which("valgrind"):
        parser.error("--instructions needs valgrind: install it")

    players = players_of(options)
    results = [row for name in names for row in run_job(name, players, options)]
    print(tables.instructions_report(results) if options.instructions else tables.report(results))
    if options.ours:
        print("\n" + tables.comparison(results))


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Measures how fast daemons read: all records by `export`, and single keys over HTTP from 64 callers.

The systems take turns, and each figure is the median of the rounds. PostgreSQL and Redis take part if they
are installed. Needs wrk.
"""

import argparse
import contextlib
import json
import re
import resource
import shutil
import socket
import statistics
import subprocess
import sys
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from record_systems import Daemon, Figures, Postgres, Rows, require, serving, stopwatch
from records import fetch_sample, rows_of, scratch

CALLERS = 64
READ_KEYS = 100
SALE = {"buyer": "b-2210", "state": "sent", "day": 20260302, "item": "A crate of lemons", "price": 24.5,
        "gift": True, "town": "Porto", "remark": "Back door"}
KEY_PATH = "/v1/data?keyspace=sales&key="
WRK_SCRIPT = f"""
n = 0
request = function()
  n = n + 1
  return wrk.format("GET", "{KEY_PATH}" .. n % {READ_KEYS})
end
"""


def processor_seconds(pid: int) -> float:
    threads = Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9


def processor_seconds_of_commands() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def read_figures(pid: int, load: Callable[[], tuple[int, float]]) -> Figures:
    """`load` returns how many reads it made, and how many a second."""
    before = processor_seconds(pid)
    reads, rate = load()
    spent = processor_seconds(pid) - before
    return {"reads a second": rate, "processor for a read, µs": spent / reads * 1e6}


def fill(daemon: Daemon, rows: Rows) -> None:
    daemon.run("import", "records", "--key-member", "id", given="\n".join(text for _, text in rows).encode())
    for key in range(READ_KEYS):
        url, body = f"{daemon.url}{KEY_PATH}{key}", json.dumps({"value": SALE}).encode()
        urllib.request.urlopen(urllib.request.Request(url, body, method="PUT")).close()


def measure_daemon(daemon: Daemon, records: int, script: Path, seconds: int) -> Figures:
    def load() -> tuple[int, float]:
        options = "--threads=1", f"--connections={CALLERS}", f"--duration={seconds}", f"--script={script}"
        printed = subprocess.check_output(["wrk", *options, daemon.url], text=True)
        require("Non-2xx" not in printed, "all reads succeed")
        reads, rate = re.findall(r"(\d+) requests in.*Requests/sec:\s*(\S+)", printed, re.DOTALL)[0]
        return int(reads), float(rate)

    figures: Figures = {}
    before = processor_seconds(daemon.pid) + processor_seconds_of_commands()
    with stopwatch(figures, "export"):
        exported = daemon.run("export", "records")
    figures["processor for it, s"] = processor_seconds(daemon.pid) + processor_seconds_of_commands() - before
    require(exported.count(b"\n") == records + 2, "the export has a line for each record")
    return figures | read_figures(daemon.pid, load)


def measure_postgres(postgres: Postgres, rows: Rows) -> Figures:
    with scratch() as folder:
        return {"export, s": postgres.measure(folder, rows)["export, s"]}


@contextlib.contextmanager
def serving_redis(folder: Path) -> Iterator[tuple[int, int]]:
    """Yields the process and its port."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    serve = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", str(folder), "--save", ""]
    with subprocess.Popen(serve, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout
            require(any("Ready to accept" in line for line in process.stdout), "Redis starts")
            yield process.pid, port
        finally:
            process.terminate()


def measure_redis(seconds: int) -> Figures:
    def run(test: str, count: int) -> tuple[int, float]:
        options = f"-p {port} -t {test} -n {count} -c {CALLERS} -r {READ_KEYS} -d {len(json.dumps(SALE))}"
        printed = subprocess.check_output(["redis-benchmark", "--csv", *options.split()], text=True)
        return count, float(printed.splitlines()[-1].split('"')[3])

    with scratch() as folder, serving_redis(folder) as (pid, port):
        run("set", 20 * READ_KEYS)
        return read_figures(pid, lambda: run("get", 50_000 * seconds))


def report(rounds: dict[str, list[Figures]]) -> None:
    medians = {system: {name: statistics.median(each[name] for each in runs) for name in runs[0]}
               for system, runs in rounds.items()}
    for system, figures in medians.items():
        print(f"{system:12}" + "   ".join(f"{name}: {value:.2f}" for name, value in figures.items()))
    ours = medians.pop("Syncline")
    for system, theirs in medians.items():
        if "export, s" in theirs:
            print(f"export: {theirs['export, s'] / ours['export, s']:.2f} times as fast as {system}")
        if "reads a second" in theirs:
            print(f"reads: {ours['reads a second'] / theirs['reads a second']:.2f} times as fast as {system}")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=Path, default="build/release/service/syncline", help="the daemon")
    parser.add_argument("--earlier", type=Path, help="an earlier daemon to compare with")
    parser.add_argument("--records", type=Path, help="a JSON array; by default the movies of vega-datasets")
    parser.add_argument("--count", type=int, default=100_000, help="of records")
    parser.add_argument("--seconds", type=int, default=3, help="of reads in each round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--no-rivals", action="store_true", help="leave out PostgreSQL and Redis")
    options = parser.parse_args()
    for file in options.program, options.earlier, options.records:
        if file and not file.is_file():
            parser.error(f"{file} doesn't exist")
    if min(options.count, options.seconds, options.rounds) < 1:
        parser.error("the count, the seconds and the rounds must be at least 1")
    if not shutil.which("wrk"):
        sys.exit("wrk isn't installed: install the package wrk")
    return options


def main() -> None:
    options = parse_options()
    rows = rows_of(options.records or fetch_sample(Path("build/release/bench/record_data")), options.count)
    systems: dict[str, Callable[[], Figures]] = {}
    with scratch() as folder, contextlib.ExitStack() as daemons:
        script = folder / "get.lua"
        script.write_text(WRK_SCRIPT)
        for name, program in ("Syncline", options.program), ("earlier", options.earlier):
            if program:
                daemon = daemons.enter_context(serving(program.resolve(), folder / name))
                fill(daemon, rows)
                systems[name] = partial(measure_daemon, daemon, len(rows), script, options.seconds)
        if not options.no_rivals and (postgres := Postgres.find()):
            systems["PostgreSQL"] = partial(measure_postgres, postgres, rows)
        if not options.no_rivals and shutil.which("redis-server"):
            systems["Redis"] = partial(measure_redis, options.seconds)
        rounds = [{name: measure() for name, measure in systems.items()} for _ in range(options.rounds)]
    report({name: [each[name] for each in rounds] for name in systems})


if __name__ == "__main__":
    main()

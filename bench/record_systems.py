"""The systems that records.py compares. Each works in an empty folder, and ends its servers."""

import contextlib
import http.client
import os
import re
import shutil
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

Rows = list[tuple[str, str]]  # Keys with their JSON.
Figures = dict[str, float]

ROWS_PER_COMMIT = 1_000
LONE_EDITS = 3_000
PATIENCE_SECONDS = 1_800
WRK_SCRIPT = """
wrk.method = "PUT"
wrk.body = '{"buyer":"b-2210","state":"sent","day":20260302,"item":"A crate of lemons",' ..
           '"price":24.5,"gift":true,"town":"Porto","remark":"Back door"}'
request = function()
  local key = ("%x-%x"):format(math.random(1e9), math.random(1e9))
  return wrk.format(nil, "/v1/documents?keyspace=records&key=sale/" .. key)
end
"""


def require(holds: object, what: str) -> None:
    if not holds:
        sys.exit(f"benchmark failed: expected that {what}")


def wait_until(holds: Callable[[], object], what: str) -> None:
    started = time.perf_counter()
    while not holds():
        require(time.perf_counter() - started < PATIENCE_SECONDS, what)
        time.sleep(0.05)


@contextlib.contextmanager
def stopwatch(figures: Figures, name: str) -> Iterator[None]:
    started = time.perf_counter()
    yield
    figures[f"{name}, s"] = time.perf_counter() - started


def megabytes_in(folder: Path) -> float:
    return sum(file.stat().st_size for file in folder.rglob("*") if file.is_file()) / 1e6


def io_bytes(pid: int, kind: str) -> int:
    """Returns what a process has written: `wchar` to all files and sockets, `write_bytes` to disks."""
    return int(Path(f"/proc/{pid}/io").read_text().partition(f"{kind}:")[2].split()[0])


def commits_of(rows: Rows) -> Iterator[Rows]:
    for first in range(0, len(rows), ROWS_PER_COMMIT):
        yield rows[first:first + ROWS_PER_COMMIT]


@dataclass
class Daemon:
    command: list[str]
    url: str
    address: str
    pid: int

    def run(self, *words: str, given: bytes = b"") -> bytes:
        return subprocess.check_output([*self.command, *words], input=given)

    def wait_for(self, key: str) -> None:
        get = [*self.command, "get", "records", key]
        wait_until(lambda: subprocess.run(get, capture_output=True).returncode == 0, f"a peer gets {key}")


@contextlib.contextmanager
def serving(program: Path, folder: Path) -> Iterator[Daemon]:
    command = [str(program), "--data", str(folder)]
    serve = [*command, "serve", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--log-level", "error"]
    with subprocess.Popen(serve, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout
            addresses = re.findall(r"127\.0\.0\.1:\d+", process.stdout.readline())
            require(len(addresses) == 2, f"{program} starts")
            yield Daemon(command, f"http://{addresses[0]}", addresses[1], process.pid)
        finally:
            process.terminate()


def measure_daemon(program: Path, folder: Path, rows: Rows) -> Figures:
    figures: Figures = {}
    lines = "".join(text + "\n" for _, text in rows).encode()
    with serving(program, folder / "first") as first, serving(program, folder / "peer") as peer:
        before = io_bytes(first.pid, "write_bytes")
        with stopwatch(figures, "import"):
            first.run("import", "records", "--key-member", "id", given=lines)
        figures["written by the import, MB"] = (io_bytes(first.pid, "write_bytes") - before) / 1e6
        with stopwatch(figures, "export"):
            exported = first.run("export", "records")
        require(exported.count(b"\n") == len(rows) + 2, "the export has a line for each record")
        with stopwatch(figures, "new peer"):
            peer.run("join", first.address)
            peer.wait_for(rows[-1][0])
        require(peer.run("export", "records") == exported, "the peer has the same records")
    return figures | {"disk, MB": megabytes_in(folder / "first")}


def measure_cluster(program: Path, folder: Path, seconds: int) -> Figures:
    script = folder / "put.lua"
    script.write_text(WRK_SCRIPT)
    with contextlib.ExitStack() as stack:
        first, *peers = (stack.enter_context(serving(program, folder / name)) for name in "abc")

        def reach_peers(key: str) -> None:
            first.run("put", "records", key, "true")
            for peer in peers:
                peer.wait_for(key)

        for peer in peers:
            peer.run("join", first.address)
        reach_peers("begin")
        load = ["wrk", "--threads=1", "--connections=64", f"--duration={seconds}", f"--script={script}"]
        printed = subprocess.check_output([*load, first.url], text=True)
        require("Non-2xx" not in printed, "all writes succeed")
        figures = {"writes a second": float(printed.partition("Requests/sec:")[2].split()[0])}
        with stopwatch(figures, "lag at the end"):
            reach_peers("end")
    return figures


def measure_lone_edits(pid: int, put: Callable[[str, str], object]) -> Figures:
    """Returns what a process writes for a commit that adds one small record. That includes checkpoints."""
    before = io_bytes(pid, "wchar")
    for number in range(LONE_EDITS):
        put(f"note-{number:05}", f'{{"text":"note {number}"}}')
    return {"written, kB": (io_bytes(pid, "wchar") - before) / LONE_EDITS / 1e3}


def measure_daemon_edits(program: Path, folder: Path) -> Figures:
    with serving(program, folder) as daemon:
        link = http.client.HTTPConnection(daemon.url.removeprefix("http://"))

        def put(key: str, text: str) -> None:
            link.request("PUT", f"/v1/documents?keyspace=records&key={key}", text)
            answer = link.getresponse()
            require(answer.read() and answer.status == 200, "an edit is written")

        return measure_lone_edits(daemon.pid, put)


def measure_sqlite_edits(folder: Path) -> Figures:
    with open_sqlite(folder) as database:
        database.isolation_level = None
        insert = "INSERT INTO records VALUES (?, ?)"
        return measure_lone_edits(os.getpid(), lambda *row: database.execute(insert, row))


@contextlib.contextmanager
def open_sqlite(folder: Path) -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect(folder / "records.db")) as database:
        database.execute("PRAGMA journal_mode = WAL")
        database.execute("PRAGMA synchronous = FULL")
        database.execute("CREATE TABLE records (id TEXT PRIMARY KEY, body TEXT)")
        yield database


def measure_sqlite(folder: Path, rows: Rows) -> Figures:
    figures: Figures = {}
    with open_sqlite(folder) as database:
        with stopwatch(figures, "import"):
            for commit in commits_of(rows):
                with database:
                    database.executemany("INSERT INTO records VALUES (?, json(?))", commit)
        with stopwatch(figures, "export"):
            read = list(database.execute("SELECT id, body FROM records ORDER BY id"))
        require(len(read) == len(rows), "SQLite has all records")
    return figures | {"disk, MB": megabytes_in(folder)}


@dataclass
class Postgres:
    """Its servers listen only on sockets in their folders."""

    programs: Path

    @staticmethod
    def find() -> "Postgres | None":
        found = shutil.which("pg_ctl") or max(Path("/usr/lib/postgresql").glob("*/bin/pg_ctl"), default=None)
        return Postgres(Path(found).resolve().parent) if found else None

    def measure(self, folder: Path, rows: Rows) -> Figures:
        figures: Figures = {}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            shutil.chown(folder, "nobody")
        script = "".join(map(self._insert_of, commits_of(rows)))
        with self._serving(folder / "first") as first, self._serving(folder / "peer") as peer:
            first("CREATE PUBLICATION everything FOR ALL TABLES")
            with stopwatch(figures, "import"):
                first(script)
            with stopwatch(figures, "export"):
                exported = first("COPY (TABLE records ORDER BY id) TO STDOUT")
            require(exported.count(b"\n") == len(rows), "PostgreSQL has all records")
            with stopwatch(figures, "new peer"):
                source = f"host={folder}/first user=postgres"
                peer(f"CREATE SUBSCRIPTION peer CONNECTION '{source}' PUBLICATION everything")
                last = f"SELECT id FROM records WHERE id = '{rows[-1][0]}'"
                wait_until(lambda: peer(last), "the subscriber gets the records")
            figures["disk without log, MB"] = int(first("SELECT pg_total_relation_size('records')")) / 1e6
        return figures

    @staticmethod
    def _insert_of(rows: Rows) -> str:
        values = ("('{}', '{}')".format(key, text.replace("'", "''")) for key, text in rows)
        return f"INSERT INTO records VALUES {','.join(values)};\n"

    @contextlib.contextmanager
    def _serving(self, folder: Path) -> Iterator[Callable[[str], bytes]]:
        """Yields a function that runs SQL on a new server."""

        def control(*words: str) -> None:
            command = [str(self.programs / "pg_ctl"), "--silent", f"--pgdata={folder}", *words]
            subprocess.run(command, check=True, cwd=folder.parent, user=folder.parent.stat().st_uid)

        def run(sql: str) -> bytes:
            options = "-XAtq", "--set=ON_ERROR_STOP=1", f"--host={folder}", "--username=postgres"
            return subprocess.check_output([self.programs / "psql", *options], input=sql.encode())

        control("init", "-o", "--username=postgres --auth=trust --encoding=UTF8 --locale=C")
        settings = f"-h '' -k '{folder}' --wal_level=logical --client_min_messages=warning"
        control("start", f"--log={folder}/log", "-o", settings)
        try:
            run("CREATE TABLE records (id text PRIMARY KEY, body jsonb)")
            yield run
        finally:
            control("stop", "--mode=immediate")

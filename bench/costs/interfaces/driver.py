"""The driver for Python, HTTP, pycrdt and sqlite3; see drivers.py. Code sees the members of its scene."""

import contextlib
import http.client
import importlib
import json
import re
import resource
import select
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

sys.path.insert(0, sys.argv[1])
syncline = importlib.import_module("syncline")


def carry(one: Any, other: Any, links: tuple[Any, Any]) -> None:
    while one.digest != other.digest:
        frames = 0
        for source, target in (links, links[::-1]):
            source.run()
            while frame := source.send():
                target.receive(frame)
                frames += 1
        if not frames:
            time.sleep(0.005)


class Scene:
    def __init__(self, store: str) -> None:
        self.kept: list[Any] = []

    def now(self) -> float:
        """Waits until all work of the last call is done, and returns the processor time in seconds."""
        return time.process_time()

    def close(self) -> None:
        for each in reversed(self.kept):
            getattr(each, "close", int)()


class Python(Scene):
    def __init__(self, store: str) -> None:
        self.db = syncline.open(None if store == "-" else store + "/replica.db")
        self.ks = self.db.keyspace("app")
        self.kept = [self.db]
        self._events: Any = None

    def watch(self) -> None:
        self._events = self.ks.watch("")

    def returning(self, *edits: Callable[[Any], None]) -> Callable[[], None]:
        """Lets a linked replica make 100 edits. Returns a function that brings them here."""
        if len(self.kept) == 1:
            peer = syncline.open()
            self.kept += [peer, peer.keyspace("app"), (self.db.connect(), peer.connect())]
        theirs, links = self.kept[2:]
        carry(self.ks, theirs, links)
        for edit in edits * (100 // len(edits)):
            edit(theirs)
        return lambda: carry(self.ks, theirs, links)

    def now(self) -> float:
        while self._events and select.select([self._events], [], [], 0)[0]:
            with contextlib.suppress(syncline.TimedOutError):
                self._events.next(0)
        return time.process_time()


class Sqlite(Scene):
    def table(self) -> sqlite3.Connection:
        plain = sqlite3.connect(":memory:")
        plain.executescript("CREATE TABLE t(key TEXT PRIMARY KEY, n); CREATE INDEX numbers ON t(n)")
        return plain


class Pycrdt(Scene):
    def __init__(self, store: str) -> None:
        super().__init__(store)
        pycrdt = importlib.import_module("pycrdt")
        doc = pycrdt.Doc()
        self.Map, self.List, self.Text = (
            lambda kind=kind: doc.get("k", type=kind) for kind in (pycrdt.Map, pycrdt.Array, pycrdt.Text)
        )
        self.whole, self.clear = lambda: doc["k"].to_py(), lambda: doc["k"].clear()
        self.pushRecord = lambda array, i: array.append(pycrdt.Map({"id": i, "mark": 0}))


class Http(Scene):
    """Counts the time of a daemon. The operations of one line of input share an update."""

    def __init__(self, store: str) -> None:
        folder = tempfile.mkdtemp(dir=".") if store == "-" else store
        words = f"serve --data {folder} --http 127.0.0.1:0 --listen 127.0.0.1:0 --log-level error".split()
        self._daemon = subprocess.Popen([sys.argv[5], *words], stdout=subprocess.PIPE, text=True)
        assert self._daemon.stdout
        self._port = int(re.findall(r"127\.0\.0\.1:(\d+)", self._daemon.stdout.readline())[0])
        self._link = http.client.HTTPConnection("127.0.0.1", self._port)
        self._operations: list[dict[str, Any]] = []
        self._readers = select.epoll()
        self._sockets: dict[int, socket.socket] = {}
        self._tag: str | None = None
        self.kept = [self._link, self._readers]
        self.update(reg="begun", set=1)

    def ask(self, route: str, body: Any = None, unless: str = "", **query: Any) -> Any:
        method, path = route.split()
        headers = {"If-None-Match": unless} if unless else {}
        if route == "PATCH /v1/documents":
            headers["Content-Type"] = "application/merge-patch+json"
        target = f"{path}?{urlencode({'keyspace': 'app'} | query)}"
        self._link.request(method, target, None if body is None else json.dumps(body), headers)
        answer = self._link.getresponse()
        text, self._tag = answer.read(), answer.getheader("ETag")
        if answer.status >= 400:
            raise RuntimeError(text)
        return json.loads(text or "null")

    def tag(self) -> str | None:
        self.ask("GET /v1/data", key="k")
        return self._tag

    def update(self, **operation: Any) -> None:
        self._operations.append(operation)

    def follow(self, route: str, prefix: str) -> None:
        for edits in ("edits=all", "edits"):  # Release 0.8 refuses the first.
            reader = socket.create_connection(("127.0.0.1", self._port))
            target = f"{route}?keyspace=app&prefix={prefix}&{edits}"
            reader.sendall(f"{target} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            self.kept.append(reader)
            if reader.recv(1 << 16).startswith(b"HTTP/1.1 200"):
                self._sockets[reader.fileno()] = reader
                return self._readers.register(reader, select.EPOLLIN)

    def watch(self) -> None:
        self.follow("GET /v1/events", "")

    def now(self) -> float:
        operations, self._operations = self._operations, []
        for first in range(0, len(operations), 500):
            self.ask("POST /v1/update", operations[first:first + 500])
        wait = 0.03 if operations and self._sockets else 0  # The daemon gathers events for a moment.
        while (ready := self._readers.poll(wait)) or self._is_running():
            for descriptor, _ in ready:
                self._sockets[descriptor].recv(1 << 20)
            wait = 0.001
        return time.clock_gettime(~self._daemon.pid << 3 | 2)  # Linux's clock of that process.

    def _is_running(self) -> bool:
        with contextlib.suppress(OSError):  # A thread may end meanwhile.
            threads = Path(f"/proc/{self._daemon.pid}/task").glob("*/stat")
            return any(") R " in each.read_text() for each in threads)
        return True

    def close(self) -> None:
        super().close()
        self._daemon.kill()
        self._daemon.wait()


def make_writers(folder: str, count: int) -> None:
    with syncline.open(folder + "/replica.db", durability="relaxed") as db:
        for number in range(count):
            with syncline.open() as peer, db.connect() as there, peer.connect() as back:
                theirs = peer.keyspace("app")
                carry(db.keyspace("app"), theirs, (there, back))
                with theirs.update() as tx:
                    tx.counter("k").add(1)
                    tx.bounded_counter("seats").add(1)
                    tx.set("set").add(number)
                carry(db.keyspace("app"), theirs, (there, back))


def serve(kind: type[Scene], codes: list[str]) -> None:
    compiled = [compile(code, code, "exec") for code in codes]
    scene = Scene("-")
    names: dict[str, Any] = {}
    try:
        for line in sys.stdin:
            if line == "\n":
                print(flush=True)
                continue
            number, first, count, type_name, mid, store = line.split()
            try:
                if number == "0":
                    scene.close()
                    scene = kind(store)
                    names = {name: getattr(scene, name) for name in dir(scene) if not name.startswith("_")}
                    names |= {"begin": int, "type": type_name, "mid": int(mid)}
                    names["TABLES"] = json.loads(sys.argv[4])
                began = scene.now()
                for i in range(int(first), int(first) + int(count)):
                    names.update(i=i, name=f"p{i}", fresh=f"q{i}")
                    exec(compiled[int(number)], names)
                print((scene.now() - began) * 1e6, end="\t")
            except Exception as error:
                print(repr(error), end="\t")
    finally:
        scene.close()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    if sys.argv[2] == "writers":
        make_writers(sys.argv[3], int(sys.argv[4]))
    else:
        scenes = {"py": Python, "http": Http, "pycrdt": Pycrdt, "sqlite3": Sqlite}
        serve(scenes[sys.argv[2]], json.loads(sys.argv[3]))

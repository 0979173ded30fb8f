"""The jobs. Each writes a script for the size `n`, so changing a job needs no new build."""

import json
from collections.abc import Callable, Mapping
from typing import NamedTuple

from recordings import PAPER, Edit, edits_of, typed
from script import Script, Step

LARGE = 30_000
COUNT: Step = ("count", 0, 0, "", "")

Write = Callable[[Script, int], None]
Read = Callable[[int], None]  # Takes the number of a replica.


class Job(NamedTuple):
    write: Write
    libraries: list[str]  # Those that have the job's type.


JOBS: dict[str, Job] = {}
COUNTERS = "alone loro automerge crdts"
MAPS = "alone yrs loro automerge crdts"
RECORDS = "yrs loro automerge"
TEXTS = "yrs loro automerge diamond"


def job(libraries: str) -> Callable[[Write], None]:
    def register(write: Write) -> None:
        JOBS[write.__name__] = Job(write, ["syncline", *libraries.split()])

    return register


def keyed(operation: str, model: Mapping[str, str]) -> list[Step]:
    return [(operation, 0, 0, key, value) for key, value in model.items()]


def copy(
    s: Script, name: str, read_all: Read, read_one: Read | None = None, read_each: Read | None = None
) -> None:
    """Copies replica 0 to a new peer and to a file. Some libraries decode lazily, so each copy is read."""
    with s.timed(f"{name}: first sync, read all", wire=f"{name}: first sync, wire"):
        s.do("join", 1, 0)
        read_all(1)
    s.do("zero")
    s.do("close", 1)  # This frees the peer's own memory, without the caches of the sender or the thread.
    s.size("memory", f"{name}: memory of a new peer")
    s.size("save", f"{name}: saved file")
    for what, read in (("one", read_one), ("all", read_all), ("each by key", read_each)):
        if read:
            with s.timed(f"{name}: load, read {what}"):
                s.do("load", 2)
                read(2)
            s.do("close", 2)


def copy_keys(s: Script, name: str, operation: str, model: Mapping[str, str]) -> None:
    copy(
        s,
        name,
        read_all=lambda replica: s.scan(replica, model),
        read_one=lambda replica: s.read_each(replica, operation, model, 1),
        read_each=lambda replica: s.read_each(replica, operation, model),
    )


@job(COUNTERS)
def counter(s: Script, n: int) -> None:
    for done, batch in enumerate((1, 1000), 1):
        with s.timed(f"counter: add, {batch} a change", n):
            s.write(0, [COUNT] * n, batch)
            s.read(0, "total", done * n)


@job("loro crdts")
def counter_gathered(s: Script, n: int) -> None:
    """Syncline uses a GatheredCounter, and flushes it after each thousand adds."""
    s.do("gather")
    s.write(0, [COUNT])
    with s.timed("counter: add, 1000 gathered", n):
        s.write(0, [COUNT] * n, 1000)
        s.read(0, "total", n + 1)


@job(COUNTERS)
def counter_mesh(s: Script, n: int) -> None:
    s.link_peers(4)
    with s.timed("counter: 4 linked replicas add", n // 5, "counter: 3 deltas"):
        for i in range(n // 5):
            s.write(i % 4, [COUNT])
        for replica in range(4):
            s.read(replica, "total", n // 5)


@job("alone crdts")
def or_set(s: Script, n: int) -> None:
    elements = s.words(n, 16)
    model = dict.fromkeys(elements, 1)

    def write(replica: int, operation: str, some: list[str]) -> None:
        s.write(replica, [(operation, 0, 0, each, "") for each in some])
        model.update(dict.fromkeys(some, int(operation == "add")))

    with s.timed("set: add", n):
        write(0, "add", elements)
    s.size("memory", "set: memory")
    with s.timed("set: contains", n):
        s.read_each(0, "has", model)
    with s.timed("set: remove", n // 4):
        write(0, "remove", elements[::4])
    s.do("join", 1, 0)
    write(0, "remove", elements[1::4])
    write(0, "add", s.words(n // 4, 16))
    write(1, "add", elements[1::8] + s.words(n // 4, 16))  # These additions beat the concurrent removals.
    with s.timed("set: merge two branches", wire="set: merge, wire"):
        s.do("sync", 0, 1)
    s.read_each(0, "has", model, 5000)
    s.do("link", 0, 1)
    with s.timed("set: add, to a peer", n // 4):
        write(0, "add", s.words(n // 4, 16))
    s.read_each(1, "has", model, 5000)


def fill_map(s: Script, n: int, batch: int, linked: bool) -> None:
    how = f"{batch} a change" + ", to a peer" * linked
    reader = int(linked)
    s.link_peers(1 + linked)
    model = s.entries(n)
    with s.timed(f"map: insert, {how}", n, f"map: delta of an insert, {batch} a change" if linked else None):
        s.write(0, keyed("set", model), batch)
        s.read_each(reader, "get", model, 10)
    if batch == 1 and not linked:
        s.size("memory", "map: memory of the writer")
        with s.timed("map: read", n):
            s.read_each(0, "get", model)
    again = s.overwrites(list(model)[::4])
    with s.timed(f"map: overwrite, {how}", len(again)):
        s.write(0, keyed("set", again), batch)
        s.read_each(reader, "get", again, 10)
    s.read_each(reader, "get", model | again, 2000)


@job(MAPS)
def map_single(s: Script, n: int) -> None:
    fill_map(s, n, 1, linked=False)


@job(MAPS)
def map_batch(s: Script, n: int) -> None:
    fill_map(s, n, 1000, linked=False)


@job(MAPS)
def map_single_peer(s: Script, n: int) -> None:
    fill_map(s, n // 3, 1, linked=True)


@job(MAPS)
def map_batch_peer(s: Script, n: int) -> None:
    fill_map(s, n // 2, 1000, linked=True)


@job("yrs loro crdts")
def map_threads(s: Script, n: int) -> None:
    model = s.entries(n)
    s.write(0, keyed("set", model), 1000)
    with s.timed("map: read, on two threads", 4 * n, is_elapsed=True):
        s.do("parallel", 0, 4 * n)
        for _ in range(4):
            s.read_each(0, "get", model)


@job(MAPS)
def map_copies(s: Script, n: int) -> None:
    model = s.entries(n)
    s.write(0, keyed("set", model), 1000)
    copy_keys(s, "map", "get", model)


@job(MAPS)
def map_branches(s: Script, n: int) -> None:
    model = s.entries(n // 5)
    keys = list(model)
    s.write(0, keyed("set", model), 1000)
    s.do("join", 1, 0)
    for replica in (0, 1):
        work = s.overwrites(keys[replica::2]) | s.entries(n // 10)
        s.write(replica, keyed("set", work))
        model |= work
    with s.timed("map: merge two branches", wire="map: merge, wire"):
        s.do("sync", 0, 1)
        for replica in (0, 1):
            s.read_each(replica, "get", model, 10)
    for replica in (0, 1):
        s.read_each(replica, "get", model, 2000)


@job(MAPS)
def churn(s: Script, n: int) -> None:
    """A thousand entries live. Each change adds one and erases the oldest."""
    entries = s.entries(n + 1000)
    inserts = keyed("set", entries)
    erasures = keyed("erase", dict.fromkeys(entries, ""))
    s.write(0, inserts[:1000], 1000)
    with s.timed("churn: insert and erase", n):
        s.write(0, [step for pair in zip(inserts[1000:], erasures) for step in pair], 2)
    s.size("memory", "churn: memory of the writer")
    model = dict(list(entries.items())[n:])
    copy(s, "churn", lambda replica: s.scan(replica, model))


def many_writers(s: Script, count: int, name: str, write: Callable[[int, int], None], read: Read) -> None:
    """`write` takes the number of a replica, and that of the write."""
    for first in range(0, count, 25):  # In groups, because each sync brings all that the other side has.
        s.do("open", 1)
        for i in range(first, first + 25):
            s.do("open", 2)
            write(2, i)
            s.do("sync", 1, 2)
        s.do("sync", 0, 1)
    with s.timed(f"{name}: one more joins, writes, syncs", 10):
        for i in range(10):
            s.do("join", 1, 0)
            write(1, i)
            s.do("sync", 0, 1)
        read(0)
    with s.timed(f"{name}: a change", 1000):
        for i in range(1000):
            write(0, i)
    with s.timed(f"{name}: a read", 500):
        for _ in range(500):
            read(0)
    s.link_peers()
    with s.timed(f"{name}: a change, to a peer", 300, f"{name}: its delta"):
        for i in range(300):
            write(0, i)
    read(1)


@job("alone yrs loro automerge")
def writers_map(s: Script, n: int) -> None:
    keys = s.words(n // 30 + 25, 16)
    model: dict[str, str] = {}

    def write(replica: int, i: int) -> None:
        work = s.overwrites([keys[i % len(keys)]])
        s.write(replica, keyed("set", work))
        model.update(work)

    many_writers(s, n // 30, "writers of a map", write, lambda replica: s.read_each(replica, "get", model, 1))
    s.read_each(1, "get", model)


@job(COUNTERS)
def writers_counter(s: Script, n: int) -> None:
    total = 0

    def write(replica: int, _: int) -> None:
        nonlocal total
        s.write(replica, [COUNT])
        total += 1

    many_writers(s, n // 30, "writers of a counter", write, lambda replica: s.read(replica, "total", total))


def orders(s: Script, count: int) -> dict[str, dict[str, object]]:
    pick = s.random.choice
    return {
        f"order-{100_000 + i}": {
            "id": f"order-{100_000 + i}",
            "email": f"{name}@example.com",
            "items": pick(range(1, 10)),
            "city": pick(("Lisbon", "Nairobi", "Osaka", "Sydney", "Toronto")),
            "paid": i % 5 > 0,
            "status": pick(("open", "packed", "shipped")),
            "total": pick(range(1, 50_000, 2)) / 100,
            "created": f"2026-03-01T{i // 3600:02}:{i // 60 % 60:02}:{i % 60:02}Z",
        }
        for i, name in enumerate(s.words(count, 8))
    }


def as_json(model: Mapping[str, object]) -> dict[str, str]:
    return {key: json.dumps(value, separators=(",", ":")) for key, value in model.items()}


def fill_records(s: Script, n: int, linked: bool) -> None:
    how = ", to a peer" * linked
    s.link_peers(1 + linked)
    model = orders(s, n)
    with s.timed(f"records: put{how}", n, "records: delta of a put" if linked else None):
        s.write(0, keyed("put", as_json(model)))
    if not linked:
        s.size("memory", "records: memory of the writer")
        with s.timed("records: read", n):
            s.read_each(0, "json", as_json(model))
    with s.timed(f"records: edit{how}", n, "records: delta of an edit" if linked else None):
        for items, key in enumerate(s.random.sample(list(model), n), 10):
            model[key]["items"] = items
            s.write(0, [("edit", items, 0, key, "")])
    s.read_each(int(linked), "json", as_json(model), 2000)


@job(RECORDS)
def records(s: Script, n: int) -> None:
    fill_records(s, n // 5, linked=False)


@job(RECORDS)
def records_peer(s: Script, n: int) -> None:
    fill_records(s, n // 5, linked=True)


@job(RECORDS)
def records_file(s: Script, n: int) -> None:
    """The rivals append each delta to a file, and wait for the disk."""
    model = orders(s, n // 5)
    s.do("durable")
    with s.timed("records: put, 1000 a change, in a file", len(model), is_elapsed=True):
        s.write(0, keyed("put", as_json(model)), 1000)
    with s.timed("records: edit, in a file", n // 15, is_elapsed=True):
        for items, key in enumerate(s.random.sample(list(model), n // 15), 10):
            model[key]["items"] = items
            s.write(0, [("edit", items, 0, key, "")])
    s.read_each(0, "json", as_json(model), 2000)


@job(RECORDS)
def records_copies(s: Script, n: int) -> None:
    model = as_json(orders(s, n // 5))
    s.write(0, keyed("put", model), 1000)
    copy_keys(s, "records", "json", model)


def recorded(name: str, n: int) -> list[Edit]:
    """Returns the first edits of a recording, and all of them at the large size."""
    edits = edits_of(name)
    return edits[:len(edits) * n // LARGE]


def splices(edits: list[Edit], offset: int = 0) -> list[Step]:
    return [("splice", at + offset, erased, "", inserted) for at, erased, inserted in edits]


def replay(s: Script, n: int, name: str) -> None:
    edits = recorded(name, n)
    with s.timed(f"text: replay {name}", len(edits)):
        s.write(0, splices(edits))
        s.read(0, "str", typed(edits))


@job(TEXTS)
def text_paper(s: Script, n: int) -> None:
    replay(s, n, PAPER)
    s.size("memory", "text: memory of the writer")


@job(TEXTS)
def text_blog(s: Script, n: int) -> None:
    replay(s, n, "seph-blog1")


@job(TEXTS)
def text_code(s: Script, n: int) -> None:
    replay(s, n, "rustcode")


@job("yrs loro")
def text_watched(s: Script, n: int) -> None:
    edits = recorded(PAPER, n // 10)
    s.do("watch")
    with s.timed("text: keystroke, with a watcher", len(edits)):
        s.write(0, splices(edits))
        s.read(0, "str", typed(edits))


@job(TEXTS)
def text_copies(s: Script, n: int) -> None:
    edits = recorded(PAPER, n)
    with s.timed("text: 1000 keystrokes a change", len(edits)):
        s.write(0, splices(edits), 1000)
    text = typed(edits)
    copy(s, "text", lambda replica: s.read(replica, "str", text))


@job("alone " + TEXTS)
def text_peer(s: Script, n: int) -> None:
    edits, length = recorded(PAPER, n // 25), 0
    s.link_peers()
    with s.timed("text: keystroke, to a peer", len(edits), "text: delta of a keystroke"):
        for at, erased, inserted in edits:
            s.write(0, splices([(at, erased, inserted)]))
            length += len(inserted) - erased
            s.read(1, "length", length)
    s.read(1, "str", typed(edits))


@job(TEXTS)
def text_branches(s: Script, n: int) -> None:
    """Two people type the paper's first fifth, at two places of a common text."""
    edits, part = recorded(PAPER, n // 5), s.words(1, 1000)[0]
    s.write(0, splices([(0, 0, part * 3)]))
    s.do("join", 1, 0)
    s.write(0, splices(edits, 1000))
    s.write(1, splices(edits, 2000))
    with s.timed("text: merge two branches", wire="text: merge, wire"):
        s.do("sync", 0, 1)
        for replica in (0, 1):
            s.read(replica, "str", typed(edits).join([part] * 3))


def fill_list(s: Script, n: int, name: str, place: Callable[[int], int], reader: int = 0) -> str:
    """`place` takes the list's size, and returns where to insert. Returns all elements, joined."""
    model: list[str] = []
    with s.timed(name, n):
        for word in s.words(n, 8):
            at = place(len(model))
            model.insert(at, word)
            s.write(0, [("insert", at, 0, "", word)])
            if reader:
                s.read(reader, "item", word, at=at)
    s.read(reader, "items", "".join(model))
    return "".join(model)


@job(RECORDS)
def list_append(s: Script, n: int) -> None:
    fill_list(s, n // 5, "list: append", lambda size: size)


@job(RECORDS)
def list_insert(s: Script, n: int) -> None:
    elements = fill_list(s, n // 5, "list: insert anywhere", lambda size: s.random.randint(0, size))
    s.size("memory", "list: memory of the writer")
    with s.timed("list: read all"):
        s.read(0, "items", elements)
    copy(s, "list", lambda replica: s.read(replica, "items", elements))


@job(RECORDS)
def list_peer(s: Script, n: int) -> None:
    s.link_peers()
    fill_list(s, n // 5, "list: insert, to a peer", lambda size: s.random.randint(0, size), reader=1)


@job("loro")
def list_move(s: Script, n: int) -> None:
    """Of the others, only Loro can move an element. The list has 1,000."""
    model = s.words(1000, 8)
    s.write(0, [("insert", at, 0, "", word) for at, word in enumerate(model)], 1000)

    def read_all(replica: int) -> None:
        s.read(replica, "items", "".join(model))

    def move(name: str, count: int, reader: int) -> None:
        with s.timed(name, count):
            for _ in range(count):
                source, target = s.random.sample(range(1000), 2)
                model.insert(target, model.pop(source))
                s.write(0, [("move", source, target, "", "")])
                if reader:
                    s.read(reader, "item", model[target], at=target)
        read_all(reader)

    move("list: move", n // 2, reader=0)
    copy(s, "moved list", read_all)
    s.link_peers()
    read_all(1)
    move("list: move, to a peer", n // 20, reader=1)

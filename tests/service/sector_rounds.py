"""A lone hub loses sectors of its database. Its operator must get back each row whose bytes are intact.

The oracle reads the undamaged file by itself, and knows which keys each sector holds.
"""

import json
import random
import shutil
import sqlite3
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from damage_rounds import overwrite
from harness import Case, Daemon, syncline

PAGE, SECTOR = 4096, 512
HEADS = "keyspaces", "sqlite_autoindex_keyspaces_1", "actors"
Key = tuple[str, str]  # With its keyspace.


@dataclass
class Row:
    """A row of `leaves`, with its bundle or block."""

    keys: set[Key]
    cells: list[range]  # The bytes without which its keys are lost.
    is_block: bool


def varint(content: bytes, at: int) -> tuple[int, int]:
    """Returns one of SQLite's numbers, and the place behind it."""
    number = 0
    for place in range(at, at + 8):
        number = number << 7 | content[place] & 127
        if content[place] < 128:
            return number, place + 1
    return (number << 8 | content[at + 8]) - (content[at] >> 6 & 1) * 2**64, at + 9


class Layout:
    def __init__(self, path: str, keys: set[Key]) -> None:
        self.content = Path(path).read_bytes()
        self.pages: dict[str, list[int]] = {}  # The offsets of each kind of page, such as "leaves internal".
        with closing(sqlite3.connect(f"file:{path}?immutable=1", uri=True)) as store:
            for table, kind, number in store.execute("SELECT name, pagetype, pageno FROM dbstat"):
                self.pages.setdefault(f"{table} {kind}", []).append((number - 1) * PAGE)
            roots = dict(store.execute("SELECT name, (rootpage - 1) * 4096 FROM sqlite_schema"))
            names = dict(store.execute("SELECT id, name FROM keyspaces"))
            rows = store.execute("SELECT keyspace, leaf, bundle FROM leaves ORDER BY 1, 2").fetchall()
        bundles = dict(self.cells(roots["bundles"]))
        self.rows: list[Row] = []
        before, is_complete = ("", ""), True
        for (keyspace, leaf, bundle), (_, cell) in zip(rows, self.cells(roots["leaves"]), strict=True):
            last = names[keyspace], leaf.split(b"\0\1")[0].decode()
            if bundle and bundle < 0:
                held = {key for key in keys if key[0] == last[0] and key <= last}
                held = {key for key in held if before[0] != last[0] or key > before}
                self.rows.append(Row(held if is_complete else held | {before}, [bundles[bundle]], True))
            else:  # Only its stub has the key of a bundle.
                self.rows.append(Row({last}, [cell, bundles[bundle]] if bundle else [cell], False))
            before, is_complete = last, not last[1].startswith("order/") or b"total" in leaf

    def number(self, at: int, size: int) -> int:
        return int.from_bytes(self.content[at:at + size], "big")

    def cells(self, page: int) -> list[tuple[int, range]]:
        """Returns the number and the bytes of each row below a page, in order."""
        kind, found = self.content[page], []
        for index in range(self.number(page + 3, 2)):
            at = page + self.number(page + (12 if kind in (2, 5) else 8) + 2 * index, 2)
            if kind in (2, 5):
                found += self.cells((self.number(at, 4) - 1) * PAGE)
                at += 4
            size, body = varint(self.content, at)
            number, body = varint(self.content, body) if kind == 13 else (0, body)
            if kind != 5:
                found.append((number, range(at, body + size)))
        return found + (self.cells((self.number(page + 8, 4) - 1) * PAGE) if kind in (2, 5) else [])

    def loses_a_head(self, damaged: bytes) -> bool:
        """Returns whether the row of a keyspace or an actor is hit, or both lists of the keyspaces are."""

        def is_hit(place: range) -> bool:
            return damaged[place.start:place.stop] != self.content[place.start:place.stop]

        keyspaces, names, actors = (self.pages[f"{table} leaf"][0] for table in HEADS)
        rows = self.cells(keyspaces) + self.cells(actors)
        lists = range(keyspaces, keyspaces + PAGE), range(names, names + PAGE)
        return any(is_hit(cell) for _, cell in rows) or all(map(is_hit, lists))

    def keys_lost_with(self, sectors: list[int], damaged: bytes) -> set[Key]:
        """Without a page's first sector, only a whole rest tells its rows from copies of former ones."""

        def is_lost(cell: range, is_block: bool) -> bool:
            page = cell.start // PAGE * PAGE
            is_in_doubt = page in sectors and any(
                each != page and (each // PAGE * PAGE == page or not is_block) for each in sectors
            )
            return is_in_doubt or damaged[cell.start:cell.stop] != self.content[cell.start:cell.stop]

        lost = [row for row in self.rows if any(is_lost(cell, row.is_block) for cell in row.cells)]
        return {key for row in lost for key in row.keys}


class SectorRounds(Case):
    """The store has blocks, bundles and single rows, and traces of erased and overwritten values."""

    def setUp(self) -> None:
        super().setUp()
        draw = random.Random(1)
        hub = Daemon(self, "original")

        def put(keyspace: str, numbers: list[int]) -> None:
            def order() -> dict[str, Any]:
                return {"item": draw.randbytes(20).hex(), "paid": draw.random() < 0.5, "total": 7}

            hub.update(*({"document": f"order/{n:04}", "put": order()} for n in numbers), keyspace=keyspace)

        def count(numbers: list[int]) -> None:
            hub.update(*({"counter": f"visits/{n:04}", "add": n + 1} for n in numbers))

        put("shop", list(range(1200)))
        count(draw.sample(range(400), 400))
        put("small", list(range(150)))
        for _ in range(3):
            put("shop", draw.sample(range(1200), 10))
            count(draw.sample(range(400), 20))
        hub.update(*({"erase": f"order/{n:04}"} for n in [*range(300, 400), *range(600, 1200, 50)]))
        hub.update(*({"erase": f"visits/{n:04}"} for n in range(0, 400, 9)))
        self.written = self.stored(hub)
        hub.stop()
        self.layout = Layout("original/replica.db", set(self.written))

    def stored(self, hub: Daemon) -> dict[Key, Any]:
        exports = {name: json.loads(hub.cli("export", name)) for name in ("shop", "small")}
        return {(name, key): form["value"] for name, keys in exports.items() for key, form in keys.items()}

    def start_from(self, file: str) -> Daemon:
        shutil.rmtree("hub", ignore_errors=True)
        Path("hub").mkdir()
        shutil.move(file, "hub/replica.db")
        return Daemon(self, "hub")

    def repair(self) -> dict[Key, Any]:
        hub = self.start_from("damaged.db")
        try:
            if json.loads(syncline("--data", "hub", "scrub", "--json").stdout)["damaged_pages"]:
                hub.cli("backup", "rest.db", status=1)
                hub.stop()
                hub = self.start_from("rest.db")
            for name in "shop", "small":
                hub.cli("give-up", name, "--really", name)
            stored = self.stored(hub)
            hub.cli("scrub")
        finally:
            hub.stop()
        return stored

    def export_rest(self) -> dict[Key, Any]:
        """The daemon must refuse the store, and name this way out."""
        shutil.rmtree("hub", ignore_errors=True)
        Path("hub").mkdir()
        shutil.move("damaged.db", "hub/replica.db")
        refusal = syncline("serve", "--data", "hub", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0")
        self.assertIn("syncline export KEYSPACE --from-backup hub/replica.db", refusal.stderr)
        file = "--from-backup", "hub/replica.db"
        listed = syncline("keyspaces", *file).stdout
        stored = {}
        for number, name in enumerate(("shop", "small"), 1):
            export = syncline("export", name if name in listed else f"unnamed-{number}", *file, "--force")
            self.assertEqual(export.returncode, 0, export.stderr)
            self.assertIn("the file is damaged", export.stderr)
            stored |= {(name, key): form["value"] for key, form in json.loads(export.stdout).items()}
        return stored

    def play(self, sectors: list[int], draw: random.Random) -> None:
        damaged = Path(shutil.copy("original/replica.db", "damaged.db"))
        for sector in sectors:
            overwrite(damaged, sector, draw.choice([bytes(SECTOR), draw.randbytes(SECTOR)]))
        may_be_lost = self.layout.keys_lost_with(sectors, damaged.read_bytes())
        stored = self.export_rest() if self.layout.loses_a_head(damaged.read_bytes()) else self.repair()
        lost = {key for key, value in self.written.items() if stored.get(key) != value}
        intact = sorted(lost - may_be_lost)
        self.assertEqual(len(intact), 0, f"intact keys are lost: {intact[:3]}")
        self.assertEqual(stored.keys() - self.written.keys(), set(), "erased keys have returned")
        for key in lost & stored.keys():
            self.assertLessEqual(stored[key].items(), self.written[key].items(), "a value is outdated")

    def play_on(self, kind: str, sector: int) -> None:
        """Damages this sector of a page of this kind."""
        draw = random.Random(f"{kind} {sector}")
        with self.subTest(kind=kind, sector=sector):
            self.play([draw.choice(self.layout.pages[kind]) + sector * SECTOR], draw)

    def play_anywhere(self, seed: int) -> None:
        """Damages up to three sectors. Each kind of page is equally likely, but those of data count more."""
        draw = random.Random(seed)
        kinds = sorted(self.layout.pages)
        kinds += 4 * [kind for kind in self.layout.pages if kind.startswith(("leaves", "bundles"))]
        pages = [draw.choice(self.layout.pages[draw.choice(kinds)]) for _ in range(draw.choice([1, 1, 2, 3]))]
        sectors = [page + draw.choice([0, 0, 7, *range(8)]) * SECTOR for page in pages]
        with self.subTest(seed=seed, sectors=sectors):
            self.play(sectors, draw)

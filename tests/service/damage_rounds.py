"""A hub whose files a test damages, and the remedies that its operator has."""

import json
import random
import re
import shutil
from pathlib import Path
from typing import Any

from audit import attempt, audit
from harness import PATIENCE, Case, Daemon, syncline

TABLES = {"keyspaces": "shop", "tables": {"cards": {"prefix": "card/", "columns": ["title"]}}}
LOST_COMMITS = "acknowledged commits are lost"


def overwrite(path: Path, at: int, content: bytes) -> None:
    with path.open("r+b") as file:
        file.seek(at)
        file.write(content)


class DamageRound(Case):
    """The hub has older data in its database, and newer data in its write-ahead log."""

    def prepare(self, has_peer: bool, seed: object = 0) -> None:
        self.random = random.Random(str(seed))
        self.written: dict[str, Any] = {}
        Path("cards.json").write_text(json.dumps(TABLES))
        self.hub = Daemon(self, "hub", "--tables", "cards.json", "--query-timeout", "50s")
        self.hub.keep_ports()
        self.peers = [Daemon(self, "peer", "--join", self.hub.address)] if has_peer else []
        photo = self.random.randbytes(20_000)
        reference = self.hub.ask("POST", "/v1/files", photo, keyspace="shop").body["file"]
        self.files = {reference: photo}
        self.write({"photo": {"file": reference}} | self.cards(0, 60))
        self.check_tables()
        self.hub.cli("backup", "older.db", "--files", "saved-files")
        self.hub.stop()
        self.hub.start()
        for first in range(60, 80, 2):
            self.write(self.cards(first, first + 2))
        if has_peer:  # Only the writer knows at once what its peer lacks.
            for daemon in self.hub, *self.peers:
                daemon.cli("status", "--wait-equal", "50s")

    def cards(self, first: int, end: int) -> dict[str, Any]:
        def card(number: int) -> dict[str, Any]:
            note = self.random.randbytes(20 if number % 4 else 900).hex()
            return {"title": f"title {number}.", "list": "todo", "rank": number, "done": False, "note": note}

        return {f"card/{number}": card(number) for number in range(first, end)}

    def write(self, documents: dict[str, Any]) -> None:
        self.hub.update(*({"document": key, "put": value} for key, value in documents.items()))
        self.written |= documents

    def stored(self) -> dict[str, Any]:
        export = json.loads(self.hub.cli("export", "shop", "--without-files"))
        return {key: form["value"] for key, form in export.items()}

    def check_tables(self) -> None:
        titles = re.findall(r"title \d+\.", self.hub.cli("query", "cards", "SELECT title FROM cards"))
        self.assertCountEqual(titles, [card["title"] for card in self.stored().values() if "title" in card])

    def start(self) -> None:
        """Starts the hub. If it refuses its store and says why, restores the older backup."""
        try:
            self.hub.start()
        except AssertionError:
            self.assertGreater(self.hub.process.wait(PATIENCE), 0, "the daemon has crashed")
            refusal = syncline("serve", "--data", "hub", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0")
            self.assertIn("restore a backup", refusal.stderr)
            self.restore("older.db")

    def restore(self, backup: str) -> None:
        self.hub.stop()
        shutil.rmtree("hub")
        shutil.copytree("saved-files", "hub/replica.db-files")
        shutil.copy(backup, "hub/replica.db")
        if backup == "older.db" and not self.peers:
            for number in range(60, 80):
                self.written.pop(f"card/{number}", None)
        self.hub.start()

    def save_the_rest(self, *_: object) -> None:
        syncline("--data", "hub", "backup", "rest.db")
        self.restore("rest.db" if Path("rest.db").exists() else "older.db")

    def give_up(self, *_: object) -> None:
        """Documents keep their undamaged fields. They may have no other ones."""
        report = json.loads(syncline("--data", "hub", "scrub", "--json").stdout)
        for name in {place["keyspace"] for place in report.get("damage", {}).get("first", [])}:
            self.hub.cli("give-up", name, "--really", name)
        for key, rest in self.stored().items():
            self.written[key] = {field: self.written[key][field] for field in rest}

    def attach_again(self, *_: object) -> None:
        for content in self.files.values():
            self.hub.ask("POST", "/v1/files", content, keyspace="shop")

    def end_with_audit(self, patience: float = PATIENCE) -> list[str]:
        """With a peer, nothing may be lost. Without one, only what was reported."""
        syncline("--data", "hub", "scrub")
        remedies = {"Save the rest": self.save_the_rest, LOST_COMMITS: attempt("give-up", "--commits")}
        if not self.peers:
            remedies |= {"If none does, run: syncline give-up": self.give_up, "[Aa]ttach": self.attach_again}
        lost = None if self.peers else f"{LOST_COMMITS}|quarantine|match its digest"
        found = audit([self.hub, *self.peers], {"shop": self.written}, {"shop": self.files}, remedies, lost,
                      tolerated="^The disk has only", patience=patience)
        self.check_tables()
        self.write({"last": {"is": "written"}})
        return found

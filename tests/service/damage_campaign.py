"""Damages random bytes of each kind of file, in closed, killed and running stores. `make damage` runs it.

The name of a round is its seed. SYNCLINE_DAMAGE_ROUNDS says how many there are of each sort.
"""

import functools
import itertools
import os
import unittest
from pathlib import Path

from damage_rounds import DamageRound, overwrite
from sector_rounds import SectorRounds

FILES = {
    "database": "replica.db",
    "log": "replica.db-wal",
    "identity": "replica.db-id",
    "reserve": "replica.db-reserve",
    "tables": "replica.db-tables-*",
    "ledger": "replica.db-files/files.db*",
    "attachment": "replica.db-files/**/" + "?" * 64,
}
SIZES = {"byte": 1, "word": 8, "sector": 512}


class Campaign(DamageRound):
    def play(self, kind: str, state: str, size: int, has_peer: bool) -> None:
        self.prepare(has_peer, seed=self.id())
        if state != "running":
            self.hub.stop() if state == "closed" else self.hub.kill()
        paths = sorted(each for each in Path("hub").glob(FILES[kind]) if each.stat().st_size)
        path = self.random.choice(paths)
        content = path.read_bytes()
        used = [at for at, byte in enumerate(content) if byte] or [0]
        at = self.random.choice(used) // size * size
        overwrite(path, at, bytes(byte ^ self.random.randrange(1, 256) for byte in content[at:at + size]))
        if state == "running":
            self.end_with_audit()
            self.hub.stop()
        self.start()
        self.end_with_audit()


ROUNDS = range(int(os.environ.get("SYNCLINE_DAMAGE_ROUNDS", "4")))
for kind, state, size, number in itertools.product(FILES, ("closed", "killed", "running"), SIZES, ROUNDS):
    if (kind, state) != ("log", "closed"):
        play = functools.partialmethod(Campaign.play, kind, state, SIZES[size], has_peer=number % 2 == 1)
        setattr(Campaign, f"test_{kind}_{state}_{size}_{number}", play)


class Sectors(SectorRounds):
    def test_no_intact_row_is_lost(self) -> None:
        for seed in range(50 * len(ROUNDS)):
            self.play_anywhere(seed)


if __name__ == "__main__":
    unittest.main()

"""Opens stores that earlier commits have written, and checks that each stored thing still has its effect.

An archive in golden/ has data folders with only their databases. So each opens as a copy, without its votes.
"""

import contextlib
import sqlite3
import tarfile
import unittest
from pathlib import Path
from typing import Any

from grants_test import PLANS, Hub
from harness import ROOT, Case, Daemon, eventually, syncline
from origin_test import is_restored, origin, outdated
from secured_cluster import answer_of, await_keys, stored

PAY = "agreed/pay"


def unpack(name: str) -> None:
    with tarfile.open(ROOT / "tests/service/golden" / f"{name}.tar.xz") as archive:
        for member in archive:
            Path(member.name).parent.mkdir(0o700, exist_ok=True)
            Path(member.name).write_bytes(archive.extractfile(member).read())


def rows_of(folder: str, sql: str) -> list[Any]:
    with contextlib.closing(sqlite3.connect(f"file:{folder}/replica.db?immutable=1", uri=True)) as store:
        return store.execute(sql).fetchall()


def fence_of(hub: Daemon, key: str) -> int:
    return int(hub.ask("POST", "/v1/hold", keyspace=PAY, key=key, ttl="1h", timeout="50s").body["fence"])


class Origins(Case):
    def test_the_mark_declares_a_restore_once(self) -> None:
        unpack("declared_1")
        hub = Daemon(self, "hub")
        self.assertEqual((origin(hub), is_restored(hub), hub.value("old")), ("declared mark", True, 1))
        self.assertFalse(Path("hub/replica.db-restored").exists())

    def test_a_copy_of_a_moved_store_no_longer_counts_as_moved(self) -> None:
        """The golden hub was killed, and has then lost its vote on another machine."""
        sql = "SELECT value FROM meta WHERE name = 'moved'"
        unpack("moved_1")
        self.assertEqual(rows_of("hub", sql), [(1,)])
        hub = Hub(self, "hub")
        self.assertRegex(hub.cli("restored", status=1), PLANS + " +bob +editor")
        hub.stop()
        self.assertEqual(rows_of("hub", sql), [])


class Damage(Case):
    def test_a_mixed_keyspace_stays_withheld_until_it_is_given_up(self) -> None:
        """The golden hub has checked a mixed copy. Only its rows in `meta` say what that has found."""
        unpack("withheld_1")
        hub = Daemon(self, "hub")
        self.assertRefused(hub.ask("GET", "/v1/data", key="k1"), 503, "damaged")
        self.assertIn("copied while it was written", hub.cli("doctor", status=1))
        self.assertEqual(hub.value("tea", keyspace="menu"), 3)
        hub.cli("give-up", "shop", "--really", "shop")
        self.assertEqual(hub.ask("GET", "/readyz").status, 200)


class Grants(Case):
    def test_a_device_that_was_dismissed_as_wrong_raises_no_warning(self) -> None:
        """Bob knows a later role than the golden hub, whose operator has dismissed an earlier report."""
        unpack("dismissed_1")
        hub = Hub(self, "hub")
        hub.cli("restored", "--done")
        hub.device("bob")
        [finding] = eventually(lambda: outdated(hub))
        self.assertEqual((finding["subject"], finding["level"]), ("bob", "info"))

    def test_a_role_from_before_the_restore_stays_paused(self) -> None:
        """The golden hub was restored with Bob's role, and has then given Carl his."""
        unpack("paused_1")
        hub = Hub(self, "hub")
        self.assertEqual([hub.write("bob"), hub.write("carl")], [503, 200])
        hub.cli("restored", "--confirm-roles")
        self.assertEqual(hub.write("bob"), 200)

    def test_a_restore_that_no_voter_has_heard_of_pauses_all_roles(self) -> None:
        """The golden hub was restored, and has then waited in vain for the hub that it should join."""
        unpack("undecided_1")
        hub = Hub(self, "hub")
        self.assertEqual(hub.write("bob"), 503)
        hub.cli("restored", "--confirm-roles")
        self.assertEqual(hub.write("bob"), 200)


class Tokens(Case):
    def test_a_print_tells_a_retry_from_another_write(self) -> None:
        unpack("print_1")
        hub = Daemon(self, "hub")
        again, other = (
            hub.ask("PUT", "/v1/documents", {"a": a}, keyspace="shop", key="k", once="7") for a in (1, 2)
        )
        self.assertEqual(again.body, {"repeated": True})
        self.assertRefused(other, 400, "invalid_argument")


class Rights(Case):
    def test_a_former_id_still_has_its_rights(self) -> None:
        """The golden hub is a copy, which has given up the id that added the stock."""
        unpack("rights_1")
        report = syncline("--data", Daemon(self, "hub").folder, "doctor").stdout
        self.assertRegex(report, '10 rights .* "stock" belong to 9f6f2dcf091361d9ef8267fec35c2ff8')


class Voters(Case):
    def test_a_voter_objects_to_the_claim_on_its_seat(self) -> None:
        """The golden hub is one of three voters. It was moved, and has claimed its seat under a new id."""
        voter = bytes.fromhex("3e879305ab88b8a2b0592dce64040a5a")
        heir = bytes.fromhex("3e879305ab88b8a2b059032db381216d")
        objection = voter + b"keeps" + heir
        unpack("claim_1")
        self.assertNotIn(objection, Path("hub/replica.db").read_bytes())
        self.assertEqual(syncline("--data", "hub", "vouch", PAY).returncode, 0)
        hub = Daemon(self, "hub")
        self.assertEqual(answer_of(hub, "voters", PAY)["self"], voter.hex())
        eventually(lambda: objection in Path("hub/replica.db-wal").read_bytes())

    def test_a_start_finishes_a_recovery(self) -> None:
        """The log of the golden hub ends with the commit of the fact `recovery:agreed/pay`."""
        unpack("recovering_1")
        hub = Daemon(self, "hub")
        eventually(lambda: (now := answer_of(hub, "voters", PAY))["voters"] == [now["self"]])
        hub.update({"counter": "n", "add": 1}, keyspace=PAY, timeout="50s")
        self.assertEqual([hub.value(key, keyspace=PAY) for key in ("old", "n")], [1, 6])
        self.assertGreater(fence_of(hub, "printer"), 1 << 40)

    def test_a_recovered_order_replaces_the_former_one(self) -> None:
        """The golden hub has recovered the keyspace of the golden voter, and lacks its last decision."""
        unpack("recovered_1")
        self.assertEqual(syncline("--data", "hub", "vouch", PAY).returncode, 0)
        hub = Daemon(self, "hub")
        voter = Daemon(self, "voter", "--join", hub.address)
        await_keys(voter, "old", "new", keyspace=PAY)
        self.assertNotIn("undone", stored(voter, PAY))
        self.assertIn("undone", voter.cli("set-aside"))
        self.assertEqual(voter.value("n", keyspace=PAY), 5)
        self.assertGreater(fence_of(voter, "scanner"), 1_841_962_113_543_178)  # The last golden one.


if __name__ == "__main__":
    unittest.main()

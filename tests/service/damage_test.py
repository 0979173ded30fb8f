"""A daemon reports damage, and its operator has a way out. damage_campaign.py tries random places."""

import json
import random
import re
import sqlite3
import unittest
from contextlib import closing
from pathlib import Path
from unittest import mock

from damage_rounds import LOST_COMMITS, DamageRound, overwrite
from grants_test import PLANS, Hub
from harness import ROOT, Case, Daemon, eventually, syncline
from sector_rounds import PAGE, SECTOR, SectorRounds

STORE, LOG = Path("hub/replica.db"), Path("hub/replica.db-wal")


class OnlyHub(DamageRound):
    def setUp(self) -> None:
        super().setUp()
        self.prepare(has_peer=False)

    def test_lost_commits_are_reported(self) -> None:
        self.hub.kill()
        overwrite(LOG, 32 + 20 * 4120, bytes(512))
        self.hub.start()
        self.assertIn(LOST_COMMITS, " ".join(self.end_with_audit()))

    def test_an_emptied_log_is_reported(self) -> None:
        self.hub.kill()
        LOG.write_bytes(b"")
        self.hub.start()
        self.assertIn(LOST_COMMITS, " ".join(self.end_with_audit()))

    def test_a_deleted_log_is_reported(self) -> None:
        self.hub.kill()
        LOG.unlink()
        self.hub.start()
        self.assertIn(LOST_COMMITS, " ".join(self.end_with_audit()))

    def test_a_copy_over_the_running_store_is_reported_and_no_restart_hides_it(self) -> None:
        earlier = STORE.read_bytes()
        self.hub.cli("purge")
        self.write(self.cards(80, 82))
        STORE.write_bytes(earlier)
        self.assertIn("may mix two states", self.hub.cli("export", "shop", "--json", status=2))
        self.assertIn("replica.db was overwritten", self.hub.cli("doctor", status=1))
        self.hub.kill()
        refusal = syncline("serve", "--data", "hub", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0")
        self.assertIn("move that log away", refusal.stderr)
        LOG.unlink()
        self.hub.start()
        self.assertIn(LOST_COMMITS, " ".join(self.end_with_audit()))

    def test_a_lost_page_that_a_read_finds_first_stops_no_write(self) -> None:
        self.hub.cli("purge")
        self.hub.stop()
        overwrite(STORE, STORE.read_bytes().index(b"title 5.") // 4096 * 4096, bytes(4096))
        with mock.patch.object(self.hub, "options", ()):  # Without tables, the search for files reads first.
            self.hub.start()
        self.hub.cli("scrub", status=1)
        self.hub.update({"counter": "n", "add": 1}, keyspace="other")
        self.assertEqual(self.hub.value("card/0"), self.written["card/0"])

    def test_a_page_whose_last_write_was_lost_is_reported(self) -> None:
        self.hub.cli("purge")
        self.hub.stop()
        before = STORE.read_bytes()
        self.hub.start()
        self.write({"card/5": self.written["card/5"] | {"added": 1}})
        self.hub.stop()
        page = before.index(b"title 5.") // 4096 * 4096
        overwrite(STORE, page, before[page:page + 4096])
        self.hub.start()
        self.assertIn("match its digest", " ".join(self.end_with_audit()))

    def test_giving_up_names_a_stale_page_that_other_damage_hides(self) -> None:
        self.hub.cli("purge")
        self.hub.stop()
        before = STORE.read_bytes()
        self.hub.start()
        self.write({"card/5": self.written["card/5"] | {"rank": 6}})
        self.hub.stop()
        page = before.index(b"title 5.") // 4096 * 4096
        overwrite(STORE, page, before[page:page + 4096])
        overwrite(STORE, STORE.read_bytes().index(b"title 79."), b"garbage")
        self.hub.start()
        self.hub.cli("scrub", status=1)
        told = self.hub.cli("give-up", "shop", status=1)
        self.assertRegex(told, r'(?s)"card/79".*"card/5" is outdated.* 6 of 482 values.*So may a backup')
        self.assertTrue(json.loads(self.hub.cli("give-up", "shop", "--really", "shop", "--json"))["unsound"])

    def test_giving_up_names_the_keys_that_get_the_values_of_a_backup(self) -> None:
        self.write({"card/5": self.written["card/5"] | {"title": "edited title"}})
        self.hub.cli("purge")
        self.hub.stop()
        overwrite(STORE, STORE.read_bytes().index(b"edited title"), b"garbage")
        self.hub.start()
        self.hub.cli("scrub", status=1)
        self.assertNotIn("older values", self.hub.cli("give-up", "shop", status=1))
        Path("second").mkdir(0o700)
        Path("older.db").rename("second/replica.db")
        second = Daemon(self, "second", "--join", self.hub.address)
        eventually(lambda: "older values" in self.hub.cli("give-up", "shop", status=1))
        second.stop()
        told = self.hub.cli("give-up", "shop", "--really", "shop")
        self.assertIn('erased data may be back:\n  "card/5"\nA hub', told)
        self.assertEqual(self.hub.value("card/5")["title"], "title 5.")

    def test_giving_up_refuses_while_a_page_of_keys_is_lost(self) -> None:
        self.hub.cli("purge")
        self.hub.stop()
        overwrite(STORE, STORE.read_bytes().index(b"card/5\0") // 4096 * 4096, bytes(4096))
        self.hub.start()
        self.hub.cli("scrub", status=1)
        for really in (), ("--really", "shop"):
            self.assertIn("make a backup", self.hub.cli("give-up", "shop", *really, "--json", status=2))
        self.hub.cli("put", "other", "k", "1", status=2)
        self.assertRegex(self.hub.cli("doctor", status=1), "takes no writes.*\n.*Reads may fail, too")

    def test_a_scrub_checks_a_backup(self) -> None:
        whole = Path("older.db").read_bytes()
        self.assertIn("in format 7: no damage", syncline("scrub", "--from-backup", "older.db").stdout)
        value = whole.index(b"title 5.")
        for content, verdict in (
            (whole[:-100], "cut off"),
            (whole[:-4096], "cut off"),
            (whole[:value] + b"garbage" + whole[value + 7:], '"card/5" in "shop"'),
            (whole[:value] + b"T" + whole[value + 1:], "a restore repairs it"),
            (whole[:60] + b"XXXX" + whole[64:], "is damaged"),
            (whole[:68] + b"XXXX" + whole[72:], "is damaged"),
        ):
            Path("bad.db").write_bytes(content)
            done = syncline("scrub", "--from-backup", "bad.db")
            self.assertIn(verdict, done.stdout + done.stderr)
            self.assertNotEqual(done.returncode, 0, verdict)
            self.assertEqual(Path("bad.db").read_bytes(), content)

    def test_the_status_shows_the_format(self) -> None:
        self.assertIn("The store has format 7.", self.hub.cli("status"))
        self.assertIn("syncline_store_format 7", self.hub.ask("GET", "/metrics").body)

    def test_a_damaged_large_value_costs_only_itself(self) -> None:
        note = self.written["card/8"]["note"]
        self.hub.stop()
        overwrite(STORE, STORE.read_bytes().index(note[-40:].encode()), b"garbage")
        self.hub.start()
        self.end_with_audit()
        self.assertEqual([key for key, card in self.written.items() if len(card) == 4], ["card/8"])

    def test_damage_in_the_log_of_tables_reaches_no_query(self) -> None:
        log = Path("hub/replica.db-tables-cards-wal")
        self.check_tables()
        eventually(lambda: b"title 79." in log.read_bytes())
        overwrite(log, log.read_bytes().rindex(b"title 79."), b"garbage")
        self.hub.stop()
        self.hub.start()
        self.check_tables()

    def test_a_damaged_list_of_files_is_made_again(self) -> None:
        ledger = Path("hub/replica.db-files/files.db")
        self.hub.stop()
        overwrite(ledger, 4096, b"garbage")
        self.hub.start()
        self.end_with_audit()
        overwrite(ledger, 0, b"garbage")
        self.attach_again()
        self.end_with_audit()

    def test_a_backup_names_a_damaged_key_until_it_is_given_up(self) -> None:
        self.hub.cli("purge")
        self.hub.stop()
        overwrite(STORE, STORE.read_bytes().index(b"title 5."), b"garbage")
        self.hub.start()
        self.assertIn('"card/5" in "shop"', self.hub.cli("backup", "damaged.db", "--without-files", status=1))
        self.restore("damaged.db")
        self.assertEqual(json.loads(self.hub.cli("give-up", "shop", "--json", status=1))["keys"], ["card/5"])
        self.assertIn("quarantine", " ".join(self.end_with_audit()))
        self.assertEqual(self.written.keys() - self.hub.keys().keys(), {"card/5"})
        self.hub.cli("backup", "whole.db", "--without-files")


class HubWithRoles(Case):
    def setUp(self) -> None:
        super().setUp()
        self.hub = Hub(self, "hub")
        self.hub.cli("put", PLANS, "title", '"Plans"')
        self.hub.cli("grant", PLANS, "vic", "viewer", "--timeout", "50s")

    def spoil(self, text: bytes) -> None:
        self.hub.cli("purge")
        self.hub.stop()
        for found in re.finditer(text, STORE.read_bytes()):
            overwrite(STORE, found.start(), b"XXXX")
        self.hub.start()
        self.hub.cli("scrub", status=1)

    def test_giving_up_says_that_devices_lose_their_copies(self) -> None:
        self.hub.cli("put", PLANS, "note", '"Ring twice"')
        vic = self.hub.device("vic", PLANS)
        vic.stop()
        self.spoil(b"Ring twice")
        self.assertRegex(self.hub.cli("give-up", PLANS, status=1), "(?s)loses its copy.*such devices first")
        self.assertRegex(self.hub.cli("give-up", PLANS, "--really", PLANS), "(?s)loses its copy.*Export")
        self.hub.stop()
        vic.start()
        self.assertIn("Ring twice", vic.cli("export", PLANS))
        self.hub.start()
        eventually(lambda: "Ring twice" not in vic.cli("export", PLANS))

    def test_a_viewer_knows_of_its_last_copy_and_repairs_the_hub_with_write_access(self) -> None:
        self.hub.cli("put", PLANS, "note", '"Ring twice"')
        vic = self.hub.device("vic", PLANS)
        self.spoil(b"Ring twice")
        eventually(lambda: "hub_lost_data" in syncline("--data", "vic", "delivery", "--json").stdout)
        self.assertIn(PLANS, vic.cli("last-copies", "--timeout", "100ms", status=1))
        self.assertIn("if it has write access", self.hub.cli("doctor", status=1))
        self.assertIn("give it write access first", self.hub.cli("adopt", "user:vic", PLANS))
        eventually(lambda: syncline("--data", "hub", "grant", PLANS, "vic", "editor").returncode == 0)
        eventually(lambda: syncline("--data", "hub", "scrub").returncode == 0)
        eventually(lambda: syncline("--data", "vic", "last-copies").returncode == 0)

    def start_backup(self) -> Daemon:
        Path("second").mkdir(0o700)
        Path("backup.db").rename("second/replica.db")
        return Hub(self, "second", "--join", self.hub.address)

    def test_the_recipe_brings_the_grants_back_after_a_repair(self) -> None:
        self.hub.cli("put", PLANS, "note", '"Ring twice"')
        self.hub.cli("backup", "backup.db")
        self.spoil(b"Ring twice")
        second = self.start_backup()
        eventually(lambda: syncline("--data", "hub", "scrub").returncode == 0)
        second.stop()
        self.hub.cli("forget", second.address)
        [step] = re.findall(r"`syncline (recover-grants.*?)`", (ROOT / "docs/operate/repair.md").read_text())

        def grants() -> bool:
            if syncline("--data", "hub", "grant", PLANS, "dora", "viewer").returncode == 0:
                return True
            syncline("--data", "hub", *step.split())  # The repair doesn't always cost the hub its vote.
            return False

        eventually(grants)
        self.assertIn("Ring twice", self.hub.device("vic", PLANS).cli("export", PLANS))


class BadSector(SectorRounds):
    def test_no_intact_row_is_lost(self) -> None:
        for kind in "leaves leaf", "leaves internal", "bundles leaf", "bundles internal":
            for sector in 0, 7:
                self.play_on(kind, sector)
        self.play_on("keyspaces leaf", 3)

    def test_no_row_is_lost_with_a_page_that_describes_the_store(self) -> None:
        for kind in "sqlite_schema leaf", "meta leaf", "keyspaces leaf", "actors leaf":
            for sector in 0, 7:
                self.play_on(kind, sector)

    def test_an_export_of_the_rest_skips_damaged_keys_only_if_it_is_forced(self) -> None:
        pages = self.layout.pages
        self.play([pages[kind][0] + 7 * SECTOR for kind in ("actors leaf", "bundles leaf")], random.Random(1))
        export = syncline("export", "shop", "--from-backup", STORE)
        self.assertNotEqual(export.returncode, 0)
        self.assertIn("export --force leaves it out", export.stderr)

    def test_a_store_opens_although_it_must_be_rebuilt_with_a_loss_of_keys(self) -> None:
        pages = self.layout.pages
        self.play([pages["quarantine leaf"][0], pages["leaves leaf"][2] + 7 * SECTOR], random.Random(1))


class LostDescriptions(Case):
    """The store has free pages, two writers, and types whose readers look at the writers' ids."""

    def setUp(self) -> None:
        super().setUp()
        self.hub = Daemon(self, "hub")
        for writer in range(2):
            self.hub.update(
                {"counter": "visits", "add": 2},
                {"histogram": "times", "add": 1.5},
                {"counter": "stock", "type": "bounded_counter", "add": 3},
                {"text": "note", "splice": {"at": 2 * writer, "insert": "green tea"}},
                {"list": "tasks", "insert": {"value": writer}},
                {"document": f"card/{writer}", "put": {"likes": 1}},
                {"document": f"card/{writer}", "pointer": "/likes", "make": "counter"},
                {"document": "card/0", "pointer": "/likes", "add": 5},
            )
            self.hub.stop()
            Path("hub/replica.db-id").unlink()
            self.hub.start()
        self.hub.update({"reg": "large", "set": random.Random(1).randbytes(20_000).hex()})
        self.hub.update({"erase": "large"})
        self.written = self.hub.cli("export", "shop")

    def ask_store(self, query: str) -> list[tuple]:
        with closing(sqlite3.connect(f"file:{STORE}?immutable=1", uri=True)) as store:
            return store.execute(query).fetchall()

    def lose(self, table: str, sector: int) -> None:
        roots = dict(self.ask_store("SELECT name, rootpage FROM sqlite_schema")) | {"schema": 1}
        overwrite(STORE, (roots[table] - 1) * PAGE + sector * SECTOR, bytes(SECTOR))

    def test_a_new_first_page_keeps_the_free_pages_and_the_log(self) -> None:
        self.hub.stop()
        self.assertNotEqual(self.ask_store("PRAGMA freelist_count"), [(0,)])
        for sector in 0, 1:
            self.hub.start()
            self.hub.update({"counter": "visits", "add": 1})
            written = self.hub.cli("export", "shop")
            self.hub.kill()
            self.lose("schema", sector)
            self.hub.start()
            self.assertEqual(self.hub.cli("export", "shop"), written)
            self.hub.stop()
            self.assertEqual(self.ask_store("PRAGMA integrity_check"), [("ok",)])

    def test_a_store_without_its_facts_counts_as_restored(self) -> None:
        self.hub.stop()
        count = "SELECT count(*) FROM actors, keyspaces WHERE keyspace = keyspaces.id AND name = 'shop'"
        [(writers,)] = self.ask_store(count)
        self.lose("meta", 7)
        self.hub.start()
        self.assertEqual(self.hub.cli("export", "shop"), self.written)
        self.assertIn("restored", syncline("--data", "hub", "doctor").stdout)
        self.hub.update({"reg": "new", "set": 1})
        self.hub.stop()
        self.assertEqual(self.ask_store(count), [(writers + 1,)])

    def test_an_export_without_the_writers_has_each_type(self) -> None:
        self.hub.stop()
        self.lose("actors", 7)
        damaged = STORE.read_bytes()
        self.assertEqual(syncline("export", "shop", "--from-backup", STORE).stdout, self.written)
        self.assertEqual(STORE.read_bytes(), damaged)


class TwoHubs(DamageRound):
    def setUp(self) -> None:
        super().setUp()
        self.prepare(has_peer=True)
        self.hub.cli("purge")

    def test_a_hub_without_its_database_confirms_no_drop(self) -> None:
        STORE.unlink()
        self.peers[0].cli("drop", "shop", "--really", "shop", status=1)
        self.assertEqual(self.peers[0].keys().keys(), self.written.keys())

    def test_a_drop_waits_until_unknown_damage_at_the_other_hub_is_repaired(self) -> None:
        self.hub.keys()
        overwrite(STORE, STORE.read_bytes().index(b"title 5."), b"garbage")
        eventually(lambda: syncline("--data", "peer", "drop", "shop", "--really", "shop").returncode == 0)
        for daemon in *self.peers, self.hub:
            daemon.stop()
        self.hub.start()
        self.hub.cli("scrub")
        self.assertEqual(self.hub.value("card/5"), self.written["card/5"])

    def test_a_repair_ends_the_alarm_and_corrects_the_count(self) -> None:
        for daemon in self.hub, *self.peers:
            daemon.stop()
        overwrite(STORE, STORE.read_bytes().index(b"title 5."), b"garbage")
        self.hub.start()
        self.hub.cli("scrub", status=1)
        self.assertNotRegex(self.hub.cli("keyspaces"), r"\s81\s")
        self.assertRegex(self.hub.cli("keyspaces"), r"\s\d+\+\s")
        self.peers[0].start()
        eventually(lambda: syncline("--data", "hub", "doctor").returncode == 0)
        self.assertRegex(self.hub.cli("keyspaces"), r"\s81\s")


class GivenUpWithDevices(Case):
    def test_devices_set_aside_what_they_cannot_send_back(self) -> None:
        hub, _ = self.secured_daemon("phone shop write\nclerk shop read\n", ["phone", "clerk"])
        hub.keep_ports()
        hub.cli("put", "shop", "note", '"Ring twice"', "--type", "text")
        hub.cli("put", "shop", "status", '"Knock loudly"')
        hub.cli("put", "shop", "total", "7")
        proof = "--attach", hub.address, "--authority", "authority.pem", "--token-file"
        devices = [Daemon(self, name, *proof, f"{name}.token") for name in ("phone", "clerk")]
        for device in devices:
            eventually(lambda: device.value("total") == 7)
            device.stop()
        hub.cli("purge")
        hub.stop()
        store = Path("a/replica.db")
        for found in re.finditer(b"Ring twice|Knock loudly", store.read_bytes()):
            overwrite(store, found.start(), b"XXXX")
        hub.start()
        hub.cli("scrub", status=1)
        hub.cli("give-up", "shop", "--really", "shop")

        def set_aside(device: Daemon) -> list[object]:
            return [item["values"] for item in json.loads(device.cli("set-aside", "--json"))["items"]]

        phone, clerk = devices
        clerk.start()
        eventually(lambda: set_aside(clerk))
        clerk.kill()
        clerk.start()
        self.assertEqual(set_aside(clerk), [{"note": "Ring twice", "status": "Knock loudly"}])
        phone.start()
        eventually(lambda: '"Knock loudly"' in hub.cli("export", "shop"))
        self.assertEqual(set_aside(phone), [{"note": "Ring twice"}])


if __name__ == "__main__":
    unittest.main()

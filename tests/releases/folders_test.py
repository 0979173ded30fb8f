"""Today's daemon with the data folders of each release, and with the backup and the configuration of 0.8.

From 0.4 on, the daemon of each release made its folders.tar.gz, and gave the answers in answers.json. The hub
was stopped. Bob's device was killed while it had work that was set aside, and an unsent issue with a file.
"""

import contextlib
import itertools
import json
import os
import shutil
import sqlite3
import subprocess
import unittest
from pathlib import Path
from typing import Any

from attached import findings, get, post, reference_of
from dev_test import token_of
from harness import Case, Daemon, eventually, syncline
from secured_cluster import answer_of

RELEASES = Path(__file__).resolve().parent
LAST = RELEASES / "79eb2261"
PLANS = "project/ada/1"
PAY = "agreed/pay"


def without_new_members(now: Any, before: Any) -> Any:
    if isinstance(now, dict) and isinstance(before, dict):
        return {name: without_new_members(now[name], before[name]) for name in now if name in before}
    if isinstance(now, list) and isinstance(before, list) and len(now) == len(before):
        return [without_new_members(*pair) for pair in zip(now, before, strict=True)]
    return now


def check_answers(case: Case, daemon: Daemon, answers: dict[str, Any]) -> None:
    case.assertTrue(answers)
    for command, before in answers.items():
        with case.subTest(command):
            now = json.loads(daemon.cli(*command.split()))
            case.assertEqual(without_new_members(now, before), before)


def check_orders(case: Case, daemon: Daemon, paid: set[int]) -> None:
    orders = json.loads(daemon.cli("export", "orders"))
    case.assertEqual(len(orders), 2_000)
    for number in range(2_000):
        key, status = f"order/{number:04}", "paid" if number in paid else "open"
        case.assertEqual(orders[key]["value"], {"id": key, "status": status, "total": number})


class FirstStores(Case):
    """Each release before 0.4 has closed one store, and was killed with another. stores.json has their data.

    Release 0.1 had no daemon, so a program made its stores with the library.
    """

    def check_stores(self, release: str) -> None:
        subprocess.run(["tar", "-xzf", RELEASES / release / "stores.tar.gz"], check=True)
        self.assertGreater(Path("killed/replica.db-wal").stat().st_size, 0)
        expected = json.loads((RELEASES / release / "stores.json").read_text())
        for folder in "closed", "killed":
            with self.subTest(folder):
                daemon = Daemon(self, folder)
                found = {name: json.loads(daemon.cli("export", name)) for name in ("diary", "shop")}
                self.assertEqual(found, expected)
                daemon.update({"counter": "n", "add": 1}, once="second")
                daemon.stop()
                daemon.start()
                self.assertEqual(daemon.value("n"), 2)
                daemon.cli("scrub")

    def test_those_of_0_1_open_whole_and_take_changes(self) -> None:
        self.check_stores("3e036c1")

    def test_those_of_0_2_open_whole_and_take_changes(self) -> None:
        self.check_stores("8abbbd8")

    def test_those_of_0_3_open_whole_and_take_changes(self) -> None:
        self.check_stores("f8f9ec6")


class Folders(Case):
    release = RELEASES / "dd37bd61"

    def setUp(self) -> None:
        super().setUp()
        subprocess.run(["tar", "-xzf", self.release / "folders.tar.gz"], check=True)
        self.hub = Daemon(self, "hub", "--dev", "--config", str(self.release / "hub.toml"))

    def device(self) -> Daemon:
        Path("bob.token").write_text(token_of(self.hub, "bob"))
        return Daemon(self, "bob", "--attach", f"ws://127.0.0.1:{self.hub.port}", "--token-file", "bob.token")

    def check_answers(self, daemon: Daemon) -> None:
        answers = json.loads((self.release / "answers.json").read_text())[daemon.folder]
        check_answers(self, daemon, answers)

    def test_the_hub_has_its_data_files_edits_and_rules(self) -> None:
        self.check_answers(self.hub)
        self.assertEqual(get(self.hub, reference_of(b"on the hub")).body, b"on the hub")
        self.assertIsNone(self.hub.value("session/over"))
        for user, keyspace, status in (("carl", PLANS, 200), ("bob", PLANS, 403), ("bob", "shop", 403)):
            where = {"keyspace": keyspace, "key": "issue/9", "token": token_of(self.hub, user)}
            self.assertEqual(self.hub.ask("PUT", "/v1/documents", {}, **where).status, status, where)

    def test_the_device_has_what_it_set_aside_and_delivers_the_rest(self) -> None:
        bob = self.device()
        self.check_answers(bob)
        self.assertEqual(get(bob, reference_of(b"set aside"), keyspace=PLANS).body, b"set aside")
        eventually(lambda: self.hub.value("issue/2") == {"title": "Jam", "file": reference_of(b"unsent")})
        eventually(lambda: get(self.hub, reference_of(b"unsent")).body == b"unsent")


class FoldersOf05(Folders):
    """This hub was restored from a backup, and holds the deletion of Dora back.

    An invitation lasts a year at most, so an operator has raised the deadline of the open one.
    """

    release = RELEASES / "8b2dff44"

    def test_the_invitations_still_count(self) -> None:
        codes = json.loads((self.release / "invitations.json").read_text())
        for user, code, role in [
            ("carl", "used", "editor"),
            ("fred", "used", None),
            ("fred", "revoked", None),
            ("eve", "open", None),  # Ada has removed Eve after she made this code.
            ("fred", "open", "viewer"),
        ]:
            token = token_of(self.hub, user)
            answer = self.hub.ask("POST", "/v1/grants/accept", token=token, code=codes[code])
            self.assertEqual(answer.body.get("role"), role, (user, code))

    def test_the_held_deletion_shuts_its_user_out_and_spares_her_keyspace(self) -> None:
        where = {"keyspace": "project/dora/1", "key": "diary"}
        token = token_of(self.hub, "dora")
        self.assertEqual(self.hub.ask("GET", "/v1/data", token=token, **where).status, 403)
        self.assertEqual(self.hub.ask("GET", "/v1/data", **where).body["value"], "Dear diary")
        self.assertIn("'dora' is shut out", findings(self.hub))

    def test_a_purge_keeps_the_images_of_its_y_docs(self) -> None:
        self.hub.cli("restored", "--done")
        post(self.hub, b"unused", "wiki")
        self.hub.stop()
        with contextlib.closing(sqlite3.connect("hub/replica.db-files/files.db")) as records, records:
            records.execute("UPDATE files SET touched_ms = 1")
        self.hub.start()
        deleted = eventually(lambda: answer_of(self.hub, "purge")["files_deleted"])
        self.assertEqual(deleted, 1)
        for key, part in itertools.product(("body/1", "body/2"), ("a snapshot", "a pack", "an edit")):
            image = f"{key} in {part}".encode()
            self.assertEqual(get(self.hub, reference_of(image), keyspace="wiki").body, image)

    def test_a_restore_repeats_only_the_differences_of_the_device(self) -> None:
        self.hub.cli("grant", PLANS, "bob", "editor")
        bob = self.device()
        eventually(lambda: syncline("--data", "bob", "restore-work", "1").returncode == 0)
        card = {"title": "Green tea", "likes": 13, "steps": ["boil", "pour"], "owner": "ada"}
        eventually(lambda: self.hub.value("card", keyspace=PLANS) == card)
        eventually(lambda: get(self.hub, reference_of(b"set aside"), keyspace=PLANS).body == b"set aside")
        self.assertEqual(json.loads(bob.cli("set-aside", "--json"))["items"], [])


class FoldersOf06(Folders):
    """This hub has recovered an agreed keyspace. A misspelt rule has made Bob set a note aside, too."""

    release = RELEASES / "22c77f3c"

    def test_the_recovered_order_goes_on_above_its_fences(self) -> None:
        self.hub.stop()
        self.hub.cli("vouch", PAY)
        self.hub.start()
        self.hub.update({"counter": "n", "add": 1}, keyspace=PAY, timeout="50s")
        self.assertEqual(self.hub.value("n", keyspace=PAY), 8)
        lease = self.hub.ask("POST", "/v1/hold", keyspace=PAY, key="scanner", ttl="1h", timeout="50s").body
        self.assertGreater(int(lease["fence"]), int((self.release / "last_fence.txt").read_text()))

    def test_the_corrected_rule_brings_the_note_back(self) -> None:
        self.hub.stop()
        Path("app.json").write_text((self.release / "app.json").read_text().replace("titel", "title"))
        self.hub = Daemon(self, "hub", "--dev", "--rules", "app.json")
        bob = self.device()
        eventually(lambda: self.hub.value("note/1") == {"title": "Milk"})
        eventually(lambda: [each["keyspace"] for each in answer_of(bob, "set-aside")["items"]] == [PLANS])


class FoldersOf07(Folders):
    """These stores have format 7. Three instances have counted visits at this hub, under one id."""

    release = RELEASES / "dfa49882"

    def test_the_blocks_have_all_documents_and_take_changes(self) -> None:
        check_orders(self, self.hub, paid=set())
        self.hub.update({"document": "order/0700", "merge": {"status": "paid"}}, keyspace="orders")
        self.hub.cli("convert", "7")
        check_orders(self, self.hub, paid={700})
        self.hub.cli("scrub")

    def test_a_new_instance_adds_to_the_visits_of_the_reused_id(self) -> None:
        instance = Daemon(self, "instance", "--ephemeral", "--reuse-ids", "--join", self.hub.address)
        eventually(lambda: instance.ask("GET", "/readyz").status == 200)
        instance.update({"counter": "visits", "add": 1}, keyspace="edge")
        eventually(lambda: self.hub.value("visits", keyspace="edge") == 4)


class FoldersOf08(FoldersOf07):
    """This hub has the profile `lasting-hub`, and the same data as that of 0.7."""

    release = LAST


class BackupOf08(Case):
    """The hub in folders.tar.gz made backup.tar.gz and export.json just before it stopped."""

    def setUp(self) -> None:
        super().setUp()
        subprocess.run(["tar", "-xzf", LAST / "backup.tar.gz"], check=True)
        self.export = json.loads((LAST / "export.json").read_text())

    def test_it_is_restored_with_its_files_and_grants(self) -> None:
        Path("hub").mkdir(0o700)
        shutil.move("backup.db", "hub/replica.db")
        shutil.move("saved-files", "hub/replica.db-files")
        hub = Daemon(self, "hub", "--dev", "--config", str(LAST / "hub.toml"))
        check_answers(self, hub, json.loads((LAST / "answers.json").read_text())["hub"])
        check_orders(self, hub, paid=set())
        self.assertEqual(get(hub, reference_of(b"on the hub")).body, b"on the hub")
        hub.cli("scrub")

    def test_it_is_read_without_a_daemon(self) -> None:
        done = syncline("export", "types", "--from-backup", "backup.db")
        self.assertEqual(json.loads(done.stdout), self.export, done)

    def test_the_export_is_imported_whole(self) -> None:
        daemon = Daemon(self, "a")
        daemon.cli("import", "copy", str(LAST / "export.json"))
        self.assertEqual(json.loads(daemon.cli("export", "copy")), self.export)


class MarksOf07(Case):
    """Each folder in marks.tar.gz has one of the marks that release 0.7 added."""

    def setUp(self) -> None:
        super().setUp()
        subprocess.run(["tar", "-xzf", RELEASES / "dfa49882/marks.tar.gz"], check=True)

    def test_only_the_hub_that_has_begun_a_cluster_is_ready(self) -> None:
        # The first hub has no data. The second has a write of its own, and the third is its forced backup.
        for folder, status in (("begun", 200), ("joining", 503), ("forced", 503)):
            hub = Daemon(self, folder, "--bootstrap-after", "never")
            if status == 200:
                eventually(lambda hub=hub: hub.ask("GET", "/readyz").status == 200)
            else:
                eventually(lambda hub=hub: "never begins a cluster by itself" in findings(hub))
                self.assertEqual((hub.ask("GET", "/readyz").status, hub.value("own")), (status, 1))

    def test_a_hub_is_still_cut_off(self) -> None:
        hub = Daemon(self, "cut-off")
        eventually(lambda: "reaches 0 of the 1 other hubs" in findings(hub))

    def test_a_loss_mark_spares_the_value_of_a_device_that_is_behind(self) -> None:
        # While the device was away, the hub erased card/1, and gave up the damaged card/5.
        hub = Daemon(self, "given-up")
        self.assertIsNone(hub.value("card/5"))
        device = Daemon(self, "behind", "--attach", hub.address, "--keyspaces", "shop")
        eventually(lambda: device.value("card/1") is None)
        self.assertEqual(device.value("card/5"), "title 5.")


class Configuration(Case):
    def test_each_file_is_accepted(self) -> None:
        secrets = dict.fromkeys(["pg.password", "kafka.password", "consul.token"], "example\n")
        secrets |= {"s3.keys": "id\nexample\n", "cluster.secret": os.urandom(32).hex()}
        for name, text in secrets.items():
            Path(name).touch(0o600)
            Path(name).write_text(text)
        Path("policy.txt").write_text("user:* shop write\n")
        files = sorted((LAST / "configuration").iterdir())
        self.assertTrue(files)
        for file in files:
            with self.subTest(file.name):
                more = ["--policy", "policy.txt", "--behind-proxy"] if file.name == "login.toml" else []
                done = syncline("config", "check", shutil.copy(file, "."), "--data", "a", *more)
                if "built without the bridge" in done.stderr:
                    self.skipTest(done.stderr)
                self.assertEqual(done.returncode, 0, done)


if __name__ == "__main__":
    unittest.main()

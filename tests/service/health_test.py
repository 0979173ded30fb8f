"""All reports show one result, a restore is one procedure, and the audit finds what they miss."""

import contextlib
import json
import shutil
import sqlite3
import unittest
from pathlib import Path

from attached import keep, post
from audit import AuditFailure, attempt, audit, start_over
from grants_test import GRANTS, PLANS, Hub, findings, has, with_disk_that_fills
from harness import ROOT, Case, Daemon, eventually, syncline
from secured_cluster import SecuredCase, answer_of, await_keys


def restore(hub: Daemon) -> None:
    hub.kill()
    shutil.rmtree(hub.folder)
    Path(hub.folder).mkdir()
    shutil.copy("backup.db", f"{hub.folder}/replica.db")
    hub.start()


def doctor(daemon: Daemon) -> str:
    return str(syncline("--data", daemon.folder, "doctor").stdout)


def cause_in(device: Daemon, keyspace: str) -> tuple[str, str]:
    [row] = answer_of(device, "delivery", keyspace)["keyspaces"]
    return row["state"], row["cause"]


class Restores(SecuredCase):
    def test_a_pattern_adopts_the_keyspaces_of_present_and_later_devices(self) -> None:
        self.set_policy("ada a/* write\nada news read\nbob b/* write\n")
        hub = self.hub("hub")
        hub.cli("put", "a/1", "old", "1")
        hub.cli("backup", "backup.db")
        ada = self.device("ada", hub)
        self.by_websocket = True
        bob = self.device("bob", hub)
        homes = {"a/1": ada, "a/2": ada, "b/1": bob, "b/2": bob, "news": ada}
        for name, device in homes.items():
            hub.cli("put", name, "lost", "1")
            await_keys(device, "lost", keyspace=name)
        restore(hub)

        def with_more() -> set[str]:
            return {row["keyspace"] for row in answer_of(hub, "restored")["devices"]}

        eventually(lambda: with_more() == set(homes))
        self.assertRegex(doctor(hub), "(?s)error: ada has changes.*adopt.*was restored")
        self.assertNotIn("syncline start-over", doctor(hub), "a hub's device may have no shell")
        hub.cli("status", "--wait-equal", "100ms", status=1)
        eventually(lambda: cause_in(ada, "a/1") == cause_in(ada, "news") == ("unavailable", "hub_lost_data"))
        bob.stop()
        eventually(lambda: "bob is offline" in doctor(hub))
        hub.kill()
        hub.start()
        self.assertEqual(with_more(), set(homes))

        hub.cli("adopt", "*", "b/*")
        bob.start()
        eventually(lambda: with_more() == {"a/1", "a/2", "news"})
        written = {name: {"lost": 1} for name in homes if name != "news"}
        remedies = {'This device has changes in "news"': start_over}
        self.assertTrue(audit([hub, ada, bob], written, remedies=remedies))

    def test_the_end_of_a_restore_names_the_devices_that_still_have_more(self) -> None:
        self.set_policy("ada news read\n")
        hub = self.hub("hub")
        hub.cli("put", "news", "old", "1")
        hub.cli("backup", "backup.db")
        hub.cli("put", "news", "lost", "1")
        ada = self.device("ada", hub)
        await_keys(ada, "lost", keyspace="news")
        restore(hub)
        eventually(lambda: answer_of(hub, "restored")["devices"])
        ada.stop()
        ended = syncline("--data", "hub", "restored", "--done")
        self.assertEqual(ended.returncode, 0)
        self.assertRegex(ended.stderr, "(?s)warning: These devices.*ada .* news")

    def test_a_restored_hub_names_the_hubs_whose_devices_it_does_not_know(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("backup", "backup.db")
        restore(hub)
        self.assertNotIn("hubs_to_ask", answer_of(hub, "restored"))
        other = Daemon(self, "other", "--join", hub.address)
        hint = f"Run syncline restored on these hubs, too: {other.address}\n"
        eventually(lambda: hint in hub.cli("restored", status=1))
        self.assertIn(hint, syncline("--data", "hub", "restored", "--done").stderr)

    def test_a_device_brings_back_a_lost_change_of_the_members(self) -> None:
        hub = self.hub("hub")
        store = answer_of(hub, "members")["self"]
        hub.cli("members", "add", store)
        hub.cli("backup", "backup.db")
        hub.cli("members", "remove", store)
        ada = self.device("ada", hub)
        ada.cli("status", "--wait-equal", "50s")
        restore(hub)
        adopt = attempt("adopt", "ada", "syncline.members")
        audit([hub, ada], remedies={"adopt ada syncline.members": adopt})
        self.assertEqual(answer_of(hub, "members")["members"], [])


class Grants(Case):
    def test_a_restored_hub_names_the_roles_that_may_have_been_removed(self) -> None:
        hub = Hub(self, "hub")
        for user in ("bob", "carl"):
            hub.cli("grant", PLANS, user, "editor")
        hub.cli("backup", "backup.db")
        hub.cli("grant", PLANS, "bob", "none")
        hub.cli("restored")
        hub.restore()
        self.assertRegex(hub.cli("restored", status=1), PLANS + " +bob +editor")
        self.assertIn("\nsyncline_healthy 0", hub.ask("GET", "/metrics").body)
        hub.cli("grant", PLANS, "bob", "none")
        hub.kill()
        hub.start()
        self.assertEqual([row["user"] for row in answer_of(hub, "restored")["grants"]["roles"]], ["carl"])
        self.assertIn("removed users", str(audit([hub])))
        self.assertIn("\nsyncline_healthy 1", hub.ask("GET", "/metrics").body)

    def test_a_restored_hub_names_the_invitations_that_are_open_again(self) -> None:
        hub = Hub(self, "hub")
        code = answer_of(hub, "invite", PLANS, "editor")["code"]
        hub.cli("backup", "backup.db")
        hub.cli("uninvite", PLANS, code)
        hub.restore()
        hub.cli("invite", PLANS, "viewer")
        [old] = answer_of(hub, "restored")["grants"]["invitations"]
        self.assertRegex(hub.cli("restored", status=1), f"{PLANS} +{old['id']} +editor")
        hub.cli("uninvite", PLANS, old["id"])
        self.assertNotIn("uninvite", hub.cli("restored", status=1))

    def test_a_device_reports_a_role_that_a_restore_has_undone(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        hub.cli("backup", "backup.db")
        hub.cli("grant", PLANS, "bob", "editor")
        bob = hub.device("bob", PLANS)
        bob.cli("put", PLANS, "k", "1")
        bob.cli("status", "--wait-equal", "50s")
        hub.restore()
        grant_again = {"give the role again": lambda *_: hub.cli("grant", PLANS, "bob", "editor")}
        audit([hub, bob], {PLANS: {"k": 1}}, remedies=grant_again)

    def test_a_copy_of_the_whole_folder_counts_as_a_restore(self) -> None:
        hub = Hub(self, "hub")
        hub.cli("grant", PLANS, "bob", "editor")
        hub.stop()
        shutil.copytree("hub", "copy", ignore=shutil.ignore_patterns("socket"))
        copy = Hub(self, "copy")
        self.assertIn("removed users", str(audit([copy])))
        copy.stop()
        copy.start()
        copy.cli("doctor")

    def test_a_hub_that_returns_with_other_grants_reopens_the_restore(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        hub.cli("grant", PLANS, "bob", "viewer")
        hub.cli("backup", "backup.db")
        late = Hub(self, "late", "--join", hub.address)
        for user in "carl", "dora", "eve", "bob":
            hub.cli("grant", PLANS, user, "editor")
        eventually(lambda: late.write("bob") == 200)
        late.stop()
        hub.restore()
        hub.cli("grant", PLANS, "bob", "none")
        hub.cli("restored", "--done")
        late.start()
        eventually(lambda: "removed users may have their roles again" in doctor(hub))
        eventually(lambda: "bob" in [row["user"] for row in answer_of(hub, "restored")["grants"]["roles"]])
        eventually(lambda: answer_of(hub, "recover-grants", "--really", "grants").get("done"))
        hub.cli("grant", PLANS, "bob", "none")
        eventually(lambda: hub.write("bob") == late.write("bob") == 403)

    def test_one_command_recovers_grants_whose_only_voter_is_lost(self) -> None:
        a = Hub(self, "a")
        a.write("ada")
        a.cli("grant", PLANS, "bob", "editor")
        code = a.cli("invite", PLANS, "viewer").strip()
        b, c = Hub(self, "b", "--join", a.address), Hub(self, "c", "--join", a.address, "--keyspaces", "pro")
        eventually(lambda: b.write("bob") == c.write("bob") == 200)
        eventually(lambda: "one voter among 3 hubs" in findings(a))
        self.assertIn("need no recovery", answer_of(b, "recover-grants", "--really", "grants")["detail"])
        a.kill()
        eventually(lambda: "syncline recover-grants" in doctor(b))
        b.cli("recover-grants", "--timeout", "100ms", status=1)
        self.assertFalse(has(b, GRANTS + "~2"))
        b.cli("recover-grants", "--really", "grants", "--timeout", "2s")

        eventually(lambda: c.grant("ada", "bob", "none", timeout="1s") == 200)
        self.assertEqual(c.call("carl", "POST", "grants/accept", {"code": code}).status, 200)
        a.start()  # It follows the others, although it could still decide alone.
        b.kill()
        b.start()
        for hub in (a, b, c):
            eventually(lambda: hub.write("bob") == 403 and hub.write("ada") == 200)
            for secret in (GRANTS, GRANTS + "~2", GRANTS + "~3"):
                self.assertEqual(hub.call("ada", "GET", "data", keyspace=secret).status, 403)
        voters = [answer_of(hub, "voters", GRANTS + "~2")["self"] for hub in (a, b, c)]
        b.cli("voters", GRANTS + "~2", *voters, "--timeout", "50s")
        audit([a, b, c])

    def test_naming_two_voters_does_not_end_the_notice(self) -> None:
        a = Hub(self, "a")
        a.write("ada")
        a.cli("grant", PLANS, "bob", "editor")
        b = Hub(self, "b", "--join", a.address)
        eventually(lambda: b.write("bob") == 200)
        eventually(lambda: "one voter among 2 hubs" in findings(a))
        ids = [answer_of(hub, "voters", GRANTS)["self"] for hub in (a, b)]
        a.cli("voters", GRANTS, *ids, "--timeout", "50s")
        self.assertIn("two voters, so the loss of either", findings(a))
        audit([a, b])

    def test_a_returning_voter_fetches_a_keyspace_whose_deletion_was_undone(self) -> None:
        a = Hub(self, "a")
        a.write("ada")
        a.cli("grant", PLANS, "bob", "editor")
        b = Hub(self, "b", "--join", a.address)
        eventually(lambda: b.write("bob") == 200)
        b.stop()
        a.cli("delete-keyspace", PLANS, "--really", PLANS)
        a.kill()
        b.start()
        b.cli("recover-grants", "--really", "grants")
        b.cli("put", PLANS, "k", "1")
        a.start()
        audit([a, b], {PLANS: {"k": 1}}, tolerated="one voter")


class LastCopies(Case):
    def test_a_repeated_deletion_of_a_user_takes_nothing_from_a_later_owner(self) -> None:
        later, private = "project/ada/later", "project/ada/private"
        hub = Hub(self, "hub")
        self.assertEqual([hub.write("ada"), hub.write("ada", private)], [200, 200])
        hub.cli("backup", "backup.db")
        hub.write("ada", later)
        for name in PLANS, later:
            hub.cli("grant", name, "bob", "owner")
        bob = hub.device("bob", PLANS, later)
        for name in PLANS, later:
            bob.cli("put", name, "k", "1")
        bob.cli("status", "--wait-equal", "50s")
        hub.cli("delete-user", "ada", "--really", "ada")
        hub.restore()

        self.assertRefused(hub.call("ada", "DELETE", "grants/keyspace", keyspace=PLANS), 409, "aborted")
        refusal = answer_of(hub, "delete-user", "ada", "--really", "ada")
        self.assertIn("no keyspace was deleted", refusal["detail"])
        self.assertEqual(hub.write("ada"), 403)
        hub.kill()
        hub.start()
        self.assertTrue(has(hub, PLANS) and has(hub, private))
        for name in PLANS, later:
            hub.cli("grant", name, "bob", "owner")
        repeat = {"repeat: syncline delete-user": attempt("delete-user", "ada", "--really", "ada")}
        audit([hub, bob], {PLANS: {"k": 1}, later: {"k": 1}}, remedies=repeat)
        self.assertFalse(has(hub, private))

    def test_a_restored_hub_keeps_files_and_sessions_whose_newer_changes_it_lost(self) -> None:
        hub = Daemon(self, "hub")
        hub.keep_ports()
        hub.update(*({"document": f"session/{user}", "put": {"user": user, "until": 1}} for user in "ab"))
        hub.cli("backup", "backup.db")
        renewed = {"user": "a", "until": 9_000_000_000}
        hub.update({"document": "session/a", "put": renewed})
        photo = keep(hub, b"a photo")
        device = Daemon(self, "device", "--attach", hub.address)
        device.cli("load", "shop", "--timeout", "50s")
        device.stop()
        hub.stop()
        shutil.copy("backup.db", "hub/replica.db")
        with contextlib.closing(sqlite3.connect("hub/replica.db-files/files.db")) as records, records:
            records.execute("UPDATE files SET touched_ms = 1")

        Path("rules.json").write_text('{"shop": {"expire": {"session/*": {"at": "/until"}}}}')
        hub.options = ("--rules", "rules.json")
        hub.start()
        self.assertEqual(answer_of(hub, "purge")["files_kept"], 1)
        eventually(lambda: "but not erased" in findings(hub))
        device.start()
        eventually(lambda: hub.value("session/a") == renewed)
        audit([hub, device], {"shop": {"session/a": renewed}}, {"shop": {photo: b"a photo"}})
        self.assertIsNone(device.value("session/b"))

    def test_all_hubs_hold_deletions_until_the_restore_is_finished(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        hub.cli("grant", PLANS, "bob", "editor")
        hub.cli("backup", "backup.db")
        hub.restore()
        hub.cli("grant", PLANS, "carl", "viewer")  # The hub votes again before it has company.
        other = Hub(self, "other", "--join", hub.address)
        eventually(lambda: other.write("ada") == 200)
        other.cli("put", "shop", "k", "1")
        self.assertIn("file", post(other, b"a photo without a reference").body)
        self.assertRefused(other.call("ada", "DELETE", "grants/keyspace", keyspace=PLANS), 409, "aborted")
        self.assertIn("all hubs hold deletions back", doctor(other))

        def purge_an_old_file() -> int:
            for daemon in hub, other:  # An offer of the first would make the file young again.
                daemon.stop()
            with contextlib.closing(sqlite3.connect("other/replica.db-files/files.db")) as records, records:
                records.execute("UPDATE files SET touched_ms = 1")
            other.start()
            return int(answer_of(other, "purge")["files_deleted"])

        self.assertEqual(purge_an_old_file(), 0)
        hub.start()
        finish = "--data", "hub", "restored", "--confirm-roles", "--done"
        eventually(lambda: syncline(*finish).returncode == 0)
        eventually(lambda: other.call("ada", "DELETE", "grants/keyspace", keyspace=PLANS).status == 200)
        self.assertEqual(purge_an_old_file(), 1)

    def test_another_hub_ends_the_hold_of_one_that_is_gone(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("backup", "backup.db")
        restore(hub)
        other = Daemon(self, "other", "--join", hub.address)
        eventually(lambda: "holds deletions back on all hubs" in other.cli("restored"))
        self.assertRegex(other.cli("restored", "--done"), "^This hub holds nothing back.\nThe hub with")
        self.assertEqual(answer_of(other, "restored")["other_hubs"], [answer_of(hub, "members")["self"]])
        hub.stop()
        eventually(lambda: "is away" in doctor(other))
        other.cli("restored", "--done")
        self.assertNotIn("other_hubs", answer_of(other, "restored"))

    def test_a_device_evicts_no_file_whose_reference_its_hub_may_lack(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        hub.cli("grant", PLANS, "bob", "editor")
        hub.cli("backup", "backup.db")
        photo = keep(hub, b"a photo", keyspace=PLANS)
        bob = hub.device("bob", PLANS)
        bob.cli("file", "fetch", PLANS, photo, "photo", "--timeout", "50s")
        hub.restore()
        hub.cli("restored", "--confirm-roles")
        eventually(lambda: cause_in(bob, PLANS) == ("unavailable", "hub_lost_data"))
        self.assertIn("may need the file", syncline("--data", "bob", "file", "evict", PLANS, photo).stderr)
        audit([hub, bob], files={PLANS: {photo: b"a photo"}})
        hub.stop()
        bob.cli("put", PLANS, "copy", json.dumps(photo))
        eventually(lambda: cause_in(bob, PLANS) == ("offline", None))
        self.assertIn("may need the file", syncline("--data", "bob", "file", "evict", PLANS, photo).stderr)
        hub.start()
        eventually(lambda: syncline("--data", "bob", "file", "evict", PLANS, photo).returncode == 0)


class Reports(Case):
    def test_each_report_shows_refused_work_with_advice_for_its_reader(self) -> None:
        Path("policy").write_text("user:* shop write")
        hub = Hub(self, "hub", "--policy", "policy")
        hub.write("bob", "shop")
        bob = hub.device("bob", "shop")
        hub.stop()
        bob.cli("put", "shop", "k", "1")
        Path("policy").write_text("user:* shop read")
        hub.start()
        eventually(lambda: "refuses" in hub.ask("GET", "/v1/status", brief="").body["summary"])
        self.assertEqual(hub.ask("GET", "/v1/keyspaces", trouble_first="").body["troubled"], 1)
        eventually(lambda: hub.ask("GET", "/v1/peers").body["peers"][0]["state"] == "refused")
        self.assertIn('check_ok{check="peers"} 1', hub.ask("GET", "/metrics").body)
        self.assertIn("info: This hub refuses changes of user:bob", hub.cli("doctor"))
        strict = hub.cli("status", "--wait-equal", "3s", "--strict", status=1)
        self.assertIn("The wait has failed: user:bob", strict)
        [for_bob] = hub.call("bob", "GET", "status").body["findings"]
        self.assertNotIn("syncline", for_bob["advice"])
        self.assertNotIn("bob", json.dumps(hub.call("eve", "GET", "status").body))
        self.assertIn("read_only", str(audit([hub, bob])))

    def test_a_strict_wait_fails_for_a_keyspace_that_the_hub_denies(self) -> None:
        Path("policy").write_text("user:* shop write")
        hub = Hub(self, "hub", "--policy", "policy")
        bob = hub.device("bob")
        bob.cli("put", "secrets", "k", "1")
        eventually(lambda: "refuses" in findings(hub) and "refuses" in findings(bob))
        hub.cli("status", "--wait-equal", "50s")
        for patience in "0s", "2s":
            bob.cli("status", "--wait-equal", patience, status=1)
        for daemon in hub, bob:
            daemon.cli("status", "--wait-equal", "50s", "--no-strict")
            strict = daemon.cli("status", "--wait-equal", "2s", "--strict", status=1)
            self.assertIn("The wait has failed", strict)

    def test_a_device_whose_store_has_stopped_is_not_synced(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("put", "shop", "k", "1")
        with with_disk_that_fills("full"):
            device = Daemon(self, "device", "--attach", hub.address)
        device.cli("load", "shop", "--timeout", "50s")
        Path("full").touch()
        hub.cli("put", "shop", "k", "2")
        eventually(lambda: cause_in(device, "shop") == ("unavailable", "store_stopped"))
        make_room = {"Make room": lambda *_: Path("full").unlink(missing_ok=True)}
        audit([hub, device], {"shop": {"k": 2}}, remedies=make_room)
        self.assertEqual(cause_in(device, "shop"), ("synced", None))

    def test_a_device_whose_store_is_removed_is_not_synced(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("put", "shop", "k", "1")
        device = Daemon(self, "device", "--attach", hub.address)
        device.cli("load", "shop", "--timeout", "50s")
        Path("device/replica.db").unlink()
        self.assertIn("takes no writes", doctor(device))
        self.assertEqual(cause_in(device, "shop"), ("unavailable", "store_stopped"))

    def test_the_doctor_names_an_obstacle_even_if_no_work_waits(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("put", "shop", "k", "1")
        device = Daemon(self, "device", "--attach", hub.address)
        device.cli("load", "shop", "--timeout", "50s")
        hub.cli("drop", "shop", "--really", "shop", "--last-copy")
        eventually(lambda: cause_in(device, "shop")[1] == "not_held")
        self.assertIn("(not_held)", device.cli("doctor", status=1))
        device.cli("drop", "shop", "--really", "shop", "--last-copy")
        eventually(lambda: syncline("--data", "device", "doctor").returncode == 0)

    def test_a_restore_without_its_files_is_reported_unasked(self) -> None:
        hub = Daemon(self, "hub")
        photo = keep(hub, b"a photo")
        syncline("--data", "hub", "backup", "backup.db")
        restore(hub)
        eventually(lambda: "1 file" in doctor(hub))
        attach_again = {"restore the files": lambda *_: post(hub, b"a photo")}
        audit([hub], files={"shop": {photo: b"a photo"}}, remedies=attach_again)

    def test_hubs_are_not_equal_while_one_lacks_a_file(self) -> None:
        old = Daemon(self, "old")
        keep(old, b"a photo")
        Daemon(self, "full", "--join", old.address, "--files-free-mib", "1000000")
        eventually(lambda: "a hub still lacks 1 file" in answer_of(old, "status")["summary"])
        old.cli("status", "--wait-equal", "200ms", status=1)

    def test_a_folder_that_has_lost_its_store_is_reported(self) -> None:
        hub = Daemon(self, "hub")
        for lose in (Path("hub/replica.db").unlink, lambda: Path("hub/replica.db").write_bytes(b"")):
            hub.cli("put", "shop", "k", "1")
            hub.stop()
            lose()
            hub.start()
            self.assertTrue(audit([hub], {"shop": {"k": 1}}, lost="missing or empty"))

    def test_forget_says_that_its_address_is_connected_or_unknown(self) -> None:
        a, b = self.pair()
        self.assertIn("no peer at 127.0.0.1:1,", syncline("--data", "a", "forget", "127.0.0.1:1").stderr)
        self.assertIn("still connected", syncline("--data", a.folder, "forget", b.address).stderr)

    def test_files_that_are_lost_right_after_the_first_one_are_reported(self) -> None:
        hub = Daemon(self, "hub")
        reference = hub.ask("POST", "/v1/files", b"photo", keyspace="shop").body["file"]
        hub.update({"document": "card", "put": {"photo": reference}})
        hub.stop()
        shutil.rmtree("hub/replica.db-files")
        hub.start()
        eventually(lambda: syncline("--data", "hub", "doctor").returncode == 1)
        self.assertIn("file", doctor(hub))

    def test_the_golden_note_about_devices_is_read(self) -> None:
        Path("hub").mkdir()
        Path("hub/restored").touch()
        shutil.copy(ROOT / "tests/service/golden/restored_devices_1.json", "hub/restored-devices")
        self.assertRegex(Daemon(self, "hub").cli("restored", status=1), r"user:bob +\w+ +shop +offline +read")

    def test_the_audit_finds_planted_faults(self) -> None:
        a, b = Daemon(self, "a"), Daemon(self, "b")
        a.cli("put", "shop", "k", "1")
        b.cli("put", "shop", "k", "2")
        with self.assertRaisesRegex(AuditFailure, "nothing is reported.*b differs"):
            audit([a, b], patience=0)
        with self.assertRaisesRegex(AuditFailure, "nothing is reported.*None for gone"):
            audit([a], {"shop": {"gone": 1}}, patience=0)
        a.cli("members", "add", "0123456789abcdef")
        with self.assertRaisesRegex(AuditFailure, "no remedy"):
            audit([a], patience=0)


unittest.main()

"""A daemon says what its store is. A restart or a move is no restore, and a command declares one."""

import os
import shutil
import subprocess
import time
import unittest
from pathlib import Path
from typing import Any

from grants_test import PLANS, Hub, mine
from harness import BUILD, ROOT, Case, Daemon, eventually, syncline
from secured_cluster import answer_of

JOBS = "agreed/jobs"


def machine(**settings: str) -> dict[str, str]:
    """Returns the environment of a daemon on another machine; see other_machine.cc."""
    preload = {"LD_PRELOAD": str(BUILD / "tests/service/libother_machine.so")}
    return preload | {"SYNCLINE_" + name.upper(): value for name, value in settings.items()}


def origin(hub: Daemon) -> str:
    return "{verdict} {evidence}".format(**hub.ask("GET", "/v1/status").body["store"]["origin"])


def is_restored(hub: Daemon) -> bool:
    return bool(answer_of(hub, "restored")["restored"])


def has_vote(hub: Daemon) -> bool:
    agreed = hub.ask("GET", "/v1/status").body["agreed"]
    [report] = [each for each in agreed if each["keyspace"] == JOBS]
    return bool(report["is_voter"])


def outdated(hub: Daemon) -> list[Any]:
    return [each for each in answer_of(hub, "doctor")["findings"] if each["code"] == "grants_outdated"]


def has_birth_times() -> bool:
    return int(subprocess.check_output(["stat", "-c", "%W", "."])) > 0


def roll_back_unnoticed(hub: Hub) -> None:
    """Leaves the hub as a snapshot of its disk would: with the data of backup.db, and no report."""
    hub.restore()
    hub.cli("restored", "--confirm-roles", "--done")


class Restarts(Case):
    def setUp(self) -> None:
        super().setUp()
        Path("one").write_text("1")
        Path("two").write_text("2")
        self.hub = Hub(self, "hub")
        self.hub.cli("grant", PLANS, "bob", "editor")

    def restart(self, **settings: str) -> None:
        self.hub.stop()
        self.hub.variables = machine(**settings)
        self.hub.start()

    def test_a_restart_on_any_machine_or_disk_is_no_restore(self) -> None:
        self.assertEqual(origin(self.hub), "created none")
        for number, (settings, expected) in enumerate(
            [
                ({}, "same note"),
                ({"other_disk": "1"}, "unproven other_disk"),
                ({"other_machine_id": "one", "other_boot_id": "one"}, "unproven other_start"),
                ({"other_machine_id": "two", "other_boot_id": "one"}, "unproven other_start"),
                ({"other_machine_id": "missing", "other_boot_id": "two"}, "unproven other_start"),
                ({"other_machine_id": "missing", "other_boot_id": "two"}, "same note"),
                ({"other_boot_id": "missing"}, "unproven no_boot_id"),
                ({"other_boot_id": "missing"}, "unproven no_boot_id"),
            ]
        ):
            self.restart(**settings)
            self.assertEqual((origin(self.hub), is_restored(self.hub)), (expected, False), settings)
            self.hub.cli("delete-user", f"user{number}", "--really", f"user{number}")

    def test_coarse_times_make_no_restore_of_a_restart_or_a_kill(self) -> None:
        self.hub = Hub(self, "coarse")
        self.restart(coarse_times="1")
        self.hub.cli("grant", PLANS, "bob", "editor")
        for end in self.hub.stop, self.hub.kill:
            end()
            self.hub.start()
            self.assertEqual((origin(self.hub), is_restored(self.hub)), ("unproven coarse_times", False))
        self.hub.cli("delete-user", "bob", "--really", "bob")
        self.hub.stop()
        shutil.copytree("coarse", "copy", ignore=shutil.ignore_patterns("socket"))
        self.hub.folder = "copy"
        self.hub.start()
        self.assertEqual((origin(self.hub), is_restored(self.hub)), ("copy new_files", True))

    def test_a_move_is_remembered_after_a_start_that_failed(self) -> None:
        self.hub.stop()
        moved = machine(other_disk="1")
        wrong = "serve", "--cluster", "other", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--data"
        self.assertIn("--cluster", syncline(*wrong, "hub", **moved).stderr)
        self.restart(other_disk="1")
        self.assertEqual((origin(self.hub), is_restored(self.hub)), ("same note", False))
        self.hub.stop()
        shutil.copytree("hub", "copy", ignore=shutil.ignore_patterns("socket"))
        self.assertIn("--cluster", syncline(*wrong, "copy").stderr)
        self.assertTrue(is_restored(Hub(self, "copy")))

    def test_a_moved_volume_may_get_other_permissions_but_no_old_files(self) -> None:
        if not has_birth_times():
            self.skipTest("the file system of the temporary folder has no times of birth")
        self.hub.stop()
        shutil.copytree("hub", "old", ignore=shutil.ignore_patterns("socket"))
        subprocess.run(["chmod", "-R", "g+r", "hub"], check=True)
        self.restart(other_machine_id="one", other_disk="1")
        self.assertEqual((origin(self.hub), is_restored(self.hub)), ("unproven other_start", False))
        self.hub.cli("grant", PLANS, "bob", "none")
        self.hub.stop()
        for witness in Path("hub").glob("*-vote-*"):
            witness.unlink()
        shutil.copytree("old", "hub", dirs_exist_ok=True)
        self.restart(other_machine_id="two")
        self.assertEqual((origin(self.hub), is_restored(self.hub)), ("copy put_back", True))

    def test_touch_takes_the_vote_with_or_without_a_reboot(self) -> None:
        if not has_birth_times():
            self.skipTest("the file system of the temporary folder has no times of birth")
        self.hub.cli("voters", JOBS, "--found")
        for end, seconds_later, settings in [
            (self.hub.stop, 1, {}),
            (self.hub.kill, 3600, {}),
            (self.hub.stop, 3600, {"other_boot_id": "one"}),
        ]:
            self.assertTrue(has_vote(self.hub))
            end()
            later = time.time() + seconds_later
            os.utime("hub/replica.db", (later, later))
            subprocess.run(["chmod", "-R", "u+r", "hub"], check=True)
            self.restart(**settings)
            self.assertEqual(origin(self.hub), "changed touched")
            self.assertEqual((has_vote(self.hub), is_restored(self.hub)), (False, True))
            self.hub.cli("restored", "--done")
            self.hub.stop()
            syncline("--data", "hub", "vouch", JOBS, **self.hub.variables)
            self.hub.start()


class Declarations(Case):
    def test_it_takes_the_votes_and_begins_the_report(self) -> None:
        hub = Hub(self, "hub")
        hub.cli("grant", PLANS, "bob", "editor")
        hub.cli("voters", JOBS, "--found")
        self.assertTrue(has_vote(hub))
        hub.kill()
        for _ in range(2):
            self.assertIn("At its next start", hub.cli("restored", "--declare"))
        hub.start()
        self.assertEqual(origin(hub), "declared mark")
        for _ in range(2):
            self.assertFalse(has_vote(hub))
            self.assertRegex(hub.cli("restored", status=1), PLANS + " +bob +editor")
            refusal = answer_of(hub, "delete-user", "ada", "--really", "ada")
            self.assertIn("no keyspace was deleted", refusal["detail"])
            hub.kill()
            hub.start()
        hub.cli("restored", "--confirm-roles", "--done")
        hub.kill()
        hub.start()
        self.assertEqual((origin(hub), is_restored(hub)), ("same note", False))

    def test_it_changes_nothing_for_a_running_daemon_or_an_empty_folder(self) -> None:
        hub = Daemon(self, "hub")
        os.mkdir("empty")
        for words, reason in [
            (("--data", "hub"), f"process {hub.process.pid} .*nothing was declared"),
            (("--url", hub.url), "pass --data"),
            (("--data", "hub", "--done"), "either"),
            (("--data", "empty"), "there is no store"),
            (("--data", "missing"), "there is no store"),
        ]:
            refused = syncline("restored", "--declare", *words)
            self.assertEqual(refused.returncode, 2, refused)
            self.assertRegex(refused.stderr, reason)
        self.assertEqual((os.listdir("empty"), os.path.exists("missing")), ([], False))
        hub.stop()
        hub.start()
        self.assertFalse(is_restored(hub))
        hub.stop()
        hub.cli("restored", "--declare")
        hub.start()
        self.assertIn("was declared as restored", hub.cli("doctor"))

    def test_the_report_lists_roles_from_a_clock_that_was_ahead(self) -> None:
        hub = Hub(self, "hub")
        hub.stop()
        preload = str(BUILD / "tests/service/libwrong_clock.so")
        hub.variables = {"LD_PRELOAD": preload, "SYNCLINE_CLOCK_AHEAD": "86400"}
        hub.start()
        for user in "bob", "carl":
            hub.cli("grant", PLANS, user, "editor")
        hub.cli("invite", PLANS, "viewer")
        hub.cli("backup", "backup.db")
        hub.variables = {}
        hub.restore()

        def listed() -> tuple[list[str], int]:
            grants = answer_of(hub, "restored")["grants"]
            return [row["user"] for row in grants["roles"]], grants["invitations_total"]

        self.assertEqual(listed(), (["bob", "carl"], 1))
        hub.cli("grant", PLANS, "bob", "editor")
        hub.cli("invite", PLANS, "viewer")
        hub.kill()
        hub.start()
        self.assertEqual(listed(), (["carl"], 1))
        golden = (ROOT / "tests/service/golden/restored_ahead_1.json").read_text()
        serial = hub.value("keyspace/" + PLANS, keyspace="agreed/grants")["bob"].split()[0]
        Path("hub/restored-ahead").write_text(golden.replace("4102444800000", serial))
        self.assertEqual(listed(), (["bob"], 0))


class PausedRoles(Case):
    """Bob owns Ada's keyspace with her in the backup, and is removed after it. Carl edits it."""

    def setUp(self) -> None:
        super().setUp()
        self.hub = Hub(self, "hub")
        self.hub.write("ada")
        self.hub.cli("grant", PLANS, "bob", "owner")
        self.hub.cli("grant", PLANS, "carl", "editor")
        self.code = answer_of(self.hub, "invite", PLANS, "editor")["code"]
        self.hub.cli("backup", "backup.db")
        self.hub.cli("grant", PLANS, "bob", "none")

    def writes(self, hub: Hub) -> list[int]:
        return [hub.write(user) for user in ("ada", "bob", "carl", "eve")]

    def accept(self, user: str, code: str) -> Any:
        return self.hub.call(user, "POST", "grants/accept", {"code": code}).status

    def test_they_wait_over_restarts_until_the_operator_confirms_them(self) -> None:
        self.hub.restore()
        for _ in range(2):
            self.assertEqual(self.writes(self.hub), [503, 503, 503, 403])
            self.hub.kill()
            self.hub.start()
            self.assertEqual(self.writes(self.hub), [503, 503, 503, 403])
            self.assertEqual(self.hub.grant("bob", "bob", "owner"), 503)
            self.assertEqual(self.accept("bob", self.code), 503)
        self.assertIn("restored --confirm-roles", self.hub.cli("doctor", status=1))
        self.assertIn("--confirm-roles", syncline("--data", self.hub.folder, "restored", "--done").stderr)
        self.hub.cli("grant", PLANS, "bob", "none")
        self.assertEqual(self.writes(self.hub), [200, 403, 503, 403])
        self.hub.cli("restored", "--confirm-roles")
        self.assertNotIn("paused", self.hub.cli("doctor", status=1))
        self.assertEqual(self.writes(self.hub), [200, 403, 200, 403])
        self.assertEqual((self.accept("dora", self.code), is_restored(self.hub)), (200, True))

    def test_a_new_role_or_invitation_counts_and_brings_no_older_role_back(self) -> None:
        self.hub.restore()
        self.hub.cli("grant", PLANS, "ada", "owner")
        self.assertEqual(self.hub.grant("ada", "carl", "editor"), 200)
        self.assertEqual(self.accept("bob", answer_of(self.hub, "invite", PLANS, "viewer")["code"]), 200)
        self.assertEqual(self.writes(self.hub), [200, 403, 200, 403])
        self.hub.cli("uninvite", PLANS, self.code)
        self.assertNotIn("roles_paused", answer_of(self.hub, "restored"))

    def test_the_end_of_the_restore_confirms_no_older_invitation(self) -> None:
        self.hub.restore()
        for user in "bob", "carl":
            self.hub.cli("grant", PLANS, user, "none")
        self.assertIn("--confirm-roles", syncline("--data", self.hub.folder, "restored", "--done").stderr)
        self.assertEqual(self.accept("eve", self.code), 503)

    def test_a_creator_whom_another_owner_may_have_removed_waits(self) -> None:
        device = self.hub.device("ada", PLANS)
        self.hub.restore()
        self.assertEqual(self.hub.grant("ada", "ada", "owner"), 503)
        self.hub.cli("grant", PLANS, "bob", "owner")
        self.hub.cli("put", PLANS, "secret", "2")
        self.assertEqual(self.writes(self.hub), [503, 200, 503, 403])
        eventually(lambda: "user:ada" in self.hub.cli("status"))
        self.assertEqual(device.ask("GET", "/v1/data", keyspace=PLANS, key="secret").status, 404)
        self.hub.cli("restored", "--confirm-roles")
        eventually(lambda: device.ask("GET", "/v1/data", keyspace=PLANS, key="secret").status == 200)

    def test_an_owner_from_after_the_restore_pauses_no_creator(self) -> None:
        self.hub.restore()
        self.hub.cli("grant", "project/eve/new", "bob", "owner")
        answer = self.hub.call("eve", "PUT", "data", {"value": 1}, keyspace="project/eve/new", key="k")
        self.assertEqual(answer.status, 200)

    def test_a_device_keeps_its_work_and_delivers_it_after_the_confirmation(self) -> None:
        device = self.hub.device("carl", PLANS)
        self.hub.restore()
        device.cli("put", PLANS, "task", "1")
        self.hub.cli("put", PLANS, "secret", "2")
        eventually(lambda: "user:carl" in self.hub.cli("status"))
        self.assertNotEqual(syncline("--data", "carl", "delivery", PLANS, "--wait", "1s").returncode, 0)
        self.assertEqual(device.ask("GET", "/v1/data", keyspace=PLANS, key="secret").status, 404)
        self.assertEqual(mine(device), {PLANS: "editor"})
        self.hub.cli("restored", "--confirm-roles")
        eventually(lambda: self.hub.ask("GET", "/v1/data", keyspace=PLANS, key="task").status == 200)
        eventually(lambda: device.ask("GET", "/v1/data", keyspace=PLANS, key="secret").status == 200)

    def test_a_device_without_unsent_work_is_not_equal_until_the_confirmation(self) -> None:
        device = self.hub.device("carl", PLANS)
        self.hub.restore()
        device.cli("status", "--wait-equal", "50s", "--no-strict")
        self.assertIn("confirm the roles", device.cli("status", "--wait-equal", "3s", status=1))
        self.hub.cli("restored", "--confirm-roles")
        device.cli("status", "--wait-equal", "50s")

    def test_a_hub_that_loads_the_restored_grants_pauses_them_too(self) -> None:
        self.hub.restore()
        other = Hub(self, "other", "--join", self.hub.address)
        eventually(lambda: other.state() == "behind")
        eventually(lambda: answer_of(other, "recover-grants", "--really", "grants").get("done"))
        for hub in self.hub, other:
            eventually(lambda: hub.write("eve") == 403)  # noqa: B023
            self.assertEqual(self.writes(hub), [503, 503, 503, 403])
        self.hub.cli("restored", "--confirm-roles")
        eventually(lambda: other.write("carl") == 200)

    def test_the_recovery_of_a_moved_voter_pauses_nothing(self) -> None:
        other = Hub(self, "other", "--join", self.hub.address)
        eventually(lambda: other.write("carl") == 200)
        for hub in other, self.hub:
            hub.stop()
        shutil.copytree("hub", "copy", ignore=shutil.ignore_patterns("socket"))
        moved = Hub(self, "copy", "--join", other.address)
        moved.cli("recover-grants", "--really", "grants", "--timeout", "2s")
        self.assertEqual(self.writes(moved), [200, 403, 200, 403])

    def test_a_move_pauses_nothing_but_a_declaration_does_even_after_a_failed_start(self) -> None:
        self.hub.stop()
        shutil.copytree("hub", "copy", ignore=shutil.ignore_patterns("socket"))
        self.assertEqual(self.writes(Hub(self, "copy")), [200, 403, 200, 403])
        self.hub.cli("restored", "--declare")
        wrong = "serve", "--cluster", "other", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"
        self.assertIn("--cluster", syncline(*wrong, "--data", "hub").stderr)
        self.hub.start()
        self.assertEqual(self.writes(self.hub), [200, 403, 503, 403])
        self.hub.cli("restored", "--confirm-roles", "--done")
        self.assertEqual(self.writes(self.hub), [200, 403, 200, 403])


class NewerGrants(Case):
    def setUp(self) -> None:
        super().setUp()
        self.hub = Hub(self, "hub")
        self.hub.write("ada")
        self.hub.cli("grant", PLANS, "bob", "editor")
        self.hub.cli("backup", "backup.db")

    def know_and_leave(self, user: str, role: str) -> Daemon:
        """Returns a stopped device that has seen its user get this role."""
        device = self.hub.device(user)
        self.hub.cli("grant", PLANS, user, role)
        eventually(lambda: mine(device).get(PLANS) == role)
        device.stop()
        return device

    def test_the_word_of_a_device_changes_no_right_and_stops_nothing(self) -> None:
        devices = self.know_and_leave("bob", "viewer"), self.know_and_leave("carl", "editor")
        roll_back_unnoticed(self.hub)
        self.assertEqual(outdated(self.hub), [])
        for device in devices:
            device.start()
        eventually(lambda: "like those of 1 more" in str(outdated(self.hub)))
        [finding] = outdated(self.hub)
        self.assertEqual((finding["level"], finding["subject"]), ("warning", "bob"))
        self.assertEqual([self.hub.write("bob"), self.hub.write("carl")], [200, 403])
        self.assertNotIn("bob", str(self.hub.call("eve", "GET", "status").body))
        self.assertFalse(is_restored(self.hub))
        self.hub.cli("status", "--ready")
        self.hub.cli("delete-user", "dora", "--really", "dora")
        self.hub.cli("grant", PLANS, "bob", "viewer")
        self.assertEqual([each["subject"] for each in outdated(self.hub)], ["carl"])
        self.hub.cli("grant", PLANS, "carl", "none")
        self.assertEqual(outdated(self.hub), [])

    def test_a_device_that_was_wrong_raises_no_second_warning(self) -> None:
        first = self.know_and_leave("bob", "viewer")
        shutil.copytree("bob", "first", ignore=shutil.ignore_patterns("socket"))
        first.folder = "first"
        second = self.know_and_leave("bob", "owner")
        roll_back_unnoticed(self.hub)
        first.start()
        eventually(lambda: outdated(self.hub))
        self.assertIn("no longer reports", syncline("--data", "hub", "restored", "--done").stderr)
        self.assertEqual(outdated(self.hub), [])
        first.stop()
        self.hub.kill()
        self.hub.start()
        second.start()
        self.assertEqual([each["level"] for each in eventually(lambda: outdated(self.hub))], ["info"])

    def test_a_hub_that_lags_raises_no_alarm(self) -> None:
        late = Hub(self, "late", "--join", self.hub.address)
        eventually(lambda: late.write("bob") == 200)
        late.stop()
        self.know_and_leave("bob", "viewer")
        self.hub.stop()
        late.start()
        late.device("bob", "shop")
        self.assertEqual((late.write("bob"), outdated(late)), (200, []))
        self.hub.start()
        eventually(lambda: late.write("bob") == 403)
        self.assertEqual(outdated(late), [])


if __name__ == "__main__":
    unittest.main()

"""Follows the commands that the doctor prints, and sees each finding end."""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import unittest
from pathlib import Path

import slow_remedies_test  # noqa: F401 (It adds to FOLLOWED.)
from attached import MIB, files_in, keep
from damage_rounds import overwrite
from grants_test import GRANTS, PLANS, RULES, Hub, has, mine
from harness import IS_SMALL, PATIENCE, ROOT, Daemon, eventually, needs, syncline
from origin_test import roll_back_unnoticed
from remedies import FOLLOWED, Finding, Following, advised, findings, follows, main, run
from secured_cluster import SecuredCase, answer_of, await_keys, make_keys, store_of
from source_texts import texts_in

# The sources of the doctor's advice. A part of a text stands for all of it.
SOURCES_OF_ADVICE = [
    *("access/*_findings.h", "bridges/*.cc", "health/*.cc"),
    *("restore/restore_report.cc", "daemon/rules_in_use.cc", "status/advice.cc"),
]
FOLLOWED_ELSEWHERE = {
    "restored --confirm-roles": "origin_test.py test_they_wait_over_restarts",
    "If most are lost for good": "agreed_test.py test_the_remedy_of_doctor_recovers_a_keyspace",
    "To reject only this edit": "postgres_safety_test.py test_an_operator_rejects_one_edit",
    "syncline voters {} --found": "slow_remedies_test.py test_found_an_election_and_name_its_voters",
}
NOT_FOLLOWED = {
    "Run: syncline scrub": "begins after two days",
}
NO_ADVICE = "this hub's restore is unfinished", "this hub has lost commits: let"
# These commands only show something.
SHOWS = r"doctor|status|delivery|file list|set-aside|rejections|postgres check|members$|restored(?! --)"


class Sources(unittest.TestCase):
    def test_each_remedy_with_a_command_is_followed(self) -> None:
        files = [file for pattern in SOURCES_OF_ADVICE for file in (ROOT / "service").glob(pattern)]
        texts = [text for file in files for text in texts_in(file)]
        remedies = [text for text in texts if re.search(f"syncline (?!{SHOWS})[a-z{{]", text)]
        self.assertGreater(len(remedies), 40)
        parts = [*FOLLOWED, *FOLLOWED_ELSEWHERE, *NOT_FOLLOWED, *NO_ADVICE]
        new = [text for text in remedies if not any(part in text for part in parts)]
        self.assertEqual(new, [], "add a test here that follows each of these")
        for part, place in FOLLOWED_ELSEWHERE.items():
            file, test = place.split()
            if part in " ".join(remedies):
                self.assertIn(f"def {test}", (ROOT / "tests/service" / file).read_text())


class Links(Following):
    def own_port(self) -> tuple[socket.socket, str]:
        server = self.enterContext(socket.socket())
        server.bind(("127.0.0.1", 0))
        return server, f"127.0.0.1:{server.getsockname()[1]}"

    @follows("Nothing listens at this address", "If the peer runs, read its log", "that its port is open")
    def test_forget_a_hub_that_is_gone(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("put", "shop", "k", "1")
        hub.cli("join", self.own_port()[1])
        self.follow(hub, "Nothing listens", "forget")

        closing, address = self.own_port()
        closing.listen()

        def close_each() -> None:
            try:
                while True:
                    closing.accept()[0].close()
            except OSError:
                return

        threading.Thread(target=close_each, daemon=True).start()
        self.addCleanup(closing.shutdown, socket.SHUT_RDWR)
        hub.cli("join", address)
        self.follow(hub, "If the peer runs", "forget")

        def dial_a_silent_port() -> list[Finding]:
            """The advice changes when the dial has timed out."""
            silent, address = self.own_port()
            silent.listen()
            hub.cli("join", address)
            return [each for each in findings(hub) if "that its port is open" in each["advice"]]

        finding = eventually(dial_a_silent_port)[0]
        run(hub, finding, "forget")
        self.assertEnds(hub, finding)

    @follows("If the others are gone for good")
    def test_forget_the_hubs_that_cut_one_off(self) -> None:
        hub = Daemon(self, "hub", "--ephemeral")
        other = Daemon(self, "other", "--ephemeral", "--join", hub.address)
        other.cli("status", "--wait-equal", "50s")
        other.kill()
        self.follow(hub, "If the others are gone", "forget", ADDRESS=[other.address])
        hub.kill()

    @unittest.skipIf(IS_SMALL, "the scale is small")
    @follows("its data will be merged")
    def test_forget_a_seed_that_never_answered(self) -> None:
        seed, hub = Daemon(self, "seed"), Daemon(self, "hub")
        hub.stop()
        shutil.rmtree("hub")
        seed.process.send_signal(signal.SIGSTOP)
        self.addCleanup(seed.kill)
        hub.listen, hub.options = hub.address, ("--join", f"{seed.address},{hub.address}")
        hub.start()
        hub.cli("bootstrap")
        self.follow(hub, "its data will be merged", "forget")


class Beginning(Following):
    @follows("If no data exists anywhere")
    def test_bootstrap_a_new_cluster_once(self) -> None:
        hub = Daemon(self, "hub", "--bootstrap-after", "never")
        for words in ("backup", "empty.db"), ("export", "shop"):
            done = syncline("--data", "hub", *words)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn("or add --force", done.stderr)
        self.assertFalse(os.path.exists("empty.db"))
        hub.cli("backup", "forced.db", "--force")
        self.follow(hub, "If no data exists anywhere", "bootstrap")
        self.assertIn("This hub began a cluster", hub.cli("status"))
        self.assertIn("nothing has changed", hub.cli("bootstrap"))
        hub.cli("backup", "empty.db")


class Keys(Following, SecuredCase):
    policy = "ada shop write\nbob shop write\n"

    def renew(self, name: str, *more: str) -> None:
        for end in "pem", "key":
            os.remove(f"{name}.{end}")
        make_keys("node", name, *more)

    @follows("Give the device access in", "doesn't accept the device's token", "Correct the file, and")
    def test_reload_the_policy_and_the_tokens(self) -> None:
        hub = self.hub("hub")
        line = make_keys("token", "carl")
        carl = self.device("carl", hub)
        unknown = advised(carl, "doesn't accept the device's token")
        Path("tokens.txt").write_text(Path("tokens.txt").read_text() + line)
        run(hub, unknown, "reload")
        denied = advised(carl, "Give the device access in")
        Path("policy.txt").write_text(self.policy + "carl shop write\n")
        run(hub, denied, "reload")
        self.assertEnds(carl, unknown)
        self.assertEnds(carl, denied)

        self.set_policy(self.policy + "carl shop write\ncarl menu/ read\n", hub)
        suspicious = advised(hub, "Correct the file")
        Path("policy.txt").write_text(self.policy + "carl shop write\n")
        run(hub, suspicious, "reload")
        self.assertEnds(hub, suspicious)

    @needs("openssl")
    @follows("Make a new one with", "Renew the peer's certificate", "Renew this daemon's certificate")
    def test_reload_a_certificate(self) -> None:
        hub, edge = self.hub("hub"), self.hub("edge")
        self.renew("hub", "--days", "1")
        hub.cli("reload")
        expiring = advised(hub, "Make a new one with")
        self.renew("hub")
        run(hub, expiring, "reload")
        self.assertEnds(hub, expiring)

        edge.stop()
        request = "openssl x509 -in edge.pem -x509toreq -key edge.key -copy_extensions copy"
        signing = "openssl x509 -req -copy_extensions copy -CA authority.pem -CAkey authority.key"
        # Each version of OpenSSL takes only one of these.
        periods = "-days -1", "-not_before 20200101000000Z -not_after 20210101000000Z"
        command = " || ".join(f"{request} | {signing} {period}" for period in periods)
        signed = subprocess.run(command, shell=True, check=True, capture_output=True)
        Path("edge.pem").write_bytes(signed.stdout)
        edge.start()
        edge.cli("join", hub.address)
        own = advised(edge, "Renew this daemon's certificate")
        hub.cli("join", edge.address)
        of_peer = eventually(
            lambda: [each for each in findings(hub) if each["advice"].startswith("Renew the peer's")]
        )[0]
        self.renew("edge")
        run(edge, own, "reload")
        self.assertEnds(edge, own)
        self.assertEnds(hub, of_peer)


class RefusedWork(Following):
    @follows("Give its user a role that may write", "To set the changes aside instead, run here")
    def test_give_access_or_set_the_work_aside(self) -> None:
        hub = Hub(self, "hub")
        bob = hub.device("bob")
        for number, command in enumerate(["grant", "drop"]):
            keyspace = f"project/ada/{number}"
            bob.stop()
            hub.stop()
            bob.start()
            bob.cli("put", keyspace, "k", "1")
            hub.start()
            if command == "grant":
                self.follow(hub, f"syncline grant {keyspace} bob", "grant", ROLE=["editor"])
                await_keys(hub, "k", keyspace=keyspace)
            else:
                self.follow(bob, f"syncline drop {keyspace}", "drop")

    @follows("If the rule is wrong", "Give each hub the same file", "Add the keyspace to a hub's")
    def test_correct_the_rules_or_fetch_the_keyspace(self) -> None:
        hub = Hub(self, "hub", "--keyspaces", "shop")
        Path("other.json").write_text(json.dumps(RULES | {"shop": {"keys": {"open/*": {"write": ["*"]}}}}))
        other = Daemon(self, "other", "--dev", "--rules", "other.json", "--join", hub.address)
        differing = advised(other, "Give each hub the same file")
        shutil.copy("app.json", "other.json")
        run(other, differing, "reload")
        self.assertEnds(other, differing)
        other.cli("leave")
        other.process.wait(PATIENCE)

        bob = hub.device("bob", "shop")
        hub.stop()
        bob.cli("put", "shop", "k", "1")
        bob.cli("put", "menu", "k", "1")
        Path("app.json").write_text(json.dumps(RULES | {"shop": {"keys": {"open/*": {"write": ["*"]}}}}))
        hub.start()
        forbidden = advised(bob, "If the rule is wrong")
        Path("app.json").write_text(json.dumps(RULES))
        run(hub, forbidden, "reload")
        self.assertEnds(bob, forbidden)
        unheld = advised(bob, "Add the keyspace to a hub's")
        run(hub, unheld, "fetch")
        self.assertEnds(bob, unheld)


class Restores(Following, SecuredCase):
    @follows(
        "If no other hub has the data and you trust",
        "With a device that you trust",
        "Connect the hub that has them",
        "To see what is left to do",
    )
    def test_take_back_what_a_restore_has_lost(self) -> None:
        hub = self.hub("hub")
        store = store_of(hub)
        hub.cli("members", "add", store)
        hub.cli("voters", "agreed/names", "--found")
        for keyspace in "shop", "news", "agreed/names":
            hub.cli("put", keyspace, "old", "1")
        hub.cli("backup", "backup.db")
        ada = self.device("ada", hub)
        hub.cli("members", "remove", store)
        for keyspace in "shop", "news", "agreed/names":
            hub.cli("put", keyspace, "lost", "1")
            await_keys(ada, "lost", keyspace=keyspace)
        ada.cli("status", "--wait-equal", "50s")
        hub.kill()
        shutil.rmtree("hub")
        os.mkdir("hub")
        shutil.copy("backup.db", "hub/replica.db")
        hub.start()

        self.follow(ada, "syncline start-over news", "start-over")
        seen: set[str] = set()
        while len(seen) < 3:  # The hub names one keyspace of a device at a time.

            def is_new(each: Finding) -> bool:
                return each["code"] == "changes_lost" and each["advice"] not in seen

            finding = eventually(lambda: list(filter(is_new, findings(hub))))[0]
            if "news" in finding["advice"]:
                continue
            seen.add(finding["advice"])
            run(ada if "rejoin" in finding["advice"] else hub, finding, "(?:rejoin|adopt)")
        self.assertEnds(hub, finding)
        self.ended += seen
        await_keys(hub, "lost")
        self.follow(hub, "To see what is left to do", "restored --done")

    @follows("Restore a backup, unless peers", "If that hub is gone for good, run here")
    def test_finish_a_restore_here_or_elsewhere(self) -> None:
        hub = Daemon(self, "hub")
        for is_here in True, False:
            hub.stop()
            os.remove("hub/replica.db")
            hub.start()
            if is_here:
                self.follow(hub, "Restore a backup, unless peers", "restored --done")
        other = Daemon(self, "other", "--join", hub.address)
        finding = advised(other, "If that hub is gone for good")
        hub.stop()
        advised(other, "syncline forget")
        run(other, finding, "restored --done")
        self.assertEnds(other, finding)

    @follows("disk went back to a snapshot", "Repeat that change", "Finish the restore, and then repeat")
    def test_declare_a_snapshot_or_overrule_a_device(self) -> None:
        hub = Hub(self, "hub")
        hub.cli("grant", PLANS, "bob", "editor")
        hub.cli("backup", "backup.db")
        bob = hub.device("bob")
        hub.cli("grant", PLANS, "bob", "viewer")
        eventually(lambda: mine(bob).get(PLANS) == "viewer")
        for declares in False, True:
            bob.stop()
            roll_back_unnoticed(hub)
            bob.start()
            if not declares:
                self.follow(hub, "disk went back to a snapshot", "restored --done")
        finding = advised(hub, "disk went back to a snapshot")
        for daemon in bob, hub:
            daemon.stop()
        run(hub, finding, "restored --declare")
        for daemon in hub, bob:
            daemon.start()
        syncline("--data", "hub", "delete-user", "carl", "--really", "carl")
        hub.cli("restored", "--confirm-roles")
        self.follow(hub, "Repeat that change", "restored --done")
        self.follow(hub, "Finish the restore, and then repeat", "delete-user", "--really", "carl")

    @follows("If this user shall have the keyspace")
    def test_give_back_what_a_restore_has_brought_back(self) -> None:
        """Each removal is from after the backup. Bob's latest entry is of a keyspace that is lost."""
        hub = Hub(self, "hub")
        second, own, later = "project/ada/2", "project/carl/1", "project/ada/3"
        for user, keyspace in ("ada", PLANS), ("ada", second), ("carl", own):
            hub.write(user, keyspace)
        for keyspace in PLANS, second:
            hub.cli("grant", keyspace, "bob", "editor")
        bob, carl = hub.device("bob", PLANS, second), hub.device("carl", own)
        hub.cli("backup", "backup.db")
        hub.cli("delete-keyspace", PLANS, "--really", PLANS)
        hub.cli("grant", second, "bob", "none")
        hub.cli("delete-user", "carl", "--really", "carl")
        hub.cli("grant", later, "bob", "editor")
        eventually(lambda: list(mine(bob)) == [later] and not has(carl, own))
        carl.stop()
        hub.restore()
        hub.cli("restored", "--confirm-roles")

        def refused() -> list[Finding]:
            return [each for each in findings(hub) if "shall have the keyspace" in each["advice"]]

        eventually(lambda: len(refused()) == 2)
        hub.cli("restored", "--done")
        carl.start()
        eventually(lambda: len(refused()) == 3)
        hub.cli("restored", "--done")
        self.assertEqual([each["level"] for each in refused()], ["warning"] * 3)
        for finding in refused():
            run(hub, finding, "grant", ROLE=["owner"])
        self.assertEnds(hub, finding)
        self.assertEqual(refused(), [])
        for device, keyspace in (bob, PLANS), (bob, second), (carl, own):
            eventually(lambda: mine(device).get(keyspace) == "owner")
            device.cli("load", keyspace, "--timeout", "50s")
            self.assertTrue(has(device, keyspace))


class Voters(Following):
    @follows("these files are the newest", "Choose the data to keep")
    def test_vouch_and_rejoin(self) -> None:
        a, b = Daemon(self, "a"), Daemon(self, "b")
        for hub in a, b:
            hub.cli("voters", "agreed/pay", "--found")
            hub.cli("put", "agreed/pay", hub.folder, "1")
        a.stop()
        shutil.copytree("a", "moved", ignore=shutil.ignore_patterns("socket"))
        a.folder = "moved"
        a.start()
        lost = advised(a, "these files are the newest")
        a.stop()
        run(a, lost, "vouch")
        a.start()
        self.assertEnds(a, lost)
        b.cli("join", a.address)
        self.follow(b, "Choose the data to keep", "rejoin")

    @follows("If it has a new disk or was restored")
    def test_name_a_voter_with_a_new_disk(self) -> None:
        a = Daemon(self, "a")
        b, c = (Daemon(self, name, "--join", a.address) for name in "bc")
        a.cli("voters", "agreed/pay", "--found")
        for hub in b, c:
            hub.cli("status", "--wait-equal", "50s")
        a.cli("voters", "agreed/pay", *(answer_of(hub, "voters", "agreed/pay")["self"] for hub in (a, b, c)))
        a.cli("members", "add", store_of(c))
        eventually(lambda: " yes" in a.cli("members"))
        c.keep_ports()
        c.kill()
        advised(a, "Start the voters that are away")
        shutil.rmtree("c")
        c.start()
        c.cli("status", "--wait-equal", "50s")
        self.assertIn(" earlier", a.cli("members"))
        replaced = advised(a, "If it has a new disk or was restored")
        ids = [json.loads(run(hub, replaced, "voters", "--json"))["self"] for hub in (a, b, c)]
        run(a, replaced, "voters agreed/pay ID", "--timeout", "50s", ID=ids)
        self.assertEnds(a, replaced)

    @follows("In a new cluster, run once", "If most voters are lost for good", "Add a third hub")
    def test_found_spread_and_recover_the_grants(self) -> None:
        a = Hub(self, "a")
        b, c = (Hub(self, name, "--join", a.address) for name in "bc")
        self.follow(b, "In a new cluster, run once", "voters")
        eventually(lambda: a.state() == c.state() == "current")
        few = advised(b, "Add a third hub")
        ids = [json.loads(run(hub, few, "voters", "--json"))["self"] for hub in (a, b, c)]
        run(b, few, f"voters {GRANTS} ID", "--timeout", "50s", ID=ids)
        self.assertEnds(b, few)
        a.cli("status", "--wait-equal", "50s")
        for hub in b, c:
            hub.kill()
        finding = advised(a, "If most voters are lost for good")
        run(a, finding, "recover-grants", "--timeout", "2s")
        self.assertEnds(a, finding)


class Members(Following):
    @follows("If the id is wrong", "Add each hub with", "If a member is gone for good")
    def test_add_and_remove_members(self) -> None:
        Path("rules.json").write_text('{"shop": {"expire": {"session/*": {"at": "/until"}}}}')
        hub = Daemon(self, "hub", "--rules", "rules.json")
        hub.cli("members", "add", "f" * 16)
        self.follow(hub, "If the id is wrong", "members remove")
        other = Daemon(self, "other", "--rules", "rules.json", "--join", hub.address)
        other.cli("status", "--wait-equal", "50s")
        hub.update({"document": "session/1", "put": {"until": 1}})
        unlisted = advised(hub, "Add each hub with")
        for each in hub, other:
            run(hub, unlisted, "members add", ID=[store_of(each)])
        self.assertEnds(hub, unlisted)
        eventually(lambda: all(each["code"] != "member_unknown" for each in findings(hub)))
        other.kill()
        self.follow(hub, "If a member is gone for good", "members remove")


class Stores(Following):
    def setUp(self) -> None:
        super().setUp()
        self.hub = Daemon(self, "hub", "--files-keyspace-mib", "1")
        self.hub.cli("put", "shop", "k", '"a value to find in the file"')

    def go_on_in(self, folder: str) -> None:
        self.hub.kill()
        self.hub.folder = folder
        self.hub.start()

    @follows("before you restart the daemon", "before you stop the daemon")
    def test_back_up_a_store_that_was_removed_or_overwritten(self) -> None:
        for folder, part in ("removed", "before you restart"), ("overwritten", "before you stop the daemon"):
            store = Path(self.hub.folder, "replica.db")
            earlier = store.read_bytes()
            self.hub.cli("put", "shop", folder, "1")
            self.hub.cli("purge")  # The database's own file changes.
            self.hub.cli("export", "shop")
            if folder == "removed":
                store.unlink()
            else:
                store.write_bytes(earlier)
            finding = advised(self.hub, part)
            os.mkdir(folder, 0o700)
            run(self.hub, finding, "backup", f"{folder}/replica.db")
            self.go_on_in(folder)
            self.assertEnds(self.hub, finding)
            self.assertEqual(self.hub.value(folder), 1)

    @follows("Then end this report", "Check the disk; syncline scrub names", "If none does, run")
    def test_give_up_commits_and_values(self) -> None:
        self.hub.kill()
        os.remove("hub/replica.db-wal")
        self.hub.start()
        self.follow(self.hub, "Then end this report", "give-up")
        self.hub.cli("put", "shop", "k", '"another value to find"')
        self.hub.cli("purge")
        self.hub.stop()
        store = Path("hub/replica.db")
        overwrite(store, store.read_bytes().index(b"another value"), b"garbage")
        self.hub.start()
        self.hub.cli("scrub", status=1)
        self.follow(self.hub, "If none does, run", "give-up")

    @follows("take its older copy")
    def test_take_the_grants_of_a_backup(self) -> None:
        hub = Hub(self, "roles")
        hub.cli("grant", PLANS, "robert", "editor", "--timeout", "50s")
        os.mkdir("second", 0o700)
        hub.cli("backup", "second/replica.db")
        hub.cli("grant", PLANS, "robert", "viewer")
        hub.cli("purge")
        hub.stop()
        store = Path("roles/replica.db")
        for found in re.finditer(b"viewer", store.read_bytes()):
            overwrite(store, found.start(), b"XXXX")
        hub.start()
        hub.cli("scrub", status=1)
        Hub(self, "second", "--join", hub.address)
        eventually(lambda: "is damaged" in answer_of(hub, "recover-grants", "--really", "grants")["detail"])
        finding = advised(hub, "take its older copy")
        run(hub, finding, "drop")
        run(hub, finding, "fetch")
        self.assertEnds(hub, finding)
        eventually(lambda: answer_of(hub, "recover-grants", "--really", "grants").get("done"))
        eventually(lambda: re.search("robert +editor", syncline("--data", "roles", "grants", PLANS).stdout))

    @follows("attach their copies from a backup")
    def test_attach_a_damaged_file_again(self) -> None:
        Path("photo").write_bytes(b"a photo")
        keep(self.hub, b"a photo")
        [stored] = files_in("hub/replica.db-files")
        stored.chmod(0o600)
        stored.write_bytes(b"garbage")
        self.hub.cli("scrub", status=1)
        self.follow(self.hub, "attach their copies from a backup", "file attach", FILE=["photo"])

    def test_make_room_in_the_quota_of_files(self) -> None:
        keep(self.hub, b"a" * (MIB - 1000))
        device = Daemon(self, "device", "--attach", self.hub.address)
        device.cli("load", "shop", "--timeout", "50s")
        keep(device, b"b" * 2000, key="second")
        finding = advised(device, "or remove")
        self.hub.cli("erase", "shop", "photo")
        self.assertEnds(device, finding)


if __name__ == "__main__":
    main(Restores, Sources)

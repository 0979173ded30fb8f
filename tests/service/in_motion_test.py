"""Whether daemons are in sync, ready and healthy, while everybody writes and the network has delay."""

import fcntl
import json
import select
import shutil
import time
import unittest
from pathlib import Path

from attached import post
from audit import audit, false_alarms, read_report
from background import TRAFFIC, Background, Distance, FarHub, clock_ahead
from harness import BUILD, PATIENCE, ROOT, Case, Daemon, eventually, syncline

FULL_DISK = str(BUILD / "tests/service/libfull_disk.so")


def answer_of(daemon: Daemon, *words: str) -> dict:
    return json.loads(syncline("--data", daemon.folder, *words, "--json").stdout)


def alarms(daemon: Daemon) -> set[str]:
    return {each["code"] for each in read_report(daemon)[1]}


def codes(daemon: Daemon) -> set[str]:
    return {each["code"] for each in answer_of(daemon, "doctor")["findings"]}


def is_ready(daemon: Daemon) -> bool:
    return daemon.ask("GET", "/readyz").status == 200


class Busy(Case):
    def cluster(self, **variables_of_last: str) -> list[FarHub]:
        a = FarHub(self, "a")
        hubs = [a, FarHub(self, "b", "--join", a.way.address)]
        hubs.append(FarHub(self, "c", "--join", a.way.address, **variables_of_last))
        self.background = Background(self, *hubs)
        eventually(lambda: all(is_ready(hub) and "hub_away" not in codes(hub) for hub in hubs))
        return hubs

    def test_waits_end_with_the_earlier_writes_and_no_alarm_comes(self) -> None:
        hubs = self.cluster()
        eventually(lambda: {"a", "b", "c", "ada", "bob"} <= set(hubs[0].keys(keyspace=TRAFFIC)))
        for count, waiter in enumerate(hubs * 2):
            for hub in hubs:
                hub.cli("put", "shop", hub.folder, str(count))
            waiter.cli("status", "--wait-equal", "50s", "--strict")
            self.assertEqual([waiter.value(hub.folder) for hub in hubs], [count] * 3)
            self.assertEqual([hub.value(waiter.folder) for hub in hubs], [count] * 3)
            self.assertEqual(false_alarms(hubs), [])
        self.assertIn("past_fault", codes(hubs[0]), "a user's clock is worth a notice")
        self.background.stop()
        self.assertEqual(audit([*hubs, *self.background.devices], tolerated="The clock here"), [])

    def test_only_the_hub_with_the_wrong_clock_is_unhealthy(self) -> None:
        a, b, c = self.cluster(**clock_ahead(7_200))
        eventually(lambda: alarms(c) == {"clock_wrong"} and "peer_clock_wrong" in codes(a))
        self.assertEqual(false_alarms([a, b]), [])

    def test_members_that_got_new_disks_are_reported_until_they_are_replaced(self) -> None:
        hubs = a, b, c = self.cluster()
        former = [answer_of(hub, "members")["self"] for hub in hubs]
        for store in former:
            a.cli("members", "add", store)
        a.cli("put", "shop", "k", "1", "--confirm", "all", "--timeout", "50s")
        for hub in b, c:
            hub.stop()
            shutil.rmtree(hub.folder)
            hub.start()
            hub.cli("status", "--wait-equal", "50s")
        eventually(lambda: alarms(a) == {"members_missing"})
        for hub, store in zip((b, c), former[1:], strict=True):
            a.cli("members", "remove", store)
            a.cli("members", "add", answer_of(hub, "members")["self"])
        eventually(lambda: not false_alarms(hubs))

    def test_new_hubs_are_not_ready_while_the_old_one_cannot_be_reached(self) -> None:
        ways = [Distance(self) for _ in range(3)]
        join = "--join", ",".join(way.address for way in ways)
        old = FarHub(self, "old", way=ways[0])
        old.cli("put", "shop", "route", "1")
        old.stop()
        new = [FarHub(self, name, *join, way=way) for name, way in zip("bc", ways[1:], strict=True)]
        Background(self, *new)
        eventually(lambda: "ada" in new[1].keys(keyspace=TRAFFIC, force=""))
        self.assertIn(ways[0].address, new[0].cli("status", "--wait-equal", "2s", status=1))
        new[1].stop()
        new[1].start()
        self.assertEqual([is_ready(hub) for hub in new], [False, False])
        old.start()
        for hub in new:
            eventually(lambda hub=hub: is_ready(hub))
            self.assertEqual(hub.value("route"), 1)

    def test_a_disk_that_has_room_again_leaves_only_a_notice(self) -> None:
        hub = FarHub(self, "hub", LD_PRELOAD=FULL_DISK, SYNCLINE_FULL_DISK=str(Path("full").resolve()))
        Background(self, hub)
        Path("full").touch()
        eventually(lambda: "disk_full" in alarms(hub) and not is_ready(hub))
        Path("full").unlink()
        eventually(lambda: not false_alarms([hub]))
        self.assertIn("The disk failed", hub.cli("doctor"))

    def test_a_hub_whose_disk_hangs_is_not_ready_until_it_answers(self) -> None:
        gate = self.enterContext(Path("gate").open("w"))
        hub = FarHub(self, "hub", LD_PRELOAD=FULL_DISK, SYNCLINE_HELD_DISK=str(Path("gate").resolve()))
        Background(self, hub)
        fcntl.flock(gate, fcntl.LOCK_EX)
        self.addCleanup(fcntl.flock, gate, fcntl.LOCK_UN)
        until = time.monotonic() + 3 * PATIENCE  # The disk gets a minute.
        while is_ready(hub):
            self.assertLess(time.monotonic(), until)
            select.select([], [], [], 1)
        self.assertIn("disk_hangs", alarms(hub))
        fcntl.flock(gate, fcntl.LOCK_UN)
        eventually(lambda: not false_alarms([hub]))

    def test_no_wait_succeeds_on_a_hub_whose_database_is_gone(self) -> None:
        a = FarHub(self, "a")
        b = FarHub(self, "b", "--join", a.way.address)
        b.cli("status", "--wait-equal", "50s")
        Path("b/replica.db").unlink()
        self.assertIn("The wait has failed", b.cli("status", "--wait-equal", "2s", status=1))
        self.assertFalse(answer_of(b, "status")["equal"])

    def test_a_device_reports_no_hub_that_it_no_longer_dials(self) -> None:
        hubs = [Daemon(self, "a")]
        hubs += [Daemon(self, name, "--join", hubs[0].address) for name in "bc"]
        device = Daemon(self, "device", *(word for hub in hubs for word in ("--attach", hub.address)))
        device.update({"counter": "n", "add": 1})
        for hub in hubs:
            device.cli("status", "--wait-equal", "50s")
            hub.keep_ports()
            hub.stop()
            hub.start()
        device.cli("status", "--wait-equal", "50s")
        eventually(lambda: not alarms(device))


class Alone(Case):
    def test_a_file_that_its_writer_has_not_sent_is_no_damage(self) -> None:
        reference = post(Daemon(self, "phone"), b"a video").body["file"]
        hub = Daemon(self, "hub")
        post(hub, b"a photo")
        hub.update({"document": "card", "put": {"video": reference}})
        for _ in range(2):
            self.assertEqual(answer_of(hub, "scrub")["files_awaited"], 1)
            hub.cli("scrub")
            self.assertEqual((false_alarms([hub]), codes(hub)), ([], {"files_awaited"}))
            hub.stop()
            hub.start()

    def test_the_golden_records_tell_an_awaited_file_from_a_lost_one(self) -> None:
        phone, hub = Daemon(self, "phone"), Daemon(self, "hub")
        post(hub, b"a photo")
        references = {each: post(phone, each.encode()).body["file"] for each in ("late", "lost")}
        hub.update({"document": "card", "put": references})
        hub.stop()
        shutil.copy(ROOT / "tests/service/golden/absent_files_1.db", "hub/replica.db-files/files.db")
        hub.start()
        counts = answer_of(hub, "scrub")
        self.assertEqual((counts["files_missing"], counts["files_awaited"]), (2, 1))
        self.assertEqual(alarms(hub), {"files_lost"})

    def test_the_mark_of_an_unfinished_first_sync_of_0_5_still_counts(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("put", "shop", "part", "1")
        hub.stop()
        Path("hub/joining").touch()
        hub.options = "--join", Distance(self).address
        hub.start()
        self.assertFalse(is_ready(hub))


unittest.main()

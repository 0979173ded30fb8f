"""Drops, hand-overs and purges remove what they should, and nothing else."""

import json
import signal
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import Case, Daemon, eventually, on_both_transports, syncline

PAY = {"counter": "paid", "add": 10}


def run(daemon: Daemon, *words: str) -> int:
    return int(syncline("--data", daemon.folder, *words).returncode)


def await_copies(daemon: Daemon, prefix: str, copies: list[int]) -> None:
    def reported() -> list[int]:
        plan = json.loads(daemon.cli("drop", "--prefix", prefix, "--json", status=1))
        return [each["copies"] for each in plan.get("keyspaces", [])]

    eventually(lambda: reported() == copies)


def has_secret(pattern: str) -> bool:
    return any(b"SECRET" in path.read_bytes() for path in Path().glob(pattern))


class Drops(Case):
    def test_drops_at_once_leave_a_copy(self) -> None:
        a, b = self.pair()
        hubs = [a, b, Daemon(self, "c", "--join", a.address)]
        for prefix in "pqrst":
            for name in "12":
                a.update(PAY, keyspace=prefix + name)
            for hub in hubs:
                eventually(lambda: hub.value("paid", keyspace=prefix + "2"))
                await_copies(hub, prefix, [2, 2])
            drop = ("drop", "--prefix", prefix, "--really", prefix)
            with ThreadPoolExecutor() as pool:
                exits = list(pool.map(lambda hub: run(hub, *drop), hubs))
            self.assertEqual(set(exits), {0, 1})
            for name in "12":
                values = [hub.value("paid", keyspace=prefix + name) for hub in hubs]
                self.assertEqual(values, [10 if status else None for status in exits])

    def test_a_silent_hub_is_no_copy(self) -> None:
        a, b = self.pair()
        a.update(PAY)
        await_copies(a, "shop", [1])
        b.process.send_signal(signal.SIGSTOP)
        self.addCleanup(b.process.send_signal, signal.SIGCONT)
        self.assertIn("last_copy", a.cli("drop", "shop", "--really", "shop", "--json", status=1))
        self.assertEqual(a.value("paid"), 10)

    def test_writes_after_a_drop_have_their_effect_once(self) -> None:
        a, b = self.pair()
        first = PAY, {"reg": "session", "set": 1}
        a.update(*first, once="7")
        await_copies(a, "shop", [1])
        a.cli("drop", "shop", "--really", "shop")
        self.assertTrue(a.update(*first, once="7")["repeated"])
        self.assertRefused(a.ask("POST", "/v1/update", [PAY], once="7"), 400, "invalid_argument")
        a.update({"erase": "session"})
        self.assertTrue(a.update(*first, once="7")["repeated"])
        eventually(lambda: b.value("session") is None)
        self.assertEqual(b.value("paid"), 10)


class AfterAHandOver(Case):
    def setUp(self) -> None:
        super().setUp()
        self.old = Daemon(self, "old", "--keyspaces", "a/")
        self.new = Daemon(self, "new", "--keyspaces", "shop", "--join", self.old.address)
        self.first = PAY, {"document": "d", "put": {"a": 1, "b": 2}}
        self.old.update(*self.first, once="7")
        self.hand_over()

    def hand_over(self) -> None:
        self.old.cli("hand-over", "shop", "--timeout", "50s")

    def test_a_write_fetches_the_data_that_it_needs(self) -> None:
        answer = self.old.ask("PUT", "/v1/documents", {}, {"If-None-Match": "*"}, keyspace="shop", key="d")
        self.assertRefused(answer, 412, "changed")
        for operation, key, value in [
            ({"document": "d", "merge": {"a": None}}, "d", {"b": 2}),
            ({"document": "d", "put": {"c": 3}}, "d", {"c": 3}),
            ({"put": "paid", "value": 3}, "paid", 3),
            ({"erase": "d"}, "d", None),
        ]:
            self.hand_over()
            self.old.update(operation)
            self.hand_over()
            self.assertEqual(self.new.value(key), value)

    def test_a_write_fetches_the_data_after_the_hubs_have_parted(self) -> None:
        eventually(lambda: not self.old.ask("GET", "/v1/status").body["peers"])
        self.old.update({"document": "d", "merge": {"a": None}})
        eventually(lambda: self.new.value("d") == {"b": 2})

    def test_without_the_new_hub_only_additions_succeed(self) -> None:
        self.new.stop()
        self.old.kill()
        self.old.start()
        self.assertIn("handed over", self.old.ask("DELETE", "/v1/data", key="d").body["detail"])
        patch, put = {"patch": "d", "value": {"a": 5}}, {"put": "paid", "value": 3}
        for _ in range(2):  # The second round finds the keyspace open.
            for operation in ({"erase": "d"}, {"expect": "d", "tag": None}, patch, put):
                self.assertRefused(self.old.ask("POST", "/v1/update", [PAY, operation]), 503, "no_peer")
            self.assertTrue(self.old.update(*self.first, once="7")["repeated"])
            self.old.update(PAY, {"reg": "plain", "set": 1})
        self.assertRefused(self.old.ask("DELETE", "/v1/data", key="d"), 503, "no_peer")
        self.new.options = ("--keyspaces", "shop", "--join", self.old.address)
        self.new.start()
        self.hand_over()
        self.assertEqual([self.new.value(key) for key in ("paid", "plain")], [30, 1])

    def test_the_data_of_a_lost_hub_can_be_given_up(self) -> None:
        eventually(lambda: not self.old.ask("GET", "/v1/status").body["peers"])
        self.new.stop()
        self.old.cli("drop", "shop", "--really", "shop", "--last-copy")
        self.assertFalse(self.old.update(PAY, {"erase": "d"}, once="7")["repeated"])


@on_both_transports
class HiddenEdits(Case):
    def test_writers_remove_them_and_readers_report_them(self) -> None:
        hub, _ = self.secured_daemon("phone shop write\nclerk shop read\n", ["phone", "clerk"])

        def device(name: str) -> Daemon:
            proof = ["--authority", "authority.pem", "--token-file", f"{name}.token"]
            return Daemon(self, name, "--attach", self.door(hub), *proof)

        first = [
            {"document": "d", "put": {}},
            {"document": "a", "put": [{}]},
            {"list": "l", "insert": {"value": 1}},
        ]
        hub.cli("update", "shop", stdin=json.dumps(first))
        phone = device("phone")
        eventually(lambda: phone.value("l"))
        phone.stop()
        erasures = [
            {"erase": "d"},
            {"document": "a", "pointer": "/0", "erase": True},
            {"list": "l", "erase": 0},
        ]
        hub.cli("update", "shop", stdin=json.dumps(erasures))
        hub.stop()
        phone.start()
        phone.update(
            {"document": "d", "pointer": "/x", "put": "SECRET"},
            {"document": "a", "pointer": "/0/x", "put": "SECRET"},
            {"list": "l", "set": {"at": 0, "value": "SECRET"}},
            PAY,
        )
        phone.stop()
        hub.start()
        device("phone")
        clerk = device("clerk")
        eventually(lambda: clerk.value("paid"))
        self.assertIn("3 edits inside erased", clerk.cli("purge", status=1))
        self.assertTrue(has_secret("clerk/replica.db*"))
        hub.cli("backup", "before.db")
        self.assertEqual(hub.cli("doc", "conflicts", "shop").split(), ["KEY", "a", "d"])
        hub.cli("purge")
        hub.cli("backup", "saved.db")
        self.assertFalse(has_secret("saved.db"))
        eventually(lambda: run(clerk, "purge") == 0)
        self.assertFalse(has_secret("a/replica.db*") or has_secret("clerk/replica.db*"))
        hub.cli("status", "--wait-equal", "50s")


if __name__ == "__main__":
    unittest.main()

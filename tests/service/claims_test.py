"""Access by a claim, without roles: locks, removals, the names of writers, and sealed keys."""

import json
import shutil
import time
import unittest
from pathlib import Path
from typing import Any

from grants_test import answer_of
from harness import ROOT, Daemon, eventually, syncline
from login_test import JWT, LoginCase

NORTH = "shop/north"
POLICY = "user:* shop/{/shop} write\nuser:* menu read\n"


def status_of(device: Daemon) -> int:
    return int(device.ask("GET", "/v1/data", keyspace=NORTH).status)


def causes_of(device: Daemon) -> list[str]:
    return [each["cause"] for each in device.ask("GET", "/v1/delivery").body["summary"]["problems"]]


def output_of(daemon: Daemon, *words: str) -> str:
    """Returns all that a command prints, whether it succeeds or not."""
    done = syncline("--data", daemon.folder, *words)
    return str(done.stdout + done.stderr)


def stored(device: Daemon) -> bool:
    """Returns whether the device has the keyspace, locked or not."""
    return NORTH in [each["keyspace"] for each in device.ask("GET", "/v1/delivery").body["keyspaces"]]


class Shop(LoginCase):
    def setUp(self) -> None:
        super().setUp()
        Path("policy.txt").write_text(POLICY)

    def start_hub(self, *options: str, folder: str = "hub") -> Daemon:
        hub = Daemon(self, folder, "--behind-proxy", *JWT, *options)
        hub.keep_ports()
        return hub

    def start_clerk(self, hub: Daemon) -> Daemon:
        hub.cli("doc", "put", NORTH, "order/1", '{"customer":"Ada"}')
        Path("bob.jwt").write_text(self.token("bob", shop="north"))
        bob = Daemon(self, "bob", "--attach", f"ws://127.0.0.1:{hub.port}", "--token-file", "bob.jwt")
        bob.cli("load", NORTH, "--timeout", "50s")
        return bob

    def come_back(self, bob: Daemon, **claims: Any) -> None:
        bob.stop()
        Path("bob.jwt").write_text(self.token("bob", **claims))
        bob.start()

    def set_policy(self, hub: Daemon, lines: str) -> None:
        Path("policy.txt").write_text(lines)
        hub.cli("reload")


class EndOfAccess(Shop):
    def test_a_mistyped_policy_locks_and_an_expired_token_does_not(self) -> None:
        hub = self.start_hub()
        bob = self.start_clerk(hub)
        Path("bob.jwt").write_text(self.token("bob", shop="north", exp=int(time.time()) - 3600))
        bob.stop()
        bob.start()
        eventually(lambda: "needs_login" in causes_of(bob))
        self.assertEqual(status_of(bob), 200)
        self.come_back(bob, shop="north")
        for wrong in "user:* shops/{/shop} write", "user:* * none":
            self.set_policy(hub, wrong)
            eventually(lambda: status_of(bob) == 403)
            self.assertNotIn(NORTH, bob.cli("keyspaces"))
            self.assertEqual(bob.ask("GET", "/v1/status").status, 200)
            self.set_policy(hub, POLICY)
            self.come_back(bob, shop="north")
            eventually(lambda: status_of(bob) == 200)

    def test_a_removal_evicts_when_the_claim_ends_and_only_once(self) -> None:
        hub = self.start_hub()
        bob = self.start_clerk(hub)
        self.assertIn("check its name", output_of(hub, "grant", "shop/nroth", "bob", "none"))
        query = {"keyspace": NORTH, "user": "bob", "token": self.token("ada", shop="north")}
        self.assertRefused(hub.ask("DELETE", "/v1/grants", **query), 403, "denied")
        hub.cli("grant", NORTH, "bob", "none")
        self.come_back(bob)
        eventually(lambda: not stored(bob))
        self.come_back(bob, shop="north")
        eventually(lambda: syncline("--data", bob.folder, "load", NORTH).returncode == 0)
        self.come_back(bob)
        eventually(lambda: status_of(bob) == 403)
        self.assertTrue(stored(bob))
        hub.cli("grant", NORTH, "bob", "none")
        eventually(lambda: not stored(bob))

    def test_a_removal_evicts_a_user_whom_the_policy_shuts_out(self) -> None:
        hub = self.start_hub()
        bob = self.start_clerk(hub)
        bob.stop()
        self.set_policy(hub, POLICY + "user:bob * none")
        hub.cli("grant", NORTH, "bob", "none")
        self.assertRefused(hub.ask("GET", "/v1/status", token=self.token("bob")), 403, "denied")
        bob.start()
        eventually(lambda: not stored(bob))
        eventually(lambda: causes_of(bob) == ["no_access"])

    def test_the_deletion_of_a_user_evicts_and_sets_unsent_work_aside(self) -> None:
        hub = self.start_hub()
        bob = self.start_clerk(hub)
        hub.stop()
        bob.cli("doc", "put", NORTH, "order/2", "{}")
        bob.stop()
        hub.start()
        hub.cli("delete-user", "bob", "--really", "bob")
        bob.start()
        eventually(lambda: not stored(bob))
        self.assertEqual(answer_of(bob, "set-aside")["items"][0]["values"], {"order/2": {}})

    def test_two_hubs_share_the_names_of_writers_and_agree_on_a_removal(self) -> None:
        Path("secret").touch(0o600)
        Path("secret").write_text("5a" * 32)
        first = self.start_hub("--secret", "secret")
        second = self.start_hub("--secret", "secret", "--join", first.address, folder="second")
        bob = self.start_clerk(first)
        bob.cli("doc", "put", NORTH, "order/2", "{}")
        eventually(lambda: "bob " in bob.cli("grants", NORTH))
        bob.stop()
        eventually(lambda: "user:bob" in output_of(second, "get", NORTH, "order/2", "--writes"))
        by_stranger = second.ask("GET", "/v1/grants", keyspace=NORTH, token=self.token("eve"))
        self.assertRefused(by_stranger, 403, "denied")
        self.assertIn("--found", output_of(second, "grant", NORTH, "bob", "none"))
        second.cli("voters", "agreed/grants", "--found")
        self.assertEqual(output_of(second, "grant", NORTH, "bob", "none").count("warning"), 0)
        self.come_back(bob)
        eventually(lambda: not stored(bob))

    def test_the_golden_store_names_its_writer(self) -> None:
        Path("hub").mkdir()
        shutil.copy(ROOT / "tests/service/golden/named_writer_1.db", "hub/replica.db")
        hub = self.start_hub()
        self.assertIn("user:bob", hub.cli("get", NORTH, "order/2", "--writes"))


class SealedKeys(Shop):
    def test_a_caller_only_creates_records_and_an_operator_may_erase_them(self) -> None:
        Path("app.json").write_text(json.dumps({"shop/*": {"sealed": ["log/{user}/*"]}}))
        hub = self.start_hub("--rules", "app.json")
        asked = {"keyspace": NORTH, "token": self.token("bob", shop="north")}

        def update(*operations: Any) -> Any:
            return hub.ask("POST", "/v1/update", list(operations), **asked)

        sale = update({"counter": "tea", "add": -1}, {"seal": "log/bob/", "value": {"by": -1}})
        [key] = sale.body["sealed"]
        for forged in (
            {"erase": key},
            {"document": key, "pointer": "/by", "put": 0},
            {"document": key, "set": {"by": 0}, "whole": [""]},
            {"document": key + "0", "put": {"by": -1}, "whole": [""]},
            {"put": key, "type": "pn_counter", "value": 1},
            {"seal": "log/ada/", "value": {}},
        ):
            with self.subTest(forged):
                self.assertRefused(update(forged), 403, "denied")
        self.assertRefused(update({"seal": "log/bob/", "value": "a" * 16383}), 413, "too_large")
        other = hub.cli("doc", "seal", NORTH, "log/office/", '{"by":1.50}').strip()
        self.assertEqual(hub.cli("doc", "get", NORTH, other), '{"by":1.50}\n')
        self.assertIn("All stored keys fit", hub.cli("rules", "check", "app.json", NORTH))
        hub.cli("doc", "put", NORTH, key, '{"by":0}')
        self.assertIn(f"{key} is sealed, but", hub.cli("rules", "check", "app.json", NORTH, status=1))
        hub.cli("erase", NORTH, key)


if __name__ == "__main__":
    unittest.main()

"""The state of delivery and work that was set aside, as operators and callers of HTTP see them."""

import json
import unittest
from typing import Any

from harness import Case, Daemon, eventually, syncline

POLICY = """
phone  shop  write
phone  menu  read
clerk  shop  read
"""


def state_of(daemon: Daemon, keyspace: str = "shop") -> tuple[str, int, str | None]:
    row = daemon.ask("GET", "/v1/delivery", keyspace=keyspace).body["keyspaces"][0]
    return row["state"], row["waiting"], row["cause"]


def doctor(daemon: Daemon) -> str:
    return syncline("--data", daemon.folder, "doctor").stdout


def set_aside(daemon: Daemon) -> list[tuple[int, str | None, Any]]:
    items = json.loads(daemon.cli("set-aside", "--json"))["items"]
    return [(item["id"], item["cause"], item["values"]) for item in items]


class OverTcp(Case):
    def setUp(self) -> None:
        super().setUp()
        self.hub, self.tokens = self.secured_daemon(POLICY, ["phone", "clerk", "gone"])
        self.hub.cli("put", "shop", "price", "3")

    def hub_address(self) -> str:
        return self.hub.address

    def device(self, name: str) -> Daemon:
        proof = ["--authority", "authority.pem", "--token-file", f"{name}.token"]
        return Daemon(self, name, "--attach", self.hub_address(), *proof)

    def device_with_work(self, name: str) -> Daemon:
        alone = Daemon(self, name)
        alone.cli("put", "shop", "note", '"mine"')
        alone.stop()
        return self.device(name)

    def test_load_tells_loaded_from_empty_and_forbidden(self) -> None:
        phone = self.device("phone")
        phone.cli("load", "shop", "--timeout", "1m")
        self.assertEqual(phone.value("price"), 3)
        self.assertEqual(json.loads(phone.cli("load", "menu", "--timeout", "1m", "--json"))["access"], "read")
        refusal = syncline("--data", "phone", "load", "payroll", "--timeout", "1m", "--json")
        self.assertEqual(json.loads(refusal.stdout)["error"], "denied")
        self.assertEqual(state_of(phone, "payroll"), ("unavailable", 0, "no_access"))
        phone.kill()
        self.hub.stop()
        phone.start()
        phone.cli("load", "menu", "--timeout", "0s")
        self.assertRegex(phone.cli("delivery", "shop"), r"shop +offline +done +write +0")

    def test_a_fresh_read_needs_no_members_and_the_summary_follows(self) -> None:
        phone = self.device("phone")
        for price in (4, 5):
            self.hub.cli("put", "shop", "price", str(price))
            self.assertEqual(phone.value("price", fresh="50s"), price)
        self.assertRefused(phone.ask("GET", "/v1/data", keyspace="menu", fresh="50s"), 404, "not_found")
        eventually(lambda: phone.ask("GET", "/v1/delivery").body["summary"]["current"])
        self.hub.stop()
        self.assertRefused(phone.ask("GET", "/v1/data", fresh="50ms"), 504, "timeout")
        phone.cli("get", "shop", "price", "--fresh", "50ms", status=2)
        phone.stop()
        phone.start()
        summary = phone.ask("GET", "/v1/delivery").body["summary"]
        self.assertEqual((summary["safe"], summary["current"], summary["problems"]), (True, False, []))
        self.assertIsNotNone(summary["current_at"])

    def test_both_sides_name_a_refusal_until_the_work_is_set_aside(self) -> None:
        clerk = self.device_with_work("clerk")
        eventually(lambda: state_of(clerk) == ("refused", 1, "read_only"))
        self.assertIn("only read", clerk.cli("status", status=1))
        self.assertRegex(clerk.cli("doctor", status=1), r"\(read_only\).\n.*start-over")
        eventually(lambda: 'refuses changes of clerk in "shop"' in doctor(self.hub))
        self.assertRegex(self.hub.cli("delivery", status=1), r"clerk +\w{16} +shop +read_only")
        for name, count in (("clerk", 1), ("phone", 0)):
            answer = self.hub.ask("GET", "/v1/delivery", token=self.tokens[name], keyspace="shop")
            self.assertEqual(len(answer.body["refused"]), count)

        clerk.cli("start-over", "shop", "--really", "shop")
        eventually(lambda: state_of(clerk) == ("synced", 0, None))
        self.assertNotIn("refuse", doctor(clerk) + doctor(self.hub))
        clerk.kill()
        clerk.start()
        self.assertEqual(set_aside(clerk), [(1, "read_only", {"note": "mine"})])
        self.assertIn("may not write", syncline("--data", "clerk", "restore-work", "1").stderr)
        clerk.cli("dismiss", "1")
        clerk.cli("dismiss", "1", status=1)
        self.assertEqual(set_aside(clerk), [])

    def test_a_removed_device_drops_the_keyspace_and_keeps_its_work(self) -> None:
        gone = self.device_with_work("gone")
        eventually(lambda: state_of(gone) == ("refused", 1, "no_access"))
        eventually(lambda: "gone" in doctor(self.hub))
        gone.cli("drop", "shop", "--really", "shop", "--last-copy")
        self.assertEqual(set_aside(gone), [(1, "no_access", {"note": "mine"})])
        self.assertNotIn("refuses changes", doctor(gone))


if __name__ == "__main__":
    unittest.main()

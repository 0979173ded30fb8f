"""Judged keyspaces in the daemon. tests/scenarios has their verdicts, and the bridge's tests the rest."""

import json
import unittest
from pathlib import Path

from harness import ROOT, Case, Daemon, also_on_websockets, eventually, syncline


class Callers(Case):
    def setUp(self) -> None:
        super().setUp()
        Path("app.json").write_text(json.dumps({"shop": {"keys": {"invoice/*": {"write": ["*"]}}}}))
        Path("hub.toml").write_text('judged = ["sho*"]\n')
        self.hub = Daemon(self, "hub", "--dev", "--rules", "app.json", "--config", "hub.toml")

    def test_each_write_is_recorded_and_no_listing_shows_that(self) -> None:
        bob = self.hub.ask("GET", "/v1/dev/token", user="bob").body["token"]
        put = ("PUT", "/v1/documents", {"total": 1})
        first, again = (self.hub.ask(*put, token=bob, keyspace="shop", key="invoice/1") for _ in range(2))
        self.assertNotIn("version", again.body)
        Path("invoices.jsonl").write_text('{"id":2}\n{"id":3}\n')
        self.hub.cli("import", "shop", "invoices.jsonl", "--key-prefix", "invoice/")
        edits = self.hub.ask("GET", "/v1/edits", token=bob, keyspace="shop").body["edits"]
        self.assertEqual(edits[0]["version"], first.body["version"])
        keys = ["invoice/1", "invoice/2", "invoice/3"]
        self.assertEqual([row["key"] for edit in edits for row in edit["rows"]], keys)
        self.assertIn(first.body["version"], self.hub.cli("edits", "shop"))
        self.assertEqual(list(self.hub.keys()), keys)
        for command in (["export"], ["doc", "list"], ["list"]):
            self.assertNotIn("$edit", self.hub.cli(*command, "shop"))
        self.assertIn("3", self.hub.cli("query", "shop", "SELECT count(*) FROM keys", "--csv"))

    def test_an_import_says_that_it_may_be_rejected(self) -> None:
        Path("invoices.jsonl").write_text('{"id":2}\n')
        for keyspace, is_judged in ("shop", True), ("other", False):
            done = syncline("--data", self.hub.folder, "import", keyspace, "invoices.jsonl")
            self.assertEqual((done.returncode, "may still reject" in done.stderr), (0, is_judged))

    def test_failures_name_their_cause(self) -> None:
        written = self.hub.ask("PUT", "/v1/documents", {}, keyspace="shop", key="invoice/1").body
        for version, status, error in ((written["version"], 504, "timeout"), ("", 400, "invalid_argument")):
            verdict = self.hub.ask("GET", "/v1/verdict", keyspace="shop", version=version, timeout="1ms")
            self.assertRefused(verdict, status, error)
        dismissed = self.hub.ask("DELETE", "/v1/rejections", keyspace="shop", id="1")
        self.assertRefused(dismissed, 404, "not_found")
        counted = self.hub.ask("POST", "/v1/update", [{"counter": "n", "add": 1}], keyspace="shop")
        self.assertRefused(counted, 400, "wrong_type")
        self.assertEqual(self.hub.cli("rejections", "shop"), "No edit is rejected.\n")
        checked = syncline("config", "check", "hub.toml", "--judged", "agreed/")
        self.assertIn("can't be judged", checked.stderr)


class Devices(Case):
    @also_on_websockets
    def test_only_a_device_with_the_option_writes(self) -> None:
        names = ["till", "old", "server"]
        hub, tokens = self.secured_daemon("* customer/* write\n", names, "--judged", "customer/")
        invoice = {"keyspace": "customer/7", "key": "invoice/1"}
        hub.ask("PUT", "/v1/documents", {}, token=tokens["server"], **invoice)

        def device(name: str, *more: str) -> Daemon:
            login = ("--authority", "authority.pem", "--token-file", f"{name}.token")
            daemon = Daemon(self, name, "--attach", self.door(hub), *login, *more)
            daemon.cli("load", "customer/7", "--timeout", "50s")
            return daemon

        refused = device("old").ask("DELETE", "/v1/documents", **invoice)
        self.assertRefused(refused, 403, "denied")
        self.assertIn(refused.body["detail"], (ROOT / "docs/bridges/judged-edits.md").read_text())
        device("till", "--judged", "customer/").ask("DELETE", "/v1/documents", **invoice)
        eventually(lambda: " till " in hub.cli("edits", "customer/7"))

    def test_commands_show_and_dismiss_a_rejection(self) -> None:
        hub = Daemon(self, "hub")  # It judges no keyspace, so it can write the reserved keys.
        till = Daemon(self, "till", "--attach", hub.address, "--judged", "shop")
        written = [till.ask("PUT", "/v1/documents", {}, keyspace="shop", key=key) for key in "ab"]
        versions = [each.body["version"] for each in written]
        edits = till.ask("GET", "/v1/edits", keyspace="shop").body["edits"]
        first, second = (edit["key"] for edit in edits)
        eventually(lambda: hub.value(second))
        (write,) = hub.ask("GET", "/v1/data", keyspace="shop", key=first, writes="").body["writes"]
        dot = {"actor": write["writer"], "counter": str(write["counter"])}
        rejection = dot | {"code": "23514", "reason": "too low", "edit": hub.value(first)}
        erasures = ({"erase": "$" + key} for key in (first, second))  # JSON doubles a first $.
        hub.update(*erasures, {"document": "$$rejected/r1", "put": rejection})
        verdict = ("verdict", "--timeout", "50s", "shop")
        self.assertEqual(till.cli(*verdict, versions[0], status=1), "Rejected with 23514: too low\n")
        self.assertEqual(till.cli(*verdict, versions[1]), "Accepted.\n")
        self.assertRegex(till.cli("rejections", "shop"), r"r1 +- +a +23514 +too low")
        till.cli("dismiss-rejection", "shop", "r1")
        self.assertIn("$rejected/r1", till.cli("edits", "shop"))


unittest.main()

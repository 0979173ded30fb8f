"""The daemon treats expired keys as absent, and erases them once all members allow it."""

import json
import re
import subprocess
import time
import unittest
from pathlib import Path

from harness import PATIENCE, ROOT, Case, Daemon, eventually, needs, syncline

RULES = {"shop": {"expire": {"session/*": {"at": "/until"}, "rate/{time}/*": {"after": "2m"}}}}
OLD = {"user": "ada", "until": 1}
LIVE = {"until": 9_000_000_000}


def metric(daemon, name):
    return float(re.findall(rf"\nsyncline_expiry_{name} (.*)", daemon.ask("GET", "/metrics").body)[0])


class Expiry(Case):
    def setUp(self):
        super().setUp()
        Path("rules.json").write_text(json.dumps(RULES, indent=1), encoding="utf-16", newline="\r\n")
        self.hub = Daemon(self, "hub", "--rules", "rules.json")

    def ask(self, method, body=None, key="session/1", **more):
        return self.hub.ask(method, "/v1/documents", body, **{"keyspace": "shop", "key": key} | more)

    def hold_up_sweeps(self):
        self.hub.cli("members", "add", "f" * 16)

    def test_a_session_is_put_renewed_and_ended(self):
        self.assertRefused(self.ask("PATCH", {}, ttl="30m"), 404, "not_found")
        self.hub.cli("doc", "put", "shop", "session/1", '{"user":"ada"}', "--ttl", "30m")
        self.assertAlmostEqual(self.ask("GET").body["until"], time.time() + 1800, delta=100)
        self.assertEqual(self.ask("PATCH", {}, ttl="2d").status, 200)
        until = self.ask("GET").body["until"]
        self.assertGreater(until, time.time() + 86_400)
        self.ask("PATCH", {}, ttl="1s")
        self.hub.update({"put": "session/1", "value": {"user": "bob"}})
        self.assertEqual(self.ask("GET").body, {"user": "bob", "until": until})
        self.ask("DELETE")
        self.assertRefused(self.ask("PATCH", {}, ttl="30m"), 404, "not_found")
        self.assertEqual(self.hub.keys(), {})

    def test_an_expired_key_is_absent_before_it_is_erased(self):
        self.hold_up_sweeps()
        self.hub.update(*({"document": f"session/{n}", "put": OLD if n % 2 else LIVE} for n in range(4)))
        self.assertRefused(self.ask("GET"), 404, "not_found")
        self.assertIsNone(self.hub.value("session/1"))
        page = self.hub.ask("GET", "/v1/documents", keyspace="shop", limit=2).body
        self.assertEqual(page, {"documents": {"session/0": LIVE, "session/2": LIVE}, "next": None})
        self.assertRefused(self.ask("PATCH", {}, ttl="30m"), 404, "not_found")
        self.assertRefused(self.ask("PUT", {}, headers={"If-Match": "*"}), 412, "changed")
        rows = self.hub.cli("query", "shop", "SELECT key FROM keys")
        self.assertEqual(re.findall(r"session/\d", rows), ["session/0", "session/2"])
        self.assertRefused(self.ask("PUT", {"new": 1}), 400, "invalid_argument")
        self.assertEqual(self.ask("PUT", LIVE, headers={"If-None-Match": "*"}).status, 200)
        self.assertEqual(self.ask("GET").body, LIVE)
        self.assertEqual(self.ask("DELETE", key="session/3").status, 200)

    def test_a_write_that_names_a_deadline_shortens_it(self):
        self.hold_up_sweeps()
        self.ask("PUT", {}, ttl="30d")
        self.assertEqual(self.ask("PUT", self.ask("GET").body, ttl="30m").status, 200)
        self.assertAlmostEqual(self.ask("GET").body["until"], time.time() + 1800, delta=100)
        self.assertEqual(self.ask("PATCH", {"until": 1}).status, 200)
        self.assertRefused(self.ask("GET"), 404, "not_found")

    def test_the_tag_of_a_page_changes_when_a_key_expires(self):
        self.hold_up_sweeps()
        self.ask("PUT", {}, ttl="1s")
        first = self.hub.ask("GET", "/v1/data")
        eventually(lambda: not self.hub.keys())
        again = self.hub.ask("GET", "/v1/data", headers={"If-None-Match": first.headers["ETag"]})
        self.assertEqual(again.status, 200 if first.body["keys"] else 304)

    def test_two_hubs_erase_once_they_are_members(self):
        other = Daemon(self, "other", "--rules", "rules.json", "--join", self.hub.address)
        self.ask("PUT", {}, key="kept")
        eventually(other.keys)
        self.ask("PUT", OLD)
        eventually(lambda: metric(self.hub, "waiting_keys") == 1)
        self.assertRegex(syncline("doctor", "--data", "hub").stdout, "This hub can't erase .* but no members")
        for hub in self.hub, other:
            self.hub.cli("members", "add", hub.ask("GET", "/v1/members").body["self"])
        eventually(lambda: metric(self.hub, "erased_total") + metric(other, "erased_total") >= 1)
        eventually(lambda: "no members" not in syncline("doctor", "--data", "hub").stdout)
        self.assertEqual(list(json.loads(other.cli("export", "shop"))), ["kept"])

    def test_wrong_input_is_refused_with_its_reason(self):
        for wrong in ({"ttl": "30"}, {"ttl": "0s"}, {"key": "other"}, {"keyspace": "other"}):
            answer = self.ask("PUT", {}, **{"ttl": "1m"} | wrong)
            self.assertRefused(answer, 400, "invalid_argument")
            self.assertIn("ttl", answer.body["detail"])
        late = self.hub.ask("POST", "/v1/update", [{"counter": "rate/1000000000/ada", "add": 1}])
        self.assertIn("has expired", late.body["detail"])
        Path("rules.json").write_text('{"agreed/locks": {"expire": {}}}')
        Path("hub.toml").write_text('rules = "rules.json"')
        self.assertRegex(syncline("config", "check", "hub.toml").stderr, "rules.json: .*use leases")


class Manual(Case):
    @needs("curl")
    def test_each_command_prints_what_the_page_shows(self) -> None:
        blocks = re.findall(r"```(json|sh|text)\n(.*?)```", (ROOT / "docs/apps/expiry.md").read_text(), re.S)
        (_, rules), (_, start), *steps = blocks
        Path("rules.json").write_text(rules)
        hub = Daemon(self, "syncline-data", *start.split(" &")[0].split()[2:])
        script = "".join(block for language, block in steps if language == "sh")
        words = ["sh", "-c", "exec 2>&1\n" + script.replace(":7947", f":{hub.port}")]
        printed = subprocess.run(words, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout
        shown = "".join(block for language, block in steps if language == "text")
        self.assertTrue(shown)
        self.assertEqual(*(re.sub(r'"until":\d+', '"until":NOW', each) for each in (printed, shown)))


if __name__ == "__main__":
    unittest.main()

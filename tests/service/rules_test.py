"""Write rules in the daemon: HTTP, imports, both doors, reload, `rules check` and doctor."""

import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness import Case, Daemon, LocalConnection, also_on_websockets, eventually, syncline

ISSUE = {"required": ["title"], "properties": {"title": {"type": "string", "maxLength": 20}}}
KEYS = {"issue/*": {"write": ["*"], "schema": ISSUE}, "comment/{user}/*": {"write": ["*"]}}
SENTENCE = 'issue/4 at /title must be a string (rule "issue/*")'


def save(keys: dict[str, Any], name: str = "app.json", **more: Any) -> None:
    Path(name).write_text(json.dumps({"shop": {"keys": keys, **more}}))


def findings(daemon: Daemon) -> str:
    return str(syncline("--data", daemon.folder, "doctor").stdout)


class Callers(Case):
    def setUp(self) -> None:
        super().setUp()
        save(KEYS)
        self.hub = Daemon(self, "hub", "--dev", "--rules", "app.json")
        self.bob = self.hub.ask("GET", "/v1/dev/token", user="bob").body["token"]

    def ask(self, method: str, path: str, body: Any = None, **query: str) -> Any:
        return self.hub.ask(method, f"/v1/{path}", body, token=self.bob, keyspace="shop", **query)

    def test_each_kind_of_write_is_judged(self) -> None:
        refused = self.ask("PUT", "documents", {"title": 17}, key="issue/4")
        self.assertEqual((refused.status, refused.body), (403, {"error": "denied", "detail": SENTENCE}))
        self.assertNotIn("shop", self.hub.cli("keyspaces"))
        self.hub.cli("put", "shop", "comment/ada/1", "1")
        Path("issues.jsonl").write_text('{"id":4,"title":17}\n{"id":5,"title":"Tea"}\n')
        words = f"import shop issues.jsonl --key-prefix issue/ --url {self.hub.url}".split()
        self.assertIn(SENTENCE, syncline(*words, SYNCLINE_TOKEN=self.bob).stderr)
        for answer in (
            self.ask("PUT", "documents", {}, key="issue/4"),
            self.ask("PUT", "documents", {"title": "long" * 9000}, key="issue/4", once="a"),
            self.ask("DELETE", "data", key="comment/ada/1"),
            self.ask("POST", "update", [{"counter": "settings", "add": 1}], seed=""),
            self.ask("POST", "rights", key="stock", amount="1"),
        ):
            self.assertRefused(answer, 403, "denied")
        self.assertEqual(list(self.hub.keys()), ["comment/ada/1"])
        for key, may in (("comment/ada/1", False), ("comment/bob/1", True)):
            self.assertEqual(self.ask("GET", "may-write", key=key).body["may_write"], may)

    def test_a_refusal_does_not_fail_the_others_in_its_batch(self) -> None:
        def put(number: int) -> Any:
            return self.ask("PUT", "documents", {"title": number % 2 or "Tea"}, key=f"issue/{number}").status

        with ThreadPoolExecutor(16) as pool:
            self.assertEqual(list(pool.map(put, range(48))), [200, 403] * 24)
        self.assertEqual(len(self.hub.keys()), 24)
        self.assertIn('rules_refused_total{origin="local"} 24', self.hub.ask("GET", "/metrics").body)
        self.assertEqual(self.hub.ask("GET", "/v1/status").body["rules"]["refused_requests"], 24)
        self.assertNotIn("rules", self.hub.ask("GET", "/v1/status", token=self.bob).body)

    def test_check_lists_the_stored_keys_that_do_not_fit(self) -> None:
        self.hub.update(*({"counter": f"comment/ada/{number}", "add": 1} for number in range(1000)))
        self.assertIn("All stored keys fit", self.hub.cli("rules", "check", "app.json", "shop"))
        self.hub.update(
            {"document": "issue/4", "put": {"title": 17}},
            {"document": "issue/5", "put": {}},
            {"counter": "issue/6", "add": 1},
            {"document": "issue/7", "put": {"title": "Tea"}},
            {"document": "issue/7", "pointer": "/title", "splice": {"at": 0, "insert": "!"}},
            {"counter": "other", "add": 1},
        )
        lines = self.hub.cli("rules", "check", "app.json", "shop", status=1).splitlines()
        for line, part in zip(lines, (SENTENCE, "required", "a document", "a text", "no rule"), strict=True):
            self.assertIn(part, line)
        self.assertEqual(syncline("rules", "check", "app.json").returncode, 0)
        self.assertRefused(self.ask("POST", "rules/check", {}), 403, "denied")

    def test_doctor_compares_hubs_and_a_wrong_file_changes_nothing(self) -> None:
        save({}, "other.json")
        other = Daemon(self, "other", "--dev", "--rules", "other.json", "--join", self.hub.address)
        bare = Daemon(self, "bare", "--join", self.hub.address)
        eventually(lambda: f"other rules than this one: {other.address}" in findings(self.hub))
        eventually(lambda: f"any change of a device: {bare.address}" in findings(self.hub))
        self.assertIn("this one has none", findings(bare))
        save(KEYS, "other.json")
        other.cli("reload")
        eventually(lambda: "other rules" not in findings(self.hub))
        save({"*": {"write": ["*"], "schema": {"maxItems": 1}}})
        self.assertIn("maxItems", syncline("--data", "hub", "reload").stderr)
        self.assertFalse(self.ask("GET", "may-write", key="settings").body["may_write"])
        save({"*": {"write": ["*"]}}, expire={"*": {"at": "/until"}})
        self.hub.cli("reload")
        self.assertTrue(self.ask("GET", "may-write", key="settings").body["may_write"])
        self.assertIn("still expire as before", findings(self.hub))


class Placeholders(Case):
    def checked(self, keys: dict[str, Any]) -> Any:
        save(keys)
        Path("hub.toml").write_text('dev = true\nrules = "app.json"')
        return syncline("config", "check", "hub.toml")

    def test_a_right_for_keys_with_an_unknown_word_is_refused(self) -> None:
        for pattern, right in ("note/{user_id}/*", "write"), ("{user}/{User}", "remove"):
            done = self.checked({pattern: {right: ["*"]}})
            self.assertEqual(done.returncode, 2, done)
            self.assertIn("would match the keys of all users", done.stderr)
        self.assertEqual(self.checked({"note/{id}": {"schema": ISSUE}}).returncode, 0)

    def test_a_rule_that_cannot_restrict_a_wider_one_is_refused(self) -> None:
        everyone = {"write": ["*"]}
        for wide, narrow, rule, status in (
            ("*", "invoice/*", {}, 2),
            ("*", "comment/{user}/*", everyone, 2),
            ("*", "comment/{user}/*", everyone | {"schema": ISSUE}, 2),
            ("a/{any}/*", "a/b/c", {"remove": ["*"]}, 2),
            ("a/{user}/*", "a/{user}/paid", {}, 2),
            ("*", "issue/*", {"schema": ISSUE}, 0),
            ("*", "issue/*", everyone | {"schema": ISSUE}, 0),
            ("a/{user}/*", "a/shop/*", {}, 0),
            ("a/{any}", "a/*", {}, 0),
        ):
            done = self.checked({wide: everyone, narrow: rule})
            self.assertEqual(done.returncode, status, (wide, narrow, done))
            self.assertEqual("restricts no writer" in done.stderr, status == 2)

    def test_a_wider_rule_counts_in_the_keyspaces_of_its_section(self) -> None:
        for wide, narrow, status in ("*", "shop", 2), ("shop", "*", 0):
            rules = {wide: {"keys": {"*": {"write": ["*"]}}}, narrow: {"keys": {"invoice/*": {}}}}
            Path("app.json").write_text(json.dumps(rules))
            self.assertEqual(syncline("rules", "check", "app.json").returncode, status)

    def test_a_word_beside_the_owner_must_be_a_claim_of_the_policy(self) -> None:
        Path("policy.txt").write_text("user:* menu/{org_id} read")
        for pattern, policy, status in (
            ("org/{org_id}/{owner}/*", "", 2),
            ("org/{owner}/{org}", 'policy = "policy.txt"', 2),
            ("org/{org_id}/{owner}/*", 'policy = "policy.txt"', 0),
            ("org/{any}/{owner}/*", "", 0),
        ):
            Path("app.json").write_text(json.dumps({pattern: {"roles": {"owner": "manage"}}}))
            Path("hub.toml").write_text(f'dev = true\nrules = "app.json"\n{policy}')
            done = syncline("config", "check", "hub.toml")
            self.assertEqual(done.returncode, status, done)
            self.assertEqual("doesn't use that claim" in done.stderr, status == 2)

    def test_any_matches_each_text_up_to_a_slash(self) -> None:
        save({"vote/{any}/{user}": {"write": ["*"]}})
        hub = Daemon(self, "hub", "--dev", "--rules", "app.json")
        bob = hub.ask("GET", "/v1/dev/token", user="bob").body["token"]
        for key, status in ("vote/7/bob", 200), ("vote/7/ada", 403):
            self.assertEqual(hub.ask("PUT", "/v1/data", {"value": 1}, key=key, token=bob).status, status)


class WithoutNames(Case):
    def test_a_policy_or_write_rules_keep_the_daemon_from_starting(self) -> None:
        save(KEYS)
        Path("policy.txt").write_text("* shop read")
        for line in ('rules = "app.json"', 'policy = "policy.txt"'):
            Path("hub.toml").write_text(f'http = "127.0.0.1:0"\nlisten = "127.0.0.1:0"\n{line}')
            for words in (["serve", "--config"], ["config", "check"]):
                done = syncline(*words, "hub.toml")
                self.assertEqual(done.returncode, 2, done)
                self.assertRegex(done.stderr, "would bind nobody.* hub.toml, line 3")

    def test_a_reload_adds_no_write_rules(self) -> None:
        Path("app.json").write_text("{}")
        hub = Daemon(self, "hub", "--rules", "app.json")
        save(KEYS)
        self.assertIn("would bind nobody", hub.cli("reload", "--json", status=2))

    def test_a_secret_is_no_name(self) -> None:
        Path("secret").write_text("0123456789abcdef" * 4)
        Path("hub.toml").write_text('secret = "secret"\nrules = "app.json"')
        save(KEYS)
        self.assertIn("would bind nobody", syncline("config", "check", "hub.toml").stderr)
        Path("app.json").write_text('{"shop": {"expire": {"*": {"at": "/until"}}}}')
        self.assertEqual(syncline("config", "check", "hub.toml").returncode, 0)

    def test_a_hub_with_only_a_secret_may_keep_the_roles_of_others(self) -> None:
        save(KEYS, roles={"admin": "manage"})
        Path("secret").write_text("0123456789abcdef" * 4)
        first = Daemon(self, "first", "--secret", "secret")
        hub = Daemon(self, "hub", "--rules", "app.json", "--secret", "secret", "--join", first.address)
        self.assertIn("write rules have no effect", findings(hub))


class Devices(Case):
    @also_on_websockets
    def test_new_rules_hold_up_waiting_work_until_the_device_starts_over(self) -> None:
        save({"issue/*": {"write": ["*"]}})
        policy = "till shop write\nserver shop carry\n"
        hub, tokens = self.secured_daemon(policy, ["till", "server"], "--rules", "app.json")
        hub.keep_ports()
        hub.update({"counter": "settings", "add": 1}, token=tokens["server"])
        login = ("--authority", "authority.pem", "--token-file", "till.token")
        till = Daemon(self, "till", "--attach", self.door(hub), *login)
        eventually(lambda: till.value("settings") == 1)
        hub.stop()
        self.assertRefused(till.ask("DELETE", "/v1/data", key="settings"), 403, "denied")
        till.update({"document": "issue/4", "put": {"title": 17}})
        save(KEYS)
        hub.start()
        eventually(lambda: till.ask("GET", "/v1/delivery").body["keyspaces"][0]["reason"] == SENTENCE)
        self.assertIn(SENTENCE, findings(till))
        self.assertIn(SENTENCE, findings(hub))
        till.cli("start-over", "shop", "--really", "shop")
        self.assertIn(SENTENCE, till.cli("set-aside"))
        self.assertEqual(till.ask("GET", "/v1/status").body["set_aside"], 1)
        self.assertIn("1 item of work is set aside", till.cli("status"))
        self.assertEqual(hub.ask("GET", "/v1/notices", token=tokens["server"]).body["notices"], [])
        operator = LocalConnection(hub)
        self.addCleanup(operator.close)
        operator.request("GET", "/v1/notices")
        notices = json.load(operator.getresponse())["notices"]
        self.assertEqual(sum(f"till: {SENTENCE}" in each["what"] for each in notices), 1)
        eventually(lambda: SENTENCE not in findings(hub))
        save({"*": {"write": ["*"]}})
        hub.cli("reload")
        eventually(lambda: till.ask("GET", "/v1/may-write", keyspace="shop", key="a").body["may_write"])

    def test_a_granted_role_decides_on_the_device_and_over_http(self) -> None:
        save({"settings": {"write": ["admin"]}}, roles={"admin": "manage", "guest": "write"})
        hub = Daemon(self, "hub", "--dev", "--rules", "app.json")
        token = hub.ask("GET", "/v1/dev/token", user="bob").body["token"]
        Path("token").write_text(token)
        phone = Daemon(self, "phone", "--attach", f"ws://127.0.0.1:{hub.port}", "--token-file", "token")
        hub.cli("grant", "shop", "ada", "admin")
        query = {"keyspace": "shop", "key": "settings"}
        for role, status in (("guest", 403), ("admin", 200), ("guest", 403)):
            hub.cli("grant", "shop", "bob", role)
            eventually(lambda: phone.ask("GET", "/v1/may-write", **query).body["may_write"] == (status < 400))
            answer = hub.ask("POST", "/v1/update", [{"counter": "settings", "add": 1}], token=token)
            self.assertEqual(answer.status, status)


unittest.main()

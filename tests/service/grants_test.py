"""Grants on real daemons, with devices on WebSockets. tests/net/grants_test.cc has the port for peers."""

import concurrent.futures
import json
import os
import re
import shutil
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from dev_test import token_of
from harness import BUILD, IS_SMALL, ROOT, Case, Daemon, eventually, syncline
from login_test import Page

RULES = {"project/{owner}/*": {"roles": {"owner": "manage", "editor": "write", "viewer": "read"}}}
PLANS = "project/ada/1"
GRANTS = "agreed/grants"


class Hub(Daemon):
    def __init__(self, case: Case, folder: str, *options: str) -> None:
        Path("app.json").write_text(json.dumps(RULES))
        super().__init__(case, folder, "--dev", "--rules", "app.json", *options)
        self.keep_ports()

    def call(self, caller: str, method: str, resource: str, body: object = None, **query: str) -> Any:
        return self.ask(method, "/v1/" + resource, body, token=token_of(self, caller), **query)

    def grant(self, caller: str, user: str, role: str, keyspace: str = PLANS, timeout: str = "30s") -> Any:
        query = {"keyspace": keyspace, "user": user, "role": role, "timeout": timeout}
        return self.call(caller, "PUT", "grants", **query).status

    def write(self, user: str, keyspace: str = PLANS) -> Any:
        return self.call(user, "PUT", "data", {"value": user}, keyspace=keyspace, key="by").status

    def device(self, user: str, *keyspaces: str, more: tuple[str, ...] = ()) -> Daemon:
        Path(user + ".token").write_text(token_of(self, user))
        url = f"ws://127.0.0.1:{self.port}"
        device = Daemon(self.case, user, "--attach", url, "--token-file", user + ".token", *more)
        for keyspace in keyspaces:
            device.cli("load", keyspace, "--timeout", "50s")
        return device

    def state(self) -> Any:
        return self.ask("GET", "/v1/status").body["grants"]["state"]

    def restore(self) -> None:
        self.stop()
        shutil.rmtree(self.folder)
        os.mkdir(self.folder, 0o700)
        shutil.copy("backup.db", f"{self.folder}/replica.db")
        self.start()


def answer_of(daemon: Daemon, *words: str, status: int = 0) -> Any:
    return json.loads(daemon.cli(*words, "--json", status=status))


def has(daemon: Daemon, keyspace: str = PLANS) -> bool:
    return bool(daemon.ask("GET", "/v1/data", keyspace=keyspace).status == 200)


def mine(device: Daemon) -> dict[str, str]:
    return {each["keyspace"]: each["role"] for each in device.ask("GET", "/v1/grants").body["grants"]}


def findings(daemon: Daemon) -> str:
    return " ".join(each["what"] for each in daemon.ask("GET", "/v1/status").body["findings"])


def with_disk_that_fills(mark: str) -> Any:
    preload = str(BUILD / "tests/service/libfull_disk.so")
    return mock.patch.dict(os.environ, LD_PRELOAD=preload, SYNCLINE_FULL_DISK=os.path.abspath(mark))


class OneHub(Case):
    def test_only_a_manager_changes_roles_and_one_remains(self) -> None:
        hub = Hub(self, "hub")
        self.assertNotIn("grants", findings(hub))
        self.assertEqual([hub.write("ada"), hub.write("bob"), hub.write("bob", "shop")], [200, 403, 200])
        self.assertEqual([hub.write("ada/1", PLANS + "/x"), hub.write("a/b", "project/a%2Fb/1")], [403, 200])
        for caller, user, role, status, bob_writes in [
            ("bob", "bob", "owner", 403, 403),
            ("ada", "bob", "viewer", 200, 403),
            ("ada", "bob", "editor", 200, 200),
            ("bob", "carl", "viewer", 403, 200),
            ("ada", "ada", "editor", 409, 200),
            ("ada", "bob", "king", 400, 200),
            ("ada", "\n", "viewer", 400, 200),
            ("bob", "bob", "none", 200, 403),
            ("ada", "bob", "owner", 200, 200),
            ("bob", "ada", "none", 200, 200),
        ]:
            self.assertEqual((hub.grant(caller, user, role), hub.write("bob")), (status, bob_writes), role)
        self.assertEqual([hub.write("ada"), hub.grant("ada", "bob", "viewer", "shop")], [403, 400])
        for query in ({"keyspace": PLANS}, {"user": "bob"}):
            self.assertRefused(hub.call("ada", "GET", "grants", **query), 403, "denied")
        self.assertRegex(hub.cli("grants", PLANS), r"bob +owner +\w{20}\nada +none")
        self.assertRegex(hub.cli("grants", "--of", "bob"), PLANS + " +owner +manage")
        self.assertIn("syncline_grants_changes_total 5", hub.ask("GET", "/metrics").body)

    def test_an_invitation_works_once_and_no_user_reads_the_grants(self) -> None:
        hub = Hub(self, "hub")
        code = hub.call("ada", "POST", "grants/invite", keyspace=PLANS, role="editor").body["code"]
        self.assertRegex(code, "^[0-9a-f]{32}$")
        self.assertNotIn(code, json.dumps(hub.keys(keyspace=GRANTS)))
        self.assertEqual(hub.call("bob", "POST", "grants/accept", {"code": code}).body["role"], "editor")
        self.assertRefused(hub.call("carl", "POST", "grants/accept", {"code": code}), 403, "denied")
        self.assertEqual(hub.call("carl", "POST", "grants/accept", {"code": 1}).status, 400)
        for ttl in ("0s", "366d", "soon"):
            answer = hub.call("ada", "POST", "grants/invite", keyspace=PLANS, role="viewer", ttl=ttl)
            self.assertEqual(answer.status, 400)
        self.assertEqual(hub.call("ada", "GET", "data", keyspace=GRANTS).status, 403)
        self.assertEqual(hub.write("ada", GRANTS), 403)
        hub.write("ada")
        nameless = Daemon(self, "nameless", "--attach", hub.address)
        eventually(lambda: has(nameless))
        self.assertFalse(has(nameless, GRANTS))

    def test_none_in_the_policy_beats_a_role_and_its_invitations(self) -> None:
        Path("policy").write_text("")
        hub = Hub(self, "hub", "--policy", "policy")
        self.assertEqual(Page(hub).log_in(token_of(hub, "new"))["name"], "user:new")
        code = hub.call("ada", "POST", "grants/invite", keyspace=PLANS, role="owner").body["code"]
        Path("policy").write_text("user:ada project/* none\nuser:eve * none")
        hub.cli("reload")
        self.assertEqual([hub.write("ada"), hub.grant("ada", "bob", "owner")], [403, 403])
        self.assertEqual(hub.call("bob", "POST", "grants/accept", code=code).status, 403)
        self.assertEqual(Page(hub).log_in(token_of(hub, "eve")), 4403)

    def test_a_removal_ends_only_the_streams_of_its_user(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        hub.cli("grant", PLANS, "bob", "viewer")
        pages = {user: Page(hub) for user in ("ada", "bob")}
        streams = {user: hub.events(keyspace=PLANS, token=token_of(hub, user)) for user in pages}
        for user, page in pages.items():
            page.log_in(token_of(hub, user))
            next(streams[user])
        hub.cli("grant", PLANS, "bob", "none")
        hub.cli("put", PLANS, "later", "1")
        self.assertNotIn("later", str(list(streams["bob"])))
        for user, page in pages.items():
            self.assertEqual(page.log_in(token_of(hub, user))["name"], "user:" + user)
        self.assertTrue(any("later" in str(event) for event in streams["ada"]))

    def test_a_removal_warns_of_a_name_without_a_role(self) -> None:
        Hub(self, "hub").grant("ada", "bob", "viewer")
        for name in "Bob", "bob":
            done = syncline("--data", "hub", "grant", PLANS, name, "none")
            self.assertEqual((done.returncode, "had no role" in done.stderr), (0, name != "bob"), name)

    def test_a_reload_changes_what_a_role_allows(self) -> None:
        hub = Hub(self, "hub")
        hub.grant("ada", "bob", "viewer")
        self.assertEqual(hub.write("bob"), 403)
        Path("app.json").write_text(json.dumps(RULES).replace("read", "write"))
        hub.cli("reload")
        self.assertEqual(hub.write("bob"), 200)
        Path("hub.toml").write_text('grants = "syncline.grants"')
        self.assertIn("agreed keyspace", syncline("config", "check", "hub.toml").stderr)

    def test_a_device_accepts_writes_under_its_name_and_evicts(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        hub.write("bob", "project/bob/1")
        tables = {"keyspaces": "project/*", "tables": {"notes": {"prefix": "note", "columns": ["text"]}}}
        Path("all.json").write_text(json.dumps(tables))
        bob = hub.device("bob", more=("--tables", "all.json"))

        def rows() -> Any:
            return bob.ask("POST", "/v1/query", {"sql": "SELECT text FROM notes"}, tables="all").body["rows"]

        bob.cli("accept", hub.cli("invite", PLANS, "editor").strip(), "--timeout", "50s")
        eventually(lambda: mine(bob) == {PLANS: "editor", "project/bob/1": "owner"})
        bob.cli("status", "--wait-equal", "50s")
        self.assertFalse(has(bob))
        bob.cli("doc", "put", PLANS, "note", '{"text": "mine"}')
        eventually(lambda: hub.value("note", keyspace=PLANS))
        self.assertEqual(rows(), [["mine"]])
        hub.grant("ada", "bob", "none")
        eventually(lambda: not has(bob))
        self.assertEqual(rows(), [])
        self.assertRefused(bob.ask("PUT", "/v1/data", {"value": 1}, keyspace=PLANS, key="k"), 403, "denied")
        bob.stop()
        writes = hub.call("ada", "GET", "data", keyspace=PLANS, key="note", writes="").body["writes"]
        self.assertEqual({each["name"] for each in writes}, {"user:bob"})

    def test_deleting_a_user_spares_what_others_share(self) -> None:
        hub = Hub(self, "hub")
        own, once_shared, bobs = "project/ada/own", "project/ada/past", "project/bob/1"
        hub.grant("bob", "ada", "editor", bobs)
        hub.grant("ada", "bob", "viewer")
        hub.grant("ada", "bob", "none", once_shared)
        everything = [PLANS, own, once_shared, bobs]
        self.assertEqual({hub.write("ada", name) for name in everything}, {200})
        ada = hub.device("ada", *everything)
        plan = {"needs_owner": [PLANS], "deleted": [own, once_shared], "left": [bobs]}
        self.assertEqual(answer_of(hub, "delete-user", "ada", status=1), plan)
        self.assertRefused(hub.ask("DELETE", "/v1/grants/user", user="ada", really="ada"), 409, "aborted")
        self.assertEqual(hub.call("bob", "DELETE", "grants/user", user="ada", really="ada").status, 403)
        self.assertEqual(hub.grant("ada", "bob", "owner"), 200)
        done = plan | {"needs_owner": [], "left": [PLANS, bobs]}
        self.assertEqual(answer_of(hub, "delete-user", "ada", "--really", "ada"), done)
        self.assertEqual(answer_of(hub, "delete-user", "ada", "--really", "ada"), dict.fromkeys(done, []))
        self.assertEqual([hub.value("by", keyspace=name) for name in everything], ["ada", None, None, "ada"])
        self.assertEqual([hub.write("ada", "shop"), hub.grant("bob", "ada", "viewer")], [403, 403])
        eventually(lambda: not mine(ada) and not any(has(ada, name) for name in everything))

    def test_the_only_hub_goes_on_after_a_restore_and_a_purge(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        hub.grant("ada", "bob", "viewer")
        hub.cli("backup", "backup.db")
        bob = hub.device("bob", PLANS)
        for role in ("editor", "none"):
            hub.grant("ada", "bob", role)
        eventually(lambda: not has(bob))
        hub.restore()
        hub.cli("restored", "--confirm-roles")
        bobs = "A device of the user 'bob'"
        expected = f"{bobs} knows a later change[^.]* {bobs} refuses[^.]* The grants were restored[^.]* again"
        eventually(lambda: re.fullmatch(expected, findings(hub)))
        self.assertEqual([hub.write("ada"), hub.grant("ada", "bob", "viewer")], [200, 200])
        eventually(lambda: mine(bob) == {PLANS: "viewer"})
        hub.cli("put", PLANS, "k", '"a secret plan"')
        hub.cli("delete-keyspace", PLANS, "--really", PLANS)
        hub.cli("purge")
        self.assertFalse(any(b"a secret plan" in file.read_bytes() for file in Path("hub").glob("replica*")))
        self.assertEqual([hub.write("ada"), hub.grant("ada", "bob", "viewer", "project/ada/2")], [403, 200])

    def test_a_role_that_a_restore_has_kept_takes_effect_on_an_open_link(self) -> None:
        with mock.patch.dict(RULES["project/{owner}/*"], keys={"by": {"write": ["owner", "editor"]}}):
            hub = Hub(self, "hub")
        hub.write("ada")
        hub.cli("grant", PLANS, "bob", "editor")
        bob = hub.device("bob", PLANS)
        hub.cli("backup", "backup.db")
        hub.cli("grant", PLANS, "bob", "none")
        eventually(lambda: not mine(bob))
        hub.restore()
        eventually(lambda: bob.ask("GET", "/v1/delivery").body["summary"]["current"])
        hub.cli("grant", PLANS, "bob", "editor")
        hub.cli("restored", "--done")
        eventually(lambda: mine(bob))
        bob.cli("load", PLANS, "--timeout", "50s")
        self.assertTrue(bob.ask("GET", "/v1/may-write", keyspace=PLANS, key="by").body["may_write"])

    def test_full_disks_delay_a_removal_but_lose_no_work(self) -> None:
        with with_disk_that_fills("hub.full"):
            hub = Hub(self, "hub")
        hub.grant("ada", "bob", "editor")
        hub.write("ada")
        hub.device("bob", PLANS).stop()
        hub.stop()
        with with_disk_that_fills("bob.full"):
            bob = Daemon(self, "bob", "--attach", f"ws://127.0.0.1:{hub.port}", "--token-file", "bob.token")
        bob.cli("put", PLANS, "offline", "1")
        Path("bob.full").touch()
        hub.http, door = "127.0.0.1:0", hub.http  # Bob can't reach it there.
        with with_disk_that_fills("hub.full"):
            hub.start()
        Path("hub.full").touch()
        self.assertIn(hub.grant("ada", "bob", "none", timeout="1s"), (503, 504))
        self.assertEqual(hub.call("bob", "GET", "data", keyspace=PLANS).status, 200)
        Path("hub.full").unlink()
        eventually(lambda: hub.grant("ada", "bob", "none") == 200)
        hub.stop()
        hub.http = door
        hub.start()
        eventually(lambda: "can't set its unsent changes aside" in findings(bob))
        Path("bob.full").unlink()
        self.assertFalse(has(bob))  # It is locked until the eviction succeeds.
        eventually(lambda: answer_of(bob, "set-aside")["items"])
        hub.stop()
        bob.stop()
        bob.start()
        self.assertEqual([item["values"] for item in answer_of(bob, "set-aside")["items"]], [{"offline": 1}])
        self.assertEqual(mine(bob), {})

    def test_an_apps_server_manages_with_its_token_but_reads_no_grants(self) -> None:
        Path("app.json").write_text(json.dumps(RULES))
        policy = "server * carry\ntill * write"
        hub, tokens = self.secured_daemon(policy, ["server", "till"], "--rules", "app.json")
        for name, status in (("till", 403), ("server", 200)):
            query = {"token": tokens[name], "keyspace": PLANS, "user": "bob", "role": "viewer"}
            self.assertEqual(hub.ask("PUT", "/v1/grants", **query).status, status)
            self.assertEqual(hub.ask("GET", "/v1/data", token=tokens[name], keyspace=GRANTS).status, 403)
            rows = hub.ask("POST", "/v1/query", {"sql": "SELECT 1"}, token=tokens[name], keyspace=GRANTS)
            self.assertEqual(rows.status, 403)

    def hub_with_golden(self, name: str) -> Hub:
        hub = Hub(self, "hub")
        hub.cli("voters", GRANTS, "--found")
        for key, value in json.loads((ROOT / "tests/service/golden" / name).read_text()).items():
            kind = "lww_map" if isinstance(value, dict) else "lww_register"
            hub.update({"put": key, "type": kind, "value": value}, keyspace=GRANTS)
        return hub

    def test_the_golden_invitations_still_count(self) -> None:
        hub = self.hub_with_golden("grants_2.json")
        answers = [
            hub.call(user, "POST", "grants/accept", code=code).body.get("role")
            for user, code in (("bob", "used"), ("eve", "open"), ("bob", "open"))
        ]
        self.assertEqual(answers, ["viewer", None, "editor"])

    def test_the_golden_held_deletion_still_counts(self) -> None:
        hub = self.hub_with_golden("grants_3.json")
        hub.cli("grant", PLANS, "bob", "owner")
        self.assertEqual([hub.write("ada"), hub.write("bob")], [403, 200])
        self.assertIn("'ada' is shut out", findings(hub))

    def test_the_golden_entries_still_count(self) -> None:
        hub = self.hub_with_golden("grants_1.json")
        self.assertEqual([hub.write("bob"), hub.write("eve", "shop")], [200, 403])
        self.assertEqual(hub.write("ada", "project/ada/2"), 403)
        accepted = hub.call("carl", "POST", "grants/accept", code="0123456789abcdef" * 2)
        self.assertEqual(accepted.body["role"], "viewer")


class ThreeHubs(Case):
    def setUp(self) -> None:
        super().setUp()
        a = Hub(self, "a")
        of_another_group = Hub(self, "c", "--join", a.address, "--keyspaces", "other/")
        self.hubs = [a, Hub(self, "b", "--join", a.address), of_another_group]
        self.assertEqual(self.hubs[1].write("ada"), 503)
        self.assertIn("lacks the grants", findings(self.hubs[1]))
        a.cli("voters", GRANTS, "--found")
        eventually(lambda: all(hub.state() == "current" for hub in self.hubs))
        voters = [answer_of(hub, "voters", GRANTS)["self"] for hub in self.hubs]
        a.cli("voters", GRANTS, *voters, "--timeout", "50s")

    def test_of_two_owners_who_remove_each_other_one_succeeds(self) -> None:
        a, b, c = self.hubs
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for name in (f"project/ada/{number}" for number in range(5 if IS_SMALL else 100)):
                self.assertEqual(a.grant("ada", "bob", "owner", name), 200)
                first = pool.submit(b.grant, "ada", "bob", "none", name)
                self.assertEqual({c.grant("bob", "ada", "none", name), first.result()}, {200, 403})

    def test_a_restarted_hub_serves_alone_but_a_restored_one_waits(self) -> None:
        a, b, c = self.hubs
        doomed = "project/ada/2"
        self.assertEqual([a.write("ada"), a.write("ada", doomed)], [200, 200])
        eventually(lambda: has(b, doomed))
        a.cli("backup", "backup.db")
        self.assertEqual([b.grant("ada", "bob", "owner"), b.grant("bob", "ada", "none")], [200, 200])
        self.assertEqual(c.call("ada", "DELETE", "grants/keyspace", keyspace=doomed).status, 200)
        eventually(lambda: not has(a, doomed) and not has(b, doomed))
        for hub in self.hubs:
            hub.kill()
        b.start()
        self.assertEqual([b.write("ada"), b.write("bob")], [403, 200])
        self.assertIn(b.grant("bob", "carl", "viewer", timeout="200ms"), (503, 504))
        b.stop()

        a.restore()
        self.assertEqual([a.write("ada"), a.write("ada", "shop")], [503, 200])
        self.assertIn("hasn't caught up with the grants", findings(a))
        self.assertEqual(answer_of(a, "export", "shop")["by"]["value"], "ada")
        bob = a.device("bob")
        bob.cli("put", PLANS, "k", "1")
        b.start()
        eventually(lambda: not has(a, doomed))
        self.assertEqual([has(b, doomed), a.write("bob")], [False, 503])
        self.assertIsNone(answer_of(bob, "delivery", PLANS)["keyspaces"][0]["cause"])
        c.start()
        eventually(lambda: a.value("k", keyspace=PLANS) == 1)
        self.assertEqual([a.write("ada"), a.write("bob")], [403, 200])


if __name__ == "__main__":
    unittest.main(defaultTest=["OneHub", "ThreeHubs"])

"""What one user does changes nothing for another outside the keyspaces that both chose to share."""

import concurrent.futures
import itertools
import json
import os
import random
import re
import shutil
import unittest
from pathlib import Path

from attached import PHOTO, get, keep, post
from dev_test import token_of
from grants_test import PLANS, RULES, Hub, answer_of, mine
from harness import IS_SMALL, Case, Daemon, eventually, syncline
from login_test import JWT, LoginCase

NOTES = "project/bob/notes"


def links_lost(device):
    return int(re.search(r"(?m)^syncline_links_lost_total (\d+)", device.ask("GET", "/metrics").body)[1])


class Stranger:
    """Makes random calls as Zed, mostly about Bob. Some name Bob's keyspaces, and are refused."""

    def __init__(self, hub, seed):
        self.hub, self.dice, self.token = hub, random.Random(seed), token_of(hub, "zed")
        self.own = [f"project/zed/{seed}-{number}" for number in range(4)]
        self.codes, self.successes = ["none"], 0

    def call(self):
        pick = self.dice.choice
        keyspace, role = pick([*self.own, PLANS, NOTES]), pick(["owner", "editor", "viewer", "none"])
        calls = [
            *[("PUT", "grants", None, {"user": "bob", "role": role})] * 12,
            *[("PUT", "data", {"value": self.successes}, {"key": "by"})] * 4,
            *[("POST", "files", self.dice.randbytes(400_000), {})] * 2,
            ("PUT", "grants", None, {"user": "zed", "role": role}),
            ("POST", "grants/invite", None, {"role": role}),
            ("DELETE", "grants/invitations", None, {"id": pick(self.codes)}),
            ("DELETE", "grants/keyspace", None, {}),
        ]
        method, path, body, query = pick(calls)
        answer = self.hub.ask(method, "/v1/" + path, body, token=self.token, keyspace=keyspace, **query)
        is_allowed = keyspace in self.own or query == {"user": "zed", "role": "none"}  # Anyone may leave.
        assert answer.status < 500 and (answer.status != 200 or is_allowed), (path, answer)
        self.codes.append(answer.body.get("code", "none"))
        self.successes += answer.status == 200


class Bystander(Case):
    def test_a_stranger_changes_neither_data_nor_links_nor_rights(self):
        hub = Hub(self, "hub", "--files-keyspace-mib", "1")
        hub.write("ada"), hub.write("bob", NOTES), hub.grant("ada", "bob", "editor")
        bob, token = hub.device("bob", PLANS, NOTES), token_of(hub, "bob")

        def view():
            members = [hub.call("bob", "GET", "grants", keyspace=name).body for name in (PLANS, NOTES)]
            data = [each.keys(keyspace=NOTES) for each in (hub, bob)]
            held = [each["keyspace"] for each in answer_of(bob, "delivery")["keyspaces"]]
            return members, data, held, [mine(bob)[name] for name in (PLANS, NOTES)], links_lost(bob)

        before = view()
        for seed in range(2 if IS_SMALL else 40):
            zed, stream = Stranger(hub, seed), hub.events(keyspace=PLANS, token=token)
            next(stream)
            for step in range(4):
                key = f"photo-{seed}-{step}"
                file = keep(bob, key.encode(), key, keyspace=PLANS)
                for _ in range(10):
                    zed.call()
                self.assertTrue(any(key in str(event) for event in stream), key)
                self.assertEqual(
                    get(hub, file, keyspace=PLANS, token=token, timeout="50s").body, key.encode()
                )
                self.assertEqual(view(), before, key)
            self.assertGreater(zed.successes, 0)
        self.assertEqual(hub.grant("zed", "bob", "owner", "project/zed/last"), 200)
        for name in answer_of(hub, "delete-user", "zed", status=1)["needs_owner"]:
            self.assertEqual(hub.ask("PUT", "/v1/grants", keyspace=name, user="bob", role="none").status, 200)
        self.assertIn("project/zed/last", answer_of(hub, "delete-user", "zed", "--really", "zed")["left"])
        keep(bob, b"last", "last", keyspace=PLANS)
        self.assertTrue(any("last" in str(event) for event in stream))
        self.assertEqual(view(), before)
        self.assertIn(NOTES, answer_of(hub, "delete-user", "bob", "--really", "bob")["deleted"])

    def test_roles_and_their_rules_change_on_an_open_link(self):
        hub = Hub(self, "hub")
        roles = {"owner": "manage", "editor": "write", "guest": "write"}
        rules = {"project/{owner}/*": {"roles": roles, "keys": {"*": {"write": ["owner", "editor"]}}}}
        Path("app.json").write_text(json.dumps(rules))
        hub.cli("reload")
        hub.write("ada"), hub.write("bob", NOTES)
        bob, values = hub.device("bob", NOTES), itertools.count()

        # The terms arrive just after the role, so Bob may still store a write. Writing that value again would
        # change nothing, and succeed.
        def write(key):
            return bob.ask("PUT", "/v1/data", {"value": next(values)}, keyspace=PLANS, key=key).status

        def is_sending():
            return any(each["state"] == "sending" for each in answer_of(bob, "delivery")["keyspaces"])

        for turn, role in enumerate(["editor", "guest", "editor", "none", "editor"]):
            hub.grant("ada", "bob", role)
            eventually(lambda: mine(bob).get(PLANS, "none") == role)
            if role == "editor":
                eventually(lambda: write(turn) == 200)
                written = bob.value(turn, keyspace=PLANS)
                self.assertIsNotNone(written)
                eventually(lambda: hub.value(turn, keyspace=PLANS) == written)
            else:
                eventually(lambda: write(turn) == 403)
                eventually(lambda: not is_sending())
                self.assertIsNone(hub.value(turn, keyspace=PLANS))
        self.assertEqual(links_lost(bob), 0)

    def test_edits_and_transfers_count_once_while_the_role_keeps_changing(self):
        hub = Hub(self, "hub")
        rules = {name: each | {"keys": {"*": {"write": ["*"]}}} for name, each in RULES.items()}
        Path("app.json").write_text(json.dumps(rules))
        hub.cli("reload")
        hub.grant("ada", "bob", "editor")
        down = keep(hub, PHOTO * 4, "down", keyspace=PLANS)
        bob = hub.device("bob", PLANS)
        up = keep(bob, PHOTO * 5, "up", keyspace=PLANS)
        get(bob, down, keyspace=PLANS, fetch="")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            changes = pool.map(lambda role: hub.grant("ada", "bob", role), ["owner", "editor"] * 10)
            for each in [hub, bob] * 15:
                each.update({"counter": "n", "add": 1}, keyspace=PLANS)
            self.assertEqual(set(changes), {200})
        eventually(lambda: hub.value("n", keyspace=PLANS) == bob.value("n", keyspace=PLANS) == 30)
        for each, file in (hub, up), (bob, down):
            self.assertEqual(get(each, file, keyspace=PLANS, timeout="50s").status, 200)
        self.assertEqual((links_lost(bob), answer_of(bob, "set-aside")["items"]), (0, []))

    def test_an_erased_file_is_gone_for_users_and_frees_its_quota(self):
        hub = Hub(self, "hub", "--files-keyspace-mib", "1")
        ada = {"keyspace": PLANS, "token": token_of(hub, "ada")}
        for number in range(4):
            file = keep(hub, bytes([number]) * 900_000, **ada)
            self.assertEqual(list(hub.ask("GET", "/v1/files", **ada).body["files"]), [file])
            self.assertRefused(post(hub, b"x" * 200_000, **ada), 429, "limit")
            hub.ask("DELETE", "/v1/documents", key="photo", **ada)
            self.assertEqual(hub.ask("GET", "/v1/files", **ada).body["files"], {})
        self.assertEqual(list(answer_of(hub, "file", "list", PLANS)["files"]), [file])
        records = "".join(json.dumps({"id": number, "v": "x" * 1000}) + "\n" for number in range(5000))
        hub.cli("import", PLANS, "--format", "jsonl", stdin=records)  # The first search must take a while.
        hub.stop()
        hub.start()
        self.assertEqual([get(hub, file, **ada).status, get(hub, file, keyspace=PLANS).status], [404, 200])
        hub.stop()
        hub.start()
        self.assertEqual(hub.ask("GET", "/v1/files", **ada).body["files"], {})
        hub.update({"document": "photo", "put": file}, **ada)
        self.assertEqual(get(hub, file, **ada).status, 200)

    def test_a_device_lists_and_revokes_invitations(self):
        hub = Hub(self, "hub")
        ada = hub.device("ada")
        codes = [ada.cli("invite", PLANS, role, "--timeout", "50s").strip() for role in ("editor", "viewer")]
        first = re.search(r"(\w{16}) +editor +ada +20", ada.cli("invitations", PLANS))[1]
        hub.grant("ada", "bob", "editor")
        self.assertEqual(hub.call("bob", "GET", "grants/invitations", keyspace=PLANS).status, 403)
        self.assertEqual(
            hub.call("bob", "DELETE", "grants/invitations", keyspace=PLANS, id=first).status, 403
        )
        for each, status in (first, 0), (codes[1], 0), (first, 2):
            ada.cli("uninvite", PLANS, each, status=status)
        self.assertEqual(
            {hub.call("eve", "POST", "grants/accept", code=each).status for each in codes}, {403}
        )


class Groups(LoginCase):
    def test_deleting_a_user_spares_what_the_policy_shares_in_another_group(self) -> None:
        team = "project/ada/team"
        Path("app.json").write_text(json.dumps(RULES))
        Path("policy.txt").write_text(f"user:* {team} write")
        Path("secret").write_text(os.urandom(32).hex())
        options = "--behind-proxy", *JWT, "--secret", "secret", "--rules", "app.json"
        a = Daemon(self, "a", *options, "--keyspaces", "other/")
        b = Daemon(self, "b", *options, "--keyspaces", "project/", "--join", a.address)
        b.cli("bootstrap")  # It is the first hub of its group.
        a.cli("voters", "agreed/grants", "--found")

        def ask(user: str, method: str, keyspace: str) -> int:
            body = {"value": user} if method == "PUT" else None
            answer = b.ask(method, "/v1/data", body, token=self.token(user), keyspace=keyspace, key="k")
            return int(answer.status)

        eventually(lambda: ask("ada", "PUT", PLANS) == 200)
        self.assertEqual(ask("bob", "PUT", team), 200)
        done = answer_of(a, "delete-user", "ada", "--really", "ada")
        self.assertEqual((done["deleted"], done["left"]), ([PLANS], [team]))
        eventually(lambda: PLANS not in b.cli("keyspaces"))
        self.assertEqual(ask("bob", "GET", team), 200)


class Tenants(LoginCase):
    def start(self, rules, policy):
        Path("app.json").write_text(json.dumps(rules))
        Path("policy.txt").write_text(policy)
        self.daemon = self.hub("--rules", "app.json")
        return self.daemon

    def write(self, token, keyspace, **more):
        query = {"token": token, "keyspace": keyspace, "key": "k"}
        return self.daemon.ask("PUT", "/v1/data", {"value": 1}, **query, **more).status

    def grant(self, token, keyspace, user, role):
        return self.daemon.ask(
            "PUT", "/v1/grants", token=token, keyspace=keyspace, user=user, role=role
        ).status

    def test_a_user_creates_keyspaces_only_under_the_own_tenant(self):
        self.start({"org/{org_id}/{owner}/*": RULES["project/{owner}/*"]}, "user:* menu/{org_id} read")
        ada, zed = self.token("ada", org_id="north"), self.token("zed", org_id=["south", "a/b"])
        for tenant, status in ("north", 403), ("south", 200), ("a%2Fb", 200):
            name = f"org/{tenant}/zed/1"
            self.assertEqual({self.write(zed, name), self.grant(zed, name, "zed", "owner")}, {status})
        self.write(zed, "org/south/zed/2")
        self.assertEqual(len(self.daemon.ask("GET", "/v1/grants", token=zed).body["grants"]), 3)
        self.assertEqual(len(answer_of(self.daemon, "grants", "--of", "zed")["grants"]), 3)
        self.assertEqual(self.write(self.token("zed"), "org/south/zed/1"), 403)
        self.assertEqual(self.grant(ada, "org/north/ada/1", "zed", "editor"), 200)
        for name, status in ("user%3Azed", 200), ("user%3Aada", 403):
            self.assertEqual(self.write(zed, "org/north/ada/1", headers={"Syncline-Name": name}), status)

    def test_a_removal_that_the_policy_would_make_void_fails(self):
        hub = self.start(RULES, "user:* project/* write")
        ada = self.token("ada")
        for role in ("owner", "none", "editor"):
            self.assertEqual(self.grant(ada, PLANS, "bob", role), 200)
        for user, role in ("bob", "none"), ("bob", "viewer"), ("eve", "none"):
            self.assertIn("would keep all access", hub.cli("grant", PLANS, user, role, "--json", status=1))
        self.assertRegex(hub.cli("grants", PLANS), "bob +editor")
        self.assertEqual(self.grant(self.token("eve"), PLANS, "bob", "none"), 403)
        Path("policy.txt").write_text("user:* project/{org}/* write")
        hub.cli("reload")
        self.assertEqual(self.grant(ada, PLANS, "bob", "none"), 200)
        self.assertEqual(self.write(self.token("bob"), PLANS), 403)

    def test_deleting_a_user_spares_what_the_policy_shares(self):
        hub = self.start(RULES, "user:* project/{user}/* write\nuser:* project/ada/team write")
        self.write(self.token("ada"), PLANS), self.write(self.token("bob"), "project/ada/team")
        done = answer_of(hub, "delete-user", "ada", "--really", "ada")
        self.assertEqual((done["deleted"], done["left"]), ([PLANS], ["project/ada/team"]))
        self.assertEqual(hub.value("k", keyspace="project/ada/team", token=self.token("bob")), 1)

    def test_deleting_a_user_deletes_what_the_policy_gives_only_to_that_user(self):
        policy = "user:* notes/{user} write\nuser:* profile/{user} write\nuser:* profile/* read\n"
        hub = self.start(RULES, policy + "user:* team/* write")
        for user, name in itertools.product(("bob", "bobby", "ada"), ("notes/", "profile/")):
            self.assertEqual(self.write(self.token(user), name + user), 200)
        self.write(self.token("ada"), "team/bob/1")
        hub.cli("put", "invoices/bob", "k", "1")
        kept = ["invoices/bob", "profile/bob", "team/bob/1"]
        plan = {"deleted": ["notes/bob"], "left": kept, "needs_owner": [], "without_roles": kept}
        self.assertEqual(answer_of(hub, "delete-user", "bob", "--dry-run"), plan)
        self.assertEqual(answer_of(hub, "delete-user", "bob", "--really", "bob", status=1), plan)
        names = {each["name"] for each in answer_of(hub, "keyspaces")["keyspaces"]}
        self.assertEqual({"notes/bob", "notes/bobby", "notes/ada", *kept} - names, {"notes/bob"})
        again = hub.cli("delete-user", "bob", "--really", "bob", status=1)
        self.assertIn("profile/bob has this user's id", again)

    def test_a_removal_refuses_the_name_of_a_user_for_the_id(self):
        hub = self.start(RULES, "")
        self.grant(self.token("ada"), PLANS, "bob", "editor")
        self.grant(self.token("ada"), PLANS, "user:7", "editor")
        name = "user:bob"
        for words in ("grant", PLANS, name, "none"), ("delete-user", name, "--really", name):
            self.assertIn('without "user:"', syncline("--data", "hub", *words).stderr)
        self.assertEqual(answer_of(hub, "delete-user", "user:7", "--really", "user:7")["left"], [PLANS])
        hub.cli("delete-user", "user:7", "--really", "user:7")

    def test_a_revocation_without_the_prefix_of_users_is_refused(self):
        self.start(RULES, "user:* notes/* write")
        Path("policy.txt").write_text("user:* notes/* write\ncarl * none")
        self.assertIn("write user:carl", syncline("--data", "hub", "reload").stderr)

    def test_a_deleted_user_stays_shut_out_without_the_rules(self):
        hub = self.start(RULES, "user:* notes/* write")
        hub.cli("delete-user", "bob", "--really", "bob")
        hub.stop()
        self.daemon = self.hub()
        eventually(lambda: self.write(self.token("ada"), "notes/all") == 200)
        self.assertEqual(self.write(self.token("bob"), "notes/all"), 403)

    def test_a_hub_that_has_lost_its_disk_serves_no_user_and_changes_no_role(self):
        hub = self.start(RULES, "user:* notes/* write")
        hub.stop()
        shutil.rmtree("hub")
        hub.begin_cluster = lambda: None
        hub.start()
        Path("bob.jwt").write_text(self.token("bob"))
        bob = Daemon(self, "bob", "--attach", f"ws://127.0.0.1:{hub.port}", "--token-file", "bob.jwt")
        bob.cli("put", "notes/all", "k", "1")
        eventually(lambda: "user:bob" in syncline("--data", "hub", "status").stdout)
        asked = {"token": self.token("ada"), "keyspace": PLANS, "user": "bob", "role": "editor"}
        self.assertEqual(hub.ask("PUT", "/v1/grants", **asked).status, 503)
        self.assertNotEqual(syncline("--data", "bob", "status", "--wait-equal", "1s").returncode, 0)
        self.assertNotIn("notes/all", hub.cli("keyspaces"))
        hub.cli("bootstrap")
        eventually(lambda: "notes/all" in hub.cli("keyspaces"))

    def test_the_log_names_each_change_and_a_reload_warns_of_a_renamed_role(self):
        hub = self.start(RULES, "")
        self.grant(self.token("ada"), PLANS, "bob", "editor")
        self.assertRegex(self.log(), f"a grant has changed.*user:ada.*set.*{PLANS}.*bob.*editor")
        hub.cli("reload", "--dry-run")
        Path("app.json").write_text(json.dumps(RULES).replace("editor", "author"))
        hub.cli("reload", "--dry-run", status=1)
        self.assertEqual(self.write(self.token("bob"), PLANS), 200)
        for text in syncline("--data", "hub", "reload").stderr, self.log():
            self.assertIn("'editor', which locks out 1 user, such as 'bob'", text)


if __name__ == "__main__":
    unittest.main(defaultTest=["Bystander", "Tenants"])

"""Listing keyspaces, giving up their data, and names that were misspelt."""

import json
import os
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from harness import BUILD, Case, Daemon, eventually, on_both_transports, syncline
from large_cluster import DEVICES, KEYSPACES, LargeCluster

POLICY = """
phone    shop*             write
tablet   shop*             write
clerk    shop/a            read
admin    syncline.members  carry
admin    shop*             write
admin    shop/secret       none
"""


def names(daemon, **more):
    return [row["name"] for row in daemon.ask("GET", "/v1/keyspaces", **more).body["keyspaces"]]


def fill(daemon, *keyspaces):
    for keyspace in keyspaces:
        daemon.update({"reg": "k", "set": 1}, keyspace=keyspace)


def files_with(folder, word):
    return [path for path in Path(folder).rglob("*") if path.is_file() and word in path.read_bytes()]


class Listing(Case):
    def test_pages_prefixes_and_search(self):
        daemon = Daemon(self, "a")
        fill(daemon, "menu", "shop/a", "shop/B", "shop/c", "$odd", b"\xff")
        daemon.cli("voters", "agreed/jobs", "--found")
        pages, query = [], {}
        while not pages or query["after"]:
            page = daemon.ask("GET", "/v1/keyspaces", limit=1, **query).body
            pages.append([row["name"] for row in page["keyspaces"]])
            query = {"after": page["next"]}
        self.assertEqual(
            sum(pages, []), ["$$odd", "agreed/jobs", "menu", "shop/B", "shop/a", "shop/c", "$base64:/w=="]
        )
        self.assertEqual((len(pages), page["total"]), (7, 7))
        self.assertEqual(names(daemon, prefix="shop/", offset=1), ["shop/a", "shop/c"])
        self.assertEqual(names(daemon, contains="P/b"), ["shop/B"])
        self.assertEqual(names(daemon, offset=99), [])
        for wrong in ({"limit": 0}, {"offset": -1}, {"trouble_first": "", "after": "a"}):
            self.assertRefused(daemon.ask("GET", "/v1/keyspaces", **wrong), 400, "invalid_argument")
        self.assertRegex(daemon.cli("keyspaces", "men"), r"^KEYSPACE +KEYS +DIGEST\nmenu +1 +\w{8}\n$")
        self.assertEqual(json.loads(daemon.cli("keyspaces", "none", "--json")), {"keyspaces": []})

    def test_a_name_cannot_command_the_terminal(self):
        daemon = Daemon(self, "a")
        name = "it's\x1b[2J\u009b"
        fill(daemon, name)
        for text in (daemon.cli("keyspaces"), daemon.cli("drop", name, status=1)):
            self.assertRegex(text, "it's")
            self.assertNotRegex(text, "[\x1b\u009b]")


class ManyKeyspaces(Case):
    def test_trouble_comes_first_and_answers_stay_small(self):
        cluster = LargeCluster(self)
        late, device = cluster.late_keyspace, cluster.late_device

        def first_of(what, **query):
            return cluster.get(f"/v1/{what}", limit=2, **query)[what][0]

        # The late device's link breaks whenever it tries its disk again.
        row = eventually(lambda: "trouble" in (row := first_of("keyspaces", trouble_first="")) and row)
        self.assertEqual((row["name"], row["trouble"]["state"], row["trouble"]["lacks"]), (late, "behind", 1))
        eventually(lambda: first_of("peers")["peer"] == device)
        eventually(
            lambda: [each["state"] for each in cluster.get("/v1/peers", keyspace=late)["peers"]] == ["behind"]
        )
        self.assertEqual(first_of("peers", contains="L-001")["peer"], "till-001")
        self.assertEqual(
            [each["peer"] for each in cluster.get("/v1/peers", "till-000")["peers"]], ["till-000"]
        )
        self.assertEqual(cluster.get("/v1/keyspaces", "till-000", trouble_first="")["troubled"], 0)
        brief = eventually(
            lambda: any((brief := cluster.get("/v1/status", brief=""))["trends"]["lag_ms"]) and brief
        )
        self.assertEqual(brief["keyspaces_total"], KEYSPACES)
        self.assertTrue(any(brief["trends"]["writes_per_second"]))
        self.assertLess(len(json.dumps(brief)), 8_000)
        eventually(lambda: "\nsyncline_keyspaces_troubled 1\n" in cluster.get("/metrics"))
        self.assertLess(len(cluster.get("/metrics")), 30_000)
        text = eventually(lambda: late in (text := syncline("--data", "a", "status").stdout) and text)
        self.assertLess(len(text.splitlines()), 30)
        self.assertIn(f"1 of {KEYSPACES} keyspaces has trouble", text)
        self.assertEqual(len(json.loads(cluster.hub.cli("keyspaces", "--json"))["keyspaces"]), KEYSPACES)
        eventually(lambda: cluster.get("/v1/peers", limit=1)["total"] == DEVICES)


class Dropping(Case):
    def test_a_drop_says_what_it_would_do_and_needs_the_name_again(self):
        a, b = self.pair()
        fill(a, "shop", "menu")
        a.cli("status", "--wait-equal", "50s")
        eventually(lambda: "last-copy" not in a.cli("drop", "shop", status=1))
        self.assertRegex(a.cli("drop", "shop", status=1), r"(?s)shop +1 +1\n.*add: --really shop\n$")
        a.cli("drop", "shop", "--really", "menu", status=2)
        a.cli("drop", "shop", SYNCLINE_REALLY="1", status=2)
        a.cli("drop", "shpo", "--really", "shpo", status=1)
        a.cli("drop", "--prefix", "", "--really", "", status=2)
        a.cli("drop", "syncline.hubs", "--really", "syncline.hubs", status=2)
        self.assertRefused(a.ask("POST", "/v1/drop", keyspace="shop", really="shop"), 403, "denied")
        self.assertEqual(names(a), ["menu", "shop"])
        events = a.events()
        next(events)
        self.assertTrue(json.loads(a.cli("drop", "shop", "--really", "shop", "--json"))["done"])
        self.assertTrue(next(events)["dropped"])
        a.cli("status", "--wait-equal", "50s")
        a.ask("GET", "/metrics")
        self.assertEqual((names(a), b.value("k")), (["menu"], 1))

        self.assertEqual(a.ask("PUT", "/v1/data", {"type": "g_counter", "value": -1}, key="k").status, 400)
        eventually(lambda: "shop" in a.cli("keyspaces", "--offered"))
        a.cli("fetch", "shpo", status=1)
        self.assertEqual(names(a), ["menu"])
        a.cli("fetch", "shop")
        eventually(lambda: a.value("k") == 1)

    def test_the_last_copy_needs_a_second_word(self):
        a, b = self.pair()
        fill(a, "old/1", "old/2", "older")
        a.cli("status", "--wait-equal", "50s")
        b.stop()
        eventually(lambda: "--really old/ --last-copy" in a.cli("drop", "--prefix", "old/", status=1))
        refused = json.loads(a.cli("drop", "--prefix", "old/", "--really", "old/", "--json", status=1))
        self.assertEqual((refused["error"], len(names(a))), ("last_copy", 3))
        self.assertIn("Dropped 2", a.cli("drop", "--prefix", "old/", "--really", "old/", "--last-copy"))
        a.kill()
        a.start()
        self.assertEqual(names(a), ["older"])

    def test_a_reader_gets_the_first_write_after_a_drop(self):
        daemon = Daemon(self, "a")
        daemon.update({"reg": "old", "set": 1}, once="1")
        events = daemon.events()
        next(events)
        daemon.cli("drop", "shop", "--really", "shop", "--last-copy")
        self.assertEqual(next(events)["keys"], {})
        self.assertRefused(
            daemon.ask("POST", "/v1/update", [{"list": "l", "erase": 3}]), 400, "invalid_argument"
        )
        self.assertEqual(daemon.update({"reg": "new", "set": 2}, once="1"), {"repeated": False})
        self.assertEqual(list(next(events)["keys"]), ["new"])

    def test_a_voter_keeps_its_keyspace_unless_it_is_the_only_one(self):
        a, b = self.pair()
        a.cli("voters", "agreed/jbos", "--found")
        a.cli("voters", "agreed/jobs", "--found")
        eventually(lambda: len(names(b)) == 2)
        ids = [json.loads(each.cli("voters", "agreed/jobs", "--json"))["self"] for each in (a, b)]
        a.cli("voters", "agreed/jobs", *ids, "--timeout", "50s")
        self.assertIn(
            "votes in",
            a.cli("drop", "agreed/jobs", "--really", "agreed/jobs", "--last-copy", "--json", status=1)
        )
        a.cli("drop", "agreed/jbos", "--really", "agreed/jbos", status=1)
        a.cli("drop", "agreed/jbos", "--really", "agreed/jbos", "--last-copy")
        self.assertEqual(names(a), ["agreed/jobs"])


@on_both_transports
class WithDevices(Case):
    def setUp(self):
        super().setUp()
        self.hub, self.tokens = self.secured_daemon(POLICY, ["phone", "tablet", "clerk", "admin"])

    def device(self, name):
        proof = ["--authority", "authority.pem", "--token-file", f"{name}.token"]
        return Daemon(self, name, "--attach", self.door(self.hub), *proof)

    def ask(self, caller, *request, **more):
        return self.hub.ask(*request, token=self.tokens[caller], **more)

    def stored(self, keyspace):
        return set(json.loads(syncline("--data", "a", "export", keyspace, "--force").stdout or "{}"))

    def test_callers_see_and_remove_only_what_is_theirs(self):
        for keyspace in ("menu", "shop/a", "shop/b", "shop/secret"):
            self.hub.cli("put", keyspace, "k", "1")
        page = self.ask("clerk", "GET", "/v1/keyspaces", trouble_first="").body
        self.assertEqual(([row["name"] for row in page["keyspaces"]], page["total"]), (["shop/a"], 1))
        self.assertRefused(self.hub.ask("GET", "/v1/keyspaces"), 401, "denied")
        self.assertRefused(self.ask("clerk", "GET", "/v1/peers", keyspace="shop/b"), 404, "not_found")
        for path, more in [("drop", {}), ("erase-by", {"name": "tablet"}), ("start-over", {})]:
            for name, keyspace in [("phone", "shop/a"), ("admin", "shop/secret"), ("admin", "menu")]:
                answer = self.ask(name, "POST", f"/v1/{path}", keyspace=keyspace, dry_run="", **more)
                self.assertRefused(answer, 403, "denied")
            self.assertRefused(
                self.ask("admin", "POST", f"/v1/{path}", keyspace="shop/a", **more), 400, "invalid_argument"
            )
        self.assertRefused(self.ask("phone", "POST", "/v1/fetch", keyspace="shop/a"), 403, "denied")
        self.assertEqual(
            self.ask("admin", "POST", "/v1/drop", prefix="s", really="s", last_copy="").status, 200
        )
        self.assertRegex(self.hub.cli("keyspaces"), r"^KEYSPACE.*\nmenu .*\nshop/secret .*\n$")

    def test_what_a_stolen_phone_wrote_is_erased_everywhere(self):
        phone, tablet = self.device("phone"), self.device("tablet")
        for keyspace in ("shop/a", "shop/b"):
            tablet.update({"reg": "honest", "set": 1}, keyspace=keyspace)
            phone.update({"reg": "forged", "set": 1}, {"counter": "n", "add": 5}, keyspace=keyspace)
        eventually(lambda: len(self.stored("shop/a")) == len(self.stored("shop/b")) == 3)
        self.assertRegex(
            self.hub.cli("erase-by", "phone", status=1), "(?s)shop/b +2\n.*erase 4 values.*still connected"
        )
        phone.stop()
        self.assertIn("has a value of this name", self.hub.cli("erase-by", "phnoe", status=1))
        self.assertIn("over HTTP", self.hub.cli("erase-by", "user:eve", "--really", "user:eve", status=1))
        self.hub.cli("erase-by", "phone", "--really", "tablet", status=2)
        self.hub.cli("erase-by", "phone", "shpo", "--really", "phone", status=1)
        self.assertIn(
            "daemon itself",
            self.hub.cli("erase-by", "localhost", "--really", "localhost", "--json", status=2)
        )
        self.assertEqual(len(self.stored("shop/a")), 3)
        self.assertIn("Erased 2 values", self.hub.cli("erase-by", "phone", "shop/a", "--really", "phone"))
        self.assertEqual(len(self.stored("shop/b")), 3)
        answer = json.loads(self.hub.cli("erase-by", "phone", "--really", "phone", "--json"))
        self.assertEqual(answer["keyspaces"], [{"name": "shop/b", "values": 2}])
        for keyspace in ("shop/a", "shop/b"):
            eventually(lambda: list(tablet.keys(keyspace=keyspace)) == ["honest"])

    def test_a_device_starts_over_and_prints_what_it_gives_up(self):
        self.hub.cli("put", "shop/a", "price", "3")
        proof = ["--authority", "authority.pem", "--token-file", "clerk.token"]
        offline = Daemon(self, "clerk", "--attach", "127.0.0.1:1", *proof)
        offline.cli("put", "shop/a", "note", '"mine"')
        offline.cli("start-over", "shop/a", "--really", "shop/a", status=2)
        offline.stop()
        clerk = self.device("clerk")
        eventually(lambda: '{"note":"mine"}' in syncline("--data", "clerk", "start-over", "shop/a").stdout)
        self.assertEqual(clerk.value("note", keyspace="shop/a"), "mine")
        answer = json.loads(clerk.cli("start-over", "shop/a", "--really", "shop/a", "--json"))
        self.assertEqual(answer, {"done": True, "given_up": {"note": "mine"}})
        eventually(lambda: list(clerk.keys(keyspace="shop/a")) == ["price"])
        self.assertIn("is a hub", self.hub.cli("start-over", "shop/a", "--json", status=2))


class Misspelt(Case):
    def assert_left_nothing(self, a, b):
        # The peer learns of keyspaces in order, so it would have the other one by now.
        eventually(lambda: a.ask("PUT", "/v1/data", {"value": 1}, key="k").status == 200)
        eventually(lambda: b.value("k") == 1)
        for daemon in (a, b):
            status = daemon.ask("GET", "/v1/status").body
            self.assertEqual([each["name"] for each in status["keyspaces"]], ["shop"])
            eventually(lambda: not list(Path(daemon.folder).glob("*_keys_*")))
            daemon.stop()
            self.assertEqual(files_with(daemon.folder, b"shpo"), [])

    def test_a_strict_wait_fails_for_a_write_that_only_this_hub_has(self):
        a = Daemon(self, "first")
        b = Daemon(self, "second", "--join", a.address)
        for name in "shop", "other":
            a.cli("put", name, "k", "1")
        a.cli("status", "--wait-equal", "50s", "--strict")
        eventually(lambda: syncline("--data", b.folder, "drop", "shop", "--really", "shop").returncode == 0)
        a.cli("put", "shop", "k", "2")
        a.cli("status", "--wait-equal", "50s", "--no-strict")
        a.cli("status", "--wait-equal", "1s", status=1)
        a.cli("status", "--wait-equal", "50s", "--strict", "--prefix", "other")

        def cause():
            return a.ask("GET", "/v1/status", mark="m", strict="").body["mark_cause"]

        eventually(lambda: 'no peer has the changes in "shop"' in cause())
        a.cli("status", "--wait-equal", "100ms", "--strict", status=1)
        b.cli("fetch", "shop")
        a.cli("status", "--wait-equal", "50s", "--strict")

    def test_no_refused_request_leaves_a_keyspace(self):
        Path("all.json").write_text('{"keyspaces":"sh*","tables":{"t":{"prefix":"","columns":["x"]}}}')
        a = Daemon(self, "a", "--tables", "all.json")
        b = Daemon(self, "b", "--join", a.address)
        b.cli("status", "--wait-equal", "50s")
        good, large = {"reg": "a", "set": 1}, {"reg": "b", "set": "x" * 100_000}
        patch = {"Content-Type": "application/json-patch+json"}
        for method, path, body, more in [
            ("PUT", "/v1/data", {"type": "g_counter", "value": -1}, {"key": "k"}),
            ("PUT", "/v1/data", {"type": "nonsense", "value": 1}, {"key": "k"}),
            ("PUT", "/v1/data", {"value": 1}, {"key": "k" * 17_000}),
            ("PUT", "/v1/data", {"value": 1}, {"key": "k", "headers": {"If-Match": "*"}}),
            ("PUT", "/v1/data", {"value": 1}, {"key": "k", "confirm": "all"}),
            ("PATCH", "/v1/data", {"type": "text", "value": 1}, {"key": "k"}),
            ("DELETE", "/v1/data", None, {"key": "k"}),
            ("PUT", "/v1/documents", "1", {"key": "k", "pointer": "/no/parent"}),
            ("PATCH", "/v1/documents", [{"op": "remove", "path": "/a"}], {"key": "k", "headers": patch}),
            ("DELETE", "/v1/documents", None, {"key": "k"}),
            ("POST", "/v1/update", [good, large], {}),
            ("POST", "/v1/update", [good, {"list": "l", "erase": 3}], {"once": "1"}),
            ("POST", "/v1/update", [good, {"counter": "n", "type": "bounded_counter", "add": -1}], {}),
            ("POST", "/v1/update", [good, {"text": "t", "splice": {"at": 9, "insert": "x"}}], {"seed": ""}),
            ("POST", "/v1/update", [large], {"seed": ""}),
            ("POST", "/v1/hold", None, {"key": "k"}),
            ("GET", "/v1/data", None, {}),
            ("GET", "/v1/documents", None, {"key": "k"}),
            ("GET", "/v1/peers", None, {}),
            ("POST", "/v1/query", {"sql": "SELECT * FROM keys"}, {}),
            ("POST", "/v1/query", {"sql": "nonsense"}, {"live": ""}),
        ]:
            for keyspace in ("shpo", "agreed/shpo"):
                answer = a.ask(method, path, body, keyspace=keyspace, **more)
                self.assertIn(answer.status, range(400, 500), (method, path, answer.body))
        for words in [
            "voters agreed/shpo", "voters agreed/shpo --found nonsense",
            f"voters agreed/shpo --found {'1' * 32}",
            "voters shpo --found", "rejoin agreed/shpo", "adopt till shpo", "export shpo", "fetch shpo",
            "start-over shpo --really shpo", "erase-by phone shpo --really phone",
        ]:
            self.assertIn(syncline("--data", "a", *words.split()).returncode, (1, 2), words)
        with a.send("GET", "/v1/events", keyspace="shpo") as events:
            self.assertEqual(events.readline(), b"event: snapshot\n")
            self.assertEqual(a.ask("POST", "/v1/update", [good, large], keyspace="shpo").status, 413)
        with a.send("POST", "/v1/query", {"sql": "SELECT * FROM keys"}, keyspace="shpo", live="") as rows:
            rows.readline()
        self.assert_left_nothing(a, b)

    def test_a_waiting_reader_gets_the_first_accepted_write_as_a_change(self):
        daemon = Daemon(self, "a")
        events = daemon.events()
        next(events)
        self.assertEqual(
            daemon.ask("POST", "/v1/update", [{"reg": "a", "set": 1}, {"list": "l", "erase": 3}]).status, 400
        )
        for key in ("b", "c"):
            daemon.update({"reg": key, "set": 1})
            event = next(events)
            self.assertEqual(
                (event["event"], list(event["keys"]), "writer" in event), ("change", [key], True)
            )

    def test_a_full_disk_leaves_no_keyspace(self):
        full = Path("full").resolve()
        preload = str(BUILD / "tests/service/libfull_disk.so")
        with mock.patch.dict(os.environ, LD_PRELOAD=preload, SYNCLINE_FULL_DISK=str(full)):
            a = Daemon(self, "a")
        b = Daemon(self, "b", "--join", a.address)
        a.cli("status", "--wait-equal", "50s")
        full.touch()
        for _ in range(2):  # The first write finds the disk full, and the second one knows it.
            self.assertRefused(
                a.ask("PUT", "/v1/data", {"value": 1}, keyspace="shpo", key="k"), 503, "disk_full"
            )
        full.unlink()
        self.assert_left_nothing(a, b)

    def test_first_writes_that_race_with_refused_ones_all_count_once(self):
        daemon = Daemon(self, "a")

        def write(i):
            operations = [{"counter": "n", "add": 1}] + [{"list": "l", "erase": 3}] * (i % 2)
            return daemon.ask("POST", "/v1/update", operations, keyspace=f"new/{i // 8}", once=i).status

        for _ in range(2):
            with ThreadPoolExecutor(8) as pool:
                self.assertEqual(list(pool.map(write, range(40))), [200, 400] * 20)
            daemon.kill()
            daemon.start()
        self.assertEqual([daemon.value("n", keyspace=name) for name in names(daemon)], [4] * 5)


unittest.main()

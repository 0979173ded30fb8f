"""What callers read and write: the forms of all types, conditions, and atomic updates."""

import contextlib
import json
import sqlite3
import subprocess
import unittest

from harness import Case, Daemon, needs

SCALARS = [
    None, True, 3, 0.1, "grüß \0 😀", {"$real": 3}, {"$real": "-0"}, {"$real": 1e300}, {"$real": "NaN"},
    {"$int": "9007199254740993"}, {"$int": "-9223372036854775808"}, {"$base64": "AP8="}, {"$text": "gA=="},
]  # fmt: skip
VALUES = {
    "g_counter": 0, "pn_counter": {"$int": "-9007199254740993"}, "bounded_counter": 8,
    "lww_register": {"$real": 3}, "max_register": 7, "min_register": "a", "mv_register": ["blue", "red"],
    "ew_flag": True, "dw_flag": True, "g_set": [1], "or_set": [3, {"$real": 3}], "rw_set": ["x"],
    "lww_map": {f"$${i}": each for i, each in enumerate(SCALARS)} | {"$base64:gA==": 1, "__proto__": 2},
    "or_map": {"tags": ["a"], "inner": {"name": "Ada"}}, "g_map": {"a": 1},
    "several": {"$types": {"pn_counter": 1, "or_set": [2]}},
}  # fmt: skip


class Data(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")

    def put(self, key, value, kind=None, method="PUT", **more):
        return self.daemon.ask(method, "/v1/data", {"value": value} | ({"type": kind} if kind else {}), key=key, **more)

    def tag(self, **query):
        return self.daemon.ask("GET", "/v1/data", **query).headers["ETag"]

    def put_all_types(self):
        for kind, value in VALUES.items():
            self.assertEqual(self.put(kind, value, kind).status, 200, kind)
        self.assertEqual(self.daemon.keys(), {kind: {"type": kind, "value": value} for kind, value in VALUES.items()})
        self.daemon.update(
            {"uniques": "u", "add": "ada"},
            {"histogram": "h", "add": 1.5},
            {"counter": "or_map", "path": ["n"], "add": 1},
        )

    @needs("node")
    def test_each_type_survives_javascript_and_is_not_written_again(self):
        self.put_all_types()
        before = self.tag()
        script = "console.log(JSON.stringify(JSON.parse(fs.readFileSync(0))))"
        for query in ({}, {"types": ""}):
            text = json.dumps(self.daemon.keys(**query))
            forms = json.loads(subprocess.check_output(["node", "-e", script], input=text, text=True))
            self.assertEqual(len(forms), 18)
            for key, form in forms.items():
                self.assertEqual(self.daemon.ask("PUT", "/v1/data", form, key=key).status, 200, key)
        self.assertEqual(self.tag(), before)

    def test_an_import_restores_each_type(self):
        self.put_all_types()
        self.daemon.cli("import", "copy", stdin=self.daemon.cli("export", "shop"))
        self.assertEqual(self.daemon.keys(keyspace="copy", types=""), self.daemon.keys(types=""))

    def test_put_makes_a_key_read_as_given_whatever_was_there(self):
        forms = [
            ("or_set", [1, 2]), ("or_set", [2, 3]), ("rw_set", [1, 2]), ("rw_set", [2]), ("pn_counter", 4), ("pn_counter", 0),
            ("lww_map", {"a": 1, "b": 2}), ("lww_map", {"b": 3}), ("mv_register", [1, 2]), ("mv_register", [2]),
            ("or_map", {"a": [1], "b": {"c": 1, "d": 2}}), ("or_map", {"a": 1, "b": {"c": 1}}),
        ]  # fmt: skip
        for first in forms:
            for kind, value in forms:
                self.put("k", first[1], first[0])
                self.put("k", value, kind)
                self.assertEqual(self.daemon.keys(), {"k": {"type": kind, "value": value}}, first)

    def test_put_writes_nothing_if_the_type_cannot_go_back(self):
        self.put_all_types()
        before = self.tag()
        for key, value in {
            "g_set": [2],
            "g_map": {"b": 1},
            "max_register": 6,
            "g_counter": -1,
            "bounded_counter": [1],
        }.items():
            self.assertEqual(self.put(key, value).status, 400, key)
        self.assertEqual(self.tag(), before)

    def test_patch_keeps_the_rest_and_delete_removes_all(self):
        self.put("k", {"a": [1]}, "or_map")
        self.put("k", {"a": [2], "b": 3}, method="PATCH")
        self.assertEqual(self.daemon.value("k"), {"a": [1, 2], "b": 3})
        self.daemon.ask("DELETE", "/v1/data", key="k")
        self.assertRefused(self.daemon.ask("GET", "/v1/data", key="k"), 404, "not_found")

    def test_conditions_keep_a_caller_from_overwriting_what_it_has_not_seen(self):
        self.assertEqual(self.put("k", [1], headers={"If-None-Match": "*"}).status, 200)
        self.assertRefused(self.put("k", [9], headers={"If-None-Match": "*"}), 412, "changed")
        seen = self.tag(key="k")
        self.daemon.update({"expect": "k", "tag": seen})
        self.assertEqual(self.daemon.ask("GET", "/v1/data", key="k", headers={"If-None-Match": seen}).status, 304)
        self.assertEqual(self.put("k", [1, 2], headers={"If-Match": seen}).status, 200)
        self.assertRefused(self.put("k", [9], headers={"If-Match": seen}), 412, "changed")
        self.assertEqual(self.daemon.value("k"), [1, 2])

    def test_an_update_is_all_or_nothing(self):
        self.daemon.update(
            {"set": "s", "insert": 1}, {"set": "s", "insert": 2}, {"set": "s", "erase": 1}, {"reg": "r", "set": "x"},
            {"map": "m", "set": {"a": 1, "b": 2}}, {"map": "m", "erase": "a"}, {"counter": "b", "type": "bounded_counter", "add": 1},
        )  # fmt: skip
        for last, status, error in [
            ({"counter": "b", "add": -2}, 409, "no_rights"),
            ({"expect": "s", "tag": None}, 412, "changed"),
            ({"counter": "s", "add": 1}, 400, "wrong_type"),
            ({"counter": "c", "add": 1.5}, 400, "invalid_argument"),
            ({"erase": "m", "field": "b"}, 400, "invalid_argument"),
            ({"reg": "r", "set": "x" * 70_000}, 413, "too_large"),
            (7, 400, "invalid_argument"),
        ]:
            self.assertRefused(self.daemon.ask("POST", "/v1/update", [{"erase": "r"}, last]), status, error)
        self.assertEqual([self.daemon.value(key) for key in "srmb"], [[2], "x", {"b": 2}, 1])

    def test_a_repeated_write_counts_once_even_after_a_kill(self):
        self.assertFalse(self.daemon.update({"counter": "n", "add": 1}, once="order-7")["repeated"])
        self.daemon.kill()
        self.daemon.start()
        self.assertTrue(
            self.daemon.update({"counter": "n", "add": 1}, headers={"Idempotency-Key": "order-7"})["repeated"]
        )
        self.assertEqual(self.daemon.value("n"), 1)

    def test_a_token_that_another_write_has_used_is_refused(self):
        def put(body, key="k", **more):
            return self.daemon.ask("PUT", "/v1/documents", body, keyspace="shop", key=key, once="7", **more)

        self.assertEqual(put('{"a":1,"b":2}').body, {"repeated": False})
        for _ in range(2):
            self.assertEqual(put('{ "b": 2, "a": 1 }', timeout="9s").body, {"repeated": True})
            for answer in put('{"a":2}'), put('{"a":1,"b":2}', "other"), put('{"a":1,"b":2}', pointer="/a"):
                self.assertRefused(answer, 400, "invalid_argument")
            self.assertEqual(self.daemon.ask("DELETE", "/v1/data", key="k", once="7").status, 400)
            self.daemon.kill()
            self.daemon.start()
        self.assertEqual((self.daemon.value("k"), self.daemon.value("other")), ({"a": 1, "b": 2}, None))
        self.daemon.stop()
        with contextlib.closing(sqlite3.connect(f"{self.daemon.folder}/replica.db")) as store:
            # Later releases must find the same print, or they would refuse a retry.
            self.assertEqual(store.execute("SELECT token FROM tokens").fetchall(), [(b" 7\x1fprint:db2c8b6852cd6391",)])

    def test_pages_bring_each_key_once_whatever_bytes_it_has(self):
        for i, key in enumerate([b"", b"$a", b"a", b"a\0", b"a &=;+", b"a/../b", b"a//b", b"\x80", b"\xff" * 16_000]):
            self.assertEqual(self.put(key, i).status, 200)
        pages = [self.daemon.ask("GET", "/v1/data", limit=1).body]
        while pages[-1]["next"] is not None and len(pages) < 20:
            pages.append(self.daemon.ask("GET", "/v1/data", limit=1, after=pages[-1]["next"]).body)
        self.assertEqual([[form["value"] for form in page["keys"].values()] for page in pages], [[i] for i in range(9)])
        self.assertEqual(list(self.daemon.keys(prefix="a/")), ["a/../b", "a//b"])

    def test_only_a_write_creates_a_keyspace(self):
        self.assertRefused(self.daemon.ask("GET", "/v1/data"), 404, "not_found")
        self.assertRefused(self.daemon.ask("DELETE", "/v1/data", key="k"), 404, "not_found")
        self.assertRefused(self.put("k", 1, confirm="majority"), 400, "invalid_argument")
        self.assertRefused(self.put("k", 1, keyspace="agreed/names"), 404, "not_found")
        self.assertRefused(self.put("k", 1, keyspace="syncline.members"), 400, "invalid_argument")
        self.assertRefused(self.put("k", 1, headers={"If-Match": "*"}), 404, "not_found")
        self.assertEqual(next(self.daemon.events())["keys"], {})
        self.assertEqual(self.daemon.ask("GET", "/v1/status").body["keyspaces"], [])


unittest.main()

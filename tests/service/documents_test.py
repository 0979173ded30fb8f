"""Documents through /v1/documents, the other resources, and the command line."""

import json
import re
import subprocess
import unittest
from pathlib import Path

from harness import PATIENCE, Case, Daemon, eventually, read_line, syncline

# No other type can hold this, and a parser with doubles would change it.
EXACT = (
    '{"":[[],[{}],null],"$int":"7","$ref":[9007199254740993,3.0,-0,1E400,0.10000000000000000001],'
    '"place":[151.2,-33.9],"serial":123456789012345678901234567890}'
)
MERGE = {"Content-Type": "application/merge-patch+json"}
PATCH = {"Content-Type": "Application/JSON-Patch+JSON; charset=utf-8"}


class DocumentCase(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")

    def ask(self, method, body=None, headers=(), **query):
        query = {"keyspace": "shop", "key": "k"} | query
        return self.daemon.ask(method, "/v1/documents", body, headers, **query)

    def put(self, body, **query):
        answer = self.ask("PUT", body, **query)
        self.assertEqual(answer.status, 200, answer)

    def get(self, **query):
        return self.ask("GET", **query).body

    def text(self, path="/v1/documents", **query):
        with self.daemon.send("GET", path, keyspace="shop", **query) as response:
            return response.read().decode().rstrip("\n")


class Updates(DocumentCase):
    def test_the_spelling_of_an_import_has_the_same_results_as_any_other(self):
        for status, second in (
            (200, '{"type":"document","value":%s,"put":"$$a\\u0000"}' % EXACT),
            (200, '{"type":"document","value":{"b":2},"put":"k"}'),
            (200, '{"type":"document","value":{"b":3},"patch":"k"}'),
            (200, '{"type":"or_set","value":[2,1],"put":"k"}'),
            (200, '{"type":"document","value":%s,"put":"deep"}' % ("[" * 512 + "]" * 512)),
            (400, '{"type":"document","value":1,"put":"$bad"}'),
            (400, '{"type":"document","value":1,"put":7}'),
            (400, '{"type":"document","value":1,"put":"k","x":1}'),
            (400, "[1,2,3]"),
        ):
            results = []
            for keyspace, space in ("tight", ""), ("spaced", " "):
                body = '[%s{"type":"document","value":{"a":1},"put":"k"},%s]' % (space, second)
                answer = self.daemon.ask("POST", "/v1/update", body, keyspace=keyspace)
                self.assertEqual(answer.status, status, answer)
                results.append((answer.body, self.daemon.cli("export", keyspace)))
            self.assertEqual(*results)


class Pages(DocumentCase):
    def fill(self):
        """Writes rows of plain documents, with all kinds of others between them. Returns the keys."""
        keys = [f"k{n:02}" for n in range(60)] + ["", "k05\0", 'k05"\u00e9\n', "l"]
        self.daemon.update(*({"document": key, "put": {"a": [1, {"b": key}], "s": "x"}} for key in keys))
        self.put(EXACT, key="k03")
        self.daemon.update(
            {"document": "k12", "pointer": "/s", "make": "text"},
            {"document": "k13", "pointer": "/n", "add": 2},
            {"document": "k15", "pointer": "/a", "move": {"from": 0, "to": 1}},
            {"document": "k27", "put": {str(n): n for n in range(1_100)}},
            {"document": "k28", "put": "long" * 9_000},
            {"put": "k40", "value": {"$types": {"document": {"a": 1}, "or_set": [1]}}},
            {"put": "k42", "type": "pn_counter", "value": 3},
        )
        return sorted(keys)

    def test_a_page_shows_each_key_like_a_read_of_that_key(self):
        keys = self.fill()
        for path, member, options in (
            ("/v1/data", "keys", {"types": "", "formats": ""}),
            ("/v1/documents", "documents", {}),
        ):
            listed = [key for key in keys if member == "keys" or key != "k42"]
            alone = {key: self.text(path, key=key, **options) for key in listed}
            for prefix, limit in ("", 100), ("", 1), ("", 9), ("k0", 12), ("k05", 2):
                rest, after = [key for key in listed if key.startswith(prefix)], {}
                while rest:
                    page, rest = rest[:limit], rest[limit:]
                    members = ",".join(json.dumps(key, ensure_ascii=False) + ":" + alone[key] for key in page)
                    last = json.dumps(page[-1] if rest else None, ensure_ascii=False)
                    text = self.text(path, prefix=prefix, limit=limit, **options, **after)
                    self.assertEqual(
                        re.sub(r'"state":"[^"]*",(?="next")', "", text),
                        '{"%s":{%s},"next":%s}' % (member, members, last),
                    )
                    after = {"after": page[-1]}


class Resource(DocumentCase):
    def test_special_characters_count_at_each_place_of_a_string(self):
        texts = ["a" * n + c + "b" * 9 for n in range(18) for c in '"\\\0\x1f !#[]\x7f\u00e9\U0001f600']
        value = {text: text for text in texts}
        expected = json.dumps(value, ensure_ascii=False, sort_keys=True, separators=(",", ":"))
        for key, given in ("escaped", json.dumps(value)), ("raw", expected):
            self.put(given.encode(), key=key)
            self.assertEqual(self.text(key=key), expected)
        for n in range(18):
            for bad in b"\x1f", b"\x80", b"\xff":
                self.assertEqual(self.ask("PUT", b'"' + b"a" * n + bad + b'bbbbbbbbb"').status, 400)

    def test_any_json_reads_back_as_given(self):
        for text in (EXACT, "null", "[]", '"a\\u0000"', "1" * 40, "[" * 512 + "]" * 512):
            self.put(text)
            self.assertEqual(self.text(key="k"), text)
            self.assertEqual(self.text(), '{"documents":{"k":%s},"next":null}' % text)
            self.assertEqual(self.text("/v1/data", key="k"), '{"type":"document","value":%s}' % text)
            self.assertEqual(self.daemon.cli("doc", "get", "shop", "k"), text + "\n")

    def test_a_pointer_names_a_place(self):
        self.put({"a/b": [1, 2], "c": 3})
        self.put("9", pointer="/a~1b/-")
        self.assertEqual(self.ask("DELETE", pointer="/a~1b/0").status, 200)
        self.assertEqual(self.ask("PATCH", {"d": 4}, MERGE, pointer="/c").status, 200)
        self.assertEqual((self.get(), self.get(pointer="/a~1b/1")), ({"a/b": [2, 9], "c": {"d": 4}}, 9))
        self.assertRefused(self.ask("GET", pointer="/x"), 404, "not_found")
        self.assertRefused(self.ask("PUT", "1", pointer="/x/y"), 400, "invalid_argument")
        self.assertEqual(self.ask("DELETE").status, 200)
        self.assertRefused(self.ask("GET"), 404, "not_found")

    def test_the_content_type_chooses_the_kind_of_patch(self):
        self.put({"a": 1, "b": 2})
        add = [{"op": "add", "path": "/c", "value": [3]}]
        self.assertEqual(self.ask("PATCH", add, PATCH).status, 200)
        self.assertEqual(self.ask("PATCH", {"a": None}, MERGE).status, 200)
        self.assertEqual(self.ask("PATCH", {"b": 5}, {"Content-Type": "application/json"}).status, 200)
        for body, kind in ((add, "application/json"), ({"b": 6}, "text/plain")):
            answer = self.ask("PATCH", body, {"Content-Type": kind})
            self.assertEqual(answer.status, 415)
            self.assertIn("application/json-patch+json", answer.headers["Accept-Patch"])
        failing = [{"op": "remove", "path": "/c"}, {"op": "test", "path": "/b", "value": 2}]
        self.assertRefused(self.ask("PATCH", failing, PATCH), 412, "changed")
        self.assertEqual(self.get(), {"b": 5, "c": [3]})

    def test_a_put_with_a_base_keeps_what_changed_since(self):
        self.put({"a": 1, "b": 5})
        self.put({"base": {"a": 1, "b": 1}, "value": {"a": 2, "b": 1}}, base="")
        self.assertEqual(self.get(), {"a": 2, "b": 5})
        self.assertRefused(self.ask("PUT", {"a": 3}, base=""), 400, "invalid_argument")

    def test_a_put_with_a_base_creates_a_record_or_says_that_it_is_erased(self):
        self.assertIs(self.ask("PUT", {"base": {"a": 1}, "value": {"a": 2}}, base="").body["saved"], False)
        self.assertNotIn("saved", self.ask("PUT", {"base": {}, "value": {"b": 2}}, base="").body)
        self.assertEqual(self.get(), {"b": 2})

    def test_a_repeated_put_says_again_that_its_place_is_erased(self):
        self.put({"a": 1})
        for once, base, value in ("kept", {"a": 1}, {"a": 2}), ("lost", {"b": {"n": 1}}, {"b": {"n": 2}}):
            for is_repeated in False, True:
                answer = self.ask("PUT", {"base": base, "value": value}, base="", once=once).body
                self.assertEqual(answer["repeated"], is_repeated)
                self.assertEqual(answer.get("saved", True), once == "kept")
                if is_repeated:
                    self.assertEqual(self.get(), {"a": 3})
                self.put({"a": 3})

    def test_conditions_and_tokens_guard_a_write(self):
        self.put({"a": [1]}, headers={"If-None-Match": "*"})
        self.assertRefused(self.ask("PUT", "1", {"If-None-Match": "*"}), 412, "changed")
        seen = self.ask("GET").headers["ETag"]
        self.assertEqual(self.daemon.ask("GET", "/v1/data", key="k").headers["ETag"], seen)
        self.put({"a": [1]})
        self.assertEqual(self.ask("GET", headers={"If-None-Match": seen}).status, 304)
        for repeated in (False, True):
            answer = self.ask("PUT", "2", {"If-Match": seen, "Idempotency-Key": "x"}, pointer="/a/-")
            self.assertEqual(answer.body, {"repeated": repeated})
        self.assertRefused(self.ask("DELETE", headers={"If-Match": seen}), 412, "changed")
        self.assertEqual(self.get(), {"a": [1, 2]})

    def test_the_tag_of_a_large_key_follows_its_writes_and_equals_that_of_a_whole_read(self):
        self.put({"tasks": [{"id": each, "done": False} for each in range(200)]})
        tags = set()
        for number in range(3):
            seen = self.ask("GET", pointer="/tasks/0").headers["ETag"]
            tags.add(seen)
            self.assertEqual(self.daemon.ask("GET", "/v1/data", key="k").headers["ETag"], seen)
            again = self.daemon.ask("GET", "/v1/data", None, {"If-None-Match": seen}, key="k")
            self.assertEqual(again.status, 304)
            self.put(b"true", headers={"If-Match": seen}, pointer=f"/tasks/{number}/done")
            self.assertRefused(self.ask("DELETE", headers={"If-Match": seen}), 412, "changed")
        self.assertEqual(len(tags), 3)
        self.ask("DELETE")
        gone = self.daemon.ask("GET", "/v1/data", None, {"If-None-Match": "*"}, key="k")
        self.assertEqual(gone.status, 404)
        self.put([1], headers={"If-None-Match": "*"})

    def test_pages_have_only_documents(self):
        for key in ("a/1", "a/3", "b"):
            self.put([key], key=key)
        self.daemon.update({"counter": "a/2", "add": 1}, {"counter": "a/4", "add": 1})
        self.assertEqual(self.text(prefix="a/", limit=1), '{"documents":{"a/1":["a/1"]},"next":"a/1"}')
        second = self.text(prefix="a/", limit=1, after="a/1")
        self.assertEqual(second, '{"documents":{"a/3":["a/3"]},"next":null}')

    def test_only_the_option_replace_overwrites_another_type(self):
        self.daemon.update({"set": "k", "insert": 1})
        inside = self.ask("PUT", "1", pointer="/a")
        whole = [self.ask("GET"), self.ask("DELETE"), self.ask("PATCH", {}), self.ask("PUT", {})]
        for answer in (*whole, inside):
            self.assertRefused(answer, 400, "wrong_type")
        self.assertIn("--replace", self.daemon.cli("doc", "put", "shop", "k", "[2,1]", "--json", status=2))
        self.daemon.cli("doc", "put", "shop", "k", "[2,1]", "--replace")
        self.assertEqual(self.daemon.keys(), {"k": {"type": "document", "value": [2, 1]}})

    def test_bad_requests_create_no_keyspace(self):
        for answer, status, error in [
            (self.ask("PUT", '{"a":1,}'), 400, "malformed"),
            (self.ask("PUT", ""), 400, "malformed"),
            (self.ask("PUT", b'"\xff"'), 400, "malformed"),
            (self.ask("PUT", "[" * 100_000), 413, "too_large"),
            (self.ask("PUT", "1", pointer="a"), 400, "invalid_argument"),
            (self.ask("PUT", "1", pointr="/a"), 400, "invalid_argument"),
            (self.ask("GET", prefix="a"), 400, "invalid_argument"),
            (self.ask("DELETE"), 404, "not_found"),
        ]:
            self.assertRefused(answer, status, error)
        self.assertEqual(self.daemon.ask("GET", "/v1/status").body["keyspaces"], [])

    def test_concurrent_edits_merge_and_conflicts_show_what_lost(self):
        other = Daemon(self, "b")
        self.put({"tip": 10**30, "a": 1})
        other.update({"document": "k", "put": {"tip": 10**30 + 1, "b": 2}})
        other.cli("join", self.daemon.address)
        eventually(lambda: "b" in self.get())
        [lost] = self.get(conflicts="")["conflicts"]
        self.assertEqual({lost["value"], self.get(pointer=lost["pointer"])}, {10**30, 10**30 + 1})
        self.assertEqual(sorted(lost), ["pointer", "time", "value", "writer"])
        self.assertIn(str(lost["value"]), self.daemon.cli("doc", "get", "shop", "k", "--conflicts"))

    def test_a_hidden_edit_is_found_heard_and_shown_but_brings_nothing_back(self) -> None:
        self.put({"a": 1})
        self.ask("DELETE")
        events = self.daemon.events(edits="")
        self.assertEqual(next(events)["keys"], {})
        self.ask("PUT", {"base": {"a": 1}, "value": {"a": 2}}, base="")
        [edit] = next(events)["edited"]
        self.assertEqual((edit["only_conflicts"], edit["patch"]), (True, [{"op": "remove", "path": ""}]))
        hidden = self.ask("GET", conflicts="")
        self.assertEqual([(each["pointer"], each["value"]) for each in hidden.body["conflicts"]], [("/a", 2)])
        self.ask("PUT", {"base": {"a": 1}, "value": {"a": 3}}, base="")
        again = self.ask("GET", None, {"If-None-Match": hidden.headers["ETag"]}, conflicts="")
        self.assertEqual(again.status, 200)
        self.assertIn("/a", self.daemon.cli("doc", "get", "shop", "k", "--conflicts"))
        self.assertEqual(self.text(conflicts=""), '{"keys":["k"]}')
        self.assertEqual(self.text(conflicts="", prefix="x"), '{"keys":[]}')
        self.assertEqual(self.daemon.cli("doc", "conflicts", "shop").split(), ["KEY", "k"])
        self.assertRefused(self.ask("GET"), 404, "not_found")
        self.assertRefused(self.ask("GET", key="x", conflicts=""), 404, "not_found")
        self.assertEqual((self.daemon.keys(), json.loads(self.daemon.cli("export", "shop"))), ({}, {}))
        rows = self.daemon.cli("query", "shop", "SELECT count(*) FROM keys", "--csv")
        self.assertEqual(rows.split()[-1], "0")

    def test_an_agreed_keyspace_takes_documents(self):
        agreed = {"keyspace": "agreed/pay"}
        self.assertRefused(self.ask("PUT", "1", **agreed), 404, "not_found")
        self.daemon.cli("voters", "agreed/pay", "--found")
        self.put({"a": [1]}, headers={"If-None-Match": "*"}, **agreed)
        seen = {"If-Match": self.ask("GET", fresh="50s", **agreed).headers["ETag"]}
        self.put("2", headers=seen, pointer="/a/-", **agreed)
        self.assertRefused(self.ask("PUT", "3", seen, **agreed), 412, "changed")
        self.assertEqual(self.get(**agreed), {"a": [1, 2]})


class Rights(Case):
    def test_the_policy_and_the_quota_apply(self):
        daemon, tokens = self.secured_daemon("reader shop read\nwriter shop write\n", ["reader", "writer"])

        def status(name, method, body=None, keyspace="shop"):
            token = tokens.get(name)
            return daemon.ask(method, "/v1/documents", body, token=token, keyspace=keyspace, key="k").status

        names = ("nobody", "reader", "writer")
        self.assertEqual([status(name, "PUT", {}) for name in names], [401, 403, 200])
        self.assertEqual([status("reader", method) for method in ("GET", "PATCH", "DELETE")], [200, 403, 403])
        self.assertEqual(status("reader", "GET", keyspace="payroll"), 403)
        large = "1" + " " * 15_000_000
        self.assertEqual([status("writer", "PUT", body) for body in (large, "2")], [200, 429])


class OtherResources(DocumentCase):
    def write(self, body, method="PUT", key="k"):
        return self.daemon.ask(method, "/v1/data", body, key=key)

    def test_a_form_has_plain_json_and_can_be_put_back(self):
        form = '{"type":"document","value":%s}' % EXACT
        self.assertEqual(self.write(form).body, {"repeated": False})
        self.assertEqual(self.text("/v1/data", types=""), '{"keys":{"k":%s},"next":null}' % form)
        self.assertEqual(self.daemon.ask("GET", "/v1/data", key="k", writes="").status, 200)
        self.daemon.cli("import", "copy", stdin=self.daemon.cli("export", "shop"))
        self.assertEqual(self.daemon.cli("get", "copy", "k"), EXACT + "\n")

    def test_a_document_in_a_map_keeps_its_digits(self):
        self.daemon.cli("update", "shop", stdin='[{"document":"k","path":["inner"],"put":%s}]' % EXACT)
        form = self.text("/v1/data", key="k", types="")
        self.assertIn(EXACT, form)
        self.assertEqual(self.write(form, key="copy").status, 200)
        self.assertEqual(self.text("/v1/data", key="copy", types=""), form)

    def test_an_untyped_array_or_object_becomes_a_document(self):
        for key, value in enumerate(([{"a": 1}], {"$ref": "#"}, {"a": [[2, 1]], "b": []})):
            self.assertEqual(self.write({"value": value}, key=key).body, {"repeated": False})
            self.assertEqual(self.get(key=key), value)
        self.write({"value": {"a": [2, 1]}})
        self.assertEqual(self.daemon.keys()["k"], {"type": "document", "value": {"a": [2, 1]}})

    def test_an_untyped_write_to_a_document_is_a_put_or_a_merge(self):
        self.put({})
        self.assertEqual(self.write('{"value":%s}' % EXACT).body, {"repeated": False})
        self.assertEqual(self.text(key="k"), EXACT)
        self.daemon.cli("put", "shop", "k", '{"a":[2,1],"b":1,"c":%d}' % 10**30)
        self.assertRefused(self.write({"value": {"a": [3]}}, "PATCH"), 400, "invalid_argument")
        self.write({"value": {"b": None, "e": 1}}, "PATCH")
        self.write({"type": "document", "value": {"d": []}}, "PATCH")
        self.assertEqual(self.get(), {"a": [2, 1], "c": 10**30, "d": [], "e": 1})

    def test_operations_edit_places_in_one_change(self):
        bold = {"begin": 0, "end": 3, "attribute": "bold", "value": True}
        edits = [
            ("", {"put": {"lines": ["tea"], "note": "tea", "likes": 1, "old": 1}}),
            ("/lines", {"insert": {"value": {"n": 10**30 + 1}}}),
            ("/lines", {"insert": {"at": 0, "value": 0}}),
            ("/lines", {"move": {"from": 2, "to": 0}}),
            ("/lines", {"patch": [{"op": "remove", "path": "/1"}]}),
            ("/old", {"erase": True}),
            ("", {"merge": {"paid": False}}),
            ("/paid", {"put": True, "base": False}),
            ("/likes", {"make": "counter"}),
            ("/likes", {"add": 2}),
            ("/note", {"make": "text"}),
            ("/note", {"assign": "hot tea"}),
            ("/note", {"splice": {"insert": "!"}}),
            ("/note", {"mark": bold}),
        ]
        self.daemon.update(*({"document": "k", "pointer": pointer} | edit for pointer, edit in edits))
        after = {"lines": [{"n": 10**30 + 1}, "tea"], "note": "hot tea!", "likes": 3, "paid": True}
        self.assertEqual((self.get(), self.get(pointer="/note", spans="")), (after, {"spans": [bold]}))
        malformed = [{"erase": "/note"}, {"put": 1, "merge": 1}, {"make": "set"}, {"insert": 1}]
        for wrong in (*malformed, {"add": 10**30 + 1}):
            answer = self.daemon.ask("POST", "/v1/update", [{"erase": "k"}, {"document": "k"} | wrong])
            self.assertRefused(answer, 400, "invalid_argument")
        self.assertEqual(self.get(), after)

    def test_an_event_has_the_patch(self):
        self.put({"a": 1, "b": 2})
        watch = self.spawn("syncline", "--data", "a", "watch", "shop", "--json")
        snapshot = json.loads(read_line(watch))
        self.assertEqual(snapshot["keys"], {"k": {"type": "document", "value": {"a": 1, "b": 2}}})
        self.put(str(10**30 + 1), pointer="/a")
        event = json.loads(read_line(watch))
        self.assertEqual(event["keys"]["k"]["value"], {"a": 10**30 + 1, "b": 2})
        patch = [{"op": "replace", "path": "/a", "value": 10**30 + 1}]
        self.assertEqual(event["edited"], [{"key": "k", "path": [], "type": "document", "patch": patch}])

    def test_a_reader_of_edits_gets_only_the_patch(self):
        self.put({"a": 1, "photo": "x" * 300_000})
        events = self.daemon.events(edits="")
        self.assertEqual(next(events)["keys"]["k"]["value"]["a"], 1)
        self.put("2", pointer="/a")
        event = next(events)
        self.assertEqual(event["keys"], {})
        self.assertEqual(event["edited"][0]["patch"], [{"op": "replace", "path": "/a", "value": 2}])


class Meetings(DocumentCase):
    """Two daemons write before they have met."""

    def meet(self, other):
        for daemon, key in (self.daemon, "from a"), (other, "from b"):
            daemon.update({"document": key, "put": 1})
        other.cli("join", self.daemon.address)
        eventually(lambda: self.ask("GET", key="from b").status == 200)

    def lost(self, key):
        return [(each["pointer"], each["value"]) for each in self.get(key=key, conflicts="")["conflicts"]]

    def test_each_write_if_absent_yields_but_an_expectation_claims(self):
        other, default, absent = Daemon(self, "b"), {"theme": "light", "size": 12}, {"If-None-Match": "*"}
        keys = "header", "data", "verb", "doc put", "put"
        for key in *keys, "claim":
            other.update({"document": key, "put": {"theme": "dark"}})
        self.assertEqual(self.ask("PUT", default, absent, key="header").status, 200)
        form = {"type": "document", "value": default}
        self.daemon.ask("PUT", "/v1/data", form, absent, keyspace="shop", key="data")
        self.daemon.update({"document": "verb", "put_if_absent": default})
        self.daemon.cli("doc", "put", "shop", "doc put", json.dumps(default), "--if-absent")
        self.daemon.cli("put", "shop", "put", json.dumps(default), "--if-absent", "--type", "document")
        self.daemon.update({"expect": "claim", "tag": None}, {"document": "claim", "put": default})
        self.meet(other)
        for key in keys:
            self.assertEqual((self.get(key=key), self.lost(key)), ({"theme": "dark", "size": 12}, []), key)
        self.assertEqual([pointer for pointer, _ in self.lost("claim")], ["/theme"])

    def test_a_whole_value_is_one_conflict_which_set_ends(self):
        other, ours, theirs = Daemon(self, "b"), {"geo": {"lat": 1}}, {"geo": {"lng": 2}}
        keys = "one", "several", "command"
        for key in keys:
            other.update({"document": key, "put": theirs, "whole": ["/geo"]})
        self.put(ours, key="one", whole="/geo")
        self.put(ours, key="several", whole='["/size","/geo"]')
        self.daemon.cli("doc", "put", "shop", "command", json.dumps(ours), "--whole", "/geo", "--whole", "/x")
        self.meet(other)
        for key in keys:
            [(pointer, lost)] = self.lost(key)
            self.assertCountEqual([self.get(key=key), {pointer[1:]: lost}], [ours, theirs])
            self.daemon.cli("doc", "set", "shop", key, json.dumps(self.get(key=key)))
            self.assertEqual(self.lost(key), [])
        for wrong in "geo", "[1]", '["geo"]':
            self.assertEqual(self.ask("PUT", ours, whole=wrong).status, 400)

    def test_set_and_a_default_keep_all_digits(self):
        for verb in "set", "put_if_absent":
            body = '[{"document":"%s","%s":%s}]' % (verb, verb, EXACT)
            self.daemon.ask("POST", "/v1/update", body, keyspace="shop")
            self.assertEqual(self.text(key=verb), EXACT)


class Commands(DocumentCase):
    def doc(self, verb, *words, **more):
        return self.daemon.cli("doc", verb, "shop", *words, **more)

    def test_put_patch_get_and_list(self):
        self.doc("put", "k", stdin=EXACT)
        self.assertEqual(self.doc("list"), f"KEY  DOCUMENT\nk    {EXACT}\n")
        self.doc("put", "k", "1", "--if-absent", status=1)
        self.doc("put", "k", '{"a":[1],"b":1}')
        self.doc("patch", "k", '{"b":2}')
        self.doc("patch", "k", '[{"op":"add","path":"/-","value":2}]', "--pointer", "/a")
        self.doc("patch", "k", '[{"op":"test","path":"/b","value":1}]', status=1)
        self.doc("patch", "k", "null", status=2)
        Path("base.json").write_text('{"a":[1],"b":1}')
        self.doc("put", "k", '{"a":[1],"b":1,"c":3}', "--base", "base.json")
        self.assertEqual(self.doc("get", "k"), '{"a":[1,2],"b":2,"c":3}\n')
        self.assertEqual(self.doc("get", "k", "--pointer", "/a/1"), "2\n")
        self.doc("put", "missing", '{"a":[1],"b":2}', "--base", "base.json", status=1)
        self.doc("get", "missing", status=1)

    def test_a_small_change_of_a_long_integer_is_written(self):
        for command in ["doc", "put"], ["put"]:
            self.doc("put", "k", '{"wei":1000000000000000050}')
            self.daemon.cli(*command, "shop", "k", '{"wei":1000000000000000000}')
            self.assertEqual(self.doc("get", "k"), '{"wei":1000000000000000000}\n')

    def test_a_patch_can_require_its_record(self):
        self.doc("put", "k", '{"a":1}')
        self.doc("patch", "k", '{"b":2}', "--existing")
        self.doc("patch", "k", "[]", "--existing", status=2)
        self.doc("patch", "missing", '{"b":2}', "--existing", status=2)
        self.assertEqual(self.doc("list"), 'KEY  DOCUMENT\nk    {"a":1,"b":2}\n')

    def test_a_named_member_tells_elements_apart(self):
        Path("base.json").write_text('[{"shelf":"a","n":1,"unit":"kg"}]')
        edited = '[{"n":1,"shelf":"b","unit":"kg"}]'
        self.doc("put", "k", '[{"shelf":"a","n":5,"unit":"kg"}]')
        self.doc("put", "k", edited, "--base", "base.json", "--identified-by", "shelf")
        self.assertEqual(self.doc("get", "k"), edited + "\n")

    def test_files_and_input_may_come_from_any_editor(self):
        value = {"name": "Zoë 😀", "lines": "a\u2028b\r\n"}
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            text = json.dumps(value, ensure_ascii=False, indent=1)
            Path("saved.json").write_text(text, encoding, newline="\r\n")
            self.doc("put", f"file {encoding}", "--file", "saved.json")
            words = ["syncline", "--data", "a", "doc", "put", "shop", encoding]
            subprocess.run(words, input=Path("saved.json").read_bytes(), check=True, timeout=PATIENCE)
            self.assertEqual((self.get(key=f"file {encoding}"), self.get(key=encoding)), (value, value))

    def test_a_mistake_gets_advice(self):
        Path("bad.json").write_text('{\r\n"a":1,\r\n}', "utf-16")
        self.daemon.update({"set": "set", "insert": 1})
        for words, advice in [
            ("doc put shop k --file bad.json", "bad.json: this isn't JSON: line 3"),
            ("doc put shop k --file none.json", "none.json"),
            ("doc put shop k bad.json", "a file needs --file"),
            ("doc put shop k --base -", "standard input can't hold both"),
            ("doc get shop", "usage: syncline doc get KEYSPACE KEY"),
            ("doc", "see syncline help doc"),
            ("doc take", 'there is no command "doc take"'),
            ("put shop set [2,1]", "pass --type document"),
        ]:
            self.assertIn(advice, syncline("--data", "a", *words.split()).stderr)

    def test_help_and_the_manual_have_each_command(self):
        for words in ("help", "help doc", "doc --help", "manual"):
            for verb in ("get", "put", "set", "patch", "list"):
                self.assertIn(f"doc {verb}", syncline(*words.split()).stdout)
        for words in ("help doc put", "doc put --help"):
            self.assertIn("--base FILE", syncline(*words.split()).stdout)


if __name__ == "__main__":
    unittest.main()

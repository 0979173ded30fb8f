"""Texts and lists through the HTTP API and the command line."""

import json
import unittest

from harness import Case, Daemon, eventually, read_line


def splice(key, **edit):
    return {"text": key, "splice": edit}


class Sequences(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")

    def get(self, key, **query):
        return self.daemon.ask("GET", "/v1/data", key=key, **query).body

    def test_a_text_counts_code_points_and_keeps_its_formats_through_a_put(self):
        bold = {"begin": 2, "end": 5, "attribute": "bold", "value": True}
        self.daemon.update(splice("k", insert="🙂"), splice("k", insert=" milk"))
        self.daemon.update(splice("k", at=2, erase=4, insert="tea"), {"text": "k", "mark": bold | {"expand": "none"}})
        self.daemon.ask("PUT", "/v1/data", {"value": "🙂 tea!"}, key="k")
        self.assertEqual(self.get("k", spans=""), {"type": "text", "value": "🙂 tea!", "spans": [bold]})
        self.daemon.update({"text": "k", "mark": bold | {"value": None}})
        self.assertEqual(self.get("k", spans="")["spans"], [])

    def test_reads_pass_through_a_g_map(self):
        bold = {"begin": 0, "end": 2, "attribute": "bold", "value": True}
        self.daemon.update(
            {"put": "k", "type": "g_map", "value": {"age": 36}},
            {"text": "k", "path": ["bio"], "assign": "Hi"},
            {"text": "k", "path": ["bio"], "mark": bold},
            {"list": "k", "path": ["pets"], "insert": {"value": "cat"}},
        )
        read = self.get("k", spans='["bio"]', items='["pets"]')
        self.assertEqual((read["spans"], [item["value"] for item in read["items"]]), ([bold], ["cat"]))

    def test_an_id_follows_its_element(self):
        self.daemon.update({"put": "k", "type": "list", "value": ["tea", "milk"]})
        milk = {"id": self.get("k", items="")["items"][1]["id"]}
        self.daemon.update(
            {"list": "k", "insert": {"at": 1, "value": 1}},
            {"list": "k", "insert": {"value": 2}},
            {"list": "k", "move": {"from": milk, "to": 0}},
            {"list": "k", "set": {"at": milk, "value": "oat milk"}},
            {"list": "k", "erase": 1},
        )
        self.assertEqual(self.daemon.value("k"), ["oat milk", 1, 2])

    def test_a_path_leads_through_lists(self):
        self.daemon.update(
            {"list": "k", "insert": {"type": "or_map"}},
            {"list": "k", "path": [0, "votes"], "insert": {"type": "g_counter"}},
            {"counter": "k", "path": [0, "votes", 0], "add": 2},
        )
        self.assertIn('{"g_counter": 2}', json.dumps(self.get("k", types="")))
        self.assertEqual([item["type"] for item in self.get("k", items='[0,"votes"]')["items"]], ["g_counter"])

    def test_writing_back_what_was_read_changes_nothing(self):
        objects = [{"text": "tea"}, {"pn_counter": 2}, {"or_set": [1]}, {"lww_map": {"a": 1}}, {"text": ""}]
        objects.append({"pn_counter": None})
        value = [None, "tea", [1, 1], {"a": {"$types": {"text": "x"}}}, {}] + [{"$types": each} for each in objects]
        self.daemon.update({"put": "k", "type": "list", "value": value})
        before = self.get("k", types="", items="")
        for query in ({"types": ""}, {}):
            self.daemon.update({"put": "k"} | self.get("k", **query))
            self.assertEqual(self.get("k", types="", items=""), before)

    def test_a_wrong_operation_changes_nothing(self):
        self.daemon.update({"text": "t", "assign": "tea"}, {"list": "l", "insert": {"value": 1}})
        before = self.daemon.keys()
        invalid = [
            splice("t", at=9, insert="x"),
            splice("t", at=-1, insert="x"),
            splice("t", at=1, erase=2**64 - 1),
            splice("t", erase=1),
            {"text": "t", "splice": None},
            {"text": "t", "assign": 3},
            {"text": "t", "mark": {"begin": 0, "end": 1, "attribute": "b", "value": 1, "expand": "wide"}},
            {"list": "l", "insert": {"type": "table"}},
            {"list": "l", "erase": {"id": "0123456789abcdef"}},
            {"list": "l", "move": {"from": 0, "to": 1}},
            {"text": "l", "path": [1], "assign": "x"},
        ]
        wrong_type = [splice("l", insert="x"), {"text": "l", "path": [0], "assign": "x"}]
        for operation in invalid + wrong_type:
            answer = self.daemon.ask("POST", "/v1/update", [splice("t", insert="!"), operation])
            self.assertRefused(answer, 400, "invalid_argument" if operation in invalid else "wrong_type")
        self.assertEqual(self.daemon.keys(), before)

    def test_each_writer_of_a_text_has_one_row(self):
        other = Daemon(self, "b", "--join", self.daemon.address)
        self.daemon.update(splice("k", insert="a" * 600))
        other.update(splice("k", insert="b" * 600))
        eventually(lambda: len(self.daemon.value("k")) == 1200)
        writes = self.get("k", writes="")["writes"]
        self.assertCountEqual([(each["local"], each["concurrent"]) for each in writes], [(True, False), (False, False)])
        self.assertGreaterEqual(writes[0]["counter"], 600)

    def test_events_have_edits_until_a_restart_leaves_only_the_value(self):
        self.daemon.update(splice("k", insert="Buy tea"))
        cursor = next(self.daemon.events(prefix="k"))["cursor"]
        self.daemon.update(splice("k", at=0, erase=4), splice("other", insert="x"))
        self.daemon.update({"list": "kl", "insert": {"value": 2**60}})
        events = self.daemon.events(prefix="k", **{"from": cursor})
        edits = [{"at": 0, "erase": 4, "insert": ""}]
        self.assertEqual(next(events)["edited"], [{"key": "k", "path": [], "type": "text", "edits": edits}])
        self.assertEqual(next(events)["edited"][0]["edits"][0]["insert"], self.get("kl", items="")["items"])
        self.daemon.stop()
        self.daemon.start()
        replayed = next(self.daemon.events(prefix="k", **{"from": cursor}))
        self.assertEqual((replayed["keys"]["k"]["value"], replayed.get("edited")), ("tea", None))

    def test_a_reader_may_ask_for_edits_without_the_value(self):
        self.daemon.update(splice("k", insert="Buy tea"))
        next(events := self.daemon.events(edits=""))
        self.daemon.update(splice("k", at=0, erase=4))
        event = next(events)
        self.assertEqual((event["keys"], event["edited"][0]["edits"]), ({}, [{"at": 0, "erase": 4, "insert": ""}]))

    def test_a_large_edit_comes_only_as_a_value(self):
        self.daemon.update(splice("k", insert="x"))
        next(events := self.daemon.events())
        self.daemon.update(splice("k", insert="🙂" * 40_000))
        event = next(events)
        self.assertEqual((len(event["keys"]["k"]["value"]), event.get("edited")), (40_001, None))

    def test_watch_prints_an_edited_text(self):
        self.daemon.cli("put", "shop", "k", '"Buy tea"', "--type", "text")
        watch = self.spawn("syncline", "--data", "a", "watch", "shop")
        self.assertEqual(read_line(watch) + read_line(watch), '# snapshot\nk = "Buy tea"\n')
        self.daemon.update(splice("k", at=0, erase=4))
        self.assertEqual(read_line(watch), 'k = "tea"\n')


if __name__ == "__main__":
    unittest.main()

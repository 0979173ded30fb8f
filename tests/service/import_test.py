"""`syncline export` and `import` restore everything, and `import` takes the records that people have."""

import itertools
import json
import os
import pty
import re
import signal
import subprocess
import threading
import unittest
from pathlib import Path

from attached import keep
from harness import IS_SMALL, PATIENCE, Case, Daemon, eventually, syncline

GOLDEN = Path(__file__).resolve().parent / "golden"
# Each leaf repeats its key. So with this one, a few thousand values exceed the 16 MiB of a change.
LONG = "k" * 12_000
MANY = 1_500


def typed(type, value):
    return {"$types": {type: value}}


class ImportCase(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")
        self.cli = self.daemon.cli

    def run_import(self, content, *options, keyspace="shop"):
        Path("input").write_bytes(content if isinstance(content, bytes) else content.encode())
        return syncline("--data", "a", "import", keyspace, "input", *options)

    def assertRestores(self, keys, options=("--replace",)):
        done = self.run_import(json.dumps(keys), *options)
        self.assertEqual((done.returncode, done.stderr[-300:]), (0, ""))
        self.assertTrue(json.loads(self.cli("export", "shop")) == keys, "the export differs from the import")

    def digest(self):
        return self.daemon.ask("GET", "/v1/data", limit=1).headers["ETag"]


class Exports(ImportCase):
    def test_the_golden_export_comes_back_byte_for_byte(self):
        golden = (GOLDEN / "export_with_formats.json").read_text()
        self.assertEqual(self.cli("import", "shop", stdin=golden), "Imported 4 keys.\n")
        self.assertEqual(self.cli("export", "shop"), golden)
        before = self.digest()
        self.cli("import", "shop", stdin=golden)
        self.assertEqual(self.digest(), before, "importing again writes nothing")

    def test_an_export_of_many_pages_shows_one_moment(self):
        for number in range(3 if IS_SMALL else 12):
            self.daemon.update({"document": f"m{number}", "put": "x" * (4 << 20)})  # It fills a page.
        self.daemon.update({"reg": "a0", "set": 0}, {"reg": "z0", "set": 0})
        done = threading.Event()

        def move_both_ends():
            for turn in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
                erasures = ({"erase": f"{end}{turn}"} for end in "az")
                self.daemon.update(*erasures, *({"reg": f"{end}{turn + 1}", "set": turn + 1} for end in "az"))

        writer = threading.Thread(target=move_both_ends)
        writer.start()
        try:
            export = json.loads(self.cli("export", "shop"))
        finally:
            done.set()
            writer.join()
        ends = [key for key in export if key[0] != "m"]
        self.assertEqual(ends, ["a" + ends[0][1:], "z" + ends[0][1:]])
        self.assertEqual(len(export) - 2, 3 if IS_SMALL else 12)

    def test_an_export_that_omits_attached_files_exits_with_1(self):
        keep(self.daemon, b"a photo")
        done = syncline("--data", "a", "export", "shop")
        self.assertEqual((done.returncode, done.stdout), (1, self.cli("export", "shop", "--without-files")))
        self.assertIn("--without-files", done.stderr)

    def test_whole_values_stay_whole(self):
        golden = (GOLDEN / "export_with_wholes.json").read_text()
        for key, form in json.loads(golden).items():
            whole = [place["pointer"] for place in form.get("places", [])]
            self.daemon.update({"document": key, "put": form["value"], "whole": whole})
        self.assertEqual(self.cli("export", "shop"), golden)
        self.cli("import", "copy", stdin=golden)
        self.assertEqual(self.cli("export", "copy"), golden)
        before = self.digest()
        self.cli("import", "shop", stdin=golden)
        self.assertEqual(self.digest(), before, "importing again writes nothing")

    def test_a_copy_has_formats_that_grow_like_the_original(self):
        def mark(begin, end, attribute, value, expand):
            span = dict(begin=begin, end=end, attribute=attribute, value=value, expand=expand)
            return {"text": "note", "mark": span}

        self.daemon.update(
            {"text": "note", "assign": "Read the manual"},
            mark(9, 15, "link", "/manual", "none"),
            mark(0, 15, "bold", True, "both"),
            mark(4, 8, "bold", None, "after"),
        )
        self.cli("import", "copy", stdin=self.cli("export", "shop"))
        for keyspace in "shop", "copy":
            typing = ({"text": "note", "splice": {"at": at, "insert": "+"}} for at in (15, 9, 8, 4, 0))
            self.daemon.update(*typing, keyspace=keyspace)
        self.assertIn('"link"', self.cli("export", "copy"))
        self.assertEqual(self.cli("export", "copy"), self.cli("export", "shop"))

    def test_an_import_replaces_formats_only_if_it_has_some(self):
        bold = {"attribute": "bold", "begin": 0, "end": 3, "expand": "after", "value": True}
        note = {"type": "text", "value": "Buy tea"}
        self.assertRestores({"note": note | {"formats": [bold]}})
        self.run_import(json.dumps({"note": note}))
        form = self.daemon.ask("GET", "/v1/data", key="note", formats="").body
        self.assertEqual(form["formats"], [bold])
        self.assertEqual(self.daemon.ask("PUT", "/v1/data", form, key="note").status, 200)
        self.assertRestores({"note": note | {"formats": [bold | {"begin": 2, "end": 7}]}})

    def test_a_bad_export_changes_nothing(self):
        good = '{"a":{"value":1},\n'
        for text, message in [
            (good, "line 2: this isn't JSON"),
            (good + '"b":{"value":}}', "line 2: this isn't JSON"),
            (good + '"b":2}', "line 2: an import must look like an export"),
            (good + '"b":{"type":"text","value":"x","formats":[{"begin":0}]}}', 'each of the "formats"'),
            ('{"sku":1}', "--key-member"),
            ('{"a":{"value":1}}\n{"b":{"value":2}}', "more JSON follows"),
        ]:
            done = self.run_import(text)
            self.assertEqual(done.returncode, 2, text)
            self.assertRegex(done.stderr, f"{message}.*nothing was imported")
        self.assertEqual(self.daemon.keys(), {})


class StoredValues(ImportCase):
    def assertChangesNothing(self, content, *options):
        before = self.digest()
        done = self.run_import(content, *options)
        self.assertEqual((done.returncode, self.digest()), (2, before), content[:100])
        self.assertRegex(done.stderr, "has another value.*--key-prefix.*--replace; nothing was imported")

    def test_a_second_table_with_the_same_ids_needs_a_prefix_or_the_option_replace(self):
        orders = "id,item\n0,nuts\n1,tea\n2,jam\n"
        self.assertEqual(self.run_import("id,name\n1,Ada\n2,Bob\n").returncode, 0)
        self.assertChangesNothing(orders)
        self.assertEqual(self.run_import(orders, "--key-prefix", "order/").returncode, 0)
        self.assertEqual(self.daemon.value("1"), {"id": 1, "name": "Ada"})
        self.assertEqual(self.run_import(orders, "--replace").returncode, 0)
        self.assertEqual(self.daemon.value("1"), {"id": 1, "item": "tea"})

    def test_neither_a_record_nor_an_export_replaces_a_counter(self):
        self.cli("add", "shop", "tea", "500")
        self.assertChangesNothing("id,price\ntea,3\n")
        for form in {"value": 3}, {"type": "pn_counter", "value": 3}, {"type": "document", "value": 500}:
            self.assertChangesNothing(json.dumps({"a": {"value": 1}, "tea": form}))

    def test_the_last_record_of_a_pipe_is_compared_before_the_first_is_written(self):
        self.daemon.update(*({"put": f"{n:03}", "value": {"id": f"{n:03}"}} for n in range(0, 600, 2)))
        lines = "".join(json.dumps({"id": f"{n:03}"}) + "\n" for n in [*range(300), *range(301, 598, 50)])
        before = self.digest()
        self.cli("import", "shop", "--key-member=id", stdin=lines + '{"id":"598","n":1}', status=2)
        self.assertEqual(self.digest(), before)
        self.assertIn("Imported 306 records", self.cli("import", "shop", "--key-member=id", stdin=lines))

    def test_an_import_can_be_repeated_however_it_spells_its_values(self):
        for content in [
            '[{"id":"$r","z":[1.50,1E3,-0,0.10000000000000000001],"a":"\\u00e9\\/","":{}}]',
            '{"s":{"type":"or_set","value":[2,1]},"r":{"value":3.0},"u":{"value":{"b":[2,1],"a":1}}}',
            '{"m":{"type":"or_map","value":{"a":[2,1],"b":1e2}},"f":{"type":"lww_map","value":{"x":2.0}}}',
        ]:
            self.assertEqual(self.run_import(content).stderr, "")
            before = self.digest()
            self.assertEqual((self.run_import(content).stderr, self.digest()), ("", before), content)

    def test_a_part_of_a_large_record_is_completed_but_another_value_stays(self):
        record = {"id": LONG, "all": [{"n": n} for n in range(MANY)]}
        self.cli("doc", "put", "shop", LONG, '{"all":[{"n":0},{"n":-1}]}')
        self.assertChangesNothing(json.dumps([record]))
        self.cli("doc", "put", "shop", LONG, '{"all":[{"n":0},{},null]}')
        self.assertEqual(self.run_import(json.dumps([record])).returncode, 0)
        self.assertTrue(json.loads(self.cli("export", "shop"))[LONG]["value"] == record)


class LargeKeys(ImportCase):
    def all_types(self, numbers):
        names = sorted(f"n{i:04}" for i in numbers)
        items = [typed("or_map", {"n": typed("lww_register", i)}) for i in numbers]
        children = {
            "set": typed("or_set", names),
            "fields": typed("lww_map", dict(zip(names, numbers))),
            "map": typed("or_map", {name: typed("pn_counter", 2) for name in names}),
            "list": typed("list", [1.5, *items]),
            "document": typed("document", {"all": [[{"n": 10**25 + i} for i in numbers]], "none": []}),
        }
        return {"type": "or_map", "value": children}

    def test_each_type_is_written_changed_and_replaced_in_pieces(self):
        self.assertRestores({LONG: self.all_types(range(300))})
        self.assertRestores({LONG: self.all_types([*range(10), *range(400, 650), 299])})
        self.assertRestores({LONG: {"type": "lww_register", "value": 1}})

    def test_erase_removes_a_key_that_is_larger_than_a_change(self):
        self.assertRestores({LONG: self.all_types(range(600))})
        self.assertEqual(self.daemon.ask("DELETE", "/v1/data", key=LONG).status, 413)
        self.cli("erase", "shop", LONG, "--once", "a")
        self.assertEqual(json.loads(self.cli("export", "shop")), {})

    def test_a_large_text_keeps_its_formats_also_in_a_document(self):
        bold = {"attribute": "bold", "begin": 399_990, "end": 399_999, "expand": "none", "value": True}
        text = "tea é 🍵 x\n" * 40_000
        self.assertRestores({LONG: {"type": "text", "value": text, "formats": [bold]}})
        self.assertRestores({LONG: {"type": "text", "value": text.replace("é", "è"), "formats": [bold]}})
        places = [{"pointer": "/a~1b", "type": "text"}]
        formats = [bold | {"pointer": "/a~1b"}]
        document = {"type": "document", "value": {"a/b": text}}
        self.assertRestores({LONG: document | {"places": places, "formats": formats}})

    def test_an_import_that_stops_within_a_key_says_so_and_can_be_repeated(self):
        names = [f"n{i:04}" for i in range(MANY)]
        inner = {"a": typed("g_set", names), "z": typed("lww_register", "x" * 70_000)}
        keys = {"first": {"type": "lww_register", "value": 1}, LONG: {"type": "or_map", "value": inner}}
        done = self.run_import(json.dumps(keys))
        self.assertEqual(done.returncode, 3)
        self.assertRegex(done.stderr, '1 keys were imported, up to the key "first"; ')
        self.assertRegex(done.stderr, 'the key "k+ has only a part.*; correct the cause, and then repeat')
        inner["z"] = typed("lww_register", "x")
        self.assertRestores(keys, options=())

    def test_a_single_value_that_is_too_large_changes_nothing(self):
        done = self.run_import(json.dumps({"k": {"type": "lww_map", "value": {"a": 1, "z": "x" * 70_000}}}))
        self.assertEqual((done.returncode, self.daemon.keys()), (2, {}))

    @unittest.skipIf(IS_SMALL, "the scale is small")
    def test_a_string_that_fits_into_no_request_leaves_no_part_of_its_key(self):
        record = {"a": 1, "z": "x" * (17 << 20)}
        for content in [record | {"id": "k"}], {"k": {"type": "document", "value": record}}:
            done = self.run_import(json.dumps(content))
            self.assertEqual((done.returncode, self.daemon.keys()), (2, {}))
            self.assertRegex(done.stderr, "may have 16 MiB.*nothing was imported")

    def test_a_piece_is_refused_if_its_positions_are_out_of_date(self):
        self.daemon.update({"text": "note", "assign": "tea"})
        piece = {"restore": "note", "type": "text", "how": "splice", "value": "x"}
        piece |= {"at": 0, "erase": 0, "size": 2}
        self.assertRefused(self.daemon.ask("POST", "/v1/update", [piece]), 412, "changed")
        piece["how"] = "add"
        self.assertRefused(self.daemon.ask("POST", "/v1/update", [piece]), 400, "invalid_argument")

    @unittest.skipIf(IS_SMALL, "the scale is small")
    def test_a_key_may_exceed_a_request(self):
        self.assertRestores({"k": {"type": "or_set", "value": list(range(260_000))}})
        self.assertRestores({"k": {"type": "lww_map", "value": {f"f{i}": "x" * 60_000 for i in range(300)}}})


class Records(ImportCase):
    RECORDS = ['{"id":7,"price":0.10000000000000000001,"tags":[]}', '{"id":"$a","note":"é 🍵 \u2028 ]}\\""}']

    def test_arrays_and_lines_in_all_encodings_become_documents(self):
        files = ["[\n" + ",\n".join(self.RECORDS) + "\n]\n", "\n\n".join(self.RECORDS)]
        marked = ["\ufeff" + text.replace("\n", "\r\n") for text in files]
        encodings = "utf-8", "utf-16-le", "utf-16-be"
        files += [text.encode(encoding) for text in marked for encoding in encodings]
        for number, content in enumerate(files):
            done = self.run_import(content, "--key-member", "id", "--key-prefix", f"{number}/")
            self.assertEqual((done.stdout, done.stderr), ("Imported 2 records.\n", ""), content)
            for key, record in zip(("7", "$a"), self.RECORDS):
                self.assertEqual(self.daemon.keys()[f"{number}/{key}"]["type"], "document")
                self.assertEqual(self.cli("get", "shop", f"{number}/{key}"), record + "\n")

    def test_a_pointer_names_a_nested_key(self):
        self.cli("import", "shop", "--key-member", "/_id/$oid", stdin='{"_id":{"$oid":"5f"}}')
        self.assertEqual(list(self.daemon.keys()), ["5f"])

    def test_a_bad_record_is_named_and_those_before_it_are_written(self):
        for number, (bad, message) in enumerate(
            [
                ('{"id":3,', "isn't JSON"),
                ('{"id":"3}', "isn't JSON"),
                ('{"id":3,"price":NaN}', "expected a value, near .*NaN"),
                ('{"ID":3}', 'no member "id" for its key, but has "ID"'),
                ('{"id":null}', "must be a number or a string"),
                ('{"id":"1"}', 'the key "1" is also that of a record in line 1'),
                ("3", "must be an object"),
                ('{"id":"%s"}' % ("k" * 20_000), "key"),
            ]
        ):
            text = '{"id":1}\r\n{"id":2}\r\n\r\n' + bad + '\r\n{"id":4}\r\n'
            done = self.run_import(text, "--key-member=id", keyspace=f"k{number}")
            self.assertEqual(done.returncode, 3, bad)
            self.assertRegex(done.stderr, f'line 4.*{message}.*2 records were imported')
            self.assertIn('up to the key "2" in line 2', done.stderr)
            self.assertEqual(list(self.daemon.keys(keyspace=f"k{number}")), ["1", "2"])

    def test_nothing_follows_a_record_that_the_daemon_refuses_in_a_later_batch(self):
        lines = [json.dumps({"id": f"{n:03}", "text": "x" * 10_000}) for n in range(120)]
        lines[40] = json.dumps({"id": "040"})[:-1] + ',"deep":' + "[" * 520 + "]" * 520 + "}"
        for keyspace, rest in ("long", lines[41:]), ("broken", lines[41:60] + ["{"]):
            done = self.run_import("\n".join(lines[:41] + rest), "--key-member", "id", keyspace=keyspace)
            self.assertRegex(done.stderr, "line 41.* 40 records were imported")
            self.assertEqual(list(json.loads(self.cli("export", keyspace))), [f"{n:03}" for n in range(40)])

    def test_random_keys_are_written_in_sorted_runs_and_all_before_the_first_bad_line(self):
        keys = [f"{n * 37 % 120:03}" for n in range(120)]
        lines = [json.dumps({"id": key, "text": "x" * 10_000}) for key in keys]
        for bad in 70, 80:  # The later one has the lower key, so the daemon refuses it first.
            lines[bad] = json.dumps({"id": f"2{99 - bad}"})[:-1] + ',"deep":' + "[" * 520 + "]" * 520 + "}"
        done = self.run_import("\n".join(lines), "--key-member", "id", keyspace="runs")
        written = set(json.loads(self.cli("export", "runs")))
        later = written - set(keys[:70])
        self.assertLessEqual(set(keys[:70]), written)
        self.assertEqual(later, set(keys[71:]) - {keys[80]})
        self.assertRegex(done.stderr, "line 71.* 70 records were imported, .* in line 70, and 48 later ones")

    def test_an_array_that_is_cut_off_is_no_success(self):
        done = self.run_import('[{"id":1},\n{"id":2}', "--key-member=id")
        self.assertRegex(done.stderr, r"line 2: .* ends before its closing \]; 2 records were imported")
        self.assertEqual(self.run_import("[", "--key-member=id").returncode, 2)

    def test_records_are_written_while_more_come_and_a_terminal_sees_progress(self):
        terminal, stderr = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, stderr)
        words = "syncline --data a import shop --key-member id".split()
        process = self.spawn(*words, stdin=subprocess.PIPE, stderr=stderr)
        for i in range(10):
            process.stdin.write(json.dumps({"id": i, "text": "x" * 40_000}).encode() + b"\n")
        self.assertRegex(os.read(terminal, 100), rb"\d+ records")
        self.assertEqual(self.daemon.value("0")["id"], 0)
        self.assertEqual(process.communicate(timeout=PATIENCE)[0], b"Imported 10 records.\n")


class Interruptions(ImportCase):
    LINES = [json.dumps({"id": f"{n:02}", "text": "x" * 40_000}).encode() + b"\n" for n in range(10)]

    def start_import(self, keyspace, *prefix):
        """Returns an import that has written its first batch, and waits for more input."""
        words = f"syncline --data a import {keyspace} --key-member id --json".split()
        process = self.spawn(*prefix, *words, stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        process.stdin.write(b"".join(self.LINES))
        process.stdin.flush()
        eventually(lambda: self.daemon.ask("GET", "/v1/data", keyspace=keyspace, key="00").status == 200)
        return process

    def progress_told_by(self, process):
        output, error = process.communicate(timeout=PATIENCE)
        told = re.search(r"; (\d+) records were imported(.*); the import is safe to repeat", error.decode())
        self.assertTrue(told, error)
        self.assertIn(told[0], json.loads(output)["detail"])
        return int(told[1]), told[2]

    def test_a_signal_ends_an_import_that_says_how_far_it_came(self):
        for each in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            process = self.start_import(each.name, "env", "--default-signal")
            process.send_signal(each)
            self.assertEqual(process.wait(PATIENCE), -each)
            count, rest = self.progress_told_by(process)
            stored = len(self.daemon.keys(keyspace=each.name))
            self.assertTrue(count == stored or (count < stored and "perhaps some more" in rest), rest)

    def test_a_signal_before_the_first_write_says_so(self):
        words = "syncline --data a import shop".split()
        process = self.spawn(*words, stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        process.stdin.write(b"".join(self.LINES))  # More than a pipe holds, so the command has begun.
        process.terminate()
        process.wait(PATIENCE)
        self.assertIn(b"nothing was imported", process.communicate()[1])

    def test_an_import_under_nohup_outlives_its_terminal(self):
        process = self.start_import("shop", "nohup")
        process.send_signal(signal.SIGHUP)
        self.assertEqual(json.loads(process.communicate(timeout=PATIENCE)[0]), {"keys": 10})

    def test_an_import_that_loses_its_daemon_says_how_far_it_came(self):
        process = self.start_import("shop")
        self.daemon.kill()
        count, rest = self.progress_told_by(process)
        self.assertEqual(process.returncode, 3)
        self.assertLess(count, 10)
        self.daemon.start()
        stored = len(self.daemon.keys())
        self.assertTrue(count == stored or (count < stored and "perhaps some more" in rest), rest)


unittest.main()

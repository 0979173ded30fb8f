"""`syncline import` reads tables and wrapped JSON as other programs save them, or says why it can't."""

import csv
import io
import json
import random
import unittest
from pathlib import Path

from harness import Case, Daemon, syncline


class Files(Case):
    def dry_run(self, content, *options, name="input"):
        Path(name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return syncline("import", "shop", name, "--dry-run", "--show=1000", "--json", *options)

    def read(self, content, *options, note=None, **more):
        done = self.dry_run(content, *options, **more)
        self.assertEqual(done.returncode, 0, (content[:200], done.stdout))
        if note:
            self.assertRegex(done.stderr, note)
        return {each["key"]: each["value"] for each in json.loads(done.stdout)["records"]}

    def assertStops(self, content, message, *options):
        done = self.dry_run(content, *options)
        self.assertEqual(done.returncode, 2, (content[:200], done.stdout))
        self.assertRegex(json.loads(done.stdout)["detail"], message)


class Tables(Files):
    def column(self, cells, *options, **more):
        text = "id;a\n" + "".join(f"{i};{cell}\n" for i, cell in enumerate(cells))
        return [record["a"] for record in self.read(text, *options, **more).values()]

    def test_each_way_to_save_a_table_gives_the_same_records(self):
        plain = "id,name,price\n1,Müller,1234.5\n2,Zoë,-0.25\n"
        german = "id;name;price\n1;Müller;1.234,5\n2;Zoë;-0,25\n"
        expected = {
            "1": {"id": 1, "name": "Müller", "price": 1234.5},
            "2": {"id": 2, "name": "Zoë", "price": -0.25},
        }
        titles = "Report\n", "Report;;\n;;\n", "# a, b\n# c\n", "Account;7\nDay;8\n\n", "sep=;\n"
        for content in [
            *(plain.replace(",", each) for each in [",", ";", "\t", "|", ", "]),
            *(plain.replace("\n", each) for each in ["\r\n", "\r", "\r\r\n", ",\n", "\n,,\n \n"]),
            *(german.encode(each) for each in ["utf-8-sig", "utf-16", "utf-16-be", "utf-32", "cp1252"]),
            *(title + german for title in titles),
            plain.replace("1234.5", '"1,234.5"').strip(),
            plain.replace("\n2", '\n\ufeff"id",name,price\n2') + "\x1a",
            plain.replace("5\n", "5,\n"),
            german.replace(".", "\u00a0").replace("-", "\u2212"),
        ]:
            self.assertEqual(self.read(content), expected, content)

    def test_texts_that_python_writes_come_back(self):
        rng = random.Random(1)
        for separator in ",;\t":
            texts = ["".join(rng.choices(' ,;|\t\r\n"\\é🍵x', k=6)) for _ in range(300)]
            file = io.StringIO()
            csv.writer(file, delimiter=separator).writerows([("id", "a"), *enumerate(texts)])
            self.assertEqual([each["a"] for each in self.read(file.getvalue()).values()], texts)

    def test_one_code_keeps_the_whole_column_as_text(self):
        for code in "01067", "1234567890123456", "+4930123", "12E3", "192.168.100.200", "123 456", "1.":
            self.assertEqual(self.column(["7"] * 300 + [code]), ["7"] * 300 + [code])
        self.assertEqual(self.column(["7"], "--text-columns=a"), ["7"])

    def test_cells_become_numbers_booleans_and_null(self):
        self.assertEqual(self.column([".5", "", " 1.5E+03 "]), [0.5, None, 1500])
        self.assertEqual(json.dumps(self.column(["TRUE", "false"])), "[true, false]")
        self.assertEqual(self.column(["x", "", '""']), ["x", None, ""])
        self.assertEqual(self.column(["1", "NA"], note='line 3: "NA".*--null'), ["1", "NA"])
        self.assertEqual(self.column(["1", "NA"], "--null=NA"), [1, None])
        self.assertIn(":0.100000000000000000010,", self.dry_run("id,a\n1,0.100000000000000000010").stdout)

    def test_a_number_with_two_readings_needs_evidence_or_an_option(self):
        for text in "id;a\n1;1,234", "id;a\n1;1.234", "id\ta\n1\t1.234", 'id,a\n1,"1,234"':
            self.assertStops(text, 'line 2: "1.234" in the column "a".*--decimal')
        self.assertEqual(self.column(["1,234"], "--decimal=point"), [1234])
        self.assertEqual(self.column(["1,234"], "--decimal=comma"), [1.234])
        self.assertEqual(self.column(["1,234", "0,125"]), [1.234, 0.125])
        self.assertEqual(self.column(["1,5", "1.5"], note="stays text"), ["1,5", "1.5"])
        self.assertEqual(self.read("id;a;b\n1;1.234;2,5", note="is read as 1234")["1"]["a"], 1234)
        self.assertEqual(self.read("id,a\n1,1.234")["1"]["a"], 1.234)

    def test_other_encodings_are_named_and_not_guessed(self):
        words = {"cp1251": "Москва", "cp1250": "Łódź", "cp932": "東京", "gbk": "北京", "macintosh": "Müller"}
        for encoding, word in words.items():
            content = f"id,a\n1,{word * 20_000}\n2,{word}".encode(encoding)
            self.assertStops(content, "line 2: .*--encoding")
            self.assertEqual(self.read(content, "--encoding", encoding)["1"]["a"], word * 20_000)
        self.assertStops("id,a\n1,é\n".encode() + "2,é\n".encode("cp1252"), "line 3: .*isn't UTF-8")
        self.assertStops(b"id,a\n1,\x93", "line 2: .*--encoding", "--encoding=cp932")

    def test_each_doubt_names_an_option_that_settles_it(self):
        for text, message, option, record in [
            ("a,b\nx", "line 2: .* has 1", "--pad-rows", {"a": "x", "b": None}),
            ("a,b\nx,1\nTotal,1", "line 3: .*totals", "--last-line=2", {"a": "x", "b": 1}),
            ("a,b;c\nx,y;z", "both", "--separator=;", {"a,b": "x,y", "c": "z"}),
            ("x,1\n", "looks like data", "--columns=a,b", {"a": "x", "b": 1}),
            ("0,1\nx,y", "looks like data", "--header-line=1", {"0": "x", "1": "y"}),
            ('a\tb\n"x" y\tz', "line 2: text follows", "--no-quotes", {"a": '"x" y', "b": "z"}),
            ("a\nx", "isn't JSON", "--format=csv", {"a": "x"}),
        ]:
            self.assertStops(text, message + ".*" + option.split("=")[0])
            self.assertEqual(list(self.read(text, option).values()), [record])

    def test_no_cell_is_dropped_or_shifted(self):
        self.assertStops('a,b\n"x\ny",z\nx,y,z', "line 4: .* has 3")
        self.assertStops("a,b\nx,y\nSmith, J,", "line 3: .* has 3")
        self.assertStops("a,b\nw,x,y,z\ns,t,u,v", "line 2: .* has 4")
        self.assertStops('a,b\nx,"y\nz,z\n', "line 2: a quote never closes")
        self.assertStops("a,a\nx,y", 'two columns have the name "a"')
        self.assertEqual(self.read(",id\n0,x", note="no name"), {"x": {"column1": 0, "id": "x"}})

    def test_other_files_and_wrong_options_are_named(self):
        self.assertStops(b"PK\3\4", "workbook")
        self.assertStops("<html>a,b\nc,d", "HTML")
        self.assertStops("", "empty")
        self.assertStops("a,b\n" + "," * 20_000, "16,384 cells")
        for option in "format", "encoding", "separator", "decimal", "last-line", "text-columns":
            self.assertStops("a,b\nx,y", "--" + option, f"--{option}=odd")


class Wrappers(Files):
    def test_couchdb_gives_its_documents(self):
        doc = {"_id": "a", "_rev": "1-0", "id": 7}
        rows = [{"id": "a", "key": "a", "doc": doc}, {"id": "b", "key": "b", "doc": None}]
        for options in [], ["--key-member=id"], ["--key-member=_id"]:
            self.assertEqual(self.read(json.dumps({"rows": rows}), *options, note="deleted"), {"a": doc})

    def test_geojson_gives_its_features(self):
        feature = {"type": "Feature", "id": 7, "properties": {"code": "x"}, "geometry": None}
        text = json.dumps({"features": [feature], "links": [{}], "type": "FeatureCollection"}, indent=1)
        self.assertEqual(self.read(text, note='leaves out "/links", "/type"'), {"7": feature})
        self.assertEqual(self.read(text, "--key-member=code"), {"x": feature})

    def test_a_pointer_chooses_among_lists_also_in_several_pages(self):
        text = '{"a":[{"id":1}],"b":{"c":[{"id":2}],"d":{"x":{"n":3}}}}'
        self.assertStops(text, '"/a", "/b/c".*--records')
        self.assertEqual(list(self.read(text + text.replace("2", "4"), "--records=/b/c")), ["2", "4"])
        self.assertEqual(self.read(text, "--records=/b/d"), {"x": {"n": 3}})
        self.assertStops(text, 'no member "z"', "--records=/z")
        self.assertStops(text[:-1], "ends before", "--records=/a")
        self.assertStops('{"a":[],"a":[{}]}', "comes twice", "--records=/a")

    def test_records_and_exports_are_no_wrappers(self):
        for options in [], ["--key-member=id"]:
            self.assertEqual(list(self.read('{"id":1,"lines":[{"id":2}]}', *options)), ["1"])
        self.assertEqual(list(self.read('{"id":{"type":"document","value":[{"id":2}]}}')), ["id"])
        self.assertStops('{"k":{"value":[{"id":2}]},"$error":{}}', "like an export")

    def test_a_repeated_member_gets_a_note(self):
        self.assertEqual(self.read('[{"id":1,"a":1,"a":2}]', note="two members")["1"]["a"], 2)


class Keys(Files):
    def test_mongoexport_may_mix_its_ids(self):
        ids = {"7": 7, "5f": {"$oid": "5f"}, "8": {"$numberLong": "8"}, "x/2": {"a": "x", "b": 2}}
        ids["AA=="] = {"$binary": {"base64": "AA==", "subType": "04"}}
        records = {key: {"_id": id} for key, id in ids.items()}
        self.assertEqual(self.read("\n".join(map(json.dumps, records.values()))), records)

    def test_a_key_may_have_several_parts(self):
        text = 'ID,day,"a,b"\n01,1,x\n01,2,y'
        self.assertStops(text, 'line 3: the key "01" is also .* line 2.*--generate-keys')
        self.assertEqual(list(self.read(text, "--key-member=id,day")), ["01/1", "01/2"])
        self.assertEqual(list(self.read(text, "--key-member=a,b")), ["x", "y"])

    def test_generated_keys_keep_order_and_equal_rows_and_spare_other_files(self):
        daemon = Daemon(self, "a")
        text = "n,a\n" + "".join(f"{i // 2},x\n" for i in range(12))
        for _ in range(2):
            daemon.cli("import", "shop", stdin=text)
        self.assertEqual([form["value"]["n"] for form in daemon.keys().values()], [i // 2 for i in range(12)])
        daemon.cli("import", "shop", stdin="n,a\n0,x\n")
        self.assertEqual(len(daemon.keys()), 13)

    def test_a_dry_run_and_a_bad_table_write_nothing(self):
        daemon = Daemon(self, "a")
        shown = daemon.cli("import", "shop", "--dry-run", stdin="id,n\n01,\n02,3")
        self.assertRegex(shown, r'(?s)01 +\{"id":"01","n":null}.*id +string\nn +null or number.*2 records')
        daemon.cli("import", "shop", "--key-member=id", stdin="id,n\n1,1\n1,2", status=2)
        self.assertEqual(daemon.keys(), {})


unittest.main()

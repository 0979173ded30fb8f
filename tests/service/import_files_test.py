"""`syncline import` reads tables and wrapped JSON as other programs save them, or says why it can't."""

import bz2
import csv
import io
import json
import lzma
import random
import subprocess
import unittest
from pathlib import Path

from harness import IS_SMALL, PATIENCE, Case, Daemon, syncline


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

    def test_the_negative_numbers_of_accountants_get_a_note(self):
        for cells in ["(89.2)"], ["12", "89.2-", "1.234,5-"]:
            self.assertEqual(self.column(cells, note="89.2.* write a minus in front"), cells)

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
            *(f"\ufeff{german}".encode(each) for each in ["utf-8", "utf-16-le", "utf-16-be", "utf-32-le"]),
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
        words |= {"cp1252": "Müller", "iso-8859-2": "Dvořák", "cp1254": "Işık"}
        for encoding, word in words.items():
            content = f"id,a\n1,{word * 20_000}\n2,{word}".encode(encoding)
            self.assertStops(content, "line 2: .*--encoding.*windows-1252")
            self.assertEqual(self.read(content, "--encoding", encoding)["1"]["a"], word * 20_000)
        self.assertStops("id,a\n1,é\n".encode() + "2,é\n".encode("cp1252"), "line 3: .*isn't UTF-8")
        self.assertStops(b"id,a\n1,\x93", "line 2: .*--encoding", "--encoding=cp932")
        self.assertStops('{"id":1}\n{"id":2,"a":"Dvořák"}'.encode("cp1250"), "line 2: .*--encoding")

    def test_utf_16_without_a_mark_needs_the_option(self):
        for text in "id,a\n1,Zoë", '{"id":1,"a":"Zoë"}':
            for encoding in "utf-16le", "utf-16be":
                self.assertStops(text.encode(encoding), "line 1: .*--encoding.*utf-16le")
                self.assertEqual(self.read(text.encode(encoding), "--encoding", encoding)["1"]["a"], "Zoë")

    def test_a_byte_order_mark_overrules_the_option(self):
        for encoding in "utf-8-sig", "utf-16":
            read = self.read("id,a\n1,Zoë".encode(encoding), "--encoding=windows-1252")
            self.assertEqual(read, {"1": {"id": 1, "a": "Zoë"}})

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
        numbered = {"id": 1, "a": "x", "a_3": "y", "a_2": "z"}
        self.assertEqual(self.read("id,a,a,a_2\n1,x,y,z", note='column 3 .* "a_3"'), {"1": numbered})
        self.assertEqual(self.read(",id\n0,x", note="no name"), {"x": {"column1": 0, "id": "x"}})

    def test_other_files_and_wrong_options_are_named(self):
        self.assertStops(b"PK\3\4", "workbook")
        self.assertStops("<html>a,b\nc,d", "HTML")
        self.assertStops("", "empty")
        self.assertStops("a,b\n" + "," * 20_000, "16,384 cells")
        for option in "format", "encoding", "separator", "decimal", "last-line", "text-columns":
            self.assertStops("a,b\nx,y", "--" + option, f"--{option}=odd")


class Guesses(Files):
    def records(self, text, *options, name="table.csv", **more):
        return list(self.read(text, *options, name=name, **more).values())

    def test_generated_tables_read_as_python_reads_them(self):
        rng = random.Random(2)
        pieces = [*',;|\t"\n', "\r\n", " ", "é", "\n\tat f()" * 9, "\na|b" * 9, "\nc;d;e" * 9, "\nf,g" * 9]

        def cell():
            return "x" + "".join(rng.choices(pieces, k=rng.randrange(4)))

        for _ in range(60 if IS_SMALL else 1000):
            separator, width, height = rng.choice(",,,;\t|"), rng.randint(2, 5), rng.randint(1, 9)
            names = [f"n{'abcde'[i]}{cell() if separator == ',' else ''}_" for i in range(width)]
            rows = [[cell(), *(rng.choice(["", cell()]) for _ in names[1:])] for _ in range(height)]
            file = io.StringIO(newline="")
            quoting = rng.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL])
            csv.writer(file, delimiter=separator, quoting=quoting).writerows([names, *rows])
            file.seek(0)
            got = [{name: each[name] or "" for name in each} for each in self.records(file.getvalue())]
            self.assertEqual(got, list(csv.DictReader(file, delimiter=separator)), repr(file.getvalue()))

    def test_an_ordinary_table_gets_no_note(self):
        text = 'id,2020,q1,day,price,to\r\n1,5,7,2024-03-01,1.50,"Shop\nHall, top"\r\n\r\n2,6,8,,2.25,\r\n'
        done = self.dry_run(text)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_each_guess_gets_a_note(self):
        for text, note, first in [
            ("a@b.org\nc.d@e.org", "like the cells.*--columns", {"a@b.org": "c.d@e.org"}),
            ("1/2/24\n11/12/24", "like the cells", {"1/2/24": "11/12/24"}),
            ("tea,TRUE\njam,false", "like the cells", {"tea": "jam", "TRUE": False}),
            ("tea,open\njam,open", "like the cells", {"tea": "jam", "open": "open"}),
            ("a\nu|v\nw|x\ny|z", "one cell.*--separator", {"a": "u|v"}),
            ("a,b|c|d\nw,x|y|z", "both.*--separator", {"a": "w", "b|c|d": "x|y|z"}),
            ("a,b\tc\nx,y\tz", "both.*--separator", {"a": "x", "b\tc": "y\tz"}),
            ("a;b, c;d\nx;1,5;z", "both.*--separator", {"a": "x", "b, c": 1.5, "d": "z"}),
            ('a\tb\n1\t"x\n2\ty"', "line 2: .*--no-quotes", {"a": 1, "b": "x\n2\ty"}),
            ('a\tb\n"x"\t12"', "line 2: .*--no-quotes", {"a": "x", "b": '12"'}),
            ("a;b\n12.500;5.2", '"12.500".*--decimal', {"a": 12.5, "b": 5.2}),
            ("a;b\n12,500;5,2", '"12,500".*--decimal', {"a": 12.5, "b": 5.2}),
            ("a\n3.10\n3.9", '"3.10".*--text-columns', {"a": 3.1}),
            ("a, b\nx, y", "spaces around all cells", {"a": "x", "b": "y"}),
            ("a ,b\nx ,y", "spaces around the names", {"a": "x ", "b": "y"}),
            ("a,b\nx,y\n,", "line 3: .*empty", {"a": "x", "b": "y"}),
        ]:
            with self.subTest(text):
                self.assertEqual(self.records(text, note=note)[0], first)

    def test_remarks_beside_a_table_do_not_move_its_header(self):
        for title in "", "Stock,,,\n":
            for remarked in "xyz":
                rows = [f"{item},top,{'order,now' if item == remarked else ','}\n" for item in "xyz"]
                records = self.records(title + "item,shelf,,\n" + "".join(rows), note="no name")
                self.assertEqual([each.get("item") for each in records], list("xyz"))

    def test_titles_may_have_any_quotes_and_cells_many_lines(self):
        for title in '"Stock" in May', '"Stock':
            self.assertEqual(self.records(title + '\na,b\n1,"x"', "--header-line=2"), [{"a": 1, "b": "x"}])
        cell = "x" + "\n\ty" * 9
        self.assertEqual(self.records(f'Report\na,b\n1,"{cell}"'), [{"a": 1, "b": cell}])

    def test_the_ending_of_a_file_decides_its_format(self):
        order = {"order": 7, "lines": [{"item": "tea"}]}
        self.assertEqual(self.records(json.dumps(order), name="a.jsonl", note="--records"), [order])
        self.assertEqual(self.records('{"a":1}', name="a.ndjson"), [{"a": 1}])
        self.assertEqual(self.records("{a},b\nx,y"), [{"{a}": "x", "b": "y"}])

    def test_an_apostrophe_that_may_be_a_guard_stops_the_import(self):
        for cell in "'+4930123", "'\tx", "'May 1", "'TRUE", "''tis":
            text = f"a,b\nx,{cell}"
            self.assertStops(text, "line 2: .*--guard-text.*--keep-apostrophes", "--separator=,")
            for option, stored in ("--guard-text", cell[1:]), ("--keep-apostrophes", cell):
                self.assertEqual(self.records(text, "--separator=,", option), [{"a": "x", "b": stored}])
        self.assertStops("a,'-b\nx,y", "line 1: .*--guard-text")
        self.assertEqual(self.records("a\n's-Hertogenbosch"), [{"a": "'s-Hertogenbosch"}])

    def test_the_plain_table_of_a_query_comes_back_without_its_guards(self):
        record = {"a": "+4930123", "b": "'+44", "c": "'tis"}
        daemon = Daemon(self, "a")
        daemon.cli("doc", "put", "shop", "k", json.dumps(record))
        sql = "SELECT " + ", ".join(f"value ->> '{name}' AS {name}" for name in record) + " FROM keys"
        self.assertEqual(self.records(daemon.cli("query", "shop", sql, "--csv"), "--guard-text"), [record])

    def test_guarded_texts_of_a_query_come_back(self):
        texts = ["01067", "12E3", "3.10", "May 1", "TRUE", "#N/A", "'tis", "+44 20", "=1"]
        record = {f"c{i}": each for i, each in enumerate([*texts, "tea", "", None, -1.5])}
        daemon = Daemon(self, "a")
        daemon.cli("doc", "put", "shop", "k", json.dumps(record))
        sql = "SELECT " + ", ".join(f"value ->> '{name}' AS {name}" for name in record) + " FROM keys"
        self.assertIn("\n01067,12E3,3.10,May 1,TRUE,#N/A,'tis,'+", daemon.cli("query", "shop", sql, "--csv"))
        printed = daemon.cli("query", "shop", sql, "--csv", "--guard-text")
        self.assertEqual(printed.splitlines()[1], "".join(f"'{each}," for each in texts) + 'tea,"",,-1.5')
        self.assertEqual(self.records(printed, "--guard-text"), [record])
        daemon.cli("query", "shop", sql, "--guard-text", status=2)


class Limits(Files):
    def test_a_compressed_file_names_its_program(self):
        table = b"id,a\n1,2\n"
        self.assertStops(b"\x28\xb5\x2f\xfd\x20\x09\x49\x00\x00" + table, "compressed: unpack it with unzstd")
        self.assertStops(lzma.compress(table), "unxz")
        self.assertStops(bz2.compress(table), "bunzip2")
        self.assertEqual(self.read("BZh9,id\nx,1\n"), {"1": {"BZh9": "x", "id": 1}})

    def test_nothing_is_read_beyond_a_string_or_a_row_that_is_too_long(self):
        long = b"x" * (17 << 20)
        self.assertStops(b'[{"id":1},\n{"id":2,"a":"' + long + b"\0", "line 2: a string may have 16 MiB")
        table = b"id,a\n1," + long + b"\n2,\xcf\xf0\xe8\xe2\n"
        self.assertStops(table, "line 2: a row may have", "--separator=,")

    def test_a_file_of_zeros_is_not_read_to_its_end(self):
        with open("zeros.csv", "w") as file:
            file.truncate(1 << 38)
        self.assertRegex(syncline("import", "shop", "zeros.csv", "--dry-run").stderr, "line 1: .*zero byte")

    def test_a_record_beyond_the_memory_is_named(self):
        def limited(*words, stdin=""):
            command = ["sh", "-c", 'ulimit -d 100000 && exec syncline "$@"', "-", *words]
            return subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=PATIENCE)

        if limited("--version").returncode != 0:
            self.skipTest("a sanitizer needs more memory")
        Path("a.json").write_text('{"id":1}\n{"id":2,"a":[' + "0," * 3_000_000 + "0]}")
        self.assertRegex(limited("import", "shop", "a.json", "--dry-run").stderr, "line 2: .*memory.*split")
        rows = "".join(f"{i},{'x' * 9_999}\n" for i in range(11_000))
        piped = limited("import", "shop", "--format", "csv", "--dry-run", stdin="id,a\n" + rows)
        self.assertRegex(piped.stderr, "more memory .* save it as a file.*nothing was imported")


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
        self.assertStops('{"a":[],"a":[{}]}', "occurs twice", "--records=/a")

    def test_a_pointer_leads_through_arrays_and_any_names(self):
        text = '{"a":[0,"],",[{"id":1}],{"":{"x/y~":[[],[{"id":2}],7]}},{}],"z":1}'
        self.assertEqual(list(self.read(text, "--records=/a/2")), ["1"])
        pages = text + text.replace("2", "3")
        self.assertEqual(list(self.read(pages, "--records=/a/3//x~1y~0/1")), ["2", "3"])
        self.assertEqual(list(self.read('[{"n":1},[{"id":1}]]', "--records=/1")), ["1"])
        for step in "5", "02", "-", "id":
            self.assertStops(text, f'no element "{step}" in this array of 5', f"--records=/a/{step}")
        self.assertStops(text, "must lead to an array or an object", "--records=/a/0")
        self.assertStops(text[:-8], "ends before its closing ]", "--records=/a/2")

    def test_an_array_with_gaps_gives_its_positions_unless_the_records_have_ids(self):
        users = json.dumps({"users": [None, {"name": "Ada"}, None, {"name": "Bob"}]}, indent=1)
        for options in [], ["--records=/users"]:
            read = self.read(users, *options, note="(?s)null is no record.*keys are the positions")
            self.assertEqual(read, {"1": {"name": "Ada"}, "3": {"name": "Bob"}})
        self.assertEqual(list(self.read(users, "--key-member=name")), ["Ada", "Bob"])
        self.assertEqual(list(self.read('[null,{"id":7}]')), ["7"])
        self.assertEqual(len(self.read(users * 2, "--records=/users", note="keys are generated")), 4)

    def test_a_chosen_array_without_gaps_or_ids_needs_a_choice_of_keys(self):
        users = [{"name": "Ada"}, {"name": "Bob"}]
        for value, pointer in ({"users": users}, "/users"), (users, ""):
            text, chosen = json.dumps(value), ("--records", pointer)
            self.assertStops(text, "--key-member 0# if the positions", *chosen)
            self.assertEqual(self.read(text, *chosen, "--key-member=0#"), {"0": users[0], "1": users[1]})
            self.assertEqual(len(self.read(text, *chosen, "--generate-keys")), 2)
        self.assertEqual(list(self.read('[{"id":7}]', "--key-member=0#")), ["0"])
        self.assertStops('{"a":1}\n{"a":2}', "in one array", "--key-member=0#")

    def test_records_by_name_that_resemble_an_export_get_the_option_that_reads_them(self):
        for record in {"date": "2030-05-01", "value": 21}, {"type": "heat", "value": 21}, {"name": "Ada"}:
            text = json.dumps({"-Na1": record})
            self.assertStops(text, "--records '' takes each member")
            self.assertEqual(self.read(text, "--records", ""), {"-Na1": record})

    def test_records_and_exports_are_no_wrappers(self):
        for options in [], ["--key-member=id"]:
            self.assertEqual(list(self.read('{"id":1,"lines":[{"id":2}]}', *options)), ["1"])
        self.assertEqual(list(self.read('{"id":{"type":"document","value":[{"id":2}]}}')), ["id"])
        self.assertStops('{"k":{"value":[{"id":2}]},"$error":{}}', "like an export")

    def test_a_repeated_member_gets_a_note(self):
        self.assertEqual(self.read('[{"id":1,"a":1,"a":2}]', note="two members")["1"]["a"], 2)


def revision(id, *hashes, **members):
    """Returns a revision as a backup has it. Its own hash comes first, and then those of its ancestors."""
    history = {"start": len(hashes), "ids": hashes}
    return {"_id": id, "_rev": f"{len(hashes)}-{hashes[0]}", "_revisions": history, **members}


def json_lines(*values):
    return "".join(json.dumps(value) + "\n" for value in values)


class CouchBackups(Files):
    HEADER = {"name": "@cloudant/couchbackup", "version": "2.11.0", "mode": "full", "attachments": False}
    RESUMED = {"marker": "@cloudant/couchbackup:resume"}
    FIRST = [revision("bob", "b", "a", _deleted=True), revision("ada", "a", town="Bath")]
    SECOND = [revision("carl", "c", "a", town="York")]
    LIVE = {
        "ada": {"_id": "ada", "_rev": "1-a", "town": "Bath"},
        "carl": {"_id": "carl", "_rev": "2-c", "town": "York"},
    }

    def dump_header(self, count):
        return {"version": "1.2.6", "db_type": "leveldb", "start_time": "", "db_info": {"doc_count": count}}

    def revisions_shown(self, *revisions, **more):
        found = [self.read(json_lines(each), **more) for each in (revisions, revisions[::-1])]
        self.assertEqual(found[0], found[1], "the order of the revisions doesn't matter")
        return [record["_rev"] for record in found[0].values()]

    def test_each_kind_of_backup_gives_the_live_documents_under_their_ids(self):
        batches = {"docs": self.FIRST}, {"seq": 2}, {"docs": self.SECOND}, {"seq": "3-g1AAA"}
        docs = self.FIRST + self.SECOND
        changes = [dict(seq=1, id=doc["_id"], changes=[{"rev": doc["_rev"]}], doc=doc) for doc in docs]
        for lines in [
            (self.FIRST, self.SECOND),
            (self.HEADER, self.FIRST, [], self.SECOND),
            (self.HEADER, self.FIRST, self.RESUMED, self.FIRST, self.SECOND),
            (self.HEADER | {"later": 1}, self.FIRST, self.SECOND),
            (self.dump_header(2), *batches),
            ([self.dump_header(2), *batches],),
            (self.dump_header(2), *batches[:2], self.dump_header(2), *batches[2:]),
            batches,
            docs,
            ({"new_edits": False, "docs": docs},),
            ({"results": changes, "last_seq": 3},),
        ]:
            for options in [], ["--key-member=_id"]:
                self.assertEqual(self.read(json_lines(*lines), *options, note="deleted"), self.LIVE, lines)
        dump = json_lines(self.dump_header(2), *batches)
        self.assertEqual(self.read(dump, "--format=jsonl"), self.LIVE)
        self.assertEqual(list(self.read(dump, "--key-member=town")), ["Bath", "York"])
        self.assertEqual(self.read(json_lines(self.HEADER)), {})

    def test_a_pipe_is_imported_and_can_be_imported_again(self):
        daemon = Daemon(self, "a")
        for _ in range(2):
            daemon.cli("import", "shop", stdin=json_lines(self.HEADER, self.FIRST, self.SECOND))
        self.assertEqual({key: form["value"] for key, form in daemon.keys().items()}, self.LIVE)

    def test_a_document_has_the_revision_that_couchdb_shows(self):
        first, second, rival = revision("k", "a"), revision("k", "b", "a"), revision("k", "c", "a")
        self.assertEqual(self.revisions_shown(first, second), ["2-b"])
        self.assertEqual(self.revisions_shown(second, rival, note="several live revisions"), ["2-c"])
        ninth, tenth = revision("k", *"ihgfedcba"), revision("k", *"0123456789")
        self.assertEqual(self.revisions_shown(ninth, tenth), ["10-0"])
        self.assertEqual(self.revisions_shown(first, revision("k", "d", "b", "a", _deleted=True)), [])
        self.assertEqual(self.revisions_shown(second, revision("k", "d", "c", "a", _deleted=True)), ["2-b"])

    def test_a_deletion_without_a_history_is_ambiguous(self):
        text = json_lines([{"_id": "k", "_rev": "1-a"}], [{"_id": "k", "_rev": "2-b", "_deleted": True}])
        self.assertStops(text, 'line 2: the document "k" is deleted here, but live in line 1')

    def test_design_documents_and_attachments_stay_and_local_documents_go(self):
        files = {"a.txt": {"content_type": "text/plain", "data": "dGVh"}, "b.txt": {"stub": True}}
        docs = [{"_id": "_local/1", "_rev": "0-1"}, revision("_design/v", "a")]
        docs.append(revision("k", "a", _attachments=files))
        read = self.read(json_lines(docs), note="(?s)local doc.*design doc.*as Base64.*only the names")
        self.assertEqual((list(read), read["k"]["_attachments"]), (["_design/v", "k"], files))

    def test_the_last_change_of_a_continuous_feed_counts(self):
        def change(seq, name, rev, **more):
            doc = {"_id": name, "_rev": rev, **more}
            return {"seq": seq, "id": name, "changes": [{"rev": rev}], "doc": doc}

        changes = [change(1, "a", "3-a"), change(2, "b", "1-a"), change(3, "a", "2-b")]
        feed = json_lines(*changes, change(4, "b", "2-a", _deleted=True), {"last_seq": 4, "pending": 0})
        self.assertEqual(self.read(feed, note="deleted"), {"a": {"_id": "a", "_rev": "2-b"}})
        self.assertStops('{"rows":[{"id":"a","key":"a","value":{"rev":"1-a"}}]}', "include_docs=true")

    def test_an_incomplete_backup_is_refused(self):
        whole = json_lines(self.HEADER, self.FIRST, self.SECOND)
        for text in whole[:-2], whole[:-30], whole[:-30] + json_lines(self.RESUMED, self.SECOND):
            self.assertStops(text, "backup of CouchDB .* incomplete", "--key-member=_id")
        dump = json_lines(self.dump_header(2), {"docs": self.FIRST}, {"seq": 2})
        self.assertStops(dump, "has 1 live documents, but its header counts 2")
        self.assertStops(whole + '{"error":"unauthorized"}', "line 4: this is neither a document")
        self.assertStops('{"results":[{"seq":1,"id":"a","changes":[{"rev":"1-a"}]}]}', "include_docs=true")

    def test_similar_records_of_other_programs_stay_as_they_are(self):
        for record in [
            {"name": "vim", "version": "9", "mode": "full"},
            {"docs": [{"title": "Manual"}]},
            {"_id": "a", "_rev": "_hV2oH--", "_revisions": {"ids": []}},
        ]:
            read = self.read(json_lines(record, record), "--generate-keys")
            self.assertEqual(list(read.values()), [record, record])


class Keys(Files):
    def test_mongoexport_may_mix_its_ids(self):
        ids = {"7": 7, "5f": {"$oid": "5f"}, "8": {"$numberLong": "8"}, "x/2": {"a": "x", "b": 2}}
        ids["AA=="] = {"$binary": {"base64": "AA==", "subType": "04"}}
        records = {key: {"_id": id} for key, id in ids.items()}
        self.assertEqual(self.read("\n".join(map(json.dumps, records.values()))), records)

    def test_equal_numbers_give_equal_keys(self):
        for key, spellings in {
            "1": ["1.0", "1e0", "0.1E+1", "100e-2", '{"$numberDouble":"1.0"}'],
            "0": ["-0", "0.00", "0e9"],
            "-1500": ["-1500.0", "-1.5E+03"],
            "10.25": ["10.250", "1025e-2"],
            "0.003": ["0.0030", "3e-3"],
            "12345678901234567890123": ["12345678901234567890123.0", "1.2345678901234567890123e22"],
            "12e2000": ["1.2e2001", "12" + "0" * 2000],
            "1.0": ['"1.0"'],
        }.items():
            for spelling in spellings:
                self.assertEqual(list(self.read('[{"id":%s}]' % spelling)), [key], spelling)
        self.assertEqual(list(self.read("id;n\n1,0;2,50", "--key-member=id,n")), ["1/2.5"])
        self.assertEqual(list(self.read("id,n\n3.10,1\n3.1,2", "--text-columns=id")), ["3.10", "3.1"])
        self.assertStops('[{"id":1},{"id":1.0}]', 'the key "1" is also')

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
        daemon.cli("import", "shop", "--generate-keys", stdin="n,a\n0,x\n")
        daemon.cli("import", "shop", stdin=text)
        self.assertEqual(len(daemon.keys()), 13)

    def test_a_changed_file_without_ids_doubles_no_records(self):
        daemon = Daemon(self, "a")
        others = "id,n\n" + "".join(f"{i},1\n" for i in range(1500))
        daemon.cli("import", "shop", "--key-prefix=p/0/", stdin=others)
        daemon.cli("import", "shop", "--key-prefix=p/", stdin="sku,price\ntea,3\njam,4\n")
        changed = "sku,price\ntea,3\njam,5\n"
        for more in [], ["--replace"]:
            done = syncline("--data", "a", "import", "shop", "--key-prefix=p/", *more, stdin=changed)
            self.assertEqual(done.returncode, 2)
            self.assertRegex(done.stderr, "--generate-keys.*nothing was imported")
        daemon.cli("import", "shop", "--key-prefix=q/", stdin=changed)

    def test_a_dry_run_and_a_bad_table_write_nothing(self):
        daemon = Daemon(self, "a")
        shown = daemon.cli("import", "shop", "--dry-run", stdin="id,n\n01,\n02,3")
        self.assertRegex(shown, r'(?s)01 +\{"id":"01","n":null}.*id +string\nn +null or number.*2 records')
        daemon.cli("import", "shop", "--key-member=id", stdin="id,n\n1,1\n1,2", status=2)
        self.assertEqual(daemon.keys(), {})


unittest.main()

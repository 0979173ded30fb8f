"""Queries over HTTP and on the command line: results, live streams, rights and limits."""

import csv
import io
import json
import os
import pty
import random
import select
import signal
import socket
import subprocess
import time
import unittest
from pathlib import Path

from harness import PATIENCE, Case, Daemon, eventually, needs, read_line, syncline

SALES = {
    "keyspaces": "shop*",
    "tables": {"orders": {"prefix": "order/", "columns": ["status", "title"], "indexes": [["status"]]}},
    "queries": {
        "mine": "SELECT key, title FROM orders WHERE keyspace = :keyspace ORDER BY key",
        "all": "SELECT key, title FROM orders",
        # These forget to limit a table, as an operator may.
        "joined": "SELECT b.title FROM orders a JOIN orders b USING (status) WHERE a.keyspace = :keyspace",
        "failing": "SELECT json_extract('1', (SELECT max(title) FROM orders)), :keyspace",
    },
}
TABLES = ("--tables", "sales.json", "--query-timeout", "50s")
QUERY = ("syncline", "--data", "a", "query", "sales")
COUNTING = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n {}) "
ENDLESS = COUNTING.format("") + "SELECT count(*) FROM n"


def events_in(response):
    """Yields the kind and the data of each event but heartbeats."""
    while kind := response.readline().decode()[7:-1]:
        data, _ = response.readline(), response.readline()
        if kind != "heartbeat":
            yield kind, json.loads(data[6:])


def rows_after(rows, kind, data):
    if kind == "snapshot":
        return data["rows"]
    left = {each["from"] for each in data["removed"] + data["changed"]}
    rows = [row for at, row in enumerate(rows) if at not in left]
    for each in sorted(data["added"] + data["changed"], key=lambda each: each["to"]):
        rows.insert(each["to"], each["row"])
    return rows


class Queries(Case):
    def setUp(self):
        super().setUp()
        Path("sales.json").write_text(json.dumps(SALES, indent=1))

    def put(self, key, document, keyspace="shop"):
        self.daemon.cli("doc", "put", keyspace, key, stdin=json.dumps(document))

    def query(self, body, **more):
        body = {"sql": body} if isinstance(body, str) else body
        return self.daemon.ask("POST", "/v1/query", body, **more)

    def live(self, body, **more):
        response = self.enterContext(self.daemon.send("POST", "/v1/query", body, live="", **more))
        self.assertEqual(response.status, 200)
        return events_in(response)


class OverHttp(Queries):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a", *TABLES)
        self.put("order/1", {"status": "open", "title": "tea"})

    def test_values_are_bound_and_come_back_exactly(self):
        values = ["'; DROP TABLE orders; --", 2**63 - 1, 3.0, None, {"$base64": "/w=="}, "a\0b"]
        answer = self.query({"sql": "SELECT ?, ?, ?, ?, ?, ?", "parameters": values}, tables="sales")
        self.assertEqual(json.dumps(answer.body["rows"]), json.dumps([values]))
        sql = "SELECT title FROM orders WHERE status IN (SELECT value FROM json_each(:any))"
        answer = self.query({"sql": sql, "parameters": {"any": ["open", "new"]}}, tables="sales")
        self.assertEqual(answer.body, {"columns": ["title"], "rows": [["tea"]]})

    def test_a_keyspace_needs_no_declaration_and_leaves_no_files(self):
        self.daemon.update({"counter": "sold", "add": 3})
        for source in ({"keyspace": "shop"}, {"tables": "shop"}):
            rows = self.query("SELECT key, value ->> '$.title' FROM keys ORDER BY key", **source).body["rows"]
            self.assertEqual(rows, [["order/1", "tea"], ["sold", None]])
        for i in range(12):
            self.daemon.update({"reg": "k", "set": i}, keyspace=f"k{i}*")
            self.assertEqual(self.query("SELECT value FROM keys", keyspace=f"k{i}*").body["rows"], [[str(i)]])
        self.assertIn(len(list(Path("a").glob("*-tables-_keys_*[0-9]"))), range(1, 9))
        self.daemon.stop()
        self.assertEqual(list(Path("a").glob("*_keys_*")), [])

    def test_wrong_requests_say_what_is_wrong(self):
        for body, source, status, words in [
            ({"sql": "SELECT key,\n FROM orders"}, {"tables": "sales"}, 400, "line 2"),
            ({"sql": "SELECT * FROM orders"}, {"keyspace": "shop"}, 400, "the tables here are: keys"),
            ({"sql": "DELETE FROM orders"}, {"tables": "sales"}, 400, ""),
            ({"sql": "SELECT 1; SELECT 2"}, {"tables": "sales"}, 400, "one"),
            ({"sql": "SELECT ?"}, {"tables": "sales"}, 400, "parameter"),
            ({"sql": "SELECT ?", "parameters": [{"a": 1}]}, {"tables": "sales"}, 400, "parameter 1"),
            ({"sql": "SELECT 1", "params": []}, {"tables": "sales"}, 400, "params"),
            ({"sql": 1}, {"tables": "sales"}, 400, "string"),
            ({"sql": "SELECT 1", "name": "mine"}, {"tables": "sales"}, 400, "either"),
            ({"name": "none"}, {"tables": "sales"}, 400, "none"),
            ({"name": "mine"}, {"tables": "sales", "keyspace": "staff"}, 400, "don't cover"),
            ({"sql": "SELECT random()"}, {"tables": "sales", "live": ""}, 400, "chance"),
            ({"sql": "SELECT 1"}, {}, 400, "tables or keyspace"),
            ({"sql": "SELECT 1"}, {"tables": "slaes"}, 404, "slaes"),
            ({"sql": "SELECT 1"}, {"keyspace": "syncline.members"}, 400, "reserved"),
            ({"sql": COUNTING.format("") + "SELECT i FROM n"}, {"tables": "sales"}, 413, "rows"),
            (b"SELECT 1", {"tables": "sales"}, 400, "JSON object"),
        ]:
            answer = self.query(body, **source)
            self.assertEqual(answer.status, status, (body, answer.body))
            self.assertIn(words, answer.body["detail"])

    def test_a_large_result_comes_whole(self):
        rows = self.query(COUNTING.format("LIMIT 20000") + "SELECT i FROM n", tables="sales").body["rows"]
        self.assertEqual(rows, [[i + 1] for i in range(20000)])

    def test_a_live_query_follows_the_writes_of_a_peer(self):
        peer, dice = Daemon(self, "b", "--join", self.daemon.address), random.Random(1)
        sql = "SELECT key, title FROM orders WHERE status = 'open' ORDER BY title, key"
        events, rows, orders, kinds = self.live({"sql": sql}, tables="sales"), [], {"order/1": "tea"}, []
        for _ in range(25):
            key, title = f"order/{dice.randrange(2, 7)}", dice.choice(["bun", "jam", "zest", None])
            orders[key] = title
            peer.update({"document": key, "put": {"status": "open" if title else "paid", "title": title}})
            expected = [[key, title] for title, key in sorted((t, k) for k, t in orders.items() if t)]
            while rows != expected:
                kind, data = next(events)
                rows, kinds = rows_after(rows, kind, data), kinds + [kind]
        self.assertEqual((kinds[0], set(kinds[1:])), ("snapshot", {"change"}))

    def test_links_and_other_tables_work_while_a_query_runs(self):
        peer = Daemon(self, "b", "--join", self.daemon.address)
        slow, body = self.daemon.connect(), json.dumps({"sql": ENDLESS})
        head = "POST /v1/query?tables=sales HTTP/1.1\r\nHost: localhost\r\n"
        slow.sendall(f"{head}Content-Length: {len(body)}\r\n\r\n{body}".encode())
        peer.update({"document": "order/2", "put": {"title": "jam"}})
        eventually(lambda: self.query("SELECT count(*) FROM keys", keyspace="shop").body["rows"] == [[2]])
        self.assertEqual(self.daemon.ask("GET", "/livez").status, 200)
        self.assertEqual(select.select([slow], [], [], 0)[0], [], "the slow query has ended")
        self.daemon.kill()

    def test_a_slow_reader_skips_to_a_snapshot(self):
        body = {"sql": COUNTING.format("LIMIT 100") + "SELECT i, title FROM n, orders"}
        slow, fast = self.live(body, tables="sales"), self.live(body, tables="sales")
        next(fast)
        began = time.monotonic()
        for i in range(12):
            self.put("order/1", {"title": f"{i:020000}"})
            next(fast)
        if time.monotonic() - began > 30:
            self.skipTest("this build is so slow that the daemon gives up the reader before the last write")
        rows, seen = [], 0
        while not rows or rows[0][1] != f"{11:020000}":
            rows, seen = rows_after(rows, *next(slow)), seen + 1
        self.assertLess(seen, 12)

    def test_unread_results_take_bounded_memory(self):
        body = {"sql": COUNTING.format("LIMIT 15") + "SELECT ? FROM n", "parameters": ["x" * 1_000_000]}
        began = time.monotonic()
        responses = [self.daemon.send("POST", "/v1/query", body, tables="sales") for _ in range(18)]
        if time.monotonic() - began > 30:
            self.skipTest("this build is so slow that the first results time out before the last is asked")
        self.assertEqual([each.status for each in responses], [200] * 17 + [429])
        self.assertEqual(len(json.load(responses[0])["rows"]), 15)
        eventually(lambda: self.query(body, tables="sales").status == 200)

    def test_a_live_query_that_fails_later_ends_with_an_error(self):
        self.put("order/1", {"title": "[1]"})
        events = self.live({"sql": "SELECT json(title) FROM orders"}, tables="sales")
        next(events)
        self.put("order/1", {"title": "["})
        self.assertEqual([(kind, data["error"]) for kind, data in events], [("error", "invalid_argument")])

    @needs("nginx")
    def test_streams_flow_through_nginx_with_its_defaults(self):
        kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        temporary = "".join(f"{each}_temp_path {each};" for each in kinds)
        Path("nginx.conf").write_text(
            f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {temporary}"
            f"server {{ listen unix:{os.getcwd()}/socket;"
            f"location / {{ proxy_pass {self.daemon.url}; }} }} }}"
        )
        self.spawn("nginx", "-p", os.getcwd(), "-c", "nginx.conf", "-e", "stderr")
        eventually(Path("socket").exists)

        def connect_to_proxy():
            connection = self.enterContext(socket.socket(socket.AF_UNIX))
            connection.settimeout(PATIENCE)
            eventually(lambda: connection.connect_ex("socket") == 0)
            return connection

        self.daemon.connect = connect_to_proxy
        self.assertEqual(next(self.daemon.events())["event"], "snapshot")
        events = self.live({"sql": "SELECT title FROM orders"}, tables="sales")
        self.assertEqual(next(events)[1]["rows"], [["tea"]])
        self.put("order/1", {"title": "jam"})
        self.assertEqual(next(events)[1]["added"], [{"to": 0, "row": ["jam"]}])


class Rights(Queries):
    POLICY = "ada shop/a read\nbob shop/b read\nboss shop* read\nmost * read\nmost shop/b none\n"

    def start(self, *options):
        self.daemon, self.tokens = self.secured_daemon(self.POLICY, ["ada", "bob", "boss", "most"], *options)
        self.put("order/1", {"status": "open", "title": "tea"}, "shop/a")

    def all_answers(self, name):
        bodies = [{"name": each} for each in [*SALES["queries"], "none"]]
        bodies += [{"sql": each} for each in ["SELECT * FROM orders", "SELECT * FROM keys", "SELECT nothing"]]
        bodies += [{"name": "joined", "parameters": {"keyspace": each}} for each in ["shop/a", "shop/b"]]
        sources = [{"tables": "sales"}, {"tables": "shop/b"}, {"keyspace": "shop/b"}]
        sources += [{"tables": "sales", "explain": ""}, {"tables": "sales", "lines": ""}]
        sources += [{"tables": "sales", "keyspace": each} for each in ["shop/a", "shop/b", "shop*", ""]]
        sources += [{"tables": "sales", "keyspace": "shop/b", "live": ""}, {"keyspace": "shop/b", "live": ""}]
        token = self.tokens[name]
        answers = [self.query(body, token=token, **source)[:2] for body in bodies for source in sources]
        return answers + [self.daemon.ask("GET", "/v1/tables", token=token)[:2]]

    def test_no_answer_depends_on_a_keyspace_that_the_caller_may_not_read(self):
        self.start(*TABLES)
        before = {name: self.all_answers(name) for name in ("ada", "most")}
        self.put("order/2", {"status": "open", "title": "top secret"}, "shop/b")
        for name, answers in before.items():
            self.assertEqual(self.all_answers(name), answers)
            self.assertIn((200, {"columns": ["title"], "rows": [["tea"]]}), answers)
        for name in ("joined", "failing"):  # The same queries do show it to a caller with all rights.
            body = {"name": name, "parameters": {"keyspace": "shop/a"}}
            self.assertIn("secret", str(self.query(body, token=self.tokens["boss"], tables="sales").body))

    def test_a_part_of_the_rights_allows_only_named_queries_with_a_keyspace(self):
        self.start(*TABLES)
        source = {"token": self.tokens["ada"], "tables": "sales", "keyspace": "shop/a"}
        self.assertEqual(self.query({"name": "mine"}, **source).body["rows"], [["order/1", "tea"]])
        for body in ({"name": "all"}, {"sql": "SELECT :keyspace"}):
            self.assertRefused(self.query(body, **source), 403, "denied")
        own = self.query("SELECT key FROM keys", token=self.tokens["ada"], keyspace="shop/a")
        self.assertEqual(own.body["rows"], [["order/1"]])
        self.assertRefused(self.query({"name": "mine"}, tables="sales"), 401, "denied")

    def test_a_stream_ends_when_its_access_changes(self):
        self.start(*TABLES)
        events = self.live({"name": "mine"}, token=self.tokens["ada"], tables="sales", keyspace="shop/a")
        next(events)
        Path("policy.txt").write_text(self.POLICY + "ada shop/a none\n")
        self.daemon.cli("reload")
        self.put("order/2", {"title": "later"}, "shop/a")
        self.assertEqual([(kind, data.get("error")) for kind, data in events], [("error", "denied")])

    def test_a_caller_has_100_live_queries_over_all_tables(self):
        self.start(*TABLES)

        def begin(name, **source):
            body = {"sql": "SELECT 1"}
            return self.daemon.send("POST", "/v1/query", body, token=self.tokens[name], live="", **source)

        streams = [begin("boss", **source) for source in [{"tables": "sales"}, {"keyspace": "shop/a"}] * 50]
        self.assertEqual({each.status for each in streams}, {200})
        self.assertEqual(begin("boss", keyspace="shop/b").status, 429)
        self.assertEqual(begin("ada", keyspace="shop/a").status, 200)
        streams[0].close()
        eventually(lambda: begin("boss", tables="sales").status == 200)

    def test_slow_queries_stop_nobody_else(self):
        self.start("--tables", "sales.json", "--query-timeout", "500ms")
        eventually(lambda: self.query("SELECT 1", token=self.tokens["ada"], keyspace="shop/a").status == 200)
        body = json.dumps({"sql": ENDLESS})
        request = (
            f"POST /v1/query?keyspace=shop/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n"
            f"Authorization: Bearer {self.tokens['boss']}\r\nConnection: close\r\n\r\n{body}"
        )
        # Together, these take longer than the test waits for any answer.
        slow = [self.daemon.connect() for _ in range(2 * PATIENCE + 20)]
        for each in slow:
            each.sendall(request.encode())
        self.assertEqual(self.daemon.ask("GET", "/livez").status, 200)
        self.put("order/2", {"title": "jam"}, "shop/a")
        answer = self.query("SELECT count(*) FROM keys", token=self.tokens["ada"], keyspace="shop/a")
        self.assertEqual(answer.body["rows"], [[2]])
        self.assertRefused(self.query(ENDLESS, token=self.tokens["ada"], keyspace="shop/a"), 422, "timeout")


class CommandLine(Queries):
    def start(self, *options):
        self.daemon = Daemon(self, "a", *TABLES, *options)
        self.put("order/1", {"status": "open", "title": "緑茶"})

    def test_a_result_that_looks_empty_comes_with_the_warnings_of_its_tables(self):
        Path("sales.json").write_text(json.dumps(SALES).replace("order/", "order/*"))
        self.start()
        self.assertIn('try "prefix": "order/"', syncline(*QUERY[1:], "SELECT count(*) FROM orders").stderr)
        self.assertEqual(syncline(*QUERY[1:], "SELECT 1").stderr, "")

    def test_it_prints_a_table_json_or_a_plan(self):
        self.start()
        sql = "SELECT title, 10.5 AS price, NULL AS tip FROM orders WHERE status = ?"
        table = "title  price   tip\n-----  -----  ----\n緑茶    10.5  NULL\n(1 row)\n"
        self.assertEqual(self.daemon.cli("query", "sales", sql, "open"), table)
        Path("query.sql").write_text(sql + ";\r\n", "utf-16")
        self.assertEqual(self.daemon.cli("query", "sales", "--file", "query.sql", "open"), table)
        named = sql.replace("?", ":s")
        self.assertEqual(self.daemon.cli("query", "sales", "--parameter", "s=open", stdin=named), table)
        self.assertIn("INDEX", self.daemon.cli("query", "sales", sql, "--explain"))
        self.assertIn("緑茶", self.daemon.cli("query", "sales", "--name", "mine", "--keyspace", "shop"))
        printed = self.daemon.cli("query", "shop", "SELECT ?, ?, ?, ?", "7", '"7"', "007", "a,b", "--json")
        self.assertEqual(json.loads(printed)["rows"], [[7, "7", "007", "a,b"]])
        self.daemon.cli("query", "sales", "SELEC 1", status=2)
        self.daemon.cli("query", "sales", "SELECT :a", "--parameter", "a", status=2)
        self.assertIn("before the SQL", syncline("query", "select 1").stderr)
        self.daemon.cli("query", "slaes", "SELECT 1", status=1)

    def test_an_argument_like_a_number_also_equals_its_text(self):
        queries = {"titled": "SELECT key FROM orders WHERE keyspace = :keyspace AND title = ?"}
        Path("sales.json").write_text(json.dumps(SALES | {"queries": queries}))
        self.start()
        for key, title in {"a": "10115", "b": 10115, "c": "010115", "d": "3.10", "e": "true"}.items():
            self.put(f"order/{key}", {"title": title, "status": "mixed"})

        def found(*words):
            rows = json.loads(self.daemon.cli("query", "sales", *words, "--json"))["rows"]
            return "".join(sorted(key[-1] for [key] in rows))

        for test, words, keys in [
            ("title = ?", ["10115"], "ab"),
            ("title=?", ['"10115"'], "a"),
            ("title = ? + 0", ["10115"], "b"),
            ("title <> ? -- = ?", ["10115"], "cde"),
            ("title IN (?, ?) AND key != '= ?'", ["3.10", "true"], "de"),
            ("title = ?2 LIMIT ?1", ["5", "3.10"], "d"),
            ("title < ?", ["20000"], "b"),
            ("title == :t", ["--parameter", "t=10115"], "ab"),
        ]:
            self.assertEqual(found(f"SELECT key FROM orders WHERE status = 'mixed' AND {test}", *words), keys)
        self.assertEqual(found("--name", "titled", "--keyspace", "shop", "10115"), "ab")

    def test_csv_keeps_formulas_as_text_and_numbers_as_numbers(self):
        self.start()
        formulas = ["=1+1", "+1", "-5", "@a", "\t=1", "\r=1", " =1"]
        others = [-5, -1.5e-9, 'a"b,c', "a;=1", "two\nlines", "a-b"]
        sql = 'SELECT value AS "=name" FROM json_each(?)'
        words = [*QUERY, sql, json.dumps(formulas + others + [None]), "--csv"]
        printed = subprocess.check_output(words, timeout=PATIENCE).decode()
        expected = ["'" + each for each in ["=name", *formulas]] + [str(each) for each in others] + [""]
        self.assertEqual(list(csv.reader(io.StringIO(printed, newline=""))), [[each] for each in expected])
        self.assertIn('"a;=1"', printed)

    def test_csv_has_more_rows_than_a_result_may_have(self):
        self.start()
        sql = COUNTING.format("LIMIT 100001") + "SELECT i FROM n"
        printed = self.daemon.cli("query", "sales", sql, "--csv")
        self.assertTrue(printed.split() == ["i", *map(str, range(1, 100_002))], printed[-50:])
        self.assertEqual(list(Path("a").glob("result-*")), [])
        self.daemon.cli("query", "sales", sql, status=2)
        failing = sql + " WHERE json(iif(i < 20000, '1', '{'))"
        answer = self.daemon.ask("POST", "/v1/query", {"sql": failing}, tables="sales", lines="")
        self.assertRefused(answer, 400, "invalid_argument")

    def test_no_control_character_reaches_a_terminal(self):
        self.start()
        title = "a\x1b[2J\x07\x7f\x9b\r\0\u202e\nb"
        self.put("order/1", {"title": title})
        sql = "SELECT title AS \"\x1b\", CAST(x'9bff' AS TEXT) FROM orders"
        for words in [[sql], [sql, "--csv"], [sql, "--json"], ['SELECT * FROM "\x1b\x9b"']]:
            reading, terminal = pty.openpty()
            subprocess.run([*QUERY, *words], stdout=terminal, stderr=terminal)
            shown = os.read(reading, 4096).decode()
            os.close(reading)
            os.close(terminal)
            self.assertTrue(shown and shown.replace("\r\n", "").isprintable(), repr(shown))
        self.assertEqual(json.loads(self.daemon.cli("query", "sales", sql, "--json"))["rows"][0][0], title)

    def test_live_prints_each_result_across_a_restart(self):
        self.start()
        sql = "SELECT key FROM orders ORDER BY title"
        live = self.spawn(*QUERY, sql, "--live", "--csv", stderr=subprocess.PIPE)

        def expect(*lines):
            self.assertEqual([read_line(live).strip() for _ in lines], list(lines))

        expect("key", "order/1")
        self.put("order/2", {"title": "b"})
        expect("", "key", "order/2", "order/1")
        self.put("order/1", {"title": "a"})
        expect("", "key", "order/1", "order/2")
        self.daemon.kill()
        self.daemon.start()
        expect("", "key", "order/1", "order/2")
        self.daemon.cli("erase", "shop", "order/1")
        expect("", "key", "order/2")
        live.send_signal(signal.SIGINT)

    def test_a_declaration_may_be_saved_in_any_usual_way(self):
        for encoding in ("utf-8-sig", "utf-16"):
            Path("my-sales.json").write_text(json.dumps(SALES, indent=1), encoding, newline="\r\n")
            self.start("--tables", "my-sales.json")
            self.assertIn("(1 row)", self.daemon.cli("query", "my-sales", "--name", "all"))
            self.daemon.stop()

    def test_a_wrong_declaration_is_named_with_its_place(self):
        for file, text, words in [
            ("a.json", '{"keyspaces": "shop",\n "tabels": {}}', "a.json: line 2"),
            ("a.json", "{\n\n'keyspaces'", "line 3"),
            ("a.json", json.dumps(SALES | {"queries": {"bad": "SELECT none FROM orders"}}), "bad"),
            ("_a.json", json.dumps(SALES), "_a"),
            ("sales.old.json", json.dumps(SALES), "two files"),
        ]:
            Path(file).write_text(text)
            ports = ["--http", "127.0.0.1:0", "--listen", "127.0.0.1:0"]
            done = syncline("serve", *ports, "--tables", f"sales.json,{file}")
            self.assertEqual(done.returncode, 2)
            self.assertIn(words, done.stderr)


unittest.main()

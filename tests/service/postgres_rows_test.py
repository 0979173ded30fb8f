"""Rows of a real PostgreSQL become documents: types, keys, changes of the schema, and its traps."""

import json
import random
import signal
import threading
import unittest
from pathlib import Path

from harness import Daemon, eventually, syncline
from postgres_rig import ALL, BY_CUSTOMER, MINE, TABLES, THEIRS, PostgresCase, Replica, table

# A type, a value, and its JSON.
TYPES = [
    ("bool", "t", True),
    ("int", "-2147483648", -2147483648),
    ("bigint", "9007199254740993", "9007199254740993"),
    ("numeric", "1234567890123456789.10", "1234567890123456789.10"),
    ("numeric", "NaN", "NaN"),
    ("float8", "0.30000000000000004", 0.30000000000000004),
    ("float8", "-Infinity", "-Infinity"),
    ("text", "é😀\"\\'\n", "é😀\"\\'\n"),
    ("char(4)", "a", "a   "),
    ("uuid", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"),
    ("mood", "sad", "sad"),
    ("date", "0044-03-15 BC", "0044-03-15 BC"),
    ("timestamptz", "2026-03-29 02:30:00.123456+02", "2026-03-29T00:30:00.123456+00:00"),
    ("timestamp", "infinity", "infinity"),
    ("interval", "1 mon -2 days 3.5 sec", "P1M-2DT3.5S"),
    ("bytea", "\\x00ff", "\\x00ff"),
    (
        "jsonb",
        '{"z":[1,{"b":null}],"aa":12345678901234567891}',
        {"z": [1, {"b": None}], "aa": 12345678901234567891},
    ),
    ("jsonb", '"text"', "text"),
    ("json", '{"a":1, "a":"\\u0000"}', '{"a":1, "a":"\\u0000"}'),
    ("json[]", '{"{\\"a\\": 1}"}', ['{"a": 1}']),
    ("int[]", "{{1,2},{3,NULL}}", [[1, 2], [3, None]]),
    ("bigint[]", "{9007199254740993}", ["9007199254740993"]),
    ("pair", "(1,x)", {"a": 1, "b": "x"}),
    ("int4range", "[1,5]", "[1,6)"),
    ("inet", "127.0.0.1/8", "127.0.0.1/8"),
    ("point", "(1.5,2)", "(1.5,2)"),
    ("large", "9007199254740993", "9007199254740993"),
    ("hstore", 'a=>NULL, "b\\""=>"=>"', {"a": None, 'b"': "=>"}),
    ("hstore[]", '{"a=>1",""}', [{"a": "1"}, {}]),
    ("jsonb[]", '{"[1,2]","[3,4]"}', [[1, 2], [3, 4]]),
]


class Rows(PostgresCase):
    def test_documents_follow_inserts_updates_deletes_and_moves(self):
        hub = self.running_hub()
        self.assertEqual(hub.document("customer/1"), {"id": 1, "city": "Kiel", "state": None, "email": "a@x"})
        self.assertEqual(
            sorted(hub.documents()), ["customer/1", "invoice/1", "invoice/2", "line/1", "line/2"]
        )
        for sql in [
            "INSERT INTO customer VALUES (3, 'Hof', NULL, 'c@x'); INSERT INTO invoice VALUES (9, 3)",
            "ALTER TABLE invoice DROP CONSTRAINT invoice_note_key",
            f"UPDATE invoice SET note = '{random.Random(1).randbytes(50_000).hex()}' WHERE id = 1",
            "UPDATE invoice SET customer_id = 2 WHERE id = 1",  # The long note isn't streamed.
            "UPDATE invoice SET customer_id = NULL WHERE id = 2",
            "UPDATE invoice SET customer_id = 1 WHERE id = 2; UPDATE line SET id = 7 WHERE id = 2",
            "DELETE FROM line WHERE id = 3",
        ]:
            self.sql(sql)
            self.assertMirrors(hub, MINE, THEIRS, "customer/3", "catalog")
        self.assertEqual(hub.bridge()["counts"]["undone"], 0)

    def test_each_type_arrives_and_goes_back_unchanged_whatever_the_database_sets(self):
        columns = ", ".join(f"c{i} {kind}" for i, (kind, _, _) in enumerate(TYPES))
        self.sql(f"""CREATE TYPE mood AS ENUM ('sad'); CREATE TYPE pair AS (a int, b text);
            CREATE EXTENSION hstore;
            CREATE DOMAIN large bigint; CREATE TABLE kinds (id int PRIMARY KEY, {columns});
            ALTER DATABASE {self.database} SET timezone = 'Asia/Tokyo';
            ALTER DATABASE {self.database} SET datestyle = 'German';
            ALTER DATABASE {self.database} SET extra_float_digits = -3""")
        self.sql(f"INSERT INTO kinds VALUES (1{', %s' * len(TYPES)})", *(value for _, value, _ in TYPES))
        names = [f"c{i}" for i in range(len(TYPES))]
        hub = self.running_hub(table("kinds", MINE, allow=ALL, guarded=names))
        wanted = {name: shown for name, (_, _, shown) in zip(names, TYPES)}
        self.assertEqual(hub.document("kinds/1"), {"id": 1, **wanted})
        version = hub.ask("PUT", "/v1/documents", wanted, keyspace=MINE, key="kinds/2").body["version"]
        self.assertIsNone(hub.verdict(version))
        self.assertEqual(len(self.sql(f"SELECT DISTINCT ROW({', '.join(names)})::text FROM kinds")), 1)
        self.sql("""UPDATE kinds SET c16 = jsonb_set(c16, '{aa}', '12345678901234567892') WHERE id = 1""")
        self.assertBecomes(lambda: hub.document("kinds/1")["c16"]["aa"], 12345678901234567892)
        self.assertIsNone(hub.verdict(hub.edit({"kinds/2": None})))  # Each guard finds its value equal.

    def test_names_and_keys_of_any_spelling_work_in_both_directions(self):
        self.sql("""CREATE SCHEMA "my shop"; CREATE TABLE "my shop"."Odd""'s" (
            "te""am" text, name varchar(20), code char(3), day date, at timestamptz, "r" int,
            PRIMARY KEY (name, code, day, at))""")
        insert = (
            """INSERT INTO "my shop"."Odd""'s" VALUES (%s, %s, 'a', '2026-02-01', '2026-02-01 11:00+01', 1)"""
        )
        self.sql(insert, "a/b %", "x\"y\\ /*'")
        hub = self.running_hub(table("my shop.Odd\"'s", "team's/{te\"am}/all", allow=ALL))
        keyspace, tail = "team's/a%2Fb%20%25/all", "/a/2026-02-01/2026-02-01T10:00:00+00:00"
        first, second = (f"my%20shop.Odd\"'s/{name}{tail}" for name in ("x\"y\\%20%2F%2A'", "NULL"))
        self.assertEqual(list(hub.documents(keyspace)), [first])
        self.sql(insert, "a/b %", "NULL")
        self.assertBecomes(lambda: set(hub.documents(keyspace)), {first, second})
        self.assertIsNone(hub.verdict(hub.edit({first: {"r": 2}, second: None}, keyspace), keyspace))
        self.assertEqual(self.sql("""SELECT r FROM "my shop"."Odd""'s" """), [(2,)])

    def test_enums_citexts_and_numerics_are_keys_and_times_are_keyspaces_in_any_zone(self):
        self.sql(f"""CREATE EXTENSION citext; CREATE TYPE size AS ENUM ('s', 'l');
            CREATE TABLE rate (size size, name citext, step numeric(4, 2), n int,
              at timestamptz DEFAULT '2026-02-01 10:00+00', PRIMARY KEY (size, name, step));
            INSERT INTO rate VALUES ('s', 'Tea', 1.5);
            ALTER DATABASE {self.database} SET timezone = 'Asia/Tokyo';
            ALTER DATABASE {self.database} SET datestyle = 'German'""")
        hub = self.running_hub(table("rate", "day/{at}", ["n"], allow=ALL))
        day = "day/2026-02-01%2010:00:00+00"
        for key, code in [
            ("s/Tea/1.50", None),
            ("s/TEA/1.5", "23505"),
            ("xl/a/1", "invalid"),
            ("l/a/1e9", "invalid"),
            ("l/a/2", None),
        ]:
            self.assertEqual(hub.code({"rate/" + key: {"n": 1}}, day), code, key)
        self.sql("ALTER TYPE size RENAME VALUE 'l' TO 'xl'; UPDATE rate SET name = 'tea' WHERE size = 's'")
        self.assertBecomes(lambda: sorted(hub.documents(day)), ["rate/s/tea/1.50", "rate/xl/a/2.00"])

    def test_changes_of_the_schema_and_of_partitions_arrive(self):
        self.sql("""CREATE TABLE visit (id int PRIMARY KEY, customer_id int, body text,
              size int GENERATED ALWAYS AS (length(body)) STORED) PARTITION BY RANGE (id);
            CREATE TABLE visit1 PARTITION OF visit FOR VALUES FROM (0) TO (10);
            CREATE TABLE visit2 PARTITION OF visit DEFAULT""")
        hub = self.running_hub(table("visit", BY_CUSTOMER) + table("product", "catalog"))
        for sql in [
            "INSERT INTO visit VALUES (1, 1, 'a'), (2, 1, 'bb'), (11, 1, 'ccc')",
            "UPDATE visit SET id = 12 WHERE id = 1",
            "ALTER TABLE visit ADD extra int DEFAULT 4",
            "ALTER TABLE visit ALTER extra TYPE int USING extra + 1",
            "ALTER TABLE visit RENAME extra TO more",
            "ALTER TABLE visit DROP more",
            "ALTER TABLE visit DETACH PARTITION visit1",
            "TRUNCATE visit2",
            "ALTER TABLE visit ATTACH PARTITION visit1 FOR VALUES FROM (0) TO (10)",
            """CREATE TABLE fresh (id int PRIMARY KEY, customer_id int); INSERT INTO fresh VALUES (5, 1);
               DROP TABLE visit; ALTER TABLE fresh RENAME TO visit;"""
            f"GRANT SELECT ON visit TO {self.user}; ALTER PUBLICATION syncline ADD TABLE visit",
            "UPDATE visit SET id = 6",
        ]:
            self.sql(sql + "; UPDATE product SET name = name")  # A change of the schema alone waits for 5 s.
            rows = dict(self.sql("SELECT 'visit/' || id, to_json(visit) FROM visit"))
            self.assertBecomes(hub.documents, rows)

    def test_an_unlogged_partition_stops_the_bridge_until_it_is_logged(self):
        self.sql("""CREATE TABLE visit (id int PRIMARY KEY, customer_id int) PARTITION BY RANGE (id);
            CREATE TABLE visit1 PARTITION OF visit DEFAULT PARTITION BY RANGE (id)""")
        hub = self.running_hub(table("visit", BY_CUSTOMER) + table("product", "catalog"))
        self.sql("""CREATE UNLOGGED TABLE loaded PARTITION OF visit1 DEFAULT; INSERT INTO visit VALUES (1, 1);
            UPDATE product SET name = name""")
        self.assertIn("has the unlogged partition loaded", hub.reaches("failing")["error"])
        self.assertIn("ALTER TABLE loaded SET LOGGED", self.check())
        self.sql("ALTER TABLE loaded SET LOGGED")
        self.assertBecomes(hub.documents, {"visit/1": {"id": 1, "customer_id": 1}})

    def test_a_table_that_is_locked_or_rewritten_never_reads_as_empty(self):
        hub = self.running_hub()
        removed = []

        def watch():
            for event in hub.events(keyspace=MINE, prefix="invoice/"):
                removed.extend(key for key, form in event.get("keys", {}).items() if form is None)
                if "invoice/99" in event.get("keys", {}):
                    return

        watcher = threading.Thread(target=watch, daemon=True)
        watcher.start()
        for _ in range(30):
            self.sql("UPDATE invoice SET total = total + 1")
            self.sql("ALTER TABLE invoice ALTER total TYPE numeric(10, 2) USING total + 0")
        self.assertEqual(removed, [])
        self.sql("UPDATE invoice SET total = 1; COMMIT; BEGIN; LOCK invoice")
        eventually(lambda: "another transaction has locked a table" in hub.doctor())
        self.sql("INSERT INTO invoice VALUES (99, 1); COMMIT")
        watcher.join()
        self.assertMirrors(hub)
        self.assertEqual((removed, hub.bridge()["counts"]["failures"]), ([], 0))

    def test_a_commit_that_is_streamed_before_it_is_visible_arrives(self):
        hub = self.running_hub()

        def await_standby(name):
            self.sql(f"ALTER SYSTEM SET synchronous_standby_names = '{name}'")
            self.sql("SELECT pg_reload_conf()")
            eventually(lambda: self.sql("SHOW synchronous_standby_names") == [(name,)])

        self.sql("SET synchronous_commit = local")
        writer = self.session()
        await_standby("absent")
        self.addCleanup(await_standby, "")  # Before the writer is closed, which waits for its commit.
        slow = [threading.Thread()]

        def is_waiting():
            if not slow[0].is_alive():  # The server's processes take the setting one by one.
                slow[0] = threading.Thread(target=writer, args=("UPDATE invoice SET total = total + 1",))
                slow[0].start()
            return self.sql("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'")

        eventually(is_waiting)
        for _ in range(2):
            self.pass_a_round(hub)
        self.assertMirrors(hub)
        await_standby("")
        slow[0].join()
        self.assertMirrors(hub)

    def test_a_transaction_shows_whole(self):
        hub = self.running_hub()
        for _ in range(100):
            self.sql("UPDATE invoice SET total = 30 - total WHERE customer_id = 1")
            invoices = hub.documents(prefix="invoice/").values()
            self.assertEqual(sum(float(each["total"]) for each in invoices), 30)
        self.pass_a_round(hub)  # Each second state equals the last one, so a hub that lags may look current.
        self.assertMirrors(hub)

    def test_more_rows_than_a_round_holds_are_copied_changed_and_moved(self):
        self.sql("CREATE TABLE tick (id int PRIMARY KEY, invoice_id int REFERENCES invoice)")
        self.sql("INSERT INTO tick SELECT i, 1 FROM generate_series(1, 12000) i")
        hub = self.running_hub(TABLES + table("tick", via="invoice_id", columns=["id"]))
        self.assertEqual(len(hub.documents(prefix="tick/")), 12000)
        # Most of these marks don't fit into memory. Rows without a keyspace keep the test quick.
        self.sql("""INSERT INTO invoice (id) SELECT i FROM generate_series(100, 70000) i;
            UPDATE invoice SET customer_id = 2 WHERE id IN (1, 70000)""")
        moved = ["invoice/1", "invoice/3", "invoice/70000"]
        self.assertBecomes(lambda: sorted(hub.documents(THEIRS, prefix="invoice/")), moved)
        self.assertBecomes(lambda: len(hub.documents(THEIRS, prefix="tick/")), 12000)
        self.assertEqual(hub.documents(prefix="tick/"), {})

    def test_a_restart_catches_up_and_writes_nothing_that_is_equal(self):
        hub = self.running_hub()
        hub.kill()
        slots = "SELECT FROM pg_replication_slots WHERE database = current_database()"
        self.assertBecomes(lambda: self.sql(slots), [])
        self.sql("DELETE FROM line WHERE id = 1; UPDATE invoice SET customer_id = 2 WHERE id = 2")
        hub.start()
        hub.reaches("running")
        self.assertEqual((hub.documents(), hub.documents(THEIRS)), (self.rows(MINE), self.rows(THEIRS)))
        hub.stop()
        hub.start()
        self.assertEqual(hub.reaches("running")["counts"]["updates"], 0)

    def test_an_idle_bridge_holds_no_wal_and_one_that_has_lost_its_slot_catches_up(self):
        hub = self.running_hub()
        self.sql("CREATE TABLE other AS SELECT generate_series(1, 10000)")
        (end,) = self.sql("SELECT pg_current_wal_lsn()")[0]
        slot = "SELECT temporary, confirmed_flush_lsn >= %s FROM pg_replication_slots WHERE database = %s"
        self.assertBecomes(lambda: self.sql(slot, end, self.database), [(True, True)])
        self.sql("DROP TABLE other")
        hub.process.send_signal(signal.SIGSTOP)
        self.sql("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots")  # As its timeout does.
        self.sql("UPDATE invoice SET total = 1")
        hub.process.send_signal(signal.SIGCONT)
        self.assertMirrors(hub)

    def test_a_start_waits_for_open_writers_and_says_so(self):
        self.prepare()
        self.sql("BEGIN; UPDATE invoice SET total = 1")
        hub = self.hub()
        eventually(lambda: "only when the open transactions have ended" in hub.doctor())
        self.sql("COMMIT")
        self.assertMirrors(hub)

    def test_rows_that_no_document_can_hold_are_named_and_stop_no_other(self):
        self.sql("""CREATE TABLE page (id date PRIMARY KEY, team text, body jsonb);
            INSERT INTO page VALUES ('2026-01-01', 'a', '1'), ('infinity', 'a', '1'),
              ('2026-01-02', 'a', to_jsonb(repeat('x', 5000000))), ('2026-01-03', repeat('b', 99999), '1'),
              ('2026-01-04', 'a', (repeat('[', 600) || repeat(']', 600))::jsonb);
            INSERT INTO page SELECT date '2027-01-01' + i, 'big', to_jsonb(repeat('x', 3500000))
              FROM generate_series(1, 11) i""")
        hub = self.running_hub(table("page", "team/{team}"))
        self.assertEqual(list(hub.documents("team/a")), ["page/2026-01-01"])
        self.assertIsNotNone(hub.document("page/2027-01-12", "team/big"))
        self.assertEqual(hub.bridge()["levels"]["skipped_rows"], 4)
        for day in ("infinity", "2026-01-02", "2026-01-03", "2026-01-04"):
            self.assertIn(f"leaves out the row page/{day}", hub.doctor())
        self.sql("UPDATE page SET body = '2' WHERE id = '2026-01-02'")
        self.assertBecomes(lambda: hub.bridge()["levels"]["skipped_rows"], 3)
        self.assertEqual(hub.document("page/2026-01-02", "team/a")["body"], 2)
        self.sql("INSERT INTO page VALUES ('-infinity', 'a', '1')")
        eventually(lambda: "leaves out the row page/-infinity" in hub.doctor())

    def test_writes_without_a_record_are_undone_and_reported(self):
        hub = self.running_hub()
        unaware = Replica(self, "unaware", "--join", hub.address)
        self.assertMirrors(unaware)
        # With a second hub, the bridge stops until it has won an election.
        eventually(lambda: Path("hub.log").read_text().count("this daemon runs a bridge") == 2)
        # The first scan of a keyspace undoes such writes, but can't count them. One round finds the keys,
        # the next one compares them, and the third shows that this has ended.
        for _ in range(3):
            self.pass_a_round(hub)
        changes = [{"document": "invoice/1", "erase": True}, {"document": "invoice/x", "put": {"id": "x"}}]
        unaware.update(*changes, {"document": "line/1", "pointer": "/quantity", "add": 5}, keyspace=MINE)
        eventually(lambda: "has undone 3 writes without an edit record" in hub.doctor())
        self.assertMirrors(unaware)
        unaware.update({"document": "mine", "put": {"a": 1}}, keyspace="customer/1/notes")
        eventually(lambda: 'has no table for "customer/1/notes"' in hub.doctor())
        self.assertEqual(hub.documents("customer/1/notes"), {"mine": {"a": 1}})
        self.assertIn("a bridge uses", syncline("--data", "hub", "drop", MINE).stderr)
        Path("pg.password").write_text("wrong")  # This restarts the bridge.
        hub.process.send_signal(signal.SIGHUP)
        hub.reaches("failing")
        self.assertIn("has undone 3 writes", hub.doctor())

    def test_groups_of_hubs_each_mirror_their_own_keyspaces(self):
        self.prepare()
        first = self.hub("--keyspaces", MINE, folder="first")
        second = self.hub("--keyspaces", THEIRS, "--join", first.address, folder="second")
        # The first hub began alone, and pauses its bridge for the first election.
        eventually(lambda: second.bridge()["here"] and first.bridge()["here"])
        self.sql("UPDATE invoice SET customer_id = 2 WHERE id = 1")
        for hub, keyspace in ((first, MINE), (second, THEIRS)):
            self.assertMirrors(hub, keyspace)
            self.assertIsNone(hub.verdict(hub.edit({keyspace: {"city": "Hof"}}, keyspace), keyspace))
            names = json.dumps(hub.ask("GET", "/v1/keyspaces").body)
            self.assertEqual([each for each in (MINE, THEIRS, "catalog") if each in names], [keyspace])

    def test_a_device_without_the_option_reads_and_is_told_what_it_lacks(self):
        hub = self.running_hub()
        device = Daemon(self, "device", "--attach", hub.address)
        device.cli("load", MINE, "--timeout", "50s")
        device.ask("PUT", "/v1/documents", {"total": 1}, keyspace=MINE, key="invoice/1")
        eventually(lambda: "needs_judged" in syncline("--data", "device", "delivery").stdout)
        self.assertEqual(hub.documents(), self.rows(MINE))


if __name__ == "__main__":
    unittest.main()

"""Setting up a bridge to PostgreSQL, and its bad days: lost rights, a failover, two bridges at once."""

import collections
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time
import unittest
from pathlib import Path
from unittest import mock

from bridge_servers import own_ports
from harness import BUILD, IS_SMALL, ROOT, eventually, needs, syncline
from postgres_rig import MINE, PASSWORD, TABLES, THEIRS, PostgresCase, PrivatePostgres, psycopg2, table


class Setup(PostgresCase):
    def problems(self):
        done = syncline("postgres", "check", "hub.toml", "--json")
        problems = json.loads(done.stdout)["problems"]
        self.assertEqual(done.returncode, 1 if problems else 0, done.stderr)
        return "\n".join(f"{each['what']}: {each['remedy']}" for each in problems)

    def test_the_demo_ends_well(self):
        self.configure()  # Skips if the daemon was built without the bridge.
        words = [sys.executable, "-B", ROOT / "demos/postgres/run.py", shutil.which("syncline")]
        printed = subprocess.run(words, capture_output=True, text=True, timeout=200)
        self.assertEqual((printed.returncode, printed.stderr), (0, ""), printed.stdout)
        self.assertIn('breaks the constraint "at_most_ten"', printed.stdout)

    def test_each_mistake_in_the_file_is_refused_with_its_line(self):
        self.configure()
        head = '[[bridge]]\nkind = "postgres"\nservers = "db:5432"\ndatabase = "d"\nuser = "u"\n'
        good = table("a", "x/{id}")
        for text, line, words in [
            (head, 1, "table is missing"),
            (head + 'keyspace = "a"\n' + good, 6, 'no option "keyspace"'),
            (head + f'password = "{PASSWORD}"\n' + good, 6, "password-file"),
            (head + good + 'alow = ["insert"]', 10, 'did you mean "allow"'),
            (head + good + 'allow = ["upsert"]', 10, "takes insert, update and delete"),
            (head + good + table("b"), 10, "needs either keyspace or via"),
            (head + good + 'references = { b = "all" }', 10, "visible"),
            (head + good + 'references = { b = "visible" }', 6, "needs write-role"),
            (head + good + table("b", via="a", references={"a": "any"}), 10, 'must stay "same"'),
            (head + good + "mirror = false", 6, "neither columns nor allow"),
            (head + good + "lease-ids = 5", 6, "must allow insert"),
            (head + good + good, 10, "is named twice"),
            (head + table("a", "{id}"), 6, "must begin with a fixed text"),
            (head + table("a", "a/{x}-{y}"), 6, "needs a slash or its end"),
            (head + table("a", "a/{id"), 6, "between { and }"),
            (head + table("a", "agreed/{id}"), 6, "reserved"),
            (head + table("a", "x/{id}", ["id"], guarded=["total"]), 6, 'lacks "total" in its columns'),
            (
                head + table("a", "x/") + head + 'name = "n"\n' + table("b", "x/y"),
                11,
                "would share keyspaces",
            ),
        ]:
            Path("wrong.toml").write_text(text)
            done = syncline("config", "check", "wrong.toml")
            self.assertRegex(done.stderr, f"line {line}: .*{words.replace('{', '[{]')}")
            self.assertNotIn(PASSWORD, done.stderr)

    def test_the_check_names_each_problem_and_the_setup_can_be_repeated(self):
        script = self.configure(more=f'write-role = "app{self.user}"')
        self.sql(f"CREATE ROLE {self.user} LOGIN PASSWORD '{PASSWORD}'")
        for words in ("may not replicate", '"syncline.rejected" doesn\'t exist', "publication", "can't take"):
            self.assertIn(words, self.problems())
        self.assertIn('lacks the right SELECT on the table "invoice": Run the SQL', self.problems())
        for sql, words in [
            (f"REVOKE DELETE ON line FROM app{self.user}", 'lacks the right DELETE on the table "line"'),
            (
                f"REVOKE UPDATE ON invoice FROM {self.user}, app{self.user}",
                f'"{self.user}" lacks the right UPDATE',
            ),
            ("ALTER PUBLICATION syncline DROP TABLE line", 'doesn\'t have all rows of the table "line"'),
            ("ALTER TABLE line ENABLE ROW LEVEL SECURITY", "BYPASSRLS"),
        ]:
            self.sql(script)
            self.assertEqual(self.problems(), "")
            self.sql(sql)
            self.assertIn(words, self.problems())

        self.sql("""CREATE TABLE keyless (a int); CREATE TABLE real_key (a real PRIMARY KEY);
            CREATE VIEW seen AS SELECT 1; CREATE TABLE tree (a int PRIMARY KEY, up int REFERENCES tree);
            CREATE TABLE parted (a int PRIMARY KEY) PARTITION BY RANGE (a);
            CREATE TABLE part PARTITION OF parted DEFAULT; ALTER TABLE part REPLICA IDENTITY NOTHING""")
        for more, words in [
            (table("Invoice", "x"), "doesn't exist: Correct its name"),
            (table("public.invoice", "x"), "are one table"),
            (table("keyless", "x"), "has no primary key"),
            (table("real_key", "x"), 'can\'t have "a" in its primary key'),
            (table("seen", "x"), "isn't an ordinary table"),
            (table("tree", "x/{team}", ["a", "b"]), 'has no column "b"'),
            (table("tree", via="a"), 'has no foreign key on "a"'),
            (table("tree", via="up"), "forms a cycle"),
            (table("parted", "x"), 'replica identity of the table "parted"'),
        ]:
            self.configure(TABLES + more)
            self.assertIn(words, self.problems())

    def test_the_setup_publishes_no_table_whose_updates_would_then_fail(self):
        self.sql("""CREATE TABLE keyless (a int); CREATE TABLE late (a int PRIMARY KEY DEFERRABLE);
            CREATE TABLE whole (a int PRIMARY KEY, b int); ALTER TABLE whole REPLICA IDENTITY FULL""")
        for name in ("keyless", "late"):
            with self.assertRaisesRegex(psycopg2.Error, "needs a primary key"):
                self.sql(self.configure(TABLES + table(name, "x")))
            self.sql(f"ROLLBACK; UPDATE {name} SET a = 1")
        hub = self.running_hub(table("whole", MINE, ["a"]))
        self.sql("INSERT INTO whole VALUES (1, 1); UPDATE whole SET a = 2")
        self.assertBecomes(hub.documents, {"whole/2": {"a": 2}})

    def test_a_server_without_logical_replication_is_named(self):
        with PrivatePostgres(["wal_level=replica"]) as plain:
            self.database, self.user = "postgres", "admin"
            self.configure(servers=[plain.address])
            self.assertIn("wal_level isn't logical: Run: ALTER SYSTEM SET wal_level", self.problems())

    def test_a_wrong_password_is_named_and_never_shown_and_a_new_one_is_noticed(self):
        self.prepare(servers=[f"127.0.0.1:{own_ports(self, 1)[0]}", self.server.address])
        Path("pg.password").write_text("wrong-" + PASSWORD)
        hub = self.hub()
        self.assertRegex(hub.reaches("failing")["error"], "Connection refused.*authentication failed")
        self.assertIn("Check the bridge's credentials", hub.doctor())
        done = syncline("postgres", "check", "hub.toml")
        self.assertNotIn(PASSWORD, hub.everything_said() + done.stdout + done.stderr)
        Path("pg.password").write_text(PASSWORD)
        self.assertMirrors(hub)

    def test_a_failed_read_erases_nothing_and_rejects_no_edit(self):
        hub = self.running_hub()
        rows = self.rows(MINE)
        for sql, words, repair in [
            (
                "ALTER TABLE line ENABLE ROW LEVEL SECURITY",
                "row security",
                "ALTER TABLE line DISABLE ROW LEVEL SECURITY",
            ),
            ("ALTER TABLE line RENAME TO old", "doesn't exist", "ALTER TABLE old RENAME TO line"),
            (
                "ALTER TABLE customer RENAME city TO town",
                "no column",
                "ALTER TABLE customer RENAME town TO city",
            ),
            (
                f"REVOKE UPDATE ON customer FROM {self.user}",
                "UPDATE",
                f"GRANT UPDATE ON customer TO {self.user}",
            ),
            (
                "ALTER PUBLICATION syncline DROP TABLE line",
                "publication",
                "ALTER PUBLICATION syncline ADD TABLE line",
            ),
        ]:
            self.sql(sql)
            rows["customer/1"]["city"] = words[:8]
            version = hub.edit({"customer/1": {"city": words[:8]}})
            eventually(lambda: words in hub.bridge()["error"])
            self.assertIn("syncline postgres check", hub.doctor())
            self.assertEqual(hub.documents(), rows)
            self.sql(repair)
            self.assertIsNone(hub.verdict(version))


class WithOtherFeatures(PostgresCase):
    def quantity(self):
        return self.sql("SELECT quantity FROM line WHERE id = 1")[0][0]

    def test_a_restored_hub_repeats_no_edit_and_forgets_deleted_rows(self):
        hub = self.running_hub()
        with self.verdicts_held():
            version = hub.edit({"line/1": {"quantity": 5}})
            hub.cli("backup", "monday.db")
        self.assertIsNone(hub.verdict(version))
        hub.stop()
        self.sql("DELETE FROM line WHERE id = 2")
        shutil.rmtree("hub")
        os.mkdir("hub")
        shutil.copy("monday.db", "hub/replica.db")
        hub.start()
        self.assertBecomes(hub.waiting, [])
        self.assertMirrors(hub)
        self.assertEqual(self.quantity(), 5)

    def test_a_purge_keeps_waiting_edits_and_the_bridge_going(self):
        hub = self.running_hub()
        with self.verdicts_held():
            version = hub.edit({"line/1": {"quantity": 5}})
            hub.cli("purge")
        self.sql("DELETE FROM line WHERE id = 2")
        self.assertIsNone(hub.verdict(version))
        self.assertMirrors(hub)
        self.assertEqual([name for name in os.listdir("hub") if "postgres" in name], [])

    def test_a_full_disk_is_named_and_repeats_no_edit(self):
        self.prepare()
        preload = {"LD_PRELOAD": f"{BUILD}/tests/service/libfull_disk.so", "SYNCLINE_FULL_DISK": "full"}
        with mock.patch.dict(os.environ, preload):
            hub = self.hub()
        hub.reaches("running")
        with self.verdicts_held():
            version = hub.edit({"line/1": {"quantity": 5}})
            Path("full").touch()
        self.assertIn("disk is full", hub.reaches("failing")["error"])
        self.assertIn("Check the free room", hub.doctor())
        self.assertBecomes(self.quantity, 5)
        os.remove("full")
        self.assertIsNone(hub.verdict(version))
        self.assertMirrors(hub)
        self.assertEqual(self.quantity(), 5)

    def test_an_expired_key_deletes_its_row(self):
        self.sql("CREATE TABLE session (id int PRIMARY KEY, until int); INSERT INTO session VALUES (1, 7)")
        self.prepare(table("session", MINE, allow=["update", "delete"]))
        Path("app.json").write_text(json.dumps({"customer/*": {"expire": {"session/*": {"at": "/until"}}}}))
        hub = self.hub("--rules", "app.json")
        hub.reaches("running")
        self.assertBecomes(lambda: self.sql("SELECT FROM session"), [])

    def test_another_hub_takes_the_bridge_over(self):
        self.prepare(TABLES + '[election]\nlease = "1s"\n')
        hubs = [self.hub(folder="a")]
        hubs += [self.hub("--join", hubs[0].address, folder=name) for name in "bc"]
        eventually(
            lambda: all(hub.bridge()["standby"] == 2 and hub.bridge()["state"] == "running" for hub in hubs)
        )
        # The first hub runs the bridge before the election is founded.
        agreed = lambda hub: hub.ask("GET", "/v1/status").body.get("agreed", [])  # noqa: E731
        eventually(lambda: all([len(each["voters"]) for each in agreed(hub)] == [3] for hub in hubs))
        first = eventually(lambda: next((hub for hub in hubs if hub.bridge()["here"]), None))
        hubs.remove(first)
        self.assertMirrors(hubs[0])
        first.kill()
        self.assertIsNone(hubs[0].verdict(hubs[0].edit({"line/1": {"quantity": 5}})))
        self.assertEqual(self.quantity(), 5)

    def test_a_silent_stream_shows_in_the_doctor_and_restarts_nothing(self):
        """The sender of WAL is as silent while it decodes a large transaction of other tables."""
        hub = self.running_hub(more='timeout = "1s"')
        senders = "SELECT active_pid FROM pg_replication_slots WHERE database = current_database()"
        [(sender,)] = self.sql(senders)
        failures = hub.bridge()["counts"]["failures"]
        os.kill(sender, signal.SIGSTOP)
        try:
            hub.edit({"invoice/1": {"note": "meanwhile"}})
            readers = "SELECT FROM pg_stat_activity WHERE usename = %s AND now() - xact_start > '2 s'"
            eventually(lambda: self.sql(readers, self.user))
            eventually(lambda: 'nothing has shown that the bridge "shop"' in " ".join(hub.doctor().split()))
        finally:
            os.kill(sender, signal.SIGCONT)
        self.pass_a_round(hub)
        self.assertEqual((self.sql(senders), hub.bridge()["counts"]["failures"]), ([(sender,)], failures))
        eventually(lambda: "unproven" not in hub.everything_said())

    @unittest.skipIf(IS_SMALL, "the scale is small")
    def test_a_frozen_hub_loses_its_slot_even_if_the_database_sets_no_timeout(self):
        self.sql(f"ALTER DATABASE {self.database} SET wal_sender_timeout = 0")
        hub = self.running_hub()
        hub.process.send_signal(signal.SIGSTOP)
        slots = "SELECT FROM pg_replication_slots WHERE database = current_database()"
        with mock.patch("harness.PATIENCE", 120):
            self.assertBecomes(lambda: self.sql(slots), [])
        self.sql("UPDATE invoice SET total = 1")
        hub.process.send_signal(signal.SIGCONT)
        self.assertMirrors(hub)


class OwnServer(PostgresCase):
    """These tests stop or change their server."""

    def restart_server(self):
        self.server.stop()
        self.server.start()
        self.admin = self.session()

    def test_a_server_beyond_loopback_needs_tls_unless_plaintext_is_allowed(self):
        servers = [f"0.0.0.0:{self.server.port}"]  # This is no loopback address, but the same server.
        self.prepare(servers=servers)
        hub = self.hub()
        self.assertIn("or set insecure-plaintext", hub.reaches("failing")["error"])
        hub.stop()
        self.assertMirrors(self.running_hub(more="insecure-plaintext = true", servers=servers))

    @needs("openssl")
    def test_an_authority_demands_tls_and_the_right_name(self):
        for name in ("server", "stranger"):
            request = f"req -x509 -newkey rsa:2048 -nodes -out {name}.crt -keyout {name}.key"
            subprocess.run(
                ["openssl", *request.split(), "-subj", "/CN=localhost"], check=True, capture_output=True
            )
        address = f"localhost:{self.server.port}"

        def refusal(authority, server):
            self.prepare(more=f'authority = "{authority}.crt"', servers=[server])
            return syncline("postgres", "check", "hub.toml").stderr

        self.assertIn("can't connect", refusal("server", address))
        for file in ("server.crt", "server.key"):
            os.chown(shutil.copy(file, self.server.data), self.server.data.stat().st_uid, -1)
        self.sql("ALTER SYSTEM SET ssl = on")
        self.restart_server()
        self.assertIn("certificate verify failed", refusal("stranger", address))
        self.assertIn("does not match host name", refusal("server", self.server.address))
        self.assertEqual(refusal("server", address), "")
        self.assertMirrors(self.hub())
        encrypted = "SELECT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = %s"
        self.assertEqual(self.sql(encrypted, self.user), [(True,)] * 3)

    def test_a_failover_loses_what_the_standby_missed_and_keeps_waiting_edits(self):
        self.prepare()
        standby = self.enterContext(PrivatePostgres(self.settings, primary=self.server))
        self.configure(servers=[standby.address, self.server.address])
        hub = self.hub()
        hub.reaches("running")
        standby.psql("ALTER SYSTEM SET primary_conninfo = ''")
        standby.stop()
        self.assertIsNone(hub.verdict(hub.edit({"customer/1": {"city": "Lost"}})))
        self.server.stop()
        self.addCleanup(self.server.start)
        version = hub.edit({"customer/1": {"state": "kept"}})
        standby.start()
        standby.psql("SELECT pg_promote()")
        self.admin = self.session(standby)
        self.assertIsNone(hub.verdict(version))
        self.assertMirrors(hub)
        self.assertEqual(self.sql("SELECT city, state FROM customer WHERE id = 1"), [("Kiel", "kept")])

    def test_two_bridges_give_each_edit_one_verdict_under_kills_pauses_and_restarts(self):
        self.sql("""ALTER TABLE invoice DROP CONSTRAINT invoice_note_key; CREATE TABLE audit (token text);
            GRANT INSERT ON audit TO PUBLIC;
            CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS
              'BEGIN INSERT INTO audit VALUES (NEW.note); RETURN NEW; END';
            CREATE TRIGGER audit AFTER INSERT OR UPDATE OF note ON invoice
              FOR EACH ROW EXECUTE FUNCTION audit()""")
        self.prepare(more='timeout = "2s"')
        # Each hub holds another further prefix of the bridge, so each has a job of its own.
        hubs = [self.hub("--keyspaces", "customer/", folder="first")]
        hubs.append(self.hub("--keyspaces", "customer/,catalog", "--join", hubs[0].address, folder="second"))
        for hub in hubs:
            self.assertTrue(hub.reaches("running")["here"])
        homes = [MINE, MINE, THEIRS]
        devices = [self.device(*hubs, folder=f"device{i}", keyspace=home) for i, home in enumerate(homes)]
        total = "SELECT sum(quantity) FROM line"
        before = self.sql(total)[0][0]
        tokens, faults = self.make_trouble(hubs, list(zip(devices, homes)), 300 if IS_SMALL else 3000)

        for device, home in zip(devices, homes):
            self.assertBecomes(lambda: device.waiting(home), [])
        for device, home in zip(devices, homes):
            self.assertMirrors(device, home)
        applied = [token for (token,) in self.sql("SELECT token FROM audit")]
        records = [json.loads(edit) for (edit,) in self.sql("SELECT edit FROM syncline.rejected")]
        rejected = [record["rows"][0]["new"]["note"] for record in records]
        print(f"\n{len(applied)} applied, {len(rejected)} rejected, {dict(faults)}", file=sys.stderr)
        self.assertEqual(sorted(applied + rejected), sorted(tokens))
        self.assertEqual(self.sql(total)[0][0] - before, len(applied))
        self.assertTrue(applied and rejected)
        shown = lambda: len(devices[0].rejections(MINE) + devices[2].rejections(THEIRS))  # noqa: E731
        self.assertBecomes(shown, len(rejected))

    def make_trouble(self, hubs, devices, turns):
        """Each edit writes a token, and adds 1 to the sum of the quantities. Returns the tokens."""
        dice, tokens, faults = random.Random(1), [], collections.Counter()
        for turn in range(turns):
            hub, (device, home) = dice.choice(hubs), dice.choice(devices)
            if turn % 10 == 0:
                self.let_the_bridges_work()
            if turn % 100 == 55:
                self.restart_server()
                faults["restarts"] += 1
            elif turn % 40 == 21:
                hub.kill()
                hub.start()
                faults["kills"] += 1
            elif turn % 20 == 3:
                hub.process.send_signal(signal.SIGSTOP)
                faults["pauses"] += 1
            elif turn % 20 == 9:
                for each in hubs:
                    each.process.send_signal(signal.SIGCONT)
            elif dice.random() < 0.15:
                change = dice.choice(["customer_id = 3 - customer_id", "total = total + 1"])
                any_row = "SELECT id FROM invoice ORDER BY random() LIMIT 1 FOR UPDATE SKIP LOCKED"
                self.sql(f"UPDATE invoice SET {change} WHERE id = ({any_row})")
            else:
                tokens.append(f"edit {turn}")
                self.add_one(device, home, dice, turn, tokens[-1])
        return tokens, faults

    def let_the_bridges_work(self):
        """Waits for a verdict, but not long, because a hub may be paused."""
        progress, until = "SELECT sum(counter) FROM syncline.cursors", time.monotonic() + 0.5
        before = self.sql(progress)
        eventually(lambda: self.sql(progress) != before or time.monotonic() > until)

    def add_one(self, device, home, dice, turn, token):
        invoice = {"note": token, "total": -1 - turn if dice.random() < 0.1 else turn}
        lines = sorted(device.documents(home, prefix="line/").items())
        if lines and dice.random() < 0.8:
            key, line = dice.choice(lines)
            operations = [
                {"document": f"invoice/{line['invoice_id']}", "patch": replacements(invoice)},
                {"document": key, "patch": replacements({"quantity": line["quantity"] + 1}, line)},
            ]
            if device.ask("POST", "/v1/update", operations, keyspace=home).status == 200:
                return
        invoice["customer_id"] = int(home[-1])
        device.edit(
            {f"invoice/{-1 - turn}": invoice, f"line/{-1 - turn}": {"invoice_id": -1 - turn, "quantity": 1}},
            home,
        )


def replacements(members, before=None):
    """Returns a JSON Patch that fails if the row is gone, or no longer has the values of `before`."""
    tests = [{"op": "test", "path": f"/{name}", "value": before[name]} for name in members if before]
    return tests + [{"op": "replace", "path": f"/{name}", "value": value} for name, value in members.items()]


if __name__ == "__main__":
    unittest.main()

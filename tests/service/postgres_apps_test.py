"""What existing apps need of PostgreSQL's bridge: references, row security, sequences and migrations."""

import re
import unittest
from pathlib import Path

from harness import ROOT, eventually
from postgres_rig import ALL, BY_CUSTOMER, MINE, THEIRS, PostgresCase, table

CARDS = """CREATE TABLE card (id int PRIMARY KEY, customer_id int); INSERT INTO card VALUES (1, 1), (2, 2);"""
SUBJECT = "current_setting('request.jwt.claims')::jsonb ->> 'sub'"


class References(PostgresCase):
    def test_one_to_a_table_outside_of_the_bridge_waits_for_its_rule(self):
        self.sql(CARDS + "ALTER TABLE invoice ADD card_id int REFERENCES card")
        invoices = table("invoice", BY_CUSTOMER, allow=ALL)
        hub = self.running_hub(invoices)
        self.assertEqual(re.findall(r'the reference "(\w+)".* has no rule', self.check()), ["card_id"])
        self.assertIsNone(hub.code({"invoice/-1": {"customer_id": 1}}))
        version = hub.edit({"invoice/2": {"card_id": 1}})
        eventually(lambda: "to public.card has no rule" in hub.doctor())
        for more, codes in [
            (table("card", BY_CUSTOMER, None, mirror=False), ["denied", None]),
            ('references = { card_id = "any" }', [None, None]),
            ('references = { card_id = "same" }', ["denied"]),
        ]:
            hub.stop()
            self.prepare(invoices + more)
            hub.start()
            self.assertIsNone(hub.verdict(version))
            self.assertEqual([hub.code({"invoice/1": {"card_id": id}}) for id in (2, 1)[: len(codes)]], codes)
            self.assertEqual((hub.documents(prefix="card/"), hub.code({"card/3": {}})), ({}, "invalid"))
        self.assertEqual(self.sql("SELECT FROM pg_publication_tables WHERE tablename = 'card'"), [])

    def test_those_of_partitions_and_computed_columns_are_checked_if_they_change(self):
        self.sql(f"""{CARDS} CREATE TABLE fee (id int PRIMARY KEY, customer_id int DEFAULT 1, card_id int,
              item int, body jsonb, spare int GENERATED ALWAYS AS ((body ->> 'card')::int) STORED
              REFERENCES card) PARTITION BY LIST (id);
            CREATE TABLE fee1 PARTITION OF fee
              (FOREIGN KEY (card_id) REFERENCES card, FOREIGN KEY (item) REFERENCES card) FOR VALUES IN (1);
            CREATE TABLE fee2 PARTITION OF fee (FOREIGN KEY (item) REFERENCES invoice) DEFAULT;
            INSERT INTO fee VALUES (3, 1, 2)""")
        parents = table("card", BY_CUSTOMER) + table("invoice", BY_CUSTOMER)
        hub = self.running_hub(parents + table("fee", BY_CUSTOMER, allow=ALL))
        for rows, code in [
            ({"fee/1": {"card_id": 2}}, "denied"),
            ({"fee/2": {"card_id": 2}}, "denied"),
            ({"fee/1": {"item": 2}}, "denied"),
            ({"fee/2": {"item": 2}}, None),
            ({"fee/3": {"body": {"card": 2}}}, "denied"),
            ({"fee/3": {"body": {"card": 1}}}, None),
        ]:
            self.assertEqual(hub.code(rows), code, rows)

    def test_a_delete_cascades_into_another_keyspace_only_if_the_reference_allows_it(self):
        self.sql("""CREATE TABLE folder (id int PRIMARY KEY, customer_id int,
              above int REFERENCES folder ON DELETE CASCADE);
            CREATE TABLE page (id text PRIMARY KEY, folder int REFERENCES folder ON DELETE CASCADE);
            CREATE TABLE link (id int PRIMARY KEY, customer_id int,
              page text REFERENCES page ON DELETE SET NULL);
            INSERT INTO folder VALUES (1, 1, NULL), (2, 2, 1), (3, 1, NULL), (4, 1, 3), (5, 1, 5), (6, 1, 5);
            INSERT INTO page VALUES ('a', 4), ('b', 6); INSERT INTO link VALUES (1, 2, 'a'), (2, 1, 'b')""")
        tables = table("folder", BY_CUSTOMER, allow=ALL) + table("page", via="folder")
        hub = self.running_hub(tables + table("link", BY_CUSTOMER))
        self.assertEqual([hub.code({f"folder/{id}": None}) for id in (1, 3, 5)], ["denied", "denied", None])
        self.assertEqual(self.sql("SELECT id FROM folder ORDER BY id"), [(1,), (2,), (3,), (4,)])
        self.assertEqual(self.sql("SELECT page FROM link ORDER BY id"), [("a",), (None,)])
        hub.stop()
        self.prepare(tables + table("link", BY_CUSTOMER, references={"page": "any"}))
        hub.start()
        self.assertEqual([hub.code({f"folder/{id}": None}) for id in (1, 3)], ["denied", None])

    def test_an_edit_waits_for_a_row_that_arrives_later_in_another_keyspace(self):
        self.sql("""CREATE TABLE tag (id int PRIMARY KEY, user_id text);
            ALTER TABLE invoice ADD tag_id int REFERENCES tag""")
        self.prepare(table("tag", "user/{user_id}", allow=ALL) + table("invoice", BY_CUSTOMER, allow=ALL))
        hub = self.hub("--dev")
        hub.reaches("running")
        self.assertEqual(hub.code({"invoice/2": {"tag_id": 1}}), "23503")  # The hub is no user.
        ada = self.user_device(hub, "ada")
        version = ada.edit({"invoice/1": {"tag_id": 1}})
        eventually(lambda: "may still arrive" in Path("hub.log").read_text())
        self.assertIsNone(hub.code({"tag/1": {"user_id": "ada"}}, "user/ada"))
        self.assertIsNone(ada.verdict(version))

    def test_children_are_read_again_only_if_their_parent_moves(self):
        self.sql("CREATE TYPE step AS ENUM ('old'); ALTER TABLE line ADD state step DEFAULT 'old'")
        hub = self.running_hub()
        self.pass_a_round(hub)
        self.sql("ALTER TYPE step RENAME VALUE 'old' TO 'new'")  # Only a read of the rows shows this.
        self.assertIsNone(hub.code({"invoice/1": {"note": "stays"}}))
        self.assertEqual(hub.document("line/1")["state"], "old")
        self.sql("UPDATE invoice SET customer_id = 2 WHERE id = 1")
        self.assertBecomes(lambda: (hub.document("line/1", THEIRS) or {}).get("state"), "new")
        self.assertIsNone(hub.document("line/1"))

    def test_a_user_references_the_own_account_and_what_was_visible_before_the_edit(self):
        self.sql(f"""CREATE TABLE account (id text PRIMARY KEY); INSERT INTO account VALUES ('ada'), ('bob');
            CREATE TABLE project (id int PRIMARY KEY, owner text);
            INSERT INTO project VALUES (1, 'ada'), (2, 'bob');
            CREATE TABLE pin (id int PRIMARY KEY, customer_id int DEFAULT 1, project int REFERENCES project,
              author text REFERENCES account ON DELETE CASCADE); INSERT INTO pin VALUES (0);
            CREATE POLICY seen ON project FOR SELECT
              USING (owner = {SUBJECT} OR id IN (SELECT pin.project FROM pin))""")
        tables = table("account", "user/{id}", allow=["delete"])
        tables += table("pin", BY_CUSTOMER, allow=ALL, references={"project": "visible"})
        self.prepare(tables, f'write-role = "app{self.user}"')
        self.assertRegex(self.check(), r'reaches all rows of "public.project"')
        stopped = self.hub(folder="stopped")
        self.assertIn("no row security", stopped.reaches("failing")["error"])
        stopped.stop()
        self.sql("ALTER TABLE project ENABLE ROW LEVEL SECURITY")
        self.prepare(tables, f'write-role = "app{self.user}"')
        self.assertNotIn("reaches all rows", self.check())
        hub = self.hub("--dev")
        hub.reaches("running")
        ada = self.user_device(hub, "ada")
        for writer, row, code in [
            (ada, {"author": "bob"}, "denied"),
            (hub, {"author": "ada"}, "denied"),
            (ada, {"project": 2}, "denied"),
            (hub, {"project": 1}, "denied"),
            (ada, {"project": 1, "author": "ada"}, None),
        ]:
            self.assertEqual(writer.code({"pin/1" if writer is ada else "pin/2": row}), code, row)


class RowSecurity(PostgresCase):
    def test_a_policy_that_tells_the_rows_of_a_keyspace_apart_stops_the_bridge(self):
        self.sql(f"""ALTER TABLE invoice ENABLE ROW LEVEL SECURITY;
            CREATE POLICY tenant ON invoice USING (customer_id::text = {SUBJECT}) WITH CHECK (total > 0);
            CREATE POLICY unpaid ON invoice FOR DELETE USING (total = 0)""")
        hub = self.running_hub(table("invoice", BY_CUSTOMER))
        for test in f"note = {SUBJECT}", f"to_jsonb(invoice) ->> 'note' = {SUBJECT}":
            self.sql(f"DROP POLICY IF EXISTS own ON invoice; CREATE POLICY own ON invoice USING ({test})")
            self.assertRegex(self.check(), '(?s)its policy "own" hides.*ignore-read-policies')
        self.sql("INSERT INTO invoice VALUES (7, 1, 'ada')")
        self.assertIn('its policy "own" hides', hub.reaches("failing")["error"])
        self.assertIsNone(hub.document("invoice/7"))
        hub.stop()
        self.prepare(table("invoice", BY_CUSTOMER, ignore_read_policies=True))
        hub.start()
        eventually(lambda: hub.document("invoice/7"))

    def test_policies_see_each_proven_user_and_no_edit_inherits_a_setting(self):
        self.sql(f"""CREATE TABLE memo (id int PRIMARY KEY, customer_id int DEFAULT 1,
              owner text DEFAULT {SUBJECT}, seen text DEFAULT current_setting('app.seen', true));
            ALTER TABLE memo ENABLE ROW LEVEL SECURITY; INSERT INTO memo VALUES (0, 1, 'bob', '');
            CREATE POLICY own ON memo USING (owner IS NOT DISTINCT FROM {SUBJECT})""")
        memos = table("memo", BY_CUSTOMER, allow=ALL, ignore_read_policies=True)
        self.prepare(memos)
        self.assertIn('edits would bypass the row security of the table "memo"', self.check())
        stopped = self.hub(folder="stopped")
        self.assertIn("row security", stopped.reaches("failing")["error"])
        stopped.stop()
        self.prepare(memos, f'write-role = "{self.user}"')
        self.assertRegex(self.check(), '(?s)is ready.*edits bypass the row security of the table "memo"')
        self.prepare(memos, f'write-role = "app{self.user}"\nbefore-edit = "public.enter"')
        self.assertIn("can't call the function public.enter(text, text)", self.check())
        self.sql("""CREATE FUNCTION enter(id text, keyspace text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
            IF keyspace = 'customer/2' THEN RAISE 'closed'; END IF;
            IF id IS NOT NULL THEN PERFORM set_config('app.seen', id || keyspace, false); END IF; END $$""")
        hub = self.hub("--dev")
        hub.reaches("running")
        ada = self.user_device(hub, "ada")
        with self.verdicts_held():
            ada.edit({"memo/1": {}})
            eventually(hub.waiting)
            version = hub.edit({"memo/2": {}})
        self.assertIsNone(hub.verdict(version))
        written = self.sql("SELECT owner, seen FROM memo WHERE id > 0 ORDER BY id")
        self.assertEqual(written, [("ada", "ada" + MINE), (None, "")])
        self.assertEqual(ada.document("memo/0")["owner"], "bob")  # Policies filter no reads.
        self.assertEqual((ada.code({"memo/0": None}), hub.code({"memo/1": None})), ("denied", "denied"))
        self.assertEqual(hub.code({"memo/3": {"customer_id": 2}}, THEIRS), "P0001")

    def test_an_edit_gets_the_zone_of_its_role_and_check_names_other_settings(self):
        role = f"app{self.user}"
        self.sql("ALTER TABLE invoice ALTER note SET DEFAULT current_setting('timezone')")
        hub = self.running_hub(more=f'write-role = "{role}"')
        self.sql(f"""ALTER ROLE {role} SET timezone = 'Europe/Oslo'; ALTER ROLE {role} SET app.mode = 'x';
            ALTER ROLE {role} IN DATABASE {self.database} SET timezone = 'Asia/Tokyo'""")
        self.assertIsNone(hub.code({"invoice/-1": {"customer_id": 1}}))
        self.assertEqual(hub.document("invoice/-1")["note"], "Asia/Tokyo")
        self.assertIn(f'settings of the role "{role}": app.mode', self.check())

    def test_the_function_of_the_manual_sets_the_tenant(self):
        more = f'write-role = "app{self.user}"\nbefore-edit = "syncline.before_edit"'
        self.sql("""ALTER TABLE invoice ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON invoice USING (customer_id = current_setting('app.tenant')::int)""")
        self.prepare(more=more)
        self.sql(re.search(r"(?s)```sql\n(.*?)```", (ROOT / "docs/bridges/postgres-apps.md").read_text())[1])
        hub = self.hub()
        self.assertEqual([hub.code({"invoice/-1": {"customer_id": id}}) for id in (2, 1)], ["42501", None])


class Migrations(PostgresCase):
    def test_edits_that_waited_survive_renamed_and_dropped_columns(self):
        hub = self.running_hub()
        device = self.device(hub)
        hub.stop()
        versions = [device.edit({"invoice/1": {"note": "kept", "total": "5"}, "line/1": {"quantity": 3}})]
        versions.append(device.edit({"invoice/-1": {"customer_id": 1, "note": "new"}}))
        self.sql("""ALTER TABLE invoice RENAME note TO remark; ALTER TABLE invoice DROP total;
            ALTER TABLE line ADD amount int DEFAULT 10, DROP quantity""")
        counted = {"counters": ["amount"], "renamed": {"quantity": "amount"}}
        self.configure(
            table("customer", "customer/{id}", ["id"])
            + table("invoice", BY_CUSTOMER, allow=ALL, renamed={"total": ""})
            + table("line", via="invoice_id", allow=ALL, **counted)
        )
        hub.start()
        self.assertEqual([device.verdict(each) for each in versions], [None, None])
        remarks = self.sql("SELECT remark FROM invoice WHERE id < 2 ORDER BY 1")
        self.assertEqual(remarks, [("kept",), ("new",)])
        self.assertEqual(device.document("line/1")["amount"], 12)
        self.assertNotIn("note", device.document("invoice/1"))
        self.assertEqual(device.code({"line/1": {"quantity": 4}}), "changed")
        self.assertEqual(device.code({"invoice/1": {"note": "a", "remark": "b"}}), "denied")

    def test_edits_go_on_after_a_column_that_a_trigger_reads_gets_another_type(self):
        self.sql("""CREATE TABLE history (quantity bigint);
            CREATE FUNCTION note() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS $$
              BEGIN INSERT INTO history VALUES (NEW.quantity); RETURN NEW; END $$;
            CREATE TRIGGER note AFTER UPDATE ON line FOR EACH ROW EXECUTE FUNCTION note()""")
        hub = self.running_hub()
        self.assertIsNone(hub.code({"line/1": {"quantity": 2}}))
        self.sql("ALTER TABLE line ALTER quantity TYPE bigint")
        self.assertIsNone(hub.code({"line/2": {"quantity": 3}}))
        self.assertEqual(self.sql("SELECT quantity FROM history ORDER BY 1"), [(2,), (3,)])

    def test_edits_and_leases_survive_a_renamed_table_that_keeps_its_keys(self):
        hub = self.running_hub(table("invoice", BY_CUSTOMER, allow=ALL, lease_ids=1))
        self.assertIsNone(hub.code({"syncline.ids/a": {"table": "invoice"}}))
        device = self.device(hub)
        hub.stop()
        version = device.edit({"invoice/1": {"note": "kept"}, "invoice/4": {"customer_id": 1}})
        self.sql("ALTER TABLE invoice RENAME TO bill")
        bills = table("bill", BY_CUSTOMER, allow=ALL, lease_ids=1, key_name="invoice")
        self.prepare(bills)
        hub.start()
        word = re.search(r'confirm = "\w+"', hub.reaches("failing")["error"])[0]
        hub.stop()
        self.configure(bills, word)
        hub.start()
        self.assertIsNone(device.verdict(version))
        self.assertEqual(self.sql("SELECT count(*) FROM bill WHERE note = 'kept' OR id = 4"), [(2,)])
        self.assertIsNone(device.code({"syncline.ids/b": {"table": "invoice"}}))

    def test_edits_and_leases_survive_a_renamed_table_whose_keys_change(self):
        hub = self.running_hub(table("invoice", BY_CUSTOMER, allow=ALL, lease_ids=2))
        self.assertIsNone(hub.code({"syncline.ids/a": {"table": "invoice"}}))
        device = self.device(hub)
        hub.stop()
        version = device.edit({"invoice/1": {"note": "kept"}, "invoice/4": {"customer_id": 1}})
        self.sql("ALTER TABLE invoice RENAME TO bill")
        bills = table("bill", BY_CUSTOMER, allow=ALL, lease_ids=2)
        self.prepare(bills)
        hub.start()
        error = hub.reaches("failing")["error"]
        self.assertIn('give it key-name = "invoice"', error)
        hub.stop()
        self.configure(bills, re.search(r'confirm = "\w+"', error)[0])
        hub.start()
        self.assertIsNone(device.verdict(version))
        self.assertEqual(device.document("bill/1")["note"], "kept")
        self.assertBecomes(lambda: set(device.documents()), {"bill/1", "bill/2", "bill/4", "syncline.ids/a"})
        self.sql("ALTER TABLE bill ADD place int")
        self.assertIsNone(device.code({"bill/5": {"customer_id": 1}, "syncline.ids/b": {"table": "invoice"}}))
        self.assertEqual(device.code({"bill/6": {"customer_id": 1}, "invoice/6": {}}), "invalid")

        hub.stop()  # A new table takes the former name.
        self.sql("CREATE TABLE invoice (id int PRIMARY KEY, customer_id int DEFAULT 1)")
        self.prepare(bills + table("invoice", BY_CUSTOMER, allow=ALL))
        hub.start()
        self.assertIsNone(device.code({"invoice/7": {}}))
        self.assertEqual(self.sql("SELECT id FROM invoice"), [(7,)])

    def test_no_edit_overwrites_another_column_that_has_got_its_name(self):
        self.sql("ALTER TABLE invoice ADD body text DEFAULT 'kept'")
        hub = self.running_hub(table("invoice", BY_CUSTOMER, allow=ALL))
        device = self.device(hub)
        hub.stop()
        versions = [device.edit({f"invoice/{id}": {"customer_id": 1, "note": "a"}}) for id in (1, -1)]
        device.stop()
        self.sql("ALTER TABLE invoice RENAME note TO remark; ALTER TABLE invoice RENAME body TO note")
        hub.start()
        eventually(lambda: "remark" in hub.document("invoice/2"))
        hub.stop()
        device.start()
        versions.append(device.edit({"invoice/2": {"note": "later, but still offline"}}))
        hub.start()
        for version in versions:
            self.assertIn('may mean another column by "note"', device.verdict(version)["reason"])
        self.assertEqual(self.sql("SELECT DISTINCT note FROM invoice"), [("kept",)])
        self.assertIsNone(device.code({"invoice/1": {"note": "seen"}}))
        hub.stop()
        version = device.edit({"invoice/1": {"note": "last"}})
        self.sql("UPDATE invoice SET note = 'first'")
        self.configure(table("invoice", BY_CUSTOMER, allow=ALL, renamed={"note": "note"}))
        hub.start()
        self.assertIsNone(device.verdict(version))


class Sequences(PostgresCase):
    def test_the_rejection_of_a_uuid_in_upper_case_says_so(self):
        self.sql("CREATE TABLE memo (id uuid PRIMARY KEY, customer_id int DEFAULT 1)")
        hub = self.running_hub(table("memo", BY_CUSTOMER, allow=ALL))
        version = hub.edit({"memo/ABCDEF00-0000-4000-8000-000000000000": {}})
        self.assertIn("write a uuid in lower case", hub.verdict(version)["reason"])

    def test_a_deleted_document_with_a_generated_member_can_be_put_back(self):
        self.sql("ALTER TABLE line ADD twice int GENERATED ALWAYS AS (2 * quantity) STORED")
        hub = self.running_hub()
        line = hub.document("line/2")
        self.assertEqual([hub.code({"line/2": each}) for each in (None, line | {"twice": 9})], [None, None])
        self.assertEqual(hub.document("line/2"), line)

    def test_check_warns_of_a_unique_number_that_devices_can_take_from_its_sequence(self):
        self.sql("""ALTER TABLE invoice ADD number serial UNIQUE, ADD place serial,
            ADD fixed int GENERATED ALWAYS AS IDENTITY UNIQUE; ALTER TABLE product ADD code serial UNIQUE""")
        self.prepare()
        self.assertEqual(re.findall(r'future value of the sequence of "(\w+)"', self.check()), ["number"])

    def test_a_keyspace_inserts_only_the_ids_that_it_has_leased_or_deleted(self):
        self.sql("""CREATE TABLE site (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY CHECK (id > 0),
            customer_id int DEFAULT 1); INSERT INTO site DEFAULT VALUES""")
        tables = "".join(table(name, BY_CUSTOMER, allow=ALL, lease_ids=2) for name in ("site", "invoice"))
        hub = self.running_hub(tables, f'write-role = "app{self.user}"')
        for name, ids in [("site", ["2", "3"]), ("invoice", ["4", "5"])]:
            self.assertIsNone(hub.code({f"syncline.ids/{name}": {"table": name}}))
            self.assertEqual(hub.document(f"syncline.ids/{name}"), {"table": name, "ids": ids})
        for rows, keyspace, code in [
            ({"site/2": {"customer_id": 2}}, THEIRS, "denied"),
            ({"site/4": {}}, MINE, "denied"),
            ({"syncline.ids/site": {"ids": ["4"]}}, MINE, "denied"),
            ({"syncline.ids/a": {"table": "site", "ids": ["4"]}}, MINE, "denied"),
            ({"syncline.ids/a": {"table": "line"}}, MINE, "denied"),
            ({f"syncline.ids/{name}": {"table": "site"} for name in "ab"}, MINE, "denied"),
            ({"site/2": {}, "site/1": None, "syncline.ids/site": None}, MINE, None),
            ({"site/3": {}}, MINE, "denied"),
            ({"site/1": {"customer_id": 2}}, THEIRS, "denied"),
            ({"site/1": {}}, MINE, None),
        ]:
            self.assertEqual(hub.code(rows, keyspace), code, rows)
        with self.verdicts_held():
            versions = [hub.edit({"site/4": each}) for each in ({}, None, {})]
        self.assertEqual(hub.verdict(versions[2])["code"], "denied")  # That delete has found no row.
        self.assertEqual(self.sql("INSERT INTO site DEFAULT VALUES RETURNING id"), [(4,)])
        self.sql("INSERT INTO syncline.ids SELECT n, %s, 'site', '{}' FROM generate_series(2, 1000) n", MINE)
        self.assertIn("1000 leases", hub.verdict(hub.edit({"syncline.ids/a": {"table": "site"}}))["reason"])


if __name__ == "__main__":
    unittest.main()

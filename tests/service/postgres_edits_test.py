"""A real PostgreSQL judges edits: constraints, tenants, roles, and what must wait."""

import json
import unittest
from pathlib import Path

from harness import also_on_websockets, eventually, syncline
from postgres_rig import ALL, BY_CUSTOMER, MINE, TABLES, THEIRS, PostgresCase, Replica, table

LINE = {"product_id": 1, "quantity": 1}


class Edits(PostgresCase):
    def judge(self, replica, rows, code=None, reason=""):
        """Makes an edit, and checks its verdict and that the documents equal the rows afterwards."""
        rejection = replica.verdict(replica.edit(rows))
        self.assertEqual(rejection and rejection["code"], code, rejection)
        self.assertIn(reason, rejection["reason"] if rejection else "")
        self.assertEqual(replica.documents(), self.rows(MINE))
        return rejection

    def race(self, hub, rows, sql):
        """Lets the backend write between an edit and its verdict. Returns the code of that."""
        with self.verdicts_held():
            version = hub.edit(rows)
            self.sql(sql)
            self.pass_a_round(hub)
        rejection = hub.verdict(version)
        self.assertMirrors(hub)
        return rejection and rejection["code"]

    @also_on_websockets
    def test_offline_edits_get_their_verdicts_and_a_rejection_can_be_dismissed(self):
        hub = self.running_hub()
        device = self.device(hub)
        hub.stop()
        bad = device.edit({"invoice/1": {"total": "-1"}, "customer/1": {"city": "Bonn"}})
        good = device.edit({"invoice/1": {"note": "later"}})
        self.assertEqual(len(device.waiting()), 2)
        hub.start()
        self.assertIsNone(device.verdict(good))
        rejection = device.verdict(bad)
        self.assertEqual(rejection["reason"], 'invoice/1 breaks the constraint "not_negative"')
        self.assertEqual((rejection["code"], "Bonn" in json.dumps(rejection["rows"])), ("23514", True))
        self.assertEqual(self.sql("SELECT note, total FROM invoice WHERE id = 1"), [("later", 10)])
        self.assertEqual(
            (device.documents(), device.document("customer/1")["city"]), (self.rows(MINE), "Kiel")
        )

        eventually(lambda: "1 rejection that no app has dismissed" in hub.doctor())
        self.assertIn("1 rejection is open", syncline("--data", "hub", "status").stdout)
        for name in ("open_rejections", "accepted_total", "rejected_total"):
            line = f'syncline_bridge_{name}{{bridge="shop",kind="postgres"}} 1\n'
            eventually(lambda: line in hub.ask("GET", "/metrics").body)
        device.cli("dismiss-rejection", MINE, rejection["id"])
        self.assertBecomes(lambda: self.sql("SELECT FROM syncline.rejected"), [])
        self.assertBecomes(lambda: (device.waiting(), device.rejections()), ([], []))
        self.assertBecomes(lambda: hub.bridge()["levels"]["open_rejections"], 0)
        self.assertEqual(device.verdict(bad)["code"], "23514")

    def test_the_rows_of_an_edit_find_an_order_that_the_constraints_take(self):
        hub = self.running_hub()
        self.judge(hub, {"line/-1": {"invoice_id": -1, **LINE}, "invoice/-1": {"customer_id": 1}})
        self.judge(hub, {"invoice/-1": None, "line/-1": None})
        self.judge(hub, {"invoice/-1": {"customer_id": 1, "replaces": -2}, "invoice/-2": {"customer_id": 1}})
        circle = {
            "invoice/-3": {"customer_id": 1, "follows": -4},
            "invoice/-4": {"customer_id": 1, "follows": -3},
        }
        self.judge(hub, circle)
        self.judge(hub, {"invoice/-1": {"note": "x"}})
        self.judge(hub, {"invoice/-5": {"customer_id": 1, "note": "x"}, "invoice/-1": None})
        self.judge(hub, {"invoice/-6": {"customer_id": 1, "follows": 99}}, "23503", "invoice_follows_fkey")
        self.judge(hub, {"invoice/1": None}, "23503", "line_invoice_id_fkey")
        self.judge(hub, {f"line/{-i}": {"invoice_id": 1, **LINE} for i in range(1, 700)})
        chain = {f"invoice/{-i}": {"customer_id": 1, "replaces": -i - 1} for i in range(100, 400)}
        self.judge(hub, chain | {"invoice/-400": {"customer_id": 1}})
        self.judge(hub, {f"invoice/{-i}": {"note": str(i)} for i in range(100, 130)})
        self.judge(hub, {f"invoice/{-i}": {"note": str(i + 1)} for i in range(100, 130)})
        self.judge(hub, dict.fromkeys([*chain, "invoice/-400"]))

    def test_a_counter_takes_no_difference_from_a_rejected_value(self):
        self.sql("ALTER TABLE line ADD CHECK (quantity <= 50)")
        hub = self.running_hub()
        with self.verdicts_held():
            versions = [hub.edit({"line/2": {"quantity": each}}) for each in (99, 9, 10)]
        self.assertEqual([hub.verdict(each)["code"] for each in versions], ["23514", "changed", "changed"])
        self.judge(hub, {"line/2": {"quantity": 9}})
        self.assertIsNone(self.race(hub, {"line/2": {"quantity": 10}}, "UPDATE line SET quantity = 20"))
        self.assertEqual(hub.document("line/2")["quantity"], 21)

    def test_edits_that_build_on_a_rejected_insert_leave_the_real_row_alone(self):
        hub = self.running_hub()
        row = {"customer_id": 1, "note": "same"}
        with self.verdicts_held():
            versions = [hub.edit({"invoice/-1": each}) for each in (row, {"note": "mine"}, None)]
            retried = [row | {"total": -1}, None, {"customer_id": 1}, {"total": 1}]
            versions += [hub.edit({"invoice/-2": each}) for each in retried]
            self.sql("INSERT INTO invoice VALUES (-1, 1, 'same')")
            self.pass_a_round(hub)
        codes = [(hub.verdict(each) or {}).get("code") for each in versions]
        self.assertEqual(codes, ["23505", "changed", "changed", "23514", None, None, None])
        self.assertEqual(hub.document("invoice/-1")["note"], "same")
        self.judge(hub, {"invoice/-1": {"note": "seen"}})
        self.judge(hub, {"invoice/-1": None})

    def test_they_also_do_if_the_writer_has_missed_the_verdict(self):
        hub = self.running_hub()
        device = self.device(hub)
        with self.verdicts_held():
            device.edit({"invoice/-1": {"customer_id": 1, "note": "mine"}})
            eventually(hub.waiting)
            device.stop()
            self.sql("INSERT INTO invoice VALUES (-1, 1, 'real', 5)")
        eventually(hub.rejections)
        hub.stop()
        device.start()
        late = [{"note": "a"}, {"note": "b"}, {"total": 1}, None]
        versions = [device.edit({"invoice/-1": each}) for each in late]
        hub.start()
        self.assertEqual([(device.verdict(each) or {}).get("code") for each in versions], ["changed"] * 4)
        self.judge(device, {"invoice/-1": {"note": "seen"}})

    def test_a_guard_takes_no_default_or_trigger_of_the_own_edit_for_a_change(self):
        self.sql("""ALTER TABLE invoice ALTER total SET DEFAULT 0;
            CREATE FUNCTION loud() RETURNS trigger LANGUAGE plpgsql AS
              'BEGIN NEW.note = upper(NEW.note); RETURN NEW; END';
            CREATE TRIGGER loud BEFORE UPDATE ON invoice FOR EACH ROW EXECUTE FUNCTION loud()""")
        hub = self.running_hub(table("invoice", BY_CUSTOMER, allow=ALL, guarded=["total", "note"]))
        holder = self.session()
        holder("BEGIN; SELECT FROM invoice WHERE id = 1 FOR UPDATE")
        with self.verdicts_held():
            edits = [{"customer_id": 1}, {"total": 5}, {"note": "a"}, {"note": "b"}, None, {"customer_id": 1}]
            versions = [hub.edit({"invoice/-1": each}) for each in edits]
            late = hub.edit({"invoice/-1": {"total": 5}, "invoice/1": {"total": 5}})
        self.assertEqual([hub.verdict(each) for each in versions], [None] * 6)
        holder("UPDATE invoice SET total = 7 WHERE id = -1; COMMIT")
        self.assertEqual(hub.verdict(late)["code"], "changed")

    def test_a_rejection_names_the_obstacle_and_not_the_cascade_of_another_order(self):
        self.sql("""UPDATE invoice SET note = 'x' WHERE id = 1;
            ALTER TABLE line DROP CONSTRAINT line_invoice_id_fkey,
              ADD FOREIGN KEY (invoice_id) REFERENCES invoice ON DELETE CASCADE""")
        rows = {"invoice/-1": {"customer_id": 1, "note": "x"}, "line/1": {"invoice_id": -1}}
        self.judge(self.running_hub(), rows | {"invoice/1": None}, "23505", "invoice_note_key")

    def test_a_trigger_may_skip_a_write_that_row_security_and_guards_let_pass(self):
        self.sql("""CREATE FUNCTION soft() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
              'BEGIN UPDATE line SET quantity = 0 WHERE id = OLD.id; RETURN NULL; END';
            CREATE TRIGGER soft BEFORE DELETE ON line FOR EACH ROW EXECUTE FUNCTION soft();
            CREATE TRIGGER same BEFORE UPDATE ON customer FOR EACH ROW
              EXECUTE FUNCTION suppress_redundant_updates_trigger();
            ALTER TABLE line ENABLE ROW LEVEL SECURITY; CREATE POLICY live ON line USING (quantity > 0);
            CREATE POLICY cheap ON line AS RESTRICTIVE FOR DELETE
              USING (EXISTS (SELECT FROM invoice i WHERE i.id = invoice_id AND total < 15))""")
        tables = TABLES + "ignore-read-policies = true\n"  # The last table is line.
        hub = self.running_hub(tables, more=f'write-role = "app{self.user}"')
        for column, code in [("city", None), ("email", "changed")]:
            same = f"UPDATE customer SET {column} = 'x'"
            self.assertEqual(self.race(hub, {"customer/1": {column: "x"}}, same), code)
        self.judge(hub, {"line/1": None, "line/2": None}, "denied", "line/2")
        self.judge(hub, {"line/1": None})
        self.assertEqual(self.sql("SELECT quantity FROM line ORDER BY id"), [(0,), (2,), (3,)])
        self.judge(hub, {"line/1": {"quantity": 4}}, "denied")

    def test_each_wrong_edit_is_rejected_whole_with_a_reason_and_no_other_value(self):
        self.sql("""ALTER TABLE invoice ADD size int GENERATED ALWAYS AS (length(note)) STORED;
            CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              IF NEW.quantity > 50 THEN RAISE 'too many' USING DETAIL = 'own secret'; END IF;
              IF NEW.quantity = 13 THEN PERFORM secret::int FROM customer WHERE id = 2; END IF;
              NEW.product_id = 1; RETURN NEW; END $$;
            CREATE TRIGGER guard BEFORE UPDATE ON line FOR EACH ROW EXECUTE FUNCTION guard()""")
        hub = self.running_hub()
        for rows, code, reason in [
            ({"customer/1": {"city": "far too long"}}, "22001", "doesn't fit"),
            ({"customer/1": {"city": "a\0"}}, "22P05", "doesn't fit"),
            ({"customer/1": {"email": None}}, "23502", 'needs a value in "email"'),
            ({"customer/1": {"secret": "x"}}, "denied", 'has no column "secret"'),
            ({"customer/1": {'city" = 1; --': "x"}}, "denied", "has no column"),
            ({"customer/1": {"id": 7}}, "denied", "must have the value of its key"),
            ({"customer/1": None}, "denied", "can't be deleted"),
            ({"product/2": {"name": "jam"}}, "denied", "can't be inserted"),
            ({"invoice/4": {"customer_id": 1}}, "denied", "needs a negative number"),
            ({"invoice/1": {"size": 1}}, "denied", "only from the database"),
            ({"invoice/-1": {}}, "denied", "wouldn't belong to this keyspace"),
            ({"line/1": {"quantity": 51}}, "P0001", "too many"),
            ({"line/1": {"quantity": 13}}, "22P02", "doesn't fit"),
            ({"line/1": {"quantity": {"a": 1}}}, "22P02", "doesn't fit"),
            *(
                ({f"invoice/{id}": {}}, "invalid", "")
                for id in ("01", "x", "99999999999", "1/2", "", "%31", "\0")
            ),
            ({"nothing/1": {}}, "invalid", "isn't the key of a row"),
        ]:
            self.judge(hub, {"invoice/2": {"total": "5"}} | rows, code, reason)
        self.assertNotRegex(json.dumps(hub.rejections()) + hub.everything_said(), "(own|their) secret")
        self.judge(hub, {"line/1": {"product_id": None}, "customer/1": {"state": "'); DROP TABLE line; --"}})
        self.assertEqual(hub.document("line/1")["product_id"], 1)  # The trigger has rewritten it.
        self.assertEqual(hub.bridge()["counts"]["failures"], 0)

    def test_no_edit_reaches_another_tenant(self):
        hub = self.running_hub()
        theirs = self.rows(THEIRS)
        self.judge(hub, {"line/-1": {"invoice_id": 3, **LINE}}, "denied")
        self.judge(hub, {"invoice/1": {"replaces": 3}}, "denied", "references a row outside")
        self.judge(hub, {"invoice/1": {"customer_id": 2}}, "denied", "wouldn't belong")
        self.judge(hub, {"line/1": {"invoice_id": 3}}, "denied")
        with self.verdicts_held():
            edits = [{"invoice_id": 1, **LINE}, {"quantity": 9}, None]
            versions = [hub.edit({"line/3": each}) for each in edits]
        self.assertEqual([hub.verdict(each)["code"] for each in versions], ["23505", "gone", "gone"])
        rejection = hub.verdict(hub.edit({"invoice/3": {"total": "-1"}}, THEIRS), THEIRS)
        self.assertEqual(self.rows(THEIRS), theirs)
        self.assertMirrors(hub, MINE, THEIRS)

        # A hub without the option stands in for a modified client, because it can write any record.
        forger = Replica(self, "forger", "--join", hub.address)
        eventually(lambda: forger.document("invoice/1"))
        row = {"key": "$rejected/" + rejection["id"], "old": {}, "new": None}
        records = [json.dumps({"rows": [row]}), "no JSON\0", json.dumps({"rows": []}), {"rows": []}]
        for number, record in enumerate(records):
            forger.update({"document": f"$$edit/{number}", "put": record}, keyspace=MINE)
        forger.update({"counter": "$$edit/4", "type": "bounded_counter", "add": 1}, keyspace=MINE)
        forged = "SELECT code FROM syncline.rejected WHERE length(edit_key) = 7 ORDER BY edit_key"
        self.assertBecomes(lambda: self.sql(forged), [("gone",), *[("invalid",)] * 4])
        self.assertBecomes(hub.waiting, [])
        self.assertEqual(hub.rejections(THEIRS), [rejection])

    def test_an_edit_meets_a_write_of_the_backend(self):
        hub = self.running_hub()
        for rows, sql, code in [
            ({"customer/1": {"city": "Bonn"}}, "UPDATE customer SET city = 'Hof', state = 'BY'", None),
            ({"customer/1": {"email": "mine"}}, "UPDATE customer SET email = 'newer'", "changed"),
            ({"line/1": {"quantity": 3}}, "UPDATE line SET quantity = 11 WHERE id = 1", None),
            ({"line/2": {"quantity": 7}}, "DELETE FROM line WHERE id = 2", "gone"),
            ({"invoice/2": None}, "DELETE FROM invoice WHERE id = 2", None),
            ({"invoice/1": {"total": "7"}}, "UPDATE invoice SET customer_id = 2 WHERE id = 1", "gone"),
        ]:
            self.assertEqual(self.race(hub, rows, sql), code, rows)
        self.assertEqual(
            hub.document("customer/1"), {"id": 1, "city": "Bonn", "state": "BY", "email": "newer"}
        )
        self.assertEqual(self.sql("SELECT quantity FROM line WHERE id = 1"), [(13,)])

    def test_a_locked_row_delays_only_its_keyspace_whose_edit_stays_in_sight(self):
        hub = self.running_hub()
        holder = self.session()
        holder("BEGIN; SELECT FROM invoice WHERE id = 1 FOR UPDATE")
        version = hub.edit(
            {"invoice/1": {"note": "mine"}, "line/2": None, "line/-1": {"invoice_id": 1, **LINE}}
        )
        eventually(
            lambda: f'holds back the edits of "{MINE}": another transaction has locked' in hub.doctor()
        )
        self.assertIsNone(hub.verdict(hub.edit({"invoice/3": {"total": "1"}}, THEIRS), THEIRS))
        self.sql("UPDATE line SET quantity = 5")
        self.pass_a_round(hub)
        shown = hub.documents()
        self.assertEqual((shown["invoice/1"]["note"], shown["line/1"]["quantity"]), ("mine", 5))
        self.assertEqual(("line/2" in shown, "line/-1" in shown), (False, True))
        self.assertBecomes(lambda: hub.bridge()["levels"]["waiting_edits"], 1)
        holder("COMMIT")
        self.assertIsNone(hub.verdict(version))
        self.assertMirrors(hub)

    def test_an_edit_whose_record_is_erased_is_undone(self):
        hub = self.running_hub()
        other = Replica(self, "other", "--join", hub.address)
        with self.verdicts_held():
            hub.edit({"invoice/1": {"note": "mine"}})
            hub.stop()
            hub.start()
            self.pass_a_round(hub)
            key = hub.waiting()[0]["key"]
            eventually(lambda: other.document(key))
            other.update({"document": "$" + key, "erase": True}, keyspace=MINE)
            self.assertMirrors(hub)

    def test_the_tenth_timeout_rejects_an_edit_and_frees_the_next(self):
        self.sql("""CREATE SEQUENCE tries; GRANT USAGE ON tries TO PUBLIC;
            CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              PERFORM nextval('tries'); RAISE USING ERRCODE = 'query_canceled'; END $$;
            CREATE TRIGGER slow BEFORE UPDATE OF note ON invoice FOR EACH ROW EXECUTE FUNCTION slow()""")
        hub = self.running_hub()
        slow, quick = hub.edit({"invoice/1": {"note": "slow"}}), hub.edit({"invoice/1": {"total": "1"}})
        self.assertEqual((hub.verdict(slow)["code"], hub.verdict(quick)), ("timeout", None))
        self.assertEqual(self.sql("SELECT last_value FROM tries"), [(10,)])

    def test_an_app_learns_of_the_rejection_of_an_edit_that_no_document_can_repeat(self):
        hub = self.running_hub()
        self.judge(hub, {"customer/1": {"city": "x" * 4_500_000}}, "22001")
        self.assertEqual(self.sql("SELECT length(edit) > 4500000 FROM syncline.rejected"), [(True,)])

    def test_edits_run_under_their_role_with_the_proven_name_of_their_author(self):
        self.sql("""CREATE TABLE memo (id int PRIMARY KEY, customer_id int, body text,
              author text DEFAULT current_setting('syncline.user'), role name DEFAULT current_user);
            ALTER TABLE memo ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON memo USING (author = current_setting('syncline.user'))""")
        memos = table("memo", BY_CUSTOMER, allow=ALL, ignore_read_policies=True)
        self.prepare(TABLES + memos, f'write-role = "app{self.user}"')
        Path("app.json").write_text(json.dumps({"customer/*": {"keys": {"memo/*": {"write": ["*"]}}}}))
        hub = self.hub("--dev", "--rules", "app.json")
        hub.reaches("running")
        ada, bob = self.user_device(hub, "ada"), self.user_device(hub, "bob")
        self.assertIsNone(ada.verdict(ada.edit({"memo/1": {"customer_id": 1, "body": "mine"}})))
        self.assertEqual(self.sql("SELECT author, role FROM memo"), [("user:ada", f"app{self.user}")])
        eventually(lambda: bob.document("memo/1"))
        for rows, code in [
            ({"memo/1": {"body": "stolen"}}, "denied"),
            ({"memo/1": None}, "denied"),
            ({"memo/2": {"customer_id": 1, "author": "user:ada"}}, "42501"),
        ]:
            self.assertEqual(bob.verdict(bob.edit(rows))["code"], code)
        self.assertEqual(self.sql("SELECT body FROM memo"), [("mine",)])
        bob.cli("dismiss-rejection", MINE, bob.rejections()[0]["id"])
        self.assertBecomes(lambda: len(self.sql("SELECT FROM syncline.rejected")), 2)

        forger = Replica(self, "forger", "--join", hub.address)
        eventually(lambda: forger.document("memo/1"))
        record = {"by": "user:ada", "rows": [{"key": "memo/3", "old": None, "new": {"customer_id": 1}}]}
        forger.update({"document": "$$edit/1", "put": json.dumps(record)}, keyspace=MINE)
        self.assertBecomes(lambda: self.sql("SELECT author FROM memo WHERE id = 3"), [("",)])


if __name__ == "__main__":
    unittest.main()

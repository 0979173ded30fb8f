"""Two users take turns with one store, and neither sends what the other has set aside."""

import gzip
import json
import re
from pathlib import Path

import syncline
from calls_test import dev_token
from support import PATIENCE, Case, eventually

# A backup of release 0.7. Ada has set the key "ada" aside, and then Bob has opened the store.
GOLDEN = Path(__file__).with_name("golden") / "item_of_former_user.db.gz"


def allow(*keys):
    Path("app.json").write_text(json.dumps({"shop": {"keys": {key: {"write": ["*"]} for key in keys}}}))


class SharedStore(Case):
    def setUp(self):
        super().setUp()
        allow("ok", "ada", "bob")
        self.url = re.search(r"http(://[\d.:]+)", self.daemon("--dev", "--rules", "app.json"))[1]

    def attach(self, db, user):
        node = db.start_node(attach="ws" + self.url, user=user)
        node.log_in(dev_token(self.url, user))
        db.keyspace("shop").wait_loaded(PATIENCE)
        return node

    def reload(self, *keys):
        allow("ok", *keys)
        self.command("reload")

    def write_against_new_rules(self, db, user):
        shop, count = db.keyspace("shop"), len(db.set_aside())
        self.reload(user)
        with self.attach(db, user):
            eventually(lambda: shop.may_write(user))
        shop[user] = "approved"
        shop["ok"] = user
        self.reload()
        node = self.attach(db, user)
        eventually(lambda: len(db.set_aside()) > count)
        node.wait_synced(PATIENCE)

    def test_corrected_rules_bring_an_item_back_only_for_its_user(self):
        with syncline.open("shared.db", user="ada") as db:
            self.write_against_new_rules(db, "ada")
        with syncline.open("shared.db", user="bob") as db:
            self.write_against_new_rules(db, "bob")
            self.reload("ada", "bob")
            eventually(lambda: "bob" in json.loads(self.command("export", "shop")))
            self.assertNotIn("ada", db.keyspace("shop"), "the older item is tried first")
            [item] = db.set_aside()
            self.assertRaisesRegex(syncline.DeniedError, "changes of user:ada", db.restore, item.id)
            eventually(lambda: db.keyspace("shop").delivery.waiting == 0)
        with syncline.open("shared.db", user="ada") as db, self.attach(db, "ada"):
            db.restore(item.id)
            self.assertEqual(db.keyspace("shop")["ada"], "approved")

    def test_a_stored_item_keeps_its_user(self):
        Path("golden.db").write_bytes(gzip.decompress(GOLDEN.read_bytes()))
        with syncline.open("golden.db", user="bob") as db:
            [item] = db.set_aside()
            self.assertEqual(item.values, {"ada": "approved"})
            self.assertRaisesRegex(syncline.DeniedError, "changes of user:ada", db.restore, item.id)

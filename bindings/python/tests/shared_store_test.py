"""The next user of a store neither reads nor sends the data of the former one."""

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

    def test_a_store_with_synced_data_refuses_the_next_user(self):
        with syncline.open("shared.db", user="ada") as db, self.attach(db, "ada") as node:
            db.keyspace("shop")["ada"] = "private"
            node.wait_synced(PATIENCE)
        self.assertRaisesRegex(syncline.DeniedError, "user:ada", syncline.open, "shared.db", user="bob")
        with syncline.open("shared.db") as db:
            db.write_as("till")
        self.assertRaisesRegex(syncline.DeniedError, "user:ada", syncline.open, "shared.db", user="bob")
        self.assertEqual(self.open("shared.db", user="ada").keyspace("shop")["ada"], "private")

    def test_a_replica_in_memory_refuses_the_next_user(self):
        with syncline.open(user="ada") as db:
            db.keyspace("shop")["ada"] = "private"
            self.assertRaisesRegex(syncline.DeniedError, "user:ada", self.attach, db, "bob")

    def test_work_that_is_set_aside_keeps_the_next_user_out(self):
        with syncline.open("shared.db", user="ada") as db:
            self.write_against_new_rules(db, "ada")
        with syncline.open("shared.db", user="ada") as db:
            db.drop_keyspace("shop")
        self.assertRaisesRegex(syncline.DeniedError, "user:ada", syncline.open, "shared.db", user="bob")

    def test_a_stored_item_keeps_its_user(self):
        Path("golden.db").write_bytes(gzip.decompress(GOLDEN.read_bytes()))
        with syncline.open("golden.db", user="bob") as db:
            [item] = db.set_aside()
            self.assertEqual(item.values, {"ada": "approved"})
            self.assertRaisesRegex(syncline.DeniedError, "changes of user:ada", db.restore, item.id)

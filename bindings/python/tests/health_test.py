"""Whether a hub inside a Python service is ready and healthy."""

import asyncio
import tempfile

import syncline
from support import PATIENCE, Case, eventually


def causes_at(db):
    return [(each.code, each.level, each.subject, each.cause) for each in db.findings()]


class Health(Case):
    def test_a_new_hub_is_ready_with_the_data_and_misses_its_seed_until_it_forgets_it(self):
        old = self.open()
        old.keyspace("shop")["menu"] = ["tea"]
        seed = old.start_node(listen="127.0.0.1:0")
        seed.pause()
        node = self.db.start_node(listen="127.0.0.1:0", join=seed.address)
        self.assertFalse(self.db.is_ready)
        self.assertIn(("joining", "warning", "", None), causes_at(self.db))
        seed.resume()
        node.wait_synced(PATIENCE)
        self.assertEqual((self.db.is_ready, self.shop["menu"]), (True, ["tea"]))
        eventually(lambda: not self.db.findings())

        address = seed.address
        seed.stop()
        eventually(lambda: causes_at(self.db) == [("hub_away", "warning", address, "nobody_listens")])
        node.forget(address)
        eventually(lambda: not self.db.findings())

    def test_a_hub_begins_a_cluster_when_it_is_told_to_or_after_a_time(self):
        node = self.db.start_node(listen="127.0.0.1:0", bootstrap_after="never")
        with tempfile.TemporaryDirectory() as folder:
            self.assertRaisesRegex(Exception, "no backup was made", self.db.backup, folder + "/backup.db")
            self.db.backup(folder + "/backup.db", force=True)
        self.assertEqual([self.db.is_ready, node.bootstrap(), node.bootstrap()], [False, True, False])
        self.assertEqual(causes_at(self.db), [("cluster_begun", "notice", "", None)])
        other = self.open()
        self.assertRaisesRegex(Exception, "or a duration", other.start_node, bootstrap_after="soon")
        other.start_node(listen="127.0.0.1:0", bootstrap_after=0.1)
        eventually(lambda: other.is_ready)

    def test_a_device_takes_a_push_interval_of_at_most_a_tick(self):
        hub = self.db.start_node(listen="127.0.0.1:0")
        device = self.open()
        with self.assertRaisesRegex(Exception, "push_interval must be between"):
            device.start_node(attach=hub.address, push_interval=2)
        menu = device.keyspace("shop")
        device.start_node(attach=hub.address, ephemeral=True, push_interval=0.25)
        self.shop["menu"] = ["tea"]
        eventually(lambda: "menu" in menu)

    def test_instances_confirm_by_hubs_and_see_their_tags(self):
        hub = self.db.start_node(listen="127.0.0.1:0", ephemeral=True, tags={"zone": "a"})
        device = self.open()
        shop = device.keyspace("shop")
        node = device.start_node(attach=hub.address, watch_nodes=True)
        shop["revoked"] = "ada"
        self.assertEqual(shop.confirm_hubs(timeout=PATIENCE), 1)
        self.assertEqual(self.shop["revoked"], "ada")
        with self.assertRaisesRegex(Exception, "and 2 must have it"):
            asyncio.run(shop.confirm_hubs_async(2, timeout=0))
        eventually(lambda: {"zone": "a"} in [each.tags for each in node.nodes()])
        self.assertRaisesRegex(Exception, "512 bytes", hub.set_tags, {"zone": "b" * 509})
        with node.watch() as events:
            hub.set_tags({"zone": "b"})
            while (event := events.next(PATIENCE)).node.tags != {"zone": "b"}:
                pass  # Earlier events may still be on their way.
        self.assertEqual(event.kind, "tags_changed")

    def test_an_instance_waits_for_all_keyspaces_and_takes_overrides(self):
        old, seed = syncline.start_instance("edge", peers=[], listen="127.0.0.1:0", has_lasting_hub=True)
        self.addCleanup(old.close)
        self.assertRaisesRegex(TimeoutError, "never begins a cluster", seed.wait_ready, 0.01)
        tenant = old.keyspace("tenant/42")
        self.assertRaises(syncline.NoPeerError, tenant.get, "name")
        self.assertRaises(syncline.NoPeerError, tenant.counter("visits").add, 1)
        self.assertRaises(syncline.NoPeerError, tenant.watch)
        tables = old.tables("all", {"keyspaces": "tenant/*", "tables": {"names": {"columns": ["name"]}}})
        self.assertRaises(syncline.NoPeerError, tables.watch, "SELECT key FROM names")
        seed.bootstrap()
        old.keyspace("tenant/42")["name"] = "Tea shop"
        new, node = syncline.start_instance("edge", peers=seed.address, listen="127.0.0.1:0")
        self.addCleanup(new.close)
        asyncio.run(node.wait_ready_async(PATIENCE))
        self.assertEqual(new.keyspace("tenant/42")["name"], "Tea shop")
        node.stop(PATIENCE)
        eventually(lambda: not seed.peers())

        overrides = {"bootstrap_after": 0, "replica": {"path": "own.db"}}
        own, node = syncline.start_instance("own", peers=[], listen="127.0.0.1:0", **overrides)
        self.addCleanup(own.close)
        node.wait_ready(PATIENCE)
        self.assertRaisesRegex(syncline.StorageError, "in use", syncline.open, "own.db")

    def test_a_plain_stop_raises_if_the_linked_hub_lacks_the_data_of_a_hub_in_memory(self):
        old, new = self.open(), self.open()
        old.keyspace("tenant/42")["name"] = "Tea shop"
        old.start_node(listen="127.0.0.1:0").stop()
        seed = old.start_node(listen="127.0.0.1:0")
        new.start_node(listen="127.0.0.1:0", join=seed.address).wait_synced(PATIENCE)
        self.assertRaisesRegex(syncline.NoPeerError, "tenant/42", seed.stop)
        seed.stop()

    def test_an_ephemeral_node_leaves_with_its_writes_delivered_or_says_why_not(self):
        seed = self.db.start_node(listen="127.0.0.1:0")
        instance = self.open()
        node = instance.start_node(listen="127.0.0.1:0", join=seed.address, ephemeral=True, forget_after=60)
        instance.keyspace("shop")["menu"] = ["tea"]
        asyncio.run(node.leave_async(PATIENCE))
        self.assertEqual(self.shop["menu"], ["tea"])
        eventually(lambda: not seed.peers())
        self.shop["menu"] = ["coffee"]
        self.assertRaisesRegex(Exception, 'all changes in "shop"', asyncio.run, seed.stop_async(PATIENCE))

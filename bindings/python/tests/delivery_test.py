"""The state of delivery and the ways out, on a hub with a policy and its device."""

import asyncio
import subprocess
import time
from pathlib import Path

import syncline
from support import BUILD, PATIENCE, Case, eventually


class Delivery(Case):
    def setUp(self):
        super().setUp()
        for words in (["authority", "default"], ["node", "hub"], ["device", "till"]):
            subprocess.run([BUILD / "tools/syncline-keys", *words], check=True, capture_output=True)
        Path("policy").write_text("till shop write\n")
        self.start_hub()
        self.hub.keyspace("shop")["menu"] = ["tea"]

    def start(self, db, name, **options):
        files = {"authority": "authority.pem", "certificate": f"{name}.pem", "key": f"{name}.key"}
        return db.start_node(tick_interval=0.05, **files, **options)

    def start_hub(self, path=None):
        self.hub = self.open(path)
        self.node = self.start(self.hub, "hub", listen="127.0.0.1:0", policy="policy")

    def attach(self):
        node = self.start(self.db, "till", attach=self.node.address)
        self.shop.wait_loaded(PATIENCE)
        return node

    def assert_refused(self, cause):
        eventually(lambda: (self.shop.delivery.state, self.shop.delivery.cause) == ("refused", cause))
        self.assertTrue(self.shop.delivery.remedy)
        expected = [("till", "shop", cause)]
        eventually(lambda: [(w.device, w.keyspace, w.cause) for w in self.hub.refused_work()] == expected)

    def test_loading_differs_from_empty_and_forbidden(self):
        self.assertEqual(self.shop.delivery[:5], ("shop", "offline", False, False, None))
        self.assertRaises(TimeoutError, self.shop.wait_loaded, 0)
        with self.db.watch_deliveries() as states:
            self.attach()
            self.assertEqual(self.shop["menu"], ["tea"])
            self.assertEqual(next(each for each in states if each.state == "synced").access, "write")
        with self.assertRaises(syncline.DeniedError):
            asyncio.run(self.db.keyspace("payroll").wait_loaded_async(PATIENCE))
        self.assertEqual([each.cause for each in self.db.deliveries()], ["no_access", None])

    def test_a_device_catches_up_without_members_and_sums_up(self):
        self.assertEqual(self.db.summary(), syncline.SyncSummary(True, False, None, ()))
        with self.db.watch_summary() as summaries:
            node = self.attach()
            current = next(each for each in summaries if each.current)
        self.assertAlmostEqual(current.current_at, time.time(), delta=3600)
        ways = [self.shop.catch_up, self.db.catch_up_all]
        ways.append(lambda timeout: asyncio.run(self.db.catch_up_all_async(timeout)))
        for number, catch_up in enumerate(ways):
            self.hub.keyspace("shop")["n"] = number
            catch_up(PATIENCE)
            self.assertEqual(self.shop["n"], number)
        self.db.keyspace("payroll")["raise"] = 1
        self.assertRaises(syncline.DeniedError, self.db.catch_up_all, PATIENCE)
        self.assertRaisesRegex(syncline.DeniedError, "payroll", node.stop)  # The device is in memory.
        summary = self.db.summary()
        self.assertEqual((summary.safe, summary.current), (False, False))
        self.assertEqual([(p.keyspace, p.cause) for p in summary.problems], [("payroll", "no_access")])

    def test_rules_refuse_waiting_work_and_later_writes(self):
        Path("rules").write_text('{"shop": {"keys": {"order": {"write": ["*"]}, "menu": {"remove": ["*"]}}}}')
        self.node.stop()
        self.node = self.start(self.hub, "hub", listen="127.0.0.1:0", policy="policy", rules="rules")
        self.shop["price"] = 0
        node = self.attach()
        self.assert_refused("forbidden")
        self.assertRaises(syncline.DeniedError, node.stop)
        self.assertIn("price may not be written", self.shop.delivery.reason)
        self.assertEqual([self.shop.may_write(key) for key in ("order", "menu")], [True, False])
        self.assertTrue(self.shop.may_remove("menu"))
        with self.assertRaisesRegex(syncline.DeniedError, 'rule "menu"'):
            self.shop["menu"] = ["jam"]

    def test_a_restore_takes_no_bounded_counter_below_zero(self):
        seats = self.shop.bounded_counter("seats")
        with self.attach() as node:
            seats.add(5)
            node.wait_synced(timeout=PATIENCE)
        former = self.shop.reserve_actor()
        seats.add(-5)
        self.db.start_over("shop")
        self.attach().wait_synced(timeout=PATIENCE)
        seats.take_over(former)
        seats.add(-1)
        item = self.db.set_aside()[0].id
        self.assertRaises(syncline.NoRightsError, self.db.restore, item)
        seats.add(1)
        self.db.restore(item)
        self.assertEqual(seats.get(), 0)

    def test_a_demoted_device_starts_over_and_keeps_its_work(self):
        self.attach().stop()
        self.shop["order"] = {"tea": 2}
        Path("policy").write_text("till shop read\n")
        self.node.reload()
        self.attach()
        self.assert_refused("read_only")
        work = {"order": {"tea": 2}}
        self.assertEqual(self.db.only_here("shop"), work)
        with self.db.watch_set_aside() as lists:
            self.assertEqual(self.db.start_over("shop"), work)
            [item] = lists.next(PATIENCE)
        self.assertEqual((item.keyspace, item.cause, item.values), ("shop", "read_only", work))
        self.shop.wait_loaded(PATIENCE)
        self.assertEqual(list(self.shop), ["menu"])
        self.assertRaises(syncline.DeniedError, self.db.restore, item.id)
        self.db.dismiss(item.id)
        self.assertEqual(self.db.set_aside(), [])
        self.assertRaises(ValueError, self.db.dismiss, item.id)

    def test_denied_work_is_a_last_copy_and_fails_a_strict_wait(self):
        node = self.attach()
        node.wait_synced(PATIENCE, strict=True)
        self.assertEqual(self.db.last_copies(PATIENCE), [])
        self.db.keyspace("orders")["order/1"] = "tea"
        node.wait_synced(PATIENCE, strict=False)
        self.assertRaises(syncline.DeniedError, node.wait_synced, PATIENCE)
        self.assertRaises(syncline.DeniedError, asyncio.run, node.wait_synced_async(PATIENCE))
        [copy] = asyncio.run(self.db.last_copies_async(PATIENCE))
        self.assertEqual((copy.keyspace, copy.cause), ("orders", "refused"))
        node.leave(PATIENCE, force=True)

    def test_a_drop_sets_waiting_work_aside(self):
        self.attach().stop()
        del self.shop["menu"]
        self.db.drop_keyspace("shop")
        self.assertEqual([item.values for item in self.db.set_aside()], [{"menu": None}])

    def test_a_restore_repeats_only_the_differences(self):
        self.attach().stop()
        self.shop.counter("sold").add(2)
        self.db.start_over("shop")
        self.hub.keyspace("shop").counter("sold").add(5)
        self.attach()
        self.shop.wait_loaded(PATIENCE)
        [item] = self.db.set_aside()
        self.assertEqual((item.restorable, item.uncertain, item.arrived), (True, False, False))
        self.assertEqual(self.db.status()["set_aside"], 1)
        self.db.restore(item.id)
        eventually(lambda: self.hub.keyspace("shop")["sold"] == 7)
        self.assertRaises(ValueError, self.db.restore, item.id)

    def test_a_restored_hub_adopts_a_device_and_can_erase_its_work(self):
        self.hub.backup("backup.db")
        self.hub.keyspace("shop").register("lost").set(1)
        self.attach().stop()
        self.shop.register("sale").set(2)
        self.hub.close()
        self.start_hub("backup.db")
        self.attach()
        self.assert_refused("hub_lost_data")
        self.node.adopt("till", "shop")
        eventually(lambda: self.shop.delivery.state == "synced" and not self.hub.refused_work())
        self.assertEqual(self.node.erase_by("till", "shop"), 1)
        self.assertEqual(list(self.hub.keyspace("shop")), ["lost", "menu"])

    def test_a_replica_rejoins_an_agreed_keyspace(self):
        voter = self.open()
        version = voter.found("agreed/seats").agree(lambda tx: tx.register("a1").set("ada"))
        seats = self.db.keyspace("agreed/seats")
        self.join(voter, self.db)
        seats.wait(version, timeout=PATIENCE)
        self.assertIn("a1", self.db.rejoin("agreed/seats"))
        seats.wait(version, timeout=PATIENCE)
        self.assertEqual(seats.register("a1").get(), "ada")

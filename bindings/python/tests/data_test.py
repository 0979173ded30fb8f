"""Documents, the other types, updates and values."""

import copy
import json
import math
import os
import pickle
import random
import struct
import unittest
from decimal import Decimal
from pathlib import Path
from unittest import mock

import syncline
from support import Case


class Updates(Case):
    def test_a_block_is_one_change_and_reads_its_writes(self):
        with self.shop.watch() as changes:
            with self.shop.update() as tx:
                tx["a"] = {"n": 1}
                tx.counter("b").add(2)
                self.assertEqual((tx["a"], tx["b"], "c" in tx), ({"n": 1}, 2, False))
            self.assertEqual([event.key for event in changes.next(0).events], ["a", "b"])
        self.shop.wait(tx.version, "durable", 0)

    def test_a_gathered_add_returns_the_total_and_a_wait_for_the_disk_writes_it(self):
        self.shop.counter("hits").add(1)
        totals = [self.shop.add_gathered("hits", *by) for by in ((), (-5,), (0,))]
        self.assertEqual(totals, [2, -3, -3])
        self.shop.wait(self.shop.version, "durable", 0)
        self.assertEqual(self.shop["hits"], -3)
        self.shop.add_gathered("hits")
        self.assertRaises(syncline.SynclineError, self.shop.confirm_hubs, 1, timeout=0)
        self.assertEqual(self.shop["hits"], -2)
        self.shop["name"] = "tea"
        self.assertRaises(syncline.WrongTypeError, self.shop.add_gathered, "name")

    def test_an_exception_cancels_the_block(self):
        with self.assertRaises(ZeroDivisionError), self.shop.update() as tx:
            tx["a"] = 1
            tx["b"] = 1 / 0
        self.assertEqual(dict(self.shop), {})
        self.assertRaises(syncline.ClosedError, tx.get, "a")

    def test_a_refused_step_fails_the_block_even_if_it_is_caught(self):
        with self.assertRaises(syncline.NoRightsError) as raised, self.shop.update() as tx:
            tx["a"] = 1
            self.assertRaises(syncline.NoRightsError, tx.counter("b", type="bounded_counter").add, -1)
        self.assertEqual((raised.exception.code, len(self.shop)), ("no_rights", 0))

    def test_a_block_may_use_only_its_update(self):
        with self.shop.update():
            self.assertRaisesRegex(ValueError, "open update", self.shop.get, "a")
            self.assertRaises(ValueError, self.shop.update().__enter__)

    def test_a_token_and_a_seed_count_once(self):
        for _ in range(2):
            with self.shop.update(once="a") as tx:
                tx.counter("n").add()
            self.shop.write(lambda tx: tx.counter("n").add(10), once="b")
            self.shop.seed(lambda tx: tx.text("note").insert(0, "Hi"))
        self.assertEqual(dict(self.shop), {"n": 11, "note": "Hi"})

    def test_a_writer_keeps_its_exception_and_cannot_be_async(self):
        async def writer(tx):
            tx["a"] = 1

        self.assertRaises(KeyError, self.shop.write, lambda tx: tx["absent"])
        self.assertRaises(TypeError, self.shop.write, writer)

    def test_a_file_keeps_its_data_and_has_one_user(self):
        with syncline.open(Path("a.db")) as db:
            db.keyspace("shop")["a"] = [1]
            self.assertRaises(syncline.StorageError, syncline.open, "a.db")
            self.assertEqual(db.purge(), 0)
            db.convert(7)
            self.assertRaises(ValueError, db.convert, 6)
            db.backup("b.db")
        for path in ("a.db", "b.db"):
            self.assertEqual(self.open(path).keyspace("shop")["a"], [1])
        for path in ("", "c\0.db"):
            self.assertRaises(ValueError, syncline.open, path)
        self.assertRaisesRegex(ValueError, "colour", syncline.open, colour=1)


class Documents(Case):
    def test_edits_of_a_dict_are_saved_and_keep_newer_writes(self):
        self.shop["a"] = {"lines": [{"n": 1}, {"n": 2}], "status": "open"}
        order = self.shop["a"]
        self.shop.doc("a")["status"] = "paid"
        self.shop.doc("a").at("/lines").insert(0, "first")
        order["lines"][1]["n"] += 5
        order.setdefault("tags", []).append("x")
        self.assertEqual(
            self.shop["a"], {"lines": ["first", {"n": 1}, {"n": 7}], "status": "paid", "tags": ["x"]}
        )

    def test_a_refused_edit_and_edits_of_copies_change_nothing(self):
        self.shop["a"] = {"lines": [1]}
        order = self.shop["a"]
        self.assertRaises(TypeError, order["lines"].append, b"bytes")
        for detached in (copy.deepcopy(order), pickle.loads(pickle.dumps(order)), self.shop.get("a")):
            detached["lines"].append(2)
        self.assertEqual([json.dumps(order), self.shop.doc("a").json()], ['{"lines": [1]}', '{"lines":[1]}'])

    def test_places_take_each_edit(self):
        doc = self.shop.doc("a")
        doc.put({"a/b~": 1, "list": [1, 2], "gone": 0})
        doc["a/b~"] += 1
        del doc["gone"]
        doc.merge({"more": {"x": 1}})
        doc.patch([{"op": "add", "path": "/list/-", "value": 3}])
        doc.at("/list").move(0, 2)
        doc.at("/list").append({"likes": syncline.counter(1)})
        doc.at("/list/3/likes").add(2)
        doc.at("/more").put({"y": 1}, base={})
        self.assertEqual(doc.get(), {"a/b~": 2, "list": [2, 3, 1, {"likes": 3}], "more": {"x": 1, "y": 1}})
        self.assertEqual((doc.at("/list")[-2], doc.conflicts()), (1, []))
        self.assertRaises(syncline.AbortedError, doc.patch, [{"op": "test", "path": "/list", "value": 0}])
        self.assertRaises(KeyError, doc.__getitem__, "gone")

    def test_keys_come_in_order_beyond_one_page(self):
        keys = [f"k/{number:04}" for number in range(1001)]
        with self.shop.update() as tx:
            for key in [*keys, "l"]:
                tx[key] = None
        self.assertEqual(list(self.shop.scan("k/")), keys)
        self.assertEqual((self.shop.pop("l", 1), self.shop.pop("l", 1), len(self.shop)), (None, 1, 1001))

    @unittest.skipUnless(os.environ.get("SYNCLINE_JSON_SAMPLES"), "SYNCLINE_JSON_SAMPLES names no folder")
    def test_json_files_read_back(self):
        paths = list(Path(os.environ["SYNCLINE_JSON_SAMPLES"]).rglob("*.json"))
        self.assertTrue(paths)
        for path in paths:
            with self.subTest(path.name):
                self.shop[path.name] = value = json.loads(path.read_bytes())
                self.assertEqual(self.shop[path.name], value)


class Values(Case):
    def test_documents_keep_large_integers_and_odd_strings(self):
        value = {"\0": 'a\0\x1f"\\🍵', "$real": "NaN", "big": [2**64, -(10**5000)], "": (1.0, -0.0, 1e300)}
        self.shop["k\0"] = value
        self.assertEqual(self.shop["k\0"], value | {"": [1.0, -0.0, 1e300]})
        self.shop["exact"] = [Decimal("0.10000000000000000000001"), Decimal("1e999")]
        self.shop["exact"].append(1)
        self.assertIn("0.10000000000000000000001", self.shop.doc("exact").json())
        self.assertEqual(self.shop["exact"][1], Decimal("1e999"))

    def test_a_value_that_repeats_its_parts_is_refused_before_it_fills_the_memory(self):
        doubled = [0]
        for _ in range(40):
            doubled = [doubled, doubled]
        for value in doubled, ["x" * 2**20] * 10**5, ("x" * 2**20,) * 10**5, ((0,) * 5 * 10**6,):
            with self.assertRaisesRegex(syncline.TooLargeError, "one call"):
                self.shop["k"] = value
        self.assertNotIn("k", self.shop)

    def test_a_key_that_is_larger_than_a_change_is_erased_outside_an_update(self):
        for n in range(1_200):
            self.shop.set("k").add(f"{n:015000}")
        with self.assertRaises(syncline.TooLargeError), self.shop.update() as tx:
            tx.erase("k")
        del self.shop["k"]
        self.assertNotIn("k", self.shop)

    def test_a_loop_over_keys_ends_although_it_adds_later_ones(self):
        self.shop.merge_json({f"a/{n}": n for n in range(1000)})
        for count, key in enumerate(self.shop):
            self.assertLess(count, 2000)
            self.shop.doc("z/" + key).put(1)

    def test_a_loop_over_items_leaves_out_what_is_erased_meanwhile(self):
        self.shop["a"] = self.shop["b"] = self.shop["c"] = 1
        seen = []
        for key, _ in self.shop.items():
            seen.append(key)
            self.shop.erase("b")
        self.assertEqual((seen, list(self.shop.values())), (["a", "c"], [1, 1]))

    def test_documents_refuse_what_json_lacks(self):
        cycle = []
        cycle.append(cycle)
        cases = [
            (math.nan, "'/a'"),
            (b"x", "bytes"),
            ({1: 2}, "key 1"),
            ("\ud800", "surrogate"),
            (cycle, "itself"),
        ]
        for value, message in cases:
            self.assertRaisesRegex(syncline.SynclineError, message, self.shop.__setitem__, "k", {"a": value})
        self.assertRaisesRegex(ValueError, "surrogate", self.shop.get, "\udc80")
        self.assertRaises(TypeError, self.shop.get, 7)
        self.assertFalse(self.shop)

    def test_single_values_read_back_with_their_type(self):
        rng = random.Random(1)
        reals = [struct.unpack("d", rng.randbytes(8))[0] for _ in range(100)] + [2.0**63, 1.2345e22, -0.0]
        fields = self.shop.map("m")
        for value in [None, True, 2**63 - 1, -(2**63), 1.0, math.nan, -math.inf, b"\xff\0", "\0é", *reals]:
            fields["$a"] = value
            self.assertEqual(repr((fields["$a"], self.shop["m"])), repr((value, {"$a": value})))
        self.assertRaises(OverflowError, fields.__setitem__, "a", 2**63)
        self.assertRaises(OverflowError, self.shop.counter("n").add, 2**63)
        self.assertRaises(TypeError, fields.__setitem__, "a", {"$real": "NaN"})

    def test_a_key_that_is_not_utf8_can_be_listed_and_read(self):
        self.shop[b"\xff"] = 1
        self.assertEqual(list(self.shop.values()), [1])


class Types(Case):
    def test_sets_maps_and_registers(self):
        cart, fields = self.shop.set("cart"), self.shop.map("user", "address")
        cart |= {"tea", "jam"}
        cart.remove("tea")
        fields.update(city="Oslo", zip=1)
        del fields["zip"]
        for value in (3, 1):
            self.shop.register("best", type="max_register").set(value)
        self.shop.merge_json({"merged": 1})
        self.assertEqual(cart, {"jam"})
        wanted = {"best": 3, "cart": ["jam"], "merged": 1, "user": {"address": {"city": "Oslo"}}}
        self.assertEqual((dict(self.shop), json.loads(self.shop.to_json())), (wanted, wanted))
        self.assertEqual(self.shop.describe("best")[0]["type"], "max_register")

    def test_a_loop_of_pops_reads_its_set_or_map_once(self):
        tags, prices = self.shop.set("tags"), self.shop.map("prices")
        tags |= range(4)
        prices.update(a=1, b=2, c=3)
        native = syncline._native
        with mock.patch.object(native, "sl_objects", wraps=native.sl_objects) as read:
            self.assertEqual([tags.pop(), prices.popitem()], [0, ("a", 1)])
            self.shop.set("tags").discard(1)
            prices["b"] = 5
            self.assertEqual([tags.pop(), tags.pop(), prices.popitem()], [2, 3, ("b", 5)])
            self.assertEqual(read.call_count, 2)
        tags.add(9)
        del prices["c"]
        self.assertEqual(tags.pop(), 9)
        self.assertRaises(KeyError, tags.pop)
        self.assertRaises(KeyError, prices.popitem)

    def test_an_update_lists_keys_with_its_own_writes(self):
        self.shop["order/1"] = self.shop["order/2"] = self.shop["other"] = {}
        with self.shop.update() as tx:
            tx.erase("order/1")
            tx["order/3"] = {}
            self.assertEqual(list(tx.scan("order/")), ["order/2", "order/3"])

    def test_sets_and_maps_answer_questions_and_clear_in_one_change(self):
        tags, users = self.shop.set("tags"), self.shop.map("users", type="or_map")
        prices = self.shop.map("prices")
        self.assertFalse(tags or users or prices or "tags" in self.shop)
        tags |= {1, "a", b"b"}
        prices.update({"$tea": 1, "jam": 2})
        self.shop.counter("users", "ada", "visits").add(2)
        self.shop.register("users", "bob").set("away")
        self.assertEqual([len(tags), len(users), len(prices)], [3, 2, 2])
        self.assertEqual([users["ada"], users["bob"], users.get("eve")], [{"visits": 2}, "away", None])
        self.assertNotIn(0, users)
        with self.shop.watch() as changes:
            for each in tags, users, prices:
                each.clear()
            keys = [{event.key for event in changes.next(5).events} for _ in range(3)]
        self.assertEqual(keys, [{"tags"}, {"users"}, {"prices"}])
        self.assertEqual(list(self.shop), [])

    def test_a_place_knows_its_members_and_its_elements(self):
        self.shop["order"] = {"a/b": None, "lines": ["tea"], "note": "Ring twice"}
        order = self.shop.doc("order")
        self.assertEqual(["a/b" in order, "tea" in order, order.at("/none").exists()], [True, False, False])
        self.assertEqual([each in order.at("/lines") for each in ("tea", "0")], [True, False])
        self.assertIn("twice", order.at("/note"))

    def test_a_place_is_as_true_and_as_long_as_its_value(self):
        parts = {"a": {}, "b": {"c": None}, "d": [], "e": [{"f": 0}, {}], "g": "", "h": "é", "i": 0, "j": 7}
        self.shop["order"] = parts

        def check(scope):
            self.assertFalse(scope.doc("none") or scope.doc("order").at("/none"))
            for pointer in "", "/b/c", "/e/0", "/e/1", *(f"/{name}" for name in parts):
                place = scope.doc("order").at(pointer)
                self.assertEqual(bool(place), bool(place.get()), pointer)
                if isinstance(place.get(), (dict, list, str)):
                    self.assertEqual(len(place), len(place.get()), pointer)

        check(self.shop)
        with self.shop.update() as tx:
            tx.doc("order").at("/a/new").put(1)
            tx.doc("order").at("/b/c").erase()
            check(tx)

    def test_an_object_is_tested_and_counted_without_a_read_of_its_content(self):
        self.shop["order"] = {"lines": [1, 2, 3], "note": None}
        with mock.patch.object(syncline._native, "sl_doc_get", side_effect=AssertionError):
            self.assertEqual([bool(self.shop.doc("order")), len(self.shop.doc("order"))], [True, 2])

    def test_lists_have_positions_and_ids(self):
        tasks = self.shop.list("tasks")
        tasks.append("a")
        tasks.insert(0, type="lww_map")
        first = tasks.items()[0].id
        tasks.move(first, 1)
        self.shop.map("tasks", first)["done"] = True
        tasks[0] = "b"
        self.assertEqual((list(tasks), tasks[-1], len(tasks)), (["b", {"done": True}], {"done": True}, 2))
        del tasks[first]
        self.assertRaises(IndexError, tasks.__getitem__, 1)

    def test_texts_count_code_points_and_undo_their_own_edits(self):
        self.shop["doc"] = {}
        for text in (self.shop.text("note"), self.shop.doc("doc").at("/note").text()):
            text.assign("🍵a")
            text.append("b")
            text.mark(1, 2, "bold", True, "none")
            anchor, history = text.anchor(1), text.history()
            history.splice(0, 0, "x")
            history.mark(0, 1, "bold", True)
            history.end_step()
            self.assertRaises(ValueError, history.splice, 9, 0, "y")
            text.insert(0, "é")
            self.assertEqual((str(text), len(text), text.find(anchor)), ("éx🍵ab", 5, 3))
            self.assertEqual((history.undo(), history.undo(), str(text)), (1, None, "é🍵ab"))
            self.assertEqual(text.spans(), [(2, 3, "bold", True)])
            self.assertIsNotNone(history.redo())
            self.assertRaises(ValueError, text.erase, -1)

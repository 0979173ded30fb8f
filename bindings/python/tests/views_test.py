"""The dicts and lists that save their edits."""

import copy
import dataclasses
import heapq
import json
import operator
import pickle
import random
import threading
from decimal import Decimal
from unittest import mock

import syncline
from support import Case, eventually


def tasks(*ids):
    return [{"id": each} for each in ids]


def swap(values, one, other):
    values[one], values[other] = values[other], values[one]


def canonical(value):
    return json.dumps(value, sort_keys=True)


def random_value(rng, depth=2):
    kind = rng.randrange(6 if depth else 2)
    if kind < 2:
        return rng.choice([None, True, 0, 7, 2.5, "", "a", 2**70, [1.5, 2.5], [3, 4]])
    if kind < 4:
        return [random_value(rng, depth - 1) for _ in range(rng.randrange(5))]
    return {random_name(rng): random_value(rng, depth - 1) for _ in range(rng.randrange(4))}


def random_name(rng):
    return rng.choice(["id", "a", "", "0", "-", "a/~", "@0123456789abcdef"])


def random_edit(root, seed):
    """Edits some dict or list. Returns the result, or the class of the error."""
    rng, it = random.Random(seed), root
    while rng.random() < 0.7:
        members = [it[name] for name in sorted(it)] if isinstance(it, dict) else it
        it = rng.choice([each for each in members if isinstance(each, (dict, list))] or [it])
    value, values = random_value(rng), [random_value(rng) for _ in range(rng.randrange(4))]
    name, other, at, to = random_name(rng), random_name(rng), rng.randint(-3, 3), rng.randint(-3, 3)
    part = slice(rng.choice([None, at]), rng.choice([None, to]), rng.choice([None, None, 2, -1]))

    def edit_while_moving():
        moved = it.pop(at)
        if isinstance(moved, (dict, list)):
            random_edit(moved, seed + 1)
        it.insert(to, moved)

    of_dicts = [
        lambda: operator.setitem(it, name, value),
        lambda: operator.setitem(it, name, it.pop(other)),
        lambda: isinstance(it[name], list) and operator.setitem(it, name, it[name][part] + values),
        lambda: operator.delitem(it, name),
        lambda: operator.ior(it, {name: values}),
        lambda: it.update([(name, value)], a=values),
        lambda: it.setdefault(name, values),
        lambda: it.pop(name, None),
        lambda: swap(it, name, other),
    ]
    of_lists = [
        lambda: operator.setitem(it, at, value),
        lambda: operator.setitem(it, part, values),
        lambda: operator.setitem(it, part, it[part][::-1]),
        lambda: operator.delitem(it, at),
        lambda: operator.delitem(it, part),
        lambda: operator.iadd(it, values),
        lambda: it.append(value),
        lambda: it.extend(iter(values)),
        lambda: it.insert(at, value),
        lambda: it.remove(it[at]),
        lambda: it.sort(key=canonical, reverse=at < 0),
        lambda: it.reverse(),
        lambda: swap(it, at, to),
        lambda: rng.shuffle(it),
        edit_while_moving,
    ]
    try:
        return canonical(rng.choice(of_dicts if isinstance(it, dict) else of_lists)())
    except syncline.SynclineError:
        raise
    except (LookupError, ValueError) as error:
        return type(error)


class RandomEdits(Case):
    seeds = range(12)

    def compare(self, scope, seed, reads_again=0.0):
        rng = random.Random(seed)
        scope["k"] = plain = {"a": [*tasks(1, 2, 3), [1], {}], "0": [random_value(rng) for _ in range(4)]}
        view = scope["k"]
        for _ in range(60):
            if rng.random() < reads_again:
                view = rng.choice(
                    [None, view]
                )  # A block reuses a reading only if the program has dropped it.
                view = scope["k"]
            edit = rng.getrandbits(32)
            self.assertEqual(random_edit(view, edit), random_edit(plain, edit), seed)
            self.assertEqual(canonical(view), canonical(plain), seed)
            if not reads_again:
                self.assertEqual(canonical(scope.get("k")), canonical(plain), seed)
        return plain

    def test_single_edits_work_like_those_of_dicts_and_lists(self):
        for seed in self.seeds:
            self.compare(self.shop, seed)

    def test_edits_in_a_block_work_like_those_of_dicts_and_lists(self):
        for seed in self.seeds:
            with self.shop.update() as tx:
                plain = self.compare(tx, seed + 10**6, reads_again=0.3)
            self.assertEqual(self.shop.get("k"), plain)

    def test_edits_without_identities_work_like_those_of_dicts_and_lists(self):
        agreed = self.db.found("agreed/shop")
        for seed in self.seeds:
            agreed.agree(lambda tx, seed=seed: self.compare(tx, seed + 2 * 10**6))


class OldViews(Case):
    def test_equal_appends_of_threads_all_stay(self):
        self.shop["k"] = []
        shared = self.shop["k"]

        def vote():
            for _ in range(10):
                self.shop["k"].append("yes")
                self.shop["k"] += ["yes"]
                shared.append("yes")

        threads = [threading.Thread(target=vote) for _ in range(4)]
        for call in (threading.Thread.start, threading.Thread.join):
            for thread in threads:
                call(thread)
        self.assertEqual((len(self.shop["k"]), len(shared)), (120, 40))

    def test_an_assignment_sets_what_the_view_shows_already(self):
        self.shop["k"] = start = {"state": "idle", "tags": [], "cells": [0]}
        job = self.shop["k"]
        self.shop["k"] = {"state": "running", "tags": ["x"], "cells": [1]}
        job["state"], job["tags"], job["cells"][0] = "idle", [], 0
        self.assertEqual(self.shop["k"], start)

    def test_additions_to_counters_texts_and_lists_all_count(self):
        self.shop["k"] = {"n": syncline.counter(), "note": syncline.text("a"), "tags": []}
        for view, word in [(self.shop["k"], "b"), (self.shop["k"], "c")]:
            view["n"] += 1
            view["n"] += 0
            view["note"] += word
            view["tags"] += ["x"]
            view.setdefault("new", []).append(word)
        self.assertCountEqual(self.shop["k"].pop("note"), "abc")
        self.assertEqual(self.shop["k"], {"n": 2, "tags": ["x", "x"], "new": ["b", "c"]})

    def test_views_and_pinned_places_follow_their_elements(self):
        (doc := self.shop.doc("k")).put(tasks(1, 2))
        whole, first, looped, pinned = self.shop["k"], doc[0], next(iter(doc)), doc.at("/0").pinned()
        doc.insert(0, "new")
        first["a"] = looped["b"] = pinned["c"] = 1
        del whole[1]
        whole.insert(0, "first")
        self.assertEqual(doc.get(), ["first", "new", {"id": 1, "a": 1, "b": 1, "c": 1}])

    def test_edits_of_what_is_gone_raise(self):
        self.shop["k"] = start = {"tasks": tasks(1, 2), "tags": ["a"], "by_number": {}}
        view = self.shop["k"]
        self.shop["k"] = now = {"tasks": tasks(2), "by_number": [1]}
        self.assertRaisesRegex(ValueError, "removed", view["tasks"][0].update, done=True)
        self.assertRaisesRegex(ValueError, "removed", view["tags"].append, "b")
        self.assertRaisesRegex(ValueError, "replaced", view["by_number"].update, {"0": 2})
        self.assertEqual((view, self.shop["k"]), (start, now))

    def test_edits_of_a_replaced_element_raise(self):
        tea, jam = ({"item": item, "count": 1, "wrap": {}} for item in ("tea", "jam"))
        for first in tea, syncline.whole(tea):
            self.shop.doc("k").erase()
            self.shop["k"] = {"lines": [first], "tags": ["a"]}
            view = self.shop["k"]
            self.shop["k"] = now = {"lines": [jam], "tags": ["b"]}
            self.assertRaisesRegex(ValueError, "replaced", view["lines"][0].update, count=5)
            self.assertRaisesRegex(ValueError, "replaced", view["lines"].__setitem__, 0, {"item": "fig"})
            self.assertRaisesRegex(ValueError, "replaced", view["lines"].pop)
            self.assertRaisesRegex(ValueError, "replaced", view["tags"].remove, "a")
            if first is tea:
                self.assertRaisesRegex(ValueError, "replaced", view["lines"][0]["wrap"].update, gift=True)
            self.assertEqual(self.shop["k"], now)
        line = self.shop["k"]["lines"][0]
        self.shop["k"]["lines"][0]["count"] = 2
        line["wrap"]["gift"] = line["done"] = True
        self.assertEqual(self.shop["k"]["lines"], [jam | {"count": 2, "wrap": {"gift": True}, "done": True}])

    def test_an_element_without_identity_never_edits_its_neighbour(self):
        def write(tx):
            tx["k"] = tasks(1)
            first = tx.doc("k")[0]
            tx["k"].insert(0, {"id": 0})
            self.assertRaisesRegex(ValueError, "moved", first.update, done=True)

        (agreed := self.db.found("agreed/shop")).agree(write)
        self.assertEqual(agreed["k"], tasks(0, 1))

    def test_a_view_restores_its_document_and_then_edits_it(self):
        self.shop["k"] = tasks(1)
        view = self.shop["k"]
        view += tasks(2)
        del self.shop["k"]
        self.shop["k"] = view
        view[0]["id"] = 3
        self.assertEqual(self.shop["k"], tasks(3, 2))


class Peers(Case):
    def merged(self, start, here, there):
        """Runs two writers on different replicas at the same time, and returns the merged document."""
        replicas = self.open(), self.open()
        one, other = (each.keyspace("shop") for each in replicas)

        def exchange(links):
            for source, target in (links, links[::-1]):
                source.run()
                while frame := source.send():
                    target.receive(frame)
            return one.digest == other.digest

        one["k"] = start
        with replicas[0].connect() as forth, replicas[1].connect() as back:
            eventually(lambda: exchange((forth, back)))
            one.write(here)
            other.write(there)
            eventually(lambda: exchange((forth, back)))
        return one.get("k")

    def test_each_way_to_move_keeps_the_edits_of_a_peer(self):
        def count(tx):
            for task in tx["k"]["l"]:
                task["n"] += task["v"]

        for code in [
            "l[0], l[2] = l[2], l[0]",
            "l[0], l[1], l[2] = l[1], l[2], l[0]",
            "l[:2], l[2:] = l[2:], l[:2]",
            "doc[0], doc[1] = doc[1], doc[0]",
            "doc[0], doc[-1] = doc[-1], doc[0]",
            "doc[-1], doc[-2] = doc[-2], doc[-1]",
            "tx['k']['l'][0], tx['k']['l'][1] = tx['k']['l'][1], tx['k']['l'][0]",
            "tx['k']['l'].append(tx['k']['l'].pop(0))",
            "x = l.pop(); x['moved'] = tx['other'] = 1; l.insert(0, x); x['back'] = 1",
            "l.reverse()",
            "l.sort(key=lambda task: task['v'] % 2)",
            "tx['k']['l'] = [l[3], l[1]]",
            "import random; random.Random(1).shuffle(l)",
        ]:

            def move(tx, code=code):
                exec(code, {"tx": tx, "l": tx["k"]["l"], "doc": tx.doc("k").at("/l")})

            with self.subTest(code):
                plain = {"l": [{"v": v, "n": v} for v in range(1, 5)]}
                exec(code, {"tx": {"k": plain}, "l": plain["l"], "doc": plain["l"]})
                start = {"l": [{"v": v, "n": syncline.counter()} for v in range(1, 5)]}
                self.assertEqual(self.merged(start, move, count), plain)

    def test_a_record_with_another_id_is_another_element(self):
        def pay(tx):
            tx["k"][0]["paid"] = True

        for name in ("id", "_id", "uuid"):
            for new, wanted in [({name: 2}, {}), ({name: 1, "n": 2}, {"paid": True})]:
                merged = self.merged([{name: 1}], lambda tx, new=new: operator.setitem(tx["k"], 0, new), pay)
                self.assertEqual(merged, [new | wanted])
        same = {"_id": {"b": 1, "a": 2}}
        merged = self.merged([same], lambda tx: operator.setitem(tx["k"], 0, same), pay)
        self.assertEqual(merged, [same | {"paid": True}])
        merged = self.merged([{"ean": 1}], lambda tx: tx.doc("k").identified_by("ean").put([{"ean": 2}]), pay)
        self.assertEqual(merged, [{"ean": 2}])

    def test_first_appends_both_stay(self):
        def tag(tx):
            tx["k"].setdefault("tags", []).append("x")

        self.assertEqual(self.merged({}, tag, tag), {"tags": ["x", "x"]})


class Views(Case):
    def test_they_serve_as_dicts_and_lists(self):
        self.shop["k"] = plain = {"a": [{"b": 1}], "c": 2}
        view = self.shop["k"]
        self.assertTrue(isinstance(view, dict) and isinstance(view["a"], list))
        self.assertEqual((repr(view), json.dumps(view), {**view}), (repr(plain), json.dumps(plain), plain))
        boxed = dataclasses.asdict(dataclasses.make_dataclass("Box", ["it"])(view))["it"]
        for other in (copy.copy(view), view.copy(), pickle.loads(pickle.dumps(view)), boxed):
            other["d"] = 1
            del other["a"]
        self.assertEqual(self.shop["k"], plain)
        view["a"] *= 2
        self.assertEqual((view.popitem(), self.shop["k"]), (("c", 2), {"a": [{"b": 1}] * 2}))
        view.clear()
        self.assertEqual(self.shop["k"], {})

    def test_numbers_keep_their_digits_until_they_are_changed(self):
        self.shop.doc("k").put_json('{"a":[{"n":1.10},0.10000000000000000001],"b":0.10000000000000000001}')
        view = self.shop["k"]
        swap(view["a"], 0, 1)
        view["b"] = Decimal("0.1")
        self.shop["k"] = self.shop["copy"] = view
        for key in ("k", "copy"):
            self.assertEqual(self.shop.doc(key).json(), '{"a":[0.10000000000000000001,{"n":1.10}],"b":0.1}')

    def test_a_loop_in_a_block_reads_the_document_once(self):
        self.shop["k"] = tasks(*range(20))
        spy = mock.patch.object(
            syncline._native, "sl_doc_peek_pinned", wraps=syncline._native.sl_doc_peek_pinned
        )
        with spy as reads, self.shop.update() as tx:
            for at in range(20):
                tx["k"][at]["done"] = True
                tx["k"].append(at)
                tx.counter("ticks").add()
        self.assertEqual((reads.call_count, self.shop["k"][19:21]), (1, [{"id": 19, "done": True}, 0]))

    def test_each_read_in_a_block_shows_its_moment(self):
        with self.shop.update() as tx:
            tx["k"] = {"l": tasks(1, 2, 3)}
            before = tx["k"]["l"]
            tx["k"]["l"].pop(0)
            self.assertRaisesRegex(ValueError, "removed", before[0].update, done=True)
            self.assertEqual((before, tx.doc("k").at("/l")[0]), (tasks(1, 2, 3), {"id": 2}))
            tx["k"]["a"] = 1
            self.assertEqual(list(tx["k"]), ["a", "l"])
            tx.doc("k")["a"] = 2
            self.assertEqual(tx["k"]["a"], 2)
            before.pop()
            self.assertEqual(tx["k"]["l"], tasks(2))
        self.assertRaises(syncline.ClosedError, before.append, 1)
        self.assertEqual(self.shop["k"], {"a": 2, "l": tasks(2)})

    def test_the_changes_of_heapq_are_saved(self):
        self.shop["k"] = ["b", "a"]
        heapq.heapify(view := self.shop["k"])
        self.assertEqual(view.pop(), "b")
        heapq.heappush(view, "A")
        self.assertEqual(self.shop.get("k"), ["A", "a"])
        del view
        heapq.heappush(self.shop["k"], "0")
        self.assertEqual(self.shop.doc("k").get(), ["0", "a", "A"])

    def test_heapq_works_inside_documents_and_blocks(self):
        self.shop["k"] = {"jobs": [[2, "b"]], "sizes": []}
        expected, sizes = [[2, "b"]], []
        for number in 5, 1, 3, 1:
            heapq.heappush(self.shop["k"]["jobs"], [number, "x"])
            heapq.heappush(expected, [number, "x"])
        self.assertEqual(heapq.heappop(self.shop["k"]["jobs"]), heapq.heappop(expected))
        with self.shop.update() as tx:
            for number in 2.5, 0.5, 1.5:
                heapq.heappush(tx["k"]["sizes"], number)
                heapq.heappush(sizes, number)
            heapq.heappop(tx["k"]["jobs"])
            heapq.heappop(expected)
        self.assertEqual(self.shop.doc("k").get(), {"jobs": expected, "sizes": sizes})

    def test_a_late_save_for_heapq_keeps_what_others_have_added(self):
        with syncline.open("heap.db") as db:
            shop = db.keyspace("shop")
            shop["k"] = ["b"]
            view, other = shop["k"], shop["k"]
            heapq.heappush(view, "a")
            other.append("c")
        self.assertCountEqual(self.open("heap.db").keyspace("shop").get("k"), ["a", "b", "c"])

    def test_a_seed_that_edits_views_keeps_its_id(self):
        def defaults(tx):
            tx["k"] = {"l": tasks(1, 2), "n": 1}
            view = tx["k"]
            view["n"] = 1
            view.setdefault("tags", []).append("a")
            swap(view["l"], 0, 1)

        self.assertEqual(self.shop.seed(defaults), "Af979BxwDXJW_EzoJ3NlZWQS")

    def test_a_merge_can_insist_on_its_record(self):
        self.assertRaises(ValueError, self.shop.doc("k").merge_existing, {"a": 1})
        self.shop["k"] = {}
        self.shop.doc("k").merge_existing({"a": 1})
        self.assertEqual(self.shop["k"], {"a": 1})


class OtherTypes(Case):
    def test_assignments_write_to_the_type_of_the_key(self):
        shop = self.shop
        shop.counter("n").add(5)
        shop.text("t").append("a")
        shop.register("r").set(1)
        shop.register("f", type="ew_flag").set(True)
        shop.map("m").update(a=1, b=2)
        shop["n"] += 1
        shop["t"] += "b"
        shop["r"], shop["f"], shop["m"] = b"x", False, {"b": 3, "c": 4}
        shop["m"]["d"] = shop["m"].pop("c")
        self.assertEqual([shop[key] for key in "ntrm"], [6, "ab", b"x", {"b": 3, "d": 4}])
        self.assertFalse(shop.get("f") or any(shop.doc(key).exists() for key in "ntrfm"))

    def test_what_cannot_be_saved_raises(self):
        shop = self.shop
        shop.set("s").add(1)
        shop.map("user", "address")["city"] = "Oslo"
        shop.list("l").insert(0, type="lww_map")
        shop.map("l", 0)["a"] = 1
        nested = shop["user"]["address"], shop.map("user", type="or_map")["address"], shop.list("l")[0]
        for each in (shop["s"], shop["l"], *nested, *shop.list("l")):
            self.assertRaises(syncline.WrongTypeError, each.clear)
            copy.deepcopy(each).clear()
        self.assertRaisesRegex(TypeError, "or_set", shop.__setitem__, "s", "text")


class Kinds(Case):
    def card(self):
        geo = syncline.whole({"lat": 1, "lng": 1})
        return {"id": 1, "votes": syncline.counter(0), "note": syncline.text("Ring"), "geo": geo}

    def assert_has_kinds(self, place):
        self.assertIsNot(type(place["votes"]), int)
        self.assertIsNot(type(place["note"]), str)
        self.assertRaises(syncline.UnsupportedError, place.at("/geo/lat").add)

    def test_a_moved_or_copied_view_keeps_its_kinds(self):
        self.shop["board"] = {"todo": [self.card(), self.card() | {"id": 2}], "done": []}
        with self.shop.update() as tx:
            board = tx["board"]
            board["done"].append(board["todo"].pop(0))
        board = self.shop["board"]
        board["done"].append(board["todo"].pop(0))
        self.shop["copy"] = self.shop["board"]["done"][0]
        self.shop["again"] = {"card": self.shop["copy"]}
        for key, pointer in ("board", "/done/0"), ("board", "/done/1"), ("copy", ""), ("again", "/card"):
            self.assert_has_kinds(self.shop.doc(key).at(pointer))

    def test_a_copy_inside_a_whole_value_is_plain(self):
        self.shop["card"] = self.card()
        self.shop["a"] = syncline.whole(self.shop["card"])
        self.shop["a"]["inner"] = self.shop["card"]
        self.assertEqual(self.shop.get("a"), self.shop.get("card") | {"inner": self.shop.get("card")})

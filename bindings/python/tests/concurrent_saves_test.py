"""What a peer writes between a read and a write stays, online and offline."""

import copy
import itertools
import json
import operator
import pickle

import syncline
from support import Case, eventually

INT_OPERATORS = "iadd isub imul ifloordiv imod ipow ilshift irshift iand ior ixor".split()


class Peers(Case):
    def setUp(self):
        super().setUp()
        self.other = self.open()
        self.adas, self.bobs = self.shop, self.other.keyspace("shop")

    def sync(self):
        def exchange():
            for source, target in [(there, back), (back, there)] * 4:
                source.run()
                while frame := source.send():
                    target.receive(frame)
            return self.adas.digest == self.bobs.digest

        with self.db.connect() as there, self.other.connect() as back:
            eventually(exchange)

    def after_saves(self, cases, is_online):
        """Each case has a base, what Ada saves, and what Bob saves later. Returns the documents."""
        keys = [f"{is_online}/{number}" for number in range(len(cases))]
        for key, (base, _, _) in zip(keys, cases, strict=True):
            self.adas[key] = base
        self.sync()
        for key, (base, hers, _) in zip(keys, cases, strict=True):
            self.assertTrue(self.adas.doc(key).save(hers, base))
        if is_online:
            self.sync()
        for key, (base, _, his) in zip(keys, cases, strict=True):
            self.assertTrue(self.bobs.doc(key).save(his, base))
        self.sync()
        return [self.adas.doc(key) for key in keys]


class Forms(Peers):
    def test_lists_keep_what_nobody_removed_and_each_addition(self):
        base = ["a", "b", "c"]
        edits = [[each for each in base if each != gone] for gone in [None, *base]]
        pairs = itertools.product(edits, [[], ["x"]], edits, [[], ["y"]])
        cases = [(base, hers + added, his + appended) for hers, added, his, appended in pairs]
        for is_online in False, True:
            for (_, hers, his), doc in zip(cases, self.after_saves(cases, is_online), strict=True):
                expected = {each for each in hers + his if each not in base or (each in hers and each in his)}
                found = doc.get() + [each["value"] for each in doc.conflicts()]
                self.assertCountEqual(found, expected, (hers, his, is_online))

    def test_a_declared_field_takes_the_edits_of_both_and_nothing_else(self):
        texts = itertools.product(["b\n", "a\nb\n"], ["b\n", "b\nc\n"])
        counts = itertools.product([10, 7], [10, 7, 11])
        cases, expected = [], []
        for (hers, his), both_counts in itertools.product(texts, counts):
            forms = [
                {"text": syncline.text(text), "count": syncline.counter(count)}
                for text, count in zip((hers, his), both_counts, strict=True)
            ]
            cases.append(({"text": "b\n", "count": 10}, *forms))
            expected.append([hers + his[2:], *(sorted(each for each in both_counts if each != 10) or [10])])
        for is_online in False, True:
            found = [
                [doc["text"], *sorted([doc["count"], *(each["value"] for each in doc.conflicts())])]
                for doc in self.after_saves(cases, is_online)
            ]
            self.assertEqual(found, expected)

    def test_a_default_leaves_what_a_peer_has_written(self):
        kinds = [("Allergic", syncline.text), (7, syncline.counter)]
        cases, expected = [], []
        for base, (value, declare) in itertools.product([{}, {"field": None}], kinds):
            for hers in value, declare(value):
                cases.append((base, {"field": hers}, {"field": declare()}))
                expected.append({"field": value})
        for is_online in False, True:
            self.assertEqual([doc.get() for doc in self.after_saves(cases, is_online)], expected)

    def test_each_way_to_write_a_default_yields(self):
        self.adas["k"] = {}
        self.sync()
        self.adas["k"] = {"put": "hers", "setdefault": "hers"}
        self.bobs["k"] = {"put": syncline.text()}
        self.bobs["k"].setdefault("setdefault", syncline.text())
        self.assertEqual(self.bobs["k"], {"put": "", "setdefault": ""})
        self.sync()
        self.assertEqual(self.bobs["k"], {"put": "hers", "setdefault": "hers"})

    def test_what_equals_its_base_writes_nothing(self):
        base = self.adas["k"] = {"note": "Healthy", "stock": 10}
        version, doc = self.adas.version, self.adas.doc("k")
        doc.save({"note": syncline.text("Healthy"), "stock": syncline.counter(10)}, base)
        doc.at("/note").text().assign("Healthy", base="Healthy")
        self.assertEqual(self.adas.version, version)


class Declarations(Peers):
    def test_a_default_for_a_key_or_a_member_yields_to_an_earlier_choice(self):
        self.adas["user"] = {"view": {}}
        self.sync()
        chosen, default = {"theme": "dark", "pins": ["tea"]}, {"theme": "light", "pins": ["help"], "size": 12}
        self.adas["key"] = self.adas["user"]["view"]["member"] = chosen
        self.assertEqual(self.bobs.setdefault("key", default), default)
        self.assertEqual(self.bobs["user"]["view"].setdefault("member", default), default)
        self.sync()
        for doc in self.bobs.doc("key"), self.bobs.doc("user").at("/view/member"):
            self.assertEqual((doc.get(), doc.conflicts()), (default | chosen, []))
            self.assertFalse(doc.put_if_absent(1))

    def test_each_way_to_write_a_whole_value_keeps_it_whole(self):
        geo = syncline.whole({"lat": 1, "lng": 2})
        writes = {
            "assign": lambda key: self.adas.__setitem__(key, {"geo": geo}),
            "view": lambda key: self.adas[key].update(geo=geo),
            "default": lambda key: self.adas[key].setdefault("geo", geo),
            "save": lambda key: self.adas.doc(key).save({"geo": geo}, {}),
            "merge": lambda key: self.adas.doc(key).merge({"geo": geo}),
            "set": lambda key: self.adas.doc(key).at("/geo").set(geo),
        }
        for key, write in writes.items():
            self.adas[key] = {}
            write(key)
        self.sync()
        for key in writes:
            self.adas[key]["geo"]["lat"] = 5
            self.bobs[key]["geo"]["lng"] = 6
        self.sync()
        for key in writes:
            doc = self.adas.doc(key).at("/geo")
            found = [doc.get(), *(each["value"] for each in doc.conflicts())]
            self.assertCountEqual(found, [{"lat": 5, "lng": 2}, {"lat": 1, "lng": 6}], key)

    def test_a_save_declares_a_new_element_that_a_peer_has_shifted(self):
        base = self.adas["k"] = {"lines": [{"id": 1, "qty": 1}]}
        self.adas["k"]["lines"].insert(0, {"id": 2, "qty": 1})
        self.adas.doc("k").save({"lines": [*base["lines"], {"id": 3, "qty": syncline.counter(1)}]}, base)
        self.sync()
        for shop in self.adas, self.bobs:
            for line in shop["k"]["lines"]:
                line["qty"] += 1
        self.sync()
        self.assertEqual([line["qty"] for line in self.adas["k"]["lines"]], [2, 2, 3])


class Swaps(Peers):
    def test_a_swap_in_a_view_loses_nothing_that_a_peer_has_kept(self):
        base = ["a", "b", "c", "d"]
        cases = list(itertools.product(itertools.permutations(range(4), 2), range(4)))
        for number in range(len(cases)):
            self.adas[str(number)] = base
        self.sync()
        for number, ((one, other), erased) in enumerate(cases):
            del self.adas[str(number)][erased]
            view = self.bobs[str(number)]
            view[one], view[other] = view[other], view[one]
            self.assertEqual(view, self.bobs[str(number)])
        self.sync()
        for number, ((one, other), erased) in enumerate(cases):
            swapped = list(base)
            swapped[one], swapped[other] = base[other], base[one]
            allowed = [[each for each in swapped if each != base[erased]]]
            allowed += [swapped] if erased in (one, other) else []  # A moved string outlives an erasure.
            self.assertIn(self.adas[str(number)], allowed, cases[number])

    def test_cells_keep_their_positions(self):
        self.adas["row"] = [0, 0, 1, 2]
        self.sync()
        self.adas["row"][0] = 7
        row = self.bobs["row"]
        row[2], row[3] = row[3], row[2]
        row[1], row[2] = row[2], row[1]
        self.sync()
        self.assertEqual(self.adas["row"], [7, 2, 0, 1])


class InPlaceOperators(Peers):
    def places(self, name, value):
        """Makes a value of each kind. Returns for each how to reach its parent, and its name there."""
        declare = syncline.text if isinstance(value, str) else syncline.counter
        self.adas[f"{name} key"] = declare(value)
        self.adas[name] = {"view": declare(value), "doc": declare(value), "list": [declare(value)]}
        if isinstance(value, str):
            self.adas.text(f"{name} type").append(value)
        else:
            self.adas.counter(f"{name} type").add(value)
        return [
            (lambda shop: shop, f"{name} key"),
            (lambda shop: shop, f"{name} type"),
            (lambda shop: shop[name], "view"),
            (lambda shop: shop.doc(name), "doc"),
            (lambda shop: shop[name]["list"], 0),
        ]

    def interleaved(self, name, value, operand, peers_value):
        """Runs the steps of `parent[step] OP= operand`, with a peer's edit after the read."""
        places = self.places(f"{name} {value}", value)
        self.sync()
        parents = [(reach(self.adas), step) for reach, step in places]
        reads = [parent[step] for parent, step in parents]
        for reach, step in places:
            if isinstance(value, str):
                reach(self.bobs)[step] = peers_value
            else:
                reach(self.bobs)[step] += peers_value - value
        self.sync()
        for (parent, step), read in zip(parents, reads, strict=True):
            parent[step] = getattr(operator, name)(read, operand)
        return [reach(self.adas)[step] for reach, step in places]

    def test_a_counter_keeps_a_peers_addition(self):
        for name in INT_OPERATORS:
            expected = getattr(operator, name)(13, 3) + 100
            self.assertEqual(self.interleaved(name, 13, 3, 113), [expected] * 5, name)

    def test_offline_additions_all_count_inside_and_outside_of_blocks(self):
        places = self.places("n", 10)
        self.sync()
        for shop, (reach, step) in itertools.product((self.adas, self.bobs), places):
            parent = reach(shop)
            parent[step] += 1
            parent[step] += 2
            with shop.update() as tx:
                reach(tx)[step] -= 13
        self.sync()
        self.assertEqual([reach(self.adas)[step] for reach, step in places], [-10] * 5)
        self.assertEqual(self.adas.doc("n").conflicts(), [])

    def test_two_assignments_count_once(self):
        for number in 0, 8:
            places = [each for each in self.places(str(number), 10) if each[1] != "8 type"]
            self.sync()
            for shop, (reach, step) in itertools.product((self.adas, self.bobs), places):
                reach(shop)[step] = number
            self.sync()
            self.assertEqual([reach(self.adas)[step] for reach, step in places], [number] * len(places))
        with self.assertRaisesRegex(syncline.WrongTypeError, r"use \+= or add"):
            self.adas["8 type"] = 8

    def test_a_text_keeps_what_a_peer_typed(self):
        for name, operand, expected in ("iadd", "!", "tea %s!"), ("imod", "pot", "tea pot"):
            self.assertEqual(self.interleaved(name, "tea %s", operand, "Hot tea %s"), ["Hot " + expected] * 5)
        self.assertEqual(self.interleaved("imul", "la", 2, "Oh la"), ["Oh lala"] * 5)

    def test_containers_keep_a_peers_edit(self):
        self.adas.map("map")["a"] = 1
        self.adas["dict"], self.adas["list"], self.adas["twice"] = {"a": 1}, [1], [1]
        self.sync()
        steps = [(key, "ior", {"c": 3}) for key in ("map", "dict")]
        steps += [("list", "iadd", [3]), ("twice", "imul", 2)]
        for key, name, operand in steps:
            read, peers = self.adas[key], self.bobs[key]
            peers.update(b=2) if name == "ior" else peers.insert(0, 2)
            self.sync()
            self.adas[key] = getattr(operator, name)(read, operand)
        both = {"a": 1, "b": 2, "c": 3}
        self.assertEqual([self.adas[key] for key, _, _ in steps], [both, both, [2, 1, 3], [2, 1, 1]])

    def test_an_assignment_sets_a_counter_whose_sum_has_passed_64_bits(self):
        self.adas["doc"] = syncline.counter(0)
        self.sync()
        for shop in self.adas, self.bobs:
            shop.counter("type").add(2**63 - 5)
            shop.doc("doc").add(2**63 - 5)
        self.sync()
        for key in "doc", "type":
            self.assertEqual(self.adas[key], 2**63 - 1)
            self.adas[key] = 0
            self.assertEqual(self.adas[key], 0)

    def test_a_result_counts_once_and_only_at_its_own_place(self):
        shop = self.shop
        shop["a"], shop["b"] = syncline.counter(1), syncline.counter(50)
        first = count = shop["a"]
        for expected in 2, 3:
            count += 1
            shop["b"] = count
            shop["a"] = count
            shop["a"] = count
            self.assertEqual((shop["a"], shop["b"]), (expected, expected))
        shop["a"] = first
        self.assertEqual(shop["a"], 1)

    def test_a_read_value_works_like_a_plain_one(self):
        self.shop.counter("count").add(5)
        self.shop.text("note").append("é")
        self.shop["other"] = syncline.counter(1)
        for key, plain in ("count", 5), ("note", "é"):
            read = self.shop[key]
            self.assertEqual((repr(read), json.dumps(read)), (repr(plain), json.dumps(plain)))
            for made in copy.deepcopy(read), pickle.loads(pickle.dumps(read)), self.shop.get(key):
                self.assertEqual((type(made), made), (type(plain), plain))
        self.shop["other"] = self.shop["count"]
        self.assertEqual(self.shop.get("other"), 5)

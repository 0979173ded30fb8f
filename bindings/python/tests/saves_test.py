"""Without a concurrent edit, a save that succeeds reads back as what was saved."""

import random
import warnings

import syncline
from support import Case

# Neighbours of the long integers round to one double.
SCALARS = [None, True, 0, 1.5, "", "é", *(1790123456789012000 + step for step in (0, 1, 10, 20))]


def generated(draw, levels):
    if levels == 0 or draw.random() < 0.3:
        return draw.choice(SCALARS)
    if draw.random() < 0.5:
        return [generated(draw, levels - 1) for _ in range(draw.randrange(4))]
    return {name: generated(draw, levels - 1) for name in draw.sample(["id", "a", "~/"], draw.randrange(4))}


def varied(draw, value):
    if isinstance(value, list) and draw.random() < 0.9:
        return [varied(draw, each) for each in value if draw.random() < 0.9]
    if isinstance(value, dict) and draw.random() < 0.9:
        return {name: varied(draw, each) for name, each in value.items() if draw.random() < 0.9}
    return generated(draw, draw.randrange(3)) if draw.random() < 0.6 else value


class Saves(Case):
    def test_generated_values_read_back(self):
        for seed in range(400):
            draw, doc = random.Random(seed), self.shop.doc(str(seed))
            if seed % 7:
                doc.put(generated(draw, 3))
            base = doc.get()
            wanted = varied(draw, base)
            if seed % 4 == 0:
                doc.put(wanted)
            elif seed % 4 == 1:
                self.shop[str(seed)] = wanted
            elif seed % 4 == 2:
                doc.put(wanted, base=base)
            else:
                self.assertTrue(doc.save(wanted, base))
            self.assertEqual(doc.get("absent"), wanted, f"seed {seed}, from {base}")

    def test_each_write_keeps_a_small_change_of_a_long_integer(self):
        doc = self.shop.doc("cursor")
        writes = [
            doc.merge,
            lambda value: doc.patch([{"op": "replace", "path": "/ids", "value": value["ids"]}]),
            lambda value: self.shop["cursor"].update(value),
        ]
        for write in writes:
            doc.put({"ids": [1790123456789012001]})
            write({"ids": [1790123456789012010]})
            self.assertEqual(doc.get(), {"ids": [1790123456789012010]})

    def test_a_save_tells_that_it_has_lost_to_an_erasure(self):
        doc = self.shop.doc("order")
        self.assertFalse(doc.save({"n": 2, "note": syncline.text("x")}, {"n": 1}))
        self.assertFalse(doc.exists())
        self.assertTrue(doc.save({"n": 2}, {}))
        self.assertEqual(doc.get(), {"n": 2})

    def test_a_save_keeps_a_value_that_its_base_lacks_as_a_conflict(self):
        for number, note in enumerate(["All fine", syncline.text("All fine")]):
            doc = self.shop.doc(f"check/{number}")
            doc.put({"note": "Gas leak"})
            self.assertTrue(doc.save({"note": note}, {"note": ""}))
            self.assertEqual(doc.get(), {"note": "All fine"})
            self.assertEqual([each["value"] for each in doc.conflicts()], ["Gas leak"])

    def test_a_hidden_edit_is_heard_and_found(self) -> None:
        with self.shop.watch() as changes:
            self.assertFalse(self.shop.doc("order").save({"n": 2}, {"n": 1}))
            [event] = changes.next(10).events
        self.assertEqual((event.only_conflicts, event.patch), (True, [{"op": "remove", "path": ""}]))
        self.assertEqual((self.shop.keys_with_conflicts(), list(self.shop)), (["order"], []))
        self.assertEqual([each["value"] for each in self.shop.doc("order").conflicts()], [2])

    def test_a_text_field_keeps_what_was_typed_since_its_base(self):
        self.shop["order"] = {}
        for text in self.shop.text("note"), self.shop.doc("order").at("/note").text():
            text.assign("Buy oat milk")
            text.assign("Buy milk!", base="Buy milk")
            self.assertEqual(str(text), "Buy oat milk!")

    def test_a_test_of_a_counter_or_register_warns(self):
        for handle in self.shop.counter("stock"), self.shop.register("is_admin"):
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("always")
                self.assertTrue(handle)
            self.assertIn("test get()", str(caught[0].message))

"""Checks that the judge of save_search.py notices wrong results."""

import unittest
from typing import Any

from saving.histories import History
from saving.oracle import Outcome, Verdict
from saving.shapes import app_shapes

SHAPES = {shape.name: shape for shape in app_shapes(1)}


def verdict(name: str, adas: str, bobs: str, result: Any, *lost: Any) -> Verdict:
    shape = SHAPES[name]
    ada, bob = (
        next(each for each in intents if each.name == wanted)
        for intents, wanted in zip(shape.intents, (adas, bobs))
    )
    return shape.verdict(ada, bob, Outcome(result, list(lost)))


def items(*things: tuple[str, bool]) -> Any:
    return {"items": [{"text": text, "count": 1, "done": done} for text, done in things]}


class Judge(unittest.TestCase):
    def test_a_tick_on_another_item_is_wrong_even_beside_a_conflict(self) -> None:
        run = "checklist of one", "replace 0", "edit 0 {'done': True}"
        self.assertEqual(verdict(*run, items(("soap", False), ("milk", True))), Verdict.RIGHT)
        self.assertEqual(verdict(*run, items(("soap", False)), True), Verdict.TRUE_CONFLICT)
        self.assertEqual(verdict(*run, items(("soap", False))), Verdict.WRONG)
        self.assertEqual(verdict(*run, items(("soap", True)), "milk"), Verdict.WRONG)

    def test_a_conflict_must_have_the_value_that_lost(self) -> None:
        run = "range", "[2, 4]", "[3, 6]"
        self.assertEqual(verdict(*run, {"value": [2, 4]}, [3, 6]), Verdict.TRUE_CONFLICT)
        self.assertEqual(verdict(*run, {"value": [2, 4]}, [3, 4]), Verdict.WRONG)
        self.assertEqual(verdict(*run, {"value": [2, 6]}), Verdict.WRONG)

    def test_two_stocktakes_count_once(self) -> None:
        self.assertEqual(verdict("stock", "count 8", "count 8", {"stock": 8}, 8), Verdict.FLAGGED)
        self.assertEqual(verdict("stock", "count 8", "count 8", {"stock": 6}, 8), Verdict.WRONG)
        self.assertEqual(verdict("stock", "count 8", "add 24", {"stock": 32}), Verdict.RIGHT)

    def test_only_a_declared_object_must_stay_whole(self) -> None:
        moves = '{"lat": 48.1, "lng": 13.4}', '{"lat": 52.5, "lng": 9.9}'
        mixed = {"value": {"lat": 48.1, "lng": 9.9}}
        self.assertEqual(verdict("coordinates as an object", *moves, mixed), Verdict.UNDECIDABLE)
        self.assertEqual(verdict("coordinates in whole()", *moves, mixed), Verdict.WRONG)

    def test_a_history_misses_a_word_that_is_in_no_conflict(self) -> None:
        start = History(1).start
        self.assertIsNone(History(1).fault_in(start | {"tags": []}, start["tags"]))
        self.assertIn("vanished", History(1).fault_in(start | {"tags": []}, []))
        self.assertIn("stock", History(1).fault_in(start | {"stock": 11}, []))


if __name__ == "__main__":
    unittest.main()

"""Checks that the manual, the list of features and the scenarios agree. run.py checks the drivers."""

import re
import unittest

import features
from drivers import exact
from play import is_expected
from scenario import DEVICES, load, resolved, steps_of


class Features(unittest.TestCase):
    def test_the_manual_has_the_tables_of_the_list(self) -> None:
        self.assertEqual(features.PAGE.read_text(), features.page(), "run tests/scenarios/features.py")

    def test_scenarios_make_exactly_the_listed_calls(self) -> None:
        made = {call for scenario in load() for device in DEVICES for call in scenario.calls_of(device)}
        self.assertEqual(made, features.CALLS)

    def test_scenarios_check_that_each_type_is_created(self) -> None:
        header = (features.ROOT / "crdt" / "leaf_key.h").read_text()
        types = re.findall(r"^  (\w+) = \d+", header.split("enum class Type")[1].split("};")[0], re.MULTILINE)
        checks = [(step, each.variables) for each in load() for step in each.steps if step["call"] == "type"]
        self.assertEqual({resolved(step["is"], variables) for step, variables in checks}, set(types))

    def test_a_misspelt_expectation_is_refused(self) -> None:
        with self.assertRaisesRegex(ValueError, "equals"):
            list(steps_of([{"ada": "get", "key": "n", "equals": 1}]))

    def test_answers_are_compared_strictly(self) -> None:
        self.assertTrue(is_expected({"is": exact.loads("20.0")}, exact.loads('{"result":20.0}')))
        self.assertFalse(is_expected({"is": exact.loads("20.0")}, {"result": 20}))
        self.assertFalse(is_expected({"is": True}, {"result": 1}))
        self.assertFalse(is_expected({"fails": "no_rights"}, {"result": None}))
        self.assertFalse(is_expected({}, {"error": "no_rights"}))


if __name__ == "__main__":
    unittest.main()

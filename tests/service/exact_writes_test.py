"""A write does what it says, or its answer says why not."""

import unittest

from harness import Case, Daemon, syncline


class ExactWrites(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")

    def write(self, body, method="PUT"):
        return self.daemon.ask(method, "/v1/data", body, key="k")

    def test_a_patch_that_changes_a_shape_leaves_one_value(self):
        shapes = [None, {"city": "Ghent"}, ["a"], 3]
        for before in shapes:
            for after in shapes:
                self.write({"value": {"name": "Ada", "field": before}})
                self.write({"value": {"field": after}}, "PATCH")
                self.assertEqual(self.daemon.value("k"), {"name": "Ada", "field": after})
        self.daemon.update({"patch": "k", "value": 7})
        self.assertEqual(self.daemon.value("k"), 7)


unittest.main()

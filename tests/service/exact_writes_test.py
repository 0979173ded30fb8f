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
                self.write({"type": "or_map", "value": {"name": "Ada", "field": before}})
                self.write({"value": {"field": after}}, "PATCH")
                self.assertEqual(self.daemon.value("k"), {"name": "Ada", "field": after})

    def test_only_a_put_that_names_a_type_changes_that_of_its_key(self):
        self.daemon.update({"counter": "k", "add": 500})
        for method in "PUT", "PATCH":
            for value in [1], {"price": 4}:
                self.assertRefused(self.write({"value": value}, method), 400, "wrong_type")
        self.assertRefused(self.write({"type": "or_set", "value": [1]}, "PATCH"), 400, "wrong_type")
        self.assertEqual(self.daemon.value("k"), 500)
        self.write({"type": "or_set", "value": [1]})
        self.assertEqual(self.daemon.keys(), {"k": {"type": "or_set", "value": [1]}})

    def test_untyped_json_for_a_new_key_reads_as_given_or_is_refused(self):
        for value in ["tea", "jam", "tea"], {"scores": [3, 1, 3], "notes": []}, [], {"a": {}}:
            self.assertRefused(self.write({"value": value}, "PATCH"), 400, "invalid_argument")
            self.assertEqual(self.write({"value": value}).body, {"repeated": False})
            self.assertEqual(self.daemon.keys(), {"k": {"type": "document", "value": value}})
            self.daemon.update({"erase": "k"})

    def test_a_long_integer_is_never_rounded(self):
        self.write({"value": 1})
        for number in (123456789012345678901234567890, -(2**63) - 1, 2**64 - 1, 2**64 + 1):
            for body in ({"value": number}, {"value": {"a": [number]}}, {"type": "list", "value": [number]}):
                answer = self.write(body)
                self.assertEqual(answer.status, 400, body)
            self.assertEqual(self.daemon.ask("POST", "/v1/update", [{"reg": "k", "set": number}]).status, 400)
            self.daemon.update({"put": str(number), "value": number})
            self.assertEqual(self.daemon.keys()[str(number)], {"type": "document", "value": number})
        self.assertIn("would be rounded", syncline("--data", "a", "put", "shop", "k", "1" * 30).stderr)
        self.assertEqual(self.daemon.value("k"), 1)

    def test_a_real_number_may_be_written_with_all_its_digits(self):
        for digits in ("100000000000000000000", "123456789012345680000", str(2**70), "0." + "1" * 30):
            self.assertEqual(self.write('{"value":%s}' % digits).status, 200, digits)
        self.assertEqual(self.write({"value": "1" * 30}).status, 200)

    def test_a_misspelt_member_is_refused(self):
        answer = self.write({"tpye": "list", "value": [3, 1, 1]})
        self.assertRefused(answer, 400, "invalid_argument")
        self.assertIn("tpye", answer.body["detail"])
        for name in ("Type", "typ", "types", "tyoe", "_type", "formts", "vaule"):
            self.assertRefused(self.write({name: "list", "value": [3]}), 400, "invalid_argument")

    def test_another_member_is_refused(self):
        self.assertNotIn("warning", self.write({"value": 1}).body)
        for name in ("key", "ttl", "once", "title", "tag", "writer", "item", ""):
            answer = self.write({name: "k", "value": 2})
            self.assertRefused(answer, 400, "invalid_argument")
            self.assertIn(f'"{name}"', answer.body["detail"])
        self.assertEqual(self.daemon.value("k"), 1)

    def test_what_a_get_returns_can_be_put_back(self):
        for kind, value, more in (("text", "tea", "spans"), ("list", [1], "items")):
            self.write({"type": kind, "value": value})
            form = self.daemon.ask("GET", "/v1/data", key="k", writes="", **{more: ""}).body
            self.assertEqual(self.write(form).status, 200, form)

    def test_the_answer_says_if_a_set_or_a_map_reads_differently(self):
        self.write({"type": "or_map", "value": {"name": "Bob"}})
        self.assertEqual(self.write({"value": {"name": "Ada", "tags": []}}).body["reads_as"], {"name": "Ada"})
        self.write({"type": "or_set", "value": [0]})
        self.assertEqual(self.write({"value": [151.2, -33.9]}).body["reads_as"], [-33.9, 151.2])
        self.assertEqual(self.write({"value": []}).body["reads_as"], None)
        self.daemon.update({"set": "j", "insert": 0}, {"set": "k", "insert": 0})
        self.assertEqual(self.daemon.update({"put": "j", "value": [1, 1]})["reads_as"], {"j": [1]})
        done = syncline("--data", "a", "put", "shop", "k", "[2,1]")
        self.assertEqual((done.returncode, done.stdout), (0, ""))
        self.assertIn('warning: "k" reads as [1,2]', done.stderr)
        for body in ({"value": ["apples"]}, {"value": [2**60]}, {"type": "or_set", "value": [2, 1]}):
            self.assertEqual(self.write(body).body, {"repeated": False})


unittest.main()

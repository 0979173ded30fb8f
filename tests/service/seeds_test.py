"""Defaults exist once, however many daemons seed them."""

import json
import unittest

from harness import Case, Daemon

DEFAULTS = [
    {"put": "note", "type": "text", "value": "Welcome!"},
    {"put": "folders", "type": "list", "value": ["Inbox", "Today"]},
    {"counter": "credits", "add": 10},
    {"reg": "theme", "set": "light"},
]


class Seeds(Case):
    def test_a_late_seed_doubles_nothing_and_brings_nothing_back(self):
        a, b = Daemon(self, "a"), Daemon(self, "b")
        self.assertEqual(a.update(*DEFAULTS, seed=""), {"repeated": False})
        a.update({"reg": "theme", "set": "dark"}, {"list": "folders", "erase": 1})
        b.cli("update", "shop", "--seed", stdin=json.dumps(DEFAULTS))
        b.update({"text": "note", "splice": {"insert": " Bob"}})
        b.cli("join", a.address)
        b.cli("status", "--wait-equal", "50s")
        for daemon in (a, b):
            self.assertEqual(daemon.update(*DEFAULTS, seed=""), {"repeated": True})
            values = [daemon.value(key) for key in ("note", "folders", "credits", "theme")]
            self.assertEqual(values, ["Welcome! Bob", ["Inbox"], 10, "dark"])

    def test_what_a_seed_cannot_do_is_refused(self):
        a = Daemon(self, "a")
        a.cli("voters", "agreed/names", "--found")
        for operations, query in [
            (DEFAULTS, {"seed": "false"}),
            (DEFAULTS, {"seed": "", "once": "7"}),
            (DEFAULTS[3:], {"seed": "", "keyspace": "agreed/names"}),
            (DEFAULTS + [{"expect": "note", "tag": None}], {"seed": ""}),
            ([{"counter": "seats", "type": "bounded_counter", "add": 5}], {"seed": ""}),
        ]:
            self.assertRefused(a.ask("POST", "/v1/update", operations, **query), 400, "invalid_argument")
        self.assertEqual(a.keys(), {})


if __name__ == "__main__":
    unittest.main()

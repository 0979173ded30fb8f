"""Keys that expire."""

import math
import time
from datetime import timedelta

import syncline
from support import PATIENCE, Case

RULES = {"shop": {"expire": {"session/*": {"at": "/until"}, "rate/{time}/*": {"after": "2m"}}}}


class Expiry(Case):
    def test_sessions_are_renewed_hidden_and_erased(self):
        expiry = self.db.start_expiry(RULES)
        expiry.put(self.shop, "session/new", {"user": "ada"}, 600)
        with self.shop.update() as tx:
            tx["session/old"] = {"until": time.time() - 2}
            self.assertEqual(expiry.get(tx, "session/old", "gone"), "gone")
            self.assertFalse(expiry.renew(tx, "session/old", 600))
            self.assertTrue(expiry.renew(tx, "session/new", timedelta(days=90)))
        self.assertGreater(expiry.get(self.shop, "session/new")["until"], time.time() + 89 * 86_400)
        self.assertTrue(expiry.is_over(self.shop, "rate/1000000000/ada"))
        expiry.sweep()
        self.assertEqual(expiry.reports(), [("shop", 1, 0, 0, [], False, None)])
        for ttl in (0, -1, math.inf, math.nan):
            self.assertRaises(syncline.InvalidArgumentError, expiry.renew, self.shop, "session/new", ttl)

    def test_a_new_key_needs_its_time_in_seconds(self):
        self.shop.counter("rate/1/counter").add(1)
        self.shop["rate/1/document"] = {"n": 1}
        self.db.start_expiry(RULES)
        for time_of_key in ("1800000000000", "30000000", "1800000000.0", "2027-01-15"):
            key = f"rate/{time_of_key}/ada"
            with self.assertRaisesRegex(syncline.InvalidArgumentError, "would never expire"):
                self.shop.counter(key).add(1)
            with self.assertRaisesRegex(syncline.InvalidArgumentError, "would never expire"):
                self.shop[key] = {"n": 1}
            self.shop.erase(key)
        self.shop["rate/limits/7"] = 100
        self.shop.counter("rate/1/counter").add(1)
        self.shop["rate/1/document"] = {"n": 2}
        self.shop.erase("rate/1/counter")
        self.assertEqual(list(self.shop), ["rate/1/document", "rate/limits/7"])

    def test_sweeps_need_no_reference_and_end_with_the_replica(self):
        with syncline.open("edge.db") as db:
            db.keyspace("shop").counter("rate/1000000000/ada").add(1)
            with db.keyspace("shop").watch() as erasures:
                db.start_expiry(RULES)
                erasures.next(PATIENCE)
        self.assertEqual(list(self.open("edge.db").keyspace("shop")), [])

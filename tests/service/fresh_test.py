"""Fresh reads of real daemons that lack a keyspace, or that run on an old copy of their folder."""

import json
import shutil
import unittest

from harness import Case, Daemon, eventually


class Fresh(Case):
    def setUp(self):
        super().setUp()
        self.a, self.b = self.pair()
        self.c = Daemon(self, "c", "--join", self.b.address)
        for each in (self.a, self.b, self.c):
            self.a.cli("members", "add", json.loads(each.cli("members", "--json"))["self"])
        self.a.cli("put", "shop", "k", "1", "--confirm", "all", "--timeout", "50s")
        for each in (self.a, self.b, self.c):
            each.cli("status", "--wait-equal", "50s")

    def start_again(self, daemon, *peers):
        daemon.options = [word for peer in peers for word in ("--join", peer.address)]
        daemon.start()

    def test_a_daemon_asks_before_it_denies_a_keyspace(self):
        a, b, c = self.a, self.b, self.c
        c.stop()
        a.cli("put", "new", "k", "2", "--confirm", "majority", "--timeout", "50s")
        a.stop()
        b.stop()
        self.start_again(c)
        for keyspace in ("new", "agreed/new"):
            self.assertRefused(c.ask("GET", "/v1/data", keyspace=keyspace, fresh="50ms"), 504, "timeout")
        c.cli("get", "new", "k", "--fresh", "50ms", status=3)
        c.cli("list", "new", "--fresh", "50ms", status=3)
        self.start_again(b, c)
        self.assertEqual(c.value("k", keyspace="new", fresh="50s"), 2)
        self.assertRefused(c.ask("GET", "/v1/data", keyspace="invented", fresh="50s"), 404, "not_found")

    def test_a_member_on_an_old_copy_counts_only_after_it_has_caught_up(self):
        a, b, c = self.a, self.b, self.c
        b.stop()
        c.stop()
        shutil.copytree("b", "old")
        self.start_again(b, a)
        a.cli("put", "shop", "k", "2", "--confirm", "majority", "--timeout", "50s")
        a.stop()
        b.stop()
        shutil.rmtree("b")
        shutil.move("old", "b")
        self.start_again(b)
        self.start_again(c, b)
        for each in (b, c):
            eventually(lambda: "2 of 3 members answered" in str(each.ask("GET", "/v1/data", fresh="50ms")))
            self.assertRefused(each.ask("GET", "/v1/data", key="k", fresh="50ms"), 504, "timeout")
        self.start_again(a, b, c)
        for each in (b, c):
            self.assertEqual(each.value("k", fresh="50s"), 2)


if __name__ == "__main__":
    unittest.main()

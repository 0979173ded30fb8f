"""Readers of a real daemon miss nothing, however the daemon ends."""

import contextlib
import http.client
import json
import random
import shutil
import threading
import unittest

from harness import IS_SMALL, Case, Daemon, apply, eventually, read_line


class Events(Case):
    def test_watch_misses_nothing_in_100_kills_and_10_stops(self):
        daemon = Daemon(self, "a")
        daemon.update({"reg": "first", "set": 0})
        watch = self.spawn("syncline", "--data", "a", "watch", "shop", "--json")
        seen, kinds, acknowledged, dice = {}, [], set(), random.Random(1)

        def follow_until(key):
            while key not in seen:
                event = json.loads(read_line(watch))
                kinds.append(event["event"])
                apply(seen, event)

        def write_until_the_end(turn, enough, reached):
            with contextlib.suppress(OSError, http.client.HTTPException):
                for i in range(1_000):
                    daemon.update(
                        {"reg": f"{turn}/{i}", "set": i}, {"counter": f"n{i % 3}", "add": 1}, {"erase": f"n{turn % 4}"}
                    )
                    acknowledged.add(f"{turn}/{i}")
                    if i == enough:
                        reached.set()
            reached.set()

        follow_until("first")
        for turn in range(11 if IS_SMALL else 110):
            reached = threading.Event()
            writer = threading.Thread(target=write_until_the_end, args=(turn, dice.randrange(8), reached))
            writer.start()
            reached.wait()
            daemon.stop() if turn % 11 == 0 else daemon.kill()
            writer.join()
            daemon.start()
            daemon.update({"reg": f"end of {turn}", "set": 0})
            follow_until(f"end of {turn}")
            self.assertEqual(seen, daemon.keys(), f"turn {turn}")
        self.assertTrue(acknowledged and acknowledged <= seen.keys())
        self.assertLess(kinds.count("snapshot"), 4, "cursors must outlive restarts")

    def test_a_reader_loses_what_a_restored_folder_has_lost(self):
        daemon = Daemon(self, "a")
        daemon.update({"reg": "old", "set": 1})
        events = daemon.events()
        next(events)
        shutil.copytree("a", "copy", ignore=shutil.ignore_patterns("socket"))
        daemon.update({"reg": "lost", "set": 2})
        cursor = next(events)["cursor"]
        restored = Daemon(self, "copy")
        restored.update({"reg": "new", "set": 3})
        event = next(restored.events(headers={"Last-Event-ID": cursor}))
        self.assertEqual((event["event"], set(event["keys"])), ("snapshot", {"old", "new"}))

    def test_a_resumed_reader_waits_for_the_first_sync(self):
        old = Daemon(self, "old")
        old.update({"reg": "kept", "set": 1})
        cursor = next(old.events())["cursor"]
        new = Daemon(self, "new", "--bootstrap-after", "never")
        with new.send("GET", "/v1/events", headers={"Last-Event-ID": cursor}) as stream:
            self.assertEqual(stream.readline(), b": waiting for the cluster's data\n")
            new.cli("join", old.address)
            data = next(line for line in stream if line.startswith(b"data: "))
        self.assertEqual(set(json.loads(data[6:])["keys"]), {"kept"})

    def test_a_reader_may_come_before_a_peer_brings_the_keyspace(self):
        a, b = self.pair()
        events, seen = b.events(prefix="cart/"), {}
        self.assertEqual(next(events)["keys"], {})
        a.update({"set": "cart/42", "insert": "apples"}, {"counter": "stock", "add": -1})
        while not seen:
            apply(seen, next(events))
        self.assertEqual(seen, {"cart/42": {"type": "or_set", "value": ["apples"]}})

    def test_a_reader_gets_a_state_that_the_daemon_had_to_stage_on_disk(self):
        a, b = Daemon(self, "a"), Daemon(self, "b", "--memory-mib", "8")
        a.update(*({"reg": f"k{i}", "set": f"{i:30000}"} for i in range(40)))
        b.update({"reg": "mine", "set": 0})
        events, seen = b.events(), {}
        apply(seen, next(events))
        b.cli("join", a.address)
        while len(seen) < 41:
            apply(seen, next(events))
        self.assertTrue(seen == b.keys())
        eventually(lambda: b.ask("GET", "/v1/status").body["passes"] == [])

    def test_a_reader_that_does_not_read_holds_up_no_writer(self):
        daemon = Daemon(self, "a")
        events, seen = daemon.events(), {}
        next(events)
        for i in range(20 if IS_SMALL else 600):
            daemon.update({"reg": f"k{i % 20}", "set": f"{i:60000}"})
        daemon.update({"reg": "last", "set": 0})
        while "last" not in seen:
            apply(seen, next(events))
        self.assertTrue(seen == daemon.keys())


unittest.main()

"""Daemons in groups that hold different keyspaces, as docs/operate/groups.md describes them."""

import itertools
import json
import threading
import unittest

from harness import IS_SMALL, PATIENCE, Case, Daemon, also_on_websockets, eventually, syncline
from secured_cluster import SecuredCase, answer_of, await_keys

ADD_ONE = {"counter": "n", "add": 1}


def status_of(daemon, **query):
    return daemon.ask("GET", "/v1/status", **query).body


def hubs_of(device):
    """Returns the prefixes of each hub that is connected."""
    return sorted(
        ",".join(hub.get("prefixes", "?")) for hub in status_of(device)["peers"] if hub["state"] != "away"
    )


class Writer(threading.Thread):
    """Adds to counters all the time, and counts the writes that were acknowledged."""

    def __init__(self, daemon, keyspaces):
        super().__init__(daemon=True)
        self.target, self.keyspaces = daemon, keyspaces
        self.counts = dict.fromkeys(keyspaces, 0)
        self.ends = threading.Event()
        self.failure = None
        self.start()

    def run(self):
        try:
            for keyspace in itertools.cycle(self.keyspaces):
                if self.ends.wait(0.03):
                    return
                answer = self.target.ask("POST", "/v1/update", [ADD_ONE], keyspace=keyspace)
                # After `limit`, nothing has changed, and callers try again.
                assert answer.status == 200 or answer.body["error"] == "limit", answer
                self.counts[keyspace] += answer.status == 200
        except Exception as error:
            self.failure = error

    def await_more(self):
        before = sum(self.counts.values())
        eventually(lambda: self.failure or sum(self.counts.values()) >= before + 2 * len(self.keyspaces))

    def end(self):
        self.ends.set()
        self.join(PATIENCE)


class Groups(Case):
    def hubs(self, *prefixes):
        first = Daemon(self, "hub0", "--keyspaces", prefixes[0])
        hubs = [first]
        for each in prefixes[1:]:
            hubs.append(Daemon(self, f"hub{len(hubs)}", "--keyspaces", each, "--join", first.address))
        for hub in hubs:
            eventually(lambda: hub.ask("GET", "/readyz").status == 200)
        return hubs

    def add_members(self, hubs):
        for hub in hubs:
            hubs[0].cli("members", "add", status_of(hub)["store"]["id"])
        for hub in hubs:
            eventually(
                lambda: sum(m["answered"] for m in hub.ask("GET", "/v1/members").body["members"]) == len(hubs)
            )

    def doors(self, first, hubs):
        """A device finds all hubs from one address, but needs each URL."""
        return ",".join(map(self.door, hubs)) if self.by_websocket else first.address

    def restart(self, hub, prefixes):
        if self.by_websocket:
            hub.keep_ports()
        hub.stop()
        hub.options = ("--keyspaces", prefixes)
        hub.start()
        eventually(lambda: len(hubs_of(hub)) >= 3)

    @also_on_websockets
    def test_each_device_gets_the_data_of_both_groups(self):
        a1, _, b1, _ = hubs = self.hubs("a/", "a/", "b/", "b/")
        self.add_members(hubs)
        a1.cli("put", "a/shop", "key", "1", "--confirm", "all", "--timeout", "50s")
        b1.cli("put", "b/shop", "key", "2", "--confirm", "all", "--timeout", "50s")
        a1.cli("put", "a/shop", "key", "3", "--confirm", "3", status=2)
        for number in range(2 if IS_SMALL else 12):
            device = Daemon(self, f"device{number}", "--attach", self.doors(hubs[number % 4], hubs))
            device.cli("status", "--wait-equal", "50s")
            self.assertEqual([device.value("key", keyspace=name) for name in ("a/shop", "b/shop")], [1, 2])
            eventually(lambda: hubs_of(device) == ["a/", "a/", "b/", "b/"])

    @also_on_websockets
    def test_status_and_doctor_name_keyspaces_without_a_hub(self):
        (hub,) = self.hubs("a/")
        device = Daemon(self, "device", "--attach", self.door(hub))
        device.cli("put", "a/shop", "key", "1")
        device.cli("status", "--wait-equal", "50s")
        device.cli("put", "c/shop", "key", "1")
        self.assertIn("No connected hub holds c/shop.", device.cli("status", status=1))
        self.assertIn('No connected hub replicates the keyspace "c/shop"', device.cli("doctor", status=1))
        eventually(lambda: status_of(hub)["unheld"] == ["c/shop"])
        self.assertIn("--keyspaces", hub.cli("doctor", status=1))
        hub.cli("status", "--wait-equal", "50s")  # No device can make a hub unequal in this way.

        for number in range(120):
            self.assertEqual(
                device.ask("PUT", "/v1/data", {"value": 1}, keyspace=f"d/{number}", key="k").status, 200
            )
        status = status_of(device)
        self.assertEqual((len(status["unheld"]), status["unheld_total"]), (100, 121))
        self.assertEqual(sum(each["what"].endswith(" and 111 more") for each in status["findings"]), 1)
        self.assertEqual(status_of(device, prefix="d/99")["unheld"], ["d/99"])

        other = Daemon(self, "other", "--keyspaces", "c/,d/", "--join", hub.address)
        if self.by_websocket:
            device.stop()
            device = Daemon(self, "device", "--attach", self.doors(hub, [hub, other]))
            eventually(lambda: len(hubs_of(device)) == 2)
        eventually(lambda: status_of(device)["unheld_total"] == 0)

    @also_on_websockets
    def test_a_prefix_moves_under_load_without_losing_a_write(self):
        a1, a2, b1, b2 = hubs = self.hubs("a/,x/", "a/,x/", "b/", "b/")
        self.add_members(hubs)
        moved = ["x/1", "x/2"]
        # The first device stays with the old group for a/shop. The second one has to leave it.
        both = Daemon(self, "both", "--attach", self.doors(a1, hubs), "--keyspaces", "a/,x/")
        only = Daemon(self, "only", "--attach", self.doors(a2, hubs), "--keyspaces", "x/")
        writers = [Writer(both, [*moved, "a/shop"]), Writer(only, moved)]
        for writer in writers:
            self.addCleanup(writer.end)

        def go_on():
            for writer in writers:
                writer.await_more()

        eventually(lambda: all(a2.value("n", keyspace=name) for name in moved))
        self.assertIn("still holds", syncline("--data", a1.folder, "hand-over", "x/").stderr)
        for hub in (b1, b2):
            self.restart(hub, "b/,x/")
            hub.cli("get", "x/1", "n", "--fresh", "50s")
            go_on()
        for hub in (a1, a2):
            self.restart(hub, "a/")
            hub.cli("add", "x/1", "n", "1")  # A caller that still uses the old group.
            go_on()
        for hub in (a1, a2):
            self.assertEqual(
                json.loads(hub.cli("hand-over", "x/", "--timeout", "50s", "--json")), {"dropped": 2}
            )
            go_on()
        for writer in writers:
            writer.end()
            self.assertIsNone(writer.failure)

        expected = {name: sum(writer.counts[name] for writer in writers) for name in moved}
        expected["x/1"] += 2
        for daemon in (b1, b2, both, only):
            eventually(lambda: {name: daemon.value("n", keyspace=name) for name in moved} == expected)
        eventually(lambda: hubs_of(only) == ["b/,x/", "b/,x/"])
        for hub in (a1, a2):
            self.assertEqual([each["name"] for each in status_of(hub)["keyspaces"]], ["a/shop"])
            hub.stop()
        only.cli("add", "x/1", "n", "1", "--confirm", "all", "--timeout", "50s")

    def test_hubs_with_nothing_in_common_neither_link_nor_miss_each_other(self) -> None:
        a, b, c = hubs = self.hubs("a/", "b/", "c/")
        b.cli("put", "b/shop", "key", "1")
        eventually(lambda: not any(status_of(hub)["peers"] for hub in hubs))
        c.kill()
        device = Daemon(self, "device", "--attach", a.address, "--keyspaces", "a/,b/")
        await_keys(device, "key", keyspace="b/shop")
        device.cli("status", "--wait-equal", "50s")
        for hub in (a, b):
            hub.cli("status", "--ready")
            hub.cli("status", "--wait-equal", "50s")
            hub.cli("doctor")
        device.stop()
        eventually(lambda: "no data to exchange" in status_of(a)["summary"])
        eventually(lambda: "b/shop" in a.cli("keyspaces", "--offered"))
        for words in ("get", "b/shop", "key"), ("put", "b/shop", "key", "2", "--if-absent"):
            self.assertIn("other hubs replicate", syncline("--data", a.folder, *words).stderr)
        a.cli("fetch", "b/shop")
        await_keys(a, "key", keyspace="b/shop")
        b.kill()
        eventually(lambda: f"{b.address} is away" in status_of(a)["summary"])

    def test_a_hub_of_another_group_makes_no_new_hub_ready(self) -> None:
        self.shorten_timers("tick=250ms")
        a, b = self.hubs("a/", "b/")
        eventually(lambda: not status_of(a)["peers"])
        b.cli("put", "b/shop", "key", "1")
        b.stop()
        new = Daemon(self, "new", "--keyspaces", "b/", "--join", a.address)
        eventually(lambda: [peer["address"] for peer in status_of(new)["peers"]] == [b.address])
        self.assertEqual(new.ask("GET", "/readyz").status, 503)
        b.start()
        eventually(lambda: new.ask("GET", "/readyz").status == 200)
        self.assertEqual(new.value("key", keyspace="b/shop"), 1)


class LimitedHubs(SecuredCase):
    policy = "east east/* carry\nwest west/* carry\neast menu read\nwest menu read\n"

    def test_link_only_while_the_policy_lets_them_exchange_something(self) -> None:
        def peers_of(hub: Daemon) -> set[str]:
            return {peer["address"] for peer in answer_of(hub, "status")["peers"]}

        self.shorten_timers("tick=250ms")
        centre = self.hub("centre")
        centre.cli("put", "menu", "tea", "1")
        east, west = (self.hub(name, "--join", centre.address) for name in ("east", "west"))
        await_keys(west, "tea", keyspace="menu")
        eventually(lambda: peers_of(west) == peers_of(east) == {centre.address})
        centre.stop()
        east.cli("put", "east/stock", "jam", "1")
        self.set_policy(self.policy + "west east/stock read\n", east, west)
        await_keys(west, "jam", keyspace="east/stock")


if __name__ == "__main__":
    unittest.main()

"""Today's daemon with the stores and settings of earlier releases, and with their real daemons.

tests/releases/earlier_daemons builds those, and names the folder of one in SYNCLINE_EARLIER.
"""

import contextlib
import functools
import json
import os
import shutil
import subprocess
import unittest
from pathlib import Path
from unittest import mock

from harness import Case, Daemon, eventually, syncline

RELEASE = Path(__file__).resolve().parent / "f8f9ec6"
EARLIER = os.environ.get("SYNCLINE_EARLIER")
VALUES = {
    "lww_register": "grün 🍵", "max_register": 5, "min_register": -5, "mv_register": ["blue"], "g_set": [1],
    "or_set": [None, 1.5, {"$base64": "/wA="}], "rw_set": [2], "or_map": {"a": {"b": [1]}}, "g_map": {"a": 1},
    "lww_map": {"": "x"}, "pn_counter": -8, "g_counter": 8, "bounded_counter": 8, "ew_flag": True,
    "dw_flag": True, "text": "Buy oat milk", "list": [3, {"a": 1}],
}
ALL_TYPES = [{"put": name, "type": name, "value": value} for name, value in VALUES.items()]
# It meets each rule of documents that has changed since seeds exist.
SEED = [{"document": "seeded"} | step for step in [
    {"put": {"n": 20.0, "title": "Tea", "lines": [{"_id": 1, "x": 0}, 5], "points": [[1, 2]] * 3}},
    {"merge": {"n": 20, "lines": [{"_id": 2, "x": 0}, 5]}},
    {"pointer": "/lines/1", "add": 1},
    {"pointer": "/likes", "add": 1},
    {"pointer": "/title", "splice": {"insert": "!"}},
    {"pointer": "/comments", "insert": {"value": "first"}},
]] + [{"counter": "seeds", "add": 1}]


def earlier():
    return mock.patch.dict(os.environ, PATH=f"{EARLIER}:{os.environ['PATH']}")


def release() -> tuple[int, ...]:
    """Returns the first two numbers of the program's version. Releases before 0.4 all say 0.1."""
    return tuple(map(int, syncline("--version").stdout.split()[1].split(".")[:2]))


def export(daemon):
    return json.loads(daemon.cli("export", "shop"))


def tags(daemon: Daemon) -> dict[str, str]:
    nodes = daemon.ask("GET", "/v1/nodes").body["nodes"]
    return {name: value for node in nodes for name, value in node["tags"].items()}


class Files(Case):
    def test_the_store_of_0_3_opens_whole_and_knows_its_seed(self):
        os.mkdir("a")
        shutil.copy(RELEASE / "replica.db", "a")
        daemon = Daemon(self, "a")
        daemon.update(*SEED, seed="")
        self.assertEqual(export(daemon), json.loads((RELEASE / "export.json").read_text()))

    def test_the_configuration_of_0_3_is_accepted(self):
        shutil.copy(RELEASE / "docs/hub.toml", ".")
        Path("cluster.secret").write_text(os.urandom(32).hex())
        os.chmod("cluster.secret", 0o600)
        done = syncline("config", "check", "hub.toml", "--data", "a")
        self.assertEqual(done.returncode, 0, done)

    def test_the_version_has_one_source(self):
        root = RELEASE.parents[2]
        version = (root / "version.txt").read_text().strip()
        self.assertIn(version, subprocess.check_output(["syncline", "--version"], text=True).split())
        self.assertEqual(json.loads((root / "bindings/js/package.json").read_text())["version"], version)
        self.assertIn(f"\n## {version}", (root / "CHANGELOG.md").read_text())


class RealDaemons(Case):
    def old(self, folder, *options):
        with earlier():
            return Daemon(self, folder, *options)

    def test_closed_and_killed_stores_open_whole(self):
        for end in (Daemon.stop, Daemon.kill):
            daemon = self.old(end.__name__)
            daemon.update(*ALL_TYPES, once="first")
            before = daemon.keys(types="")
            end(daemon)
            daemon.start()
            self.assertEqual(daemon.keys(types=""), before)
            self.assertTrue(daemon.update(*ALL_TYPES, once="first")["repeated"])

    def test_release_0_6_opens_a_store_before_a_conversion_and_after_the_way_back(self):
        with earlier():
            if release() != (0, 6):
                self.skipTest("only release 0.6 needs a conversion")
        daemon = self.old("a")
        for formats in ("", "76"):
            daemon.stop()
            daemon.start()
            lines = (json.dumps({"id": f"{n}/{formats}", "a": n, "b": [n]}) for n in range(2_000))
            daemon.cli("import", "shop", "--key-member", "id", stdin="\n".join(lines))
            before = export(daemon)
            for each in formats:
                daemon.cli("convert", each)
            daemon.stop()
            with earlier():
                daemon.start()
            self.assertEqual(export(daemon), before)
            daemon.cli("scrub")

    def test_tags_and_reused_ids_pass_between_both_releases(self) -> None:
        with earlier():
            if release() < (0, 7):
                self.skipTest("this release has neither tags nor reused ids")
        for folder, start in (("old", self.old), ("new", functools.partial(Daemon, self))):
            hub = start(folder, "--reuse-ids", "--tags", "role=hub")
            hub.update({"counter": "n", "add": 1})
            for number, program in enumerate((earlier, contextlib.nullcontext) * 2):
                options = "--ephemeral", "--reuse-ids", "--join", hub.address, "--tags", f"run={number}"
                with program():
                    instance = Daemon(self, f"{folder}{number}", *options)
                for each in hub, instance:
                    eventually(lambda each=each: tags(each) == {"role": "hub", "run": str(number)})
                eventually(lambda: instance.ask("GET", "/readyz").status == 200)
                instance.update({"counter": "n", "add": 1}, confirm="hubs:1", timeout="50s")
                instance.stop()
            writers = hub.ask("GET", "/v1/data", key="n", writes="").body["writes_total"]
            self.assertEqual((hub.value("n"), writers), (5, 2))

    def test_each_command_line_moves_data_between_both_daemons(self):
        old = self.old("old")
        old.update(*ALL_TYPES)
        for number, program in enumerate((earlier, contextlib.nullcontext)):
            new = Daemon(self, f"new{number}")
            with program():
                new.cli("import", "shop", stdin=old.cli("export", "shop"))
            self.assertEqual(new.keys(types=""), old.keys(types=""))

    def test_hubs_are_upgraded_one_at_a_time(self):
        hubs = [self.old("a")]
        hubs += [self.old(name, "--join", hubs[0].address) for name in "bc"]
        for step, hub in enumerate(hubs, 1):
            hub.keep_ports()
            for each in hubs:
                each.update({"counter": "n", "add": 1})
            hub.stop()
            hub.start()
            eventually(lambda: [each.value("n") for each in hubs] == [3 * step] * 3)

    def test_an_older_device_syncs_with_todays_hub(self):
        hub = Daemon(self, "hub")
        hub.keep_ports()
        with earlier():
            has_websockets = "wss://" in syncline("serve", "--help").stdout
        doors = [hub.address] + [f"ws://127.0.0.1:{hub.port}"] * has_websockets
        hub.update(*ALL_TYPES)
        devices = [self.old(f"old{n}", "--attach", to, "--keyspaces", "shop") for n, to in enumerate(doors)]
        devices.append(Daemon(self, "new", "--attach", hub.address, "--keyspaces", "shop"))
        everyone = [hub, *devices]
        for each in everyone:
            each.update({"counter": "n", "add": 1})
        eventually(lambda: all(each.value("n") == len(everyone) for each in everyone))
        hub.stop()
        for each in devices:
            each.update({"counter": "n", "add": 10})
        hub.start()
        eventually(lambda: all(each.value("n") == len(everyone) + 10 * len(devices) for each in everyone))
        for each in devices:
            self.assertEqual(each.keys(types=""), hub.keys(types=""))

    def test_empty_defaults_merge_beside_a_peer_of_0_4(self):
        with earlier():
            if release() != (0, 4):
                self.skipTest("only release 0.4 merges first edits")
        hub = self.old("hub")
        hub.keep_ports()
        a, b = (Daemon(self, name, "--attach", hub.address, "--keyspaces", "shop") for name in "ab")
        old = self.old("old", "--attach", hub.address, "--keyspaces", "shop")
        hub.update({"document": "reused", "put": {"items": ["erased"]}})
        hub.update({"erase": "reused"})
        hub.update({"document": "card", "put": {"title": "Tea"}})
        eventually(lambda: all(each.value("card") for each in (a, b, old)))
        hub.stop()
        for device in a, b:
            device.update({"document": "card", "pointer": "/items", "put": []})
            device.update({"document": "reused", "put": {"items": []}})
        for device, keys in (a, ["card", "reused"]), (b, ["card", "reused"]), (old, ["card"]):
            for key in keys:
                device.update({"document": key, "pointer": "/items", "insert": {"value": 1}})
        with earlier():
            hub.start()
        merged = [{"title": "Tea", "items": [1, 1, 1]}, {"items": [1, 1]}]
        for each in a, b, old, hub:
            eventually(lambda each=each: [each.value("card"), each.value("reused")] == merged)

    def test_first_edits_pass_through_an_older_hub(self):
        hub = self.old("hub")
        hub.keep_ports()
        a, b = (Daemon(self, name, "--attach", hub.address, "--keyspaces", "shop") for name in "ab")
        plain = {"stock": 10, "title": "figs"}
        a.update({"document": "both", "put": plain}, {"document": "one", "put": plain})
        eventually(lambda: b.value("both"))
        has_documents = hub.value("both") == plain
        hub.stop()
        for device, key, at in [(a, "both", 0), (b, "both", 4), (a, "one", 0)]:
            device.update(
                {"document": key, "pointer": "/stock", "add": -2},
                {"document": key, "pointer": "/title", "splice": {"at": at, "insert": "*"}},
                {"document": key, "pointer": "/votes", "insert": {"value": 1}},
            )
        with earlier():
            hub.start()
        merged = {"stock": 6, "title": "*figs*", "votes": [1, 1]}
        eventually(lambda: a.value("both") == b.value("both") == merged)
        with earlier():
            merges_first_edits = release() >= (0, 4)
        if merges_first_edits:
            eventually(lambda: hub.value("both") == merged)
        elif has_documents:  # docs/types/document.md says what release 0.3 shows.
            eventually(lambda: hub.value("one") == {"stock": 8, "title": "*figs", "votes": [1]})
            shown = hub.value("both")
            self.assertEqual((shown["stock"], shown["title"].count("figs"), shown["votes"]), (8, 2, [1, 1]))
            hub.update({"document": "both", "pointer": "/stock", "add": -1})
            merged["stock"] = 5
            eventually(lambda: a.value("both") == merged)
        hub.stop()
        hub.start()
        self.assertEqual(hub.value("both"), merged)


if __name__ == "__main__":
    unittest.main(defaultTest="RealDaemons" if EARLIER else "Files")

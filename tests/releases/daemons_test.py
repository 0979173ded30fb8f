"""Today's daemon with the store and the settings of release 0.3, and with the real daemon of release 0.8.

tests/releases/earlier_daemons builds that daemon, and names its folder in SYNCLINE_EARLIER.
"""

import contextlib
import functools
import http.client
import json
import os
import shutil
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from harness import PATIENCE, Case, Daemon, eventually, syncline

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


def export(daemon):
    return json.loads(daemon.cli("export", "shop"))


def tags(daemon: Daemon) -> dict[str, str]:
    nodes = daemon.ask("GET", "/v1/nodes").body["nodes"]
    return {name: value for node in nodes for name, value in node["tags"].items()}


class Writer:
    """Writes to one daemon without a pause. Repeats each write with its token until it is acknowledged."""

    def __init__(self, daemon: Daemon) -> None:
        self.daemon = daemon
        self.acknowledged: list[str] = []
        self._serves, self._ends = threading.Event(), threading.Event()
        self._serves.set()

    def run(self) -> None:
        while not self._ends.is_set():
            key = f"order/{self.daemon.folder}/{len(self.acknowledged)}"
            eventually(functools.partial(self._try_write, key))
            self.acknowledged.append(key)

    def end(self) -> None:
        self._ends.set()

    def restart_daemon(self) -> None:
        """Stops the daemon while a write is likely under way, and starts today's in its place."""
        self._serves.clear()
        self.daemon.stop()
        self.daemon.start()
        self._serves.set()

    def _try_write(self, key: str) -> bool:
        assert self._serves.wait(PATIENCE), "the daemon hasn't come back"
        operations = [{"document": key, "put": {"status": "open"}}, {"counter": "orders", "add": 1}]
        try:
            answer = self.daemon.ask("POST", "/v1/update", operations, once=key)
        except (OSError, http.client.HTTPException):
            return False
        assert answer.status in (200, 503), answer
        return answer.status == 200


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
    def setUp(self):
        super().setUp()
        with earlier():
            version = syncline("--version").stdout
        self.assertNotEqual(version, syncline("--version").stdout, "both daemons are of the same release")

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

    def test_the_earlier_command_backs_up_our_daemon_with_its_files(self) -> None:
        daemon = Daemon(self, "a")
        Path("photo").write_text("bytes")
        daemon.cli("put", "shop", "photo", json.dumps(daemon.cli("file", "attach", "shop", "photo").strip()))
        with earlier():
            self.assertIn("Added 1 file", daemon.cli("backup", "a.db", "--files", "saved"))

    def test_tags_and_reused_ids_pass_between_both_releases(self) -> None:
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

    def test_a_cluster_is_upgraded_one_node_at_a_time_and_loses_no_write(self):
        hubs = [self.old("a")]
        hubs += [self.old(name, "--join", hubs[0].address) for name in "bc"]
        for hub in hubs:
            hub.listen = hub.address
        doors = "--attach", ",".join(hub.address for hub in hubs), "--keyspaces", "shop"
        nodes = [self.old("early", *doors), *hubs, self.old("late", *doors)]
        writers = [Writer(node) for node in nodes]

        def await_new_writes_everywhere():
            counts = [len(each.acknowledged) + 10 for each in writers]
            for writer, count in zip(writers, counts):
                key = f"order/{writer.daemon.folder}/{count}"
                eventually(lambda key=key: all(node.value(key) for node in nodes))

        with ThreadPoolExecutor(len(writers)) as threads:
            runs = [threads.submit(each.run) for each in writers]
            try:
                await_new_writes_everywhere()
                for writer in writers:
                    writer.restart_daemon()
                    await_new_writes_everywhere()
            finally:
                for writer in writers:
                    writer.end()
                for run in runs:
                    run.result()

        written = {key: {"status": "open"} for each in writers for key in each.acknowledged}
        written["orders"] = len(written)
        for node in nodes:
            eventually(lambda node=node: node.value("orders") >= written["orders"])
            self.assertEqual({key: form["value"] for key, form in export(node).items()}, written)

    def test_devices_of_both_releases_sync_with_todays_hub(self):
        self.check_devices(Daemon(self, "hub"))

    def test_devices_of_both_releases_sync_with_an_earlier_hub_and_after_its_upgrade(self):
        self.check_devices(self.old("hub"))

    def check_devices(self, hub):
        hub.keep_ports()
        doors = [hub.address, f"ws://127.0.0.1:{hub.port}"]
        hub.update(*ALL_TYPES)
        devices = [self.old(f"old{n}", "--attach", to, "--keyspaces", "shop") for n, to in enumerate(doors)]
        for number, door in enumerate(doors):
            devices.append(Daemon(self, f"new{number}", "--attach", door, "--keyspaces", "shop"))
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


if __name__ == "__main__":
    unittest.main(defaultTest="RealDaemons" if EARLIER else "Files")

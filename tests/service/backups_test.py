"""Looking into a backup with --from-backup, and starting on copied files."""

import json
import os
import select
import shutil
import signal
import socket
import subprocess
import unittest
from pathlib import Path

from harness import BUILD, PATIENCE, ROOT, Case, Daemon, eventually, syncline


def state_of(folder):
    files = [path for path in Path(folder).iterdir() if path.is_file()]
    return {path.name: (path.read_bytes(), path.stat().st_ctime_ns) for path in files}


class Backups(Case):
    def look(self, file, *words, status=0):
        done = syncline(*words, "--from-backup", file)
        self.assertEqual(done.returncode, status, done)
        return done.stdout if status == 0 else done.stderr

    def test_a_backup_answers_like_its_daemon_did_and_dials_no_peer(self):
        a, b = self.pair()
        a.update({"document": "order/7", "put": {"status": "open"}}, {"set": "cart", "insert": "tea"})
        a.update(*({"reg": f"k{i}", "set": "x" * 50_000} for i in range(12)), keyspace="large")
        commands = [
            ["keyspaces"], ["keyspaces", "sh", "--json"], ["get", "shop", "cart"], ["list", "shop"],
            ["export", "large"],
            ["doc", "get", "shop", "order/7", "--pointer", "/status"], ["doc", "list", "shop"],
            ["query", "large", "SELECT key, value FROM keys ORDER BY key", "--csv"],
        ]
        answers = [a.cli(*words) for words in commands]
        os.mkdir("shelf")
        a.cli("backup", "shelf/monday.db")
        a.cli("erase", "shop", "cart")
        a.stop()
        b.stop()
        # This socket takes the place of the peer that the backup knows.
        peer = self.enterContext(socket.create_server(("127.0.0.1", int(b.address.split(":")[1]))))
        os.chmod("shelf/monday.db", 0o400)
        os.chmod("shelf", 0o500)
        self.addCleanup(os.chmod, "shelf", 0o700)
        before = state_of("shelf"), os.stat("shelf").st_mtime_ns
        self.assertEqual([self.look("shelf/monday.db", *words) for words in commands], answers)
        self.assertIn("tea", self.look("shelf/monday.db", "get", "shop", "cart", "--writes"))
        self.assertIn("no keyspace", self.look("shelf/monday.db", "get", "shpo", "cart", status=1))
        for words in ("get shop cart --fresh 1s", "query shop 1 --live", "put shop k 1", "drop shop"):
            self.look("shelf/monday.db", *words.split(), status=2)
        self.assertEqual((state_of("shelf"), os.stat("shelf").st_mtime_ns), before)
        self.assertEqual(select.select([peer], [], [], 0)[0], [])

    def write_as_under_0_8(self, hub):
        """Leaves a hub that has a write of its own, and still awaits its first sync."""
        hub.stop()
        alone = Daemon(self, hub.folder)
        alone.cli("put", "shop", "sale", "3")
        alone.stop()
        Path(hub.folder, "replica.db-joining").touch()
        hub.start()

    def test_only_a_new_daemon_without_own_writes_is_refused(self):
        hub = Daemon(self, "hub")
        hub.stop()
        for way in "attach", "join":
            with self.subTest(way):
                new = Daemon(self, way, "--" + way, hub.address)
                new.cli("update", "shop", "--seed", stdin='[{"reg":"currency","set":"EUR"}]')
                new.cli("backup", "refused.db", status=2)
                new.cli("export", "shop", status=2)
                new.cli("put", "shop", "sale", "3", status=0 if way == "attach" else 2)
                if way == "join":
                    self.write_as_under_0_8(new)
                for run in "first", "killed", "restored":
                    file = f"{way}-{run}.db"
                    for words in ("backup", file), ("export", "shop"):
                        done = syncline("--data", way, *words)
                        self.assertEqual(done.returncode, 0, (run, done))
                        self.assertIn("not yet its cluster's data", done.stderr)
                    self.assertEqual(json.loads(done.stdout)["sale"]["value"], 3)
                    self.assertEqual(self.look(file, "get", "shop", "sale"), "3\n")
                    self.assertEqual(new.ask("GET", "/readyz").status, 503)
                    new.kill()
                    if run == "killed":
                        shutil.rmtree(way)
                        os.mkdir(way)
                        shutil.copy(file, f"{way}/replica.db")
                    new.start()

    def test_each_older_format_is_read_and_stays_as_it_is(self):
        shutil.copytree(ROOT / "tests/store/golden", "golden")
        before = state_of("golden")
        self.assertGreaterEqual(len(before), 5)
        for name in before:
            self.assertRegex(self.look(f"golden/{name}", "keyspaces"), r"\ndiary .*\nshop ")
            self.assertEqual(
                json.loads(self.look(f"golden/{name}", "export", "shop"))["stock/apples"]["value"], 10
            )
        self.assertEqual(state_of("golden"), before)

    def test_the_store_of_a_killed_daemon_is_read_with_its_log(self):
        daemon = Daemon(self, "a")
        daemon.update({"reg": "k", "set": 1})
        self.assertIn("is in use", self.look("a/replica.db", "keyspaces", status=2))
        daemon.kill()
        before = state_of("a")
        self.assertTrue(before["replica.db-wal"][0])
        self.assertEqual(self.look("a/replica.db", "get", "shop", "k"), "1\n")
        self.assertEqual(state_of("a"), before)

    def test_other_files_get_a_clear_error(self):
        whole = (ROOT / "tests/store/golden/format-5.db").read_bytes()
        newer = whole[:60] + (99).to_bytes(4, "big") + whole[64:]
        other = "isn't a Syncline"
        for content, words in [(b"", other), (b"{}", other), (whole[:9_000], "."), (newer, "format 99")]:
            Path("file").write_bytes(content)
            self.assertRegex(self.look("file", "export", "shop", status=2), "syncline: .*" + words)
            self.assertEqual(Path("file").read_bytes(), content)
        for name in ("missing.db", ".", "", ":memory:"):
            self.assertIn("there is no file", self.look(name, "keyspaces", status=2))
        self.assertEqual(os.listdir(), ["file"])


class CopiedFiles(Case):
    SERVE = ("serve", "--data", "copy", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0")

    def copy_mixed(self) -> Daemon:
        """Returns a hub, whose copy has the heads of its present state and most pages of an earlier one."""
        hub, store = Daemon(self, "a"), Path("a/replica.db")
        states = []
        for _ in range(2):
            hub.update(*({"reg": f"k{i}", "set": os.urandom(300).hex()} for i in range(300)))
            hub.stop()
            states.append(store.read_bytes())
            hub.start()
        (earlier, later), heads = states, 20 * 4096
        os.mkdir("copy")
        Path("copy/replica.db").write_bytes(later[:heads] + earlier[heads:] + later[len(earlier):])
        return hub

    def test_a_mixed_copy_is_reported_until_another_hub_has_repaired_it(self) -> None:
        hub = self.copy_mixed()
        other = Daemon(self, "b", "--join", hub.address)
        other.cli("status", "--wait-equal", "50s")
        hub.stop()
        other.cli("forget", hub.address)
        copy = Daemon(self, "copy")
        self.assertRefused(copy.ask("GET", "/v1/data", key="k1"), 503, "damaged")
        self.assertEqual([copy.ask("GET", path).status for path in ("/livez", "/readyz")], [200, 503])
        copy.cli("export", "shop", status=2)
        self.assertIn("damaged data", copy.cli("backup", "saved.db", status=1))
        self.assertIn('unknown keys in "shop"', copy.cli("scrub", status=1))
        told = " ".join(copy.cli("doctor", status=1).split())
        self.assertRegex(told, "copied while it was written.*give-up")
        other.update({"erase": "k7"})
        copy.cli("join", other.address)
        eventually(lambda: copy.ask("GET", "/readyz").status == 200)
        self.assertEqual(copy.cli("export", "shop"), other.cli("export", "shop"))
        copy.cli("scrub")

    def test_the_check_keeps_systemd_waiting_and_a_stop_ends_it(self) -> None:
        def ask_to_stop() -> None:
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
            signal.raise_signal(signal.SIGTERM)

        self.copy_mixed().stop()
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind(os.path.abspath("notify"))
        systemd.settimeout(PATIENCE)
        variables = os.environ | {"NOTIFY_SOCKET": os.path.abspath("notify")}
        stopped = self.spawn("syncline", *self.SERVE, env=variables, preexec_fn=ask_to_stop)
        self.assertEqual((stopped.wait(PATIENCE), stopped.stdout.read()), (0, b""))
        self.assertIn(b"EXTEND_TIMEOUT_USEC=", systemd.recv(999))
        copy = Daemon(self, "copy")
        self.assertEqual(copy.ask("GET", "/readyz").status, 503)
        copy.cli("give-up", "shop", "--really", "shop")
        self.assertEqual(copy.ask("GET", "/readyz").status, 200)

    def test_a_file_that_the_daemon_may_not_use_is_named(self) -> None:
        # Root may use all files, unless it gives that up.
        limit = ["setpriv", "--bounding-set", "-dac_override,-dac_read_search"] if os.getuid() == 0 else []
        if limit and (not shutil.which("setpriv") or subprocess.run([*limit, "true"]).returncode != 0):
            self.skipTest("this process can't give up its rights")
        daemon = Daemon(self, "copy")
        daemon.update({"reg": "k", "set": 1})
        Path("photo").write_text("bytes")
        daemon.cli("file", "attach", "shop", "photo")
        daemon.kill()
        command = [*limit, BUILD / "service/syncline", *self.SERVE]
        inner = next(Path("copy/replica.db-files").iterdir()).relative_to("copy")
        for name in ("", "replica.db", "replica.db-wal", "replica.db-files", inner):
            for mode in (0o000, 0o500):
                path = Path("copy", name)
                before = path.stat().st_mode
                path.chmod(mode)
                process = self.spawn(*command, stderr=subprocess.PIPE)
                process.stdout.readline()
                process.kill()
                path.chmod(before)
                self.assertIn(f"{path} can't be used", told := process.stderr.read().decode())
                self.assertIn("chown", told)
                process.wait()


unittest.main()

"""A daemon's store survives other programs, a full disk, and operations that are interrupted."""

import contextlib
import itertools
import json
import os
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys
import unittest
from pathlib import Path

from harness import PATIENCE, ROOT, Answer, Case, Daemon, eventually, syncline

GOLDEN = ROOT / "tests/store/golden_recovery"
ITEMS = {f"item/{i}": f"the text of item {i}." * (300 if i == 7 else 1) for i in range(200)}

# The small disks are mounted in a namespace of this process, so that they end with it.
if "SYNCLINE_OWN_MOUNTS" not in os.environ and shutil.which("unshare"):
    if subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode == 0:
        os.environ["SYNCLINE_OWN_MOUNTS"] = "1"
        os.execvp("unshare", ["unshare", "-m", *sys.orig_argv])


def run_sql(sql: str) -> list[tuple[object, ...]]:
    with contextlib.closing(sqlite3.connect("a/replica.db", timeout=0, isolation_level=None)) as connection:
        return connection.execute(sql).fetchall()


def put_store(name: str) -> None:
    shutil.rmtree("a", ignore_errors=True)
    os.mkdir("a")
    shutil.copy(GOLDEN / name, "a/replica.db")


def damage(old: bytes, new: bytes) -> None:
    store = Path("a/replica.db")
    assert old in store.read_bytes() and len(old) == len(new)
    store.write_bytes(store.read_bytes().replace(old, new))


def write_part(daemon: Daemon, part: int, keyspace: str = "logs", keys: int = 40) -> Answer:
    operations = [{"reg": f"{part}/{i}", "set": os.urandom(400).hex()} for i in range(keys)]
    return daemon.ask("POST", "/v1/update", operations, keyspace=keyspace)


class OtherPrograms(Case):
    def assert_whole(self, daemon: Daemon) -> None:
        self.assertEqual({key: form["value"] for key, form in daemon.keys().items()}, ITEMS)
        daemon.cli("scrub")
        self.assertEqual(write_part(daemon, 0, "new").status, 200)

    def assert_damaged(self) -> None:
        done = syncline("serve", "--data", "a", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0")
        self.assertIn("fails its checksum", done.stderr)

    def test_a_crashed_store_opens_after_sqlite_has_read_it(self) -> None:
        daemon = Daemon(self, "a")
        daemon.update(*({"reg": key, "set": text} for key, text in ITEMS.items()))
        fields = {"a": 1, "b": 2, "c": 3, "d": 4}
        daemon.update({"put": "bundled", "type": "or_map", "value": fields}, keyspace="other")
        with self.assertRaisesRegex(sqlite3.OperationalError, "locked"):
            run_sql("SELECT count(*) FROM leaves")
        for _ in range(3):
            daemon.kill()
            self.assertEqual(run_sql("PRAGMA integrity_check"), [("ok",)])
            daemon.start()
            self.assert_whole(daemon)

    def test_such_a_store_of_an_earlier_release_opens(self) -> None:
        put_store("read-after-crash.db")
        self.assert_whole(Daemon(self, "a"))

    def test_a_damaged_value_in_such_a_store_is_never_returned(self) -> None:
        put_store("read-after-crash.db")
        damage(b"text of item 150.", b"garbage item 150.")
        daemon = Daemon(self, "a")
        self.assertEqual(daemon.ask("GET", "/v1/data", key="item/150").body["error"], "damaged")
        self.assertEqual(daemon.value("item/151"), ITEMS["item/151"])

    def test_changed_and_missing_rows_are_damage(self) -> None:
        for sql in ("DELETE FROM leaves WHERE length(value) > 999", "UPDATE actors SET counter = 77777"):
            put_store("read-after-crash.db")
            run_sql(sql)
            self.assert_damaged()

    def test_a_damaged_fact_of_a_closed_store_or_a_backup_is_damage(self) -> None:
        daemon = Daemon(self, "a")
        daemon.cli("backup", "copy.db")
        daemon.stop()
        for file in ("a/replica.db", "copy.db"):
            os.rename(file, "a/replica.db")
            damage(b"clusterdefault", b"clustergarbage")
            words = ["syncline", "serve", "--data", "a", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0"]
            with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as served:
                first_line = served.stdout.readline()
                served.terminate()
                log = served.stderr.read()
            self.assertIn("ready", first_line)  # It would refuse a store of the cluster "garbage".
            self.assertIn("the store had damaged pages, and was written anew", log)


class Interruptions(Case):
    def test_an_interrupted_download_leaves_no_file(self) -> None:
        os.mkdir("a")
        server = self.enterContext(socket.create_server("a/socket", family=socket.AF_UNIX))
        server.settimeout(PATIENCE)
        for number in (signal.SIGTERM, signal.SIGKILL):
            command = self.spawn("syncline", "--data", "a", "backup", "copy.db")
            with server.accept()[0] as connection:
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 2000000\r\n\r\n" + bytes(999_999))
                command.send_signal(number)
                self.assertEqual(command.wait(PATIENCE), -number)
            self.assertEqual(os.listdir(), ["a"])

    def test_a_start_removes_the_copies_of_an_earlier_release(self) -> None:
        os.makedirs("a/unfinished-backup")
        copies = [Path("a/unfinished-backup/replica.db.part"), Path("a/replica.db-compact")]
        for copy in copies:
            copy.write_text("data")
        Daemon(self, "a")
        self.assertEqual([copy for copy in copies if copy.exists()], [])

    def test_a_start_finishes_a_drop(self) -> None:
        put_store("killed-in-drop.db")
        self.assertEqual(run_sql("PRAGMA user_version"), [(2005,)])
        daemon = Daemon(self, "a")
        daemon.update({"reg": "new", "set": 1}, keyspace="logs")
        self.assertEqual((daemon.value("k"), list(daemon.keys(keyspace="logs"))), (1, ["new"]))
        daemon.stop()
        self.assertEqual(run_sql("SELECT count(*) FROM leaves WHERE length(value) > 400"), [(0,)])
        self.assertEqual(run_sql("SELECT name FROM meta WHERE name GLOB 'dropped *'"), [])


@unittest.skipUnless("SYNCLINE_OWN_MOUNTS" in os.environ, "this process may not mount a file system")
class FullDisk(Case):
    def setUp(self) -> None:
        super().setUp()
        os.mkdir("a")
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "small", "a"], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", "a"], check=True)
        self.daemon = Daemon(self, "a")
        self.daemon.update({"reg": "k", "set": 1})

    def fill_store(self) -> int:
        """Writes until the disk is full, and returns how many parts it took."""
        parts = next(part for part in itertools.count() if write_part(self.daemon, part).status != 200)
        self.assertRefused(write_part(self.daemon, parts, keys=400), 503, "disk_full")
        return parts

    def fill_disk(self) -> None:
        with open("a/ballast", "ab", buffering=0) as file, self.assertRaises(OSError):
            while True:
                file.write(bytes(4096))

    def drop(self) -> None:
        self.daemon.cli("drop", "logs", "--really", "logs", "--last-copy")

    def test_an_endless_result_leaves_room_for_the_store(self) -> None:
        sql = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT hex(zeroblob(999)) FROM n"
        self.daemon.cli("query", "shop", "SELECT 1")
        answer = self.daemon.ask("POST", "/v1/query", {"sql": sql}, keyspace="shop", lines="")
        self.assertRefused(answer, 503, "disk_full")
        self.assertEqual(write_part(self.daemon, 0).status, 200)

    def test_dropping_makes_room_each_time(self) -> None:
        for _ in range(4):
            self.assertGreater(self.fill_store(), 30)
            self.fill_disk()
            self.drop()
        self.daemon.cli("purge")
        self.assertGreater(shutil.disk_usage("a").free, 2 << 20)
        self.assertEqual(self.daemon.value("k"), 1)

    def test_erasing_makes_room_each_time(self) -> None:
        for _ in range(4):
            parts = self.fill_store()
            self.assertGreater(parts, 20)
            self.fill_disk()
            for part in range(parts):
                self.daemon.update(*({"erase": f"{part}/{i}"} for i in range(40)), keyspace="logs")

    def test_a_member_writes_its_mark_so_that_expired_keys_go(self) -> None:
        peer = Daemon(self, "peer", "--join", self.daemon.address)
        for each in self.daemon, peer:
            each.keep_ports()
            self.daemon.cli("members", "add", each.ask("GET", "/v1/members").body["self"])
        for number in itertools.count():
            session = [{"document": f"s/{number}", "put": {"until": 1, "data": os.urandom(9000).hex()}}]
            if self.daemon.ask("POST", "/v1/update", session).status != 200:
                break
        peer.cli("status", "--wait-equal", "50s")
        Path("rules.json").write_text('{"shop": {"expire": {"s/*": {"at": "/until"}}}}')
        for each in self.daemon, peer:
            each.kill()
            self.fill_disk()
            each.options += ("--rules", "rules.json")
            each.start()
        eventually(lambda: write_part(self.daemon, 0, keys=400).status == 200)

    def test_a_daemon_starts_with_a_bridge_or_a_login(self) -> None:
        self.fill_store()
        nobody = self.enterContext(socket.socket())
        nobody.bind(("127.0.0.1", 0))
        Path("bridge.toml").write_text(
            '[[bridge]]\nkind = "etcd-mirror"\nprefix = "shop/"\nkeyspace = "config"\n'
            f'servers = ["http://127.0.0.1:{nobody.getsockname()[1]}"]\n'
        )
        Path("keys").write_text(json.dumps({"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "Q" * 43}]}))
        Path("policy").write_text("user:* shop write\n")
        login = "--jwt-keys keys --jwt-issuer login --jwt-audience shop --policy policy --behind-proxy"
        for options in ("--config bridge.toml", login):
            self.daemon.kill()
            self.fill_disk()
            self.daemon.options = options.split()
            self.daemon.start()
            self.assertEqual(self.daemon.cli("get", "shop", "k"), "1\n")

    def test_a_device_sets_work_aside_and_dismisses_it(self) -> None:
        self.fill_store()
        self.drop()
        self.daemon.stop()
        hub = Daemon(self, "hub")
        self.assertEqual(write_part(hub, 0).status, 200)
        self.daemon.options = ("--attach", hub.address)
        self.daemon.start()
        self.daemon.cli("load", "logs", "--timeout", "50s")
        hub.stop()
        self.daemon.update({"reg": "waits", "set": 1}, keyspace="logs")
        self.fill_disk()
        next(part for part in itertools.count() if write_part(self.daemon, part, "other").status != 200)
        self.drop()
        self.assertIn("waits", self.daemon.cli("set-aside"))
        self.daemon.cli("dismiss", "1")

    def test_errors_name_the_cause_and_a_remedy(self) -> None:
        self.fill_store()
        self.fill_disk()
        self.assertRefused(write_part(self.daemon, 0), 503, "disk_full")
        self.assertIn("drop a keyspace", syncline("--data", "a", "doctor").stdout)
        before = sorted(os.listdir("a"))
        for command in (["backup", "copy.db"], ["purge"]):
            self.assertRegex(syncline("--data", "a", *command).stderr, "too full .* make room")
        self.assertEqual((os.listdir(), sorted(os.listdir("a"))), (["a"], before))

    def test_a_daemon_starts_with_new_options_and_gets_out(self) -> None:
        tables = {"keyspaces": "shop", "tables": {"lines": {"prefix": "line/", "columns": ["text"]}}}
        Path("logs.json").write_text(json.dumps(tables))
        self.daemon.options = ("--tables", "logs.json", "--query-timeout", "50s")
        self.daemon.cli("members", "add", self.daemon.ask("GET", "/v1/members").body["self"])
        self.daemon.update({"put": "line/1", "value": {"text": "hello"}})
        for end in (self.daemon.stop, self.daemon.kill):
            for part in range(20):
                self.assertEqual(write_part(self.daemon, part).status, 200)
            end()
            os.remove("a/replica.db-id1")  # The store loses its proof, as in a reboot.
            self.fill_disk()
            self.daemon.start()
            self.assertEqual(self.daemon.value("k"), 1)
            self.assertEqual(next(self.daemon.events())["event"], "snapshot")
            self.assertIn("hello", self.daemon.cli("query", "logs", "SELECT text FROM lines"))
            self.drop()
            self.daemon.update({"reg": "k", "set": 1})
            os.remove("a/ballast")

    def test_a_store_of_an_earlier_release_starts_and_migrates_later(self) -> None:
        self.daemon.stop()
        shutil.copy(ROOT / "tests/store/golden_records/format-5.db", "a/replica.db")
        self.fill_disk()
        self.daemon.start()
        self.assertEqual(len(self.daemon.keys()), 60)
        os.remove("a/ballast")

        def has_bundles() -> bool:
            Path("copy.db").unlink(missing_ok=True)
            syncline("--data", "a", "backup", "copy.db")
            with contextlib.closing(sqlite3.connect("copy.db")) as copy, contextlib.suppress(sqlite3.Error):
                return copy.execute("SELECT count(*) FROM bundles").fetchall() == [(60,)]
            return False

        eventually(has_bundles)
        self.assertEqual(len(self.daemon.keys()), 60)

    def test_a_backup_needs_room_for_one_copy_and_has_no_erased_value(self) -> None:
        subprocess.run(["mount", "-o", "remount,size=40m", "a"], check=True)
        secrets = [{"reg": f"{i}/SECRET", "set": "SECRET" * 20 * i} for i in range(60)]
        self.daemon.update(*secrets, keyspace="logs")
        for part in range(3):
            self.assertEqual(write_part(self.daemon, part, keys=1_000).status, 200)
        self.daemon.update(*({"erase": f"{i}/SECRET"} for i in range(60)), keyspace="logs")
        self.daemon.stop()
        self.daemon.start()
        size, used = os.path.getsize("a/replica.db"), shutil.disk_usage("a").used
        subprocess.run(["mount", "-o", f"remount,size={used + size + 200_000}", "a"], check=True)
        self.daemon.cli("backup", "copy.db")
        self.assertNotIn(b"SECRET", Path("copy.db").read_bytes())
        os.mkdir("b")
        shutil.copy("copy.db", "b/replica.db")
        restored = Daemon(self, "b")
        self.assertEqual(restored.cli("export", "logs"), self.daemon.cli("export", "logs"))
        restored.cli("scrub")

    def test_a_restored_backup_starts(self) -> None:
        self.daemon.cli("backup", "copy.db")
        self.daemon.stop()
        for file in Path("a").glob("replica.db*"):
            file.unlink()
        shutil.copy("copy.db", "a/replica.db")
        self.fill_disk()
        self.daemon.start()
        self.assertEqual(self.daemon.value("k"), 1)
        os.remove("a/ballast")
        eventually(lambda: write_part(self.daemon, 0).status == 200)

    def test_a_pass_that_does_not_fit_is_named_and_leaves_its_room(self) -> None:
        large = Daemon(self, "b")
        for part in range(8):
            self.assertEqual(write_part(large, part, "archive", 1000).status, 200)
        large.cli("purge")  # Without a log, only a pass can bring the data.
        self.daemon.cli("join", large.address)
        eventually(lambda: "no room for the state transfer" in syncline("--data", "a", "doctor").stdout)
        large.stop()
        self.assertGreater(self.fill_store(), 30)


unittest.main()

"""Hubs that keep their files in a bucket: that of rclone, or of a server with faults. All on loopback."""

import base64
import hashlib
import http.server
import os
import shutil
import socket
import subprocess
import threading
import unittest
import urllib.parse
from pathlib import Path

from attached import PHOTO, await_state, files_in, findings, get, keep, post, reference_of
from bridge_servers import own_ports
from harness import Case, Daemon, eventually, syncline
from secured_cluster import answer_of, make_keys

SECRET = "very/secret+key"


def can_serve_s3() -> bool:
    words = ["rclone", "serve", "s3", "--help"]
    return bool(shutil.which("rclone")) and b"--auth-key" in subprocess.run(words, capture_output=True).stdout


class BucketCase(Case):
    def setUp(self) -> None:
        super().setUp()
        Path("s3.keys").write_text(f"tester\r\n{SECRET}\r\n", encoding="utf-8-sig")
        self.port = own_ports(self, 1)[0]
        self.url = f"http://127.0.0.1:{self.port}/photos"

    def hub(self, name: str, *more: str) -> Daemon:
        options = "--s3-url", self.url, "--s3-prefix", "shop/one", "--s3-credentials", "s3.keys"
        return Daemon(self, name, *options, *more)


@unittest.skipUnless(can_serve_s3(), "rclone 1.65 or later isn't installed")
class RealServer(BucketCase):
    def serve(self, *more: str) -> subprocess.Popen[bytes]:
        """rclone has no telemetry. It gets no configuration, and no variables."""
        os.makedirs("s3/photos", exist_ok=True)
        words = f"serve s3 s3 -q --config= --cache-dir=cache --dir-cache-time=0 --addr=127.0.0.1:{self.port}"
        command = shutil.which("rclone"), *words.split(), f"--auth-key=tester,{SECRET}", *more
        server = self.spawn(*command, env={"HOME": os.getcwd()}, stderr=subprocess.DEVNULL)

        def listens() -> bool:
            self.assertIsNone(server.poll())
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0

        eventually(listens)
        return server

    def test_a_hub_moves_from_its_folder_to_a_bucket_and_back(self) -> None:
        self.serve()
        hub = Daemon(self, "a")
        photo = keep(hub, PHOTO)
        hub.stop()
        Path("hub.toml").write_text(f's3-url = "{self.url}/"\ns3-prefix = "one"\ns3-credentials = "s3.keys"')
        hub = Daemon(self, "a", "--config", "hub.toml")
        self.assertTrue(get(hub, photo).body == PHOTO)
        eventually(lambda: not files_in("a/replica.db-files"))
        self.assertTrue([path.read_bytes() for path in files_in("s3/photos/one")] == [PHOTO])
        self.assertEqual(get(hub, photo, headers={"Range": "bytes=10-19"}).body, PHOTO[10:20])
        self.assertEqual(get(hub, keep(hub, b"", "empty"))[:2], (200, b""))
        ada = Daemon(self, "ada", "--attach", hub.address)
        await_state(ada, photo, "elsewhere")
        self.assertTrue(get(ada, photo, timeout="50s").body == PHOTO)
        hub.cli("scrub")
        self.assertEqual(answer_of(hub, "backup", "1.db", "--files", "saved")["files_added"], 2)
        hub.stop()

        hub = Daemon(self, "a")
        self.assertIn(b"a storage that isn't configured", get(hub, photo).body)
        hub.stop()
        shutil.copytree("saved", "a/replica.db-files", dirs_exist_ok=True)
        os.remove("a/replica.db-files/in-storage")
        self.assertTrue(get(Daemon(self, "a"), photo).body == PHOTO)

    def test_an_unreachable_bucket_is_named_and_loses_nothing(self) -> None:
        hub = self.hub("a")
        eventually(lambda: f"the bucket {self.url} can't be reached" in findings(hub))
        self.assertIn("syncline_files_storage_up 0\n", hub.ask("GET", "/metrics").body)
        self.assertRefused(post(hub, b"jam"), 503, "storage")
        ada = Daemon(self, "ada", "--attach", hub.address)
        file = keep(ada, b"tea")
        await_state(ada, file, "refused", "storage")
        eventually(lambda: hub.value("photo"))
        server = self.serve()
        await_state(ada, file, "here")
        eventually(lambda: "bucket" not in findings(hub))

        server.kill()
        server.wait()
        self.assertEqual(get(hub, file).status, 503)
        hub.cli("scrub", status=2)
        hub.cli("backup", "1.db", "--files", "saved", status=3)
        self.serve()
        self.assertEqual(get(hub, file).body, b"tea")
        eventually(lambda: "bucket" not in findings(hub))

    def test_a_prefix_belongs_to_one_hub_until_another_replaces_it(self) -> None:
        self.serve()
        a = self.hub("a")
        file = keep(a, b"tea")
        a.cli("backup", "1.db", "--without-files")
        b = self.hub("b")
        self.assertIn("give each hub its own prefix", post(b, b"tea").body["detail"])
        b.stop()
        a.stop()
        os.remove("s3/photos/shop/one/owner")
        os.mkdir("c")
        os.rename("1.db", "c/replica.db")
        c = self.hub("c")
        self.assertEqual(get(c, file, timeout="50s").body, b"tea")
        c.cli("drop", "shop", "--really", "shop", "--last-copy")
        eventually(lambda: not files_in("s3/photos/shop/one"))

    def test_wrong_credentials_buckets_and_certificates(self) -> None:
        make_keys("authority", "default")
        make_keys("node", "localhost")
        self.serve("--cert=localhost.pem", "--key=localhost.key")
        self.url = f"https://localhost:{self.port}/photos"
        self.assertIn("certificate", post(self.hub("a"), b"tea").body["detail"])
        hub = self.hub("b", "--s3-authority", "authority.pem")
        file = keep(hub, b"tea")
        Path("s3.keys").write_text("tester\nwrong\n")
        self.assertIn("check the credentials", post(hub, b"jam").body["detail"])
        Path("s3.keys").write_text(f"tester\n{SECRET}\n")
        os.rename("s3/photos", "s3/moved")
        self.assertIn(b"create the bucket", get(hub, file).body)
        os.rename("s3/moved", "s3/photos")
        self.assertEqual(get(hub, file).body, b"tea")


class Faulty(http.server.BaseHTTPRequestHandler):
    """Ignores ranges, lists one object on each page, and first gives the answers in `server.faults`."""

    protocol_version = "HTTP/1.1"

    def outcome(self, body: bytes) -> tuple[int, bytes]:
        objects = self.server.objects
        key, _, query = self.path.removeprefix("/photos/").partition("?")
        if self.headers["x-amz-content-sha256"] != hashlib.sha256(body).hexdigest():
            return 400, b""
        checksum = base64.b64encode(hashlib.sha256(body).digest()).decode()
        is_retained = self.server.has_object_lock and self.command == "PUT"
        if self.headers["x-amz-checksum-sha256"] != (checksum if is_retained else None):
            return 400, b"<Message>Content-MD5 OR x-amz-checksum- HTTP header is required</Message>"
        # Some libcurls sign a plus wrongly.
        if "/" in query or "%2B" in query or query.split("&") != sorted(query.split("&")):
            return 403, b""
        if query:
            asked = dict(urllib.parse.parse_qsl(query))
            after = asked.get("continuation-token", asked.get("start-after", ""))
            page = "".join(
                f"<Contents><Key>{each}</Key><Size>{len(objects[each])}</Size></Contents>"
                "<IsTruncated>true</IsTruncated>"
                f"<NextContinuationToken>{each}{self.server.token_end}</NextContinuationToken>"
                for each in [name for name in sorted(objects) if name > after][:1]
            )
            return 200, f"<ListBucketResult>{page}</ListBucketResult>".encode()
        if not key.endswith("owner") and (faults := self.server.faults.get(self.command)):
            return faults.pop()
        if self.command == "PUT":
            objects[key] = body
        return (200, objects[key]) if key in objects else (404, b"<Code>NoSuchKey</Code>")

    def do_GET(self) -> None:
        status, body = self.outcome(self.rfile.read(int(self.headers["Content-Length"] or 0)))
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.close_connection = body == b"cut short"
        self.wfile.write(b"" if self.command == "HEAD" or self.close_connection else body)

    do_PUT = do_HEAD = do_GET

    def log_message(self, *_: object) -> None:
        pass


class FaultyServer(BucketCase):
    def setUp(self) -> None:
        super().setUp()
        self.server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Faulty))
        self.server.objects, self.server.faults, self.server.has_object_lock = {}, {}, False
        self.server.token_end = ""
        threading.Thread(target=self.server.serve_forever).start()
        self.addCleanup(self.server.shutdown)

    def test_plain_http_beyond_loopback_must_be_allowed(self) -> None:
        self.url = f"http://[::ffff:127.0.0.1]:{self.port}/photos"  # The hub takes this for another machine.
        hub = self.hub("a")
        self.assertIn("set s3-insecure-plaintext", post(hub, b"jam").body["detail"])
        Path("hub.toml").touch()
        self.assertIn("stays unused", hub.cli("config", "check", "hub.toml", *hub.options))
        hub.stop()
        if not Path("/proc/net/if_inet6").exists():
            self.skipTest("this machine has no IPv6")
        self.assertEqual(post(self.hub("a", "--s3-insecure-plaintext"), b"jam").status, 200)

    def test_no_odd_answer_counts_as_success_or_as_a_lost_file(self) -> None:
        hub, faults = self.hub("a"), self.server.faults
        faults["PUT"] = [(503, b"<Code>SlowDown</Code>")] * 2
        file = keep(hub, b"0123456789")
        self.assertIn(b"support ranges", get(hub, file, headers={"Range": "bytes=2-3"}).body)
        faults["GET"] = [(404, b"a proxy's page")]
        self.assertEqual([get(hub, file).status for _ in range(2)], [503, 200])
        faults["HEAD"] = [(200, b"t")]
        self.assertRefused(post(hub, b"tea"), 503, "storage")
        faults["PUT"] = [(507, b"")]
        self.assertRefused(post(hub, b"tea"), 503, "disk_full")
        faults["PUT"] = [(403, f"<Message>{SECRET} is wrong</Message>".encode())]
        self.assertIn("(hidden) is wrong", post(hub, b"tea").body["detail"])

    def test_an_archived_object_is_not_blamed_on_the_credentials(self) -> None:
        hub = self.hub("a")
        file = keep(hub, b"tea")
        self.server.faults["GET"] = [(403, b"<Code>InvalidObjectState</Code>")]
        self.assertIn(b"restore the object", get(hub, file).body)

    def test_a_bucket_with_object_lock_gets_checksums(self) -> None:
        self.server.has_object_lock = True
        hub = self.hub("a")
        self.assertEqual(get(hub, keep(hub, b"tea")).body, b"tea")

    def test_a_device_gets_a_small_file_without_a_request_for_each_piece(self) -> None:
        hub = self.hub("a")
        file = keep(hub, PHOTO[:200_000])
        ada = Daemon(self, "ada", "--attach", hub.address)
        await_state(ada, file, "elsewhere")
        # This server can't answer a request for a later piece.
        self.assertTrue(get(ada, file, timeout="20s").body == PHOTO[:200_000])

    def test_a_passing_fault_is_repeated_and_an_alarm_ends_by_itself(self) -> None:
        hub, faults = self.hub("a"), self.server.faults
        file = keep(hub, b"tea")
        for fault in (200, b"cut short"), (429, b""), (400, b"<Code>RequestTimeout</Code>"):
            faults["GET"] = [fault]
            self.assertEqual(get(hub, file).body, b"tea")
        faults["PUT"] = [(403, b"")]
        self.assertRefused(post(hub, b"jam"), 503, "storage")
        eventually(lambda: "syncline_files_storage_up 1\n" in hub.ask("GET", "/metrics").body)

    def test_a_data_folder_keeps_its_prefix_when_it_is_moved_but_not_when_it_is_copied(self) -> None:
        hub = self.hub("a")
        keep(hub, b"tea")
        hub.stop()
        shutil.copytree("a", "copied")
        os.rename("a", "moved")
        self.assertIn("give each hub its own prefix", post(self.hub("copied"), b"jam").body["detail"])
        self.assertEqual(post(self.hub("moved"), b"jam").status, 200)

    def test_a_hub_without_its_side_database_reads_all_pages(self) -> None:
        hub = self.hub("a")
        for name in "abc":
            keep(hub, name.encode(), name)
        hub.stop()
        shutil.rmtree("a/replica.db-files")
        hub.start()
        for content in b"a", b"b", b"c":
            self.assertEqual(get(hub, reference_of(content), timeout="50s").body, content)

    def test_a_listing_goes_on_without_a_token_that_has_a_plus(self) -> None:
        self.server.token_end = "+"
        self.test_a_hub_without_its_side_database_reads_all_pages()


class Options(BucketCase):
    def test_mistakes_are_found_without_a_request(self) -> None:
        good = {"s3-url": self.url, "s3-prefix": "one", "s3-credentials": "s3.keys"}
        Path("ini").write_text(f"[default]\nid = tester\nkey = {SECRET}\n")
        for change, words in [
            ({}, "is valid"),
            *(({name: None}, f"needs --{name}") for name in good),
            ({"s3-url": "s3://photos"}, "must look like https://HOST/BUCKET"),
            ({"s3-url": self.url + "/one"}, "see s3-url in hub.toml, line 1"),
            ({"s3-url": self.url.replace("//", f"//tester:{SECRET}@")}, "without credentials"),
            *(({"s3-prefix": each}, "single slashes") for each in ("", "a:b", "../a", "/a")),
            ({"s3-credentials": "ini"}, "each on its own line"),
            ({"s3-credentials": "none"}, "can't be read"),
            ({"files-size-mib": 5121}, "line 4: files-size-mib takes at most 5120"),
            ({"files-cache-mib": -1}, "takes a number from 0"),
            ({"files-keep": "5m"}, "at least 1h"),
        ]:
            lines = [f"{name} = {value!r}\n" for name, value in (good | change).items() if value is not None]
            Path("hub.toml").write_text("".join(lines))
            done = syncline("config", "check", "hub.toml")
            self.assertIn(words, done.stdout + done.stderr)
            self.assertNotIn(SECRET, done.stderr)


unittest.main()

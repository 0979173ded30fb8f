"""What proxies, other tools and slow callers expect of the daemon: RFC 9110, nginx, and fair shares."""

import email.utils
import gzip
import json
import os
import re
import resource
import select
import shutil
import socket
import ssl
import subprocess
import time
import unittest
from pathlib import Path

from attached import PHOTO, get, keep
from harness import PATIENCE, ROOT, Case, Daemon, eventually, needs

NGINX = shutil.which("nginx") or "/usr/sbin/nginx"
UPLOAD = b"PUT /v1/data?keyspace=shop&key=k HTTP/1.1\r\nHost: localhost\r\n"
ASKING = UPLOAD + b"Expect: 100-continue\r\nContent-Length: %d\r\n\r\n" % 2**24
LONG_VALUE = {"value": "apples and bread " * 5}


def status_on(connection, request=b""):
    """Sends raw bytes, and returns the status of the next response, whose header it reads."""
    connection.sendall(request)
    header = b""
    while not header.endswith(b"\r\n\r\n"):
        byte = connection.recv(1)
        assert byte, "the daemon hung up"
        header += byte
    return int(header[9:12])


class Standards(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")

    def status(self, method, path, header, tags, **query):
        body = None if method in ("GET", "HEAD", "DELETE") else {"value": 1}
        return self.daemon.ask(method, path, body, {header: tags}, keyspace="shop", **query).status

    def fresh_tag(self, path, **query):
        self.daemon.update({"erase": "k"}, {"document": "k", "put": {"value": 0}})
        return self.daemon.ask("GET", path, keyspace="shop", **query).headers["ETag"]

    def test_reads_take_weak_tags_lists_and_stars(self):
        for path in ("/v1/data", "/v1/documents"):
            for query in ({"key": "k"}, {}):
                tag = self.fresh_tag(path, **query)
                for tags in (tag, f"W/{tag}", f'"x,y", W/{tag}', f',{tag} ,\t"x"', "*"):
                    self.assertEqual(self.status("GET", path, "If-None-Match", tags, **query), 304, tags)
                    self.assertEqual(self.status("HEAD", path, "If-Match", tags, **query), 200, tags)
                for tags in ('"x", W/"y"', '"*"', f'"x,{tag[1:]}'):
                    self.assertEqual(self.status("GET", path, "If-None-Match", tags, **query), 200, tags)
                    self.assertEqual(self.status("GET", path, "If-Match", tags, **query), 412, tags)
            self.assertEqual(self.status("GET", path, "If-None-Match", "*", key="absent"), 404)

    def test_writes_take_weak_tags_lists_and_stars(self):
        for path in ("/v1/data", "/v1/documents"):
            for method in ("PUT", "PATCH", "DELETE"):
                for form in ("W/%s", '"x", %s', '"x",W/%s'):
                    tags = form % self.fresh_tag(path, key="k")
                    self.assertEqual(self.status(method, path, "If-None-Match", tags, key="k"), 412, tags)
                    self.assertEqual(self.status(method, path, "If-Match", tags, key="k"), 200, tags)
                    self.assertEqual(self.status(method, path, "If-Match", tags, key="k"), 412, tags)
                self.fresh_tag(path, key="k")
                self.assertEqual(self.status(method, path, "If-None-Match", "*", key="k"), 412)
                self.assertEqual(self.status(method, path, "If-Match", "*", key="k"), 200)
                self.assertEqual(self.status("PUT", path, "If-None-Match", '"x", "y"', key="k"), 200)
        self.daemon.update({"expect": "k", "tag": "W/" + self.fresh_tag("/v1/data", key="k")})

    def test_tags_may_lack_quotes_but_a_malformed_list_writes_nothing(self):
        tag = self.fresh_tag("/v1/data", key="k")
        for tags in (tag[:-1], f"{tag} {tag}", f"*, {tag}", "W/"):
            for header in ("If-Match", "If-None-Match"):
                self.assertEqual(self.status("PUT", "/v1/data", header, tags, key="k"), 400, tags)
        self.assertEqual(self.status("PUT", "/v1/data", "If-Match", tag.strip('"'), key="k"), 200)

    def test_an_update_takes_its_conditions_only_from_its_body(self):
        old = self.fresh_tag("/v1/data", key="k")
        self.daemon.update({"document": "k", "put": {"value": 1}})
        self.daemon.update({"counter": "n", "add": 1})
        for headers in {"If-Match": old}, {"If-None-Match": "*"}:
            answer = self.daemon.ask("POST", "/v1/update", [{"counter": "n", "add": 1}], headers=headers)
            self.assertRefused(answer, 400, "invalid_argument")
            self.assertIn("expect", answer.body["detail"])
        guarded = [{"expect": "k", "tag": old}, {"counter": "n", "add": 1}]
        self.assertRefused(self.daemon.ask("POST", "/v1/update", guarded), 412, "changed")
        self.assertEqual(self.daemon.value("n"), 1)

    def test_a_condition_or_a_flag_that_would_be_ignored_is_refused(self):
        self.daemon.update({"document": "k", "put": 1})
        date = "Sat, 01 Jan 2000 00:00:00 GMT"
        self.assertEqual(self.status("DELETE", "/v1/documents", "If-Unmodified-Since", date, key="k"), 400)
        self.assertEqual(self.status("POST", "/v1/actor", "If-Match", "*"), 400)
        self.assertEqual(self.status("GET", "/v1/files", "If-Match", '"x"'), 400)
        self.assertEqual(self.status("GET", "/v1/files", "If-None-Match", '"x"'), 200)
        answer = self.daemon.ask("GET", "/v1/data", key="k", writes="false")
        self.assertRefused(answer, 400, "invalid_argument")
        self.assertEqual(self.daemon.value("k"), 1)

    def test_each_answer_has_a_date(self):
        for path in ("/livez", "/nothing", "/v1/events"):
            with self.daemon.send("GET", path) as response:
                date = response.headers["Date"]
                parsed = email.utils.parsedate_to_datetime(date)
                self.assertEqual(email.utils.format_datetime(parsed, usegmt=True), date)

    def test_a_whole_url_as_the_target_replaces_the_host(self):
        for target, host, status in [
            ("http://localhost/livez", "other.example", 200),
            ("HTTPS://127.0.0.1:1/v1/status?prefix=a", "localhost", 200),
            ("http://localhost", "localhost", 200),
            ("http://other.example/livez", "localhost", 403),
            ("http://localhost@other.example/livez", "localhost", 400),
            ("http:///livez", "localhost", 400),
        ]:
            request = f"GET {target} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode()
            self.assertEqual(status_on(self.daemon.connect(), request), status, target)


class SlowCallers(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")

    def local(self):
        connection = self.enterContext(socket.socket(socket.AF_UNIX))
        connection.settimeout(PATIENCE)
        connection.connect("a/socket")
        return connection

    def stall(self, connect):
        """Returns 16 uploads that take all room for large bodies, and send no more."""
        uploads = [connect() for _ in range(16)]
        for upload in uploads:
            self.assertEqual(status_on(upload, ASKING), 100)
        return uploads

    def write(self, connection, size):
        body = b'{"value":1}'.ljust(size)
        return status_on(connection, UPLOAD + b"Content-Length: %d\r\n\r\n" % size + body)

    def test_stalled_uploads_block_no_smaller_write_on_either_listener(self):
        for listener in (self.daemon.connect, self.local):
            self.stall(listener)
            for connect in (self.daemon.connect, self.local):
                self.assertEqual([self.write(connect(), size) for size in (20, 100_000)], [200, 200])

    def test_a_stalled_upload_gives_way_to_a_large_one(self):
        for connect in (self.daemon.connect, self.local):
            uploads = self.stall(connect)

            def is_invited():
                with connect() as connection:
                    return status_on(connection, ASKING) == 100

            eventually(is_invited)
            self.assertEqual(status_on(uploads[0]), 408)

    def test_stalled_chunks_block_no_small_write(self):
        uploads = [self.daemon.connect() for _ in range(24)]
        for upload in uploads:
            upload.sendall(UPLOAD + b"Transfer-Encoding: chunked\r\n\r\nffffff\r\n" + b" " * (12 << 20))
        self.assertEqual(self.write(self.daemon.connect(), 20), 200)
        refused = select.select(uploads, [], [], PATIENCE)[0]
        self.assertIn(status_on(refused[0]), (408, 503))

    def test_slow_headers_that_take_all_descriptors_give_way(self):
        with open(f"/proc/{self.daemon.process.pid}/exe", "rb") as program:
            if b"__ubsan_handle_dynamic_type" in program.read():
                self.skipTest("the sanitizer needs free descriptors to check the type of an object")
        self.assertEqual(self.write(self.daemon.connect(), 20), 200)
        limit = len(os.listdir(f"/proc/{self.daemon.process.pid}/fd")) + 60
        resource.prlimit(self.daemon.process.pid, resource.RLIMIT_NOFILE, (limit, limit))
        slow = [self.daemon.connect() for _ in range(70)]
        for connection in slow:
            connection.sendall(UPLOAD)
        self.assertEqual(self.write(self.daemon.connect(), 20), 200)
        self.assertLess(len(select.select(slow, [], [], 0)[0]), 40)  # The others haven't timed out.

    def test_stalled_readers_take_bounded_memory_and_give_way(self):
        document = json.dumps({f"m{i}": "x" * 60_000 for i in range(200)})
        written = self.daemon.ask("PUT", "/v1/documents", document, keyspace="shop", key="d")
        self.assertEqual(written.status, 200)
        request = b"GET /v1/documents?keyspace=shop&key=d HTTP/1.1\r\nHost: localhost\r\n\r\n"
        began = time.monotonic()
        for _ in range(24):
            self.assertIn(status_on(self.daemon.connect(), request), (200, 503))
        # On a very slow machine, the first readers time out and make room before the last ones come.
        if time.monotonic() - began < 30:
            self.assertNotIn("\nsyncline_http_overloads_total 0\n", self.daemon.ask("GET", "/metrics").body)
        self.assertEqual(self.write(self.daemon.connect(), 20), 200)


class Chains(Case):
    def test_peers_may_have_chains_of_8_kibibytes(self):
        def keys(*words):
            subprocess.run(["syncline-keys", *words], check=True, capture_output=True)

        keys("authority", "default")
        authority, options = Path("authority.pem").read_text(), {}
        for name in ("a", "b"):
            keys("node", name)
            own = Path(f"{name}.pem").read_text()
            # Copies of the authority stand for large keys, which take seconds to make.
            copies = (8192 - len(ssl.PEM_cert_to_DER_cert(own))) // len(ssl.PEM_cert_to_DER_cert(authority))
            Path(f"{name}.pem").write_text(own + authority * copies)
            options[name] = f"--authority authority.pem --certificate {name}.pem --key {name}.key".split()
        a = Daemon(self, "a", *options["a"])
        Daemon(self, "b", *options["b"], "--join", a.address).cli("status", "--wait-equal", "20s")


@needs(NGINX)
class BehindNginx(Case):
    def start_nginx(self, server):
        """Runs a server that listens on port 443 on a free port instead. Returns that port."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.setblocking(False)
        port, here = listener.getsockname()[1], Path.cwd()
        server = server.replace("listen 443", f"listen 127.0.0.1:{port}")
        kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        folders = "".join(f"{kind}_temp_path {kind};" for kind in kinds)
        user = "user root;" if os.geteuid() == 0 else ""  # Its workers must get into this folder.
        Path("nginx.conf").write_text(
            f"daemon off; {user} pid nginx.pid; events {{}} http {{ access_log off; {folders} {server} }}"
        )
        # nginx takes over the sockets that this variable lists, so no other program can get the port first.
        inherited = {"pass_fds": [listener.fileno()], "env": os.environ | {"NGINX": f"{listener.fileno()};"}}
        nginx = self.spawn(NGINX, "-p", here, "-c", here / "nginx.conf", "-e", "stderr", **inherited)
        self.addCleanup(nginx.wait, PATIENCE)
        self.addCleanup(nginx.terminate)  # Killing it would leave its worker behind.
        return port

    def check_events(self, daemon, **more):
        stream = daemon.events(**more)
        self.assertEqual(next(stream)["event"], "snapshot")
        daemon.update({"counter": "n", "add": 1}, **more)
        self.assertEqual(next(stream)["event"], "change")

    def test_events_pass_with_the_defaults(self):
        daemon = Daemon(self, "a")
        daemon.update({"counter": "n", "add": 1})
        daemon.port = self.start_nginx(f"server {{ listen 443; location / {{ proxy_pass {daemon.url}; }} }}")
        self.check_events(daemon)
        query = {"sql": "SELECT key FROM keys"}
        with daemon.send("POST", "/v1/query", query, keyspace="shop", live="") as live:
            self.assertEqual(live.readline(), b"event: snapshot\n")

    def test_the_configuration_of_the_manual(self):
        daemon, tokens = self.secured_daemon("web shop write\n", ["web"])
        page = (ROOT / "docs/operate/nginx.md").read_text().split("## On another machine")[1]
        server = re.search(r"```nginx\n(.*?)```", page, re.DOTALL)[1]
        for shown, used in {
            "10.0.0.5:7947": f"127.0.0.1:{daemon.port}",
            "/etc/ssl": str(Path.cwd()),
            "/etc/syncline": str(Path.cwd()),
            "hub.example": "localhost",
        }.items():
            self.assertIn(shown, server)
            server = server.replace(shown, used)
        daemon.port = self.start_nginx(server)
        self.assertEqual(daemon.ask("GET", "/v1/data").status, 401)

        def send(method, body=None, **headers):
            headers = {name.replace("_", "-"): value for name, value in headers.items()}
            headers |= {"Authorization": f"bEARER {tokens['web']}", "Accept-Encoding": "gzip"}
            return self.enterContext(daemon.send(method, "/v1/data", body, headers, key="k"))

        self.assertEqual(send("PUT", LONG_VALUE).status, 200)
        read = send("GET")
        self.assertEqual(json.loads(gzip.decompress(read.read()))["value"], LONG_VALUE["value"])
        tag = read.headers["ETag"]
        self.assertTrue(tag.startswith('W/"'), tag)
        self.assertEqual(send("GET", If_None_Match=tag).status, 304)
        self.assertEqual([send("PUT", {"value": 1}, If_Match=tag).status for _ in range(2)], [200, 412])
        self.check_events(daemon, token=tokens["web"], headers={"Accept-Encoding": "gzip"})
        file = keep(daemon, PHOTO * 16, token=tokens["web"])
        end = get(daemon, file, headers={"Range": "bytes=-9"}, token=tokens["web"])
        self.assertEqual(end[:2], (206, PHOTO[-9:]))


unittest.main()

"""Who may do what: without tokens, with tokens, from web pages, and over a WebSocket."""

import http.client
import json
import os
import re
import select
import shutil
import signal
import struct
import subprocess
import unittest
from pathlib import Path

from harness import BUILD, Case, Daemon, eventually, needs, on_both_transports, syncline

UPGRADE = {
    "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==", "Sec-WebSocket-Protocol": "syncline",
}  # fmt: skip
POLICY = """
reader  shop              read
writer  shop              write
writer  menu              read
writer  agreed/*          write
second  shop              write
admin   syncline.members  carry
"""


class WebPeer:
    """Carries the bytes of a piped_peer over a WebSocket."""

    def __init__(self, daemon, token, *words):
        self.socket, self.received, self.is_closed = daemon.connect(), 0, False
        lines = "".join(f"{name}: {value}\r\n" for name, value in UPGRADE.items())
        self.socket.sendall(f"GET /v1/peer HTTP/1.1\r\nHost: localhost\r\n{lines}\r\n".encode())
        header = b""
        while not header.endswith(b"\r\n\r\n"):
            header += self.read(1)
        assert header.startswith(b"HTTP/1.1 101"), header
        self.send(token.encode())
        self.peer = daemon.case.spawn(BUILD / "tests/service/piped_peer", *words, stdin=subprocess.PIPE)

    def read(self, size):
        data = b""
        while len(data) < size:
            part = self.socket.recv(size - len(data))
            assert part, "the daemon broke the connection"
            data += part
        return data

    def send(self, data):
        size = struct.pack("!B", 128 + len(data)) if len(data) < 126 else struct.pack("!BH", 254, len(data))
        self.socket.sendall(b"\x82" + size + bytes(4) + data)

    def carry(self):
        while not self.is_closed and (ready := select.select([self.socket, self.peer.stdout], [], [], 0)[0]):
            if self.socket not in ready:
                self.send(self.peer.stdout.read(60_000))
                continue
            kind, size = self.read(2)
            data = self.read(size if size < 126 else int.from_bytes(self.read(2 if size == 126 else 8), "big"))
            self.is_closed = kind == 0x88
            self.received += 0 if self.is_closed else self.peer.stdin.write(data)

    def until(self, condition):
        eventually(lambda: self.carry() or condition())


class WithoutTokens(Case):
    def test_the_daemon_stays_on_loopback(self):
        subprocess.run(["syncline-keys", "secret", "secret"], check=True)
        for options, words in [
            ("--http 0.0.0.0:0", "would let everybody write"),
            ("--http [::]:0 --secret secret", "would let everybody write"),
            ("--listen 0.0.0.0:0", "there is no encryption"),
        ]:
            done = syncline("serve", *options.split())
            self.assertEqual(done.returncode, 2)
            self.assertIn(words, done.stderr)

    def test_foreign_pages_are_refused(self):
        daemon = Daemon(self, "a", "--allow-origin", "https://shop.example")
        for headers in [
            {"Origin": "https://evil.example"},
            {"Origin": "null"},
            {"Origin": "http://localhost:1"},
            {"Origin": "https://shop.example.evil.example"},
            {"Host": "127.0.0.1.evil.example", "Origin": "http://127.0.0.1.evil.example"},
        ]:
            self.assertRefused(daemon.ask("POST", "/v1/update", [], headers), 403, "denied")
            self.assertRefused(daemon.ask("GET", "/v1/peer", headers=UPGRADE | headers), 403, "denied")
        daemon.update(headers={"Origin": f"http://localhost:{daemon.port}"})
        for method in ("OPTIONS", "GET"):
            answer = daemon.ask(method, "/v1/data", headers={"Origin": "https://shop.example"})
            self.assertEqual(
                (answer.status, answer.headers["Access-Control-Allow-Origin"]), (200, "https://shop.example")
            )

    def test_only_the_local_socket_operates(self):
        daemon = Daemon(self, "a")
        for call in ("members", "voters", "join", "adopt", "reload", "scrub", "backup", "purge"):
            self.assertRefused(daemon.ask("POST", f"/v1/{call}"), 403, "denied")
        self.assertEqual(os.stat("a/socket").st_mode & 0o777, 0o660)

    def test_a_web_peer_cannot_get_around_a_secret(self):
        subprocess.run(["syncline-keys", "secret", "secret"], check=True)
        self.assertRefused(
            Daemon(self, "a", "--secret", "secret").ask("GET", "/v1/peer", headers=UPGRADE), 403, "denied"
        )

    def test_a_web_peer_syncs_with_the_whole_cluster(self):
        a, b = self.pair()
        peer = WebPeer(a, "", "tab", "shop")
        peer.until(lambda: b.value("visitors") == ["tab"])
        b.update({"reg": "question", "set": "x" * 30_000})
        peer.until(lambda: b.value("answer") == "x" * 30_000)
        self.assertIn("\nsyncline_ws_links 1\n", a.ask("GET", "/metrics").body)
        a.update({"counter": "n", "add": 1})
        self.assertRegex(a.cli("status", status=1), "a WebSocket +behind")


class TokensCase(Case):
    def setUp(self):
        super().setUp()
        self.daemon, self.tokens = self.secured_daemon(POLICY, ["nobody", "reader", "writer", "admin", "second"])
        for keyspace in ("shop", "menu", "payroll"):
            self.daemon.cli("put", keyspace, "k", "1")


class WithTokens(TokensCase):
    def test_each_request_needs_its_right(self):
        self.daemon.cli("voters", "agreed/locks", "--found")
        callers = [None, "syncline_" + "0" * 64] + [
            self.tokens[name] for name in ("nobody", "reader", "writer", "admin")
        ]
        anybody, named = [200] * 6, [401, 401, 403, 200, 200, 200]
        readers, writers = [401, 401, 403, 200, 200, 403], [401, 401, 403, 403, 200, 403]
        operators, no_one = [401, 401, 403, 403, 403, 200], [401, 401, 403, 403, 403, 403]
        for expected, method, paths, more in [
            (anybody, "GET", "/ /dashboard.js /dashboard.css /livez /readyz", {}),
            (named, "GET", "/v1/status /v1/notices /v1/members /v1/nodes /metrics", {}),
            (readers, "GET", "/v1/data /v1/events", {}),
            (no_one, "GET", "/v1/data /v1/events", {"keyspace": "payroll"}),
            (writers, "PUT", "/v1/data", {"key": "k", "body": {"value": 2}}),
            (writers, "PATCH", "/v1/data", {"key": "k", "body": {"value": 2}}),
            (writers, "DELETE", "/v1/data", {"key": "k"}),
            (writers, "POST", "/v1/update", {"body": []}),
            (no_one, "POST", "/v1/update", {"body": [], "keyspace": "menu"}),
            (writers, "POST", "/v1/hold", {"keyspace": "agreed/locks", "key": "k"}),
            (operators, "POST", "/v1/members", {"add": "0123456789abcdef"}),
            (operators, "POST", "/v1/voters", {"keyspace": "agreed/locks"}),
            (operators, "POST", "/v1/join", {"address": self.daemon.address}),
            (operators, "DELETE", "/v1/join", {"address": self.daemon.address}),
            (operators, "POST", "/v1/adopt", {"names": "till/*", "keyspace": "shop"}),
            (operators, "POST", "/v1/reload /v1/scrub", {}),
            (operators, "PUT", "/v1/tags", {"body": {"zone": "a"}}),
            (no_one, "POST", "/v1/backup", {}),
        ]:
            for path in paths.split():
                got = [self.daemon.send(method, path, token=token, **more).status for token in callers]
                self.assertEqual(got, expected, (method, path))

    def test_answers_leave_out_other_keyspaces(self):
        status = self.daemon.ask("GET", "/v1/status", token=self.tokens["reader"]).body
        self.assertEqual(([each["name"] for each in status["keyspaces"]], status["keyspaces_total"]), (["shop"], 1))
        self.assertNotIn("payroll", str(status))

    def test_there_is_no_plain_text(self):
        plain = http.client.HTTPConnection("127.0.0.1", self.daemon.port)
        plain.request("GET", "/livez")
        self.assertRaises((OSError, http.client.HTTPException), plain.getresponse)
        plain.close()

    def test_a_stream_ends_when_its_token_expires_or_loses_access(self):
        streams = {name: self.daemon.events(token=self.tokens[name]) for name in ("reader", "second", "writer")}
        self.assertEqual([next(each)["event"] for each in streams.values()], ["snapshot"] * 3)
        Path("tokens.txt").write_text(
            re.sub(r"reader \d{4}-\d\d-\d\d", "reader 2001-01-01", Path("tokens.txt").read_text())
        )
        Path("policy.txt").write_text(POLICY + "second * none\n")
        self.daemon.process.send_signal(signal.SIGHUP)
        eventually(lambda: self.daemon.ask("GET", "/v1/data", token=self.tokens["reader"]).status == 401)
        self.daemon.cli("put", "shop", "k", "2")
        self.assertEqual((list(streams["reader"]), list(streams["second"])), ([], []))
        self.assertEqual(next(streams["writer"])["event"], "change")

    def test_a_slow_body_does_not_outlast_the_access(self):
        slow = self.daemon.connect()
        lines = f"Authorization: Bearer {self.tokens['writer']}\r\nExpect: 100-continue\r\nContent-Length: 2\r\n"
        slow.sendall(f"POST /v1/update?keyspace=shop HTTP/1.1\r\n{lines}\r\n".encode())
        self.assertIn(b" 100 ", slow.recv(100))
        Path("policy.txt").write_text(POLICY + "writer * none\n")
        self.daemon.cli("reload")
        slow.sendall(b"[]")
        self.assertIn(b" 403 ", slow.recv(100))

    def test_a_large_answer_passes_through_tls(self):
        self.daemon.cli("update", "shop", stdin=json.dumps([{"reg": f"x{i}", "set": "x" * 60_000} for i in range(60)]))
        self.assertEqual(len(self.daemon.keys(prefix="x", token=self.tokens["reader"])), 60)

    def test_a_broken_policy_changes_nothing(self):
        Path("policy.txt").write_text("reader shop sometimes")
        self.assertIn("line 1", self.daemon.cli("reload", "--json", status=2))
        self.assertEqual(self.daemon.value("k", token=self.tokens["reader"]), 1)

    def test_callers_have_their_own_once_and_their_own_quota(self):
        for name in ("writer", "second"):
            self.assertFalse(
                self.daemon.update({"counter": "n", "add": 1}, once="1", token=self.tokens[name])["repeated"]
            )
        self.daemon.ask("POST", "/v1/update", "[]" + " " * 15_000_000, token=self.tokens["writer"])
        self.assertRefused(self.daemon.ask("POST", "/v1/update", [], token=self.tokens["writer"]), 429, "limit")
        self.daemon.update(token=self.tokens["second"])

    def test_the_command_line_sends_a_token(self):
        words = ["get", "shop", "k", "--url", self.daemon.url]
        self.assertEqual(
            syncline(*words, "--authority", "authority.pem", SYNCLINE_TOKEN=Path("reader.token").read_text()).stdout,
            "1\n",
        )
        self.assertIn("certificate", syncline(*words, SYNCLINE_TOKEN=self.tokens["reader"]).stderr)

    @needs("openssl")
    def test_a_named_authority_replaces_those_of_the_system(self):
        os.mkdir("system")
        shutil.copy("authority.pem", "system")
        subprocess.run(["openssl", "rehash", "system"], check=True)
        other = "req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout other.key -out other.pem"
        subprocess.run(["openssl", *other.split()], check=True, capture_output=True)

        def get(authority, folder):
            words = ["get", "shop", "k", "--url", self.daemon.url, "--authority", authority]
            return syncline(*words, SYNCLINE_TOKEN=self.tokens["reader"], SSL_CERT_DIR=folder)

        self.assertIn("certificate", get("other.pem", "system").stderr)
        self.assertIn("certificate", get("other.pem", "").stderr)
        self.assertEqual(get("authority.pem", "").stdout, "1\n")

    def test_an_import_waits_for_its_quota(self):
        keys = json.dumps({f"x{i}": {"value": "x" * 50_000} for i in range(50)})
        words = ["import", "shop", "--url", self.daemon.url, "--authority", "authority.pem"]
        self.assertEqual(syncline(*words, stdin=keys, SYNCLINE_TOKEN=self.tokens["writer"]).returncode, 0)

    def test_a_web_peer_is_a_device(self):
        stranger = WebPeer(self.daemon, "syncline_" + "0" * 64, "writer", "shop")
        stranger.until(lambda: stranger.is_closed)
        self.assertEqual(stranger.received, 0)
        peer = WebPeer(self.daemon, self.tokens["writer"], "writer", "menu", "shop")
        self.daemon.cli("put", "shop", "question", "42")
        peer.until(lambda: self.daemon.value("answer", token=self.tokens["reader"]) == 42)
        self.daemon.cli("get", "menu", "visitors", status=1)
        Path("policy.txt").write_text(POLICY + "writer * none\n")
        self.daemon.cli("reload")
        peer.until(lambda: peer.is_closed)


@on_both_transports
class Devices(TokensCase):
    def test_a_daemon_can_be_a_device(self):
        device = Daemon(
            self, "b", "--attach", self.door(self.daemon), "--authority", "authority.pem", "--token-file", "writer.token"
        )
        eventually(lambda: device.value("k", keyspace="menu") == 1)
        self.assertRefused(device.ask("POST", "/v1/update", [{"erase": "k"}], keyspace="menu"), 403, "denied")
        self.assertEqual(device.keys(keyspace="payroll"), {})
        self.assertRegex(self.daemon.cli("status", "--wait-equal", "50s"), r"payroll .* writer +absent")

    def test_a_device_shows_the_changes_that_its_hub_refuses(self):
        offline = Daemon(self, "b", "--attach", "127.0.0.1:1", "--authority", "authority.pem", "--token-file", "writer.token")
        for keyspace in ("shop", "menu", "payroll"):
            offline.cli("put", keyspace, "offline", "1")
        offline.stop()
        device = Daemon(
            self, "b", "--attach", self.door(self.daemon), "--authority", "authority.pem", "--token-file", "writer.token"
        )

        def states():
            status = json.loads(syncline("--data", "b", "status", "--json").stdout)
            names = [keyspace["name"] for keyspace in status["keyspaces"]]
            return [dict(zip(names, (each["state"] for each in hub["keyspaces"]))) for hub in status["peers"]]

        eventually(lambda: {"menu": "refused", "payroll": "refused", "shop": "equal"} in states())
        self.assertIn("refuses changes of this device", device.cli("doctor", status=1))
        device.cli("status", status=1)


unittest.main()

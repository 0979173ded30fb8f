"""Users who log in with JWTs: over HTTP, on WebSockets and native links, and behind nginx and a proxy."""

import base64
import hashlib
import hmac
import json
import os
import re
import select
import shutil
import socket
import socketserver
import struct
import subprocess
import threading
import time
import unittest
from pathlib import Path

from harness import PATIENCE, ROOT, Case, Daemon, eventually, needs, read_line, syncline

ISSUER = "https://login.example"
JWT = f"--jwt-keys jwks.json --jwt-issuer {ISSUER} --jwt-audience syncline --policy policy.txt".split()
CERTIFICATE = "--authority authority.pem --certificate localhost.pem --key localhost.key".split()
POLICY = """
user:*         shop            write
user:*         notes/{user}    write
user:*         files/{user}/*  write
user:auth0|13  *               none
admin          *               carry
"""
NGINX = shutil.which("nginx") or "/usr/sbin/nginx"
TEXT, BINARY, CLOSE = 1, 2, 8


def encoded(value):
    data = value if isinstance(value, bytes) else json.dumps(value).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Page:
    """Opens the daemon's WebSocket like a page, but sends no frames."""

    def __init__(self, daemon, origin=None):
        self.socket = daemon.connect()
        self.input = daemon.case.enterContext(self.socket.makefile("rb"))
        lines = ["GET /v1/peer HTTP/1.1", "Host: localhost", "Connection: Upgrade", "Upgrade: websocket"]
        lines += ["Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="]
        lines += ["Sec-WebSocket-Protocol: syncline"] + ([f"Origin: {origin}"] if origin else [])
        self.socket.sendall("\r\n".join([*lines, "", ""]).encode())
        assert b" 101 " in self.input.readline()
        while self.input.readline().strip():
            pass

    def send(self, data, kind=TEXT, is_last=True):
        size = struct.pack("!B", 128 + len(data)) if len(data) < 126 else struct.pack("!BH", 254, len(data))
        self.socket.sendall(bytes([kind + 128 * is_last]) + size + bytes(4) + data)
        return self

    def log_in(self, token):
        return self.send(json.dumps({"token": token}).encode()).next()

    def next(self):
        """Returns the next answer to a login, or the close code."""
        while True:
            kind, size = self.input.read(2)
            data = self.input.read(size if size < 126 else int.from_bytes(self.input.read(2), "big"))
            if kind & 15 == TEXT:
                return json.loads(data)
            if kind & 15 == CLOSE:
                self.reason = data[2:].decode()
                return int.from_bytes(data[:2], "big")


class Proxy(socketserver.ThreadingTCPServer):
    """An HTTP proxy with a password, which connects only to one port on loopback."""

    daemon_threads = True

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            lines = list(iter(lambda: self.rfile.readline().decode().strip(), ""))
            if "Proxy-Authorization: Basic " + base64.b64encode(b"ada:p@ss").decode() not in lines:
                return self.wfile.write(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n")
            if lines[0] != f"CONNECT localhost:{self.server.target} HTTP/1.1":
                return self.wfile.write(b"HTTP/1.1 403 Forbidden\r\n\r\n")
            with socket.create_connection(("127.0.0.1", self.server.target)) as hub:
                self.wfile.write(b"HTTP/1.0 200 Connection established\r\n\r\n")
                other = {hub: self.connection, self.connection: hub}
                while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                    self.server.carried += data
                    other[ready].sendall(data)

    def __init__(self, case, target):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.target, self.carried = target, bytearray()
        threading.Thread(target=self.serve_forever, args=[0.02]).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)


@needs("node")
class LoginCase(Case):
    @classmethod
    def setUpClass(cls):
        words = ["node", ROOT / "tests/service/issuer.mjs"]
        cls.issuer = cls.enterClassContext(
            subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        )

    def setUp(self):
        super().setUp()
        self.made = []
        Path("policy.txt").write_text(POLICY)
        self.save_keys(self.key())
        self.addCleanup(self.check_log)

    def spawn(self, *words, **more):
        with open("log", "ab") as log:
            return super().spawn(*words, stderr=log, **more)

    def log(self):
        return Path("log").read_text() if Path("log").exists() else ""

    def check_log(self):
        for token in self.made:
            for part in token.split(".")[1:]:
                self.assertNotIn(part, self.log())

    def key(self, key="first", alg="ES256", **more):
        self.issuer.stdin.write(json.dumps({"key": key, "alg": alg} | more).encode() + b"\n")
        return json.loads(read_line(self.issuer))

    def save_keys(self, *keys, encoding="utf-8"):
        Path("jwks.json").write_text(json.dumps({"keys": keys}, indent=1), encoding, newline="\r\n")

    def token(self, sub="ada", key="first", alg="ES256", header=(), **claims):
        """Returns a JWT. None leaves a member out."""
        header = {"alg": alg, "kid": key, "typ": "JWT"} | dict(header)
        claims = {"iss": ISSUER, "aud": "syncline", "sub": sub, "exp": int(time.time()) + 3600} | claims
        parts = (
            {name: value for name, value in part.items() if value is not None} for part in (header, claims)
        )
        self.made.append(self.key(key, alg, signed=".".join(map(encoded, parts))))
        return self.made[-1]

    def hub(self, *options):
        return Daemon(self, "hub", "--behind-proxy", *JWT, *options)

    def make_certificate(self):
        for words in (["authority", "default"], ["node", "localhost"]):
            subprocess.run(["syncline-keys", *words], check=True, capture_output=True)


class OverHttp(LoginCase):
    def status(self, hub, token):
        return hub.ask("GET", "/v1/status", token=token).status

    def test_users_run_only_named_queries_unless_the_daemon_lets_them_send_sql(self):
        tables = {"orders": {"columns": ["item"]}}
        declaration = {"keyspaces": "shop", "tables": tables, "queries": {"all": "SELECT item FROM orders"}}
        Path("sales.json").write_text(json.dumps(declaration))
        asks = [({"name": "all"}, "sales"), ({"sql": "SELECT 1"}, "sales"), ({"sql": "SELECT 1"}, "shop")]
        for options, statuses in [((), [200, 403, 403]), (("--sql-for-users",), [200, 200, 200])]:
            hub, token = self.hub("--tables", "sales.json", "--query-timeout", "50s", *options), self.token()
            hub.update({"document": "7", "put": {"item": "tea"}}, token=token)
            answers = [hub.ask("POST", "/v1/query", body, token=token, tables=name) for body, name in asks]
            self.assertEqual([answer.status for answer in answers], statuses)
            lines = hub.ask("POST", "/v1/query", asks[0][0], token=token, tables=asks[0][1], lines="")
            self.assertRefused(lines, 403, "denied")
            hub.stop()

    def test_each_algorithm_works_only_if_it_is_configured(self):
        signers = [("rsa", kind + bits) for kind in ("RS", "PS") for bits in ("256", "384", "512")]
        signers += [("first", "ES256"), ("p384", "ES384"), ("p521", "ES512")]
        signers += [("ed", "EdDSA"), ("ed448", "EdDSA")]
        self.save_keys(*(self.key(*each) for each in dict(signers).items()))
        tokens = [(alg, self.token(key=key, alg=alg)) for key, alg in signers]
        hub = self.hub()
        accepted = [alg for alg, token in tokens if self.status(hub, token) == 200]
        self.assertEqual(accepted, ["RS256", "ES256", "EdDSA", "EdDSA"])
        hub.stop()
        hub = self.hub("--jwt-algorithms", ",".join(alg for _, alg in signers))
        for alg, token in tokens:
            header, _, signature = token.split(".")
            forged = ".".join([header, self.token("bob").split(".")[1], signature])
            self.assertEqual((self.status(hub, token), self.status(hub, forged)), (200, 401), alg)

    def test_a_refusal_says_what_is_wrong_with_the_token(self):
        self.save_keys(
            self.key(), self.key("rsa", "RS256") | {"alg": "PS256"}, self.key("third") | {"use": "enc"}
        )
        hub, now, good = self.hub(), time.time(), self.token()
        claims = good.split(".")[1]
        shared = f"{encoded({'alg': 'HS256', 'kid': 'first'})}.{claims}"
        shared += "." + encoded(hmac.digest(Path("jwks.json").read_bytes(), shared.encode(), "sha256"))
        for words, tokens in {
            "alg isn't": [
                f"{encoded({'alg': 'none'})}.{claims}.", shared, self.token(header={"alg": "es256"})
            ],
            "no key": [self.token(key="second"), self.token(key="third"), self.token(key="rsa", alg="RS256")],
            "signature is wrong": [
                self.token(key="second", header={"kid": None, "jwk": self.key("second")}),
                good.rsplit(".", 1)[0] + "." + encoded(bytes(64)),
                good.rsplit(".", 1)[0] + ".",
            ],
            "not for a login": [
                self.token(header={"typ": "application/Logout+JWT"}),
                self.token(events={"http://schemas.openid.net/event/backchannel-logout": {}}),
            ],
            "azp doesn't": [self.token(aud=None, azp="other")],
            "aud doesn't name": [self.token(aud="other", azp="syncline", client_id="syncline")],
            "crit": [self.token(header={"crit": ["b64"], "b64": False})],
            "iss isn't": [self.token(iss=each) for each in (None, ISSUER + "/", [ISSUER])],
            "aud doesn't": [
                self.token(aud=each) for each in (None, "other", [], ["syncline2"], {"a": "syncline"})
            ],
            "has expired": [self.token(exp=now - 1), self.token(exp=-1e300)],
            "the claim exp": [self.token(exp=each) for each in (None, str(now + 99), now * 1000)],
            "nbf": [self.token(nbf=now + 3000), self.token(nbf="0")],
            "sub must": [
                self.token(each) for each in (None, "", 7.5, "a\tb", "a\nb", "a\x00", "a\u202e", "x" * 256)
            ],
            "16 KiB": [self.token(filler="x" * 12288)],
            "three parts": ["opaque", good + ".a.b"],
            "malformed": [good + "=", f"{encoded([])}.{claims}.", f"{encoded(b'[' * 999)}.{claims}."],
        }.items():
            for token in tokens:
                answer = hub.ask("GET", "/v1/status", token=token)
                self.assertRefused(answer, 401, "denied")
                self.assertIn(words, answer.body["detail"])
        for token in [
            self.token(aud=["other", "syncline"], nbf=now + 30, exp=now + 999.5),
            self.token(7),
            self.token(header={"kid": None, "typ": "at+jwt"}, exp=9_999_999_999),
        ]:
            self.assertEqual(
                hub.ask("GET", "/v1/status", headers={"Authorization": f"bearer {token}"}).status, 200
            )
        self.assertEqual((self.status(hub, None), self.status(hub, self.token("auth0|13"))), (401, 403))

    def test_each_user_gets_only_its_own_keyspaces(self):
        hub = self.hub()
        own = {each: each for each in ("ada", "auth0|123", "ada+1@shop.example", "jörg", "admin", "{user}")}
        own |= {"3f2b8c1e-9d4a-4c6b-8e2f-1a7b5c9d0e3f": "3f2b8c1e-9d4a-4c6b-8e2f-1a7b5c9d0e3f"}
        own |= {"*": "%2A", "a*": "a%2A", "ada/x": "ada%2Fx", "ada%2Fx": "ada%252Fx", "a b": "a%20b"}
        for sub, spelled in own.items():
            token = self.token(sub)
            self.assertEqual(hub.ask("GET", "/v1/status", token=token).body["caller"]["name"], f"user:{sub}")
            self.assertEqual(hub.ask("POST", "/v1/reload", token=token).status, 403)
            self.assertEqual(hub.ask("POST", "/v1/leave", token=token).status, 403)
            for pattern in ("notes/{}", "files/{}/x/y"):
                answers = {
                    each: hub.ask("GET", "/v1/data", token=token, keyspace=pattern.format(each))
                    for each in own.values()
                }
                allowed = [each for each, answer in answers.items() if answer.status != 403]
                self.assertEqual(allowed, [spelled])
        self.assertNotIn("warning", self.log())

    def test_a_claim_grants_what_the_policy_does_not_forbid(self):
        Path("policy.txt").write_text("* payroll none")
        hub = self.hub("--jwt-access-claim", "https://shop.example/access")

        def statuses(claim, keyspace):
            more = {"token": self.token(**{"https://shop.example/access": claim}), "keyspace": keyspace}
            return hub.ask("POST", "/v1/update", [], **more).status, hub.ask("GET", "/v1/data", **more).status

        self.assertEqual(statuses(["shop", "menu"], "menu"), (200, 200))
        self.assertEqual(statuses({"shop": "write", "me*": "read"}, "menu"), (403, 200))
        for claim, keyspace in [(["shop"], "menu"), (["*"], "payroll"), (None, "shop"), ("me*", "menu")]:
            self.assertEqual(statuses(claim, keyspace), (403, 403))
        for claim in ("menu", ["me*"], ["*All Staff", "", {}, "menu"]):
            self.assertEqual(statuses(claim, "menu"), (200, 200))
        for claim in ({"*": "carry"}, {"a*b": "none"}, True):
            self.assertEqual(statuses(claim, "shop"), (401, 401))

    def test_the_keys_follow_their_file(self):
        hub, old, new = self.hub(), self.token(), self.token(key="second")
        hub.update(token=old)
        stream = hub.events(token=old)
        next(stream)
        Path("jwks.json").write_text('{"keys":[')
        eventually(lambda: "the old keys stay in use" in self.log())
        self.assertEqual((self.status(hub, old), self.status(hub, new)), (200, 401))
        self.save_keys(self.key("second"), self.key("weak", "RS256"), encoding="utf-16")
        self.assertEqual(list(stream), [])
        self.assertEqual((self.status(hub, old), self.status(hub, new)), (401, 200))
        eventually(lambda: "key 2 is skipped, because its n has 1024 bits" in self.log())

    def test_unsafe_options_are_refused(self):
        Path("private.json").write_text(json.dumps(self.key() | {"d": "AAAA"}))
        Path("issuer.json").write_text('{"jwks_uri":"https://login.example/jwks"}')
        usual = " ".join(["--behind-proxy", *JWT])
        for options, words in [
            (" ".join(JWT), "needs a certificate"),
            ("--behind-proxy", "would let everybody write"),
            (f"{usual} --http 0.0.0.0:0", "use a loopback address"),
            (f"{usual} --jwt-algorithms HS256", "isn't an algorithm with public keys"),
            (f"{usual} --jwt-algorithms RS256", "has no key for the algorithms RS256"),
            (usual.replace("--jwt-audience syncline", ""), "keys, issuer and audience"),
            (usual.replace("jwks.json", "private.json"), "key 1 is private"),
            (usual.replace("jwks.json", "issuer.json"), "jwks_uri"),
        ]:
            ports = [] if "--http" in options else ["--http", "127.0.0.1:0"]
            done = syncline("serve", *ports, *options.split())
            self.assertEqual(done.returncode, 2, options)
            self.assertIn(words, done.stderr)


class PortForPeers(LoginCase):
    SERVE = "serve", "--data", "hub", "--http", "127.0.0.1:0", "--behind-proxy", *JWT

    def test_a_hub_without_a_secret_opens_none_and_joins_no_peer(self) -> None:
        process = self.spawn("syncline", *self.SERVE)
        self.assertRegex(read_line(process), r"^ready: .* with data in hub\n")
        done = syncline("--data", "hub", "join", Daemon(self, "open").address)
        self.assertEqual(done.returncode, 2)
        self.assertIn("--secret", done.stderr)

    def test_each_option_for_peers_needs_a_secret(self) -> None:
        address = Daemon(self, "open").address
        for option in ("listen", "advertise", "join"):
            Path("hub.toml").write_text(f'{option} = "{address}"')
            for words in (self.SERVE, ("config", "check", *self.SERVE[1:])):
                done = syncline(*words, "--config", "hub.toml")
                self.assertEqual(done.returncode, 2, done)
                self.assertRegex(done.stderr, f"it has {option}.* --secret.* see {option} in hub.toml")

    def test_a_hub_that_knows_another_one_does_not_go_on_alone(self) -> None:
        hub = Daemon(self, "hub")
        other = Daemon(self, "other", "--join", hub.address)
        other.cli("status", "--wait-equal", "50s")
        other.stop()
        hub.stop()
        self.assertRegex(syncline(*self.SERVE).stderr, f"knows the hub {other.address}.* --secret")
        Path("secret").write_text(os.urandom(32).hex())
        hub = self.hub("--secret", "secret")
        hub.cli("forget", other.address)
        hub.stop()
        self.assertEqual(self.hub().ask("GET", "/v1/status", token=self.token()).status, 200)


class OnWebSockets(LoginCase):
    def test_the_answer_has_the_prefix_that_a_page_computes(self):
        message = json.dumps({"token": self.token("auth0|123", filler="x" * 5000)}).encode()
        answer = Page(self.hub()).send(message[:9], is_last=False).send(message[9:], kind=0).next()
        self.assertLessEqual(answer.pop("expires_in_ms"), 3_600_000)
        prefix = hashlib.sha256(b"syncline://default/user:auth0|123").hexdigest()[:20]
        self.assertEqual(answer, {"cluster": "default", "name": "user:auth0|123", "writes_as": prefix})
        self.assertEqual(Page(Daemon(self, "open")).log_in("ignored"), {"cluster": "default"})

    def test_close_codes_say_why(self):
        hub = self.hub("--allow-origin", "https://shop.example")
        for token in (
            self.token(exp=1), self.token(key="second"), "x" * 20_000, "", None, "syncline_" + "0" * 64
        ):
            self.assertEqual(Page(hub).log_in(token), 4401)
        self.assertEqual(Page(hub).send(b"frames", BINARY).next(), 4401)
        self.assertEqual(Page(hub).log_in(self.token("auth0|13")), 4403)
        foreign = Page(hub, "https://other.example")
        self.assertEqual(foreign.log_in(self.token()), 4403)
        self.assertIn("--allow-origin", foreign.reason)
        pages = [Page(hub, "https://shop.example") for _ in range(4)]
        for page, user in zip(pages, ("ada", "ada", "ada", "bob")):
            self.assertEqual(page.log_in(self.token(user))["name"], f"user:{user}")
        self.assertEqual(
            (pages[0].log_in(self.token("bob")), pages[1].log_in(self.token(exp=1))), (4403, 4401)
        )
        Path("policy.txt").write_text(POLICY + "user:ada menu read\nuser:bob * none\n")
        hub.cli("reload")
        self.assertEqual((pages[2].next(), pages[3].next()), (4409, 4403))

    def test_a_link_ends_with_its_token(self):
        page = Page(self.hub())
        page.log_in(self.token())
        answer = page.log_in(self.token(exp=time.time() + 0.3))
        self.assertEqual(answer if answer == 4401 else page.next(), 4401)
        self.assertEqual(page.reason, "the token has expired")


class Devices(LoginCase):
    def device(self, hub, *options, folder="device"):
        return Daemon(self, folder, "--attach", hub, "--token-file", "ada.jwt", *options)

    def wait_for_log(self, words):
        eventually(lambda: words in self.log())

    def sync(self, hub, device, value):
        device.cli("put", "shop", "up", json.dumps(value))
        hub.cli("put", "notes/ada", "down", json.dumps(value))
        eventually(lambda: device.value("down", keyspace="notes/ada") == value)
        eventually(lambda: syncline("--data", "hub", "get", "shop", "up").stdout.strip() == json.dumps(value))

    def check_whole_life(self, hub, address, *options):
        """Works offline with an expired token, logs in, and renews its token on the open link."""
        self.save_keys(self.key(), self.key("second"))
        hub.cli("reload")
        hub.cli("put", "notes/bob", "secret", "1")
        Path("ada.jwt").write_text(self.token(exp=1) + "\r\n", "utf-16")
        device = self.device(address, "--authority", "authority.pem", *options)
        device.cli("put", "shop", "offline", "1")
        self.wait_for_log("the token has expired")
        Path("ada.jwt").write_text(self.token())
        self.sync(hub, device, "x" * 50_000)
        self.assertEqual((hub.cli("get", "shop", "offline"), device.keys(keyspace="notes/bob")), ("1\n", {}))
        Path("ada.jwt").write_text(self.token("bob"))
        self.wait_for_log("the token is that of 'user:bob', but this device is 'user:ada'")
        self.assertNotIn("peer lost", self.log())
        # The hub refuses a renewal with another audience, which shows that it checks renewals.
        Path("ada.jwt").write_text(self.token(aud="other"))
        eventually(lambda: re.search("peer lost.*aud doesn't name", self.log()))
        Path("ada.jwt").write_text(self.token(key="second"))
        self.sync(hub, device, "again")
        self.save_keys(self.key())
        self.wait_for_log("no key for the token's kid")

    def test_on_a_native_link(self):
        self.make_certificate()
        hub = Daemon(self, "hub", *JWT, *CERTIFICATE)
        self.check_whole_life(hub, hub.address)

    def test_at_the_https_port_of_a_daemon(self):
        self.make_certificate()
        hub = Daemon(self, "hub", *JWT, *CERTIFICATE)
        Path("ada.jwt").write_text(self.token())
        self.device(f"wss://localhost:{hub.port}", folder="system")
        self.wait_for_log("the hub's certificate isn't valid")
        self.device(f"wss://127.0.0.1:{hub.port}", "--authority", "authority.pem", folder="number")
        self.wait_for_log("IP address mismatch")
        self.sync(hub, self.device(f"wss://localhost:{hub.port}/v1/peer", "--authority", "authority.pem"), 1)

    def test_without_tokens_on_this_machine(self):
        hub = Daemon(self, "hub")
        device = Daemon(self, "device", "--attach", f"ws://127.0.0.1:{hub.port}")
        for source, target in ((hub, device), (device, hub)):
            # Frames above 64 KiB have a longer header.
            values = {f"{source.folder}/{i}": os.urandom(30_000).hex() for i in range(5)}
            source.update(*({"reg": key, "set": value} for key, value in values.items()))
            eventually(lambda: all(target.value(key) == value for key, value in values.items()))

    def test_with_two_urls_one_hub_may_fail(self):
        Path("secret").write_text(os.urandom(32).hex())
        hub = self.hub("--secret", "secret")
        other = Daemon(self, "other", "--behind-proxy", *JWT, "--secret", "secret", "--join", hub.address)
        Path("ada.jwt").write_text(self.token())
        device = self.device(f"ws://127.0.0.1:{hub.port},ws://127.0.0.1:{other.port}")
        self.sync(hub, device, 1)
        other.stop()
        self.sync(hub, device, 2)

    def test_a_hub_with_only_a_login_adopts_its_users(self):
        hub = self.hub()
        hub.keep_ports()
        Path("ada.jwt").write_text(self.token())
        device = self.device(f"ws://127.0.0.1:{hub.port}")
        self.sync(hub, device, 1)
        hub.stop()
        shutil.rmtree("hub")
        hub.start()
        eventually(lambda: syncline("--data", "hub", "adopt", "user:*", "notes/ada").returncode == 0)
        eventually(lambda: syncline("--data", "hub", "get", "notes/ada", "down").stdout == "1\n")

    def test_reports_show_a_user_no_other_user_and_no_address_and_no_disk(self):
        self.make_certificate()
        hub = Daemon(self, "hub", *JWT, *CERTIFICATE)
        other = Daemon(self, "other", *JWT, *CERTIFICATE, "--join", hub.address)
        for each in (hub, other):
            hub.cli("members", "add", json.loads(each.cli("members", "--json"))["self"], each.address)
        eventually(lambda: other.address in syncline("--data", "hub", "status", "--json").stdout)
        other.stop()
        url, token = f"wss://localhost:{hub.port}", self.token()
        for user, door in (("ada", url), ("bob", url), ("eve", hub.address)):
            Path(f"{user}.jwt").write_text(self.token(user))
            proof = "--token-file", f"{user}.jwt", "--authority", "authority.pem"
            Daemon(self, user, "--attach", door, *proof).cli("add", "shop", "n", "1")
        eventually(lambda: hub.value("n", token=token) == 3)
        self.assertRegex(hub.cli("status", status=1), "(?s)user:bob.*user:eve|user:eve.*user:bob")
        for method, path, query, status in [
            *(("GET", path, {}, 200) for path in "/v1/status /v1/peers /v1/members /v1/notices".split()),
            ("GET", "/metrics", {}, 200),
            ("GET", "/v1/nodes", {}, 403),
            ("GET", "/v1/status", {"brief": ""}, 200),
            ("GET", "/v1/peers", {"keyspace": "shop"}, 200),
            ("GET", "/v1/data", {"key": "n", "writes": ""}, 200),
            ("PUT", "/v1/data", {"key": "k", "body": {"value": 1}, "confirm": "all", "timeout": "10ms"}, 504),
        ]:
            answer = hub.ask(method, path, token=token, **query)
            self.assertEqual(answer.status, status, answer)
            self.assertNotRegex(str(answer.body), r"127\.0|localhost|(free|store)_bytes|pages")
            # Only the writers of data that this user may read have names.
            self.assertEqual("user:bob" in str(answer.body), "writes" in query)
            self.assertEqual("user:eve" in str(answer.body), "writes" in query)
        peers = hub.ask("GET", "/v1/peers", token=token).body["peers"]
        self.assertEqual([each["peer"] for each in peers], ["hub 1", "user:ada"])
        self.assertEqual(hub.ask("GET", "/v1/peers", token=token, contains="bob").body["total"], 0)

    def start_nginx(self, hub):
        """Runs the configuration from the manual, with other files and ports. Returns its port."""
        server = re.search(r"```nginx\n(.*?)```", (ROOT / "docs/operate/nginx.md").read_text(), re.DOTALL)[1]
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        port, here = listener.getsockname()[1], Path.cwd()
        for shown, used in {
            "listen 443": f"listen 127.0.0.1:{port}",
            "/etc/ssl/hub.example": f"{here}/localhost",
            "127.0.0.1:7947": f"127.0.0.1:{hub.port}",
        }.items():
            self.assertIn(shown, server)
            server = server.replace(shown, used)
        folders = "".join(
            f"{each}_temp_path {each};" for each in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        )
        user = "user root;" if os.geteuid() == 0 else ""  # Its workers must get into this folder.
        Path("nginx.conf").write_text(
            f"daemon off; {user} pid nginx.pid; events {{}} http {{ access_log log; {folders} {server} }}"
        )
        # nginx takes over the sockets that this variable lists, so no other program can get the port first.
        inherited = {"pass_fds": [listener.fileno()], "env": os.environ | {"NGINX": f"{listener.fileno()};"}}
        listener.setblocking(False)
        nginx = self.spawn(NGINX, "-p", here, "-c", here / "nginx.conf", "-e", "stderr", **inherited)
        self.addCleanup(nginx.wait, PATIENCE)
        self.addCleanup(nginx.terminate)  # Killing it would leave its worker behind.
        return port

    @needs(NGINX)
    def test_behind_nginx_and_through_a_proxy(self):
        self.make_certificate()
        hub = self.hub()
        port = self.start_nginx(hub)
        url, proxy = f"wss://localhost:{port}", Proxy(self, port)
        through = f"@127.0.0.1:{proxy.server_address[1]}"
        self.check_whole_life(hub, url, "--proxy", f"http://ada:p%40ss{through}")
        self.assertGreater(len(proxy.carried), 1000)
        self.assertNotIn(self.made[0].encode(), proxy.carried)
        self.device(url, "--proxy", f"http://ada:wrong-word{through}", folder="wrong")
        self.wait_for_log("HTTP 407")
        self.assertNotIn("wrong-word", self.log())

    @needs(NGINX)
    def test_callers_behind_nginx(self):
        self.make_certificate()
        hub, token = self.hub(), self.token()
        hub.port = self.start_nginx(hub)
        hub.url = f"https://localhost:{hub.port}"
        self.assertEqual(hub.ask("GET", "/v1/data").status, 401)
        hub.update({"counter": "n", "add": 1}, token=token, headers={"Origin": hub.url})
        stream = hub.events(token=token)
        self.assertEqual(next(stream)["event"], "snapshot")
        hub.update({"counter": "n", "add": 1}, token=token)
        self.assertEqual(next(stream)["event"], "change")
        self.assertEqual(
            hub.ask("POST", "/v1/update", "[]" + " " * 2_000_000, token=self.token("bob")).status, 200
        )
        self.assertEqual(Page(hub).log_in(self.token(exp=1)), 4401)
        done = syncline(
            "get", "shop", "n", "--url", hub.url, "--authority", "authority.pem", SYNCLINE_TOKEN=token
        )
        self.assertEqual(done.stdout, "2\n")


if __name__ == "__main__":
    unittest.main()

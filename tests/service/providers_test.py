"""The recipes of docs/users/providers.md with look-alike tokens, several providers, and keys from a URL."""

import hashlib
import http.server
import json
import os
import re
import ssl
import subprocess
import threading
import unittest
import uuid
from pathlib import Path
from unittest import mock

from harness import ROOT, Daemon, eventually, needs, syncline
from login_test import CERTIFICATE, ISSUER, JWT, LoginCase, Page, Proxy


class KeyServer(http.server.ThreadingHTTPServer):
    """Serves `answer` on loopback: a status, and JSON. Holds it back while `may_answer` is clear."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            self.server.paths.append(self.path)
            self.server.may_answer.wait()
            status, value = self.server.answer
            body = json.dumps(value).encode()
            self.send_response_only(status)
            self.send_header("Location", "/elsewhere")
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            self.wfile.write(b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body))

    def __init__(self, case: LoginCase, keys: dict, scheme: str = "http") -> None:
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.answer, self.paths, self.may_answer = (200, keys), [], threading.Event()
        self.url = f"{scheme}://localhost:{self.server_port}"
        if scheme == "https":
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain("localhost.pem", "localhost.key")
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.may_answer.set()
        threading.Thread(target=self.serve_forever, args=[0.02]).start()
        for step in (self.server_close, self.shutdown, self.may_answer.set):
            case.addCleanup(step)

    def handle_error(self, *_: object) -> None:
        """Stays quiet, because a hub hangs up on a wrong answer."""


def write(hub: Daemon, token: str, keyspace: str = "shop") -> int:
    return hub.ask("POST", "/v1/update", [], token=token, keyspace=keyspace).status


def doctor() -> str:
    return syncline("--data", "hub", "doctor").stdout


class Recipes(LoginCase):
    def check(self, title: str, claims: dict, good: list, bad: list, alg: str = "RS256", keys=None) -> None:
        """Follows a recipe, but gets the keys from loopback. `good` and `bad` are changes of the claims."""
        page = (ROOT / "docs/users/providers.md").read_text()
        table, policy = re.findall(r"```\w+\n(.*?)```", page.split(f"## {title}\n")[1], re.DOTALL)[:2]
        server = KeyServer(self, keys or {"keys": [self.key(alg, alg) | {"use": "sig"}]})
        table, count = re.subn(r'(?m)^keys = "https://[^/]+', f'keys = "{server.url}', table)
        self.assertEqual(count, 1)
        Path("hub.toml").write_text(table)
        Path("policy.txt").write_text(policy)
        hub = Daemon(self, "hub", *re.search("syncline serve (.*)", page)[1].split())
        self.assertNotIn("warning", self.log())
        for change in [{}, *good]:
            token = self.token(key=alg, alg=alg, **claims | change)
            eventually(lambda: write(hub, token, "org/acme") == 200)
            for other in ("other", "offline_access", "uma_authorization", "default-roles-realm"):
                self.assertEqual(write(hub, token, "org/" + other), 403)
            answer = Page(hub, "https://app.example").log_in(token)
            self.assertEqual(answer["name"], "user:" + (claims | change)["sub"])
        for change in bad:
            self.assertEqual(write(hub, self.token(key=alg, alg=alg, **claims | change), "org/acme"), 401)

    def test_auth0(self) -> None:
        issuer = "https://TENANT.auth0.com/"
        claims = dict(iss=issuer, sub="auth0|602c", aud=["API_IDENTIFIER", issuer + "userinfo"], azp="web")
        good = [{"sub": "samlp|acme|Ada L"}, {"header": {"typ": "at+jwt"}, "azp": None, "client_id": "web"}]
        # Half a surrogate pair spoils only its own string.
        good.append({"name": 'A "\ud83d', "nicknames": ["\ude00\ud83d", "\\"], "sub": "\U0001f600 \\ud83d"})
        bad = [{"aud": issuer + "userinfo"}, {"sub": "ada\ud83d"}]
        self.check("Auth0", claims | {"org_id": "acme"}, good, bad)

    def test_clerk(self) -> None:
        claims = dict(iss="https://INSTANCE.clerk.accounts.dev", sub="user_2N", azp="https://APP_HOST", v=2)
        claims |= dict(aud=None, sid="sess_1", fva=[7, -1], o={"id": "acme", "rol": "admin"})
        bad = [{"azp": "https://other.example"}, {"azp": None}, {"sts": "pending"}]
        self.check("Clerk", claims, [{"sts": "active"}], bad)

    def test_cognito(self) -> None:
        claims = dict(iss="https://cognito-idp.REGION.amazonaws.com/POOL", sub="aaaa-bbbb", aud=None)
        claims |= {"client_id": "CLIENT_ID", "token_use": "access", "cognito:groups": ["*", "acme"]}
        good = [{"aud": "CLIENT_ID", "client_id": None, "token_use": "id"}]
        self.check("Cognito", claims | {"header": {"typ": None}}, good, [{"client_id": "other"}])

    def test_entra(self) -> None:
        issuer = "https://login.microsoftonline.com/{}/v2.0"
        claims = dict(iss=issuer.format("TENANT_ID"), sub="AAAk_q-Z", aud="CLIENT_ID", azp="CLIENT_ID")
        claims |= dict(tid="TENANT_ID", ver="2.0", aio="x" * 600)
        claims["groups"] = ["acme", *(str(uuid.UUID(int=each)) for each in range(199))]
        self.check("Entra", claims, [], [{"aud": "graph"}, {"iss": issuer.format("other")}])

    @needs("openssl")
    def test_firebase(self) -> None:
        Path("key.pem").write_text(self.key("RS256", "RS256", pem=True))
        certificate = subprocess.check_output("openssl req -x509 -key key.pem -subj /CN=a".split(), text=True)
        claims = dict(iss="https://securetoken.google.com/PROJECT", sub="Xy7k", aud="PROJECT", org="acme")
        claims["firebase"] = {"identities": {}, "sign_in_provider": "password"}
        bad = [{"aud": "other"}, {"firebase": {"sign_in_provider": "anonymous"}}]
        self.check("Firebase", claims, [], bad, keys={"RS256": certificate})

    def test_google(self) -> None:
        claims = dict(iss="https://accounts.google.com", sub="110169484474386276334", aud="WEB_CLIENT_ID")
        good = [{"iss": "accounts.google.com"}, {"aud": "IOS_CLIENT_ID"}]
        self.check("Google", claims | {"azp": "WEB_CLIENT_ID", "hd": "acme"}, good, [{"aud": "other"}])

    def test_keycloak(self) -> None:
        claims = dict(iss="https://HOST/realms/REALM", sub="49e3-6c8e", aud="account", azp="CLIENT_ID")
        roles = ["default-roles-realm", "offline_access", "uma_authorization", "acme"]
        claims |= dict(typ="Bearer", realm_access={"roles": roles})
        self.check("Keycloak", claims, [{"aud": None}], [{"azp": "other"}, {"header": {"typ": "logout+jwt"}}])

    def test_supabase(self) -> None:
        claims = dict(iss="https://PROJECT.supabase.co/auth/v1", sub="123e-4567", aud="authenticated")
        claims |= dict(is_anonymous=False, app_metadata={"orgs": ["acme"]}, user_metadata={"orgs": ["other"]})
        bad = [{"is_anonymous": True}, {"iss": "https://other.supabase.co/auth/v1"}]
        self.check("Supabase", claims, [], bad, "ES256")


class Providers(LoginCase):
    TABLE = '[[login]]\nkeys = "staff.json"\nissuer = "staff"\naudience = "syncline"\n'

    def test_equal_subs_are_different_users_on_both_transports(self) -> None:
        self.make_certificate()
        Path("staff.json").write_text(json.dumps(self.key("second")))
        Path("hub.toml").write_text(self.TABLE + 'name = "staff"')
        more = "--config hub.toml --jwt-issuer b=https://b --jwt-issuer login.example --jwt-audience ios"
        hub = Daemon(self, "hub", *JWT, *CERTIFICATE, *more.split())
        staff = self.token(iss="staff", key="second", filler="x" * 11_000)
        short = self.token(iss="login.example", aud="ios")
        tokens = [self.token(), short, self.token(iss="https://b"), staff]
        names = [Page(hub).log_in(token)["name"] for token in tokens]
        self.assertEqual(names, ["user:ada", "user:ada", "user:b:ada", "user:staff:ada"])
        self.assertEqual([write(hub, token, "notes/ada") for token in tokens], [200, 200, 403, 403])
        for token in (self.token("staff:ada"), self.token(iss="staff"), self.token(key="second")):
            self.assertEqual(write(hub, token), 401)
        Path("jwt").write_text(staff)
        for folder, door in (("native", hub.address), ("web", f"wss://localhost:{hub.port}")):
            proof = "--token-file jwt --user staff:ada --authority authority.pem".split()
            Daemon(self, folder, "--attach", door, *proof).cli("add", "notes/staff:ada", "n", "1")
        eventually(lambda: hub.value("n", token=staff, keyspace="notes/staff:ada") == 2)

    def test_a_second_issuer_without_a_name_overrides_the_first_with_a_warning(self) -> None:
        Path("hub.toml").write_text("")
        done = syncline("config", "check", "hub.toml", "--behind-proxy", *JWT, "--jwt-issuer", "https://b")
        self.assertIn("warning: --jwt-issuer https://b overrides", done.stdout)
        hub = self.hub("--jwt-issuer", "https://b")
        self.assertEqual([write(hub, self.token(iss=iss)) for iss in ("https://b", ISSUER)], [200, 401])

    def test_unsafe_options_are_refused(self) -> None:
        for text, options, words in [
            (self.TABLE, [], "hub.toml, line 1: users of staff and of another issuer would share their ids"),
            (self.TABLE + 'name = "a:b"', [], "can't name a provider"),
            (self.TABLE + 'requires = "a"', [], 'did you mean "require"'),
            ("", ["--jwt-issuer", "b=" + ISSUER], "two providers have the issuer"),
            ("", ["--jwt-require", "a != b"], "valid requirement"),
            ("", ["--jwt-access-claim", "cognito:groups"], "could choose any keyspace"),
            ("", ["--jwt-access-claim", "nickname"], "users can edit"),
            ("", ["--jwt-access-claim", "/user_metadata/may"], "users can edit"),
            ("", ["--jwt-refresh", "1ms"], "takes 1s to 24h"),
        ]:
            Path("hub.toml").write_text(text)
            done = syncline("config", "check", "hub.toml", "--behind-proxy", *JWT, *options)
            self.assertIn(words, done.stderr)

    def test_the_name_of_a_role_is_no_pattern_in_an_access_claim(self) -> None:
        roles = ["*All Staff", "notes/*", "menu", "offline_access"]
        token = self.token(roles=roles, app={"teams": roles})
        for claim in ("roles", "app.teams"):
            hub = self.hub("--jwt-access-claim", claim)
            self.assertEqual((write(hub, token, "menu"), write(hub, token, "notes/bob")), (200, 403))
            self.assertEqual(write(hub, token, "offline_access"), 403)
            hub.stop()

    def test_an_open_link_follows_its_claims_and_the_policy(self) -> None:
        hub = self.hub()
        page = Page(hub)
        page.log_in(self.token(groups=["a"]))
        Path("policy.txt").write_text(Path("policy.txt").read_text() + "user:* team/{groups} write")
        hub.cli("reload")
        self.assertEqual(page.next(), 4409)
        page = Page(hub)
        for groups in (["a", "b"], ["b", "a"]):
            self.assertEqual(page.log_in(self.token(groups=groups))["name"], "user:ada")
        self.assertEqual(page.log_in(self.token(groups=["a"])), 4409)

    def test_refusals_show_by_reason_but_not_to_users(self) -> None:
        hub, operator = self.hub(), self.token("root")
        write(hub, self.token(exp=1))
        write(hub, self.token("auth0|13"))
        self.assertIn("Nothing is wrong", hub.cli("doctor"))
        write(hub, self.token(key="second"))
        for token in (self.token(key="second"), self.token(iss="other"), "x" * 20_000):
            Page(hub).log_in(token)
        self.assertNotIn("unknown_key", str(hub.ask("GET", "/v1/status", token=operator).body))
        Path("policy.txt").write_text("user:root * carry")
        hub.cli("reload")
        metrics = hub.ask("GET", "/metrics", token=operator).body
        counts = dict(re.findall(r'logins_refused_total{reason="(\w+)"} ([1-9])', metrics))
        self.assertEqual(counts, dict(expired="1", no_access="1", unknown_key="2", issuer="1", too_large="1"))
        self.assertIn("warning: Logins were refused (unknown_key, 2 in all", hub.cli("doctor", status=1))
        eventually(lambda: 'warning: logins refused reason="issuer"' in self.log())


class FetchedKeys(LoginCase):
    def test_an_unknown_key_causes_one_download_for_which_nothing_waits(self) -> None:
        server, old, new = KeyServer(self, self.key()), self.token(), self.token(key="second")
        hub = self.hub("--jwt-keys", server.url + "/keys?a=b")
        eventually(lambda: "read the new keys" in self.log())
        page = Page(hub)
        page.log_in(old)
        server.may_answer.clear()
        server.answer = 200, self.key("second")
        self.assertEqual({write(hub, new) for _ in range(20)}, {401})
        eventually(lambda: len(server.paths) > 1)
        self.assertEqual((write(hub, old), server.paths), (200, ["/keys?a=b"] * 2))
        server.may_answer.set()
        self.assertEqual((page.next(), write(hub, new), write(hub, old)), (4401, 200, 401))
        self.assertNotIn("a=b", self.log())

    def test_the_last_good_keys_outlast_bad_answers_and_restarts(self) -> None:
        server, token = KeyServer(self, {}), self.token()
        hub = self.hub("--jwt-keys", server.url)
        eventually(lambda: "its users can't log in" in doctor())
        server.answer = 200, self.key()
        eventually(lambda: "Nothing is wrong" in doctor())
        kept = Path(f"hub/jwt-keys-{hashlib.sha256(server.url.encode()).hexdigest()[:32]}.json")
        self.assertEqual(kept.read_text(), json.dumps(self.key()))
        for server.answer, words in [
            ((302, self.key("second")), "HTTP 302"),
            ((200, {"keys": []}), "has no key"),
            ((200, "x" * 2**20), "more than 1048576 bytes"),
        ]:
            hub.stop()
            hub.start()
            eventually(lambda: words in doctor())
            hub.cli("reload")
            self.assertEqual(write(hub, token), 200)
        hub.stop()
        self.assertNotIn("/elsewhere", server.paths)
        self.assertEqual(write(self.hub("--jwt-keys", server.url + "/other"), token), 401)

    def test_keys_that_cannot_be_kept_still_serve_and_are_fetched_regularly(self) -> None:
        server = KeyServer(self, self.key())
        Path(f"hub/jwt-keys-{hashlib.sha256(server.url.encode()).hexdigest()[:32]}.json").mkdir(parents=True)
        hub = self.hub("--jwt-keys", server.url, "--jwt-refresh", "1s")
        eventually(lambda: "can't be kept" in self.log() and len(server.paths) > 1)
        self.assertEqual(write(hub, self.token()), 200)

    def test_https_needs_a_trusted_certificate_and_works_through_a_proxy(self) -> None:
        self.make_certificate()
        server, token = KeyServer(self, self.key(), "https"), self.token()
        Path("hub.toml").write_text(f'jwt-keys = "{server.url}"\njwt-authority = "authority.pem"')
        options = "--config", "hub.toml", "--behind-proxy", *JWT[2:]
        self.assertEqual(syncline("config", "check", *options).returncode, 0)
        hub = self.hub("--jwt-keys", server.url)
        eventually(lambda: "the server's certificate isn't valid" in doctor())
        self.assertEqual((write(hub, token), server.paths), (401, []))
        proxy = Proxy(self, server.server_port)
        through = "--jwt-proxy", f"http://ada:p%40ss@127.0.0.1:{proxy.server_address[1]}"
        for hub in (Daemon(self, "direct", *options), Daemon(self, "proxied", *options, *through)):
            eventually(lambda: write(hub, token) == 200)
        self.assertGreater(len(proxy.carried), 500)

    def test_the_environment_names_authorities_but_no_proxy(self) -> None:
        self.make_certificate()
        server, token = KeyServer(self, self.key(), "https"), self.token()
        proxy = Proxy(self, server.server_port)
        through = f"http://ada:p%40ss@127.0.0.1:{proxy.server_address[1]}"
        options = "--jwt-keys", server.url, "--behind-proxy", *JWT[2:]
        Path("other").mkdir()
        subprocess.run(["syncline-keys", "authority", "other"], cwd="other", check=True, capture_output=True)
        with mock.patch.dict(os.environ, SSL_CERT_FILE="authority.pem", https_proxy=through, no_proxy=""):
            hub = Daemon(self, "trusting", *options)
            Daemon(self, "hub", *options, "--jwt-authority", "other/authority.pem")
        eventually(lambda: write(hub, token) == 200)
        eventually(lambda: "the server's certificate isn't valid" in doctor())
        self.assertFalse(proxy.carried)


unittest.main()

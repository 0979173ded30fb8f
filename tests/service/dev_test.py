"""`syncline serve --dev`: a hub with a test login, which stays on this machine."""

import unittest
from pathlib import Path

from harness import Case, Daemon, eventually, syncline
from login_test import Page


def token_of(hub: Daemon, user: str) -> str:
    return hub.ask("GET", "/v1/dev/token", user=user).body["token"]


class Dev(Case):
    def test_users_sync_without_any_file_and_carry_on_after_a_restart(self) -> None:
        hub = Daemon(self, "hub", "--dev")
        hub.keep_ports()
        token = token_of(hub, 'Jörg "M"')
        Path("token").write_text(token)
        device = Daemon(self, "device", "--attach", f"ws://127.0.0.1:{hub.port}", "--token-file", "token")
        device.cli("put", "shop", "k", "1")
        eventually(lambda: hub.value("k") == 1)
        hub.stop()
        self.assertIn(f"const hub = '{hub.url}'", hub.process.stdout.read().decode())
        hub.start()
        self.assertEqual(Page(hub, "http://localhost:5173").log_in(token)["name"], 'user:Jörg "M"')
        hub.cli("put", "shop", "k", "2")
        eventually(lambda: device.value("k") == 2)
        self.assertEqual(syncline("get", "shop", "k", "--url", hub.url).stdout, "2\n")
        self.assertEqual(hub.ask("GET", "/v1/status", token=token + "AAAA").status, 401)
        for query in ({}, {"user": ""}, {"user": b"\xff"}, {"user": "x" * 256}):
            self.assertEqual(hub.ask("GET", "/v1/dev/token", **query).status, 400)
        self.assertEqual(device.ask("GET", "/v1/dev/token", user="ada").status, 404)

    def test_a_policy_limits_the_users(self) -> None:
        Path("policy").write_text("user:* notes/{user} write")
        hub = Daemon(self, "hub", "--dev", "--policy", "policy")
        for keyspace, status in (("notes/ada", 200), ("notes/bob", 403)):
            answer = hub.ask("POST", "/v1/update", [], token=token_of(hub, "ada"), keyspace=keyspace)
            self.assertEqual(answer.status, status)

    def test_only_local_pages_may_call(self) -> None:
        hub = Daemon(self, "hub", "--dev")
        for origin in ("http://localhost:5173", "https://127.0.0.1", "http://[::1]:3000"):
            for method in ("GET", "OPTIONS"):
                answer = hub.ask(method, "/v1/keyspaces", headers={"Origin": origin})
                self.assertEqual(answer.status, 200)
                self.assertEqual(answer.headers["Access-Control-Allow-Origin"], origin)
        foreign = ["null", "http://localhost.example", "http://localhost:1@a.example", "http://127.0.0.1.a"]
        for headers in [{"Origin": each} for each in foreign] + [{"Host": "a.example"}, {"Via": "1.1 proxy"}]:
            answer = hub.ask("GET", "/v1/dev/token", headers=headers, user="ada")
            self.assertEqual((answer.status, answer.headers["Access-Control-Allow-Origin"]), (403, None))
        self.assertEqual(Page(hub, foreign[1]).log_in(token_of(hub, "ada")), 4403)

    def test_listed_app_shells_may_call(self) -> None:
        shells = ["capacitor://localhost", "http://tauri.localhost"]
        hub = Daemon(self, "hub", "--dev", "--allow-origin", ",".join(shells))
        statuses = {
            origin: hub.ask("GET", "/v1/dev/token", headers={"Origin": origin}, user="ada").status
            for origin in [*shells, "http://localhost:5173", "tauri://localhost"]
        }
        self.assertEqual(list(statuses.values()), [200, 200, 200, 403], statuses)

    def test_options_that_reach_beyond_this_machine_are_refused(self) -> None:
        Path("hub.toml").write_text("dev = true")
        self.assertEqual(syncline("config", "check", "hub.toml").returncode, 0)
        for options in [
            "--http 0.0.0.0:0",
            "--listen [::]:0",
            "--advertise hub.example:1",
            "--join hub.example",
            "--attach wss://hub.example",
            "--behind-proxy",
            "--allow-origin https://app.example",
            "--allow-origin capacitor://localhost.example",
            "--secret secret",
            "--jwt-keys keys --jwt-issuer a --jwt-audience b",
        ]:
            done = syncline("config", "check", "hub.toml", *options.split())
            self.assertIn("--dev lets each caller", done.stderr, options)
        done = syncline("serve", "--dev", "--behind-proxy", "--http=127.0.0.1:0", "--listen=127.0.0.1:0")
        self.assertIn("stays on loopback", done.stderr)


if __name__ == "__main__":
    unittest.main()

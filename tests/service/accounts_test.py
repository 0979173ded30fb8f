"""What other accounts of the machine get from a daemon without tokens, and the modes of its files."""

import os
import pwd
import shutil
import socket
import subprocess
import unittest
from pathlib import Path
from typing import Any

from harness import PATIENCE, Case, Daemon, needs

NOBODY = pwd.getpwnam("nobody")
KEY = "/v1/data?keyspace=shop&key=salary"


def may_change_user() -> bool:
    try:
        return os.geteuid() == 0 and subprocess.run(["true"], user=NOBODY.pw_uid).returncode == 0
    except OSError:
        return False


class WithSecret(Case):
    def hub(self, *more: str) -> Daemon:
        Path("secret").write_text(os.urandom(32).hex())
        hub = Daemon(self, "hub", "--secret", "secret", *more)
        hub.cli("bootstrap")
        hub.cli("put", "shop", "salary", "5000")
        return hub


class Proxies(WithSecret):
    def test_a_forwarded_request_gets_only_probes_and_metrics(self) -> None:
        hub = self.hub()
        self.assertEqual(hub.value("salary"), 5000)
        for header in ("Forwarded", "X-Forwarded-For", "X-Forwarded-Proto", "X-Real-IP", "Via"):
            self.assertRefused(hub.ask("GET", "/v1/data", headers={header: "a"}), 403, "denied")
        for path in ("/livez", "/metrics"):
            self.assertEqual(hub.ask("GET", path, headers={"Via": "a"}).status, 200)

    def test_a_daemon_without_credentials_refuses_it_too(self) -> None:
        hub = Daemon(self, "open")
        for path in ("/v1/data", "/v1/peer"):
            self.assertRefused(hub.ask("GET", path, headers={"X-Forwarded-For": "a"}), 403, "denied")


@needs("curl")
@unittest.skipUnless(may_change_user(), "this process can't act as another user")
class OtherAccounts(WithSecret):
    user: int | None = None
    group: int | None = None

    def spawn(self, *words: str, **more: Any) -> Any:
        return super().spawn(*words, user=self.user, group=self.group, **more)

    def status(self, hub: Daemon, method: str, path: str, user: int = NOBODY.pw_uid) -> int:
        words = ["curl", "-qgs", "-o", os.devnull, "-w", "%{http_code}", "-X", method, hub.url + path]
        return int(subprocess.run(words, user=user, cwd="/", capture_output=True, timeout=PATIENCE).stdout)

    def test_they_get_only_probes_and_metrics(self) -> None:
        hub = self.hub()
        for method, path in (("GET", KEY), ("DELETE", KEY), ("GET", "/v1/status")):
            self.assertEqual(self.status(hub, method, path), 403)
        for path in ("/livez", "/readyz", "/metrics"):
            self.assertEqual(self.status(hub, "GET", path), 200)
        self.assertEqual(hub.value("salary"), 5000)

    def test_they_are_told_apart_over_ipv6(self) -> None:
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        hub = self.hub("--http", "[::1]:0")
        self.assertEqual([self.status(hub, "GET", KEY, user) for user in (0, NOBODY.pw_uid)], [200, 403])

    def test_members_of_the_group_are_served(self) -> None:
        self.group = NOBODY.pw_gid
        self.assertEqual(self.status(self.hub(), "GET", KEY), 200)

    def is_greeted_as_peer(self, hub: Daemon, user: int) -> bool:
        words = ["bash", "-c", 'exec 3<>"/dev/tcp/$0/$1" && head -c 1 <&3', *hub.address.split(":")]
        return bool(subprocess.run(words, user=user, cwd="/", capture_output=True, timeout=PATIENCE).stdout)

    def test_a_daemon_without_credentials_closes_both_ports_to_them(self) -> None:
        hub = Daemon(self, "open")
        hub.cli("put", "shop", "salary", "5000")
        self.assertEqual([self.status(hub, "GET", KEY, user) for user in (0, NOBODY.pw_uid)], [200, 403])
        self.assertEqual(self.status(hub, "GET", "/v1/peer"), 403)
        self.assertEqual([self.is_greeted_as_peer(hub, user) for user in (0, NOBODY.pw_uid)], [True, False])

    def test_under_a_system_account_it_serves_all(self) -> None:
        self.user = 946
        os.chown(".", self.user, -1)
        shutil.copy(str(shutil.which("syncline")), "syncline")  # That account may not see the build.
        hub = Daemon(self, "open", PATH=".")
        hub.cli("put", "shop", "salary", "5000")
        self.assertEqual(self.status(hub, "GET", KEY), 200)
        self.assertTrue(self.is_greeted_as_peer(hub, NOBODY.pw_uid))


class Modes(Case):
    def modes(self) -> set[int]:
        """Attaches a file, and returns the modes of all files of the store."""
        Path("photo").write_text("bytes")
        Daemon(self, "hub").cli("file", "attach", "shop", "photo")
        files = [*Path("hub").glob("replica.db*"), *Path("hub/replica.db-files").rglob("*")]
        return {path.stat().st_mode & 0o777 for path in files if path.is_file()}

    def test_a_new_store_is_private(self) -> None:
        self.assertEqual(self.modes(), {0o600})

    def test_a_store_keeps_its_mode_and_passes_it_on(self) -> None:
        Daemon(self, "first").stop()
        os.mkdir("hub")
        Path(shutil.copy("first/replica.db", "hub")).chmod(0o640)
        self.assertEqual(self.modes(), {0o640})


if __name__ == "__main__":
    unittest.main()

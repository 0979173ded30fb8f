"""A new hub begins no cluster unless it may, and serves no data until it has its cluster's."""

import shutil
import socket
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from harness import Case, Daemon, syncline


class Beginning(Case):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.object(Daemon, "is_first", False))

    def check_lost_disk(self, *options: str) -> None:
        hub = Daemon(self, "hub", *options)
        self.assertEqual(hub.ask("GET", "/readyz").status, 503)
        hub.cli("bootstrap")
        self.assertEqual(hub.ask("GET", "/readyz").status, 200)
        hub.cli("put", "shop", "k", "7")
        hub.stop()
        shutil.rmtree("hub")
        hub.start()
        self.assertEqual(hub.ask("GET", "/readyz").status, 503)
        hub.cli("backup", "empty.db", status=2)
        refusal = syncline("--data", "hub", "voters", "agreed/jobs", "--found")
        self.assertNotEqual(refusal.returncode, 0)
        self.assertIn("hasn't received its cluster's data", refusal.stderr)

    def test_a_hub_with_a_secret_waits_after_it_has_lost_its_disk(self) -> None:
        subprocess.run(["syncline-keys", "secret", "secret"], check=True, capture_output=True)
        self.check_lost_disk("--secret", "secret")

    def test_a_hub_with_only_tokens_waits_too(self) -> None:
        Path("tokens").write_bytes(subprocess.check_output(["syncline-keys", "token", "ada"]))
        Path("policy").write_text("ada shop write\n")
        self.check_lost_disk("--tokens", "tokens", "--policy", "policy", "--behind-proxy")

    def test_a_bare_hub_and_one_for_development_begin_at_once(self) -> None:
        for hub in Daemon(self, "bare"), Daemon(self, "dev", "--dev"):
            self.assertEqual(hub.ask("GET", "/readyz").status, 200)

    def test_the_check_names_a_hub_that_would_wait_with_an_empty_store(self) -> None:
        subprocess.run(["syncline-keys", "secret", "secret"], check=True, capture_output=True)
        Daemon(self, "hub").stop()
        Path("hub.toml").write_text('data = "hub"\nsecret = "secret"\n')
        self.assertIn("run once: syncline bootstrap", syncline("config", "check", "hub.toml").stdout)
        Daemon(self, "hub", "--secret", "secret").cli("bootstrap")
        self.assertEqual(syncline("config", "check", "hub.toml").stdout, "hub.toml is valid.\n")


class EarlyRequests(Case):
    def setUp(self) -> None:
        super().setUp()
        self.old = Daemon(self, "old")
        self.old.cli("doc", "put", "shop", "order/7", '{"status":"paid"}')
        self.old.keep_ports()
        self.old.stop()
        for port in self.old.port, int(self.old.address.rsplit(":")[-1]):
            # The kernel gives a bound port to no one who asks for any, but the hub may listen on it again.
            holder = self.enterContext(socket.socket())
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.bind(("127.0.0.1", port))
        self.new = Daemon(self, "new", "--join", self.old.address)

    def test_requests_for_data_get_503_also_after_a_seed_and_a_restart(self) -> None:
        self.new.update({"reg": "default", "set": 1}, seed="")
        self.new.stop()
        self.new.start()
        order = {"keyspace": "shop", "key": "order/7"}
        requests = [
            ("GET", "/v1/documents", None, order),
            ("PUT", "/v1/documents", {"status": "open"}, order),
            ("GET", "/v1/events", None, {}),
            ("POST", "/v1/query", {"sql": "SELECT 1"}, {"keyspace": "shop"}),
            ("POST", "/v1/files", "photo", {"keyspace": "shop"}),
        ]
        with ThreadPoolExecutor(len(requests)) as pool:
            for answer in pool.map(lambda each: self.new.ask(*each[:3], **each[3]), requests):
                self.assertRefused(answer, 503, "no_peer")
        self.assertIn("default", self.new.cli("export", "shop", "--force"))
        self.old.start()
        self.new.cli("status", "--wait-equal", "50s")
        self.assertEqual(self.new.ask("GET", "/v1/documents", **order).body, {"status": "paid"})

    def test_a_device_works_before_its_first_sync(self) -> None:
        device = Daemon(self, "device", "--attach", self.new.address)
        device.cli("put", "shop", "k", "7")
        self.assertEqual(device.value("k"), 7)

    def test_an_instance_that_is_a_device_waits_for_the_data(self) -> None:
        instance = Daemon(self, "instance", "--profile", "instance", "--attach", self.old.address)
        order = {"keyspace": "shop", "key": "order/7"}
        self.assertRefused(instance.ask("GET", "/v1/documents", **order), 503, "no_peer")
        self.old.start()
        instance.cli("status", "--wait-equal", "50s")
        self.assertEqual(instance.ask("GET", "/v1/documents", **order).body, {"status": "paid"})


if __name__ == "__main__":
    unittest.main()

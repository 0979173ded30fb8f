"""Rights on agreed keyspaces over HTTP, and a daemon whose files are saved oddly or are wrong."""

import contextlib
import itertools
import json
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from harness import ROOT, Case, Daemon, LocalConnection, eventually, needs, syncline
from origin_test import machine

POLICY = "till * write\nadmin syncline.members carry\n"
NODE = "--authority authority.pem --certificate localhost.pem --key localhost.key".split()
STOCK = {"keyspace": "shop", "key": "stock"}
TOKENS = "--tokens tokens.txt --policy policy.txt".split()


def run(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True)


class Secured(Case):
    def setUp(self):
        super().setUp()
        self.daemon, self.tokens = self.secured_daemon(POLICY, ["till", "admin"])

    def add_to_policy(self, lines):
        Path("policy.txt").write_text(POLICY + lines)
        self.daemon.cli("reload")

    def ask(self, name, *request, **more):
        return self.daemon.ask(*request, token=self.tokens[name], **more)

    def write(self, keyspace="shop"):
        return self.ask("till", "PUT", "/v1/data", {"value": 1}, keyspace=keyspace, key="k").status


class RightsOfEndedIds(Case):
    def stocked(self, folder, *options, **variables):
        daemon = Daemon(self, folder, *options, **variables)
        daemon.cli("add", "shop", "stock", "10", "--type", "bounded_counter")
        return daemon

    def available(self, daemon):
        return daemon.ask("GET", "/v1/rights", **STOCK).body["available"]

    def stranded(self, daemon):
        findings = json.loads(syncline("doctor", "--json", "--data", daemon.folder).stdout)["findings"]
        return [each["what"] for each in findings if each["code"] == "rights_stranded"]

    def test_a_hub_gives_rights_after_a_restart_although_nobody_has_read_there(self):
        hub = self.stocked("hub")
        hub.stop()
        hub.start()
        self.seller(hub)

    def seller(self, hub, link="--join"):
        seller = Daemon(self, f"seller{link}", link, hub.address, "--ephemeral")
        eventually(lambda: seller.value("stock") == 10)
        self.assertEqual(seller.ask("POST", "/v1/rights", amount=4, timeout="50s", **STOCK).status, 200)
        seller.update({"counter": "stock", "add": -1})
        eventually(lambda: hub.value("stock") == 9)
        return seller

    def test_an_instance_that_stops_gives_its_rights_back(self):
        hub = self.stocked("hub")
        self.seller(hub).stop()
        self.assertEqual((self.available(hub), self.stranded(hub)), (9, []))

    def test_an_ephemeral_device_that_stops_gives_its_rights_back(self):
        hub = self.stocked("hub")
        self.seller(hub, "--attach").stop()
        self.assertEqual(self.available(hub), 9)

    def test_a_hub_that_leaves_gives_its_rights_to_one_that_has_never_written(self):
        old = self.stocked("old")
        new = Daemon(self, "new", "--join", old.address)
        new.cli("status", "--wait-equal", "50s")
        old.cli("leave")
        eventually(lambda: self.available(new) == 10)
        new.stop()
        new.start()
        self.assertEqual(self.available(new), 10)

    def test_the_rights_of_a_killed_instance_are_a_finding_until_they_are_taken_over(self):
        hub = self.stocked("hub")
        seller = self.seller(hub)
        self.assertEqual(self.stranded(hub), [])
        seller.kill()
        eventually(lambda: self.stranded(hub))
        [lost] = re.findall(r"3 rights .*stock.* belong to (\w+)", self.stranded(hub)[0])
        with contextlib.closing(LocalConnection(hub)) as operator:
            operator.request("POST", f"/v1/take-over?keyspace=shop&key=stock&lost={lost}")
            self.assertEqual(operator.getresponse().status, 200)
        self.assertEqual((self.available(hub), self.stranded(hub)), (9, []))

    def test_after_each_history_only_the_newest_files_have_the_rights(self):
        """Plays each order of a copy, a sale and a reboot, after a stop and after a kill."""
        for boot in ("one", "two", "three", "four"):
            Path(boot).write_text(f"{boot}\n")
        histories = itertools.product(itertools.permutations(("copy", "sell", "reboot")), (False, True))
        for number, (steps, kills) in enumerate(histories):
            with self.subTest(steps=steps, kills=kills):
                till = self.stocked(f"till{number}", **machine(other_boot_id="one"))
                for step in steps:
                    till.kill() if kills else till.stop()
                    if step == "copy":
                        shutil.copytree(till.folder, f"copy{number}", ignore=shutil.ignore_patterns("socket"))
                    if step == "reboot":
                        till.variables = machine(other_boot_id="two")
                    till.start()
                    if step == "sell":
                        till.update({"counter": "stock", "add": -1})
                self.assertEqual((self.available(till), self.stranded(till)), (9, []))
                till.stop()
                copy = Daemon(self, f"copy{number}", **machine(other_boot_id="three"))
                self.assertEqual((self.available(copy), len(self.stranded(copy))), (0, 1))
                copy.stop()
                copy.variables = machine(other_boot_id="four")
                copy.start()
                self.assertEqual((self.available(copy), len(self.stranded(copy))), (0, 1))
                copy.stop()


class BoundedCounters(Secured):
    def test_a_hub_with_a_name_keeps_its_rights_after_a_reboot(self):
        self.daemon.cli("add", "shop", "stock", "5", "--type", "bounded_counter")
        Path("boot").write_text("another\n")
        self.daemon.stop()
        self.daemon.variables = machine(other_boot_id="boot")
        self.daemon.start()
        self.daemon.cli("add", "shop", "stock", "-5", "--type", "bounded_counter")

    def test_moving_rights_needs_access_and_taking_over_an_operator(self):
        self.daemon.cli("add", "shop", "stock", "5", "--type", "bounded_counter")
        self.add_to_policy("admin shop read\n")
        for method, path, more, statuses in [
            ("GET", "/v1/rights", {"key": "stock"}, [200, 200]),
            ("POST", "/v1/actor", {}, [200, 403]),
            ("POST", "/v1/rights", {"key": "stock", "amount": 5}, [200, 403]),
            ("POST", "/v1/rights", {"key": "stock", "amount": "many"}, [400, 403]),
            ("POST", "/v1/take-over", {"key": "stock", "lost": "0" * 32}, [403, 403]),
        ]:
            answers = [self.ask(name, method, path, keyspace="shop", **more) for name in ("till", "admin")]
            self.assertEqual([answer.status for answer in answers], statuses, answers)


class AgreedKeyspaces(Secured):
    def setUp(self):
        super().setUp()
        self.daemon.cli("voters", "agreed/pay", "--found")
        self.assertEqual(self.write("agreed/pay"), 200)

    def test_none_shuts_each_request_and_hides_the_name(self):
        self.add_to_policy("* agreed/pay none\n")
        self.assertEqual(self.write("agreed/pay"), 403)
        for name, method, path, more in [
            ("till", "GET", "/v1/data", {}),
            ("till", "GET", "/v1/events", {}),
            ("till", "POST", "/v1/hold", {"key": "lock"}),
            ("admin", "POST", "/v1/voters", {}),
            ("admin", "POST", "/v1/adopt", {"names": "till"}),
        ]:
            self.assertRefused(self.ask(name, method, path, keyspace="agreed/pay", **more), 403, "denied")
        self.assertEqual(self.ask("till", "GET", "/v1/data", keyspace="votes/pay").status, 400)
        for path in ("/v1/status", "/v1/notices", "/metrics"):
            self.assertNotIn("/pay", str(self.ask("till", "GET", path).body))

    def test_a_reader_cannot_ask(self):
        Path("policy.txt").write_text("till shop write\ntill * read\n")
        self.daemon.cli("reload")
        self.assertEqual((self.write("agreed/pay"), self.write()), (403, 200))
        self.assertEqual(self.ask("till", "GET", "/v1/data", keyspace="agreed/pay").status, 200)
        checked = run("syncline-keys", "check", "policy.txt", "till", "votes/pay")
        self.assertEqual((checked.stdout, checked.stderr), ("read (line 2)\n", ""))

    def test_read_under_a_general_write_is_refused_and_an_error_until_the_next_reload(self):
        Path("policy.txt").write_text(POLICY + "till agreed/pay read\n")
        self.assertIn("line 3: it has no effect", self.daemon.cli("reload", "--json", status=2))
        self.assertEqual(self.write("agreed/pay"), 200)
        self.assertRegex(self.daemon.cli("doctor", status=1), "error: The last reload has failed")
        self.assertNotIn("policy.txt", str(self.ask("till", "GET", "/v1/status").body))
        self.add_to_policy("")
        self.assertNotIn("reload", syncline("--data", "a", "doctor").stdout)

    def test_the_reload_of_systemd_fails_if_the_daemon_keeps_its_old_files(self):
        command = re.search(r"(?m)^ExecReload=(.*)", (ROOT / "packaging/syncline.service").read_text())[1]
        command = command.replace("/usr/bin/", "")
        variables = os.environ | {"MAINPID": str(self.daemon.process.pid), "SYNCLINE_DATA": "a"}
        for policy, status in ("till shop wirte\n", 2), ("till shop read\n", 0):
            Path("policy.txt").write_text(policy)
            done = subprocess.run(command, shell=True, env=variables, capture_output=True)
            self.assertEqual(done.returncode, status, done.stderr)
        self.assertEqual(self.write(), 403)

    def test_a_revoked_caller_cannot_keep_its_lease_through_another_keyspace(self):
        held = self.ask("till", "POST", "/v1/hold", keyspace="agreed/pay", key="lock", ttl="1h")
        self.add_to_policy("till agreed/pay none\n")
        for method in ("POST", "DELETE"):
            answer = self.ask("till", method, "/v1/hold", keyspace="shop", lease=held.body["lease"])
            self.assertRefused(answer, 404, "not_found")

    def test_a_caller_that_is_revoked_while_it_waits_gets_no_lease(self):
        self.add_to_policy("admin agreed/pay write\n")
        key = {"keyspace": "agreed/pay", "key": "lock"}
        lease = self.ask("admin", "POST", "/v1/hold", ttl="1h", **key).body["lease"]
        waiting = self.daemon.connect()
        waiting.sendall(
            b"POST /v1/hold?keyspace=agreed/pay&key=lock&timeout=1m HTTP/1.1\r\nHost: localhost\r\n"
            + f"Authorization: Bearer {self.tokens['till']}\r\n\r\n".encode()
        )
        self.assertEqual(self.write("agreed/pay"), 200)
        self.add_to_policy("admin agreed/pay write\ntill agreed/pay none\n")
        self.assertEqual(self.ask("admin", "DELETE", "/v1/hold", lease=lease, **key).status, 200)
        self.assertRegex(waiting.recv(100), rb"^HTTP/1.1 403")


class Files(Secured):
    def test_the_daemon_and_its_commands_take_files_from_windows(self):
        for encoding in ("utf-8-sig", "utf-16"):
            with self.subTest(encoding):
                Path("policy.txt").write_text("till menu none\n" + POLICY)
                for name in ("authority.pem", "localhost.pem", "localhost.key", "tokens.txt", "policy.txt"):
                    Path(f"{encoding}-{name}").write_text(Path(name).read_text(), encoding, newline="\r\n")
                options = [word if word.startswith("--") else f"{encoding}-{word}" for word in NODE + TOKENS]
                self.daemon = Daemon(self, encoding, *options)
                self.assertEqual((self.write("menu"), self.write()), (403, 200))
                remote = ["--url", self.daemon.url, "--authority", f"{encoding}-authority.pem"]
                token = "\ufeff \t" + Path("till.token").read_text()
                self.assertEqual(syncline(*remote, "get", "shop", "k", SYNCLINE_TOKEN=token).stdout, "1\n")

    def test_a_line_that_would_leave_hubs_unlimited_is_refused(self):
        for names in ("hub-1,hub-2", '"hub-1"', "hub-?", "eu/"):
            Path("policy.txt").write_text(f"{POLICY}{names} shop read\n")
            refusal = self.daemon.cli("reload", "--json", status=2)
            self.assertRegex(refusal, "line 3: the name .* may do everything")
        self.add_to_policy("user:ada,user:bob shop read\n")

    def test_a_suspicious_line_is_named_to_operators_only(self):
        self.add_to_policy('admin "shop" read\n')
        warning = 'policy.txt, line 3: the keyspace "shop" has quotes'
        self.assertIn(warning, self.daemon.cli("doctor", status=1))
        self.assertIn(warning, run("syncline-keys", "check", "policy.txt", "till", "shop").stderr)
        self.assertNotIn("policy.txt", str(self.ask("till", "GET", "/v1/status").body))
        with open("log", "w") as log:
            places = "--data b --listen 127.0.0.1:0 --http 127.0.0.1:0".split()
            self.spawn("syncline", "serve", *places, *NODE, *TOKENS, stderr=log)
        eventually(lambda: f"warning: {warning}" in Path("log").read_text())
        self.add_to_policy("")
        self.assertNotIn("policy.txt", syncline("--data", "a", "doctor").stdout)

    @needs("openssl")
    def test_a_wrong_key_is_named_and_leaves_all_old_files_in_use(self):
        good = Path("localhost.key").read_text()
        Path("http.key").write_text(good)
        https = ["--http-certificate", "localhost.pem", "--http-key", "http.key"]
        self.daemon = Daemon(self, "b", *NODE, *TOKENS, *https)
        locked = ["-in", "localhost.key", "-aes128", "-passout", "pass:word"]
        wrong_keys = [
            (run("openssl", "genrsa", "2048"), "it is an RSA key, but the certificate localhost.pem is for"),
            (run("openssl", "pkey", *locked), "it is protected by a password"),
            (run("openssl", "ec", *locked), "it is protected by a password"),
            (run("openssl", "pkey", "-in", "localhost.key", "-pubout"), "it contains a public key"),
        ]
        Path("policy.txt").write_text("till * none\n")
        for file in ("localhost.key", "http.key"):
            for made, cause in wrong_keys:
                Path(file).write_text(made.stdout)
                places = "--data c --listen 127.0.0.1:0 --http 127.0.0.1:0".split()
                for words in (["--data", "b", "reload"], ["serve", *places, *NODE, *TOKENS, *https]):
                    done = syncline(*words)
                    self.assertEqual(done.returncode, 2, done)
                    self.assertIn(f"key {file} can't be used: {cause}", done.stderr)
                self.assertEqual(self.write(), 200)
            Path(file).write_text(good)


if __name__ == "__main__":
    unittest.main()

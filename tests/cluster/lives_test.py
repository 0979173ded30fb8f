"""Processes of demos/sessions/ that are deployed, scaled, killed and partitioned, with no operator.

tests/demos/sessions/ tells the same story in virtual time. The ports are fixed only inside the namespaces.
"""

import collections
import json
import os
import random
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path
from unittest import mock

from harness import BUILD, IS_SMALL, PATIENCE, Case, eventually, read_line
from switch import NameServer, Switch

LIVES = int(os.environ.get("SYNCLINE_LIVES", 500))
SESSION_SECONDS, FORGET_SECONDS, BOOTSTRAP_SECONDS = 30, 45, 3
UNSHARE = ["unshare", "--mount", "--net"]
IS_UNSHARED = "IN_OWN_NAMESPACES" in os.environ


class Instance:
    def __init__(self, switch, bootstrap_seconds=600):
        words = f"80 0.0.0.0:7946 {NameServer.NAME}:7946 secret {SESSION_SECONDS} {FORGET_SECONDS}".split()
        self.host, self.process = switch.start(BUILD / "demos/sessions", *words, str(bootstrap_seconds))
        self.visits = collections.deque(maxlen=100)  # Their times.
        read_line(self.process)
        self.process.stdout.close()

    def ask(self, request):
        with socket.create_connection((self.host, 80), PATIENCE) as client, client.makefile() as answer:
            client.sendall(request.encode() + b"\n")
            return answer.readline().strip()

    def data(self):
        """Returns None unless the instance is ready."""
        text = self.ask("dump")
        return None if text.startswith("unavailable") else json.loads(text)

    def findings(self):
        return {each["code"]: each["level"] for each in json.loads(self.ask("findings"))}

    def is_healthy(self):
        return set(self.findings().values()) <= {"notice"}


@unittest.skipUnless(IS_UNSHARED and os.path.exists("/dev/net/tun"), "no network namespaces can be made here")
@unittest.skipUnless(shutil.which("dnsmasq"), "dnsmasq isn't installed")
class InNamespaces(Case):
    def setUp(self):
        super().setUp()
        self.switch = Switch(self)
        self.names = NameServer(self)
        Path("secret").write_text(secrets.token_hex(32) + "\n")


class Names(InNamespaces):
    def await_lookups(self, instance):
        before = self.names.queries_from(instance.host)
        eventually(lambda: self.names.queries_from(instance.host) >= before + 2)

    def test_changing_empty_and_failed_answers(self):
        old = Instance(self.switch, BOOTSTRAP_SECONDS)
        self.assertIsNone(old.data(), "an empty answer may hide a cluster")
        self.await_lookups(old)
        self.names.publish([old.host])
        eventually(lambda: old.ask("flag theme dark") == "ok")

        self.switch.lost = {old.host}
        new = Instance(self.switch)
        self.names.publish([new.host, old.host])
        self.await_lookups(new)
        self.names.stop()
        self.names.start(is_authority=False)
        self.await_lookups(new)
        self.assertIsNone(new.data(), "it has reached only itself")
        self.names.stop()
        self.switch.lost = set()
        self.assertEqual(eventually(new.data)["flags"], {"theme": "dark"})
        try:
            eventually(lambda: old.is_healthy() and new.is_healthy())
        except AssertionError:
            self.fail(f"{old.host} reports {old.ask('findings')}, and {new.host} {new.ask('findings')}")


@unittest.skipIf(IS_SMALL, "the scale is small")
class Lives(InNamespaces):
    """Ada's session must stay alive throughout. Guests log in, and never come back."""

    def setUp(self):
        super().setUp()
        self.random = random.Random(1)
        self.balancer = threading.Lock()
        self.running, self.serving, self.wrong = [], [], []
        self.lives = self.visits = self.may_be_lost = 0

    def send_requests(self, end):
        while not end.wait(0.12):
            with self.balancer:
                instance = random.choice(self.serving)
                try:
                    answers = instance.ask("visit ada"), instance.ask(f"login guest{self.visits // 10}")
                except OSError as error:
                    answers = (error,)
                if answers != ("ok", "ok"):
                    self.wrong.append((self.lives, instance.host, answers))
                self.visits += 1
                instance.visits.append(time.monotonic())

    def serve_by(self, instances):
        with self.balancer:
            self.serving = list(instances)

    def start(self, count, **options):
        new = [Instance(self.switch, **options) for _ in range(count)]
        self.running += new
        self.lives += count
        self.names.publish(each.host for each in self.running)
        return new

    def add(self, count):
        for each in self.start(count):
            (data,) = eventually(lambda: [data for data in [each.data()] if data is not None])
            self.assertLessEqual({"flags", "session/ada"}, set(data), "it is ready without the data")
        self.serve_by(self.running)

    def remove(self, count, kills=False):
        old, self.running = self.running[:count], self.running[count:]
        self.serve_by(self.running)
        for each in old:
            if kills:
                self.may_be_lost += sum(at > time.monotonic() - 1 for at in each.visits)
                self.switch.unplug(each.host)
            each.process.send_signal(signal.SIGKILL if kills else signal.SIGTERM)
        for each in old:
            self.assertEqual(each.process.wait(PATIENCE), -signal.SIGKILL if kills else 0)
            if not kills:
                self.switch.unplug(each.host)
        self.names.publish(each.host for each in self.running)

    def deploy(self, batches, kills=False):
        for _ in range(batches):
            self.add(3)
            self.remove(3, kills)

    def await_health(self):
        round = f"round{self.lives}-{self.visits}"
        self.assertEqual({each.ask(f"flag {n} {round}") for n, each in enumerate(self.running)}, {"ok"})
        has_all = lambda each: list(each.data()["flags"].values()).count(round) == 12  # noqa: E731
        eventually(lambda: all(has_all(each) and each.is_healthy() for each in self.running))
        self.assertEqual(self.wrong, [])

    def rotate_secret(self):
        old, new = Path("secret").read_text(), secrets.token_hex(32) + "\n"
        for text in (old + new, new + old, new):
            Path("secret").write_text(text)
            for each in self.running:
                each.process.send_signal(signal.SIGHUP)
            self.await_health()

    def partition(self):
        lost = self.random.sample(self.running, self.random.randint(1, 5))
        others = [each for each in self.running if each not in lost]
        self.serve_by(self.random.choice([lost, others]))
        self.switch.lost = {each.host for each in lost}
        eventually(lambda: all("cut_off" in each.findings() for each in lost))
        eventually(lambda: all("hubs_vanished" in each.findings() for each in others))
        self.switch.lost = set()
        self.await_health()

    def test_twelve_instances_need_no_operator(self):
        first = self.start(12, bootstrap_seconds=BOOTSTRAP_SECONDS)[0]
        eventually(lambda: first.ask("login ada") == "ok")
        eventually(lambda: all(each.data() for each in self.running))
        self.await_health()
        self.serve_by(self.running)
        end = threading.Event()
        clients = threading.Thread(target=self.send_requests, args=[end])
        clients.start()
        try:
            while self.lives < LIVES:
                self.deploy(24)
                self.partition()
                self.remove(10)
                self.add(10)
                self.rotate_secret()
                self.deploy(4, kills=True)
                self.await_health()
        finally:
            end.set()
            clients.join()
        with mock.patch("harness.PATIENCE", SESSION_SECONDS + FORGET_SECONDS + PATIENCE):
            eventually(lambda: all(set(each.data()) == {"flags", "visits"} for each in self.running))
        eventually(lambda: not any(each.findings() for each in self.running))
        (counted,) = {each.data()["visits"] for each in self.running}
        print(f"\n{self.lives} lives, {counted} of {self.visits} visits counted", file=sys.stderr)
        self.assertTrue(self.visits - self.may_be_lost <= counted <= self.visits)
        self.assertEqual(self.wrong, [])


if __name__ == "__main__":
    if not IS_UNSHARED and subprocess.run([*UNSHARE, "true"], capture_output=True).returncode == 0:
        os.environ["IN_OWN_NAMESPACES"] = "1"
        os.execvp("unshare", [*UNSHARE, sys.executable, "-B", *sys.argv])
    unittest.main()

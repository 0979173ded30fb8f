"""Agreed keyspaces of real daemons under kills, full disks and changes of the policy."""

import json
import os
import random
import re
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from harness import BUILD, IS_SMALL, Case, Daemon, also_on_websockets, eventually, syncline

PAY = "agreed/pay"


class Machine(Daemon):
    """A daemon whose disk can be full."""

    def __init__(self, case, folder, *options):
        self.full = Path(f"{folder}.full").resolve()
        super().__init__(case, folder, *options)

    def start(self):
        preload = str(BUILD / "tests/service/libfull_disk.so")
        with mock.patch.dict(os.environ, LD_PRELOAD=preload, SYNCLINE_FULL_DISK=str(self.full)):
            super().start()

    def put(self, key, value=1, timeout="2s"):
        answer = self.ask("PUT", "/v1/data", {"value": value}, keyspace=PAY, key=key, timeout=timeout)
        return answer.status == 200

    def run(self, *words):
        return syncline("--data", self.folder, *words)

    def voters(self, *words):
        done = self.run("voters", PAY, "--json", *words)
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def agreed(self):
        return self.ask("GET", "/v1/status").body["agreed"][0]

    def states(self):
        return sorted(voter["state"] for voter in self.agreed()["voters"])

    def doctor(self):
        return self.run("doctor").stdout


class Agreed(Case):
    def hubs(self, count, options_of=lambda name: ()):
        """Returns connected hubs that are the voters."""
        hubs = []
        for name in "abc"[:count]:
            join = ("--join", hubs[0].address) if hubs else ()
            hubs.append(Machine(self, name, *options_of(name), *join))
        self.assertTrue(hubs[0].voters("--found"))
        ids = [eventually(hub.voters)["self"] for hub in hubs]
        eventually(lambda: hubs[0].voters(*ids))
        return hubs

    def restart(self, machine, hubs):
        """Starts a daemon that has ended. It gets a new port, so it must dial the others."""
        kept = list(machine.options)
        option = "--attach" if "--attach" in kept else "--join"
        if option in kept:
            del kept[kept.index(option):kept.index(option) + 2]
        others = ",".join(hub.address for hub in hubs if hub is not machine)
        machine.options = kept + ([option, others] if others else [])
        machine.start()

    def test_writes_work_again_after_each_fault(self):
        def proof(name, kind="node"):
            subprocess.run(["syncline-keys", kind, name], check=True, capture_output=True)
            return "--authority", "authority.pem", "--certificate", f"{name}.pem", "--key", f"{name}.key"

        def set_policy(access):
            Path("policy").write_text(f"till * write\ntill {PAY} {access}\n")
            for hub in hubs:
                hub.cli("reload")

        def write(machine):
            key = f"key{next(numbers)}"
            if machine.put(key, timeout="1s"):
                acknowledged.add(key)
            return key in acknowledged

        def kill_one():
            victim = rng.choice(everybody)
            victim.kill()
            self.restart(victim, hubs)

        def kill_a_caller_that_waits():
            for hub in hubs:
                hub.full.touch()
            target = f"/v1/data?keyspace={PAY}&key=orphan&timeout=30s"
            head = f"PUT {target} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 11\r\n\r\n"
            till.connect().sendall(head.encode() + b'{"value":1}')
            self.assertFalse(write(till))
            till.kill()
            for hub in hubs:
                hub.full.unlink()
            self.restart(till, hubs)

        def fill_disks():
            victims = rng.sample(hubs, rng.randint(2, 3))
            for hub in victims:
                hub.full.touch()
            self.assertFalse(any([write(hub) for hub in victims]))
            for hub in victims:
                hub.full.unlink()

        def restart_on_a_full_disk():
            victim = rng.choice(hubs)
            victim.full.touch()
            self.assertFalse(write(victim))
            victim.kill()
            self.restart(victim, hubs)
            victim.full.unlink()

        def revoke_the_till():
            set_policy("none")
            eventually(lambda: not write(till))
            set_policy("write")

        subprocess.run(["syncline-keys", "authority", "default"], check=True, capture_output=True)
        Path("policy").write_text("till * write\n")
        hubs = self.hubs(3, lambda name: (*proof(name), "--policy", "policy"))
        addresses = ",".join(hub.address for hub in hubs)
        till = Machine(self, "till", *proof("till", "device"), "--attach", addresses)
        everybody, acknowledged, numbers, rng = [*hubs, till], set(), iter(range(10**6)), random.Random(1)
        faults = [kill_one, kill_a_caller_that_waits, fill_disks, restart_on_a_full_disk, revoke_the_till]
        for fault in [lambda: None] + faults * (1 if IS_SMALL else 3):
            with self.subTest(fault.__name__):
                fault()
                for machine in everybody:
                    eventually(lambda: write(machine))
        for hub in hubs:
            self.assertTrue(hub.agreed()["is_voter"])
            self.assertLessEqual(acknowledged, hub.keys(keyspace=PAY, fresh="30s").keys())

    def test_a_lone_voter_decides_again_once_there_is_room(self):
        [hub] = self.hubs(1)
        hub.full.touch()
        self.assertFalse(hub.put("lost"))
        hub.full.unlink()
        eventually(lambda: hub.put("kept"))

    def test_a_vote_outlives_a_start_without_proof_on_a_full_disk(self):
        [hub] = self.hubs(1)
        hub.update({"put": "tea", "value": 3})  # Its writer's id must be forgotten, and that takes room.
        hub.stop()
        subprocess.run(["chmod", "-R", "u+r", hub.folder], check=True)
        hub.full.touch()
        hub.start()
        hub.full.unlink()
        eventually(lambda: hub.put("key"))
        hub.kill()
        hub.start()
        self.assertTrue(hub.put("key"))

    def test_a_vote_outlives_chmod(self):
        [hub] = self.hubs(1)
        for end in (hub.stop, hub.kill):
            end()
            subprocess.run(["chmod", "-R", "u+r", hub.folder], check=True)
            hub.start()
            self.assertTrue(hub.put("key"))

    def test_doctor_status_and_metrics_know_the_voters(self):
        a, b, c = self.hubs(3)
        eventually(lambda: a.states() == ["connected"] * 3)
        self.assertNotIn(PAY, a.doctor())
        c.stop()
        eventually(lambda: f'"{PAY}" can still decide, but 1 of its 3 voters is missing' in a.doctor())
        b.stop()
        subprocess.run(["cp", "-a", b.folder, "moved"], check=True)
        b.folder = "moved"
        self.restart(b, [a])
        self.assertIn(f"syncline vouch {PAY}", b.doctor())
        eventually(lambda: a.states() == ["away", "connected", "silent"])
        self.assertIn(f'error: No change of "{PAY}" can be decided', a.doctor())
        self.assertIn(f"No change of {PAY} can be decided", a.run("status").stdout)
        for hub in a, b:
            hub.cli("forget", c.address)
            self.assertIn("runs without its vote", hub.cli("status", "--wait-equal", "2s", status=1))
        metrics = a.ask("GET", "/metrics").body
        for name, value in {"voters": 3, "voters_connected": 1, "is_voter": 1, "can_decide": 0}.items():
            self.assertIn(f'syncline_{name}{{keyspace="{PAY}"}} {value}\n', metrics)

        b.stop()
        b.cli("vouch", PAY)
        self.restart(b, [a])
        eventually(lambda: a.agreed()["can_decide"] and a.put("key"))

    def test_voters_can_be_moved_one_after_the_other(self) -> None:
        hubs = self.hubs(3)
        for hub in hubs:
            hub.cli("status", "--wait-equal", "50s")
            hub.keep_ports()
        for hub in hubs:
            former = hub.voters()["self"]
            hub.stop()
            hub.folder = shutil.copytree(hub.folder, hub.folder + "-moved")
            self.restart(hub, hubs)
            hub.cli("status", "--wait-equal", "50s")
            self.assertTrue(hub.agreed()["is_voter"])
            self.assertNotIn(former, hub.voters()["voters"])
        hubs[0].stop()
        eventually(lambda: hubs[1].put("key"))

    @also_on_websockets
    def test_the_remedy_of_doctor_recovers_a_keyspace_under_its_name(self) -> None:
        def hold(machine: Machine, key: str) -> dict[str, Any]:
            answer = machine.ask("POST", "/v1/hold", keyspace=PAY, key=key, ttl="1h", timeout="50s")
            self.assertEqual(answer.status, 200, answer.body)
            return answer.body

        [hub] = self.hubs(1)
        hub.keep_ports()
        till = Machine(self, "till", "--attach", self.door(hub))
        eventually(lambda: till.run("fetch", PAY) and till.put("kept"))
        hub.cli("backup", "backup.db")
        eventually(lambda: till.put("undone"))
        last_fence = hold(till, "printer")["fence"]
        self.assertIn("needs no recovery", hub.run("recover", PAY, "--really", PAY).stderr)
        hub.stop()
        shutil.rmtree(hub.folder)
        os.mkdir(hub.folder, 0o700)
        shutil.copy("backup.db", f"{hub.folder}/replica.db")
        hub.listen, hub.http, ports = Daemon.listen, Daemon.http, (hub.listen, hub.http)
        hub.start()  # Out of the till's reach, which would bring the lost decisions back without a policy.
        self.assertIn("this daemon is a device", till.run("recover", PAY, "--really", PAY).stderr)

        remedy = eventually(lambda: re.search(r"syncline (recover \S+)", hub.doctor()))[1].split()
        self.assertIn(f"--really {PAY}", hub.cli(*remedy, "--timeout", "100ms", status=1))
        self.assertFalse(hub.put("refused", timeout="100ms"))
        hub.cli(*remedy, "--really", PAY, "--timeout", "100ms")
        hub.stop()
        hub.listen, hub.http = ports
        hub.start()

        eventually(lambda: till.put("new"))
        self.assertLessEqual({"kept", "new"}, till.keys(keyspace=PAY).keys())
        self.assertNotIn("undone", till.keys(keyspace=PAY))
        self.assertIn("undone", till.cli("set-aside", "--json"))
        self.assertGreater(hold(till, "printer")["fence"], last_fence)
        hub.cli("restored", "--done")
        for machine in hub, till:
            eventually(lambda: machine.run("doctor").returncode == 0)

    def test_rejoin_ends_a_second_order(self):
        a, b = Machine(self, "a"), Machine(self, "b")
        for hub, key in ((a, "right"), (b, "wrong")):
            hub.voters("--found")
            self.assertTrue(hub.put(key))
        self.assertIn("may be the last copy", b.run("rejoin", PAY).stderr)
        self.assertRefused(b.ask("POST", "/v1/rejoin", keyspace=PAY), 403, "denied")
        events = b.events(keyspace=PAY)
        self.assertEqual(list(next(events)["keys"]), ["wrong"])
        b.cli("join", a.address)
        eventually(lambda: f"syncline rejoin {PAY}" in a.doctor())
        a.update({"put": "tea", "value": 3})
        eventually(lambda: b.value("tea") == 3)

        self.assertIn('"wrong"', b.cli("rejoin", PAY))
        eventually(lambda: b.put("both"))
        self.assertEqual(sorted(b.keys(keyspace=PAY)), ["both", "right"])
        b.cli("status", "--wait-equal", "50s")
        self.assertNotIn("founded twice", a.doctor())
        self.assertIn("this replica votes", a.run("rejoin", PAY).stderr)
        snapshot = next(event for event in events if event["event"] == "snapshot")
        self.assertNotIn("wrong", snapshot["keys"])


unittest.main()

"""Daemons export to Apache's broker and import from it. Apache's own clients stand at the other end."""

import json
import re
import signal
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path

from bridges_test import BridgeCase, Hub, table
from harness import ROOT, eventually

RIG = ROOT / "tests/bridges/kafka-rig"


@unittest.skipIf(subprocess.call([RIG]), "it needs a JDK 17, openssl, and cmake/install-java-server kafka")
class Broker(BridgeCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "encoding": "utf-8"}
        cls.rig = cls.enterClassContext(subprocess.Popen([RIG, cls.folder], cwd=cls.folder, **pipes))

    def setUp(self):
        super().setUp()
        self.topic = uuid.uuid4().hex
        self.kafka("start")
        self.address, self.secured_address = self.kafka("addresses")
        self.kafka("create", self.topic, 1)

    def kafka(self, *words):
        """Runs a command of KafkaRig.java, and returns the lines of its answer."""
        print(*words, sep="\t", file=self.rig.stdin, flush=True)
        lines = []
        while (line := self.rig.stdout.readline().rstrip("\n")) != "ok":
            self.assertNotIn(line, ("", "failed"), (words, lines))
            lines.append(line)
        return lines

    def messages(self):
        return [line.split("\t") for line in self.kafka("read", self.topic)]

    def values(self):
        last = {key: value for _, key, value in self.messages()}
        return {key: json.loads(value) for key, value in last.items() if value != "gone"}

    def bridge(self, kind, keyspace, more=""):
        return table(kind, keyspace, self.address, f'topic = "{self.topic}"\ntimeout = "3s"\n{more}')

    def there_and_back(self, more=""):
        return self.bridge("kafka-export", "shop", more) + self.bridge("kafka-import", "copy", more)

    def await_values(self, hub, **values):
        """Waits until the topic and the hub's import of it have just these keys."""

        def copy():
            return {key: form["value"] for key, form in hub.keys(keyspace="copy").items() if "/" not in key}

        eventually(lambda: copy() == values and self.values() == values)

    def test_committed_messages_travel_both_ways_also_in_added_partitions(self):
        hub = Hub(self, "a", self.there_and_back())
        hub.cli("doc", "put", "shop", "order", '{"item": "thé"}')
        self.await_values(hub, order={"item": "thé"})
        self.kafka("grow", self.topic, 4)
        for end in ("abort", "commit"):
            self.kafka("begin")
            self.kafka("send", self.topic, 3, end, "[1]")
            self.kafka(end)
        hub.cli("erase", "shop", "order")
        self.await_values(hub, commit=[1])
        self.assertIn(["0", "order", "gone"], self.messages())

    def test_an_export_writes_to_no_topic_that_deletes_old_keys(self):
        self.kafka("set", self.topic, "retention.ms", 604_800_000)
        hub = Hub(self, "a", self.bridge("kafka-export", "shop"))
        hub.update({"reg": "k", "set": 1})
        eventually(lambda: "set cleanup.policy=compact" in hub.doctor())
        self.assertEqual(self.values(), {})
        self.kafka("set", self.topic, "cleanup.policy", "compact")
        eventually(lambda: self.values() == {"k": 1})

    def test_an_export_may_allow_a_topic_that_deletes_old_keys(self):
        self.kafka("set", self.topic, "retention.ms", 604_800_000)
        hub = Hub(self, "a", self.bridge("kafka-export", "shop", "allow-expiry = true"))
        hub.update({"reg": "k", "set": 1})
        eventually(lambda: self.values() == {"k": 1})

    def test_an_oversized_key_is_left_out_and_reported(self):
        self.kafka("set", self.topic, "max.message.bytes", 10_000)
        hub = Hub(self, "a", self.there_and_back())
        hub.update({"reg": "large", "set": "x" * 20_000}, {"reg": "small", "set": 1})
        self.await_values(hub, small=1)
        eventually(lambda: "too large" in hub.doctor())

    def test_a_new_import_gets_all_from_a_compacted_topic(self):
        self.kafka("set", self.topic, "cleanup.policy", "compact")
        self.kafka("set", self.topic, "segment.ms", 100)
        hub = Hub(self, "a", self.there_and_back())
        hub.update({"reg": "kept", "set": 1}, {"reg": "erased", "set": 1})
        self.await_values(hub, kept=1, erased=1)
        hub.cli("erase", "shop", "erased")

        def is_compacted():
            hub.update({"counter": "n", "add": 1})  # The broker never compacts the last segment.
            return all(key != "erased" for _, key, _ in self.messages())

        eventually(is_compacted)
        self.await_values(Hub(self, "b", self.bridge("kafka-import", "copy")), kept=1, n=hub.value("n"))

    def test_messages_that_expire_unread_erase_nothing_and_are_an_error_until_confirmed(self):
        hub = Hub(self, "a", self.bridge("kafka-import", "copy"))

        def start_and_import(key):
            self.kafka("send", self.topic, 0, key, "1")
            hub.start()
            eventually(lambda: key in hub.keys(keyspace="copy"))
            eventually(lambda: hub.bridge("copy")["counts"].get("messages"))
            return " ".join(hub.doctor().split())

        self.kafka("send", self.topic, 0, "old", "1")
        eventually(lambda: "old" in hub.keys(keyspace="copy"))
        hub.stop()
        self.kafka("grow", self.topic, 2)
        for partition in (0, 1):
            self.kafka("send", self.topic, partition, "unread", "1")
        self.kafka("expire", self.topic)
        for key in ("first", "second"):
            said = start_and_import(key)
            self.assertRegex(said, "(?i)error.*Kafka has deleted up to 2 messages.*retention.ms")
            self.assertEqual(hub.bridge("copy")["state"], "running")
            hub.stop()
        with open("a.toml", "a") as file:
            print(re.search(r'confirm = "\w+"', said)[0], file=file)
        self.assertNotIn("Kafka has deleted", start_and_import("third"))
        keys = [key for key in hub.keys(keyspace="copy") if "/" not in key]
        self.assertCountEqual(keys, ["old", "first", "second", "third"])

    def test_both_directions_report_a_killed_broker_and_go_on_later(self):
        hub = Hub(self, "a", self.there_and_back())
        hub.update({"reg": "before", "set": 1})
        self.await_values(hub, before=1)
        self.kafka("kill")
        hub.update({"reg": "meanwhile", "set": 2})
        for name in ("shop", "copy"):
            self.assertIn(self.address, hub.reaches(name, "failing")["error"])
        self.kafka("start")
        self.await_values(hub, before=1, meanwhile=2)
        for name in ("shop", "copy"):
            hub.reaches(name, "running")

    def test_a_hub_that_was_frozen_leaves_no_old_state_in_the_topic(self):
        tables = '[election]\nlease = "3s"\n' + self.bridge("kafka-export", "shop")
        hubs = [Hub(self, "a", tables)]
        hubs += [Hub(self, name, tables, join=[hubs[0].address]) for name in "bc"]
        self.await_voters(hubs)
        hubs[0].update({"reg": "k", "set": "first"})
        eventually(lambda: self.values() == {"k": "first"})
        frozen = eventually(lambda: next((hub for hub in hubs if hub.bridge("shop")["here"]), None))
        other = next(hub for hub in hubs if hub is not frozen)
        self.addCleanup(frozen.process.send_signal, signal.SIGCONT)
        frozen.update({"reg": "k", "set": "old"}, {"reg": "own", "set": 1})
        frozen.process.send_signal(signal.SIGSTOP)
        eventually(lambda: any(hub.bridge("shop")["here"] for hub in hubs if hub is not frozen))
        other.update({"reg": "k", "set": "new"})
        eventually(lambda: self.values()["k"] == "new")
        frozen.process.send_signal(signal.SIGCONT)
        eventually(lambda: frozen.value("k") == "new")
        frozen.update({"reg": "later", "set": 2})
        eventually(lambda: self.values() == {"k": "new", "own": 1, "later": 2})
        states = [json.loads(value) for _, key, value in self.messages() if key == "k"]
        self.assertEqual(states, sorted(states, key=["first", "old", "new"].index))

    def test_tls_and_a_login_work_once_the_password_is_right(self):
        for operation in ("read", "write"):
            self.kafka("allow", operation, "topic", self.topic)
        self.kafka("allow", "write", "transactional_id", f"shop to {self.topic}")
        self.address = self.secured_address
        Path("password").write_text("hunter2-wrong\n")
        login = 'user = "syncline"\npassword-file = "password"\n'
        # Kafka 4 refuses the SCRAM of Debian's librdkafka.
        mechanism = "SCRAM-SHA-512" if self.kafka("version")[0].startswith("3.") else "PLAIN"
        login += f'settings = {{ "security.protocol" = "sasl_ssl", "sasl.mechanism" = "{mechanism}", '
        login += f'"ssl.ca.location" = "{self.folder}/broker.pem" }}'
        hub = Hub(self, "a", self.there_and_back(login))
        hub.update({"reg": "k", "set": 1})
        for name in ("shop", "copy"):
            eventually(lambda: "Authentication failed" in hub.reaches(name, "failing")["error"])
        Path("password").write_text("hunter2\n")
        self.await_values(hub, k=1)
        self.assertNotIn("hunter2", hub.everything_said())


if __name__ == "__main__":
    unittest.main()

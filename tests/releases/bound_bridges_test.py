"""Today's mirrors and Kafka bridges with the bindings and the configuration of release 0.6.

Its daemon made the hub's folder in 22c77f3c/bridges. Each mirror had copied the key `limit` with the value
10. The import had read one price, and the export had written one order.
"""

import ctypes
import subprocess
import unittest
from pathlib import Path

from bridge_servers import ZOOKEEPER_JAR, Consul, Etcd, MockKafka, Server, ZooKeeper
from harness import PATIENCE, Case, Daemon, eventually, needs, syncline

RELEASE = Path(__file__).resolve().parent / "22c77f3c/bridges"
PRICE_TIME_MS = 1_767_225_600_000


def send_price(kafka: MockKafka, price: bytes, time_ms: int) -> None:
    """Like MockKafka.send(), but sets the message's time, which is a part of an import's binding."""
    end, topic, value, key, flags, timestamp = 0, 1, 4, 5, 7, 8  # From rd_kafka_vtype_t.
    copy = 2
    fields = [topic, b"prices", key, b"tea", ctypes.c_size_t(3), value, price, ctypes.c_size_t(len(price))]
    fields += [flags, copy, timestamp, ctypes.c_int64(time_ms), end]
    assert kafka.library.rd_kafka_producev(kafka.client, *fields) == 0
    assert kafka.library.rd_kafka_flush(kafka.client, PATIENCE * 1000) == 0


def error_of(hub: Daemon, name: str) -> str:
    bridges = hub.ask("GET", "/v1/status").body["bridges"]
    return next(each.get("error") or "" for each in bridges if each["name"] == name)


class BoundHub(Case):
    def setUp(self) -> None:
        super().setUp()
        subprocess.run(["tar", "-xzf", RELEASE / "folder.tar.gz"], check=True)

    def hub(self, tables: str, address: str) -> Daemon:
        Path("hub.toml").write_text(tables.replace("SERVER", address))
        if "built without the bridge" in (said := syncline("config", "check", "hub.toml").stderr):
            self.skipTest(said)
        return Daemon(self, "hub", "--config", "hub.toml")


class Mirrors(BoundHub):
    def check_binding(self, system: str, server: Server, key: str = "limit") -> None:
        """A mirror may overwrite a value without `confirm` only if it recognises its source."""
        server.start().put("other", "1")
        server.put("limit", "20")
        tables = (RELEASE / f"{system}.toml").read_text()
        hub = self.hub(tables.replace("limit", "other"), server.address)
        eventually(lambda: "is bound to another" in error_of(hub, system))
        self.assertEqual(hub.value(key, keyspace=system), "10")
        hub.stop()
        hub = self.hub(tables, server.address)
        eventually(lambda: hub.value(key, keyspace=system) == "20")

    @needs("etcd")
    def test_that_of_etcd_follows_only_its_own_source(self) -> None:
        self.check_binding("etcd", Etcd(self))

    @needs("consul")
    def test_that_of_consul_follows_only_its_own_source(self) -> None:
        self.check_binding("consul", Consul(self))

    @needs("java")
    @unittest.skipUnless(ZOOKEEPER_JAR.exists(), "ZooKeeper isn't installed")
    def test_that_of_zookeeper_follows_only_its_own_source(self) -> None:
        self.check_binding("zookeeper", ZooKeeper(self), "/limit")


class Kafka(BoundHub):
    def setUp(self) -> None:
        super().setUp()
        try:
            self.kafka = MockKafka(self, "prices", "shop")
        except OSError:
            self.skipTest("librdkafka isn't installed")
        self.tables = (RELEASE / "kafka.toml").read_text()

    def test_the_import_goes_on_after_its_last_message(self) -> None:
        send_price(self.kafka, b"3", PRICE_TIME_MS)
        send_price(self.kafka, b"4", PRICE_TIME_MS + 1)
        hub = self.hub(self.tables, self.kafka.address)
        eventually(lambda: hub.value("tea", keyspace="prices") == 4)

    def test_recreated_topics_stop_the_import_and_are_refilled_by_the_export(self) -> None:
        send_price(self.kafka, b"5", PRICE_TIME_MS)
        reader = '[[bridge]]\nkind = "kafka-import"\nkeyspace = "copy"\n'
        reader += 'servers = ["SERVER"]\ntopic = "shop"\n'
        hub = self.hub(self.tables + reader, self.kafka.address)
        eventually(lambda: "has another message at offset 0" in error_of(hub, "prices"))
        self.assertEqual(hub.value("tea", keyspace="prices"), 3)
        eventually(lambda: hub.value("order/7", keyspace="copy") == {"status": "open"})


if __name__ == "__main__":
    unittest.main()

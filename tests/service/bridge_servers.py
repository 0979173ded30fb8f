"""Real servers for the tests of bridges, on loopback and with their data in the test's folder."""

import base64
import ctypes
import json
import os
import socket
import subprocess
import urllib.request
from pathlib import Path

from harness import PATIENCE, eventually

ZOOKEEPER_JAR = Path("/usr/share/java/zookeeper.jar")


def own_ports(case, count):
    """Returns ports that the kernel gives to no other program during the test. A server can still ask for
    one by its number, and until then it refuses connections."""
    sockets = [case.enterContext(socket.socket()) for _ in range(count)]
    for each in sockets:
        each.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        each.bind(("127.0.0.1", 0))
    return [each.getsockname()[1] for each in sockets]


def call(method, url, body):
    request = urllib.request.Request(url, body, method=method)
    with urllib.request.urlopen(request, timeout=PATIENCE) as response:
        return json.load(response)


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Server:
    """Has its address before it starts."""

    def __init__(self, case):
        self.case, self.ports = case, own_ports(case, 3)
        self.address = f"http://127.0.0.1:{self.ports[0]}"

    def start(self):
        log = self.case.enterContext(open("server.log", "w"))
        self.process = self.case.enterContext(subprocess.Popen(self.command(), stdout=log, stderr=log))
        self.case.addCleanup(self.process.kill)

        def is_ready():
            assert self.process.poll() is None, Path("server.log").read_text()
            try:
                self.put("ready", "yes")
                return True
            except OSError:
                return False

        eventually(is_ready)
        return self


class Etcd(Server):
    def command(self):
        urls = [f"--listen-client-urls={self.address}", f"--advertise-client-urls={self.address}"]
        return ["etcd", "--data-dir=etcd", *urls, "--listen-peer-urls=http://127.0.0.1:0"]

    def post(self, path, **body):
        return call("POST", f"{self.address}/v3/{path}", json.dumps(body).encode())

    def put(self, key, value):
        self.post("kv/put", key=encoded(key), value=encoded(value))

    def erase(self, key):
        self.post("kv/deleterange", key=encoded(key))

    def demand_login(self, password):
        self.post("auth/user/add", name="root", password=password)
        self.post("auth/user/grant", user="root", role="root")
        self.post("auth/enable")


class Consul(Server):
    def command(self):
        ports = [f"-{name}-port={port}" for name, port in zip(("http", "server", "serf-lan"), self.ports)]
        quiet = ["-serf-wan-port=-1", "-dns-port=-1", "-hcl=disable_update_check = true"]
        quick = "-hcl=performance { raft_multiplier = 1 }"
        server = ["-server", "-bootstrap-expect=1", "-bind=127.0.0.1", "-data-dir=consul"]
        return ["consul", "agent", *server, *ports, *quiet, quick]

    def put(self, key, value):
        call("PUT", f"{self.address}/v1/kv/{key}", value.encode())


class ZooKeeper(Server):
    def __init__(self, case):
        super().__init__(case)
        self.address = self.address.removeprefix("http://")

    def command(self):
        Path("zoo.cfg").write_text(
            "admin.enableServer=false\nclientPortAddress=127.0.0.1\n"
            f"clientPort={self.ports[0]}\ndataDir={os.getcwd()}/zookeeper\n"
        )
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        return ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/*", main, "zoo.cfg"]

    def put(self, key, value, login=b""):
        """Creates a node with ZooKeeper's client for C. With b"USER:PASSWORD", only that user has rights."""
        socket.create_connection(("127.0.0.1", self.ports[0])).close()
        client = ctypes.CDLL("libzookeeper_mt.so.2")
        client.zoo_set_debug_level(0)
        client.zookeeper_init.restype = ctypes.c_void_p
        handle = ctypes.c_void_p(client.zookeeper_init(self.address.encode(), None, 10_000, None, None, 0))
        if login:
            client.zoo_exists(handle, b"/", 0, None)  # Waits for the session.
            client.zoo_add_auth(handle, b"digest", login, len(login), None, None)
        rights = "ZOO_CREATOR_ALL_ACL" if login else "ZOO_OPEN_ACL_UNSAFE"
        acl = ctypes.byref(ctypes.c_int.in_dll(client, rights))
        code = client.zoo_create(handle, f"/{key}".encode(), value.encode(), len(value), acl, 0, None, 0)
        client.zookeeper_close(handle)
        if code not in (0, -110):  # The second means that the node exists.
            raise OSError(f"ZooKeeper answered {code}")


class MockKafka:
    """The brokers that come with librdkafka, in this process."""

    def __init__(self, case, *topics):
        self.library = ctypes.CDLL("librdkafka.so.1")
        configuration = self.pointer("conf_new")
        no_text = (None, ctypes.c_size_t(0))
        self.library.rd_kafka_conf_set(configuration, b"test.mock.num.brokers", b"1", *no_text)
        self.client = self.pointer("new", 0, configuration, *no_text)
        case.addCleanup(self.library.rd_kafka_destroy, self.client)
        cluster = self.pointer("handle_mock_cluster", self.client)
        for topic in topics:
            self.library.rd_kafka_mock_topic_create(cluster, topic.encode(), 1, 1)
        self.address = ctypes.string_at(self.pointer("mock_cluster_bootstraps", cluster)).decode()

    def pointer(self, name, *arguments):
        function = getattr(self.library, "rd_kafka_" + name)
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    def send(self, topic, key, value):
        handle = self.pointer("topic_new", self.client, topic.encode(), None)
        sizes = [ctypes.c_size_t(len(each or b"")) for each in (value, key)]
        copy = 2
        assert self.library.rd_kafka_produce(handle, 0, copy, value, sizes[0], key, sizes[1], None) == 0
        assert self.library.rd_kafka_flush(self.client, PATIENCE * 1000) == 0
        self.library.rd_kafka_topic_destroy(handle)

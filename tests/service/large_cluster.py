"""A hub with many keyspaces and devices, all of them real daemons. The disk of the last device is full."""

import http.client
import os
import socket
from pathlib import Path
from unittest import mock

from harness import BUILD, IS_SMALL, Daemon, eventually

KEYSPACES, DEVICES = (240, 12) if IS_SMALL else (10_000, 30)
DEVICES = int(os.environ.get("SYNCLINE_TEST_DEVICES", DEVICES))


class LargeCluster:
    """Each device holds its share of the keyspaces. `late_device` lacks a change of `late_keyspace`."""

    def __init__(self, case):
        self.devices = [f"till-{i:03}" for i in range(DEVICES)]
        self.keyspaces = sorted(f"till-{i % DEVICES:03}/day-{i // DEVICES:03}" for i in range(KEYSPACES))
        self.late_device, self.late_keyspace = self.devices[-1], self.keyspaces[-1]
        policy = "admin * read\n" + "".join(f"{name} {name}/* write\n" for name in self.devices)
        self.hub, self.tokens = case.secured_daemon(policy, ["admin", *self.devices])
        self.write(*self.keyspaces)
        full = Path("full").resolve()
        faults = {"LD_PRELOAD": str(BUILD / "tests/service/libfull_disk.so"), "SYNCLINE_FULL_DISK": str(full)}
        for name in self.devices:
            with mock.patch.dict(os.environ, faults if name == self.late_device else {}):
                proof = ["--authority", "authority.pem", "--token-file", f"{name}.token"]
                by_websocket = self.devices.index(name) % 2 == 1
                door = self.hub.url.replace("http", "ws", 1) if by_websocket else self.hub.address
                device = Daemon(case, name, "--attach", door, *proof)
        eventually(lambda: device.value("sold", keyspace=self.late_keyspace) == 1)
        eventually(lambda: self.get("/v1/peers", limit=1)["total"] == DEVICES)
        eventually(lambda: self.get("/v1/status", brief="")["equal"])
        # The charts begin at the daemon's first tick, and a fast machine gets here before it.
        eventually(lambda: self.get("/v1/status", brief="")["trends"]["writes_per_second"])
        full.touch()
        self.write(self.late_keyspace)
        eventually(lambda: self.get("/v1/keyspaces", trouble_first="", limit=1)["troubled"] == 1)

    def write(self, *keyspaces):
        connection = http.client.HTTPConnection("localhost")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.connect(f"{self.hub.folder}/socket")
            for keyspace in keyspaces:
                connection.request("POST", f"/v1/update?keyspace={keyspace}", '[{"counter":"sold","add":1}]')
                assert connection.getresponse().read() == b'{"repeated":false}\n'

    def get(self, path, caller="admin", **query):
        answer = self.hub.ask("GET", path, token=self.tokens[caller], **query)
        assert answer.status == 200, answer
        return answer.body

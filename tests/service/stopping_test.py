"""A daemon that stops answers what it has accepted; see docs/http.md."""

import contextlib
import http.client
import itertools
import json
import signal
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import PATIENCE, Case, Daemon, LocalConnection, eventually


def write_until_refused(daemon: Daemon, name: str) -> list[str]:
    """Returns the keys whose writes were acknowledged."""
    done: list[str] = []
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", daemon.port, timeout=PATIENCE)) as caller:
        with contextlib.suppress(OSError, http.client.HTTPException):
            for key in (f"{name}/{i}" for i in itertools.count()):
                caller.request("PUT", f"/v1/data?keyspace=shop&key={key}", '{"value":1}')
                with caller.getresponse() as response:
                    if response.status != 200:
                        break
                    response.read()
                done.append(key)
    return done


def is_listening(daemon: Daemon) -> bool:
    with socket.socket() as caller:
        return caller.connect_ex(("127.0.0.1", daemon.port)) == 0


class Stopping(Case):
    def begin(self, daemon: Daemon, method: str, target: str, body: str | None = None) -> LocalConnection:
        caller = self.enterContext(contextlib.closing(LocalConnection(daemon)))
        caller.request(method, target, body)
        return caller

    def test_exactly_the_acknowledged_writes_reach_the_other_hub(self) -> None:
        hub = Daemon(self, "hub")
        hub.cli("put", "shop", "first", "1")
        ways = {
            "term": lambda daemon: daemon.process.terminate(),
            "interrupt": lambda daemon: daemon.process.send_signal(signal.SIGINT),
            "ephemeral": lambda daemon: daemon.process.terminate(),
            "leave": lambda daemon: daemon.cli("leave", "--timeout", "50s"),
        }
        for way, stop in ways.items():
            with self.subTest(way), ThreadPoolExecutor(4) as pool:
                daemon = Daemon(self, way, "--join", hub.address, *(["--ephemeral"] * (way == "ephemeral")))
                self.addCleanup(daemon.process.kill)
                eventually(lambda: daemon.value("first"))
                callers = [pool.submit(write_until_refused, daemon, f"{way}/{i}") for i in range(4)]
                eventually(lambda: hub.value(f"{way}/3/1"))
                stop(daemon)
                self.assertEqual(daemon.process.wait(PATIENCE), 0)
                acknowledged = {key for caller in callers for key in caller.result()}
                if way in ("term", "interrupt"):  # A lasting hub has only a second for its hand-over.
                    daemon.start()
                    self.assertEqual(set(daemon.keys(prefix=way)), acknowledged)
                    daemon.stop()
                else:
                    self.assertEqual(set(hub.keys(prefix=way)), acknowledged)

    def test_waits_end_with_an_answer_and_later_writes_are_refused(self) -> None:
        daemon = Daemon(self, "a")
        daemon.cli("members", "add", "0123456789abcdef")
        daemon.cli("voters", "agreed/jobs", "--found")
        hold = "/v1/hold?keyspace=agreed/jobs&key=leader&ttl=5m&timeout=10m"
        holder = self.begin(daemon, "POST", hold)
        self.assertIn("lease", json.load(holder.getresponse()))
        rival = self.begin(daemon, "POST", hold)
        reader = self.begin(daemon, "GET", "/v1/data?keyspace=shop&fresh=10m")
        put = "/v1/data?keyspace=shop&key=k&confirm=all&timeout=10m"
        writer = self.begin(daemon, "PUT", put, '{"value":1}')
        eventually(lambda: daemon.value("k"))
        daemon.process.terminate()
        eventually(lambda: not is_listening(daemon))
        with contextlib.suppress(OSError):  # On a slow machine, the daemon has ended.
            holder.request("PUT", "/v1/data?keyspace=shop&key=late", '{"value":1}')
            self.assertEqual(holder.getresponse().status, 503)
        for caller, status in (writer, 504), (rival, 504), (reader, 503):
            with caller.getresponse() as response:
                self.assertEqual(response.status, status)
                self.assertIn("this daemon is stopping", json.load(response)["detail"])
        self.assertEqual(daemon.process.wait(PATIENCE), 0)
        daemon.start()
        self.assertEqual(list(daemon.keys()), ["k"])


unittest.main()

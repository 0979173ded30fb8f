#!/usr/bin/env python3
"""Compares logins and requests at a hub with ten grants and at one with a million."""

import argparse
import contextlib
import http.client
import json
import random
import re
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

RULES = {"p/{owner}/*": {"roles": {"owner": "manage", "editor": "write"}}}
UPGRADE = (
    b"GET /v1/peer HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
    b"Sec-WebSocket-Protocol: syncline\r\n\r\n"
)


def user(number: int) -> str:
    return f"u{number:07}"


def keyspace(number: int) -> str:
    """Ten users share each keyspace."""
    return f"p/o{number // 10:06}/1"


class Hub:
    def __init__(self, stack: contextlib.ExitStack, program: str, entries: int) -> None:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (folder / "app.json").write_text(json.dumps(RULES))
        command = [program, "serve", "--dev", "--data", f"{folder}/hub", "--rules", f"{folder}/app.json"]
        command += "--http 127.0.0.1:0 --listen 127.0.0.1:0 --log-level error".split()
        process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        stack.callback(process.terminate)
        assert process.stdout
        self._port = int(re.findall(r"http://127.0.0.1:(\d+)", process.stdout.readline())[0])
        self._http = http.client.HTTPConnection("127.0.0.1", self._port)
        self.change("")
        self.ask("PUT", f"data?keyspace={keyspace(0)}&key=k", {"value": 1})
        for first in range(0, entries, 2_000):
            self._fill(range(first, min(first + 2_000, entries), 10))
        assert self.ask("GET", "grants", token=self.token(user(entries - 1)))["grants"]

    def _fill(self, firsts: range) -> None:
        """Writes the keys of sync/grants/format.md, because a million requests would take too long."""
        maps: dict[str, dict[str, object]] = {}
        for first in firsts:
            name, users = keyspace(first), [user(first + i) for i in range(10)]
            maps["created/" + name.split("/")[1]] = {name: True}
            maps["keyspace/" + name] = dict.fromkeys(users, "1767225600000 editor")
            maps.update({"user/" + each: {name: "1767225600000 editor"} for each in users})
        puts = [{"put": key, "type": "lww_map", "value": value} for key, value in maps.items()]
        self.ask("POST", "update?keyspace=agreed/grants&timeout=5m", puts)

    def ask(self, method: str, resource: str, body: object = None, token: str = "") -> Any:
        headers = {"Authorization": "Bearer " + token} if token else {}
        self._http.request(method, "/v1/" + resource, None if body is None else json.dumps(body), headers)
        response = self._http.getresponse()
        answer = json.load(response)
        if response.status != 200:
            raise RuntimeError(answer)
        return answer

    def token(self, name: str) -> str:
        return str(self.ask("GET", "dev/token?user=" + name)["token"])

    def log_in(self, token: str) -> None:
        with socket.create_connection(("127.0.0.1", self._port)) as link, link.makefile("rb") as answer:
            link.sendall(UPGRADE)
            while answer.readline().strip():
                pass
            login = json.dumps({"token": token}).encode()
            link.sendall(bytes([0x81, 0x80 + len(login), 0, 0, 0, 0]) + login)
            assert answer.read(1) == b"\x81", "the login was refused"

    def read(self, token: str) -> None:
        self.ask("GET", f"data?keyspace={keyspace(0)}&key=k", token=token)

    def list_roles(self, token: str) -> None:
        self.ask("GET", "grants", token=token)

    def change(self, token: str) -> None:
        self.ask("PUT", f"grants?keyspace={keyspace(0)}&user={user(0)}&role=editor", token=token)


def compare(hubs: list[Hub], title: str, call: Callable[[Hub, str], None], users: list[str]) -> None:
    """The hubs take turns in a random order, so that both meet the same noise."""
    times: dict[Hub, list[float]] = {hub: [] for hub in hubs}
    for token in [hubs[0].token(name) for name in users]:
        for hub in random.sample(hubs, len(hubs)):
            began = time.perf_counter()
            call(hub, token)
            times[hub].append(time.perf_counter() - began)
    many, few = (statistics.median(times[hub]) * 1e6 for hub in hubs)
    print(f"{title:32}{few:10.0f}{many:10.0f}{many / few:8.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default="build/release/service/syncline")
    parser.add_argument("--entries", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=1_000)
    options = parser.parse_args()
    known = [user(number % 10) for number in range(options.rounds)]
    new = [user(number) for number in random.Random(1).sample(range(options.entries), 2 * options.rounds)]
    with contextlib.ExitStack() as stack:
        hubs = [Hub(stack, options.program, entries) for entries in (options.entries, 10)]
        print(f"{'median microseconds, by entries':32}{10:10}{options.entries:10}{'ratio':>8}")
        compare(hubs, "login", Hub.log_in, known)
        compare(hubs, "read of a key", Hub.read, known)
        compare(hubs, "first login of a user", Hub.log_in, new[::2])
        compare(hubs, "first request of a user", Hub.list_roles, new[1::2])
        compare(hubs, "change of a role", Hub.change, ["o000000"] * (options.rounds // 10 + 1))


if __name__ == "__main__":
    main()

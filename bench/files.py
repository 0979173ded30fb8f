#!/usr/bin/env python3
"""Sends files from a device to a hub, both daemons on Linux. Prints time, memory, and the delay of edits."""

import argparse
import contextlib
import hashlib
import http.client
import json
import os
import re
import socket
import statistics
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

MIB = 1 << 20
SLOW_BYTES_PER_SECOND = 125_000


class Daemon:
    def __init__(self, stack: contextlib.ExitStack, program: str, data: Path, *more: str) -> None:
        command = [program, "serve", "--data", str(data), *more]
        command += "--http 127.0.0.1:0 --log-level error".split()
        self._process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        stack.callback(self._process.terminate)
        assert self._process.stdout
        self._address = re.findall(r"http://([\d.:]+\d)", self._process.stdout.readline())[0]

    def ask(self, method: str, resource: str, body: Any = None, size: int = 0, **query: str) -> Any:
        with contextlib.closing(http.client.HTTPConnection(self._address, blocksize=MIB)) as connection:
            headers = {"Content-Length": str(size)} if size else {}
            connection.request(method, f"/v1/{resource}?{urlencode(query)}", body, headers)
            response = connection.getresponse()
            answer = json.load(response)
        if response.status not in (200, 404):
            raise RuntimeError(answer)
        return answer

    def attach(self, path: Path) -> str:
        with path.open("rb") as source:
            return str(self.ask("POST", "files", source, path.stat().st_size, keyspace="shop")["file"])

    def is_uploading(self, file: str) -> bool:
        status = self.ask("GET", "files", keyspace="shop", file=file, status="")
        if status["state"] not in ("unsent", "here"):
            raise RuntimeError(status)
        return bool(status["state"] == "unsent")

    def memory_mib(self, field: str) -> float:
        status = Path(f"/proc/{self._process.pid}/status").read_text()
        return int(re.findall(field + r":\s+(\d+)", status)[0]) / 1024


def write_random(path: Path, mib: int) -> Path:
    block = os.urandom(MIB)
    with path.open("wb") as out:
        for _ in range(mib):
            out.write(block)
        out.flush()
        os.fsync(out.fileno())
    return path


def seconds_to_hash_and_copy(path: Path) -> float:
    began, digest = time.perf_counter(), hashlib.sha256()
    with path.open("rb") as source, tempfile.TemporaryFile(dir=path.parent) as out:
        while block := source.read(MIB):
            digest.update(block)
            out.write(block)
        out.flush()
        os.fsync(out.fileno())
        return time.perf_counter() - began


def seconds_of_edit(device: Daemon, hub: Daemon) -> float:
    began, mark = time.perf_counter(), os.urandom(8).hex()
    device.ask("POST", "update", json.dumps([{"document": "note", "put": {"mark": mark}}]), keyspace="shop")
    while mark not in str(hub.ask("GET", "data", keyspace="shop")):
        time.sleep(0.005)
    return time.perf_counter() - began


def start_slow_link(stack: contextlib.ExitStack, address: str) -> str:
    """Forwards one connection at 1 Mbit/s. All else waits in the sockets, as it would in a router."""
    server = stack.enter_context(socket.create_server(("127.0.0.1", 0)))

    def forward(source: socket.socket, sink: socket.socket) -> None:
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError):
            while packet := source.recv(1500):
                time.sleep(len(packet) / SLOW_BYTES_PER_SECOND)
                sink.sendall(packet)

    def accept() -> None:
        near, far = server.accept()[0], socket.create_connection(("127.0.0.1", int(address.split(":")[1])))
        threading.Thread(target=forward, args=(near, far), daemon=True).start()
        forward(far, near)

    threading.Thread(target=accept, daemon=True).start()
    return f"127.0.0.1:{server.getsockname()[1]}"


def measure_large_file(device: Daemon, hub: Daemon, path: Path) -> None:
    baseline = seconds_to_hash_and_copy(path)
    seconds_of_edit(device, hub)
    before = {each: each.memory_mib("VmRSS") for each in (device, hub)}
    began = time.perf_counter()
    file = device.attach(path)
    attached = time.perf_counter()
    while device.is_uploading(file):
        time.sleep(0.05)
    ended = time.perf_counter()
    print(f"hashing and copying durably: {baseline:.2f} s")
    for label, seconds in ("device to hub", ended - attached), ("with attaching over HTTP", ended - began):
        print(f"{label}: {seconds:.2f} s, {seconds / baseline:.2f} times")
    for label, each in ("device", device), ("hub", hub):
        print(f"extra memory of the {label}: {each.memory_mib('VmHWM') - before[each]:.1f} MiB")


def measure_edits(device: Daemon, hub: Daemon, path: Path) -> None:
    alone = statistics.median(seconds_of_edit(device, hub) for _ in range(9))
    file = device.attach(path)
    began, delays = time.perf_counter(), []
    while device.is_uploading(file):
        delays.append(seconds_of_edit(device, hub) - alone)
        time.sleep(0.2)
    print(f"upload at 1 Mbit/s: {path.stat().st_size * 8e-6 / (time.perf_counter() - began):.2f} Mbit/s")
    print(f"added delay of an edit: median {statistics.median(delays):.2f} s, worst {max(delays):.2f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default="build/release/service/syncline")
    parser.add_argument("--mib", type=int, default=1024, help="the size of the large file")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        folder = Path(name)
        hub = Daemon(stack, options.program, folder / "hub", "--listen", "127.0.0.1:0")
        address = hub.ask("GET", "status")["address"]
        near = Daemon(stack, options.program, folder / "near", "--attach", address)
        measure_large_file(near, hub, write_random(folder / "large", options.mib))
        far = Daemon(stack, options.program, folder / "far", "--attach", start_slow_link(stack, address))
        measure_edits(far, hub, write_random(folder / "small", 1))


if __name__ == "__main__":
    main()

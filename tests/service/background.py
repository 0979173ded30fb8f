"""What goes on around a test in a real cluster: steady writes on all sides, delay, and the devices of users,
which come, sleep and have wrong clocks. tests/sim/delivery/background.h does the same in the simulator.
"""

import contextlib
import http.client
import itertools
import json
import queue
import signal
import socket
import threading
import time
from collections.abc import Callable
from pathlib import Path

from harness import BUILD, Case, Daemon

DELAY = 0.1  # Seconds, in each direction.
TRAFFIC = "traffic"  # The keyspace of the steady writes.


def clock_ahead(seconds: int) -> dict[str, str]:
    """Returns the variables for a daemon with a wrong clock."""
    library = str(BUILD / "tests/service/libwrong_clock.so")
    return {"LD_PRELOAD": library, "SYNCLINE_CLOCK_AHEAD": str(seconds)}


def run_beside(work: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


class Distance:
    """An address that leads to `port` with delay. While `port` is 0, it ends each connection."""

    def __init__(self, case: Case) -> None:
        self.port = 0
        self._listener = case.enterContext(socket.create_server(("127.0.0.1", 0)))
        case.addCleanup(self._listener.shutdown, socket.SHUT_RDWR)
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        run_beside(self._accept)

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                run_beside(self._serve, self._listener.accept()[0])

    def _serve(self, near: socket.socket) -> None:
        with near, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as far:
            back = run_beside(self._carry, far, near)
            self._carry(near, far)
            back.join()

    @staticmethod
    def _carry(source: socket.socket, sink: socket.socket) -> None:
        flights: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

        def read() -> None:
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    flights.put((time.monotonic() + DELAY, data))
            flights.put((0, b""))

        run_beside(read)
        never = threading.Event()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (flight := flights.get())[1]:
                never.wait(flight[0] - time.monotonic())
                sink.sendall(flight[1])
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class FarHub(Daemon):
    """A hub that its peers and devices reach only with delay. It takes the logins of --dev."""

    def __init__(
        self, case: Case, folder: str, *options: str, way: Distance | None = None, **variables: str
    ) -> None:
        self.way, self.web_way = way or Distance(case), Distance(case)
        super().__init__(case, folder, "--dev", "--advertise", self.way.address, *options, **variables)

    def start(self) -> None:
        # The daemon prints only the address that it tells its peers.
        # A bound socket that doesn't listen keeps the port from others, and lets the daemon have it.
        with socket.socket() as holder:
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.bind(("127.0.0.1", 0))
            port = holder.getsockname()[1]
            self.listen = f"127.0.0.1:{port}"
            super().start()
        self.way.port, self.web_way.port = port, self.port

    def stop(self) -> None:
        self.way.port = self.web_way.port = 0
        super().stop()


class Background:
    """Runs until stop(), or until the test ends. The devices attach to the first hub."""

    def __init__(self, case: Case, *hubs: FarHub) -> None:
        self.hubs = list(hubs)
        self.devices = []
        for user, lead in ("ada", 1_800), ("bob", -7_200):
            Path(f"{user}.token").write_text(hubs[0].ask("GET", "/v1/dev/token", user=user).body["token"])
            options = "--attach", f"ws://{hubs[0].web_way.address}", "--token-file", f"{user}.token"
            self.devices.append(Daemon(case, user, *options, **clock_ahead(lead)))
        self._ends = threading.Event()
        self._threads = [run_beside(self._write, self.hubs), run_beside(self._write, self.devices)]
        self._threads += [run_beside(self._roam, each, 2 + turn) for turn, each in enumerate(self.devices)]
        case.addCleanup(self.stop)

    def stop(self) -> None:
        """Ends the writes, and leaves all devices awake."""
        self._ends.set()
        for thread in self._threads:
            thread.join()

    def _write(self, daemons: list[Daemon]) -> None:
        for count in itertools.count():
            daemon = daemons[count % len(daemons)]
            connection = http.client.HTTPConnection("127.0.0.1", daemon.port, timeout=5)
            with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
                path = f"/v1/data?keyspace={TRAFFIC}&key={daemon.folder}"
                connection.request("PUT", path, json.dumps({"value": count}))
                connection.getresponse().read()
            if self._ends.wait(0.02):
                return

    def _roam(self, device: Daemon, seconds_awake: float) -> None:
        for is_replaced in itertools.cycle([False, True]):
            if self._ends.wait(seconds_awake):
                return
            device.process.send_signal(signal.SIGKILL if is_replaced else signal.SIGSTOP)
            self._ends.wait(1)
            if is_replaced:
                device.process.wait()
                device.start()
            else:
                device.process.send_signal(signal.SIGCONT)

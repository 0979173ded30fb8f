#!/usr/bin/env python3
"""A private PostgreSQL on loopback, in a temporary folder. The demo, the tests and the benchmark use it.

As a program, it runs the SQL files that it gets as arguments, prints its port or "none", and ends with its
standard input. SYNCLINE_POSTGRES may name the folder with PostgreSQL's programs.
"""

import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from types import TracebackType

ROOT = Path(__file__).resolve().parents[2]


def find_programs() -> Path | None:
    """Returns the folder that has PostgreSQL 15 or later."""
    named = os.environ.get("SYNCLINE_POSTGRES") or os.path.dirname(shutil.which("initdb") or "")
    if named:
        return Path(named)
    for root in (Path("/"), ROOT / "build" / "servers"):
        found = [each.parent for each in root.glob("usr/lib/postgresql/*/bin/initdb")]
        if recent := [each for each in found if float(each.parent.name) >= 15]:
            return max(recent)
    return None


class PrivatePostgres:
    """Its superuser `admin` needs no password. All other users need one."""

    def __init__(self, settings: Sequence[str] = (), primary: "PrivatePostgres | None" = None) -> None:
        programs = find_programs()
        if programs is None:
            raise FileNotFoundError("PostgreSQL 15 or later isn't installed")
        self.folder = Path(tempfile.mkdtemp(prefix="syncline-postgres-"))
        self._settings = settings
        self._process: subprocess.Popen[bytes] | None = None
        # PostgreSQL refuses to run as root.
        self._user = "nobody" if os.geteuid() == 0 else None
        if self._user:
            shutil.chown(self.folder, self._user)
        self._programs = self._within_reach(programs)
        # While this socket is bound, the kernel gives the port to no other program.
        self._socket = socket.socket()
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._socket.bind(("127.0.0.1", 0))
        self.port: int = self._socket.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        self.data = self.folder / "data"
        if primary:
            self._run("pg_basebackup", "-d", primary.url(), "-R", "-N", "-c", "fast")
        else:
            self._run("initdb", "-U", "admin", "-E", "UTF8", "--no-locale", "-N", "-A", "trust")
            rules = ["all admin 127.0.0.1/32 trust", "replication admin 127.0.0.1/32 trust"]
            rules.append("all all 127.0.0.1/32 scram-sha-256")
            (self.data / "pg_hba.conf").write_text("".join(f"host {rule}\n" for rule in rules))
        self.start()

    def _within_reach(self, programs: Path) -> Path:
        """Copies an unpacked server out of the checkout, which its user may be unable to read."""
        unpacked = ROOT / "build" / "servers"
        if not self._user or not programs.is_relative_to(unpacked):
            return programs
        for part in ("usr/lib/postgresql", "usr/share/postgresql"):
            ignore = shutil.ignore_patterns("bitcode", "man")
            shutil.copytree(unpacked / part, self.folder / part, symlinks=True, ignore=ignore)
        return self.folder / programs.relative_to(unpacked)

    def _program(self, name: str) -> str:
        return shutil.which(name, path=self._programs) or shutil.which(name) or name

    def _run(self, program: str, *arguments: str) -> None:
        words = [self._program(program), "-D", str(self.data), *arguments]
        subprocess.run(words, cwd=self.folder, user=self._user, check=True, stdout=subprocess.DEVNULL)

    def url(self, database: str = "postgres") -> str:
        return f"postgresql://admin@{self.address}/{database}"

    def start(self) -> None:
        settings = ["wal_level=logical", "unix_socket_directories=", "shared_buffers=64MB", *self._settings]
        words = [self._program("postgres"), "-D", str(self.data), "-h", "127.0.0.1", "-p", str(self.port)]
        with open(self.folder / "log", "ab") as log:
            words += [f"--{each}" for each in settings]
            self._process = subprocess.Popen(words, cwd=self.folder, user=self._user, stdout=log, stderr=log)
        until = time.monotonic() + 120
        while subprocess.run([self._program("pg_isready"), "-q", "-d", self.url()], check=False).returncode:
            if self._process.poll() is not None or time.monotonic() > until:
                raise RuntimeError("PostgreSQL didn't start:\n" + (self.folder / "log").read_text())
            select.select([], [], [], 0.05)

    def stop(self) -> None:
        """Stops the server like a crash."""
        if self._process:
            self._process.send_signal(signal.SIGQUIT)
            self._process.wait()
        self._process = None

    def process_id(self) -> int:
        assert self._process
        return self._process.pid

    def psql(self, sql: str, database: str = "postgres", options: Sequence[str] = ("-At",)) -> str:
        """Runs a script, and returns what it printed."""
        words = [self._program("psql"), "-Xq", *options, "-v", "ON_ERROR_STOP=1", "-d", self.url(database)]
        done = subprocess.run(words, input=sql, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(done.stderr)
        return done.stdout

    def __enter__(self) -> "PrivatePostgres":
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()
        self._socket.close()
        shutil.rmtree(self.folder)


if __name__ == "__main__":
    if find_programs():
        with PrivatePostgres() as server:
            for file in sys.argv[1:]:
                server.psql(Path(file).read_text())
            print(server.port, flush=True)
            sys.stdin.read()
    else:
        print("none")

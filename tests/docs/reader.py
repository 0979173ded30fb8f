"""Enters the commands of a page in the current folder, as its reader would, and compares what they print.

- A block after "Save this as `NAME`:" or "Save it as `NAME`:" is a file.
- Each command in a block of `sh` must exit with 0, unless its comment is `# exits with N`.
- A comment `# Prints: TEXT` has the output of its command. A block of `text` has the output of the other
  commands in the block before it.
- `COMMAND & NAME=$!` starts a server, and `kill $NAME; wait $NAME` stops it.

Outputs may differ in spaces, line breaks, times, sizes and ids, and `...` stands for any text. Servers get
other addresses than the page shows. A command that only asks is repeated until its answer is the page's.
"""

import os
import re
import select
import signal
import socket
import subprocess
import time
import unittest
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

PATIENCE = 90  # Seconds. Only a failing test waits so long.
SHOWN_PORTS = [first + last for first in "456789" for last in ("946", "947")]
QUESTION = re.compile(
    r"curl -s |syncline --data \w+ (status|doctor|delivery|scrub|last-copies|get|doc get|doc list)\b"
)
VARYING = re.compile(r"\b([\d.]+ (s|min)|\d+ kB|[0-9a-f]{8}|process \d+)\b")


def matches(shown: str, printed: str) -> bool:
    def plain(text: str) -> str:
        return "".join(VARYING.sub("#", text).split())

    pattern = ".*".join(re.escape(plain(part)) for part in shown.split("..."))
    return bool(re.fullmatch(pattern, plain(printed)))


def free_addresses() -> dict[str, str]:
    """Maps the page's addresses to free ones, in the same order.

    Their host is this process's own, so that no other test takes the port of a stopped server.
    """
    host = socket.inet_ntoa((127 << 24 | 1 << 23 | os.getpid()).to_bytes(4, "big"))
    with ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server((host, 0))) for _ in SHOWN_PORTS]
        ports = sorted(server.getsockname()[1] for server in servers)
    return {f"127.0.0.1:{shown}": f"{host}:{port}" for shown, port in zip(SHOWN_PORTS, ports)}


class Reader:
    def __init__(self, case: unittest.TestCase, server_variables: dict[str, str]) -> None:
        self._case = case
        self._server_variables = server_variables
        self._addresses = free_addresses()
        self._servers: dict[str, subprocess.Popen[bytes]] = {}

    def follow(self, page: str, events: dict[str, Callable[[], object]]) -> None:
        """`events` has phrases of the page, and what must happen when the reader comes to them."""
        page = re.sub(r"127\.0\.0\.1:\d{4}", lambda shown: self._addresses[shown[0]], page)
        blocks = re.findall(r"(.*?)```(\w+)\n(.*?)```(?:\s*```text\n(.*?)```)?", page, re.DOTALL)
        self._case.assertIn("sh", [language for _, language, _, _ in blocks])
        for prose, language, block, shown in blocks:
            for phrase in [phrase for phrase in events if phrase in prose]:
                events.pop(phrase)()
            self._case.assertNotEqual(language, "text", "no command prints this: " + block)
            if file := re.search(r"[Ss]ave\s+(?:this|it)\s+as\s+`(.+)`:\s*$", prose):
                Path(file[1]).write_text(block)
            elif language == "sh":
                self._enter(block, shown or "...")
        self._case.assertEqual(list(events), [], "the page lacks these phrases")

    def _enter(self, block: str, shown: str) -> None:
        commands = re.findall(r"for .*?\ndone|[^\n]+", block.replace("\\\n", ""), re.DOTALL)
        printed = ""
        for line in commands:
            command, _, comment = (part.strip() for part in line.partition(" # "))
            if start := re.fullmatch(r"(.*) &(?: (\w+)=\$!)?", command):
                self._start(start[1], start[2] or "")
            elif stop := re.fullmatch(r"(kill (-9 )?\$\w+; )?wait \$(\w+)", command):
                self._stop(stop[3], signal.SIGKILL if stop[2] else signal.SIGTERM if stop[1] else None)
            elif comment.startswith("Prints: "):
                self._run(command, 0, comment.removeprefix("Prints: "))
            else:
                status = int(comment.split()[-1]) if comment.startswith("exits with ") else 0
                printed += self._run(command, status, shown if line is commands[-1] else "...", printed)
        self._case.assertTrue(matches(shown, printed), f"{block}printed:\n{printed}")

    def _run(self, command: str, status: int, shown: str, before: str = "") -> str:
        until = time.monotonic() + PATIENCE
        while True:
            words = ["sh", "-c", "exec 2>&1\n" + command]
            done = subprocess.run(words, stdout=subprocess.PIPE, text=True, timeout=PATIENCE)
            if done.returncode == status and matches(shown, before + done.stdout):
                return done.stdout
            if not QUESTION.match(command) or time.monotonic() > until:
                printed = f"{before}{done.stdout}"
                self._case.fail(f"{command}\nexited with {done.returncode}, and printed:\n{printed}")
            select.select([], [], [], 0.25)

    def _start(self, command: str, name: str) -> None:
        if command.startswith("syncline serve") and "--http" not in command:
            command += f" --listen {self._addresses['127.0.0.1:7946']}"
            command += f" --http {self._addresses['127.0.0.1:7947']}"
        words = ["sh", "-c", "exec env " + command]
        server = subprocess.Popen(words, stdout=subprocess.PIPE, env=os.environ | self._server_variables)
        self._case.addCleanup(server.communicate)
        self._case.addCleanup(server.kill)
        self._servers[name] = server
        assert server.stdout
        has_started = select.select([server.stdout], [], [], PATIENCE)[0] and server.stdout.readline()
        self._case.assertTrue(has_started, command)

    def _stop(self, name: str, number: signal.Signals | None) -> None:
        server = self._servers.pop(name)
        if number:
            server.send_signal(number)
        self._case.assertEqual(server.wait(PATIENCE), -number if number == signal.SIGKILL else 0, name)

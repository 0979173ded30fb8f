"""Follows a tutorial in an empty folder, as its reader would after installing Syncline.

A block after "this as `NAME`:" is a file. A block of `sh` is run, and a block of `text` is what it must
print. Only the hub's ports differ from the page: the system chooses them.
"""

import re
import shlex
import signal
import subprocess
import tempfile
import unittest
from contextlib import closing
from pathlib import Path

SHOWN_ADDRESS = "127.0.0.1:7946"
PATIENCE = 300  # Seconds. Only a failing test waits so long.


class Terminals:
    """One terminal for the reader's commands, and one for the hub."""

    def __init__(self, folder: str, variables: dict[str, str]) -> None:
        self._options = {"cwd": folder, "env": variables, "text": True, "stdout": subprocess.PIPE}
        self._address = "127.0.0.1:0"
        self._hub: subprocess.Popen[str] | None = None

    def run(self, commands: str) -> str:
        words = ["sh", "-ec", commands.replace(SHOWN_ADDRESS, self._address)]
        done = subprocess.run(words, stderr=subprocess.PIPE, timeout=PATIENCE, **self._options)
        assert done.returncode == 0, commands + done.stdout + done.stderr
        return done.stdout

    def start_hub(self, command: str) -> None:
        assert self._hub is None, "the page starts a hub that is running"
        words = [*shlex.split(command), "--listen", self._address, "--http", "127.0.0.1:0"]
        self._hub = subprocess.Popen(words, stderr=subprocess.PIPE, **self._options)
        addresses = self._hub.stdout.readline()
        assert addresses, self._hub.stderr.read()
        self._address = addresses.split()[-1]

    def stop_hub(self) -> None:
        self._hub.send_signal(signal.SIGINT)
        self._hub.communicate(timeout=PATIENCE)
        self._hub = None

    def close(self) -> None:
        if self._hub:
            self._hub.kill()
            self._hub.communicate()


def follow(test: unittest.TestCase, page: Path, variables: dict[str, str]) -> None:
    _, _, text = page.read_text().partition("## Write the program")
    steps = re.findall(r"(.*?)```(\w+)\n(.*?)```", text, re.DOTALL)
    test.assertIn("text", [language for _, language, _ in steps])
    with tempfile.TemporaryDirectory() as folder, closing(Terminals(folder, variables)) as terminals:
        printed = ""
        for prose, language, block in steps:
            if "Stop the hub" in prose:
                terminals.stop_hub()
            if file := re.search(r"this as `(.+)`:\s*$", prose):
                Path(folder, file[1]).write_text(block)
            elif language == "text":
                test.assertEqual(printed, block)
            elif block.startswith("syncline serve"):
                terminals.start_hub(block)
            else:
                test.assertEqual(language, "sh")
                printed = terminals.run(block)

"""Runs cmake/install-servers on a system whose package tools are mocks."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "cmake" / "install-servers"
MOCKS = {
    "id": "echo 0",
    "dpkg-query": "exit 1",
    "dpkg-deb": 'echo "unpack $2" >> "$LOG"',
    "apt-get": 'case " $* " in *" $UNKNOWN "*) exit 100; esac; echo "$*" >> "$LOG"',
}


class Servers(unittest.TestCase):
    def install(self, unknown):
        """Returns what the script printed, and the words of the commands that succeeded."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("dirname", "env", "mkdir", "rm", "sed", "tr"):
            (folder / name).symlink_to(shutil.which(name))
        for name, body in MOCKS.items():
            (folder / name).write_text(f"#!/bin/sh\n{body}\n")
            (folder / name).chmod(0o755)
        variables = {"PATH": str(folder), "LOG": str(folder / "log"), "UNKNOWN": unknown}
        command = [SCRIPT, folder / "servers"]
        done = subprocess.run(command, env=variables, capture_output=True, text=True, check=True)
        return done.stderr, [line.split() for line in (folder / "log").read_text().splitlines()]

    def test_etcd_is_unpacked_and_never_installed(self):
        _, commands = self.install("nothing")
        verbs = [words[0] for words in commands if "etcd" in " ".join(words)]
        self.assertEqual(verbs, ["download", "unpack"])

    def test_an_unknown_package_is_named_and_stops_no_other(self):
        for unknown in ("chromium", "etcd-server"):
            printed, commands = self.install(unknown)
            self.assertEqual(printed, f"syncline: going on without what apt can't install here: {unknown}\n")
            self.assertTrue(any("zookeeper" in words for words in commands if "--simulate" not in words))


if __name__ == "__main__":
    unittest.main()

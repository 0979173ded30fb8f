"""What the tests share: a replica in a scratch folder, daemons, and programs in their own interpreter."""

import faulthandler
import os
import re
import select
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
from pathlib import Path

import syncline

ROOT = Path(__file__).resolve().parents[3]
BUILD = Path(os.environ.get("SYNCLINE_BUILD", ROOT / "build" / "release"))
PATIENCE = 60  # Seconds. Only a failing test waits so long.
# With `-X dev`, asyncio reports each step above 0.1 s. That measures how busy the machine is.
SLOW_STEP = re.compile(r"^Executing <.*> took [\d.]+ seconds\n", re.MULTILINE)


def eventually(condition):
    until = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < until, "the condition wasn't met in time"
        select.select([], [], [], 0.01)
    return result


def unreached_version():
    with syncline.open() as other:
        return other.keyspace("shop").write(lambda tx: tx.counter("n").add())


class Case(unittest.TestCase):
    def setUp(self):
        faulthandler.dump_traceback_later(3 * PATIENCE, exit=True)  # A hang shows where it is.
        self.addCleanup(faulthandler.cancel_dump_traceback_later)
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        self.db = self.open()
        self.shop = self.db.keyspace("shop")

    def open(self, *arguments, **options):
        db = syncline.open(*arguments, **options)
        self.addCleanup(db.close)
        return db

    def join(self, first, second, **options):
        options |= {"listen": "127.0.0.1:0", "tick_interval": 0.05}
        node = first.start_node(**options)
        return node, second.start_node(join=node.address, **options)

    def daemon(self, *options):
        """Starts a daemon with the folder "hub". Returns the line in which it names its addresses."""
        listen = [] if "--behind-proxy" in options else ["--listen", "127.0.0.1:0"]
        words = ["serve", "--data", "hub", "--http", "127.0.0.1:0", *listen, *options]
        process = subprocess.Popen(
            [BUILD / "service/syncline", *words], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        )
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        line = process.stdout.readline()
        if "--jwt-keys" in options:
            self.command("bootstrap")
        return line

    def command(self, *words):
        words = [BUILD / "service/syncline", "--data", "hub", *words]
        return subprocess.run(words, check=True, capture_output=True, text=True, timeout=PATIENCE).stdout

    def program(self, *parts, **variables):
        """Runs code, which must end with the status 0 and without a complaint. Returns what it printed."""
        code = "\n".join(map(textwrap.dedent, parts))
        words = [sys.executable, "-I", "-X", "dev", "-W", "ignore::DeprecationWarning", "-c", code]
        done = subprocess.run(
            words, capture_output=True, text=True, timeout=PATIENCE, env=os.environ | variables
        )
        self.assertEqual((done.returncode, SLOW_STEP.sub("", done.stderr)), (0, ""), done.stderr)
        return done.stdout

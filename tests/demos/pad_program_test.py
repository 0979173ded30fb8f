"""Uses pads like people do: types into a real terminal, tmux, and reads its screen."""

import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

BUILD = Path(os.environ.get("SYNCLINE_BUILD", "build/release")).resolve()
PAD, KEYS = str(BUILD / "demos" / "pad"), BUILD / "tools" / "syncline-keys"
PATIENCE = 60  # Seconds. Only a failing test waits so long.


def run(*words, **more):
    return subprocess.run(words, capture_output=True, encoding="utf-8", timeout=PATIENCE, **more)


def tmux(*words, **more):
    """Talks to the test's own server, whose socket is in the working folder."""
    environment = os.environ | {"LC_ALL": "C.UTF-8"}
    return run("tmux", "-S", "socket", "-f", os.devnull, *words, check=True, env=environment, **more).stdout


class Pad:
    def __init__(self, name, *options):
        command = shlex.join(["sh", "-c", f'echo $$ >{name}.pid; exec "$@"', "sh", PAD, f"{name}.db", *options])
        script = f'old=$(stty -g); {command}; echo "status $?"; [ $old = $(stty -g) ] && echo restored; exec cat'
        self.pane = tmux("new-session", "-dP", "-F", "#{pane_id}", "-x", "80", "-y", "10", "sh", "-c", script).strip()
        self.matches("alone|online")
        self.pid = int(Path(f"{name}.pid").read_text())

    def matches(self, pattern, *flags):
        """Waits until the screen has the pattern, and returns the match."""
        until = time.monotonic() + PATIENCE
        while not (found := re.search(pattern, screen := tmux("capture-pane", "-pt", self.pane, *flags))):
            assert time.monotonic() < until, f"{pattern!r} isn't on the screen {screen!r}"
            select.select([], [], [], 0.02)
        return found

    def shows(self, text):
        """Waits until exactly this text stands above the status line."""
        self.matches(rf"\A{re.escape(text)}\n+ .*\n\Z")

    def port(self):
        return self.matches(r"at 127.0.0.1:(\d+) ")[1]

    def press(self, *keys):
        tmux("send-keys", "-t", self.pane, *keys)

    def paste(self, text):
        tmux("load-buffer", "-", input=text)
        tmux("paste-buffer", "-pt", self.pane)

    def resize(self, columns, rows):
        tmux("resize-window", "-t", self.pane, "-x", str(columns), "-y", str(rows))


@unittest.skipUnless(shutil.which("tmux"), "tmux isn't installed")
class Pads(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.addCleanup(run, "tmux", "-S", "socket", "kill-server")

    def pair(self, text, *options):
        ada = Pad("ada", *options)
        bob = Pad("bob", "--join", ada.port(), *options)
        ada.paste(text)
        bob.shows(text)
        return ada, bob

    def test_cursors_are_visible_and_stay_beside_their_characters(self):
        ada, bob = self.pair("world")
        ada.press("Left", "Left")
        bob.press("hello ")
        bob.matches(r"(?s)hello wor\S*43ml\S*md.*43m ada", "-e")
        ada.shows("hello world")
        ada.press("-")
        bob.shows("hello wor-ld")

    def test_offline_edits_merge(self):
        ada, bob = self.pair("Buy milk")
        bob.press("C-o", *["Right"] * 4, "oat ")
        bob.matches("offline")
        ada.press(" and eggs")
        ada.shows("Buy milk and eggs")
        bob.shows("Buy oat milk")
        bob.press("C-o")
        ada.shows("Buy oat milk and eggs")
        bob.shows("Buy oat milk and eggs")

    def test_a_killed_pad_keeps_its_offline_edits_and_its_cursor(self):
        ada, bob = self.pair("tea")
        port = ada.port()
        bob.press("C-o", "green")
        bob.shows("greentea")
        os.kill(bob.pid, signal.SIGKILL)
        bob.matches("status 137")
        Pad("bob", "--join", port).press(" ")
        ada.shows("green tea")

    def test_undo_leaves_the_edits_of_others(self):
        ada, bob = self.pair("one")
        ada.press(" two three")
        bob.press("zero ")
        ada.shows("zero one two three")
        ada.press("C-z")
        bob.shows("zero one two")
        ada.press("C-z", "C-z", "C-z")
        bob.shows("zero")
        ada.press("C-y", "!")
        bob.shows("zero one!")

    def test_wide_and_combining_characters_survive_resizing(self):
        ada, bob = self.pair("a漢字🙂 cafe\u0301s")
        ada.resize(1, 1)
        ada.press("BSpace")
        bob.shows("a漢字🙂 cafe\u0301")
        ada.resize(6, 5)
        ada.shows("a漢字\n🙂 caf\ne\u0301")
        ada.press("BSpace", "Up", "Right", "Up", "DC")
        bob.shows("a字🙂 caf")

    def test_a_long_paste_scrolls_and_is_undone_at_once(self):
        ada, bob = self.pair("start")
        ada.paste("\n" + "long " * 4_000 + "\x03\nend")
        ada.matches("\nend\n")
        bob.matches("start\nlong long")
        ada.press("C-z")
        bob.shows("start")

    def test_ctrl_c_and_signals_restore_the_terminal(self):
        ada, bob = self.pair("x")
        ada.press("-H", "ff", "79", "03")  # An invalid byte, "y" and Ctrl-C.
        ada.matches(r"\Astatus 0\nrestored\n+\Z")
        bob.shows("x\ufffdy")
        os.kill(bob.pid, signal.SIGTERM)
        bob.matches(r"\Astatus 0\nrestored\n+\Z")
        self.assertEqual(run(PAD, "bob.db", "--print").stdout, "x\ufffdy")

    @unittest.skipUnless(KEYS.exists(), "syncline-keys isn't built")
    def test_only_pads_with_the_secret_get_the_text(self):
        run(KEYS, "secret", "pad.secret", check=True)
        ada, _ = self.pair("private", "--secret", "pad.secret")
        Pad("eve", "--join", ada.port()).matches(r"\A\n+ alone at \S+ \(")

    def test_wrong_usage_gets_advice(self):
        for words, status, advice in [
            ([], 2, "FILE is missing"),
            (["a.db", "--join"], 2, "--join needs a value"),
            (["a.db", "--print"], 1, "there is no file a.db"),
            (["a.db"], 1, "needs a terminal"),
        ]:
            done = run(PAD, *words)
            self.assertEqual(done.returncode, status)
            self.assertIn(advice, done.stderr)


if __name__ == "__main__":
    unittest.main()

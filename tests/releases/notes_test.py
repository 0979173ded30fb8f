"""Opens files with today's `notes` that the `notes` of release 0.1 wrote.

notes.json has what that program listed. a.db and b.db are two copies that have synced.
"""

import json
import re
import subprocess
import unittest
from pathlib import Path

from harness import BUILD, PATIENCE, Case, eventually, read_line

RELEASE = Path(__file__).resolve().parent / "3e036c1"
LISTED = json.loads((RELEASE / "notes.json").read_text())
NOTES = BUILD / "demos/notes"


def run(path, *lines):
    """Types the lines, and returns those that the program printed."""
    typed = "".join(line + "\n" for line in lines)
    done = subprocess.run([NOTES, path], input=typed, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0, done
    return [line.strip() for line in done.stdout.splitlines()]


def add(path, *texts):
    """Adds notes, each in a run of its own so that their times differ, and returns their marks."""
    return [run(path, f"add {text}")[0].split()[0] for text in texts]


def earlier_marks(path):
    return [line.split()[0] for line in LISTED[path]["list"]]


def texts(path):
    return [line[6:] for line in run(path, "list")]


class Notes(Case):
    def setUp(self):
        super().setUp()
        subprocess.run(["tar", "-xzf", RELEASE / "notes.tar.gz"], check=True)

    def sync(self, first, second):
        def ask(process, line):
            process.stdin.write(line.encode() + b"\n")
            return read_line(process)

        host = self.spawn(NOTES, first, stdin=subprocess.PIPE)
        address = re.search(r"127\.0\.0\.1:\d+", ask(host, "status"))[0]
        guest = self.spawn(NOTES, second, "--join", address, stdin=subprocess.PIPE)
        eventually(lambda: "copies are equal" in ask(guest, "sync"))
        for process in (guest, host):
            process.stdin.close()
            self.assertEqual(process.wait(PATIENCE), 0)

    def test_earlier_notes_are_shown_as_they_were(self):
        self.assertEqual(texts("tagged.db"), ["Buy milk  #shop  #today", "Call Bob"])
        for line in ("list", "list shop"):
            self.assertEqual(run("tagged.db", line), LISTED["tagged.db"][line])

    def test_each_command_works_on_earlier_notes(self):
        one, two, three = earlier_marks("a.db")
        four, five = add("a.db", "Four", "Five")
        run("a.db", f"edit {one} First", f"tag {two} x", f"tag {two} y", f"untag {two} x")
        run("a.db", f"move {five} 4")
        self.assertEqual(texts("a.db"), ["First", "Two  #y", "Three", "Five", "Four"])
        run("a.db", f"move {four} 2", f"move {one} 99")
        self.assertEqual(texts("a.db"), ["Four", "Two  #y", "Three", "Five", "First"])
        run("a.db", f"del {two}", f"edit {five} Fifth", f"del {four}", f"move {three} 2")
        self.assertEqual(texts("a.db"), ["Fifth", "Three", "First"])

    def test_two_copies_that_upgrade_apart_do_not_double_the_notes(self):
        one, two, three = earlier_marks("a.db")
        run("a.db", f"move {three} 1", f"edit {one} First", "add Of Ada")
        run("b.db", f"move {two} 1", f"tag {one} x", f"del {three}", "add Of Bob")
        self.sync("a.db", "b.db")
        self.assertEqual(texts("a.db"), texts("b.db"))
        self.assertCountEqual(texts("a.db"), ["First  #x", "Two", "Of Ada", "Of Bob"])
        run("a.db", f"move {two} 4", f"move {one} 4")
        self.assertEqual(texts("a.db")[2:], ["Two", "First  #x"])

    def test_concurrent_texts_of_an_earlier_note_stay_until_it_is_edited(self):
        self.assertEqual(run("conflict.db", "list"), LISTED["conflict.db"]["list"])
        self.assertCountEqual(run("conflict.db", "list")[1:], ["| Black tea", "| Green tea"])
        run("conflict.db", f"edit {earlier_marks('conflict.db')[0]} White tea")
        self.assertEqual(texts("conflict.db"), ["White tea"])


unittest.main()

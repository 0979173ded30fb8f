"""Opens files with today's `notes` that the `notes` of 3e036c1 wrote."""

import re
import subprocess
import unittest

from harness import BUILD, PATIENCE, Case, eventually, read_line

EARLIER = BUILD / "tests/releases/programs/3e036c1/notes"
TODAY = BUILD / "demos/notes"


def run(program, path, *lines):
    """Types the lines, and returns those that the program printed."""
    typed = "".join(line + "\n" for line in lines)
    done = subprocess.run([program, path], input=typed, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0, done
    return [line.strip() for line in done.stdout.splitlines()]


def add(program, path, *texts):
    """Adds notes, each in a run of its own so that their times differ, and returns their marks."""
    return [run(program, path, f"add {text}")[0].split()[0] for text in texts]


def texts(path):
    return [line[6:] for line in run(TODAY, path, "list")]


class Notes(Case):
    def sync(self, program, first, second):
        def ask(process, line):
            process.stdin.write(line.encode() + b"\n")
            return read_line(process)

        host = self.spawn(program, first, stdin=subprocess.PIPE)
        address = re.search(r"127\.0\.0\.1:\d+", ask(host, "status"))[0]
        guest = self.spawn(program, second, "--join", address, stdin=subprocess.PIPE)
        eventually(lambda: "copies are equal" in ask(guest, "sync"))
        for process in (guest, host):
            process.stdin.close()
            self.assertEqual(process.wait(PATIENCE), 0)

    def test_earlier_notes_are_shown_as_they_were(self):
        milk, gone, _ = add(EARLIER, "a.db", "Buy milk", "Gone", "Call Bob")
        run(EARLIER, "a.db", f"tag {milk} shop", f"tag {milk} today", f"del {gone}")
        self.assertEqual(texts("a.db"), ["Buy milk  #shop  #today", "Call Bob"])
        for line in ("list", "list shop"):
            self.assertEqual(run(TODAY, "a.db", line), run(EARLIER, "a.db", line))

    def test_each_command_works_on_earlier_notes(self):
        one, two, three = add(EARLIER, "a.db", "One", "Two", "Three")
        four, five = add(TODAY, "a.db", "Four", "Five")
        run(TODAY, "a.db", f"edit {one} First", f"tag {two} x", f"tag {two} y", f"untag {two} x")
        run(TODAY, "a.db", f"move {five} 4")
        self.assertEqual(texts("a.db"), ["First", "Two  #y", "Three", "Five", "Four"])
        run(TODAY, "a.db", f"move {four} 2", f"move {one} 99")
        self.assertEqual(texts("a.db"), ["Four", "Two  #y", "Three", "Five", "First"])
        run(TODAY, "a.db", f"del {two}", f"edit {five} Fifth", f"del {four}", f"move {three} 2")
        self.assertEqual(texts("a.db"), ["Fifth", "Three", "First"])

    def test_two_copies_that_upgrade_apart_do_not_double_the_notes(self):
        one, two, three = add(EARLIER, "a.db", "One", "Two", "Three")
        self.sync(EARLIER, "a.db", "b.db")
        run(TODAY, "a.db", f"move {three} 1", f"edit {one} First", "add Of Ada")
        run(TODAY, "b.db", f"move {two} 1", f"tag {one} x", f"del {three}", "add Of Bob")
        self.sync(TODAY, "a.db", "b.db")
        self.assertEqual(texts("a.db"), texts("b.db"))
        self.assertCountEqual(texts("a.db"), ["First  #x", "Two", "Of Ada", "Of Bob"])
        run(TODAY, "a.db", f"move {two} 4", f"move {one} 4")
        self.assertEqual(texts("a.db")[2:], ["Two", "First  #x"])

    def test_concurrent_texts_of_an_earlier_note_stay_until_it_is_edited(self):
        (mark,) = add(EARLIER, "a.db", "Tea")
        self.sync(EARLIER, "a.db", "b.db")
        run(EARLIER, "a.db", f"edit {mark} Green tea")
        run(EARLIER, "b.db", f"edit {mark} Black tea")
        self.sync(EARLIER, "a.db", "b.db")
        self.assertEqual(run(TODAY, "a.db", "list"), run(EARLIER, "a.db", "list"))
        self.assertCountEqual(run(TODAY, "a.db", "list")[1:], ["| Black tea", "| Green tea"])
        run(TODAY, "a.db", f"edit {mark} White tea")
        self.assertEqual(texts("a.db"), ["White tea"])


unittest.main()

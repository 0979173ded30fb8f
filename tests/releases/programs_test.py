"""Runs the programs of release 0.8, which were compiled against this tree."""

import re
import subprocess
import unittest
from pathlib import Path

from harness import BUILD, PATIENCE, Case, Daemon

RELEASE = Path(__file__).resolve().parent / "79eb2261"
PROGRAMS = BUILD / "tests/releases/programs"
LIBRARY = BUILD / "bindings/libsyncline.so.0"


class Programs(Case):
    def output_of(self, *words: str | Path) -> str:
        done = subprocess.run(words, capture_output=True, text=True, timeout=4 * PATIENCE)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def test_the_examples_print_what_their_comments_say(self) -> None:
        for name in "cpp/guide.cc cpp/types.cc cpp/health.cc cpp/cluster.cc c/health.c c/cluster.c".split():
            with self.subTest(name):
                self.setUp()  # Gives each program an empty folder.
                promised = " ".join(re.findall(r"// Prints: (.*)", (RELEASE / name).read_text()))
                self.assertTrue(promised)
                self.assertEqual(self.output_of(PROGRAMS / name.split(".")[0]).split(), promised.split())

    def test_the_other_programs_pass_their_own_checks(self) -> None:
        for name, printed in [
            ("cpp/open_orders", "Desk lamp"),
            ("cpp/own_type", "ada gives 4 stars, bob 5"),
            ("cpp/readme_example", '1 1\n{"order/7":{"item":"tea"},"stock/tea":9}\n'),
            ("cpp/records", 'paid\norder/7 {"note":"ring twice","status":"paid","total":20.0}\njob 1\n'),
            ("cpp/sessions", '"user":"ada"}'),
            ("cpp/transport_example", ""),
            ("cpp/under_faults", ""),
            ("c/calls", '{"id":1,"error":"aborted","code":16,'),
            ("c/order", '{"lines":["tea","jam"],"status":"open"}\n'),
            ("c/query", '{"columns":["key"],"rows":[["order/7"]]}\n'),
            ("c/sessions", '"user":"ada"}'),
            ("c/shop", '{"cart":["apples"],"sold":2}\n'),
        ]:
            with self.subTest(name):
                self.assertIn(printed, self.output_of(PROGRAMS / name))

    def test_the_tutorial_syncs_two_devices(self) -> None:
        todo, hub = PROGRAMS / "cpp/todo", Daemon(self, "hub")
        for command in ("add", "vote", "done"):
            self.output_of(todo, "laptop.db", command, "milk")
        for device in ("laptop.db", "tablet.db"):
            self.output_of(todo, device, "sync", hub.address)
        self.assertEqual(self.output_of(todo, "tablet.db", "list"), "[x] milk, votes: 1\n")

    def test_the_program_with_a_bridge_runs(self) -> None:
        if not (PROGRAMS / "cpp/bridge").exists():
            self.skipTest("the bridge to Kafka wasn't built")
        self.assertEqual(self.output_of(PROGRAMS / "cpp/bridge"), "")

    def test_no_c_symbol_is_missing(self) -> None:
        promised = set((RELEASE / "c/symbols.txt").read_text().split())
        exported = self.output_of("nm", "--dynamic", "--defined-only", "--format=just-symbols", LIBRARY)
        self.assertIn("sl_node_start", promised)
        self.assertEqual(promised - {name.split("@")[0] for name in exported.split()}, set())


unittest.main()

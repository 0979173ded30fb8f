"""Runs the programs of earlier releases, which were compiled against this tree."""

import re
import subprocess
import sys
import unittest
from pathlib import Path

from harness import BUILD, PATIENCE, Case, Daemon

FIXTURES = Path(__file__).resolve().parent
PROGRAMS = BUILD / "tests/releases/programs"
LIBRARY = BUILD / "bindings/libsyncline.so.0"


class Programs(Case):
    def output_of(self, *words):
        done = subprocess.run(words, capture_output=True, text=True, timeout=4 * PATIENCE)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def test_the_programs_of_both_releases_pass_their_own_checks(self):
        for release in ("3e036c1", "8abbbd8"):
            for name, printed in [
                ("types", ""),
                ("offline_app", "5 apples left"),
                ("own_type", "ada gives 4 stars, bob 5"),
                ("edge_service", "3 sold, known on both nodes"),
                ("under_faults", ""),
                ("readme_example", ""),
                ("transport_example", ""),
                ("cart", ""),
                ("feed", ""),
            ]:
                with self.subTest(release=release, name=name):
                    self.assertIn(printed, self.output_of(PROGRAMS / release / name))

    def test_the_programs_of_0_3_pass_their_own_checks(self):
        for name in ("readme_example", "kitchen", "open_orders"):
            self.assertTrue(self.output_of(PROGRAMS / "f8f9ec6" / name))
        self.assertIn('["tea","jam"]', self.output_of(PROGRAMS / "f8f9ec6/order"))
        self.assertIn("order/7", self.output_of(PROGRAMS / "f8f9ec6/query"))

    def test_the_examples_of_0_4_print_what_they_did(self) -> None:
        promised = " ".join(re.findall(r"// Prints: (.*)", (FIXTURES / "dd37bd61/docs/types.cc").read_text()))
        self.assertEqual(self.output_of(PROGRAMS / "dd37bd61/types").split(), promised.split())
        for name in ("features", "c_features"):
            self.assertRegex(self.output_of(PROGRAMS / "dd37bd61" / name), r'^picture {.*"user":"ada"')

    def test_the_tutorial_of_0_4_syncs_two_devices(self) -> None:
        todo, hub = PROGRAMS / "dd37bd61/todo", Daemon(self, "hub")
        for command in ("add", "vote", "done"):
            self.output_of(todo, "laptop.db", command, "milk")
        for device in ("laptop.db", "tablet.db"):
            self.output_of(todo, device, "sync", hub.address)
        self.assertEqual(self.output_of(todo, "tablet.db", "list"), 'milk {"done":true,"votes":1}\n')

    def test_the_examples_of_0_5_print_what_they_did(self) -> None:
        for name, printed in [
            ("readme_example", '"paid":true,"place":[151.2,-33.9]}\n9 in stock\n'),
            ("records", 'paid\norder/7 {"note":"ring twice","status":"paid","total":20.0}\njob 1\n'),
            ("calls", '{"id":1,"error":"aborted","code":16,'),
        ]:
            self.assertIn(printed, self.output_of(PROGRAMS / "8b2dff44" / name))

    def test_the_tutorial_of_0_5_syncs_two_devices(self) -> None:
        todo, hub = PROGRAMS / "8b2dff44/todo", Daemon(self, "hub")
        for command in ("add", "vote", "done"):
            self.output_of(todo, "laptop.db", command, "milk")
        for device in ("laptop.db", "tablet.db"):
            self.output_of(todo, device, "sync", hub.address)
        self.assertEqual(self.output_of(todo, "tablet.db", "list"), "[x] milk, votes: 1\n")

    def check_features(self, release: str) -> None:
        for name, source in (("features", "docs/features.cc"), ("c_features", "bindings/features.c")):
            promised = re.findall(r"// Prints: (.*)", (FIXTURES / release / source).read_text())
            self.assertEqual(self.output_of(PROGRAMS / release / name).splitlines(), promised)

    def test_the_examples_of_0_6_print_what_they_did(self) -> None:
        self.check_features("22c77f3c")

    def test_the_examples_of_0_7_print_what_they_did(self) -> None:
        self.check_features("dfa49882")

    def test_the_first_notebook_passes_its_tour(self):
        self.assertIn("at once", self.output_of(PROGRAMS / "3e036c1/notes", "--tour"))

    def test_the_story_about_analytics_links(self):
        # Its whole story takes too long without optimisation.
        self.assertIn("Eight shops", self.output_of(PROGRAMS / "8abbbd8/analytics", "--help"))

    def test_the_program_with_a_bridge_runs(self):
        if not (PROGRAMS / "8abbbd8/bridge").exists():
            self.skipTest("the bridge to Kafka wasn't built")
        self.assertEqual(self.output_of(PROGRAMS / "8abbbd8/bridge"), "")

    def test_the_examples_of_the_c_interface_print_what_they_did(self):
        self.assertEqual(self.output_of(PROGRAMS / "8abbbd8/shop"), '{"cart":["apples"],"sold":2}\n')
        script = FIXTURES / "8abbbd8/bindings/examples/two_replicas.py"
        printed = self.output_of(sys.executable, script, LIBRARY)
        self.assertEqual(printed, '{"cart":["apples","bread"],"sold":3}\n')

    def test_no_c_symbol_is_missing(self):
        promised = {name for path in FIXTURES.glob("*/c_symbols.txt") for name in path.read_text().split()}
        exported = self.output_of("nm", "--dynamic", "--defined-only", "--format=just-symbols", LIBRARY)
        self.assertIn("sl_node_start", promised)
        self.assertEqual(promised - {name.split("@")[0] for name in exported.split()}, set())


unittest.main()

"""What .ci/release-check repeats. A script stands in for make."""

import json
import os
import sys
import unittest

from scratch import ScratchCase

MAKE = """#!/bin/sh
echo "$2" >>build/ran
echo "$@" >build/arguments
[ ! -e "build/during-$2" ] || . "./build/during-$2"
"""
PROJECT = {
    ".gitignore": "build\n__pycache__\n",
    "bin/make": MAKE,
    "core/sum.cc": "",
    "bench/sum.cc": '#include "tests/support/data.h"\n',
    "bindings/js/package.json": "",
    "docs/guide.md": "",
    "docs/http.md": "",
    "tests/store/page_test.cc": '// See "docs/http.md".\nread(root + "/docs/guide.md");\n',
    "tests/support/data.h": "",
}


class ReleaseCheck(ScratchCase):
    def setUp(self):
        super().setUp()
        self.copy(".ci/release-check", ".ci/release_steps.py", ".ci/source_tree.py")
        for name, text in PROJECT.items():
            self.write(name, text)
        self.must("git", "init", "-q")
        self.commit()

    def commit(self):
        self.must("sh", "-c", "git add . && git -c user.name=t -c user.email=t commit -qm t")

    def steps(self, *targets):
        """Returns the status, and the steps that ran."""
        self.write("build/ran", "")
        status, self.output = self.call(sys.executable, ".ci/release-check", *targets)
        return status, (self.root / "build/ran").read_text().split()

    def test_repeats_what_failed_and_an_unknown_step_after_any_change(self):
        self.write("build/during-two", "false")
        self.assertEqual(self.steps("one", "two", "three"), (1, ["one", "two", "three"]))
        self.write("build/during-two", "true")
        self.assertEqual(self.steps("one", "two", "three"), (0, ["two"]))
        self.assertEqual(self.steps("one", "two", "three"), (0, []))
        for name in ("new.cc", "docs/http.md"):
            self.write(name, "changed\n")
            self.assertEqual(self.steps("one", "two", "three"), (0, ["one", "two", "three"]))

    def test_runs_the_mutants_and_hides_the_names_of_steps_from_make(self):
        status, ran = self.steps()
        self.assertEqual((status, ran.count("mutants")), (0, 1))
        self.assertIn("ARGS=", (self.root / "build/arguments").read_text().split())

    def test_forgets_only_the_steps_that_read_a_changed_file(self):
        targets = ["test-newest", "asan-wide", "bench-build"]
        readers = {
            "docs/http.md": ["test-newest"],
            "docs/guide.md": ["test-newest", "asan-wide"],
            "core/format.md": ["test-newest"],
            "tests/store/page_test.cc": ["test-newest", "asan-wide"],
            "bench/new.cc": ["test-newest", "bench-build"],
            "tests/support/data.h": targets,
            "tests/store/CMakeLists.txt": targets,
            "core/sum.cc": targets,
            "new_folder/file": targets,
            "tests/new_folder/file": targets,
        }
        self.steps(*targets)
        for name, expected in readers.items():
            with self.subTest(name):
                self.write(name, "changed\n")
                self.assertEqual(self.steps(*targets), (0, expected))
        (self.root / "core/sum.cc").unlink()
        self.assertEqual(self.steps(*targets), (0, targets))
        self.commit()
        self.assertEqual(self.steps(*targets), (0, []))

    def test_the_step_that_installs_from_git_also_reads_the_last_commit(self):
        self.write("core/sum.cc", "changed\n")
        self.steps("python-test-git")
        self.commit()
        self.assertEqual(self.steps("python-test-git"), (0, ["python-test-git"]))
        self.write("docs/http.md", "changed\n")
        self.commit()
        self.assertEqual(self.steps("python-test-git"), (0, []))

    def test_an_edit_during_a_step_is_no_pass(self):
        for edit in ("echo changed >core/sum.cc", "echo other >core/sum.cc; echo changed >core/sum.cc"):
            with self.subTest(edit):
                self.write("build/during-asan-wide", edit)
                self.assertEqual(self.steps("asan-wide"), (1, ["asan-wide"]))
                self.assertIn("doesn't count, because core/sum.cc changed", self.output)
        self.write("build/during-asan-wide", "echo changed >docs/http.md")
        self.assertEqual(self.steps("asan-wide"), (0, ["asan-wide"]))

    def test_an_edit_during_a_later_step_is_no_success(self):
        self.write("build/during-bench-build", "echo changed >docs/guide.md")
        self.assertEqual(self.steps("asan-wide", "bench-build")[0], 1)
        self.assertEqual(self.steps("asan-wide", "bench-build"), (0, ["asan-wide"]))

    def test_a_step_may_write_the_version_into_the_npm_package_again(self):
        self.write("build/during-web-test-webkit", "touch bindings/js/package.json")
        self.assertEqual(self.steps("web-test-webkit"), (0, ["web-test-webkit"]))

    @unittest.skipUnless("SYNCLINE_BUILD" in os.environ, "SYNCLINE_BUILD names no build")
    def test_the_labels_keep_out_the_tests_that_steps_count_as_not_run(self):
        # In a folder of its own, CTest doesn't overwrite the logs of the run that this test is part of.
        self.write("build/CTestTestfile.cmake", f'subdirs("{os.environ["SYNCLINE_BUILD"]}")')
        listed = json.loads(self.must("ctest", "--test-dir", "build", "--show-only=json-v1"))["tests"]
        labels = {test["name"]: [] for test in listed}
        for test in listed:
            labels[test["name"]] += [each["value"] for each in test["properties"] if each["name"] == "LABELS"]
        self.assertEqual(labels["tidy_test"], [["slow"]])
        for name in labels.keys() & {"docs_test", "docs_generated_test"}:
            self.assertEqual(labels[name], [["slow"]], name)
        for subject in "bridges", "kubernetes", "postgres_apps":
            self.assertIn("slow", labels.get(f"service_{subject}_test", [["slow"]])[0], subject)


if __name__ == "__main__":
    unittest.main()

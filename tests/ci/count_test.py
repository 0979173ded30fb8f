"""The last lines and the exit status of .ci/run. CTest is real, and scripts stand in for the builds."""

import unittest

from scratch import ScratchCase

TESTS = {
    "passes": "add_test(NAME true)",
    "fails": "add_test(NAME false)",
    "skips": 'add_test(NAME sh -c "exit 77")\nset_tests_properties(NAME PROPERTIES SKIP_RETURN_CODE 77)',
    "is disabled": "add_test(NAME true)\nset_tests_properties(NAME PROPERTIES DISABLED ON)",
    "fails a check": r'add_test(NAME sh -c "echo a.cc:7: Failure; echo Value of: x; exit 1")',
    "is missing": "add_test(NAME /no/such/program)",
}


class Count(ScratchCase):
    def setUp(self):
        super().setUp()
        self.copy(".ci/run", "cmake/run-tests")
        installers = ("cmake/install-packages", "cmake/install-java-server", ".ci/install-linters")
        for program in (*installers, "bindings/js/toolchain/install", "bin/micromamba"):
            self.write(program, "#!/bin/sh\n")
        packages = ("python-test", "web-test", "kotlin-test", "scenarios", "save-search", "site-test")
        builds = ("partners-build", "tests-build", "asan-core-build", "web-build")
        for step in (*builds, *packages, "lint", "warnings"):
            self.write(f"steps/{step}", "#!/bin/sh\n")
        self.write("bin/make", '#!/bin/sh\nexec "steps/$1"\n')
        for step in ("test", "test-searches", "asan-core"):
            self.give_tests(step, "passes")

    def give_tests(self, step, *kinds):
        tests = [TESTS[kind].replace("NAME", f"t{number}") for number, kind in enumerate(kinds)]
        self.write(f"suites/{step}/CTestTestfile.cmake", "\n".join(tests))
        self.write(f"steps/{step}", f"#!/bin/sh\nexec cmake/run-tests --test-dir suites/{step}\n")

    def ending(self):
        status, output = self.call(".ci/run")
        return status, *output.splitlines()[-2:]

    def test_the_end_names_each_failed_check(self):
        self.give_tests("test", "fails a check")
        _, output = self.call(".ci/run")
        self.assertIn("failed check: t0: a.cc:7: Failure Value of: x", output.splitlines()[-5:])

    def test_a_step_ends_with_its_verdict(self):
        verdicts = {
            ("passes", "skips", "is disabled"): "PASSED: 1 passed, 0 failed, 2 skipped",
            ("passes", "fails", "is missing"): "FAILED: 1 passed, 2 failed, 0 skipped (t1, t2)",
            (): "FAILED: 0 passed, 0 failed, 0 skipped (CTest ended with status 8)",
        }
        for kinds, verdict in verdicts.items():
            self.give_tests("test", *kinds)
            self.assertEqual(self.call("steps/test")[1].splitlines()[-1], verdict)

    def test_skips_with_one_reason_share_a_line(self):
        self.give_tests("test", *["skips"] * 5)
        ending = self.must(".ci/run").rpartition("\n== ")[2]
        skips = [line for line in ending.splitlines() if line.startswith("skipped: ")]
        self.assertEqual(skips, ["skipped: no reason given (5 cases of t0, t1, t2 and 2 more)"])

    def test_background_steps_run_one_after_the_other(self):
        order = ["tests-build", "asan-core-build", "lint"]
        for step in order:
            self.write(f"steps/{step}", f"#!/bin/sh\necho {step} >>order; cmake --help; echo end >>order\n")
        self.must(".ci/run")
        self.assertEqual((self.root / "order").read_text().split()[::2], order)

    def test_adds_up_the_steps(self):
        self.give_tests("test", "passes", "passes")
        self.assertEqual(self.ending(), (0, "0 skipped", "4 passed, 0 failed"))

    def test_counts_the_tests_of_the_npm_package(self):
        self.write("steps/web-test", "#!/bin/sh\necho '10 passed, 2 failed, 1 skipped'\nexit 1\n")
        self.assertEqual(self.ending(), (1, "1 skipped", "13 passed, 2 failed"))

    def test_a_skipped_test_has_not_passed(self):
        self.give_tests("test", "passes", "skips", "skips")
        self.give_tests("asan-core", "passes", "is disabled")
        self.assertEqual(self.ending(), (0, "3 skipped", "3 passed, 0 failed"))

    def test_counts_each_failed_test_once_and_goes_on(self):
        self.give_tests("test", "passes", "fails", "skips", "is missing")
        self.assertEqual(self.ending(), (1, "1 skipped", "3 passed, 2 failed"))

    def test_a_step_that_fails_without_a_test_is_a_failure(self):
        passed_despite = {
            "cmake/install-packages": 0,
            "cmake/install-java-server": 3,
            "steps/partners-build": 3,
            "steps/tests-build": 3,
            "steps/warnings": 3,
            "steps/asan-core-build": 3,
            "steps/test": 2,
            "steps/test-searches": 2,
            "steps/asan-core": 2,
            "steps/web-build": 3,
            "steps/python-test": 3,
            "steps/web-test": 3,
            "steps/kotlin-test": 3,
            "steps/site-test": 3,
            "steps/lint": 3,
        }
        for program, passed in passed_despite.items():
            with self.subTest(program):
                sound = (self.root / program).read_text()
                self.write(program, "#!/bin/sh\nexit 2\n")
                ending = self.ending()
                self.write(program, sound)
                self.assertEqual(ending, (1, "0 skipped", f"{passed} passed, 1 failed"))


if __name__ == "__main__":
    unittest.main()

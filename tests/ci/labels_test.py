"""What CTest makes of the tests that cmake/SynclineTests.cmake defines: their verdicts and their labels."""

import json
import re
import unittest

from scratch import ROOT, ScratchCase

# The variable's name stands in two parts, or this test would itself get the label `scaled`.
SCALE = "SYNCLINE_TEST" + "_SCALE"
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(scratch LANGUAGES CXX)
enable_testing()
find_package(GTest REQUIRED CONFIG)
set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)
include("{ROOT}/cmake/SynclineTargets.cmake")
include("{ROOT}/cmake/SynclineTests.cmake")
function(syncline_private_flags)
endfunction()
"""
CPP_CASES = """
#include <gtest/gtest.h>
#include <unistd.h>
TEST(Case, skips) { GTEST_SKIP() << "a program is missing"; }
TEST(Case, passes) {}
TEST(Case, fails) { FAIL(); }
TEST(Case, crashes) { std::abort(); }
TEST(Case, fails_at_exit) { std::atexit([] { _exit(1); }); }
TEST(Case, exits_with_77) { std::exit(77); }
"""
PYTHON_CASES = """
import atexit, os, unittest
class Case(unittest.TestCase):
    def skips(self): self.skipTest("a program is missing")
    def passes(self): pass
    def fails(self): print("\\nOK (skipped=1)"); self.fail()
    def crashes(self): os.kill(os.getpid(), 9)
    def fails_at_exit(self): atexit.register(os._exit, 1)
    def exits_with_77(self): os._exit(77)
unittest.main(defaultTest=os.environ["CASES"].split(":"))
"""
VERDICTS = {
    "passes": "Passed",
    "skips": "Skipped",
    "skips passes": "Passed",
    "skips fails": "Failed",
    "skips crashes": "Failed",
    "skips fails_at_exit": "Failed",
    "exits_with_77": "Failed",
}


class Labels(ScratchCase):
    def configure(self, tests):
        self.write("CMakeLists.txt", PROJECT + tests)
        self.must("cmake", "-G", "Ninja", "-B", "build")

    def properties(self, build, name):
        """Returns the values of one property, by the names of the tests that have it."""
        tests = json.loads(self.must("ctest", "--test-dir", build, "--show-only=json-v1"))["tests"]
        pairs = [(test["name"], each) for test in tests for each in test.get("properties", [])]
        return {test: each["value"] for test, each in pairs if each["name"] == name}

    def test_a_skipped_case_hides_no_failure(self):
        self.write("cases.cc", CPP_CASES)
        self.write("cases.py", PYTHON_CASES)
        self.configure("syncline_test(cpp SOURCES cases.cc MAY_SKIP)\nsyncline_python_test(python cases.py)")
        self.must("ninja", "-C", "build", "cpp")
        for cases, verdict in VERDICTS.items():
            with self.subTest(cases):
                names = ":".join(f"Case.{case}" for case in cases.split())
                choice = [f"GTEST_FILTER={names}", f"CASES={names}"]
                status, output = self.call("env", *choice, ROOT / "cmake/run-tests", "--test-dir", "build")
                self.assertEqual(re.findall(r"Test +#\d+: \w+ \.+[ *]+(\w+)", output), [verdict, verdict])
                self.assertEqual(status != 0, verdict == "Failed")
                if verdict != "Failed":
                    expected = ["a program is missing (2 cases of cpp, python)"] if "skips" in cases else []
                    self.assertEqual(re.findall(r"^skipped: (.*)", output, re.M), expected)

    def test_joined_tests_run_each_case_once(self):
        self.copy("tests/support/joined_main.cc")
        for name in "ab":
            self.write(f"{name}_test.cc", f"#include <gtest/gtest.h>\nTEST(Case, {name}) {{}}\n")
        self.configure("""
            set(SYNCLINE_JOIN_TESTS ON)
            set(CMAKE_UNITY_BUILD ON)
            syncline_join_tests(both a b)
            syncline_test(a SOURCES a_test.cc)
            syncline_test(b SOURCES b_test.cc)""")
        self.must("ninja", "-C", "build", "both")
        output = self.must("ctest", "--test-dir", "build", "-V")
        self.assertEqual(sorted(re.findall(r"(\d): \[ +OK \] Case.(\w)", output)), [("1", "a"), ("2", "b")])

    def test_a_test_that_reads_the_scale_is_labelled(self):
        self.copy("tests/support/scale.h")
        self.write("tests/world.h", '#include "tests/world.h"\n#include "tests/support/scale.h"  // Why.\n')
        self.write("direct.cc", '#include "tests/support/scale.h"\n')
        self.write("indirect.cc", '#include "tests/world.h"\n')
        self.write("plain.cc", "#include <string>\n")
        self.write("reads.py", f'os.environ["{SCALE}"]\n')
        self.write("plain.py", "import os\n")
        self.configure("""
            syncline_test(direct SOURCES plain.cc direct.cc LABELS slow)
            syncline_test(indirect SOURCES indirect.cc)
            syncline_test(plain SOURCES plain.cc)
            syncline_python_test(python_reads reads.py)
            syncline_python_test(python_plain plain.py)""")
        expected = {"direct": ["scaled", "slow"], "indirect": ["scaled"], "python_reads": ["scaled"]}
        self.assertEqual(self.properties("build", "LABELS"), expected)

    def test_the_small_build_leaves_out_only_the_programs_of_full_tests(self):
        self.write("main.cc", "")
        self.write("searches/CMakeLists.txt", """
            syncline_test(search SOURCES ../main.cc LABELS full)
            syncline_test(example SOURCES ../main.cc)
            add_executable(helper ../main.cc)""")
        self.write("bench/CMakeLists.txt", "add_executable(benchmark ../main.cc)")
        self.configure("""
            add_subdirectory(searches)
            add_subdirectory(bench EXCLUDE_FROM_ALL)
            add_custom_target(small)
            syncline_depend_on_all_but_full(small "${PROJECT_SOURCE_DIR}")""")

        def programs(target):
            steps = self.must("ninja", "-C", "build", "-n", target)
            linked = re.findall(r"Linking CXX executable \w+/(\w+)", steps)
            return sorted(set(linked) - {"syncline_test_headers"})

        self.assertEqual(programs("small"), ["example", "helper"])
        self.assertEqual(programs("all"), ["example", "helper", "search"])

    def test_no_test_of_ours_is_skipped_by_its_output_alone(self):
        lists = [*ROOT.glob("tests/**/CMakeLists.txt"), *ROOT.glob("tests/**/*.cmake")]
        self.assertGreater(len(lists), 10)
        self.assertEqual([path for path in lists if "SKIP_REGULAR_EXPRESSION" in path.read_text()], [])


if __name__ == "__main__":
    unittest.main()

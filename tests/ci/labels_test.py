"""What CTest makes of the tests that cmake/SynclineTests.cmake defines: their verdicts and their labels."""

import re
import unittest

from scratch import ROOT, ScratchCase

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
TEST(Case, skips) { GTEST_SKIP(); }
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
    "skips passes": "Skipped",
    "skips fails": "Failed",
    "skips crashes": "Failed",
    "skips fails_at_exit": "Failed",
    "exits_with_77": "Failed",
}


class Labels(ScratchCase):
    def configure(self, tests):
        self.write("CMakeLists.txt", PROJECT + tests)
        self.must("cmake", "-G", "Ninja", "-B", "build")

    def test_a_skipped_case_hides_no_failure(self):
        self.write("cases.cc", CPP_CASES)
        self.write("cases.py", PYTHON_CASES)
        self.configure("syncline_test(cpp SOURCES cases.cc MAY_SKIP)\nsyncline_python_test(python cases.py)")
        self.must("ninja", "-C", "build", "cpp")
        for cases, verdict in VERDICTS.items():
            with self.subTest(cases):
                names = ":".join(f"Case.{case}" for case in cases.split())
                choice = [f"GTEST_FILTER={names}", f"CASES={names}"]
                status, output = self.call("env", *choice, "ctest", "--test-dir", "build")
                self.assertEqual(re.findall(r"Test +#\d+: \w+ \.+[ *]+(\w+)", output), [verdict, verdict])
                self.assertEqual(status != 0, verdict == "Failed")

    def test_no_test_of_ours_is_skipped_by_its_output_alone(self):
        lists = [*ROOT.glob("tests/**/CMakeLists.txt"), *ROOT.glob("tests/**/*.cmake")]
        self.assertGreater(len(lists), 10)
        self.assertEqual([path for path in lists if "SKIP_REGULAR_EXPRESSION" in path.read_text()], [])


if __name__ == "__main__":
    unittest.main()

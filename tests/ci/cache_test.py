"""cmake/compile lets two checkouts share objects, never gives an outdated one, and keeps warnings."""

import os
import shutil
import unittest
from unittest import mock

from scratch import ROOT, ScratchCase

PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(scratch LANGUAGES CXX)
find_program(SYNCLINE_CCACHE ccache)
include(cmake/SynclineLauncher.cmake)
add_executable(app main.cc other.cc)
target_include_directories(app PRIVATE "${PROJECT_SOURCE_DIR}")
target_precompile_headers(app PRIVATE <common.h>)
set_target_properties(app PROPERTIES UNITY_BUILD ON)
"""
SOURCES = {
    "CMakeLists.txt": PROJECT,
    "common.h": "#pragma once\ninline int common() { return 1; }\n",
    "main.cc": '#include "common.h"\nint other();\nint main() { return common() + other(); }\n',
    "other.cc": "int other() { return 10; }\n",
}


@unittest.skipUnless(shutil.which("ccache"), "ccache is missing")
class Cache(ScratchCase):
    def setUp(self):
        super().setUp()
        others = {name: value for name, value in os.environ.items() if not name.startswith("CCACHE_")}
        own = {"CCACHE_DIR": f"{self.root}/cache"}
        self.enterContext(mock.patch.dict(os.environ, others | own, clear=True))

    def check_out(self, folder, compiler):
        for name, text in SOURCES.items():
            self.write(f"{folder}/{name}", text)
        for name in "compile", "SynclineLauncher.cmake":
            self.write(f"{folder}/cmake/{name}", (ROOT / "cmake" / name).read_text())
        options = ["-GNinja", f"-DCMAKE_CXX_COMPILER={compiler}", "-DCMAKE_CXX_COMPILER_WORKS=ON"]
        self.must("cmake", "-S", folder, "-B", f"{folder}/build/release", *options)

    def build_and_run(self, folder):
        """Returns the program's result, and how many objects came from the cache."""
        self.must("ccache", "--zero-stats")
        self.must("ninja", "-C", f"{folder}/build/release")
        counts = dict(line.split() for line in self.must("ccache", "--print-stats").splitlines())
        return self.call(f"{folder}/build/release/app")[0], int(counts["direct_cache_hit"])

    def warnings(self, folder):
        return self.call("make", "-s", "-C", folder, "-f", ROOT / "cmake/make/tests.mk", "warnings")

    def test_a_second_checkout_reuses_objects_until_their_sources_change(self):
        for compiler in filter(shutil.which, ("g++", "clang++-14")):
            with self.subTest(compiler):
                first, second = f"{compiler}/first", f"{compiler}/second"
                self.check_out(first, compiler)
                self.assertEqual(self.build_and_run(first), (11, 0))
                shutil.rmtree(self.root / first)
                self.check_out(second, compiler)
                self.assertEqual(self.build_and_run(second), (11, 1))
                self.write(f"{second}/common.h", SOURCES["common.h"].replace("1", "2"))
                self.assertEqual(self.build_and_run(second), (12, 0))
                self.write(f"{second}/other.cc", SOURCES["other.cc"].replace("10", "20"))
                self.assertEqual(self.build_and_run(second), (22, 0))

    def test_a_checkout_with_a_space_in_its_path_misleads_no_other(self):
        for folder in "the first", "second":
            self.check_out(folder, "g++")
            self.assertEqual(self.build_and_run(folder)[0], 11)
        self.write("second/other.cc", SOURCES["other.cc"].replace("10", "20"))
        self.assertEqual(self.build_and_run("second")[0], 21)

    def test_a_warning_fails_also_from_the_cache_until_it_is_repaired(self):
        for folder, hits in ("first", 0), ("second", 1):
            self.check_out(folder, "g++")
            self.write(f"{folder}/other.cc", "#warning careful\n" + SOURCES["other.cc"])
            self.assertEqual(self.build_and_run(folder), (11, hits))
            status, output = self.warnings(folder)
            self.assertNotEqual(status, 0)
            self.assertRegex(output, "other.cc:1:.*careful")
        self.write("second/other.cc", SOURCES["other.cc"])
        self.build_and_run("second")
        self.assertEqual(self.warnings("second"), (0, ""))


if __name__ == "__main__":
    unittest.main()

"""What `make check` chooses, runs and reports. The project is in C, and a script stands in for lint."""

import json
import re
import sys
import unittest

from scratch import ScratchCase

PRESET = {"name": "quick", "generator": "Ninja", "binaryDir": "${sourceDir}/build/quick"}
PRESET["cacheVariables"] = {"CMAKE_C_COMPILER_FORCED": "ON"}
MAIN = "int main(void) { return 0; }\n"
NOTES = "tests/daemon/" + "notes.md"  # In two parts, because docs_test looks for each page that we name.
PROJECT = {
    ".gitignore": "build\n__pycache__\n",
    "CMakePresets.json": json.dumps({"version": 6, "configurePresets": [PRESET]}),
    "CMakeLists.txt": """
        cmake_minimum_required(VERSION 3.25)
        project(scratch C)
        enable_testing()
        include_directories(.)
        function(c_test name library)
          add_executable(${name} ${name}.c)
          target_link_libraries(${name} ${library})
          add_test(NAME ${name} COMMAND ${name})
          set_tests_properties(${name} PROPERTIES TIMEOUT 300 ${ARGN})
        endfunction()
        function(script_test name)
          add_test(NAME ${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
          set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 ${ARGN})
        endfunction()
        foreach(folder core daemon tests/core tests/daemon tests/ci)
          add_subdirectory(${folder})
        endforeach()""",
    "core/CMakeLists.txt": "add_library(core sum.c)",
    "core/sum.h": "int sum(void);\n",
    "core/sum.c": '#include "core/sum.h"\nint sum(void) { return 0; }\n',
    "daemon/CMakeLists.txt": "add_executable(served serve.c)\ntarget_link_libraries(served core)",
    "daemon/serve.c": '#include "core/sum.h"\nint main(void) { return sum(); }\n',
    "tests/core/CMakeLists.txt": """
        c_test(long_test core TIMEOUT 900)
        c_test(sum_test core)
        c_test(search_test core LABELS full)""",
    "tests/core/long_test.c": MAIN,
    "tests/core/sum_test.c": '#include "core/sum.h"\nint main(void) { return sum(); }\n',
    "tests/core/search_test.c": MAIN + 'const char* page = "docs/limits.md";\n',
    "tests/daemon/CMakeLists.txt": """
        script_test(serving_test)
        script_test(paging_test)
        script_test(waiting_test LABELS slow)
        c_test(docs_test "")""",
    "tests/daemon/starter.py": """import pathlib, subprocess
BUILD = pathlib.Path(__file__).parents[2] / "build/quick"
subprocess.check_call(BUILD / "daemon" / "served")
""",
    "tests/daemon/serving_test.py": '"""Follows docs/http.md."""\nimport starter\n',
    "tests/daemon/waiting_test.py": "import starter\n",
    "tests/daemon/paging_test.py": 'PAGE = "docs/guide.md"\n',
    "tests/daemon/docs_test.c": MAIN,
    "tests/ci/CMakeLists.txt": "script_test(script_test LABELS slow)",
    "tests/ci/script_test.py": 'SCRIPT = ".ci/script"\n',
    "docs/guide.md": "",
    "docs/http.md": "",
    "docs/limits.md": "",
    "core/format.md": "",
    NOTES: "",
    "bindings/js/src/README.md": "",
    "bindings/js/README.md": "",
    ".ci/script": "",
    ".ci/install-linters": "#!/bin/sh\n",
    ".ci/lint": """#!/bin/sh
if [ "$1" = --list ]; then echo core/sum.c; else shift 2; ! grep untidy "$@"; fi
""",
}
COMMIT = "git add . && git -c user.name=t -c user.email=t commit -qm t"


class Check(ScratchCase):
    def setUp(self):
        super().setUp()
        self.copy(".ci/check", ".ci/build_graph.py", ".ci/check_plan.py", ".ci/source_tree.py")
        self.copy("cmake/make/check.mk", "cmake/run-tests")
        for name, text in PROJECT.items():
            self.write(name, text)
        self.write("bin/python3", f'#!/bin/sh\nexec "{sys.executable}" "$@"\n')
        self.must("sh", "-c", f"git init -q -b main && {COMMIT}")

    def check(self, *variables):
        """Returns the status, and the lines of the report by their titles."""
        make = ["env", "-u", "MAKEFLAGS", "make", "-f", "cmake/make/check.mk", "-o", "deps-clang", "JOBS=1"]
        status, self.output = self.call(*make, "check", *variables)
        report = {}
        for title, names in re.findall(r"^([\w ,]+): (.*)", self.output.replace("\n  ", " "), re.MULTILINE):
            report.setdefault(title, []).append(names)
        return status, report

    def plan(self, *variables):
        status, report = self.check("ARGS=--list", *variables)
        self.assertEqual(status, 0, self.output)
        return report.get("would run", []), report.get("no test is known for", [])

    def test_chooses_by_the_kind_of_file(self):
        plans = {
            "core/sum.c": ["sum_test", "long_test", "lint of core/sum.c"],
            "core/sum.h": ["sum_test", "long_test", "the build of served"],
            "core/CMakeLists.txt": ["sum_test", "long_test"],
            "tests/core/search_test.c": ["search_test"],
            "daemon": ["serving_test"],
            "tests/daemon/starter.py": ["serving_test"],
            "tests/daemon/waiting_test.py": ["waiting_test"],
            "docs/guide.md": ["paging_test", "docs_test"],
            "docs/http.md": ["docs_test"],
            "docs/limits.md": ["docs_test"],
            "core/format.md": ["docs_test"],
            NOTES: ["docs_test"],
            "bindings/js/src/README.md": ["docs_test"],
            "bindings/js/README.md": ["docs_test", "make web-test"],
            ".ci/script": ["script_test"],
            "CMakeLists.txt": ["sum_test"],
        }
        for name, expected in plans.items():
            with self.subTest(name):
                self.assertEqual(self.plan(f"FILES={name}"), (expected, []))

        for name in "bindings/js/new.ts", "bindings/kotlin/New.kt", "bindings/python/tests/new_test.py":
            self.write(name, "")
        untested = ["core/unlisted.c", "core/unused.h", "notes.txt", "tests/daemon/unlisted_test.py"]
        for name in untested:
            self.write(name, "")
        packages = ["make python-test ARGS='new_test'", "make web-test", "make kotlin-test"]
        self.assertEqual(self.plan(), (packages, [", ".join(untested)]))

    def test_finds_the_changed_files(self):
        status, report = self.check()
        self.assertEqual(status, 0)
        self.assertRegex(report["check"][0], "^no file has changed, so nothing ran")
        self.must("sh", "-c", f"git checkout -qb work && git mv docs/http.md notes.txt && {COMMIT}")
        self.write("new.txt", "")
        status, report = self.check()
        self.assertEqual(status, 0)
        self.assertEqual(report["no test is known for"], ["new.txt"])
        self.assertEqual(report["check"], ["nothing was checked"])
        since_main = ["docs/http.md, new.txt, notes.txt"]
        self.assertEqual(self.check("SINCE=main", "ARGS=--list")[1]["changed"], since_main)
        self.must("git", "branch", "-qu", "main")
        self.assertEqual(self.check("ARGS=--list")[1]["changed"], since_main)
        for mistake in "SINCE=nowhere", "FILES=nowhere":
            self.assertNotEqual(self.check(mistake)[0], 0)
            self.assertIn("nowhere", self.output)

    def test_passes_only_if_builds_tests_and_lint_pass(self):
        self.write("core/sum.c", "int sum(void) { return 1 - 1; }\n")
        status, report = self.check()
        self.assertEqual(status, 0, self.output)
        self.assertEqual(report["passed"], ["sum_test, long_test, lint of core/sum.c"])
        left = report["left to CI, although they use a changed file"]
        self.assertEqual(left, ["search_test, serving_test, waiting_test"])
        self.assertRegex(self.output, r"(?s)sum_test \.+ +Passed.*Linking C executable tests/core/long_test")

        faults = {
            "int sum(void) { return 0; }  // untidy\n": "lint of core/sum.c",
            "int sum(void) { return 1; }\n": "sum_test",
            "int sum(void) { return\n": "the build of tests",
        }
        for text, part in faults.items():
            with self.subTest(part):
                self.write("core/sum.c", text)
                status, report = self.check()
                self.assertNotEqual(status, 0)
                self.assertEqual((report["FAILED"][-1], report["check"]), (part, ["FAILED"]))
        not_run = report["not run"][0].split(", ")
        self.assertCountEqual(not_run, ["sum_test", "long_test", "lint of core/sum.c"])

    def test_builds_the_programs_of_a_script_and_names_skipped_tests(self):
        self.write("tests/daemon/paging_test.py", "raise SystemExit(77)\n")
        self.write("daemon/serve.c", MAIN)
        status, report = self.check()
        self.assertEqual((status, report["passed"]), (0, ["serving_test"]))
        self.assertEqual(report["skipped"][-1], "paging_test")
        self.write("daemon/serve.c", "int main(void) { return 1; }\n")
        self.assertEqual(self.check()[1]["FAILED"][-1], "serving_test")
        self.write("daemon/CMakeLists.txt", "add_executable(")
        status, report = self.check()
        self.assertNotEqual(status, 0)
        self.assertEqual(report["check"], ["FAILED, because CMake can't configure the build"])


if __name__ == "__main__":
    unittest.main()

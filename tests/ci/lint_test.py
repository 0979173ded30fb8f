"""Which files .ci/lint checks, and what it finds. The project has no history, like an export."""

import shutil
import unittest

from scratch import ROOT, ScratchCase

TOOLS = ("clang++-14", "clang-format-14", "clang-tidy-22", "flake8", "mypy")
LINTERS = ROOT / "build/linters"
MISSING = "a linter is missing: `make lint` installs them"
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(scratch LANGUAGES C CXX)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
add_library(old net/old.cc)
add_custom_target(syncline_generated)
"""
UNTIDY = "typedef int Number;\n"
UNFORMATTED = "int  number;\n"


@unittest.skipUnless(all(map(shutil.which, TOOLS)), MISSING)
class Lint(ScratchCase):
    def setUp(self):
        super().setUp()
        self.copy(".ci/lint", ".clang-format", ".clang-tidy", ".flake8", "CMakePresets.json")
        self.write("CMakeLists.txt", PROJECT)
        self.write(".ci/older_sources.txt", ".ci/lint\nnet/old.cc\nnet/old.h\nold.py\n")
        self.write("net/old.cc", UNTIDY + UNFORMATTED)
        self.write("net/old.h", UNTIDY + UNFORMATTED)
        self.write("old.py", "import os\n")

    def test_leaves_out_older_files_and_fixtures(self):
        self.write("net/new.cc", '#include "net/old.h"\n')
        self.write("tests/releases/79eb2261/app.cc", UNTIDY)
        self.write("tests/releases/79eb2261/app.py", "import os\n")
        self.write("build/release/generated.cc", UNTIDY)
        self.assertEqual(self.must(".ci/lint"), "lint: 1 C++ files, clean\n")

    def test_finds_each_kind_of_fault_in_new_files(self):
        faults = {
            "net/unformatted.cc": (UNFORMATTED, "clang-format"),
            "tests/net/untidy_test.cc": (UNTIDY, "modernize-use-using"),
            "net/peers/included.h": (UNTIDY, "modernize-use-using"),
            "net/peers/alone.h": (UNTIDY, "modernize-use-using"),
            "net/broken.cc": ("int number = unknown;\n", "clang-diagnostic-error"),
            "tests/unused_test.py": ("import os\n", "F401"),
            "tools/untyped": ("#!/usr/bin/env python3\ndef run(x):\n    return x\n", "no-untyped-def"),
            "tools/also_untyped": ("#!/usr/bin/env python3\ndef run(x):\n    pass\n", "no-untyped-def"),
        }
        for name, (text, _) in faults.items():
            self.write(name, text)
        self.write("net/includes.cc", '#include "net/peers/included.h"\n')
        self.write("tests/untyped_test.py", "def run(x):\n    return x\n")
        status, output = self.call(".ci/lint")
        self.assertEqual(status, 1)
        for name, (_, finding) in faults.items():
            self.assertRegex(output, f"{name}:.*{finding}")
        self.assertNotIn("untyped_test.py", output)

    @unittest.skipUnless((LINTERS / "node_modules/installed").exists(), MISSING)
    def test_finds_faults_in_scripts_and_workflows(self):
        (self.root / "build").mkdir()
        (self.root / "build/linters").symlink_to(LINTERS)
        self.write("service/dashboard/view.js", "document.title = process.title;\n")
        self.write("bench/peer.mjs", "process.title = document.title;\n")
        self.write("tools/unquoted", "#!/bin/sh\nls $1\n")
        self.write("packaging/new.postinst", "#!/usr/bin/env bash\nls $1\n")
        self.write(".github/workflows/ci.yml", "on: push\njobs:\n  check:\n    steps:\n      - run: ls\n")
        status, output = self.call(".ci/lint")
        self.assertEqual(status, 1)
        self.assertRegex(output, "view.js\n.*'process' is not defined.*\n\n")
        self.assertRegex(output, "peer.mjs\n.*'document' is not defined.*\n\n")
        self.assertRegex(output, "tools/unquoted:2:.*SC2086")
        self.assertRegex(output, "new.postinst:2:.*SC2086")
        self.assertRegex(output, 'ci.yml:3:.*"runs-on" section is missing')

    def test_sources_that_are_read_together_keep_their_own_findings(self):
        names = [f"net/{letter}.cc" for letter in "abcde"]
        self.write("CMakeLists.txt", f"{PROJECT}add_library(new {' '.join(names)})\n")
        for name in names:
            self.write(name, f"int {name[4]};\n")
        self.assertEqual(self.must(".ci/lint"), "lint: 5 C++ files, clean\n")
        self.write("net/b.cc", "int a;\n")
        self.assertRegex(self.must(".ci/lint"), r"twice: redefinition of 'a'.*\nlint: 5 C\+\+ files, clean")
        self.write("net/b.cc", "int b;\n")
        self.write("net/d.cc", "int d;\n" + UNTIDY)
        status, output = self.call(".ci/lint")
        self.assertEqual(status, 1)
        self.assertRegex(output, "net/d.cc:2:.*modernize-use-using")

    def test_a_source_keeps_its_definitions_beside_those_of_another_target(self):
        targets = "add_library(a net/a.cc)\nadd_library(b net/b.cc)\n"
        self.write("CMakeLists.txt", PROJECT + targets + "target_compile_definitions(b PRIVATE WITH_B)\n")
        self.write("net/a.cc", "int a;\n")
        self.write("net/b.cc", f"#ifdef WITH_B\n{UNTIDY}#endif\n")
        self.assertRegex(self.call(".ci/lint")[1], "net/b.cc:2:.*modernize-use-using")

    def test_sources_that_share_precompiled_headers_keep_their_findings(self):
        names = [f"{folder}/a.cc" for folder in ("bench", "calls", "demos", "query", "tools")]
        self.write("CMakeLists.txt", f"{PROJECT}add_library(new {' '.join(names)})\n")
        for name in names:
            self.write(name, "int number() { return from_common_header; }\n")
        # Only the precompiled header declares that name. It replaces the real ones, which take long.
        for name in "filesystem", "fstream", "future", "random", "thread", "fmt/format.h":
            self.write(f"build/lint/include/{name}", "")
        self.write("build/lint/include/syncline/net.h", "const int from_common_header = 0;\n")
        self.assertEqual(self.must(".ci/lint"), "lint: 5 C++ files, clean\n")
        self.write("demos/a.cc", UNTIDY)
        self.assertRegex(self.call(".ci/lint")[1], "demos/a.cc:1:.*modernize-use-using")

    def test_programs_are_read_once_although_their_names_clash(self):
        self.write("CMakeLists.txt", f"{PROJECT}add_library(new bench/a.cc demos/b.cc)\n")
        program = "namespace app {\nint run() { return 0; }\n}  // namespace app\n"
        program += "int main() { return app::run(); }\n"
        self.write("bench/a.cc", program)
        self.write("demos/b.cc", program)
        real = shutil.which("clang-tidy-22")
        self.write("bin/clang-tidy-22", f'#!/bin/sh\necho >>runs\nexec {real} "$@"\n')
        self.assertEqual(self.must(".ci/lint", "bench", "demos"), "lint: 2 C++ files, clean\n")
        self.assertEqual((self.root / "runs").read_text(), "\n")
        self.write("demos/b.cc", UNTIDY + program)
        self.assertRegex(self.call(".ci/lint")[1], "demos/b.cc:1:.*modernize-use-using")

    def test_checks_only_the_named_files(self):
        self.write("good.py", "NUMBER = 1\n")
        self.write("tests/bad.py", "import os\n")
        self.assertEqual(self.must(".ci/lint", "--list", "good.py"), "good.py\n")
        self.assertEqual(self.call(".ci/lint", "tests")[0], 1)
        self.assertEqual(self.call(".ci/lint", "missing.cc"), (1, "lint: there is no missing.cc\n"))

    def test_a_tool_that_fails_silently_is_a_failure(self):
        self.write("net/new.cc", "int number;\n")
        self.write("bin/clang-tidy-22", "#!/bin/sh\nexit 3\n")
        status, output = self.call(".ci/lint")
        self.assertEqual(status, 1)
        self.assertIn("clang-tidy-22 ended with status 3", output)


if __name__ == "__main__":
    unittest.main()

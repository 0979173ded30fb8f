"""What CMake makes of a machine that lacks libraries, has old ones, or has other compilers."""

import json
import os
import re
import shutil
import unittest
from pathlib import Path

from scratch import ROOT, ScratchCase

# The real choice of compilers, without the time that the whole project takes to configure.
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
include("{ROOT}/cmake/SynclineMachine.cmake")
project(scratch LANGUAGES NONE)
message("chose [${{CMAKE_C_COMPILER}}] [${{CMAKE_CXX_COMPILER}}]")
"""


def table():
    lines = (ROOT / "cmake/dependencies.txt").read_text().splitlines()
    return [line.split() for line in lines if line[:1].islower()]


class Libraries(ScratchCase):
    def setUp(self):
        super().setUp()
        (self.root / "pc").mkdir()
        for folder in self.must("pkg-config", "--variable=pc_path", "pkg-config").strip().split(":"):
            for file in Path(folder).glob("*.pc"):
                shutil.copy(file, self.root / "pc")

    def configure(self, *options):
        variables = [f"PKG_CONFIG_LIBDIR={self.root}/pc", "PKG_CONFIG_PATH="]
        quickly = ["-DSYNCLINE_TESTS=OFF", "-DSYNCLINE_INSTALL=OFF", "-DSYNCLINE_HARDENING=OFF"]
        return self.call("env", *variables, "cmake", "-GNinja", "-S", ROOT, "-B", "build", *quickly, *options)

    def pretend(self, module, version):
        self.write(f"pc/{module}.pc", f"Name: {module}\nDescription: -\nVersion: {version}\n")

    def test_one_message_names_all_that_is_missing_or_too_old(self):
        for module in "libuv", "libcurl":
            (self.root / f"pc/{module}.pc").unlink()
        self.pretend("sqlite3", "3.36.0")
        _, output = self.configure("-DSYNCLINE_CAPNP=OFF", "-DSYNCLINE_KAFKA=OFF", "-DSYNCLINE_POSTGRES=OFF",
                                   "-DSYNCLINE_ZOOKEEPER=OFF", "-DSYNCLINE_BENCH=OFF")
        self.assertEqual(output.count("CMake Error"), 1, output)
        for line in (
            "missing: capnpc, curl (7.87 or later), uv (1.40 or later)",
            "too old: sqlite 3.36.0, but Syncline needs 3.37",
            "apt-get install capnproto libcurl4-openssl-dev libsqlite3-dev libuv1-dev",
            "dnf install capnproto libcurl-devel sqlite-devel libuv-devel",
            "pacman -S --needed capnproto curl sqlite libuv",
            "brew install capnp curl sqlite libuv",
            "Only optional parts need curl.",
        ):
            self.assertIn(line + "\n", output)
        self.pretend("sqlite3", "3.37.0")
        _, output = self.configure()
        self.assertIn("warning: sqlite 3.37.0 is older than 3.40", output)
        self.assertNotIn("too old", output)

    def test_an_optional_part_stops_only_what_asks_for_it(self):
        (self.root / "pc/libcurl.pc").unlink()
        self.pretend("libpq", "13.1")
        status, output = self.configure("-DCMAKE_DISABLE_FIND_PACKAGE_benchmark=ON")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, "built without .*the bridge to postgres, .*the daemon, the benchmarks")
        self.assertIn("gossip", self.must("ninja", "-C", "build", "-t", "query", "gossip"))
        status, output = self.call("ninja", "-C", "build", "syncline_program")
        self.assertNotEqual(status, 0)
        self.assertRegex(output, "apt-get install .*libcurl4-openssl-dev")
        self.assertNotEqual(self.configure("-DSYNCLINE_SERVICE=ON")[0], 0)

    def test_make_installs_each_dependency(self):
        lines = (ROOT / "cmake/packages.txt").read_text().splitlines()
        groups = ("build ", "bridges ", "first-run ")
        installed = {line.split()[1].split("|")[0] for line in lines if line.startswith(groups)}
        self.assertEqual({len(row) for row in table()}, {8})
        self.assertEqual({row[3] for row in table()} - installed, set())

    def test_the_environment_has_each_dependency_but_those_of_two_bridges_and_the_benchmarks(self):
        listed = set(re.findall(r"^  - ([\w-]+)", (ROOT / "environment.yml").read_text(), re.MULTILINE))
        self.assertEqual({row[7] for row in table()} - listed, {"-", "libpq", "librdkafka", "benchmark"})


class Compilers(ScratchCase):
    def choose(self, preset, compilers, *variables):
        """Returns what CMake prints on a machine with these compilers. A name with ! doesn't work."""
        for name in compilers:
            self.write(name.rstrip("!"), f"#!/bin/sh\nexit {int(name.endswith('!'))}\n")
        self.write("CMakeLists.txt", PROJECT)
        self.copy("CMakePresets.json")
        options = ["-DCMAKE_FIND_USE_CMAKE_SYSTEM_PATH=OFF", f"-DCMAKE_MAKE_PROGRAM={shutil.which('ninja')}"]
        command = [shutil.which("cmake"), "--preset", preset, "--fresh", *options]
        output = self.call("env", "-i", f"PATH={self.root}/usr", *variables, *command)[1]
        shutil.rmtree(self.root / "usr")
        return output.replace(f"{self.root}{os.sep}", "")

    def test_each_preset_takes_the_compiler_that_is_there(self):
        for preset, compilers, chosen in (
            ("first-run", ["usr/g++", "usr/clang++-14"], "[usr/clang-14] [usr/clang++-14]"),
            ("first-run", ["usr/g++", "usr/clang++"], "[usr/clang] [usr/clang++]"),
            ("first-run", ["usr/g++", "usr/clang++-14!"], "[usr/gcc] [usr/g++]"),
            ("release", ["usr/g++", "usr/clang++"], "[usr/gcc] [usr/g++]"),
            ("release", ["usr/g++!", "usr/g++-13"], "[usr/gcc-13] [usr/g++-13]"),
            ("release", ["usr/clang++"], "[usr/clang] [usr/clang++]"),
            ("asan-core", ["usr/g++", "usr/clang++-19"], "[usr/clang-19] [usr/clang++-19]"),
        ):
            with self.subTest(preset=preset, compilers=compilers):
                self.assertIn(f"chose {chosen}", self.choose(preset, compilers))

    def test_no_preset_names_a_compiler(self):
        presets = json.loads((ROOT / "CMakePresets.json").read_text())["configurePresets"]
        variables = {name for each in presets for name in each.get("cacheVariables", {})}
        self.assertEqual(variables & {"CMAKE_CXX_COMPILER", "SYNCLINE_COMPILERS"}, {"SYNCLINE_COMPILERS"})

    def test_cxx_wins_unless_the_preset_needs_clang(self):
        self.assertIn("chose [] []", self.choose("first-run", ["usr/clang++"], "CXX=other"))
        self.assertIn("needs clang 14 or later", self.choose("fuzz", ["usr/g++"], "CXX=g++"))

    def test_only_our_conda_environment_wins_against_the_system(self):
        conda = f"CONDA_PREFIX={self.root}/conda"
        self.assertIn("[usr/g++]", self.choose("release", ["usr/g++", "conda/bin/clang++"], conda))
        self.assertIn("[conda/bin/clang++]", self.choose("release", ["usr/g++", "conda/bin/capnp"], conda))


if __name__ == "__main__":
    unittest.main()

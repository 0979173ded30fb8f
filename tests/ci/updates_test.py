"""A build goes on after the system has replaced headers or compilers with files that look older."""

import os
import shutil
import unittest

from scratch import ROOT, ScratchCase

PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
include("{ROOT}/cmake/SynclineUpdates.cmake")
include("{ROOT}/cmake/SynclineMachine.cmake")
project(scratch LANGUAGES CXX)
set(SYNCLINE_LIBRARY_INCLUDE_DIR "${{PROJECT_SOURCE_DIR}}/system" CACHE PATH "")
syncline_watch_system()
add_executable(app main.cc)
if(NOT CMAKE_GENERATOR MATCHES "Ninja")
  add_dependencies(app notice_updates)
endif()
target_include_directories(app SYSTEM PRIVATE system)
target_precompile_headers(app PRIVATE <library.h>)
target_compile_definitions(app PRIVATE OPTION=${{OPTION}})
if(EXISTS "${{PROJECT_SOURCE_DIR}}/system/optional.h")
  message("found the optional library")
endif()
"""
FAMILIES = {"gcc": "g++", "clang": "clang++"}


class Updates(ScratchCase):
    def install(self, name, text):
        """Writes a file as a package manager does: with a time long ago."""
        self.write(name, text)
        self.packages = getattr(self, "packages", 0) + 1
        os.utime(self.root / name, (self.packages, self.packages))

    def install_compiler(self, name, version):
        real = shutil.which(name.split("-")[0]) or shutil.which(name.split("-")[0] + "-14")
        if not real:
            self.skipTest(f"{name} is missing")
        self.install(f"compilers/{name}", f'#!/bin/sh\nexec {real} -DCOMPILER={version} "$@"\n')

    def begin(self, family, generator="Ninja"):
        for folder in "build", "compilers", "system":
            shutil.rmtree(self.root / folder, ignore_errors=True)
        self.write("CMakeLists.txt", PROJECT)
        self.write("main.cc", "int main() { return OPTION + COMPILER + library; }\n")
        self.install("system/library.h", "constexpr int library = 1;\n")
        self.install_compiler(FAMILIES[family], 10)
        options = [f"-DSYNCLINE_COMPILERS={family}", f"-DCMAKE_PROGRAM_PATH={self.root}/compilers"]
        self.must("cmake", "-G", generator, "-B", "build", "-DOPTION=100", *options)
        self.assertEqual(self.build_and_run(), 111)

    def build_and_run(self):
        self.output = self.must("cmake", "--build", "build")
        return self.call("build/app")[0]

    def test_a_new_header_reaches_the_program(self):
        for family, generator in ("clang", "Ninja"), ("gcc", "Ninja"), ("clang", "Unix Makefiles"):
            with self.subTest(family=family, generator=generator):
                self.begin(family, generator)
                self.install("system/library.h", "constexpr int library = 2;\n")
                self.assertEqual(self.build_and_run(), 112)
                self.assertIn("system/library.h has changed", self.output)

    def test_a_compiler_may_be_replaced_also_by_one_of_another_name(self):
        self.begin("gcc")
        self.install_compiler("g++", 20)
        self.assertEqual(self.build_and_run(), 121)
        # This g++ hides the system's, and is too old.
        self.install("compilers/g++", "#!/bin/sh\nexit 1\n")
        self.install_compiler("g++-30", 30)
        self.must("cmake", "-B", "build", "-DCMAKE_FIND_USE_CMAKE_SYSTEM_PATH=OFF",
                  "-DCMAKE_FIND_USE_SYSTEM_ENVIRONMENT_PATH=OFF")
        self.assertEqual(self.build_and_run(), 131)

    def test_a_new_library_is_found_and_compiles_nothing_again(self):
        self.begin("gcc")
        self.build_and_run()
        self.assertNotRegex(self.output, "Building|Re-running")
        self.install("system/optional.h", "")
        self.build_and_run()
        self.assertIn("found the optional library", self.output)
        self.assertNotIn("Building", self.output)


if __name__ == "__main__":
    unittest.main()

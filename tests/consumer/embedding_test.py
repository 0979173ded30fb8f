"""An app that contains Syncline's sources builds only what it links. Ninja plans the build and runs none."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
APP = f"""
cmake_minimum_required(VERSION 3.25)
project(app LANGUAGES CXX)
include_directories(own)
if(FETCH)
  include(FetchContent)
  FetchContent_Declare(syncline SOURCE_DIR "{ROOT}")
  FetchContent_MakeAvailable(syncline)
else()
  add_subdirectory("{ROOT}" syncline)
endif()
add_executable(app "{ROOT}/tests/consumer/package/types.cc")
target_link_libraries(app PRIVATE syncline::${{LIBRARY}})
"""
STORE = {"crdt", "wire", "sync", "store"}


def output_of(*command):
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


class Embedding(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # One folder for all cases, so that CMake probes the compiler only once.
        cls.app = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.app / "CMakeLists.txt").write_text(APP)

    def configure(self, library, fetch=True, install=False):
        options = [f"-DLIBRARY={library}", f"-DFETCH={fetch}", f"-DSYNCLINE_INSTALL={install}"]
        output_of("cmake", "-G", "Ninja", "-S", self.app, "-B", self.app / "build", *options)

    def planned(self, target="all"):
        """Returns the names of Syncline's targets for which the build would compile something."""
        steps = output_of("ninja", "-C", self.app / "build", "-n", target)
        return set(re.findall(r"CMakeFiles/(?:syncline_)?([\w-]+)\.dir/", steps)) - {"app"}

    def test_an_app_that_fetches_syncline_builds_only_what_it_links(self):
        self.configure("store")
        self.assertEqual(self.planned(), STORE)

    def test_an_app_with_syncline_in_a_folder_builds_only_what_it_links(self):
        self.configure("crdt", fetch=False)
        self.assertEqual(self.planned(), {"crdt"})

    def test_an_app_compiles_syncline_in_batches(self):
        self.configure("store")
        units = output_of("ninja", "-C", self.app / "build", "-n").count("CMakeFiles/syncline_store.dir/")
        self.assertIn(units, range(1, len(list((ROOT / "store").rglob("*.cc"))) // 3))

    def test_our_sources_find_our_headers_before_those_of_the_app(self):
        self.configure("store")
        commands = output_of("ninja", "-C", self.app / "build", "-t", "commands", "syncline_store")
        self.assertEqual(set(re.findall(r"^.*? -I(\S+).* -c ", commands, re.MULTILINE)), {str(ROOT)})

    def test_one_message_names_all_missing_libraries(self):
        nothing = os.environ | {"PKG_CONFIG_LIBDIR": str(self.app), "PKG_CONFIG_PATH": ""}
        command = ["cmake", "-G", "Ninja", "-S", self.app, "-B", self.app / "bare", "-DLIBRARY=crdt"]
        printed = subprocess.run(command, env=nothing, capture_output=True, text=True).stderr
        self.assertEqual(printed.count("CMake Error"), 1, printed)
        self.assertRegex(printed, r"apt-get install libabsl-dev .* libzstd-dev")
        self.assertRegex(printed, r"dnf install abseil-cpp-devel .* libzstd-devel")
        self.assertRegex(printed, r"brew install abseil .* zstd")

    def test_the_other_targets_stay_available(self):
        self.configure("crdt")
        self.assertEqual(self.planned("syncline_sim"), STORE | {"sim"})
        self.assertEqual(self.planned("syncline_query"), STORE | {"query"})
        self.assertLessEqual(STORE | {"net", "sim"}, self.planned("libraries"))

    def test_an_app_that_installs_syncline_builds_what_is_installed(self):
        self.configure("crdt", install=True)
        self.assertLessEqual(STORE | {"net", "sim"}, self.planned())


if __name__ == "__main__":
    unittest.main()

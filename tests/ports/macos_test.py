"""Inspects what was linked for macOS, with Apple's tools. Nothing here can run it.

Usage: macos_test.py TOOLS BUILD BUNDLED_BUILD [arguments of unittest]
"""

import json
import re
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOLS, BUILD, BUNDLED = (Path(sys.argv.pop(1)).resolve() for _ in range(3))
LIBRARY = "bindings/libsyncline.dylib"
# On a Mac, libc++ is in /usr/lib, too.
RUNTIME = {"/usr/lib/libSystem.B.dylib", "@rpath/libc++.1.dylib"}


def run(*words: str | Path) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


def loaded_by(binary: Path) -> set[str]:
    return set(re.findall(r"cmd LC_LOAD_DYLIB\n.*\n +name (\S+)", run(TOOLS / "otool", "-l", binary)))


def run_paths_of(binary: Path) -> list[str]:
    return re.findall(r"cmd LC_RPATH\n.*\n +path (\S+)", run(TOOLS / "otool", "-l", binary))


def unresolved_in(binary: Path) -> set[str]:
    """Returns the undefined symbols for which the linker has found no library."""
    lines = run(TOOLS / "nm", "-m", binary).splitlines()
    undefined = [line for line in lines if "(undefined)" in line and "(from " not in line]
    return {line.split("external ")[1].split()[0] for line in undefined}


def exported_by(binary: Path) -> list[str]:
    return run(TOOLS / "nm", "-g", "-U", "-j", binary).split()


def programs_of_first_tests() -> set[Path]:
    """Returns the programs in the build that the tests with the label `first` start."""
    tests = json.loads(run("ctest", "--test-dir", BUILD, "-L", "^first$", "--show-only=json-v1"))["tests"]
    programs = set()
    for test in tests:
        for path in (Path(word) for word in test["command"] if word.startswith(f"{BUILD}/")):
            script = re.search(rb"^exec '(.*?)'", path.read_bytes()[:65536], re.MULTILINE)  # A joined test.
            programs.add(Path(script[1].decode()) if script else path)
    return programs


class Linked(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def expect_for_macos(self, binary: Path, kind: str) -> None:
        self.assertRegex(run(TOOLS / "otool", "-hv", binary), rf"MH_MAGIC_64 +ARM64 +ALL +0x00 +{kind} ")
        commands = run(TOOLS / "otool", "-lv", binary)
        self.assertRegex(commands, r"platform MACOS\n +minos 14\.0\n.*\n.*\n +tool LD\n")
        self.assertIn("LC_CODE_SIGNATURE", commands, "an arm64 Mac refuses unsigned code")

    def expect_programs(self, programs: set[Path]) -> None:
        for program in sorted(programs):
            with self.subTest(program=program):
                self.expect_for_macos(program, "EXECUTE")
                self.assertEqual(unresolved_in(program), set())

    def expect_c_interface(self, library: Path) -> None:
        self.expect_for_macos(library, "DYLIB")
        self.assertEqual(unresolved_in(library), set())
        self.assertEqual(run(TOOLS / "otool", "-D", library).split()[-1], "@rpath/libsyncline.0.dylib")
        header = (ROOT / "bindings/syncline.h").read_text()
        declared = re.findall(r"^(?!static|typedef)\w[\w* ]* (sl_\w+)\(", header, re.MULTILINE)
        self.assertIn("sl_open", declared)
        self.assertCountEqual(exported_by(library), [f"_{name}" for name in declared])

    def test_the_daemon_and_the_demos_are_complete(self) -> None:
        demos = {BUILD / "demos" / name for name in ("gossip", "notes", "pad", "peer", "registry")}
        self.expect_programs({BUILD / "service/syncline", BUILD / "tools/syncline-keys", *demos})

    def test_the_first_tests_of_each_layer_are_complete(self) -> None:
        programs = programs_of_first_tests()
        layers = {BUILD / "tests" / layer for layer in ("crdt", "wire", "sync", "store", "net")}
        self.assertLessEqual(layers, {program.parent for program in programs})
        self.expect_programs(programs)

    def test_the_c_interface_exports_the_functions_of_its_header(self) -> None:
        self.expect_c_interface(BUILD / LIBRARY)

    def test_installed_programs_look_for_libraries_in_their_own_prefix(self) -> None:
        run("cmake", "--install", BUILD, "--prefix", self.folder)
        self.assertEqual(run_paths_of(self.folder / "bin/syncline-keys"), ["@loader_path/../lib"])

    def test_the_extension_of_the_wheel_finds_its_library_and_lacks_only_python(self) -> None:
        (wheel,) = (BUILD / "wheel").iterdir()
        self.assertRegex(wheel.name, r"-cp310-abi3-macosx_14_0_arm64\.whl$")
        with zipfile.ZipFile(wheel) as archive:
            archive.extractall(self.folder)
        extension = self.folder / "syncline/_native.abi3.so"
        self.expect_for_macos(extension, "BUNDLE")
        self.assertIn("_PyInit__native", exported_by(extension))
        unresolved = unresolved_in(extension)
        self.assertIn("_PyErr_Occurred", unresolved)
        self.assertEqual({name for name in unresolved if not re.match("__?Py", name)}, set())
        (name,) = loaded_by(extension) - RUNTIME
        (folder,) = run_paths_of(extension)
        path = name.replace("@rpath", folder).replace("@loader_path", str(extension.parent))
        self.assertEqual(Path(path).read_bytes(), (BUILD / LIBRARY).read_bytes())

    def test_the_bundled_library_needs_only_the_runtime_of_c_and_cxx(self) -> None:
        run("cmake", "--install", BUNDLED, "--strip", "--prefix", self.folder)
        library = self.folder / "lib/libsyncline.dylib"
        self.expect_c_interface(library)
        self.assertEqual(loaded_by(library), RUNTIME)
        program = self.folder / "bundled"
        source = ROOT / "tests/ports/bundled.c"
        run(TOOLS / "cc", "-std=c99", f"-I{self.folder}/include", source, library, "-o", program)
        self.expect_programs({program})


if __name__ == "__main__":
    unittest.main()

"""Runs the C++ tutorial and the examples of the manual outside the checkout, with the installed package."""

import os
import re
import runpy
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FRAME = ROOT / "docs/types/examples.md"
GUIDE = ROOT / "docs/guide.md"
DELIVERY = ROOT / "docs/apps/delivery.md"

# A program with a place for examples, and what a reader pastes there.
Example = tuple[str, str]


def blocks_of(page: Path, language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", page.read_text(), re.DOTALL)


def examples_of_types() -> list[Example]:
    """Returns one example for each block of the overview, and one for all blocks of each other page."""
    examples = []
    for page in sorted(set(FRAME.parent.rglob("*.md")) - {FRAME} | {ROOT / "docs/apps/presence.md"}):
        blocks = blocks_of(page, "cpp")
        examples += blocks if page.name == "README.md" else ["".join(blocks)]
    return [(blocks_of(FRAME, "cpp")[0], example) for example in examples]


def example_of(page: Path) -> Example:
    """Reads a page whose first block is the program."""
    frame, *blocks = blocks_of(page, "cpp")
    return frame, "".join(blocks)


def program_of(examples: list[Example]) -> str:
    """Pastes each example into its own copy of its main(), so that the compiler runs only once."""
    heads = dict.fromkeys(frame.split("int main()")[0] for frame, _ in examples)
    functions = {
        f"example_{number}()": frame.split("int main()")[1].replace("// Paste an example here.", example)
        for number, (frame, example) in enumerate(examples)
    }
    definitions = "".join(f"int {name}{code}" for name, code in functions.items())
    return f"{''.join(heads)}{definitions}int main() {{ return {' || '.join(functions)}; }}\n"


class Manual(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        prefix = cls.enterClassContext(tempfile.TemporaryDirectory())
        install = ["cmake", "--install", os.environ["SYNCLINE_BUILD"], "--prefix", prefix]
        subprocess.run(install, check=True, stdout=subprocess.DEVNULL)
        libraries = Path(prefix, os.environ["SYNCLINE_LIBDIR"])
        cls.variables = os.environ | {
            "PATH": f"{prefix}/bin:{os.environ['PATH']}",
            "CXXFLAGS": os.environ.get("CXXFLAGS", "") + " -Wall -Wextra -Werror",
            "CMAKE_PREFIX_PATH": prefix,
            "PKG_CONFIG_PATH": str(libraries / "pkgconfig"),
            "LD_LIBRARY_PATH": str(libraries),
        }

    def test_the_tutorial_works_as_written(self) -> None:
        follow = runpy.run_path(str(ROOT / "tests/docs/tutorial.py"))["follow"]
        follow(self, ROOT / "docs/tutorials/cpp.md", self.variables)

    def test_the_examples_of_the_types_print_what_they_say(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.check(program_of(examples_of_types()), blocks_of(FRAME, "sh")[0], folder)

    def test_the_guide_and_the_page_on_delivery_print_what_they_say(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        Path(folder, "policy.txt").write_text(blocks_of(DELIVERY, "text")[0])
        serve, get_token = blocks_of(DELIVERY, "sh")[0].split(" &\n")
        words = [*serve.split(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"]
        options = {"cwd": folder, "env": self.variables, "stdout": subprocess.PIPE, "text": True}
        hub = self.enterContext(subprocess.Popen(words, stderr=subprocess.DEVNULL, **options))
        self.addCleanup(hub.kill)
        address = re.search(r"http://(\S+)", hub.stdout.readline())[1]
        program = program_of([example_of(GUIDE), example_of(DELIVERY)])
        commands = get_token + blocks_of(GUIDE, "sh")[0]
        self.check(*(each.replace("127.0.0.1:7947", address) for each in (program, commands)), folder)

    def check(self, program: str, commands: str, folder: str) -> None:
        promised = " ".join(re.findall(r"// Prints: (.*)", program))
        self.assertTrue(promised)
        Path(folder, "example.cc").write_text(program)
        printed = subprocess.check_output(["sh", "-ec", commands], cwd=folder, env=self.variables, text=True)
        self.assertEqual(printed.split(), promised.split())

    def configure(self, lines: str, *modules: str, options: tuple[str, ...] = ()) -> tuple[bool, str]:
        """Configures a project in C on a machine whose pkg-config knows only these modules."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for module in modules:
            (folder / f"{module}.pc").write_text(f"Name: {module}\nDescription: a mock\nVersion: 9\n")
        head = "cmake_minimum_required(VERSION 3.25)\nproject(app C)\n"
        (folder / "CMakeLists.txt").write_text(head + lines)
        command = ["cmake", "-S", folder, "-B", folder / "build", *options]
        variables = self.variables | {"PKG_CONFIG_LIBDIR": str(folder), "PKG_CONFIG_PATH": ""}
        done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
        return done.returncode == 0, " ".join(done.stderr.split())

    def test_a_program_in_c_needs_no_other_library_and_no_pkg_config(self) -> None:
        lines = f"""find_package(syncline CONFIG REQUIRED COMPONENTS c)
            add_executable(shop "{ROOT}/bindings/examples/shop.c")
            target_link_libraries(shop PRIVATE syncline::c)"""
        without_pkg_config = ("-DCMAKE_DISABLE_FIND_PACKAGE_PkgConfig=ON",)
        self.assertEqual(self.configure(lines, options=without_pkg_config), (True, ""))

    def test_a_component_is_found_if_its_own_libraries_are(self) -> None:
        lines = """find_package(syncline CONFIG QUIET)
            message("all=${syncline_FOUND}")
            find_package(syncline CONFIG QUIET COMPONENTS net)
            message("net=${syncline_FOUND}")
            find_package(syncline CONFIG REQUIRED COMPONENTS crdt OPTIONAL_COMPONENTS store)
            message("crdt=${syncline_crdt_FOUND} store=${syncline_store_FOUND}")"""
        self.assertEqual(self.configure(lines, "libutf8proc"), (True, "all=0 net=0 crdt=TRUE store=FALSE"))

    def test_a_required_component_names_only_what_it_lacks(self) -> None:
        lines = "find_package(syncline CONFIG REQUIRED COMPONENTS store)"
        is_good, printed = self.configure(lines, "libutf8proc")
        self.assertFalse(is_good)
        self.assertRegex(printed, "apt-get install libabsl-dev .*dnf install")
        self.assertNotRegex(printed, "libssl-dev|libutf8proc-dev")


if __name__ == "__main__":
    unittest.main()

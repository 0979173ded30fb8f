"""Runs the C++ tutorial and the examples of docs/types/ outside the checkout, with the installed package."""

import os
import re
import runpy
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FRAME = ROOT / "docs/types/examples.md"


def blocks_of(page: Path, language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", page.read_text(), re.DOTALL)


def examples_of_types() -> list[str]:
    """Returns what a reader pastes: one block of the overview, or all blocks of another page."""
    examples = []
    for page in sorted(set(FRAME.parent.rglob("*.md")) - {FRAME}):
        blocks = blocks_of(page, "cpp")
        examples += blocks if page.name == "README.md" else ["".join(blocks)]
    return examples


def program_of(examples: list[str]) -> str:
    """Pastes each example into its own copy of the frame's main(), so that the compiler runs only once."""
    head, body = blocks_of(FRAME, "cpp")[0].split("int main()")
    functions = {
        f"example_{number}()": body.replace("// Paste an example here.", example)
        for number, example in enumerate(examples)
    }
    definitions = "".join(f"int {name}{code}" for name, code in functions.items())
    return f"{head}{definitions}int main() {{ return {' || '.join(functions)}; }}\n"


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
        program = program_of(examples_of_types())
        promised = " ".join(re.findall(r"// Prints: (.*)", program))
        self.assertTrue(promised)
        folder = self.enterContext(tempfile.TemporaryDirectory())
        Path(folder, "example.cc").write_text(program)
        command = ["sh", "-ec", blocks_of(FRAME, "sh")[0]]
        printed = subprocess.check_output(command, cwd=folder, env=self.variables, text=True)
        self.assertEqual(printed.split(), promised.split())


if __name__ == "__main__":
    unittest.main()

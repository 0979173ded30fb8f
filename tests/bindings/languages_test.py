"""Runs the programs in Go and Rust of docs/c.md with a hub, and checks the page's advice on threads."""

import os
import re
import runpy
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ["SYNCLINE_BUILD"]).resolve()
TUTORIAL = runpy.run_path(str(ROOT / "tests/docs/tutorial.py"))
PAGE = (ROOT / "bindings/README.md").read_text()
HUB, GO, RUST = re.split(r"(?m)^(?:## Go and Rust|### Go|### Rust)$", PAGE)[1:4]
# Gives the hub what the Go program would, so that the Rust program needs no Go.
SALE_OF_GO = """```sh
syncline --data hub doc put shop order/7 '{"item":"tea"}'
syncline --data hub add shop sold 1
```"""
PACKAGE = f"""Name: syncline-c
Description: The library of this build
Version: 0
Cflags: -I{ROOT}/bindings
Libs: -L{BUILD}/bindings -lsyncline
"""


def hub_has(key, value):
    return f"```sh\nsyncline --data hub doc get shop {key}\n```\n```text\n{value}\n```"


def needs(program):
    return unittest.skipUnless(shutil.which(program), f"{program} isn't installed")


class Languages(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = Path(scratch.name)
        (self.folder / "syncline-c.pc").write_text(PACKAGE)
        self.variables = os.environ | {
            "PATH": f"{BUILD}/service:{os.environ['PATH']}",
            "PKG_CONFIG_PATH": str(self.folder),
            "LD_LIBRARY_PATH": str(BUILD / "bindings"),
            # Go's cache doesn't notice that pkg-config names another build.
            "CGO_LDFLAGS": f"-L{BUILD}/bindings",
            "GOPROXY": "off",
            "GOTOOLCHAIN": "local",
            "RUSTUP_AUTO_INSTALL": "0",
        }

    def follow(self, *parts):
        (self.folder / "page.md").write_text("\n".join(["## Write the program", *parts]))
        TUTORIAL["follow"](self, self.folder / "page.md", self.variables)

    @needs("go")
    def test_the_go_program_syncs_with_a_hub(self):
        self.follow(HUB, GO, hub_has("order/7", '{"item":"tea"}'))

    @needs("rustc")
    def test_the_rust_program_syncs_with_a_hub(self):
        self.follow(HUB, SALE_OF_GO, RUST, hub_has("order/8", '{"item":"jam"}'))

    @needs("go")
    def test_only_goroutines_that_lock_their_thread_get_their_own_errors(self):
        (self.folder / "shop.go").write_text(re.search(r"(?s)```go\n(.*?)```", GO)[1])
        shutil.copy(ROOT / "tests/bindings/many_goroutines.go", self.folder)
        words = ["go", "run", "shop.go", "many_goroutines.go"]
        printed = subprocess.check_output(words, cwd=self.folder, env=self.variables, timeout=300)
        wrong_messages, refused_updates, *without_lock = map(int, printed.split())
        self.assertEqual((wrong_messages, refused_updates), (0, 0))
        self.assertGreater(min(without_lock), 0, "without the lock, the same calls go wrong")


if __name__ == "__main__":
    unittest.main()

"""A folder for a small project that uses copies of our scripts."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class ScratchCase(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        # The python3 on the PATH may be the script of a version manager, which takes long to start.
        self.python = Path(self.enterContext(tempfile.TemporaryDirectory()), "python3")
        self.python.symlink_to(sys.executable)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        if text.startswith("#!"):
            path.chmod(0o755)

    def copy(self, *names):
        for name in names:
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)

    def call(self, *command):
        """Returns the exit status and the output. The programs in bin/ replace those of the system."""
        environment = os.environ | {"PATH": f"{self.root}/bin:{self.python.parent}:{os.environ['PATH']}"}
        joined = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(command, cwd=self.root, env=environment, text=True, **joined)
        return done.returncode, done.stdout

    def must(self, *command):
        status, output = self.call(*command)
        self.assertEqual(status, 0, output)
        return output

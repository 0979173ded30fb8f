"""Builds and starts the program that makes the calls of one interface.

A driver reads lines of `NUMBER FIRST COUNT TYPE MID STORE`. It runs its code of that number COUNT times,
with i from FIRST on, and notes the µs of processor time, or else an error. At an empty line it sends its
notes, as one line with tabs. Code 0 opens a new replica, in memory if STORE is "-". Code 1 starts a
watcher.
"""

import json
import re
import select
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

from table import HERE, read_subjects

PATIENCE_SECONDS = 60
TABLES = {"keyspaces": "app", "tables": {"t": {"prefix": "p", "columns": ["n"], "indexes": ["n"]}}}


class Failure(Exception):
    """A call has failed, or has taken too long."""


class Packages:
    """The builds of one checkout, and a folder for scratch files."""

    def __init__(self, root: Path, folder: Path) -> None:
        self.root, self.folder = root, folder
        self.daemon = root / "build/release/service/syncline"
        zipfile.ZipFile(max((root / "build/wheel").glob("*.whl"))).extractall(folder / "wheel")

    def python(self, *words: object) -> list[object]:
        return [sys.executable, "-B", HERE / "driver.py", self.folder / "wheel", *words]

    def store(self, writers: int) -> str:
        """Returns a new folder whose file replica.db has so many writers."""
        original = self.folder / f"writers-{writers}"
        if not original.exists():
            original.mkdir()
            subprocess.run(list(map(str, self.python("writers", original, writers))), check=True)
        return str(shutil.copytree(original, tempfile.mkdtemp(dir=self.folder), dirs_exist_ok=True))


def build_c(packages: Packages, codes: list[str]) -> list[object]:
    known = set(re.findall(r"sl_\w+", (packages.root / "bindings/syncline.h").read_text()))
    source = f'#include "driver.h"\n#define TABLES {json.dumps(json.dumps(TABLES))}\n'
    source += "int run_code(int number, int i) {\n  switch (number) {\n"
    for number, code in enumerate(codes[2:], 2):
        if set(re.findall(r"sl_\w+", code)) <= known:  # An earlier release lacks some.
            step = f"sl_begin(ks, NONE, &tx) || end_update({code})" if re.search(r"\btx\b", code) else code
            source += f"    case {number}: return ({step});\n"
    (packages.folder / "codes.c").write_text(source + "  }\n  return 1;\n}\n")
    library, program = packages.root / "build/release/bindings", packages.folder / "driver"
    words = ["cc", "-O1", f"-I{packages.root}", f"-I{HERE}", HERE / "driver.c", packages.folder / "codes.c"]
    words += [f"-L{library}", f"-Wl,-rpath,{library}", "-lsyncline", "-o", program]
    subprocess.run(list(map(str, words)), check=True)
    return [program]


def build_kotlin(packages: Packages, codes: list[str]) -> list[object]:
    """Uses the compiler that Maven has fetched for the package."""
    bodies = [re.sub(r"^tx\..*", r"ks.update { val tx = this; \g<0> }", code) for code in codes[2:]]
    source = f'import syncline.*\nconst val TABLES = """{json.dumps(TABLES)}"""\n'
    source += "val codes = listOf<suspend Scene.() -> Unit>({ begin() }, { follow(ks.changes()) },\n"
    (packages.folder / "Codes.kt").write_text(source + "".join(f"{{ {each} }},\n" for each in bodies) + ")\n")
    built = packages.root / "build/kotlin"
    jars = [*built.glob("dependency/*.jar"), *built.glob("syncline-*[0-9].jar")]
    version = next(built.glob("dependency/kotlin-stdlib-*.jar")).stem.rpartition("-")[2]
    fetched = Path.home() / ".m2/repository/org/jetbrains/kotlin"
    compiler = [*fetched.glob(f"kotlin-*/{version}/*.jar"), *fetched.glob("kotlin-reflect/*/*.jar"), *jars]
    path, classes = ":".join(map(str, jars)), packages.folder / "classes"
    java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp"]
    words = [*java, ":".join(map(str, compiler)), "org.jetbrains.kotlin.cli.jvm.K2JVMCompiler", "-no-stdlib"]
    words += ["-no-reflect", "-nowarn", "-cp", path, "-d", str(classes), str(HERE / "Driver.kt")]
    subprocess.run([*words, str(packages.folder / "Codes.kt")], check=True)
    return [*java, f"{path}:{classes}", "DriverKt"]


class Driver:
    def __init__(self, interface: str, packages: Packages) -> None:
        self.interface, self._packages = interface, packages
        calls = [code for each in read_subjects() for row in each.rows for code in row.code(interface)]
        parts = dict.fromkeys(part for code in calls for part in code.split(" ;; "))
        self._codes = ["begin()", "watch()", *parts]
        given = interface, json.dumps(self._codes), json.dumps(TABLES), packages.daemon
        if interface in ("c", "kt"):
            self._command = (build_c if interface == "c" else build_kotlin)(packages, self._codes)
        elif interface in ("js", "yjs", "loro"):
            self._command = ["node", HERE / "driver.mjs", packages.root / "bindings/js", *given]
        else:
            self._command = packages.python(*given)
        self._process = self._start()
        self._scene = ""

    def begin(self, type_name: str, mid: int, writers: int) -> None:
        self._scene = f"{type_name} {mid} {self._packages.store(writers) if writers else '-'}"
        self.run([("begin()", 0, 1)])

    def run(self, steps: list[tuple[str, int, int]]) -> list[float]:
        """Returns the µs of each step that has code. They run without a pause, so the caches stay warm."""
        assert self._process.stdin and self._process.stdout
        answers = self._process.stdout
        lines = [f"{self._codes.index(code)} {i} {count} {self._scene}\n" for code, i, count in steps if code]
        print("".join(lines), file=self._process.stdin, flush=True)
        if not select.select([answers], [], [], PATIENCE_SECONDS)[0]:
            self._process.terminate()
            self._process.wait()
            self._process = self._start()
            raise Failure(f"it takes over {PATIENCE_SECONDS} s")
        notes = answers.readline().split("\t")[:-1]
        if len(notes) < len(lines):
            raise RuntimeError(f"the driver for {self.interface} has ended")
        try:
            return list(map(float, notes))
        except ValueError as error:
            raise Failure(f"{str(error).partition(': ')[2]:.200}") from None

    def _start(self) -> "subprocess.Popen[str]":
        words, pipe = list(map(str, self._command)), subprocess.PIPE
        return subprocess.Popen(words, stdin=pipe, stdout=pipe, text=True, cwd=self._packages.folder)

    def __enter__(self) -> "Driver":
        return self

    def __exit__(self, *_: object) -> None:
        self._process.communicate()

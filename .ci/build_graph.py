"""What CMake and Ninja know about one build: its targets, its tests, and what is out of date."""

import json
import posixpath
import re
import shlex
import subprocess
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from source_tree import CPP, ROOT, SourceTree, code_of, is_of_tests

API = Path(".cmake/api/v1")
CLIENT = "client-check"
QUERIES = ("codemodel-v2", "cmakeFiles-v1")
LOADABLE = ("EXECUTABLE", "MODULE_LIBRARY", "SHARED_LIBRARY")
ADD_TEST = re.compile(r"^ *add_test\(\[=\[(.+?)\]=\] (.*)\)$", re.MULTILINE)
# How scripts of tests find programs: BUILD / "demos/pad", or a folder in f"{BUILD}/service".
IN_BUILD = re.compile(r'\bBUILD(?: / "|\}/)([\w./-]+)')


@dataclass(frozen=True)
class Target:
    name: str
    folder: str
    sources: frozenset[str]
    dependencies: frozenset[str]
    # The path of a program or a shared library in the build. Other targets have none.
    program: str | None


@dataclass(frozen=True)
class Test:
    name: str
    # Its folder in tests/, such as "sync".
    folder: str
    labels: frozenset[str]
    timeout: float
    # The targets to build before it runs.
    programs: frozenset[str]
    # These programs and all that they depend on.
    targets: frozenset[str]
    # Its scripts, and the sources of its own targets.
    sources: frozenset[str]
    # These sources and all that they include, import or name.
    files: frozenset[str]


def newest_reply(build: Path) -> Path | None:
    return max((build / API / "reply").glob("index-*.json"), default=None)


def configure_command(build: Path) -> list[str]:
    """Asks for CMake's description of the build. Returns the command that brings it up to date."""
    reply = newest_reply(build)
    is_current = reply is not None and reply.stat().st_mtime >= (ROOT / "CMakePresets.json").stat().st_mtime
    is_current &= (build / "build.ninja").exists()
    for query in (build / API / "query" / CLIENT / name for name in QUERIES):
        if not query.exists():
            is_current = False
            query.parent.mkdir(parents=True, exist_ok=True)
            query.touch()
    return ["ninja", "-C", str(build), "build.ninja"] if is_current else ["cmake", "--preset", build.name]


class BuildGraph:
    """Reads a build after configure_command() has run."""

    def __init__(self, build: Path, names: set[str], tree: SourceTree) -> None:
        self._build, self._names, self._tree = build, names, tree
        index = self._reply(str(newest_reply(build)))["reply"][CLIENT]
        model, files = (self._reply(index[query]["jsonFile"]) for query in QUERIES)
        (configuration,) = model["configurations"]
        self.cmake_inputs: set[str] = {each["path"] for each in files["inputs"]} & names
        targets = [self._target(self._reply(each["jsonFile"])) for each in configuration["targets"]]
        self.targets = {target.name: target for target in targets}
        # CTest's own list has no command for a test whose program isn't built yet.
        commands: dict[str, str] = {}
        for folder in configuration["directories"]:
            if (script := build / folder["build"] / "CTestTestfile.cmake").exists():
                commands.update(ADD_TEST.findall(script.read_text()))
        listed = json.loads(self._output("ctest", "--show-only=json-v1"))["tests"]
        self.tests = [self._test(each, shlex.split(commands[each["name"]])) for each in listed]

    def with_dependencies(self, targets: Iterable[str]) -> frozenset[str]:
        found = set(targets)
        unread = list(found)
        while unread:
            new = self.targets[unread.pop()].dependencies - found
            found |= new
            unread += new
        return frozenset(found)

    def outdated_units(self, targets: Iterable[str]) -> Counter[str]:
        """Counts for each target how often a build of `targets` would call the compiler."""
        # Each build may run CMake first, and a dry run would end there. Under another name, it goes on.
        if not (alias := self._build / "dry-run.ninja").is_symlink():
            alias.symlink_to("build.ninja")
        steps = self._output("ninja", "-f", alias.name, "-n", *sorted(targets))
        return Counter(re.findall(r"Building \w+ object (?:\S*/)?CMakeFiles/([^/]+)\.dir/", steps))

    def _output(self, *command: str) -> str:
        return subprocess.run(command, cwd=self._build, stdout=subprocess.PIPE, text=True).stdout

    def _reply(self, name: str) -> Any:
        return json.loads((self._build / API / "reply" / name).read_text())

    def _target(self, reply: Any) -> Target:
        return Target(
            name=reply["name"],
            folder=reply["paths"]["source"],
            sources=frozenset(each["path"] for each in reply.get("sources", [])) & self._names,
            dependencies=frozenset(each["id"].split("::")[0] for each in reply.get("dependencies", [])),
            program=reply["artifacts"][0]["path"] if reply["type"] in LOADABLE else None,
        )

    def _programs_at(self, path: str) -> set[str]:
        """A path may name a folder of programs, or a shared library with or without its version."""
        path = re.sub(r"\.so\.[\d.]+$", ".so", path)
        programs = {each.name: each.program for each in self.targets.values() if each.program}
        return {name for name, at in programs.items() if f"{at}/".startswith((f"{path}/", f"{path}."))}

    def _test(self, listed: Any, command: list[str]) -> Test:
        properties = {each["name"]: each["value"] for each in listed["properties"]}
        paths = [word.rpartition("=")[2] for word in command]
        scripts = {path.removeprefix(f"{ROOT}/") for path in paths} & self._names
        built = [path.removeprefix(f"{self._build}/") for path in paths if path.startswith(f"{self._build}/")]
        programs = {listed["name"]} & self.targets.keys()
        for name in self._tree.used_by(scripts, is_run=lambda _: False):
            if is_of_tests(name) and not name.endswith(CPP):
                built += IN_BUILD.findall(code := code_of(name))
                if "--install" in code:
                    programs |= {"libraries"} & self.targets.keys()
        programs = programs.union(*map(self._programs_at, set(built)))
        targets = self.with_dependencies(programs)
        own = [self.targets[name] for name in targets if is_of_tests(self.targets[name].folder + "/")]
        sources = scripts.union(*(target.sources for target in own))
        home = posixpath.relpath(properties["WORKING_DIRECTORY"], self._build)
        places = [f"{home}/", *sorted(scripts)]  # tests/CMakeLists.txt adds scripts of the folders below.
        return Test(
            name=listed["name"],
            folder=next((match[1] for each in places if (match := re.match(r"tests/([^/]+)/", each))), ""),
            labels=frozenset(properties.get("LABELS", [])),
            timeout=properties.get("TIMEOUT", 600),
            programs=frozenset(programs),
            targets=targets,
            sources=frozenset(sources),
            files=frozenset(self._tree.used_by(sources)),
        )

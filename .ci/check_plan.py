"""Decides which builds and tests the changed files concern."""

import posixpath
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass

from build_graph import BuildGraph, Target, Test
from source_tree import CODE, CPP, HEADERS, PAGES, ROOT, SourceTree, is_of_tests, matches

# For most folders, the folder of their tests has the same name.
TEST_FOLDERS = {".ci": "ci", "cmake": "ci", "docs": None}
# These tests walk through the tree, so they name none of the files that they read.
TREE_TESTS = {
    "tidy_test": ("*.h", "*.cc", "*.md"),
    "mutants_test": ("*.h", "*.cc", "!tests/*"),
    "docs_test": (*PAGES, "*.md"),
}
UNIT_SECONDS = 8


@dataclass(frozen=True)
class Package:
    """A package that CMake doesn't build."""

    make_target: str
    files: tuple[str, ...]
    # Its tests that ARGS can select. ARGS leaves out `prefix` and `suffix` of their paths.
    tests: str = ""
    prefix: str = ""
    suffix: str = ""

    def command(self, names: list[str]) -> list[str]:
        """Returns the command for these changed files of the package."""
        are_tests = all(matches(name, [self.tests]) and (ROOT / name).exists() for name in names)
        chosen = [name.removeprefix(self.prefix).removesuffix(self.suffix) for name in names if are_tests]
        return ["make", "--no-print-directory", self.make_target, f"ARGS={' '.join(chosen)}"]


PACKAGES = (
    Package(
        "python-test",
        files=("bindings/python/*", "pyproject.toml"),
        tests="bindings/python/tests/*_test.py",
        prefix="bindings/python/tests/",
        suffix=".py",
    ),
    Package(
        "web-test",
        files=("bindings/js/*", "demos/board/*"),
        tests="bindings/js/test/*.test.mjs",
        prefix="bindings/js/",
    ),
    Package("kotlin-test", files=("bindings/kotlin/*",)),
)


class Plan:
    def __init__(self, changed: list[str], graph: BuildGraph, tree: SourceTree, seconds: dict[str, float]):
        """`seconds` says how long tests took in earlier runs."""
        self._graph, self._tree, self._seconds = graph, tree, seconds
        # The tests to run, the cheapest first.
        self.tests: list[Test] = []
        # The tests of rules for the whole tree, which come after those.
        self.tree_tests: list[Test] = []
        # Other tests that link or read a changed file.
        self.left: list[Test] = []
        # Libraries and programs that compile a changed file, and that no chosen test needs.
        self.builds: list[str] = []
        self.packages: dict[str, list[str]] = {}
        # The changed files for which no test is known.
        self.untested: list[str] = []

        of_packages: set[str] = set()
        sources = [name for name in changed if not matches(name, PAGES)]
        for package in PACKAGES:
            if names := [name for name in sources if matches(name, package.files)]:
                self.packages[package.make_target] = package.command(names)
                of_packages.update(names)
        concerned: set[Test] = set()
        chosen: set[Test] = set()
        for name in changed:
            tests = self._concerned(name)
            concerned.update(tests)
            if name not in of_packages:
                chosen.update(tests := self._choose(name, tests))
                if not tests and not matches(name, PAGES):
                    self.untested.append(name)
        for test in graph.tests:
            if test not in chosen and any(matches(name, TREE_TESTS.get(test.name, ())) for name in changed):
                self.tree_tests.append(test)
        self.tests = self._by_cost(chosen)
        running = {*self.tests, *self.tree_tests}
        self.left = [test for test in graph.tests if test in concerned - running]
        built = set().union(*(test.targets for test in running))
        self.builds = sorted(self._compiling(changed) - built)

    def _compiling(self, changed: list[str]) -> set[str]:
        if not any(name.endswith(CPP) for name in changed):
            return set()
        has_header = any(name.endswith(HEADERS) for name in changed)
        found = set()
        for target in self._graph.targets.values():
            is_product = not is_of_tests(target.folder + "/")
            files = self._tree.used_by(target.sources) if has_header and is_product else target.sources
            # A header of tests is listed in searches, too, which take long to compile.
            if any(name in files and (is_product or not name.endswith(HEADERS)) for name in changed):
                found.add(target.name)
        return found

    def _is_of_whole_build(self, name: str) -> bool:
        is_input = name in self._graph.cmake_inputs or name == "CMakePresets.json"
        return is_input and posixpath.dirname(name) in ("", "cmake", "tests")

    def _owners(self, name: str) -> list[Target]:
        """Returns the targets whose build reads the file. If none lists it, those of its folder may."""
        targets = list(self._graph.targets.values())
        if listing := [target for target in targets if name in target.sources]:
            return listing
        if self._is_of_whole_build(name):
            return targets
        is_deleted_source = name.endswith(CPP) and not (ROOT / name).exists()
        if name.endswith(HEADERS) and not is_deleted_source:
            return [target for target in targets if name in self._tree.used_by(target.sources)]
        if not (name in self._graph.cmake_inputs or name.endswith((".capnp", ".map")) or is_deleted_source):
            return []
        above = [target.folder for target in targets if name.startswith(target.folder + "/")]
        return [target for target in targets if above and target.folder == max(above, key=len)]

    def _concerned(self, name: str) -> list[Test]:
        owners = {target.name for target in self._owners(name)}
        tests = [test for test in self._graph.tests if name in test.files or owners & test.targets]
        is_unnamed_data = not tests and not name.endswith(CODE) and not matches(name, PAGES)
        if name.startswith("tests/") and (is_unnamed_data or name in self._graph.cmake_inputs):
            tests += [test for test in self._graph.tests if name.startswith(f"tests/{test.folder}/")]
        # What these tests say of a file is an example, or a rule that the whole tree follows.
        return [test for test in tests if test.name not in TREE_TESTS or name.startswith("tests/")]

    def _choose(self, name: str, concerned: list[Test]) -> list[Test]:
        """Prefers the tests of the file's folder, and among them those that take no long time."""
        parts = name.removeprefix("tests/").split("/")
        if self._is_of_whole_build(name):  # It concerns all tests, so one shows that the build still works.
            linking = [test for test in concerned if not test.labels and self._links_product(test)]
            readers = [test for test in concerned if test.folder == "ci" and name in test.files]
            return readers + self._by_cost(linking)[:1]
        folder = TEST_FOLDERS.get(parts[0], parts[0])
        near = [test for test in concerned if test.folder == folder] or concerned
        # Such as dashboard_test for service/dashboard/.
        namesakes = [test for test in near if set(parts[1:-1]) & set(test.name.split("_"))]
        own = [test for test in near if name in test.sources and not name.endswith(HEADERS)]
        usual = [test for test in near if "full" not in test.labels]
        fast = [test for test in usual if "slow" not in test.labels]
        chosen = own + (fast or usual) + [test for test in namesakes if test in usual]
        # A page has docs_test, so it isn't worth a test with the label `full`.
        return chosen if chosen or matches(name, PAGES) else self._by_cost(near)[:1]

    def _links_product(self, test: Test) -> bool:
        return any(not is_of_tests(self._graph.targets[name].folder + "/") for name in test.targets)

    def _by_cost(self, tests: Iterable[Test]) -> list[Test]:
        """Sorts by the time to build and to run. Until a test has run, its timeout gives a guess."""
        tests = set(tests)
        programs = set().union(*(test.programs for test in tests))
        units = self._graph.outdated_units(programs) if programs and len(tests) > 1 else Counter()

        def cost(test: Test) -> float:
            guess = test.timeout / 100 * (1 + len(test.labels))
            building = UNIT_SECONDS * sum(units[name] for name in test.targets)
            return building + self._seconds.get(test.name, guess)

        return sorted((test for test in self._graph.tests if test in tests), key=cost)

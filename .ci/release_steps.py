"""The steps of .ci/release-check, and the inputs of each.

A step lists what it does not read, so a new folder is an input of all steps. A listed file is still an input
if another input includes or imports it, or if a test names it. So a test that begins to read a page of the
manual needs no change here, unless it finds the page by a pattern.
"""

from dataclasses import dataclass

from source_tree import PAGES, SourceTree, is_of_tests, matches

LINT = (".clang-format", ".clang-tidy", ".flake8", ".github/*")
CI = (
    *(".ci/build_graph.py", ".ci/check", ".ci/check_plan.py", ".ci/eslint/*", ".ci/install-linters"),
    *(".ci/lint", ".ci/older_sources.txt", ".ci/release-check", ".ci/release_steps.py", ".ci/run"),
    *(".ci/source_tree.py", "tests/ci/*"),
)
REFERENCE = ("docs/openapi.yaml", "docs/reference/*", "docs/site/*")
NEVER_BUILT = (*LINT, *CI, *PAGES, *REFERENCE, "docs/make_*", "docs/limits.md.in")
JAVASCRIPT = ("bindings/js/*", "demos/board/*")
JAVASCRIPT_TESTS = ("bindings/js/test/*.test.mjs",)
KOTLIN = ("bindings/kotlin/*",)
PYTHON = ("bindings/python/*", "!bindings/python/install-tools", "pyproject.toml")
# A step that builds only C++ reads none of these.
BESIDE_CPP = (*NEVER_BUILT, *JAVASCRIPT, *KOTLIN, *PYTHON, "bench/*", "packaging/*")
BESIDE_WEB = (*NEVER_BUILT, *JAVASCRIPT_TESTS, *KOTLIN, *PYTHON, "bench/*", "packaging/*")
DAEMON_TESTS = ("tests/service/*_test.*",)
# These read the whole manual. They have the label `slow`, and neither `scaled` nor `full`.
TREE_TESTS = ("tests/docs/docs_test.cc", "tests/docs/metrics_test.cc", "tests/docs/*.py", "tests/tidy/*")
# These have the label `slow`, or CTest doesn't know them.
NEVER_SANITIZED = (
    *(*TREE_TESTS, "bindings/*", "tests/consumer/*", "tests/packaging/*", "tests/releases/*.py"),
    *(f"tests/service/{subject}_test.py" for subject in ("bridges", "kubernetes", "postgres_apps")),
)
TEST_FOLDERS = """bindings bridges cluster consumer crdt demos docs fuzz lifetime mutants net packaging ports
    query regress releases scenarios service sim store stress support sync tidy tools wire""".split()
# CMake reads these whatever it builds, and sim/ installs some headers of tests/sim.
ALWAYS = ("*CMakeLists.txt", "*.cmake", "tests/sim/*.h")


@dataclass(frozen=True)
class Step:
    unread: tuple[str, ...] = ()
    # Tests that the step may compile, but doesn't run. The files that they name are no inputs.
    not_run: tuple[str, ...] = ()
    # The step also reads the last commit.
    clones: bool = False

    def inputs(self, names: set[str], tree: SourceTree) -> set[str]:
        def is_run(name: str) -> bool:
            return is_of_tests(name) and not matches(name, self.not_run)

        read = tree.used_by((name for name in names if not matches(name, self.unread)), is_run)
        return read | {name for name in names if matches(name, ALWAYS)}


def tests_except(*folders: str) -> tuple[str, ...]:
    return ("tests/earlier_commit", *(f"tests/{each}/*" for each in TEST_FOLDERS if each not in folders))


FIRST_RUN = Step((*BESIDE_CPP, "!README.md", "tests/mutants/*"), not_run=(*TREE_TESTS, "bindings/*"))
STRESS = Step((*BESIDE_CPP, "demos/*", *tests_except("stress", "support"), "tests/*_test.py"))
STEPS = {
    # Its docs_test and tidy_test read almost every file.
    "test-newest": Step((*LINT, "SECURITY.md")),
    "test-earlier": Step(
        (*BESIDE_WEB, *tests_except("releases", "service"), *DAEMON_TESTS),
        not_run=("tests/releases/*/*", "bindings/js/test/package/*", "!bindings/js/test/package/earlier.mjs"),
    ),
    "upgrade-from-0.8": Step(
        (*BESIDE_CPP, "demos/*", *tests_except("cluster"), "tests/*_test.py")
        + ("!tests/earlier_commit", "!tests/store/sample_store.*")
    ),
    "test-full": Step(
        (*BESIDE_CPP, "!docs/types/*", "tests/packaging/*"), not_run=(*TREE_TESTS, "bindings/*")
    ),
    "test-dist": Step(
        (*NEVER_BUILT, "!CHANGELOG.md", "bench/*", *tests_except("packaging", "releases")),
        not_run=("bindings/*", "tests/releases/*"),
    ),
    "test-types-only": Step(
        ("*", "!CMakeLists.txt", "!version.txt", "!README.md", "!docs/start/install.md")
        + ("!cmake/*", "!crdt/*")
        + ("!tests/consumer/types_only", "!tests/packaging/types_in_root", "!tests/packaging/make_root"),
        not_run=("*",),
    ),
    "test-first-run-sudo": FIRST_RUN,
    "test-first-run-conda": FIRST_RUN,
    "python-test-git": Step(
        (*NEVER_BUILT, *JAVASCRIPT, *KOTLIN, "bench/*", "demos/*", *tests_except("releases")),
        not_run=("tests/releases/*",),
        clones=True,
    ),
    "bench-build": Step((*BESIDE_CPP, "!bench/*", "bench/*.md", "demos/*", *tests_except())),
    "asan-wide": Step(BESIDE_CPP, not_run=NEVER_SANITIZED),
    "tsan-wide": Step((*BESIDE_CPP, "tests/mutants/*"), not_run=NEVER_SANITIZED),
    "tsan-stress": STRESS,
    "linearizability": STRESS,
    "mutants": Step(BESIDE_CPP, not_run=NEVER_SANITIZED),
    "port-macos": Step(
        (*NEVER_BUILT, *JAVASCRIPT, *KOTLIN, "bench/*", "packaging/*", "bindings/python/tests/*")
        + tests_except("crdt", "net", "ports", "regress", "sim", "store", "support", "sync", "wire"),
        not_run=("tests/*", "!tests/ports/*"),
    ),
    "bundled-arm64": Step((*BESIDE_CPP, "demos/*", *tests_except("ports"))),
    "web-test-full": Step((*NEVER_BUILT, "!*.md", *KOTLIN, "bench/*")),
    "web-test-webkit": Step((*BESIDE_WEB, "bindings/js/test/package/*", *tests_except())),
    "web-test-bundlers": Step(
        (*BESIDE_WEB, "!packaging/*", "!bindings/python/backend/bundling.py", *tests_except())
    ),
    "web-test-runtimes": Step((*BESIDE_WEB, *tests_except())),
    "web-test-debian13": Step(
        (*BESIDE_WEB, *tests_except(), "!tests/packaging/web_in_root", "!tests/packaging/make_root")
    ),
    "test-java-servers": Step(
        (*BESIDE_CPP, *tests_except("bridges", "service"), *DAEMON_TESTS)
        + ("!tests/service/kafka_test.py", "!tests/service/keycloak_test.py")
    ),
    "save-search-all": Step(
        (*NEVER_BUILT, *JAVASCRIPT_TESTS, "bench/*", "packaging/*", *tests_except("scenarios")),
        not_run=("bindings/*",),
    ),
    "damage": Step((*BESIDE_CPP, *tests_except("service"), *DAEMON_TESTS)),
    "lives": Step((*BESIDE_CPP, *tests_except("net", "demos", "support"), "tests/*_test.py")),
    # The site also shows the few sources that pages link to. CI builds it with those.
    "docs": Step(
        (*LINT, *CI, *KOTLIN, "*.cc", "bench/*", "demos/*", "packaging/*")
        + (*tests_except(), "!tests/docs/reference_pages_test.py", "!*.md", "SECURITY.md"),
        not_run=("bindings/*",),
    ),
}

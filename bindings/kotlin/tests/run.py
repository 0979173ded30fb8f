"""Tests the JAR in build/kotlin. Ends with the numbers of passed, failed and skipped tests."""

import argparse
import os
import re
import subprocess
import sys
import unittest

from jvm import BUILD, HERE, JAVA, ROOT, WARNING

Counts = tuple[int, int, int]  # Passed, failed and skipped.


def name_failure(test: str, detail: str) -> None:
    """CI repeats these lines at its end."""
    print(f"failed check: {test}: {' '.join(detail.split()):.400}", flush=True)


def shown(*words: object) -> tuple[str, bool]:
    """Runs a program. Returns its output, and whether it ended well and without a warning of -Xcheck:jni."""
    variables = {"SYNCLINE_BUILD": str(BUILD), "SYNCLINE_HEADER": str(ROOT / "bindings/syncline.h")}
    done = subprocess.run(
        list(map(str, words)),
        env=os.environ | variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    )
    print(re.sub(r"(?m)^\d+ passed.*\n", "", done.stdout), end="", flush=True)
    if warning := WARNING.search(done.stdout):
        name_failure("the JVM warns", done.stdout[warning.start():])
    return done.stdout, done.returncode == 0 and not warning


def classes() -> Counts:
    names = sorted(f"syncline.{file.stem}" for file in (HERE.parent / "src/test").rglob("*Test.*"))
    output, is_clean = shown(*JAVA, "org.junit.runner.JUnitCore", *names)
    summary = re.search(r"^(?:OK \(|Tests run: )(\d+)(?:, +Failures: (\d+))?", output, re.MULTILINE)
    run, failed = map(int, summary.groups("0")) if summary else (0, 0)
    for test, trace in re.findall(r"^\d+\) (.*)\n((?:(?!\d+\) ).*\n)*)", output, re.MULTILINE):
        name_failure(test, re.sub(r"\tat (?!syncline\.).*", "", trace))
    if not summary:
        name_failure("the JVM has ended early", output[-400:])
    return run - failed, max(failed, not is_clean), 0


def programs() -> Counts:
    result = unittest.TextTestRunner().run(unittest.defaultTestLoader.loadTestsFromName("programs_test"))
    for test, trace in result.failures + result.errors:
        name_failure(test.id(), trace[-400:])
    failed, skipped = len(result.failures + result.errors), len(result.skipped)
    return result.testsRun - failed - skipped, failed, skipped


def scenarios() -> Counts:
    partners = ["--partners", "cpp", "c", "http", "javascript", "python"]
    wheel = ["--wheel", *(ROOT / "build/wheel").glob("*.whl")]
    return played("run.py", *partners, *wheel)


def saves() -> Counts:
    return played("save_search.py")


def played(script: str, *options: object) -> Counts:
    output, is_clean = shown(sys.executable, "-B", ROOT / "tests/scenarios" / script, "kotlin", *options)
    summary = re.search(r"^(\d+) passed, (\d+) failed, (\d+) skipped$", output, re.MULTILINE)
    passed, failed, skipped = map(int, summary.groups()) if summary else (0, 0, 0)
    return passed, max(failed, not is_clean), skipped


def main() -> int:
    parts = {part.__name__: part for part in (classes, programs, scenarios, saves)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", help=f"some of {', '.join(parts)}; all by default")
    chosen = parser.parse_args().parts or list(parts)
    if unknown := set(chosen) - set(parts):
        parser.error(f"there is no part {unknown.pop()}")
    passed, failed, skipped = map(sum, zip(*(parts[name]() for name in chosen)))
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())

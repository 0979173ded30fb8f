"""Times the calls of calls.txt at one size and at 100 times that size, and names those that cost too much."""

import argparse
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from drivers import Driver, Failure, Packages
from table import HERE, OURS, RIVALS, Row, Subject, read_subjects

GROWTH_MAX = 4
WHOLE_GROWTH_MAX = 400
NOTICEABLE_US = 100  # Less growth than this is noise.


@dataclass
class Figure:
    interface: str
    what: str  # The subject, its type, and the row.
    row: Row
    code: str
    is_watched: bool
    small: float
    large: float

    def __str__(self) -> str:
        watched = "watched" if self.is_watched else ""
        sizes = f"{self.small:>8.0f} {self.large:>9.0f} {self.large / max(self.small, 1):>6.1f}"
        return f"{self.interface:<7} {self.what:<48} {watched:<7} {sizes}  {self.code:.70}"


class Scene:
    """One object of one size in a driver. It is made anew when calls have changed it too much."""

    def __init__(self, driver: Driver, subject: Subject, type_name: str, size: int, is_watched: bool) -> None:
        self._driver, self._subject, self._type = driver, subject, type_name
        self._size, self._is_watched = size, is_watched
        self._grow = subject.code("grow", driver.interface)
        self._parts = 0

    def cost(self, row: Row, code: str) -> float:
        """Returns the least µs in the later half of some calls. The earlier ones fill the caches."""
        if not self._parts or (self._grow and self._parts > self._size + max(self._size // 2, 40)):
            self._build()
        parts, self._parts = self._parts, 0  # After a failure, the object is made anew.
        times = self._time(row, code, parts, 1)
        if "empties" not in row.flags:
            # JavaScript follows a value from its third read on, and the engine keeps a sum by then.
            times += self._time(row, code, parts + 1, 3) if times[0] < 200_000 else []
            times += self._time(row, code, parts + len(times), 8 - len(times)) if times[-1] < 1_000 else []
            self._parts = parts + len(times)
        return min(times[len(times) // 2:])

    def _time(self, row: Row, code: str, first: int, count: int) -> list[float]:
        codes = [self._grow] * (bool(self._grow) and row.name != "grow") + code.split(" ;; ")
        times = self._driver.run([(each, i, 1) for i in range(first, first + count) for each in codes])
        return times[len(codes) - 1::len(codes)]

    def _build(self) -> None:
        writers = self._size if self._subject.name == "writers" else 0
        self._driver.begin(self._type, self._size // 2, writers)
        opening = self._subject.code("open", self._driver.interface)
        self._driver.run([(opening, 0, 1), (self._grow, 0, self._size), ("watch()" * self._is_watched, 0, 1)])
        self._parts = self._size


def measure(driver: Driver, subject: Subject, rows: list[Row], failures: list[str]) -> Iterator[Figure]:
    interface = driver.interface
    if interface in RIVALS and not subject.code("open", interface):
        return
    for type_name in subject.types or ["document"]:
        calls = [(row, code) for row in rows if row.suits(type_name) for code in row.code(interface)]
        calls.sort(key=lambda call: "empties" in call[0].flags)
        label = subject.name + (f" ({type_name})" if subject.types else "")
        # A watcher of all keys would hide what many readers cost.
        for is_watched in (False, True) if interface in OURS and subject.name != "readers" else (False,):
            costs: list[list[float]] = [[] for _ in calls]
            for size in (subject.size, 100 * subject.size):
                scene = Scene(driver, subject, type_name, size, is_watched)
                for (row, code), found in zip(calls, costs):
                    try:
                        found.append(scene.cost(row, code))
                    except Failure as failure:
                        failures.append(f"{interface} {label}: {code:.70}: {failure}")
            for (row, code), found in zip(calls, costs):
                if len(found) == 2:
                    yield Figure(interface, f"{label}: {row.name}", row, code, is_watched, *found)


def rivals_of(figure: Figure, figures: list[Figure]) -> dict[str, float]:
    alike = (each for each in figures if each.what == figure.what)
    return {each.interface: each.large for each in alike if each.interface in RIVALS}


def objection(figure: Figure, figures: list[Figure]) -> str | None:
    if figure.interface in RIVALS:
        return None
    is_whole = {"whole", "slow", "empties"} & set(figure.row.flags)
    if figure.large > figure.small * (WHOLE_GROWTH_MAX if is_whole else GROWTH_MAX) + NOTICEABLE_US:
        return "grows"
    for flag in figure.row.flags:
        if flag.startswith(figure.interface + "<") and not figure.is_watched:
            factor, rival = flag.partition("<")[2].split("*")
            if figure.large > float(factor) * rivals_of(figure, figures).get(rival, figure.large):
                return f"over {factor} times {rival}"
    return None


def print_dearest(figures: list[Figure]) -> None:
    print("\nThe ten dearest calls, each beside its best rival:")
    dearest: dict[int, Figure] = {}
    for figure in sorted(figures, key=lambda each: -each.large):
        if figure.interface in OURS:
            dearest.setdefault(id(figure.row), figure)
    for figure in list(dearest.values())[:10]:
        rivals = sorted((cost, name) for name, cost in rivals_of(figure, figures).items())
        print(figure, "|", f"{rivals[0][1]} {rivals[0][0]:.0f}" if rivals else "no rival")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="interfaces, rivals, subjects or types; all by default")
    parser.add_argument("--root", type=Path, default=HERE.parents[2], help="the checkout to time")
    options = parser.parse_args()
    shared, *subjects = read_subjects()
    interfaces = [each for each in OURS + RIVALS if each in options.names] or list(OURS + RIVALS)
    subjects = [each for each in subjects if each.name in options.names] or subjects
    for subject in subjects:
        subject.types = [each for each in subject.types if each in options.names] or subject.types
    figures: list[Figure] = []
    failures: list[str] = []
    print(f"{'µs of processor time':<64} {'small':>8} {'large':>9} growth")
    with tempfile.TemporaryDirectory() as folder:
        packages = Packages(options.root.resolve(), Path(folder))
        for interface in interfaces:
            with Driver(interface, packages) as driver:
                for subject in subjects:
                    rows = [row for row in subject.rows if row.name != "open"]
                    rows = [row for row in rows if row.name != "grow" or subject.types]
                    rows += shared.rows if subject.types else []
                    for figure in measure(driver, subject, rows, failures):
                        print(figure, flush=True)
                        figures.append(figure)
    print_dearest(figures)
    objections = [f"{each}  ({why})" for each in figures if (why := objection(each, figures))]
    print("\nCalls that cost too much:", *objections or ["none"], sep="\n")
    print("\nCalls that failed:", *sorted(set(failures)) or ["none"], sep="\n")
    return 1 if objections or failures else 0


if __name__ == "__main__":
    sys.exit(main())

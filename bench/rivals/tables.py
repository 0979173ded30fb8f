"""Turns figures into the Markdown of bench/README.md."""

import re
import statistics
import textwrap
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from script import TIME_UNITS

RIVALS = {
    "yrs": "yrs", "loro": "Loro", "automerge": "Automerge", "diamond": "diamond-types", "crdts": "crdts",
}
# A row's name begins with its subject. docs/make_chart finds the tables by these headings.
HEADINGS = {
    "counter": "Counters and sets", "set": "Counters and sets",
    "map": "Maps", "churn": "Maps",
    "writers of a map": "Many writers", "writers of a counter": "Many writers",
    "records": "JSON records",
    "text": "Typing",
    "list": "Lists", "moved list": "Lists",
}
# The players of a second driver have this ending.
OTHER = ", other"
# Rows in which the libraries don't do the same work: whom that favours, and the letter of the reason in
# bench/README.md.
UNEQUAL = {
    r"load, read": "−a +f",
    r"first sync, read all": "−b",
    r"text: (replay|1000)": "−c",
    r"to a peer|linked replicas": "−d",
    r"in a file": "−e",
    r"saved file": "+g",
    r"set: merge": "+h",
    r"gathered": "+i",
}


class Result(NamedTuple):
    name: str
    unit: str
    rounds: dict[str, list[float]]  # By player. Empty if the player was stopped before the row's end.
    is_unsure: bool  # A rival was stopped before the row began.

    @property
    def figures(self) -> dict[str, float | None]:
        return {player: statistics.median(each) if each else None for player, each in self.rounds.items()}

    def ratio(self, player: str) -> float | None:
        """Returns the best rival's median divided by that of `player`."""
        rivals = [figure for name in RIVALS if (figure := self.figures.get(name))]
        own = self.figures.get(player)
        return min(rivals) / own if rivals and own else None

    def ratio_range(self, player: str) -> tuple[float, float] | None:
        """Returns the lowest and the highest ratio of a single round. A size has only its median."""
        if (ratio := self.ratio(player)) is None:
            return None
        if self.unit not in TIME_UNITS:
            return ratio, ratio
        rivals = [each for name in RIVALS if (each := self.rounds.get(name))]
        ratios = [ratio]
        for at, own in enumerate(self.rounds[player]):
            ratios.append(min(each[min(at, len(each) - 1)] for each in rivals) / own)
        return min(ratios), max(ratios)

    def verdict(self, player: str) -> str:
        """Returns win, tie or loss. Returns an empty text without a ratio."""
        if (ends := self.ratio_range(player)) is None:
            return ""
        return "win" if ends[0] > 1 else "loss" if ends[1] < 1 else "tie"


def results_of(units: dict[str, str], played: dict[str, list[dict[str, float]]]) -> Iterator[Result]:
    """Yields the rows of one job. `played` has the figures of each player's rounds, by row."""
    is_unsure = False
    for name, unit in units.items():
        rounds = {player: [rows[name] for rows in each if name in rows] for player, each in played.items()}
        yield Result(name, unit, rounds, is_unsure)
        is_unsure = any(not each for player, each in rounds.items() if player in RIVALS)


def figure_cell(result: Result, player: str) -> str:
    if player not in result.figures:
        return ""
    figure = result.figures[player]
    if figure is None:
        return "slow"
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.3g}"


def ratio_text(ratio: float) -> str:
    digits = 0 if ratio >= 10 else 2 if ratio >= 0.01 else 4
    return f"{ratio:.{digits}f}"


def ratio_cell(result: Result, player: str) -> str:
    ratio = result.ratio(player)
    return "" if ratio is None else ratio_text(ratio) + "?" * result.is_unsure


def range_cell(result: Result) -> str:
    ends = result.ratio_range("syncline")
    if ends is None or result.unit not in TIME_UNITS:
        return ""
    return "–".join(map(ratio_text, ends)) + ", tie" * (result.verdict("syncline") == "tie")


def unequal_cell(result: Result) -> str:
    return " ".join(marks for pattern, marks in UNEQUAL.items() if re.search(pattern, result.name))


def table(results: list[Result], columns: dict[str, list[str]]) -> str:
    """Leaves out the columns that are empty."""
    columns = {title: cells for title, cells in columns.items() if any(cells)}
    rows = [["work", "unit", *columns]]
    rows += [[each.name, each.unit, *cells] for each, *cells in zip(results, *columns.values())]
    lines = ["|" + "".join(f" {cell} |" if cell else " |" for cell in row) for row in rows]
    lines.insert(1, "|---|---|" + "--:|" * len(columns))
    return "\n".join(lines)


def rivals_table(results: list[Result]) -> str:
    return table(results, {
        "ratio": [ratio_cell(each, "syncline") for each in results],
        "range": [range_cell(each) for each in results],
        "unequal": [unequal_cell(each) for each in results],
        "Syncline": [figure_cell(each, "syncline") for each in results],
        **{title: [figure_cell(each, name) for each in results] for name, title in RIVALS.items()},
        "alone": [figure_cell(each, "alone") for each in results],
        "ratio, alone": [ratio_cell(each, "alone") for each in results],
    })


def tally(results: list[Result], player: str) -> str:
    count = Counter(verdict for each in results if (verdict := each.verdict(player)))
    ties = f", {count['tie']} ties" if count["tie"] else ""
    wins = "1 win" if count["win"] == 1 else f"{count['win']} wins"
    return f"{wins}{ties} and {count['loss']} losses in {count.total()}"


def score(results: list[Result], ending: str = "") -> str:
    timed = [each for each in results if each.unit in TIME_UNITS]
    sizes = [each for each in results if each.unit not in TIME_UNITS]
    return textwrap.fill(
        f"Against the best rival of each row, Syncline has {tally(timed, 'syncline' + ending)} timed rows. "
        f"It has {tally(sizes, 'syncline' + ending)} rows of bytes and memory. "
        f"The types used alone have {tally(timed, 'alone' + ending)} timed rows.",
        100,
    )


def report(results: list[Result]) -> str:
    sections: dict[str, list[Result]] = {}
    for result in results:
        sections.setdefault(HEADINGS[result.name.partition(":")[0]], []).append(result)
    parts = [f"### {heading}\n\n{rivals_table(rows)}" for heading, rows in sections.items()]
    return "\n\n".join([score(results), *parts])


def instructions_report(results: list[Result]) -> str:
    """Returns one table for all rows. Counts hardly vary, so there is no range."""
    return table(results, {
        "ratio": [ratio_cell(each, "syncline") for each in results],
        "Syncline": [figure_cell(each, "syncline") for each in results],
        **{title: [figure_cell(each, name) for each in results] for name, title in RIVALS.items()},
        "alone": [figure_cell(each, "alone") for each in results],
        "ratio, alone": [ratio_cell(each, "alone") for each in results],
    })


def comparison(results: list[Result]) -> str:
    """Compares two drivers of Syncline. A gain is the other driver's figure divided by ours."""

    def gain_cell(result: Result, player: str) -> str:
        own, other = result.figures.get(player), result.figures.get(player + OTHER)
        return f"{other / own:.2f}" if own and other else ""

    columns = {}
    for player in ("syncline", "alone"):
        columns[player] = [figure_cell(each, player) for each in results]
        columns[player + OTHER] = [figure_cell(each, player + OTHER) for each in results]
        columns[player + ", gain"] = [gain_cell(each, player) for each in results]
    scores = [score(results, OTHER)] if any(each.unit in TIME_UNITS for each in results) else []
    return "\n\n".join(["## The other driver", *scores, table(results, columns)])

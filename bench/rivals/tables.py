"""Turns figures into the Markdown of docs/performance.md."""

import textwrap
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


class Result(NamedTuple):
    name: str
    unit: str
    figures: dict[str, float | None]  # By player. None if the player was stopped before the row's end.
    is_unsure: bool  # A rival was stopped before the row began.

    def ratio(self, player: str) -> float | None:
        """Returns the best rival's figure divided by that of `player`."""
        rivals = [figure for name in RIVALS if (figure := self.figures.get(name))]
        own = self.figures.get(player)
        return min(rivals) / own if rivals and own else None


def results_of(units: dict[str, str], figures: dict[str, dict[str, float]]) -> Iterator[Result]:
    """Yields the rows of one job. `figures` has those of each player, by row."""
    is_unsure = False
    for name, unit in units.items():
        yield Result(name, unit, {player: rows.get(name) for player, rows in figures.items()}, is_unsure)
        is_unsure = any(name not in rows for player, rows in figures.items() if player in RIVALS)


def figure_cell(result: Result, player: str) -> str:
    if player not in result.figures:
        return ""
    figure = result.figures[player]
    if figure is None:
        return "slow"
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.3g}"


def ratio_cell(result: Result, player: str) -> str:
    ratio = result.ratio(player)
    if ratio is None:
        return ""
    digits = 0 if ratio >= 10 else 2 if ratio >= 0.01 else 4
    return f"{ratio:.{digits}f}" + "?" * result.is_unsure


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
        "Syncline": [figure_cell(each, "syncline") for each in results],
        **{title: [figure_cell(each, name) for each in results] for name, title in RIVALS.items()},
        "alone": [figure_cell(each, "alone") for each in results],
        "ratio, alone": [ratio_cell(each, "alone") for each in results],
    })


def wins(results: list[Result], player: str) -> str:
    ratios = [ratio for each in results if (ratio := each.ratio(player)) is not None]
    return f"{sum(ratio > 1 for ratio in ratios)} of {len(ratios)}"


def score(results: list[Result], ending: str = "") -> str:
    timed = [each for each in results if each.unit in TIME_UNITS]
    sizes = [each for each in results if each.unit not in TIME_UNITS]
    return textwrap.fill(
        f"Against the best rival of each row, Syncline wins {wins(timed, 'syncline' + ending)} timed rows, "
        f"and {wins(sizes, 'syncline' + ending)} rows of bytes and memory. "
        f"The types used alone win {wins(timed, 'alone' + ending)} timed rows.",
        100,
    )


def report(results: list[Result]) -> str:
    sections: dict[str, list[Result]] = {}
    for result in results:
        sections.setdefault(HEADINGS[result.name.partition(":")[0]], []).append(result)
    parts = [f"### {heading}\n\n{rivals_table(rows)}" for heading, rows in sections.items()]
    return "\n\n".join([score(results), *parts])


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
    return "\n\n".join(["## The other driver", score(results, OTHER), table(results, columns)])

"""Reads features.json. As a program, writes its tables into features.md, for docs/interfaces.md."""

import json
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PAGE = HERE / "features.md"
HEAD = "# The features of each interface\n\n<!-- tests/scenarios/features.py writes this page. -->\n"
INTERFACES = {name.lower().replace("+", "p"): name for name in "C++ C HTTP JavaScript Python Kotlin".split()}
FEATURES = json.loads((HERE / "features.json").read_bytes())
CALLS = {call for feature in FEATURES.values() for call in feature.get("calls", [])}


def reasons(name: str) -> dict[str, str]:
    """Returns why interfaces lack a feature."""
    return {each: why for group, why in FEATURES[name].get("lacking", {}).items() for each in group.split()}


def lacking(interface: str) -> dict[str, str]:
    """Returns the calls that an interface lacks, each with its reason."""
    names = [name for name in FEATURES if interface in reasons(name)]
    return {call: reasons(name)[interface] for name in names for call in FEATURES[name].get("calls", [])}


def table(head: list[str], rows: list[list[str]]) -> str:
    lines = [f"| {' | '.join(row)} |\n" for row in [head, *rows]]
    return lines[0] + "|---" * len(head) + "|\n" + "".join(lines[1:])


def page() -> str:
    def marks(are_played: bool) -> str:
        names = [name for name, feature in FEATURES.items() if ("calls" in feature) == are_played]
        rows = [[name, *("**no**" if i in reasons(name) else "yes" for i in INTERFACES)] for name in names]
        return table(["feature", *INTERFACES.values()], rows)

    gaps = [
        [name, ", ".join(INTERFACES[each] for each in group.split()), why]
        for name, feature in FEATURES.items()
        for group, why in feature.get("lacking", {}).items()
    ]
    parts = [
        HEAD,
        "[Shared scenarios](README.md) check each of these features in each interface that has it.\n",
        marks(True),
        "No shared scenario covers the following features.\n",
        marks(False),
        "## What is missing, and why\n",
        table(["feature", "missing in", "reason"], gaps),
    ]
    return "\n".join(parts)


if __name__ == "__main__":
    PAGE.write_text(page())

"""Reads calls.txt, whose first lines explain its form."""

from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).resolve().parent
OURS = ("py", "js", "kt", "c", "http")
RIVALS = ("pycrdt", "sqlite3", "yjs", "loro")


@dataclass
class Row:
    name: str
    flags: list[str]
    calls: list[tuple[str, str]] = field(default_factory=list)  # Each has an interface and its code.

    def code(self, interface: str) -> list[str]:
        return [code for each, code in self.calls if each == interface]

    def suits(self, type_name: str) -> bool:
        return all(type_name not in flag[4:].split(",") for flag in self.flags if flag.startswith("not="))


@dataclass
class Subject:
    name: str
    types: list[str]
    size: int
    classes: list[str]
    rows: list[Row] = field(default_factory=list)

    def code(self, row: str, interface: str) -> str:
        """Returns the first call of a row, or no code."""
        return next((code for each in self.rows if each.name == row for code in each.code(interface)), "")


def read_subjects() -> list[Subject]:
    subjects: list[Subject] = []
    for line in (HERE / "calls.txt").read_text().splitlines():
        words = line.split()
        if not words or line.startswith("#"):
            continue
        if words[0] == "==":
            options = dict(word.split("=") for word in words[2:] if "=" in word)
            types = [word for word in words[2:] if "=" not in word]
            classes = options.get("classes", "").split(",")
            subjects.append(Subject(words[1], types, int(options.get("size", 50)), classes))
        elif line.startswith(" "):
            code = line.split(None, 1)[1]
            subjects[-1].rows[-1].calls += [(interface, code) for interface in words[0].split(",")]
        else:
            flags = [each for each in words if each in ("whole", "slow", "empties") or {"=", "<"} & set(each)]
            subjects[-1].rows.append(Row(" ".join(each for each in words if each not in flags), flags))
    return subjects

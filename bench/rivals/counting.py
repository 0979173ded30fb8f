"""Counts the instructions of each timed row with callgrind. Other work on the machine doesn't change them."""

import re
import tempfile
from pathlib import Path

from playing import Figures, Player, run_checked
from script import Script

# The unit of a count, and its divisor, by the unit of the row's time.
UNITS = {"µs": ("each", 1), "ms": ("million", 1000)}
SLOWDOWN = 60  # About so many times as long does a driver take under callgrind.


def units(script: Script) -> dict[str, str]:
    return {name: UNITS[row.unit][0] for name, row in script.rows.items() if row.unit in UNITS}


def count(player: Player, script: Script, path: Path) -> Figures:
    """Returns the rows that the player reached. Their profiles stay beside the script."""
    profile = Path(f"{path}.{player.library}.callgrind")
    tool = ["valgrind", "--quiet", "--tool=callgrind", "--dump-before=row_boundary"]
    slowed = player._replace(seconds_max=player.seconds_max * SLOWDOWN)
    with tempfile.TemporaryDirectory(dir=path.parent) as folder:
        output, _ = run_checked(slowed, script, path, Path(folder), *tool, f"--callgrind-out-file={profile}")
    counted = units(script)
    reached = [name for line in output.splitlines() if (name := line.partition("\t")[0]) in counted]
    figures = {}
    for number, name in enumerate(reached, 1):  # Each row ends one profile at its start, and one at its end.
        total = re.findall(r"^totals: (\d+)", Path(f"{profile}.{2 * number}").read_text(), re.MULTILINE)[0]
        row = script.rows[name]
        figures[name] = int(total) / row.divisor / UNITS[row.unit][1]
    return figures

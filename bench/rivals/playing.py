"""Lets drivers play a script in turns, checks what they read, and collects their figures."""

import ctypes
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from script import END_OF_STEP, TIME_UNITS, Script, is_right

Figures = dict[str, float]  # By the name of the row.


class Player(NamedTuple):
    program: Path
    library: str  # The driver's first argument.
    seconds_max: float  # Of processor time.
    is_rival: bool


def compressed_size(data: bytes) -> int:
    """Returns the size after Zstandard at level 1."""
    room = ctypes.create_string_buffer(2 * len(data) + 100)
    compress = ctypes.CDLL("libzstd.so.1").ZSTD_compress
    return int(compress(room, ctypes.c_size_t(len(room)), data, ctypes.c_size_t(len(data)), 1))


def run_limited(command: list[str], seconds_max: float) -> tuple[str, bool]:
    """Returns the output, and whether the command reached its end.

    It doesn't use RLIMIT_CPU, because that makes the clock of the process coarse.
    """
    was_stopped = False
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as child:
        while True:
            try:
                output = child.communicate(timeout=0.2)[0]
                break
            except subprocess.TimeoutExpired:
                ticks = Path(f"/proc/{child.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
                if sum(map(int, ticks)) > seconds_max * os.sysconf("SC_CLK_TCK"):
                    child.kill()
                    was_stopped = True
    if child.returncode != 0 and not was_stopped:
        sys.exit(f"{' '.join(command)} ended with status {child.returncode}")
    return output, child.returncode == 0


def figures_in(output: str, script: Script, library: str, folder: Path) -> Figures:
    figures = {}
    for name, value, *more in (line.split("\t") for line in output.splitlines()):
        row = script.rows[name]
        # Times come in nanoseconds. The memory that a replica frees is negative.
        figures[name] = abs(int(value)) / row.divisor / (1000 if row.unit in TIME_UNITS else 1)
        if row.wire:
            figures[row.wire] = int(more[0]) / row.divisor
        if name.endswith("saved file") and library != "syncline":
            # Syncline compresses a first sync, so the others may, too. They send their saved file.
            saved = (folder / "saved").read_bytes()
            wire = name.replace("saved file", "first sync, wire")
            figures[wire] = min(len(saved), compressed_size(saved)) / 1000
    return figures


def run_checked(player: Player, script: Script, path: Path, folder: Path, *tool: str) -> tuple[str, bool]:
    """Like run_limited(), but exits if the player read something wrong. `tool` is a command that runs it."""
    command = [*tool, str(player.program), player.library, str(path), str(folder)]
    output, has_ended = run_limited(command, player.seconds_max)
    reads = (folder / "reads").read_bytes().decode().split(END_OF_STEP)[:-1]
    for read, right in zip(reads, script.expected, strict=has_ended):
        if not is_right(read, right):
            sys.exit(f"{player.library} read {read[:200]!r} in {path.name}, but {right[:200]!r} is right")
    return output, has_ended


def play(player: Player, script: Script, path: Path) -> tuple[Figures, bool]:
    """Returns the figures, and whether the player reached the end."""
    with tempfile.TemporaryDirectory(dir=path.parent) as folder:
        output, has_ended = run_checked(player, script, path, Path(folder))
        return figures_in(output, script, player.library, Path(folder)), has_ended


def medians(rounds: list[Figures]) -> Figures:
    names = {name for figures in rounds for name in figures}
    return {name: statistics.median(each[name] for each in rounds if name in each) for name in names}


def measure(players: dict[str, Player], script: Script, path: Path, rounds: int) -> dict[str, list[Figures]]:
    """Returns the rounds of each player. A round lacks the rows that it never reached."""
    times = [name for name, row in script.rows.items() if row.unit in TIME_UNITS]
    played: dict[str, list[Figures]] = {name: [] for name in players}
    going = list(players)

    def is_close(rival: str) -> bool:
        all_rivals = [medians(played[name]) for name, player in players.items() if player.is_rival]
        own = medians(played[rival])
        return any(own[row] < 4 * min(each[row] for each in all_rivals if row in each) for row in times)

    for _ in range(rounds):
        for name in list(going):
            figures, has_ended = play(players[name], script, path)
            played[name].append(figures)
            if not has_ended:
                going.remove(name)
        going = [name for name in going if not players[name].is_rival or is_close(name)]
    return played

"""Reads recordings of people who edit a text. bench/README.md says where to get them."""

import functools
import gzip
import json
import os
from pathlib import Path

BUILD = Path(os.environ.get("RIVALS_BUILD", "build/rivals")).resolve()
PAPER = "automerge-paper"

# A position, the number of erased characters, and the inserted text.
Edit = tuple[int, int, str]


@functools.cache
def edits_of(name: str) -> list[Edit]:
    """Raises FileNotFoundError if the recording is missing."""
    path = BUILD / "traces" / f"{name}.json.gz"
    if name == PAPER and not path.exists() and (keystrokes := os.environ.get("SYNCLINE_TEXT_TRACE")):
        keys = json.loads(gzip.decompress(Path(keystrokes).read_bytes()))
        return [(at, 1, "") if key == "\x7f" else (at, 0, key) for at, key in zip(keys["pos"], keys["ins"])]
    changes = json.loads(gzip.decompress(path.read_bytes()))["txns"]
    return [(at, erased, inserted) for change in changes for at, erased, inserted in change["patches"]]


def typed(edits: list[Edit]) -> str:
    """Returns the text that the edits leave. All recordings are ASCII."""
    text = bytearray()
    for at, erased, inserted in edits:
        text[at:at + erased] = inserted.encode()
    return text.decode()

"""A script: the steps that every library plays, and what each read must return.

ours.cc and rivals.rs play it. A step has an operation, two numbers, a key and a text.
"""

import base64
import contextlib
import json
import random
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

# The drivers list the operations in this order.
OPERATIONS = {name: number for number, name in enumerate((
    "open close link cut join sync save load start stop zero memory flush change "
    "count add remove set erase put edit splice insert move "
    "total has get json str length items item scan "
    "watch gather durable parallel"
).split())}
END_OF_FIELD, END_OF_STEP = "\x1f", "\x1e"
TIME_UNITS = ("µs", "ms")

# An operation, two numbers, a key and a text.
Step = tuple[str, int, int, str, str]


class Row(NamedTuple):
    unit: str
    divisor: int  # Turns what a driver prints, microseconds or bytes, into the unit.
    wire: str | None = None  # The name of the row for the bytes that were sent meanwhile.


def unordered(values: Iterable[str]) -> list[str]:
    """Sorts values and the fields of records, because each library has an order of its own."""
    return sorted(str(sorted(json.loads(each).items())) if each.startswith("{") else each for each in values)


def is_right(read: str, expected: str | list[str]) -> bool:
    if isinstance(expected, list):
        return unordered(read.splitlines()) == expected
    return read == expected or (expected.startswith('{"') and json.loads(read) == json.loads(expected))


class Script:
    """Replicas have numbers. Replica 0 is open from the start."""

    def __init__(self) -> None:
        self.random = random.Random(1)
        self.rows: dict[str, Row] = {}
        self.expected: list[str | list[str]] = []
        self._steps: list[str] = []
        self.do("zero")
        self.do("open", 0)

    def text(self) -> str:
        """Returns what the drivers read. The last step makes them hand over their reads."""
        return "".join(self._steps) + self._encoded("flush", 0, 0, "", "")

    def units(self) -> dict[str, str]:
        """Returns the unit of each row, with the rows for bytes on the wire."""
        units = {}
        for name, row in self.rows.items():
            units[name] = row.unit
            if row.wire:
                units[row.wire] = "B" if row.unit == "µs" else "kB"
        return units

    @staticmethod
    def _encoded(operation: str, a: int, b: int, key: str, text: str) -> str:
        return END_OF_FIELD.join((str(OPERATIONS[operation]), str(a), str(b), key, text)) + END_OF_STEP

    def do(self, operation: str, a: int = 0, b: int = 0, key: str = "", text: str = "") -> None:
        self._steps.append(self._encoded(operation, a, b, key, text))

    def write(self, replica: int, steps: Sequence[Step], batch: int = 1) -> None:
        """Makes one change of each `batch` steps."""
        for at in range(0, len(steps), batch):
            change = steps[at:at + batch]
            self.do("change", replica, len(change))
            for step in change:
                self.do(*step)

    def read(self, replica: int, operation: str, expected: object, key: str = "", at: int = 0) -> None:
        self.do(operation, replica, at, key)
        self.expected.append(str(expected))

    def read_each(self, replica: int, operation: str, model: Mapping[str, object], most: int = 0) -> None:
        """Reads the keys of `model` in a random order, or only `most` of them."""
        for key in self.random.sample(list(model), min(len(model), most or len(model))):
            self.read(replica, operation, model[key], key)

    def scan(self, replica: int, model: Mapping[str, str]) -> None:
        self.do("scan", replica)
        self.expected.append(unordered(model.values()))

    @contextlib.contextmanager
    def timed(
        self, name: str, count: int = 0, wire: str | None = None, is_elapsed: bool = False
    ) -> Iterator[None]:
        """Adds a row with the time of the whole block, or of each of its `count` operations."""
        self.do("flush")
        self.do("start", b=int(is_elapsed))
        yield
        self.do("stop", b=int(is_elapsed), key=name)
        self.do("flush")
        self.rows[name] = Row("µs", count, wire) if count else Row("ms", 1000, wire)

    def size(self, operation: str, name: str) -> None:
        """Adds a row with the memory since the last `zero`, or with the size of a saved file."""
        self.do(operation, 0, key=name)
        self.rows[name] = Row("kB", 1000)

    def link_peers(self, count: int = 2) -> None:
        """Opens further replicas until there are `count`, and links each with each."""
        for new in range(1, count):
            self.do("join", new, 0)
            for old in range(new):
                self.do("link", new, old)

    def words(self, count: int, letters: int) -> list[str]:
        text = base64.b64encode(self.random.randbytes(count * letters * 3 // 4), b"-_").decode()
        return [text[at:at + letters] for at in range(0, len(text), letters)]

    def entries(self, count: int) -> dict[str, str]:
        return dict(zip(self.words(count, 16), self.words(count, 32)))

    def overwrites(self, keys: Sequence[str]) -> dict[str, str]:
        return dict(zip(self.random.sample(keys, len(keys)), self.words(len(keys), 32)))

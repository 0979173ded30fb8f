"""What the drivers in Python share. tests/scenarios/README.md describes the lines that they exchange."""

import os
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import exact

PATIENCE = 30  # Seconds. Only a failing scenario waits so long.
LOGIN = {"token": os.environ["SCENARIO_TOKEN_FILE"]} if "SCENARIO_TOKEN_FILE" in os.environ else {}
RULES = (Path(__file__).parent.parent / "rules.json").read_text()


class Failure(Exception):
    """An error that the interface has reported."""

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(detail)
        self.code = code


class Step(dict[str, Any]):
    """A call with its arguments as attributes. An absent one is None."""

    def __getattr__(self, name: str) -> Any:
        return self.get(name)

    @property
    def path(self) -> list[str | int]:
        return [self.child] if self.parent else []


Calls = Mapping[str, Callable[[Step], Any]]


def roles_by(member: str, rows: list[dict[str, Any]]) -> dict[str, str]:
    return {row[member]: row["role"] for row in rows}


def answer(calls: Calls, step: Step, failure: Any = Failure) -> dict[str, Any]:
    try:
        return {"result": calls[step.call](step)}
    except failure as error:
        return {"error": error.code, "detail": str(error)}


def serve(calls: Calls, parse: Callable[[str], Any] = exact.loads, failure: Any = Failure) -> None:
    print(exact.dumps(list(calls)), flush=True)
    for line in sys.stdin:
        print(exact.dumps(answer(calls, Step(parse(line)), failure)), flush=True)

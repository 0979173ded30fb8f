"""JSON whose numbers keep their digits, so that 20.0 differs from 20."""

import json
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Digits:
    text: str


def loads(text: str | bytes) -> Any:
    return json.loads(text, parse_float=Digits)


def dumps(value: Any) -> str:
    """Returns JSON without white space, and with sorted members."""
    if isinstance(value, dict):
        return "{" + ",".join(f"{dumps(name)}:{dumps(value[name])}" for name in sorted(value)) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(dumps, value)) + "]"
    return value.text if isinstance(value, Digits) else json.dumps(value)

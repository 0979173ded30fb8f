"""Reads the scenarios in data/. tests/scenarios/README.md describes their form."""

import copy
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from drivers import exact

DEVICES = ("ada", "bob")
CALLERS = {"ada": ["ada"], "bob": ["bob"], "both": DEVICES, "hub": ["hub"]}
# A misspelt member must not turn a check off.
MEMBERS = set(
    "user role code declared "
    "call is becomes fails as online key type parent child pointer value base identified_by text name at to "
    "file erase begin end by amount actor timeout_ms ttl_ms token writes prefix sql declaration".split()
)
# By the first word of a call.
DEFAULTS = {
    "doc": {"pointer": ""},
    "counter": {"type": "pn_counter"},
    "register": {"type": "lww_register"},
    "set": {"type": "or_set"},
    "map": {"type": "lww_map"},
}


@dataclass(frozen=True)
class Scenario:
    name: str
    steps: list[dict[str, Any]]  # Each has its `call`, and all but a sync have `who`.
    variables: dict[str, Any]
    all_pairs: bool = False
    agreed: bool = False
    users: bool = False
    roles: bool = False
    judged: bool = False

    @property
    def devices(self) -> list[str]:
        return [device for device in DEVICES if self.calls_of(device)]

    def calls_of(self, device: str) -> set[str]:
        own = [step for step in self.steps if step.get("who") == device]
        return {each["call"] for step in own for each in [step, *step.get("writes", [])]}


def completed(call: dict[str, Any]) -> dict[str, Any]:
    if unknown := call.keys() - MEMBERS:
        raise ValueError(f"{call} has the unknown members {sorted(unknown)}")
    writes = {"writes": list(map(completed, call["writes"]))} if "writes" in call else {}
    return DEFAULTS.get(call["call"].split(".")[0], {}) | call | writes


def steps_of(written: list[Any]) -> Iterator[dict[str, Any]]:
    for step in written:
        if step == "sync":
            yield {"call": "sync", "online": True}
            continue
        (caller,) = step.keys() & CALLERS.keys()
        call = completed({"call" if name == caller else name: value for name, value in step.items()})
        yield from (call | {"who": who} for who in CALLERS[caller])


def load() -> Iterator[Scenario]:
    for file in sorted((Path(__file__).parent / "data").glob("*.json")):
        for claim, written in exact.loads(file.read_bytes()).items():
            steps = list(steps_of(written.pop("steps")))
            for variant, variables in written.pop("for", {"": {}}).items():
                name = f"{file.stem}/{claim}" + (f" ({variant})" if variant else "")
                yield Scenario(name, steps, variables | {"$each": variant}, **written)


def resolved(value: Any, variables: dict[str, Any]) -> Any:
    """Replaces each $variable, {"$json":VALUE} and {"$edit":VALUE}."""
    if isinstance(value, str) and value.startswith("$"):
        return copy.deepcopy(variables[value])
    if isinstance(value, list):
        return [resolved(each, variables) for each in value]
    if not isinstance(value, dict):
        return value
    members = {variables.get(name, name): resolved(each, variables) for name, each in value.items()}
    if "$json" in members:
        return exact.dumps(members["$json"])
    return edited(members.pop("$edit"), **members) if "$edit" in members else members


def edited(value: Any, assign: Any = (), remove: Any = ()) -> Any:
    def locate(pointer: str) -> tuple[Any, Any]:
        *way, last = (int(step) if step.isdigit() else step for step in pointer.split("/")[1:])
        parent = value
        for step in way:
            parent = parent[step]
        return parent, last

    for pointer in assign:
        parent, last = locate(pointer)
        parent[last] = assign[pointer]
    for parent, last in map(locate, remove):
        del parent[last]
    return value

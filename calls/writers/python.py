"""The records of the Python package."""

from pathlib import Path
from typing import Any

from . import NOTICE, Table, core_of, records_in_order, snake_case, spell

SCALARS = {
    "string": "str",
    "bool": "bool",
    "integer": "int",
    "number": "float",
    "time": "float",
    "object": "dict[str, Any]",
}
# Programs unpack these tuples, so their lengths never change, and further fields are attributes. All other
# records are data classes.
TUPLES = {
    "Delivery": 10,
    "EditRow": 3,
    "FileStatus": 10,
    "Grant": 4,
    "Grantee": 3,
    "OpenInvitation": 4,
    "Progress": 4,
    "RefusedWork": 6,
    "Rejection": 8,
    "SetAside": 6,
    "UserDeletion": 3,
    "WaitingEdit": 4,
}
WITH_LISTS = {"UserDeletion"}  # Other records have tuples.
DEFAULTS = {"str": '""', "bool": "False", "int": "0", "float": "0.0"}


class Record:
    def __init__(self, table: Table, name: str, record: dict[str, Any]) -> None:
        self._table, self._name, self._about = table, name, record["about"]
        size = TUPLES.get(name, len(record["fields"]))
        self._fields, self._further = record["fields"][:size], record["fields"][size:]
        self._sequence = "list" if name in WITH_LISTS else "tuple"

    def _type(self, kind: str) -> str:
        def named(name: str) -> str:
            is_growing = self._table["choices"].get(name, {}).get("growing")
            return "str" if is_growing else SCALARS.get(name, name)

        array = "list[{}]" if self._sequence == "list" else "tuple[{}, ...]"
        return spell(kind, named, array.format, "{} | None".format)

    def _declared(self, field: dict[str, Any], has_default: bool = False) -> list[str]:
        kind = self._type(field["type"])
        default = "None" if kind.endswith("None") else DEFAULTS.get(kind, "()")
        about = field.get("about", "") + (" In seconds since 1970." if "time" in field["type"] else "")
        line = f"    {field['name']}: {kind}" + (f" = {default}" if has_default else "")
        return [line, f'    """{about.strip()}"""'] if about else [line]

    def _read(self, field: dict[str, Any]) -> str:
        kind, core = field["type"], core_of(field["type"])
        value = f'parsed["{field["name"]}"]'
        if field.get("optional"):
            value = f'parsed.get("{field["name"]}"{", ()" if kind.startswith("[") else ""})'
        convert = f"{snake_case(core)}_of" if core in self._table["records"] else None
        if kind.startswith("["):
            return f"{self._sequence}({f'map({convert}, {value})' if convert else value})"
        if convert:
            return (f"{value} and " if kind.endswith("?") else "") + f"{convert}({value})"
        if core == "time":
            return (f"{value} and " if kind.endswith("?") else "") + f"{value} / 1000"
        return value

    def classes(self) -> list[list[str]]:
        about = [f'    """{self._about}"""', ""]
        fields = [line for field in self._fields for line in self._declared(field)]
        if self._name not in TUPLES:
            return [["@dataclass(frozen=True)", f"class {self._name}:", *about, *fields]]
        if not self._further:
            return [[f"class {self._name}(NamedTuple):", *about, *fields]]
        further = [line for field in self._further for line in self._declared(field, has_default=True)]
        base = f"_{self._name}Fields"
        return [[f"class {base}(NamedTuple):", *fields], [f"class {self._name}({base}):", *about, *further]]

    def reader(self) -> list[str]:
        return [
            f"def {snake_case(self._name)}_of(parsed: dict[str, Any]) -> {self._name}:",
            f"    {'record =' if self._further else 'return'} {self._name}(",
            *(f"        {self._read(field)}," for field in self._fields),
            "    )",
            *(f"    record.{field['name']} = {self._read(field)}" for field in self._further),
            *(["    return record"] if self._further else []),
        ]


def files(table: Table, _root: Path) -> dict[str, str]:
    head = [f'"""The results of calls. {NOTICE}"""', "", "from dataclasses import dataclass"]
    head += ["from typing import Any, Literal, NamedTuple", ""]
    for name, choice in table["choices"].items():
        values = ", ".join(f'"{value}"' for value in choice["values"])
        head += [] if choice["growing"] else [f"{name} = Literal[{values}]"]
    blocks = [head]
    for name, fields in records_in_order(table):
        record = Record(table, name, fields)
        blocks += [*record.classes(), record.reader()]
    return {"bindings/python/syncline/_records.py": "\n\n\n".join(map("\n".join, blocks)) + "\n"}

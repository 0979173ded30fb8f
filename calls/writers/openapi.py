"""The schemas of the records that the daemon's routes return."""

import json
from pathlib import Path
from typing import Any

from . import NOTICE, Table

BEGIN, END = f"    # {NOTICE}\n", "    # The end of what `make calls` writes.\n"
SCALARS: dict[str, dict[str, Any]] = {
    "bool": {"type": "boolean"},
    "time": {"$ref": "#/components/schemas/Time"},
    "object": {"type": "object", "additionalProperties": True},
}
RENAMED = {"FileStatus": "FileState"}  # Generated clients have this name.
WITHOUT_ROUTE = {"Finding", "NodeEvent", "NodePeer", "NodePeers"}


def schema_of(table: Table, kind: str) -> dict[str, Any]:
    if kind.endswith("?"):
        schema = schema_of(table, kind[:-1])
        if "$ref" in schema:
            return {"oneOf": [schema, {"type": "null"}]}
        values = {"enum": [*schema["enum"], None]} if "enum" in schema else {}
        return schema | {"type": [schema["type"], "null"]} | values
    if kind.startswith("["):
        return {"type": "array", "items": schema_of(table, kind[1:-1])}
    if choice := table["choices"].get(kind):
        return {"type": "string"} | ({} if choice["growing"] else {"enum": choice["values"]})
    if kind in table["records"]:
        return {"$ref": f"#/components/schemas/{RENAMED.get(kind, kind)}"}
    return SCALARS.get(kind, {"type": kind})


def files(table: Table, root: Path) -> dict[str, str]:
    lines = []
    for name, record in table["records"].items():
        if name in WITHOUT_ROUTE:
            continue
        required = ", ".join(field["name"] for field in record["fields"] if not field.get("optional"))
        lines += [f"{RENAMED.get(name, name)}:", f"  description: {json.dumps(record['about'])}"]
        lines += ["  type: object", f"  required: [{required}]", "  properties:"]
        for field in record["fields"]:
            about = {"description": field["about"]} if "about" in field else {}
            lines += [f"    {field['name']}: {json.dumps(schema_of(table, field['type']) | about)}"]
    before, rest = (root / "docs/openapi.yaml").read_text().split(BEGIN)
    written = "".join(f"    {line}\n" for line in lines)
    return {"docs/openapi.yaml": before + BEGIN + written + END + rest.split(END)[1]}

"""The records of the Kotlin package."""

import re
from pathlib import Path
from typing import Any

from . import NOTICE, Table, records_in_order, spell

SCALARS = {
    "string": "String",
    "bool": "Boolean",
    "integer": "Long",
    "number": "Double",
    "time": "Long",
    "object": "JsonObject",
}
HEAD = f"""// The results of calls. {NOTICE}

package syncline

import kotlinx.serialization.SerialName
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonObject"""


def choice_of(name: str, choice: dict[str, Any]) -> str:
    if choice["growing"]:
        return f"/** {choice['about']} docs/calls.md lists the values. */\ntypealias {name} = String"
    values = "\n".join(f'    @SerialName("{value}")\n    {value.upper()},\n' for value in choice["values"])
    return f"/** {choice['about']} */\n@Serializable\nenum class {name} {{\n{values}}}"


def property_of(field: dict[str, Any]) -> str:
    name = re.sub(r"_(.)", lambda found: found[1].upper(), field["name"])
    kind = spell(field["type"], lambda each: SCALARS.get(each, each), "List<{}>".format, "{}?".format)
    if field.get("optional"):
        kind = f"{kind} = emptyList()" if kind.endswith(">") else f"{kind.rstrip('?')}? = null"
    about = field.get("about", "") + (" In milliseconds since 1970." if "time" in field["type"] else "")
    comment = f"    /** {about.strip()} */\n" if about else ""
    renamed = f'@SerialName("{field["name"]}") ' if name != field["name"] else ""
    return f"{comment}    {renamed}val {name}: {kind},\n"


def record_of(name: str, record: dict[str, Any]) -> str:
    properties = "".join(map(property_of, record["fields"]))
    return f"/** {record['about']} */\n@Serializable\ndata class {name}(\n{properties})"


def files(table: Table, _root: Path) -> dict[str, str]:
    blocks = [HEAD, *(choice_of(*each) for each in table["choices"].items())]
    blocks += [record_of(*each) for each in records_in_order(table)]
    return {"bindings/kotlin/src/main/kotlin/syncline/Records.kt": "\n\n".join(blocks) + "\n"}

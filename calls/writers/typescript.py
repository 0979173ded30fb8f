"""The records of the npm package, as the JSON has them."""

from pathlib import Path

from . import NOTICE, Table, spell

SCALARS = {
    "bool": "boolean",
    "integer": "number",
    "time": "number",
    "object": "Readonly<Record<string, unknown>>",
}


def type_of(kind: str) -> str:
    return spell(kind, lambda name: SCALARS.get(name, name), "readonly {}[]".format, "{} | null".format)


def files(table: Table, _root: Path) -> dict[str, str]:
    lines = [f"// The results of calls. {NOTICE}"]
    for name, choice in table["choices"].items():
        about = choice["about"] + (" Later releases may add values." if choice["growing"] else "")
        values = " | ".join(f"'{value}'" for value in choice["values"])
        lines += ["", f"/** {about} */", f"export type {name} = {values};"]
    for name, record in table["records"].items():
        lines += ["", f"/** {record['about']} */", f"export interface {name} {{"]
        for field in record["fields"]:
            about = field.get("about", "") + (
                " In milliseconds since 1970." if "time" in field["type"] else ""
            )
            lines += [f"  /** {about.strip()} */"] if about else []
            lines += [
                f"  readonly {field['name']}{'?' if field.get('optional') else ''}: {type_of(field['type'])};"
            ]
        lines += ["}"]
    return {"bindings/js/src/core/records.ts": "\n".join(lines) + "\n"}

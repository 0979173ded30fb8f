"""The tables of calls/calls.md, with which the manual's site continues docs/calls.md."""

import json
from pathlib import Path
from typing import Any

from . import NOTICE, Table

BEGIN = f"# All calls by name\n\n<!-- {NOTICE} -->\n"
KINDS = {"answer": "Calls that wait for no peer", "wait": "Waits", "watch": "Watches"}


def argument_text(argument: dict[str, Any]) -> str:
    default = f"={json.dumps(argument['default'])}" if "default" in argument else ""
    return f"`{argument['name']}{default}`"


def files(table: Table, root: Path) -> dict[str, str]:
    lines = []
    for kind, title in KINDS.items():
        lines += [
            "",
            f"## {title}",
            "",
            f"| name | arguments | {'event' if kind == 'watch' else 'result'} | |",
        ]
        lines += ["|---|---|---|---|"]
        for name, call in table["calls"].items():
            arguments = ", ".join(
                argument_text(each) for each in call["arguments"] if each["name"] != "timeout_ms"
            )
            if call["kind"] == kind:
                lines += [f"| `{name}` | {arguments} | `{call['result']}` | {call['about']} |"]
    lines += ["", "## Records", "", "| record | members |", "|---|---|"]
    for name, record in table["records"].items():
        members = (
            f"`{each['name']}{'?' if each.get('optional') else ''}: {each['type']}`"
            for each in record["fields"]
        )
        lines += [f"| `{name}` | {', '.join(members)} |"]
    lines += ["", "| choice | values |", "|---|---|"]
    for name, choice in table["choices"].items():
        values = ", ".join(f"`{each}`" for each in choice["values"])
        lines += [f"| `{name}` | {values}{', and later more' if choice['growing'] else ''} |"]
    return {"calls/calls.md": BEGIN + "\n".join(lines) + "\n"}

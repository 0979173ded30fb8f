"""Waiting edits and rejections of a judged keyspace. docs/judged-edits.md explains each field."""

from typing import Any, NamedTuple


class EditRow(NamedTuple):
    """What one update did to one document. Each side has only the members that changed."""

    key: str
    old: dict[str, Any] | None  # None for an insert.
    new: dict[str, Any] | None  # None for a delete.


class WaitingEdit(NamedTuple):
    """An update that the judge hasn't answered yet."""

    key: str
    version: str  # What Keyspace.judged() takes.
    by: str
    rows: tuple[EditRow, ...]


class Rejection(NamedTuple):
    """An update that the judge has refused, and undone."""

    id: str
    code: str
    reason: str
    at: str  # In ISO 8601.
    key: str
    version: str
    by: str
    rows: tuple[EditRow, ...]


def _with_rows(parsed: dict[str, Any], names: tuple[str, ...]) -> list[Any]:
    rows = tuple(EditRow(row["key"], row["old"], row["new"]) for row in parsed["rows"])
    return [rows if name == "rows" else parsed[name] for name in names]


def waiting_edit_of(parsed: dict[str, Any]) -> WaitingEdit:
    return WaitingEdit(*_with_rows(parsed, WaitingEdit._fields))


def rejection_of(parsed: dict[str, Any]) -> Rejection:
    return Rejection(*_with_rows(parsed, Rejection._fields))

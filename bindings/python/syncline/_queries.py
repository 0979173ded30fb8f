"""SQL and live queries; see docs/apps/queries.md."""

import functools
import itertools
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from . import _native
from ._calls import Encoded, call, call_async, in_ms, integer, named, watch
from ._conversions import converted
from ._errors import LimitError, SynclineError, WrongTypeError
from ._library import close_and_wait, in_thread
from ._streams import QUEUE_BYTES, Stream
from ._values import (
    decode_json,
    encode_json,
    encode_options,
    encode_value,
    nearest_number,
    value_of,
)

Parameters = Sequence[Any] | Mapping[str, Any]


class Row(tuple[Any, ...]):
    """A tuple that also takes the names of its columns: row[0], row["key"], row.key and dict(row)."""

    __slots__ = ()
    _columns: Mapping[str, int] = {}
    _fields: tuple[str, ...]  # As in a named tuple. pandas labels its columns with them.

    def __new__(cls, *values: Any) -> "Row":
        """Takes an iterable, or single values, with which dataclasses.asdict() copies a named tuple."""
        if len(values) == 1 and isinstance(values[0], Iterable) and not isinstance(values[0], (str, bytes)):
            return super().__new__(cls, values[0])
        return super().__new__(cls, values)

    def __reduce__(self) -> tuple[Any, ...]:
        return _row_of, (tuple(getattr(self, "_fields", ())), tuple(self))

    def keys(self) -> Iterable[str]:
        return self._columns.keys()

    def __getitem__(self, at: Any) -> Any:
        return super().__getitem__(self._columns[at] if isinstance(at, str) else at)

    @property
    def count(self) -> Any:
        """The column of this name, or else the tuple's method."""
        return self["count"] if "count" in self._columns else super().count

    @property
    def index(self) -> Any:
        """The column of this name, or else the tuple's method."""
        return self["index"] if "index" in self._columns else super().index

    def __getattr__(self, name: str) -> Any:
        if name in self._columns:
            return self[name]
        raise AttributeError(f"the row has no column {name!r}")


@functools.lru_cache(maxsize=256)
def _row_class(columns: tuple[str, ...]) -> type[Row]:
    """The class has the names of the columns, so that each row is only a tuple."""
    positions = {name: columns.index(name) for name in columns}
    return type("Row", (Row,), {"__slots__": (), "_columns": positions, "_fields": columns})


def _row_of(columns: tuple[str, ...], values: Iterable[Any]) -> Row:
    return tuple.__new__(_row_class(columns), values)


class Rows(list[Row]):
    """The result of a query."""

    def __init__(self, columns: Sequence[str] = (), rows: Iterable[Any] = (), is_plain: bool = False) -> None:
        """`is_plain` says that no cell has a form with $."""
        self.columns = tuple(columns)
        if is_plain:
            self.extend(map(tuple.__new__, itertools.repeat(_row_class(self.columns)), rows))
        else:
            self.extend(map(self._row, rows))

    def _row(self, parsed: Iterable[Any]) -> Row:
        return _row_of(self.columns, map(value_of, parsed))


@dataclass(frozen=True)
class RowChanges:
    """The present `rows` of a live query, and how they differ from the last ones. At first, all are added."""

    rows: Rows
    added: list[Row]
    changed: list[Row]
    removed: list[Row]


class _LiveResult:
    """Applies the messages of a live query; "Live queries" in docs/http.md has the rules."""

    def __init__(self) -> None:
        self._columns: list[str] = []
        self._rows: list[Row] = []

    def apply(self, message: dict[str, Any]) -> RowChanges:
        if "error" in message:
            kinds = {kind.code: kind for kind in SynclineError.__subclasses__()}
            raise kinds.get(message["error"], SynclineError)(message["detail"])
        if "columns" in message:
            self._columns = message["columns"]
            first = Rows(self._columns, message["rows"])
            self._rows = list(first)
            return RowChanges(first, list(first), [], [])
        rows = Rows(self._columns)
        added, changed, removed = message["added"], message["changed"], message["removed"]
        for each in added + changed + removed:
            each["row"] = rows._row(each["row"])
        gone = {each["from"] for each in changed + removed}
        self._rows = [row for at, row in enumerate(self._rows) if at not in gone]
        for each in sorted(added + changed, key=lambda each: int(each["to"])):
            self._rows.insert(each["to"], each["row"])
        rows.extend(self._rows)
        return RowChanges(rows, *([each["row"] for each in part] for part in (added, changed, removed)))


def _parameter(value: Any) -> bytes:
    if plain := _native.plain_scalar(value):
        return plain
    if isinstance(value := converted(value), Decimal):  # SQL rounds the numbers of documents likewise.
        value = nearest_number(value) if value.as_tuple().exponent == 0 or value.is_nan() else float(value)
    return encode_json(value) if isinstance(value, (list, tuple)) else encode_value(value)


def _parameters(given: Parameters) -> bytes:
    if type(given) is not list and type(given) is not tuple:  # The test for Mapping is slow.
        if isinstance(given, Mapping):
            return b"{%s}" % b",".join(encode_json(name) + b":" + _parameter(given[name]) for name in given)
        if isinstance(given, (str, bytes)):
            raise WrongTypeError("the parameters are a single string: pass a list or a dict")
    return b"[%s]" % b",".join(map(_parameter, given))


class Tables:
    """Tables over the keys of a replica. A query takes the options `name`, `keyspace` and `caller`."""

    def __init__(self, handle: _native.Handle) -> None:
        self._handle = named(handle, tables=integer(_native.tables_id(handle)))

    def wait(self, timeout: float | None = None) -> None:
        """Waits until the tables are built."""
        call(self._handle, "tables_wait", timeout_ms=in_ms(timeout))

    async def wait_async(self, timeout: float | None = None) -> None:
        await call_async(self._handle, "tables_wait", timeout_ms=in_ms(timeout))

    def query(self, sql: str = "", parameters: Parameters = (), **options: str) -> Rows:
        """Runs a query that sees all earlier writes. First waits until the tables are built."""
        given = _parameters(parameters), encode_options(options) if options else b""
        try:
            text = _native.sl_query(self._handle, sql, *given)
        except LimitError:
            self.wait()
            text = _native.sl_query(self._handle, sql, *given)
        found = decode_json(text)
        return Rows(found["columns"], found["rows"], text.find(b'{"$') < 0)  # `in` first tries an integer.

    async def query_async(self, sql: str = "", parameters: Parameters = (), **options: str) -> Rows:
        await self.wait_async()
        return await in_thread(lambda: self.query(sql, parameters, **options))

    def explain(self, sql: str = "", parameters: Parameters = (), **options: str) -> str:
        self.wait()
        return _native.sl_query_explain(
            self._handle, sql, _parameters(parameters), encode_options(options)
        ).decode()

    def warnings(self) -> list[str]:
        """Names each table and column that has had no value, which is often a typo."""
        self.wait()
        return list(call(self._handle, "tables_warnings"))

    def watch(
        self, sql: str = "", parameters: Parameters = (), *, queue_bytes: int = QUEUE_BYTES, **options: str
    ) -> Stream[RowChanges]:
        """Reports the result of a query, and then each change of it."""
        self.wait()
        given = {"parameters": Encoded(_parameters(parameters)), "options": Encoded(encode_options(options))}
        return watch(self._handle, "query_watch", _LiveResult().apply, queue_bytes, sql=sql, **given)

    def close(self) -> None:
        """Closes the tables as soon as their live queries have ended."""
        close_and_wait(self._handle)

    def __enter__(self) -> "Tables":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

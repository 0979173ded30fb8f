"""Keys that end by themselves, such as sessions; see docs/apps/expiry.md."""

import math
from collections.abc import Mapping
from datetime import timedelta
from typing import Any, NamedTuple

from . import _native
from ._errors import InvalidArgumentError
from ._keyspace import Scope
from ._library import close_and_wait
from ._values import decode_json, encode_json


class ExpiryReport(NamedTuple):
    """What the last sweep found in one keyspace. `horizon_age` is in seconds."""

    keyspace: str
    erased: int
    expired: int
    horizon_age: int
    waiting_for: list[str]
    needs_members: bool
    error: str | None


def _milliseconds(ttl: float | timedelta) -> int:
    seconds = ttl.total_seconds() if isinstance(ttl, timedelta) else ttl
    if not math.isfinite(seconds):
        raise InvalidArgumentError(f"a ttl is {seconds}: pass seconds, or a timedelta")
    return math.ceil(seconds * 1000)


class Expiry:
    """Hides and sweeps expired keys until it or its replica closes. A `scope` is a keyspace or an update."""

    def __init__(self, handle: _native.Handle) -> None:
        self._handle = handle

    def put(self, scope: Scope, key: str, value: Mapping[str, Any], ttl: float | timedelta) -> None:
        """Puts a document that ends in `ttl` seconds, whatever deadline it had."""
        _native.sl_expiry_put(scope._target, key, self._handle, encode_json(value), _milliseconds(ttl))

    def renew(self, scope: Scope, key: str, ttl: float | timedelta) -> bool:
        """Makes a document last for at least `ttl` seconds more. Returns False if it is absent or over."""
        return bool(_native.sl_expiry_renew(scope._target, key, self._handle, _milliseconds(ttl)))

    def get(self, scope: Scope, key: str, default: Any = None) -> Any:
        """Returns a plain copy of a document, unless it is absent or over."""
        read = _native.sl_expiry_peek if scope._is_update else _native.sl_expiry_get
        found = read(scope._target, key, self._handle)
        return decode_json(found) if found else default

    def is_over(self, scope: Scope, key: str) -> bool:
        """Returns whether the deadline of a key of any type has come. An absent document has none."""
        return bool(_native.sl_expiry_is_over(scope._target, key, self._handle))

    def sweep(self) -> int:
        """Sweeps now, and returns how many keys it erased."""
        return _native.sl_expiry_sweep(self._handle)

    def reports(self) -> list[ExpiryReport]:
        return [ExpiryReport(**each) for each in decode_json(_native.sl_expiry_reports(self._handle))]

    def close(self) -> None:
        close_and_wait(self._handle)

    def __enter__(self) -> "Expiry":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

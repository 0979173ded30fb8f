"""Offline-first data that merges by itself. Start with `syncline.open()`; docs/python.md is the manual."""

from . import _native
from ._agreed import Lease
from ._conversions import register_type
from ._documents import Doc
from ._errors import (
    AbortedError,
    ClosedError,
    DamagedError,
    DeniedError,
    DiskFullError,
    IntegerOverflowError,
    InternalError,
    InvalidArgumentError,
    LimitError,
    MalformedError,
    NetworkError,
    NoPeerError,
    NoRightsError,
    StorageError,
    SynclineError,
    TimedOutError,
    TooLargeError,
    UnknownTypeError,
    UnsupportedError,
    VersionTooOldError,
    WrongClusterError,
    WrongTypeError,
)
from ._events import Batch, Event
from ._expiry import Expiry, ExpiryReport
from ._files import File
from ._grants import Grants
from ._instances import start_instance
from ._keyspace import Keyspace, Other, Transaction
from ._network import Link, Node
from ._queries import Row, RowChanges, Rows, Tables
from ._records import (
    Delivery,
    EditRow,
    FileStatus,
    Finding,
    Grant,
    Grantee,
    LastCopy,
    NodeEvent,
    NodeInfo,
    OpenInvitation,
    Progress,
    RefusedWork,
    Rejection,
    SetAside,
    SyncProblem,
    SyncSummary,
    UserDeletion,
    WaitingEdit,
)
from ._replica import Replica, open
from ._rights import BoundedCounter, Rights
from ._streams import Stream
from ._texts import History, Span, Text
from ._types import Counter, Item, List, Map, Register, Set
from ._values import ItemId, Value, counter, text, whole

EMPTY_VERSION = "AA"  # The version of a keyspace without changes. A watch since then reports all data.

__version__ = _native.sl_version()
__all__ = [
    "EMPTY_VERSION",
    "AbortedError",
    "Batch",
    "BoundedCounter",
    "ClosedError",
    "Counter",
    "DamagedError",
    "Delivery",
    "DeniedError",
    "DiskFullError",
    "Doc",
    "EditRow",
    "Event",
    "Expiry",
    "ExpiryReport",
    "File",
    "FileStatus",
    "Finding",
    "Grant",
    "Grantee",
    "Grants",
    "History",
    "IntegerOverflowError",
    "InternalError",
    "InvalidArgumentError",
    "Item",
    "ItemId",
    "Keyspace",
    "LastCopy",
    "Lease",
    "LimitError",
    "Link",
    "List",
    "MalformedError",
    "Map",
    "NetworkError",
    "NoPeerError",
    "NoRightsError",
    "Node",
    "NodeEvent",
    "NodeInfo",
    "OpenInvitation",
    "Other",
    "Progress",
    "RefusedWork",
    "Register",
    "Rejection",
    "Replica",
    "Rights",
    "Row",
    "RowChanges",
    "Rows",
    "Set",
    "SetAside",
    "Span",
    "StorageError",
    "Stream",
    "SyncProblem",
    "SyncSummary",
    "SynclineError",
    "Tables",
    "Text",
    "TimedOutError",
    "TooLargeError",
    "Transaction",
    "UnknownTypeError",
    "UnsupportedError",
    "UserDeletion",
    "Value",
    "VersionTooOldError",
    "WaitingEdit",
    "WrongClusterError",
    "WrongTypeError",
    "counter",
    "open",
    "register_type",
    "start_instance",
    "text",
    "whole",
]

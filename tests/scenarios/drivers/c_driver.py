"""Usage: c_driver.py LIBRARY HUB_URL. Makes the calls of scenarios with the functions of syncline.h."""

import ctypes
import re
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from exact import dumps, loads
from serving import LOGIN, PATIENCE, RULES, Failure, Step, roles_by, serve

HEADER = (Path(__file__).resolve().parents[3] / "bindings" / "syncline.h").read_text()
CODES = {int(number): name for name, number in re.findall(r"^  sl_(\w+) = (\d+)", HEADER, re.MULTILINE)}
INTEGERS = {"size_t": ctypes.c_size_t, "int64_t": ctypes.c_int64, "uint32_t": ctypes.c_uint32}
INTEGERS["uint64_t"] = ctypes.c_uint64
WAIT_MS = PATIENCE * 1000
SIZE_MAX = -1

library = ctypes.CDLL(sys.argv[1])
library.sl_last_error.restype = ctypes.c_char_p


class Text(ctypes.Structure):
    _fields_ = [("data", ctypes.c_char_p), ("size", ctypes.c_size_t)]


def argument(kind: str, value: Any) -> Any:
    if kind == "sl_text":
        return Text(value.encode(), len(value.encode()))
    return INTEGERS[kind](value) if kind in INTEGERS else value


def sl(name: str, *given: Any) -> Any:
    """Calls a function as the header declares it. If the last argument is left out, returns that output."""
    kinds = [each.split()[0] for each in re.findall(rf"sl_code sl_{name}\(([^;]*)\);", HEADER)[0].split(",")]
    out = {"sl_bytes*": Text, "size_t*": ctypes.c_size_t}.get(kinds[-1], ctypes.c_void_p)()
    if code := library["sl_" + name](*map(argument, kinds, [*given, ctypes.byref(out)])):
        raise Failure(CODES[code], library.sl_last_error().decode())
    if not isinstance(out, Text):
        return out if len(given) < len(kinds) else None
    text = out.data.decode()
    library.sl_free(out)
    return text


def read(name: str, *given: Any) -> Any:
    return loads(sl(name, *given) or "null")


replica = sl("open", dumps({"judged": ["judged/"]}))
node = sl("node_start", replica, dumps({"cluster": "default", "attach": [sys.argv[2]]} | LOGIN))
expiry = sl("expiry_start", replica, RULES)
kept: dict[str, Any] = {}  # What a later call of the scenario needs.


def open_keyspace(s: Step) -> None:
    library.sl_keyspace_free(kept.pop("keyspace", None))
    kept["keyspace"] = sl("keyspace_open", replica, s.keyspace)
    kept["name"] = s.keyspace
    sl("wait_loaded", shop(), WAIT_MS)


def shop() -> Any:
    return kept["keyspace"]


def place(s: Step) -> str:
    return dumps([s.key, *s.path])


def doc(name: str, tx: Any, s: Step, *more: Any) -> Any:
    sl("doc_identified_by", tx, s.identified_by or "")
    return sl("doc_" + name, tx, s.key, s.pointer, *more)


def put_document(tx: Any, s: Step) -> None:
    sl("doc_declare", tx, dumps([["/" + name, kind] for name, kind in (s.declared or {}).items()]))
    if "base" in s:
        doc("put_with_base", tx, s, dumps(s.value), dumps(s.base))
    else:
        doc("put", tx, s, dumps(s.value))


def save_document(tx: Any, s: Step) -> None:
    kept["answer"] = doc("save", tx, s, dumps(s.value), dumps(s.base), None, None)


def put_value(tx: Any, s: Step) -> None:
    sl("put", tx, place(s), s.type, "", dumps(s.value))


def create_g_map(tx: Any, s: Step) -> None:
    sl("merge_json", tx, dumps({s.key: {"$types": {"g_map": {s.name: s.value}}}}))


WRITES = {
    "erase": lambda tx, s: sl("erase", tx, s.key),
    "counter.add": lambda tx, s: sl("add", tx, place(s), s.type, s.by),
    "register.set": put_value,
    "flag.set": put_value,
    "summary.add": put_value,
    "set.add": lambda tx, s: sl("put", tx, place(s), s.type, dumps(s.value), ""),
    "set.erase": lambda tx, s: sl("remove", tx, place(s), s.type, dumps(s.value)),
    "map.set": lambda tx, s: sl("put", tx, place(s), s.type, dumps(s.name), dumps(s.value)),
    "map.erase": lambda tx, s: sl("remove", tx, place(s), s.type, dumps(s.name)),
    "g_map.create": create_g_map,
    "text.splice": lambda tx, s: sl("splice", tx, place(s), s.at, s.erase, s.text),
    "text.assign": lambda tx, s: sl("put", tx, place(s), "text", "", dumps(s.text)),
    "text.mark": lambda tx, s: sl("mark", tx, place(s), s.begin, s.end, s.name, dumps(s.value), "after"),
    "list.insert": lambda tx, s: sl("insert", tx, place(s), s.at, "", dumps(s.value)),
    "list.insert_text": lambda tx, s: sl("insert", tx, place(s), s.at, "text", ""),
    "list.set": lambda tx, s: sl("put", tx, place(s), "list", dumps(s.at), dumps(s.value)),
    "list.move": lambda tx, s: sl("move", tx, place(s), dumps(s.at), s.to),
    "list.erase": lambda tx, s: sl("remove", tx, place(s), "list", dumps(s.at)),
    "doc.put": put_document,
    "doc.put_json": lambda tx, s: doc("put", tx, s, s.text),
    "doc.save": save_document,
    "doc.set": lambda tx, s: doc("set", tx, s, dumps(s.value), ""),
    "doc.put_if_absent": lambda tx, s: doc("put_if_absent", tx, s, dumps(s.value)),
    "doc.merge": lambda tx, s: doc("merge", tx, s, dumps(s.value)),
    "doc.merge_existing": lambda tx, s: doc("merge_existing", tx, s, dumps(s.value)),
    "doc.patch": lambda tx, s: doc("patch", tx, s, dumps(s.value)),
    "doc.erase": lambda tx, s: doc("erase", tx, s),
    "doc.insert": lambda tx, s: doc("insert", tx, s, s.at, dumps(s.value)),
    "doc.append": lambda tx, s: doc("insert", tx, s, SIZE_MAX, dumps(s.value)),
    "doc.move": lambda tx, s: doc("move", tx, s, s.at, s.to),
    "doc.add": lambda tx, s: doc("add", tx, s, s.by),
    "doc.splice": lambda tx, s: doc("splice", tx, s, s.at, s.erase, s.text),
    "rights.give": lambda tx, s: sl("rights_give", tx, place(s), s.actor, s.amount),
    "rights.take_over": lambda tx, s: sl("rights_take_over", tx, place(s), s.actor),
    "expiry.put": lambda tx, s: sl("expiry_put", tx, s.key, expiry, dumps(s.value), s.ttl_ms),
    "expiry.renew": lambda tx, s: kept.update(answer=sl("expiry_renew", tx, s.key, expiry, s.ttl_ms)),
    "text.type": lambda tx, s: sl("history_splice", tx, kept["history"], s.at, 0, s.text),
    "text.undo": lambda tx, s: sl("undo", tx, kept["history"]),
}


def seal(s: Step) -> str:
    update = sl("begin", shop(), "")
    key = str(sl("seal", update, s.prefix, dumps(s.value)))
    sl("commit", update)
    return key


def writer(writes: list[Any]) -> Callable[..., int]:
    def write(_context: int, update: int) -> int:
        try:
            for each in writes:
                WRITES[each["call"]](ctypes.c_void_p(update), Step(each))
        except Failure:
            return 1  # The caller gets the first error.
        return 0

    return ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p)(write)


def write_alone(s: Step) -> None:
    sl("write", shop(), "", writer([s]), None)


def put_edit(s: Step) -> None:
    kept["edit"] = sl("write", shop(), "", writer([s | {"call": "doc.put", "pointer": ""}]), None)


def type_undoably(s: Step) -> None:
    library.sl_history_free(kept.get("history"))
    kept["history"] = sl("history_open", place(s), "text", "", 10)
    write_alone(s)


def write_and_answer(s: Step) -> bool:
    write_alone(s)
    return bool(kept["answer"])


def watch(s: Step) -> None:
    library.sl_unwatch(kept.get("watch"))
    library.sl_queue_free(kept.get("queue"))
    kept["queue"] = sl("queue_open", 1 << 20)
    kept["watch"] = sl("watch", shop(), s.prefix, "", library.sl_queue_push, kept["queue"])


def keys_with_conflicts(s: Step) -> Any:
    arguments = {"keyspace": kept["name"], "prefix": s.prefix}
    return read("call", replica, "keys_with_conflicts", dumps(arguments))


def read_file(s: Step) -> Any:
    sl("file_fetch", shop(), s.file, WAIT_MS)
    return sl("file_read", shop(), s.file, 0, SIZE_MAX)


def query(s: Step) -> Any:
    tables = sl("tables_open", replica, "scenario", dumps(s.declaration), dumps({"time_max_ms": WAIT_MS}))
    try:
        sl("tables_wait", tables, WAIT_MS)
        return read("query", tables, s.sql, dumps([s.value]), "")["rows"]
    finally:
        library.sl_tables_close(tables)


CALLS = dict.fromkeys(WRITES, write_alone) | {
    "open": open_keyspace,
    "update": lambda s: sl("write", shop(), "", writer(s.writes), None),
    "update_once": lambda s: sl("write", shop(), s.token, writer(s.writes), None),
    "seed": lambda s: sl("seed", shop(), writer(s.writes), None),
    "agree": lambda s: sl("agree", shop(), writer(s.writes), None, WAIT_MS),
    "catch_up": lambda s: sl("catch_up", shop(), WAIT_MS),
    "get": lambda s: read("json", shop(), s.key).get(s.key),
    "keys": lambda s: read("keys", shop(), s.prefix, "", 100),
    "doc.get": lambda s: read("doc_get", shop(), s.key, s.pointer),
    "doc.json": lambda s: read("doc_get", shop(), s.key, s.pointer),
    "doc.conflicts": lambda s: [lost["pointer"] for lost in read("doc_conflicts", shop(), s.key)],
    "doc.lost": lambda s: [lost["value"] for lost in read("doc_conflicts", shop(), s.key)],
    "keys_with_conflicts": keys_with_conflicts,
    "doc.save": write_and_answer,
    "text.spans": lambda s: read("spans", shop(), place(s)),
    "text.anchor": lambda s: kept.update(anchor=sl("anchor", shop(), place(s), "text", "", s.at, "left")),
    "text.find": lambda s: sl("anchor_find", shop(), place(s), "text", "", kept["anchor"]).value,
    "text.type": type_undoably,
    "actor": lambda s: sl("reserve_actor", shop()),
    "rights": lambda s: read("rights", shop(), place(s)),
    "rights.request": lambda s: sl("rights_request", shop(), place(s), s.amount, s.timeout_ms),
    "watch": watch,
    "watch.next": lambda s: [e["place"][0] for e in read("queue_take", kept["queue"], WAIT_MS)["events"]],
    "query": query,
    "file.attach": lambda s: sl("attach", shop(), s.text, s.type),
    "file.read": read_file,
    "file.state": lambda s: read("file_status", shop(), s.file)["state"],
    "grants.set": lambda s: sl("grant", replica, s.keyspace, s.user, s.role or "", WAIT_MS),
    "grants.invite": lambda s: read("invite", replica, s.keyspace, s.role, 600_000, WAIT_MS)["code"],
    "grants.accept": lambda s: read("accept", replica, s.code, WAIT_MS)["role"],
    "grants.of": lambda s: roles_by("user", read("grants_of", replica, s.keyspace, WAIT_MS)["members"]),
    "grants.mine": lambda s: roles_by("keyspace", read("my_grants", replica)).get(s.keyspace),
    "grants.delete": lambda s: sl("delete_keyspace", replica, s.keyspace, WAIT_MS),
    "presence.set": lambda s: sl("presence_set", shop(), dumps(s.value)),
    "presence": lambda s: [loads(other["value"]) for other in read("presence", shop())],
    "hold": lambda s: kept.update(lease=sl("hold", shop(), s.key, dumps(s.value), 60_000, s.timeout_ms)),
    "release": lambda s: library.sl_release(kept.pop("lease")),
    "expiry.renew": write_and_answer,
    "may_write": lambda s: bool(sl("may_write", shop(), s.key)),
    "may_remove": lambda s: bool(sl("may_remove", shop(), s.key)),
    "seal": seal,
    "edits.put": put_edit,
    "edits.judged": lambda s: (read("judged", shop(), kept["edit"], s.timeout_ms) or {}).get("code"),
    "edits.waiting": lambda s: [each["rows"] for each in read("waiting_edits", shop())],
    "edits.rejections": lambda s: [each["id"] for each in read("rejections", shop())],
    "edits.dismiss": lambda s: sl("dismiss_rejection", shop(), s.name),
    "expiry.get": lambda s: read("expiry_get", shop(), s.key, expiry),
    "start_over": lambda s: read("start_over", replica, s.keyspace),
}

serve(CALLS)
library.sl_expiry_stop(expiry)
library.sl_node_stop(node)
library.sl_close(replica)

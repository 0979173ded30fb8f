"""Usage: http_driver.py SOCKET [--hub]. Makes the calls of scenarios as requests to a daemon."""

import http.client
import socket
import sys
import urllib.parse
from typing import Any

from exact import dumps, loads
from serving import PATIENCE, Failure, Step, roles_by, serve

WAIT = f"{PATIENCE}s"
kept: dict[str, Any] = {}  # What a later call of the scenario needs.


def send(s: Step, method: str, resource: str, body: str | None = None, **query: Any) -> Any:
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(sys.argv[1])
    given = {name: value for name, value in ({"keyspace": s.keyspace} | query).items() if value is not None}
    headers = {"Content-Type": "application/json-patch+json"} if s.call == "doc.patch" else {}
    connection.request(method, f"/v1/{resource}?{urllib.parse.urlencode(given)}", body, headers)
    return connection.getresponse()


def ask(s: Step, method: str, resource: str, body: str | None = None, **query: Any) -> Any:
    """Returns the answer, or None if a read finds nothing."""
    with send(s, method, resource, body, **query) as response:
        answer = loads(response.read())
    if response.status == 200:
        return answer
    if (method, response.status) == ("GET", 404):
        return None
    raise Failure("aborted" if answer["error"] == "changed" else answer["error"], answer["detail"])


def on(kind: str, s: Step, **verb: Any) -> dict[str, Any]:
    return {kind: s.key, "path": s.path} | verb | ({"type": s.type} if s.type else {})


def doc(s: Step, **verb: Any) -> dict[str, Any]:
    options = {name: s[name] for name in ("pointer", "base", "identified_by") if name in s}
    return on("document", s, **verb, **options)


OPERATIONS = {
    "erase": lambda s: {"erase": s.key},
    "counter.add": lambda s: on("counter", s, add=s.by),
    "register.set": lambda s: on("reg", s, set=s.value),
    "flag.set": lambda s: on("flag", s, set=s.value),
    "summary.add": lambda s: on(s.type, s, add=s.value),
    "set.add": lambda s: on("set", s, insert=s.value),
    "set.erase": lambda s: on("set", s, erase=s.value),
    "map.set": lambda s: on("map", s, set={s.name: s.value}),
    "map.erase": lambda s: on("map", s, erase=s.name),
    "g_map.create": lambda s: {"patch": s.key, "type": "g_map", "value": {s.name: s.value}},
    "text.splice": lambda s: on("text", s, splice={"at": s.at, "erase": s.erase, "insert": s.text}),
    "text.assign": lambda s: on("text", s, assign=s.text),
    "text.mark": lambda s: on(
        "text", s, mark={"begin": s.begin, "end": s.end, "attribute": s.name, "value": s.value}
    ),
    "list.insert": lambda s: on("list", s, insert={"at": s.at, "value": s.value}),
    "list.insert_text": lambda s: on("list", s, insert={"at": s.at, "type": "text"}),
    "list.set": lambda s: on("list", s, set={"at": s.at, "value": s.value}),
    "list.move": lambda s: on("list", s, move={"from": s.at, "to": s.to}),
    "list.erase": lambda s: on("list", s, erase=s.at),
    "doc.put": lambda s: doc(s, put=s.value),
    "doc.set": lambda s: doc(s, set=s.value),
    "doc.put_if_absent": lambda s: doc(s, put_if_absent=s.value),
    "doc.merge": lambda s: doc(s, merge=s.value),
    "doc.merge_existing": lambda s: doc(s, merge_existing=s.value),
    "doc.patch": lambda s: doc(s, patch=s.value),
    "doc.erase": lambda s: doc(s, erase=True),
    "doc.insert": lambda s: doc(s, insert={"at": s.at, "value": s.value}),
    "doc.append": lambda s: doc(s, insert={"value": s.value}),
    "doc.move": lambda s: doc(s, move={"from": s.at, "to": s.to}),
    "doc.add": lambda s: doc(s, add=s.by),
    "doc.splice": lambda s: doc(s, splice={"at": s.at, "erase": s.erase, "insert": s.text}),
    "rights.give": lambda s: on("counter", s, give={"to": s.actor, "amount": s.amount}),
}


def update(s: Step, **query: Any) -> None:
    operations = [OPERATIONS[each["call"]](Step(each)) for each in s.writes or [s]]
    ask(s, "POST", "update", dumps(operations), **query)


def document(s: Step, method: str, body: str | None = None, **query: Any) -> Any:
    query.update(key=s.key, pointer=s.pointer, identified_by=s.identified_by)
    return ask(s, method, "documents", body, **query)


def save_document(s: Step) -> bool:
    return document(s, "PUT", dumps({"base": s.base, "value": s.value}), base="").get("saved", True)


def put_declared(s: Step) -> None:
    kinds = {f"/{name}": kind for name, kind in s.declared.items()}
    whole = [pointer for pointer in kinds if kinds[pointer] == "whole"]
    typed = [doc(Step(s, pointer=s.pointer + each), make=kinds[each]) for each in kinds if each not in whole]
    ask(s, "POST", "update", dumps([doc(s, put=s.value, whole=whole), *typed]))


def put_document(s: Step) -> None:
    if "base" in s:
        save_document(s)
    elif s.declared:
        put_declared(s)
    else:
        document(s, "PUT", dumps(s.value))


def verdict(s: Step) -> str | None:
    answer = ask(s, "GET", "verdict", version=kept["edit"], timeout=f"{s.timeout_ms}ms")
    return None if answer["accepted"] else answer["rejection"]["code"]


def judge(s: Step) -> bool:
    """Answers the first edit, if one has come. The hub judges no keyspace, so it sees the records as keys."""
    records = ask(s, "GET", "documents", prefix="$edit/", limit=1)["documents"]
    if not records:
        return False
    ((name, text),) = records.items()
    (write,) = ask(s, "GET", "data", key=name[1:], writes="")["writes"]  # JSON doubles a first $.
    rejection = {"actor": write["writer"], "counter": str(write["counter"]), "code": s.code, "edit": text}
    verdict = [{"document": "$$rejected/r1", "put": rejection}] if s.code else []
    ask(s, "POST", "update", dumps([{"erase": name}, *verdict]))
    return True


def rights(s: Step, method: str, resource: str, **query: Any) -> Any:
    return ask(s, method, resource, key=s.key, path=dumps(s.path), **query)


def next_event() -> list[str]:
    """Returns the keys that the next event changes. An event may also repeat the value of a key."""
    for event in (loads(line[5:]) for line in kept["events"] if line.startswith(b"data:")):
        forms = event.get("keys", {})
        changed = [key for key in forms if kept["forms"].get(key, "unknown") != forms[key]]
        kept["forms"].update(forms)
        if changed:
            return changed
    raise Failure("closed", "the stream of events has ended")


def watch(s: Step) -> None:
    kept["forms"] = {}
    kept["events"] = send(s, "GET", "events", prefix=s.prefix)
    next(line for line in kept["events"] if line.startswith(b"data:"))  # The snapshot.


def catch_up(s: Step) -> None:
    ask(s, "GET", "data", fresh=WAIT)


def read_file(s: Step) -> Any:
    ask(s, "GET", "files", file=s.file, fetch="")
    with send(s, "GET", "files", file=s.file, timeout=WAIT) as response:
        return response.read().decode()


def run_query(s: Step) -> Any:
    """Uses the daemon's own table `keys`, which the other interfaces declare."""
    return ask(s, "POST", "query", dumps({"sql": s.sql, "parameters": [s.value]}))["rows"]


def renew(s: Step) -> bool:
    with send(s, "PATCH", "documents", "{}", key=s.key, ttl=f"{s.ttl_ms}ms") as response:
        return {200: True, 404: False}[response.status]


def hold(s: Step) -> None:
    kept.update(ask(s, "POST", "hold", key=s.key, value=s.value, ttl="60s", timeout=f"{s.timeout_ms}ms"))


# A single write of a document takes /v1/documents if it can, so that scenarios cover both ways.
CALLS = dict.fromkeys(OPERATIONS, update) | {
    "open": lambda s: ask(s, "POST", "load", timeout=WAIT),
    "update": update,
    "update_once": lambda s: update(s, once=s.token),
    "seed": lambda s: update(s, seed=""),
    "agree": lambda s: update(s, timeout=WAIT),
    "catch_up": catch_up,
    "get": lambda s: (ask(s, "GET", "data", key=s.key) or {}).get("value"),
    "keys": lambda s: list(ask(s, "GET", "data", prefix=s.prefix)["keys"]),
    "doc.put": put_document,
    "doc.put_json": lambda s: document(s, "PUT", s.text),
    "doc.merge": lambda s: document(s, "PATCH", dumps(s.value)),
    "doc.merge_existing": lambda s: document(s, "PATCH", dumps(s.value), existing=""),
    "doc.patch": lambda s: document(s, "PATCH", dumps(s.value)),
    "doc.erase": lambda s: document(s, "DELETE"),
    "doc.get": lambda s: document(s, "GET"),
    "doc.json": lambda s: document(s, "GET"),
    "doc.conflicts": lambda s: [lost["pointer"] for lost in document(s, "GET", conflicts="")["conflicts"]],
    "doc.lost": lambda s: [lost["value"] for lost in document(s, "GET", conflicts="")["conflicts"]],
    "keys_with_conflicts": lambda s: ask(s, "GET", "documents", prefix=s.prefix, conflicts="")["keys"],
    "doc.save": save_document,
    "text.spans": lambda s: ask(s, "GET", "data", key=s.key, spans="")["spans"],
    "actor": lambda s: ask(s, "POST", "actor")["actor"],
    "rights": lambda s: rights(s, "GET", "rights"),
    "rights.request": lambda s: rights(s, "POST", "rights", amount=s.amount, timeout=f"{s.timeout_ms}ms"),
    "rights.take_over": lambda s: rights(s, "POST", "take-over", lost=s.actor),
    "watch": watch,
    "watch.next": lambda s: next_event(),
    "query": run_query,
    "file.attach": lambda s: ask(s, "POST", "files", s.text, type=s.type)["file"],
    "file.read": read_file,
    "file.state": lambda s: ask(s, "GET", "files", file=s.file, status="")["state"],
    "hold": hold,
    "release": lambda s: ask(s, "DELETE", "hold", key=s.key, lease=kept["lease"]),
    "grants.set": lambda s: ask(s, "PUT" if s.role else "DELETE", "grants", user=s.user, role=s.role),
    "grants.invite": lambda s: ask(s, "POST", "grants/invite", role=s.role)["code"],
    "grants.accept": lambda s: ask(s, "POST", "grants/accept", keyspace=None, code=s.code)["role"],
    "grants.of": lambda s: roles_by("user", ask(s, "GET", "grants")["members"]),
    "grants.mine": lambda s: roles_by("keyspace", ask(Step(), "GET", "grants")["grants"]).get(s.keyspace),
    "grants.delete": lambda s: ask(s, "DELETE", "grants/keyspace"),
    "expiry.put": lambda s: document(s, "PUT", dumps(s.value), ttl=f"{s.ttl_ms}ms"),
    "expiry.renew": renew,
    "may_write": lambda s: ask(s, "GET", "may-write", key=s.key)["may_write"],
    "may_remove": lambda s: ask(s, "GET", "may-write", key=s.key)["may_remove"],
    "seal": lambda s: ask(s, "POST", "update", dumps([{"seal": s.prefix, "value": s.value}]))["sealed"][0],
    "edits.put": lambda s: kept.update(edit=document(s, "PUT", dumps(s.value))["version"]),
    "edits.judged": verdict,
    "edits.waiting": lambda s: [each["rows"] for each in ask(s, "GET", "edits")["edits"]],
    "edits.rejections": lambda s: [each["id"] for each in ask(s, "GET", "rejections")["rejections"]],
    "edits.dismiss": lambda s: ask(s, "DELETE", "rejections", id=s.name),
    "expiry.get": lambda s: document(s, "GET"),
    "start_over": lambda s: ask(s, "POST", "start-over", really=s.keyspace)["given_up"],
}
HUB_CALLS = {
    "found": lambda s: ask(s, "POST", "voters", found=""),
    "judge": judge,
    "type": lambda s: ask(s, "GET", "data", key=s.key)["type"],
}

serve(CALLS | HUB_CALLS if "--hub" in sys.argv else CALLS)

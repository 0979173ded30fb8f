"""Usage: python_driver.py HUB_URL. Makes the calls of scenarios with the Python package."""

import json
import sys
from collections.abc import Callable
from typing import Any

import exact
import syncline
from serving import LOGIN, PATIENCE, RULES, Step, serve

replica = syncline.open(judged=["judged/"])
node = replica.start_node(attach=sys.argv[1], **LOGIN)
expiry = replica.start_expiry(RULES)
kept: dict[str, Any] = {}  # What a later call of the scenario needs.


def shop(s: Step) -> syncline.Keyspace:
    return replica.keyspace(s.keyspace)


def at(handle: Callable[..., Any], s: Step) -> Any:
    return handle(s.key, *s.path, **({"type": s.type} if s.type else {}))


def doc(tx: Any, s: Step) -> syncline.Doc:
    place = tx.doc(s.key).at(s.pointer)
    return place.identified_by(s.identified_by) if s.identified_by else place


def declared(s: Step) -> Any:
    marked = {name: getattr(syncline, kind)(s.value[name]) for name, kind in (s.declared or {}).items()}
    return s.value | marked if marked else s.value


WRITES = {
    "erase": lambda tx, s: tx.erase(s.key),
    "counter.add": lambda tx, s: at(tx.counter, s).add(s.by),
    "register.set": lambda tx, s: at(tx.register, s).set(s.value),
    "flag.set": lambda tx, s: at(tx.register, s).set(s.value),
    "summary.add": lambda tx, s: at(tx.register, s).set(s.value),
    "set.add": lambda tx, s: at(tx.set, s).add(s.value),
    "set.erase": lambda tx, s: at(tx.set, s).discard(s.value),
    "map.set": lambda tx, s: at(tx.map, s).update({s.name: s.value}),
    "map.erase": lambda tx, s: at(tx.map, s).pop(s.name),
    "g_map.create": lambda tx, s: tx.merge_json({s.key: {"$types": {"g_map": {s.name: s.value}}}}),
    "text.splice": lambda tx, s: at(tx.text, s).splice(s.at, s.erase, s.text),
    "text.assign": lambda tx, s: at(tx.text, s).assign(s.text),
    "text.mark": lambda tx, s: at(tx.text, s).mark(s.begin, s.end, s.name, s.value),
    "list.insert": lambda tx, s: at(tx.list, s).insert(s.at, s.value),
    "list.insert_text": lambda tx, s: at(tx.list, s).insert(s.at, type="text"),
    "list.set": lambda tx, s: at(tx.list, s).__setitem__(s.at, s.value),
    "list.move": lambda tx, s: at(tx.list, s).move(s.at, s.to),
    "list.erase": lambda tx, s: at(tx.list, s).__delitem__(s.at),
    "doc.put": lambda tx, s: doc(tx, s).put(declared(s), **({"base": s.base} if "base" in s else {})),
    "doc.put_json": lambda tx, s: doc(tx, s).put_json(s.text),
    "doc.set": lambda tx, s: doc(tx, s).set(s.value),
    "doc.put_if_absent": lambda tx, s: doc(tx, s).put_if_absent(s.value),
    "doc.merge": lambda tx, s: doc(tx, s).merge(s.value),
    "doc.merge_existing": lambda tx, s: doc(tx, s).merge_existing(s.value),
    "doc.patch": lambda tx, s: doc(tx, s).patch(s.value),
    "doc.erase": lambda tx, s: doc(tx, s).erase(),
    "doc.insert": lambda tx, s: doc(tx, s).insert(s.at, s.value),
    "doc.append": lambda tx, s: doc(tx, s).append(s.value),
    "doc.move": lambda tx, s: doc(tx, s).move(s.at, s.to),
    "doc.add": lambda tx, s: doc(tx, s).add(s.by),
    "doc.splice": lambda tx, s: doc(tx, s).text().splice(s.at, s.erase, s.text),
    "rights.give": lambda tx, s: at(tx.bounded_counter, s).give(s.actor, s.amount),
    "rights.take_over": lambda tx, s: at(tx.bounded_counter, s).take_over(s.actor),
}


def writer(s: Step) -> Callable[[Any], object]:
    return lambda tx: [WRITES[each["call"]](tx, Step(each)) for each in s.writes]


def query(s: Step) -> Any:
    with replica.tables("scenario", s.declaration, time_max=PATIENCE) as tables:
        return tables.query(s.sql, [s.value])


def type_undoably(s: Step) -> None:
    kept["history"] = shop(s).text(s.key).history()
    kept["history"].splice(s.at, 0, s.text)


CALLS = {
    "open": lambda s: shop(s).wait_loaded(PATIENCE),
    "update": lambda s: shop(s).write(writer(s)),
    "update_once": lambda s: shop(s).write(writer(s), once=s.token),
    "seed": lambda s: shop(s).seed(writer(s)),
    "agree": lambda s: shop(s).agree(writer(s), PATIENCE),
    "catch_up": lambda s: shop(s).catch_up(PATIENCE),
    "get": lambda s: shop(s).get(s.key),
    "keys": lambda s: list(shop(s).scan(s.prefix)),
    "doc.get": lambda s: doc(shop(s), s).get(),
    "doc.json": lambda s: exact.loads(doc(shop(s), s).json() or "null"),
    "doc.conflicts": lambda s: [lost["pointer"] for lost in doc(shop(s), s).conflicts()],
    "doc.lost": lambda s: [lost["value"] for lost in doc(shop(s), s).conflicts()],
    "keys_with_conflicts": lambda s: shop(s).keys_with_conflicts(s.prefix),
    "doc.save": lambda s: doc(shop(s), s).save(s.value, s.base),
    "text.spans": lambda s: [span._asdict() for span in shop(s).text(s.key).spans()],
    "text.anchor": lambda s: kept.update(anchor=shop(s).text(s.key).anchor(s.at)),
    "text.find": lambda s: shop(s).text(s.key).find(kept["anchor"]),
    "text.type": type_undoably,
    "text.undo": lambda s: kept["history"].undo(),
    "actor": lambda s: shop(s).reserve_actor(),
    "rights": lambda s: at(shop(s).bounded_counter, s).rights()._asdict(),
    "rights.request": lambda s: at(shop(s).bounded_counter, s).request(s.amount, s.timeout_ms / 1000),
    "watch": lambda s: kept.update(watch=shop(s).watch(s.prefix)),
    "watch.next": lambda s: [event.key for event in kept["watch"].next(PATIENCE).events],
    "query": query,
    "file.attach": lambda s: shop(s).attach(s.text.encode(), s.type),
    "file.read": lambda s: shop(s).file(s.file).fetch(PATIENCE).read().decode(),
    "file.state": lambda s: shop(s).file(s.file).state,
    "grants.set": lambda s: replica.grants.set(s.keyspace, s.user, s.role, timeout=PATIENCE),
    "grants.invite": lambda s: replica.grants.invite(s.keyspace, s.role, timeout=PATIENCE),
    "grants.accept": lambda s: replica.grants.accept(s.code, timeout=PATIENCE).role,
    "grants.of": lambda s: {each.user: each.role for each in replica.grants.of(s.keyspace, timeout=PATIENCE)},
    "grants.mine": lambda s: {each.keyspace: each.role for each in replica.grants.mine()}.get(s.keyspace),
    "grants.delete": lambda s: replica.grants.delete_keyspace(s.keyspace, timeout=PATIENCE),
    "presence.set": lambda s: shop(s).set_presence(s.value),
    "presence": lambda s: [other.value for other in shop(s).others_present()],
    "hold": lambda s: kept.update(lease=shop(s).hold(s.key, s.value, ttl=60, timeout=s.timeout_ms / 1000)),
    "release": lambda s: kept.pop("lease").release(),
    "expiry.put": lambda s: expiry.put(shop(s), s.key, s.value, s.ttl_ms / 1000),
    "expiry.renew": lambda s: expiry.renew(shop(s), s.key, s.ttl_ms / 1000),
    "may_write": lambda s: shop(s).may_write(s.key),
    "may_remove": lambda s: shop(s).may_remove(s.key),
    "seal": lambda s: shop(s).seal(s.prefix, s.value),
    "edits.put": lambda s: kept.update(edit=shop(s).write(lambda tx: tx.doc(s.key).put(s.value))),
    "edits.judged": lambda s: getattr(shop(s).judged(kept["edit"], s.timeout_ms / 1000), "code", None),
    "edits.waiting": lambda s: [[row._asdict() for row in each.rows] for each in shop(s).waiting_edits()],
    "edits.rejections": lambda s: [each.id for each in shop(s).rejections()],
    "edits.dismiss": lambda s: shop(s).dismiss_rejection(s.name),
    "expiry.get": lambda s: expiry.get(shop(s), s.key),
    "start_over": lambda s: replica.start_over(s.keyspace),
} | dict.fromkeys(WRITES, lambda s: WRITES[s.call](shop(s), s))

with replica:
    serve(CALLS, json.loads, syncline.SynclineError)

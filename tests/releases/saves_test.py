"""A hub of release 0.8 stores and forwards the leaves with which today's devices merge their saves.

tests/releases/earlier_daemons names that daemon in SYNCLINE_EARLIER. Without it, today's daemon is the hub.
"""

import contextlib
import json
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from daemons_test import EARLIER, earlier
from harness import Case, Daemon, eventually

LINE = {"type": "object", "additionalProperties": False, "properties": {"item": {"type": "string"}}}
MEMBERS = {"guest": {"type": "string"}, "card": {"type": "string"}, "lines": {"type": "array", "items": LINE}}
MEMBERS |= {"stock": {"type": "integer"}, "gift": LINE, "geo": {"type": ["object", "null"]}}
MEMBERS |= {"row": {"type": "array", "items": {"type": "integer"}}}
CLOSED = {"type": "object", "required": ["guest"], "additionalProperties": False, "properties": MEMBERS}
RULES = {"shop": {"keys": {"closed": {"write": ["*"], "schema": CLOSED}, "*": {"write": ["*"]}}}}
TEXT = "buy tea\ncall Eve\n"
LINES = [{"item": "milk"}, {"item": "jam"}]


def hubs_program() -> contextlib.AbstractContextManager[Any]:
    return earlier() if EARLIER else contextlib.nullcontext()


def put(daemon: Daemon, key: str, value: Any, pointer: str = "") -> None:
    daemon.update({"document": key, "pointer": pointer, "put": value})


def conflicts(daemon: Daemon, key: str) -> list[Any]:
    answer = daemon.ask("GET", "/v1/documents", keyspace="shop", key=key, conflicts="")
    return [each["value"] for each in answer.body["conflicts"]]


def is_offline(daemon: Daemon) -> bool:
    return all(peer["state"] == "away" for peer in daemon.ask("GET", "/v1/status").body["peers"])


class Saves(Case):
    def begin(self, *hub_options: str, device_options: tuple[str, ...] = ()) -> None:
        """Starts the hub, two devices of today, and one of the hub's release."""
        with hubs_program():
            self.hub, _ = self.secured_daemon("* shop write\n", ["ada", "bob", "eve"], *hub_options)
        self.hub.keep_ports()

        def device(name: str) -> Daemon:
            login = "--authority", "authority.pem", "--token-file", f"{name}.token"
            daemon = Daemon(self, name, "--attach", self.hub.address, *login, *device_options)
            daemon.cli("load", "shop", "--timeout", "50s")
            return daemon

        self.hub.cli("doc", "put", "shop", "first", "{}")
        self.ada, self.bob = device("ada"), device("bob")
        with hubs_program():
            self.eve = device("eve")

    def await_equal(self) -> None:
        def digests() -> set[str]:
            listed = [each.cli("keyspaces", "--json") for each in (self.hub, self.ada, self.bob, self.eve)]
            return {json.loads(each)["keyspaces"][0]["digest"] for each in listed}

        eventually(lambda: len(digests()) == 1)

    @contextlib.contextmanager
    def offline(self) -> Iterator[None]:
        self.await_equal()
        self.hub.stop()
        eventually(lambda: is_offline(self.ada) and is_offline(self.bob))
        yield
        with hubs_program():
            self.hub.start()
        self.await_equal()

    def expect(self, key: str, value: Any, lost: list[Any], in_0_8: Any = None) -> None:
        for device in self.ada, self.bob:
            self.assertEqual(device.value(key), value, key)
            self.assertCountEqual(conflicts(device, key), lost, key)
        self.assertEqual(self.eve.value(key), in_0_8 if EARLIER and in_0_8 else value, key)

    def check_counters_texts_and_records(self) -> None:
        for key in "stock", "alone":
            self.ada.update({"document": key, "put": {"n": 0}}, {"document": key, "pointer": "/n", "add": 10})
        put(self.ada, "note", {"t": ""})
        self.ada.update({"document": "note", "pointer": "/t", "splice": {"insert": TEXT}})
        put(self.ada, "room", {"guest": "Ada"})
        put(self.ada, "cart", LINES)
        put(self.ada, "seats", {"1A": {"guest": "Ada"}})
        with self.offline():
            put(self.bob, "seats", "fish", "/1A/meal")
            put(self.ada, "seats", {})
            put(self.ada, "seats", {"1A": {"guest": "Eve"}})
            put(self.ada, "alone", {"n": 3})
            for device, drink in (self.ada, "milk"), (self.bob, "milk"):
                put(device, "stock", {"n": 8})
                put(device, "note", {"t": TEXT.replace("tea", drink)})
            put(self.bob, "room", "Ada's card", "/card")
            self.ada.update({"erase": "room"})
            put(self.ada, "room", {"guest": "Eve"})
            put(self.ada, "cart", [{"item": "soap"}, LINES[1]])
            put(self.bob, "cart", LINES[1:])
        self.expect("seats", {"1A": {"guest": "Eve"}}, ["fish"], {"1A": {"guest": "Eve", "meal": "fish"}})
        self.expect("alone", {"n": 3}, [])
        self.expect("stock", {"n": 8}, [8], in_0_8={"n": 6})
        self.expect("note", {"t": "buy milkmilk\ncall Eve\n"}, ["buy milk"] * 2)
        self.expect("room", {"guest": "Eve"}, ["Ada's card"], in_0_8={"guest": "Eve", "card": "Ada's card"})
        self.expect("cart", [{"item": "soap"}, LINES[1]], [])

        # The hub's release edits beside the new leaves.
        self.eve.update({"document": "alone", "pointer": "/n", "add": 1})
        self.eve.update({"document": "note", "pointer": "/t", "splice": {"insert": "- "}})
        put(self.eve, "cart", "gel", "/0/item")
        self.eve.update({"erase": "room"})
        self.await_equal()
        self.expect("alone", {"n": 4}, [])
        self.expect("cart", [{"item": "gel"}, LINES[1]], [])
        self.assertEqual(self.ada.value("note"), self.eve.value("note"))
        self.assertIsNone(self.ada.value("room"))

    def test_the_new_leaves_pass_a_hub(self) -> None:
        self.begin()
        self.check_counters_texts_and_records()

    def test_they_pass_write_rules_and_closed_schemas(self) -> None:
        Path("app.json").write_text(json.dumps(RULES))
        self.begin("--rules", "app.json")
        self.check_counters_texts_and_records()
        put(self.ada, "closed", {"guest": "Ada", "lines": LINES, "gift": LINES[0]})
        with self.offline():
            put(self.bob, "closed", "jam", "/gift/item")
            put(self.ada, "closed", [{"item": "soap"}, LINES[1]], "/lines")
            put(self.bob, "closed", "Bob's card", "/card")
        value = {"guest": "Ada", "card": "Bob's card", "lines": [{"item": "soap"}, LINES[1]]}
        value["gift"] = LINES[1]
        self.expect("closed", value, [])
        self.ada.update({"document": "closed", "pointer": "/stock", "add": 10})
        put(self.ada, "closed", 8, "/stock")
        self.await_equal()
        self.expect("closed", value | {"stock": 8}, [])
        self.ada.update({"erase": "closed"})
        self.ada.update({"document": "closed", "put": value | {"card": "late"}, "base": value})
        self.await_equal()
        self.expect("closed", None, ["late"])

    def test_purged_elements_and_whole_nulls_pass_a_schema(self) -> None:
        Path("app.json").write_text(json.dumps(RULES))
        self.begin("--rules", "app.json")
        first = {"guest": "Ada", "geo": {"lat": 1}, "row": [1, 2, 3, 4, 5]}
        self.ada.cli("doc", "put", "shop", "closed", json.dumps(first), "--whole", "/geo")
        put(self.ada, "closed", second := first | {"geo": None, "row": [8, 9, 3, 4, 5]})
        with self.offline():
            self.ada.cli("purge", status=1)  # Its change waits for the hub.
            put(self.bob, "closed", [9, 3, 4, 5], "/row")
        self.expect("closed", second | {"row": [9, 3, 4, 5]}, [], in_0_8=second)

    def test_they_pass_a_judged_keyspace(self) -> None:
        self.begin("--judged", "shop", device_options=("--judged", "shop"))
        put(self.ada, "order", {"total": 1, "lines": LINES})
        put(self.ada, "gone", {"total": 1})
        with self.offline():
            put(self.ada, "order", {"total": 1, "lines": [{"item": "soap"}, LINES[1]]})
            put(self.bob, "order", 2, "/total")
            put(self.bob, "gone", 2, "/total")
            self.ada.update({"erase": "gone"})
        self.expect("order", {"total": 2, "lines": [{"item": "soap"}, LINES[1]]}, [])
        self.expect("gone", None, [2])
        edits = [json.loads(each.cli("edits", "shop", "--json")) for each in (self.hub, self.ada)]
        self.assertEqual(edits[0], edits[1])

    def test_the_list_of_conflicts_is_right_after_the_hubs_release_has_written_to_the_store(self) -> None:
        def listed() -> list[str]:
            return list(json.loads(self.ada.cli("doc", "conflicts", "shop", "--json"))["keys"])

        self.begin()
        for key in "a", "b":
            put(self.ada, key, {"n": 0})
        with self.offline():
            put(self.ada, "a", 1, "/n")
            put(self.bob, "a", 2, "/n")
        self.assertEqual(listed(), ["a"])
        self.ada.stop()
        with hubs_program():
            self.ada.start()
        with self.offline():
            self.ada.update({"erase": "a"}, {"erase": "b"})
            put(self.bob, "b", 2, "/n")
        self.ada.stop()
        self.ada.start()
        self.assertEqual(listed(), ["b"])


if __name__ == "__main__":
    unittest.main(defaultTest="Saves")

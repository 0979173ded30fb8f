"""A handle of another type than its key has."""

import syncline
from support import Case

WRITES = {
    "document": lambda scope: scope.doc("k").put(["eve"]),
    "or_set": lambda scope: scope.set("k").add("eve"),
    "rw_set": lambda scope: scope.set("k", type="rw_set").add("eve"),
    "lww_map": lambda scope: scope.map("k").update(eve=1),
    "or_map": lambda scope: scope.counter("k", "eve").add(1),
    "list": lambda scope: scope.list("k").append("eve"),
    "text": lambda scope: scope.text("k").append("eve"),
    "pn_counter": lambda scope: scope.counter("k").add(1),
    "lww_register": lambda scope: scope.register("k").set("eve"),
}
READS = [len, bool, list, lambda handle: "eve" in handle]


def calls_of(kind):
    """Returns each call that succeeds on an absent key without writing an object."""
    if kind.endswith("set"):
        calls = [*READS, lambda handle: handle.discard("eve"), lambda handle: handle.clear()]
        return [lambda scope, call=call: call(scope.set("k", type=kind)) for call in calls]
    if kind.endswith("map"):
        calls = [*READS, lambda handle: handle.pop("eve", None), lambda handle: handle.clear()]
        nested = [lambda scope: scope.counter("k", "eve").get()] if kind == "or_map" else []
        return [lambda scope, call=call: call(scope.map("k", type=kind)) for call in calls] + nested
    return {
        "list": [lambda scope, call=call: call(scope.list("k")) for call in READS],
        "text": [lambda scope: str(scope.text("k")), lambda scope: len(scope.text("k"))],
        "pn_counter": [lambda scope: scope.counter("k").get()],
        "lww_register": [lambda scope: scope.register("k").get()],
        "document": [],
    }[kind]


class WrongTypes(Case):
    def test_each_read_and_removal_of_another_type_raises(self):
        for there, write in WRITES.items():
            for kind in WRITES.keys() - {there}:
                for number, call in enumerate(calls_of(kind)):
                    with self.subTest(there=there, kind=kind, call=number):
                        self.shop.erase("k")
                        call(self.shop)
                        write(self.shop)
                        with self.assertRaisesRegex(syncline.WrongTypeError, f"{there}, not {kind}"):
                            call(self.shop)
                        with self.assertRaises(syncline.WrongTypeError), self.shop.update() as tx:
                            call(tx)

    def test_an_update_sees_the_type_that_it_has_written(self):
        with self.assertRaises(syncline.WrongTypeError), self.shop.update() as tx:
            self.assertNotIn("eve", tx.set("k"))
            tx["k"] = ["eve"]
            tx.set("k").discard("eve")

    def test_a_document_is_absent_where_another_type_is(self):
        self.shop.set("k").add("eve")
        self.assertRaises(syncline.WrongTypeError, self.shop.doc("k").erase)
        self.assertEqual((self.shop.doc("k").exists(), self.shop.get("k")), (False, ["eve"]))

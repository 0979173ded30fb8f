# The examples of docs/python.md.
import syncline

db = syncline.open("shop.db")  # Without a path, the data is in memory.
shop = db.keyspace("shop")
shop["order/7"] = {"status": "open", "lines": ["tea"], "note": syncline.text("Ring twice")}

with shop.update() as tx:  # One atomic change. An exception cancels it.
    tx["order/7"]["lines"].append("jam")
    tx.counter("stock/jam").add(-1)

assert shop["order/7"]["lines"] == ["tea", "jam"]
assert list(shop.scan("order/")) == ["order/7"]

note = shop.doc("order/7").at("/note").text()
cursor = note.anchor(5)  # Positions count code points, like those of a str.
history = note.history()
history.splice(0, 0, "Please: ")
assert note.find(cursor) == 13
history.undo()

shop["tasks"] = [{"id": 1, "done": False}, {"id": 2, "done": False}]
first = shop["tasks"][0]
with shop.update() as tx:
    tasks = tx["tasks"]
    tasks[0], tasks[1] = tasks[1], tasks[0]
first["done"] = True  # The view follows its element.
assert shop["tasks"] == [{"id": 2, "done": False}, {"id": 1, "done": True}]

import datetime

syncline.register_type(datetime.timedelta, lambda span: span.total_seconds())
shop["offer"] = {"from": datetime.date(2030, 5, 1), "lasts": datetime.timedelta(hours=1)}
assert shop["offer"] == {"from": "2030-05-01", "lasts": 3600}

import os

node = db.start_node(attach=os.environ["HUB"])  # Runs until node.stop() or db.close().
node.wait_synced(timeout=60)

shop.wait_loaded(timeout=60)  # Raises DeniedError at once if the user has no access.
if shop.delivery.state == "refused":
    print(shop.delivery.reason, shop.delivery.remedy)
    db.start_over("shop")  # Sets the unsent changes aside, and takes the hub's state.
for item in db.set_aside():
    print(item.keyspace, item.values)
    db.dismiss(item.id)  # Or db.restore(item.id), which repeats its changes.

import asyncio


async def pay() -> None:
    with shop.watch("order/") as changes:
        shop.doc("order/7")["status"] = "paid"
        async for batch in changes:
            assert batch.events[0].patch == [{"op": "replace", "path": "/status", "value": "paid"}]
            break
    await node.wait_synced_async(timeout=60)


asyncio.run(pay())

orders = {"prefix": "order/", "columns": ["status"]}
tables = db.tables("sales", {"keyspaces": "shop", "tables": {"orders": orders}})
for row in tables.query("SELECT key, status FROM orders WHERE status = ?", ["paid"]):
    print(row.key, row["status"])  # order/7 paid

with tables.watch("SELECT key FROM orders") as live:
    assert live.next().rows == [("order/7",)]  # Later items also have added, changed and removed.

reference = shop.attach(b"Green tea", "text/plain")  # Or a Path, or a binary file. Works offline.
shop["menu"] = {"file": reference}
shop.uploaded(timeout=60)  # Raises at once if a hub refuses the file.

menu = shop.file(shop["menu"]["file"])  # On any device.
assert menu.fetch(timeout=60).read() == b"Green tea"

names = db.found("agreed/names")


def claim(tx: syncline.Transaction) -> None:
    if "ada" in tx:
        raise LookupError("the name is taken")
    tx["ada"] = {"since": 2026}


names.agree(claim)
with names.hold("lock/printer", ttl=10) as lease:
    assert lease.valid
db.close()

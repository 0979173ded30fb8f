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
import os

node = db.start_node(attach=os.environ["HUB"])  # Runs until node.stop() or db.close().
node.wait_synced(timeout=60)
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
names = db.found("agreed/names")


def claim(tx: syncline.Transaction) -> None:
    if "ada" in tx:
        raise LookupError("the name is taken")
    tx["ada"] = {"since": 2026}


names.agree(claim)
with names.hold("lock/printer", ttl=10) as lease:
    assert lease.valid
db.close()

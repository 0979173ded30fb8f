# The lines of the manual about beginning a cluster, tags, reused ids, the summary and disk formats.
import syncline

db = syncline.open("hub.db")
shop = db.keyspace("shop")
hub = db.start_node(listen="127.0.0.1:0", bootstrap_after="never", reuse_ids=True, tags={"zone": "a"})
db.backup("forced.db", force=True)
print(db.is_ready, hub.bootstrap())  # Prints: False True

for name in ("first.db", "second.db"):
    with syncline.open(name) as instance:
        copy = instance.keyspace("shop")
        node = instance.start_node(
            listen="127.0.0.1:0", join=hub.address, ephemeral=True, reuse_ids=True, bootstrap_after=30
        )
        node.wait_synced(timeout=60, strict=True)
        copy.counter("visits").add(1)
        copy.confirm_hubs(1, timeout=60)
        node.leave(timeout=60, force=False)

with syncline.open("device.db") as device:
    copy = device.keyspace("shop")
    copy["order/7"] = {"status": "open"}
    print([each.keyspace for each in device.last_copies(timeout=1)], device.summary().safe)
    # Prints: ['shop'] False
    with hub.watch() as events:
        node = device.start_node(attach=hub.address, rebalance_interval=0, resolve_timeout=20)
        node.set_tags({"app": "till 2"})
        print(next(each.node.tags for each in events if each.node.tags))  # Prints: {'app': 'till 2'}
    print(sorted(name for each in hub.nodes() for name in each.tags))  # Prints: ['app', 'zone']
    node.wait_synced(timeout=60, strict=True)
    device.catch_up_all(timeout=60)
    summary = device.summary()
    print(summary.safe, summary.current, len(summary.problems))  # Prints: True True 0
    print(device.last_copies(timeout=60), copy["visits"])  # Prints: [] 2
    device.convert(7)

foreign = db.keyspace("other").write(lambda tx: tx.counter("n").add(1))
with shop.watch("order/", since=foreign, or_snapshot=True) as changes:
    batch = changes.next(60)
print(batch.snapshot, {event.key for event in batch.events})  # Prints: True {'order/7'}
db.close()

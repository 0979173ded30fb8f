# The lines of the manual about forms, health and instances.
import syncline

db = syncline.open("hub.db")
shop = db.keyspace("shop")

order = shop.doc("order/7")
print(order.save({"status": "open"}, {}))  # Prints: True
base = order.get()
order.merge({"status": "paid"})  # As a peer might.
order.save({"status": "open", "note": "ring"}, base)
print(order.get())  # Prints: {'note': 'ring', 'status': 'paid'}
del shop["order/7"]
print(order.save({"status": "sent"}, base))  # Prints: False

shop.text("note").assign("Buy oat milk")
shop.text("note").assign("Buy milk!", base="Buy milk")

hub = db.start_node(listen="127.0.0.1:0")
hub.pause()
with syncline.open("instance.db") as instance:
    copy = instance.keyspace("shop")
    node = instance.start_node(listen="127.0.0.1:0", join=hub.address, ephemeral=True, forget_after=3600)
    [joining] = [each for each in instance.findings() if each.code == "joining"]
    print(instance.is_ready, joining.level, bool(joining.remedy))  # Prints: False warning True
    hub.resume()
    node.reconnect()
    node.wait_synced(timeout=60)
    print(instance.is_ready, copy["note"])  # Prints: True Buy oat milk!
    copy.counter("visits").add(1)
    node.leave(timeout=60)

with syncline.open("device.db") as device:
    device.keyspace("shop").counter("visits").add(1)
    node = device.start_node(attach=hub.address, ephemeral=True, push_interval=0.25)
    node.stop(timeout=60)
print(shop["visits"])  # Prints: 2
db.close()

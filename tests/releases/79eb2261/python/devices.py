# The examples of docs/apps/devices.md.
import os
import syncline


def forget_delivered(db, current):
    for name in db.keyspaces():
        is_past = name.startswith("sensor/7/") and name != current
        if is_past and db.keyspace(name).delivery.state == "synced":
            db.keyspace(name).uploaded(timeout=30)  # Attached files travel apart from changes.
            db.drop_keyspace(name)


with syncline.open("sensor.db") as db:
    node = db.start_node(attach=os.environ["HUB"], idle_interval=50, wants_offers=False)
    for day in ("2027-03-01", "2027-03-02", "2027-03-03"):
        today = f"sensor/7/{day}"
        for hour in range(24):
            db.keyspace(today)[f"{hour:02}:00"] = 20.5
        try:
            node.wait_synced(timeout=30)
            forget_delivered(db, today)
        except TimeoutError:
            pass  # The readings wait for another day.
    print(db.keyspaces())

# The lines of the manual about documents, texts, attachments and agreed keyspaces.
import syncline

db = syncline.open("features.db")
shop = db.keyspace("shop")

shop["order/7"] = {"status": "open", "lines": [{"id": 1, "item": "tea"}]}
shop["order/7"]["lines"][0]["item"] = "jam"
print(shop["order/7"]["lines"])  # Prints: [{'id': 1, 'item': 'jam'}]

shop.text("note").assign("Buy milk")
shop.text("note").insert(4, "oat ")
print(shop["note"])  # Prints: Buy oat milk

shop["tea"] = {"label": shop.attach(b"Green tea", "text/plain")}
print(shop.file(shop["tea"]["label"]).fetch(timeout=30).read())  # Prints: b'Green tea'

registry = db.found("agreed/registry")


def claim(tx):
    if "name/ada" in tx:
        raise LookupError("the name is taken")
    tx["name/ada"] = "Ada Lovelace"


registry.agree(claim)
print(registry["name/ada"])  # Prints: Ada Lovelace
db.close()

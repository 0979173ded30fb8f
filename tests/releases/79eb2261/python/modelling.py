# The examples of docs/concepts/modelling.md.
import uuid

import syncline

ada_db, bob_db = syncline.open(), syncline.open()
ada, bob = ada_db.keyspace("board/garden"), bob_db.keyspace("board/garden")
hub = ada_db.start_node(listen="127.0.0.1:0")


def sync() -> None:
    with bob_db.start_node(attach=hub.address) as node:
        node.wait_synced(timeout=30)

def defaults(tx: syncline.Transaction) -> None:
    tx["order"] = []


def add_card(board: syncline.Keyspace, title: str) -> str:
    key = f"card/{uuid.uuid4()}"
    with board.update() as tx:
        tx[key] = {"title": title, "column": "todo", "votes": syncline.counter(0)}
        tx.doc("order").append(key)
    return key


ada.seed(defaults)
bob.seed(defaults)
dig, sow, water = (add_card(ada, title) for title in ("Dig", "Sow", "Water"))
sync()

for board in ada, bob:
    board.doc(dig).at("/votes").add(1)
sync()
print(ada[dig]["votes"])  # Prints: 2

ada["numbered/1"] = {"title": "Weed", "due": "May"}
bob["numbered/1"] = {"title": "Mow", "owner": "Bob"}
sync()
print(list(ada.scan("numbered/")))  # Prints: ['numbered/1']
print(sorted(ada["numbered/1"]))  # Prints: ['due', 'owner', 'title']

ada["poll"] = {"votes": 0}
sync()
for board in ada, bob:
    board["poll"]["votes"] += 1
sync()
print(ada["poll"]["votes"])  # Prints: 1

ada["columns"] = {"todo": ["Dig"], "doing": [], "done": []}
sync()
for board, column in (ada, "doing"), (bob, "done"):
    with board.update() as tx:
        tx["columns"]["todo"].remove("Dig")
        tx["columns"][column].append("Dig")
sync()
print(ada["columns"])  # Prints: {'doing': ['Dig'], 'done': ['Dig'], 'todo': []}

def move_to_top(board: syncline.Keyspace, key: str, column: str) -> None:
    with board.update() as tx:
        tx.doc(key)["column"] = column
        tx.doc("order").move(tx["order"].index(key), 0)


def titles(board: syncline.Keyspace, column: str) -> list[str]:
    cards = (board.get(key) for key in board["order"])
    shown = (card for card in cards if card and not card.get("deleted"))
    return [card["title"] for card in shown if card["column"] == column]


move_to_top(ada, water, "todo")
bob.doc(water)["title"] = "Water well"
sync()
print(titles(bob, "todo"))  # Prints: ['Water well', 'Dig', 'Sow']

move_to_top(ada, dig, "doing")
move_to_top(bob, dig, "done")
sync()
print(titles(ada, "doing") + titles(ada, "done"))  # Prints: ['Dig']

print(ada[sow].get("priority", "normal"))  # Prints: normal
ada.doc(sow)["priority"] = "high"
sync()

# Bob's older version knows nothing of priorities.
form = {"title": bob[sow]["title"]}
bob.doc(sow).put({"title": "Sow beans"}, base=form)
sync()
print(ada[sow]["title"], ada[sow]["priority"])  # Prints: Sow beans high

ada.doc(sow)["deleted"] = "2026-05-04"
bob.doc(sow)["title"] = "Sow peas"
sync()
print(titles(bob, "todo"))  # Prints: ['Water well']

del bob.doc(sow)["deleted"]
sync()
print(titles(ada, "todo"))  # Prints: ['Water well', 'Sow peas']

def empty_trash(board: syncline.Keyspace, before: str) -> None:
    for key in board.scan("card/"):
        with board.update() as tx:
            if key in tx and tx[key].get("deleted", before) < before:
                del tx[key]
                tx["order"].remove(key)


ada.doc(water)["deleted"] = "2026-05-04"
sync()
empty_trash(ada, before="2026-06-01")
del bob.doc(water)["deleted"]  # Bob restores the card too late.
sync()
print(water in bob)  # Prints: False

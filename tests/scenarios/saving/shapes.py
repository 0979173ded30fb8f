"""The records of small apps: lists, orders, notes, rows of numbers, stock and a board."""

import itertools
from collections.abc import Iterator
from typing import Any

from .oracle import Shape
from .things import Lines, Thing, Things
from .values import Board, Stock, Values

NAMES = ["milk", "eggs", "tea", "rice"]
NEW_NAMES = ["soap", "jam", "salt"]


def scalars(*values: Any) -> list[Thing]:
    return [{"value": each} for each in values]


def scalar(thing: Thing) -> Any:
    return thing["value"]


def checklists(seed: int) -> Iterator[Shape]:
    def item(text: str, count: int = 1) -> Thing:
        return {"text": text, "count": count, "done": False}

    def edits(thing: Thing, user: int) -> list[Thing]:
        return [{"done": True}, {"count": 40 + user}, {"text": f"{('oat', 'soy')[user]} {thing['text']}"}]

    items, fresh = list(map(item, NAMES, (1, 6, 2, 1))), list(map(item, NEW_NAMES))
    yield Things("checklist", items, edits, fresh, sinks=True)
    yield Things("checklist of one", items[:1], edits, fresh)
    earlier = [item("mlik"), *items[1:3]]
    yield Things("checklist, renamed before", items[:3], edits, fresh, sinks=True, earlier_things=earlier)
    yield Things("mixed: checklist", items, edits, fresh, seed=seed)


def tasks() -> Iterator[Shape]:
    def task(title: str, status: str = "open", who: str = "Ada") -> Thing:
        return {"title": title, "status": status, "who": who}

    def edits(thing: Thing, user: int) -> list[Thing]:
        return [{"status": "done"}, {"who": ("Bob", "Eve")[user]}, {"title": f"{thing['title']} {user}"}]

    things = [task("Paint"), task("Sand", who="Bob"), task("Glue", "done"), task("Saw")]
    yield Things("tasks with a status", things, edits, list(map(task, ("Drill", "Oil", "Wax"))), sinks=True)


def orders(seed: int) -> Iterator[Shape]:
    def line(key: str | None, number: int, item: str, qty: int = 1) -> Thing:
        return {"item": item, "qty": qty, "price": 2.5} | ({key: number} if key else {})

    def edits(thing: Thing, user: int) -> list[Thing]:
        return [{"qty": 40 + user}, {"price": 7.5}, {"item": f"{('big', 'fine')[user]} {thing['item']}"}]

    def fresh(key: str | None) -> list[Thing]:
        return [line(key, 7 + at, item) for at, item in enumerate(NEW_NAMES)]

    for key in "id", "lineId", "product_id", None:
        lines = [line(key, 1, "tea", 2), line(key, 2, "figs"), line(key, 3, "rice" if key else "tea", 5)]
        yield Things(f"order lines, {key or 'no id'}", lines, edits, fresh(key), path=("lines",))
    lines = [line("id", 1, "tea", 2), line("id", 2, "figs")]
    third = [line("id", 3, item) for item in NEW_NAMES]
    yield Things("order lines, next id", lines, lambda *given: edits(*given)[:1], third, path=("lines",))
    lines = [line("id", at, item) for at, item in enumerate(NAMES)]
    yield Things("mixed: lines with ids", lines, edits, fresh("id"), seed=seed)


def plain_lists(seed: int) -> Iterator[Shape]:
    def renamings(thing: Thing, user: int) -> list[Thing]:
        return scalars(f"{scalar(thing)}-{user}", scalar(thing).upper())

    def corrections(thing: Thing, user: int) -> list[Thing]:
        return scalars(scalar(thing) + 1 + user, scalar(thing) + 3)

    yield Things("tags", scalars(*NAMES), renamings, scalars(*NEW_NAMES), scalar)
    yield Things("mixed: tags", scalars(*NAMES), renamings, scalars(*NEW_NAMES), scalar, seed=seed)
    for amounts in (50, 20, 35), (50, 20, 35, 10, 5):
        name = f"{len(amounts)} payments"
        yield Things(name, scalars(*amounts), corrections, scalars(70, 80, 90), scalar, are_equal_one=False)


def tables() -> Iterator[Shape]:
    yield Things(
        "table of rows",
        [{0: name, 1: qty, 2: 2.5} for name, qty in zip(NAMES, (1, 6, 2))],
        lambda thing, user: [{1: 40 + user}, {2: 7.5}],
        [{0: name, 1: 1, 2: 2.5} for name in NEW_NAMES],
        lambda thing: list(thing.values()),
    )
    yield Things(
        "points of a path",
        [{"x": x, "y": y} for x, y in ((0, 0), (5, 0), (5, 9))],
        lambda thing, user: [{"x": 40 + user, "y": 50 + user}],
        [{"x": x, "y": 0} for x in (11, 12, 13)],
    )


def notes(seed: int) -> Iterator[Shape]:
    def boxes(names: list[str]) -> list[Thing]:
        return [{"done": " ", "text": text, "end": ""} for text in names]

    def edits(thing: Thing, user: int) -> list[Thing]:
        return [{"done": "x"}, {"end": f" ({user + 2} packs)"}, {"text": thing["text"].upper()}]

    show = "- [{done}] {text}{end}".format_map
    yield Lines("note with a checklist", boxes(NAMES), edits, boxes(NEW_NAMES), show, sinks=True)
    yield Lines("mixed: note", boxes(NAMES), edits, boxes(NEW_NAMES), show, seed=seed)
    yield Lines(
        "note with similar lines",
        [{"mark": "", "n": n, "what": what} for n, what in ((10, "boxes"), (10, "bags"), (15, "boxes"))],
        lambda thing, user: [{"n": 20}, {"n": 30 + user}, {"mark": "Urgent: "}, {"what": "crates"}],
        [{"mark": "", "n": 10, "what": what} for what in ("tins", "jars", "cans")],
        "{mark}Order {n} {what}".format_map,
    )


def with_two_cells(row: list[Any], at: int, cells: tuple[Any, Any]) -> list[Any]:
    return [*row[:at], *cells, *row[at:][2:]]


def compound_values() -> Iterator[Shape]:
    pairs = [list(pair) for pair in itertools.product(range(2, 7), repeat=2)]
    yield Values("range", [3, 4], [pair for pair in pairs if pair[0] <= pair[1]], by_parts=False)
    yield Values("size", [3, 4], pairs[::2], by_parts=True)
    pins = [list(pin) for pin in itertools.product((13.4, 11.6, 9.9), (52.5, 48.1, 53.6))]
    yield Values("coordinates", pins[0], pins, by_parts=False)
    yield Values("coordinates, null before", None, pins[::2], by_parts=False)
    places = [{"lat": lat, "lng": lng} for lng, lat in pins]
    yield Values("coordinates as an object", places[0], places, by_parts=False)
    yield Values("coordinates in whole()", places[0], places, by_parts=False, is_whole=True)
    for name, row in ("row of cells", [0, 0, 1, 0, 2]), ("row of words", ["x", "", "o", ""]):
        twos = list(itertools.product(dict.fromkeys(row), repeat=2))
        rows = [with_two_cells(row, at, two) for at in range(len(row) - 1) for two in twos]
        yield Values(name, row, list({tuple(each): each for each in rows}.values()), by_parts=True)
    steps = [10, 20, 30, 40, 50]
    shifts = itertools.product(range(4), ((0, 5), (5, 0), (10, 10), (-5, -10)))
    shifted = [with_two_cells(steps, at, (steps[at] + x, steps[at + 1] + y)) for at, (x, y) in shifts]
    yield Values("row of thresholds", steps, shifted, by_parts=True)


def app_shapes(seed: int) -> list[Shape]:
    """`seed` draws the saves of the shapes whose names begin with "mixed"."""
    lists = [*checklists(seed), *tasks(), *orders(seed), *plain_lists(seed), *tables()]
    return [*lists, *notes(seed), *compound_values(), Stock(), Board()]

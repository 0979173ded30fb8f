"""Records with the structure of public formats. Their values are made up."""

from collections.abc import Iterator
from typing import Any

from .oracle import Shape
from .shapes import scalar, scalars
from .things import Lines, Thing, Things
from .values import Values


def geojson() -> Iterator[Shape]:
    def place(name: str, lng: float) -> Thing:
        return {"name": name, "at": [lng, 48.5], "open": True}

    def feature(thing: Thing) -> Any:
        properties = {"name": thing["name"], "open": thing["open"]}
        geometry = {"type": "Point", "coordinates": thing["at"]}
        return {"type": "Feature", "geometry": geometry, "properties": properties}

    yield Things(
        "GeoJSON: features",
        [place("Well", 9.1), place("Mill", 9.2), place("Gate", 9.3)],
        lambda thing, user: [{"open": False}, {"at": [7.25 + user, 50.75]}, {"name": f"Inn {user}"}],
        [place("Barn", 9.6), place("Pond", 9.7), place("Oak", 9.8)],
        feature,
        path=("features",),
    )
    yield Things(
        "GeoJSON: line",
        scalars([9.1, 48.5], [9.2, 48.6], [9.3, 48.4]),
        lambda thing, user: scalars([scalar(thing)[0], 50.25 + user], [7.25 + user, scalar(thing)[1]]),
        scalars([9.6, 47.1], [9.7, 47.2], [9.8, 47.3]),
        scalar,
        path=("geometry", "coordinates"),
    )
    boxes = [[west, 48.1, east, 48.9] for west in (9.1, 8.5, 9.6) for east in (9.9, 10.5, 9.7)]
    yield Values("GeoJSON: bounding box", boxes[0], boxes, by_parts=False)


def positions() -> Iterator[Shape]:
    points = [[lng, lat, None] for lng in (13.4, 11.6) for lat in (52.5, 48.1)]
    yield Values("position without altitude", points[0], points, by_parts=False)
    photos = [{"lat": lat, "lng": lng, "jpeg": "A" * 17_000} for lng, lat, _ in points]
    yield Values("long photo in whole()", photos[0], photos, by_parts=False, is_whole=True)


def package_json() -> Iterator[Shape]:
    yield Things(
        "package.json: files",
        scalars("dist", "dist/types", "README.md"),
        lambda thing, user: scalars(f"{scalar(thing)}/{'ab'[user]}", f"!{scalar(thing)}"),
        scalars("bin", "src", "LICENSE"),
        scalar,
        path=("files",),
    )
    start = {"left": "^1.0.0", "right": "^1.0.0", "up": "~2.1.0"}
    bumps = [start | {name: version} for name in start for version in ("^1.1.0", "^3.0.0")]
    yield Values("package.json: dependencies", start, bumps, by_parts=True)


def json_resume() -> Iterator[Shape]:
    def job(name: str, position: str, year: int) -> Thing:
        return {"name": name, "position": position, "startDate": f"{year}-01-01", "highlights": ["Shipped"]}

    yield Things(
        "JSON Resume: work",
        [job("Mill", "Engineer", 2019), job("Mill", "Lead", 2021), job("Forge", "Engineer", 2023)],
        lambda thing, user: [{"position": f"Head {user}"}, {"startDate": f"{2010 + user}-06-01"}],
        [job("Dock", "Engineer", 2024), job("Yard", "Engineer", 2025), job("Kiln", "Lead", 2026)],
        path=("work",),
    )


def fhir() -> Iterator[Shape]:
    def contact(value: str, use: str = "home") -> Thing:
        return {"system": "email" if "@" in value else "phone", "value": value, "use": use, "rank": 1}

    def component(code: str, value: int) -> Thing:
        return {"code": code, "value": value}

    def observed(thing: Thing) -> Any:
        coding = [{"system": "urn:example:codes", "code": thing["code"]}]
        return {"code": {"coding": coding}, "valueQuantity": {"value": thing["value"], "unit": "mmHg"}}

    yield Things(
        "FHIR: telecom",
        [contact("555-0101"), contact("555-0102", "work"), contact("a@example.org")],
        lambda thing, user: [{"use": "old"}, {"rank": 2 + user}, {"value": f"{user}{thing['value']}"}],
        [contact("555-0107"), contact("555-0108"), contact("b@example.org")],
        path=("telecom",),
    )
    yield Things(
        "FHIR: components",
        [component("high", 120), component("low", 80)],
        lambda thing, user: [{"value": thing["value"] + 1 + user}],
        [component("mean", 93), component("pulse", 40), component("venous", 8)],
        observed,
        path=("component",),
    )


def notebooks() -> Iterator[Shape]:
    def cell(key: str | None, source: str) -> Thing:
        members = {"cell_type": "code", "execution_count": None, "metadata": {}, "source": [source]}
        return members | ({key: f"c-{source[:3]}"} if key else {})

    def edits(thing: Thing, user: int) -> list[Thing]:
        return [{"execution_count": 5 + user}, {"source": [f"{thing['source'][0]} # {user}"]}]

    for key in "id", None:
        cells = [cell(key, source) for source in ("load()", "fit()", "plot()")]
        fresh = [cell(key, source) for source in ("clean()", "score()", "save()")]
        yield Things(f"notebook: cells, {key or 'no id'}", cells, edits, fresh, path=("cells",))


def trello() -> Iterator[Shape]:
    def item(number: int, name: str) -> Thing:
        return {"id": f"5f{number}", "idCard": "5e1", "name": name, "pos": 64 * number, "state": "incomplete"}

    yield Things(
        "Trello: check items",
        [item(1, "Draft"), item(2, "Review"), item(3, "Review")],
        lambda thing, user: [{"state": "complete"}, {"pos": 100 + user}, {"name": f"{thing['name']} {user}"}],
        [item(7, "Print"), item(8, "Post"), item(9, "File")],
        path=("checklist", "checkItems"),
        sinks=True,
    )


def markdown() -> Iterator[Shape]:
    def rows(*names: str) -> list[Thing]:
        return [{"name": name, "count": 1, "state": "open"} for name in names]

    yield Lines(
        "Markdown: table",
        rows("bolts", "nuts", "nails"),
        lambda thing, user: [{"state": "done"}, {"count": 40 + user}],
        rows("pins", "clips", "hooks"),
        "| {name} | {count} | {state} |".format_map,
    )


def public_shapes() -> list[Shape]:
    formats = geojson, positions, package_json, json_resume, fhir, notebooks, trello, markdown
    return [shape for shapes in formats for shape in shapes()]

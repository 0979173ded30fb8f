"""Compares docs/openapi.yaml with the table of the router, and with what real daemons take and answer."""

import http.client
import json
import re
import shutil
import unittest
import urllib.parse
from pathlib import Path

from harness import ROOT, Case, Daemon, LocalConnection, eventually

try:
    import jsonschema
    import yaml
except ImportError:
    jsonschema = yaml = None

ROLES = {"project/{owner}/*": {"roles": {"owner": "manage", "editor": "write"}}}
TABLES = {
    "keyspaces": "shop",
    "tables": {"orders": {"prefix": "order/", "columns": ["status"]}},
    "queries": {"all": "SELECT key FROM orders"},
}


def resolved(node, whole):
    """Replaces each $ref by its target. Closes each object, so that an undescribed member is an error."""
    if isinstance(node, list):
        return [resolved(each, whole) for each in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        target = whole
        for step in node["$ref"].split("/")[1:]:
            target = target[step]
        return resolved(target, whole)
    closed = {"additionalProperties": False} if "properties" in node else {}
    return closed | {name: resolved(each, whole) for name, each in node.items()}


def described_operations():
    """Returns each operation by its method and path, with the parameters of its path among its own."""
    whole = yaml.load((ROOT / "docs/openapi.yaml").read_text(), yaml.CSafeLoader)
    operations = {}
    for path, item in resolved(whole["paths"], whole).items():
        shared = item.pop("parameters", [])
        for method, operation in item.items():
            parameters = shared + operation.get("parameters", [])
            query = {each["name"]: each for each in parameters if each["in"] == "query"}
            operations[method.upper(), path] = operation | {"query": query}
    return operations


def routes():
    """Returns the right and the parameters of each route by its method and path."""
    source = (ROOT / "service/router/router.cc").read_text()
    table = re.search(r"constexpr Route routes\[\] = \{(.*?)\n\};", source, re.DOTALL)[1]
    for name, text in re.findall(r'constexpr const char\* (\w+) =\s*(".*?");', source):
        table = table.replace(name, text)
    found = {}
    for row in re.split(r"\n    (?=\S)", table)[1:]:
        if re.search(r"\bget_(script|style)\b", row):  # Only the dashboard uses its files.
            continue
        method, path, *parameters = re.findall(r'"(.*?)"', row)
        needs = "write" if row.startswith("write_route") else re.search(r"Needs::(\w+)", row)[1]
        found[method, path] = {"needs": needs, "parameters": sorted("".join(parameters).split())}
    return found


OPERATIONS = described_operations() if yaml else {}
needs_packages = unittest.skipUnless(yaml, "python3-jsonschema or python3-yaml isn't installed")


@needs_packages
class Router(unittest.TestCase):
    maxDiff = None

    def test_both_have_the_same_routes_with_the_same_rights_and_parameters(self):
        described = {
            route: {"needs": operation["x-needs"], "parameters": sorted(operation["query"])}
            for route, operation in OPERATIONS.items()
        }
        self.assertIn(("PUT", "/v1/data"), described)
        self.assertEqual(sorted(routes()), sorted(described))
        self.assertEqual(routes(), described)


@needs_packages
class Answers(Case):
    def check(self, value, schema):
        jsonschema.Draft202012Validator(schema).validate(value)

    def check_request(self, operation, query, body, media):
        required = {name for name, each in operation["query"].items() if each.get("required")}
        self.assertLessEqual(required, set(query))
        for name, value in query.items():
            self.check(value, operation["query"][name]["schema"])
        if isinstance(body, (dict, list)):
            self.check(body, operation["requestBody"]["content"][media]["schema"])

    def send(self, daemon, method, path, query, body, headers):
        is_user = "Authorization" in headers or "Upgrade" in headers
        link = http.client.HTTPConnection("127.0.0.1", daemon.port) if is_user else LocalConnection(daemon)
        self.addCleanup(link.close)
        text = json.dumps(body) if isinstance(body, (dict, list)) else body
        link.request(method, f"{path}?{urllib.parse.urlencode(query)}", text, headers)
        return link.getresponse()

    def call(self, daemon, request, body=None, headers=None, expect=200, **query):
        """Makes a request as the file describes it. Returns the answer, which must fit the file, too."""
        method, path = request.split()
        operation = OPERATIONS[method, path]
        headers = {"Content-Type": "application/json"} | (headers or {})
        self.check_request(operation, query, body, headers["Content-Type"])
        if (method, path) not in self.called:
            for name in (name for name in query if operation["query"][name].get("required")):
                rest = {other: query[other] for other in query if other != name}
                with self.send(daemon, method, path, rest, body, headers) as refusal:
                    self.assertEqual(refusal.status, 400, f"{request} doesn't need {name}")
        with self.send(daemon, method, path, query, body, headers) as response:
            if response.status != expect:
                self.fail(f"{request} got {response.status}: {response.readline()}")
            if expect < 300:
                self.called.add((method, path))
            return self.checked_answer(operation["responses"], response)

    def checked_answer(self, responses, response):
        described = responses.get(str(response.status)) or responses[f"{response.status // 100}XX"]
        for header in described.get("headers", {}):
            self.assertIn(header, response.headers)
        if "content" not in described:
            return response.headers
        media = response.headers.get_content_type()
        self.assertTrue({media, "*/*"} & set(described["content"]), media)
        if media != "application/json":
            return response.headers
        answer = json.loads(response.readline())
        self.check(answer, described["content"][media]["schema"])
        return answer

    def test_each_operation_takes_and_answers_what_the_file_says(self):
        self.called = set()
        Path("roles.json").write_text(json.dumps(ROLES))
        Path("sales.json").write_text(json.dumps(TABLES))
        hub = Daemon(self, "hub", "--tables", "sales.json")
        self.try_examples(hub)
        self.try_data(hub)
        self.try_queries(hub)
        self.try_coordination(hub)
        self.try_edits(hub, Daemon(self, "till", "--attach", hub.address, "--judged", "sales"))
        self.try_device(hub, Daemon(self, "device", "--attach", hub.address, "--keyspaces", "shop"))
        self.try_second_hub(hub, Daemon(self, "second", "--keyspaces", "agreed/,other"))
        self.try_operating(hub)
        self.try_users(Daemon(self, "dev", "--dev", "--rules", "roles.json"))
        self.assertEqual(set(OPERATIONS) - self.called, set(), "these operations need a call in this test")

    def try_examples(self, hub):
        tried = 0
        for (method, path), operation in OPERATIONS.items():
            for media, content in operation.get("requestBody", {}).get("content", {}).items():
                if "example" not in content:
                    continue
                query = {"keyspace": "shop", "key": "order/7" if path == "/v1/documents" else "tags"}
                query = {name: value for name, value in query.items() if name in operation["query"]}
                self.call(hub, f"{method} {path}", content["example"], {"Content-Type": media}, **query)
                tried += 1
        self.assertGreater(tried, 5)

    def try_data(self, hub):
        order = {"keyspace": "shop", "key": "order/7"}
        mark = {"begin": 0, "end": 2, "attribute": "bold", "value": True, "expand": "none"}
        verbs = [
            {"set": "a", "insert": 1}, {"put": "a", "value": [2, 1]}, {"patch": "b", "value": {"c": 1}},
            {"erase": "b"}, {"seal": "log/", "value": {"by": 1}},
            {"document": "order/7", "pointer": "/status", "mark": mark},
            {"document": "order/7", "pointer": "/lines", "insert": {"at": 0, "value": {"id": 3}}},
            {"document": "order/7", "pointer": "/lines", "move": {"from": 0, "to": 1}},
            {"counter": "seats", "type": "bounded_counter", "add": 10}, {"map": "m", "set": {"name": "Ada"}},
            {"reg": "r", "path": ["inner"], "set": 1}, {"flag": "f", "set": True},
            {"uniques": "u", "add": "x"}, {"histogram": "h", "add": 1.5},
            {"text": "note", "splice": {"insert": "tea"}}, {"text": "note", "mark": mark},
            {"list": "tasks", "insert": {"value": 1}}, {"list": "tasks", "insert": {"type": "or_map"}},
            {"list": "tasks", "set": {"at": 0, "value": 2}}, {"list": "tasks", "move": {"from": 0, "to": 1}},
            {"restore": "tags", "type": "or_set", "how": "add", "value": ["new"]},
        ]
        self.assertIn("reads_as", self.call(hub, "POST /v1/update", verbs, keyspace="shop", once="1"))
        self.call(hub, "PUT /v1/documents", {"base": {}, "value": {"tip": 2}}, base="", **order)
        self.call(hub, "GET /v1/documents", **order)
        self.call(hub, "GET /v1/documents", conflicts="", **order)
        self.call(hub, "GET /v1/documents", conflicts="", keyspace="shop")
        self.call(hub, "GET /v1/documents", spans="", pointer="/status", **order)
        self.call(hub, "GET /v1/documents", keyspace="shop", limit=1)
        self.call(hub, "GET /v1/documents", None, {"If-None-Match": "*"}, expect=304, **order)
        self.call(hub, "GET /v1/documents", expect=404, keyspace="shop", key="absent")
        self.call(hub, "PATCH /v1/documents", "x", {"Content-Type": "text/plain"}, expect=415, **order)
        self.call(hub, "PUT /v1/data", {"value": 1}, {"If-None-Match": "*"}, expect=412, **order)
        self.call(hub, "GET /v1/data", keyspace="shop", formats="", types="")
        self.call(hub, "GET /v1/data", keyspace="shop", key="note", spans="", writes="")
        self.call(hub, "GET /v1/data", keyspace="shop", key="tasks", items="")
        state = self.call(hub, "GET /v1/data", keyspace="shop", formats="", limit=1)["state"]
        self.call(hub, "DELETE /v1/data", keyspace="shop", key="a")
        changes = self.call(hub, "POST /v1/changes", {"since": state}, keyspace="shop")
        self.assertEqual(changes, {"keys": {"a": None}})
        self.call(hub, "DELETE /v1/documents", pointer="/tip", **order)
        self.call(hub, "GET /v1/events", keyspace="shop", edits="")
        self.call(hub, "GET /v1/may-write", **order)

    def try_queries(self, hub):
        for flag in ("explain", "lines", "live"):
            self.call(hub, "POST /v1/query", {"sql": "SELECT key FROM keys"}, keyspace="shop", **{flag: ""})
        self.call(hub, "POST /v1/query", {"sql": "no SQL"}, expect=400, keyspace="shop")
        self.assertIn("sales", self.call(hub, "GET /v1/tables")["declarations"])

    def try_coordination(self, hub):
        seats = {"keyspace": "shop", "key": "seats"}
        self.call(hub, "POST /v1/actor", keyspace="shop")
        self.call(hub, "GET /v1/rights", **seats)
        self.call(hub, "POST /v1/rights", amount=1, **seats)
        self.call(hub, "POST /v1/rights", expect=503, amount=11, **seats)
        self.call(hub, "POST /v1/update", [{"counter": "seats", "add": -11}], expect=409, keyspace="shop")
        self.call(hub, "POST /v1/take-over", lost="0123456789abcdef" * 2, **seats)
        self.call(hub, "POST /v1/voters", keyspace="agreed/jobs", found="")
        held = self.call(hub, "POST /v1/hold", keyspace="agreed/jobs", key="leader", ttl="1m", timeout="50s")
        self.call(hub, "DELETE /v1/hold", keyspace="agreed/jobs", lease=held["lease"])

    def try_edits(self, hub, till):
        """The hub judges no keyspace, so it can write the reserved keys."""
        sales = {"keyspace": "sales"}
        version = self.call(till, "PUT /v1/documents", {"total": 1}, key="invoice/1", **sales)["version"]
        [edit] = self.call(till, "GET /v1/edits", **sales)["edits"]
        rejection = {"edit": eventually(lambda: hub.value(edit["key"], **sales))}
        hub.update({"erase": "$" + edit["key"]}, {"document": "$$rejected/1", "put": rejection}, **sales)
        self.call(till, "GET /v1/verdict", version=version, timeout="50s", **sales)
        self.assertTrue(self.call(till, "GET /v1/rejections", **sales)["rejections"])
        self.call(till, "DELETE /v1/rejections", id="1", **sales)
        till.stop()

    def try_device(self, hub, device):
        file = self.call(hub, "POST /v1/files", b"green tea", keyspace="shop", type="text/plain")["file"]
        hub.update({"put": "menu", "value": file})
        menu = {"keyspace": "shop", "file": file}
        self.call(hub, "POST /v1/files/copy", keyspace="copies", file=file, **{"from": "shop"})
        self.call(hub, "POST /v1/files/pause-deletion")
        self.call(hub, "GET /v1/files", keyspace="shop")
        self.call(hub, "GET /v1/files", None, {"Range": "bytes=6-"}, expect=206, **menu)
        self.call(hub, "GET /v1/files", None, {"Range": "bytes=60-"}, expect=416, **menu)
        self.call(device, "POST /v1/load", keyspace="shop", timeout="50s")
        self.call(device, "GET /v1/files", timeout="50s", **menu)
        self.call(device, "GET /v1/files", status="", **menu)
        for request in ("POST /v1/files/pin", "DELETE /v1/files/pin", "POST /v1/files/evict"):
            self.call(device, request, **menu)
        self.assertTrue(self.call(hub, "GET /v1/status", mark="1")["peers"])
        self.call(hub, "GET /v1/peers", keyspace="shop")
        self.call(device, "GET /v1/delivery")
        self.call(device, "DELETE /v1/join", address=hub.address)
        for key in "unwanted", "wanted":
            hub.stop()
            device.update({"put": key, "value": 1})
            self.call(device, "POST /v1/start-over", keyspace="shop", really="shop")
            hub.start()
            self.call(device, "POST /v1/join", address=hub.address)
            self.call(device, "POST /v1/load", keyspace="shop", timeout="1m")
        unwanted, wanted = self.call(device, "GET /v1/set-aside")["items"]
        self.call(device, "DELETE /v1/set-aside", id=unwanted["id"])
        self.call(device, "POST /v1/set-aside", id=wanted["id"], skip_forbidden="", even_if_uncertain="")

    def try_second_hub(self, hub, second):
        self.call(second, "POST /v1/voters", keyspace="agreed/jobs", found="")
        second.update({"put": "k", "value": 1}, keyspace="agreed/jobs")
        self.call(second, "POST /v1/join", address=hub.address)
        eventually(lambda: self.call(second, "GET /v1/keyspaces", offered="")["keyspaces"])
        self.call(second, "POST /v1/fetch", keyspace="shop")
        eventually(lambda: self.call(second, "GET /v1/status")["agreed"][0]["founded_twice"])
        self.call(second, "POST /v1/rejoin", keyspace="agreed/jobs")
        self.call(second, "POST /v1/hand-over", prefix="old/")

    def try_operating(self, hub):
        own = self.call(hub, "GET /v1/members")["self"]
        self.call(hub, "POST /v1/members", add=own, label="hub")
        self.call(hub, "PUT /v1/data", {"value": 1}, keyspace="spare", key="k", confirm="all")
        self.call(hub, "POST /v1/drop", expect=409, keyspace="spare", really="spare")
        self.call(hub, "POST /v1/drop", keyspace="spare", really="spare", last_copy="")
        self.call(hub, "POST /v1/erase-by", name="phone", dry_run="")
        self.call(hub, "GET /v1/status", brief="")
        self.call(hub, "GET /v1/keyspaces", trouble_first="")
        for path in ("/v1/notices", "/metrics", "/livez", "/readyz", "/"):
            self.call(hub, "GET " + path)
        for path in ("/v1/reload", "/v1/scrub", "/v1/purge", "/v1/bootstrap"):
            self.call(hub, "POST " + path)
        self.call(hub, "POST /v1/convert", format=7)
        self.call(hub, "PUT /v1/tags", {"zone": "a"})
        self.call(hub, "GET /v1/nodes")
        self.call(hub, "POST /v1/backup", expect=409)  # The hub has attached files.
        self.call(hub, "POST /v1/backup", force="", without_files="")
        self.call(hub, "POST /v1/give-up", commits="")
        upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Protocol": "syncline",
                   "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}
        self.call(hub, "GET /v1/peer", None, upgrade, expect=101)

    def try_users(self, hub):
        tokens = (self.call(hub, "GET /v1/dev/token", user=user)["token"] for user in ("ada", "bob"))
        ada, bob = ({"Authorization": f"Bearer {token}"} for token in tokens)
        plans = {"keyspace": "project/ada/plans", "timeout": "50s"}
        self.call(hub, "PUT /v1/grants", None, ada, user="eve", role="editor", **plans)
        code = self.call(hub, "POST /v1/grants/invite", None, ada, role="editor", **plans)["code"]
        self.call(hub, "POST /v1/grants/accept", {"code": code}, bob)
        spare = self.call(hub, "POST /v1/grants/invite", None, ada, role="editor", **plans)["code"]
        self.call(hub, "GET /v1/grants/invitations", None, ada, keyspace=plans["keyspace"])
        self.call(hub, "DELETE /v1/grants/invitations", None, ada, id=spare, **plans)
        self.call(hub, "DELETE /v1/grants", None, ada, user="eve", **plans)
        self.call(hub, "GET /v1/grants", None, bob)
        self.call(hub, "GET /v1/grants", None, ada, keyspace=plans["keyspace"])
        self.call(hub, "GET /v1/status", None, ada)
        self.call(hub, "POST /v1/purge", None, ada, expect=403)
        self.call(hub, "PUT /v1/data", {"value": 1}, ada, key="k", **plans)
        self.call(hub, "POST /v1/adopt", names="user:*", keyspace=plans["keyspace"])
        self.call(hub, "DELETE /v1/restored")
        self.call(hub, "POST /v1/grants/recover", dry_run="", expect=409)
        self.call(hub, "DELETE /v1/grants/user", user="bob", dry_run="")
        self.call(hub, "DELETE /v1/grants/keyspace", None, ada, **plans)
        spare = Daemon(self, "spare")
        self.call(spare, "PUT /v1/data", {"value": 1}, keyspace="shop", key="k")
        self.call(spare, "GET /v1/last-copies")
        self.call(spare, "POST /v1/leave", force="")
        voter = Daemon(self, "voter")
        self.call(voter, "POST /v1/voters", keyspace="agreed/locks", found="")
        self.call(voter, "POST /v1/recover", keyspace="agreed/locks", dry_run="", expect=409)
        voter.stop()
        moved = Daemon(self, shutil.copytree("voter", "moved"))
        self.call(moved, "POST /v1/recover", keyspace="agreed/locks", really="agreed/locks")
        heir = Daemon(self, "heir", *hub.options, "--join", hub.address)
        eventually(lambda: heir.ask("GET", "/readyz").status == 200)
        hub.stop()
        self.call(heir, "POST /v1/grants/recover", really="grants")
        self.call(heir, "GET /v1/restored")
        self.call(heir, "POST /v1/restored/roles")


unittest.main()

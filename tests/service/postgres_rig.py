"""A real PostgreSQL with a shop, hubs that bridge it, and devices. Each test gets a database of its own."""

import contextlib
import itertools
import json
import re
import sys
import unittest
from pathlib import Path

from harness import PATIENCE, ROOT, Case, Daemon, eventually, read_line, syncline

sys.path.append(str(ROOT / "demos" / "postgres"))
from private_postgres import PrivatePostgres, find_programs  # noqa: E402

try:
    import psycopg2
except ImportError:
    psycopg2 = None

PASSWORD = "hunter2-a1b2c3"
MINE, THEIRS = "customer/1", "customer/2"
ALL = ["insert", "update", "delete"]
SHOP = """
CREATE TABLE customer (id int PRIMARY KEY, city varchar(8), state text, email text NOT NULL, secret text);
CREATE TABLE product (id int PRIMARY KEY, name text);
CREATE TABLE invoice (id serial PRIMARY KEY, customer_id int REFERENCES customer, note text UNIQUE,
  total numeric(10, 2) CONSTRAINT not_negative CHECK (total >= 0),
  follows int REFERENCES invoice DEFERRABLE INITIALLY DEFERRED, replaces int REFERENCES invoice);
CREATE TABLE line (id int PRIMARY KEY, invoice_id int NOT NULL REFERENCES invoice,
  product_id int REFERENCES product, quantity int NOT NULL);
INSERT INTO customer VALUES (1, 'Kiel', NULL, 'a@x', 'own secret'), (2, 'Ulm', NULL, 'b@x', 'their secret');
INSERT INTO product VALUES (1, 'tea');
INSERT INTO invoice (customer_id, note, total) VALUES (1, NULL, 10), (1, NULL, 20), (2, 'theirs', 30);
INSERT INTO line VALUES (1, 1, 1, 1), (2, 2, 1, 2), (3, 3, 1, 3);
"""


def toml(value):
    if not isinstance(value, dict):
        return json.dumps(value)
    return "{ " + ", ".join(f"{key} = {toml(each)}" for key, each in value.items()) + " }"


def table(name, keyspace=None, columns="*", **more):
    options = {"name": name, "columns": columns, "keyspace": keyspace, **more}
    lines = [f"{key.replace('_', '-')} = {toml(each)}\n" for key, each in options.items() if each is not None]
    return "[[bridge.table]]\n" + "".join(lines)


BY_CUSTOMER = "customer/{customer_id}"
TABLES = (
    table("customer", "customer/{id}", ["id", "city", "state", "email"], allow=["update"], guarded=["email"])
    + table("product", "catalog")
    + table("invoice", BY_CUSTOMER, allow=ALL)
    + table("line", via="invoice_id", allow=ALL, counters=["quantity"])
)
# What the documents must be. It is written apart from the bridge's SQL, which it checks.
SHOP_ROWS = """
SELECT 'customer/' || id, 'customer/' || id, to_jsonb(c) - 'secret' FROM customer c
UNION ALL SELECT 'catalog', 'product/' || id, to_jsonb(p) FROM product p
UNION ALL SELECT 'customer/' || customer_id, 'invoice/' || id,
  to_jsonb(i) || jsonb_build_object('total', total::text) FROM invoice i
UNION ALL SELECT 'customer/' || customer_id, 'line/' || l.id, to_jsonb(l)
  FROM line l JOIN invoice i ON i.id = invoice_id
"""


class Replica(Daemon):
    """A daemon whose documents a test reads and edits."""

    def documents(self, keyspace=MINE, **more):
        found, after = {}, {}
        while True:
            page = self.ask("GET", "/v1/documents", keyspace=keyspace, limit=1000, **after, **more).body
            found |= page.get("documents", {})
            if not page.get("next"):
                return found
            after = {"after": page["next"]}

    def document(self, key, keyspace=MINE):
        answer = self.ask("GET", "/v1/documents", keyspace=keyspace, key=key)
        return answer.body if answer.status == 200 else None

    def edit(self, rows, keyspace=MINE, **more):
        """Makes one update that merges these members, or erases a row for None. Returns its version."""
        operations = []
        for key, members in rows.items():
            if members is None:
                operations.append({"document": key, "erase": True})
            else:  # The save creates a new row, and leaves an old one as it is.
                operations += [{"document": key, "put": {}, "base": {}}, {"document": key, "merge": members}]
        return self.update(*operations, keyspace=keyspace, **more)["version"]

    def verdict(self, version, keyspace=MINE, **more):
        """Returns None for an acceptance, and otherwise the rejection."""
        answer = self.ask("GET", "/v1/verdict", keyspace=keyspace, version=version, timeout="50s", **more)
        assert answer.status == 200, answer
        return answer.body["rejection"]

    def code(self, rows, keyspace=MINE):
        """Makes an edit, and returns the code of its rejection or None."""
        rejection = self.verdict(self.edit(rows, keyspace), keyspace)
        return rejection and rejection["code"]

    def waiting(self, keyspace=MINE):
        return self.ask("GET", "/v1/edits", keyspace=keyspace).body["edits"]

    def rejections(self, keyspace=MINE):
        return self.ask("GET", "/v1/rejections", keyspace=keyspace).body["rejections"]


class Hub(Replica):
    def start(self):
        words = ["--data", self.folder, "--http", self.http, "--listen", self.listen, *self.options]
        with open(f"{self.folder}.log", "a") as log:
            self.process = self.case.spawn("syncline", "serve", *words, stderr=log)
        line = read_line(self.process)
        self.url = re.search(r"http://\S+", line)[0]
        self.port = int(self.url.rsplit(":")[-1])
        self.address = line.split()[-1]
        self.keep_ports()
        self.begin_cluster()

    def bridge(self):
        return self.ask("GET", "/v1/status").body["bridges"][0]

    def reaches(self, state):
        return eventually(lambda: (now := self.bridge())["state"] == state and now)

    def doctor(self):
        return syncline("--data", self.folder, "doctor").stdout

    def everything_said(self):
        answers = [json.dumps(self.ask("GET", path).body) for path in ("/v1/status", "/metrics")]
        return "\n".join([*answers, self.doctor(), Path(f"{self.folder}.log").read_text()])


class PostgresCase(Case):
    numbers = itertools.count()
    settings = ["fsync=off", "max_replication_slots=30", "max_wal_senders=30"]

    @classmethod
    def setUpClass(cls):
        if not find_programs() or not psycopg2:
            raise unittest.SkipTest("PostgreSQL 15 or psycopg2 isn't installed")
        cls.server = cls.enterClassContext(PrivatePostgres(cls.settings))

    def setUp(self):
        super().setUp()
        number = next(self.numbers)
        self.database, self.user = f"shop{number}", f"bridge{number}"
        with contextlib.closing(self.connect("postgres")) as admin:
            admin.cursor().execute(f"CREATE DATABASE {self.database}")
        self.admin = self.session()
        self.sql(SHOP)
        Path("pg.password").write_text(PASSWORD + "\n")

    def connect(self, database=None, server=None):
        connection = psycopg2.connect((server or self.server).url(database or self.database))
        connection.autocommit = True
        return connection

    def session(self, server=None, database=None):
        """Returns a function that runs SQL on a connection of its own."""
        connection = self.enterContext(contextlib.closing(self.connect(database, server)))

        def run(text, *values):
            with connection.cursor() as cursor:
                cursor.execute(text, values or None)
                return cursor.fetchall() if cursor.description is not None else None

        return run

    def sql(self, text, *values):
        return self.admin(text, *values)

    def configure(self, tables=TABLES, more="", servers=None):
        Path("hub.toml").write_text(
            f'[[bridge]]\nkind = "postgres"\nname = "shop"\ndatabase = "{self.database}"\n'
            f'servers = {json.dumps(servers or [self.server.address])}\nuser = "{self.user}"\n'
            f'password-file = "pg.password"\nretry-max = "200ms"\n{more}\n{tables}'
        )
        done = syncline("postgres", "setup", "hub.toml")
        if "built without the bridge" in done.stderr:
            self.skipTest(done.stderr)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def prepare(self, *arguments, **more):
        self.sql(self.configure(*arguments, **more))
        self.sql(f"ALTER ROLE {self.user} PASSWORD '{PASSWORD}'")

    def hub(self, *options, folder="hub"):
        return Hub(self, folder, "--config", "hub.toml", *options)

    def running_hub(self, *arguments, **more):
        self.prepare(*arguments, **more)
        hub = self.hub()
        hub.reaches("running")
        return hub

    def device(self, *hubs, folder="device", keyspace=MINE):
        doors = ",".join(self.door(hub) for hub in hubs)
        device = Replica(self, folder, "--attach", doors, "--judged", "customer/")
        device.cli("load", keyspace, "--timeout", f"{PATIENCE - 10}s")
        return device

    def user_device(self, hub, name):
        """The hub needs --dev."""
        Path(name + ".token").write_text(hub.ask("GET", "/v1/dev/token", user=name).body["token"])
        login = ("--attach", hub.url.replace("http", "ws"), "--token-file", name + ".token")
        device = Replica(self, name, *login, "--judged", "customer/")
        device.cli("load", MINE, "--timeout", "50s")
        return device

    def check(self):
        return syncline("postgres", "check", "hub.toml").stdout

    def rows(self, keyspace):
        return {key: row for its, key, row in self.sql(SHOP_ROWS) if its == keyspace}

    def assertBecomes(self, read, wanted):
        """`wanted` is a value, or a function that returns one."""
        goal = wanted if callable(wanted) else lambda: wanted
        with contextlib.suppress(AssertionError):
            eventually(lambda: read() == goal())
        self.assertEqual(read(), goal())

    def assertMirrors(self, replica, *keyspaces):
        for keyspace in keyspaces or (MINE,):
            self.assertBecomes(lambda: replica.documents(keyspace), lambda: self.rows(keyspace))

    def pass_a_round(self, hub):
        """Waits until the bridge has written a snapshot from after this call."""
        name = f"round {next(self.numbers)}"
        self.sql("UPDATE product SET name = %s", name)
        self.assertBecomes(lambda: hub.document("product/1", "catalog"), {"id": 1, "name": name})

    @contextlib.contextmanager
    def verdicts_held(self):
        """Lets rows flow, but no edit get a verdict."""
        with contextlib.closing(self.connect()) as connection, connection.cursor() as holder:
            holder.execute("BEGIN; LOCK syncline.cursors IN EXCLUSIVE MODE")
            yield
            holder.execute("COMMIT")

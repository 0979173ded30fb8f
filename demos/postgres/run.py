#!/usr/bin/env python3
"""Takes the tables of a small shop offline. Two devices edit them, and PostgreSQL rejects one edit.

Everything runs on loopback and in temporary folders. The argument is the path of the program syncline.
"""

import contextlib
import json
import re
import secrets
import select
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from private_postgres import PrivatePostgres, find_programs

HERE = Path(__file__).resolve().parent
KEYSPACE = "customer/1"
CART = "00000000-0000-4000-8000-000000000001"
TEA, JAM = f"cart_line/{CART}/tea", f"cart_line/{CART}/jam"
ROWS = """SELECT city, sku, quantity FROM customer JOIN cart ON customer_id = customer.id
  JOIN cart_line ON cart_id = cart.id ORDER BY sku"""


class Demo:
    def __init__(self, program: str, stack: contextlib.ExitStack) -> None:
        self._program = program
        self._stack = stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))

    def run(self, *words: str) -> str:
        return subprocess.check_output([self._program, *words], cwd=self.folder, text=True)

    def show(self, *words: str) -> None:
        print("$ syncline", *(f"'{word}'" if "{" in word else word for word in words))
        print(self.run(*words), end="")

    def ask(self, daemon: str, *words: str) -> Any:
        return json.loads(self.run("--data", daemon, *words, "--json"))

    def serve(self, name: str, *options: str) -> tuple["subprocess.Popen[str]", str]:
        """Returns a daemon, and its address for peers."""
        words = [self._program, "serve", "--data", name, "--http", "127.0.0.1:0", "--log-level", "error"]
        process = subprocess.Popen([*words, *options], cwd=self.folder, stdout=subprocess.PIPE, text=True)
        self._stack.enter_context(process)
        self._stack.callback(process.terminate)
        assert process.stdout
        return process, process.stdout.readline().split()[-1]

    def documents(self, daemon: str) -> Any:
        return json.loads(self.run("--data", daemon, "export", KEYSPACE))


def wait_until(condition: Callable[[], object]) -> None:
    until = time.monotonic() + 60
    while not condition():
        if time.monotonic() > until:
            sys.exit("the demo has waited for a minute in vain")
        select.select([], [], [], 0.1)


def prepare(demo: Demo, database: PrivatePostgres) -> None:
    print(f"1. A private PostgreSQL runs on {database.address}, with a shop.\n")
    database.psql((HERE / "shop.sql").read_text())
    print(database.psql(ROWS, options=()), end="")
    print("2. One script prepares it for the bridge of demos/postgres/hub.toml.\n")
    password = secrets.token_hex(16)
    (demo.folder / "pg.password").write_text(password)
    settings = re.sub(r"127\.0\.0\.1:5432", database.address, (HERE / "hub.toml").read_text())
    (demo.folder / "hub.toml").write_text(settings)
    print("$ syncline postgres setup hub.toml | psql")
    database.psql(demo.run("postgres", "setup", "hub.toml") + f"ALTER ROLE syncline PASSWORD '{password}'")
    demo.show("postgres", "check", "hub.toml")


def edit_offline(demo: Demo) -> None:
    print("\n4. The hub is gone. Each device orders more tea, and the tablet wants far too much jam.\n")
    demo.show("--data", "phone", "doc", "patch", KEYSPACE, TEA, '{"quantity":3}')
    demo.show("--data", "phone", "doc", "patch", KEYSPACE, "customer/1", '{"city":"Bremen"}')
    demo.show("--data", "tablet", "doc", "patch", KEYSPACE, TEA, '{"quantity":4}')
    demo.show("--data", "tablet", "doc", "put", KEYSPACE, JAM, '{"quantity":99}')
    demo.show("--data", "tablet", "edits", KEYSPACE)


def play(demo: Demo, database: PrivatePostgres) -> bool:
    prepare(demo, database)
    print("\n3. A hub runs the bridge. A phone and a tablet load the rows of customer 1.\n")
    hub, address = demo.serve("hub", "--config", "hub.toml", "--listen", "127.0.0.1:0")
    wait_until(lambda: demo.ask("hub", "status")["bridges"][0]["state"] == "running")
    for device in ("phone", "tablet"):
        demo.serve(device, "--attach", address, "--judged", "customer/")
        demo.run("--data", device, "load", KEYSPACE, "--timeout", "60s")
    demo.show("--data", "phone", "doc", "list", KEYSPACE)
    hub.terminate()
    hub.wait()
    edit_offline(demo)

    print("\n5. The hub is back, and PostgreSQL judges each edit.\n")
    demo.serve("hub", "--config", "hub.toml", "--listen", address)
    wait_until(lambda: not any(demo.ask(each, "edits", KEYSPACE)["edits"] for each in ("phone", "tablet")))
    wait_until(lambda: demo.documents("phone") == demo.documents("tablet") == demo.documents("hub"))
    print(database.psql(ROWS, options=()), end="")
    demo.show("--data", "tablet", "rejections", KEYSPACE)
    demo.show("--data", "tablet", "doc", "list", KEYSPACE)
    codes = [each["code"] for each in demo.ask("phone", "rejections", KEYSPACE)["rejections"]]
    tea = json.loads(demo.run("--data", "phone", "doc", "get", KEYSPACE, TEA))["quantity"]
    return (database.psql(ROWS), tea, codes) == ("Bremen|tea|5\n", 5, ["23514"])


def main() -> int:
    if not find_programs():
        sys.exit("the demo needs PostgreSQL 15 or later: install it, or name its bin in SYNCLINE_POSTGRES")
    with PrivatePostgres() as database, contextlib.ExitStack() as stack:
        is_right = play(Demo(str(Path(sys.argv[1]).resolve()), stack), database)
    print("\nBoth additions of tea count, and the jam is undone." if is_right else "\nThe result is WRONG.")
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())

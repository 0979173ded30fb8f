"""Runs the Python examples of docs/operate/. The daemon's tests enter the other commands of these pages."""

import contextlib
import io
import logging
import os
import re
import runpy
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

import syncline
from support import BUILD, PATIENCE, ROOT, Case, eventually

Reader = runpy.run_path(str(ROOT / "tests/docs/reader.py"))["Reader"]


def page(name):
    return (ROOT / "docs/operate" / name).read_text()


def examples_of(name):
    return re.findall(r"```python\n(.*?)```", page(name), re.DOTALL)


class Operating(Case):
    def setUp(self):
        super().setUp()
        self.names = {"syncline": syncline}

    def run_examples(self, *examples):
        for example in examples:
            with contextlib.redirect_stdout(io.StringIO()) as printed:
                exec(example, self.names)
            for replica in self.names.values():
                if isinstance(replica, syncline.Replica):
                    self.addCleanup(replica.close)
            self.assertEqual(printed.getvalue().splitlines(), re.findall(r"# Prints: (.*)", example))

    def test_health(self):
        *while_connected, findings = examples_of("health.md")
        self.shop["order/7"] = {"status": "open"}
        # On a host of its own, so that no other test takes the port after the stop.
        hub = self.db.start_node(listen="127.0.79.46:0")
        alerts = []
        self.names |= {"hub": hub.address, "alert": alerts.append}
        self.run_examples(*while_connected)
        hub.stop()
        eventually(lambda: [each.cause for each in self.names["db"].findings()] == ["nobody_listens"])
        self.run_examples(findings)
        self.assertEqual(len(alerts), 1)

    @unittest.skipUnless(shutil.which("curl"), "curl isn't installed")
    def test_service(self):
        path = f"{Path(sys.executable).parent}:{BUILD}/service:{BUILD}/tools:{os.environ['PATH']}"
        self.db.keyspace("edge").counter("visits").add(5)
        events = {"Merge such a file": lambda: self.db.backup("unsent-4711.db")}
        with mock.patch.dict(os.environ, PATH=path, no_proxy="*"):
            Reader(self, {}).follow(page("service.md"), events)
            self.assertEqual(subprocess.check_output("syncline --data hub get edge visits".split()), b"6\n")

    def test_instances(self):
        stop, load, attach = examples_of("instances.md")
        hub = self.names["db"] = self.open()
        hub.keyspace("tenant/42")["name"] = "Tea shop"
        node = hub.start_node("edge", listen="127.0.0.1:0", ephemeral=True)
        self.names["hubs"] = node.address
        self.run_examples(attach, load)
        self.assertEqual(self.names["tenant"]["name"], "Tea shop")
        self.names["node"].stop(PATIENCE)
        self.names["node"] = node
        self.run_examples(stop)
        self.assertEqual(self.open("last-instance.db").keyspace("tenant/42")["name"], "Tea shop")

    def test_operations(self):
        with mock.patch.object(logging, "basicConfig"), self.assertLogs("syncline") as log:
            self.run_examples(*examples_of("operations.md"))
            self.names["db"].start_node(listen="127.0.0.1:0")
            eventually(lambda: log.records)

    def test_backup(self):
        backup, restore = examples_of("backup.md")
        db = self.names["db"] = self.open("shop.db")
        db.keyspace("shop")["day"] = "Monday"
        menu = db.keyspace("shop").attach(b"Green tea")
        self.run_examples(backup)
        [lost] = (each for each in Path("shop.db-files").glob("*/**/*") if each.is_file())
        lost.unlink()
        db.keyspace("shop")["day"] = "Tuesday"
        later = db.keyspace("shop").attach(b"Black tea")
        self.run_examples(restore)
        shop = self.names["db"].keyspace("shop")
        self.assertEqual(shop["day"], "Monday")
        self.assertEqual([shop.file(each).read() for each in (menu, later)], [b"Green tea", b"Black tea"])

    def test_durability(self):
        self.run_examples(*examples_of("durability.md"))
        self.names["db"].close()
        self.assertEqual(self.open("shop.db").keyspace("shop")["stock/tea"], -2)

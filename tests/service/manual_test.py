"""Compares pages of the manual with the real program."""

import re
import runpy
import subprocess
import sys
import unittest
from pathlib import Path

from dev_test import token_of
from harness import BUILD, ROOT, Case, Daemon, needs, syncline

Reader = runpy.run_path(str(ROOT / "tests/docs/reader.py"))["Reader"]


class Commands(unittest.TestCase):
    page = (ROOT / "service/cli/commands.md").read_text()

    def test_the_page_is_current(self):
        made = subprocess.check_output([sys.executable, ROOT / "docs/make_commands"], text=True)
        self.assertEqual(self.page, made, "run make commands")

    def test_the_page_has_each_command_and_option_of_the_man_page(self):
        names = re.findall(r"^\\fB(.+?)\\fR", syncline("manual").stdout.replace("\\-", "-"), re.M)
        self.assertLessEqual({"doc get", "--dry-run"}, set(names))
        missing = [name for name in names if not re.search(rf"^(## {name}$|\| `{name}[ `])", self.page, re.M)]
        self.assertEqual(missing, [])


class Access(Case):
    def test_each_user_of_the_example_has_the_rights_that_the_table_says(self):
        example = (ROOT / "docs/users/access.md").read_text().split("### An example")[1].split("###")[0]
        policy, rules = re.findall(r"```\w+\n(.*?)```", example, re.S)
        Path("policy.txt").write_text(policy)
        Path("app.json").write_text(rules)
        hub = Daemon(self, "hub", "--dev", "--policy", "policy.txt", "--rules", "app.json")
        plans = "project/ada/plans"
        hub.cli("put", plans, "task/1", "0")
        lines = re.findall(r"^\| `.*", example, re.M)
        rows = [[cell.strip(" `") for cell in line.split("|")[1:6]] for line in lines]
        self.assertTrue(rows)
        for user, role, *rights in rows:
            with self.subTest(user):
                if role not in ("", "owner"):
                    hub.cli("grant", plans, user, role, "--timeout", "50s")
                call = {"token": token_of(hub, user), "keyspace": plans}
                statuses = [
                    hub.ask("GET", "/v1/data", key="task/1", **call).status,
                    hub.ask("PUT", "/v1/data", {"value": user}, key="task/1", **call).status,
                    hub.ask("PUT", "/v1/data", {"value": user}, key="settings", **call).status,
                ]
                self.assertEqual(statuses, [{"yes": 200, "no": 403}[each] for each in rights])


class Operating(Case):
    """Enters the commands of the pages for operators."""

    def follow(self, name, events=None, **variables):
        Reader(self, variables).follow((ROOT / "docs/operate" / name).read_text(), events or {})

    @needs("curl")
    def test_health(self):
        self.follow("health.md")

    def test_instances(self):
        self.follow("instances.md")

    @needs("curl")
    @needs("promtool")
    def test_operations(self):
        self.follow("operations.md")

    def test_retire(self):
        self.follow("retire.md")

    @needs("curl")
    def test_restore(self):
        self.follow("restore.md")

    def test_repair(self):
        self.follow("repair.md")

    def test_backup(self):
        self.follow("backup.md")

    def test_durability(self):
        full = Path("full").resolve()
        events = {"the disk of `a` fills up": full.touch, "the disk has room again": full.unlink}
        preload = str(BUILD / "tests/service/libfull_disk.so")
        self.follow("durability.md", events, LD_PRELOAD=preload, SYNCLINE_FULL_DISK=str(full))


if __name__ == "__main__":
    unittest.main()

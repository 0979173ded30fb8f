"""Runs the examples of the pages on data types and on building apps."""

import json
import re
import urllib.request
from pathlib import Path

from support import BUILD, ROOT, Case

OPENING = 'import syncline\ndb = syncline.open()\nshop = db.keyspace("shop")'
# Runs a command of a page in the midst of its program, until the hub has learned what the page shows.
COMMAND = """
import select, subprocess
while {shown!r} not in subprocess.run({words!r}, capture_output=True, text=True).stdout:
    select.select([], [], [], 0.05)
"""


def blocks_of(name: str, language: str = "python") -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs" / name).read_text(), re.DOTALL)


class Manual(Case):
    def check(self, *blocks: str, **variables: str) -> None:
        shown = re.findall(r"# Prints: (.*)", "".join(blocks))
        self.assertTrue(shown)
        self.assertEqual(self.program(*blocks, **variables).splitlines(), shown)

    def test_the_examples_with_one_replica_print_what_their_pages_say(self) -> None:
        for name in "agreed", "attachments", "expiry", "queries":
            with self.subTest(name):
                self.check(OPENING, *blocks_of(f"apps/{name}.md"), "db.close()")

    def test_the_search_box_lists_all_rows_while_it_is_empty(self) -> None:
        [sql] = (block for block in blocks_of("apps/queries.md", "text") if ":skipped" in block)
        orders = {"prefix": "order/", "columns": ["title"], "search": ["title"]}
        tables = self.enterContext(
            self.db.tables("sales", {"keyspaces": "shop", "tables": {"orders": orders}})
        )
        with self.shop.update() as tx:
            for number in range(60):
                tx[f"order/{number}"] = {"title": f"Lamp {number}" if number else "Chair"}
        for text, skipped, rows, total in (
            ("", 0, 50, 60),
            (" ", 50, 10, 60),
            ("lam", 50, 9, 59),
            ("ch", 0, 1, 1),
        ):
            page = tables.query(sql, {"text": text, "skipped": skipped})
            self.assertEqual((len(page), page[0].total), (rows, total))

    def test_the_examples_with_two_replicas_print_what_their_pages_say(self) -> None:
        types = {f"types/{page.name}" for page in (ROOT / "docs/types").glob("*.md")} - {"types/examples.md"}
        for name in "apps/presence.md", *sorted(types):
            with self.subTest(name):
                self.check(*blocks_of("types/examples.md"), *blocks_of(name))

    def test_the_page_on_delivery_shows_what_the_device_and_the_hub_say(self) -> None:
        name = "apps/delivery.md"
        policy, diagnosis = blocks_of(name, "text")
        Path("policy.txt").write_text(policy)
        address = self.daemon("--dev", "--policy", "policy.txt").split("http://")[1].split()[0]
        with urllib.request.urlopen(f"http://{address}/v1/dev/token?user=ada") as answer:
            token = json.load(answer)["token"]
        doctor = [str(BUILD / "service/syncline"), *blocks_of(name, "sh")[1].split()[1:]]
        blocks = [block.replace("127.0.0.1:7947", address) for block in blocks_of(name)]
        refusal = next(at for at, block in enumerate(blocks) if "DeniedError" in block)
        blocks.insert(refusal + 1, COMMAND.format(words=doctor, shown=diagnosis))
        self.check(*blocks, TOKEN=token)

#!/usr/bin/env python3
"""Checks that each JSON, CSV and TSV file of a folder can be imported or put, and reads back right.

    npm pack vega-datasets && tar xf vega-datasets-*.tgz
    tests/service/import_folder.py package/data

Python's own readers say what is right, so tables must be plain: UTF-8, a header, and decimal points.
SYNCLINE_BUILD names the build. Exits with 1 if a file fails.
"""

import argparse
import csv
import json
import re
import subprocess
import sys
import unittest
from decimal import Decimal
from pathlib import Path
from typing import Any

from harness import Case, Daemon

NUMBER = re.compile(r"-?((0|[1-9]\d{0,14})([eE][-+]\d+)?|(0|[1-9]\d*)?\.\d+([eE][-+]?\d+)?)")


def parse(text: str) -> Any:
    return json.loads(text, parse_float=Decimal, parse_int=Decimal)


def spelled(value: Any) -> str:
    """Tells 1 from 1.0, "1" and true."""
    return json.dumps(value, sort_keys=True, default=repr)


def table_in(path: Path) -> list[dict[str, Any]]:
    with path.open(encoding="utf-8-sig", newline="") as file:
        rows = list(csv.DictReader(file, delimiter="\t" if path.suffix == ".tsv" else ","))
    for name in rows[0]:
        cells = [row[name].strip() for row in rows if row[name]]
        has_numbers = all(map(NUMBER.fullmatch, cells))
        has_booleans = all(cell.lower() in ("true", "false") for cell in cells)
        for row in rows:
            if not row[name]:
                row[name] = None
            elif has_numbers or has_booleans:
                row[name] = Decimal(row[name]) if has_numbers else parse(row[name].lower())
    return rows


def records_in(content: Any) -> list[dict[str, Any]] | None:
    records = content.get("features") if isinstance(content, dict) else content
    return records if isinstance(records, list) and all(isinstance(each, dict) for each in records) else None


class File(Case):
    def __init__(self, path: Path, stores: bool) -> None:
        super().__init__()
        self.path, self.stores = path, stores

    def __str__(self) -> str:
        return self.path.name + ("" if self.stores else " (not stored)")

    def cli(self, *words: str | Path) -> str:
        done = subprocess.run(["syncline", "--data", "a", *words], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr + done.stdout[:500])
        return done.stdout

    def imported(self, *options: str) -> dict[str, Any]:
        words = ["import", "files", self.path, *options]
        if not self.stores:
            shown = parse(self.cli(*words, "--dry-run", "--json", f"--show={sys.maxsize}"))
            return {each["key"]: each["value"] for each in shown["records"]}
        self.cli(*words)
        return {key: form["value"] for key, form in parse(self.cli("export", "files")).items()}

    def check_records(self, records: list[dict[str, Any]]) -> None:
        ids = [str(each["id"]) for each in records if each.get("id") is not None]
        has_keys = len(set(ids)) == len(records)
        got = self.imported("--generate-keys") if ids and not has_keys else self.imported()
        self.assertEqual(len(got), len(records))
        for key, record in zip(ids if has_keys else sorted(got), records):
            self.assertEqual(spelled(got[key]), spelled(record), key)

    def runTest(self) -> None:
        is_json = self.path.suffix == ".json"
        content = parse(self.path.read_text("utf-8-sig")) if is_json else table_in(self.path)
        if self.stores:
            Daemon(self, "a")
        if records := records_in(content):
            return self.check_records(records)
        if not self.stores:
            self.skipTest("a single document must be stored")
        self.cli("doc", "put", "files", "whole", "--file", self.path)
        got = parse(self.cli("doc", "get", "files", "whole"))
        self.assertTrue(spelled(got) == spelled(content), "the document differs from the file")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--store-below", type=int, default=sys.maxsize, help="bytes; others get a dry run")
    parser.add_argument("--skip-from", type=int, default=sys.maxsize, help="bytes of files to leave out")
    options = parser.parse_args()
    files = [
        File(path, path.stat().st_size < options.store_below)
        for path in sorted(options.folder.resolve().iterdir())
        if path.suffix in (".json", ".csv", ".tsv") and path.stat().st_size < options.skip_from
    ]
    if not files:
        parser.error(f"{options.folder} has no JSON, CSV or TSV file")
    return 0 if unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(files)).wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())

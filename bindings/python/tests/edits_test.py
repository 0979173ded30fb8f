"""Judged keyspaces. tests/scenarios has their verdicts."""

import asyncio

import syncline
from support import PATIENCE, Case


class Edits(Case):
    def setUp(self) -> None:
        super().setUp()
        self.judged = self.open(judged=["shop"]).keyspace("shop")

    def test_clear_makes_edits_and_keeps_the_records(self) -> None:
        with self.judged.watch_edits() as watch:
            self.judged["invoice/1"] = {"total": 2**70}
            self.assertIsNone(watch.next(PATIENCE))
        self.judged.clear()
        self.assertEqual(len(self.judged), 0)
        rows = [row for edit in self.judged.waiting_edits() for row in edit.rows]
        self.assertEqual(rows, [("invoice/1", None, {"total": 2**70}), ("invoice/1", {"total": 2**70}, None)])

    def test_an_edit_waits_under_the_version_of_its_update(self) -> None:
        with self.judged.update() as tx:
            tx["invoice/1"] = {}
        self.assertEqual(self.judged.waiting_edits()[0].version, tx.version)
        with self.assertRaises(syncline.TimedOutError):
            asyncio.run(self.judged.judged_async(tx.version, 0))

    def test_other_keyspaces_refuse_the_calls(self) -> None:
        for call in (self.shop.waiting_edits, self.shop.rejections, self.shop.watch_edits):
            with self.assertRaisesRegex(syncline.InvalidArgumentError, "isn't judged"):
                call()

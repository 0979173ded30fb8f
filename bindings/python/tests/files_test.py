"""Attached files."""

import asyncio
import io
import os
import threading
import zipfile
from pathlib import Path

import syncline
from support import PATIENCE, Case


class Files(Case):
    def test_a_file_is_attached_offline_and_read_on_another_device(self):
        with zipfile.ZipFile("menu.zip", "w") as archive:
            archive.writestr("menu", b"tea" * 400_000)
        self.shop["menu"] = reference = self.shop.attach(Path("menu.zip"))
        self.assertEqual([each.state for each in self.db.files("shop")], ["unsent"])
        hub, other = self.daemon().split()[-1], self.open()
        for db in self.db, other:
            db.start_node(attach=hub)
        asyncio.run(self.shop.uploaded_async(PATIENCE))
        file = other.keyspace("shop").file(reference)
        self.assertEqual((file.state, file.type), ("elsewhere", "application/zip"))
        self.assertRaises(syncline.NoPeerError, file.read)
        with other.watch_files() as progress:
            file.request()
            self.assertEqual(next(each for each in progress if each.state == "here").bytes_done, file.size)
        with file.open() as stream, zipfile.ZipFile(stream) as archive:
            self.assertEqual(len(archive.read("menu")), 1_200_000)
        other.keyspace("archive").copy_file(file)
        self.assertEqual(other.keyspace("archive").file(reference).read(0, 2), b"PK")
        file.evict()
        file.pin()
        self.assertTrue(asyncio.run(file.fetch_async(PATIENCE)).status.pinned)

    def test_a_device_in_memory_stops_without_a_file_that_it_has_replaced(self):
        for photo in b"first", b"second":
            self.shop["photo"] = self.shop.attach(photo)
            self.db.files("shop")
        node = self.db.start_node(attach=self.daemon().split()[-1])
        node.wait_synced(timeout=PATIENCE)
        node.stop()
        self.assertEqual(self.db.summary().problems, ())

    def test_a_refused_file_says_why_and_stays_with_work_that_is_set_aside(self):
        node = self.db.start_node(attach=self.daemon("--files-keyspace-mib", "0").split()[-1])
        reference = self.shop.attach(bytearray(b"tea"))
        self.assertRaises(syncline.LimitError, self.shop.uploaded, PATIENCE)
        self.assertEqual(self.shop.file(reference).status[2:4], ("refused", "keyspace_quota"))
        node.stop()
        self.shop["note"] = reference
        self.db.drop_keyspace("shop")
        [item] = self.db.set_aside()
        self.assertEqual((item.files, self.db.set_aside_file(item, reference)), ((reference,), b"tea"))

    def test_the_uploads_of_dropped_keyspaces_hold_up_no_other(self):
        device = self.open("device.db")
        days = [device.keyspace(f"day/{number}") for number in range(5)]
        for day in days:
            day["photo"] = day.attach(os.urandom(3_000_000))
        device.start_node(attach=self.daemon().split()[-1]).wait_synced(PATIENCE)
        for day in days[:-1]:
            device.drop_keyspace(day.name)
        days[-1].uploaded(PATIENCE)
        self.assertEqual(days[-1].file(days[-1]["photo"]).status.state, "here")

    def test_mistakes_leave_no_file(self):
        for wrong in "photo.png", io.StringIO("tea"), io.StringIO(), None:
            self.assertRaises(syncline.WrongTypeError, self.shop.attach, wrong)
        self.assertRaises(syncline.InvalidArgumentError, self.shop.file, "photo.png")
        with self.shop.update():
            self.assertRaises(syncline.InvalidArgumentError, self.shop.attach, b"tea")
        self.assertEqual(self.db.files("shop"), [])

    def test_closing_ends_a_wait(self):
        for wait in lambda shop, _: shop.uploaded(), lambda _, absent: absent.fetch():
            db = self.open()
            shop = db.keyspace("shop")
            absent = db.keyspace("other").file(shop.attach(b"tea"))
            threading.Timer(0.05, db.close).start()
            self.assertRaises(syncline.ClosedError, wait, shop, absent)

"""Values of types that JSON lacks."""

import dataclasses
import datetime
import importlib.util
import unittest
import uuid
from decimal import Decimal

import syncline
from support import Case


class Conversions(Case):
    def check(self, given, read):
        self.shop["k"] = [given]
        (view := self.shop["k"]).append(given)
        self.shop.map("m")["a"] = given
        self.assertEqual(repr([*self.shop["k"], self.shop["m"]["a"]]), repr([read] * 3))
        self.assertEqual(view, [read] * 2)

    def test_dates_uuids_and_decimals_are_stored(self):
        self.check(
            datetime.datetime(2030, 1, 2, 3, tzinfo=datetime.timezone.utc), "2030-01-02T03:00:00+00:00"
        )
        self.check(datetime.date(2030, 1, 2), "2030-01-02")
        self.check(datetime.time(3, 4), "03:04:00")
        self.check(uuid.UUID(int=1), "00000000-0000-0000-0000-000000000001")
        self.check(Decimal("10.50"), 10.5)
        self.assertRaisesRegex(TypeError, "round", self.shop.register("r").set, Decimal(1) / 3)

    @unittest.skipUnless(importlib.util.find_spec("numpy"), "numpy isn't installed")
    def test_numpy_values_are_stored(self):
        import numpy

        for kind in (numpy.float16, numpy.float32, numpy.float64, numpy.longdouble):
            self.check(kind(0.5), 0.5)
        self.check(numpy.int64(-7), -7)
        self.check(numpy.bool_(True), True)
        self.check(numpy.str_("a"), "a")
        self.check(numpy.datetime64("2030-01-02", "ns"), "2030-01-02T00:00:00.000000000")
        self.shop["k"] = numpy.arange(4).reshape(2, 2)
        self.assertEqual(self.shop.doc("k")[numpy.int8(-1)], [2, 3])
        for refused in (numpy.float32("nan"), numpy.timedelta64(1, "ns"), numpy.complex64(1)):
            self.assertRaises(syncline.SynclineError, self.shop["k"].append, refused)

    def test_a_small_change_of_a_long_integer_is_saved(self):
        for put in (self.shop.doc("k").put, lambda value: self.shop.__setitem__("k", value)):
            for number in (2**53 + 1, 2**53, 10**30 - 1, 10**30):
                put({"n": number})
                self.assertEqual(self.shop.get("k"), {"n": number})

    def test_a_registered_class_is_converted_with_its_content(self):
        offer = dataclasses.make_dataclass("Offer", ["until"])(datetime.date(2030, 1, 2))
        self.assertRaisesRegex(TypeError, "register_type", self.shop.__setitem__, "k", offer)
        syncline.register_type(type(offer), vars)
        self.shop["k"] = [offer]
        self.assertEqual(self.shop["k"], [{"until": "2030-01-02"}])
        syncline.register_type(type(offer), lambda each: [each])
        self.assertRaisesRegex(syncline.TooLargeError, "itself", self.shop.__setitem__, "k", offer)

    def test_queries_convert_parameters_and_name_each_column(self):
        day, price = datetime.date(2030, 1, 2), Decimal("10.10")
        self.shop["k"] = {"day": day, "price": price}
        tables = self.db.tables("t", {"keyspaces": "shop", "tables": {"t": {"columns": ["day", "price"]}}})
        sql = 'SELECT count(*) AS count, 7 AS "index" FROM t WHERE day = ? AND price = ?'
        row = tables.query(sql, [day, price])[0]
        self.assertEqual((row.count, row.index, dict(row)), (1, 7, {"count": 1, "index": 7}))
        self.assertEqual(tables.query("SELECT 5, 5")[0].count(5), 2)

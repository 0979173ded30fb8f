"""Values of types that JSON lacks."""

import dataclasses
import datetime
import importlib.util
import pickle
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
        offer = type("Offer", (), {})()
        offer.until = datetime.date(2030, 1, 2)
        self.assertRaisesRegex(TypeError, "register_type", self.shop.__setitem__, "k", offer)
        syncline.register_type(type(offer), vars)
        self.shop["k"] = [offer]
        self.assertEqual(self.shop["k"], [{"until": "2030-01-02"}])
        syncline.register_type(type(offer), lambda each: [each])
        self.assertRaisesRegex(syncline.TooLargeError, "itself", self.shop.__setitem__, "k", offer)

    def test_dataclasses_are_objects_unless_they_are_registered(self):
        line = dataclasses.make_dataclass("Line", ["id", "n"], slots=True)
        self.shop["k"] = line(datetime.date(2030, 1, 2), [line(1, syncline.counter(2))])
        for view in [self.shop["k"], self.shop["k"]]:
            view["n"][0]["n"] += 1
        view["n"].append(line(2, 0))
        view["n"][1]["n"] = 5
        self.assertEqual(self.shop["k"], {"id": "2030-01-02", "n": [{"id": 1, "n": 4}, {"id": 2, "n": 5}]})
        for refused in (line, line(1, object()), syncline.ItemId("a")):
            self.assertRaisesRegex(TypeError, "register_type", self.shop.__setitem__, "k", refused)
        syncline.register_type(line, lambda each: each.id)
        self.check(line(7, 0), 7)

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "pydantic isn't installed")
    def test_a_pydantic_model_can_be_built_again_from_its_document(self):
        import pydantic.v1

        for module in (pydantic, pydantic.v1):

            class Offer(module.BaseModel):
                begins: datetime.date = module.Field(alias="from")
                tags: set[str]
                more: object = None

            stored = {"from": "2030-01-02", "tags": ["tea"], "more": None}
            self.shop["k"] = [offer := Offer(**stored)]
            self.assertEqual((self.shop["k"], Offer(**self.shop["k"][0])), ([stored], offer))
            offer.more = object()
            self.assertRaisesRegex(syncline.WrongTypeError, "Offer", self.shop["k"].append, offer)

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "pydantic isn't installed")
    def test_a_secret_is_refused_unless_its_model_reveals_or_excludes_it(self):
        import pydantic.v1

        for module in (pydantic, pydantic.v1):

            class Login(module.BaseModel):
                secret: object

            for secret in module.SecretStr("tea"), [{"deep": Login(secret=module.SecretBytes(b"tea"))}]:
                with self.assertRaisesRegex(syncline.WrongTypeError, "get_secret_value"):
                    self.shop["k"] = Login(secret=secret)
            self.assertRaises(TypeError, self.shop.__setitem__, "k", {"secret": module.SecretStr("tea")})
            self.assertNotIn("k", self.shop)

        class Account(pydantic.BaseModel):
            shown: pydantic.SecretStr
            hidden: pydantic.SecretStr = pydantic.Field(exclude=True)

            @pydantic.field_serializer("shown", when_used="json")
            def reveal(self, value):
                return value.get_secret_value()

        self.shop["k"] = Account(shown="tea", hidden="jam")
        self.assertEqual(self.shop["k"], {"shown": "tea"})

    def query(self, sql):
        with self.db.tables("t", {"keyspaces": "shop", "tables": {"t": {"columns": ["a"]}}}) as tables:
            return tables.query(sql)

    def test_tables_warn_of_a_column_without_values(self):
        self.shop["k"] = {"b": 1}
        with self.db.tables("t", {"keyspaces": "shop", "tables": {"t": {"columns": ["amount"]}}}) as tables:
            self.assertIn("amount", " ".join(tables.warnings()))

    def test_rows_are_named_and_copied_like_named_tuples(self):
        box = dataclasses.make_dataclass("Box", ["row"])
        for sql, names in [("SELECT 'tea' AS a", ("a",)), ("SELECT 1 AS a, 2 AS a", ("a", "a"))]:
            row = pickle.loads(pickle.dumps(self.query(sql)[0]))
            self.assertEqual((row._fields, dataclasses.asdict(box(row))), (names, {"row": row}))

    @unittest.skipUnless(importlib.util.find_spec("pandas"), "pandas isn't installed")
    def test_rows_make_a_data_frame_with_names(self):
        import pandas

        frame = pandas.DataFrame(self.query("SELECT '01067' AS code, count(*) FROM t"))
        self.assertEqual(frame.to_dict("records"), [{"code": "01067", "count(*)": 0}])

    def test_queries_convert_parameters_and_name_each_column(self):
        day, price = datetime.date(2030, 1, 2), Decimal("10.10")
        self.shop["k"] = {"day": day, "price": price}
        tables = self.db.tables("t", {"keyspaces": "shop", "tables": {"t": {"columns": ["day", "price"]}}})
        sql = 'SELECT count(*) AS count, 7 AS "index" FROM t WHERE day = ? AND price = ?'
        row = tables.query(sql, [day, price])[0]
        self.assertEqual((row.count, row.index, dict(row)), (1, 7, {"count": 1, "index": 7}))
        self.assertEqual(tables.query("SELECT 5, 5")[0].count(5), 2)

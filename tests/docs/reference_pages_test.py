"""Checks the pages that `make docs` has generated: they have the calls for apps, and no internals."""

import ast
import html
import json
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGES = ROOT / "build/reference"


def text_of(page):
    return " ".join(html.unescape(re.sub(r"<[^>]*>", "", (PAGES / page).read_text())).split())


def doxygen_members(page):
    return set(re.findall(r'<td class="memItemRight"[^>]*><a [^>]*>(\w+)</a>', (PAGES / page).read_text()))


class Pages(unittest.TestCase):
    def test_the_first_page_leads_to_each_interface(self):
        links = re.findall(r'href="(.*?)"', (PAGES / "index.html").read_text())
        self.assertEqual(len(links), 6)
        self.assertEqual([link for link in links if not (PAGES / link).is_file()], [])

    def test_cpp_has_calls_with_their_contracts(self):
        self.assertIn("On error, nothing was written.", text_of("cpp/classsyncline_1_1Keyspace.html"))
        self.assertLessEqual({"open", "keyspace"}, doxygen_members("cpp/classsyncline_1_1Replica.html"))
        self.assertIn("ada.merge(back), bob.merge(gone);", text_of("cpp/classsyncline_1_1OrSet.html"))

    def test_no_member_is_lost_to_a_word_that_doxygen_knows(self):
        self.assertIn("detail", doxygen_members("cpp/structsyncline_1_1Error.html"))
        self.assertIn("local", doxygen_members("cpp/structsyncline_1_1EventBatch.html"))

    def test_no_page_shows_the_marks_of_comments(self):
        pages = [page for language in ("c", "cpp") for page in (PAGES / language).glob("*.html")]
        self.assertEqual([page.name for page in pages if re.search(r"/// |< Takes", text_of(page))], [])

    def test_each_name_on_the_first_page_of_cpp_is_a_link(self):
        names = (ROOT / "docs/reference/cpp.dox").read_text().count("syncline::")
        self.assertEqual((PAGES / "cpp/index.html").read_text().count('<a class="el"'), names)

    def test_cpp_has_no_internals(self):
        classes = text_of("cpp/annotated.html")
        self.assertIn("NodeOptions", classes)
        self.assertNotRegex(classes, r"\bC(Engine|Session|Transaction|LeafMap|KeyspaceHome)\b")
        self.assertNotIn("borrow", doxygen_members("cpp/classsyncline_1_1Replica.html"))
        self.assertNotIn("dot_is_valid", doxygen_members("cpp/classsyncline_1_1OrSet.html"))

    def test_c_has_each_function(self):
        functions = set(re.findall(r"^\w.* (sl_\w+)\(", (ROOT / "bindings/syncline.h").read_text(), re.M))
        self.assertGreater(len(functions), 100)
        self.assertEqual(functions - doxygen_members("c/syncline_8h.html"), set())

    def test_python_has_each_exported_name_and_no_other(self):
        source = (ROOT / "bindings/python/syncline/__init__.py").read_text()
        exported = set(ast.literal_eval(source.split("__all__ = ")[1]))
        pages = "".join((PAGES / f"python/{page}.html").read_text() for page in ("index", "errors"))
        self.assertEqual(set(re.findall(r'<dt [^>]*id="syncline\.(?:_errors\.)?(\w+)"', pages)), exported)
        self.assertIn("keyspace(name: str) → Keyspace", text_of("python/index.html"))

    def test_javascript_has_each_entry_of_the_package(self):
        exports = json.loads((ROOT / "bindings/js/package.json").read_text())["exports"]
        entries = {"syncline" + name[1:].replace("/", "_") for name in exports if "." not in name[1:]}
        self.assertEqual({page.stem for page in (PAGES / "javascript/modules").iterdir()}, entries)
        self.assertIn("creates it if it is new", text_of("javascript/functions/syncline.open.html"))
        self.assertNotIn("LinkedHost", text_of("javascript/modules/syncline.html"))

    def test_http_has_its_description(self):
        spec = json.loads((PAGES / "http/openapi.js").read_text().removeprefix("const spec = "))
        self.assertIn("/v1/documents", spec["paths"])


unittest.main()

"""Checks the list of headers, and the scripts for the chart, the reference, the findings and the limits."""

import os
import re
import runpy
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
CHART = runpy.run_path(str(ROOT / "docs/make_chart"))
FILTER = runpy.run_path(str(ROOT / "docs/reference/comments.py"))
FINDINGS = runpy.run_path(str(ROOT / "docs/make_findings"))
LIMITS = runpy.run_path(str(ROOT / "docs/make_limits"))

PAGE = """
## Times

| library | put |
|---|--:|
| Syncline | 500 µs |
| Slow 1.2 | 4,000 µs |
| Fast 3.4 | 1,000 µs |

## Rates

| a second | Syncline | Absent | Other | ratio |
|---|--:|--:|--:|--:|
| writes | 100 | | 400 | 999 |

## Shapes

| work | unit | Syncline, mesh | Syncline, star | Stopped | Other | alone | ratio, alone |
|---|---|--:|--:|--:|--:|--:|--:|
| send | µs | 40 | 5 | slow | 10 | 1 | 10? |
| idle | B | 40 | | slow | 10 | | |
"""


def headers_in(section):
    rows = re.findall(r"^([\w/]+/) ((?:\s+\w+\.h)+)", section, re.MULTILINE)
    return {folder + name for folder, names in rows for name in names.split()}


class Chart(unittest.TestCase):
    def test_agrees_with_the_tables(self):
        drawn = CHART["chart"]((ROOT / "bench/README.md").read_text()) + "\n"
        self.assertEqual((ROOT / "docs/performance.svg").read_text(), drawn, "run make chart")

    def test_compares_with_the_fastest_other_system(self):
        times, rates = CHART["Group"]("", "Times", False, {}), CHART["Group"]("", "Rates", True, {})
        self.assertEqual(CHART["compare"](PAGE, times, "put"), (2, "Fast"))
        self.assertEqual(CHART["compare"](PAGE, rates, "writes"), (0.25, "Other"))

    def test_compares_no_shape_of_syncline_with_another(self):
        mesh, star = (CHART["Group"]("", "Shapes", False, {}, f"Syncline, {own}") for own in ("mesh", "star"))
        self.assertEqual(CHART["compare"](PAGE, mesh, "send"), (0.25, "Other"))
        self.assertEqual(CHART["compare"](PAGE, star, "send"), (2, "Other"))
        self.assertIsNone(CHART["compare"](PAGE, star, "idle"))

    def test_refuses_mixed_units(self):
        with self.assertRaisesRegex(SystemExit, "different units"):
            CHART["compare"](PAGE.replace("4,000 µs", "4 ms"), CHART["Group"]("", "Times", False, {}), "put")


class Reference(unittest.TestCase):
    def test_each_selected_type_and_hidden_member_exists(self):
        for path in FILTER["PARTS"] | FILTER["HIDDEN"]:
            text = FILTER["filtered"](path)
            code = re.sub(r"//.*", "", text)
            self.assertEqual(code.count("{"), code.count("}"), path)
        self.assertIn(" keys(", FILTER["filtered"]("store/reader.h"))
        self.assertNotIn(" scan_from(", FILTER["filtered"]("store/reader.h"))

    def test_each_listed_header_exists(self):
        headers = re.findall(r"[\w/]+/\w+\.h\b", (ROOT / "docs/reference/cpp.doxyfile").read_text())
        self.assertIn("net/node.h", headers)
        self.assertEqual([path for path in headers if not (ROOT / path).is_file()], [])

    def test_no_further_internal_header_is_installed(self):
        api, internal = map(headers_in, (ROOT / "docs/headers.md").read_text().split("## Internal"))
        installed = set(Path(os.environ["SYNCLINE_BUILD"], "public_headers.txt").read_text().split())
        self.assertEqual(installed - api - internal, set(), "list it as API in docs/headers.md, or hide it")
        self.assertEqual(len(internal), 63, "install no further internal header")
        self.assertEqual({path for path in api | internal if not (ROOT / path).is_file()}, set())
        # A build may leave the optional libraries out.
        core = {path for path in api | internal if path.startswith(("crdt/", "wire/", "sync/", "store/"))}
        self.assertEqual(core - installed, set(), "install it, or remove it from docs/headers.md")
        documented = re.findall(r"[\w/]+/\w+\.h\b", (ROOT / "docs/reference/cpp.doxyfile").read_text())
        self.assertEqual(set(documented) - api, set())

    def test_each_bridge_is_listed(self):
        listed = (ROOT / "docs/reference/cpp.doxyfile").read_text()
        bridges = [path.parent.name for path in ROOT.glob("bridges/*/CMakeLists.txt")]
        self.assertIn("kafka", bridges)
        self.assertEqual([name for name in bridges if f"bridges/{name}/" not in listed], [])

    def test_comments_become_those_of_doxygen(self):
        header = '// A file.\n\n// Like Result<T>:\n//\n//   a < b\nauto url = "x://y";  // The `<url>`.\n'
        self.assertEqual(FILTER["converted"](header), [
            "/// @file", "/// A file.", "",
            "/**", r"Like Result\<T\>:", "@verbatim", "a < b", "@endverbatim", "*/",
            'auto url = "x://y";  ///< The `<url>`.',
        ])


class Findings(unittest.TestCase):
    def setUp(self):
        self.entries = {entry.code: entry for entry in FINDINGS["all_entries"]()}

    def found_in(self, folders, pattern):
        sources = (path for folder in folders for path in (ROOT / folder).rglob("*.cc"))
        return {found for path in sources for found in re.findall(pattern, path.read_text())}

    def test_the_page_agrees_with_the_comments(self):
        page = FINDINGS["page_of"](list(self.entries.values())) + "\n"
        self.assertEqual((ROOT / "store/health/findings.md").read_text(), page, "run make findings")

    def test_each_code_of_the_library_is_explained(self):
        names = (ROOT / "store/health/finding.cc").read_text().split("names{")[1].split("}")[0]
        codes = set(re.findall(r'"(\w+)"', names))
        self.assertIn("disk_full", codes)
        self.assertEqual(codes - set(self.entries), set())

    def test_the_daemon_takes_its_own_codes_from_their_header(self):
        self.assertIn("unproven", self.entries)
        literals = self.found_in(["service/health"], r'(?:give_code\(\w+|std::move\(\w+\)),\s+"(\w+)"\)')
        self.assertEqual(literals, set(), "add them to service/health/own_codes.h")

    def test_each_level_that_stands_beside_a_code_is_named(self):
        pairs = self.found_in(["store", "net"], r"\bCode::(\w+),\s+(?:\.level = )?(?:Finding::)?Level::(\w+)")
        self.assertIn(("disk_low", "warning"), pairs)
        unnamed = [(code, level) for code, level in pairs if level not in self.entries[code].levels]
        self.assertEqual(unnamed, [], "name these levels in store/finding.h")

    def test_each_command_in_a_remedy_exists(self):
        commands = re.findall(r"^## (\S+)", (ROOT / "service/cli/commands.md").read_text(), re.MULTILINE)
        named = re.findall(r"`syncline ([\w-]+)", " ".join(entry.remedy for entry in self.entries.values()))
        self.assertIn("forget", named)
        self.assertEqual(set(named) - set(commands), set())

    def test_a_code_needs_a_level_a_meaning_and_a_remedy(self):
        for comment in "", "// It is new. Remedy: Wait.", "// Error: It is new.", "// Error: Remedy: Wait.":
            with self.subTest(comment), self.assertRaisesRegex(SystemExit, "`fresh,` isn't explained"):
                FINDINGS["entries_in"]("store/finding.h", f"enum class Code {{\n{comment}\nfresh,\n}};")


class Limits(unittest.TestCase):
    def filled(self, text, members):
        """Returns the text as on the page, if `struct Box` has these members."""
        with tempfile.NamedTemporaryFile("w") as header, mock.patch.dict(LIMITS["SOURCES"], Box=header.name):
            header.write(f"struct Box {{\n{members}\n}};\nstruct Other {{\n  int size = 7;\n}};\n")
            header.flush()
            return LIMITS["page_of"](f"# Title\n\n{text}").split("-->\n\n")[1]

    def test_the_page_agrees_with_the_constants(self):
        page = LIMITS["page_of"]((ROOT / "docs/limits.md.in").read_text())
        self.assertEqual((ROOT / "docs/limits.md").read_text(), page, "run make limits")

    def test_a_field_shows_the_value_of_its_constant(self):
        for form, members, shown in (
            ("bytes", "std::size_t size = std::size_t{3} << 20;", "3 MiB"),
            ("bytes", "int part = 512; int size = 2 * part + 1;", "1,025 bytes"),
            ("count", "int size = 1'000'000;  // Not: int size = 2;", "1,000,000"),
            ("count", "struct Inner { int size = 1; }; int size = 2;", "2"),
            ("count", "char end = '}'; int size = 2;", "2"),
            ("time", "std::chrono::milliseconds size{1'500};", "1,500 ms"),
            ("time", "std::chrono::milliseconds size = std::chrono::seconds(60);", "1 minute"),
        ):
            with self.subTest(members):
                self.assertEqual(self.filled("{{" + form + " Box::size}}", members), shown)

    def test_a_field_that_cant_be_filled_fails(self):
        for text, members, message in (
            ("{{count Box::size}}", "int renamed = 1;", "declares `size` with a value 0 times"),
            ("{{count Box::size}}", "int size = sizeof(long);", "can't evaluate `sizeof"),
            ("{{count Box::size}}", "int size = 010;", "can't evaluate `010`"),
            ("{{count Crate::size}}", "", "add the file of `Crate`"),
            ("{{time Box::size}}", "Ticks size{5};", "`time` doesn't fit 5"),
            ("{{count Box::size == 2}}", "int size = 1;", "1 differs from 2"),
            ("{{Box::size}}", "int size = 1;", "write each field as"),
        ):
            with self.subTest(message), self.assertRaisesRegex(SystemExit, message):
                self.filled(text, members)

    def test_prose_is_wrapped_after_it_is_filled(self):
        text = "- It has\n  {{count Box::size}}\n  parts.\n- It is\n  short."
        self.assertEqual(self.filled(text, "int size = 3;"), "- It has 3 parts.\n- It is\n  short.")


unittest.main()

"""What is installed, and the examples of the manual."""

import importlib.metadata
import json
import os
import re
import runpy
import sys
import tempfile
from pathlib import Path

import syncline
from support import BUILD, ROOT, Case

PACKAGE = Path(syncline.__file__).parent
LAST_RELEASE = ROOT / "tests/releases/79eb2261/python"
MANUAL = (ROOT / "docs/python.md").read_text().split("## gunicorn and Flask")[0]


class Package(Case):
    def test_the_example_of_the_manual_syncs_with_a_daemon(self):
        blocks = re.findall(r"```python\n(.*?)```", MANUAL, re.DOTALL)
        self.assertEqual(self.program(*blocks, HUB=self.daemon().split()[-1]), "order/7 paid\n")
        order = json.loads(self.command("get", "shop", "order/7"))
        self.assertEqual(order, {"lines": ["tea", "jam"], "note": "Ring twice", "status": "paid"})

    def test_the_sensor_of_the_manual_uploads_and_forgets(self):
        blocks = re.findall(r"```python\n(.*?)```", (ROOT / "docs/apps/devices.md").read_text(), re.DOTALL)
        self.assertEqual(self.program(*blocks, HUB=self.daemon().split()[-1]), "['sensor/7/2027-03-03']\n")
        self.assertEqual(json.loads(self.command("get", "sensor/7/2027-03-01", "23:00")), 20.5)

    def test_the_tag_names_the_oldest_system_with_the_symbols(self):
        needed = runpy.run_path(str(ROOT / "bindings/python/backend/bundling.py"))["glibc_needed"]
        for versions, glibc in {
            "GLIBC_2.2.5 GLIBC_2.34 GLIBCXX_3.4.9 GLIBCXX_3.4.30": 35,
            "GLIBC_2.38 GLIBCXX_3.4.30": 38,
            "GLIBC_2.34 GLIBCXX_3.4.32": 41,
            "GLIBC_2.34 CXXABI_1.3.15": 41,
        }.items():
            self.assertEqual(needed(versions, 41), glibc)

    def test_the_examples_of_release_0_8_sync_with_a_daemon(self) -> None:
        hub = self.daemon().split()[-1]
        for name, printed in ("manual.py", "order/7 paid\n"), ("devices.py", "['sensor/7/2027-03-03']\n"):
            self.assertEqual(self.program((LAST_RELEASE / name).read_text(), HUB=hub), printed)

    def test_the_examples_of_release_0_8_print_what_they_did(self) -> None:
        for name in "cluster", "documents", "health", "modelling":
            with self.subTest(name):
                os.chdir(tempfile.mkdtemp(dir="."))
                example = (LAST_RELEASE / f"{name}.py").read_text()
                self.assertEqual(self.program(example).splitlines(), re.findall(r"# Prints: (.*)", example))

    def test_the_tutorial_of_release_0_8_works_as_written(self) -> None:
        follow = runpy.run_path(str(ROOT / "tests/docs/tutorial.py"))["follow"]
        path = f"{sys.prefix}/bin:{BUILD}/service:{os.environ['PATH']}"
        follow(self, LAST_RELEASE / "tutorial.txt", os.environ | {"PATH": path})

    def test_the_example_of_the_readme_syncs_with_a_daemon(self):
        (block,) = re.findall(r"```python\n(.*?)```", (ROOT / "bindings/python/README.md").read_text(), re.S)
        self.program(block.replace("127.0.0.1:7946", self.daemon().split()[-1]))
        self.assertEqual(json.loads(self.command("get", "shop", "stock/tea")), -1)

    def test_the_tutorial_works_as_written(self):
        follow = runpy.run_path(str(ROOT / "tests/docs/tutorial.py"))["follow"]
        path = f"{sys.prefix}/bin:{BUILD}/service:{os.environ['PATH']}"
        follow(self, ROOT / "docs/tutorials/python.md", os.environ | {"PATH": path})

    def test_the_page_on_modelling_prints_what_it_says(self):
        page = (ROOT / "docs/concepts/modelling.md").read_text()
        printed = self.program(*re.findall(r"```python\n(.*?)```", page, re.DOTALL))
        self.assertTrue(printed)
        self.assertEqual(printed.splitlines(), re.findall(r"# Prints: (.*)", page))

    def test_no_function_of_the_header_is_left_out(self):
        header = (ROOT / "bindings/syncline.h").read_text()
        declared = re.findall(r"^(?:sl_code|void|const char\*) (sl_\w+)\(", header, re.MULTILINE)
        in_python = "".join(path.read_text() for path in PACKAGE.glob("*.py"))
        native = "".join(path.read_text() for path in (ROOT / "bindings/python/native").iterdir())
        in_extension = re.sub(r"OFFER\(\w+\)|//.*", "", native)  # Offering a function isn't using it.
        self.assertGreater(len(declared), 100)
        by_name = {"sl_" + name for name in re.findall(r'"(\w+)"', in_python)}
        used = by_name | set(re.findall(r"\bsl_\w+", in_python + in_extension))
        # The package's records come from the table when it is built, and it frees its handles in order.
        # It takes no callbacks for trust and proxies, because the library's threads never run Python.
        # It opens an instance's replica itself, with the profile's options.
        # It declares texts and counters together with their write.
        unused = {"sl_calls", "sl_shutdown", "sl_node_start_with", "sl_instance_start", "sl_doc_make"}
        self.assertEqual(set(declared) - used, unused)
        typed = re.findall(r"^def (\w+)", (PACKAGE / "_native.pyi").read_text(), re.MULTILINE)
        self.assertEqual(set(typed), {name for name in dir(syncline._native) if name[0].islower()})

    def test_each_code_of_the_header_has_its_exception(self):
        codes = re.findall(
            r"^  sl_(\w+) = ([1-9]\d*)", (ROOT / "bindings/syncline.h").read_text(), re.MULTILINE
        )
        self.assertTrue(codes)
        for name, number in codes:
            self.assertEqual(syncline._errors.make_error(int(number), b"").code, name)

    def test_it_has_its_libraries_licences_and_types(self):
        self.assertTrue(PACKAGE.is_relative_to(sys.prefix) and (PACKAGE / "py.typed").exists())
        installed = importlib.metadata.distribution("syncline")
        self.assertEqual(installed.version, syncline.__version__)
        loaded = self.program("import pathlib, syncline; print(pathlib.Path('/proc/self/maps').read_text())")
        self.assertIn("syncline.libs/libsyncline-", loaded)
        if "manylinux" in installed.read_text("WHEEL"):
            self.assertIn("syncline.libs/libssl-", loaded)
            self.assertNotRegex(loaded, r"/lib(uv|capnp|absl|sqlite3|fmt)[\w.]*\.so")
            self.assertRegex(installed.read_text("licenses/BUNDLED.txt"), "libssl")
            self.assertIn("Apache", installed.read_text("licenses/Apache-2.0.txt"))

"""Each public call of each interface is timed by `make costs-bench`, or is excused with a reason."""

import ast
import collections.abc
import re
import sys
import unittest
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "bench/costs/interfaces"))

from table import HERE, read_subjects  # noqa: E402

NO_CALLS = re.compile(r"_[^_].*|__(init|new|repr|reduce|getattr|class_getitem|subclasshook|a?enter|a?exit)__")


def sources(folder, pattern):
    return "\n".join(path.read_text() for path in sorted((ROOT / folder).glob(pattern)))


def python_calls():
    tree = ast.parse(sources("bindings/python/syncline", "_[a-z]*.py"))
    classes = {node.name: node for node in tree.body if isinstance(node, ast.ClassDef)}

    def methods(name):
        if name not in classes:
            bases = getattr(collections.abc, name, object).__mro__[:-1]
            return [method for base in bases for method, value in vars(base).items() if callable(value)]
        body, bases = classes[name].body, classes[name].bases
        own = [node.name for node in body if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef))]
        return own + [each for base in bases for each in methods(ast.unparse(base).split("[")[0])]

    exported = re.findall(r'^    "(\w+)",', sources("bindings/python/syncline", "__init__.py"), re.MULTILINE)
    return {(name, each) for name in exported for each in methods(name) if not NO_CALLS.fullmatch(each)}


def members(text, of_class, of_member):
    bodies = re.findall(of_class + r"(.*?)^}", text, re.MULTILINE | re.DOTALL)
    return {(name, each) for name, body in bodies for each in re.findall(of_member, body, re.MULTILINE)}


def javascript_calls():
    exported = sources("bindings/js/src", "*/index.ts") + sources("bindings/js/src", "link/public.ts")
    exported = " ".join(re.findall(r"^export (?:type )?\{[^}]*}", exported, re.MULTILINE))
    text = re.sub(r"/\*\* @internal(?s:.*?)\*/\n.*", "", sources("bindings/js/src", "*/*.ts"))
    found = members(text, r"^export class (\w+)", r"^  (?:async |get |override )*(?!constructor)(\w+)[(<]")
    return {(name, each) for name, each in found if re.search(rf"\b{name}\b", exported)}


def kotlin_calls():
    text = sources("bindings/kotlin/src/main/kotlin/syncline", "*.kt")
    of_class = r"^(?:class|object) (\w+)(?:[^\n{]*\(\n(?:    [^\n]*\n)*\))?[^\n{]*\{$"
    return members(text, of_class, r"^    (?:suspend |inline )*fun (?:<.*?> )?(\w+)\(")


def c_calls():
    text = sources("bindings", "syncline.h")
    return {("", name) for name in re.findall(r"^(?!typedef)\w[\w *]* (sl_\w+)\(", text, re.MULTILINE)}


def http_calls():
    """Returns the routes, and the members of an update's operations."""
    text = sources("docs", "openapi.yaml")
    paths = re.findall(r"^  (/\S*):\n((?:   .*\n|\n)*)", text, re.MULTILINE)
    verbs = re.compile(r"^    (get|put|post|patch|delete):", re.MULTILINE)
    found = {("", f"{verb.upper()} {path}") for path, body in paths for verb in verbs.findall(body)}
    text = text.partition("\n  schemas:")[2]
    schemas = dict(re.findall(r"^    (\w+):\n((?:      .*\n)*)", text, re.MULTILINE))
    for name in re.findall(r"schemas/(\w+)", schemas["Operation"]):
        found |= {(name, each) for each in re.findall(r"^        (\w+):", schemas[name], re.MULTILINE)[1:]}
    return found


def is_timed(interface, owner, name):
    before = r"\." if interface in ("py", "js") else r"\b"
    return any(
        re.search(rf"{before}{re.escape(name)}(?![\w/-])", code)
        for subject in SUBJECTS if not owner or owner in subject.classes
        for row in subject.rows for code in row.code(interface)
    )


def read_excuses():
    """Returns the patterns of each interface. Only lines below a reason count."""
    found = collections.defaultdict(list)
    for block in (HERE / "excuses.txt").read_text().split("\n\n")[1:]:
        reason, *lines = block.splitlines()
        assert reason.endswith(".") and not reason.startswith(" "), f"these excuses lack a reason: {block}"
        for interface, *patterns in map(str.split, lines):
            found[interface] += patterns
    return found


SUBJECTS = read_subjects()
INTERFACES = dict(py=python_calls, js=javascript_calls, kt=kotlin_calls, c=c_calls, http=http_calls)


def untimed(interface):
    calls = INTERFACES[interface]()
    assert len(calls) > 100, f"the sources of {interface} have a form that this test can't read"
    names = (f"{owner}.{name}".lstrip(".") for owner, name in calls if not is_timed(interface, owner, name))
    return sorted(name.replace(" ", ":") for name in names)


class TimedCalls(unittest.TestCase):
    def test_each_public_call_is_timed_or_excused(self):
        for interface in INTERFACES:
            names, patterns = untimed(interface), read_excuses()[interface]
            with self.subTest(interface):
                missing = [name for name in names if not any(fnmatchcase(name, each) for each in patterns)]
                self.assertFalse(missing, f"add these to calls.txt or excuses.txt in {HERE}")
                needless = [each for each in patterns if not any(fnmatchcase(name, each) for name in names)]
                self.assertFalse(needless, "these excuses match no untimed call: remove them")

    def test_inherited_methods_of_python_count(self):
        self.assertLessEqual({("Set", "pop"), ("Map", "popitem"), ("Keyspace", "erase")}, python_calls())


if __name__ == "__main__":
    unittest.main()

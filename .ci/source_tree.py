"""The files of the checkout, and which of them use which. It reads only their text, so it needs no build."""

import posixpath
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
HEADERS = (".h", ".inc")
CPP = (".c", ".cc", *HEADERS)
CODE = (*CPP, ".py", ".js", ".mjs", ".ts", ".tsx", ".kt", ".cmake", "CMakeLists.txt")
# These go into a package, so they are a part of it.
PACKED_PAGES = ("bindings/js/README.md", "bindings/python/README.md", "packaging/npm/README.md")
# The manual, and the pages beside the code.
PAGES = ("*.md", "docs/*.png", "docs/*.svg", *(f"!{name}" for name in PACKED_PAGES))
INCLUDE = re.compile(r'^#include (?:"|<syncline/)([^">]+)', re.MULTILINE)
IMPORT = re.compile(r'^ *(?:from|import) ([\w.]+)|import_module\(f"(\w+)\.', re.MULTILINE)
COMMENT = re.compile(r"^[ \t]*(?://|/?\*|#).*", re.MULTILINE)
LONG_STRING = re.compile(r'(^ *)?""".*?"""', re.MULTILINE | re.DOTALL)
# A test that writes a file of this name into a scratch folder doesn't read ours.
WRITTEN = re.compile(r'\bwrite\("[^"]*"')
PATH = re.compile(r"\.*/?[\w-]*[./][\w./-]+")


def git(*arguments: str) -> str:
    done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"git {' '.join(arguments)} failed: {done.stderr.strip()}")
    return done.stdout


def git_names(command: str, *arguments: str) -> set[str]:
    return set(git(command, "-z", *arguments).split("\0")) - {""}


def all_names() -> set[str]:
    """Returns the paths of tracked and new files. A tracked file may be deleted."""
    return git_names("ls-files", "--cached", "--others", "--exclude-standard")


def matches(name: str, patterns: Iterable[str]) -> bool:
    """A `*` also matches slashes, and a `!` begins an exception. The last pattern that fits decides."""
    fitting = [each for each in patterns if fnmatchcase(name, each.removeprefix("!"))]
    return bool(fitting) and not fitting[-1].startswith("!")


def is_of_tests(name: str) -> bool:
    return bool(re.search(r"(^|/)tests?/", name))


def text_of(name: str) -> str:
    path = ROOT / name
    return path.read_text(errors="replace") if path.is_file() else ""


def code_of(name: str) -> str:
    """Returns the text without lines of comments and without docstrings. Joins paths such as "a" / "b"."""
    text = text_of(name)
    if name.endswith(CPP):
        return " ".join(re.findall(r'"[^"\n]*"', COMMENT.sub("", text)))
    if not name.endswith(CODE) and not text.startswith("#!"):
        return ""
    text = LONG_STRING.sub(lambda string: string[0] if string[1] is None else "", text)
    return WRITTEN.sub("", COMMENT.sub("", text)).replace('" / "', "/")


class SourceTree:
    def __init__(self, names: set[str]) -> None:
        self._names = names
        self._by_ending: dict[str, set[str]] = defaultdict(set)
        self._data_by_folder: dict[str, set[str]] = defaultdict(set)
        self._uses: dict[tuple[str, bool], set[str]] = {}
        for name in names:
            parts = name.split("/")
            for cut in range(1, len(parts)):
                if "." in parts[-1]:  # Names such as "run" are also plain words.
                    self._by_ending["/".join(parts[cut:])].add(name)
                if cut > 1 and not name.endswith(CODE):
                    self._data_by_folder["/".join(parts[:cut])].add(name)

    def used_by(self, names: Iterable[str], is_run: Callable[[str], bool] = is_of_tests) -> set[str]:
        """Returns `names` with all that they include or import, also indirectly.

        A file for which `is_run` holds also uses each file that its code names, and the data of each
        folder that its code names.
        """
        found = set(names)
        unread = list(found)
        while unread:
            name = unread.pop()
            key = name, is_run(name) and not name.endswith("CMakeLists.txt")
            if key not in self._uses:
                self._uses[key] = self._imported(name) | (self._named(name) if key[1] else set())
            new = self._uses[key] - found
            found |= new
            unread += new
        return found

    def _exact(self, user: str, path: str) -> set[str]:
        beside = posixpath.normpath(posixpath.join(posixpath.dirname(user), path))
        return {beside} & self._names or {path} & self._names

    def _imported(self, name: str) -> set[str]:
        found: set[str] = set()
        if name.endswith(CPP):
            for path in INCLUDE.findall(text_of(name)):
                # <syncline/net.h> stands for net/net.h.
                found |= self._exact(name, path) or {f"{path.removesuffix('.h')}/{path}"} & self._names
        elif name.endswith("CMakeLists.txt"):  # The sources that it borrows from other folders.
            folder = name.removesuffix("CMakeLists.txt")
            found = {each for each in self._named(name) if each.endswith(CPP) and not each.startswith(folder)}
        elif name.endswith(".py") or not posixpath.splitext(name)[1]:
            for module, package in IMPORT.findall(text_of(name)):
                if package:
                    pattern = posixpath.join(posixpath.dirname(name), package, "*.py")
                    found |= {each for each in self._names if fnmatchcase(each, pattern)}
                else:  # Tests also import the helpers of other folders.
                    path = module.replace(".", "/") + ".py"
                    found |= self._exact(name, path) or self._by_ending[path]
        return found

    def _named(self, name: str) -> set[str]:
        found: set[str] = set()
        for word in set(PATH.findall(code_of(name))):
            path = re.sub(r"^(\.*/)+", "", word).rstrip("./")
            found |= self._exact(name, word) or {path} & self._names or self._by_ending[path]
            found |= self._data_by_folder[path]
        return found

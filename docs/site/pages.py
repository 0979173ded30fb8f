"""Prepares the manual's pages for the generator, and reads the sidebar from the manual's index.

The pages are written for GitHub, but the generator reads another dialect of Markdown. For example, it nests
lists differently. So it gets only headings and blocks of code as Markdown, and all other blocks as HTML.
"""

import posixpath
import re
import textwrap
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from markdown_it import MarkdownIt
from markdown_it.token import Token

INDEX = "docs/README.md"
# Pages that stand beside their sources, each with the page of the manual whose last paragraph links to it.
# On the site, such a guest takes the place of that paragraph.
HOSTS = {
    "ARCHITECTURE.md": "docs/architecture.md",
    "calls/calls.md": "docs/calls.md",
    "net/metrics.md": "docs/operate/metrics.md",
    "service/cli/commands.md": "docs/commands.md",
    "store/health/findings.md": "docs/operate/findings.md",
    "tests/scenarios/features.md": "docs/interfaces.md",
}
PICTURES = (".png", ".svg")
# Neighbouring blocks in these languages become tabs. Others, such as a command and its output, stay apart.
TAB_LABELS = {
    **{"c": "C", "cpp": "C++", "java": "Java", "kotlin": "Kotlin", "python": "Python"},
    **dict.fromkeys(("js", "ts", "tsx"), "JavaScript"),
}
LANGUAGES_BY_SUFFIX = {".h": "cpp", ".cc": "cpp", ".mjs": "js", ".kt": "kotlin", ".service": "ini"}
NOT_SEARCHED = "---\nsearch:\n  exclude: true\n---\n\n"
PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])

Block = list[Token]
Sidebar = list[dict[str, str] | dict[str, list[dict[str, str]]]]


def place_of(name: str) -> str:
    """Returns where the generator finds the file with this path from the repository's root."""
    name = HOSTS.get(name, name)
    # Web servers hide names that begin with a dot.
    place = re.sub(r"(^|/)\.", r"\1_", name)
    place = place.removeprefix("docs/") if name.startswith("docs/") else f"repository/{place}"
    if place.endswith(PICTURES):
        return place
    return re.sub(r"(^|/)README\.md$", r"\1index.md", place) if place.endswith(".md") else f"{place}.md"


def blocks_of(text: str) -> Iterator[Block]:
    """Returns the outermost blocks, such as a paragraph or a whole list."""
    block: Block = []
    for token in PARSER.parse(text):
        block.append(token)
        if token.level == 0 and token.nesting <= 0:
            yield block
            block = []


def links_in(block: Block) -> Iterator[tuple[Token, str]]:
    """Returns each link and picture, with the name of the attribute that has its address."""
    for token in (child for parent in block for child in parent.children or ()):
        if token.type in ("link_open", "image"):
            yield token, "src" if token.type == "image" else "href"


def target_of(page: str, address: str) -> str | None:
    """Returns a path from the root, or None if the address leads to another site or stays on the page."""
    parts = urlsplit(address)
    if parts.scheme or parts.netloc or not parts.path:
        return None
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), unquote(parts.path)))


def plain_text(heading: Block) -> str:
    return "".join(each.content for each in heading[1].children or () if each.type in ("text", "code_inline"))


def fenced(code: str, language: str) -> str:
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", code))])
    return f"{fence}{language}\n{code.rstrip()}\n{fence}"


def grouped(blocks: list[Block]) -> list[list[Block]]:
    """Puts neighbouring blocks of code into one group, until a language repeats."""
    groups: list[list[Block]] = []
    labels: list[str | None] = [None]
    for block in blocks:
        label = TAB_LABELS.get(block[0].info) if block[0].type == "fence" else None
        if label is None or None in labels or label in labels:
            groups.append([])
            labels = []
        groups[-1].append(block)
        labels.append(label)
    return groups


class Pages:
    """The pages under docs/, and each other file of the repository that a link leads to."""

    def __init__(self, root: Path) -> None:
        self._root = root.resolve()
        self._manual = sorted(path.relative_to(root).as_posix() for path in root.glob("docs/**/*.md"))
        self._wanted = list(self._manual)

    def write(self, folder: Path) -> None:
        """Leaves out what doesn't exist, so the check of the finished site reports the links to it."""
        for name in self._wanted:  # The list grows meanwhile.
            source, copy = (self._root / name).resolve(), folder / place_of(name)
            if not source.exists() or not source.is_relative_to(self._root):
                continue
            copy.parent.mkdir(parents=True, exist_ok=True)
            if name.endswith(PICTURES):
                copy.write_bytes(source.read_bytes())
                continue
            text = self._page(name) if name.endswith(".md") else self._listing(name)
            copy.write_text(text if name in self._manual else NOT_SEARCHED + text, "utf-8")

    def sidebar(self) -> Sidebar:
        """Returns a section for each one of the index, with the pages that it is the first to link to.

        A numbered list is a path through pages of several sections, so its links don't count.
        """
        sidebar: Sidebar = [{"Start here": place_of(INDEX)}]
        unlisted = set(self._manual) - {INDEX}
        section: list[dict[str, str]] | None = None
        for block in blocks_of(self._read(INDEX)):
            if block[0].tag == "ol":
                continue
            if block[0].tag == "h2":
                section = []
                sidebar.append({plain_text(block): section})
            for token, attribute in links_in(block):
                name = target_of(INDEX, str(token.attrs[attribute]))
                if section is not None and name is not None and name in unlisted:
                    unlisted.remove(name)
                    section.append({self._title_of(name): place_of(name)})
        if unlisted:
            sidebar.append({"More": [{self._title_of(name): place_of(name)} for name in sorted(unlisted)]})
        return [entry for entry in sidebar if all(entry.values())]

    def _read(self, name: str) -> str:
        return (self._root / name).read_text("utf-8")

    def _title_of(self, name: str) -> str:
        first = next(blocks_of(self._read(name).partition("\n")[0]), None)
        return plain_text(first) if first and first[0].tag == "h1" else name

    def _listing(self, name: str) -> str:
        """Returns a page that shows a source file, or the names in a folder."""
        path = self._root / name
        if path.is_dir():
            code = fenced("\n".join(sorted(each.name for each in path.iterdir())), "text")
        else:
            code = fenced(self._read(name), LANGUAGES_BY_SUFFIX.get(path.suffix, path.suffix[1:]))
        return f"# `{name}`\n\n{code}\n"

    def _page(self, name: str) -> str:
        blocks = list(blocks_of(self._read(name)))
        guest = next((each for each, host in HOSTS.items() if host == name), None)
        if guest is None:
            return self._converted(name, blocks)
        links = {target_of(name, str(token.attrs[attribute])) for token, attribute in links_in(blocks[-1])}
        if guest not in links:
            raise SystemExit(f"site: end {name} with a paragraph that links to {guest}")
        _title, *entries = blocks_of(self._read(guest))
        return f"{self._converted(name, blocks[:-1])}\n{self._converted(guest, entries)}"

    def _converted(self, name: str, blocks: list[Block]) -> str:
        anchors: Counter[str] = Counter()
        parts = []
        for group in grouped(blocks):
            block, first = group[0], group[0][0]
            if len(group) > 1:
                for (tab,) in group:
                    code = textwrap.indent(fenced(tab.content, tab.info), "    ")
                    parts.append(f'=== "{TAB_LABELS[tab.info]}"\n\n{code}')
                parts.append("<!-- The tabs end. -->")
            elif first.type == "fence":
                parts.append(fenced(first.content, first.info))
            elif first.type == "heading_open":
                # GitHub makes its anchors like this.
                anchor = re.sub(r"[^\w -]", "", plain_text(block).lower()).replace(" ", "-")
                number = f"-{anchors[anchor]}" if anchors[anchor] else ""
                anchors[anchor] += 1
                parts.append(f"{first.markup} {block[1].content} {{#{anchor}{number}}}")
            else:
                for token, attribute in links_in(block):
                    token.attrs[attribute] = self._follow(name, str(token.attrs[attribute]))
                parts.append(PARSER.renderer.render(block, PARSER.options, {}))
        return "\n\n".join(parts) + "\n"

    def _follow(self, page: str, address: str) -> str:
        """Adds the target of a link to the site, and returns its address there."""
        target = target_of(page, address)
        if target is None:
            return address
        if (self._root / target / "README.md").is_file():
            target = posixpath.normpath(f"{target}/README.md")
        if target not in self._wanted and target not in HOSTS:
            self._wanted.append(target)
        path = posixpath.relpath(place_of(target), posixpath.dirname(place_of(page)) or ".")
        _, mark, anchor = address.partition("#")
        return quote(re.sub(r"\.md$", ".html", path)) + mark + anchor

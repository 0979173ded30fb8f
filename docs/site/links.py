"""Checks the links of the finished site."""

import html
import os
import re
from functools import cache
from pathlib import Path
from urllib.parse import unquote, urlsplit

# Code in a page has no "<", so these find only real tags.
ADDRESS = re.compile(r'<(\w+)\s[^<>]*?\b(?:href|src)="([^"]*)"')
ANCHOR = re.compile(r'<\w+[^<>]*?\s(?:id|name)="([^"]*)"')


@cache
def anchors_of(path: str) -> set[str] | None:
    """Returns None if there is no such file."""
    if not os.path.isfile(path):
        return None
    return set(ANCHOR.findall(Path(path).read_text("utf-8"))) if path.endswith(".html") else set()


def fault_of(site: Path, page: Path, tag: str, address: str) -> str | None:
    parts = urlsplit(html.unescape(address))
    if parts.scheme or parts.netloc:
        return None if tag == "a" else "needs a network"
    target = os.path.normpath(f"{page.parent}/{unquote(parts.path)}") if parts.path else str(page)
    anchors = anchors_of(target) if target.startswith(f"{site}/") else None
    if anchors is None:
        return "leads to no file"
    return "leads to no heading" if parts.fragment and unquote(parts.fragment) not in anchors else None


def broken_links(site: Path, pages: list[Path]) -> list[str]:
    """Returns a line for each link that leads nowhere, and for each part that comes from another host."""
    return [
        f"{page.relative_to(site)}: {address} {fault}"
        for page in pages
        for tag, address in sorted(set(ADDRESS.findall(page.read_text("utf-8"))))
        if (fault := fault_of(site, page, tag, address))
    ]

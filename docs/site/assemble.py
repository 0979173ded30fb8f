"""Builds the manual as a site in build/site. Exits with 1 if a link is broken. Start it through ./build."""

import argparse
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

from links import broken_links
from pages import Pages

HERE = Path(__file__).resolve().parent


def languages_of(reference: Path) -> list[dict[str, str]]:
    """Returns the entries of the reference's first page, for the sidebar."""
    links = re.findall(r'<li><a href="(.*?)">(.*?)</a>', (reference / "index.html").read_text("utf-8"))
    return [{title: f"reference/{address}"} for address, title in links]


def generate(root: Path, work: Path, reference: Path | None) -> None:
    """Prepares the pages in `work`, and lets Zensical turn them into the folder `site` there."""
    pages = Pages(root)
    pages.write(work / "pages")
    shutil.copytree(HERE / "assets", work / "pages/assets")
    shutil.copytree(HERE / "theme", work / "theme")
    sidebar = pages.sidebar()
    if reference:
        sidebar.append({"Reference of calls": languages_of(reference)})
    name = f"Syncline {(root / 'version.txt').read_text().strip()}"
    settings = work / "settings.yml"
    fixed = (HERE / "settings.yml").read_text()
    settings.write_text(f"{fixed}site_name: {name}\nnav: {json.dumps(sidebar)}\n")
    command = [sys.executable, "-m", "zensical", "build", "--strict", "--config-file", str(settings)]
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}site: Zensical has failed on the pages in {work}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--reference", type=Path, help="the generated reference, which becomes a part of it")
    parser.add_argument("--root", type=Path, default=HERE.parents[1], help="the repository with the pages")
    arguments = parser.parse_args()
    root = arguments.root.resolve()
    work, site = root / "build/site-pages", root / "build/site"
    for folder in work, site:
        shutil.rmtree(folder, ignore_errors=True)

    generate(root, work, arguments.reference)
    (work / "site").rename(site)
    # Its addresses need a site at the root of its host.
    (site / "404.html").unlink()
    (worker,) = site.glob("assets/javascripts/workers/search.*.js")
    source = json.dumps(worker.read_text("utf-8"))
    (site / "assets/search_source.js").write_text(f"window.searchSource = {source};\n")
    pages = sorted(site.rglob("*.html"))
    if arguments.reference:
        shutil.copytree(arguments.reference, site / "reference")

    if broken := broken_links(site, pages):
        sys.exit("\n".join([*broken, "site: correct these links in the Markdown of their pages"]))
    print(f"site: {len(pages)} pages; open {site / 'index.html'}")


if __name__ == "__main__":
    main()

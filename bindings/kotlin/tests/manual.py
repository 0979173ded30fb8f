"""Usage: manual.py FOLDER. Writes the Kotlin blocks of each page as one function, which a test calls."""

import re
import sys
from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"
# The examples of these pages fit into the program of docs/types/examples.md.
PAGES = "apps/attachments", "apps/presence", "apps/queries", "types/document", "types/seeds", "types/text"


def blocks_of(page: str) -> list[str]:
    return re.findall(r"```kotlin\n(.*?)```", (DOCS / f"{page}.md").read_text(), re.DOTALL)


def write_example(folder: Path, page: str, program: str, *examples: str) -> None:
    """Writes the function `example` into a package that is named after the page."""
    name = Path(page).name
    code = program.replace("// Paste an example here.", "".join(examples))
    (folder / f"{name}.kt").write_text(f"package manual.{name}\n{code}")


def main(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    imports, *blocks = blocks_of("kotlin")
    head = "suspend fun manual(folder: java.io.File, url: String, fetchToken: suspend () -> String)"
    (folder / "Manual.kt").write_text(f"package manual\n{imports}{head} {{\n{''.join(blocks)}}}\n")
    write_example(folder, "apps/delivery", *blocks_of("apps/delivery"))
    for page in PAGES:
        write_example(folder, page, *blocks_of("types/examples"), *blocks_of(page))


if __name__ == "__main__":
    main(Path(sys.argv[1]))

#!/usr/bin/env python3
"""Reads utf8proc_data.c, and prints one that knows only where visible characters begin and end.

The core asks utf8proc for nothing else, and its other properties would be a fifteenth of the download.
"""

import re
import sys

BLOCK = 256  # Code points that share an entry of the first table.


def body_of(source: str, table: str) -> str:
    begin = source.index("{", source.index(f" {table}[] =")) + 1
    return source[begin:source.index("};", begin)]


def numbers_of(source: str, table: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", body_of(source, table))]


def print_table(element: str, table: str, entries: list[int] | list[str]) -> None:
    print(f"static const utf8proc_{element}_t {table}[] = {{{', '.join(map(str, entries))}}};")


def main() -> None:
    source = sys.stdin.read()
    class_of_property = re.findall(r"UTF8PROC_BOUNDCLASS_\w+", body_of(source, "utf8proc_properties"))
    classes = list(dict.fromkeys(class_of_property))  # The first one is for numbers that are no code point.
    properties = numbers_of(source, "utf8proc_stage2table")
    starts: dict[tuple[int, ...], int] = {}
    first_table = []
    for start in numbers_of(source, "utf8proc_stage1table"):
        block = tuple(classes.index(class_of_property[each]) for each in properties[start:start + BLOCK])
        first_table.append(starts.setdefault(block, len(starts) * BLOCK))
    print_table("uint16", "utf8proc_stage1table", first_table)
    print_table("uint16", "utf8proc_stage2table", [each for block in starts for each in block])
    print_table("property", "utf8proc_properties", [f"{{.boundclass = {name}}}" for name in classes])
    print_table("uint16", "utf8proc_sequences", [0])
    print_table("uint16", "utf8proc_combinations", [0])


if __name__ == "__main__":
    main()

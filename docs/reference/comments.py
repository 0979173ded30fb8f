#!/usr/bin/env python3
"""Usage: comments.py HEADER

Doxygen runs this input filter. It leaves out what apps shouldn't call, and turns plain comments into
Doxygen's form.
"""

import itertools
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SECTION = re.compile(r"\s*// -{4} (.*?) -{4}")
SECTION_ENDS = (" private:", "};", "#pragma GCC visibility pop")
# Doxygen has no sections among the values of a nested enum.
NESTED_SECTION = re.compile(r"^    // -{4} .* -{4}\n", re.MULTILINE)
TRAILING = re.compile(r'((?:[^"/]|"[^"]*"|/(?!/))*\S\s+)// (.*)')
DETAIL = re.compile(r"^namespace detail \{\n.*?^\}  // namespace detail\n", re.MULTILINE | re.DOTALL)
# Doxygen would give this comment to the next member.
INHERITED_CONSTRUCTOR = re.compile(r"^(  using \w+<.*>::\w+;)  // .*", re.MULTILINE)
# These headers are mostly for the library itself. Apps need only the named types.
PARTS = {
    "crdt/bounded_logic.h": "Holding",
    "crdt/document/parts.h": "DocumentConflict|TypedPlace|PinnedArray",
    "crdt/leaf_key.h": "Type",
    "crdt/sequence/parts.h": "Side|Anchor|TextEdit|TextRange|Expand|TextSpan|TextFormat|ListItem|ListEdit",
    "sim/faults.h": "Fault|Faults",
    "sync/access_rules.h": "ActorPrefix",
    "wire/values.h": "Access|Digest|DigestPair",
}
# These members are public only because other parts of the library call them.
HIDDEN = {
    "crdt/distribution.h": "bucket_of groups",
    "crdt/standalone.h": "state",
    "store/keyspace.h": "ask",
    "store/reader.h": "Reader hides for_each_live scan scan_from step_back index",
    "store/update.h": "Update leaves",
}


def without_member(header: str, name: str) -> str:
    """Removes each declaration of a member, with its comment and its body."""
    member = re.compile(
        rf"^(?:  //.*\n)*(?:  template .*\n)?  (?:[\w[][^(=\n]* )?{name}(?:\(| =)"
        r"(?:[^{;]*;.*|[^{;]*\{.*[;}]|(?s:.*?)^  \})\n",
        re.MULTILINE,
    )
    rest, count = member.subn("", header)
    if count == 0:
        sys.exit(f"comments.py: the header has no member {name}: correct HIDDEN")
    return rest


def part_of(header: str, names: str) -> str:
    """Returns the named types with their comments, in the header's namespace."""
    pattern = rf"^(?://.*\n)*(?:struct|class|enum class) (?:SYNCLINE_EXPORT )?(?:{names})\b[^;\n]*\{{"
    types = re.findall(pattern + r"(?:.*\};.*|(?s:.*?)^\};)\n", header, re.MULTILINE)
    if len(types) != len(names.split("|")):
        sys.exit(f"comments.py: the header doesn't define each of {names}: correct PARTS")
    return "\n".join([re.findall(r"^namespace .*\n", header, re.MULTILINE)[0], *types, "}"])


def escaped(text: str) -> str:
    """Keeps Doxygen from reading a type such as Result<T> as HTML, or @ as the start of a command."""
    parts = re.split(r"(`[^`]*`)", text)
    for i in range(0, len(parts), 2):
        parts[i] = re.sub(r'[\\@<>&#%$"]|--', r"\\\g<0>", parts[i])
    return "".join(parts)


def paragraphs(texts: list[str]) -> list[str]:
    """Fences the indented lines, which are examples. Those that continue the item of a list are not."""
    lines: list[str] = []
    is_example = is_item = False
    for text in texts:
        is_indented = text.startswith("  ")
        is_item = text.startswith("- ") or (is_item and is_indented)
        if text and is_example != (is_indented and not is_item):
            is_example = not is_example
            lines = lines[:-1] if lines[-1:] == [""] else lines
            lines.append("@verbatim" if is_example else "@endverbatim")
        lines.append(text[2:] if is_example else escaped(text))
    return lines + ["@endverbatim"] * is_example


def commented(texts: list[str]) -> list[str]:
    """Doxygen leaves the slashes of line comments in examples, so those stand in a block comment."""
    if "@verbatim" in texts:
        return ["/**", *texts, "*/"]
    return [f"/// {text}" for text in texts]


def is_comment(line: str) -> bool:
    return line.lstrip().startswith("//")


def converted(header: str) -> list[str]:
    lines: list[str] = []
    is_in_section = False
    groups = itertools.groupby(header.splitlines(), is_comment)
    for block, following in itertools.pairwise([*(list(group) for _, group in groups), [""]]):
        if not is_comment(block[0]):
            for line in block:
                if is_in_section and line in SECTION_ENDS:
                    is_in_section = False
                    lines.append("///@}")
                found = None if line.lstrip().startswith(("}", "#")) else TRAILING.match(line)
                lines.append(f"{found[1]}///< {escaped(found[2])}" if found else line)
            continue
        texts = [line.lstrip()[3:] for line in block]
        if section := SECTION.fullmatch(block[0]):
            lines += ["///@}", ""] * is_in_section
            # Before an empty line, the text is about the whole section. Otherwise it is about one call.
            about_section, texts = ([], texts[1:]) if following[0] else (texts[1:], [])
            lines.append(f"/// @name {section[1][0].upper()}{section[1][1:]}")
            lines += [f"/// {text}" for text in paragraphs(about_section)] + ["///@{", ""]
            is_in_section = True
        lines += commented(["@file"] * (not lines) + paragraphs(texts))
    return lines


def filtered(path: str) -> str:
    """Returns what Doxygen shall see of the header at this path from the root."""
    # Only macros and specialisations for other libraries follow the namespace.
    header = "".join((ROOT / path).read_text().partition("}  // namespace syncline\n")[:2])
    header = INHERITED_CONSTRUCTOR.sub(r"\1", DETAIL.sub("", header))
    header = NESTED_SECTION.sub("", header)
    # Doxygen takes `local` for a keyword of another language, if a space follows it.
    header = header.replace("bool local =", "bool local=")
    if path in PARTS:
        header = part_of(header, PARTS[path])
    for name in HIDDEN.get(path, "").split():
        header = without_member(header, name)
    return "\n".join(converted(header))


def main() -> None:
    print(filtered(Path(sys.argv[1]).resolve().relative_to(ROOT).as_posix()))


if __name__ == "__main__":
    main()

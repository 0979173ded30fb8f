"""Reads what a library for macOS says about itself. Needs none of Apple's tools."""

import struct
from collections.abc import Iterator
from pathlib import Path

MAGIC = b"\xcf\xfa\xed\xfe"  # A file of 64 bits for one processor.
PROCESSORS = {0x01000007: "x86_64", 0x0100000C: "arm64"}
HEADER_BYTES = 32
LC_ID_DYLIB = 0xD
LC_BUILD_VERSION = 0x32


def is_mach_o(binary: Path) -> bool:
    with binary.open("rb") as file:
        return file.read(len(MAGIC)) == MAGIC


def load_commands(binary: Path) -> Iterator[tuple[int, bytes]]:
    """Yields the kind and the bytes of each load command."""
    data = binary.read_bytes()
    (count,) = struct.unpack_from("<I", data, 16)
    start = HEADER_BYTES
    for _ in range(count):
        kind, size = struct.unpack_from("<II", data, start)
        yield kind, data[start:][:size]
        start += size


def command_of(binary: Path, kind: int) -> bytes:
    for found, command in load_commands(binary):
        if found == kind:
            return command
    raise RuntimeError(f"{binary} lacks the load command {kind:#x}: name a library for macOS 14 or later")


def install_name(library: Path) -> str:
    """Returns the path under which programs look for the library, such as @rpath/libsyncline.0.dylib."""
    command = command_of(library, LC_ID_DYLIB)
    (start,) = struct.unpack_from("<I", command, 8)
    return command[start:].rstrip(b"\0").decode()


def processor(binary: Path) -> str:
    with binary.open("rb") as file:
        return PROCESSORS[struct.unpack("<II", file.read(8))[1]]


def oldest_macos(binary: Path) -> tuple[int, int]:
    """Returns the major and minor version of the oldest macOS that loads the file."""
    _, minor, major = struct.unpack_from("<BBH", command_of(binary, LC_BUILD_VERSION), 12)
    return major, minor

"""Copies shared libraries into a wheel or another package, with their licences."""

import hashlib
import re
import shutil
import subprocess
from pathlib import Path

# Each manylinux system has these (PEP 600).
OF_THE_SYSTEM = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|gcc_s|stdc\+\+|atomic|z))\.so")
# Their code is compiled into the library.
HEADER_PACKAGES = ("nlohmann-json3-dev", "libexpected-dev")
# The first glibc whose distributions all have this GLIBCXX_3.4.N. Ubuntu 22.04 has 2.35 and that of GCC 12.
GLIBC_FOR_GLIBCXX = {28: 31, 29: 34, 30: 35}


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def dependencies(library: Path) -> dict[str, Path]:
    """Returns the file for each library that this one loads, and that other systems may lack."""
    listed = output_of("ldd", library)
    if "not found" in listed:
        raise RuntimeError(f"{library} needs a library that isn't installed:\n{listed}")
    found = re.findall(r"^\s*(\S+) => (.+) \(0x", listed, re.MULTILINE)
    return {name: Path(path) for name, path in found if not OF_THE_SYSTEM.match(name)}


def glibc_needed(versions: str, of_builder: int) -> int:
    """Returns the N of the oldest glibc 2.N that will do. `versions` is the output of `readelf -V`."""
    glibc = max(map(int, re.findall(r"GLIBC_2\.(\d+)", versions)), default=0)
    glibcxx = max(map(int, re.findall(r"GLIBCXX_3\.4\.(\d+)", versions)), default=0)
    for_glibcxx = GLIBC_FOR_GLIBCXX.get(max(glibcxx, min(GLIBC_FOR_GLIBCXX)), of_builder)
    if re.search(
        r"GLIBC_ABI_|CXXABI_1\.3\.(1[4-9]|[2-9]\d)|GCC_(1[3-9]|[2-9]\d)\.|ZLIB_1\.(2\.1\d|[3-9])", versions
    ):
        return of_builder  # Ubuntu 22.04 lacks these.
    return min(of_builder, max(glibc, for_glibcxx))


def package_of(library: Path) -> str | None:
    """Returns the Debian package that has this file, or None."""
    if not shutil.which("dpkg-query"):
        return None
    real = str(library.resolve())
    for path in (real, real.removeprefix("/usr")):
        found = subprocess.run(["dpkg-query", "--search", path], capture_output=True, text=True)
        if found.returncode == 0:
            return found.stdout.splitlines()[-1].split(":")[0]
    return None


def copy_licences(packages: set[str], folder: Path) -> None:
    """Copies the notice of each package, and the full licences to which the notices refer."""
    for package in packages:
        notice = Path("/usr/share/doc", package, "copyright")
        shutil.copyfile(notice, folder / f"{package}.txt")
        names = set(re.findall(r"common-licenses/([\w.-]*\w)", notice.read_text(errors="replace")))
        if names & {"LGPL", "LGPL-3"}:
            names.add("GPL-3")  # That licence only adds permissions to this one.
        for name in names:
            if (licence := Path("/usr/share/common-licenses", name)).exists():
                shutil.copyfile(licence, folder / f"{name}.txt")
    columns = "${binary:Package}\t${Version}\t${source:Package}=${source:Version}\n"
    (folder / "BUNDLED.txt").write_text(
        "This package has code of these Debian packages. The last column names their source packages.\n\n"
        + output_of("dpkg-query", "--show", "--showformat", columns, *sorted(packages))
    )


def bundle(libraries: dict[str, Path], folder: Path, *users: Path) -> None:
    """Copies libraries under names of their own, so that they never stand in for those of another module."""
    folder.mkdir()
    renamed = {}
    for name, path in libraries.items():
        renamed[name] = name.replace(".so", f"-{hashlib.sha256(path.read_bytes()).hexdigest()[:8]}.so", 1)
        shutil.copyfile(path, folder / renamed[name])
    for binary in [*folder.iterdir(), *users]:
        output_of("strip", "--strip-unneeded", binary)
        for name in renamed.keys() & output_of("patchelf", "--print-needed", binary).split():
            output_of("patchelf", "--replace-needed", name, renamed[name], binary)
        if binary not in users:
            output_of("patchelf", "--set-soname", binary.name, binary)
        search = f"$ORIGIN/../{folder.name}" if binary in users else "$ORIGIN"
        output_of("patchelf", "--force-rpath", "--set-rpath", search, binary)

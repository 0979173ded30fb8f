"""Finds out which libraries the files of a release bundle, and what Debian offers for them."""

import re
import subprocess
import tarfile
import zipfile
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[1]
# The libraries of these source packages may be passed on without their sources. All others get theirs, so a
# new dependency can't miss a duty. ZooKeeper is absent, because only its sources have its NOTICE.
PERMISSIVE = re.compile(
    r"abseil|boost[\d.]+|brotli|capnproto|curl|cyrus-sasl2|e2fsprogs|fmtlib|krb5|libffi|libmd|librdkafka"
    r"|libssh2|libuv1|libzstd|lz4|nghttp2|nlohmann-json3|openldap|openssl|p11-kit|postgresql-\d+|sqlite3"
    r"|tl-expected|tomlplusplus|utf8proc|xxhash"
)
LISTS = ("/BUNDLED.txt", "/THIRD-PARTY.txt")


class Source(NamedTuple):
    """A source package of Debian."""

    name: str
    version: str

    def __str__(self) -> str:
        return f"{self.name}={self.version}"

    def must_be_passed_on(self) -> bool:
        return not PERMISSIVE.fullmatch(self.name)


def bundled_in(file: Path) -> set[Source]:
    """Returns what an archive, a wheel, a JAR or an npm package lists. Other files bundle nothing."""
    lists = []
    if file.suffix in (".whl", ".jar"):
        with zipfile.ZipFile(file) as zipped:
            lists = [zipped.read(name) for name in zipped.namelist() if name.endswith(LISTS)]
    elif file.suffix in (".gz", ".tgz"):
        with tarfile.open(file) as archive:
            for entry in archive:
                if entry.name.endswith(LISTS) and (content := archive.extractfile(entry)):
                    lists.append(content.read())
    text = b"\n".join(lists).decode(errors="replace")
    return {Source(*pair) for pair in re.findall(r"(?m)(?:^|\t)([a-z0-9][a-z0-9.+-]+)=(\d\S*)$", text)}


def is_older(version: str, other: str) -> bool:
    return subprocess.run(["dpkg", "--compare-versions", version, "lt", other]).returncode == 0


class Debian:
    """Today's source packages of Debian 12. Its calls raise CalledProcessError if a mirror fails."""

    def __init__(self, state: Path, names: set[str]) -> None:
        script = '. "$0" && open_archive "$1" deb-src "$(dpkg --print-architecture)"'
        subprocess.run(["sh", "-ec", script, ROOT / "cmake/ports/debian.sh", state], check=True)
        self.has_security_fixes = "bookworm-security" in (state / "sources.list").read_text()
        self._options = ["-c", str(state / "apt.conf"), "--only-source"]
        listed = subprocess.check_output(["apt-cache", *self._options, "showsrc", *names], text=True)
        pairs = re.findall(r"(?ms)^Package: (\S+)$.*?^Version: (\S+)$", listed)
        self._offered = {Source(*pair) for pair in pairs}

    def has(self, source: Source) -> bool:
        return source in self._offered

    def newer_than(self, source: Source) -> str | None:
        """Returns the newest version, unless this one is as new."""
        newest = source.version
        for name, version in self._offered:
            if name == source.name and is_older(newest, version):
                newest = version
        return None if newest == source.version else newest

    def download(self, sources: set[Source], folder: Path) -> None:
        command = ["apt-get", "-qq", *self._options, "source", "--download-only", *map(str, sources)]
        subprocess.run(command, cwd=folder, check=True)

"""What our builds take from Debian, and what `make dist` says about it. Mocks stand in for apt."""

import tarfile
import unittest
import zipfile

from scratch import ScratchCase

# The mirrors offer the source packages in the file `offered`, each with its suite.
APT = """#!/bin/sh
cd "$(dirname "$0")/.." && root=$PWD && cd "$OLDPWD"
for word; do case $word in */apt.conf) list=${word%/*}/sources.list ;; esac; done
offered() {
  while read -r suite rest; do ! grep -q " $suite " "$list" || echo "$rest"; done <"$root/offered"
}
case " $* " in
  *" indextargets "*) sed "s/^bookworm/$(cat "$root/release")/; s| .*| file:/mirror|" "$root/offered" ;;
  *" download "*) offered | grep ^libzstd= | tail -n 1 >libzstd-dev.deb ;;
  *" update "*) [ ! -e "$root/offline" ] ;;
  *" showsrc "*) offered | sed 's/^/Package: /; s/=/\\nVersion: /' ;;
  *" source "*) for word; do
    found=$(offered | grep -E -e "^$word(=|$)" | tail -n 1) && [ -z "$found" ] || echo "$found" >"$found.dsc"
  done ;;
esac
"""
UNPACK = """#!/bin/sh
mkdir -p "$4/debian" && sed 's/=\\(.*\\)/ (\\1) bookworm/' "$3" >"$4/debian/changelog"
"""
UNPACK_BINARY = """#!/bin/sh
if [ "$1" = --extract ]; then cp "$2" "$3/headers"; else cat "$4"; fi
"""
CONSULT = """import pathlib, runpy, sys
sys.path.append("packaging")
print(*runpy.run_path("packaging/make-dist")["consult_debian"](pathlib.Path("dist")), sep="\\n", end="")"""


class Packages(ScratchCase):
    def setUp(self):
        super().setUp()
        self.copy("cmake/ports/debian.sh", "bindings/js/toolchain/install", "version.txt")
        self.copy("packaging/make-dist", "packaging/bundled_libraries.py")
        self.copy("bindings/python/backend/bundling.py")
        self.write("bin/apt-get", APT)
        self.write("bin/apt-cache", APT)
        self.write("bin/dpkg-source", UNPACK)
        self.write("bin/dpkg-deb", UNPACK_BINARY)
        self.write("release", "bookworm")
        self.write("bin/dpkg-query", f'#!/bin/sh\ncat "{self.root}/installed"\n')
        self.write("installed", "1\n")
        script = (self.root / "bindings/js/toolchain/install").read_text()
        self.write("tools/emscripten/installed-" + script.split("\nemscripten=")[1].split()[0], "")

    def offer(self, *fixes):
        names = ("abseil", "capnproto", "gmp", "libmd", "libzstd", "utf8proc")
        lines = [f"bookworm {name}=1" for name in names] + [f"bookworm-security {fix}" for fix in fixes]
        self.write("offered", "\n".join(lines) + "\n")

    def install(self):
        """Returns the version of Zstandard that the module would get, and what the script printed."""
        printed = self.must("bindings/js/toolchain/install", "tools")
        version = (self.root / "tools/sources/libzstd/debian/changelog").read_text().split()[1]
        headers = (self.root / "tools/sources/packages/headers").read_text()
        self.assertEqual(headers, f"libzstd={version[1:-1]}\n")
        return version, printed

    def consult(self, *bundled):
        """Returns the warnings for a wheel with these libraries, and the files among the packed sources."""
        (self.root / "dist").mkdir()
        with zipfile.ZipFile(self.root / "dist/a.whl", "w") as wheel:
            wheel.writestr("licenses/BUNDLED.txt", "".join(f"lib\t1\t{each}\n" for each in bundled))
        printed = self.must("python3", "-B", "-c", CONSULT)
        for file in self.root.glob("dist/*-sources.tar"):
            with tarfile.open(file) as archive:
                return printed, [name.split("/")[1] for name in archive.getnames()[1:]]
        return printed, None

    def test_the_module_gets_security_fixes(self):
        self.offer("libzstd=1+deb12u1")
        self.assertEqual(self.install()[0], "(1+deb12u1)")

    def test_the_module_follows_an_upgrade_of_the_system_and_otherwise_needs_no_network(self):
        self.offer()
        version, printed = self.install()
        self.assertEqual(version, "(1)")
        self.assertIn("no mirror of bookworm-security", printed)
        self.offer("libzstd=1+deb12u1")
        self.assertEqual(self.install(), ("(1)", ""))
        self.write("installed", "1+deb12u1\n")
        self.assertEqual(self.install()[0], "(1+deb12u1)")

    def test_on_debian_13_the_module_gets_the_libraries_of_debian_12_once(self):
        self.write("release", "trixie")
        self.write("installed", "2+deb13u1\n")
        self.offer("libzstd=1+deb12u1")
        self.assertEqual(self.install()[0], "(1+deb12u1)")
        self.assertEqual(self.install(), ("(1+deb12u1)", ""))

    def test_only_a_library_whose_licence_may_demand_sources_gets_them(self):
        self.offer("libzstd=2")
        self.assertEqual(self.consult("gmp=1", "libzstd=2"), ("", ["gmp=1.dsc"]))

    def test_a_newer_fix_is_named_and_the_sources_stay_those_of_the_bundled_version(self):
        self.offer("gmp=1+deb12u10", "gmp=1+deb12u9", "libzstd=2")
        printed, sources = self.consult("gmp=1", "libmd=1", "libzstd=1")
        named = ["  gmp 1 -> 1+deb12u10, in a.whl", "  libzstd 1 -> 2, in a.whl"]
        self.assertEqual((printed.splitlines()[1:-1], sources), (named, ["gmp=1.dsc"]))

    def test_other_sources_never_stand_in_for_those_that_are_gone(self):
        self.offer("gmp=3")
        printed, sources = self.consult("gmp=2")
        self.assertIn("doesn't offer gmp=2", printed)
        self.assertIsNone(sources)

    def test_a_mirror_that_fails_is_no_proof_that_all_is_fixed(self):
        self.offer("libzstd=2")
        self.write("offline", "")
        self.assertIn("newer fixes may be unknown", self.consult("libzstd=2")[0])


if __name__ == "__main__":
    unittest.main()

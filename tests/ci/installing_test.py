"""What make does about packages before CMake runs. Mocks stand in for apt, sudo and CMake."""

import shutil
import unittest

from scratch import ScratchCase

TOOLS = "awk cat dirname env make mkdir nproc rm sed sh touch tr".split()
# Refuses each list that has a package of the file `unknown`, and records what it installs.
APT = """#!/bin/sh
echo "$1" >>asked
[ "$1" = install ] || exit 0
for word; do case " $(cat unknown) " in *" $word "*) exit 100 ;; esac; done
case " $* " in *" --simulate "*) exit 0 ;; esac
[ ! -e offline ] || exit 100
echo "$*" >>installed
"""
DPKG = '#!/bin/sh\ncase " $(tr "\\n" " " <installed) " in *" $4 "*) echo install ok installed ;; esac\n'
CMAKE = """#!/bin/sh
[ "$1" != --version ] || { echo "cmake version $(cat version)"; exit; }
echo CMake judges
exit 1
"""


class Installing(ScratchCase):
    def setUp(self):
        super().setUp()
        self.copy("Makefile", "CMakePresets.json", "version.txt", "cmake/configure")
        self.copy("cmake/install-packages", "cmake/packages.txt", "cmake/dependencies.txt")
        for name, text in {"apt-get": APT, "dpkg-query": DPKG, "cmake": CMAKE}.items():
            self.write(f"bin/{name}", text)
        for name in "ninja", "g++":
            self.write(f"bin/{name}", "#!/bin/sh\n")
        for name in TOOLS:
            if path := shutil.which(name):
                (self.root / "bin" / name).symlink_to(path)
        for name in "unknown", "installed", "asked":
            self.write(name, "")
        self.write("version", "3.25.1")
        self.become(0)

    def become(self, user):
        self.write("bin/id", f"#!/bin/sh\necho {user}\n")

    def alone(self, *command):
        return self.call(shutil.which("env"), "-i", f"PATH={self.root}/bin", *command)

    def words_of(self, name):
        return (self.root / name).read_text().split()

    def test_a_package_that_the_system_lacks_stops_no_other(self):
        self.write("unknown", "ccache libmimalloc2.0 libzookeeper-mt-dev")
        _, output = self.alone("make", "demo")
        self.assertIn("going on without what apt can't install here: ccache libzookeeper-mt-dev\n", output)
        self.assertLessEqual({"g++", "libmimalloc3", "libpq-dev", "clang"}, set(self.words_of("installed")))
        self.assertIn("CMake judges", output)

    def test_any_of_the_choices_is_enough(self):
        self.write("installed", "clang-14\n")
        self.assertEqual(self.alone("cmake/install-packages", "--all", "first-run"), (0, ""))
        self.assertEqual(self.words_of("asked"), [])

    def test_cmake_judges_without_sudo_after_its_refusal_and_offline(self):
        self.write("offline", "")
        for user, sudo in (0, None), (1000, None), (1000, "#!/bin/sh\nexit 1\n"):
            with self.subTest(user=user, sudo=sudo):
                self.become(user)
                if sudo:
                    self.write("bin/sudo", sudo)
                self.assertRegex(self.alone("make", "demo")[1], r"apt-get install g\+\+ (.*\n)+CMake judges")
                self.assertEqual(self.alone("cmake/install-packages")[0], 0)
                self.assertEqual(self.alone("cmake/install-packages", "--all")[0], 1)

    def test_apt_is_asked_again_only_after_cmake_has_failed(self):
        self.write("unknown", "ccache")
        for target, updates in ("deps", 1), ("deps", 1), ("demo", 1), ("deps", 2):
            self.alone("make", target)
            self.assertEqual(self.words_of("asked").count("update"), updates)

    def test_the_conda_environment_and_a_variable_keep_apt_out(self):
        self.write("ours/bin/capnp", "#!/bin/sh\n")
        for setting in "CONDA_PREFIX=ours", "SYNCLINE_NO_APT=1":
            self.assertIn("CMake judges", self.alone(setting, "make", "demo")[1])
        self.assertEqual(self.words_of("asked"), [])
        self.alone("CONDA_PREFIX=another", "make", "demo")
        self.assertIn("g++", self.words_of("installed"))

    def test_one_message_names_the_tools_without_which_cmake_cannot_run(self):
        self.write("version", "3.22.1")
        for name in "apt-get", "ninja", "g++":
            (self.root / "bin" / name).unlink()
        status, output = self.alone("make", "demo")
        self.assertNotEqual(status, 0)
        self.assertIn("missing: cmake (3.25 or later), ninja, a C++ compiler\n", output)
        self.assertRegex(output, r"apt-get install cmake .* libsqlite3-dev.*\n  dnf install .* sqlite-devel")
        self.assertRegex(output, r"pacman -S --needed .* libutf8proc .*\n  brew install .* openssl@3")


if __name__ == "__main__":
    unittest.main()

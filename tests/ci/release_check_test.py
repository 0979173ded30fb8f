"""What .ci/release-check repeats. A script stands in for make."""

import unittest

from scratch import ScratchCase


class ReleaseCheck(ScratchCase):
    def steps(self):
        self.write("build/ran", "")
        status, _ = self.call(".ci/release-check", "one", "two", "three")
        return status, (self.root / "build/ran").read_text().split()

    def test_repeats_what_failed_and_all_after_a_change(self):
        self.copy(".ci/release-check")
        self.write(".gitignore", "build\n")
        self.write("bin/make", '#!/bin/sh\necho "$2" >>build/ran\n[ "$2" != two ] || [ -e build/repaired ]\n')
        self.must("sh", "-c", "git init -q && git add . && git -c user.name=t -c user.email=t commit -qm t")
        self.assertEqual(self.steps(), (1, ["one", "two", "three"]))
        self.write("build/repaired", "")
        self.assertEqual(self.steps(), (0, ["two"]))
        self.assertEqual(self.steps(), (0, []))
        for name in ("new.cc", ".gitignore"):
            self.write(name, "build\nchanged\n")
            self.assertEqual(self.steps(), (0, ["one", "two", "three"]))


if __name__ == "__main__":
    unittest.main()

"""A daemon whose data folder is removed while it runs."""

import os
import shutil
import unittest

from harness import Case, Daemon, syncline


class LostFolder(Case):
    def test_it_is_noticed_and_a_new_daemon_goes_on_from_a_backup(self) -> None:
        old = Daemon(self, "a")
        old.update({"counter": "n", "add": 1})
        shutil.rmtree("a")
        self.assertEqual(old.ask("GET", "/readyz").status, 503)
        self.assertEqual(old.ask("PUT", "/v1/data", {"value": 1}, key="k").body["error"], "storage")
        self.assertTrue(old.ask("GET", "/v1/status").body["store"]["removed"])
        doctor = syncline("doctor", "--url", old.url)
        self.assertEqual(doctor.returncode, 1)
        self.assertRegex(" ".join(doctor.stdout.split()), "replica.db was removed.* syncline backup")

        saved = syncline("backup", "saved.db", "--url", old.url)
        self.assertEqual(saved.returncode, 0, saved)
        os.mkdir("a", 0o700)
        os.rename("saved.db", "a/replica.db")
        new = Daemon(self, "a")
        old.stop()
        new.cli("add", "shop", "n", "1")
        new.kill()
        new.start()
        self.assertEqual(new.value("n"), 2)


if __name__ == "__main__":
    unittest.main()

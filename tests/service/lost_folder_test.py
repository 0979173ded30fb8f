"""A daemon whose data folder is removed while it runs."""

import os
import shutil
import unittest

from harness import Case, Daemon, syncline


class LostFolder(Case):
    def test_it_is_noticed_and_a_new_daemon_goes_on_from_an_export(self) -> None:
        old = Daemon(self, "a")
        old.update({"counter": "n", "add": 1})
        shutil.rmtree("a")
        self.assertEqual(old.ask("GET", "/readyz").status, 503)
        self.assertEqual(old.ask("PUT", "/v1/data", {"value": 1}, key="k").body["error"], "storage")
        self.assertTrue(old.ask("GET", "/v1/status").body["store"]["removed"])
        doctor = syncline("doctor", "--url", old.url)
        self.assertEqual(doctor.returncode, 1)
        self.assertRegex(" ".join(doctor.stdout.split()), "replica.db was removed.* syncline backup")

        saved = syncline("export", "shop", "--url", old.url)
        self.assertEqual(saved.returncode, 0, saved)
        new = Daemon(self, "a")
        old.stop()
        new.cli("import", "shop", stdin=saved.stdout)
        new.kill()
        new.start()
        self.assertEqual(new.value("n"), 1)

    def test_a_backup_saves_a_removed_database(self) -> None:
        daemon = Daemon(self, "a")
        daemon.update({"counter": "n", "add": 1})
        os.remove("a/replica.db")
        self.assertIn("removed", daemon.cli("doctor", status=1))
        os.mkdir("b", 0o700)
        daemon.cli("backup", "b/replica.db")
        self.assertEqual(Daemon(self, "b").value("n"), 1)

    def test_a_daemon_that_has_lost_its_store_makes_no_backup_until_that_is_accepted(self) -> None:
        daemon = Daemon(self, "a")
        daemon.update({"counter": "n", "add": 1})
        daemon.stop()
        os.remove("a/replica.db")
        daemon.start()
        self.assertIn("has lost its store", syncline("--data", "a", "backup", "empty.db").stderr)
        daemon.cli("restored", "--done")
        daemon.cli("backup", "empty.db")


if __name__ == "__main__":
    unittest.main()

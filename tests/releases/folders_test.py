"""Today's daemon with the data folders and the configuration of release 0.4.

Its daemon made dd37bd61/folders.tar.gz, and gave the answers in answers.json. The hub was stopped. Bob's
device was killed while it had work that was set aside, and an unsent issue with a file.
"""

import json
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any

from attached import get, reference_of
from dev_test import token_of
from harness import Case, Daemon, eventually, syncline

RELEASE = Path(__file__).resolve().parent / "dd37bd61"
PLANS = "project/ada/1"


def without_new_members(now: Any, before: Any) -> Any:
    if isinstance(now, dict) and isinstance(before, dict):
        return {name: without_new_members(now[name], before[name]) for name in now if name in before}
    if isinstance(now, list) and isinstance(before, list) and len(now) == len(before):
        return [without_new_members(*pair) for pair in zip(now, before, strict=True)]
    return now


class Folders(Case):
    def setUp(self) -> None:
        super().setUp()
        subprocess.run(["tar", "-xzf", RELEASE / "folders.tar.gz"], check=True)
        self.hub = Daemon(self, "hub", "--dev", "--config", str(RELEASE / "hub.toml"))

    def check_answers(self, daemon: Daemon) -> None:
        answers = json.loads((RELEASE / "answers.json").read_text())[daemon.folder]
        self.assertTrue(answers)
        for command, before in answers.items():
            with self.subTest(command):
                now = json.loads(daemon.cli(*command.split()))
                self.assertEqual(without_new_members(now, before), before)

    def test_the_hub_has_its_data_files_edits_and_rules(self) -> None:
        self.check_answers(self.hub)
        self.assertEqual(get(self.hub, reference_of(b"on the hub")).body, b"on the hub")
        self.assertIsNone(self.hub.value("session/over"))
        for user, keyspace, status in (("carl", PLANS, 200), ("bob", PLANS, 403), ("bob", "shop", 403)):
            where = {"keyspace": keyspace, "key": "issue/9", "token": token_of(self.hub, user)}
            self.assertEqual(self.hub.ask("PUT", "/v1/documents", {}, **where).status, status, where)

    def test_the_device_has_what_it_set_aside_and_delivers_the_rest(self) -> None:
        Path("bob.token").write_text(token_of(self.hub, "bob"))
        bob = Daemon(self, "bob", "--attach", f"ws://127.0.0.1:{self.hub.port}", "--token-file", "bob.token")
        self.check_answers(bob)
        self.assertEqual(get(bob, reference_of(b"set aside"), keyspace=PLANS).body, b"set aside")
        eventually(lambda: self.hub.value("issue/2") == {"title": "Jam", "file": reference_of(b"unsent")})
        eventually(lambda: get(self.hub, reference_of(b"unsent")).body == b"unsent")


class Configuration(Case):
    def test_each_file_is_accepted(self) -> None:
        for name, text in (("pg.password", "example\n"), ("s3.keys", "id\nexample\n")):
            Path(name).touch(0o600)
            Path(name).write_text(text)
        Path("policy.txt").write_text("user:* shop write\n")
        for name, *more in (
            ["demos/postgres/hub.toml"],
            ["docs/bucket.toml"],
            ["docs/login.toml", "--policy", "policy.txt", "--behind-proxy"],
        ):
            with self.subTest(name):
                done = syncline("config", "check", shutil.copy(RELEASE / name, "."), "--data", "a", *more)
                if "built without the bridge" in done.stderr:
                    self.skipTest("the bridge to PostgreSQL wasn't built")
                self.assertEqual(done.returncode, 0, done)


if __name__ == "__main__":
    unittest.main()

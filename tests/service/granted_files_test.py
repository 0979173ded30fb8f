"""Attached files of devices that lose their role."""

import json
import unittest
from typing import Any

from attached import PHOTO, files_in, get, post, reference_of
from grants_test import PLANS, Hub, answer_of, mine
from harness import Case, Daemon, eventually, syncline


def await_item(device: Daemon) -> Any:
    eventually(lambda: answer_of(device, "set-aside")["items"])
    return answer_of(device, "set-aside")["items"][0]


def await_files(daemon: Daemon, count: int) -> None:
    eventually(lambda: len(files_in(f"{daemon.folder}/replica.db-files")) == count)


class LostRoles(Case):
    def test_unsent_files_are_set_aside_and_a_deleted_keyspace_leaves_none(self) -> None:
        hub = Hub(self, "hub")
        hub.write("ada")
        for user, role, cause, left in ("bob", "none", "no_access", 0), ("carl", "viewer", "read_only", 1):
            self.assertEqual(hub.grant("ada", user, "editor"), 200)
            device = hub.device(user, PLANS)
            device.cli("file", "attach", PLANS, "-", "--uploaded", stdin="sent")
            hub.stop()
            unsent = post(device, PHOTO, PLANS).body["file"]
            device.stop()
            hub.start()
            self.assertEqual(hub.grant("ada", user, role), 200)
            device.start()
            item = await_item(device)
            self.assertEqual((item["cause"], item["files"]), (cause, [unsent]))
            self.assertTrue(get(device, unsent, keyspace=PLANS).body == PHOTO)
            device.cli("dismiss", str(item["id"]))
            await_files(device, left)
        await_files(hub, 1)
        self.assertEqual(hub.call("ada", "DELETE", "grants/keyspace", keyspace=PLANS).status, 200)
        await_files(hub, 0)
        await_files(device, 0)


class RemovalDuringAnUpload(Case):
    """The hub has Bob's reference to a photo, but not its bytes, when it removes him."""

    def setUp(self) -> None:
        super().setUp()
        self.hub = Hub(self, "hub")
        self.hub.cli("put", PLANS, "photo", json.dumps(reference_of(PHOTO)))
        self.hub.cli("grant", PLANS, "bob", "editor")
        self.bob = self.hub.device("bob", PLANS)
        self.hub.stop()
        post(self.bob, PHOTO, PLANS)
        self.bob.stop()
        self.hub.start()
        self.hub.cli("grant", PLANS, "bob", "none")
        self.bob.start()
        self.assertEqual(await_item(self.bob)["values"], {})

    def readmit(self, role: str) -> None:
        self.hub.cli("grant", PLANS, "bob", role)
        eventually(lambda: mine(self.bob))
        self.bob.cli("load", PLANS, "--timeout", "50s")

    def problems(self) -> Any:
        summary = self.bob.ask("GET", "/v1/delivery").body["summary"]
        return [(each["keyspace"], each["reason"]) for each in summary["problems"]]

    def test_the_item_goes_when_the_hub_has_its_file(self) -> None:
        self.assertEqual(self.problems(), [(PLANS, "unsent changes were set aside")])
        self.readmit("editor")
        eventually(lambda: not self.problems())
        self.assertTrue(get(self.hub, reference_of(PHOTO), keyspace=PLANS).body == PHOTO)
        self.bob.cli("restore-work", "1")  # An app may still show the item.

    def test_a_restore_needs_a_value_that_refers_to_the_file(self) -> None:
        self.hub.cli("put", PLANS, "photo", "1")
        self.readmit("viewer")
        self.assertIn("has only files", syncline("--data", "bob", "restore-work", "1").stderr)
        self.hub.cli("put", PLANS, "photo", json.dumps(reference_of(PHOTO)))
        eventually(lambda: self.bob.value("photo", keyspace=PLANS) != 1)
        self.assertEqual(len(answer_of(self.bob, "set-aside")["items"]), 1, "a viewer uploads nothing")
        self.bob.cli("restore-work", "1")
        self.assertEqual(answer_of(self.bob, "set-aside")["items"], [])
        self.assertTrue(get(self.bob, reference_of(PHOTO), keyspace=PLANS).body == PHOTO)


class EvictionsAfterARestore(Case):
    """Bob's device is away from the hub's restore until its eviction."""

    def setUp(self) -> None:
        super().setUp()
        self.hub = Hub(self, "hub")

    def share_with_bob(self) -> Daemon:
        self.hub.write("ada")
        self.hub.cli("grant", PLANS, "bob", "editor")
        return self.hub.device("bob", PLANS)

    def test_a_removal_sets_aside_the_changes_and_files_that_the_hub_has_lost(self) -> None:
        bob = self.share_with_bob()
        file = post(bob, PHOTO, PLANS).body["file"]
        bob.cli("put", PLANS, "photo", json.dumps(file))
        await_files(self.hub, 1)
        bob.cli("status", "--wait-equal", "50s")
        self.hub.cli("backup", "backup.db", "--without-files")
        self.hub.cli("put", PLANS, "later", "1")
        bob.cli("status", "--wait-equal", "50s")
        bob.stop()
        self.hub.restore()
        self.hub.cli("grant", PLANS, "bob", "none")
        self.hub.cli("restored", "--done")
        bob.start()
        item = await_item(bob)
        self.assertEqual((item["values"], item["files"]), ({"later": 1}, [file]))
        self.assertTrue(get(bob, file, keyspace=PLANS).body == PHOTO)

    def test_a_deleted_user_takes_along_no_keyspace_whose_sharing_the_hub_has_lost(self) -> None:
        self.hub.cli("backup", "backup.db")
        bob, ada = self.share_with_bob(), self.hub.device("ada", PLANS)
        for device in bob, ada:
            device.stop()
        self.hub.restore()
        self.hub.cli("restored", "--done")
        self.hub.cli("delete-user", "ada", "--really", "ada")
        for device in bob, ada:
            device.start()
            eventually(lambda: PLANS not in device.cli("keyspaces"))
        self.assertEqual(await_item(bob)["values"], {"by": "ada"})
        self.assertEqual(answer_of(ada, "set-aside")["items"], [])


if __name__ == "__main__":
    unittest.main()

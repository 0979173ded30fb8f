"""Grants on a hub. The scenarios have the calls of devices."""

import tempfile
from pathlib import Path

import syncline
from support import Case


class Grants(Case):
    def test_a_hub_gives_roles_and_deletes_users(self) -> None:
        rules = Path(self.enterContext(tempfile.TemporaryDirectory())) / "app.json"
        rules.write_text('{"p/{owner}": {"roles": {"owner": "manage", "viewer": "read"}}}')
        self.enterContext(self.db.start_node(rules=str(rules)))
        grants = self.db.grants
        grants.set("p/ada", "bob", "viewer")
        self.assertRegex(grants.invite("p/ada", "viewer", days=90), "^[0-9a-f]{32}$")
        (invitation,) = grants.invitations("p/ada")
        self.assertEqual((invitation.role, invitation.maker), ("viewer", None))
        grants.revoke("p/ada", invitation.id)
        self.assertEqual(grants.invitations("p/ada"), [])
        self.assertEqual(grants.delete_user("ada", dry_run=True).needs_owner, ["p/ada"])
        self.assertRaises(syncline.AbortedError, grants.set, "p/ada", "ada", None)
        self.assertRaises(ValueError, grants.set, "p/ada", "bob", "")
        self.assertEqual(grants.delete_user("bob"), ([], ["p/ada"], []))
        self.assertEqual([each[:2] for each in grants.writers("p/ada")], [("ada", "owner"), ("bob", None)])
        grants.delete_keyspace("p/ada")
        self.assertRaises(syncline.DeniedError, grants.of, "p/ada")

    def test_a_restored_hub_pauses_each_role_until_it_is_set_again(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        rules = folder / "app.json"
        rules.write_text('{"p/{owner}": {"roles": {"owner": "manage", "viewer": "read"}}}')
        with self.db.start_node(rules=str(rules)):
            self.db.grants.set("p/ada", "bob", "viewer")
            self.db.backup(folder / "monday.db")
        syncline.open(folder / "monday.db").close()  # Only this opening has the verdict.
        with syncline.open(folder / "monday.db") as hub, hub.start_node(rules=str(rules)):
            self.assertIn("are paused", str(hub.findings()))
            hub.grants.set("p/ada", "carl", "viewer")
            self.assertIn("are paused", str(hub.findings()))
            hub.grants.set("p/ada", "bob", "viewer")
            self.assertNotIn("are paused", str(hub.findings()))

"""Like remedies_test.py, for the findings that take minutes, much data or special disks."""

import json
import os
import re
import select
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path

from attached import MIB, PHOTO, await_state, files_in, keep
from bridge_servers import Etcd, own_ports
from bridges_test import BridgeCase, table
from bridges_test import Hub as BridgeHub
from damage_rounds import overwrite
from grants_test import Hub, has
from harness import IS_SMALL, PATIENCE, Daemon, eventually, needs, read_line, syncline
from remedies import Finding, Following, advised, findings, follows, main, run
from secured_cluster import SecuredCase, answer_of, await_keys, store_of, stored

PAY = "agreed/pay"
only_at_full_scale = unittest.skipIf(IS_SMALL, "the scale is small")

# The small disk is mounted in a namespace of this process, so that it ends with it.
if __name__ == "__main__" and "SYNCLINE_OWN_MOUNTS" not in os.environ and shutil.which("unshare"):
    if subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode == 0:
        os.environ["SYNCLINE_OWN_MOUNTS"] = "1"
        os.execvp("unshare", ["unshare", "-m", *sys.orig_argv])


def advised_after(seconds: int, daemon: Daemon, part: str) -> Finding:
    """Like advised(), for a finding that begins only after this time. Asks once a second."""
    until = time.monotonic() + seconds
    while time.monotonic() < until and part not in str(findings(daemon)):
        select.select([], [], [], 1)
    return advised(daemon, part)


def token(name: str) -> str:
    return re.findall(r"syncline_\w{64}", Path(f"{name}.token").read_text())[0]


def fill(daemon: Daemon, keyspace: str, mebibytes: int) -> None:
    for number in range(mebibytes * 2):
        texts = ({"reg": f"{number}/{i}", "set": os.urandom(MIB // 64).hex()} for i in range(16))
        daemon.update(*texts, keyspace=keyspace)


@only_at_full_scale
class Expiry(Following):
    @follows("with the same rules and a correct clock")
    def test_remove_a_member_that_holds_expiry_up(self) -> None:
        Path("rules.json").write_text('{"shop": {"expire": {"session/*": {"at": "/until"}}}}')
        hub = Daemon(self, "hub", "--rules", "rules.json")
        other = Daemon(self, "other", "--rules", "rules.json", "--join", hub.address)
        other.cli("status", "--wait-equal", "50s")
        for each in hub, other:
            hub.cli("members", "add", store_of(each))
        other.kill()
        hub.update({"document": "session/1", "put": {"until": int(time.time()) + 2}})
        late = advised_after(5 * 60 + 10, hub, "with the same rules and a correct clock")
        run(hub, late, "members remove", ID=late["what"].split()[-1:])
        self.assertEnds(hub, late)
        eventually(lambda: "\nsyncline_expiry_erased_total 1\n" in hub.ask("GET", "/metrics").body)


@only_at_full_scale
class Devices(Following, SecuredCase):
    def lose_a_hub_with_requests(self) -> tuple[Daemon, Daemon]:
        """Returns the voter, and a device that has seen requests on a hub that is lost."""
        voter = self.hub("voter")
        voter.cli("voters", PAY, "--found")
        voter.cli("put", PAY, "old", "1")
        lost = self.hub("lost", "--join", voter.address)
        await_keys(lost, "old", keyspace=PAY)
        voter.stop()
        ada = self.device("ada", lost, voter)
        ada.cli("load", PAY, "--timeout", "50s")
        request = "put", PAY, "undecided", "1", "--timeout", "2s"
        for daemon in lost, ada:
            self.assertNotEqual(syncline("--data", daemon.folder, *request).returncode, 0)
        ada.cli("put", "shop", "later", "1")
        await_keys(lost, "later")
        lost.kill()
        voter.start()
        return voter, ada

    def rejoin_and_write(self, voter: Daemon, ada: Daemon, finding: Finding) -> None:
        run(ada, finding, "rejoin")
        self.assertNotIn(finding, findings(ada))  # This doesn't wait, because one of them ends by itself.
        self.assertEnds(ada, finding)
        ada.cli("put", PAY, "new", "1", "--timeout", "50s")
        await_keys(voter, "old", "new", keyspace=PAY)

    @follows("If they can write, run here")
    def test_rejoin_after_a_request_went_with_a_hub(self) -> None:
        voter, ada = self.lose_a_hub_with_requests()
        self.rejoin_and_write(voter, ada, advised(ada, "If they can write, run here"))

    @follows("If a hub was lost for good, run")
    def test_rejoin_after_votes_went_with_a_hub(self) -> None:
        voter, ada = self.lose_a_hub_with_requests()
        self.rejoin_and_write(voter, ada, advised_after(60, ada, "If a hub was lost for good, run"))

    @follows("here, and on the peer if it is a daemon")
    def test_scrub_a_hub_whose_disk_has_lost_a_write(self) -> None:
        hub, store = self.hub("hub"), Path("hub/replica.db")
        values = ({"reg": f"k{i:03}", "set": f"value {i:03}" + "." * 100} for i in range(300))
        hub.update(*values, token=token("ada"))
        hub.cli("purge")
        hub.stop()
        before = store.read_bytes()
        hub.start()
        hub.cli("put", "shop", "k150", json.dumps("VALUE 150" + "." * 100))
        ada = self.device("ada", hub)
        ada.cli("load", "shop", "--timeout", "50s")
        hub.stop()
        page = before.index(b"value 150") // 4096 * 4096
        overwrite(store, page, before[page:page + 4096])
        hub.start()
        hub.cli("put", "shop", "k150", "3")  # This takes the wrong value out of the digest.
        differing = advised_after(30, ada, "here, and on the peer if it is a daemon")
        whole = ada.cli("export", "shop")
        damaged = advised(hub, "Adopt a device that differs")  # The hub has checked itself.
        run(hub, differing, "scrub", status=1)
        run(ada, differing, "scrub")
        self.follow(hub, "so keep the peer's data", "adopt")
        self.assertEnds(hub, damaged)
        self.assertEnds(ada, differing)
        hub.cli("scrub")
        self.assertEqual(hub.cli("export", "shop"), whole)


@only_at_full_scale
class Disks(Following):
    @unittest.skipUnless("SYNCLINE_OWN_MOUNTS" in os.environ, "this process may not mount a file system")
    @follows("returns that room to the disk")
    def test_purge_a_disk_that_is_nearly_full(self) -> None:
        os.mkdir("hub")
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=262m", "small", "hub"], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", "hub"], check=True)
        hub = Daemon(self, "hub")
        fill(hub, "logs", 8)
        hub.update(*({"erase": key} for key in stored(hub, "logs")), keyspace="logs")
        self.follow(hub, "returns that room to the disk", "purge")

    @needs("strace")
    @follows("If it fails again, restore a backup")
    def test_scrub_again_when_the_disk_reads_again(self) -> None:
        hub = Daemon(self, "hub")
        fill(hub, "logs", 1)
        hub.cli("purge")
        reads = "-P", os.path.realpath("hub/replica.db"), "-e", "inject=pread64:error=EIO", "-o", os.devnull
        tracer = self.spawn("strace", "-f", *reads, "-p", str(hub.process.pid), stderr=subprocess.STDOUT)
        if "attached" not in (line := read_line(tracer)):
            self.skipTest(line)
        hub.cli("scrub", status=2)
        tracer.terminate()
        tracer.wait(PATIENCE)
        self.follow(hub, "If it fails again, restore a backup", "scrub")

    @follows("Save the rest with")
    def test_save_the_rest_of_damaged_pages(self) -> None:
        hub, store = Daemon(self, "hub"), Path("hub/replica.db")
        hub.update(*({"reg": f"k{i:04}", "set": f"value {i:04}" + "." * 100} for i in range(1000)))
        hub.cli("put", "menu", "tea", "3")
        hub.cli("purge")
        hub.stop()
        content = store.read_bytes()
        for page in {content.index(b"value %04d" % i) // 4096 for i in range(300, 700)}:
            overwrite(store, page * 4096, bytes(4096))
        hub.start()
        hub.cli("scrub", status=1)
        finding = advised(hub, "Save the rest with")
        os.mkdir("sound", 0o700)
        run(hub, finding, "backup", "sound/replica.db", status=1)
        hub.kill()
        hub.folder = "sound"
        hub.start()
        self.assertEnds(hub, finding)
        self.assertEqual((hub.value("k0999")[:10], hub.value("tea", keyspace="menu")), ("value 0999", 3))
        hub.cli("put", "menu", "jam", "4")

    @follows("on the sender, and attach the file again")
    def test_attach_a_file_again_that_was_damaged_before_it_was_sent(self) -> None:
        hub = Daemon(self, "hub")
        hub.keep_ports()
        device = Daemon(self, "device", "--attach", hub.address)
        hub.cli("put", "shop", "k", "1")
        device.cli("load", "shop", "--timeout", "50s")
        hub.stop()
        Path("photo").write_bytes(PHOTO)
        reference = keep(device, PHOTO)
        [file] = files_in("device/replica.db-files")
        file.chmod(0o600)
        overwrite(file, 1000, b"garbage")
        hub.start()
        found = {each: advised(each, "on the sender, and attach the file again") for each in (device, hub)}
        run(device, found[device], "scrub", status=1)
        device.cli("file", "attach", "shop", "photo")
        for daemon, finding in found.items():
            self.assertEnds(daemon, finding)
        await_state(hub, reference, "here")

    @follows("Make room on the disk, or with")
    def test_dismiss_work_to_make_room_for_more(self) -> None:
        hub = Hub(self, "hub")
        keyspaces = "project/ada/1", "project/ada/2"
        for keyspace in keyspaces:
            hub.write("ada", keyspace)
            hub.cli("grant", keyspace, "bob", "editor")
        bob = hub.device("bob", *keyspaces)
        hub.stop()
        for keyspace in keyspaces:
            fill(bob, keyspace, 17)  # The list keeps both values and changes, and takes 64 MiB.
        bob.stop()
        hub.start()
        for keyspace in keyspaces:
            hub.cli("grant", keyspace, "bob", "none")
        bob.start()
        eventually(lambda: bob.ask("GET", "/v1/status").body.get("set_aside"))
        stuck = advised(bob, "Make room on the disk, or with")
        [item] = json.loads(run(bob, stuck, "set-aside", "--json"))["items"]
        self.assertIn(stuck, findings(bob))
        run(bob, stuck, "dismiss", str(item["id"]))
        self.assertEnds(bob, stuck)
        [item] = answer_of(bob, "set-aside")["items"]
        self.assertEqual((item["keyspace"], has(bob, stuck["subject"])), (stuck["subject"], False))


@only_at_full_scale
class MixedCopies(Following, SecuredCase):
    def copy_mixed(self, hub: Daemon, keyspace: str) -> bytes:
        """Returns a database with the heads of the hub's present state, and most pages of an earlier one."""
        states = []
        for _ in range(2):
            values = ({"reg": f"k{i}", "set": os.urandom(300).hex()} for i in range(300))
            hub.update(*values, keyspace=keyspace, token=token("ada"))
            hub.stop()
            states.append(Path("hub/replica.db").read_bytes())
            hub.start()
        (earlier, later), heads = states, 20 * 4096
        return later[:heads] + earlier[heads:] + later[len(earlier):]

    def restore(self, hub: Daemon, copy: bytes) -> None:
        hub.stop()
        shutil.rmtree("hub")
        os.mkdir("hub", 0o700)
        Path("hub/replica.db").write_bytes(copy)
        hub.start()

    @follows("scrub names them. Connect a hub that has the data")
    def test_give_up_what_is_mixed(self) -> None:
        hub = self.hub("hub")
        self.restore(hub, self.copy_mixed(hub, "shop"))
        mixed = advised(hub, "or keep what is left")
        self.assertIn('"shop"', run(hub, mixed, "scrub", status=1))
        run(hub, mixed, "give-up")
        self.assertEnds(hub, mixed)
        hub.cli("put", "shop", "new", "1")

    @follows("so keep the peer's data")
    def test_adopt_a_device_with_the_good_copy(self) -> None:
        hub = self.hub("hub")
        copy = self.copy_mixed(hub, "shop")
        hub.cli("put", "shop", "later", "1")
        ada = self.device("ada", hub)
        ada.cli("load", "shop", "--timeout", "50s")
        whole = ada.cli("export", "shop")
        self.restore(hub, copy)
        mixed = advised(hub, "use syncline adopt with a device")
        self.follow(hub, "so keep the peer's data", "adopt")
        self.assertEnds(hub, mixed)
        self.assertEqual(hub.cli("export", "shop"), whole)

    @follows("scrub names them. Connect another hub")
    def test_connect_a_hub_that_has_the_agreed_keyspace(self) -> None:
        hub = self.hub("hub")
        hub.cli("voters", PAY, "--found")
        copy = self.copy_mixed(hub, PAY)
        other = self.hub("other", "--join", hub.address)
        await_keys(other, "k0", keyspace=PAY)
        whole = other.cli("export", PAY, "--force")
        other.stop()
        self.restore(hub, copy)
        mixed = advised(hub, "scrub names them. Connect another hub")
        self.assertIn(PAY, run(hub, mixed, "scrub", status=1))
        other.start()
        self.assertEnds(hub, mixed)
        self.assertEqual(hub.cli("export", PAY), whole)


@only_at_full_scale
class Bridges(Following, BridgeCase):
    def assertEnds(self, daemon: Daemon, finding: Finding) -> None:
        """All findings about a bridge have one code and one subject, so this goes by the advice."""
        eventually(lambda: all(each["advice"] != finding["advice"] for each in findings(daemon)))
        self.ended.append(finding["advice"])

    @follows("take it out of join")
    def test_forget_a_hub_that_the_first_election_awaits(self) -> None:
        gone = f"127.0.0.1:{own_ports(self, 1)[0]}"
        hub = BridgeHub(self, "hub", table("etcd-mirror", "config", self.closed_url()), join=[gone])
        finding = advised(hub, "take it out of join")
        configuration = Path("hub.toml")
        configuration.write_text(configuration.read_text().replace(f'["{gone}"]', "[]"))
        run(hub, finding, "forget", ADDRESS=[gone])
        self.assertEnds(hub, finding)
        eventually(lambda: hub.bridge("config")["here"])

    @follows("If it is new, run once, on one hub", "Name three voters with")
    def test_found_an_election_and_name_its_voters(self) -> None:
        tables = '[election]\nkeyspace = "agreed/jobs"\n' + table("etcd-mirror", "config", self.closed_url())
        a = BridgeHub(self, "a", tables)
        hubs = [a, *(BridgeHub(self, name, tables, join=[a.address]) for name in "bc")]
        self.follow(a, "If it is new, run once, on one hub", "voters")
        few = advised(a, "Name three voters with")
        for hub in hubs:
            hub.cli("status", "--wait-equal", "50s")
        ids = [json.loads(run(hub, few, "voters", "agreed/jobs", "--json"))["self"] for hub in hubs]
        run(a, few, "voters", "agreed/jobs", *ids, "--timeout", "50s")
        self.assertEnds(a, few)

    @needs("etcd")
    @follows("If the keyspace is new, run once")
    def test_found_a_keyspace_in_an_external_order(self) -> None:
        hub = BridgeHub(self, "hub", table("etcd-order", PAY, Etcd(self).start().address))
        self.follow(hub, "If the keyspace is new, run once", "voters")
        hub.cli("put", PAY, "k", "1")


if __name__ == "__main__":
    if IS_SMALL:
        unittest.main()
    main(Expiry)

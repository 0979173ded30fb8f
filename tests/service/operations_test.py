"""Follows each procedure of docs/operate/recovery.md while devices write, on the port and on a WebSocket."""

import itertools
import json
import shutil
import threading
import unittest
from pathlib import Path

from audit import audit
from harness import Daemon, eventually, syncline
from secured_cluster import SecuredCase, answer_of, await_keys, store_of, stored

PAY = "agreed/pay"


class Writer(threading.Thread):
    """Writes new keys to a device, and notes those that it acknowledged."""

    def __init__(self, device: Daemon) -> None:
        super().__init__()
        self.device = device
        self.acknowledged: list[str] = []
        self.turn = threading.Lock()  # Hold it to keep the writer from a device that is down.
        self.is_over = threading.Event()
        self.start()

    def run(self) -> None:
        for number in itertools.count():
            if self.is_over.wait(0.08):
                return
            key = f"{self.device.folder}/{number}"
            with self.turn:
                if self.device.ask("PUT", "/v1/data", {"value": number}, key=key).status == 200:
                    self.acknowledged.append(key)

    def await_more(self) -> None:
        count = len(self.acknowledged)
        eventually(lambda: len(self.acknowledged) > count + 1)

    def end(self) -> None:
        self.is_over.set()
        self.join()


class Procedures(SecuredCase):
    def begin(self, *names: str) -> list[Daemon]:
        """Starts these hubs, the devices and their writers. Returns the hubs."""
        self.hubs = [self.hub(names[0])]
        self.hubs += [self.hub(name, "--join", self.hubs[0].address) for name in names[1:]]
        self.devices = [self.device("ada", *self.hubs)]
        self.by_websocket = True
        self.devices.append(self.device("bob", *self.hubs))
        self.writers = [Writer(device) for device in self.devices]
        for writer in self.writers:
            self.addCleanup(writer.end)
        self.check_nothing_is_lost()
        return list(self.hubs)

    def acknowledged(self) -> set[str]:
        return {key for writer in self.writers for key in list(writer.acknowledged)}

    def everybody(self) -> list[Daemon]:
        return self.hubs + self.devices

    def check_nothing_is_lost(self) -> None:
        for writer in self.writers:
            writer.await_more()
        keys = self.acknowledged()
        for each in self.everybody():
            await_keys(each, *keys)

    def end_with_audit(self) -> None:
        self.check_nothing_is_lost()
        for writer in self.writers:
            writer.end()
        audit(self.everybody(), {"shop": {key: int(key.split("/")[1]) for key in self.acknowledged()}})

    def wait_equal(self, daemon: Daemon) -> None:
        """Also checks that the success is true."""
        before = stored(daemon)
        daemon.cli("status", "--wait-equal", "50s")
        for hub in self.hubs:
            self.assertLessEqual(before, stored(hub))

    def restore_only_hub(self) -> Daemon:
        """Leaves both devices with work that follows a change which the hub has lost."""
        [hub] = self.begin("a")
        hub.cli("backup", "monday.db")
        hub.cli("put", "shop", "lost", "1")
        for device in self.devices:
            await_keys(device, "lost")
        self.check_nothing_is_lost()
        hub.kill()
        shutil.rmtree("a")
        Path("a").mkdir()
        shutil.copy("monday.db", "a/replica.db")
        hub.start()
        for device in self.devices:
            eventually(lambda: "refuse" in str(answer_of(device, "doctor")["findings"]))
            device.cli("status", "--wait-equal", "1s", status=1)
        wait = "status", "--wait-equal", "50s", "--no-strict"
        for each in self.everybody():
            eventually(lambda: "refuse" in each.cli(*wait).partition("error:")[2])
        return hub

    def test_monitor_back_up_drop_and_purge(self) -> None:
        a, b = self.begin("a", "b")
        eventually(lambda: syncline("--data", "a", "doctor").returncode == 0)

        a.cli("put", "shop", "order/1", "1")
        before = stored(a)
        a.cli("backup", "monday.db")
        a.cli("erase", "shop", "order/1")
        backup = "--from-backup", "monday.db"
        self.assertLessEqual(before, set(json.loads(syncline("export", "shop", *backup).stdout)))
        a.cli("import", "shop", stdin=syncline("export", "shop", "order/", *backup).stdout)
        a.cli("put", "shpo", "k", '"mistaken-value"')
        a.cli("put", "shop", "card", '"secret-number"')
        for each in self.everybody():
            await_keys(each, "order/1", "card")
            await_keys(each, "k", keyspace="shpo")

        # A keyspace that is in use comes back whole, and another one goes for good.
        eventually(lambda: answer_of(b, "drop", "shop", "--really", "shop").get("done"))
        eventually(lambda: "error" not in answer_of(b, "fetch", "shop"))
        for each in self.everybody():
            each.cli("drop", "shpo", "--really", "shpo", "--last-copy")
        self.check_nothing_is_lost()

        a.cli("erase", "shop", "card")
        self.wait_equal(a)
        for each in self.everybody():
            self.assertIn("changes_kept", answer_of(each, "purge"))
            files = b"".join(file.read_bytes() for file in Path(each.folder).glob("replica.db*"))
            self.assertEqual([word for word in (b"secret-number", b"mistaken-value") if word in files], [])
        self.check_nothing_is_lost()

    def test_upgrade(self) -> None:
        """Restarts with this release. tests/releases/ has the stores and the messages of earlier ones."""
        self.begin("a", "b")
        turns = {writer.device: writer.turn for writer in self.writers}
        for each in self.everybody():
            each.cli("backup", f"{each.folder}.db")
            with turns.get(each, threading.Lock()):
                each.stop()
                each.start()
            self.wait_equal(each)
        self.check_nothing_is_lost()
        for writer in self.writers:
            writer.end()

    def test_replace_a_hub_that_was_a_member_and_a_voter(self) -> None:
        def name_voters() -> None:
            ids = [eventually(lambda: answer_of(hub, "voters", PAY).get("self")) for hub in self.hubs]
            eventually(lambda: "error" not in answer_of(a, "voters", PAY, *ids))

        a, b, lost = self.begin("a", "b", "c")
        for hub in self.hubs:
            a.cli("members", "add", store_of(hub))
        a.cli("voters", PAY, "--found")
        name_voters()
        lost_store = store_of(lost)
        lost.kill()

        self.hubs[2] = new = self.hub("d", "--join", a.address)
        a.cli("forget", lost.address)
        a.cli("members", "remove", lost_store)
        a.cli("members", "add", store_of(new))
        name_voters()
        self.wait_equal(new)
        self.wait_equal(b)
        for device in self.devices:
            device.cli("put", "shop", "sure", "1", "--confirm", "all", "--timeout", "50s")
            device.cli("put", PAY, device.folder, "1", "--timeout", "50s")
        self.check_nothing_is_lost()

    def test_restore_the_only_hub_and_adopt(self) -> None:
        hub = self.restore_only_hub()
        for name in ("bob", "ada"):
            hub.cli("adopt", name, "shop")
            await_keys(hub, "lost")
        self.end_with_audit()

    def test_restore_the_only_hub_and_start_over(self) -> None:
        self.restore_only_hub()
        for device in self.devices:
            device.cli("start-over", "shop", status=1)
            given_up = json.loads(device.cli("start-over", "shop", "--really", "shop", "--json"))["given_up"]
            self.wait_equal(device)
            device.update(*({"reg": key, "set": value} for key, value in given_up.items()))
        self.end_with_audit()


unittest.main()

"""Watches, queries, nodes, links and agreed keyspaces."""

import asyncio
import base64
import json
import logging
import os
import queue
import re
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

import syncline
from support import BUILD, PATIENCE, Case, eventually, unreached_version

TABLES = {"keyspaces": "shop", "tables": {"orders": {"prefix": "order/", "columns": ["total"]}}}


class RefusedStop(Case):
    def test_it_leaves_the_node_running_for_a_later_one(self):
        other = self.open()
        there = other.keyspace("shop")
        hub = other.start_node(listen="127.0.0.1:0")
        node = self.db.start_node(attach=hub.address)
        with self.shop.update() as tx:
            tx.counter("visits").add()
            for end in (node.stop, lambda: node.stop(PATIENCE), node.leave):
                with self.assertRaisesRegex(syncline.InvalidArgumentError, "call this after its end"):
                    end()
        with self.assertRaises(TypeError):
            node.stop("soon")
        node.stop(PATIENCE)
        self.assertEqual(there["visits"], 1)
        with self.assertRaises(syncline.ClosedError):
            node.peers()


class Watches(Case):
    def test_a_watch_resumes_and_reports_a_drop(self):
        version = self.shop.write(lambda tx: tx.counter("a").add())
        self.shop.register("b").set(b"\xff")
        self.assertEqual((list(self.shop.changes_since(version)), self.shop.repairs), (["b"], 0))
        changes = self.shop.watch(since=version)
        self.db.drop_keyspace("shop")
        self.db.close()
        missed, drop = changes
        self.assertEqual((missed.replayed, missed.events[0].after, drop.dropped), (True, b"\xff", True))

    def test_a_watch_that_cannot_resume_may_begin_with_a_snapshot(self):
        foreign = self.db.keyspace("other").write(lambda tx: tx.counter("a").add())
        self.shop.register("b").set(1)
        with self.shop.watch(since=foreign, or_snapshot=True) as changes:
            batch = changes.next(10)
        self.assertEqual((batch.snapshot, [event.key for event in batch.events]), (True, ["b"]))

    def test_a_watch_since_the_empty_version_begins_with_all_data(self):
        self.assertEqual(self.shop.version, syncline.EMPTY_VERSION)
        self.shop.register("b").set(1)
        with self.shop.watch(since=syncline.EMPTY_VERSION, or_snapshot=True) as changes:
            self.assertEqual([event.key for event in changes.next(10).events], ["b"])

    def test_a_watch_without_events_reports_small_and_large_changes(self):
        changes = self.shop.watch("site/", events=False)
        self.shop["other"] = 1
        small = self.shop.write(lambda tx: tx.doc("site/1").put(1))
        large = self.shop.write(lambda tx: [tx.doc(f"site/{n}").put(2) for n in range(5000)])
        batches = [next(changes), next(changes)]
        self.assertEqual([(each.version, each.events) for each in batches], [(small, []), (large, [])])
        self.assertRaises(syncline.InvalidArgumentError, self.shop.watch, since=small, events=False)

    def test_a_slow_reader_learns_of_its_loss(self):
        changes = self.shop.watch(queue_bytes=1)
        self.shop["a"] = self.shop["b"] = 1
        self.assertEqual(next(changes).events[0].key, "a")
        self.assertRaises(syncline.LimitError, next, changes)
        self.assertEqual(list(changes), [])

    def test_past_writers_take_no_room_in_the_queue_of_a_watch(self):
        for number in range(100):
            self.shop.seed(lambda tx, number=number: tx.doc(f"visit/{number}").put(1))
        changes = self.shop.watch("level", queue_bytes=150_000)
        versions = []
        for number in range(300):
            self.shop["level"] = number
            versions.append(self.shop.version)
        self.assertEqual([next(changes).version for _ in versions], versions)

    def test_a_callback_may_write_and_raise(self):
        keys = queue.Queue()

        def copy(batch):
            self.shop["copy"] = 1
            keys.put(batch.events[0].key)
            if batch.events[0].key == "a1":
                raise ValueError("planted")

        with self.assertLogs("syncline"), self.shop.watch("a").each(copy):
            self.shop["a1"] = self.shop["a2"] = 1
            self.assertEqual([keys.get(timeout=PATIENCE) for _ in range(2)], ["a1", "a2"])

    def test_tasks_get_events_and_can_cancel_waits(self):
        async def main():
            changes = self.shop.watch()
            readers = [asyncio.ensure_future(anext(changes, None)) for _ in range(2)]
            waiting = asyncio.ensure_future(self.shop.wait_async(unreached_version()))
            await asyncio.to_thread(self.shop.__setitem__, "a", 1)
            await asyncio.wait(readers, return_when=asyncio.FIRST_COMPLETED)
            changes.close()
            waiting.cancel()
            with self.assertRaises(TimeoutError):
                await self.shop.wait_async(unreached_version(), timeout=0)
            return await asyncio.gather(*readers)

        self.assertEqual(sorted(map(bool, asyncio.run(main()))), [False, True])
        eventually(lambda: "syncline wait" not in [thread.name for thread in threading.enumerate()])


class Queries(Case):
    def test_rows_have_positions_and_names(self):
        self.shop["order/1"] = {"total": 3}
        with self.db.tables("sales", TABLES, time_max=30) as tables:
            rows = tables.query("SELECT key, total, :blob AS b FROM orders", {"blob": b"\0"})
            self.assertEqual((rows, rows.columns), ([("order/1", 3, b"\0")], ("key", "total", "b")))
            self.assertEqual((rows[0].total, dict(rows[0])["key"]), (3, "order/1"))
            self.assertEqual(asyncio.run(tables.query_async("SELECT ?", [1.5])), [(1.5,)])
            self.assertTrue(tables.explain("SELECT key FROM orders"))
            self.assertRaises(ValueError, tables.query, "DELETE FROM orders")

    def test_a_live_query_keeps_its_rows_current(self):
        tables, sql = (
            self.db.tables("sales", TABLES, time_max=30),
            "SELECT key, total FROM orders ORDER BY total",
        )
        live = tables.watch(sql)
        self.assertEqual(live.next().rows, [])
        for totals in ({1: 5, 2: 3, 3: 4}, {2: 9, 3: None, 4: 1}):
            with self.shop.update() as tx:
                for number, total in totals.items():
                    key = f"order/{number}"
                    tx.doc(key).put({"total": total}) if total else tx.erase(key)
            changes = live.next(PATIENCE)
            self.assertEqual(changes.rows, tables.query(sql))
        self.assertEqual((changes.added, changes.removed), ([("order/4", 1)], [("order/3", 4)]))


class Peers(Case):
    def test_marked_places_merge_over_an_encrypted_link(self):
        Path("secret").write_text("a" * 64)
        other = self.open()
        there = other.keyspace("shop")
        self.shop["a"] = {"note": syncline.text("b"), "likes": syncline.counter()}
        nodes = self.join(self.db, other, secret=Path("secret"))
        there.wait(self.shop.version, timeout=PATIENCE)
        nodes[0].reload()
        eventually(lambda: any(peer["encrypted"] for peer in nodes[0].peers()))
        nodes[1].stop()
        for shop, note in ((self.shop, "ab"), (there, "bc")):
            shop["a"]["note"] = note
            shop["a"]["likes"] += 1
        self.assertGreater(there.pending, 0)
        other.start_node(join=nodes[0].address, secret="secret")
        eventually(lambda: self.shop.digest == there.digest)
        self.assertEqual(there["a"], {"note": "abc", "likes": 2})

    def test_members_confirm_and_show_presence(self):
        other = self.open()
        there = other.keyspace("shop")
        for member in (self.db, other):
            self.db.add_member(member.id)
        self.shop["a"] = 1
        self.assertRaises(syncline.TimedOutError, self.shop.wait, goal="all", timeout=0)
        present = there.watch_presence()
        self.shop.set_presence({"at": 1})
        self.join(self.db, other)
        self.shop.wait(goal="all", timeout=PATIENCE)
        asyncio.run(self.shop.catch_up_async(PATIENCE))
        self.assertEqual(eventually(lambda: present.next(PATIENCE))[0].value, {"at": 1})
        self.db.remove_member(other.id)
        self.assertEqual(len(self.db.status()["members"]), 1)

    def test_links_carry_changes(self):
        hub = self.open(hold=[""])
        self.db.write_as("user:ada")
        self.shop["a"] = 1
        up, down = self.db.connect(attached=True), hub.connect()

        def carry():
            for source, target in ((up, down), (down, up)):
                source.wait(0)
                source.run()
                for frame in iter(source.send, b""):
                    target.receive(frame)
            return up.status()["in_sync"] and "shop" in hub.keyspaces() and hub.keyspace("shop").get("a")

        eventually(carry)
        self.assertRaises(syncline.SynclineError, down.receive, b"\xff" * 64)

    def test_a_user_logs_in_at_a_daemon_with_a_jwt(self):
        def openssl(*words, data=None):
            return subprocess.run(["openssl", *words], input=data, check=True, capture_output=True).stdout

        def encoded(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

        openssl("genpkey", "-algorithm", "ed25519", "-out", "key.pem")
        public = encoded(openssl("pkey", "-in", "key.pem", "-pubout", "-outform", "DER")[-32:])
        Path("keys.json").write_text(json.dumps({"keys": [{"kty": "OKP", "crv": "Ed25519", "x": public}]}))
        Path("policy").write_text("user:ada shop write\n")
        claims = {"iss": "login", "aud": "shop", "sub": "ada", "exp": int(time.time()) + 3600}
        signed = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "EdDSA"}, claims))
        Path("signed").write_text(signed)
        token = (
            signed
            + "."
            + encoded(openssl("pkeyutl", "-sign", "-inkey", "key.pem", "-rawin", "-in", "signed"))
        )
        jwt = "--jwt-keys keys.json --jwt-issuer login --jwt-audience shop --policy policy --behind-proxy"
        url = re.search(r"http(://\S+)", self.daemon(*jwt.split()))[1]
        self.db.start_node(attach="ws" + url, user="ada").log_in(token)
        self.shop["a"] = 1
        eventually(lambda: self.shop.pending == 0)

        named = self.open(user="ada")
        its_shop = named.keyspace("shop")
        early = its_shop.write(lambda tx: tx.counter("early").add())
        its_node = named.start_node(attach="ws" + url, user="ada")
        its_node.log_in("not-a-token")
        eventually(lambda: its_shop.delivery.cause == "needs_login")
        its_node.log_in(token)
        self.shop.wait(early, timeout=PATIENCE)  # Work without a name would have got another version.
        self.assertIsNone(its_shop.delivery.cause)

        for words in (["authority", "default"], ["node", "hub"]):
            subprocess.run([BUILD / "tools/syncline-keys", *words], check=True, capture_output=True)
        hub, device = self.open(), self.open()
        files = {"authority": "authority.pem", "certificate": "hub.pem", "key": "hub.key", "policy": "policy"}
        logins = {
            "jwt_keys": "keys.json",
            "jwt_issuer": "login",
            "jwt_audience": "shop",
            "jwt_algorithms": ["EdDSA"],
        }
        at_hub, node = hub.keyspace("shop"), hub.start_node(listen="127.0.0.1:0", **files, **logins)
        device.start_node(attach=node.address, user="ada", authority="authority.pem").log_in(token)
        at_hub.wait(device.keyspace("shop").write(lambda tx: tx.counter("n").add()), timeout=PATIENCE)

    @unittest.skipUnless(sys.platform == "linux" and os.geteuid() == 0, "only root can act as another user")
    def test_a_node_without_credentials_greets_no_other_account(self):
        node = self.open().start_node(listen="127.0.0.1:0")
        words = ["bash", "-c", 'exec 3<>"/dev/tcp/$0/$1" && head -c 1 <&3', *node.address.split(":")]
        for user, size in (0, 1), (65534, 0):
            try:
                done = subprocess.run(words, user=user, cwd="/", capture_output=True, timeout=PATIENCE)
            except OSError:
                self.skipTest("this process can't act as another user")
            self.assertEqual(len(done.stdout), size)

    def test_the_waiting_work_of_one_user_never_moves_to_another(self):
        hub = "ws" + re.search(r"http(://\S+)", self.daemon("--dev"))[1]
        with syncline.open("shared.db", user="ada") as db:
            db.keyspace("shop")["note"] = "private"
        with self.assertRaisesRegex(syncline.DeniedError, "changes of user:ada"):
            syncline.open("shared.db", user="bob")
        with syncline.open("shared.db") as db:
            self.assertRaisesRegex(syncline.DeniedError, "user:bob", db.start_node, attach=hub, user="bob")
            self.assertEqual(db.keyspace("shop")["note"], "private")
            db.drop_keyspace("shop")
            db.dismiss(db.set_aside()[0].id)
        self.assertEqual(self.open("shared.db", user="bob").keyspaces(), [])

    def test_the_log_reaches_a_logger(self):
        with self.assertLogs("replica", "DEBUG") as logged:
            self.join(self.open(log=logging.getLogger("replica")), self.db)
            eventually(lambda: logged.records)

    def test_voters_decide_and_a_lease_excludes_others(self):
        other, name = self.open(), "agreed/names"
        here, there = self.db.found(name), other.keyspace(name)
        self.assertRaises(syncline.NoPeerError, there.agree, lambda tx: tx.counter("n").add())
        self.join(self.db, other)
        asyncio.run(self.db.set_voters_async(name, [self.db.voter_id(name), other.voter_id(name)], PATIENCE))
        self.assertEqual(len(self.db.voters(name)), 2)
        here.agree(lambda tx: tx.counter("n").add(), PATIENCE)
        asyncio.run(there.agree_async(lambda tx: tx.counter("n").add(tx["n"]), PATIENCE))
        self.assertEqual(there["n"], 2)
        with here.hold("lock", ttl=600) as lease:
            fence = lease.fence
            here.agree(lambda tx: tx.require(lease), PATIENCE)
            there.catch_up(PATIENCE)
            self.assertRaises(TimeoutError, there.hold, "lock", ttl=600, timeout=0)
        self.assertFalse(lease.valid)
        self.assertGreater(asyncio.run(there.hold_async("lock", timeout=PATIENCE)).fence, fence)

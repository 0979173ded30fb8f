"""Daemons that leave or are ephemeral; see docs/operate/instances.md."""

import collections
import contextlib
import http.client
import http.server
import json
import os
import shutil
import signal
import socket
import socketserver
import threading
import unittest
from pathlib import Path
from unittest import mock

from harness import IS_SMALL, PATIENCE, Case, Daemon, LocalConnection, eventually, syncline


def peers(daemon):
    return [each["state"] == "away" for each in daemon.ask("GET", "/v1/status").body["peers"]]


def writers(daemon):
    """Returns how many ids have a share in the counter."""
    return daemon.ask("GET", "/v1/data", key="hits", writes="").body["writes_total"]


def doctor(daemon):
    return syncline("--data", daemon.folder, "doctor")


def put_tags(daemon, tags):
    with contextlib.closing(LocalConnection(daemon)) as connection:
        connection.request("PUT", "/v1/tags", json.dumps(tags))
        return json.load(connection.getresponse())


def zones(daemon):
    nodes = daemon.ask("GET", "/v1/nodes").body["nodes"]
    return sorted(each["tags"].get("zone", "") for each in nodes)


class RefusesAsHttp(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
        with contextlib.suppress(OSError):  # A close with unread bytes would reset the connection.
            while self.request.recv(4096):
                pass


class Leaving(Case):
    def test_a_member_hands_its_data_over_and_is_not_missed(self):
        a, b = self.pair()
        b.cli("members", "add", json.loads(b.cli("members", "--json"))["self"])
        b.cli("put", "new", "k", "7")
        self.assertIn("No data exists only", b.cli("last-copies"))
        b.cli("leave", "--timeout", "50s")
        with contextlib.suppress(OSError):  # The daemon may have ended.
            self.assertRefused(b.ask("PUT", "/v1/data", {"value": 1}, key="late"), 503, "closed")
            self.assertEqual(b.ask("GET", "/readyz").status, 503)
        self.assertEqual(b.process.wait(PATIENCE), 0)
        self.assertEqual(a.cli("get", "new", "k"), "7\n")
        self.assertEqual(json.loads(a.cli("members", "--json"))["members"], [])
        eventually(lambda: not peers(a) and doctor(a).returncode == 0)

    def test_the_last_copy_and_a_voter_stay(self):
        hub = Daemon(self, "a")
        hub.cli("put", "shop", "k", "7")
        self.assertIn('all changes in "shop"', syncline("--data", "a", "leave").stderr)
        hub.cli("voters", "agreed/locks", "--found")
        self.assertIn("syncline voters agreed/locks", syncline("--data", "a", "leave").stderr)
        self.assertEqual(hub.value("k"), 7)
        hub.cli("put", "shop", "k", "8")
        self.assertIn("unheld: no other hub is known", hub.cli("last-copies", status=1))
        self.assertIn("Keep its data folder", hub.cli("leave", "--force"))
        self.assertEqual(hub.process.wait(PATIENCE), 0)

    def test_an_empty_hub_names_no_other_and_both_commands_count_alike(self):
        hub = Daemon(self, "a")
        self.assertNotIn("hubs", hub.cli("last-copies"))
        hub.cli("members", "add", json.loads(hub.cli("members", "--json"))["self"])
        hub.cli("put", "shop", "k", "7")
        listed = json.loads(hub.cli("last-copies", "--json", status=1))["last_copies"]
        self.assertEqual(json.loads(hub.cli("leave", "--force", "--json"))["last_copies"], listed)
        self.assertEqual(hub.process.wait(PATIENCE), 0)

    def test_a_leave_that_times_out_or_is_interrupted_changes_nothing(self):
        a, b = self.pair()
        b.cli("put", "shop", "k", "7")
        eventually(lambda: syncline("--data", b.folder, "last-copies").returncode == 0)
        a.process.send_signal(signal.SIGSTOP)
        self.addCleanup(a.process.send_signal, signal.SIGCONT)
        self.assertEqual(syncline("--data", b.folder, "leave", "--timeout", "100ms").returncode, 3)

        def is_leaving():
            return "leaving already" in syncline("--data", b.folder, "leave", "--timeout", "0s").stderr

        with contextlib.ExitStack() as callers:

            def call_again():  # A call is refused if it meets one of is_leaving().
                caller = callers.enter_context(contextlib.closing(LocalConnection(b)))
                caller.request("POST", "/v1/leave?timeout=10m")
                return is_leaving()

            eventually(call_again)
        eventually(lambda: not is_leaving())
        b.cli("put", "shop", "k", "8")

    def test_only_a_whole_close_cancels_a_leave(self):
        a, tokens = self.secured_daemon("* * carry\n", ["ops"])
        keys = "--authority authority.pem --certificate localhost.pem --key localhost.key".split()
        access = "--tokens tokens.txt --policy policy.txt".split()
        b = Daemon(self, "b", "--join", a.address, *keys, *access)
        b.cli("put", "shop", "k", "7")
        b.cli("status", "--wait-equal", "50s")
        a.process.send_signal(signal.SIGSTOP)
        self.addCleanup(a.process.send_signal, signal.SIGCONT)

        def ask(caller, timeout):
            target = f"/v1/leave?timeout={timeout} HTTP/1.1\r\nHost: localhost\r\nConnection: close"
            caller.sendall(f"POST {target}\r\nAuthorization: Bearer {tokens['ops']}\r\n\r\n".encode())
            return caller

        def answer_after_half_close(caller, timeout):
            with ask(caller, timeout):
                socket.socket.shutdown(caller, socket.SHUT_WR)  # Beneath TLS, which goes on reading.
                with contextlib.closing(http.client.HTTPResponse(caller)) as response:
                    response.begin()
                    return response.status, response.read().decode()

        def is_leaving():
            return "leaving already" in answer_after_half_close(b.connect(), "0s")[1]

        with contextlib.ExitStack() as callers:  # A call is refused if it meets one of is_leaving().
            eventually(lambda: callers.enter_context(ask(b.connect(), "10m")) and is_leaving())
        eventually(lambda: not is_leaving())
        self.assertEqual(answer_after_half_close(b.connect(), "300ms")[0], 504)
        a.process.send_signal(signal.SIGCONT)
        b.cli("status", "--wait-equal", "50s")
        self.assertEqual(answer_after_half_close(LocalConnection(b).sock, "50s")[0], 200)
        self.assertEqual(b.process.wait(PATIENCE), 0)


class Ephemeral(Case):
    def instance(self, name, seed=None, *options):
        daemon = Daemon(self, name, "--ephemeral", *(["--join", seed.address] if seed else []), *options)
        self.addCleanup(lambda: daemon.process.poll() is None and daemon.kill())
        eventually(lambda: daemon.ask("GET", "/readyz").status == 200)
        return daemon

    def test_a_stop_fails_if_the_hub_has_not_taken_the_writes(self):
        hub = Daemon(self, "hub", "--keyspaces", "edge")
        hub.cli("put", "edge", "k", "7")
        for way in "attach", "join":
            instance = self.instance(way, None, f"--{way}", hub.address)
            instance.cli("put", "usage", "k", "1")
            instance.process.terminate()
            self.assertEqual(instance.process.wait(PATIENCE), 3)

    def test_one_kill_is_a_notice_and_a_minority_warns(self):
        a = self.instance("a")
        b, c = self.instance("b", a), self.instance("c", a)
        c.kill()
        eventually(lambda: "1 hub doesn't answer" in doctor(a).stdout)
        a.cli("doctor")
        a.cli("status", "--wait-equal", "50s")
        b.kill()
        eventually(lambda: "may be cut off" in doctor(a).stdout)
        a.cli("status", "--wait-equal", "0s", status=1)
        for each in b, c:
            a.cli("forget", each.address)
        eventually(lambda: doctor(a).returncode == 0)

    def test_a_kill_stays_a_notice_when_a_web_server_gets_the_port(self):
        a = self.instance("a")
        self.instance("b", a)
        c = self.instance("c", a)
        c.kill()
        address = ("127.0.0.1", int(c.address.rpartition(":")[2]))
        server = self.enterContext(http.server.ThreadingHTTPServer(address, RefusesAsHttp))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        eventually(lambda: "answers with HTTP" in str(a.ask("GET", "/v1/status").body["peers"]))
        eventually(lambda: "1 hub doesn't answer" in doctor(a).stdout)
        a.cli("doctor")

    @unittest.skipIf(IS_SMALL, "the scale is small")
    def test_an_empty_hub_that_went_on_without_its_seed_is_not_equal(self):
        a = self.instance("a")
        b = Daemon(self, "b", "--ephemeral", "--join", a.address)
        eventually(lambda: peers(b) == [False])
        b.kill()
        shutil.rmtree("b")
        a.process.send_signal(signal.SIGSTOP)
        b.listen, b.options = b.address, (*b.options, "--join", b.address, "--bootstrap-after", "3s")
        b.start()
        self.addCleanup(b.kill)
        eventually(lambda: b.ask("GET", "/readyz").status == 200)
        b.cli("status", "--wait-equal", "2s", status=1)

    def test_a_failed_wait_for_a_frozen_hub_does_not_call_it_equal(self):
        a = self.instance("a")
        b = self.instance("b", a)
        b.cli("status", "--wait-equal", "50s")
        a.process.send_signal(signal.SIGSTOP)
        text = b.cli("status", "--wait-equal", "1s", status=1)
        self.assertIn("The wait has failed", text)
        self.assertNotIn("replicas are equal", text)

    def test_a_write_that_another_hub_has_confirmed_survives_its_writer(self):
        a = self.instance("a")
        b, c = self.instance("b", a), self.instance("c", a)
        for wrong in "hubs:0", "hubs:", "hubs:1025":
            self.assertEqual(c.ask("PUT", "/v1/data", {"value": 1}, key="k", confirm=wrong).status, 400)
        alone = c.ask("PUT", "/v1/data", {"value": 1}, key="k", confirm="hubs:3", timeout="10ms")
        self.assertRefused(alone, 504, "timeout")
        a.process.send_signal(signal.SIGSTOP)
        self.assertIn("other hubs have it", c.cli("put", "shop", "k", "7", "--confirm", "hubs:1"))
        c.kill()
        self.assertEqual(b.value("k"), 7)

    def test_tags_cross_a_hub_also_on_websockets(self):
        policy = "ada shop write\nbob shop write"
        hub, tokens = self.secured_daemon(policy, ["ada", "bob"], "--tags", "zone=h")
        door = "--attach", hub.url.replace("https", "wss"), "--authority", "authority.pem"
        ada = Daemon(self, "ada", *door, "--token-file", "ada.token", "--tags", "zone=a,api=:80")
        bob = Daemon(self, "bob", *door, "--token-file", "bob.token", "--watch-nodes")
        eventually(lambda: zones(ada) == ["a", "h"] and zones(bob) == ["", "a", "h"])
        self.assertEqual(hub.ask("PUT", "/v1/tags", {}, token=tokens["ada"]).status, 403)
        self.assertEqual([put_tags(ada, {"zone": "b"}), put_tags(hub, {"zone": "i"})], [{}, {}])
        self.assertEqual(put_tags(ada, {"zone": "x" * 509})["error"], "limit")
        for wrong in {"zone": 1}, []:
            self.assertIn("an object of strings", put_tags(ada, wrong)["detail"])
        eventually(lambda: zones(ada) == ["b", "i"] and zones(bob) == ["", "b", "i"])

    def test_a_stop_that_could_not_deliver_says_so(self):
        a = self.instance("a")
        b = self.instance("b", a)
        a.process.send_signal(signal.SIGSTOP)
        b.cli("put", "shop", "k", "7")
        b.process.terminate()
        self.assertEqual(b.process.wait(PATIENCE), 3)

    def test_instances_reuse_an_id_by_flag_and_by_configuration(self):
        Path("hub.toml").write_text("reuse-ids = true\n")
        hub = Daemon(self, "hub", "--config", "hub.toml")
        hub.update({"counter": "hits", "add": 1})
        url = hub.url.replace("http", "ws", 1)
        doors = [("--join", hub.address), ("--attach", hub.address), ("--attach", url)]
        for number, door in enumerate(doors):
            instance = self.instance(f"new{number}", None, "--reuse-ids", *door)
            instance.update({"counter": "hits", "add": 1})
            instance.stop()
        self.assertEqual((hub.value("hits"), writers(hub)), (4, 2))

    def test_a_device_on_a_websocket_drops_a_hub_whose_authority_is_gone(self):
        hub, _ = self.secured_daemon("ada shop read", ["ada"])
        Path("trusted.pem").write_text(Path("authority.pem").read_text())
        url = hub.url.replace("https", "wss")
        device = Daemon(self, "d", "--attach", url, "--token-file", "ada.token", "--authority", "trusted.pem")
        eventually(lambda: peers(device) == [False])
        os.mkdir("other")
        self.assertEqual(self.spawn("syncline-keys", "authority", "default", cwd="other").wait(), 0)
        os.replace("other/authority.pem", "trusted.pem")
        device.cli("reload")
        eventually(lambda: "certificate isn't valid" in doctor(device).stdout)

    @unittest.skipUnless("SYNCLINE_EARLIER" in os.environ, "SYNCLINE_EARLIER names no older daemon")
    def test_they_replace_a_cluster_of_an_earlier_release_under_load(self):
        with mock.patch.dict(os.environ, PATH=f"{os.environ['SYNCLINE_EARLIER']}:{os.environ['PATH']}"):
            serving = [Daemon(self, "old0")]
            serving += [Daemon(self, f"old{n}", "--join", serving[0].address) for n in (1, 2)]
        serving[0].cli("put", "shop", "route", "7")
        eventually(lambda: all(each.value("route") == 7 for each in serving))
        balancer, end, written = threading.Lock(), threading.Event(), []

        def send_requests():
            while not end.wait(0.02):
                with balancer:
                    written.append(serving[len(written) % 3].update({"counter": "hits", "add": 1}))

        clients = threading.Thread(target=send_requests)
        clients.start()
        self.addCleanup(end.set)
        for number in range(6):
            new = self.instance(f"new{number}", serving[-1])
            self.assertEqual(new.value("route"), 7)
            with balancer:
                old, serving = serving[0], [*serving[1:], new]
            if number < 3:  # These are lasting hubs, which hand nothing over when they stop.
                eventually(lambda: len(peers(new)) == 3)
                new.cli("status", "--wait-equal", "50s")
            old.stop()
            if number < 3:
                new.cli("forget", old.address)
            enough = len(written) + 30
            eventually(lambda: len(written) > enough)
        end.set()
        clients.join()
        eventually(lambda: all(each.value("hits") == len(written) for each in serving))
        eventually(lambda: all(doctor(each).returncode == 0 for each in serving))

    @unittest.skipUnless("SYNCLINE_EARLIER" in os.environ, "SYNCLINE_EARLIER names no older daemon")
    def test_they_reuse_ids_while_they_replace_earlier_instances_under_load(self):
        with mock.patch.dict(os.environ, PATH=f"{os.environ['SYNCLINE_EARLIER']}:{os.environ['PATH']}"):
            serving = [self.instance("old0")]
            serving += [self.instance(f"old{n}", serving[0]) for n in (1, 2)]
            # It sees all changes of reused ids, and never leaves.
            witness = Daemon(self, "witness", "--join", serving[0].address)
        balancer, end, written = threading.Lock(), threading.Event(), collections.Counter()

        def send_requests():
            while not end.wait(0.02):
                with balancer:
                    number = written["hits"]
                    keys = "hits", f"customer/{number % 7}"
                    serving[number % 3].update(*({"counter": key, "add": 1} for key in keys))
                    written.update(keys)

        def await_requests():
            enough = written["hits"] + 15
            eventually(lambda: written["hits"] > enough)

        clients = threading.Thread(target=send_requests)
        clients.start()
        self.addCleanup(end.set)
        await_requests()
        for number in range(12):
            new = self.instance(f"new{number}", serving[-1], "--reuse-ids")
            with balancer:
                old, serving = serving[0], [*serving[1:], new]
            old.stop()
            await_requests()
        end.set()
        clients.join()
        for each in *serving, witness:
            eventually(lambda each=each: {key: each.value(key) for key in written} == written)
            eventually(lambda each=each: doctor(each).returncode == 0)
            self.assertNotIn("copied or restored", doctor(each).stdout)
        # Three old instances, three new ones, and the fourth that runs during each replacement.
        self.assertLessEqual(writers(serving[0]), 7)


class Profiles(Case):
    def test_instances_wait_for_their_lasting_hub_and_reuse_an_id(self):
        hub = Daemon(self, "hub", "--profile", "lasting-hub")
        self.assertIn("never begins a cluster by itself", " ".join(doctor(hub).stdout.split()))
        hub.cli("bootstrap")
        hub.update({"counter": "hits", "add": 1})
        Path("fresh.toml").write_text("reuse-ids = false\n")
        for number, override in enumerate([(), (), ("--config", "fresh.toml")]):
            words = "--profile", "instance", "--has-lasting-hub", "--join", hub.address, *override
            instance = Daemon(self, f"new{number}", *words)
            eventually(lambda instance=instance: instance.ask("GET", "/readyz").status == 200)
            instance.update({"counter": "hits", "add": 1})
            instance.stop()
        self.assertEqual((hub.value("hits"), writers(hub)), (4, 3))
        eventually(lambda: not peers(hub) and doctor(hub).returncode == 0)

    def test_an_instance_with_the_last_copy_fails_to_stop_if_a_lasting_hub_should_have_it(self):
        instance = Daemon(self, "alone", "--profile", "instance", "--has-lasting-hub")
        instance.cli("bootstrap")
        instance.update({"counter": "hits", "add": 1})
        instance.process.terminate()
        self.assertEqual(instance.process.wait(PATIENCE), 3)

    def test_a_wrong_profile_is_named(self):
        self.assertIn("takes instance or lasting-hub", syncline("serve", "--profile", "hub").stderr)
        self.assertIn("needs --profile instance", syncline("serve", "--has-lasting-hub").stderr)


class Relays(Case):
    SIZE = 18  # Up to 16 instances may all stay relays.

    def instance(self, name, *seeds):
        joins = [word for seed in seeds for word in ("--join", seed.address)]
        daemon = Daemon(self, name, "--profile", "instance", *joins)
        self.addCleanup(lambda: daemon.process.poll() is None and daemon.kill())
        if not seeds:
            daemon.cli("bootstrap")
        eventually(lambda: daemon.ask("GET", "/readyz").status == 200)
        return daemon

    def settled_relays(self, daemons):
        """Waits until all list each other and name the same few relays. Returns their addresses."""
        fleets = []

        def are_settled():
            fleets[:] = [each.ask("GET", "/v1/status").body.get("fleet", {}) for each in daemons]
            relays = sorted(each.address for each, fleet in zip(daemons, fleets) if fleet.get("is_relay"))
            return 2 <= len(relays) <= 3 and all(
                fleet.get("hubs") == len(daemons) and sorted(fleet["relays"]) == relays for fleet in fleets
            )

        eventually(are_settled)
        return fleets[0]["relays"]

    def test_the_status_names_them_and_followers_outlive_them(self):
        first = self.instance("n0")
        self.assertNotIn("fleet", first.ask("GET", "/v1/status").body)
        serving = [first, *(self.instance(f"n{n}", first) for n in range(1, self.SIZE + 3))]
        relays = self.settled_relays(serving)
        followers = [each for each in serving if each.address not in relays]
        status = " ".join(followers[0].cli("status", "--wait-equal", "50s").split())
        self.assertIn(f"follows a relay. The relays of {len(serving)} hubs are: {relays[0]}, ", status)
        self.assertIn("compares itself with no other", status)
        for each in serving:
            if each not in followers:
                each.kill()
        for each in followers:
            each.update({"counter": "hits", "add": 1})
        eventually(lambda: all(each.value("hits") == len(followers) for each in followers))
        self.settled_relays(followers)

    @unittest.skipUnless("SYNCLINE_EARLIER" in os.environ, "SYNCLINE_EARLIER names no older daemon")
    def test_they_replace_a_full_mesh_of_an_earlier_release(self):
        with mock.patch.dict(os.environ, PATH=f"{os.environ['SYNCLINE_EARLIER']}:{os.environ['PATH']}"):
            serving = [self.instance("old0")]
            serving += [self.instance(f"old{n}", serving[0]) for n in range(1, self.SIZE)]
        written = 0
        for number in range(self.SIZE):
            serving.append(self.instance(f"new{number}", serving[-1]))
            for each in serving:
                each.update({"counter": "hits", "add": 1})
            written += len(serving)
            serving.pop(0).stop()
            eventually(lambda written=written: all(each.value("hits") == written for each in serving))
            eventually(lambda: all(len(zones(each)) == len(serving) for each in serving))
        self.settled_relays(serving)
        eventually(lambda: all(doctor(each).returncode == 0 for each in serving))


unittest.main()

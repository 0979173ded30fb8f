"""Runs bridges in real daemons, from their configuration files."""

import http.server
import json
import os
import re
import shutil
import subprocess
import threading
import unittest
from pathlib import Path
from unittest import mock

from bridge_servers import ZOOKEEPER_JAR, Consul, Etcd, MockKafka, ZooKeeper, own_ports
from harness import BUILD, ROOT, Case, Daemon, eventually, needs, read_line, syncline

SECRET = "hunter2-a1b2c3"
ELECTION = "agreed/syncline.bridges"


def table(kind, keyspace, servers, more=""):
    pace = "" if "order" in kind else 'retry-max = "200ms"\n'
    pace += "" if "kafka" in kind else 'check-period = "500ms"\n'
    return f'[[bridge]]\nkind = "{kind}"\nkeyspace = "{keyspace}"\nservers = ["{servers}"]\n{pace}{more}\n'


class Hub(Daemon):
    """A daemon that gets nothing but a configuration file."""

    def __init__(self, case, folder, tables, port=0, join=()):
        ports = f'http = "127.0.0.1:0"\nlisten = "127.0.0.1:{port}"\n'
        peers = f"join = {json.dumps(list(join))}\n"
        Path(f"{folder}.toml").write_text(f'data = "{folder}"\n' + ports + peers + tables)
        case.check(f"{folder}.toml")
        super().__init__(case, folder)

    def start(self):
        with open(f"{self.folder}.log", "a") as log:
            self.process = self.case.spawn("syncline", "serve", "--config", f"{self.folder}.toml", stderr=log)
        line = read_line(self.process)
        self.url = re.search(r"http://\S+", line)[0]
        self.port = int(self.url.rsplit(":")[-1])
        self.address = line.split()[-1]

    def status(self):
        return self.ask("GET", "/v1/status").body

    def bridge(self, name):
        return next(each for each in self.status()["bridges"] if each["name"] == name)

    def reaches(self, name, state):
        return eventually(lambda: (now := self.bridge(name))["state"] == state and now)

    def voters(self):
        return next((each["voters"] for each in self.status()["agreed"] if each["keyspace"] == ELECTION), [])

    def doctor(self):
        return syncline("--data", self.folder, "doctor").stdout

    def everything_said(self):
        paths = ("/v1/status", "/v1/notices", "/metrics")
        answers = [json.dumps(self.ask("GET", path).body) for path in paths]
        status = syncline("--data", self.folder, "status").stdout
        return "\n".join([*answers, status, self.doctor(), Path(f"{self.folder}.log").read_text()])


class BridgeCase(Case):
    def checked(self, file):
        done = syncline("config", "check", file)
        if "built without the bridge" in done.stderr:
            self.skipTest(done.stderr)
        return done

    def check(self, file):
        done = self.checked(file)
        self.assertEqual(done.returncode, 0, done.stderr)

    def closed_url(self):
        return f"http://127.0.0.1:{own_ports(self, 1)[0]}"

    def await_voters(self, hubs):
        """Waits until all hubs vote, and have decided a read together."""
        for hub in hubs:
            eventually(lambda: len(hub.voters()) == len(hubs))
            eventually(lambda: hub.ask("GET", "/v1/data", keyspace=ELECTION, fresh="5s").status == 200)

    def found_and_write(self, hub):
        hub.reaches("agreed/names", "unfounded")
        self.assertIn("syncline voters agreed/names --found", hub.doctor())
        self.assertIn("has no voters", hub.cli("voters", "agreed/names", "--found"))
        hub.cli("put", "agreed/names", "ada", '"Ada"')
        self.assertEqual(hub.value("ada", keyspace="agreed/names", fresh="30s"), "Ada")
        hub.reaches("agreed/names", "running")


class Configuration(BridgeCase):
    def test_each_mistake_is_refused_with_its_line_and_without_a_credential(self):
        etcd = '[[bridge]]\nkind = "etcd-mirror"\nkeyspace = "config"\n'
        whole = etcd + 'servers = "http://127.0.0.1:1"\n'
        kafka = '[[bridge]]\nkind = "kafka-import"\nkeyspace = "k"\nservers = "127.0.0.1:1"\ntopic = "t"\n'
        Path("two").write_text(f"{SECRET}\n{SECRET}\n")
        for text, line, words in [
            (whole + 'prefx = "a"', 5, 'did you mean "prefix"'),
            (whole + "prefix = 7", 5, "prefix"),
            (whole + 'topic = "t"', 5, 'no option "topic"'),
            (whole + f'password = "{SECRET}"', 5, "password-file"),
            (whole + 'user = "ada"', 5, "needs password-file"),
            (whole + 'user = "ada"\npassword-file = "missing"', 6, "can't be read"),
            (whole + 'user = "ada"\npassword-file = "two"', 6, "several lines"),
            (whole + 'timeout = "0s"', 5, "takes 100ms"),
            (whole + whole, 7, "already has the bridge"),
            (etcd, 1, "servers is missing"),
            (etcd + f'servers = "http://ada:{SECRET}@127.0.0.1:1"', 4, "must not have a login"),
            (etcd + 'servers = "127.0.0.1:1"', 4, "http://HOST:PORT"),
            (whole.replace("mirror", "order"), 3, "must begin with agreed/"),
            (whole.replace("config", "agreed/config"), 3, "must not begin with agreed/"),
            (whole.replace("config", "syncline.members"), 3, "reserved"),
            (whole.replace("etcd", "redis"), 2, "etcd-mirror"),
            ('attach = "127.0.0.1:1"\n' + whole, 3, "only on hubs"),
            (kafka + f'settings = {{ "sasl.password" = "{SECRET}" }}', 6, "setting-files"),
            (kafka + 'settings = { "securty.protocol" = "ssl" }', 6, "isn't a property"),
            (kafka + 'setting-files = { "security.protocol" = "two" }', 6, "librdkafka refuses"),
            (kafka + kafka.replace("import", "export"), 10, "would never end"),
            ('[election]\nlease = "5ms"', 2, "takes 1s"),
        ]:
            with self.subTest(text):
                Path("hub.toml").write_text(text)
                done = self.checked("hub.toml")
                self.assertEqual(done.returncode, 2)
                self.assertIn(f"hub.toml, line {line}:", done.stderr)
                self.assertIn(words, done.stderr)
                self.assertNotIn(SECRET, done.stdout + done.stderr)

    def test_an_option_without_an_effect_gets_a_warning(self):
        Path("file").write_text(SECRET)
        kafka = 'topic = "t"\nuser = "ada"\npassword-file = "file"\n'
        kafka += 'settings = { "security.protocol" = "sasl_ssl", "sasl.username" = "bob" }'
        postgres = '[[bridge]]\nkind = "postgres"\nservers = "127.0.0.1:1"\ndatabase = "d"\nuser = "u"\n'
        postgres += '[[bridge.table]]\nname = "t"\nkeyspace = "k"\ncolumns = "*"\ncounters = ["n"]\n'
        for text, options in [
            (table("etcd-mirror", "k", "http://127.0.0.1:1", 'authority = "file"'), ["authority"]),
            (table("etcd-mirror", "k", "https://127.0.0.1:1", 'authority = "file"'), []),
            (table("consul-mirror", "k", "https://127.0.0.1:1", 'key = "file"'), ["key"]),
            (table("kafka-import", "k", "127.0.0.1:1", kafka), ["sasl.username"]),
            (postgres, ['counters of the table "t"']),
            (postgres + 'allow = ["update"]', []),
        ]:
            Path("hub.toml").write_text(text)
            done = self.checked("hub.toml")
            ignored = re.findall("ignores (.*), because", done.stdout)
            self.assertEqual((done.returncode, ignored), (0, options), text)

    def test_plaintext_beyond_loopback_must_be_asked_for(self):
        topic = 'topic = "t"\n'
        protocol = topic + 'settings."security.protocol" = '
        for kind, servers, more, is_safe in [
            ("etcd-mirror", 'https://db.invalid:1", "http://db.invalid:1', "", False),
            ("etcd-order", "http://127.0.0.1.invalid:1", "", False),
            ("etcd-mirror", 'https://db.invalid:1", "http://[::1]:1', "", True),
            ("consul-mirror", "http://db.invalid", "", False),
            ("consul-order", "http://db.invalid:1/localhost", "", False),
            ("zookeeper-mirror", "127.0.0.1:1,db.invalid:1", "", False),
            ("zookeeper-order", "db.invalid:1", "", False),
            ("zookeeper-mirror", "localhost:1/shop", "", True),
            ("kafka-import", "db.invalid:1", topic, False),
            ("kafka-export", "db.invalid:1", protocol + '"sasl_plaintext"', False),
            ("kafka-export", "db.invalid:1", protocol + '"SSL"', True),
        ]:
            with self.subTest(kind=kind, servers=servers):
                text = table(kind, "agreed/k" if "order" in kind else "k", servers, more)
                Path("hub.toml").write_text(text)
                done = self.checked("hub.toml")
                self.assertEqual(done.returncode, 0 if is_safe else 2, done.stderr)
                self.assertEqual("isn't encrypted" in done.stderr, not is_safe)
                Path("hub.toml").write_text(text + "insecure-plaintext = true")
                self.check("hub.toml")

    def test_the_examples_of_the_manual_pass_the_check(self):
        examples = re.findall(r"```toml\n(.*?)```", (ROOT / "docs/bridges/daemon.md").read_text(), re.S)
        self.assertGreaterEqual(len(examples), 4)
        for example in examples:
            with self.subTest(example):
                for file in re.findall(r'-file = "(.*?)"', example):
                    Path(file).write_text(SECRET)
                Path("hub.toml").write_text(example)
                self.check("hub.toml")


class Elections(BridgeCase):
    def only_runner(self, hubs):
        """Returns the hub that runs the mirror, or nothing while the job moves."""
        runners = [hub for hub in hubs if hub.bridge("config")["here"]]
        return runners[0] if len(runners) == 1 else None

    @needs("etcd")
    def test_another_hub_goes_on_when_the_one_with_the_mirror_is_killed(self):
        etcd = Etcd(self).start()
        etcd.put("shop/currency", "EUR")
        etcd.put("shop/sale", "on")
        ports = own_ports(self, 3)
        join = [f"127.0.0.1:{port}" for port in ports]
        tables = '[election]\nlease = "3s"\n'
        tables += table("etcd-mirror", "config", etcd.address, 'prefix = "shop/"')
        hubs = [Hub(self, name, tables, port, join) for name, port in zip("abc", ports)]
        for hub in hubs:
            eventually(lambda: hub.value("shop/currency", keyspace="config") == "EUR")
            eventually(lambda: hub.bridge("config")["standby"] == 2)
        self.await_voters(hubs)

        def known_runner():
            # On a slow machine, a lease may run out and move the job.
            runner = self.only_runner(hubs)
            said = next(hub for hub in hubs if hub is not runner).everything_said()
            return runner and f"runs on {runner.address}; 2 hubs stand by" in said and runner

        first = eventually(known_runner)
        hubs.remove(first)
        first.kill()
        etcd.erase("shop/sale")
        etcd.put("shop/currency", "USD")
        for hub in hubs:
            eventually(lambda: hub.value("shop/currency", keyspace="config") == "USD")
            self.assertIsNone(hub.value("shop/sale", keyspace="config"))
        eventually(lambda: [hub.bridge("config")["here"] for hub in hubs].count(True) == 1)
        logs = "".join(Path(f"{name}.log").read_text() for name in "abc")
        self.assertEqual(logs.count("founded the election"), 1)

        first.start()
        eventually(lambda: first.value("shop/currency", keyspace="config") == "USD")
        self.assertIsNone(first.value("shop/sale", keyspace="config"))

    def test_doctor_says_what_the_election_lacks(self):
        port, other = own_ports(self, 2)
        mirror = table("etcd-mirror", "config", f"http://127.0.0.1:{port}")
        a = Hub(self, "a", mirror, join=[f"127.0.0.1:{other}"])
        eventually(lambda: "needs most hubs, but only 1 of 2 is connected" in a.doctor())
        b = Hub(self, "b", mirror, other)
        eventually(lambda: "or just an empty [election]" in a.doctor())
        eventually(lambda: any("Run there: syncline doctor" in hub.doctor() for hub in (a, b)))
        Hub(self, "c", "[election]\n", join=[b.address])
        eventually(lambda: len(a.voters()) == 3)

    def test_the_keyspaces_of_the_election_need_no_group(self):
        group = 'keyspaces = ["config"]\n'
        other = Hub(self, "b", group)
        hub = Hub(self, "a", group + table("etcd-mirror", "config", self.closed_url()), join=[other.address])
        eventually(hub.voters)
        self.assertEqual(hub.status()["unheld"], [])
        hub.cli("status", "--wait-equal", "50s")

    def test_a_hub_that_stops_hands_its_job_over_without_waiting_for_the_lease(self):
        tables = 'keyspaces = ["config"]\n[election]\nlease = "10m"\n'
        tables += table("etcd-mirror", "config", self.closed_url())
        hubs = [Hub(self, "a", tables)]
        hubs += [Hub(self, name, tables, join=[hubs[0].address]) for name in "bc"]
        self.await_voters(hubs)
        first = eventually(lambda: self.only_runner(hubs))
        first.stop()
        eventually(lambda: any(hub.bridge("config")["here"] for hub in hubs if hub is not first))

    @needs("etcd")
    def test_a_job_that_keeps_failing_moves_to_a_hub_that_reaches_the_system(self):
        election = '[election]\nlease = "1s"\n'
        a = Hub(self, "a", election + table("etcd-mirror", "config", self.closed_url()))
        Hub(self, "b", election, join=[a.address])
        etcd = Etcd(self).start()
        eventually(lambda: a.voters() and a.bridge("config")["state"] == "failing")
        Hub(self, "c", election + table("etcd-mirror", "config", etcd.address), join=[a.address])
        eventually(lambda: a.value("ready", keyspace="config") == "yes")

    def test_an_election_in_a_keyspace_of_the_operator_waits_for_its_founding(self):
        mirror = table("etcd-mirror", "config", self.closed_url())
        hub = Hub(self, "a", '[election]\nkeyspace = "agreed/jobs"\n' + mirror)
        eventually(lambda: "syncline voters agreed/jobs --found" in hub.doctor())
        hub.cli("voters", "agreed/jobs", "--found")
        eventually(lambda: hub.bridge("config")["here"])


class Systems(BridgeCase):
    @needs("etcd")
    def test_a_single_daemon_starts_while_etcd_is_down(self):
        etcd = Etcd(self)
        mirror = table("etcd-mirror", "config", etcd.address)
        hub = Hub(self, "a", mirror + table("etcd-order", "agreed/names", etcd.address))
        hub.reaches("config", "failing")
        hub.reaches("agreed/names", "failing")
        self.assertIn('error: The bridge "config" fails here', hub.cli("doctor", status=1))
        up = 'syncline_bridge_up{bridge="config",kind="etcd-mirror"}'
        self.assertIn(f"{up} 0", hub.ask("GET", "/metrics").body)

        etcd.start()
        eventually(lambda: hub.value("ready", keyspace="config") == "yes")
        hub.reaches("config", "running")
        self.assertIn('The bridge "config" (etcd-mirror) runs here.', hub.cli("status"))
        metrics = hub.ask("GET", "/metrics").body
        self.assertIn(f"{up} 1", metrics)
        if shutil.which("promtool"):
            subprocess.run(["promtool", "check", "metrics"], input=metrics, text=True, check=True)
        self.found_and_write(hub)
        self.assertNotIn("The bridge", hub.doctor())

        # A daemon without a link to the first one gets the keyspace from the order, and can't found it again.
        other = Hub(self, "b", table("etcd-order", "agreed/names", etcd.address, 'trim-period = "100ms"'))
        eventually(lambda: other.value("ada", keyspace="agreed/names") == "Ada")
        other.cli("voters", "agreed/names", "--found", status=2)
        eventually(lambda: "syncline members" in other.doctor())
        other.cli("members", "add", other.status()["store"]["id"])
        eventually(lambda: other.bridge("agreed/names")["counts"].get("trimmed"))

    @needs("etcd")
    def test_the_missing_gateway_of_etcd_is_named(self):
        etcd = Etcd(self)
        tables = table("etcd-mirror", "config", etcd.address)
        hub = Hub(self, "a", tables + table("etcd-order", "agreed/names", etcd.address))
        self.spawn(*etcd.command(), "--enable-grpc-gateway=false", stderr=subprocess.DEVNULL)
        for name in "config", "agreed/names":
            eventually(lambda: "enable-grpc-gateway" in hub.reaches(name, "failing")["error"])

    @needs("etcd")
    def test_a_corrected_password_is_taken_up_and_never_shown(self):
        etcd = Etcd(self).start()
        etcd.demand_login(SECRET)
        Path("password").write_text(f"{SECRET}-wrong\n")
        login = 'user = "root"\npassword-file = "password"'
        tables = table("etcd-mirror", "config", etcd.address, login)
        tables += table("etcd-order", ELECTION, etcd.address, login)
        hub = Hub(self, "a", tables)
        hub.reaches(ELECTION, "failing")
        self.assertNotIn(SECRET, hub.everything_said())
        Path("password").write_bytes(f"\ufeff{SECRET}\r\n".encode())
        eventually(lambda: hub.value("ready", keyspace="config") == "yes")
        self.assertNotIn(SECRET, hub.everything_said())
        Path("password").write_text("")
        hub.cli("reload", status=2)

    @needs("etcd")
    def test_a_mirror_erases_earlier_keys_only_on_request_and_reports_a_large_value(self):
        etcd = Etcd(self).start()
        etcd.put("large", "x" * 70_000)
        filler = Daemon(self, "a")
        filler.update({"reg": "mine", "set": 1}, keyspace="config")
        filler.stop()
        hub = Hub(self, "a", table("etcd-mirror", "config", etcd.address))
        said = eventually(lambda: re.search(r'(confirm = "\w+") to them, which erases 1 key', hub.doctor()))
        self.assertEqual(hub.value("mine", keyspace="config"), 1)
        hub.stop()
        hub = Hub(self, "a", table("etcd-mirror", "config", etcd.address, said[1]))
        eventually(lambda: "too large for a register: 1" in hub.doctor())
        self.assertEqual([hub.value(key, keyspace="config") for key in ("mine", "ready")], [None, "yes"])

    def test_a_server_that_repeats_a_credential_does_not_reveal_it(self):
        heard = []

        class Echo(http.server.BaseHTTPRequestHandler):
            def answer(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                heard.append(self.headers.get("X-Consul-Token", self.headers.get("Authorization", body)))
                text = json.dumps({"error": heard[-1], "message": heard[-1]}).encode()
                self.send_response(403)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            do_GET = do_POST = do_PUT = answer

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        address = f"http://127.0.0.1:{server.server_port}"
        Path("secret").write_text(f"{SECRET}-wrong\n")
        tables = table("consul-mirror", "c", address, 'token-file = "secret"')
        tables += table("consul-order", "agreed/c", address, 'token-file = "secret"')
        tables += table("etcd-mirror", "e", address, 'user = "root"\npassword-file = "secret"')
        hub = Hub(self, "a", tables)
        for name in ("c", "agreed/c", "e"):
            hub.reaches(name, "failing")
        Path("new").write_bytes(f"{SECRET}-newer\r\n".encode("utf-16"))
        Path("new").replace("secret")
        eventually(lambda: any(each.endswith(f"{SECRET}-newer") for each in heard))
        refusal = syncline("--data", "a", "put", "agreed/c", "key", "1")
        self.assertNotEqual(refusal.returncode, 0)
        self.assertNotIn(SECRET, hub.everything_said() + refusal.stderr)

    def mirror_and_order(self, server, system, choice, key):
        server.put("currency", "EUR")
        tables = table(f"{system}-mirror", "config", server.address, choice)
        hub = Hub(self, "a", tables + table(f"{system}-order", "agreed/names", server.address))
        eventually(lambda: hub.value(key, keyspace="config") == "EUR")
        self.found_and_write(hub)

    @needs("consul")
    def test_consul_is_mirrored_and_keeps_an_order(self):
        self.mirror_and_order(Consul(self).start(), "consul", 'prefix = "curr"', "currency")

    @needs("java")
    @unittest.skipUnless(ZOOKEEPER_JAR.exists(), "ZooKeeper isn't installed")
    def test_zookeeper_is_mirrored_and_keeps_an_order(self):
        Path("hub.toml").write_text(table("zookeeper-mirror", "config", "127.0.0.1:1"))
        self.check("hub.toml")
        self.mirror_and_order(ZooKeeper(self).start(), "zookeeper", 'path = "/currency"', "/currency")

    @needs("java")
    @unittest.skipUnless(ZOOKEEPER_JAR.exists(), "ZooKeeper isn't installed")
    def test_a_session_with_zookeeper_resolves_no_name_again(self):
        server = ZooKeeper(self)
        mirror = table("zookeeper-mirror", "config", server.address.replace("127.0.0.1", "localhost"))
        with mock.patch.dict(os.environ, LD_PRELOAD=str(BUILD / "tests/service/libcounted_lookups.so")):
            hub = Hub(self, "a", mirror)
        server.start()
        eventually(lambda: hub.value("/ready", keyspace="config"))
        lookups = Path("lookups").read_text()
        server.put("currency", "EUR")
        eventually(lambda: hub.value("/currency", keyspace="config"))
        self.assertEqual(Path("lookups").read_text(), lookups)

    @needs("java")
    @unittest.skipUnless(ZOOKEEPER_JAR.exists(), "ZooKeeper isn't installed")
    def test_a_login_opens_the_nodes_of_zookeeper_and_protects_the_order(self):
        server = ZooKeeper(self)
        Path("password").write_text(f"{SECRET}-wrong\n")
        login = 'user = "hub"\npassword-file = "password"\n'
        tables = table("zookeeper-mirror", "config", server.address, login + 'path = "/currency"')
        hub = Hub(self, "a", tables + table("zookeeper-order", "agreed/names", server.address, login))
        server.start().put("currency", "EUR", f"hub:{SECRET}".encode())
        eventually(lambda: "the ACL forbids" in (hub.bridge("config").get("error") or ""))
        self.assertIsNone(hub.value("/currency", keyspace="config"))
        Path("password").write_text(f"{SECRET}\n")
        hub.cli("reload")
        eventually(lambda: hub.value("/currency", keyspace="config") == "EUR")
        self.found_and_write(hub)
        self.assertRaisesRegex(OSError, "-102", server.put, "syncline/other", "")  # Not authenticated.
        server.put("syncline/other", "", f"hub:{SECRET}".encode())
        self.assertNotIn(SECRET, hub.everything_said())

    def test_kafka_carries_keys_out_and_in(self):
        Path("hub.toml").write_text(table("kafka-import", "copy", "127.0.0.1:1", 'topic = "shop"'))
        self.check("hub.toml")
        kafka = MockKafka(self, "shop")
        tables = table("kafka-export", "shop", kafka.address, 'topic = "shop"')
        tables += table("kafka-import", "strict", kafka.address, 'topic = "shop"')
        lenient = 'topic = "shop"\nprefix = "in/"\nskip-bad-messages = true'
        tables += table("kafka-import", "copy", kafka.address, lenient)
        hub = Hub(self, "a", tables)
        hub.cli("doc", "put", "shop", "order/7", '{"status": "open"}')
        eventually(lambda: hub.value("in/order/7", keyspace="copy") == {"status": "open"})
        hub.cli("erase", "shop", "order/7")
        eventually(lambda: hub.value("in/order/7", keyspace="copy") is None)

        kafka.send("shop", b"bad", b"{no JSON")
        kafka.send("shop", b"good", b"[1]")
        kafka.send("shop", None, b"2")
        unnamed = eventually(lambda: hub.keys(keyspace="copy", prefix="in/0/"))
        self.assertEqual([form["value"] for form in unnamed.values()], [2])
        self.assertEqual(hub.value("in/good", keyspace="copy"), [1])
        eventually(lambda: "has left out messages that can't be stored: 1" in hub.doctor())
        self.assertIn("of partition 0 can't be stored", hub.reaches("strict", "failing")["error"])
        self.assertIsNone(hub.value("good", keyspace="strict"))

    def test_a_new_import_replaces_earlier_keys_only_on_request(self):
        Path("hub.toml").write_text(table("kafka-import", "copy", "127.0.0.1:1", 'topic = "shop"'))
        self.check("hub.toml")
        kafka = MockKafka(self, "shop")
        for key, value in [(b"gone", b"1"), (b"gone", None), (b"kept", b"2"), (b"new", b"3")]:
            kafka.send("shop", key, value)
        filler = Daemon(self, "a")
        for keyspace, key in [("copy", "gone"), ("copy", "kept"), ("beside", "newer")]:
            filler.update({"document": key, "put": "mine"}, keyspace=keyspace)
        filler.stop()

        def imports(more=""):
            more += '\ntopic = "shop"'
            return "".join(table("kafka-import", name, kafka.address, more) for name in ("copy", "beside"))

        hub = Hub(self, "a", imports())
        error = hub.reaches("copy", "failing")["error"]
        self.assertIn("which erases 1 key and overwrites 1", error)
        eventually(lambda: hub.value("new", keyspace="beside") == 3)
        keys = ("gone", "kept", "new")
        self.assertEqual([hub.value(key, keyspace="copy") for key in keys], ["mine", "mine", None])
        hub.stop()
        hub = Hub(self, "a", imports(re.search(r'confirm = "\w+"', error)[0]))
        eventually(lambda: [hub.value(key, keyspace="copy") for key in keys] == [None, 2, 3])
        kafka.send("shop", b"new", b"4")
        eventually(lambda: hub.value("new", keyspace="beside") == 4)

    def test_an_export_with_nothing_to_send_runs_after_a_restart(self):
        Path("hub.toml").write_text(table("kafka-export", "shop", "127.0.0.1:1", 'topic = "shop"'))
        self.check("hub.toml")
        filler = Daemon(self, "a")
        filler.update({"reg": "k", "set": 1})
        filler.stop()
        hub = Hub(self, "a", table("kafka-export", "shop", MockKafka(self, "shop").address, 'topic = "shop"'))
        hub.reaches("shop", "running")
        hub.stop()
        hub.start()
        self.assertEqual(hub.reaches("shop", "running")["counts"]["messages"], 0)

    def test_no_keyspace_of_a_bridge_is_dropped(self):
        tables = table("etcd-mirror", "config", self.closed_url())
        tables += table("kafka-export", "shop", f"127.0.0.1:{own_ports(self, 1)[0]}", 'topic = "shop"')
        hub = Hub(self, "a", 'keyspaces = ["menu"]\n' + tables)
        for keyspace in ("shop", "shop2"):
            hub.update({"reg": "k", "set": 1}, keyspace=keyspace)
        commands = [f"drop {name} --really {name} --last-copy" for name in ("shop", "config", "kafka-places")]
        for command in [*commands, "drop shop", "drop --prefix s --really s --last-copy", "hand-over s"]:
            self.assertEqual(json.loads(hub.cli(*command.split(), "--json", status=1))["error"], "bridge")
        self.assertEqual([hub.value("k", keyspace=name) for name in ("shop", "shop2")], [1, 1])
        hub.cli("drop", "shop2", "--really", "shop2", "--last-copy")

    def test_the_copy_of_a_mirror_takes_no_writes(self):
        hub = Hub(self, "a", table("etcd-mirror", "config", self.closed_url()))
        for method, path, body, more in [
            ("PUT", "/v1/data", {"value": 1}, {"key": "k"}),
            ("DELETE", "/v1/data", None, {"key": "k"}),
            ("PUT", "/v1/documents", {"a": 1}, {"key": "d"}),
            ("POST", "/v1/update", [{"reg": "k", "set": 1}], {}),
        ]:
            self.assertRefused(hub.ask(method, path, body, keyspace="config", **more), 409, "bridge")
            self.assertEqual(hub.ask(method, path, body, keyspace="config2", **more).status, 200)
        self.assertEqual(hub.keys(keyspace="config"), {})

    def test_a_caller_with_a_token_sees_only_its_bridges_and_no_server(self):
        address = f"127.0.0.1:{own_ports(self, 1)[0]}"
        tables = [table("etcd-mirror", name, f"http://{address}") for name in ("shop", "hr")]
        Path("hub.toml").write_text("".join(tables))
        self.check("hub.toml")
        daemon, tokens = self.secured_daemon("till shop read\n", ["till"], "--config", "hub.toml")

        def ask(path):
            return daemon.ask("GET", path, token=tokens["till"]).body

        eventually(lambda: ask("/v1/status")["bridges"][0]["state"] == "failing")
        self.assertEqual([each["name"] for each in ask("/v1/status")["bridges"]], ["shop"])
        self.assertNotIn(address, json.dumps(ask("/v1/status")))
        self.assertNotIn('"hr"', ask("/metrics"))


if __name__ == "__main__":
    unittest.main()

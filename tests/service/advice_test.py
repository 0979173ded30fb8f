"""Advice names the real cause of the ordinary mistakes, in an operator's words."""

import json
import os
import re
import socket
import subprocess
import unittest
from pathlib import Path

from harness import ROOT, Case, Daemon, eventually, needs, syncline
from source_texts import texts_in

CPP_NAME = re.compile(r"[A-Za-z]::[a-z]|\w\(\)|\b[a-z]+_[a-z_]+\b")
# Names of data types, of members in JSON, and of errors, which operators use too.
KNOWN_NAME = re.compile(
    r"\b(\w+_(counter|set|map|register|flag)|all_keys|jwks_uri|wrong_cluster|invalid_argument)\b|SYNCLINE_\w+"
    r"|\b(dry_run|last_copy|without_files|put_if_absent)\b"  # Parameters of requests.
    r"|\b(all_words|include_docs)\b"  # A function of SQL, and a parameter of CouchDB.
    r"|'code': '\w+'|finding=\"\w+\""  # The code of a finding.
    r"|\bpg_stat_activity\b"  # A view of PostgreSQL.
)
# Parts of the messages that no daemon gives, because it has no such option or never makes such a call.
ONLY_FOR_PROGRAMMERS = [
    *("tick_interval", "backoff_max", "write_queue_bytes_max", "peers_max", "device_changes_per_second"),
    *("idle_interval", "forget_after must", "function check_hub", "function choose_proxy"),
    *("push_interval", "bootstrap_after must", "resolve_timeout must", "rebalance_interval must"),
    *("check_token", "wait_until_synced()", "give_rights threw", "std::exception", "write_json: "),
    *("call wait_for() first", "SessionSetup::front", "can't follow append()"),
    *("cast it to std::int64_t", "WireLimits::", "a FeatureMessage", "on trial: call", "needs_details threw"),
    *("raise events_max", "after fork() or daemon()", "RecordStore::commit() threw", "give_rights called"),
    *("host_runs forbids", "wouldn't read back as it was saved"),
]


def is_sentence(text):
    """Tells messages from SQL, scripts and lists of names."""
    has_word = re.search(r"\b(the|a|an|is|isn't|be|with|no|not|of|to|first|threw|call|use)\b", text)
    return has_word and " " in text and not re.search("SELECT|PRAGMA|CREATE|INSERT|DELETE|UPDATE", text)


class Words(unittest.TestCase):
    def test_no_message_reaches_an_operator_with_a_name_of_cpp(self):
        wording = ROOT / "service/status/wording.cc"
        table = list(texts_in(wording))
        first = table.index("set NodeOptions::security here, too")
        table = table[first:]
        phrases = dict(zip(table[::2], table[1::2], strict=True))
        folders = "crdt wire sync store net query service".split()
        files = [
            file for name in folders for file in (ROOT / name).rglob("*") if file.suffix in (".cc", ".h")
        ]
        texts = [
            (file, text) for file in files if file != wording for text in texts_in(file) if is_sentence(text)
        ]
        self.assertGreater(len(texts), 500)
        wrong = []
        for file, text in texts:
            for phrase, replacement in phrases.items():
                text = text.replace(phrase, replacement)
            if CPP_NAME.search(KNOWN_NAME.sub("", text)) and not any(
                part in text for part in ONLY_FOR_PROGRAMMERS
            ):
                wrong.append(f"{file.relative_to(ROOT)}: {text}")
        self.assertEqual(wrong, [], "add words for these to service/status/wording.cc")


def keys(*words, folder="."):
    return subprocess.run(
        ["syncline-keys", *words], check=True, capture_output=True, text=True, cwd=folder
    ).stdout


def certified(name, folder="."):
    own = f"{folder}/{name}"
    return f"--authority {folder}/authority.pem --certificate {own}.pem --key {own}.key".split()


class Mistakes(Case):
    def setUp(self):
        super().setUp()
        self.count = 0
        keys("secret", "one")
        keys("authority", "default")
        keys("node", "localhost")
        keys("node", "edge")
        Path("tokens.txt").write_text(keys("token", "till"))
        Path("policy.txt").write_text("other * write\n")
        self.hub = certified("localhost") + ["--tokens", "tokens.txt", "--policy", "policy.txt"]

    def spawn(self, *words, **more):
        with open("log", "a") as log:
            return super().spawn(*words, stderr=log, **more)

    def daemon(self, *options):
        self.count += 1
        return Daemon(self, f"d{self.count}", *options)

    def assertAdvises(self, daemon, cause, advice):
        def found():
            findings = json.loads(syncline("doctor", "--json", "--data", daemon.folder).stdout)["findings"]
            return [each for each in findings if re.search(f"(away|refused) .*({cause})", each["what"])]

        finding = eventually(found)[0]
        self.assertIn(advice, finding["advice"])
        self.assertNotIn("its port is open", finding["advice"])
        shown = str(finding) + syncline("status", "--data", daemon.folder).stdout + Path("log").read_text()
        self.assertNotRegex(KNOWN_NAME.sub("", shown), CPP_NAME)

    def test_a_wrong_secret(self):
        keys("secret", "other")
        a = self.daemon("--secret", "one")
        b = self.daemon("--secret", "other", "--join", a.address)
        self.assertAdvises(b, "the secrets probably differ", "different secrets")
        self.assertAdvises(a, "this node's secret", "different secrets")

    def test_a_secret_on_one_side(self):
        for first, second in (["--secret", "one"], []), ([], ["--secret", "one"]):
            a = self.daemon(*first)
            for each in self.daemon(*second, "--join", a.address), a:
                self.assertAdvises(each, "encrypt.*--secret", "Only one of the daemons encrypts")

    def test_a_secret_against_certificates(self):
        a = self.daemon(*certified("edge"))
        self.assertAdvises(
            self.daemon("--secret", "one", "--join", a.address), "secret", "certificates instead of"
        )

    def test_a_wrong_cluster(self):
        a = self.daemon()
        for each in self.daemon("--cluster", "other", "--join", a.address), a:
            self.assertAdvises(each, "cluster", "the same --cluster")

    def test_a_wrong_authority(self):
        os.mkdir("other")
        keys("authority", "default", folder="other")
        keys("node", "edge", folder="other")
        a = self.daemon(*certified("localhost"))
        for each in self.daemon(*certified("edge", "other"), "--join", a.address), a:
            self.assertAdvises(each, "certificate|CA", "from another authority")

    @needs("openssl")
    def test_an_expired_certificate(self):
        request = "openssl x509 -in edge.pem -x509toreq -key edge.key -copy_extensions copy"
        signing = "openssl x509 -req -copy_extensions copy -CA authority.pem -CAkey authority.key"
        # Each version of OpenSSL takes only one of these.
        periods = "-days -1", "-not_before 20200101000000Z -not_after 20210101000000Z"
        command = " || ".join(f"{request} | {signing} {period}" for period in periods)
        signed = subprocess.run(command, shell=True, check=True, capture_output=True)
        Path("edge.pem").write_bytes(signed.stdout)
        a = self.daemon(*certified("localhost"))
        self.assertAdvises(
            self.daemon(*certified("edge"), "--join", a.address), "expired", "Renew this daemon's"
        )
        self.assertAdvises(a, "expired", "Renew the peer's")

    def test_a_wrong_token(self):
        keys("token", "unlisted")
        hub, without_tokens = self.daemon(*self.hub), self.daemon(*certified("edge"))
        for address, token, cause, advice in [
            (hub.address, "unlisted", "token", "add its line to the hub's --tokens"),
            (f"wss://localhost:{hub.port}", "unlisted", "token", "add its line to the hub's --tokens"),
            (hub.address, "till", "policy", "the hub's --policy"),
            (f"wss://localhost:{hub.port}", "till", "policy", "the hub's --policy"),
            (without_tokens.address, "till", "certificate required", "give the hub --tokens"),
        ]:
            device = self.daemon(
                "--attach", address, "--authority", "authority.pem", "--token-file", f"{token}.token"
            )
            self.assertAdvises(device, cause, advice)

    def test_the_port_for_http_as_a_peer(self):
        plain, secured = self.daemon(), self.daemon(*self.hub)
        for daemon, options, cause in [
            (plain, [], "answers with HTTP"),
            (plain, ["--secret", "one"], "answers with HTTP"),
            (secured, certified("edge"), "answers with HTTP"),
            (secured, ["--secret", "one"], "secret"),
            (secured, [], "reset|closed"),
        ]:
            self.assertAdvises(self.daemon(*options, "--join", f"127.0.0.1:{daemon.port}"), cause, "--http")

    def test_nothing_listens(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        daemon = self.daemon("--join", f"127.0.0.1:{closed.getsockname()[1]}")
        self.assertAdvises(daemon, "connection refused", "Nothing listens at this address")

    def test_a_wrong_url(self):
        plain, secured = self.daemon(), self.daemon(*self.hub)
        for words, advice in [
            ([f"http://{plain.address}"], "the port of its --http"),
            ([secured.url.replace("https", "http")], "https:// if it has tokens"),
            ([secured.url], "--authority"),
            ([secured.url, "--authority", "authority.pem"], "SYNCLINE_TOKEN"),
        ]:
            self.assertIn(advice, syncline("status", "--url", *words).stderr)
        self.assertAdvises(plain, "asks for HTTP", "the address of --http")

    def test_refusals_name_commands(self):
        daemon = self.daemon()
        for words, advice in [
            ("get shop k --fresh 1s", "syncline members"),
            ("members add 7", "syncline members shows"),
        ]:
            self.assertIn(advice, syncline("--data", daemon.folder, *words.split()).stderr)


unittest.main()

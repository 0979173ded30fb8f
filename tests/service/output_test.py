"""What all commands promise about their output: one JSON document, and no raw control character."""

import http.server
import json
import os
import re
import subprocess
import threading
import unittest
from pathlib import Path

from harness import PATIENCE, Case, Daemon, eventually, read_line, syncline

CONTROLS = "\x1b\x07\r\x7f\x9b\u202e\u2066\u200f"
ODD = f"odd{CONTROLS}\nforged"
# Arguments for the words of a usage. Any other word stands for itself.
ARGUMENTS = {"KEYSPACE": "shop", "SOURCE": "shop", "JSON": "1", "NUMBER": "1", "SQL": "SELECT key FROM keys"}


def commands():
    """Returns the name, the words of the usage, and the help of each command."""
    listed = syncline("help").stdout.split("\ncommands\n")[1].split("\nexit status\n")[0]
    names = re.findall(r"^  ([a-z-]+(?: [a-z-]+(?= ))?)", listed, re.M)
    assert {"status", "doc get", "completion", "help"} <= set(names), names
    helps = {name: syncline("help", *name.split()).stdout for name in names}
    return [(name, text.split("\n")[0].split(name, 1)[1].split(), text) for name, text in helps.items()]


def arguments_for(usage, values):
    """Returns the arguments that a command needs, and the optional ones for which `values` has one."""
    words = [(word.strip("[]."), "[" in " ".join(usage[: i + 1])) for i, word in enumerate(usage)]
    return [values.get(word, word) for word, is_optional in words if not is_optional or word in values]


def run(*words):
    return subprocess.run(["syncline", *words], input=b"", capture_output=True, timeout=PATIENCE)


class Help(Case):
    def test_it_begins_with_the_daily_commands_and_has_each_command_once(self):
        first = syncline("--help").stdout.split("\ncommands\n")[1].split("\n\n")[0]
        self.assertLess(len(first.splitlines()), 15)
        self.assertIn("doc put", first)
        in_manual = re.findall(r"^\\fB([a-z][a-z -]*)\\fR", syncline("manual").stdout, re.M)
        self.assertCountEqual([name for name, _, _ in commands()], in_manual)


class OneDocument(Case):
    def test_each_command_prints_one_document_or_says_that_it_prints_lines(self):
        daemon = Daemon(self, "a")
        daemon.cli("put", "shop", "other", "1")
        for name, usage, text in commands():
            arguments = arguments_for(usage, ARGUMENTS | {"ADDRESS": daemon.address})
            empty = arguments_for(usage, {"KEYSPACE": "none", "ADDRESS": daemon.address})
            tries = [
                ["--no-such-option"],
                ["--data", "nowhere", *arguments],
                ["--data", "a", *["x"] * 9, "--ttl"],
            ]
            if not re.search(r"^(?!With --live).*--json prints lines", text, re.M):
                tries += [["--data", "a", *arguments], ["--data", "a", *empty]]
            for words in tries:
                with self.subTest(command=name, words=words):
                    done = run(*name.split(), "--json", *words)
                    answer = json.loads(done.stdout)
                    if done.returncode > 1:
                        self.assertLessEqual({"error", "detail"}, set(answer))

    def test_a_mistake_before_the_command_is_a_document_too(self):
        for done in syncline("--json"), syncline("putt", "--json"), syncline("get", SYNCLINE_JSON="1"):
            self.assertEqual(json.loads(done.stdout)["error"], "invalid_argument")
        self.assertEqual(syncline("putt", "--", "--json").stdout, "")

    def test_a_list_of_no_or_many_pages_is_one_document(self):
        daemon = Daemon(self, "a")
        records = [{"id": f"k{i}", "text": "x" * 50_000} for i in range(100)]
        daemon.cli("import", "shop", "--key-member", "id", stdin=json.dumps(records))
        for words, member in (["list"], "keys"), (["doc", "list"], "documents"):
            self.assertGreater(daemon.cli(*words, "shop").count("KEY  "), 1)
            answer = json.loads(daemon.cli(*words, "shop", "--json"))
            self.assertEqual((len(answer[member]), answer["next"]), (100, None))
            self.assertEqual(
                daemon.cli(*words, "shop", "none", "--json"), f'{{"{member}":{{}},"next":null}}\n'
            )

    def test_a_failure_after_the_first_page_is_part_of_the_document(self):
        class OnePage(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                fails = "after=" in self.path
                self.send_response(503 if fails else 200)
                self.end_headers()
                page = {"keys": {"a": {"type": "lww_register", "value": 1}}, "next": "a"}
                self.wfile.write(
                    json.dumps({"error": "closed", "detail": "it stops"} if fails else page).encode()
                )

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), OnePage))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        url = f"http://127.0.0.1:{server.server_port}"
        listed, exported = (syncline(name, "shop", "--json", "--url", url) for name in ("list", "export"))
        self.assertEqual((listed.returncode, exported.returncode), (2, 2))
        answer = json.loads(listed.stdout)
        self.assertEqual((list(answer["keys"]), answer["next"], answer["error"]), (["a"], "a", "closed"))
        self.assertEqual(json.loads(exported.stdout)["$error"]["error"], "closed")
        Daemon(self, "a").cli("import", "shop", stdin=exported.stdout, status=2)


class TextStaysText(Case):
    def assertHarmless(self, output):
        text = output.decode()  # Fails for bytes that aren't UTF-8.
        self.assertTrue(text.replace("\n", "").isprintable(), repr(text))
        self.assertNotRegex(text, r"(?m)^forged")

    def test_no_command_prints_a_control_character(self):
        daemon = Daemon(self, "a", "--cluster", ODD)
        daemon.cli("put", ODD, ODD, json.dumps(ODD))
        daemon.cli("doc", "put", ODD, ODD + "2", json.dumps({ODD: ODD}))
        daemon.cli("members", "add", "0123456789abcdef", ODD)
        daemon.cli("voters", "agreed/" + ODD, "--found")
        for name, usage, text in sorted(
            commands(), key=lambda each: not re.search("get|list|export|query", each[0])
        ):
            if name in ("serve", "watch"):
                continue
            for odd in ODD, ODD + "2", os.fsdecode(b"odd\xff\x9b\nforged"):
                values = {word.strip("[]."): odd for word in usage if "[" not in word and word != "--"}
                values |= {
                    "KEYSPACE": ODD,
                    "SOURCE": ODD,
                    "SQL": "SELECT * FROM keys",
                    "ADDRESS": "127.0.0.1:" + odd,
                }
                for more in [[], ["--json"]] if "--json" in text else [[]]:
                    place = ["--data", "a"] if "--data" in text else []
                    with self.subTest(command=name, odd=odd, more=more):
                        done = run(*name.split(), *place, *more, *arguments_for(usage, values))
                        self.assertHarmless(done.stdout + done.stderr)

    def test_json_keeps_its_meaning(self):
        daemon = Daemon(self, "a")
        daemon.cli("put", "shop", ODD, json.dumps(ODD))
        form = {"type": "lww_register", "value": ODD}
        self.assertEqual(json.loads(daemon.cli("get", "shop", ODD)), ODD)
        self.assertEqual(json.loads(daemon.cli("list", "shop").split("lww_register")[1]), ODD)
        self.assertEqual(json.loads(daemon.cli("list", "shop", "--json"))["keys"], {ODD: form})
        self.assertEqual(json.loads(daemon.cli("export", "shop")), {ODD: form})
        self.assertHarmless(daemon.cli("get", "shop", ODD, "--writes").encode())
        event = daemon.cli("watch", "shop", "--exec", "cat; false", status=2)
        self.assertHarmless(event.encode())
        self.assertEqual(json.loads(event)["keys"], {ODD: form})
        watch = self.spawn("syncline", "--data", "a", "watch", "shop")
        self.assertEqual(read_line(watch), "# snapshot\n")
        line = read_line(watch)
        self.assertHarmless(line.encode())
        self.assertEqual(json.loads(line.split(" = ")[1]), ODD)

    def test_the_log_the_first_line_and_findings_have_no_control_character(self):
        places = ["--data", ODD, "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--cluster", ODD]
        with open("log", "wb") as log:
            ready = read_line(self.spawn("syncline", "serve", *places, stderr=log))
        self.assertHarmless(ready.encode())
        peer = Daemon(self, "b", "--join", ready.split()[-1])
        eventually(lambda: b"stranger refused" in Path("log").read_bytes())
        eventually(lambda: b"wrong_cluster" in run("doctor", "--data", "b").stdout)
        peer.cli("doctor", status=1)
        self.assertHarmless(Path("log").read_bytes())
        for folder in ODD, "b":
            self.assertHarmless(
                run("doctor", "--data", folder).stdout + run("status", "--data", folder).stdout
            )

    def test_labels_of_metrics_have_no_control_character_and_stay_distinct(self):
        a, b = self.pair()
        names = ["k" + control for control in CONTROLS] + ["k?", r"k\u001b", "$base64:axs="]
        for name in names:
            a.update({"counter": "n", "add": 1}, keyspace=name)
        a.cli("status", "--wait-equal", "50s")
        text = a.ask("GET", "/metrics").body
        self.assertHarmless(text.encode())
        self.assertEqual(len(set(re.findall(r"^syncline_peer_lacks_changes{.*}", text, re.M))), len(names))
        self.assertIn('keyspace="$base64:axs="', text)

    def test_syncline_keys_prints_no_control_character(self):
        for words in ["secret", ODD], ["secret", ODD], ["show", ODD + "2"], [ODD], ["check", ODD, ODD, ODD]:
            done = subprocess.run(["syncline-keys", *words], capture_output=True)
            self.assertIn(b"odd", done.stderr)
            self.assertHarmless(done.stdout + done.stderr)


unittest.main()

"""Replays the commands and `curl` lines of the manual of release 0.8 against today's programs.

Only addresses are replaced: each daemon listens on loopback, on ports that the kernel picks.
"""

import json
import re
import shlex
import shutil
import subprocess
import unittest
from pathlib import Path

from harness import PATIENCE, Case, Daemon, eventually, needs, read_line, syncline

RELEASE = Path(__file__).resolve().parent / "79eb2261/commands"


def blocks_of(page):
    return re.findall(r"```sh\n(.*?)```", (RELEASE / f"{page}.txt").read_text(), re.DOTALL)


def pattern_of(shown):
    """Returns the pattern of an answer in the manual. Dots stand for any text; objects may gain fields."""
    pattern = re.escape(shown).replace(r"\.\.\.", ".*")
    pattern = re.sub(r'(?<=[{,])(?="\w+":)', lambda _: r'(?:"\w+":.*,)?', pattern)
    return "^" + pattern.replace(r"\}", r'(?:,?"\w+":.*)?\}') + "$"


def options_in(text):
    return set(re.findall(r"--[a-z][a-z0-9-]*", text))


class Commands(Case):
    def setUp(self):
        super().setUp()
        self.addresses = {"hub.example": "localhost"}

    def localised(self, text):
        for shown in sorted(self.addresses, key=len, reverse=True):
            text = text.replace(shown, self.addresses[shown])
        return text

    def serve(self, line):
        """Starts the daemon of a line, and notes which addresses it has instead of those in the manual."""
        words = shlex.split(line.rstrip(" &"))
        ports = {}
        for option, port in (("--listen", "7946"), ("--http", "7947")):
            if option in words:
                at = words.index(option)
                port = words[at + 1].split(":")[-1]
                del words[at:at + 2]
            ports[option] = port
        process = self.spawn(*map(self.localised, words), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0")
        started = read_line(process)
        self.addresses[f"127.0.0.1:{ports['--listen']}"] = started.split()[-1]
        http = re.search(r"https?://[^:]+:(\d+)", started)[1]
        for host, here in (("127.0.0.1", "127.0.0.1"), ("hub.example", "localhost")):
            self.addresses[f"{host}:{ports['--http']}"] = f"{here}:{http}"

    def bash(self, script):
        words = ["bash", "-e", "-c", self.localised(script)]
        done = subprocess.run(words, capture_output=True, text=True, timeout=2 * PATIENCE)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def replay(self, block):
        """Runs a block, in which each command must succeed, and returns what it printed."""
        printed = ""
        for part in re.split(r"^(syncline serve .*)$", block.replace("\\\n", ""), flags=re.MULTILINE):
            if part.startswith("syncline serve "):
                self.serve(part)
            else:
                printed += self.bash(part)
        return printed

    @needs("curl")
    def test_each_curl_line_prints_what_the_page_said(self):
        daemon = Daemon(self, "syncline-data")
        self.addresses |= {"localhost:7947": f"localhost:{daemon.port}", "127.0.0.1:8946": daemon.address}
        script = "".join(blocks_of("http"))
        # Streams end by --max-time, which curl reports as a failure.
        lines = [line for line in self.bash(f"set +e\n{script}\ntrue").splitlines() if line]
        shown = re.findall(r"^# (.*)", script, re.MULTILINE)
        self.assertGreater(len(shown), 20)
        for line, expected in zip(lines, shown, strict=True):
            self.assertRegex(line, pattern_of(expected))

    @needs("curl")
    def test_two_daemons_on_one_machine(self):
        paid = '{"lines":["tea","jam","tea"],"status":"paid"}\n'
        self.assertTrue(self.replay(blocks_of("daemon")[0]).endswith(paid))

    def test_peers_with_a_secret(self):
        make_secret, serve = blocks_of("security")[0].split("\n", 1)
        self.replay(make_secret)
        first = Daemon(self, "first", "--secret", "shop.secret")
        first.cli("bootstrap")
        first.cli("put", "shop", "greeting", '"hello"')
        self.addresses["first-machine,second-machine"] = first.address
        self.replay(serve)
        eventually(lambda: syncline("--data", "syncline-data", "get", "shop", "greeting").returncode == 0)

    def test_callers_with_a_token(self):
        start, call = blocks_of("daemon")[1].split("\n\n")
        self.replay(f"{start}\nsyncline bootstrap\n{call}")
        self.assertEqual(syncline("--data", "syncline-data", "get", "shop", "greeting").stdout, '"hello"\n')

    def test_keys_and_the_policy(self):
        shutil.copy(RELEASE / "policy.txt", "policy.txt")
        printed = self.replay("".join(blocks_of("security")[1:]))
        self.assertIn("certificate of corner-shop/till-1, expires", printed)
        self.assertTrue(printed.endswith("write (line 2)\n"), printed)
        self.assertIn("phone/ada", Path("tokens.txt").read_text())
        self.assertIn("none (line 4)", self.bash("syncline-keys check policy.txt phone/ada orders; true"))
        self.bash("syncline-keys device phone/eve --formerly phone/eva")
        for name in ("till-1.key", "phone-ada.token", "phone-bob.pem", "phone-eve.key"):
            self.assertTrue(Path(name).exists(), name)

    def test_the_commands_that_the_tables_name(self):
        a, b = self.pair()
        a.cli("put", "shop", "cart", '["apples"]', "--type", "or_set")
        a.cli("add", "shop", "sold", "2")
        a.cli("update", "shop", stdin='[{"counter":"sold","add":1}]')
        a.cli("import", "copy", stdin=a.cli("export", "shop"))
        self.assertEqual(a.cli("get", "copy", "sold"), "3\n")
        a.cli("erase", "shop", "cart")
        a.cli("get", "shop", "cart", status=1)
        self.assertRegex(a.cli("list", "shop"), r"sold +pn_counter +3")
        watch = self.spawn("syncline", "--data", "a", "watch", "shop", "--json")
        self.assertEqual(json.loads(read_line(watch))["event"], "snapshot")
        a.cli("voters", "agreed/jobs", "--found")
        fence = a.cli("hold", "agreed/jobs", "leader", "--", "printenv", "SYNCLINE_FENCE")
        self.assertGreater(int(fence), 0)
        a.cli("members", "add", "0123456789abcdef", "till")
        self.assertIn("till", a.cli("members"))
        a.cli("members", "remove", "0123456789abcdef")
        a.cli("join", b.address)
        a.cli("status", "--wait-equal", "1m")
        for words in (["scrub"], ["reload"], ["backup", "backup.db"], ["forget", b.address]):
            a.cli(*words)
        self.assertGreater(Path("backup.db").stat().st_size, 0)
        Daemon(self, "alone").cli("doctor")

    def test_no_command_and_no_option_is_missing(self):
        lines = re.findall(r"^([a-z -]+):(.*(?:\n .*)*)", (RELEASE / "options.txt").read_text(), re.MULTILINE)
        self.assertEqual(len(lines), 76)
        options = {}
        for command, words in lines:
            options[command] = {each for word in words.split() for each in options.get(word, [word])}
            with self.subTest(command):
                now = syncline("help", *command.split())
                self.assertEqual(now.returncode, 0, now)
                self.assertEqual(options[command] - options_in(now.stdout), set())
        before, now = (RELEASE / "syncline-keys_help.txt").read_text(), self.bash("syncline-keys --help")
        for word in options_in(before) | set(re.findall(r"syncline-keys \w+", before)):
            self.assertIn(word, now)


unittest.main()

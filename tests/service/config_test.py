"""The configuration file and the log of the daemon."""

import datetime
import json
import os
import re
import resource
import signal
import socket
import subprocess
import unittest
from pathlib import Path

from harness import PATIENCE, ROOT, Case, Daemon, eventually, read_line, syncline

PORTS = 'http = "127.0.0.1:0"\nlisten = "127.0.0.1:0"\n'
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"


def keys(*words, folder="."):
    return subprocess.run(
        ["syncline-keys", *words], check=True, capture_output=True, text=True, cwd=folder
    ).stdout


def check(text, *words, **variables):
    Path("hub.toml").write_bytes(text if isinstance(text, bytes) else text.encode())
    return syncline("config", "check", "hub.toml", *words, **variables)


class Served(Case):
    def serve(self, *words, **variables):
        """Starts a daemon that logs to the file `log`, and returns it with its first line."""
        with open("log", "w") as log:
            process = self.spawn("syncline", "serve", *words, stderr=log, env=os.environ | variables)
        return process, read_line(process)

    def stop(self, process):
        process.terminate()
        self.assertEqual(process.wait(PATIENCE), 0)
        return Path("log").read_text()


class Configuration(Served):
    def test_a_file_alone_starts_a_daemon_and_its_paths_start_beside_it(self):
        os.mkdir("etc,1")
        keys("secret", "etc,1/shop.secret")
        Path("etc,1/sales.json").write_text(
            '{"keyspaces": "shop", "tables": {"orders": {"columns": ["due"]}}}'
        )
        peer = Daemon(self, "b", "--cluster", "shop", "--secret", "etc,1/shop.secret")
        Path("etc,1/hub.toml").write_text(
            f'{PORTS}cluster = "shop"\ndata = "store"\nsecret = "shop.secret"\njoin = ["{peer.address}"]\n'
            'attach = []\ntables = ["sales.json"]\nmemory-mib = 16\nquery-timeout = "50s"\n'
            "behind-proxy = false\n"
        )
        _, ready = self.serve("--config", "etc,1/hub.toml")
        self.assertIn("with data in etc,1/store,", ready)
        peer.cli("doc", "put", "shop", "order/1", '{"due":7}')
        query = ["query", "sales", "SELECT due FROM orders", "--csv"]
        eventually(lambda: syncline(*query, SYNCLINE_CONFIG="etc,1/hub.toml").stdout == "due\n7\n")

    def test_flags_win_against_variables_and_both_against_the_file(self):
        Path("hub.toml").write_text(PORTS + 'cluster = "file"\ndata = "file"\nbehind-proxy = true\n')
        variables = {
            "SYNCLINE_DATA": "variable",
            "SYNCLINE_CLUSTER": "variable",
            "SYNCLINE_BEHIND_PROXY": "0",
        }
        self.serve("--cluster", "flag", SYNCLINE_CONFIG="hub.toml", **variables)
        self.assertEqual(
            json.loads(syncline("status", "--json", "--data", "variable").stdout)["cluster"], "flag"
        )
        self.assertIn(
            "hub.toml, line 4: data is overruled by --data or SYNCLINE_DATA", Path("log").read_text()
        )

    def test_a_variable_that_would_be_ignored_is_refused(self):
        Path("hub.toml").write_text(PORTS)
        for name, value, advice in (
            ("SYNCLINE_EPHEMERAL", "yes", "1 or true"),
            ("SYNCLINE_POLCY", "policy", "write SYNCLINE_POLICY"),
            ("SYNCLINE_SECRET_FILE", "secret", "write SYNCLINE_SECRET,"),
            ("SYNCLINE_DAAT", "store", "write SYNCLINE_DATA"),
            ("syncline_cluster", "shop", "write SYNCLINE_CLUSTER"),
        ):
            for command in ("serve", "--config"), ("config", "check"):
                refused = syncline(*command, "hub.toml", **{name: value})
                self.assertEqual(refused.returncode, 2, name)
                self.assertIn(advice, refused.stderr)
        others = ("PORT", "HTTP_PORT", "PEERS_SERVICE_HOST", "PORT_7947_TCP", "TOKEN", "URL", "DATA_DIR")
        variables = {f"SYNCLINE_{name}": "x" for name in others}
        self.assertEqual(syncline("config", "check", "hub.toml", "--data", "x", **variables).returncode, 0)

    def test_each_option_of_serve_can_stand_in_the_file_and_has_a_type(self):
        names = re.findall(r"^  --(\S+)", syncline("help", "serve").stdout, re.M)
        self.assertIn("jwt-access-claim", names)
        for name in set(names) - {"config"}:
            self.assertRegex(
                check(f"\n{name} = 1.5").stderr, f"hub.toml, line 2: {name} takes .*, not a fraction"
            )

    def test_a_prefix_of_keyspaces_may_end_with_a_star(self):
        a = Daemon(self, "a")
        for keyspace in "other", "shop1":
            a.cli("put", keyspace, "k", "1")
        b = Daemon(self, "b", "--keyspaces", "shop*", "--join", a.address)
        eventually(lambda: b.keys(keyspace="shop1"))
        self.assertEqual(b.keys(keyspace="other"), {})

    def test_peers_max_limits_the_linked_hubs(self) -> None:
        for wrong in 0, -1, 65537:
            self.assertIn("line 1: peers-max takes", check(f"peers-max = {wrong}").stderr)
        self.assertEqual(check("peers-max = 1").returncode, 0)
        a = Daemon(self, "a", "--config", "hub.toml")
        for name in "bc":
            Daemon(self, name, "--join", a.address, "--peers-max", "1000")
        refused = re.compile(r"(?m)^syncline_links_refused_total [1-9]")
        eventually(lambda: refused.search(a.ask("GET", "/metrics").body))

    def test_only_a_device_takes_intervals_for_pushes_and_idle_links(self) -> None:
        limits = ("push-interval", "2s"), ("idle-interval", "19h"), ("rebalance-interval", "25h")
        for option, too_long in limits:
            self.assertIn(f"line 1: {option} is for devices", check(f'{option} = "1s"').stderr)
            refused = check(f'{option} = "{too_long}"\nattach = ["127.0.0.1:1"]')
            self.assertIn(f"line 1: {option} takes at most", refused.stderr)
        taken = check('push-interval = "250ms"\nidle-interval = "5s"\nattach = ["127.0.0.1:1"]')
        self.assertEqual(taken.returncode, 0, taken.stderr)

    def test_a_lookup_needs_some_time(self) -> None:
        self.assertIn("line 1: resolve-timeout takes 1ms to 24h", check('resolve-timeout = "0s"').stderr)
        self.assertEqual(check('resolve-timeout = "1m"').returncode, 0)

    def test_a_proxy_on_another_machine_needs_its_own_option_and_tokens(self) -> None:
        Path("policy.txt").write_text("ada notes read\n")
        Path("tokens.txt").touch()
        http, tokens = 'http = "0.0.0.0:0"\n', 'policy = "policy.txt"\ntokens = "tokens.txt"\n'
        self.assertIn("--behind-remote-proxy", check(http + tokens + "behind-proxy = true").stderr)
        self.assertIn("everybody write", check(http + "behind-remote-proxy = true").stderr)
        self.assertEqual(check(http + tokens + "behind-remote-proxy = true").stderr, "")

    def test_a_part_of_a_file_name_blames_no_other_line(self):
        Path("shop.json").write_text("{")
        Path("policy.txt").write_text("user:* notes read\n")
        done = check(
            'log-format = "json"\nbehind-proxy = true\npolicy = "policy.txt"\njwt-keys = "shop.json"\n'
            'jwt-issuer = "https://login.example"\njwt-audience = "shop"\n'
        )
        self.assertEqual(re.findall(r"see (\S+) in hub.toml", done.stderr), ["jwt-keys"])

    def test_each_mistake_names_its_line_and_starts_nothing(self):
        for line, message in [
            ('clustr = "a"', 'no option "clustr": did you mean "cluster"?'),
            ("memory_mib = 64", 'did you mean "memory-mib"?'),
            ('SYNCLINE_JOIN = "a"', 'did you mean "join"?'),
            ('data-dir = "a"', 'did you mean "data"?'),
            ("[colours]", 'no option "colours": see syncline help serve'),
            ('config = "other.toml"', 'no option "config"'),
            ('"\\u001b[2J" = 1', r'no option "\u001b[2J"'),
            ('memory-mib = "64"', "takes a whole number without quotes, not a text"),
            ("memory-mib = 4", "takes a number from 8 on"),
            ("memory-mib = -1", "takes a number from 8 on"),
            ('sql-for-users = "yes"', "takes true or false"),
            ("query-timeout = 5", "takes a duration"),
            ('query-timeout = "5 s"', "takes a duration"),
            ('query-timeout = "1h"', "takes 1ms to 5m"),
            ('log-level = "loud"', "takes debug, info, warning or error"),
            ('log-format = "xml"', "takes text, plain or json"),
            ("join = [7946]", "this item is a number"),
            ('join = ["localhost:port"]', "join is wrong"),
            ('listen = "0.0.0.0:0"', "there is no encryption"),
            ('listen = ["127.0.0.1:0"]', "takes a text in quotes, not a list"),
            ('http = "localhost"', "http is wrong"),
            ('allow-origin = ["https://shop.example/"]', "takes origins like"),
            ('user = "ada"', "needs --token-file"),
            ('data = ""', "is empty"),
            ('data = "~/store"', "write the whole path"),
            ('data = "a\\u0000b"', "U+0000"),
            ('tables = ["missing.json"]', "can't be read"),
            ("cluster = shop", "with the quotes"),
            ("cluster = \u201cshop\u201d", "straight quotes"),
            ('cluster\u00a0= "shop"', "invisible character"),
            ('data = "C:\\data"', "backslash twice"),
            ('cluster = "shop', "isn't TOML"),
            ("a." * 100_000 + "a = 1", "nested more than 16 deep"),
            ("a = " + "[" * 100_000, "nested more than 16 deep"),
        ]:
            for done in check(f"# A hub.\n\n{line}\n"), syncline("serve", "--config", "hub.toml"):
                self.assertEqual((done.returncode, done.stdout), (2, ""), line[:40])
                self.assertIn("hub.toml, line 3", done.stderr)
                self.assertIn(message, done.stderr)
        self.assertEqual(os.listdir(), ["hub.toml"])

    def test_the_check_reads_the_files_that_the_options_name(self):
        keys("authority", "default")
        keys("node", "localhost")
        keys("device", "till")
        Path("tokens.txt").write_text(keys("token", "shop"))
        Path("policy.txt").write_text("shop * write\n")
        Path("_sales.json").write_text('{"keyspaces": "shop", "tables": {"orders": {"columns": ["due"]}}}')
        good = 'authority = "authority.pem"\ncertificate = "localhost.pem"\nkey = "localhost.key"\n'
        good += 'tokens = "tokens.txt"\npolicy = "policy.txt"\n'
        self.assertEqual(check(good).stdout, "hub.toml is valid.\n")
        for text, message in [
            (good.replace("localhost.key", "till.key"), "doesn't belong .* see key in hub.toml, line 3"),
            (good.replace("policy.txt", "gone.txt"), "No such file .* see policy in hub.toml, line 5"),
            (good.replace("localhost", "till").split("tokens")[0], "certificate of a device.* line 2"),
            (good + 'cluster = "other"', "is for cluster 'default', not 'other'.* line 6"),
            (good + 'secret = "shop.secret"', "either a secret or certificates.* line 6"),
            (good + 'http-certificate = "gone.pem"\nhttp-key = "till.key"', "gone.pem.* line 6"),
            ('http = "0.0.0.0:0"', "would let everybody write.* line 1"),
            ('cluster = ""', "the name of its cluster.* line 1"),
            ('tables = "_sales.json"', "must not begin with _.* line 1"),
        ]:
            self.assertRegex(check(text).stderr, message)

    def test_an_error_names_no_setting_whose_value_is_one_of_its_words(self):
        Path("app.json").write_text('{"shop": {"keys": {"k": {"write": ["editor"]}}}}')
        error = check('data = "role"\ncluster = "shop"\nrules = "app.json"').stderr
        self.assertEqual(error.partition("; see ")[2], "rules in hub.toml, line 3\n")

    def test_the_check_binds_dials_and_writes_nothing(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        taken.setblocking(False)
        address = f'"127.0.0.1:{taken.getsockname()[1]}"'
        done = check(f'data = "store"\nhttp = {address}\nlisten = {address}\njoin = [{address}]', "--json")
        self.assertEqual(
            json.loads(done.stdout), {"file": "hub.toml", "valid": True, "overruled": [], "warnings": []}
        )
        self.assertRaises(BlockingIOError, taken.accept)
        self.assertEqual(os.listdir(), ["hub.toml"])

    def test_the_file_means_the_same_however_it_was_saved(self):
        text = '# Caf\u00e9\n\nsecret = "caf\u00e9 \u0436.secret"\n'
        keys("secret", "caf\u00e9 \u0436.secret")
        for encoding in "utf-8", "utf-8-sig", "utf-16":
            for end in "\n", "\r\n", "\r":
                self.assertEqual(check(text.replace("\n", end).encode(encoding)).stderr, "")
                self.assertIn(
                    "line 4: there", check((text + "x = 1").replace("\n", end).encode(encoding)).stderr
                )
        self.assertIn("line 2: this isn't UTF-8", check(b"\n" + text.encode("latin-1", "replace")).stderr)
        self.assertIn("save the whole file as UTF-8", check(text.encode("utf-16-le")).stderr)

    def test_a_file_that_is_missing_or_too_large_is_refused(self):
        self.assertEqual(check("#" * 2**20).returncode, 0)
        self.assertIn("more than 1 MiB", check("#" * (2**20 + 1)).stderr)
        self.assertIn("more than 1 MiB", syncline("config", "check", "/dev/zero").stderr)
        self.assertIn("gone.toml (No such file", syncline("config", "check", "gone.toml").stderr)
        self.assertIn("Is a directory", syncline("config", "check", ".").stderr)
        self.assertIn("name the file", syncline("config", "check").stderr)

    def test_flags_and_variables_are_checked_without_a_file(self):
        self.assertEqual(syncline("config", "check", "--dev").stdout, "The configuration is valid.\n")
        Path("policy.txt").write_text("phone shop write\n")
        refusal = syncline("config", "check", SYNCLINE_POLICY="policy.txt")
        self.assertEqual((refusal.returncode, "policy" in refusal.stderr), (2, True))

    def test_a_reload_says_that_a_changed_file_needs_a_restart(self):
        Path("hub.toml").write_text(PORTS)
        process, _ = self.serve("--config", "hub.toml")
        process.send_signal(signal.SIGHUP)
        eventually(lambda: "info: reloaded" in Path("log").read_text())
        self.assertNotIn("restart", Path("log").read_text())
        Path("hub.toml").write_text("broken")
        self.assertEqual(syncline("reload").returncode, 0)
        self.assertIn(
            "warning: the configuration has changed, and takes effect only after a", self.stop(process)
        )

    def test_a_daemon_without_free_descriptors_says_that_it_turns_peers_away(self):
        Path("hub.toml").write_text(PORTS)
        process, _ = self.serve("--config", "hub.toml")
        if b"__ubsan_handle_dynamic_type" in Path(f"/proc/{process.pid}/exe").read_bytes():
            self.skipTest("the sanitizer needs free descriptors to check the type of an object")
        resource.prlimit(process.pid, resource.RLIMIT_NOFILE, (3, 3))
        eventually(lambda: "warning: no file descriptor is left" in Path("log").read_text())

    def test_the_files_of_the_package_and_the_manual_are_valid(self):
        packaged = (ROOT / "packaging/syncline.toml").read_text()
        self.assertEqual(check(packaged).stderr, "")
        keys("secret", "cluster.secret")
        shown = re.findall(r"```toml\n(.*?)```", (ROOT / "docs/operate/configuration.md").read_text(), re.S)
        uncommented = re.sub(r"^#(?=\w)", "", packaged, flags=re.M)
        self.assertEqual(check(shown[0].replace("/var/lib/", "")).stderr, "")
        self.assertIn("authority.pem", uncommented)
        self.assertEqual(check(uncommented.split("# Or each")[0]).stderr, "")


class Log(Served):
    def log_of(self, *words, **variables):
        process, ready = self.serve("--http", "127.0.0.1:0", "--listen", "127.0.0.1:0", *words, **variables)
        self.assertRegex(ready, r"^ready: dashboard and API on ")
        return self.stop(process).splitlines()

    def test_each_line_begins_with_the_time_in_utc(self):
        before = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)
        lines = self.log_of(TZ="EAST-9")
        self.assertRegex("\n".join(lines), f'(?m)^{TIME} info: listening node="127.0.0.1:\\d+"$')
        for line in lines:
            time = datetime.datetime.fromisoformat(line.split()[0])
            self.assertTrue(before <= time <= datetime.datetime.now(datetime.timezone.utc), line)

    def test_plain_lines_have_no_time_and_the_journal_gets_them(self):
        self.assertRegex(self.log_of("--log-format", "plain")[0], "^info: ")
        log = os.stat("log")
        self.assertRegex(self.log_of(JOURNAL_STREAM=f"{log.st_dev}:{log.st_ino}")[0], "^info: ")
        self.assertRegex(self.log_of(JOURNAL_STREAM="0:0")[0], f"^{TIME} ")

    def test_the_level_chooses_the_lines(self):
        self.assertEqual(self.log_of("--log-level", "warning"), [])
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        Path("hub.toml").write_text(
            f'{PORTS}log-level = "debug"\njoin = "127.0.0.1:{closed.getsockname()[1]}"'
        )
        self.serve("--config", "hub.toml")
        eventually(lambda: "debug: dialling failed" in Path("log").read_text())

    def test_json_lines_have_all_fields_exactly(self):
        folder = "a\n\x1b\x9b\u202e"
        lines = self.log_of("--data", folder, SYNCLINE_LOG_FORMAT="json")
        self.assertTrue("".join(lines).isprintable())
        records = {record["message"]: record for record in map(json.loads, lines)}
        self.assertEqual((records["serving"]["level"], records["serving"]["data"]), ("info", folder))
        self.assertRegex(records["stopping"]["time"], f"^{TIME}$")

    def test_a_failed_start_is_json_too(self):
        record = json.loads(syncline("serve", "--log-format", "json", "--config", "gone.toml").stderr)
        self.assertEqual((record["level"], record["message"]), ("error", "can't start"))
        self.assertIn("gone.toml", record["reason"])


unittest.main()

"""The text, the JSON and the exit status of each command."""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import unittest
from pathlib import Path

from harness import PATIENCE, ROOT, Case, Daemon, eventually, needs, read_line, syncline


class OneDaemon(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "a")
        self.cli = self.daemon.cli

    def test_the_writes_of_a_document_name_their_fields(self):
        self.cli("doc", "put", "shop", "check", '{"paid":1.50,"to":{"name":"Ada"}}')
        rows = self.cli("get", "shop", "check", "--writes")
        self.assertRegex(rows, r"\n/paid +this daemon .* 1.50\n")
        self.assertRegex(rows, r'\n/to/name +this daemon .* "Ada"\n')
        self.cli("doc", "put", "shop", "check", '{"tags":["new","paid"]}')
        rows = self.cli("get", "shop", "check", "--writes")
        self.assertRegex(rows, r'\n/tags/1 +this daemon +20.* "paid"\n')

    def test_put_get_list_and_erase(self):
        self.assertEqual(self.cli("put", "shop", "cart/42", '["apples"]', "--type=or_set"), "")
        self.assertEqual(self.cli("get", "shop", "cart/42"), '["apples"]\n')
        self.assertEqual(self.cli("get", "shop", "cart/42", "--json"), '{"type":"or_set","value":["apples"]}\n')
        self.assertRegex(self.cli("get", "shop", "cart/42", "--writes"), r'VALUE\n/ +this daemon +20.* "apples"\n')
        self.assertEqual(self.cli("list", "shop"), 'KEY      TYPE    VALUE\ncart/42  or_set  ["apples"]\n')
        self.cli("put", "shop", "cart/42", "1", "--if-absent", status=1)
        self.assertEqual(self.cli("erase", "shop", "cart/42", "--json"), '{"repeated":false}\n')
        self.assertEqual(self.cli("get", "shop", "cart/42", status=1), "")
        self.assertEqual(json.loads(self.cli("get", "shop", "cart/42", "--json", status=1))["error"], "not_found")

    def test_add_and_update(self):
        delivery = "add", "shop", "stock", "3", "--type=bounded_counter", "--once", "delivery"
        self.cli(*delivery)
        self.assertEqual(self.cli(*delivery), "This write was made before.\n")
        self.cli("update", "shop", stdin='[{"counter":"stock","add":-2}]')
        self.cli("add", "shop", "stock", "-2", status=1)
        self.assertEqual(syncline("get", "shop", "stock", SYNCLINE_URL=self.daemon.url).stdout, "1\n")

    def test_mistakes_are_explained(self):
        for words, message in [
            ("putt", 'no command "putt"'),
            ("get shop", "usage: syncline get KEYSPACE KEY"),
            ("get shop k --once 1", "get has no option --once"),
            ("get shop k --data", "--data needs a value"),
            ("get shop k --data elsewhere", "no daemon answers at elsewhere/socket"),
            ("watch shop --data elsewhere", "no daemon answers"),
            ("put shop k Ada", "text needs quotes"),
            ("add shop k 1.5", "takes integers"),
            ("update shop", "isn't JSON"),
            ("status --wait-equal 10", "a duration like"),
            ("serve", f"{self.daemon.process.pid}"),
            (f"serve --data b --http 127.0.0.1:{self.daemon.port}", "choose other ports"),
        ]:
            done = syncline(*words.split(), SYNCLINE_DATA="a")
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertIn(message, done.stderr)
        self.assertEqual(self.cli("doctor"), "Nothing is wrong. This replica has no peers.\n")

    def test_export_and_import_take_more_than_a_page(self):
        keys = {f"k{i}": {"type": "lww_register", "value": f"{i:50000}"} for i in range(100)}
        self.assertEqual(self.cli("import", "shop", stdin=json.dumps(keys)), "Imported 100 keys.\n")
        self.assertTrue(json.loads(self.cli("export", "shop")) == keys)
        self.assertEqual(self.cli("export", "shop", "other"), "{}\n")

    def test_watch_prints_lines_or_runs_a_command(self):
        watch = self.spawn("syncline", "--data", "a", "watch", "shop")
        self.assertEqual(read_line(watch), "# snapshot\n")
        self.cli("put", "shop", "k\x1b", "1")
        self.assertEqual(read_line(watch), "k? = 1\n")
        cursor = json.loads(self.cli("watch", "shop", "--exec", "cat; false", status=2))["cursor"]
        self.cli("erase", "shop", "k\x1b")
        self.assertEqual(read_line(watch), "k? was removed\n")
        event = json.loads(self.cli("watch", "shop", "--from", cursor, "--exec", "cat; false", status=2))
        self.assertEqual(event["keys"], {"k\x1b": None})

    def test_a_backup_starts_another_daemon(self):
        self.cli("put", "shop", "k", "1")
        self.assertRegex(self.cli("backup", "saved.db"), r"Wrote \d+ kB to saved.db")
        self.cli("backup", "saved.db", status=2)
        os.mkdir("b")
        shutil.copy("saved.db", "b/replica.db")
        restored = Daemon(self, "b")
        self.assertEqual(restored.value("k"), 1)
        self.assertIn("no damage", restored.cli("scrub"))
        self.assertEqual(json.loads(restored.cli("scrub", "--json"))["damaged_pages"], 0)

    def test_purge_removes_erased_values_from_all_files(self):
        def leaks():
            return [file.name for file in Path("a").rglob("*") if file.is_file() and b"SECRET" in file.read_bytes()]

        self.cli("voters", "agreed/names", "--found")
        for keyspace in "shop", "agreed/names":
            self.cli("put", keyspace, "card", '"SECRET"')
            self.cli("put", keyspace, "card", '"none"')
        self.assertTrue(leaks())
        self.assertIn("Purged this store.", self.cli("purge"))
        self.assertEqual(leaks(), [])
        self.daemon.kill()
        self.daemon.start()
        self.assertEqual(self.daemon.value("card"), "none")
        self.cli("put", "agreed/names", "card", "1")

    def test_a_moved_voter_votes_only_after_its_operator_vouched(self):
        self.cli("voters", "agreed/names", "--found")
        self.daemon.stop()
        for folder in "bc":
            shutil.copytree("a", folder)
        self.assertEqual(syncline("vouch", "agreed/names", "--data", "c").returncode, 0)
        Daemon(self, "b").cli("put", "agreed/names", "ada", "1", status=2)
        Daemon(self, "c").cli("put", "agreed/names", "ada", "1")

    def test_callers_that_wait_for_a_key_do_not_hold_up_its_release(self):
        self.cli("voters", "agreed/jobs", "--found")
        key = {"keyspace": "agreed/jobs", "key": "k"}
        lease = self.daemon.ask("POST", "/v1/hold", ttl="1h", **key).body["lease"]
        for _ in range(257):
            self.daemon.connect().sendall(
                b"POST /v1/hold?keyspace=agreed/jobs&key=k&timeout=10m HTTP/1.1\r\nHost: localhost\r\n\r\n"
            )
        eventually(lambda: "overloads_total 0" not in self.daemon.ask("GET", "/metrics").body)
        self.assertEqual(self.daemon.ask("DELETE", "/v1/hold", lease=lease, **key).status, 200)
        self.daemon.kill()

    def holder(self, ttl):
        self.cli("voters", "agreed/jobs", "--found")
        words = ["hold", "agreed/jobs", "leader", "--ttl", ttl, "--", "sh", "-c", "echo $SYNCLINE_FENCE; cat; exit 7"]
        process = self.spawn("syncline", "--data", "a", *words, stdin=subprocess.PIPE)
        return process, int(read_line(process))

    def test_hold_runs_one_command_at_a_time(self):
        first, fence = self.holder("1m")
        self.cli("hold", "agreed/jobs", "leader", "--timeout", "100ms", "--", "true", status=1)
        first.send_signal(signal.SIGTSTP)
        first.stdin.close()
        self.assertEqual(first.wait(PATIENCE), 7)
        self.assertGreater(int(self.cli("hold", "agreed/jobs", "leader", "--", "printenv", "SYNCLINE_FENCE")), fence)

    def test_the_daemon_frees_the_key_of_a_killed_holder(self):
        self.holder("3s")[0].kill()
        self.cli("hold", "agreed/jobs", "leader", "--", "true")

    def test_a_daemon_that_stops_keeps_the_key_until_the_command_is_dead(self):
        holder, _ = self.holder("3s")
        self.daemon.stop()
        self.assertEqual((holder.wait(PATIENCE), holder.stdout.read()), (2, b""))
        self.daemon.start()
        self.cli("get", "agreed/jobs", "leader")


class TwoDaemons(Case):
    def test_status_says_who_lacks_what(self):
        a, b = self.pair()
        a.cli("put", "shop", "cart/42", '["apples"]')
        self.assertRegex(
            a.cli("status", "--wait-equal", "50s"),
            rf"shop +1 +\w{{8}} +{b.address} +equal .*\nAll 2 replicas are equal",
        )
        self.assertEqual(b.value("cart/42"), ["apples"])
        b.cli("status", "--wait-equal", "50s")
        a.kill()
        b.cli("add", "shop", "stock", "1")
        eventually(lambda: re.search(r"away +up to 1 change +[\d.]+ s +last error", b.cli("status", status=1)))
        self.assertEqual(json.loads(b.cli("status", "--json", status=1))["peers"][0]["lacks"], 1)
        self.assertEqual(b.cli("status", "--ready"), "ready\n")
        self.assertRegex(b.cli("doctor", status=1), r"(?s)syncline forget.*findings\.md explains: .*hub_away")
        b.cli("forget", a.address)
        b.cli("status", "--wait-equal", "50s")

    def test_doctor_finds_a_wrong_cluster(self):
        b = Daemon(self, "b", "--cluster", "other", "--join", Daemon(self, "a").address)
        eventually(lambda: "the same --cluster" in b.cli("doctor", status=1))
        b.cli("status", "--ready", status=2)
        b.cli("update", "shop", "--seed", stdin='[{"reg":"k","set":1}]')
        b.kill()
        b.start()
        b.cli("status", "--ready", status=2)

    def test_members_confirm_writes(self):
        a, b = Daemon(self, "a"), Daemon(self, "b")
        a.cli("join", b.address)
        ids = [json.loads(each.cli("members", "--json"))["self"] for each in (a, b)]
        for each in ids:
            self.assertRegex(a.cli("members", "add", each, "till"), f"{each} .* till")
        self.assertEqual(
            a.cli("put", "shop", "k", "1", "--confirm", "all", "--timeout", "50s"), "2 of 2 members have it on disk.\n"
        )
        a.cli("status", "--wait-equal", "50s")
        self.assertEqual(b.cli("get", "shop", "k", "--fresh", "50s"), "1\n")
        b.kill()
        a.cli("put", "shop", "k", "2", "--confirm", "2", "--timeout", "50ms", status=3)
        a.cli("put", "shop", "k", "3", "--confirm", "3", status=2)
        self.assertEqual(a.value("k"), 2)
        self.assertNotIn(ids[1], a.cli("members", "remove", ids[1]))

    def test_voters_give_a_name_to_one_caller(self):
        a, b = self.pair()
        a.cli("voters", "agreed/names", "--found")
        a.cli("status", "--wait-equal", "50s")
        ids = [json.loads(each.cli("voters", "agreed/names", "--json"))["self"] for each in (a, b)]
        self.assertIn(ids[1], a.cli("voters", "agreed/names", *ids, "--timeout", "50s"))
        words = ["put", "agreed/names", "ada", "1", "--if-absent", "--timeout", "50s"]
        rivals = [self.spawn("syncline", "--data", folder, *words) for folder in "abab"]
        self.assertEqual(sorted(each.wait(PATIENCE) for each in rivals), [0, 1, 1, 1])
        self.assertEqual(b.cli("get", "agreed/names", "ada", "--fresh", "50s"), "1\n")


class Surroundings(Case):
    def test_systemd_hears_when_the_daemon_is_ready(self):
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind("notify")
        systemd.settimeout(PATIENCE)
        variables = {"NOTIFY_SOCKET": "notify", "SYNCLINE_HTTP": "localhost:0", "SYNCLINE_LISTEN": "localhost:0"}
        self.spawn("syncline", "serve", env=os.environ | variables)
        self.assertEqual(systemd.recv(100), b"READY=1")
        self.assertEqual(systemd.recv(100), b"STATUS=")
        self.assertEqual(syncline("doctor").returncode, 0)

    @needs("groff")
    def test_help_and_the_manual_explain_each_command(self):
        page = subprocess.run(
            ["groff", "-man", "-ww", "-Tascii", "-P-cbu"],
            input=syncline("manual").stdout,
            capture_output=True,
            text=True,
        )
        self.assertEqual(page.stderr, "")
        for name in "serve status get put update watch export import join members backup scrub doctor".split():
            self.assertRegex(page.stdout, rf"\n +{name}\b")
            self.assertIn("--data DIR", syncline(name, "--help").stdout)
        self.assertRegex(syncline("--version").stdout, r"syncline \d+\.\d+")

    def test_help_keeps_a_long_option_apart_from_its_text(self):
        options = re.findall(r"^  --.*", syncline("help", "serve").stdout, re.M)
        self.assertGreater(len(options), 50)
        self.assertEqual([line for line in options if re.match(r"  --\S+ [A-Z]{2,}[a-z]", line)], [])

    @needs("groff")
    def test_the_manual_of_syncline_keys_has_all_that_its_help_names(self):
        page = subprocess.run(
            ["groff", "-man", "-ww", "-Tascii", "-P-cbu", ROOT / "tools/syncline-keys.1"], capture_output=True, text=True
        )
        self.assertEqual(page.stderr, "")
        names = re.findall(r"(?<=syncline-keys )\w+|--\w+", subprocess.getoutput("syncline-keys --help"))
        self.assertIn("secret", names)
        for name in names:
            self.assertRegex(page.stdout, rf"\n +{name} [A-Z]")

    def test_bash_completes(self):
        for words, completed in [
            ("--data a doct", "doctor"),
            ("status --wa", "--wait-equal"),
            ("query sales --li", "--live"),
            ("doc p", "put patch"),
            ("doc put --ba", "--base"),
        ]:
            *_, previous, last = words.split()
            script = (
                f"COMP_WORDS=(syncline {words}) COMP_CWORD={len(words.split())}; _syncline syncline {last} {previous}"
            )
            script = f'eval "$(syncline completion bash)"; {script}; echo ${{COMPREPLY[@]}}'
            script = f"enable -n mapfile readarray compopt 2>/dev/null; {script}"  # The bash of macOS lacks these.
            self.assertEqual(subprocess.check_output(["bash", "-c", script], text=True), completed + "\n")

    @needs("zsh")
    def test_zsh_completes_in_a_terminal(self):
        Path("_syncline").write_text(syncline("completion", "zsh").stdout)
        script = r"""zmodload zsh/zpty; zpty shell zsh -f
            zpty -w shell 'fpath+=$PWD; autoload compinit; compinit -u -D; syncline() { echo "got $* $((6 * 7))" }'
            zpty -w shell $'syncline stat\t--wa\t; syncline doc pu\t--ba\t'; zpty -w shell exit; zpty -r shell; true"""
        shown = subprocess.check_output(["zsh", "-fc", script], timeout=PATIENCE, env=os.environ | {"TERM": "xterm"})
        self.assertIn(b"got status --wait-equal 42", shown)
        self.assertIn(b"got doc put --base 42", shown)


unittest.main()

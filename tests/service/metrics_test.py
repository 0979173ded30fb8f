"""The metrics, as Prometheus reads them."""

import re
import subprocess
import unittest

from harness import ROOT, Case, Daemon, needs


class Metrics(Case):
    @needs("promtool")
    def test_prometheus_accepts_the_metrics(self):
        hub = Daemon(self, "a")
        peer = Daemon(self, "b", "--join", hub.address)
        peer.update({"counter": "n", "add": 1}, keyspace='odd "name"\n\\')
        peer.cli("status", "--wait-equal", "50s")
        text = peer.ask("GET", "/metrics").body
        self.assertIn(f'syncline_peer_in_sync{{peer="{hub.address}"}} 1\n', text)
        self.assertIn(r'syncline_peer_lacks_changes{keyspace="odd \"name\"\n\\",', text)
        subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=True)

    def test_the_metrics_in_the_docs_exist(self):
        named = set(re.findall(r"(syncline_\w+)", (ROOT / "docs/operate/operations.md").read_text()))
        named |= set(re.findall(r"`(syncline_\w+)", (ROOT / "docs/operate/file-storage.md").read_text()))
        named |= set(re.findall(r"`(syncline_\w+)", (ROOT / "service/README.md").read_text()))
        offered = set(re.findall(r"# TYPE (\w+)", Daemon(self, "a").ask("GET", "/metrics").body))
        named -= {"syncline_bridge_up"}  # Only a daemon with bridges has it: see bridges_test.py.
        named -= {"syncline_grants_ready"}  # Only a daemon with grants has it.
        self.assertTrue(named and named <= offered, named - offered)


unittest.main()

"""What idle readers cost a real daemon."""

import resource
import subprocess
import unittest

from harness import ROOT, Case, Daemon, eventually, needs


class Idle(Case):
    @needs("node")
    @unittest.skipIf(resource.getrlimit(resource.RLIMIT_NOFILE)[1] < 5_100, "too few files may be open")
    def test_5000_readers_take_less_than_10_kb_each_and_leave_nothing_behind(self):
        daemon = Daemon(self, "a")
        daemon.update({"set": "cart/42", "insert": "apples"})
        subprocess.run(
            ["node", ROOT / "tests/service/idle.mjs", str(daemon.port), str(daemon.process.pid), "5000"], check=True
        )
        eventually(lambda: "\nsyncline_http_connections 1\n" in daemon.ask("GET", "/metrics").body)


unittest.main()

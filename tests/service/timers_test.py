"""Tests can shorten the timers of a daemon; see tests/service/README.md."""

import os
import unittest
from pathlib import Path
from unittest import mock

from harness import Case, Daemon, syncline


def tick_of(daemon: Daemon) -> int:
    return int(daemon.ask("GET", "/v1/status", brief="").body["trends"]["interval_ms"])


class Timers(Case):
    def test_the_tick_takes_a_second_unless_the_variable_shortens_it(self) -> None:
        self.assertEqual(tick_of(Daemon(self, "a", SYNCLINE_TEST_TIMERS="")), 1000)
        self.assertEqual(tick_of(Daemon(self, "b", SYNCLINE_TEST_TIMERS="backoff-max=1s,tick=250ms")), 250)

    def test_the_harness_shortens_no_timer_in_a_run_with_the_real_ones(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, SYNCLINE_TEST_TIMERS=""))
        for is_real, tick in (True, 1000), (False, 250):
            with mock.patch("harness.HAS_REAL_TIMERS", is_real):
                self.shorten_timers("tick=250ms")
            self.assertEqual(tick_of(Daemon(self, f"hub{tick}")), tick)

    def test_a_wrong_value_is_refused_with_its_reason(self) -> None:
        Path("hub.toml").touch()
        for value, words in [
            ("tock=1s", 'can\'t have "tock=1s": write NAME=DURATION'),
            ("tick", 'can\'t have "tick"'),
            ("tick=1s,tick=100ms", 'can\'t have "tick=100ms"'),
            ("tick=100", 'takes a duration like 500ms, 5s or 2m, not "100"'),
            ("tick=49ms", "takes 50ms to 1000ms, not 49ms"),
            ("tick=2s", "takes 50ms to 1000ms, not 2s"),
            ("backoff-max=99ms", "takes 100ms to 15000ms, not 99ms"),
        ]:
            with self.subTest(value):
                done = syncline("config", "check", "hub.toml", SYNCLINE_TEST_TIMERS=value)
                self.assertEqual(done.returncode, 2)
                self.assertIn(f"SYNCLINE_TEST_TIMERS {words}", done.stderr)

    def test_a_daemon_with_a_wrong_value_does_not_start(self) -> None:
        ports = "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0"
        done = syncline("serve", "--data", "hub", *ports, SYNCLINE_TEST_TIMERS="tick=0s")
        self.assertEqual((done.returncode, Path("hub").exists()), (2, False))


if __name__ == "__main__":
    unittest.main()

"""A daemon whose disk takes its time: requests share commits, and reads and probes answer meanwhile."""

import fcntl
import http.client
import os
import select
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from harness import BUILD, Case, Daemon, eventually


class SlowDisk(Case):
    def test_many_writes_wait_for_one_sync_while_reads_and_probes_answer(self):
        syncs = Path("syncs").resolve()
        syncs.touch()
        preload = str(BUILD / "tests/service/libfull_disk.so")
        with mock.patch.dict(os.environ, LD_PRELOAD=preload, SYNCLINE_HELD_DISK=str(syncs)):
            daemon = Daemon(self, "a")

        def begin_put(key):
            connection = http.client.HTTPConnection("localhost", daemon.port)
            connection.sock = daemon.connect()
            connection.request("PUT", f"/v1/data?keyspace=shop&key={key}", b'{"value": 1}')
            return connection

        self.assertEqual(begin_put("old").getresponse().status, 200)
        syncs_before = syncs.stat().st_size
        with syncs.open() as gate:
            fcntl.flock(gate, fcntl.LOCK_EX)
            writes = [begin_put(f"new/{number}") for number in range(32)]
            eventually(lambda: syncs.stat().st_size > syncs_before)

            for probe in ("/livez", "/readyz"):
                self.assertEqual(daemon.ask("GET", probe).status, 200)
            self.assertEqual(daemon.value("old"), 1)
            self.assertEqual(list(daemon.keys()), ["old"])
            # The daemon checks small writes in order. So all others are queued when it refuses this one.
            self.assertEqual(daemon.ask("POST", "/v1/update", "[{").status, 400)
            self.assertEqual(select.select([write.sock for write in writes], [], [], 0)[0], [])

        self.assertEqual([write.getresponse().status for write in writes], [200] * 32)
        self.assertLessEqual(syncs.stat().st_size - syncs_before, 2)
        self.assertEqual(len(daemon.keys()), 33)


class ManyCallers(Case):
    def test_each_write_of_a_batch_gets_its_own_answer(self):
        daemon = Daemon(self, "a")
        daemon.update({"counter": "sold", "add": 0})
        count = {"counter": "sold", "add": 1}
        kinds = [
            ([count], {}, 200),
            ([count], {"once": "the same"}, 200),
            ([count], {"keyspace": "other"}, 200),
            ([count, {"expect": "absent", "tag": "1"}], {}, 412),
            ([count, {"list": "absent", "erase": 1}], {}, 400),
            ("[{", {}, 400),
        ] * 40
        with ThreadPoolExecutor(32) as callers:
            answers = callers.map(lambda kind: daemon.ask("POST", "/v1/update", kind[0], **kind[1]), kinds)
            self.assertEqual([answer.status for answer in answers], [kind[2] for kind in kinds])
        daemon.kill()
        daemon.start()
        self.assertEqual((daemon.value("sold"), daemon.value("sold", keyspace="other")), (41, 40))


if __name__ == "__main__":
    unittest.main()

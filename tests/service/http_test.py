"""HTTP itself: the examples of docs/http.md, and callers that misbehave."""

import contextlib
import random
import re
import socket
import subprocess
import unittest

from harness import IS_SMALL, PATIENCE, ROOT, Case, Daemon, needs

BODY = b'[{"counter":"n","add":1},{"put":"m","value":{"a":[1,{"$int":"2"}]}},{"map":"o","path":["p"],"set":{"q":1}}]'
HEAD = b"POST /v1/update?keyspace=shop HTTP/1.1\r\nHost: localhost\r\n"
PLAIN = HEAD + b"Content-Length: %d\r\n\r\n%s" % (len(BODY), BODY)
CHUNKED = HEAD + b"Transfer-Encoding: chunked\r\n\r\n1\r\n[\r\n%x\r\n%s\r\n0\r\n\r\n" % (len(BODY) - 1, BODY[1:])


class Http(Case):
    def setUp(self):
        super().setUp()
        self.daemon = Daemon(self, "syncline-data")

    def statuses(self, request):
        """Sends raw bytes, and returns the status of each response."""
        with self.daemon.connect() as connection, connection.makefile("rb") as responses:
            connection.sendall(request)
            connection.shutdown(socket.SHUT_WR)
            return [int(each) for each in re.findall(rb"^HTTP/1.1 (\d+)", responses.read(), re.MULTILINE)]

    @needs("curl")
    def test_each_example_of_the_docs_prints_what_the_page_says(self):
        page = (ROOT / "docs/http.md").read_text() + (ROOT / "service/routes.md").read_text()
        script = "".join(re.findall(r"```sh\n(.*?)```", page, re.DOTALL))
        for path in re.findall(r'\{"[A-Z]+", "(/\w+(?:/\w+)?)"', (ROOT / "service/router/router.cc").read_text()):
            self.assertIn(path, script)
        script = script.replace("localhost:7947", f"localhost:{self.daemon.port}").replace(
            "127.0.0.1:8946", self.daemon.address
        )
        printed = subprocess.run(["bash", "-c", script], capture_output=True, text=True, timeout=PATIENCE).stdout
        shown = re.findall(r"^# (.*)", script, re.MULTILINE)
        lines = [line for line in printed.splitlines() if line]
        self.assertGreater(len(shown), 20)
        for line, expected in zip(lines, shown, strict=True):
            self.assertRegex(line, "^" + re.escape(expected).replace(r"\.\.\.", ".*") + "$")

    def test_requests_may_come_together_in_chunks_and_after_asking(self):
        asking = PLAIN.replace(b"Host:", b"Expect: 100-continue\r\nHost:")
        self.assertEqual(self.statuses(PLAIN + CHUNKED + asking + PLAIN), [200, 200, 100, 200, 200])
        self.assertEqual(self.daemon.value("n"), 4)

    def test_the_answer_to_head_has_no_body(self):
        with self.daemon.connect() as connection, connection.makefile("rb") as response:
            connection.sendall(b"HEAD /v1/status HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
            self.assertRegex(response.read(), rb"(?s)^HTTP/1.1 200 .*Content-Length: [1-9].*\r\n\r\n\Z")

    def test_bad_requests_get_clear_errors(self):
        for request, status in [
            (b"\x16\x03\x01 no HTTP\r\n\r\n", 400),
            (HEAD + b"Content-Length: 17000000\r\n\r\n", 413),
            (HEAD + b"Transfer-Encoding: chunked\r\n\r\nffffffff\r\n", 413),
            (HEAD + b"X: " + b"x" * 70_000 + b"\r\n\r\n", 431),
            (HEAD + b"X: x\r\n" * 20_000 + b"\r\n", 431),
            (HEAD + b"X: x\r\n" * 256 + b"\r\n", 431),
            (HEAD + b"Content-Length: 200000\r\n\r\n" + b"[" * 100_000 + b"]" * 100_000, 413),
            (HEAD + b"Content-Length: 600000\r\n\r\n" + b"0," * 300_000, 413),
            (CHUNKED[:-2] + b"X: " + b"x" * 66_000 + b"\r\n\r\n", 431),
            # The daemon reads 2,048 bytes at a time. Each piece ends with the first byte of a line.
            (
                (HEAD + b"b: ").ljust(2045, b"x") + b"\r\na" + (b": " + b"x" * 2043 + b"\r\na") * 40 + b": x\r\n\r\n",
                431,
            ),
            (PLAIN.replace(b"shop", b"%f"), 400),
            (PLAIN.replace(b"shop", b"a&keyspace=b"), 400),
            (PLAIN.replace(b"shop", b"shop&onec=1"), 400),
            (PLAIN.replace(b"POST", b"PUT"), 405),
            (PLAIN.replace(b"update", b"\xffnothing"), 404),
            (b"GET /livez HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n", 400),
        ]:
            self.assertEqual(self.statuses(request), [status], request[:110])
        # Newer versions of Beast refuse this before the daemon's limit does.
        endless_extension = HEAD + b"Transfer-Encoding: chunked\r\n\r\n1;" + b"x" * 200_000
        self.assertIn(self.statuses(endless_extension), ([400], [431]))

    def test_bodies_take_bounded_memory(self):
        uploads = []
        for _ in range(17):
            uploads.append(self.daemon.connect())
            uploads[-1].sendall(HEAD + b"Expect: 100-continue\r\nContent-Length: %d\r\n\r\n" % 2**24)
        answers = [upload.recv(25)[9:12] for upload in uploads]
        # If the machine is very slow, an upload counts as stalled already, and gives way instead.
        self.assertIn(sorted(answers), ([b"100"] * 16 + [b"503"], [b"100"] * 17))
        self.assertIn("\nsyncline_http_overloads_total 1\n", self.daemon.ask("GET", "/metrics").body)

    def test_damaged_requests_do_no_harm(self):
        dice, seen = random.Random(1), set()
        for _ in range(500 if IS_SMALL else 5_000):
            request = bytearray(dice.choice([PLAIN, CHUNKED]))
            for _ in range(dice.randint(1, 3)):
                request[dice.randrange(len(request))] = dice.choice([dice.randrange(256), dice.choice(request)])
            with contextlib.suppress(ConnectionError):
                seen.update(self.statuses(request))
        self.assertTrue({200, 400, 404} <= seen and max(seen) < 500, seen)
        self.daemon.cli("doctor")


unittest.main()

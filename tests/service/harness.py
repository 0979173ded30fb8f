"""Starts real daemons in a scratch folder, on ports that the kernel picks, and talks to them."""

import collections
import http.client
import json
import os
import re
import resource
import select
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("SYNCLINE_BUILD", ROOT / "build" / "release")).resolve()
IS_SMALL = os.environ.get("SYNCLINE_TEST_SCALE") == "small"
HAS_REAL_TIMERS = os.environ.get("SYNCLINE_REAL_TIMERS") == "1"
PATIENCE = 60  # Seconds. Only a failing test waits so long.
os.environ["PATH"] = f"{BUILD}/service:{BUILD}/tools:{os.environ['PATH']}"
os.environ["no_proxy"] = "*"

Answer = collections.namedtuple("Answer", "status body headers")


def needs(program):
    return unittest.skipUnless(shutil.which(program), f"{program} isn't installed")


def on_both_transports(case: type) -> type:
    """Runs the tests of a class once more, with its devices on WebSockets. See Case.door()."""
    name = case.__name__ + "OnWebSockets"
    twin = type(name, (case,), {"by_websocket": True, "__module__": case.__module__})
    setattr(sys.modules[case.__module__], name, twin)
    return case


class also_on_websockets:
    """Like on_both_transports(), for one test."""

    def __init__(self, test):
        self.test = test

    def __set_name__(self, owner: type, name: str) -> None:
        def twin(case):
            case.by_websocket = True
            self.test(case)

        setattr(owner, name, self.test)
        setattr(owner, name + "_on_websockets", twin)


def processor_time() -> float:
    """Returns the seconds that this thread has used, and all child processes that have ended."""
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.thread_time() + children.ru_utime + children.ru_stime


def eventually(condition):
    """Returns the first true result of `condition`.

    Asks every 20 ms. The longer the wait lasts, the less often it asks a costly condition, such as one that
    starts a command. No pause exceeds half a second.
    """
    began = time.monotonic()
    while True:
        used = processor_time()
        if result := condition():
            return result
        cost, waited = processor_time() - used, time.monotonic() - began
        assert waited < PATIENCE, "the condition wasn't met in time"
        select.select([], [], [], max(0.02, min(20 * cost, waited / 4, 0.5)))


def read_line(process):
    """Returns the next line of a process that Case.spawn() started."""
    assert select.select([process.stdout], [], [], PATIENCE)[0], f"{process.args} printed nothing"
    line = process.stdout.readline().decode()
    assert line, f"{process.args} has ended"
    return line


def syncline(*words, stdin="", **variables):
    return subprocess.run(
        ["syncline", *words], input=stdin, capture_output=True, text=True, timeout=PATIENCE, env=os.environ | variables
    )


def apply(keys, event):
    """Does to a dictionary what each reader must do."""
    if event["event"] == "snapshot":
        keys.clear()
    for key, form in event.get("keys", {}).items():
        if form is None:
            keys.pop(key, None)
        else:
            keys[key] = form


class Daemon:
    listen = http = "127.0.0.1:0"
    is_first = True  # See begin_cluster().

    def __init__(self, case, folder, *options, **variables):
        self.case, self.folder, self.options, self.variables = case, folder, options, variables
        self.start()
        case.addCleanup(self.stop)

    def start(self):
        takes_no_peers = "--behind-proxy" in self.options and "--secret" not in self.options
        listen = [] if "--attach" in self.options or takes_no_peers else ["--listen", self.listen]
        words = "syncline", "serve", "--data", self.folder, "--http", self.http, *listen, *self.options
        self.process = self.case.spawn(*words, env=os.environ | self.variables)
        line = read_line(self.process)
        self.url = re.search(r"https?://\S+", line)[0].replace("https://127.0.0.1", "https://localhost")
        self.port = int(self.url.rsplit(":")[-1])
        self.address = line.split()[-1]
        self.begin_cluster()

    def begin_cluster(self) -> None:
        """Bootstraps a new hub that waits only because it has credentials, and knows of no other hub."""
        files = [Path(self.options[at + 1]) for at, word in enumerate(self.options) if word == "--config"]
        settings = " ".join([*map(str, self.options), *self.variables, *(each.read_text() for each in files)])
        chooses = re.search(r"(?im)(--|SYNCLINE_|^| )(join|attach|bootstrap.after|profile|ephem)", settings)
        if self.is_first and not chooses and Path(self.folder, "replica.db-joining").exists():
            self.cli("bootstrap")

    def keep_ports(self) -> None:
        """Makes later starts use the present ports, because a device with a URL finds no other."""
        self.listen, self.http = self.address, f"127.0.0.1:{self.port}"

    def stop(self):
        if self.process.returncode is None:
            self.process.terminate()
            assert self.process.wait(PATIENCE) == 0, "the daemon has crashed"

    def kill(self):
        self.process.kill()
        assert self.process.wait() == -9, "the daemon had ended before"

    def cli(self, *words, status=0, **more):
        """Runs a command, checks its exit status, and returns what it printed."""
        done = syncline("--data", self.folder, *words, **more)
        assert done.returncode == status, done
        return done.stdout

    def connect(self):
        connection = socket.create_connection(("127.0.0.1", self.port), PATIENCE)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.url.startswith("https"):
            tls = ssl.create_default_context(cafile="authority.pem")
            connection = tls.wrap_socket(connection, server_hostname="localhost")
        self.case.addCleanup(connection.close)
        return connection

    def send(self, method, path, body=None, headers=(), token=None, **query):
        """Returns the response before its body has come. The keyspace is "shop" unless the query says otherwise."""
        if path in ("/v1/data", "/v1/update", "/v1/events"):
            query.setdefault("keyspace", "shop")
        headers = {"Connection": "close"} | dict(headers) | ({"Authorization": f"Bearer {token}"} if token else {})
        connection = http.client.HTTPConnection("localhost", self.port)
        connection.sock = self.connect()
        body = json.dumps(body) if isinstance(body, (dict, list)) else body
        connection.request(method, f"{path}?{urllib.parse.urlencode(query)}", body, headers)
        return connection.getresponse()

    def ask(self, *request, **more):
        with self.send(*request, **more) as response:
            text = response.read().decode()
            is_json = text and response.headers["Content-Type"] == "application/json"
            return Answer(response.status, json.loads(text) if is_json else text, response.headers)

    def update(self, *operations, **more):
        answer = self.ask("POST", "/v1/update", list(operations), **more)
        assert answer.status == 200, answer
        return answer.body

    def keys(self, **more):
        return self.ask("GET", "/v1/data", **more).body.get("keys", {})

    def value(self, key, **more):
        return self.ask("GET", "/v1/data", key=key, **more).body.get("value")

    def events(self, **more):
        """Yields all events but heartbeats, as `syncline watch --json` prints them."""
        until = time.monotonic() + PATIENCE
        with self.send("GET", "/v1/events", **more) as response:
            assert response.status == 200
            while kind := response.readline().decode()[7:-1]:
                cursor, data, _ = (response.readline().decode() for _ in range(3))
                assert time.monotonic() < until, "the stream goes on for ever"
                if kind != "heartbeat":
                    yield {"event": kind, "cursor": cursor[4:-1]} | json.loads(data[6:])


class LocalConnection(http.client.HTTPConnection):
    """Reaches a daemon as its operator."""

    def __init__(self, daemon):
        super().__init__("localhost")
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(PATIENCE)
        self.sock.connect(f"{daemon.folder}/socket")


class Case(unittest.TestCase):
    maxDiff = None
    by_websocket = False

    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))

    def shorten_timers(self, timers: str) -> None:
        """Concerns the daemons that this test starts from now on; see tests/service/README.md."""
        if not HAS_REAL_TIMERS:
            os.environ["SYNCLINE_TEST_TIMERS"] = timers
            self.addCleanup(os.environ.pop, "SYNCLINE_TEST_TIMERS", None)

    def spawn(self, *words, **more):
        process = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, bufsize=0, **more))
        self.addCleanup(process.kill)
        return process

    def door(self, hub: Daemon) -> str:
        """Returns what a device of this test attaches to."""
        return hub.url.replace("http", "ws", 1) if self.by_websocket else hub.address

    def pair(self):
        """Returns two daemons that are connected."""
        a = Daemon(self, "a")
        b = Daemon(self, "b", "--join", a.address)
        b.cli("status", "--wait-equal", "50s")
        return a, b

    def secured_daemon(self, policy, names, *more):
        """Returns a daemon with this policy, and a token for each name."""

        def keys(*words):
            return subprocess.run(["syncline-keys", *words], check=True, capture_output=True, text=True).stdout

        keys("authority", "default")
        keys("node", "localhost")
        Path("tokens.txt").write_text("".join(keys("token", name) for name in names))
        Path("policy.txt").write_text(policy)
        options = "--authority authority.pem --certificate localhost.pem --key localhost.key"
        daemon = Daemon(self, "a", *options.split(), "--tokens", "tokens.txt", "--policy", "policy.txt", *more)
        return daemon, {name: re.search(r"syncline_\w{64}", Path(f"{name}.token").read_text())[0] for name in names}

    def assertRefused(self, answer, status, error):
        self.assertEqual((answer.status, answer.body.get("error")), (status, error), answer.body)

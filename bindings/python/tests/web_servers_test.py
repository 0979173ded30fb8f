"""The manual's recipes, with the gunicorn and Flask of the system's Python."""

import http.client
import json
import os
import re
import signal
import subprocess
import unittest
from pathlib import Path
from typing import Any

import syncline
from support import BUILD, PATIENCE, ROOT, Case, eventually

HEADING = "gunicorn and Flask"
RECIPE = (ROOT / "docs/python.md").read_text().split(f"## {HEADING}")[1]
STORE, APP = re.findall(r"```python\n(.*?)```", RECIPE, re.DOTALL)
GUNICORN, PRELOADING, FLASK = re.findall(r"```sh\n(.*?)```", RECIPE, re.DOTALL)[0].splitlines()
SERVICE = (ROOT / "docs/operate/service.md").read_text().split("## Pre-fork servers")[1].split("\n## ")[0]


def logged(pattern: str) -> list[str]:
    return re.findall(pattern, Path("log").read_text())


class FileInUse(Case):
    def test_the_error_points_to_the_recipe(self) -> None:
        self.open("shop.db")
        with self.assertRaisesRegex(syncline.StorageError, f"shop.db is in use: .*{HEADING}"):
            syncline.open("shop.db")


class Serving(Case):
    def start(self, command: str, **settings: str) -> None:
        variables = {
            "PATH": "/usr/bin",
            "PYTHONPATH": str(Path(syncline.__file__).parents[1]),
            "PYTHONDONTWRITEBYTECODE": "1",
            "GUNICORN_CMD_ARGS": "--bind 127.0.0.1:0 --access-logfile - --access-logformat served%(p)s",
            "FLASK_RUN_PORT": "0",
            **settings,
        }
        with open("log", "w") as log:
            self.server = server = subprocess.Popen(
                command.split(), stdout=log, stderr=log, env=variables, start_new_session=True
            )
        self.addCleanup(server.wait)
        self.addCleanup(lambda: server.poll() is None and os.killpg(server.pid, signal.SIGKILL))
        self.port = int(eventually(lambda: logged(r"http://127.0.0.1:(\d+)\D"))[0])

    def post(self, path: str) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        self.addCleanup(connection.close)
        connection.request("POST", path)
        with connection.getresponse() as response:
            self.assertEqual(response.status, 200, Path("log").read_text())
            return json.load(response)


@unittest.skipUnless(Path("/usr/bin/gunicorn").exists(), "gunicorn isn't installed")
class WorkersAsInstances(Serving):
    def check_no_visit_is_lost(self, option: str = "") -> None:
        for name, code in re.findall(r"as `(\S+)`:\s*```python\n(.*?)```", SERVICE, re.DOTALL):
            Path(name).write_text(code)
        make_secret = [BUILD / "tools/syncline-keys", "secret", "cluster.secret"]
        subprocess.run(make_secret, check=True, capture_output=True)
        line = self.daemon("--profile", "lasting-hub", "--cluster", "edge", "--secret", "cluster.secret")
        [command] = re.findall(r"`(gunicorn --.*?)`", SERVICE)
        self.start(f"{command} --max-requests 4 {option}", PEERS=line.split()[-1], HOST="127.0.0.1")
        self.command("bootstrap")
        for number in range(20):
            self.assertLessEqual(self.post("/"), number + 1)
            if number == 14:
                self.server.send_signal(signal.SIGHUP)
                eventually(lambda: logged("Hang up"))
        self.server.terminate()
        self.assertEqual(self.server.wait(PATIENCE), 0)
        self.assertEqual(self.command("get", "edge", "visits").strip(), "20", Path("log").read_text())
        self.assertEqual(logged("Traceback") + list(Path().glob("unsent-*")), [], Path("log").read_text())

    def test_through_recycled_workers_a_reload_and_a_stop(self) -> None:
        self.check_no_visit_is_lost()

    def test_workers_may_be_forked_after_the_import(self) -> None:
        self.check_no_visit_is_lost("--preload")


@unittest.skipUnless(
    all(Path("/usr/bin", name).exists() for name in ("gunicorn", "flask")),
    "gunicorn or python3-flask isn't installed",
)
class WebServers(Serving):
    def serve(self, command: str) -> None:
        Path("store.py").write_text(STORE)
        Path("app.py").write_text(APP)
        self.start(command, HUB=self.daemon().split()[-1])

    def visit(self, path: str = "/visits") -> int:
        return self.post(path)["visits"]

    def await_on_hub(self, visits: int) -> None:
        eventually(lambda: "shop" in self.command("keyspaces"))
        eventually(lambda: self.command("list", "shop").split()[-1:] == [str(visits)])

    def check_workers(self, command: str) -> None:
        self.serve(command)
        for number in range(3):
            self.assertEqual(self.visit(), number + 1)
            self.await_on_hub(number + 1)
            worker = int(eventually(lambda n=number: logged(r"served<(\d+)>")[n:])[0])
            os.kill(worker, signal.SIGSTOP)  # So another worker must take the next request.
        os.kill(worker, signal.SIGKILL)
        self.assertEqual(self.visit(), 4)
        self.await_on_hub(4)
        self.assertEqual(len(list(Path().glob("worker-*.db"))), 3)

    def test_workers_share_their_data_and_a_new_one_takes_over_a_file(self) -> None:
        self.check_workers(GUNICORN)

    def test_workers_may_be_forked_after_the_import(self) -> None:
        self.check_workers(PRELOADING)

    def test_the_reloader_keeps_the_data(self) -> None:
        self.serve(FLASK)
        self.assertEqual(self.visit(), 1)
        Path("edited").write_text(APP.replace("/visits", "/calls"))
        os.replace("edited", "app.py")
        eventually(lambda: len(logged("Restarting with")) > 1)
        self.assertEqual(self.visit("/calls"), 2)
        self.await_on_hub(2)
        self.assertEqual(len(list(Path().glob("worker-*.db"))), 1)

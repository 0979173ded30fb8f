"""The manifest and the commands of docs/operate/kubernetes.md, without Kubernetes; see pods.py."""

import importlib.util
import json
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from harness import ROOT, Case, eventually, read_line

HAS_YAML = importlib.util.find_spec("yaml") is not None
if HAS_YAML:
    from pods import CONTAINER, IMAGE, OBJECTS, PORTS, SET, SPEC, Pod, objects_in, run

MANUAL = (ROOT / "docs/operate/kubernetes.md").read_text()
UNSHARE = ["unshare", "--mount", "--net"]
IS_UNSHARED = "IN_OWN_NAMESPACES" in os.environ


@unittest.skipUnless(HAS_YAML, "python3-yaml isn't installed")
class Manifest(unittest.TestCase):
    def test_its_parts_fit_each_other_and_the_image(self) -> None:
        for spec in OBJECTS.values():
            selector = spec["selector"]
            self.assertEqual(selector.get("matchLabels", selector), SET["template"]["metadata"]["labels"])
            for port in spec.get("ports", []):
                self.assertEqual(PORTS[port["targetPort"]], port["port"])
        self.assertTrue(OBJECTS["Service", SET["serviceName"]]["publishNotReadyAddresses"])
        self.assertEqual("{runAsUser}:{runAsGroup}".format(**SPEC["securityContext"]), IMAGE["USER"])
        self.assertIn(f"secret generic {SPEC['volumes'][0]['secret']['secretName']} ", MANUAL)
        self.assertIn(" ca-certificates ", (ROOT / "packaging/Containerfile").read_text())


@unittest.skipUnless(HAS_YAML, "python3-yaml isn't installed")
@unittest.skipUnless(IS_UNSHARED, "namespaces for mounts and the network need root")
class Pods(Case):
    def setUp(self) -> None:
        super().setUp()
        os.umask(0o022)
        run("ip", "link", "set", "lo", "up")
        run("sh", "-ec", re.findall(r"```sh\n(.*?)```", MANUAL, re.DOTALL)[0])
        self.token = re.findall(r"syncline_\w{64}", Path("webshop.token").read_text())[0]

    def pod(self, number: int) -> "Pod":
        return Pod(self, number, re.findall(r"--from-file=(\S+)", MANUAL))

    def await_ready(self, pod: "Pod") -> None:
        self.assertTrue(pod.passes("startup") and pod.passes("liveness"))
        eventually(lambda: pod.passes("readiness"))

    def test_three_hubs_sync_and_survive_the_loss_of_a_volume(self) -> None:
        first, second, third = pods = [self.pod(number) for number in range(SET["replicas"])]
        self.assertNotIn("warning", first.execute("syncline", *self.checking(first)))
        for pod in pods:
            pod.start()
        bootstrap, *commands = re.findall(r"kubectl exec syncline-0 -- ([^#\n]*)", MANUAL)
        first.execute(*bootstrap.split())
        for pod in pods:
            self.await_ready(pod)
        ending = self.spawn(*first.command(*CONTAINER["lifecycle"]["preStop"]["exec"]["command"]))
        write = "PUT", "/v1/data?keyspace=shop&key=k", {"value": 7}
        self.assertEqual([first.ask(*write), first.ask(*write, self.token)], [401, 200])
        self.assertIn("Nothing is wrong", [first.execute(*each.split()) for each in commands][-1])
        self.assertEqual(second.execute("syncline", "get", "shop", "k"), "7\n")

        for pod in pods:
            pod.stop()
        run("find", first.volume, "-mindepth", "1", "-delete")
        first.start()
        doctor = first.command("syncline", "doctor")
        eventually(lambda: subprocess.run(doctor, capture_output=True).stdout.count(b"Nothing listens") == 2)
        self.assertEqual((first.passes("liveness"), first.passes("readiness")), (True, False))
        third.start()
        self.assertTrue(third.passes("readiness"))
        self.await_ready(first)
        self.assertEqual(first.execute("syncline", "get", "shop", "k"), "7\n")
        self.assertEqual(ending.wait(), 0)

    def checking(self, pod: "Pod") -> list[str]:
        """Returns the command that checks the manifest's own addresses, on which no test listens."""
        (pod.volume / "empty.toml").touch()
        return ["config", "check", f"{IMAGE['VOLUME']}/empty.toml", *pod.arguments()[1:]]

    def check_start_in_order(self, **options: str) -> None:
        for number in range(SET["replicas"]):
            pod = self.pod(number)
            pod.start(**options)
            if number == 0:
                pod.execute("syncline", "bootstrap")
            self.await_ready(pod)
            if number == 0:
                pod.execute("syncline", "put", "shop", "k", "7")
            else:
                eventually(lambda: pod.ask("GET", "/v1/data?keyspace=shop&key=k", token=self.token) == 200)

    def test_the_first_pod_is_ready_before_the_others_exist(self) -> None:
        self.check_start_in_order()

    def test_pods_may_join_the_name_of_them_all(self) -> None:
        self.check_start_in_order(join=SET["serviceName"])

    def test_the_deployment_keeps_its_data_while_each_pod_is_replaced(self) -> None:
        manifest = objects_in("kubernetes-ephemeral.yaml")
        (container,) = manifest["Deployment", "syncline"]["template"]["spec"]["containers"]
        self.assertEqual(manifest["Service", SET["serviceName"]], OBJECTS["Service", SET["serviceName"]])
        self.enterContext(mock.patch.dict(CONTAINER, container))
        running = []
        for number in range(5):
            running.append(pod := self.pod(number))
            pod.start(**({} if number else {"bootstrap-after": "1s"}))
            self.await_ready(pod)
            running[0].execute("syncline", "add", "shop", "pods", "1")
            if len(running) > 2:
                running.pop(0).stop()
        eventually(lambda: pod.execute("syncline", "get", "shop", "pods") == "5\n")
        pod.execute("syncline", "status", "--wait-equal", "50s")
        eventually(lambda: subprocess.run(pod.command("syncline", "doctor")).returncode == 0)

    def test_large_queries_need_only_the_data_folder(self) -> None:
        pod = self.pod(0)
        self.assertRaisesRegex(OSError, "Read-only", (pod.root / "tmp/new").mkdir, parents=True)
        tables = {"keyspaces": "sh*", "tables": {"notes": {"columns": ["text"]}}}
        (pod.volume / "all.json").write_text(json.dumps(tables))
        pod.start(**{"tables": f"{IMAGE['VOLUME']}/all.json", "query-timeout": "50s"})
        pod.execute("syncline", "bootstrap")
        notes = [{"document": f"k{i}", "put": {"text": f"{i} " * 10_000}} for i in range(150)]
        self.assertEqual(pod.ask("POST", "/v1/update?keyspace=shop", notes, self.token), 200)
        sql = "SELECT count(*) FROM (SELECT text FROM notes GROUP BY text)"
        self.assertIn("150", pod.execute("syncline", "query", "all", sql, "--keyspace", "shop"))
        self.assertEqual(list(pod.volume.glob("*-temp-*")), [])

    def test_a_device_finds_the_authorities_of_red_hat(self) -> None:
        self.check_authorities_in(Path("/etc/pki/tls/certs/ca-bundle.crt"))

    def test_a_device_finds_the_authorities_of_fedora(self) -> None:
        self.check_authorities_in(Path("/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"))

    def check_authorities_in(self, bundle: Path) -> None:
        pod = self.pod(0)
        Path("hosts").write_text("127.0.0.1 localhost\n")
        hub, tokens = self.secured_daemon("ada shop read", ["ada"])
        os.chmod(shutil.copy("ada.token", pod.volume), 0o440)
        Path("certs").mkdir()
        pod.bind(Path("certs"), str(bundle.parent))
        words = "--attach", hub.url.replace("https", "wss"), "--token-file", f"{IMAGE['VOLUME']}/ada.token"
        read_line(self.spawn(*pod.command("syncline", "serve", *words)))
        doctor = pod.command("syncline", "doctor")
        eventually(lambda: b"certificate isn't valid" in subprocess.run(doctor, capture_output=True).stdout)
        shutil.copyfile("authority.pem", Path("certs", bundle.name))
        pod.execute("syncline", "reload")
        pod.execute("syncline", "status", "--wait-equal", "50s")
        hub.cli("put", "shop", "k", "7")
        pod.variables["SYNCLINE_TOKEN"] = tokens["ada"]
        # The command line uses libcurl.
        self.assertIn("7", pod.execute("syncline", "get", "shop", "k", "--url", hub.url))


if __name__ == "__main__":
    if not IS_UNSHARED and subprocess.run([*UNSHARE, "true"], capture_output=True).returncode == 0:
        os.environ["IN_OWN_NAMESPACES"] = "1"
        os.execvp("unshare", [*UNSHARE, sys.executable, "-B", *sys.argv])
    unittest.main()

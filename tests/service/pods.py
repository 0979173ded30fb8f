"""Stands in for Kubernetes: runs the pods of packaging/kubernetes.yaml, each in a root of its own.

The caller must be root, and have its own namespaces for mounts and the network. Each pod gets a loopback
address, which replaces 0.0.0.0 in its arguments. Names resolve only by a file.
"""

import http.client
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import yaml
from harness import BUILD, PATIENCE, ROOT, Case, read_line


def objects_in(manifest: str) -> dict[tuple[str, str], Any]:
    objects = yaml.safe_load_all((ROOT / "packaging" / manifest).read_text())
    return {(each["kind"], each["metadata"]["name"]): each["spec"] for each in objects}


OBJECTS = objects_in("kubernetes.yaml")
SET = OBJECTS["StatefulSet", "syncline"]
SPEC = SET["template"]["spec"]
(CONTAINER,) = SPEC["containers"]
PORTS = {each["name"]: each["containerPort"] for each in CONTAINER["ports"]}
IMAGE = dict(re.findall(r"(?m)^([A-Z]+) (.*)", (ROOT / "packaging/Containerfile").read_text()))


def run(*words: str | Path) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout


class Pod:
    def __init__(self, case: Case, number: int, secret_files: list[str]) -> None:
        self.case, self.name, self.host = case, f"syncline-{number}", f"127.0.0.{10 + number}"
        self.root, self.volume = Path(self.name).resolve(), Path(f"data-{self.name}").resolve()
        self.variables = dict([IMAGE["ENV"].split("=")], PATH=f"{BUILD}/service:/usr/bin:/usr/sbin")
        for each in CONTAINER["env"]:
            field = each["valueFrom"]["fieldRef"]["fieldPath"]
            self.variables[each["name"]] = {"metadata.name": self.name}[field]
        service, hosts = SET["serviceName"], Path("hosts")
        hosts.touch()
        hosts.write_text(f"{self.host} {self.name}.{service} {service}\n{hosts.read_text()}")
        self._make_root()
        self._mount_volumes(secret_files)
        if CONTAINER["securityContext"]["readOnlyRootFilesystem"]:
            run("mount", "-o", "remount,ro", self.root)

    def _make_root(self) -> None:
        self.root.mkdir()
        run("mount", "-t", "tmpfs", "image", self.root)
        self.case.addCleanup(run, "umount", "--lazy", self.root)
        libraries = re.findall(r"(/\S+)/[^/ ]+ \(", run("ldd", BUILD / "service/syncline"))
        for path in sorted({"/usr", "/dev/urandom", f"{BUILD}/service", *libraries}):
            self.bind(Path(path), path)
        self.bind(Path("/proc"), "/proc", "rbind,ro")
        self.bind(Path("hosts"), "/etc/hosts")
        (self.root / "etc/nsswitch.conf").write_text("hosts: files\n")
        (self.root / "etc/host.conf").write_text("multi on\n")
        for authorities in "etc/pki/tls/certs", "etc/pki/ca-trust/extracted/pem":
            (self.root / authorities).mkdir(parents=True)

    def _mount_volumes(self, secret_files: list[str]) -> None:
        group = SPEC["securityContext"]["fsGroup"]
        paths = {each["name"]: each["mountPath"] for each in CONTAINER["volumeMounts"]}
        (claim,), (keys,) = SET["volumeClaimTemplates"], SPEC["volumes"]
        self.volume.mkdir()
        os.chown(self.volume, 0, group)
        self.volume.chmod(0o2775)
        self.bind(self.volume, paths[claim["metadata"]["name"]], "bind")
        (folder := self.root / paths[keys["name"]][1:]).mkdir(parents=True)
        for name in secret_files:
            os.chown(shutil.copy(name, folder), 0, group)
            (folder / name).chmod(keys["secret"]["defaultMode"])

    def bind(self, source: Path, path: str, options: str = "bind,ro") -> None:
        target = self.root / path[1:]
        if not target.exists():
            target.parent.mkdir(parents=True, exist_ok=True)
            target.mkdir() if source.is_dir() else target.touch()
        run("mount", "-o", options, source, target)

    def command(self, *words: str) -> list[str]:
        """Returns what runs these words in the container."""
        user = "{runAsUser}:{runAsGroup}".format(**SPEC["securityContext"])
        variables = [f"{name}={value}" for name, value in self.variables.items()]
        return ["env", "-i", *variables, "chroot", f"--userspec={user}", str(self.root), *words]

    def execute(self, *words: str) -> str:
        return run(*self.command(*words))

    def arguments(self) -> list[str]:
        return [re.sub(r"\$\((\w+)\)", lambda name: self.variables[name[1]], it) for it in CONTAINER["args"]]

    def start(self, **options: str) -> None:
        """`options` add to those of the manifest, or replace them."""
        kept = [each for each in self.arguments() if each[2:].split("=")[0] not in options]
        words = [each.replace("0.0.0.0", self.host) for each in kept]
        words += [f"--{name}={value}" for name, value in options.items()]
        self.process = self.case.spawn(*self.command(*json.loads(IMAGE["ENTRYPOINT"]), *words))
        read_line(self.process)

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait(PATIENCE) == 0

    def ask(self, method: str, path: str, body: Any = None, token: str = "", port: str = "http") -> int:
        connection = http.client.HTTPConnection(self.host, PORTS[port], timeout=PATIENCE)
        headers = {"Host": "10.0.0.7:7947"} | ({"Authorization": f"Bearer {token}"} if token else {})
        try:
            connection.request(method, path, body and json.dumps(body), headers)
            return connection.getresponse().status
        finally:
            connection.close()

    def passes(self, probe: str) -> bool:
        request = CONTAINER[probe + "Probe"]["httpGet"]
        return 200 <= self.ask("GET", request["path"], port=request["port"]) < 400

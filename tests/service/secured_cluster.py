"""Hubs with certificates and one policy, and devices with tokens."""

import json
import subprocess
from pathlib import Path
from typing import Any

from harness import Case, Daemon, eventually, syncline


def make_keys(*words: str) -> str:
    return subprocess.run(["syncline-keys", *words], check=True, capture_output=True, text=True).stdout


def answer_of(daemon: Daemon, *words: str) -> Any:
    """Returns the JSON that a command prints, whatever its exit status is."""
    return json.loads(syncline("--data", daemon.folder, *words, "--json").stdout)


def stored(daemon: Daemon, keyspace: str = "shop") -> set[str]:
    return set(json.loads(syncline("--data", daemon.folder, "export", keyspace, "--force").stdout or "{}"))


def store_of(daemon: Daemon) -> str:
    return answer_of(daemon, "members")["self"]


def await_keys(daemon: Daemon, *keys: str, keyspace: str = "shop") -> None:
    eventually(lambda: set(keys) <= stored(daemon, keyspace))


class SecuredCase(Case):
    policy = "ada * write\nbob * write\n"

    def setUp(self) -> None:
        super().setUp()
        make_keys("authority", "default")
        make_keys("node", "localhost")  # For HTTPS.
        Path("tokens.txt").write_text(make_keys("token", "ada") + make_keys("token", "bob"))
        Path("policy.txt").write_text(self.policy)

    def hub(self, name: str, *more: str, policy: str = "policy.txt") -> Daemon:
        make_keys("node", name)
        options = f"--authority authority.pem --certificate {name}.pem --key {name}.key --tokens tokens.txt"
        options += f" --policy {policy} --http-certificate localhost.pem --http-key localhost.key"
        hub = Daemon(self, name, *options.split(), *more)
        hub.keep_ports()
        return hub

    def device(self, name: str, *hubs: Daemon) -> Daemon:
        doors = ",".join(self.door(hub) for hub in hubs)
        proof = "--authority", "authority.pem", "--token-file", f"{name}.token"
        return Daemon(self, name, "--attach", doors, *proof)

    def set_policy(self, policy: str, *hubs: Daemon) -> None:
        Path("policy.txt").write_text(policy)
        for hub in hubs:
            hub.cli("reload")

"""What the tests of attached files share."""

import hashlib
import random
from pathlib import Path
from typing import Any

from harness import Answer, Daemon, eventually
from secured_cluster import answer_of

MIB = 1 << 20
PHOTO = random.Random(1).randbytes(MIB + 70_000)  # The daemon takes and sends it in several parts.


def reference_of(content: bytes, kind: str = "application/octet-stream") -> str:
    return f"syncline-file:{hashlib.sha256(content).hexdigest()}:{len(content)}:{kind}"


def post(daemon: Daemon, content: Any, keyspace: str = "shop", **more: Any) -> Answer:
    return daemon.ask("POST", "/v1/files", content, keyspace=keyspace, **more)


def keep(daemon: Daemon, content: bytes, key: str = "photo", **more: Any) -> str:
    """Attaches a file, and writes its reference."""
    answer = post(daemon, content, **more)
    assert answer.body == {"file": reference_of(content)}, answer
    daemon.update({"document": key, "put": answer.body}, **more)
    return answer.body["file"]


def get(daemon: Daemon, file: str, method: str = "GET", keyspace: str = "shop", **more: Any) -> Answer:
    with daemon.send(method, "/v1/files", keyspace=keyspace, file=file, **more) as response:
        return Answer(response.status, response.read(), response.headers)


def await_state(daemon: Daemon, file: str, state: str, obstacle: str | None = None) -> None:
    def has_come() -> bool:
        status = daemon.ask("GET", "/v1/files", keyspace="shop", file=file, status="").body
        return (status.get("state"), status.get("obstacle")) == (state, obstacle)

    eventually(has_come)


def findings(daemon: Daemon) -> str:
    return " ".join(f"{each['what']} {each['advice']}" for each in answer_of(daemon, "doctor")["findings"])


def files_in(folder: str) -> list[Path]:
    return sorted(Path(folder).glob("*/??/" + "?" * 64))

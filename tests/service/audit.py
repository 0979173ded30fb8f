"""The audit that ends a test with faults. It compares what daemons report with their real data.

The daemons must be equal and whole, or report something whose remedy makes them so.
tests/sim/delivery/audit.h does the same in the simulator.
"""

import itertools
import json
import re
import select
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from harness import PATIENCE, Daemon, syncline

Finding = dict[str, str]
Remedy = Callable[[Daemon, Finding], object]

REMEDY_PAUSE = 3  # Seconds before a remedy is tried again.
# Reading all data takes many commands. Each round that can end the audit does it. The others do it seldom,
# because a read may show a daemon its damage.
ROUNDS_PER_READ = 10


class AuditFailure(AssertionError):
    pass


def run(daemon: Daemon, *words: str) -> Any:
    """Returns the JSON that a command prints, or None if it fails."""
    done = syncline("--data", daemon.folder, *words)
    return json.loads(done.stdout) if done.returncode == 0 else None


def attempt(*words: str) -> Remedy:
    return lambda daemon, _: syncline("--data", daemon.folder, *words)


def is_hub(daemon: Daemon) -> bool:
    return "--attach" not in daemon.options


def start_over(device: Daemon, finding: Finding) -> None:
    keyspace = finding["what"].split('"')[1]
    syncline("--data", device.folder, "start-over", keyspace, "--really", keyspace)


# A device can't adopt, so that attempt fails, and leaves the finding to its hub.
REMEDIES: dict[str, Remedy] = {
    "syncline adopt": attempt("adopt", "*", "*"),
    "run here: syncline start-over": start_over,
    "syncline recover-grants": attempt("recover-grants", "--really", "grants"),
    "syncline restored --confirm-roles": attempt("restored", "--confirm-roles"),
    "syncline restored --done": attempt("restored", "--done"),
}


def read_copies(daemon: Daemon) -> dict[str, Any]:
    """Returns the keys of each keyspace, or None for one that can't be read."""
    names = syncline("--data", daemon.folder, "keyspaces", "--json").stdout
    rows = json.loads(names).get("keyspaces", [])
    return {row["name"]: run(daemon, "export", row["name"], "--force", "--without-files") for row in rows}


def read_file(daemon: Daemon, keyspace: str, reference: str) -> bytes | None:
    words = "syncline", "--data", daemon.folder, "file", "fetch", keyspace, reference, "-", "--timeout", "1s"
    done = subprocess.run(words, capture_output=True, timeout=PATIENCE, check=False)
    return done.stdout if done.returncode == 0 else None


def read_report(daemon: Daemon) -> tuple[bool, list[Finding]]:
    """Returns whether the daemon calls its peers equal, and its warnings and errors."""
    done = syncline("--data", daemon.folder, "doctor", "--json")
    status = json.loads(done.stdout)
    if "findings" not in status:
        raise AuditFailure(f"the doctor of {daemon.folder} fails: {status}")
    findings = [each for each in status["findings"] if each["level"] != "info"]
    checks_hold = all(check["ok"] for check in status["checks"])
    if len({not findings, done.returncode == 0, status["healthy"], checks_hold}) > 1:
        raise AuditFailure(f"the report of {daemon.folder} contradicts itself: {status}")
    return status["equal"], findings


def false_alarms(daemons: Sequence[Daemon]) -> list[str]:
    """Call it for daemons that nothing is wrong with. Returns their warnings and errors."""
    alarms = [f"{each.folder}: {finding['what']}" for each in daemons for finding in read_report(each)[1]]
    unready = [each for each in daemons if not run(each, "status", "--ready", "--json")]
    return alarms + [f"{each.folder} isn't ready" for each in unready]


def hidden_obstacles(daemon: Daemon) -> list[str]:
    """Call it for a device without findings. Returns the obstacles of its deliveries."""
    rows = json.loads(syncline("--data", daemon.folder, "delivery", "--json").stdout)["keyspaces"]
    return [f"{daemon.folder} has the cause {row['cause']}" for row in rows if row["cause"]]


def faults_in_keys(daemons: Sequence[Daemon], written: Mapping[str, Any], may_lack: bool) -> list[str]:
    """A hub must have each keyspace in `written`. A device may leave some out."""
    faults = []
    first: dict[str, Any] = {}
    for daemon in daemons:
        needed: dict[str, Any] = {name: {} for name in written if is_hub(daemon)}
        for name, keys in (needed | read_copies(daemon)).items():
            if keys is None:
                faults.append(f"{daemon.folder} can't read {name}")
                continue
            if keys != first.setdefault(name, keys):
                faults.append(f"{daemon.folder} differs in {name}")
            for key, value in written.get(name, {}).items():
                form = keys.get(key, {})
                if value not in (form, form.get("value")) and (key in keys or not may_lack):
                    faults.append(f"{daemon.folder} has {keys.get(key)!r:.40} for {key} in {name}")
    return faults


def faults_in_files(daemons: Sequence[Daemon], files: Mapping[str, Any], may_lack: bool) -> list[str]:
    return [
        f"{hub.folder} lacks {reference} in {name}"
        for hub in filter(is_hub, daemons)
        for name, contents in files.items()
        for reference, content in contents.items()
        if read_file(hub, name, reference) not in ([content, None] if may_lack else [content])
    ]


def audit(
    daemons: Sequence[Daemon],
    written: Mapping[str, Mapping[str, Any]] | None = None,
    files: Mapping[str, Mapping[str, bytes]] | None = None,
    remedies: Mapping[str, Remedy] | None = None,
    lost: str | None = None,
    tolerated: str | None = None,
    patience: float = PATIENCE,
) -> list[str]:
    """Applies remedies until all daemons are equal, whole and well. Returns the findings that got one.

    `written` and `files` have what was acknowledged, by keyspace: plain values, or those of `export`. The
    other arguments have patterns for a finding with its advice. The first matching remedy counts. After a
    finding that matches `lost`, data may be missing, but not wrong. One that matches `tolerated` may stay.
    """
    choices = [*(remedies or {}).items(), *REMEDIES.items()]
    tried: dict[tuple[str, str], float] = {}
    may_lack = False
    rounds = itertools.count(1)
    until = time.monotonic() + patience
    while True:
        reports, unequal, faults = [], [], []
        for daemon in daemons:
            is_equal, findings = read_report(daemon)
            unequal += [] if is_equal else [daemon.folder]
            faults += [] if findings or is_hub(daemon) else hidden_obstacles(daemon)
            for finding in findings:
                text, key = "{what}. {advice}".format(**finding), (daemon.folder, finding["what"])
                may_lack = may_lack or bool(lost and re.search(lost, text))
                remedy = next((each for pattern, each in choices if re.search(pattern, text)), None)
                if remedy and (key not in tried or time.monotonic() > tried[key] + REMEDY_PAUSE):
                    remedy(daemon, finding)
                    tried[key] = time.monotonic()
                if not (tolerated and re.search(tolerated, text)):
                    reports.append(f"{daemon.folder}: {text}")
        is_late = time.monotonic() > until
        if is_late or not (faults or reports or unequal) or next(rounds) % ROUNDS_PER_READ == 0:
            faults += faults_in_keys(daemons, written or {}, may_lack)
            faults += faults_in_files(daemons, files or {}, may_lack)
        if not (faults or reports or unequal):
            return [what for _, what in tried]
        if is_late:
            verdict = "no remedy ends these findings" if reports else "nothing is reported"
            raise AuditFailure(f"{verdict}: {reports}; faults: {faults[:10]}; not equal: {unequal}")
        select.select([], [], [], 0.3)

"""Plays one scenario in a new keyspace, and compares the answers with what it expects."""

import contextlib
import itertools
import select
import time
from typing import Any

from cluster import PATIENCE, Cluster
from drivers import exact
from scenario import Scenario, completed, resolved


class Mismatch(Exception):
    pass


def is_expected(step: dict[str, Any], answer: dict[str, Any]) -> bool:
    if answer.get("error") != step.get("fails"):
        return False
    expected = [step[name] for name in ("is", "becomes") if name in step]
    return all(exact.dumps(each) == exact.dumps(answer["result"]) for each in expected)


class Players:
    """The hub and some devices, in a new keyspace. `cast` has the interface of each device."""

    _numbers = itertools.count(1)

    def __init__(self, cluster: Cluster, cast: dict[str, str], prefix: str) -> None:
        self.relay = cluster.relay
        self.drivers = {"hub": cluster.hub} | {name: cluster.device(name, cast[name]) for name in cast}
        self.keyspace = f"{prefix}/{next(self._numbers)}"

    def call(self, who: str, call: str, **arguments: Any) -> None:
        self.take(completed({"call": call} | arguments) | {"who": who})

    def take(self, step: dict[str, Any]) -> Any:
        """Returns the result of the step, if that is the expected one."""
        until = time.monotonic() + (PATIENCE / 2 if "becomes" in step else 0)
        call = {"keyspace": self.keyspace, "timeout_ms": PATIENCE * 500} | step
        while not is_expected(step, answer := self.drivers[step["who"]].ask(call)):
            if time.monotonic() >= until:
                raise Mismatch(f"the step {exact.dumps(step)}\n  gave {exact.dumps(answer)}")
            select.select([], [], [], 0.002)
        return answer.get("result")

    def sync(self) -> None:
        """Each replica counts once. Changes arrive in order, so a replica with the whole sum has all."""
        key = f"~sync/{next(self._numbers)}"
        for who in self.drivers:
            self.call(who, "counter.add", key=key, by=1)
        for who in self.drivers:
            self.call(who, "get", key=key, becomes=len(self.drivers))


class Play(Players):
    def __init__(self, cluster: Cluster, scenario: Scenario, cast: dict[str, str]) -> None:
        prefix = "agreed" if scenario.agreed else "team/ada" if scenario.users else "play"
        prefix = "judged" if scenario.judged else prefix
        super().__init__(cluster, cast, "project/ada" if scenario.roles else prefix)
        self._scenario = scenario
        self._variables = scenario.variables | {"$keyspace": self.keyspace}

    def run(self) -> None:
        if self._scenario.agreed:
            self.call("hub", "found")
        else:  # A device with a file learns only at its next tick that an empty keyspace is loaded.
            self.call("hub", "counter.add", key="~sync/first", by=1)
        for device in ["ada"] if self._scenario.roles else self._scenario.devices:
            self.call(device, "open")
            if self._scenario.agreed:  # Even a loaded device may not know the voters yet.
                self.call(device, "catch_up", becomes=None)
        for is_online, steps in itertools.groupby(self._scenario.steps, self._is_online):
            with contextlib.nullcontext() if is_online else self.relay.holding():
                for step in steps:
                    self._play(resolved(step, self._variables))

    def _is_online(self, step: dict[str, Any]) -> bool:
        return self._scenario.agreed or "becomes" in step or step.get("online", False)

    def _play(self, step: dict[str, Any]) -> None:
        result = self.sync() if step["call"] == "sync" else self.take(step)
        if "as" in step:
            self._variables["$" + step["as"]] = result

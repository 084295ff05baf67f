"""Keeps instances away from partition 1, and verifies that."""

from collections.abc import Iterator
from itertools import count, cycle

from support.keys import (
    KEY,
    PARTITIONS,
    UNUSED_COUNTER,
    counter_of,
    partition_of,
    partition_of_hash,
)
from support.node import Node

# The gateway sends these to the next partition in round-robin order.
ROUND_ROBIN = {
    "POST /v2/process-instances",
    "POST /v2/conditionals/evaluation",
    "POST /v2/decision-definitions/evaluation",
    "POST /v2/signals/broadcast",
    "CreateProcessInstance",
    "CreateProcessInstanceWithResult",
    "EvaluateConditional",
    "EvaluateDecision",
    "BroadcastSignal",
}

AWAY = range(2, PARTITIONS + 1)


def names() -> Iterator[str]:
    """Business ids and correlation keys that hash to the other partitions in turn."""
    candidates = (f"name{number}" for number in count())
    for partition in cycle(AWAY):
        yield next(it for it in candidates if partition_of_hash(it) == partition)


class Placer:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.targets = cycle(AWAY)
        self.instances: set[str] = set()

    def steer(self) -> None:
        """Advances the gateway's round-robin to the next target.

        A conditional evaluation without variables creates nothing, and its key has its partition.
        """
        target = next(self.targets)
        for _ in range(PARTITIONS):
            probe = self.node.post("/v2/conditionals/evaluation", {"variables": {}})
            assert not probe["processInstances"], "a conditional start event needs no variable"
            if partition_of(probe["conditionalEvaluationKey"]) % PARTITIONS + 1 == target:
                return
        raise AssertionError(f"the round-robin does not reach partition {target}")

    def observe(self, value: object) -> None:
        """Collects the instances that a response names, also those that are deleted later."""
        if isinstance(value, list):
            for item in value:
                self.observe(item)
        elif isinstance(value, dict):
            key = str(value.get("processInstanceKey"))
            if KEY.fullmatch(key) and counter_of(key) < UNUSED_COUNTER:
                self.instances.add(key)
            self.observe(list(value.values()))

    def verify(self, exempt: set[str]) -> None:
        """Only instances of the `exempt` processes may be on partition 1."""
        found = self.node.post("/v2/process-instances/search", {"page": {"limit": 10_000}})
        assert len(found["items"]) == found["page"]["totalItems"], "instances exceed one page"
        self.observe(found)
        process = {it["processInstanceKey"]: it["processDefinitionId"] for it in found["items"]}
        first = {key: process.get(key) for key in self.instances if partition_of(key) == 1}
        misplaced = {key: name for key, name in first.items() if name not in exempt}
        assert not misplaced, f"instances are on partition 1: {misplaced}"
        assert exempt <= set(first.values()), f"not all of {exempt} need their exemption"

"""Records requests and acknowledgements outside the guest, and checks the server against them."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field

from checks import Failure
from rest import Json

EXAMPLES_SHOWN = 10


@dataclass
class Ledger:
    """Each creation has a business ID of its own, and each instance has one job."""

    # Business IDs, and the instance keys of the acknowledged ones.
    creations_sent: set[str] = field(default_factory=set)
    created: dict[str, str] = field(default_factory=dict)
    # Instance keys.
    completions_sent: list[str] = field(default_factory=list)
    completed: list[str] = field(default_factory=list)

    def check(self, instances: list[Json]) -> None:
        """An acknowledged request took effect exactly once, and any other at most once."""
        keys = {it["businessId"]: it["processInstanceKey"] for it in instances}
        completed = {it["processInstanceKey"] for it in instances if it["state"] == "COMPLETED"}
        forbid("unknown states", {it["state"] for it in instances} - {"ACTIVE", "COMPLETED"})
        forbid("lost creations", self.created.items() - keys.items())
        forbid("duplicated creations", duplicates(it["businessId"] for it in instances))
        forbid("creations without a request", keys.keys() - self.creations_sent)
        forbid("lost completions", set(self.completed) - completed)
        forbid("completions acknowledged twice", duplicates(self.completed))
        forbid("completions without a request", completed - set(self.completions_sent))


def duplicates(values: Iterable[str]) -> list[str]:
    return [value for value, count in Counter(values).items() if count > 1]


def forbid(what: str, violations: Iterable[object]) -> None:
    if found := list(violations):
        raise Failure(f"{len(found)} {what}, such as {found[:EXAMPLES_SHOWN]}")

"""The list of scenarios."""

from collections.abc import Callable
from dataclasses import dataclass

from support.api import Api

Body = Callable[[Api], None]


@dataclass(frozen=True)
class Scenario:
    name: str
    body: Body
    # Further flags of `skep serve`.
    flags: tuple[str, ...]
    # Processes whose instances can start only on partition 1.
    exempt: set[str]

    def can_steer(self) -> bool:
        """Audit entries and the polls of connectors advance the round-robin at any time.

        Such a scenario places its instances by business id.
        """
        return not {"--auth", "--connectors"} & set(self.flags)


SCENARIOS: list[Scenario] = []


def scenario(*flags: str, exempt: tuple[str, ...] = ()) -> Callable[[Body], Body]:
    def register(body: Body) -> Body:
        SCENARIOS.append(Scenario(body.__name__.replace("_", "-"), body, flags, set(exempt)))
        return body

    return register

"""Fills an engine with instances in the wait states of `models/wait_states.py`."""

from collections.abc import Sequence
from functools import partial

from models.wait_states import AGE, ERRORS, SCENARIOS, Scenario

from .driver import START, Plan
from .engine import Engine, Wait
from .rest import concurrently

# The engine's time after `fill`.
FILLED = START + AGE
# Drives a population to its end.
PLAN = Plan(seed=1, errors=ERRORS, rounds_max=200, start=FILLED)


def fill(
    engine: Engine, count: int, scenarios: Sequence[Scenario] = SCENARIOS
) -> dict[str, Scenario]:
    """Starts `count` cases in an empty engine, the scenarios in turn, and returns them by name.

    Operaton's asynchronous continuations are left waiting. Skep needs the scenarios' tenant.
    """
    engine.set_clock(START)
    definitions = {
        it.name: engine.deploy(it.name, it.xml(engine.dialect), it.tenant)[it.process]
        for it in scenarios
    }
    turns = (scenarios[number % len(scenarios)] for number in range(count))
    cases = {f"{scenario.name}-{number}": scenario for number, scenario in enumerate(turns)}

    def start(case: str) -> None:
        scenario = cases[case]
        engine.start(definitions[scenario.name], case, scenario.variables, scenario.tenant)

    def take_step(index: int, waits: list[Wait]) -> None:
        for step in cases[waits[0].case].steps[index : index + 1]:
            matching = [it for it in waits if it.element == step.element]
            assert matching, f"{waits[0].case} does not wait at {step.element}"
            step.action(engine, matching[0])

    concurrently(start, cases)
    engine.set_clock(FILLED)
    for index in range(max(len(it.steps) for it in scenarios)):
        concurrently(partial(take_step, index), engine.waits().values())
    return cases

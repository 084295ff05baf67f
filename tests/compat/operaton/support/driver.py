"""Drives all cases of an engine along seeded paths, and records a trace of each.

A round moves the clock by an hour, reads the wait states, and triggers one in each case. The choice
depends only on the seed, the case, the round and the wait states. So engines that agree take the
same path, and they need not run at the same time.
"""

import difflib
import json
import random
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import partial

from .engine import Engine, Kind, Wait
from .rest import RestError, concurrently

START = datetime(2030, 1, 7, 8, tzinfo=UTC)
# A cycle must be longer: the engines differ on repetitions that are missed.
TICK = timedelta(hours=1)
# Every completion sets these boolean variables, for the conditions of sequence flows.
FLAGS = ("red", "green", "blue")
ERROR_PROBABILITY = 0.15
# Choosing a timer means doing nothing for a round.
WEIGHTS = dict.fromkeys(Kind, 1) | {Kind.JOB: 3, Kind.USER_TASK: 3, Kind.INCIDENT: 3}

# The lines of each case.
Trace = dict[str, list[str]]


@dataclass(frozen=True)
class Plan:
    seed: int
    # The error codes that the job of an element may throw.
    errors: Mapping[str, Sequence[str]]
    rounds_max: int
    start: datetime = START


def drive(
    engine: Engine,
    plan: Plan,
    *,
    with_history: bool = True,
    follows: Callable[[str], str] = str,
    records_errors: bool = False,
    rounds_min: int = 0,
) -> Trace:
    """Runs until nothing waits after `rounds_min`, or for `rounds_max` rounds.

    Round 0 only observes.
    Leave out the history to compare with instances that started in another engine. A case makes
    the choices of the one that it `follows`. With `records_errors`, a rejected request is a line
    of its trace, and the other cases continue.
    """
    trace: Trace = defaultdict(list)

    def act(number: int, waits: list[Wait]) -> None:
        case = waits[0].case
        trace[case].append(f"round {number} waits for {', '.join(map(str, waits))}")
        if 0 < number < plan.rounds_max:
            choices = random.Random(f"{plan.seed}/{follows(case)}/{number}")
            try:
                action = _trigger_one(engine, plan, waits, choices)
            except RestError as error:
                if not records_errors:
                    raise
                action = f"fails with {error}"
            trace[case].append(f"round {number} {action}")

    for number in range(plan.rounds_max + 1):
        engine.set_clock(plan.start + number * TICK)
        engine.run_due_work()
        cases = engine.waits()
        if not cases and number >= rounds_min:
            break
        concurrently(partial(act, number), cases.values())
        engine.run_due_work()

    for case, result in engine.results().items():
        trace[case].append(f"state {result.state}")
        for name, value in sorted(result.variables.items()):
            trace[case].append(f"variable {name} = {json.dumps(value, sort_keys=True)}")
    for case, outcomes in engine.history().items() if with_history else ():
        for (element, outcome), count in sorted(outcomes.items()):
            trace[case].append(f"element {element} {outcome} {count} times")
    return dict(trace)


def difference(operaton: Trace, skep: Trace) -> str | None:
    """The start of a unified diff of the first case that differs."""
    cases = [it for it in sorted(operaton | skep) if operaton.get(it) != skep.get(it)]
    if not cases:
        return None
    one, other = operaton.get(cases[0], []), skep.get(cases[0], [])
    first = next((i for i, (a, b) in enumerate(zip(one, other, strict=False)) if a != b), None)
    end = None if first is None else first + 3
    lines = difflib.unified_diff(one[:end], other[:end], "Operaton", "Skep", n=2, lineterm="")
    return "\n".join([f"{len(cases)} of {len(operaton | skep)} traces differ; {cases[0]}:", *lines])


def _trigger_one(engine: Engine, plan: Plan, waits: list[Wait], choices: random.Random) -> str:
    (index,) = choices.choices(range(len(waits)), [WEIGHTS[it.kind] for it in waits])
    wait = waits[index]
    if wait.kind is Kind.TIMER:
        return "idles"
    codes = plan.errors.get(wait.element) if wait.kind is Kind.JOB else None
    if codes and choices.random() < ERROR_PROBABILITY:
        code = choices.choice(codes)
        engine.throw_error(wait, code)
        return f"throws {code} at #{index}, {wait}"
    is_task = wait.kind in (Kind.JOB, Kind.USER_TASK)
    flags = {flag: choices.random() < 0.5 for flag in FLAGS if is_task}
    engine.trigger(wait, flags)
    return f"triggers #{index}, {wait}" + "".join(f" +{it}" for it in flags if flags[it])

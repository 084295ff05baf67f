"""The operations and observations that Operaton and Skep have in common.

A case is a root instance with the instances that it calls. Each of them has the case's name in the
variable `key`, so a case can be found in either engine, however it got there.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Protocol

from .bpmn import Dialect
from .variables import Variables

WORKER = "worker"
# Of a job that has not failed.
RETRIES = 3
# A process with only a timer start event. Its instances are no cases.
SCHEDULED = "scheduled"


class Kind(StrEnum):
    JOB = "job"
    # A job without retries.
    INCIDENT = "incident"
    USER_TASK = "user-task"
    MESSAGE = "message"
    SIGNAL = "signal"
    CONDITION = "condition"
    TIMER = "timer"
    # Only in Operaton, and only until `run_due_work`.
    CONTINUATION = "continuation"


@dataclass(frozen=True, order=True)
class Wait:
    """A wait state. Equal ones sort by age, which pairs them between the engines."""

    kind: Kind
    element: str
    # Retries, a due date, or the name of a message or signal.
    detail: str
    age: int
    case: str
    # The engine's own ids of the job, task or subscription, and of its process instance.
    id: str
    instance: str
    tenant: str | None

    def __str__(self) -> str:
        return f"{self.kind} {self.element}" + (f" ({self.detail})" if self.detail else "")


@dataclass
class Result:
    """The state and the variables of a case's root instance."""

    state: str
    variables: dict[str, object] = field(default_factory=dict)


# For each case, how often an element had an outcome. It has the activities, which are `active`,
# `completed` or `terminated`, and the catch, boundary and end events, which are `reached`.
History = dict[str, Counter[tuple[str, str]]]


class Engine(Protocol):
    """Each operation returns when the engine has reached the next wait states."""

    dialect: Dialect

    def reset(self, now: datetime) -> None:
        """Deletes all definitions, instances and history, and sets the clock."""

    def deploy(self, name: str, xml: str, tenant: str | None = None) -> dict[str, str]:
        """Returns the definition of each process id."""

    def start(
        self, definition: str, case: str, variables: Variables, tenant: str | None = None
    ) -> None: ...

    def set_clock(self, now: datetime) -> None:
        """Pins the clock and fires the due timers, earliest first."""

    def run_due_work(self) -> None:
        """Runs asynchronous continuations, and timers that were created with a past due date."""

    def waits(self) -> dict[str, list[Wait]]:
        """The sorted wait states of each case that has any. Tokens at joins are not included."""

    def results(self) -> dict[str, Result]: ...

    def history(self) -> History: ...

    def trigger(self, wait: Wait, variables: Variables) -> None:
        """Completes a job or user task, or sends a message or signal, with these variables.

        An incident is resolved, with one retry. A condition is met: it reads the variable that is
        named like its element.
        """

    def throw_error(self, job: Wait, code: str) -> None: ...

    def lock(self, job: Wait, duration: timedelta) -> None:
        """Skep locks any job of this element."""

    def fail(self, job: Wait, retries: int, backoff: timedelta) -> None: ...

    def assign(self, task: Wait, assignee: str) -> None: ...


def job_state(retries: int) -> tuple[Kind, str]:
    if retries == 0:
        return Kind.INCIDENT, ""
    return Kind.JOB, "" if retries == RETRIES else f"{retries} retries"


def by_case(waits: Iterable[Wait]) -> dict[str, list[Wait]]:
    cases = defaultdict(list)
    for wait in sorted(waits):
        cases[wait.case].append(wait)
    return dict(cases)


def millis(duration: timedelta) -> int:
    return duration // timedelta(milliseconds=1)


def epoch_millis(time: datetime) -> int:
    return round(time.timestamp() * 1000)

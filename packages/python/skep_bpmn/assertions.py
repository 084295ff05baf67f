"""Assertions on a process instance that wait."""

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Protocol, Self

from .commands import TIMEOUT_SECONDS, encode

# pytest leaves this module out of tracebacks.
__tracebackhide__ = True


class HasInstanceKey(Protocol):
    @property
    def process_instance_key(self) -> str | int: ...


type Instance = str | int | HasInstanceKey | Mapping[str, Any]


@dataclass(frozen=True)
class UserTask:
    """An open user task."""

    user_task_key: str
    element_id: str
    name: str | None
    assignee: str | None
    candidate_groups: list[str]
    candidate_users: list[str]
    fields: dict[str, Any]
    """All fields, named as in the REST API."""


def _identify(instance: Instance) -> str:
    key: object
    if isinstance(instance, Mapping):
        key = instance.get("processInstanceKey")
    else:
        key = getattr(instance, "process_instance_key", instance)
    if isinstance(key, bool) or not isinstance(key, str | int):
        expected = "a process instance key, a process ID, or a result with the key"
        raise TypeError(f"instance is {expected}, not {instance!r}")
    return str(key)


class InstanceAssert:
    """Each method waits until its condition holds, or raises AssertionError with the instance."""

    def __init__(
        self,
        run: Callable[[Sequence[str], str, float], str],
        instance: Instance,
        timeout: timedelta,
    ) -> None:
        if not isinstance(timeout, timedelta):
            raise TypeError(
                f"timeout is a timedelta, such as timedelta(seconds=5), not {timeout!r}"
            )
        self._run = run
        self._instance = _identify(instance)
        self._seconds = max(timeout.total_seconds(), 0)

    def is_completed(self) -> Self:
        """The instance has completed."""
        self._await("--completed")
        return self

    def has_active_elements(self, element_id: str, /, *more: str) -> Self:
        """These elements are active at the same time. Others may be too."""
        self._await(*("--active=" + it for it in (element_id, *more)))
        return self

    def has_completed_elements(self, element_id: str, /, *more: str) -> Self:
        """These elements have completed, in any order."""
        self._await(*("--passed=" + it for it in (element_id, *more)))
        return self

    def has_variables(self, variables: Mapping[str, object]) -> Self:
        """These process variables have these values. There may be others."""
        self._await("--variables=-", stdin=encode(variables))
        return self

    def has_incident(self) -> Self:
        """The instance, or one that it called, has an open incident."""
        self._await("--incident")
        return self

    def has_no_incident(self) -> Self:
        """It has none once the engine and the job workers are idle."""
        self._await("--no-incident")
        return self

    def has_open_user_task(self, element_id: str) -> UserTask:
        """This user task is open. Returns it."""
        condition = "--user-task=" + element_id
        # Only the table format prints the instance of a failure, and only JSON has the task.
        self._await(condition)
        task = json.loads(self._await(condition, "--output=json"))["userTask"]
        return UserTask(
            user_task_key=task["userTaskKey"],
            element_id=task["elementId"],
            name=task.get("name"),
            assignee=task.get("assignee"),
            candidate_groups=task.get("candidateGroups", []),
            candidate_users=task.get("candidateUsers", []),
            fields=task,
        )

    def _await(self, *options: str, stdin: str = "") -> str:
        timeout = f"--timeout={round(self._seconds * 1000)}ms"
        # The last check may still wait for the job workers.
        seconds = self._seconds + TIMEOUT_SECONDS
        return self._run(["await", *options, timeout, "--", self._instance], stdin, seconds)

"""The behaviour that the contract describes in prose, one test per rule.

A rule is a function of a server with the decorator `rule`, or one row of a function with the decorator `cases`.
"""

import traceback
from collections.abc import Callable
from pathlib import Path

from contract import Contract
from data import Server

from . import (
    agent_instances,
    batches,
    cluster_variables,
    creation,
    decisions,
    document_store,
    events,
    instances,
    jobs,
    members,
    modification,
    protected,
    resources,
    schemas,
    searches,
    user_tasks,
    variables,
)
from .known import KNOWN_DIFFERENCES, known_difference, matches
from .support import Rule, rules_of

__all__ = ["Rule", "exclusive", "known_difference", "shared", "verify", "verify_names"]


def shared() -> list[Rule]:
    """The rules that use only ids of their own, so they can run concurrently and on an existing server."""
    execution = (user_tasks, creation, instances, jobs, events, variables, modification, batches, agent_instances)
    return rules_of(*execution, resources, decisions, cluster_variables, document_store, members, searches)


def exclusive(known: Contract) -> list[Rule]:
    """The rules for the protected server, in order. The generated ones leave global listeners behind."""
    return rules_of(protected) + list(schemas.generate(known))


def verify(name: str, body: Callable[[Server], None], server: Server) -> None:
    """Runs a rule. A known difference has to fail an assertion."""
    try:
        body(server)
    except AssertionError as problem:
        if known_difference(name):
            return
        frames = traceback.extract_tb(problem.__traceback__)[1:]
        frame = next(frame for frame in frames if frame.name != "run_case")
        raise AssertionError(f"{Path(frame.filename).name}:{frame.lineno}: {problem}") from problem
    assert not known_difference(name), "it passes: remove it from the known differences"


def verify_names(rules: list[Rule]) -> None:
    unknown = [pattern for pattern in KNOWN_DIFFERENCES if not any(matches(pattern, name) for name, _ in rules)]
    assert not unknown, f"there are no such rules: {unknown}"

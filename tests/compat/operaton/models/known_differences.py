"""Minimal models on which the engines differ. `generator.py` avoids these constructs."""

from collections.abc import Callable
from dataclasses import dataclass

from support.bpmn import Scope, literal


@dataclass(frozen=True)
class Difference:
    build: Callable[[Scope], None]
    # The elements to trigger, in this order. `ELEMENT!CODE` throws an error.
    steps: str
    # The elements that wait afterwards, sorted, and `!STATUS` if a step was rejected.
    in_operaton: str
    in_skep: str


def two_tokens_on_one_flow_of_a_parallel_join(process: Scope) -> None:
    """BPMN requires a token on each incoming flow. Operaton only counts the tokens."""
    fork, join = process.gateway("parallel", "fork"), process.gateway("parallel", "join")
    merge = process.gateway("exclusive", "merge")
    process.chain(process.start(), fork, process.task("a"), merge, join, process.task("joined"))
    process.chain(fork, process.task("b"), merge)
    process.chain(fork, process.task("c"), join)


def the_last_token_turns_away_from_an_inclusive_join(process: Scope) -> None:
    """In BPMN the join is then enabled. Operaton checks it only when a token arrives."""
    fork, join = process.gateway("parallel", "fork"), process.gateway("inclusive", "join")
    split = process.gateway("exclusive", "split")
    process.chain(process.start(), fork, process.task("a"), join, process.task("joined"))
    process.chain(fork, process.task("b"), split)
    process.flow(split, join, literal(False))
    process.default_flow(split, process.task("elsewhere"))


def a_token_reaches_an_inclusive_join_only_through_a_loop(process: Scope) -> None:
    """BPMN ignores a token that can also reach a flow that has a token. Operaton deadlocks."""
    merge, again = process.gateway("exclusive", "merge"), process.gateway("exclusive", "again")
    fork, join = process.gateway("parallel", "fork"), process.gateway("parallel", "join")
    some, any_ = process.gateway("inclusive", "some"), process.gateway("inclusive", "any")
    process.chain(process.start(), merge, fork, process.task("sibling"), join, again)
    process.flow(fork, some)
    for task, is_taken in (("a", True), ("b", False)):
        process.flow(some, process.task(task), literal(is_taken))
        process.flow(task, any_)
    process.chain(any_, process.task("joined"), join)
    process.flow(again, merge, literal(False))
    process.default_flow(again, process.add("endEvent", "end"))


def an_error_is_not_caught(process: Scope) -> None:
    """BPMN leaves it open. Camunda 8 raises an incident; Operaton ends the path."""
    process.path(process.task("a"), process.task("b"))


def a_called_process_subscribes_with_a_variable(process: Scope) -> None:
    """Operaton evaluates the name of the signal before it passes the variables, and fails."""
    called = process.model.process("called")
    called.path(called.task("b"))
    handler = called.event_sub_process("alarm", process.model.signal("alarm"), interrupts=True)
    handler.end("alarm")
    process.path(process.task("a"), process.call("call", called.id))


DIFFERENCES = [
    Difference(two_tokens_on_one_flow_of_a_parallel_join, "a b", "c joined", "c"),
    Difference(
        the_last_token_turns_away_from_an_inclusive_join, "a b", "elsewhere", "elsewhere joined"
    ),
    Difference(
        a_token_reaches_an_inclusive_join_only_through_a_loop, "a", "sibling", "joined sibling"
    ),
    Difference(an_error_is_not_caught, "a!unknown", "", "a"),
    Difference(a_called_process_subscribes_with_a_variable, "a", "a !500", "alarm b"),
]

"""Modification of a process instance, and activation in ad-hoc sub-processes."""

from typing import Any

from data import Server, equal

from .bpmn import START, ad_hoc, chain, each, service, sub_process, tasks
from .support import Instance, Process, cases, rejects, responds, rule


def twice(server: Server) -> Instance:
    """An instance with two tokens at `a`."""
    return Process(server, tasks("a", "b")).start(startInstructions=[{"elementId": "a"}] * 2)


def two_scopes(server: Server) -> Instance:
    """An instance with two instances of `sub`. Each waits at `a`, which is inside `inner` and beside `b`."""
    inner = sub_process("inner", service("a"), service("b"))
    return Process(server, chain(START, sub_process("sub", inner, service("c"), loop=each("[1, 2]")))).start()


def children(instance: Instance, scope: str) -> list[str]:
    rows = instance.rows("element-instances", state="ACTIVE", elementInstanceScopeKey=scope)
    return sorted(row["elementId"] for row in rows)


def by_id(element: str) -> Any:
    return {"sourceElementInstruction": {"sourceType": "byId", "sourceElementId": element}}


def by_key(key: str) -> Any:
    return {"sourceElementInstruction": {"sourceType": "byKey", "sourceElementInstanceKey": key}}


@rule
def termination_by_id_ends_all_instances(server: Server) -> None:
    instance = twice(server)
    instance.do("modification", terminateInstructions=[{"elementId": "a"}], activateInstructions=[{"elementId": "b"}])
    equal(["b"], instance.active())


@rule
def termination_by_key_ends_one_instance(server: Server) -> None:
    instance = twice(server)
    first, second = instance.elements("a")
    instance.do("modification", terminateInstructions=[{"elementInstanceKey": first}])
    equal([second], instance.elements("a"))


@rule
def termination_takes_either_an_id_or_a_key(server: Server) -> None:
    instance = twice(server)
    both = {"elementId": "a", "elementInstanceKey": instance.elements("a")[0]}
    for instruction in ({}, both):
        responds(server, 400, f"{instance.path}/modification", {"terminateInstructions": [instruction]})


@rule
def move_by_id_moves_each_token(server: Server) -> None:
    instance = twice(server)
    instance.do("modification", moveInstructions=[by_id("a") | {"targetElementId": "b"}])
    equal(["b", "b"], instance.active())


@rule
def move_by_key_moves_one_token(server: Server) -> None:
    instance = twice(server)
    first, second = instance.elements("a")
    instance.do("modification", moveInstructions=[by_key(first) | {"targetElementId": "b"}])
    equal((["a", "b"], [second]), (instance.active(), instance.elements("a")))


@rule
def move_of_a_multi_instance_activates_one_target(server: Server) -> None:
    instance = Process(server, chain(START, service("a", loop=each("[1, 2, 3]")), service("b"))).start()
    instance.do("modification", moveInstructions=[by_id("a") | {"targetElementId": "b"}])
    equal(["b"], instance.active())


@rule
def move_to_a_named_ancestor(server: Server) -> None:
    instance = two_scopes(server)
    scopes = instance.elements("sub", type="SUB_PROCESS")
    ancestor = {"ancestorScopeType": "direct", "ancestorElementInstanceKey": scopes[1]}
    move = by_key(instance.elements("a")[1]) | {"targetElementId": "c", "ancestorScopeInstruction": ancestor}
    instance.do("modification", moveInstructions=[move])
    equal([False, True], ["c" in children(instance, scope) for scope in scopes])


@cases({"inferred": ("inferred", "c", "sub"), "parent of the source": ("sourceParent", "b", "inner")})
def move_stays_in_the_scope_of_each_source(server: Server, kind: str, target: str, parent: str) -> None:
    instance = two_scopes(server)
    scopes = instance.elements(parent, type="SUB_PROCESS")
    move = by_id("a") | {"targetElementId": target, "ancestorScopeInstruction": {"ancestorScopeType": kind}}
    instance.do("modification", moveInstructions=[move])
    equal([[target], [target]], [children(instance, scope) for scope in scopes])


@rule
def move_without_an_ancestor_needs_one_scope(server: Server) -> None:
    instance = two_scopes(server)
    move = by_key(instance.elements("a")[0]) | {"targetElementId": "b"}
    rejects(server, f"{instance.path}/modification", {"moveInstructions": [move]})
    equal(2, len(instance.elements("a")))


@cases({"by default": ({},), "for -1": ({"ancestorElementInstanceKey": "-1"},)})
def activation_uses_the_existing_scope(server: Server, ancestor: Any) -> None:
    instance = Process(server, chain(START, sub_process("sub", service("a"), service("b")))).start()
    instance.do("modification", activateInstructions=[{"elementId": "b"} | ancestor])
    equal(["a", "b", "sub"], instance.active())


@rule
def activation_chooses_among_scopes_by_key(server: Server) -> None:
    instance = two_scopes(server)
    scopes = instance.elements("inner")
    rejects(server, f"{instance.path}/modification", {"activateInstructions": [{"elementId": "b"}]})
    instance.do("modification", activateInstructions=[{"elementId": "b", "ancestorElementInstanceKey": scopes[1]}])
    equal([["a"], ["a", "b"]], [children(instance, scope) for scope in scopes])


@cases(
    {
        "activation": ("activateInstructions", {"elementId": "b"}),
        "move": ("moveInstructions", by_id("a") | {"targetElementId": "b"}),
    }
)
def variables_go_to_the_named_scope(server: Server, kind: str, instruction: Any) -> None:
    instance = Process(server, chain(START, service("a"), sub_process("sub", service("b")))).start()
    variables = [{"variables": {"root": 1}}, {"variables": {"empty": 2}, "scopeId": ""}]
    variables += [{"variables": {name: 3}, "scopeId": name} for name in ("sub", "b")]
    instance.do("modification", **{kind: [instruction | {"variableInstructions": variables}]})
    scopes = [instance.key, *instance.elements("sub"), *instance.elements("b")]
    equal([{"root": 1, "empty": 2}, {"sub": 3}, {"b": 3}], [instance.variables(scope) for scope in scopes])


def choosing(server: Server) -> tuple[Instance, str]:
    """An instance, and the path that activates elements in its ad-hoc sub-process."""
    instance = Process(server, chain(START, ad_hoc("tools", service("a"), service("b")))).start()
    return instance, f"/element-instances/ad-hoc-activities/{instance.elements('tools')[0]}/activation"


@cases({"kept by default": ({}, ["a", "b"]), "cancelled": ({"cancelRemainingInstances": True}, ["b"])})
def remaining_ad_hoc_activities(server: Server, options: Any, expected: list[str]) -> None:
    instance, path = choosing(server)
    server.do(path, {"elements": [{"elementId": "a"}]})
    server.do(path, {"elements": [{"elementId": "b", "variables": {"x": 1}}]} | options)
    equal(expected, [element for element in instance.active() if element in ("a", "b")])
    equal(1, instance.process.job("b")["variables"]["x"])


@rule
def ad_hoc_activation_needs_its_own_elements(server: Server) -> None:
    instance, path = choosing(server)
    rejects(server, path, {"elements": [{"elementId": "a"}, {"elementId": "start"}]})
    equal(["tools"], instance.active())


@rule
def other_element_is_no_ad_hoc_sub_process(server: Server) -> None:
    path = f"/element-instances/ad-hoc-activities/{twice(server).elements('a')[0]}/activation"
    responds(server, 404, path, {"elements": [{"elementId": "a"}]})

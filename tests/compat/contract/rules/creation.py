"""Creation of process instances."""

from typing import Any

from data import Server, equal

from .bpmn import START, chain, local, service, sub_process, tasks
from .support import (
    MISSING_KEY,
    Instance,
    Process,
    cases,
    eventually,
    family,
    has,
    new_id,
    responds,
    rule,
)

PATH = "/process-instances"

SELECTORS = {
    "by key": (lambda process: {"processDefinitionKey": process.key},),
    "by id": (lambda process: {"processDefinitionId": process.id},),
    "by version tag": (lambda process: {"processDefinitionId": process.id, "processDefinitionVersionTag": "tag"},),
}


def three_versions(server: Server) -> Process:
    process = Process(server, tag="old")
    process.deploy(tag="old")
    process.deploy(tag="new")
    return process


def create(process: Process, body: Any) -> Instance:
    return Instance(process, process.server.do(PATH, body)["processInstanceKey"])


@cases(
    {
        "latest by default": ({}, 3),
        "latest for -1": ({"processDefinitionVersion": -1}, 3),
        "by number": ({"processDefinitionVersion": 1}, 1),
        "by tag": ({"processDefinitionVersionTag": "new"}, 3),
        "newest with a shared tag": ({"processDefinitionVersionTag": "old"}, 2),
    }
)
def selects_the_version(server: Server, selection: Any, version: int) -> None:
    process = three_versions(server)
    instance = create(process, {"processDefinitionId": process.id} | selection)
    has({"processDefinitionVersion": version, "processDefinitionKey": process.keys[version - 1]}, instance.read())


@rule
def key_overrides_the_version(server: Server) -> None:
    equal(1, three_versions(server).start(processDefinitionVersion=2).read()["processDefinitionVersion"])


@rule
def unknown_definition_is_not_found(server: Server) -> None:
    by_id = {"processDefinitionId": Process(server, tag="tag").id}
    responds(server, 404, PATH, by_id | {"processDefinitionVersion": 2})
    responds(server, 404, PATH, by_id | {"processDefinitionVersionTag": "other"})
    responds(server, 404, PATH, {"processDefinitionId": new_id()})
    responds(server, 404, PATH, {"processDefinitionKey": MISSING_KEY})


@rule
def selectors_exclude_each_other(server: Server) -> None:
    process = Process(server, tag="tag")
    by_id, by_key = {"processDefinitionId": process.id}, {"processDefinitionKey": process.key}
    tag = {"processDefinitionVersionTag": "tag"}
    for body in ({}, tag, by_id | by_key, by_key | tag, by_id | tag | {"processDefinitionVersion": 1}):
        responds(server, 400, PATH, body)
    equal([], process.instances())


@rule
def draining_versions_are_skipped(server: Server) -> None:
    process = Process(server)
    process.start()
    by_id = {"processDefinitionId": process.id}
    newest = process.deploy()
    server.do(PATH, by_id)
    server.do(f"/resources/{newest}/deletion", {})
    equal(1, server.do(PATH, by_id)["processDefinitionVersion"])
    server.do(f"/resources/{process.key}/deletion", {})
    responds(server, 404, PATH, by_id)


@cases(SELECTORS)
def variables_tags_and_business_id_are_stored(server: Server, select: Any) -> None:
    process = Process(server, tag="tag")
    tags, business_id = ["a_-:.9", "b" * 100], "x" * 256
    created = server.do(PATH, select(process) | {"variables": {"x": [1]}, "tags": tags, "businessId": business_id})
    instance = Instance(process, created["processInstanceKey"])
    for shown in (created, instance.read(), process.job()):
        equal((tags, business_id), (sorted(shown["tags"]), shown["businessId"]))
    equal({"x": [1]}, instance.variables())


@cases(SELECTORS)
def start_instructions_replace_the_start_event(server: Server, select: Any) -> None:
    process = Process(server, chain(START, service("a"), service("b"), sub_process("sub", service("c"))), "tag")
    instance = create(process, select(process) | {"startInstructions": [{"elementId": "b"}, {"elementId": "c"}]})
    equal(["b", "c", "sub"], instance.active())
    equal([], instance.rows("element-instances", elementId="start"))


@cases(SELECTORS)
def terminates_after_a_completed_element(server: Server, select: Any) -> None:
    process = Process(server, tasks("a", "b", "c"), "tag")
    instruction = {"type": "TERMINATE_PROCESS_INSTANCE", "afterElementId": "b"}
    instance = create(process, select(process) | {"runtimeInstructions": [instruction]})
    process.work("a")
    equal("ACTIVE", instance.state())
    process.work("b")
    eventually("TERMINATED", instance.state)
    equal([], instance.rows("element-instances", elementId="c"))


@rule
def terminates_after_a_terminated_element(server: Server) -> None:
    """The instruction's type is optional."""
    starts = [{"elementId": "a"}, {"elementId": "b"}]
    instance = Process(server).start(startInstructions=starts, runtimeInstructions=[{"afterElementId": "a"}])
    instance.do("modification", terminateInstructions=[{"elementId": "a"}])
    eventually("TERMINATED", instance.state)


@rule
def instructions_need_known_elements(server: Server) -> None:
    process = Process(server)
    by_key = {"processDefinitionKey": process.key}
    responds(server, 400, PATH, by_key | {"startInstructions": [{"elementId": "nowhere"}]})
    responds(server, 400, PATH, by_key | {"runtimeInstructions": [{"afterElementId": "nowhere"}]})
    equal([], process.instances())


@cases(
    {
        "all of the root scope": ({"awaitCompletion": True}, {"x": 1, "y": 2}),
        "all for an empty list": ({"awaitCompletion": True, "fetchVariables": []}, {"x": 1, "y": 2}),
        "the named ones": ({"awaitCompletion": True, "fetchVariables": ["y", "absent"]}, {"y": 2}),
        "default timeout for 0": ({"awaitCompletion": True, "requestTimeout": 0}, {"x": 1, "y": 2}),
        "none without waiting": ({"fetchVariables": ["y"]}, {}),
    }
)
def result_has_variables(server: Server, options: Any, expected: Any) -> None:
    mapping = f"<extensionElements>{local('inner', '3')}</extensionElements>"
    process = Process(server, chain(START, sub_process("sub", loop=mapping)))
    created = server.do(PATH, {"processDefinitionKey": process.key, "variables": {"x": 1, "y": 2}} | options)
    equal(expected, created["variables"])


@cases(SELECTORS)
def instance_outlives_a_timed_out_wait(server: Server, select: Any) -> None:
    process = Process(server, tasks("a"), "tag")
    responds(server, 504, PATH, select(process) | {"awaitCompletion": True, "requestTimeout": 300})
    instance = Instance(process, process.work()["processInstanceKey"])
    equal("COMPLETED", instance.state())


@rule
def business_id_is_unique_among_active_instances(server: Server) -> None:
    process, business_id = Process(server), new_id()
    first = process.start(businessId=business_id)
    responds(server, 409, PATH, {"processDefinitionKey": process.key, "businessId": business_id})
    responds(server, 409, PATH, {"processDefinitionKey": process.deploy(), "businessId": business_id})
    first.do("cancellation")
    equal(business_id, process.start(businessId=business_id).read()["businessId"])


@rule
def business_id_is_scoped_to_the_process(server: Server) -> None:
    business_id = new_id()
    equal(["ACTIVE"] * 2, [Process(server).start(businessId=business_id).state() for _ in range(2)])


@rule
def child_does_not_hold_its_business_id(server: Server) -> None:
    business_id = new_id()
    _, child = family(server, businessId=business_id)
    equal(business_id, child.read()["businessId"])
    equal("ACTIVE", child.process.start(businessId=business_id).state())

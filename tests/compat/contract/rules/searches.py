"""The searches and filters that are more than a comparison with a field of the result."""

from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlencode

from data import Server, equal, finish

from .bpmn import MESSAGE_CATCH, MESSAGE_START, START, chain, service, sub_process
from .decisions import deploy_decision
from .support import MISSING_KEY, Process, cases, eventually, family, new_id, responds, rule, search

BATCH_FILTERS = ("batchOperationId", "batchOperationKey")


@cases({"of an instance": ("process-instances",), "of an element": ("element-instances",)})
def incidents_include_called_instances(server: Server, entity: str) -> None:
    parent, child = family(server)
    child.process.work("a", "failure")
    path = f"/{entity}/{parent.key if entity == 'process-instances' else parent.elements('call')[0]}/incidents/search"
    equal([child.key], [row["processInstanceKey"] for row in server.items(path, {})])
    counts = [len(server.items(path, {"filter": {"processInstanceKey": it.key}})) for it in (parent, child)]
    equal([0, 1], counts)


@rule
def incidents_of_an_element_include_nested_elements(server: Server) -> None:
    process = Process(server, chain(START, sub_process("sub", service("a")), service("b")))
    instance = process.start(startInstructions=[{"elementId": "a"}, {"elementId": "b"}])
    for element in "ab":
        process.work(element, "failure")
    rows = server.items(f"/element-instances/{instance.elements('sub')[0]}/incidents/search", {})
    equal(["a"], [row["elementId"] for row in rows])


@cases(
    {
        "$eq": ({"$eq": "NO MONEY"}, 1),
        "$in": ({"$in": ["money left", "other"]}, 1),
        "$neq": ({"$neq": "no money"}, 0),
        "$notIn": ({"$notIn": ["no money"]}, 0),
        "$like": ({"$like": "mon*"}, 1),
    }
)
def error_message_matches_in_part(server: Server, condition: Any, count: int) -> None:
    process = Process(server)
    instance = process.start()
    process.work("a", "failure", errorMessage="There is no money left")
    equal(count, len(instance.rows("incidents", errorMessage=condition)))


@rule
def scope_filter_finds_direct_children(server: Server) -> None:
    instance = Process(server, chain(START, sub_process("sub", service("a")))).start()
    for scope, expected in ((instance.key, ["start", "sub"]), (instance.elements("sub")[0], ["a", "sub-start"])):
        rows = search(server, "element-instances", elementInstanceScopeKey=scope)
        equal(expected, sorted(row["elementId"] for row in rows))


@rule
def variable_filter_takes_json(server: Server) -> None:
    instance = Process(server).start(variables={"text": "1", "number": 1})
    for value, name in (('"1"', "text"), ("1", "number")):
        equal([name], [row["name"] for row in instance.rows("variables", value=value)])


@rule
def latest_version_filter_finds_one_version(server: Server) -> None:
    process, decision_id = Process(server), new_id()
    process.deploy()
    for expression in "12":
        deploy_decision(server, decision_id, expression)
    rows = search(server, "process-definitions", processDefinitionId=process.id, isLatestVersion=True)
    rows += search(server, "decision-definitions", decisionDefinitionId=decision_id, isLatestVersion=True)
    equal([2, 2], [row["version"] for row in rows])


@rule
def definitions_are_found_in_every_state(server: Server) -> None:
    process = Process(server)
    process.start()
    for key in (process.key, process.deploy()):
        server.do(f"/resources/{key}/deletion", {})
    process.deploy()

    def versions(**state: str) -> list[int]:
        rows = search(server, "process-definitions", processDefinitionId=process.id, **state)
        return sorted(row["version"] for row in rows)

    eventually([[1], [2], [3]], lambda: [versions(state=state) for state in ("DRAINING", "DELETED", "ACTIVE")])
    equal([1, 2, 3], versions())


@rule
def batch_filter_has_two_names(server: Server) -> None:
    instance = Process(server).start()
    batch = finish(server, "/process-instances/cancellation", {"filter": {"processInstanceKey": instance.key}})
    for name in BATCH_FILTERS:
        rows = search(server, "process-instances", **{name: batch["batchOperationKey"]})
        equal([instance.key], [row["processInstanceKey"] for row in rows])


@rule
def batch_filters_exclude_each_other(server: Server) -> None:
    responds(server, 400, "/process-instances/search", {"filter": dict.fromkeys(BATCH_FILTERS, MISSING_KEY)})


@rule
def subscriptions_include_start_events(server: Server) -> None:
    """Only the subscription of an instance has a business id."""
    process, business_id = Process(server, chain(MESSAGE_START, MESSAGE_CATCH)), new_id()
    message = {"name": f"{process.id}-start", "variables": {"key": "k"}, "businessId": business_id}
    server.do("/messages/correlation", message)

    def business_ids() -> dict[str, Any]:
        rows = search(server, "message-subscriptions", processDefinitionId=process.id)
        return {row["messageSubscriptionType"]: row["businessId"] for row in rows}

    eventually({"START_EVENT": None, "PROCESS_EVENT": business_id}, business_ids)
    correlated = search(server, "correlated-message-subscriptions", processDefinitionId=process.id)
    equal([business_id], [row["businessId"] for row in correlated])


@rule
def resources_exclude_models(server: Server) -> None:
    process, name = Process(server), f"{new_id()}.txt"
    server.deploy({name: b"text"})
    equal([0, 1], [len(search(server, "resources", resourceName=it)) for it in (f"{process.id}.bpmn", name)])


@cases(
    {
        "incidents by definition": ("/incidents/statistics/process-instances-by-definition",),
        "instances by version": ("/process-definitions/statistics/process-instances-by-version",),
    }
)
def statistics_need_their_filter(server: Server, path: str) -> None:
    for body in ({}, {"filter": {}}):
        responds(server, 400, path, body)


def around_now() -> list[str]:
    return [(datetime.now(UTC) + timedelta(hours=hours)).isoformat() for hours in (-1, 1)]


def usage_path() -> str:
    begin, end = around_now()
    return f"/system/usage-metrics?{urlencode({'startTime': begin, 'endTime': end})}"


@rule
def usage_metrics_have_tenants_on_request(server: Server) -> None:
    Process(server).start()
    path = usage_path()
    eventually(True, lambda: "<default>" in server.do_get(f"{path}&withTenants=true")["tenants"])
    equal({}, server.do_get(path)["tenants"])


@rule
def usage_metrics_of_another_tenant_are_empty(server: Server) -> None:
    Process(server).start()
    equal(0, server.do_get(f"{usage_path()}&tenantId={new_id()}")["processInstances"])


@rule
def job_statistics_are_limited_to_a_type(server: Server) -> None:
    process = Process(server)
    process.start()
    process.work("a", "failure", retries=1)
    process.work("a")
    begin, end = around_now()
    path = f"/jobs/statistics/global?{urlencode({'from': begin, 'to': end, 'jobType': f'{process.id}-a'})}"
    eventually([1, 1, 1], lambda: [server.do_get(path)[name]["count"] for name in ("created", "failed", "completed")])

"""Job activation, leases, and the commands of a worker."""

import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from data import Server, equal

from .bpmn import START, ad_hoc, chain, event, local, service
from .support import (
    HOUR_MS,
    Instance,
    Process,
    cases,
    family,
    has,
    new_id,
    rejects,
    responds,
    rule,
)

COMMANDS = {
    "complete": ("completion", {}, "COMPLETED"),
    "fail": ("failure", {"retries": 1}, "FAILED"),
    "throw error": ("error", {"errorCode": "UNCAUGHT"}, "ERROR_THROWN"),
}


def started(server: Server) -> tuple[Process, Instance]:
    process = Process(server)
    return process, process.start()


def path_of(job: Any, verb: str = "") -> str:
    return f"/jobs/{job['jobKey']}/{verb}".rstrip("/")


def lease(job: Any) -> Any:
    return {"jobLeaseToken": job["jobLeaseToken"]}


def superseded(process: Process) -> tuple[Any, Any]:
    """Two leased activations of one job. The first has timed out."""
    stale, current = process.job(withLease=True, timeout=1), process.job(withLease=True)
    equal(stale["jobKey"], current["jobKey"])
    assert stale["jobLeaseToken"] != current["jobLeaseToken"], "the token is reused"
    return stale, current


@rule
def activation_is_limited_and_exclusive(server: Server) -> None:
    process = Process(server)
    process.start(startInstructions=[{"elementId": "a"}] * 3)
    batches = [process.jobs(maxJobsToActivate=2, worker="ada") for _ in range(3)]
    equal([2, 1, 0], [len(batch) for batch in batches])
    equal(3, len({job["jobKey"] for batch in batches for job in batch}))
    has({"worker": "ada", "jobLeaseToken": None, "userTask": None, "priority": 0}, batches[0][0])
    has({"physicalTenantId": "default", "businessId": None}, batches[0][0])


@rule
def job_returns_after_its_timeout(server: Server) -> None:
    process, _ = started(server)
    first, second = process.job(timeout=300), process.job()
    equal(first["jobKey"], second["jobKey"])
    assert second["deadline"] - HOUR_MS >= first["deadline"], "it was activated before its deadline"


@cases(
    {
        "all visible by default": ({}, {"x": 1, "y": 3}),
        "all for an empty list": ({"fetchVariable": []}, {"x": 1, "y": 3}),
        "the named ones": ({"fetchVariable": ["y", "absent"]}, {"y": 3}),
    }
)
def activation_fetches_current_variables(server: Server, options: Any, expected: Any) -> None:
    process = Process(server, chain(START, service("a", local("y", "3"))))
    instance = process.start(variables={"x": 0, "y": 2})
    server.do(f"/element-instances/{instance.key}/variables", {"variables": {"x": 1}}, "PUT")
    equal(expected, process.job(**options)["variables"])


@rule
def long_poll_ends_empty_at_its_timeout(server: Server) -> None:
    process = Process(server)
    begin = time.monotonic()
    equal([], process.jobs(requestTimeout=400))
    assert time.monotonic() - begin >= 0.39, "it ended early"


@rule
def long_poll_with_the_default_timeout_gets_a_later_job(server: Server) -> None:
    process = Process(server)
    with ThreadPoolExecutor(1) as pool:
        poll = pool.submit(process.jobs, requestTimeout=0)
        equal([], process.jobs("b", requestTimeout=200))
        assert not poll.done(), "it did not wait"
        instance = process.start()
        equal([instance.key], [job["processInstanceKey"] for job in poll.result()])


@rule
def assigned_tenants_replace_the_provided_ones(server: Server) -> None:
    process, instance = started(server)
    equal(instance.key, process.job(tenantFilter="ASSIGNED", tenantIds=["other"])["processInstanceKey"])


@cases(COMMANDS)
def leased_job_needs_the_current_token(server: Server, verb: str, body: Any, state: str) -> None:
    process, instance = started(server)
    stale, current = superseded(process)
    rejects(server, path_of(current, verb), body)
    rejects(server, path_of(current, verb), body | lease(stale))
    server.do(path_of(current, verb), body | lease(current))
    equal([state], [job["state"] for job in instance.rows("jobs", elementInstanceKey=current["elementInstanceKey"])])


@rule
def update_of_a_leased_job_checks_only_a_given_token(server: Server) -> None:
    process, instance = started(server)
    stale, current = superseded(process)
    rejects(server, path_of(current), {"changeset": {"retries": 9}} | lease(stale), "PATCH")
    equal(3, instance.rows("jobs")[0]["retries"])
    for retries, token in ((5, {}), (6, lease(current))):
        server.do(path_of(current), {"changeset": {"retries": retries}} | token, "PATCH")
        equal(retries, instance.rows("jobs")[0]["retries"])


@rule
def leased_job_goes_only_to_leasing_workers(server: Server) -> None:
    process, _ = started(server)
    first = process.job(withLease=True)
    server.do(path_of(first, "failure"), {"retries": 1} | lease(first))
    equal(([], []), (process.jobs(), process.jobs(withLease=False)))
    equal(first["jobKey"], process.job(withLease=True)["jobKey"])


@rule
def leases_of_one_activation_differ(server: Server) -> None:
    process = Process(server)
    process.start(startInstructions=[{"elementId": "a"}] * 3)
    equal(3, len({job["jobLeaseToken"] for job in process.jobs(withLease=True)}))


@rule
def higher_priority_is_activated_first(server: Server) -> None:
    process = Process(server)
    instance = process.start(startInstructions=[{"elementId": "a"}] * 3)
    for job, priority in zip(instance.rows("jobs"), (-1, 7, 3), strict=True):
        server.do(path_of(job), {"changeset": {"priority": priority}}, "PATCH")
    equal([7, 3, -1], [process.job()["priority"] for _ in range(3)])


@rule
def update_keeps_null_fields(server: Server) -> None:
    process, instance = started(server)
    job = process.job()
    deadline = instance.rows("jobs")[0]["deadline"]
    server.do(path_of(job), {"changeset": {"retries": 8, "priority": None, "timeout": None}}, "PATCH")
    server.do(path_of(job), {"changeset": {"retries": None, "priority": 4}}, "PATCH")
    has({"retries": 8, "priority": 4, "deadline": deadline}, instance.rows("jobs")[0])


@rule
def update_shortens_the_timeout(server: Server) -> None:
    process, _ = started(server)
    job = process.job()
    server.do(path_of(job), {"changeset": {"timeout": 1}}, "PATCH")
    equal(job["jobKey"], process.job()["jobKey"])


@rule
def timeout_of_a_job_that_is_not_activated_is_a_conflict(server: Server) -> None:
    _, instance = started(server)
    responds(server, 409, path_of(instance.rows("jobs")[0]), {"changeset": {"timeout": 1_000}}, "PATCH")


@rule
def failure_defaults_to_no_retries(server: Server) -> None:
    process, instance = started(server)
    process.work("a", "failure")
    has({"retries": 0, "hasFailedWithRetriesLeft": False}, instance.rows("jobs")[0])
    equal(["JOB_NO_RETRIES"], [incident["errorType"] for incident in instance.incidents()])


@rule
def failure_with_retries_is_retried_at_once(server: Server) -> None:
    process, instance = started(server)
    process.work("a", "failure", retries=7, errorMessage="Busy")
    has({"errorMessage": "Busy", "hasFailedWithRetriesLeft": True}, instance.rows("jobs")[0])
    equal(([7], []), ([job["retries"] for job in process.jobs()], instance.incidents()))


@rule
def backoff_delays_the_retry(server: Server) -> None:
    process, _ = started(server)
    first = process.work("a", "failure", retries=1, retryBackOff=500)
    assert process.job()["deadline"] - first["deadline"] >= 500, "it was retried early"


@rule
def failure_variables_are_local(server: Server) -> None:
    process = Process(server)
    instance = process.start(variables={"x": 1})
    job = process.work("a", "failure", retries=1, variables={"x": 2})
    equal(({"x": 1}, {"x": 2}), (instance.variables(), instance.variables(job["elementInstanceKey"])))


@rule
def job_can_fail_without_activation(server: Server) -> None:
    process, instance = started(server)
    server.do(path_of(instance.rows("jobs")[0], "failure"), {"retries": 1})
    equal(1, process.job()["retries"])


@cases(COMMANDS)
def job_with_an_incident_is_a_conflict(server: Server, verb: str, body: Any, _: str) -> None:
    process, _instance = started(server)
    responds(server, 409, path_of(process.work("a", "failure"), verb), body)


@cases(COMMANDS)
def completed_or_cancelled_job_is_not_found(server: Server, verb: str, body: Any, _: str) -> None:
    process, instance = started(server)
    responds(server, 404, path_of(process.work("a"), verb), body)
    job = process.job("b")
    instance.do("cancellation")
    responds(server, 404, path_of(job, verb), body)


@rule
def error_is_caught_by_its_code(server: Server) -> None:
    """The catch event maps one of its local variables."""
    mapping = '<zeebe:ioMapping><zeebe:output source="=reason" target="mapped"/></zeebe:ioMapping>'
    boundary = event("boundaryEvent", "caught", "error", "the-error", 'attachedToRef="a"')
    boundary = boundary.replace(">", f"><extensionElements>{mapping}</extensionElements>", 1)
    process = Process(server, chain(START, service("a")) + chain(boundary, service("b")))
    caught = process.start()
    process.work("a", "error", errorCode="CAUGHT", variables={"reason": 1})
    equal((["b"], {"mapped": 1}), (caught.active(), caught.variables()))
    uncaught = process.start()
    process.work("a", "error", errorCode="OTHER", errorMessage="No stock")
    equal(["UNHANDLED_ERROR_EVENT"], [incident["errorType"] for incident in uncaught.incidents()])
    has({"errorCode": "OTHER", "errorMessage": "No stock"}, uncaught.rows("jobs")[0])


@rule
def completion_sets_variables(server: Server) -> None:
    process, instance = started(server)
    process.work("a", variables={"x": 1})
    process.work("b", variables=None, result=None, jobLeaseToken=None, businessId=None)
    equal(("COMPLETED", {"x": 1}), (instance.state(), instance.variables()))


@rule
def completion_accepts_only_the_same_business_id_again(server: Server) -> None:
    (process, instance), business_id = started(server), new_id()
    process.work("a", businessId=business_id)
    job = process.job("b")
    equal(business_id, job["businessId"])
    rejects(server, path_of(job, "completion"), {"businessId": new_id(), "variables": {"x": 1}})
    equal((["b"], {}), (instance.active(), instance.variables()))
    server.do(path_of(job, "completion"), {"businessId": business_id})
    has({"state": "COMPLETED", "businessId": business_id}, instance.read())


@rule
def completion_in_a_child_assigns_no_business_id(server: Server) -> None:
    _, child = family(server)
    rejects(server, path_of(child.process.job(), "completion"), {"businessId": new_id()})
    equal(["a"], child.active())


def steered(server: Server) -> tuple[Process, Instance]:
    """An ad-hoc sub-process whose worker has activated both of its tasks."""
    tools = ad_hoc("tools", service("a"), service("b"), has_worker=True)
    process = Process(server, chain(START, tools, service("after")))
    instance = process.start()
    elements = [{"elementId": "a", "variables": {"x": 1}}, {"elementId": "b"}]
    process.work("tools", result={"type": "adHocSubProcess", "activateElements": elements})
    return process, instance


@rule
def ad_hoc_result_activates_elements_with_their_variables(server: Server) -> None:
    process, instance = steered(server)
    equal([1, None], [process.job(element)["variables"].get("x") for element in "ab"])
    equal({}, instance.variables())


@cases({"waits by default": ({}, True), "cancels the rest": ({"isCancelRemainingInstances": True}, False)})
def ad_hoc_result_fulfils_the_condition(server: Server, options: Any, waits: bool) -> None:
    process, instance = steered(server)
    process.work("a")
    process.work("tools", result={"type": "adHocSubProcess", "isCompletionConditionFulfilled": True} | options)
    if waits:
        assert "b" in instance.active(), "the remaining task has ended"
        process.work("b")
    equal(["after"], instance.active())

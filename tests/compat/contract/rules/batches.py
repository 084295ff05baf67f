"""The instances and jobs that a batch operation selects."""

from typing import Any

from data import Server, equal, finish

from .bpmn import START, chain, each, service, sub_process
from .support import (
    MISSING_KEY,
    Instance,
    Process,
    cases,
    eventually,
    family,
    has,
    responds,
    rule,
    search,
)

ACTIVE, SUSPENDED, TERMINATED = "ACTIVE", "SUSPENDED", "TERMINATED"

STATE_FILTERS = {"by default": ({},), "whatever the state filter": ({"state": TERMINATED},)}
PARENT_FILTER = {"whatever the parent filter": ({"parentProcessInstanceKey": MISSING_KEY},)}


def in_each_state(server: Server) -> list[Instance]:
    """An active, a suspended and a cancelled instance of one process."""
    process = Process(server)
    instances = [process.start() for _ in range(3)]
    instances[1].do("suspension")
    instances[2].do("cancellation")
    return instances


def run(instances: list[Instance], verb: str, conditions: Any, **body: Any) -> int:
    """Runs a batch operation in which no item fails, and returns the number of items."""
    selection = {"processDefinitionId": instances[0].process.id} | conditions
    batch = finish(instances[0].server, f"/process-instances/{verb}", {"filter": selection} | body)
    has({"state": "COMPLETED", "operationsFailedCount": 0}, batch)
    equal(batch["operationsTotalCount"], batch["operationsCompletedCount"])
    return batch["operationsTotalCount"]


@cases(
    {
        "active and suspended by default": ({}, 2, [TERMINATED, TERMINATED]),
        "one state": ({"state": SUSPENDED}, 1, [ACTIVE, TERMINATED]),
        "$in": ({"state": {"$in": [ACTIVE]}}, 1, [TERMINATED, SUSPENDED]),
        "$neq": ({"state": {"$neq": ACTIVE}}, 1, [ACTIVE, TERMINATED]),
        "$exists": ({"state": {"$exists": True}}, 2, [TERMINATED, TERMINATED]),
        "$like": ({"state": {"$like": "*ED"}}, 1, [ACTIVE, TERMINATED]),
        "whatever the parent filter": ({"parentProcessInstanceKey": MISSING_KEY}, 2, [TERMINATED, TERMINATED]),
    }
)
def cancellation_selects(server: Server, conditions: Any, count: int, states: list[str]) -> None:
    instances = in_each_state(server)
    equal(count, run(instances, "cancellation", conditions))
    equal(states, [instance.state() for instance in instances[:2]])


@rule
def cancellation_by_keys_skips_ended_instances(server: Server) -> None:
    selection = {"processInstanceKey": {"$in": [instance.key for instance in in_each_state(server)]}}
    batch = finish(server, "/process-instances/cancellation", {"filter": selection})
    has({"operationsTotalCount": 2, "operationsFailedCount": 0}, batch)


@rule
def cancellation_rejects_final_states(server: Server) -> None:
    for state in ("COMPLETED", {"$eq": TERMINATED}, {"$in": [ACTIVE, "COMPLETED"]}):
        selection = {"processInstanceKey": MISSING_KEY, "state": state}
        responds(server, 400, "/process-instances/cancellation", {"filter": selection})


@rule
def cancellation_skips_children(server: Server) -> None:
    parent, child = family(server)
    equal((0, ACTIVE), (run([child], "cancellation", {"parentProcessInstanceKey": parent.key}), child.state()))


@cases(STATE_FILTERS | PARENT_FILTER)
def suspension_selects_active_instances(server: Server, conditions: Any) -> None:
    instances = in_each_state(server)
    equal(1, run(instances, "suspension", conditions))
    equal([SUSPENDED, SUSPENDED, TERMINATED], [instance.state() for instance in instances])


@cases(STATE_FILTERS | PARENT_FILTER)
def resumption_selects_suspended_instances(server: Server, conditions: Any) -> None:
    instances = in_each_state(server)
    equal(1, run(instances, "resumption", conditions))
    equal([ACTIVE, ACTIVE, TERMINATED], [instance.state() for instance in instances])


@rule
def child_is_suspended_and_resumed_alone(server: Server) -> None:
    parent, child = family(server)
    for verb, state in (("suspension", SUSPENDED), ("resumption", ACTIVE)):
        equal((1, ACTIVE, state), (run([child], verb, {}), parent.state(), child.state()))


@cases(STATE_FILTERS)
def migration_selects_active_instances(server: Server, conditions: Any) -> None:
    instances = in_each_state(server)
    mapping = {"sourceElementId": "a", "targetElementId": "a"}
    plan = {"targetProcessDefinitionKey": instances[0].process.deploy(), "mappingInstructions": [mapping]}
    equal(1, run(instances, "migration", conditions, migrationPlan=plan))
    equal([2, 1, 1], [instance.read()["processDefinitionVersion"] for instance in instances])


@cases(STATE_FILTERS)
def modification_selects_active_instances(server: Server, conditions: Any) -> None:
    instances = in_each_state(server)
    move = {"sourceElementId": "a", "targetElementId": "b"}
    equal(1, run(instances, "modification", conditions, moveInstructions=[move]))
    equal([["b"], ["a"], []], [instance.active() for instance in instances])


@rule
def modification_moves_each_token_within_its_scope(server: Server) -> None:
    body = chain(START, sub_process("sub", service("a"), service("b"), loop=each("[1, 2]")))
    instance = Process(server, body).start()
    scopes = instance.elements("sub", type="SUB_PROCESS")
    run([instance], "modification", {}, moveInstructions=[{"sourceElementId": "a", "targetElementId": "b"}])
    equal([1, 1], [len(instance.elements("b", elementInstanceScopeKey=scope)) for scope in scopes])


@cases(STATE_FILTERS)
def incident_resolution_selects_active_instances(server: Server, conditions: Any) -> None:
    process = Process(server)
    instance = process.start()
    process.work("a", "error", errorCode="UNCAUGHT")
    equal((1, []), (run([instance], "incident-resolution", conditions), instance.incidents()))


@rule
def deletion_spares_running_instances(server: Server) -> None:
    instances = in_each_state(server)
    finish(server, "/process-instances/deletion", {"filter": {"processDefinitionId": instances[0].process.id}})
    eventually([200, 200, 404], lambda: [server.get(instance.path)[0] for instance in instances])


@rule
def rejected_items_are_counted(server: Server) -> None:
    process = Process(server)
    fitting, unmapped = process.start(), process.start(startInstructions=[{"elementId": "b"}])
    mapping = {"sourceElementId": "a", "targetElementId": "a"}
    plan = {"targetProcessDefinitionKey": process.deploy(), "mappingInstructions": [mapping]}
    body = {"filter": {"processDefinitionId": process.id}, "migrationPlan": plan}
    batch = finish(server, "/process-instances/migration", body)
    has({"operationsTotalCount": 2, "operationsCompletedCount": 1, "operationsFailedCount": 1}, batch)
    items = search(server, "batch-operation-items", batchOperationKey=batch["batchOperationKey"])
    equal({fitting.key: "COMPLETED", unmapped.key: "FAILED"}, {it["processInstanceKey"]: it["state"] for it in items})


@rule
def job_update_changes_the_selected_jobs(server: Server) -> None:
    """The update needs no token for a leased job."""
    process = Process(server)
    instance = process.start(startInstructions=[{"elementId": "a"}, {"elementId": "b"}])
    process.job(withLease=True)
    body = {"filter": {"type": f"{process.id}-a"}, "changeset": {"priority": 5, "retries": None}}
    finish(server, "/jobs/batch-update", body)
    jobs = {job["elementId"]: (job["priority"], job["retries"]) for job in instance.rows("jobs")}
    equal({"a": (5, 3), "b": (0, 3)}, jobs)


@rule
def job_update_needs_a_change(server: Server) -> None:
    for changeset in ({}, dict.fromkeys(("retries", "timeout", "priority"))):
        responds(server, 400, "/jobs/batch-update", {"filter": {"jobKey": MISSING_KEY}, "changeset": changeset})

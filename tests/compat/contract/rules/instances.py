"""Commands and reads of one process instance, and its incidents."""

from typing import Any

from data import Server, equal, finish

from .bpmn import START, call, chain, listener, tasks, user_task
from .support import Process, cases, eventually, family, has, new_id, rejects, responds, rule


@rule
def child_is_cancelled_only_with_its_parent(server: Server) -> None:
    parent, child = family(server)
    responds(server, 409, f"{child.path}/cancellation")
    equal("ACTIVE", child.state())
    parent.do("cancellation")
    equal(["TERMINATED"] * 2, [parent.state(), child.state()])
    responds(server, 404, f"{parent.path}/cancellation")


@rule
def terminating_instance_cannot_be_cancelled(server: Server) -> None:
    process = Process(server, chain(START, user_task("task", listener("canceling"))))
    instance = process.start()
    instance.do("cancellation")
    job = process.job("listener")
    responds(server, 409, f"{instance.path}/cancellation")
    server.do(f"/jobs/{job['jobKey']}/completion", {})
    eventually("TERMINATED", instance.state)


@rule
def only_ended_instances_are_deleted(server: Server) -> None:
    process = Process(server, tasks("a"))
    instance = process.start(variables={"x": 1})
    responds(server, 409, f"{instance.path}/deletion")
    instance.do("suspension")
    responds(server, 409, f"{instance.path}/deletion")
    instance.do("resumption")
    process.work()
    instance.do("deletion")
    eventually(404, lambda: server.get(instance.path)[0])
    equal([[], [], []], [instance.rows(entity) for entity in ("variables", "element-instances", "jobs")])


@rule
def suspension_and_resumption_need_the_opposite_state(server: Server) -> None:
    instance = Process(server).start()
    responds(server, 409, f"{instance.path}/resumption")
    instance.do("suspension")
    responds(server, 409, f"{instance.path}/suspension")
    assert instance.read()["suspendedDate"], "there is no date of the suspension"
    instance.do("resumption")
    has({"state": "ACTIVE", "suspendedDate": None}, instance.read())


@rule
def suspension_withholds_jobs(server: Server) -> None:
    process = Process(server)
    instance = process.start()
    instance.do("suspension")
    equal([], process.jobs())
    instance.do("resumption")
    equal(instance.key, process.job()["processInstanceKey"])


@rule
def suspension_does_not_cascade(server: Server) -> None:
    parent, child = family(server)
    for instance, verb, states in (
        (parent, "suspension", ("SUSPENDED", "ACTIVE")),
        (child, "suspension", ("SUSPENDED", "SUSPENDED")),
        (parent, "resumption", ("ACTIVE", "SUSPENDED")),
        (parent, "suspension", ("SUSPENDED", "SUSPENDED")),
        (child, "resumption", ("SUSPENDED", "ACTIVE")),
        (parent, "resumption", ("ACTIVE", "ACTIVE")),
        (child, "suspension", ("ACTIVE", "SUSPENDED")),
    ):
        instance.do(verb)
        equal(states, (parent.state(), child.state()))


@rule
def business_id_is_assigned_once(server: Server) -> None:
    instance, business_id = Process(server).start(), new_id()
    for _ in range(2):
        instance.do("business-id-assignment", businessId=business_id)
    responds(server, 409, f"{instance.path}/business-id-assignment", {"businessId": new_id()})
    equal(business_id, instance.read()["businessId"])


@rule
def assigned_business_id_reaches_only_later_jobs(server: Server) -> None:
    process, business_id = Process(server), new_id()
    instance = process.start()
    instance.do("business-id-assignment", businessId=business_id)
    equal([None, business_id], [process.work("a")["businessId"], process.job("b")["businessId"]])


@rule
def child_is_assigned_no_business_id(server: Server) -> None:
    _, child = family(server)
    responds(server, 409, f"{child.path}/business-id-assignment", {"businessId": new_id()})
    equal(None, child.read()["businessId"])


@rule
def call_hierarchy_reaches_the_root(server: Server) -> None:
    """The processes have no names, so their ids stand in."""
    processes = [Process(server)]
    for _ in range(2):
        processes.insert(0, Process(server, chain(START, call("call", processes[0].id))))
    root = processes[0].start()
    (leaf,) = processes[2].instances()
    entries = server.do_get(f"{leaf.path}/call-hierarchy")
    equal([process.id for process in processes], [entry["processDefinitionName"] for entry in entries])
    equal(root.key, processes[2].job()["rootProcessInstanceKey"])


@rule
def sequence_flows_are_the_taken_ones(server: Server) -> None:
    process = Process(server, tasks("a", "b", "c"))
    instance = process.start()
    process.work()
    flows = server.do_get(f"{instance.path}/sequence-flows")["items"]
    equal(["a-b", "start-a"], sorted(flow["elementId"] for flow in flows))


@rule
def job_incident_needs_retries_to_be_resolved(server: Server) -> None:
    process = Process(server)
    instance = process.start()
    job = process.work("a", "failure")
    (incident,) = instance.incidents()
    path = f"/incidents/{incident['incidentKey']}"
    responds(server, 409, f"{path}/resolution")
    equal(True, instance.read()["hasIncident"])
    server.do(f"/jobs/{job['jobKey']}", {"changeset": {"retries": 2}}, "PATCH")
    equal([], process.jobs())
    server.do(f"{path}/resolution", {})
    equal(("RESOLVED", False), (server.do_get(path)["state"], instance.read()["hasIncident"]))
    has({"jobKey": job["jobKey"], "retries": 2}, process.job())
    responds(server, 404, f"{path}/resolution")


@rule
def all_incidents_of_one_instance_are_resolved(server: Server) -> None:
    process = Process(server)
    chosen, other = (process.start(startInstructions=[{"elementId": "a"}] * 2) for _ in range(2))
    for _ in range(4):
        process.work("a", "error", errorCode="UNCAUGHT")
    finish(server, f"{chosen.path}/incident-resolution", {})
    equal([0, 2], [len(chosen.incidents()), len(other.incidents())])


def plan(target: str, *pairs: str) -> Any:
    """Each pair is two element ids of one letter."""
    mappings = [{"sourceElementId": pair[0], "targetElementId": pair[1]} for pair in pairs]
    return {"targetProcessDefinitionKey": target, "mappingInstructions": mappings}


@rule
def migration_continues_in_another_process(server: Server) -> None:
    source, target = Process(server), Process(server, tasks("x", "y"))
    instance = source.start(variables={"kept": 1})
    instance.do("migration", **plan(target.key, "ax"))
    has({"processDefinitionKey": target.key, "processDefinitionId": target.id}, instance.read())
    equal("x", source.work("a")["elementId"])
    equal((["y"], {"kept": 1}), (instance.active(), instance.variables()))


@cases({"unmapped": (["bx"],), "no source": (["ax", "zy"],), "no target": (["az"],), "twice": (["ax", "ay"],)})
def invalid_migration_changes_nothing(server: Server, pairs: list[str]) -> None:
    process = Process(server)
    instance = process.start()
    rejects(server, f"{instance.path}/migration", plan(process.deploy(tasks("x", "y")), *pairs))
    equal((process.key, ["a"]), (instance.read()["processDefinitionKey"], instance.active()))

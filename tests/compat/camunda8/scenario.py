"""Brings instances into every wait state, and runs a cluster's instances to their end."""

import json
from typing import Any

import models
from servers import HOUR_MS, START_MS, Server, equal, until

# The cut-over happens after the first firing of the hourly timer.
CUT_OVER_MS = START_MS + HOUR_MS * 3 // 2

# Longer than the preview that a search returns.
LONG = "ü" * 20_000

SIMPLE = (
    "plain failed thrown input output sequential listener review message timer signal condition "
    "race attached choice loop inclusive parallel saga adhoc"
)

ROUNDS_MAX = 12


def jobs(server: Server, job_type: str) -> list[Any]:
    return server.find("jobs", type=job_type, state="CREATED")


def complete(server: Server, job_type: str, position: int = 0, **variables: object) -> None:
    key = jobs(server, job_type)[position]["jobKey"]
    server.do(f"/jobs/{key}/completion", {"variables": variables})


def publish(server: Server, name: str, case: str) -> None:
    message = {"name": name, "correlationKey": case, "variables": {"case": case}}
    server.do("/messages/publication", message)


def set_clock(server: Server, now_ms: int) -> None:
    """Returns when the timers that are due have fired."""
    server.do("/clock", {"timestamp": now_ms}, "PUT")

    def is_idle() -> bool:
        timers = server.find("element-instances/wait-states", waitStateType="TIMER")
        return all(it["details"]["dueDate"] > now_ms for it in timers)

    until(is_idle, "the timers have fired")


def populate(server: Server) -> dict[str, str]:
    """Returns the keys of the root instances by their variable `case`."""
    server.deploy(models.FILES)
    server.deploy(models.caller(1))
    keys = {}
    for case in [*SIMPLE.split(), "caller", "saga-running"]:
        variables = {"case": case, "items": [1, 2, 3], "big": 2**62 + 1}
        if case == "plain":
            variables["long"] = LONG
        keys[case] = server.create(case.partition("-")[0], variables, tags=["moved"])
    server.deploy(models.caller(2))
    publish(server, "begin", "started")
    until(lambda: bool(jobs(server, "started-work")), "the message has started its instance")
    keys["started"] = jobs(server, "started-work")[0]["processInstanceKey"]

    failure = {"retries": 0, "errorMessage": "no route"}
    server.do(f"/jobs/{jobs(server, 'failed-work')[0]['jobKey']}/failure", failure)
    server.do(f"/jobs/{jobs(server, 'thrown-work')[0]['jobKey']}/error", {"errorCode": "lost"})
    complete(server, "output-work", result=5)
    # The loop is in its second round, and the second saga compensates.
    for job_type in [
        "sequential-work",
        "before",
        "left",
        "right",
        "left",
        "book",
        "book",
        "pay",
        "pay",
        "saw",
    ]:
        complete(server, job_type)
    complete(server, "hold", 1)
    complete(server, "unpay")
    # One iteration has ended, and the others wait for different tasks.
    for job_type, position in [("pick", 0), ("pack", 0), ("pick", 0), ("pack", 1)]:
        complete(server, job_type, position)
    task = server.find("user-tasks")[0]["userTaskKey"]
    server.do(f"/user-tasks/{task}/assignment", {"assignee": "ada"})
    changes = {"priority": 80, "dueDate": "2040-01-01T00:00:00Z"}
    server.do(f"/user-tasks/{task}", {"changeset": changes}, "PATCH")
    publish(server, "nudge", "attached")
    until(lambda: bool(jobs(server, "react")), "the event sub-process has started")
    set_clock(server, CUT_OVER_MS)
    return keys


def observe(server: Server) -> list[str]:
    """All that waits, and the variables of the instances, without keys.

    It uses Skep's own wait states, which show the boundary timers and tokens that the proxy hides.
    """
    instances = {it["processInstanceKey"]: it for it in server.find("process-instances")}
    cases = {it["scopeKey"]: it["value"] for it in server.find("variables", name="case")}
    active = server.find("element-instances", state="ACTIVE")
    scopes = {it["elementInstanceKey"] for it in active} | instances.keys()
    rows = {
        "instance": (list(instances.values()), "processDefinitionVersion state startDate tags"),
        "element": (active, "elementId type startDate"),
        "wait": (server.find("element-instances/wait-states"), "elementId details"),
        "variable": (
            [it for it in server.find("variables") if it["scopeKey"] in scopes],
            "name value",
        ),
        "job": (server.find("jobs", state="CREATED"), "type retries customHeaders kind"),
        "task": (
            server.find("user-tasks", state="CREATED"),
            "assignee candidateGroups dueDate priority creationDate",
        ),
        "incident": (server.find("incidents", state="ACTIVE"), "elementId errorType errorMessage"),
    }
    found = []
    for kind, (items, fields) in rows.items():
        for item in items:
            for key in ("jobKey", "taskKey"):
                item.get("details", {}).pop(key, None)
            values = json.dumps([item[field] for field in fields.split()], sort_keys=True)
            # A wait state has a date as the model wrote it, and the reader gets it with milliseconds.
            values = values.replace(".000Z", "Z")
            found.append(f"{cases.get(item['processInstanceKey'])} {kind} {values}")
    return sorted(found)


def work(server: Server) -> None:
    """Gives each running instance what it waits for."""
    open_jobs = server.find("jobs", state="CREATED")
    incidents = server.find("incidents", state="ACTIVE")
    for task in server.find("user-tasks", state="CREATED"):
        server.do(f"/user-tasks/{task['userTaskKey']}/completion", {})
    for job in open_jobs:
        variables = {"result": 1} if job["kind"] == "BPMN_ELEMENT" else {}
        server.do(f"/jobs/{job['jobKey']}/completion", {"variables": variables})
    for name, case in [("paid", "message"), ("offer", "race")]:
        publish(server, name, case)
    server.do("/signals/broadcast", {"signalName": "go"})
    for case in ("input", "output", "choice", "condition"):
        for instance in server.find("process-instances", processDefinitionId=case, state="ACTIVE"):
            path = f"/element-instances/{instance['processInstanceKey']}/variables"
            server.do(path, {"variables": {"ready": True}}, "PUT")
    for incident in incidents:
        if incident["errorType"] == "UNHANDLED_ERROR_EVENT":
            server.do(f"/process-instances/{incident['processInstanceKey']}/cancellation", {})
            continue
        if incident["errorType"] == "JOB_NO_RETRIES":
            server.do(f"/jobs/{incident['jobKey']}", {"changeset": {"retries": 2}}, "PATCH")
        server.do(f"/incidents/{incident['incidentKey']}/resolution", {})
    for job in server.find("jobs", state="RETRIES_UPDATED"):
        server.do(f"/jobs/{job['jobKey']}/completion", {})

    def is_delivered() -> bool:
        waiting = {"$in": ["message", "signal", "condition"]}
        return not server.find("process-instances", processDefinitionId=waiting, state="ACTIVE")

    until(is_delivered, "the events are delivered")


def finish(source: Server, target: Server) -> None:
    """Takes the same steps on both, and compares them after each."""
    for step in range(ROUNDS_MAX):
        expected, actual = observe(source), observe(target)
        missing = [it[:300] for it in expected if expected.count(it) > actual.count(it)]
        surplus = [it[:300] for it in actual if actual.count(it) > expected.count(it)]
        assert expected == actual, f"step {step}: only in the source {missing}, only here {surplus}"
        if not source.find("process-instances", state="ACTIVE"):
            equal(1, len(target.find("process-instances", state="TERMINATED")))
            return
        for server in (source, target):
            if step < 3:
                set_clock(server, CUT_OVER_MS + (step + 1) * HOUR_MS)
            else:
                work(server)
    raise AssertionError(f"still running: {source.find('process-instances', state='ACTIVE')}")

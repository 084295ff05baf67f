"""Jobs, job limits, user tasks, incidents and batch operations."""

import json

from data import equal
from models import call, flows, node, process, single
from servers import HOUR_MS

from support import sweep
from support.api import Api
from support.keys import MISSING_KEY
from support.registry import scenario

REVIEW = process("review", node("userTask", "ask", zeebe="<zeebe:userTask/>"), flows("start ask"))


@scenario()
def jobs_and_incidents(api: Api) -> None:
    api.define(single("callee"))
    api.define(process("caller", call("call", "callee", "latest"), flows("start call")))
    roots = [api.create("caller", {"number": number}) for number in range(4)]
    keys = [job["jobKey"] for job in api.activate("callee-work", 4)]
    for key in keys[:2]:
        api.do(f"/jobs/{key}/failure", {"retries": 0, "errorMessage": "No route to host"})
    api.do(f"/jobs/{keys[2]}/failure", {"retries": 2, "retryBackOff": 2 * HOUR_MS})
    incident = api.one("incidents", jobKey=keys[0])["incidentKey"]
    api.fails(409, f"/incidents/{incident}/resolution")
    api.fails(409, f"/jobs/{keys[0]}/completion")
    api.do(f"/process-instances/{roots[0]}/incidents/search", {})
    child = api.one("process-instances", parentProcessInstanceKey=roots[0])["processInstanceKey"]
    api.do_get(f"/process-instances/{child}/call-hierarchy")
    api.post(f"/process-instances/{child}/cancellation", {})
    sweep.everything(api, "failed")
    (cause,) = api.items("/incidents/statistics/process-instances-by-cause", {})
    selection = {"filter": {"incidentCauseHashCode": cause["causeHashCode"]}}
    api.do("/process-instances/incident-resolution", selection | {"variables": {"fixed": True}})
    # The backoff ends, and the last job times out.
    api.advance(3 * HOUR_MS)
    for job in api.activate("callee-work", 4):
        api.do(f"/jobs/{job['jobKey']}/completion", {"variables": {"done": True}})
    api.fails(404, f"/jobs/{keys[0]}/completion")
    api.fails(404, f"/incidents/{incident}/resolution")
    sweep.everything(api, "completed")


@scenario()
def job_limits(api: Api) -> None:
    """At most one job waits at a time: among several, partitions take turns."""
    path = "/job-limits/order-work"
    api.define(single("order"))
    api.fails(404, path, method="GET")
    api.create("order")
    (active,) = api.activate("order-work", 1)
    api.do(path, {"maxActive": 1}, "PUT")
    for _ in range(2):
        api.create("order")
        api.activate("order-work", 0)
        equal("MAX_ACTIVE", api.do_get(path)["reason"])
        api.do(f"/jobs/{active['jobKey']}/completion", {})
        (active,) = api.activate("order-work", 1)
    api.do(f"{path}/pause", {})
    api.do(f"/jobs/{active['jobKey']}/failure", {"retries": 1})
    api.activate("order-work", 0)
    api.do_get("/job-limits")
    api.find("element-instances/wait-states")
    api.do(f"{path}/resume", {})
    api.do(path, {"rate": {"count": 1, "periodMs": 60_000}}, "PUT")
    api.activate("order-work", 1)
    api.create("order")
    api.activate("order-work", 0)
    equal("RATE", api.do_get(path)["reason"])
    api.advance(120_000)
    api.activate("order-work", 1)
    for _ in range(2):
        api.create("order")
    api.do(path, {}, "DELETE")
    api.activate("order-work", 2)


@scenario()
def user_tasks(api: Api) -> None:
    api.define(REVIEW)
    api.define(process("manual", node("userTask", "ask"), flows("start ask")))
    for version in ("/v1", "/v2"):
        api.create("manual")
        task = api.one("user-tasks", processInstanceKey=api.create("review", {"total": 1}))
        path = f"{version}/user-tasks/{task['userTaskKey']}"
        api.do(f"{path}/assignment", {"assignee": "ada"})
        api.fails(409, f"{path}/assignment", {"assignee": "grace", "allowOverride": False})
        api.do(f"{path}/assignee", {}, "DELETE")
        api.do(path, {"changeset": {"candidateGroups": ["office"]}}, "PATCH")
        api.do(f"{path}/assignment", {"assignee": "ada"})
        api.do(f"{path}/completion", {"variables": {"total": 2}})
        api.fails(404, f"{path}/completion")
    # A listener of the cluster has to run on every partition.
    listener = {"id": "audit", "type": "audit", "eventTypes": ["creating"]}
    api.do("/global-task-listeners", listener)
    for _ in range(2):
        api.create("review")
    for job in api.activate("audit", 2):
        result = {"type": "userTask", "corrections": {"assignee": "grace"}}
        api.do(f"/jobs/{job['jobKey']}/completion", {"result": result})
    sweep.everything(api, "end")


@scenario()
def batch_operations(api: Api) -> None:
    api.define(single("order"))
    target = api.define(single("other"))
    instances = [api.create("order") for _ in range(4)]
    selection = {"filter": {"processDefinitionId": "order"}}
    api.do(f"/process-instances/{instances[0]}/suspension", {})
    for verb in ("suspension", "resumption"):
        api.do(f"/process-instances/{verb}", selection)
    api.do("/jobs/batch-update", selection | {"changeset": {"retries": 9}})
    # Every item fails, on two partitions.
    mapping = {"sourceElementId": "order-work", "targetElementId": "start"}
    plan = {"targetProcessDefinitionKey": target, "mappingInstructions": [mapping]}
    api.do("/process-instances/migration", selection | {"migrationPlan": plan})
    empty = api.do("/process-instances/cancellation", {"filter": {"processDefinitionId": "none"}})
    sweep.everything(api, "ended")
    for verb in ("suspension", "resumption", "cancellation"):
        api.step(f"{verb}-of-ended")
        api.post(f"/batch-operations/{empty['batchOperationKey']}/{verb}", {})
        api.fails(404, f"/batch-operations/{MISSING_KEY}/{verb}")


@scenario()
def batch_control(api: Api) -> None:
    """A rate and the pinned clock keep the operation active. Its items share a partition."""
    api.define(single("order"))
    for _ in range(4):
        api.create("order", businessId=api.unique())
        api.unique()
    selection = {"filter": {"processDefinitionId": "order"}}
    batch = api.do("/process-instances/cancellation?itemsPerSecond=1", selection)
    path = f"/batch-operations/{batch['batchOperationKey']}"
    for verb in ("suspension", "resumption", "cancellation"):
        api.step(verb)
        api.do(f"{path}/{verb}", {})
        api.do_get(path)
        api.post(f"{path}/{verb}", {})
        api.advance(500)
        api.find("batch-operations")
        api.find("batch-operation-items")
        api.find("process-instances")


@scenario()
def batch_rate(api: Api) -> None:
    api.define(single("order"))
    for _ in range(4):
        api.create("order")
    selection = {"filter": {"processDefinitionId": "order"}}
    batch = api.do("/process-instances/cancellation?itemsPerSecond=1", selection)
    path = f"/batch-operations/{batch['batchOperationKey']}"
    equal(1, api.do_get(path)["operationsCompletedCount"])


@scenario()
def missing_entities(api: Api) -> None:
    """Commands with a key that names nothing, or an instance that has ended."""
    target = api.define(single("order"))
    ended = api.create("order")
    api.do(f"/process-instances/{ended}/cancellation", {})
    mappings = [{"sourceElementId": "order-work", "targetElementId": "order-work"}]
    requests: dict[str, object] = {
        "process-instances/{}/cancellation": {},
        "process-instances/{}/suspension": {},
        "process-instances/{}/resumption": {},
        "process-instances/{}/incident-resolution": {},
        "process-instances/{}/business-id-assignment": {"businessId": "late"},
        "process-instances/{}/modification": {"activateInstructions": [{"elementId": "start"}]},
        "process-instances/{}/migration": {
            "targetProcessDefinitionKey": target,
            "mappingInstructions": mappings,
        },
        "element-instances/ad-hoc-activities/{}/activation": {"elements": [{"elementId": "a"}]},
        "jobs/{}/completion": {},
        "jobs/{}/failure": {},
        "jobs/{}/error": {"errorCode": "LOST"},
        "user-tasks/{}/completion": {},
        "incidents/{}/resolution": {},
        "resources/{}/deletion": {},
        "decision-instances/{}/deletion": {},
        "process-instances/{}/deletion": {},
    }
    for path, body in requests.items():
        api.fails(404, f"/{path.format(MISSING_KEY)}", body)
        api.post(f"/{path.format(ended)}", body)
    api.fails(404, "/process-instances", {"processDefinitionKey": MISSING_KEY})
    api.fails(404, "/decision-definitions/evaluation", {"decisionDefinitionId": "none"})
    api.post("/expression/evaluation", {"expression": "=1", "scopeKey": MISSING_KEY})


@scenario()
def paging(api: Api) -> None:
    """A page of a sorted search has the same rows, wherever they are."""
    api.define(single("order"))
    for number in range(5):
        api.create("order", {"number": number})
    path, sort = "/process-instances/search", [{"field": "startDate", "order": "DESC"}]
    first = api.do(path, {"sort": sort, "page": {"limit": 2}})
    second = api.do(path, {"sort": sort, "page": {"limit": 2, "after": first["page"]["endCursor"]}})
    before = {"limit": 2, "before": second["page"]["startCursor"]}
    equal(first["items"], api.items(path, {"sort": sort, "page": before}))
    equal(second["items"], api.items(path, {"sort": sort, "page": {"limit": 2, "from": 2}}))
    api.do(path, {"page": {"limit": 0}})
    larger = [{"name": "number", "value": {"$gte": "2"}}]
    equal(3, len(api.find("process-instances", variables=larger)))
    search = json.dumps({"sort": sort}).encode()
    headers = {"Content_Type": "application/json", "Accept": "text/csv"}
    table = api.mirror.rest("POST", f"/v2{path}?variable=number", search, **headers)
    equal(5, len(table.body["items"]))
    api.do_get("/console/api/csv/process-instances")

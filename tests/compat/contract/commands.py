"""The operations that the searches and their data do not need. `traffic.py` validates the responses."""

import json
import time
import uuid
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from data import PATIENCE_S, Server, equal, finish

MODEL = (Path(__file__).parent / "commands.bpmn").read_bytes()


def deploy(server: Server) -> str:
    """The key of a new version of the process."""
    deployed = server.deploy({"commands.bpmn": MODEL + f"<!-- {uuid.uuid4().hex} -->".encode()})
    processes = [one["processDefinition"] for one in deployed["deployments"]]
    return next(it["processDefinitionKey"] for it in processes if it["processDefinitionId"] == "contract-commands")


def start(server: Server, definition: str, job_type: str = "unused") -> str:
    creation = {"processDefinitionKey": definition, "variables": {"jobType": job_type}}
    return server.do("/process-instances", creation)["processInstanceKey"]


def raise_incident(server: Server, job_type: str) -> None:
    wanted = {"type": job_type, "worker": "contract", "timeout": 60_000, "maxJobsToActivate": 1}
    (job,) = server.do("/jobs/activation", wanted)["jobs"]
    server.do(f"/jobs/{job['jobKey']}/error", {"errorCode": "UNCAUGHT"})


def evaluate(server: Server, expression: str, **context: str) -> Any:
    return server.do("/expression/evaluation", {"expression": expression} | context)["result"]


def cluster_variables(server: Server) -> None:
    name = f"v{uuid.uuid4().hex}"
    scopes = {"cluster": "/cluster-variables/global", "tenant": "/cluster-variables/tenants/%3Cdefault%3E"}
    for scope, path in scopes.items():
        variable = {"name": name, "value": {"of": "nobody"}}
        server.do(path, variable)
        equal(409, server.post(path, variable)[0])
        updated = server.do(f"{path}/{name}", {"value": {"of": scope}}, "PUT")
        equal({"of": scope}, json.loads(updated["value"]))
        equal(updated, server.do_get(f"{path}/{name}"))
        for namespace in (scope, "env"):
            equal(scope, evaluate(server, f"=camunda.vars.{namespace}.{name}.of", tenantId="<default>"))
    for path in scopes.values():
        server.do(f"{path}/{name}", {}, "DELETE")
        equal(404, server.get(f"{path}/{name}")[0])
    equal(404, server.post("/cluster-variables/tenants/nobody", {"name": name, "value": {}})[0])


def decision_deletion(server: Server) -> None:
    decision = {"decisionDefinitionId": "compat-fee", "variables": {"age": 30, "total": 50}}
    keys = [server.do("/decision-definitions/evaluation", decision)["decisionEvaluationKey"] for _ in range(3)]
    searches = [{"filter": {"decisionEvaluationKey": key}} for key in keys]
    server.do(f"/decision-instances/{keys[0]}/deletion", {})
    equal(404, server.post(f"/decision-instances/{keys[0]}/deletion", {})[0])
    finish(server, "/decision-instances/deletion", searches[1])
    equal([0, 0, 2], [len(server.items("/decision-instances/search", search)) for search in searches])


def instance_changes(server: Server) -> None:
    """Changes one instance directly, and another in batch operations."""
    old, new = deploy(server), deploy(server)
    single, batched = start(server, old), start(server, old)
    selection = {"filter": {"processInstanceKey": batched}}
    mapping = {"sourceElementId": "work", "targetElementId": "work"}
    plan = {"targetProcessDefinitionKey": new, "mappingInstructions": [mapping]}
    server.do(f"/process-instances/{single}/migration", plan)
    finish(server, "/process-instances/migration", selection | {"migrationPlan": plan})
    server.do(f"/process-instances/{single}/modification", {"activateInstructions": [{"elementId": "choose"}]})
    move = mapping | {"targetElementId": "choose"}
    finish(server, "/process-instances/modification", selection | {"moveInstructions": [move]})
    (scope,) = server.items("/element-instances/search", {"filter": selection["filter"] | {"elementId": "choose"}})
    activation = {"elements": [{"elementId": "chosen"}]}
    server.do(f"/element-instances/ad-hoc-activities/{scope['elementInstanceKey']}/activation", activation)
    server.do(f"/element-instances/{single}/variables", {"variables": {"total": 7}}, "PUT")
    equal(7, evaluate(server, "=total", scopeKey=single))
    server.do(f"/process-instances/{single}/cancellation", {})
    migrated = {"filter": {"processDefinitionKey": new}}
    equal({"COMPLETED", "TERMINATED"}, {row["state"] for row in server.items("/process-instances/search", migrated)})
    server.do(f"/process-instances/{single}/deletion", {})
    finish(server, "/process-instances/deletion", selection)
    equal([], server.items("/process-instances/search", migrated))
    server.do(f"/resources/{old}/deletion", {})


def incident_resolution(server: Server) -> None:
    job_type = uuid.uuid4().hex
    key = start(server, deploy(server), job_type)
    selection = {"filter": {"processInstanceKey": key}}
    for path, body in ((f"/process-instances/{key}", {}), ("/process-instances", selection)):
        raise_incident(server, job_type)
        equal(1, finish(server, f"{path}/incident-resolution", body)["operationsCompletedCount"])


def suspension(server: Server) -> None:
    key = start(server, deploy(server))
    selection = {"filter": {"processInstanceKey": key}}
    for verb, state in (("suspension", "SUSPENDED"), ("resumption", "ACTIVE")):
        server.do(f"/process-instances/{key}/{verb}", {})
        equal(state, server.do_get(f"/process-instances/{key}")["state"])
    for verb in ("suspension", "resumption"):
        equal(1, finish(server, f"/process-instances/{verb}", selection)["operationsCompletedCount"])
    finish(server, "/jobs/batch-update", selection | {"changeset": {"retries": 9}})
    equal([9], [job["retries"] for job in server.items("/jobs/search", selection)])
    server.do(f"/process-instances/{key}/business-id-assignment", {"businessId": key})
    equal(key, server.do_get(f"/process-instances/{key}")["businessId"])


def business_ids(server: Server) -> None:
    job_type, business_id = uuid.uuid4().hex, uuid.uuid4().hex
    key = start(server, deploy(server), job_type)
    wanted = {"type": job_type, "worker": "contract", "timeout": 60_000, "maxJobsToActivate": 1}
    (job,) = server.do("/jobs/activation", wanted)["jobs"]
    server.do(f"/jobs/{job['jobKey']}/completion", {"businessId": business_id})
    equal(business_id, server.do_get(f"/process-instances/{key}")["businessId"])
    for verb in ("publication", "correlation"):
        message = {"name": "contract-begin", "correlationKey": server.start_key, "businessId": server.unique()}
        server.do(f"/messages/{verb}", message)
        # A published message starts its instance once the partition of the id has granted that.
        search, end = {"filter": {"businessId": message["businessId"]}}, time.monotonic() + PATIENCE_S
        while not (started := server.items("/process-instances/search", search)) and time.monotonic() < end:
            time.sleep(0.05)
        equal(1, len(started))


def secrets(server: Server) -> None:
    missing = f"camunda.secrets.v{uuid.uuid4().hex}"
    assert missing not in server.do("/secrets/list", {})["references"]
    answer = server.do("/secrets/resolve", {"references": [missing, "malformed"]})
    codes = {error["reference"]: error["code"] for error in answer["errors"]}
    equal(([], {missing: "NOT_FOUND", "malformed": "INVALID_REFERENCE"}), (answer["resolved"], codes))


def batch_control(server: Server) -> None:
    """A batch operation may end before a command reaches it, so each attempt has more items."""
    for size in (100, 400, 1_600, 6_400):
        definition = deploy(server)
        for _ in range(size):
            start(server, definition)
        selection = {"filter": {"processDefinitionKey": definition}}
        path = f"/batch-operations/{server.do('/process-instances/cancellation', selection)['batchOperationKey']}"
        statuses = [server.post(f"{path}/{verb}", {})[0] for verb in ("suspension", "resumption", "cancellation")]
        if statuses == [204] * 3:
            return
    raise AssertionError(f"suspension, resumption and cancellation answered {statuses}")


def events(server: Server) -> None:
    deploy(server)
    equal(1, len(server.do("/conditionals/evaluation", {"variables": {"contractReady": True}})["processInstances"]))
    server.do("/messages/correlation", {"name": "contract-begin", "correlationKey": server.start_key})
    server.do("/signals/broadcast", {"signalName": "contract-signal"})


def statistics(server: Server) -> None:
    now = datetime.now(UTC)
    begin, end = ((now + timedelta(hours=hours)).isoformat() for hours in (-1, 1))
    period = {"from": begin, "to": end}
    definition, job_type = deploy(server), uuid.uuid4().hex
    start(server, definition, job_type)
    raise_incident(server, job_type)
    of_type = period | {"jobType": job_type}
    error = server.items("/incidents/statistics/process-instances-by-error", {})[0]
    for path, wanted in {
        "/incidents/statistics/process-instances-by-definition": {"errorHashCode": error["errorHashCode"]},
        "/jobs/statistics/by-types": period,
        "/jobs/statistics/by-workers": of_type,
        "/jobs/statistics/time-series": of_type,
        "/jobs/statistics/errors": of_type,
        "/process-definitions/statistics/message-subscriptions": None,
        "/process-definitions/statistics/process-instances": None,
        "/process-definitions/statistics/process-instances-by-version": {"processDefinitionId": "contract"},
        f"/process-definitions/{definition}/statistics/element-instances": None,
    }.items():
        assert server.items(path, {"filter": wanted} if wanted else {}), f"{path} finds nothing"
    server.do_get(f"/jobs/statistics/global?{urlencode(period)}")
    server.do_get(f"/system/usage-metrics?{urlencode({'startTime': begin, 'endTime': end})}")


def system(server: Server) -> None:
    equal(204, server.get("/status")[0])
    for path in ("/license", "/system/configuration", "/topology"):
        server.do_get(path)


def clock(server: Server) -> None:
    """Needs `--virtual-time`."""
    server.do("/clock", {"timestamp": int(datetime(2100, 6, 1).timestamp()) * 1_000}, "PUT")
    equal(2100, evaluate(server, "=now().year"))
    server.do("/clock/reset", {})


CHECKS = (
    cluster_variables,
    decision_deletion,
    instance_changes,
    incident_resolution,
    suspension,
    business_ids,
    secrets,
    events,
    statistics,
    system,
)

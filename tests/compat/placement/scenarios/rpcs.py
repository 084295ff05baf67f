"""The gRPC API."""

import base64
import json

from data import equal
from models import DECISION, catch, flows, message, node, process, single, task
from servers import HOUR_MS

from support.api import Api
from support.keys import MISSING_KEY
from support.registry import scenario

CONDITION = (
    "<conditionalEventDefinition><condition>=ready = true</condition></conditionalEventDefinition>"
)


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def deploy(api: Api, name: str, content: str) -> str:
    """The key of the first process or decision."""
    response = api.rpc("DeployResource", resources=[{"name": name, "content": encoded(content)}])
    (metadata,) = response["deployments"][0].values()
    return str(metadata.get("processDefinitionKey") or metadata.get("decisionRequirementsKey"))


def create(api: Api, name: str, **variables: object) -> str:
    request = {"bpmnProcessId": name, "version": -1, "variables": json.dumps(variables)}
    return str(api.rpc("CreateProcessInstance", **request)["processInstanceKey"])


def search_state(api: Api) -> None:
    for entity in ("incidents", "element-instances", "wait-states", "timers", "buffered-messages"):
        api.rpc("Search", entity=entity)
    api.rpc("Search", entity="process-instances", history=True)


@scenario()
def grpc_jobs(api: Api) -> None:
    model = {"name": "order.bpmn", "definition": encoded(single("order"))}
    api.rpc("DeployProcess", processes=[model])
    for number in range(4):
        create(api, "order", number=number)
    worker = {"type": "order-work", "worker": "placement", "timeout": HOUR_MS}
    jobs = api.rpc("ActivateJobs", **worker, maxJobsToActivate=10, requestTimeout=-1)["jobs"]
    completed, failed, thrown, updated = (job["key"] for job in jobs)
    api.rpc("CompleteJob", jobKey=completed, variables='{"done": true}')
    api.rpc("CompleteJob", "NOT_FOUND", jobKey=completed)
    api.rpc("FailJob", jobKey=failed, errorMessage="No route to host")
    api.rpc("FailJob", "FAILED_PRECONDITION", jobKey=failed)
    api.rpc("ThrowError", jobKey=thrown, errorCode="LOST")
    api.rpc("UpdateJobPriority", jobKey=updated, priority=5)
    api.rpc("UpdateJobTimeout", jobKey=updated, timeout=1_000)
    search_state(api)
    api.rpc("Search", entity="job-types", query='{"filter": {"jobType": "misspelt"}}')
    api.rpc("UpdateJobRetries", jobKey=failed, retries=2)
    api.rpc("ResolveIncident", incidentKey=api.one("incidents", jobKey=failed)["incidentKey"])
    api.rpc("ResolveIncident", "NOT_FOUND", incidentKey=MISSING_KEY)
    # Both jobs time out.
    api.rpc("ActivateJobs", **worker | {"timeout": 1_000}, maxJobsToActivate=10, requestTimeout=-1)
    streamed = api.mirror.stream_jobs(worker | {"withLease": True}, 2, offset_ms=2_000)
    equal({failed, updated}, {job["key"] for job in streamed})
    for job in streamed:
        api.rpc("CompleteJob", jobKey=job["key"], jobLeaseToken=job["jobLeaseToken"])
    api.find("jobs")


@scenario()
def grpc_instances(api: Api) -> None:
    old = deploy(api, "order.bpmn", single("order"))
    steps = task("pack") + task("ship")
    new = deploy(api, "order.bpmn", process("order", steps, flows("start pack ship")))
    mappings = [{"sourceElementId": "order-work", "targetElementId": "pack"}]
    plan = {"targetProcessDefinitionKey": new, "mappingInstructions": mappings}
    for business_id in (api.unique(), api.unique()):
        created = api.rpc("CreateProcessInstance", processDefinitionKey=old, tags=["grpc"])
        key = created["processInstanceKey"]
        instance = {"processInstanceKey": key}
        api.rpc("SetVariables", elementInstanceKey=key, variables='{"total": 1}')
        api.rpc("AssignProcessInstanceBusinessId", **instance, businessId=business_id)
        api.rpc("MigrateProcessInstance", **instance, migrationPlan=plan)
        api.rpc("MigrateProcessInstance", "FAILED_PRECONDITION", **instance, migrationPlan=plan)
        move = {"sourceElementId": "pack", "targetElementId": "ship"}
        api.rpc("ModifyProcessInstance", **instance, moveInstructions=[move])
    api.rpc("CancelProcessInstance", **instance)
    api.rpc("CancelProcessInstance", "NOT_FOUND", **instance)
    api.rpc("CreateProcessInstance", "NOT_FOUND", bpmnProcessId="none", version=-1)
    api.rpc("DeleteResource", resourceKey=old)
    api.rpc("DeleteResource", "NOT_FOUND", resourceKey=MISSING_KEY)
    search_state(api)
    api.find("element-instances")
    api.find("variables")


@scenario()
def grpc_events_and_decisions(api: Api) -> None:
    deploy(api, "rates.dmn", DECISION)
    decision = '<zeebe:calledDecision decisionId="rate" resultVariable="rate"/>'
    rule = node("businessRuleTask", "decide", zeebe=decision)
    deploy(api, "rating.bpmn", process("rating", rule, flows("start decide")))
    for _ in range(2):
        api.rpc("EvaluateDecision", decisionId="rate")
        request = {"bpmnProcessId": "rating", "version": -1}
        api.rpc("CreateProcessInstanceWithResult", request=request)
        api.do("/process-instances", {"processDefinitionId": "rating", "awaitCompletion": True})
    api.rpc("EvaluateDecision", "NOT_FOUND", decisionId="none")
    signal = catch("signalled", '<signalEventDefinition signalRef="signal-go"/>')
    waits = catch("paid", message("paid")) + signal + flows("start paid signalled")
    deploy(api, "waiter.bpmn", process("waiter", waits, start=CONDITION))
    for case in ("a", "b"):
        api.rpc("EvaluateConditional", variables=json.dumps({"ready": True, "case": case}))
        publication = {"correlationKey": case, "messageId": case, "timeToLive": HOUR_MS}
        api.rpc("PublishMessage", name="paid", **publication)
        api.rpc("PublishMessage", "ALREADY_EXISTS", name="paid", **publication)
    search_state(api)
    api.rpc("BroadcastSignal", signalName="go")
    equal([], api.find("process-instances", state="ACTIVE"))
    api.find("decision-instances")

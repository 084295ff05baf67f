"""Definitions that are deleted or replaced while their instances run."""

from data import equal
from models import FILES, call, catch, flows, message, node, process, single, timer
from servers import HOUR_MS

from support import sweep
from support.api import Api
from support.registry import scenario


def read_definition(api: Api, step: str, key: str) -> None:
    api.step(step)
    api.do_get(f"/process-definitions/{key}")
    api.do_get(f"/process-definitions/{key}/xml")
    api.do_get(f"/process-definitions/{key}/connectors")
    api.find("process-definitions", state="DRAINING")
    api.rpc("Search", entity="job-types", query='{"filter": {"jobType": "order-work"}}')
    api.mirror.pages("/v2/exports/deployments", {})
    api.mirror.pages("/v2/exports/instances", {})


@scenario()
def deleted_definition(api: Api) -> None:
    key = api.define(single("order"))
    first, second = (api.create("order") for _ in range(2))
    api.do(f"/resources/{key}/deletion", {})
    read_definition(api, "draining", key)
    sweep.everything(api, "sweep")
    api.step("commands")
    api.fails(404, "/process-instances", {"processDefinitionId": "order"})
    api.post("/process-instances", {"processDefinitionKey": key})
    api.post(f"/resources/{key}/deletion", {})
    jobs = {job["processInstanceKey"]: job for job in api.activate("order-work", 2)}
    api.do(f"/jobs/{jobs[first]['jobKey']}/completion", {})
    api.step("one-left")
    api.do_get(f"/process-definitions/{key}")
    api.do(f"/process-instances/{second}/cancellation", {})
    read_definition(api, "drained", key)
    equal("DELETED", api.do_get(f"/process-definitions/{key}")["state"])
    api.post(f"/resources/{key}/deletion", {})


@scenario()
def redeployed_definition(api: Api) -> None:
    """The same file is deployed again while its deleted version drains."""
    old = api.define(single("order"))
    instances = [api.create("order") for _ in range(2)]
    api.do(f"/resources/{old}/deletion", {})
    new = api.define(single("order"))
    later = api.create("order")
    mappings = [{"sourceElementId": "order-work", "targetElementId": "order-work"}]
    for step, instance, target in (("to-draining", later, old), ("to-new", instances[0], new)):
        api.step(step)
        plan = {"targetProcessDefinitionKey": target, "mappingInstructions": mappings}
        api.post(f"/process-instances/{instance}/migration", plan)
    api.step("")
    api.find("process-instances")


@scenario()
def deleted_history(api: Api) -> None:
    key = api.define(single("order"))
    ended, running = (api.create("order") for _ in range(2))
    api.do(f"/process-instances/{ended}/cancellation", {})
    api.post(f"/resources/{key}/deletion", {"deleteHistory": True})
    for step in ("draining", "drained"):
        api.step(step)
        api.get(f"/process-definitions/{key}")
        for collection in ("process-instances", "batch-operations", "batch-operation-items"):
            api.find(collection)
        api.post(f"/process-instances/{running}/cancellation", {})


@scenario()
def deleted_callee(api: Api) -> None:
    calls = call("first", "callee", "latest") + call("second", "callee", "deployment")
    caller = process("caller", calls, flows("start first second"))
    files = {"caller.bpmn": caller.encode(), "callee.bpmn": single("callee").encode()}
    api.deploy(files)
    instances = [api.create("caller") for _ in range(2)]
    callee = api.one("process-definitions", processDefinitionId="callee")
    api.do(f"/resources/{callee['processDefinitionKey']}/deletion", {})
    # Its second call needs the deleted version, which then runs only on the other partition.
    job = next(
        it for it in api.activate("callee-work", 2) if it["rootProcessInstanceKey"] == instances[0]
    )
    api.do(f"/jobs/{job['jobKey']}/completion", {})
    api.create("caller")
    for collection in ("process-instances", "element-instances", "incidents"):
        api.find(collection)


@scenario()
def deleted_form_and_decision(api: Api) -> None:
    files = {name: content.encode() for name, content in FILES.items() if "bpmn" not in name}
    (review,) = (model for model in FILES.values() if '<process id="review"' in model)
    api.deploy(files | {"review.bpmn": review.encode()})
    for _ in range(2):
        api.create("review")
    tasks = api.find("user-tasks")
    requirements = api.one("decision-requirements")["decisionRequirementsKey"]
    form = api.do_get(f"/user-tasks/{tasks[0]['userTaskKey']}/form")
    api.do_get(f"/console/api/forms/latest?formId={form['formId']}")
    for task in tasks:
        api.do_get(f"/console/api/user-tasks/{task['userTaskKey']}/documentation")
    for key in (tasks[0]["formKey"], requirements):
        api.do(f"/resources/{key}/deletion", {})
    for task in tasks:
        api.get(f"/user-tasks/{task['userTaskKey']}/form")
        api.do(f"/user-tasks/{task['userTaskKey']}/completion", {})
        api.create("review")
    equal(4, len(api.find("incidents")))


@scenario("--connectors")
def webhooks(api: Api) -> None:
    properties = {
        "inbound.type": "io.camunda:webhook:1",
        "inbound.context": "paid",
        "correlationKeyExpression": "=request.body.id",
    }
    entries = "".join(f'<zeebe:property name="{k}" value="{v}"/>' for k, v in properties.items())
    zeebe = f"<zeebe:properties>{entries}</zeebe:properties>"
    hook = node("intermediateCatchEvent", "hook", message("paid"), zeebe)
    key = api.define(process("order", hook, catch("wait", timer("PT1H")), flows("start hook wait")))
    first, second = api.unique(), api.unique()
    for case in (first, second):
        api.create("order", {"case": case}, businessId=case)
    api.do("/inbound/paid", {"id": first})
    api.do(f"/resources/{key}/deletion", {})
    api.step("draining")
    api.do("/inbound/paid", {"id": second})
    api.advance(HOUR_MS)
    equal(["COMPLETED"] * 2, [it["state"] for it in api.find("process-instances")])

"""Corrections, and the directory of people."""

from data import equal
from models import call, flows, process, single, task
from servers import PASSWORD

from support import sweep
from support.api import Api
from support.registry import scenario


@scenario()
def corrections(api: Api) -> None:
    """Each partition gets a call hierarchy that is corrected, and one that is rejected whole."""
    api.define(single("callee"))
    api.define(process("caller", call("call", "callee", "latest"), flows("start call")))
    roots = [api.create("caller", {"total": 1}) for _ in range(4)]
    target = api.define(
        process("fixed", task("callee-work") + task("ship"), flows("start callee-work ship"))
    )
    mappings = [{"sourceElementId": "callee-work", "targetElementId": "callee-work"}]

    def write(instance: str, expected_total: int) -> dict[str, object]:
        active = api.one("element-instances", processInstanceKey=instance, state="ACTIVE")
        return {
            "processInstanceKey": instance,
            "activeElementInstanceKeys": [active["elementInstanceKey"]],
            "expected": [{"scopeKey": instance, "variables": {"total": expected_total}}],
            "writes": [{"scopeKey": instance, "variables": {"total": 2}}],
        }

    def correct(root: str, expected_total: int) -> dict[str, object]:
        child = api.one("process-instances", parentProcessInstanceKey=root)["processInstanceKey"]
        migration = {"targetProcessDefinitionKey": target, "mappingInstructions": mappings}
        plan = write(child, expected_total) | {"migration": migration}
        return {"processInstanceKey": root, "instances": [write(root, 1), plan]}

    plans = [correct(root, total) for root, total in zip(roots, (1, 1, 7, 7), strict=True)]
    batch = api.do("/console/api/corrections", {"corrections": plans})
    operation = api.do_get(f"/batch-operations/{batch['batchOperationKey']}")
    equal([2, 2], [operation[f"operations{it}Count"] for it in ("Completed", "Failed")])
    totals = [api.one("variables", scopeKey=root, name="total")["value"] for root in roots]
    equal(["2", "2", "1", "1"], totals)
    equal(2, len(api.find("process-instances", processDefinitionId="fixed")))
    api.fails(400, "/console/api/corrections", {"corrections": plans[:1] * 2})
    sweep.everything(api, "corrected")


@scenario("--auth", "basic")
def people(api: Api) -> None:
    for username, name in (("ada", "Ada Lovelace"), ("grace", "Grace Hopper")):
        api.do("/users", {"username": username, "name": name, "password": PASSWORD})
    for query, expected in (
        ({"usernames": ["grace", "unknown"]}, "Grace Hopper"),
        ({"text": "love"}, "Ada Lovelace"),
    ):
        equal([expected], [it["displayName"] for it in api.items("/console/api/people", query)])

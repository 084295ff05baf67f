"""Imports, tenants, the audit log, and the routes that read no instance."""

import base64
import hashlib
import json
from urllib.parse import urlencode

from data import equal
from models import DECISION, call, flows, mapping, process, single
from servers import PASSWORD

from scenarios.work import REVIEW
from support import sweep
from support.api import Api, ImportServer
from support.registry import scenario


@scenario()
def export_and_import(api: Api) -> None:
    api.define(REVIEW, "review.bpmn")
    api.define(process("caller", call("call", "review", "latest"), flows("start call")))
    # An import goes to the partition of its business id.
    roots = [api.create("caller", {"total": it}, businessId=api.unique()) for it in range(2)]
    for deployment in api.mirror.pages("/v2/exports/deployments", {}):
        api.do("/imports/deployments", {"deployment": deployment})
    exported = api.mirror.pages("/v2/exports/instances", {})
    for root in roots:
        api.do(f"/process-instances/{root}/cancellation", {})
    source = {"source": "old"}
    request = source | {"hierarchies": [it["hierarchy"] for it in exported]}
    for is_dry_run, status in ((True, "VALID"), (False, "IMPORTED"), (False, "DUPLICATE")):
        results = api.items("/imports/instances", request | {"dryRun": is_dry_run})
        equal([status] * 2, [it["status"] for it in results])
    api.do("/imports/readback", source | {"sourceKeys": [*roots, "unknown"]})
    equal(2, len(api.mirror.pages("/v2/imports/suspended", source)))
    equal([], api.mirror.pages("/v2/imports/definitions", {}))
    message = {"key": "1", "name": "paid", "expirationDate": "2200-01-01T00:00:00Z"}
    moved = source | {"messages": [message | {"correlationKey": api.unique()}]}
    for status in ("IMPORTED", "DUPLICATE"):
        equal([status], [it["status"] for it in api.items("/imports/messages", moved)])
    equal(1, len(api.mirror.pages("/v2/exports/messages", {})))
    equal(2, api.do("/imports/resumption", source)["resumed"])
    lists = sweep.everything(api, "imported")
    path = "/v2/imported-keys/search"
    sweep.sorts_and_filters(api, {path: lists[path]})


@scenario()
def cluster_variables(api: Api) -> None:
    """Instances on every partition read the current value."""
    api.define(single("order", mapping("input", "camunda.vars.cluster.rate", "rate")))
    path = "/cluster-variables/global"
    for rate, method, url, body in (
        (1, "POST", path, {"name": "rate", "value": 1}),
        (2, "PUT", f"{path}/rate", {"value": 2}),
        (None, "DELETE", f"{path}/rate", {}),
    ):
        api.do(url, body, method)
        for _ in range(2):
            api.create("order")
        equal([rate] * 2, [job["variables"]["rate"] for job in api.activate("order-work", 2)])


@scenario("--auth", "basic", "--multi-tenancy")
def tenants_and_audit_log(api: Api) -> None:
    api.do("/tenants", {"tenantId": "red", "name": "Red"})
    api.do("/tenants/red/users/admin", {}, "PUT")
    for tenant in ("<default>", "red"):
        ImportServer(api).deploy({"review.bpmn": REVIEW}, tenant)
        instance = api.create("review", tenantId=tenant, businessId=api.unique())
        task = f"/user-tasks/{api.one('user-tasks', processInstanceKey=instance)['userTaskKey']}"
        api.do(f"{task}/assignment", {"assignee": "admin"})
        api.fails(409, f"{task}/assignment", {"assignee": "ada", "allowOverride": False})
        api.do(f"{task}/completion", {})
        api.do_get(task)
        equal(3, len(api.items(f"{task}/audit-logs/search", {})))
        api.create("review", tenantId=tenant, businessId=api.unique())
    api.do("/process-instances/cancellation", {"filter": {"state": "ACTIVE"}})
    # The gateway writes the entries of logins, which are in the category ADMIN, with a delay.
    entries = api.find("audit-logs", category={"$neq": "ADMIN"})
    api.do_get(f"/audit-logs/{entries[-1]['auditLogKey']}")
    sweep.statistics(api, sweep.searches(api))
    api.do("/tenants/red/users/admin", {}, "DELETE")
    api.fails(404, f"/process-instances/{instance}", method="GET")
    api.step("one-tenant")
    sweep.statistics(api, sweep.searches(api))
    api.do("/authorizations/check", {"username": "admin", "permission": "RESOURCE:CREATE"})
    api.do_get("/console/api/rights")
    form = urlencode({"username": "admin", "password": PASSWORD}).encode()
    api.mirror.rest("POST", "/login", form, Content_Type="application/x-www-form-urlencoded")
    api.mirror.rest("POST", "/logout")


@scenario()
def connector_state(api: Api) -> None:
    key = api.define(single("order"))
    api.do("/connectors/webhook-paths/assignment", {"path": "paid", "tenantId": "<default>"})
    digest = base64.urlsafe_b64encode(hashlib.sha256(b"paid").digest()).decode().rstrip("=")
    assert api.do("/connectors/webhook-paths/claim", {"pathHash": digest})["hasOwner"]
    api.do(f"/connectors/webhook-problems/{key}", {"problems": {"start": "No path"}}, "PUT")
    for value in ("first", "second"):
        swap = {"id": "token", "processDefinitionId": "order", "value": value}
        equal("first", api.do("/connectors/tokens/swap", swap)["value"])


@scenario()
def stateless_routes(api: Api) -> None:
    form = json.dumps({"id": "ask", "type": "default", "components": []}).encode()
    (deployed,) = api.deploy({"ask.form": form})["deployments"]
    api.do_get(f"/forms/{deployed['form']['formKey']}")
    cases = [{"decisionDefinitionId": "rate"}]
    api.do("/decision-definitions/dry-run", {"xml": DECISION, "cases": cases})
    api.do("/console/api/lint", {"name": "review.bpmn", "content": REVIEW})
    for path in [
        "/openapi.json",
        "/v2/status",
        "/v2/license",
        "/v2/system/configuration",
        "/cluster/v2/status",
        "/cluster/v2/status/upgrade",
        "/console/api/session",
        "/",
        "/post-logout",
        "/operate",
        "/operate/",
        "/operate/processes",
        "/tasklist",
        "/tasklist/",
        "/tasklist/1",
    ]:
        assert api.mirror.rest("GET", path, Accept="text/html, */*").is_success(), path

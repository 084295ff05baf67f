"""The checks. Each gets a sandbox of its own, and the contract."""

import itertools
import json
import re
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import models
import scenario
from contract import Contract
from proxy import Exchange, Proxy
from servers import HOUR_MS, PASSWORD, START_MS, Response, Sandbox, Server, basic, equal, until

GUIDE = Path(__file__).parents[3] / "docs/migrating.md"

PROTECTED = ("--auth", "basic", "--multi-tenancy")

# What the report has to say about a case; the others are exact.
DERIVED = {
    "thrown": "absence of variables in the thrown error of 'thrown-work'",
    "input": "failed step of 'input-work'",
    "output": "failed step of 'output-work'",
    "choice": "failed step of 'choose'",
    "sequential": "input collection of 'sequential-work'",
    "condition": "subscription of 'wait'",
    "race": "due date of 'expired'",
    "attached": "due date of 'hourly'",
    "loop": "tokens of 'join'",
    "inclusive": "tokens of 'all'",
    "parallel": "tokens of 'join'",
    "saga": "pending compensation of 'book'",
    "saga-running": "throw event of 'unbook'",
    "caller": "bound version of 'second'",
}


def cut_over(sandbox: Sandbox, known: Contract, release: int) -> None:
    """Runs the commands of the guide, then both clusters to their end."""
    source, target = sandbox.serve(), sandbox.serve()
    keys = scenario.populate(source)
    scenario.set_clock(target, scenario.CUT_OVER_MS)
    proxy = Proxy(sandbox, known, source, release)
    section = GUIDE.read_text().split("\n## Cut-over\n")[1].split("\n## ")[0]
    blocks = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)
    equal(6, len(blocks))
    derived = DERIVED | ({} if release >= 10 else {"timer": "due date of 'wait'"})
    for block in blocks:
        if "post suspension" in block and release < 10:
            continue
        result = sandbox.run(target, ["sh", "-ec", block], CAMUNDA=proxy.url).exits(0)
        if "--dry-run --report" not in block:
            continue
        equal([], target.find("process-definitions"))
        outcomes = result.instances()
        equal(sorted(keys.values()), sorted(outcomes))
        for case, key in keys.items():
            outcome = outcomes[key]
            assert derived.get(case) in (outcome["derived"] or [None]), f"{case}: {outcome}"
            equal("derived" if case in derived else "exact", outcome["grade"])
    equal(["/process-instances/suspension"] if release >= 10 else [], proxy.writes)
    for instance in source.find("process-instances", state="SUSPENDED"):
        source.do(f"/process-instances/{instance['processInstanceKey']}/resumption", {})
    again = sandbox.imports(proxy.url, target).exits(0)
    equal({"duplicate"}, {it["status"] for it in again.outcomes})
    equal(1 if release >= 10 else 0, len(target.find("resources")))
    assert target.find("user-tasks")[0]["formKey"], "the task has lost its form"
    # The correlation key still prevents a second instance.
    scenario.publish(target, "begin", "started")
    scenario.finish(source, target)


def check_cut_over_from_8_10(sandbox: Sandbox, known: Contract) -> None:
    cut_over(sandbox, known, 10)


def check_cut_over_from_8_9(sandbox: Sandbox, known: Contract) -> None:
    cut_over(sandbox, known, 9)


def check_cut_over_from_8_8(sandbox: Sandbox, known: Contract) -> None:
    cut_over(sandbox, known, 8)


def plain(sandbox: Sandbox, known: Contract, count: int) -> tuple[Proxy, Server, list[str]]:
    """A source with instances that wait for a job, an empty target, and the keys."""
    source = sandbox.serve()
    source.deploy({"plain.bpmn": models.single("plain"), "guarded.bpmn": models.GUARDED})
    keys = [source.create("plain", {"number": number}) for number in range(count)]
    return Proxy(sandbox, known, source, 10), sandbox.serve(), keys


def check_the_proxy_hides_what_skep_adds(sandbox: Sandbox, known: Contract) -> None:
    source = sandbox.serve()
    scenario.populate(source)
    new, old = Proxy(sandbox, known, source, 10), Proxy(sandbox, known, source, 9)

    def search(proxy: Proxy, collection: str, conditions: object) -> tuple[int, str]:
        query = json.dumps({"filter": conditions}).encode()
        response = proxy.respond("POST", f"/v2/{collection}/search", query, "")
        return response.status, response.body.decode()

    for collection, added in [
        ("element-instances", "elementInstanceScopeKey"),
        ("element-instances/wait-states", "missingSequenceFlowIds"),
        ("element-instances/wait-states", "hourly"),
        ("element-instances/wait-states", "expired"),
    ]:
        assert added in json.dumps(source.find(collection))
        status, body = search(new, collection, {})
        assert status == 200 and "elementId" in body and added not in body, (added, status)
    either = {"$or": [{"processInstanceKey": "1"}]}
    equal([200, 400], [search(it, "element-instances", either)[0] for it in (new, old)])
    equal(400, search(new, "element-instances", {"processInstanceKey": {"$in": ["1"]}})[0])
    equal(404, search(old, "element-instances/wait-states", {})[0])
    equal(404, search(new, "imported-keys", {})[0])


def check_each_fault_blocks_only_its_instance(sandbox: Sandbox, known: Contract) -> None:
    proxy, target, keys = plain(sandbox, known, 6)
    slow, stale, changing, truncated, repeated, _ = keys
    guarded = proxy.source.create("guarded")
    job_searches, values = itertools.count(), itertools.count()

    def fault(exchange: Exchange) -> None:
        if exchange.path == "/jobs/search" and exchange.query["filter"]:
            hidden = [stale, slow] if next(job_searches) < 2 else [stale]
            exchange.keep(lambda it: it["processInstanceKey"] not in hidden)
        if exchange.path.startswith("/variables/"):
            for item in list(exchange.body.get("items", [exchange.body])):
                if item["scopeKey"] == changing:
                    item["value"] = str(next(values))
                elif item["scopeKey"] == truncated:
                    item |= {"value": '"cut', "isTruncated": "items" in exchange.body}
                elif item["scopeKey"] == repeated:
                    exchange.body["items"].append(item)

    proxy.fault = fault
    outcomes = sandbox.imports(proxy.url, target).exits(3).instances()
    reasons = {
        stale: "nothing that it waits for",
        changing: "changes while it is read",
        truncated: "'number', which the source returns only truncated",
        repeated: "pages inconsistently",
        guarded: "task listeners",
    }
    for key, reason in reasons.items():
        assert outcomes[key]["grade"] == "blocked" and reason in outcomes[key]["reasons"][0], (
            outcomes[key]
        )
    equal(2, len(target.find("process-instances")))

    proxy.fault = lambda _: None
    scenario.complete(proxy.source, "guard")
    sandbox.imports(proxy.url, target).exits(0)
    sandbox.imports(proxy.url, target, "--verify").exits(0)
    proxy.source.do(f"/element-instances/{slow}/variables", {"variables": {"number": 9}}, "PUT")
    proxy.source.do(f"/process-instances/{stale}/cancellation", {})
    outcomes = sandbox.imports(proxy.url, target, "--verify").exits(8).instances()
    equal({slow, stale}, {key for key, it in outcomes.items() if it["status"] == "different"})
    assert "variables.number is 9 in the source" in outcomes[slow]["reasons"][0]


def check_timers_keep_their_schedules(sandbox: Sandbox, known: Contract) -> None:
    """One was created when an incident was resolved; the other is that of a start event."""
    source, target = sandbox.serve(), sandbox.serve()
    late = models.boundary("late", "work", models.timer("P7D"), True)
    work = models.task("work", models.mapping("input", "assert(ready, ready)", "checked"))
    files = {
        "delayed.bpmn": models.process("delayed", work, late, models.flows("start work")),
        "hourly.bpmn": models.process("hourly", start=models.timer("R3/PT1H")),
    }
    source.deploy(files)
    key = source.create("delayed", {"ready": False})
    scenario.set_clock(source, START_MS + HOUR_MS)
    until(lambda: len(source.find("process-instances")) == 2, "the start timer has fired")
    source.do(f"/element-instances/{key}/variables", {"variables": {"ready": True}}, "PUT")
    source.do(f"/incidents/{source.find('incidents')[0]['incidentKey']}/resolution", {})
    scenario.set_clock(target, scenario.CUT_OVER_MS)
    for release, grade in ((8, "atRisk"), (10, "derived")):
        url = Proxy(sandbox, known, source, release).url
        equal(grade, sandbox.imports(url, target, "--dry-run").instances()[key]["grade"])
    sandbox.imports(url, target).exits(0)
    sandbox.imports(url, target, "--verify").exits(0)
    target.do("/imports/resumption", {"source": "camunda8"})
    timers = [server.find("timers") for server in (source, target)]
    equal(*(sorted((it["dueDate"], it["repetitions"]) for it in found) for found in timers))


def check_a_migration_gives_no_copy_a_token(sandbox: Sandbox, known: Contract) -> None:
    """`a` has completed in a version in which it did not lead to the join."""
    source, target = sandbox.serve(), sandbox.serve()
    tasks = [models.task(it) for it in ("a", "b", "c")]
    for paths in (("fork a c", "fork b"), ("fork a join", "fork b join", "fork c join")):
        gateways = models.gateways("parallel", *{"fork", "join"} & set(" ".join(paths).split()))
        flows = map(models.flows, ("start fork", *paths))
        source.deploy({"moved.bpmn": models.process("moved", gateways, *tasks, *flows)})
        if len(paths) == 2:
            key = source.create("moved")
            scenario.complete(source, "a")
    (latest,) = source.find("process-definitions", version=2)
    mappings = [{"sourceElementId": it, "targetElementId": it} for it in ("b", "c")]
    plan = {"targetProcessDefinitionKey": latest["processDefinitionKey"]}
    source.do(f"/process-instances/{key}/migration", plan | {"mappingInstructions": mappings})
    result = sandbox.imports(Proxy(sandbox, known, source, 10).url, target, "--dry-run").exits(3)
    equal("blocked", result.instances()[key]["grade"])
    equal(True, "other sequence flows" in result.instances()[key]["reasons"][0])


def check_an_instance_that_was_not_suspended_is_at_risk(sandbox: Sandbox, known: Contract) -> None:
    """Camunda rejects the suspension of a banned instance, and lists it as active."""
    proxy, target, (banned, *others) = plain(sandbox, known, 3)
    for key in others:
        proxy.source.do(f"/process-instances/{key}/suspension", {})
    result = sandbox.imports(proxy.url, target, "--ignore-suspension", "--dry-run").exits(3)
    equal([banned], [key for key, it in result.instances().items() if it["risks"]])


def check_a_job_based_task_has_the_assignee_of_tasklist(sandbox: Sandbox, known: Contract) -> None:
    source, target = sandbox.serve(), sandbox.serve()
    task = models.node("userTask", "review", zeebe='<zeebe:assignmentDefinition assignee="ada"/>')
    source.deploy({"review.bpmn": models.process("job-based", task, models.flows("start review"))})
    key = source.create("job-based")

    class WithTasklist(Proxy):
        def respond(self, method: str, target: str, body: bytes, authorization: str) -> Response:
            if not target.startswith("/v1/tasks/"):
                return super().respond(method, target, body, authorization)
            task = {"id": target.removeprefix("/v1/tasks/"), "assignee": "bob"}
            return Response(200, json.dumps(task).encode())

    without = sandbox.imports(Proxy(sandbox, known, source, 8).url, target, "--dry-run")
    assert "assignee of 'review'" in without.instances()[key]["derived"]
    sandbox.imports(WithTasklist(sandbox, known, source, 8).url, target).exits(0)
    equal("bob", target.find("jobs")[0]["customHeaders"]["io.camunda.zeebe:assignee"])


def check_bulk_requests_and_a_source_that_goes_away(sandbox: Sandbox, known: Contract) -> None:
    proxy, target, keys = plain(sandbox, known, 260)

    def on_second_page(change: Callable[[Exchange], None]) -> Callable[[Exchange], None]:
        def fault(exchange: Exchange) -> None:
            if "sort" in exchange.query and "after" in exchange.query["page"]:
                change(exchange)

        return fault

    def go_away(exchange: Exchange) -> None:
        exchange.status = 503

    def skip_one(exchange: Exchange) -> None:
        exchange.body["items"] = exchange.body["items"][1:]

    for change, cause, count in [(go_away, "status 503", 250), (skip_one, "259 of 260", 259)]:
        proxy.fault = on_second_page(change)
        assert cause in sandbox.imports(proxy.url, target).exits(7).stderr
        equal(count, len(target.find("process-instances")))
        equal(count, len(target.find("jobs")))

    # Status 0 closes the connection without a response.
    statuses = itertools.chain([200, 0], itertools.cycle([429, 200, 200]))

    def limit(exchange: Exchange) -> None:
        exchange.status = next(statuses)

    proxy.fault = limit
    sandbox.imports(proxy.url, target).exits(0)
    proxy.fault = lambda _: None
    proxy.reads.clear()
    equal(sorted(keys), sorted(sandbox.imports(proxy.url, target, "--verify").exits(0).instances()))
    assert len(proxy.reads) < 50, proxy.reads
    equal([], proxy.writes)


def check_oauth_and_the_process_filter(sandbox: Sandbox, known: Contract) -> None:
    proxy, target, keys = plain(sandbox, known, 1)
    proxy.source.create("guarded")

    class Provider(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            form = self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(200 if b"client_secret=s3cret" in form else 401)
            self.end_headers()
            self.wfile.write(b'{"access_token": "granted"}')

        def log_message(self, format: str, *args: object) -> None:
            pass

    provider = sandbox.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Provider))
    Thread(target=provider.serve_forever, args=[0.02], daemon=True).start()
    sandbox.callback(provider.shutdown)

    def require_token(exchange: Exchange) -> None:
        if exchange.authorization != "Bearer granted":
            exchange.status = 401

    proxy.fault = require_token
    assert "--from-client-id" in sandbox.imports(proxy.url, target).exits(3).stderr
    (sandbox.folder / "secret").write_text("s3cret\r\n")
    oauth = ["--from-client-id", "mover", "--from-client-secret-file", "secret"]
    oauth += ["--from-token-url", f"http://127.0.0.1:{provider.server_port}/token"]
    sandbox.imports(proxy.url, target, *oauth, "--process", "unknown").exits(4)
    result = sandbox.imports(f"{proxy.url}/v2/", target, *oauth, "--process", "plain").exits(0)
    equal(keys, list(result.instances()))
    equal(["plain"], [it["processDefinitionId"] for it in target.find("process-definitions")])


def populate_identity(source: Server) -> None:
    for name in ("ada", "bob"):
        source.do(
            "/users", {"username": name, "password": PASSWORD, "email": f"{name}@example.com"}
        )
    source.do("/groups", {"groupId": "ops", "name": "Operations"})
    source.do("/roles", {"roleId": "clerk", "name": "Clerk"})
    source.do(
        "/mapping-rules",
        {"mappingRuleId": "staff", "name": "Staff", "claimName": "team", "claimValue": "a"},
    )
    for tenant in ("red", "blue"):
        source.do("/tenants", {"tenantId": tenant, "name": tenant})
        source.do(f"/tenants/{tenant}/roles/admin", method="PUT")
    for membership in [
        "/groups/ops/users/ada",
        "/groups/ops/mapping-rules/staff",
        "/roles/clerk/groups/ops",
        "/roles/clerk/users/bob",
        "/roles/clerk/clients/worker",
        "/roles/admin/users/ada",
        "/tenants/red/groups/ops",
    ]:
        source.do(membership, method="PUT")
    grant = {"ownerType": "ROLE", "ownerId": "clerk", "resourceType": "PROCESS_DEFINITION"}
    source.do(
        "/authorizations",
        grant | {"resourceId": "plain", "permissionTypes": ["READ_PROCESS_INSTANCE"]},
    )
    source.do("/cluster-variables/global", {"name": "long", "value": {"text": scenario.LONG}})
    source.do("/cluster-variables/global", {"name": "limit", "value": 2**62 + 1})
    source.do(
        "/global-task-listeners", {"id": "audit", "type": "audit", "eventTypes": ["completing"]}
    )


def check_identity_data_widens_no_access(sandbox: Sandbox, known: Contract) -> None:
    source, target = sandbox.serve(*PROTECTED), sandbox.serve(*PROTECTED)
    populate_identity(source)
    proxy = Proxy(sandbox, known, source, 10)
    # Another person has this name in the target.
    target.do("/users", {"username": "bob", "password": PASSWORD, "email": "other@example.com"})

    def run(code: int, *flags: str) -> dict[str, Any]:
        login = ["--from-username", "admin"]
        result = sandbox.imports(proxy.url, target, *login, *flags, SKEP_FROM_PASSWORD=PASSWORD)
        return {it.get("subject"): it for it in result.exits(code).outcomes}

    def members(path: str) -> list[str]:
        return sorted(it["username"] for it in target.find(f"{path}/users"))

    equal("valid", run(3, "--identity", "--dry-run")["user:ada in group:ops"]["status"])
    equal([], target.find("groups"))
    outcomes = run(3, "--identity")
    assert "--merge user:bob" in outcomes["user:bob in role:clerk"]["note"]
    assert "--merge role:admin" in outcomes["user:ada in role:admin"]["note"]
    equal(
        [[], ["admin"], ["ada"]],
        [members(it) for it in ("roles/clerk", "roles/admin", "groups/ops")],
    )
    equal(1, len(target.find("authorizations", ownerId="clerk", ownerType="ROLE")))
    as_ada = {"Authorization": basic("ada", PASSWORD)}
    equal(401, target.send("GET", "/v2/authentication/me", b"", as_ada).status)
    equal("different", run(8, "--identity", "--verify")["user:bob in role:clerk"]["status"])

    merged = ["--identity", "--merge", "user:bob", "--merge", "role:admin"]
    run(0, *merged)
    run(0, *merged, "--verify")
    equal([["bob"], ["ada", "admin"]], [members(it) for it in ("roles/clerk", "roles/admin")])
    for collection in ("cluster-variables", "global-task-listeners", "mapping-rules"):
        equal(*(sorted(map(json.dumps, it.find(collection))) for it in (source, target)))

    for tenant in ("red", "blue"):
        source.deploy({"plain.bpmn": models.single("plain")}, tenant)
        source.create("plain", tenantId=tenant)
    until(
        lambda: len(target.do("/authentication/me", method="GET")["tenants"]) == 3,
        "it has the tenants",
    )
    run(0, "--from-tenant", "red")
    equal(["red"], [it["tenantId"] for it in target.find("process-instances")])
    equal([], proxy.writes)

"""Connectors that are off, inside the server, or in a process of their own."""

import json

import requests
from support import bpmn
from support.expect import DEADLINE, contains, equal, status, until
from support.process import Process
from support.skep import Skep, command
from support.world import TOKEN


def model_file(world, *elements):
    file = world.workspace.folder() / "model.bpmn"
    file.write_text(bpmn.process(*elements))
    return file


def unserved(instance):
    return json.loads(instance.skep.cli("--output=json", "show", instance.key))[
        "unservedConnectors"
    ]


def await_metric(base, series):
    until(series, lambda: series in requests.get(f"{base}/metrics", timeout=DEADLINE).text)


def standalone(world, *flags, **env):
    """The process, and the URL in front of /inbound/."""
    line = command(
        "connectors", "--listen=127.0.0.1:0", f"--connectors-allow={world.httpbin.address}", *flags
    )
    process = Process(world.workspace, line, {"SECRET_TOKEN": TOKEN} | env)
    return process, process.logged(r"webhooks at (\S+)/inbound/")[1]


def check_off_by_default_with_warnings_until_a_runtime_starts(world):
    route = world.httpbin.route(held=True)
    file = model_file(world, bpmn.webhook("order"), bpmn.rest(route.url))
    with Skep(world.workspace) as skep:
        for output in [skep.cli("lint", file), skep.cli("deploy", file)]:
            for part in [bpmn.REST, bpmn.WEBHOOK, "--connectors"]:
                contains(output, part)
        instance = skep.call(route.url, readTimeoutInSeconds=0)
        contains(skep.cli("show", instance.key), "--connectors")
        contains(str(unserved(instance)), bpmn.REST)
        skep.deliver("order", 404)
        equal(route.requests, [])

        metrics = f"127.0.0.1:{world.workspace.port()}"
        runtime, _ = standalone(world, "--address", skep.grpc, "--metrics-listen", metrics)
        route.received()
        equal(unserved(instance), [])
        until("the end of the warnings", lambda: "--connectors" not in skep.cli("deploy", file))
        route.release()
        instance.completed()
        await_metric(f"http://{metrics}", "skep_connector_jobs_total{")
        equal(runtime.stop(), 0)


def check_unknown_connector_is_named(world):
    skep, task = world.skep, bpmn.task("io.camunda:slack:1", channel="a")
    file = model_file(world, task)
    for arguments in [("lint", file), ("deploy", file), ("show", skep.run(task).key)]:
        contains(skep.cli(*arguments), "no connector 'io.camunda:slack:1'")


def check_lint_finds_invalid_headers_and_types(world):
    tasks = [bpmn.rest("=url", retryBackoff="5s"), bpmn.task("io.camunda:http-json", url="=url")]
    output = world.skep.cli("lint", model_file(world, *tasks))
    for part in ["will raise an incident: retryBackoff", f"the built-in one is '{bpmn.REST}'"]:
        contains(output, part)


def check_standalone_with_least_permissions_outlives_the_server(world):
    route, password = world.httpbin.route(held=True), bpmn.unique()
    permissions = {
        "PROCESS_DEFINITION": [
            "READ_PROCESS_DEFINITION",
            *(f"{it}_PROCESS_INSTANCE" for it in ["CREATE", "READ", "UPDATE"]),
        ],
        "MESSAGE": ["CREATE"],
        "DOCUMENT": ["CREATE", "READ", "DELETE"],
    }
    with Skep(world.workspace, durable=True, password=bpmn.unique()) as skep:
        skep.api("POST", "users", {"username": "runtime", "password": password})
        owner = {"ownerType": "USER", "ownerId": "runtime", "resourceId": "*"}
        for resource, types in permissions.items():
            skep.api(
                "POST",
                "authorizations",
                owner | {"resourceType": resource, "permissionTypes": types},
            )
        flags = ["--address", skep.grpc, "--rest-address", skep.url, "--username=runtime"]
        runtime, base = standalone(world, *flags, SKEP_PASSWORD=password)
        status(requests.get(f"{base}/actuator/health", timeout=DEADLINE), 200)
        call = bpmn.rest(
            route.url,
            "POST",
            body="=event.documents[1]",
            headers={"Key": "{{secrets.TOKEN}}"},
            readTimeoutInSeconds=0,
        )
        skep.deploy(bpmn.webhook("order"), call, bpmn.task(bpmn.SEND_MESSAGE, messageName="done"))
        instance = skep.trigger("order", base=base, files={"a": b"content"})
        request = route.received()[0]
        equal((request.data, request.headers["Key"]), (b"content", TOKEN))

        skep.process.crash()
        route.release()
        skep.deliver("order", 503, base=base)
        skep.start()
        instance.completed()
        skep.trigger("order", base=base, files={"a": b"content"}).completed()
        equal(runtime.stop(), 0)


def check_metrics(world):
    skep = world.skep
    skep.call(f"{world.httpbin.url}/get").completed()
    skep.deliver(bpmn.unique(), 404)
    await_metric(skep.management, "skep_connector_jobs_total{")
    await_metric(skep.management, 'skep_connector_webhooks_total{status="404"}')

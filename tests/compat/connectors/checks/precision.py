"""A number that a double cannot hold never continues a process in rounded form."""

from checks.mcp_client import call
from support import bpmn
from support.expect import contains, equal
from support.httpbin_server import reply
from support.language_model import Model

LONG = 12345678901234567890123
BODY = {"id": LONG, "text": str(LONG), "exact": 2**53 + 1}
CAUSE = "would lose precision"


def check_rest_response(world):
    skep, route = world.skep, world.httpbin.route(reply(BODY))
    contains(skep.call(route.url, retries=3).incident(), CAUSE)
    equal(len(route.requests), 1)

    def mapped(expression):
        return skep.call(route.url, resultVariable=None, resultExpression=f"={{n: {expression}}}")

    contains(mapped("string(body.id)").incident(), CAUSE)
    variables = mapped("[body.text, body.exact, body.id > 1]").completed()
    equal(variables["n"], [str(LONG), 2**53 + 1, True])
    as_text = skep.call(route.url, **{"documentReturnFormat.choice": "TEXT"})
    contains(as_text.result()["body"], f'"id": {LONG}')


def check_json_beyond_the_range_does_not_become_text(world):
    url = world.httpbin.route(reply({"n": 10**400, "ok": 1})).url
    contains(world.skep.call(url).incident(), "beyond the range of a double")


def check_error_variables(world):
    url = world.httpbin.route(reply(BODY, 409)).url
    expression = '=bpmnError("TAKEN", "", error.variables.response.body)'
    contains(world.skep.call(url, errorExpression=expression).incident(), CAUSE)


def check_inputs(world):
    skep, route = world.skep, world.httpbin.route()
    contains(skep.call(route.url, queryParameters=f'{{"id": {LONG}}}').incident(), CAUSE)
    file = skep.upload("a.json", f"[{LONG}]".encode(), "application/json")
    body = '={"camunda.function.type": "getJson", params: [file]}'
    contains(skep.run(bpmn.rest(route.url, "POST", body=body), file=file).incident(), CAUSE)
    equal(route.requests, [])


def check_webhook(world):
    skep = world.skep
    by_id = {"name": bpmn.unique(), "messageIdExpression": "=request.body.id", "resultVariable": ""}
    echoes = [
        {"inbound": {it: "={body: request.body}"}, "resultVariable": ""}
        for it in ["responseExpression", "verificationExpression"]
    ]
    for properties in [{}, by_id, *echoes]:
        path, definition = skep.listen(**properties)
        contains(skep.deliver(path, 422, json=BODY).text, CAUSE)
        equal(skep.instances(definition), [])
    path, _ = skep.listen(resultVariable="", resultExpression="={n: request.body.text}")
    equal(skep.trigger(path, json=BODY).completed()["n"], str(LONG))


def check_mcp_tool(world):
    for path in ["mcp", "legacy", "sse"]:
        instance = call(world, "add", path, toolArguments={"a": str(LONG), "b": 1})
        contains(instance.incident(), CAUSE)


def check_agent_response(world):
    task = Model(world.httpbin, f'{{"id": {LONG}}}').task(**{"data.response.format.type": "json"})
    contains(world.skep.run(task).incident(), CAUSE)

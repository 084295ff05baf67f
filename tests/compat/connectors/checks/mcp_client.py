"""The MCP client, against the official SDK's server."""

from support import bpmn
from support.bpmn import prefixed, tag
from support.expect import contains, equal, until
from support.httpbin_server import reply
from support.language_model import Call, Model, child, extend, script
from support.mcp_server import mcp_task
from support.skep import Skep
from support.world import TOKEN
from werkzeug import Response


def standalone(world, url, method, transport=None, filters=None, **operation):
    mode = {"type": "standalone"} | prefixed("operation", type=method, **operation)
    mode |= prefixed("standaloneModeFilters", **filters or {})
    return world.skep.run(mcp_task(url, mode, transport))


def call(world, name, path="mcp", **settings):
    return standalone(world, world.mcp.url(path), "tools/call", toolName=name, **settings)


def check_each_generation_and_transport(world):
    for path, version in [("mcp", "2026-07-28"), ("legacy", "2025-11-25"), ("sse", "-")]:
        check = bpmn.unique()
        transport = bpmn.authentication("bearer", token="{{secrets.TOKEN}}")
        transport["headers"] = {"X-Check": check}
        instance = call(world, "add", path, transport=transport, toolArguments={"a": 2, "b": 3})
        expected = {"content": [{"type": "text", "text": "5"}], "structuredContent": {"result": 5}}
        equal(instance.result(), expected | {"name": "add", "isError": False})
        posts = [it[1:] for it in world.mcp.requests(check) if it[0] == "POST"]
        equal(posts[-1], (version, f"Bearer {TOKEN}"))


def check_resources_and_prompts(world):
    def result(method, **operation):
        return standalone(world, world.mcp.url("mcp"), method, **operation).result()

    equal(result("resources/list")["resources"][0]["uri"], "notes://today")
    equal(result("resources/templates/list")["resourceTemplates"][0]["name"], "of_day")
    equal(result("resources/read", resourceUri="notes://today")["contents"][0]["text"], "sunny")
    equal(result("prompts/list")["prompts"][0]["name"], "greet")
    prompt = result("prompts/get", promptName="greet", promptArguments={"name": 7})
    equal(prompt["messages"][0]["content"]["text"], "Greet 7")


def check_argument_that_is_also_a_header(world):
    equal(
        call(world, "locate", toolArguments={"region": "eu"}).result()["content"][0]["text"],
        "in eu",
    )


def check_a_secret_in_a_result_is_rejected(world):
    arguments = {"name": "{{secrets.TOKEN}}"}
    url = world.mcp.url("mcp")
    instance = standalone(world, url, "prompts/get", promptName="greet", promptArguments=arguments)
    contains(instance.incident(), "SECRET_IN_RESULT")
    assert "tok3n" not in str(instance.variables())


def check_a_result_may_repeat_a_secret_that_is_no_credential(world):
    url = world.mcp.url("mcp")
    (world.secrets / "MCP_ORIGIN").write_text(origin := url.removesuffix("/mcp"))
    login = bpmn.authentication("bearer", token="{{secrets.TOKEN}}")
    for name, is_rejected in [(origin, False), (TOKEN, True)]:
        operation = {"promptName": "greet", "promptArguments": {"name": name}}
        url = "{{secrets.MCP_ORIGIN}}/mcp"
        instance = standalone(world, url, "prompts/get", login, **operation)
        if is_rejected:
            contains(instance.incident(), "SECRET_IN_RESULT")
        else:
            equal(instance.result()["messages"][0]["content"]["text"], f"Greet {origin}")


def check_a_tool_that_may_have_run_is_called_again_only_by_an_operator(world):
    check = bpmn.unique()
    mode = {"type": "standalone"} | prefixed("operation", type="tools/call", toolName="hang")
    transport = {"timeout": "PT5S", "headers": {"X-Check": check}}
    instance = world.skep.run(mcp_task(world.mcp.url("mcp"), mode, transport, retries=3))
    contains(instance.incident(), "The tool may have run")
    once = len(world.mcp.requests(check))
    instance.resolve()
    contains(instance.incident(), "timed out")
    assert len(world.mcp.requests(check)) > once


def check_a_crash_does_not_repeat_a_tool_call(world):
    def run(skep, check, **operation):
        mode = {"type": "standalone"} | prefixed("operation", type="tools/call", **operation)
        transport = {"timeout": "PT5M", "headers": {"X-Check": check}}
        return skep.run(mcp_task(world.mcp.url("mcp"), mode, transport, retries=3))

    control, check = bpmn.unique(), bpmn.unique()
    with Skep(world.workspace, allow=[world.mcp], durable=True) as skep:
        run(skep, control, toolName="add", toolArguments={"a": 2, "b": 3}).completed()
        once = len(world.mcp.requests(control))
        instance = run(skep, check, toolName="hang")
        until("the tool call", lambda: len(world.mcp.requests(check)) == once)
        skep.crash_and_restart()
        contains(instance.incident(), "the worker stopped during the tool call")
    equal(len(world.mcp.requests(check)), once)


def check_image_becomes_a_document(world):
    (block,) = call(world, "draw").result()["content"]
    equal((world.skep.download(block["document"]), "data" in block), (b"pixels", False))


def check_filter(world):
    filters = prefixed("tools", included=["add", "draw"], excluded=["draw"])
    listed = standalone(world, world.mcp.url("mcp"), "tools/list", filters=filters).result()
    equal([it["name"] for it in listed["tools"]], ["add"])
    contains(call(world, "draw", filters=filters).incident(), "does not allow 'draw'")


def check_a_filter_never_allows_more_by_mistake(world):
    server = world.httpbin.route(reply({}))
    mode = {"type": "aiAgentTool", "toolOperation.method": "tools/call"}
    mode["toolOperation.params"] = {"name": "erase"}
    for inputs, cause in [
        ({"data.tools.included": ["add"]}, "'data.tools.included' is not supported"),
        ({"data.connectorMode.toolModeFilters.tools.include": ["add"]}, "has excluded, included"),
        ({"data.connectorMode.toolModeFilters.tools.included": "=missing"}, "is null"),
        ({"data.connectorMode.standaloneModeFilters.tools.included": ["add"]}, "does not allow"),
        ({"includedTools": ["add"]}, "'includedTools' has no effect"),
    ]:
        contains(world.skep.run(mcp_task(server.url, mode, **inputs)).incident(), cause)
    equal(server.requests, [])


def check_failures_name_their_cause(world):
    equal(call(world, "refuse").result()["isError"], True)
    missing = standalone(world, world.mcp.url("mcp"), "resources/read", resourceUri="notes://none")
    equal(missing.error()["code"], "MCP_ERROR")
    for path in ["mcp", "sse"]:
        instance = call(world, "hang", path, transport={"timeout": "PT1S"})
        contains(instance.incident(), "the MCP server timed out after 1s")
    unlisted = f"http://127.0.0.1:{world.workspace.port()}/mcp"
    elsewhere = Response(f"event: endpoint\ndata: {unlisted}\n\n", mimetype="text/event-stream")
    transport = bpmn.authentication("bearer", token="{{secrets.TOKEN}}")
    for url, cause in [
        (world.httpbin.route(reply({"bad": TOKEN}, 401)).url, '401 Unauthorized: {"bad": "***"}'),
        (world.httpbin.route(Response(status=503)).url, "503 Service Unavailable"),
        (world.httpbin.route(Response("<html>")).url, "malformed: <html>"),
        (world.httpbin.route(elsewhere, path=f"/{bpmn.unique()}/sse").url, "another origin"),
        (f"http://{world.refusing}/mcp", "refused"),
        (unlisted, "--connectors-allow"),
    ]:
        contains(standalone(world, url, "tools/list", transport).incident(), cause)
    assert "tok3n" not in world.skep.process.log()


def check_basic_and_oauth(world):
    issuer = world.httpbin.route(reply({"access_token": "issued"}))
    grant = {"oauthTokenEndpoint": issuer.url, "clientId": "a", "clientSecret": "b"}
    for transport, expected in [
        (bpmn.authentication("basic", username="a", password="b"), "Basic YTpi"),
        (bpmn.authentication("oauth-client-credentials-flow", **grant), "Bearer issued"),
    ]:
        transport["headers"] = {"X-Check": (check := bpmn.unique())}
        call(world, "add", transport=transport, toolArguments={"a": 2, "b": 3}).completed()
        equal({it[2] for it in world.mcp.requests(check)}, {expected})


def tool(world):
    mode = prefixed("toolOperation", method="=toolCall.method", params="=toolCall.params")
    mode |= {"type": "aiAgentTool", "toolModeFilters.tools.included": ["add", "refuse"]}
    return mcp_task(world.mcp.url("mcp"), mode, resultVariable="toolCallResult")


def as_gateway(element):
    kind = tag("zeebe:property", name="io.camunda.agenticai.gateway.type", value="mcpClient")
    return extend(element, tag("zeebe:properties", kind))


def check_an_event_as_gateway_lets_the_process_deny_a_call(world):
    event = as_gateway(bpmn.Element("intermediateThrowEvent", tag("extensionElements")))
    lists = tag("conditionExpression", '=toolCall.method = "tools/list"')
    model = Model(world.httpbin, [Call("MCP_ask___add", {"a": 2, "b": 3})], "ok")
    agent = model.sub_process(
        child("ask", event),
        tag("exclusiveGateway", id="choice", default="no"),
        child("shop", tool(world)),
        script("deny", '={isError: true, content: [{type: "text", text: "Denied"}]}'),
        tag("sequenceFlow", id="to-choice", sourceRef="ask", targetRef="choice"),
        tag("sequenceFlow", lists, id="yes", sourceRef="choice", targetRef="shop"),
        tag("sequenceFlow", id="no", sourceRef="choice", targetRef="deny"),
    )
    world.skep.run(agent).completed()
    equal(model.requests[1]["messages"][-1]["content"], "Error: Denied")
    misnamed = model.sub_process(child("a___b", as_gateway(tool(world))))
    equal(world.skep.run(misnamed).error()["code"], "MCP_GATEWAY_INVALID_TOOL_DEFINITIONS")


def check_gateway_of_an_agent(world):
    gateway = as_gateway(tool(world))
    calls = [Call("MCP_shop___add", {"a": 2, "b": 3}), Call("MCP_shop___refuse", {})]
    model = Model(world.httpbin, calls, "5")
    instance = world.skep.run(model.sub_process(child("shop", gateway)))
    equal(instance.completed()["agent"]["responseText"], "5")
    first, second = model.requests
    equal([it["function"]["name"] for it in first["tools"]], [it.name for it in calls])
    equal(first["tools"][0]["function"]["parameters"]["required"], ["a", "b"])
    prompt, _, added, refused = (it.get("content") for it in second["messages"])
    equal((prompt, added), ("Help", "5"))
    assert refused.startswith("Error: ") and "out of stock" in refused, refused

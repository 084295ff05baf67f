"""Every tool, on a server without authentication."""

import json
import re

import httpx2
import jsonschema
from mcp import MCPError
from support import MODEL, Tools, connect, deploy

DOCUMENTED = """getClusterStatus getTopology searchIncidents getIncident resolveIncident
searchProcessDefinitions getProcessDefinition getProcessDefinitionXml searchProcessInstances
getProcessInstance createProcessInstance searchUserTasks getUserTask completeUserTask assignUserTask
searchUserTaskVariables searchVariables getVariable""".split()  # noqa: SIM905


async def check_schemas(tools: Tools, _: httpx2.AsyncClient, __: str) -> None:
    listed = {tool.name: tool for tool in (await tools.client.list_tools()).tools}
    assert set(listed) == {*DOCUMENTED, "lintModel", "evaluateExpression", "explainProcessInstance"}
    for tool in listed.values():
        jsonschema.Draft202012Validator.check_schema(tool.input_schema)
        assert "$ref" not in json.dumps(tool.input_schema), tool
        assert tool.description and tool.annotations.read_only_hint is not None, tool
    search = {
        "filter": {"state": "ACTIVE", "startDate": {"$gt": "2020-01-01T00:00:00Z"}},
        "sort": [{"field": "startDate", "order": "DESC"}],
        "page": {"limit": 1},
    }
    jsonschema.validate(search, listed["searchProcessInstances"].input_schema)
    await tools.call("searchProcessInstances", **search)
    error = await tools.error("searchProcessInstances", filter={"status": "ACTIVE"})
    assert "unknown filter 'status'" in error["detail"], error


async def check_cluster(tools: Tools, _: httpx2.AsyncClient, __: str) -> None:
    assert await tools.call("getClusterStatus") == {"healthy": True}
    assert (await tools.call("getTopology"))["partitionsCount"] == 2


async def check_definitions(tools: Tools, rest: httpx2.AsyncClient, _: str) -> None:
    model = MODEL.replace("mcp-", "long-").replace("refundOrder", "long")
    model = model.replace("Completes at once.", "Größe " * 20_000)
    await deploy(rest, model)
    [found] = await tools.items("searchProcessDefinitions", processDefinitionId="long-echo")
    key = {"processDefinitionKey": found["processDefinitionKey"]}
    assert await tools.call("getProcessDefinition", **key) == found
    xml, offset = "", 0
    while offset is not None:
        result = await tools.client.call_tool("getProcessDefinitionXml", {**key, "offset": offset})
        part, *note = result.content
        assert len(part.text.encode()) <= 64 * 1024
        xml += part.text
        offset = int(re.search(r"offset (\d+)", note[0].text)[1]) if note else None
    assert xml == model


async def check_variables(tools: Tools, _: httpx2.AsyncClient, __: str) -> None:
    variables = {f"v{number:02}": "x" * 20_000 for number in range(12)} | {"big": "y" * 200_000}
    created = await tools.call(
        "createProcessInstance",
        processDefinitionId="mcp-echo",
        variables=variables,
        awaitCompletion=True,
    )
    assert "/variables/" in created["truncated"], created.keys()
    inexact = {"processDefinitionId": "mcp-echo", "variables": {"id": 10**30 + 1}}
    assert "lose precision" in (await tools.error("createProcessInstance", **inexact))["detail"]
    key = {"processInstanceKey": created["processInstanceKey"]}
    assert (await tools.call("getProcessInstance", **key))["state"] == "COMPLETED"
    seen, page = {}, {}
    while len(seen) < len(variables):
        found = await tools.call("searchVariables", filter=key, page=page, truncateValues=False)
        assert found["items"] and len(json.dumps(found)) <= 64 * 1024
        seen |= {item["name"]: item for item in found["items"]}
        page = {"after": found["page"]["endCursor"]}
    assert seen["big"]["isTruncated"] and not seen["v00"]["isTruncated"]
    last = await tools.call("getVariable", variableKey=seen["big"]["variableKey"], offset=199_999)
    assert last["value"] == 'yy"' and "truncated" not in last, last


async def check_waits_and_incidents(tools: Tools, rest: httpx2.AsyncClient, mode: str) -> None:
    order = {"processDefinitionId": "mcp-order", "variables": {"orderId": mode}}
    created = await tools.call("createProcessInstance", **order)
    key = {"processInstanceKey": created["processInstanceKey"]}
    explained = await tools.call("explainProcessInstance", **key)
    waits = {wait["waitStateType"]: wait for wait in explained["waits"]}
    for kind, part in {
        "MESSAGE": f"'mcp-confirmed' with the correlation key '{mode}'",
        "TIMER": "2999-01-01T00:00:00Z",
        "CONDITION": "from-c",
        "PROCESS": "'mcp-payment'",
        "JOB": "type 'mcp-pay'",
    }.items():
        assert part in waits[kind]["reason"], explained
    assert waits["JOB"]["elementName"] == "Pay" and "truncated" not in explained, explained

    job = waits["JOB"]["jobKey"]
    failure = {"retries": 0, "errorMessage": "declined"}
    (await rest.post(f"/v2/jobs/{job}/failure", json=failure)).raise_for_status()
    [incident] = (await tools.call("explainProcessInstance", **key))["incidents"]
    [found] = await tools.items("searchIncidents", jobKey=job, state="ACTIVE")
    incident_key = {"incidentKey": incident["incidentKey"]}
    assert await tools.call("getIncident", **incident_key) == found
    assert (await tools.call("resolveIncident", **incident_key))["retries"] == 1
    assert (await tools.call("explainProcessInstance", **key))["incidents"] == []
    assert (await tools.error("resolveIncident", **incident_key))["status"] == 404
    (await rest.post(f"/v2/jobs/{job}/completion")).raise_for_status()

    scope = {"scopeKey": key["processInstanceKey"]}
    assert (await tools.call("evaluateExpression", expression="orderId", **scope))["result"] == mode
    timeout = await tools.error(
        "createProcessInstance", **order, awaitCompletion=True, requestTimeout=50
    )
    assert timeout["status"] == 504 and timeout["mayHaveBeenApplied"], timeout


async def check_process_tools(tools: Tools, rest: httpx2.AsyncClient, mode: str) -> None:
    model = MODEL.replace("mcp-", f"{mode}-").replace("refundOrder", mode)
    await deploy(rest, model)
    async with connect(rest, "processes", mode) as processes:
        listed = {tool.name: tool for tool in (await processes.client.list_tools()).tools}
        assert {"searchVariables", "getProcessInstance", "searchIncidents"} < set(listed)
        assert "Purpose: Refunds an order.\n\nInputs: orderId" in listed[mode].description
        key = {
            "processInstanceKey": (await processes.call(mode, orderId="7"))["processInstanceKey"]
        }
        assert [it["value"] for it in await processes.items("searchVariables", **key)] == ['"7"']

        await deploy(rest, model.replace("Refunds an order.", "Refunds it."))
        try:
            await processes.call(mode, orderId="8")
            raise AssertionError("a replaced tool was called")
        except MCPError as error:
            assert f"see '{mode}_v2'. Refresh" in str(error), error
        names = await processes.names()
        assert f"{mode}_v2" in names and mode not in names, names
        await processes.call(f"{mode}_v2")

    [found] = await tools.items("searchUserTasks", state="CREATED", **key)
    task = {"userTaskKey": found["userTaskKey"]}
    await tools.call("assignUserTask", **task, assignee="ada & co")
    assert (
        "assigned to 'ada & co'" in (await tools.call("explainProcessInstance", **key))["summary"]
    )
    conflict = await tools.error("assignUserTask", **task, assignee="", expectedAssignee="ada")
    assert conflict["status"] == 409, conflict
    await tools.call("assignUserTask", **task, assignee="", expectedAssignee="ada & co")
    assert (await tools.call("getUserTask", **task))["assignee"] is None
    assert (await tools.call("searchUserTaskVariables", **task))["items"][0]["name"] == "orderId"
    await tools.call("completeUserTask", **task, variables={"approved": True})
    assert "completed at" in (await tools.call("explainProcessInstance", **key))["summary"]


async def check_lint_and_feel(tools: Tools, _: httpx2.AsyncClient, __: str) -> None:
    assert (await tools.call("lintModel", name="a.bpmn", content=MODEL))["valid"]
    broken = MODEL.replace('<zeebe:taskDefinition type="mcp-pay" />', "")
    report = await tools.call("lintModel", name="a.bpmn", content=broken)
    assert not report["valid"] and report["findings"][0]["elementId"] == "pay", report
    result = await tools.call("evaluateExpression", expression="sum(a)", variables={"a": [1, 2]})
    assert result["result"] == 3, result
    assert (await tools.error("evaluateExpression", expression="1 +"))["status"] == 400

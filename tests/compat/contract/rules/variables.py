"""Variable scopes, truncation, expressions and paging."""

import json
from typing import Any

from data import Server, equal

from .bpmn import START, chain, local, service, user_task
from .support import MISSING_KEY, Instance, Process, cases, rejects, responds, rule

LONG = "x" * 20_000


def nested(server: Server, **variables: Any) -> tuple[Instance, str]:
    """An instance, and the key of its task with the local variable `inner`."""
    instance = Process(server, chain(START, service("a", local("inner", "1")))).start(variables=variables)
    return instance, instance.elements("a")[0]


@cases(
    {
        "local": ({"outer": 5}, {"local": True}, {"outer": 2}, {"inner": 1, "outer": 5}),
        "propagated by default": ({"outer": 5}, {}, {"outer": 5}, {"inner": 1}),
        "new at the root": ({"new": 5}, {"local": False}, {"outer": 2, "new": 5}, {"inner": 1}),
        "to the scope that has it": ({"inner": 5}, {}, {"outer": 2}, {"inner": 5}),
    }
)
def update(server: Server, variables: Any, options: Any, root: Any, task: Any) -> None:
    instance, scope = nested(server, outer=2)
    server.do(f"/element-instances/{scope}/variables", {"variables": variables} | options, "PUT")
    equal((root, task), (instance.variables(), instance.variables(scope)))


@rule
def task_searches_show_all_scopes_or_the_innermost(server: Server) -> None:
    instance = Process(server, chain(START, user_task("task", local("x", "2")))).start(variables={"x": 1, "y": 3})
    path = f"/user-tasks/{instance.rows('user-tasks')[0]['userTaskKey']}"
    for entity, expected in (("variables", ["x=1", "x=2", "y=3"]), ("effective-variables", ["x=2", "y=3"])):
        equal(expected, sorted(f"{row['name']}={row['value']}" for row in server.items(f"{path}/{entity}/search", {})))


@cases({"variables": ("",), "of a task": ("variables",), "effective": ("effective-variables",)})
def long_values_are_truncated_by_default(server: Server, of_task: str) -> None:
    instance = Process(server, chain(START, user_task("task"))).start(variables={"long": LONG})
    path, body = "/variables/search", {"filter": {"processInstanceKey": instance.key}}
    if of_task:
        path, body = f"/user-tasks/{instance.rows('user-tasks')[0]['userTaskKey']}/{of_task}/search", {}
    for query, is_truncated in (("", True), ("?truncateValues=true", True), ("?truncateValues=false", False)):
        (row,) = server.items(path + query, body)
        equal((is_truncated, is_truncated), (row["isTruncated"], row["value"] != json.dumps(LONG)))
    equal(json.dumps(LONG), server.do_get(f"/variables/{row['variableKey']}")["value"])


@rule
def expression_sees_the_given_scope(server: Server) -> None:
    instance, scope = nested(server, outer=2)
    contexts = (({}, [None, None]), ({"scopeKey": instance.key}, [2, None]), ({"scopeKey": scope}, [2, 1]))
    for context, expected in contexts:
        equal(expected, server.do("/expression/evaluation", {"expression": "=[outer, inner]"} | context)["result"])
    rejects(server, "/expression/evaluation", {"expression": "=1", "scopeKey": MISSING_KEY})


@rule
def expression_variables_are_not_stored(server: Server) -> None:
    instance, _ = nested(server, outer=2)
    body = {"expression": "=outer + given", "scopeKey": instance.key}
    equal(5, server.do("/expression/evaluation", body | {"variables": {"given": 3}})["result"])
    again = server.do("/expression/evaluation", body)
    equal((None, True, {"outer": 2}), (again["result"], bool(again["warnings"]), instance.variables()))


@rule
def page_has_100_rows_by_default(server: Server) -> None:
    instance = Process(server).start(variables={f"v{number}": number for number in range(101)})
    answer = server.do("/variables/search", {"filter": {"processInstanceKey": instance.key}})
    equal((100, 101, False), (len(answer["items"]), answer["page"]["totalItems"], answer["page"]["hasMoreTotalItems"]))


@rule
def paging_styles_exclude_each_other(server: Server) -> None:
    nested(server)
    cursor = server.do("/variables/search", {"page": {"limit": 1}})["page"]["endCursor"]
    for page in ({"from": 1, "after": cursor}, {"from": 1, "before": cursor}, {"after": cursor, "before": cursor}):
        responds(server, 400, "/variables/search", {"page": page})


@cases({"negative limit": ({"limit": -1},), "negative offset": ({"from": -1},), "limit": ({"limit": 10_001},)})
def page_out_of_range_is_rejected(server: Server, page: Any) -> None:
    responds(server, 400, "/variables/search", {"filter": {"processInstanceKey": MISSING_KEY}, "page": page})

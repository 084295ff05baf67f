"""Reads a server's state through the searches, statistics and lookups of its OpenAPI document."""

import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote, urlencode

from contract import Contract

from support.api import Api
from support.keys import KEY, MISSING_KEY

PAGE = {"limit": 10_000}

# It contains the start of the pinned clock, and the day after it.
FROM, TO = "2033-05-18T03:00:00Z", "2033-05-19T03:00:00Z"
PERIOD = {"from": FROM, "to": TO}

# Rows of each list that are also read by their key.
LOOKUPS_MAX = 2

# These have scenarios of their own.
IDENTITY = re.compile(
    r"/v2/(users|groups|roles|tenants|mapping-rules|authorizations|authentication)/"
)
UNSWEPT = re.compile(rf"{IDENTITY.pattern}|/audit-logs/")

# Sorting or filtering by it selects by placement.
PARTITION_FIELD = "partitionId"

Lists = dict[str, list[Any]]


def spread(rows: list[Any], count: int) -> list[Any]:
    """Consecutive rows from the middle: consecutive instances are on different partitions."""
    start = max(0, (len(rows) - count) // 2)
    return rows[start : start + count]


def operations(api: Api, method: str, parameters: int) -> Iterator[tuple[str, dict[str, Any]]]:
    """The reads with that many path parameters, each with the fields of its request."""
    contract = Contract(api.openapi)
    for path, operation in contract.operations(method):
        is_read = method == "get" or re.search(r"/search$|/statistics/", path)
        if is_read and path.count("{") == parameters and not UNSWEPT.search(path):
            content = operation.get("requestBody", {}).get("content", {})
            yield path, contract.properties(content.get("application/json", {}).get("schema", {}))


def searches(api: Api) -> Lists:
    """The rows of every search, by path. Instances come first, so that other rows name known ones."""
    paths = [path for path, _ in operations(api, "post", 0) if path.endswith("/search")]
    first = ("/v2/process-instances/search", "/v2/element-instances/search")
    return {path: api.items(path, {"page": PAGE}) for path in dict.fromkeys([*first, *paths])}


def statistics(api: Api, lists: Lists) -> None:
    api.do_get(f"/jobs/statistics/global?{urlencode(PERIOD)}")
    usage = {"startTime": FROM, "endTime": TO, "withTenants": "true"}
    api.do_get(f"/system/usage-metrics?{urlencode(usage)}")
    api.do_get("/console/api/rates")
    for report in ("process-instances", "message-subscriptions"):
        api.do(f"/process-definitions/statistics/{report}", {})
    for name in distinct(lists["/v2/process-instances/search"], "processDefinitionId"):
        path = "/process-definitions/statistics/process-instances-by-version"
        api.do(path, {"filter": {"processDefinitionId": name}})
    api.do("/incidents/statistics/process-instances-by-cause", {})
    errors = api.items("/incidents/statistics/process-instances-by-error", {})
    for code in distinct(errors, "errorHashCode"):
        path = "/incidents/statistics/process-instances-by-definition"
        api.do(path, {"filter": {"errorHashCode": code}})
    types = api.items("/jobs/statistics/by-types", {"filter": PERIOD})
    for job_type in distinct(types, "jobType"):
        for report in ("by-workers", "errors", "time-series"):
            api.do(f"/jobs/statistics/{report}", {"filter": PERIOD | {"jobType": job_type}})


def distinct(rows: list[Any], field: str) -> list[Any]:
    return spread(list(dict.fromkeys(row[field] for row in rows)), LOOKUPS_MAX)


def read(api: Api, method: str, template: str, fields: dict[str, Any], value: str) -> int:
    path = re.sub(r"{\w+}", quote(value, safe=""), template)
    if method == "post":
        return api.post(path, {"page": PAGE} if "page" in fields else {})[0]
    return api.get(f"{path}?{urlencode(PERIOD)}" if path.endswith("/analytics") else path)[0]


def lookups(api: Api) -> Iterator[tuple[str, str, dict[str, Any], str]]:
    """Each read with one path parameter: its method, path, request fields and parameter."""
    for method in ("get", "post"):
        for template, fields in operations(api, method, 1):
            (parameter,) = re.findall(r"{(\w+)}", template)
            yield method, template, fields, parameter


def everything(api: Api, step: str) -> Lists:
    api.step(step)
    lists = searches(api)
    statistics(api, lists)
    for method, template, fields, parameter in lookups(api):
        collection = template.partition("/{")[0]
        collection = collection.replace("/console/api/instances", "/v2/process-instances")
        for value in distinct(lists.get(f"{collection}/search", []), parameter):
            status = read(api, method, template, fields, value)
            # A file that is no JSON has no JSON content.
            assert status in (200, 204, 406), f"{template} of {value}: {status}"
    api.step("")
    return lists


def missing_keys(api: Api) -> None:
    """Every read by key, with a key that names nothing."""
    for method, template, fields, parameter in lookups(api):
        if parameter.endswith("Key"):
            suffix = "-1" if parameter == "decisionEvaluationInstanceKey" else ""
            read(api, method, template, fields, MISSING_KEY + suffix)


def sorts_and_filters(api: Api, lists: Lists) -> None:
    """Every sort field and filter field that rows have, and all rows page by page."""
    contract = Contract(api.openapi)
    for path, fields in operations(api, "post", 0):
        if not (rows := lists.get(path)):
            continue
        api.step("pages")
        limit = len(rows) // 3 + 1
        assert len(api.mirror.pages(path, {"page": {"limit": limit}})) == len(rows), path
        sort = contract.properties(fields["sort"]["items"])["field"] if "sort" in fields else {}
        for number, name in enumerate(contract.resolve(sort).get("enum", [])):
            if name in rows[0] and name != PARTITION_FIELD:
                api.step(f"sort by {name}")
                order = {"field": name, "order": ("ASC", "DESC")[number % 2]}
                api.do(path, {"sort": [order], "page": PAGE})
        for name in sorted(contract.properties(fields["filter"]).keys() - {PARTITION_FIELD}):
            api.step(f"filter by {name}")
            filters(api, path, name, [row for row in rows if not row.get("isTruncated")])
    api.step("")


def filters(api: Api, path: str, name: str, rows: list[Any]) -> None:
    values = distinct([it for it in rows if isinstance(it.get(name), str | int)], name)
    for value in values[:1]:
        api.do(path, {"filter": {name: value}, "page": PAGE})
    # The gateway derives the partitions that it queries from keys. Not every field has `$in`.
    if len(values) > 1 and KEY.fullmatch(str(values[0])):
        status, problem = api.post(path, {"filter": {name: {"$in": values}}, "page": PAGE})
        assert status in (200, 400), f"{path}: {problem}"

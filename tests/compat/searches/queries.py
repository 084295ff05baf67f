"""Random searches, statistics and lookups, generated from a server's OpenAPI document.

Operands come mostly from one row and from the other rows of its process instance, so that a
filter with several conditions still matches.
"""

import json
import re
from collections import ChainMap, Counter, defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from random import Random
from urllib.parse import quote, urlencode

from contract import Contract, Schema
from servers import START_MS

from comparison import KEY, Json
from mirror import ADMIN, JSON, Mirror, Response
from workload import CLERK

Row = Mapping[str, Json]

# The resources whose reads come from the history.
RESOURCES = re.compile(
    r"/v2/(process-|element-|decision-|incidents|jobs|user-tasks|variables|batch-operation"
    r"|message-subscriptions|correlated-|resources|audit-logs|system/usage|console/api/instances)"
)

# It is eventually consistent after a deletion or a migration.
VARIABLE_NAMES = "/v2/process-definitions/{processDefinitionKey}/variable-names/search"

# The largest page. Operands come from the first and the last page of each search.
PAGE_MAX = 10_000
SAMPLED_ROWS = 1_000

VARIABLES = "/v2/variables/search"

# They have operands that no search returns.
HASH_CODES = [f"/v2/incidents/statistics/process-instances-by-{it}" for it in ("error", "cause")]

# The field of a row that gives the operands of a filter with another name.
OPERAND_FIELDS = {
    "batchOperationId": "batchOperationKey",
    "candidateGroup": "candidateGroups",
    "candidateUser": "candidateUsers",
    "elementInstanceState": "state",
    "fullText": "assignee",
    "incidentCauseHashCode": "causeHashCode",
    "incidentErrorHashCode": "errorHashCode",
    "jobType": "type",
    "keywords": "elementId",
    # The logs differ in their positions, but not in the first ones.
    "position": "processDefinitionVersion",
    "resourceContains": "elementId",
}


@dataclass(frozen=True)
class Operation:
    method: str
    template: str
    parameters: list[Schema]
    body: Schema | None

    def __str__(self) -> str:
        return f"{self.method} {self.template}"

    def is_list(self) -> bool:
        return self.template.endswith("/search") and "{" not in self.template


def operations(contract: Contract) -> list[Operation]:
    found = []
    for method in ("get", "post"):
        for path, it in contract.operations(method):
            is_read = method == "get" or re.search(r"/search$|/statistics/", path)
            if is_read and RESOURCES.match(path) and path != VARIABLE_NAMES:
                body = it.get("requestBody", {}).get("content", {}).get(JSON, {}).get("schema")
                found.append(Operation(method.upper(), path, it.get("parameters", []), body))
    return found


def timestamp(epoch_ms: int) -> str:
    return datetime.fromtimestamp(epoch_ms / 1000, UTC).isoformat(timespec="milliseconds")


def without_gateway_events(path: str, search: Json) -> Json:
    """The gateway audits logins and denials later, and by the real clock."""
    if not path.endswith("/audit-logs/search"):
        return search
    return search | {
        "filter": search.get("filter", {}) | {"timestamp": {"$gte": timestamp(START_MS)}}
    }


class Queries:
    """Sends reads through a mirror, and counts those that have found something."""

    def __init__(self, mirror: Mirror, random: Random, openapi: Schema) -> None:
        self.mirror, self.random, self.contract = mirror, random, Contract(openapi)
        self.operations = operations(self.contract)
        self.rows: dict[str, list[Row]] = {}
        self.related: dict[str, dict[str, list[Row]]] = {}
        self.values: dict[str, list[Json]] = {}
        self.sent = 0
        self.rejected = 0
        self.found: Counter[str] = Counter()

    def compare_all_rows(self) -> int:
        """Reads every list to its end, and keeps some rows as operands. Returns their number."""
        self.related = defaultdict(lambda: defaultdict(list))
        self.values = defaultdict(list)
        total = 0
        for path in [it.template for it in self.operations if it.is_list()] + HASH_CODES:
            rows = self.all_rows(path)
            total += len(rows)
            self.rows[path] = rows[: SAMPLED_ROWS // 10] + rows[-SAMPLED_ROWS:]
            for row in rows:
                self.related[row.get("processInstanceKey", "")][path].append(row)
            for row in self.rows[path]:
                for name, value in row.items():
                    if value is not None:
                        self.values[name].append(value)
        return total

    def all_rows(self, path: str) -> list[Row]:
        rows: list[Row] = []
        page: dict[str, Json] = {"limit": PAGE_MAX}
        search = without_gateway_events(path, {"page": page})
        url = f"{path}?truncateValues=false" if path == VARIABLES else path
        while (result := self.mirror.do("POST", url, search))["items"]:
            rows += result["items"]
            page["after"] = result["page"]["endCursor"]
        return rows

    def compare_one(self) -> None:
        # Lists have most of the fields and operators, and some lookups match few rows.
        weights = [8 if it.is_list() or self.found[str(it)] < 10 else 1 for it in self.operations]
        (operation,) = self.random.choices(self.operations, weights)
        row = self.context(operation)
        path = self.path(operation, row)
        body = None if operation.body is None else self.body(operation.body, row)
        body = without_gateway_events(path, body)
        user = CLERK if self.random.random() < 0.15 else ADMIN
        response = self.mirror.request(operation.method, path, body, user)
        self.sent += 1
        self.rejected += response.status == 400
        if has_content(response):
            self.found[str(operation)] += 1
            if body and "page" in body and "page" in response.body:
                self.follow_cursor(path, body, response.body["page"], user)

    def unreached(self) -> list[str]:
        """The operations that have never found anything."""
        return [str(it) for it in self.operations if not self.found[str(it)]]

    def follow_cursor(self, path: str, body: Json, page: Json, user: str) -> None:
        name, cursor = self.random.choice((("after", "endCursor"), ("before", "startCursor")))
        if page.get(cursor):
            following = {"limit": body["page"]["limit"], name: page[cursor]}
            self.mirror.request("POST", path, body | {"page": following}, user)

    def context(self, operation: Operation) -> Row:
        """A row of a resource in the path, and behind it a row of each kind from its instance."""
        named = [self.rows.get(f"/v2/{it}/search") for it in operation.template.split("/")]
        lists = [it for it in named if it] or [self.rows["/v2/process-instances/search"]]
        row = self.random.choice(self.random.choice(lists))
        related = self.related.get(row.get("processInstanceKey") or "none", {})
        others = {path: dict(self.random.choice(rows)) for path, rows in related.items()}
        variable = others.pop(VARIABLES, {})
        period = {name: timestamp(START_MS) for name in ("from", "startTime")}
        period |= {name: timestamp(self.mirror.now_ms + 60_000) for name in ("to", "endTime")}
        extra: dict[str, Json] = {"resolution": "PT1H", VARIABLES: variable}
        return ChainMap(dict(row), *others.values(), period, extra)

    def path(self, operation: Operation, row: Row) -> str:
        path, query = operation.template, {}
        for parameter in operation.parameters:
            name, schema = parameter["name"], parameter["schema"]
            if parameter["in"] == "path":
                value = str(self.value(schema, name, row))
                path = path.replace(f"{{{name}}}", quote(value, safe=""))
            elif parameter.get("required") or self.random.random() < 0.3:
                value = self.value(schema, name, row)
                query[name] = value if isinstance(value, str) else json.dumps(value)
        return f"{path}?{urlencode(query)}" if query else path

    def body(self, schema: Schema, row: Row) -> dict[str, Json]:
        fields = self.contract.properties(schema)
        required = self.contract.resolve(schema).get("required", [])
        body = {
            name: self.value(field, name, row)
            for name, field in fields.items()
            if name != "page" and (name in required or self.random.random() < 0.8)
        }
        if "page" in fields:
            body["page"] = {"limit": self.random.choice((0, 1, 3, 20, 20, 100))}
            if self.random.random() < 0.1:
                body["page"]["from"] = self.random.randrange(30)
        return body

    def value(self, schema: Schema, name: str, row: Row) -> Json:
        """A value of the schema. `name` is the field that an operand is compared with."""
        schema = self.contract.resolve(schema)
        if alternatives := schema.get("anyOf") or schema.get("oneOf"):
            return self.value(self.random.choice(alternatives), name, row)
        if schema.get("type") == "array":
            count = self.random.choice((1, 1, 2, 3))
            return [self.value(schema["items"], name, row) for _ in range(count)]
        if fields := self.contract.properties(schema):
            if name.lower().endswith("variables"):
                row = row[VARIABLES]
            names = self.random.sample(
                list(fields), min(len(fields), self.random.choice((1, 1, 2)))
            )
            found = {it: self.member(fields[it], it, name, row) for it in names}
            for it in schema.get("required", []):
                # The required filters of a statistic take no operators.
                field = self.contract.resolve(fields[it])
                plain = field.get("anyOf", [field])[0] if name == "filter" else field
                found[it] = self.value(plain, it, row)
            return found
        return self.scalar(schema, name, row)

    def member(self, schema: Schema, member: str, parent: str, row: Row) -> Json:
        if member == "$exists":
            return self.random.random() < 0.7
        if member == "$like":
            return self.pattern(str(self.value(schema, parent, row)))
        return self.value(schema, parent if member.startswith("$") else member, row)

    def pattern(self, text: str) -> str:
        # Only a whole key can be translated, and single digits would match parts of keys.
        if KEY.search(text):
            return f"{text}*"
        start = self.random.randrange(min(len(text), 20) + 1)
        part = re.sub(r"[*?\\0-9]", "?", text[start : start + self.random.randrange(1, 8)])
        return self.random.choice((f"*{part}*", f"*{part.upper()}*", f"{text[:start]}*"))

    def scalar(self, schema: Schema, name: str, row: Row) -> Json:
        name = OPERAND_FIELDS.get(name, name)
        sample = row.get(name)
        if sample is None or (name in self.values and self.random.random() < 0.15):
            sample = self.random.choice(self.values.get(name) or [None])
        if isinstance(sample, list):
            sample = self.random.choice(sample or [None])
        kind = schema.get("type")
        if "enum" in schema:
            return sample if sample in schema["enum"] else self.random.choice(schema["enum"])
        if kind == "boolean":
            return sample if isinstance(sample, bool) else self.random.random() < 0.5
        if kind in ("integer", "number"):
            return sample if isinstance(sample, int) else self.random.randrange(1, 5)
        if sample is not None:
            return str(sample)
        if schema.get("format") == "date-time":
            return timestamp(self.random.randrange(START_MS, self.mirror.now_ms))
        if name.endswith("Key"):
            return self.random.choice(self.values["elementInstanceKey"])
        return "none"


def has_content(response: Response) -> bool:
    if not response.is_success():
        return False
    is_page = isinstance(response.body, dict) and "items" in response.body
    return bool(response.body["items"] if is_page else response.body)

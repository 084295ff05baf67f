"""The published contract of the REST API against the server at SKEP_REST_ADDRESS.

Every search operation is sent each of its sort fields, filter fields and operators; answers are held against their schema, and
what they find against the same condition over a plain list of all rows. Every other operation has to succeed
at least once, with a response that matches its schema, and so has every alternative of a request body. `rules` tests
the behaviour that the contract describes in prose.

`main.py TEXT` runs only the rules with this text in their name.
"""

import json
import os
import re
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import admin
import agents
import commands
import contract
import data
import documents
import rules
import truth
from contract import Contract, Schema
from identity import Identity
from traffic import Traffic

# Without authentication these find nothing: the caller has no authorizations, and only identity changes are audited.
PROTECTED = ("/authentication/me/authorizations/search", "/user-tasks/{userTaskKey}/audit-logs/search")

# These need servers of the suite's own: they depend on flags, succeed only once, leave many rows behind or disturb others.
OWN_SERVERS = re.compile(
    r"/clock|/setup/|POST /batch-operations/{|}/audit-logs/|/backups/|/exporting|/restore|/mode$|/rebalance"
)

WINDOW = 10_000

# Some rules wait for a timeout, so several run at once.
RULE_THREADS = 4

# What a filter is sent where no answer shows the field.
SAMPLES: dict[str, Any] = {"string": "2", "integer": 1, "boolean": True, "date-time": "2026-01-31T12:00:00Z"}


class Checks:
    """Counts checks, and prints those that fail."""

    def __init__(self) -> None:
        self.passed = 0
        self.failed = 0

    def check(self, name: str, body: Callable[[], None]) -> bool:
        try:
            body()
        except Exception as problem:
            self.failed += 1
            print(f"FAIL {name}: {str(problem) or repr(problem)}"[:1_000], flush=True)
            return False
        self.passed += 1
        return True

    def run(self, server: data.Server, *bodies: Callable[[data.Server], Any]) -> None:
        for body in bodies:
            name = body.__name__.replace("_", " ")
            if self.check(name, partial(body, server)):
                print(f"ok   {name}", flush=True)

    def run_rules(self, server: data.Server, selected: list[rules.Rule], threads: int) -> None:
        with ThreadPoolExecutor(threads) as pool:
            outcomes = [(name, pool.submit(rules.verify, name, body, server)) for name, body in selected]
            for name, outcome in outcomes:
                if self.check(name, outcome.result):
                    reason = rules.known_difference(name)
                    print(f"known difference {name}: {reason}" if reason else f"ok   {name}", flush=True)


def identity(row: Any) -> str:
    return json.dumps(row, sort_keys=True)


def field_of(row: Any, name: str) -> Any:
    """The value of a field; keys are numbers, and sorted as such."""
    value = row[name]
    is_key = name.endswith("Key") and isinstance(value, str) and value.removeprefix("-").isdigit()
    return int(value) if is_key else value


class Search:
    """One search operation."""

    def __init__(self, server: data.Server, known: Contract, path: str, template: str, operation: Schema) -> None:
        self.server = server
        self.known = known
        self.path = path
        self.template = template
        self.schema = known.answer(operation) or {}
        body = operation["requestBody"]["content"]["application/json"]["schema"]
        self.request = known.properties(body)
        self.rows: list[Any] = []

    def find(self, **search: Any) -> Any:
        status, answer = self.server.post(self.path, search)
        assert status == 200, f"{json.dumps(search)} answered {status}: {answer.get('detail', answer)}"
        return answer

    def run(self, checks: Checks) -> None:
        failed = [name for name, body in self.checks() if not checks.check(f"{self.template} {name}", body)]
        print(f"{'FAIL' if failed else 'ok  '} {self.template}: {len(self.rows)} rows", flush=True)

    def checks(self) -> Iterator[tuple[str, Callable[[], None]]]:
        yield "finds something", self.everything
        yield "pages", self.pages
        yield "unknown fields are refused", self.refusals
        for name in self.sorts():
            yield f"sort by {name}", lambda name=name: self.sorted_by(name)
        filters = self.known.properties(self.request["filter"]) if "filter" in self.request else {}
        for name, schema in filters.items():
            yield f"filter {name}", lambda name=name, schema=schema: self.filtered_by(name, schema, filters)

    def everything(self) -> None:
        self.rows = self.find(page={"limit": WINDOW})["items"]
        assert self.rows, "there is nothing to check it with"

    def pages(self) -> None:
        expected = [identity(row) for row in self.rows]
        found: list[str] = []
        page: dict[str, Any] = {"limit": 2}
        while items := (answer := self.find(page=page))["items"]:
            found += [identity(row) for row in items]
            before, page = page, {"limit": 2, "after": answer["page"]["endCursor"]}
            if len(found) == 4:
                back = self.find(page={"limit": 2, "before": answer["page"]["startCursor"]})["items"]
                assert back == self.rows[:2], f"before {before} are others than after"
        assert found == expected, f"cursors give {len(found)} rows or another order instead of {len(expected)}"
        assert self.find(page={"from": 1, "limit": 1})["items"] == self.rows[1:2], "from skips another row"
        last = self.find(page={"from": len(expected) - 1, "limit": 1})["page"]["startCursor"]
        assert self.find(page={"before": last, "limit": 2})["items"] == self.rows[-3:-1], "others precede the last row"
        empty = self.find(page={"limit": 0})
        total = empty["page"]["totalItems"]
        assert (empty["items"], total) == ([], len(expected)), f"{total} rows are counted, there are {len(expected)}"

    def refusals(self) -> None:
        for wrong in ({"filter": {"nobodyKnows": 1}}, {"sort": [{"field": "nobodyKnows"}]}, {"nobodyKnows": 1}):
            status, _ = self.server.post(self.path, wrong)
            assert status == 400, f"{json.dumps(wrong)} answered {status}"

    def sorts(self) -> list[str]:
        if "sort" not in self.request:
            return []
        sort = self.known.properties(self.request["sort"]["items"])
        return self.known.resolve(sort["field"])["enum"]

    def sorted_by(self, name: str) -> None:
        for order in ("ASC", "desc"):
            items = self.find(sort=[{"field": name, "order": order}], page={"limit": WINDOW})["items"]
            assert sorted(map(identity, items)) == sorted(map(identity, self.rows)), f"{order} finds other rows"
            if name in items[0]:
                # An audit entry's entity has a key or an id, so both sort as text.
                values = [row[name] if name == "entityKey" else field_of(row, name) for row in items]
                is_sorted = truth.is_sorted(values, order == "desc", self.is_time(name))
                assert is_sorted, f"{order} gives {values[:10]}"

    def is_time(self, name: str) -> bool:
        items = self.known.properties(self.schema)["items"]["items"]
        return self.known.resolve(self.known.properties(items).get(name, {})).get("format") == "date-time"

    def filtered_by(self, name: str, schema: Schema, filters: dict[str, Schema]) -> None:
        schema = self.known.resolve(schema)
        if name == "$or":
            return self.alternatives(filters)
        if schema.get("type") == "array":
            return self.listed(name, schema)
        if name == "metadata":
            return self.labelled(name, schema)
        plain, operators = self.forms(schema)
        value = self.sample(name, plain)
        self.compare(name, value, "$eq", value)
        for choice in plain.get("enum", []):
            self.find(filter={name: choice.lower()})
        for operator in operators:
            for operand in self.operands(operator, value):
                self.compare(name, {operator: operand}, operator, operand)
        return None

    def forms(self, schema: Schema) -> tuple[Schema, list[str]]:
        """The schema of plain values, and the operators that there are."""
        if "oneOf" not in schema:
            return schema, []
        plain, advanced = (self.known.resolve(one) for one in schema["oneOf"])
        return plain, list(self.known.properties(advanced))

    def sample(self, name: str, plain: Schema) -> Any:
        """A value that a row has, or one that it could have."""
        whole = [row for row in self.rows if not row.get("isTruncated")]
        there = [row[name] for row in whole if row.get(name) is not None]
        if there:
            return there[len(there) // 2]
        if "enum" in plain:
            return plain["enum"][0]
        return SAMPLES[plain["format"] if plain.get("format") in SAMPLES else plain["type"]]

    @staticmethod
    def operands(operator: str, value: Any) -> list[Any]:
        if operator == "$exists":
            return [True, False]
        if operator in ("$in", "$notIn"):
            return [[value], [value, value]]
        return [truth.pattern_for(value)] if operator == "$like" else [value]

    def compare(self, name: str, wanted: Any, operator: str, operand: Any) -> None:
        found = self.find(filter={name: wanted}, page={"limit": WINDOW})["items"]
        if any(name not in row for row in self.rows):
            return
        is_time = self.is_time(name)
        expected = [row for row in self.rows if truth.holds(row[name], operator, operand, is_time)]
        assert found == expected, f"{json.dumps(wanted)} finds {len(found)} rows instead of {len(expected)}"

    def alternatives(self, filters: dict[str, Schema]) -> None:
        first, second = self.rows[0], self.rows[-1]
        names = sorted(filters, key=lambda name: not name.endswith("Key"))
        name = next(name for name in names if name.endswith(("Key", "Id", "username")) and first.get(name))
        other = "tenantId" if "tenantId" in filters else "name"
        groups = [{name: first[name]}, {name: second[name], other: second[other]}]
        found = self.find(filter={"$or": groups}, page={"limit": WINDOW})["items"]
        assert found == [row for row in self.rows if row[name] in (first[name], second[name])], "others are found"

    def labelled(self, name: str, schema: Schema) -> None:
        """A filter with a condition for each entry of a map."""
        for label, value in (("number", 2), ("text", "label 2")):
            for operator in self.known.properties(schema["additionalProperties"]):
                if operator == "$like" and label == "number" or operator[:3] in ("$gt", "$lt") and label == "text":
                    continue
                for operand in self.operands(operator, value):
                    found = self.find(filter={name: {label: {operator: operand}}}, page={"limit": WINDOW})["items"]
                    expected = [row for row in self.rows if truth.holds(row[name].get(label), operator, operand, False)]
                    assert found == expected, f"{label} {operator} finds {len(found)} rows instead of {len(expected)}"

    def listed(self, name: str, schema: Schema) -> None:
        of_one = self.known.properties(schema["items"])
        if name not in self.rows[0] and (field := name.removesuffix("s")) in self.rows[0]:
            values = sorted({row[field] for row in self.rows if row[field]})[:2]
            found = self.find(filter={name: values}, page={"limit": WINDOW})["items"]
            assert found == [row for row in self.rows if row[field] in values], "others are found"
            return
        if "value" not in of_one:
            wanted = next(row[name] for row in self.rows if row[name])
            found = self.find(filter={name: wanted}, page={"limit": WINDOW})["items"]
            assert found == [row for row in self.rows if set(wanted) <= set(row[name])], "others are found"
            return
        _, operators = self.forms(of_one["value"])
        assert self.find(filter={name: [{"name": "total", "value": "2"}]})["items"], "nothing has the variable"
        for operator in operators:
            for operand in self.operands(operator, "2"):
                self.find(filter={name: [{"name": "total", "value": {operator: operand}}]})


def fill(path: str, keys: dict[str, list[str]]) -> str | None:
    """A path with a key that there is; nothing when nobody has such a key."""
    (name,) = re.findall(r"{(\w+)}", path) or [""]
    return re.sub(r"{\w+}", keys[name][0], path) if name in keys else None if name else path


def search_all(checks: Checks, server: data.Server, known: Contract, ids: dict[str, list[str]]) -> dict[str, list[str]]:
    """Checks the searches; gives these ids and the keys that they found, by name."""
    keys = {name: list(values) for name, values in ids.items()}
    searches = [(path, one) for path, one in known.operations("post") if path.endswith("/search")]
    # Those with a key in their path need one from the others; incidents are at few elements, so they come first.
    searches.sort(key=lambda search: ("{" in search[0], search[0] != "/incidents/search", search[0]))
    for template, operation in searches:
        if template in PROTECTED:
            continue
        path = fill(template, keys) if template.count("{") < 2 else None
        if path is None:
            checks.check(template, lambda: unreachable("there is no key for its path"))
            continue
        search = Search(server, known, path, template, operation)
        search.run(checks)
        for row in search.rows:
            for name, value in row.items():
                if isinstance(value, str) and name.endswith("Key"):
                    keys.setdefault(name, []).append(value)
    return keys


def protected_server(traffic: Traffic) -> data.Server | None:
    """The second server, as its administrator. There is none beside an existing server."""
    if "SKEP_COMPAT_PROTECTED_ADDRESS" not in os.environ:
        return None
    password = Path(os.environ["SKEP_COMPAT_PASSWORD_FILE"]).read_text().strip()
    return data.Server(os.environ["SKEP_COMPAT_PROTECTED_ADDRESS"], traffic, f"admin:{password}")


def check_protected(checks: Checks, server: data.Server, known: Contract, models: Path) -> None:
    """Checks what needs authentication, backups or virtual time."""
    data.deploy(server, models)
    task = data.audited_task(server)
    # This role adds authorizations by property.
    server.do("/roles/task-worker/users/admin", {}, "PUT")
    operations = dict(known.operations("post"))
    for template in PROTECTED:
        Search(server, known, template.format(userTaskKey=task), template, operations[template]).run(checks)
    checks.run(server, admin.backups, admin.exporting, admin.rebalance, admin.failed_restore, admin.restore)
    checks.run(server, commands.batch_control, commands.clock)


def unreachable(reason: str) -> None:
    raise AssertionError(reason)


def get_all(checks: Checks, server: data.Server, known: Contract, keys: dict[str, list[str]]) -> None:
    """Checks what is read by a key that a search found."""
    for template, _ in known.operations("get"):
        if template.count("{") != 1 or (path := fill(template, keys)) is None:
            continue
        status, answer = server.get(path)

        def is_right(status: int = status, answer: Any = answer) -> None:
            assert status in (200, 204), f"answered {status}: {answer}"

        if checks.check(f"GET {template}", is_right):
            print(f"ok   GET {template}", flush=True)


def check_operations(checks: Checks, server: data.Server, protected: data.Server | None, known: Contract) -> None:
    models = Path(os.environ["SKEP_COMPAT_MODELS"])
    data.deploy(server, models)
    checks.run(server, agents.agents)
    try:
        data.run(server)
        entities = Identity(server, known)
        for name, body in entities.creations():
            checks.check(name, body)
        keys = search_all(checks, server, known, entities.ids)
        get_all(checks, server, known, keys)
        for name, body in entities.deletions():
            checks.check(name, body)
    finally:
        data.clean(server)
    checks.run(server, data.audited_task, *commands.CHECKS, *documents.CHECKS, admin.cluster_status)
    if protected:
        check_protected(checks, protected, known, models)


def check_rules(checks: Checks, server: data.Server, protected: data.Server | None, known: Contract, only: str) -> None:
    shared, exclusive = rules.shared(), rules.exclusive(known)
    checks.check("known differences", partial(rules.verify_names, shared + exclusive))
    checks.run_rules(server, [rule for rule in shared if only in rule[0]], RULE_THREADS)
    if protected:
        checks.run_rules(protected, [rule for rule in exclusive if only in rule[0]], 1)
    else:
        print(f"not checked on an existing server: {len(exclusive)} rules", flush=True)


def check_coverage(checks: Checks, traffic: Traffic, has_own_servers: bool) -> None:
    expected = dict.fromkeys(traffic.expected(), traffic.verify)
    expected |= dict.fromkeys(traffic.expected_alternatives(), traffic.verify_alternative)
    for name, verify in expected.items():
        is_protected_page = name.startswith(tuple(f"POST {template} " for template in PROTECTED))
        if has_own_servers or not (is_protected_page or OWN_SERVERS.search(name)):
            checks.check(name, partial(verify, name))
        else:
            print(f"not checked on an existing server: {name}", flush=True)


def main(only: str = "") -> bool:
    checks = Checks()
    try:
        known = contract.load(Path(sys.prefix).parent)
    except contract.Missing as missing:
        print(f"SKIPPED: {missing}")
        return False
    traffic = Traffic(known)
    server, protected = data.Server(os.environ["SKEP_REST_ADDRESS"], traffic), protected_server(traffic)
    if not only:
        check_operations(checks, server, protected, known)
    check_rules(checks, server, protected, known, only)
    if not only:
        check_coverage(checks, traffic, protected is not None)
    print(f"{checks.passed} passed, {checks.failed} failed", flush=True)
    return checks.failed == 0


if __name__ == "__main__":
    sys.exit(0 if main(*sys.argv[1:2]) else 1)

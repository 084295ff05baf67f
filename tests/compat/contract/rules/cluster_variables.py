"""Cluster variables and secret references."""

import json
from typing import Any

from data import Server, equal

from .support import cases, has, new_id, responds, rule

GLOBAL, TENANT = "/cluster-variables/global", "/cluster-variables/tenants/%3Cdefault%3E"
SCOPES = {"global": (GLOBAL,), "tenant": (TENANT,)}


@cases(SCOPES)
def any_json_value_is_stored(server: Server, path: str) -> None:
    name = new_id()
    equal("JSON", server.do(path, {"name": name, "value": 0})["kind"])
    for value in ("text", "", 1.5, False, [1], {"a": None}):
        server.do(f"{path}/{name}", {"value": value}, "PUT")
        equal(value, json.loads(server.do_get(f"{path}/{name}")["value"]))


@cases(SCOPES)
def metadata_has_strings_and_numbers(server: Server, path: str) -> None:
    name, created, updated = new_id(), {"text": "1", "number": 1}, {"text": "2", "number": 2.5}
    server.do(path, {"name": name, "value": 1, "metadata": created})
    has({"metadata": created}, server.do_get(f"{path}/{name}"))
    server.do(f"{path}/{name}", {"value": 1, "metadata": updated}, "PUT")
    for wrong in (True, [1], {"a": 1}):
        responds(server, 400, path, {"name": new_id(), "value": 1, "metadata": {"label": wrong}})
        responds(server, 400, f"{path}/{name}", {"value": 1, "metadata": {"label": wrong}}, "PUT")
    has({"metadata": updated}, server.do_get(f"{path}/{name}"))


@cases({"100": (100, 200), "101": (101, 400)})
def metadata_entries_are_limited(server: Server, count: int, status: int) -> None:
    metadata = {f"label{number}": number for number in range(count)}
    responds(server, status, GLOBAL, {"name": new_id(), "value": 1, "metadata": metadata})


@rule
def long_values_are_truncated_by_default(server: Server) -> None:
    name, value = new_id(), "x" * 20_000
    server.do(GLOBAL, {"name": name, "value": value})
    for query, is_truncated in (("", True), ("?truncateValues=false", False)):
        (row,) = server.items(f"/cluster-variables/search{query}", {"filter": {"name": name}})
        equal((is_truncated, is_truncated), (row["isTruncated"], row["value"] != json.dumps(value)))


@cases({"JSON": ("JSON", 0), "SECRET_REFERENCE": ("SECRET_REFERENCE", 1)})
def expression_reports_secrets_by_kind(server: Server, kind: str, count: int) -> None:
    name = new_id()
    server.do(GLOBAL, {"name": name, "value": "camunda.secrets.token", "kind": kind})
    result = server.do("/expression/evaluation", {"expression": f"=camunda.vars.cluster.{name}"})
    equal(count, len(result["referencedSecrets"]))


@cases({"in the expression": ("=camunda.secrets.token", 1), "in a request variable": ("=given", 0)})
def expression_reports_only_trusted_secrets(server: Server, expression: str, count: int) -> None:
    body = {"expression": expression, "variables": {"given": "camunda.secrets.token"}}
    equal(count, len(server.do("/expression/evaluation", body)["referencedSecrets"]))


@rule
def secret_references_fail_one_by_one(server: Server) -> None:
    missing = f"camunda.secrets.{new_id()}-a_b"
    malformed = ["camunda.secrets.", "camunda.secrets.a.b", "camunda.secrets." + "x" * 300]
    errors = server.do("/secrets/resolve", {"references": [missing, missing, *malformed]})["errors"]
    equal(["INVALID_REFERENCE"] * 3 + ["NOT_FOUND"], sorted(error["code"] for error in errors))


@cases({"no list": ("camunda.secrets.a",), "null entry": ([None],)})
def malformed_secret_request_is_rejected(server: Server, references: Any) -> None:
    responds(server, 400, "/secrets/resolve", {"references": references})


@rule
def secret_list_needs_no_body(server: Server) -> None:
    equal(server.do("/secrets/list", {}), responds(server, 200, "/secrets/list"))

"""Requires a successful call of every REST operation and every RPC."""

import re
from typing import Any

from support import protos

BACKUPS = [
    f"{method} {prefix}/backups/{kind}{suffix}"
    for prefix in ("/v2", "/cluster/v2")
    for kind in ("runtime", "history")
    for method, suffix in (
        ("POST", ""),
        ("GET", ""),
        ("GET", "/{backupId}"),
        ("DELETE", "/{backupId}"),
    )
]

EXCLUDED = {
    "it describes the partitions": [
        "Topology",
        "GET /v1/topology",
        "GET /v2/topology",
        "GET /cluster/v2/topology",
        "GET /console/api/cluster",
        *(f"{method} /cluster/v2/rebalance" for method in ("GET", "POST", "DELETE")),
    ],
    "it reports the progress of a backup or restore by partition; see `backup-test`": [
        *BACKUPS,
        *(
            operation.format(prefix)
            for prefix in ("/v2", "/cluster/v2")
            for operation in (
                "GET {}/backups/runtime/state",
                "DELETE {}/backups/runtime/state",
                "POST {}/backups/runtime/state/sync",
                "PATCH {}/mode",
                "POST {}/restore",
            )
        ),
        "GET /v2/restore",
    ],
    "it streams log positions by partition, in batches that depend on timing": [
        "GET /console/api/changes"
    ],
    "it needs an OIDC provider; see `login-test`": [
        "GET /oauth2/authorization/{provider}",
        "GET /sso-callback",
        "GET /sso-callback/{name}",
    ],
    "it serves the console's files, which a build may lack": [
        "GET /console",
        "GET /console/",
        "GET /console/{path}",
    ],
}

# The connector runtime serves this route, so the OpenAPI document lacks it.
WEBHOOK = "POST /inbound/{path}"


class Coverage:
    def __init__(self, openapi: dict[str, Any]) -> None:
        rest = [f"{it.upper()} {path}" for path, item in openapi["paths"].items() for it in item]
        # A literal segment takes precedence over a parameter.
        rest = sorted([*rest, WEBHOOK], key=lambda name: name.count("{"))
        self.patterns = {name: re.compile(re.sub(r"{\w+}", "[^/]+", name)) for name in rest}
        self.operations = {*rest, *protos.methods()}
        self.succeeded: set[str] = set()

    def operation(self, method: str, path: str) -> str:
        for name, pattern in self.patterns.items():
            if pattern.fullmatch(f"{method} {path}"):
                return name
        raise AssertionError(f"the OpenAPI document has no operation for {method} {path}")

    def problems(self) -> list[str]:
        excluded = {name for names in EXCLUDED.values() for name in names}
        groups = {
            "no call has succeeded, and it is not excluded": (
                self.operations - self.succeeded - excluded
            ),
            "it is excluded, but a call has succeeded": excluded & self.succeeded,
            "it is excluded, but does not exist": excluded - self.operations,
        }
        return [f"{name}: {problem}" for problem, it in groups.items() for name in sorted(it)]

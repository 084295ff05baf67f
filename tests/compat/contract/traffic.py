"""Validates every successful response of the suite, and finds the operations and request alternatives that had none."""

import json
import re
from collections.abc import Iterator
from typing import Any

from alternatives import Alternatives, body_schema
from contract import Contract

OPERATIONS = 244
ALTERNATIVES = 231


class Traffic:
    """What the servers have answered, by operation."""

    def __init__(self, known: Contract) -> None:
        self.known = known
        self.operations = {
            f"{method.upper()} {template}": operation
            for method in ("get", "post", "put", "patch", "delete")
            for template, operation in known.operations(method)
        }
        # A literal segment takes precedence over a parameter.
        names = sorted(self.operations, key=lambda name: name.count("{"))
        self.patterns = {name: re.compile(re.sub(r"{\w+}", "[^/]+", name)) for name in names}
        self.violations: dict[str, set[str]] = {}
        self.alternatives = Alternatives(known)
        self.sent: set[str] = set()

    def record(self, method: str, path: str, body: bytes | None, status: int, answer: Any) -> None:
        request = f"{method} {path.partition('?')[0]}"
        if status >= 300:
            return
        name = next(name for name, pattern in self.patterns.items() if pattern.fullmatch(request))
        if body and (schema := body_schema(self.operations[name])):
            self.sent.update([f"{name} {one}" for one in self.alternatives.used(json.loads(body), schema)])
        if name == "POST /process-instances":
            self.alternatives.instance_keys.add(answer["processInstanceKey"])
        found = self.violations.setdefault(name, set())
        response = self.operations[name]["responses"].get(str(status))
        if response is None:
            found.add(f"the contract has no status {status}")
        elif schema := response.get("content", {}).get("application/json", {}).get("schema"):
            found.update(self.known.violations(answer, schema))
        elif answer and "content" not in response:
            found.add("the contract has no body")

    def expected(self) -> Iterator[str]:
        assert len(self.operations) == OPERATIONS, "the contract has changed"
        return iter(self.operations)

    def verify(self, name: str) -> None:
        assert name in self.violations, "no request has succeeded"
        assert not self.violations[name], "; ".join(sorted(self.violations[name])[:5])

    def expected_alternatives(self) -> list[str]:
        declared = self.alternatives.declared
        names = [f"{name} {one}" for name, it in self.operations.items() for one in declared(body_schema(it))]
        assert len(names) == ALTERNATIVES, f"the contract has changed: it has {len(names)} alternatives"
        return names

    def verify_alternative(self, name: str) -> None:
        assert name in self.sent, "no request with this alternative has succeeded"

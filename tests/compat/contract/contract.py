"""The published contract of the REST API, and answers held against it.

The OpenAPI text is in the source package of an SDK. It is not ours to publish: it is downloaded into the cache of this
suite and read there.
"""

import json
import re
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

PACKAGE = "camunda-orchestration-sdk"
VERSION = "10.0.1"
INSIDE = "generated/bundled_spec.yaml"

Schema = dict[str, Any]

# The fields that Skep adds to an entity, by a field that identifies the entity. Some are those of the 8.11 preview.
EXTENSIONS = {
    "auditLogKey": {"action", "sourceAddress", "reason", "count"},
    "elementName": {"elementInstanceScopeKey", "warnings"},
    "parentProcessInstanceKey": {"warnings"},
    "decisionEvaluationKey": {"warnings"},
    "userTaskKey": {"hasVariableSnapshot", "completedBy", "isSuspended"},
    "variableKey": {"metadata"},
    "incidentKey": {"storageOrdinal"},
    "operationsTotalCount": {"isCorrection", "subjects"},
    "jobKind": {"dueDate"},
    "isMultiTenancyEnabled": {"isTenantsApiEnabled"},
    "brokerId": {"skepVersion"},
    "canLogout": {"isCamundaGroupsEnabled"},
    "changeId": {"restorePoint", "isCommitted", "failureReason"},
    "partitionsToRestore": {"problem"},
}


class Missing(Exception):
    """The contract cannot be had here."""


def load(cache: Path) -> "Contract":
    """Reads the contract, after downloading it when the cache does not have it."""
    parsed = cache / f"{PACKAGE}-{VERSION}.json"
    if not parsed.exists():
        import yaml

        loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
        document = yaml.load(download(cache), Loader=loader)
        partial = parsed.with_suffix(".partial")
        partial.write_text(json.dumps(document, default=str))
        partial.rename(parsed)
    return Contract(json.loads(parsed.read_text()))


def download(cache: Path) -> bytes:
    """The text out of the SDK's source package."""
    command = [sys.executable, "-m", "pip", "download", "--quiet", "--no-deps", "--no-binary", ":all:"]
    command += ["--dest", str(cache), f"{PACKAGE}=={VERSION}"]
    answer = subprocess.run(command, capture_output=True, text=True, check=False)
    packages = sorted(cache.glob("*.tar.gz"))
    if answer.returncode != 0 or not packages:
        raise Missing(f"pip cannot download {PACKAGE} {VERSION}: {answer.stderr.strip()[-300:]}")
    with tarfile.open(packages[-1]) as package:
        for member in package:
            if member.name.endswith(INSIDE) and (file := package.extractfile(member)):
                return file.read()
    raise Missing(f"{packages[-1].name} has no {INSIDE}")


class Contract:
    """What clients may ask and what they are answered."""

    def __init__(self, document: Schema) -> None:
        self.document = document

    def resolve(self, schema: Schema) -> Schema:
        """What a schema refers to, or itself."""
        while "$ref" in schema:
            name = schema["$ref"].rsplit("/", 1)[-1]
            schema = self.document["components"]["schemas"][name]
        return schema

    def properties(self, schema: Schema) -> dict[str, Schema]:
        """The fields of an object, those of its parts among them."""
        schema = self.resolve(schema)
        found: dict[str, Schema] = {}
        for part in schema.get("allOf", []):
            found |= self.properties(part)
        return found | schema.get("properties", {})

    def operations(self, method: str) -> Iterator[tuple[str, Schema]]:
        """Paths with their operations."""
        for path, methods in self.document["paths"].items():
            if method in methods:
                yield path, methods[method]

    def answer(self, operation: Schema) -> Schema | None:
        """The schema of a JSON answer."""
        content = operation["responses"].get("200", {}).get("content", {})
        return content.get("application/json", {}).get("schema")

    def violations(self, value: Any, schema: Schema, place: str = "answer") -> list[str]:
        """What in a value the schema does not allow; fields that it does not name among it."""
        nullable = schema.get("nullable", False)
        schema = self.resolve(schema)
        if value is None:
            is_allowed = nullable or schema.get("nullable", False)
            return [] if is_allowed else [f"{place} is null"]
        for word in ("oneOf", "anyOf"):
            if word in schema:
                each = [self.violations(value, one, place) for one in schema[word]]
                return [] if [] in each else min(each, key=len)
        if "properties" in schema or (schema.get("type") == "object" and "allOf" not in schema):
            return self.of_object(value, schema, place)
        if "allOf" in schema:
            if len(schema["allOf"]) == 1:
                return self.violations(value, schema["allOf"][0], place)
            return self.of_object(value, schema, place)
        if schema.get("type") == "array":
            if not isinstance(value, list):
                return [f"{place} is no list: {value!r}"]
            items = enumerate(value)
            return [one for index, item in items for one in self.violations(item, schema["items"], f"{place}[{index}]")]
        return of_scalar(value, schema, place)

    def of_object(self, value: Any, schema: Schema, place: str) -> list[str]:
        if not isinstance(value, dict):
            return [f"{place} is no object: {value!r}"]
        known = self.properties(schema)
        required = set(schema.get("required", []))
        for part in schema.get("allOf", []):
            required |= set(self.resolve(part).get("required", []))
        found = [f"{place}.{name} is missing" for name in sorted(required - value.keys())]
        others = schema.get("additionalProperties")
        for name, one in value.items():
            if name in known:
                found += self.violations(one, known[name], f"{place}.{name}")
            elif isinstance(others, dict) and others:
                found += self.violations(one, others, f"{place}.{name}")
            elif known and not any(mark in value and name in added for mark, added in EXTENSIONS.items()):
                found.append(f"{place}.{name} is unknown")
        return found


def of_scalar(value: Any, schema: Schema, place: str) -> list[str]:
    kinds = {"string": str, "integer": int, "number": (int, float), "boolean": bool}
    kind = kinds.get(schema.get("type", ""))
    if kind and (not isinstance(value, kind) or (isinstance(value, bool) and kind is not bool)):
        return [f"{place} is no {schema['type']}: {value!r}"]
    if "enum" in schema and value not in schema["enum"]:
        return [f"{place} is none of {schema['enum']}: {value!r}"]
    if not isinstance(value, str):
        return []
    if "pattern" in schema and not re.search(schema["pattern"], value):
        return [f"{place} does not match {schema['pattern']}: {value!r}"]
    if len(value) < schema.get("minLength", 0):
        return [f"{place} is too short: {value!r}"]
    if schema.get("format") == "date-time" and not is_time(value):
        return [f"{place} is no time: {value!r}"]
    return []


def is_time(text: str) -> bool:
    try:
        return datetime.fromisoformat(text).tzinfo is not None
    except ValueError:
        return False

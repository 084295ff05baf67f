"""Rules that are generated from the schemas: the constraints of request fields, and 404 for unknown keys and ids.

A constraint is tested with two requests that differ in one field. The valid one must not get 400, and the other must.
"""

import re
from collections.abc import Iterator
from functools import partial
from typing import Any, NamedTuple

from agents import text
from alternatives import Alternatives, body_schema, choices
from contract import Contract, Schema
from data import Server

from .support import MISSING_KEY, Rule, new_id, request, responds

# Searches have checks of their own, and the others would change the state of the whole server.
SKIPPED = re.compile(r"/search$|/statistics/|^/clock|^/setup/|^/cluster/v2/|/backups/|/exporting|/restore|/mode$")

# Valid values of fields, where the schema does not suffice to make one.
VALUES: dict[str, Any] = {
    "filter": {"processInstanceKey": MISSING_KEY},
    "changeset": {"priority": 1},
    "variables": {"x": 1},
    "value": 1,
    "expression": "=1",
    "producedAt": "2026-01-31T12:00:00Z",
    "role": "CONFIGURATION",
    "systemPrompt": text("Be brief."),
    "tenantId": "<default>",
    "requestTimeout": -1,
    "tenantIds": ["<default>"],
    "resourceId": "*",
    "resourceType": "USER_TASK",
    "resourcePropertyName": "assignee",
    "permissionTypes": ["READ"],
}

# Fields that a valid request needs although its schema does not require them.
NEEDED = {"assignee", "changeset", "requestTimeout", "terminateInstructions", "model", "provider", "systemPrompt"}

ABSENT = object()


class Constraint(NamedTuple):
    """A value at the limit of a constraint, and one beyond it."""

    name: str
    valid: Any
    invalid: Any


class Generator:
    """Makes valid values of schemas, and values that violate one constraint."""

    def __init__(self, known: Contract) -> None:
        self.known = known
        self.alternatives = Alternatives(known)

    def flat(self, schema: Schema) -> Schema:
        """A schema, merged with its `allOf` parts."""
        schema = self.known.resolve(schema)
        parts = [self.flat(part) for part in schema.get("allOf", [])] + [schema]
        merged = {word: value for part in parts for word, value in part.items()}
        required = [name for part in parts for name in part.get("required", [])]
        return merged | {"required": required, "properties": self.known.properties(schema)}

    def options(self, schema: Schema) -> Iterator[tuple[str, Schema]]:
        """The alternatives, each with its discriminator as a required constant."""
        for name, choice in choices(schema).items():
            option = self.flat(choice)
            if discriminator := schema.get("discriminator"):
                value = next(key for key, target in discriminator["mapping"].items() if target.endswith(f"/{name}"))
                option["properties"][discriminator["propertyName"]] = {"const": value}
            yield name, option

    def sample(self, schema: Schema, name: str = "") -> Any:
        schema = self.flat(schema)
        if "const" in schema:
            return schema["const"]
        if name in VALUES:
            return VALUES[name]
        if choices(schema):
            return self.sample(next(self.options(schema))[1], name)
        if "enum" in schema:
            return schema["enum"][0]
        if schema["properties"] or schema.get("type") == "object":
            fields = schema["properties"].items()
            wanted = [(it, one) for it, one in fields if it in schema["required"] or it in NEEDED or "const" in one]
            return {it: self.sample(one, it) for it, one in wanted}
        if "items" in schema:
            return [self.sample(schema["items"])]
        if schema.get("type") == "integer":
            return schema.get("minimum", 1)
        if schema.get("type") == "boolean":
            return False
        return MISSING_KEY if is_key(schema) else new_id()

    def constraints(self, schema: Schema, name: str = "") -> Iterator[Constraint]:
        schema = self.flat(schema)
        if name == "filter" or "const" in schema:
            return
        for title, option in self.options(schema):
            for it in self.constraints(option, name):
                # Without a required field, a value may be a valid instance of another alternative.
                if "discriminator" in schema or self.alternatives.chosen(it.invalid, schema) in (None, title):
                    yield it._replace(name=f"<{title}>{it.name}")
        if schema["properties"]:
            yield from self.of_object(schema, name)
        elif "items" in schema:
            yield from self.of_array(schema, name)
        else:
            yield from self.of_scalar(schema, name)

    def of_object(self, schema: Schema, name: str) -> Iterator[Constraint]:
        if schema.get("additionalProperties") is False:
            base = self.sample(schema, name)
            yield Constraint(" additionalProperties", base, base | {"nobodyKnows": 1})
        for field, inner in schema["properties"].items():
            found = list(self.constraints(inner, field))
            if field in schema["required"] and not self.flat(inner).get("nullable"):
                found.append(Constraint(" required", self.sample(inner, field), ABSENT))
            for it in found:
                base = {key: value for key, value in self.sample(schema, name).items() if key != field}
                invalid = base if it.invalid is ABSENT else base | {field: it.invalid}
                yield Constraint(f".{field}{it.name}", base | {field: it.valid}, invalid)

    def of_array(self, schema: Schema, name: str) -> Iterator[Constraint]:
        one = self.sample(schema, name)
        if "maxItems" in schema:
            items = [self.sample(schema["items"]) for _ in range(schema["maxItems"] + 1)]
            yield Constraint(" maxItems", items[1:], items)
        if schema.get("minItems"):
            yield Constraint(" minItems", one, [])
        if schema.get("uniqueItems"):
            yield Constraint(" uniqueItems", one, one * 2)
        # The description of secret references overrides their schema: a long one is an entry of the response.
        for it in self.constraints(schema["items"]) if name != "references" else ():
            valid = one if name in VALUES else [it.valid]
            yield Constraint(f"[]{it.name}", valid, [it.invalid])

    def of_scalar(self, schema: Schema, name: str) -> Iterator[Constraint]:
        for word, step in (("minimum", -1), ("maximum", 1)):
            if word in schema:
                yield Constraint(f" {word}", schema[word], schema[word] + step)
        for word, invalid in (("enum", "NOBODY_KNOWS"), ("pattern", "no way!"), ("minLength", "")):
            if schema.get(word):
                yield Constraint(f" {word}", self.sample(schema, name), invalid)
        if limit := schema.get("maxLength"):
            longest = self.sample(schema, name) if is_key(schema) or is_tenant(schema) else new_id().ljust(limit, "x")
            yield Constraint(" maxLength", longest, ("1" if is_key(schema) else "x") * (limit + 1))


def is_key(schema: Schema) -> bool:
    return schema.get("pattern") == "^-?[0-9]+$"


def is_tenant(schema: Schema) -> bool:
    return "<default>" in schema.get("pattern", "")


def unknown_path(template: str) -> str:
    path = re.sub(r"{\w+Key}", MISSING_KEY, template.replace("{decisionEvaluationInstanceKey}", f"{MISSING_KEY}-1"))
    return re.sub(r"{\w+}", lambda _: new_id(), path)


def is_enforced(method: str, template: str, constraint: Constraint, server: Server) -> None:
    path = unknown_path(template)
    responds(server, 400, path, constraint.invalid, method)
    status, answer = request(server, method, path, constraint.valid)
    assert status < 300 or status in (404, 409), f"the valid request {constraint.valid} answered {status}: {answer}"


def is_not_found(method: str, template: str, body: Any, server: Server) -> None:
    query = "?contentHash=0" if template.startswith("/documents/") else ""
    responds(server, 404, unknown_path(template) + query, body, method)


def generate(known: Contract) -> Iterator[Rule]:
    generator = Generator(known)
    for method in ("GET", "POST", "PUT", "PATCH", "DELETE"):
        for template, operation in known.operations(method.lower()):
            schema, is_skipped = body_schema(operation), SKIPPED.search(template)
            if "{" in template and "404" in operation["responses"] and (not is_skipped or "/search" in template):
                body = generator.sample(schema) if schema else None
                yield f"not found: {method} {template}", partial(is_not_found, method, template, body)
            for constraint in generator.constraints(schema) if schema and not is_skipped else ():
                name = f"constraint: {method} {template} body{constraint.name}"
                yield name, partial(is_enforced, method, template, constraint)

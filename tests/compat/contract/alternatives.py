"""The `oneOf` and `anyOf` alternatives of a request body: those that its schema has, and those that a body uses."""

from collections.abc import Iterator
from typing import Any

from contract import Contract, Schema, of_scalar

# The search checks send every form of every filter field.
SKIPPED = "filter"


def choices(schema: Schema) -> dict[str, Schema]:
    """The alternatives of a resolved schema, by name."""
    listed = schema.get("oneOf", []) + schema.get("anyOf", [])
    return {one["$ref"].rsplit("/", 1)[-1] if "$ref" in one else one["type"]: one for one in listed}


def body_schema(operation: Schema) -> Schema:
    """The schema of a JSON body; empty if there is none."""
    return operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})


class Alternatives:
    """An alternative is named by its path in the body, such as `body.result<JobResultUserTask>`."""

    def __init__(self, known: Contract) -> None:
        self.known = known
        # The keys of process instances and of element instances have the same schema, so only their origin differs.
        self.instance_keys: set[str] = set()

    def declared(self, schema: Schema, path: str = "body") -> Iterator[str]:
        schema = self.known.resolve(schema)
        for name, choice in choices(schema).items():
            yield f"{path}<{name}>"
            yield from self.declared(choice, f"{path}<{name}>")
        for name, field in self.known.properties(schema).items():
            if name != SKIPPED:
                yield from self.declared(field, f"{path}.{name}")
        if "items" in schema:
            yield from self.declared(schema["items"], f"{path}[]")
        if isinstance(schema.get("additionalProperties"), dict):
            yield from self.declared(schema["additionalProperties"], f"{path}.*")

    def used(self, value: Any, schema: Schema, path: str = "body") -> Iterator[str]:
        schema = self.known.resolve(schema)
        if value is not None and (name := self.chosen(value, schema)):
            yield f"{path}<{name}>"
            yield from self.used(value, choices(schema)[name], f"{path}<{name}>")
        if isinstance(value, list) and "items" in schema:
            for item in value:
                yield from self.used(item, schema["items"], f"{path}[]")
        if isinstance(value, dict):
            fields, others = self.known.properties(schema), schema.get("additionalProperties")
            for name, item in value.items():
                if name in fields and name != SKIPPED:
                    yield from self.used(item, fields[name], f"{path}.{name}")
                elif isinstance(others, dict):
                    yield from self.used(item, others, f"{path}.*")

    def chosen(self, value: Any, schema: Schema) -> str | None:
        """Of several alternatives that fit, the one with the fewest fields counts."""
        options = choices(schema)
        if discriminator := schema.get("discriminator"):
            target = discriminator["mapping"].get(value.get(discriminator["propertyName"]))
            return target and target.rsplit("/", 1)[-1]
        if options.keys() == {"ProcessInstanceKey", "ElementInstanceKey"}:
            return "ProcessInstanceKey" if value in self.instance_keys else "ElementInstanceKey"
        fitting = [name for name, option in options.items() if self.fits(value, self.known.resolve(option))]
        return min(fitting, key=lambda name: len(self.known.properties(options[name])), default=None)

    def fits(self, value: Any, schema: Schema) -> bool:
        if not (fields := self.known.properties(schema)):
            return not of_scalar(value, schema, "")
        return isinstance(value, dict) and set(schema.get("required", [])) <= value.keys() <= fields.keys()

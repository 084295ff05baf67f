"""Variables as Operaton's typed values and as Skep's JSON."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

# Prefix of the variables that have no JSON form: bytes, files and serialized Java objects.
# Skep does not get them, and traces omit them.
OPAQUE = "opaque"


@dataclass(frozen=True)
class Typed:
    """A value whose type in Operaton does not follow from its type in Python."""

    type: str
    value: object
    info: Mapping[str, str] = field(default_factory=dict)


Variables = Mapping[str, object]


def for_operaton(variables: Variables) -> dict[str, dict[str, object]]:
    return {name: _typed_value(value) for name, value in variables.items()}


def for_skep(variables: Variables) -> dict[str, object]:
    typed = for_operaton(variables)
    return {name: as_json(it) for name, it in typed.items() if not name.startswith(OPAQUE)}


def as_json(typed: Mapping[str, Any]) -> object:
    """The JSON form of a typed value that was read with `deserializeValues=false`."""
    if typed["type"] in ("Json", "Object"):
        return json.loads(typed["value"])
    if typed["type"] == "Date":
        return timestamp(datetime.fromisoformat(typed["value"]))
    return typed["value"]


def timestamp(time: datetime) -> str:
    return time.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def _typed_value(value: object) -> dict[str, object]:
    if isinstance(value, list):
        info = {"objectTypeName": "java.util.ArrayList"}
        info["serializationDataFormat"] = "application/json"
        value = Typed("Object", json.dumps(value), info)
    elif isinstance(value, dict):
        value = Typed("Json", json.dumps(value))
    elif not isinstance(value, Typed):
        names = {bool: "Boolean", int: "Integer", float: "Double", str: "String"}
        value = Typed("Null" if value is None else names[type(value)], value)
    return {"type": value.type, "value": value.value, "valueInfo": value.info}

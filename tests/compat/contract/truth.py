"""What a search has to find: the same conditions over a plain list of rows."""

import re
from datetime import datetime
from typing import Any

# What decision instances without a process have as its keys.
NO_KEY = "-1"


def comparable(value: Any, is_time: bool) -> Any:
    """Times are compared as such: the same one can be written in many ways."""
    return datetime.fromisoformat(value) if is_time and isinstance(value, str) else value


def holds(value: Any, operator: str, operand: Any, is_time: bool) -> bool:
    """Whether a row with this value fulfils a condition. A field without a value is different from every value."""
    if operator == "$exists":
        return (value not in (None, NO_KEY)) == operand
    if operator in ("$in", "$notIn"):
        is_one = any(holds(value, "$eq", one, is_time) for one in operand)
        return is_one == (operator == "$in")
    if operator == "$like":
        return value is not None and re.fullmatch(expression(operand), value, re.DOTALL) is not None
    here, there = comparable(value, is_time), comparable(operand, is_time)
    if operator == "$eq":
        return here == there
    if operator == "$neq":
        return here != there
    if here is None:
        return False
    return {"$gt": here > there, "$gte": here >= there, "$lt": here < there, "$lte": here <= there}[operator]


def expression(pattern: str) -> str:
    """A pattern of the contract as a regular expression."""
    found = re.findall(r"\\.|.", pattern, re.DOTALL)
    parts = {"*": ".*", "?": "."}
    return "".join(parts.get(one) or re.escape(one[-1]) for one in found)


def pattern_for(text: str) -> str:
    """A pattern that finds a text by its beginning."""
    return re.sub(r"([*?\\])", r"\\\1", text[: max(1, len(text) // 2)]) + "*"


def is_sorted(values: list[Any], is_descending: bool, is_time: bool) -> bool:
    """Whether values are in order, as far as there are any."""
    there = [comparable(value, is_time) for value in values if value is not None]
    return there == sorted(there, reverse=is_descending)

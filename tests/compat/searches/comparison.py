"""Compares two responses exactly, except for the keys, cursors and positions that differ by design."""

import re
from collections.abc import Iterator
from typing import Any

# A parsed body.
Json = Any

# Keys of partition 1 have 16 digits. Digits inside a word, such as a hash, are no key.
KEY = re.compile(r"(?<![0-9A-Za-z])[2-4][0-9]{15}(?![0-9A-Za-z])")

CURSOR_FIELDS = (".startCursor", ".endCursor")
CURSOR_IN_REQUEST = re.compile(r'("(?:after|before)": ")([^"]*)')

# Fields of batch operations and decision instances that a baseline as old as 0.1.4 lacks.
ADDED_FIELDS = frozenset({"isCorrection", "subjects", "warnings"})

DEFINITION_ELEMENTS = re.compile(r"/v2/process-definitions/[^/]+/statistics/element-instances")


def accept_distinct_counts(expected: list[Json], actual: list[Json]) -> None:
    """Release 0.1.4 counts tokens there, and later ones instances, of which there are no more."""
    for tokens, instances in zip(expected, actual, strict=False):
        for name, count in instances.items():
            if isinstance(count, int) and 0 < count < tokens[name]:
                tokens[name] = count


class Comparison:
    """Each start continues the keys above a floor that depends on the time (ADR 69).

    The keys that the servers issue separately are therefore paired one to one when they first
    appear. A cursor contains keys, so it stands for the subject's cursor of the same page.
    """

    def __init__(self) -> None:
        # Until it is set, keys and cursors have to be equal.
        self.has_new_keys = False
        self.keys: dict[str, str] = {}
        self.paired: set[str] = set()
        self.cursors: dict[str, str] = {}

    def translate(self, request: str) -> str:
        """Rewrites a request to the reference for the subject."""
        request = KEY.sub(lambda it: self.keys.get(it[0], it[0]), request)
        return CURSOR_IN_REQUEST.sub(lambda it: it[1] + self.cursors[it[2]], request)

    def differences(self, expected: Json, actual: Json, path: str) -> Iterator[str]:
        if isinstance(expected, dict) and isinstance(actual, dict):
            if names := (expected.keys() ^ actual.keys()) - (ADDED_FIELDS - expected.keys()):
                yield f"{path}: only one has {sorted(names)}"
                return
            for name, member in expected.items():
                yield from self.differences(member, actual[name], f"{path}.{name}")
        elif isinstance(expected, list) and isinstance(actual, list):
            if len(expected) != len(actual):
                yield f"{path}: {len(actual)} items instead of {len(expected)}"
                return
            for index, item in enumerate(expected):
                yield from self.differences(item, actual[index], f"{path}[{index}]")
        elif not self.matches(expected, actual, path):
            yield f"{path}: {actual!r:.200} instead of {expected!r:.200}"

    def matches(self, expected: Json, actual: Json, path: str) -> bool:
        # In Python, 1, 1.0 and True are equal.
        if type(expected) is not type(actual):
            return False
        # Records that a timer causes, such as audit entries, shift the positions of a log.
        if self.has_new_keys and path.endswith(".position"):
            return True
        if not isinstance(expected, str):
            return bool(expected == actual)
        if path.endswith(CURSOR_FIELDS):
            self.cursors[expected] = actual
            return self.has_new_keys or bool(expected == actual)
        if not KEY.search(expected):
            return bool(expected == actual)
        pairs = zip(KEY.findall(expected), KEY.findall(actual), strict=True)
        return KEY.split(expected) == KEY.split(actual) and all(self.pair(*it) for it in pairs)

    def pair(self, reference: str, subject: str) -> bool:
        is_new = reference not in self.keys and subject not in self.paired
        if is_new and (self.has_new_keys or reference == subject):
            self.keys[reference] = subject
            self.paired.add(subject)
        return self.keys.get(reference) == subject

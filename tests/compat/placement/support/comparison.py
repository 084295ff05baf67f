"""Compares two responses with their keys masked."""

import json
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from support.keys import KEY
from support.masking import Side, Tokens, decode_cursor

# Fields with random values. They are paired like keys.
RANDOM_FIELDS = {"jobLeaseToken", "documentId", "url"}

# Lists that are in key order, or in the order of their partitions, unless the request sorts.
ROW_FIELDS = {"items", "jobs"}

# As a sort field, it requires the same order of all rows.
EXACT_ORDER = "<exact>"

CURSOR_ROWS = {"startCursor": 0, "endCursor": -1}

ABSENT = object()

# A longer value is cut in a report, but compared whole.
SHOWN_CHARACTERS_MAX = 400


@dataclass(frozen=True)
class Difference:
    path: str
    reference: str
    subject: str


def text_of(value: object) -> str:
    return "<absent>" if value is ABSENT else json.dumps(value, sort_keys=True, ensure_ascii=False)


class Row:
    """A value, split into its keys and the text around them."""

    def __init__(self, value: object, side: Side) -> None:
        text = text_of(value)
        self.value: Any = value
        self.template = KEY.sub("\0", text)
        self.keys: list[str] = KEY.findall(text)
        self.side = side

    def signature(self) -> tuple[object, ...]:
        return self.template, *map(self.side.numbers.get, self.keys)

    def cells(self) -> set[tuple[str, str]]:
        return {(name, self.side.mask(text_of(it))) for name, it in self.value.items()}


class Comparison:
    """The differences between one response of each server. It pairs the keys that are new."""

    def __init__(self, tokens: Tokens, sort: Sequence[str] = ()) -> None:
        self.tokens = tokens
        self.sort = sort
        self.differences: list[Difference] = []

    def compare(self, reference: object, subject: object, path: str = "") -> list[Difference]:
        if isinstance(reference, dict) and isinstance(subject, dict):
            self.objects(reference, subject, path)
        elif isinstance(reference, list) and isinstance(subject, list):
            self.lists(reference, subject, path)
        else:
            self.values(reference, subject, path)
        return self.differences

    def report(self, reference: object, subject: object, path: str) -> None:
        one = self.tokens.reference.mask(text_of(reference))
        other = self.tokens.subject.mask(text_of(subject))
        shown = (it[:SHOWN_CHARACTERS_MAX] for it in (one, other))
        self.differences.append(Difference(path.removeprefix("."), *shown))

    def values(self, reference: object, subject: object, path: str) -> None:
        one, other = Row(reference, self.tokens.reference), Row(subject, self.tokens.subject)
        pairs = map(self.tokens.pair, one.keys, other.keys, strict=False)
        if one.template != other.template or not all(pairs):
            self.report(reference, subject, path)

    def lists(self, reference: list[Any], subject: list[Any], path: str) -> None:
        for index in range(max(len(reference), len(subject))):
            one, other = (it[index] if index < len(it) else ABSENT for it in (reference, subject))
            self.compare(one, other, f"{path}[]")

    def objects(self, reference: dict[str, Any], subject: dict[str, Any], path: str) -> None:
        # Rows come last, so that the other fields have paired their keys; a page needs its rows.
        names = sorted(reference | subject, key=lambda it: (it == "page", it in ROW_FIELDS))
        for name in names:
            one: Any = reference.get(name, ABSENT)
            other: Any = subject.get(name, ABSENT)
            kind, inner = type(one) if type(one) is type(other) else None, f"{path}.{name}"
            if name in RANDOM_FIELDS and kind is str:
                if not self.tokens.pair(one, other):
                    tokens = self.tokens.reference.token(one), self.tokens.subject.token(other)
                    self.report(*tokens, inner)
            elif name in ROW_FIELDS and kind is list and KEY.search(text_of(one + other)):
                self.rows(one, other, inner)
            elif name == "page" and kind is dict and "items" in reference and "items" in subject:
                self.pages(reference, subject, inner)
            else:
                self.compare(one, other, inner)

    def rows(self, reference: list[Any], subject: list[Any], path: str) -> None:
        """Keys break ties, so only the sequence of the values that precede them is significant."""
        rows, names = reference + subject, []
        for name in self.sort:
            if name == EXACT_ORDER or not all(name in row for row in rows):
                # Without the values, ties cannot be told from a wrong order.
                return self.lists(reference, subject, path)
            if any(KEY.search(text_of(row[name])) for row in rows):
                break
            names.append(name)
        self.multisets(reference, subject, f"{path}[]")
        for name in names if len(reference) == len(subject) else []:
            one, other = ([row[name] for row in it] for it in (reference, subject))
            self.values(one, other, f"{path} sorted by {name}")
        return None

    def multisets(self, reference: list[Any], subject: list[Any], path: str) -> None:
        ones = [Row(it, self.tokens.reference) for it in reference]
        others = [Row(it, self.tokens.subject) for it in subject]
        while pairs := equal_rows(ones, others) or similar_rows(ones, others):
            for one, other in pairs:
                self.compare(one.value, other.value, path)
                ones.remove(one)
                others.remove(other)
        for one in ones:
            self.report(one.value, ABSENT, path)
        for other in others:
            self.report(ABSENT, other.value, path)

    def pages(self, reference: dict[str, Any], subject: dict[str, Any], path: str) -> None:
        one, other = dict(reference["page"]), dict(subject["page"])
        self.tokens.cursors = {}
        for name, index in CURSOR_ROWS.items():
            if bool(reference["items"]) != bool(subject["items"]):
                # The missing rows have been reported.
                one[name] = other[name] = None
            if not (one.get(name) and other.get(name)):
                continue
            self.tokens.cursors[one[name]] = other[name]
            one[name], other[name] = decode_cursor(one[name]), decode_cursor(other[name])
            # In key order, the pages can begin and end with different rows.
            keys = Row(reference["items"][index], self.tokens.reference).signature()[1:]
            if keys != Row(subject["items"][index], self.tokens.subject).signature()[1:]:
                del one[name]["values"], other[name]["values"]
        self.compare(one, other, path)


def equal_rows(ones: list[Row], others: list[Row]) -> list[tuple[Row, Row]]:
    """The unambiguous pairs or else the first pair, whose keys may then tell the rest apart."""
    groups: dict[object, tuple[list[Row], list[Row]]] = defaultdict(lambda: ([], []))
    for side, rows in enumerate((ones, others)):
        for row in rows:
            groups[row.signature()][side].append(row)
    matched = [group for group in groups.values() if all(group)]
    unambiguous = [(one[0], other[0]) for one, other in matched if len(one) == len(other) == 1]
    # A partition issues keys in the order of creation.
    return unambiguous or [(oldest(one), oldest(other)) for one, other in matched[:1]]


def oldest(rows: list[Row]) -> Row:
    return min(rows, key=lambda row: row.keys)


def similar_rows(ones: list[Row], others: list[Row]) -> list[tuple[Row, Row]]:
    """The pair with the most equal fields, if most are equal: a report then names the others."""
    cells = {row: row.cells() for row in ones + others}
    pairs = [(one, other) for one in ones for other in others]
    best = max(pairs, key=lambda it: len(cells[it[0]] & cells[it[1]]), default=None)
    if best is None or 2 * len(cells[best[0]] & cells[best[1]]) < len(cells[best[0]]):
        return []
    return [best]

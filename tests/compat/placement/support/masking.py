"""Masks the values that differ between two servers by design: keys, random ids and cursors."""

import base64
import re
from typing import Any

from google.protobuf.empty_pb2 import Empty
from google.protobuf.unknown_fields import UnknownFieldSet

from support.keys import KEY, UNUSED_COUNTER, compose, counter_of


class Side:
    """The token numbers of one server's keys and random ids."""

    def __init__(self) -> None:
        self.numbers: dict[str, int] = {}

    def token(self, value: str) -> str:
        return f"<key {self.numbers[value]}>" if value in self.numbers else "<key>"

    def mask(self, text: str) -> str:
        return KEY.sub(lambda found: self.token(found[0]), text)


class Tokens:
    """A bijection between the keys of two servers. A pair shares a token for a whole scenario."""

    def __init__(self, last_partition: int) -> None:
        self.reference, self.subject = Side(), Side()
        self.last_partition = last_partition
        self.counterparts: dict[str, str] = {}
        # The cursors of the last page. One cursor can have other counterparts in other searches.
        self.cursors: dict[str, str] = {}

    def pair(self, reference: str, subject: str) -> bool:
        """Pairs two new values. False if either already has another counterpart."""
        if reference not in self.counterparts and subject not in self.subject.numbers:
            self.counterparts[reference] = subject
            number = len(self.counterparts)
            self.reference.numbers[reference] = self.subject.numbers[subject] = number
        return self.counterparts.get(reference) == subject

    def translate(self, request: str) -> str:
        """Rewrites a request to the reference for the subject."""
        known = self.counterparts | self.cursors
        ids = [it for it in known if it in request and not KEY.fullmatch(it)]
        patterns = [rf"(?<!\w){re.escape(it)}(?!\w)" for it in sorted(ids, key=len, reverse=True)]
        pattern = "|".join([*patterns, KEY.pattern])
        return re.sub(pattern, lambda it: known.get(it[0]) or self.invent(it[0]), request)

    def invent(self, key: str) -> str:
        """The counterpart of a key that no response has paired: one that names nothing."""
        invented = compose(self.last_partition, UNUSED_COUNTER + counter_of(key))
        self.pair(key, invented)
        return invented


def decode_cursor(cursor: str) -> dict[str, Any]:
    """The sort order and the sort key in a page cursor, which is a Protobuf message in Base64."""
    entries = fields(base64.b64decode(cursor, validate=True))
    order = [dict(fields(content)) for number, content in entries if number == 1]
    values = [dict(fields(content)) for number, content in entries if number == 2]
    if not order or len(order) != len(values) or len(entries) != 2 * len(order):
        raise ValueError(f"{cursor!r} is not a cursor of the known format")
    return {
        "order": [[it.get(1, 0), bool(it.get(2))] for it in order],
        "values": [it[2].decode() if 2 in it else it.get(1) for it in values],
    }


def fields(message: bytes) -> list[tuple[int, Any]]:
    unknown: Any = UnknownFieldSet(Empty.FromString(message))
    return [(it.field_number, it.data) for it in unknown]

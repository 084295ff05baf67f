"""Keys, and the partitions that keys and correlation keys select."""

import re

COUNTER_BITS = 51
PARTITIONS = 3

# Keys of partitions 1 to 3 have 16 digits. Digits inside a word, such as a hash, are no key.
KEY = re.compile(r"(?<![0-9A-Za-z])[2-9][0-9]{15}(?![0-9A-Za-z])")


def compose(partition: int, counter: int) -> str:
    return str((partition << COUNTER_BITS) + counter)


def partition_of(key: str) -> int:
    return int(key) >> COUNTER_BITS


def counter_of(key: str) -> int:
    return int(key) % (1 << COUNTER_BITS)


def partition_of_hash(text: str) -> int:
    """The partition of a correlation key or business id, by Java's `String.hashCode`."""
    value = 0
    for byte in text.encode("ascii"):
        value = (value * 31 + byte + 2**31) % 2**32 - 2**31
    return abs(value) % PARTITIONS + 1


# No scenario reaches this counter.
UNUSED_COUNTER = 10**9

MISSING_KEY = compose(1, UNUSED_COUNTER)

"""Assertions that show their values, and polling."""

import os
import threading
import time

# Seconds. Only a failing check waits this long.
DEADLINE = int(os.environ.get("CHECK_DEADLINE", "120"))
# Ends all polling, so that an interrupted run exits.
stopping = threading.Event()


def equal(actual, expected):
    assert actual == expected, f"expected {expected!r:.1000}, got {actual!r:.1000}"


def contains(whole, part):
    assert part in whole, f"expected {part!r} in {whole!r:.2000}"


def status(response, expected):
    assert response.status_code == expected, (
        f"expected {expected}, got {response.status_code}: {response.text:.1000}"
    )
    return response


def until(what, probe, seconds=DEADLINE):
    """The first true result of `probe`."""
    end, pause = time.monotonic() + seconds, 0.02
    while not (result := probe()):
        if time.monotonic() > end or stopping.wait(pause):
            raise TimeoutError(f"waited in vain for {what}")
        pause = min(pause * 1.5, 0.2)
    return result

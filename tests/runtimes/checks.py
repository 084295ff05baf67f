"""Assertions, polling, and the result lines that main.py counts."""

import time
import traceback
from collections.abc import Callable

# Limit of one command or wait, sized for emulation on a busy machine.
TIMEOUT_SECONDS = 1200
POLL_SECONDS = 2

PASSED = "ok     "
FAILED = "FAILED "


class Failure(Exception):
    """A command has failed, or an expectation is not met."""


def expect[T](what: str, actual: T, expected: T) -> None:
    if actual != expected:
        raise Failure(f"{what}: expected {expected!r}, got {actual!r}")


def expect_in(part: str, text: str) -> None:
    if part not in text:
        raise Failure(f"expected {part!r} in:\n{text}")


def expect_not_in(part: str, text: str) -> None:
    if part in text:
        raise Failure(f"unexpected {part!r} in:\n{text}")


def wait_for(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"waited {TIMEOUT_SECONDS} s for {what}")
        time.sleep(POLL_SECONDS)


def run_checks[T](subject: T, *checks: Callable[[T], None]) -> None:
    """Exits at the first failure, because each check builds on the state of the one before."""
    for index, check in enumerate(checks):
        name = check.__name__.replace("_", " ")
        started = time.monotonic()
        try:
            check(subject)
        except Exception as error:
            traceback.print_exc()
            print(f"{FAILED}{name}; later checks not run: {len(checks) - index - 1}")
            raise SystemExit(1) from error
        print(f"{PASSED}{name} ({time.monotonic() - started:.0f} s)")

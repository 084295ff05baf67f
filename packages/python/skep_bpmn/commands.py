"""Runs `skep test`, which has the logic of the test kit."""

import json
import subprocess
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from .cli import BINARY

# For the start and for each request. Generous, because CI machines stall.
TIMEOUT_SECONDS = 60

# The exit status of `skep test await` for conditions that do not hold.
UNMET = 8


class SkepError(Exception):
    """The server or a mock did not start, did not respond, or rejected a request."""


class Output(NamedTuple):
    status: int
    stdout: str
    stderr: str


def encode(variables: Mapping[str, object]) -> str:
    if not isinstance(variables, Mapping):
        raise TypeError(f"variables is a mapping, such as {{'paid': True}}, not {variables!r}")
    return json.dumps(dict(variables), allow_nan=False)


class Commands:
    """`skep test` for one server. It inherits no variable, so none can redirect it."""

    def __init__(self, env: Mapping[str, str]) -> None:
        self._env = env

    def start(self, arguments: Sequence[str]) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [BINARY, "test", *arguments],
            env=self._env,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
            # Ctrl-C in a debugger must not reach a mock.
            start_new_session=True,
        )

    def run(self, arguments: Sequence[str], stdin: str = "", wait_seconds: float = 0) -> Output:
        """Run a command that itself waits for up to `wait_seconds`."""
        timeout = wait_seconds + TIMEOUT_SECONDS
        with self.start(arguments) as process:
            try:
                stdout, stderr = process.communicate(stdin, timeout)
            except subprocess.TimeoutExpired:
                message = f"`skep test {arguments[0]}` did not end within {timeout:g} s"
                raise SkepError(message) from None
            finally:
                process.kill()
        return Output(process.returncode, stdout.rstrip(), stderr.rstrip())

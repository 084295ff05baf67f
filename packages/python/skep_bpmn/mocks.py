"""Mocks of job workers and called processes. Each is a `skep test mock` process."""

import os
import subprocess
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from weakref import WeakSet

from .commands import TIMEOUT_SECONDS, Commands, SkepError, encode

# pytest leaves this module out of tracebacks.
__tracebackhide__ = True


class MockBuilder:
    """Each method starts the mock and returns when it is ready. It runs until the reset."""

    def __init__(self, start: Callable[[Sequence[str], str], None]) -> None:
        self._start = start

    def then_complete(self, variables: Mapping[str, object] | None = None) -> None:
        """Complete each job or call with these variables."""
        self._start([], encode({} if variables is None else variables))

    def then_fail(self, message: str = "failed by a mock") -> None:
        """Fail each attempt, which ends in an incident with this message."""
        self._start(["--fail=" + message], "{}")

    def then_throw(self, code: str, variables: Mapping[str, object] | None = None) -> None:
        """Throw a BPMN error. The variables are local to its catch event."""
        self._start(["--throw=" + code], encode({} if variables is None else variables))


class Mocks:
    """The running mocks of one server."""

    def __init__(self, commands: Commands, await_idle: Callable[[], None]) -> None:
        self._commands = commands
        self._await_idle = await_idle
        self._running: dict[str, subprocess.Popen[str]] = {}
        _all.add(self)

    def builder(self, kind: str, target: str, options: Sequence[str] = ()) -> MockBuilder:
        def start(outcome: Sequence[str], variables: str) -> None:
            arguments = ["mock", kind, *options, *outcome, "--variables=-", "--", target]
            self._start(f"{kind} '{target}'", arguments, variables)

        return MockBuilder(start)

    def check(self) -> None:
        """Raise for a mock that has died, once."""
        for name, process in list(self._running.items()):
            if process.poll() is not None:
                raise self._failure(name, f"exited with status {process.returncode}")

    def end_all(self) -> None:
        for name in list(self._running):
            self._end(name)

    def _start(self, name: str, arguments: Sequence[str], variables: str) -> None:
        if name in self._running:
            # A job that the earlier mock has activated would stay locked after its end.
            self._await_idle()
            self.check()
            self._end(name)
        process = self._running[name] = self._commands.start(arguments)
        assert process.stdin and process.stdout
        timeout = threading.Timer(TIMEOUT_SECONDS, process.kill)
        timeout.start()
        try:
            with suppress(BrokenPipeError), process.stdin:
                process.stdin.write(variables)
            is_ready = bool(process.stdout.readline())
        finally:
            timeout.cancel()
        if not is_ready:
            raise self._failure(name, "did not start")

    def _end(self, name: str) -> str:
        """Returns its stderr."""
        with self._running.pop(name) as process:
            process.kill()
            assert process.stderr
            return str(process.stderr.read()).rstrip()

    def _failure(self, name: str, problem: str) -> SkepError:
        return SkepError(f"The mock of {name} {problem}:\n{self._end(name)}")


_all: WeakSet[Mocks] = WeakSet()


def _disown_mocks() -> None:
    """A forked process cannot wait for its parent's mocks, and would take them for dead."""
    for mocks in _all:
        mocks._running = {}


os.register_at_fork(after_in_child=_disown_mocks)

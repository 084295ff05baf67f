"""An in-memory server with a virtual clock."""

import json
import os
import re
import subprocess
import sys
import threading
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection, HTTPException
from typing import Self
from weakref import WeakSet

from .assertions import Instance, InstanceAssert
from .cli import BINARY
from .commands import TIMEOUT_SECONDS, UNMET, Commands, SkepError
from .mocks import MockBuilder, Mocks

# pytest leaves this module out of tracebacks.
__tracebackhide__ = True

# For one advance of the clock, which waits for job workers at up to 10 000 due dates.
ADVANCE_TIMEOUT_SECONDS = 3600

# Names the folder of the coverage records.
COVERAGE_VARIABLE = "SKEP_COVERAGE_DIR"

_ADDRESS = re.compile(r'"(grpc|rest|management)":"([^"]+)"')

_supervisors: WeakSet[subprocess.Popen[bytes]] = WeakSet()


def _disown_supervisors() -> None:
    """A forked process that held their pipes would keep the servers alive after a kill."""
    for supervisor in _supervisors:
        assert supervisor.stdin
        supervisor.stdin.close()
    _supervisors.clear()


os.register_at_fork(after_in_child=_disown_supervisors)


class Skep:
    """A server on free loopback ports. It ends with `stop()`, a `with` block or this process."""

    def __init__(self, flags: Sequence[str] = (), env: Mapping[str, str] | None = None) -> None:
        """Start `skep serve` with more flags. It gets `env`, and inherits only PATH and TMPDIR.

        With SKEP_ADMIN_PASSWORD in `env`, the kit and `client_config` authenticate as `admin`.
        """
        if isinstance(flags, str):
            raise TypeError(f"flags is a list of arguments, such as {flags.split()!r}")
        inherited = {name: os.environ[name] for name in ("PATH", "TMPDIR") if name in os.environ}
        self._log = ""
        self._supervisor = subprocess.Popen(
            ["/bin/sh", BINARY.with_name("supervise.sh"), BINARY, *flags],
            env={**inherited, **(env or {})},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            bufsize=0,
            # Ctrl-C in a debugger must not reach the server.
            start_new_session=True,
        )
        _supervisors.add(self._supervisor)
        addresses = self._read_addresses()
        self.grpc_address = addresses["grpc"]
        self.rest_url = f"http://{addresses['rest']}"
        self.management_url = f"http://{addresses['management']}"
        self._password = (env or {}).get("SKEP_ADMIN_PASSWORD")
        connection = {
            "SKEP_ADDRESS": addresses["grpc"],
            "SKEP_REST_ADDRESS": addresses["rest"],
            "SKEP_MANAGEMENT": addresses["management"],
        }
        if self._password:
            connection |= {"SKEP_USERNAME": "admin", "SKEP_PASSWORD": self._password}
        self._commands = Commands(connection)
        self._mocks = Mocks(self._commands, lambda: self.advance_clock(timedelta(0)))
        folder = os.getenv(COVERAGE_VARIABLE)
        self._coverage_folder = os.path.abspath(folder) if folder else None

    @property
    def client_config(self) -> dict[str, str]:
        """The `configuration` of a client from camunda-orchestration-sdk."""
        config = {"CAMUNDA_REST_ADDRESS": self.rest_url, "CAMUNDA_AUTH_STRATEGY": "NONE"}
        if self._password:
            config |= {
                "CAMUNDA_AUTH_STRATEGY": "BASIC",
                "CAMUNDA_BASIC_AUTH_USERNAME": "admin",
                "CAMUNDA_BASIC_AUTH_PASSWORD": self._password,
            }
        return config

    def assert_that(
        self, instance: Instance, *, timeout: timedelta = timedelta(seconds=10)
    ) -> InstanceAssert:
        """Assert on an instance: its key, a result with the key, or a process ID for the newest."""
        return InstanceAssert(self._run, instance, timeout)

    def mock_job(self, job_type: str) -> MockBuilder:
        """Mock the worker of a job type. It replaces an earlier mock of that type."""
        self._check_running()
        return self._mocks.builder("job", job_type)

    def mock_process(
        self, process_id: str, *, version_tag: str | None = None, tenant: str | None = None
    ) -> MockBuilder:
        """Deploy a stub of a called process. It replaces an earlier mock of that process."""
        self._check_running()
        given = {"version-tag": version_tag, "tenant": tenant}
        options = [f"--{name}={value}" for name, value in given.items() if value is not None]
        return self._mocks.builder("process", process_id, options)

    def report(self) -> str:
        """The path, incidents and variables of the instances, those with incidents first."""
        self._check_running()
        output = self._commands.run(["report"])
        if output.status != 0:
            raise SkepError(f"`skep test report` failed: {output.stderr}")
        return f"{output.stdout}\n{output.stderr}".rstrip()

    def now(self) -> datetime:
        """The server's time."""
        clock = json.loads(self._request("GET", "clock"))
        return datetime.fromtimestamp(clock["epochMilli"] / 1000, UTC)

    def pin_clock(self, time: datetime) -> None:
        """Stop the clock at `time`. A naive datetime is local time."""
        self._request("POST", "clock/pin", epochMilli=round(time.timestamp() * 1000))

    def advance_clock(self, duration: timedelta, *, jump: bool = False) -> None:
        """Move the clock through the due dates on the way, and wait for job workers at each.

        With `jump` it moves in one step and waits for no worker, so activated jobs can time out.
        """
        if not isinstance(duration, timedelta):
            raise TypeError(f"duration is a timedelta, such as timedelta(days=2), not {duration!r}")
        offset = round(duration.total_seconds() * 1000)
        timeout = TIMEOUT_SECONDS if jump else ADVANCE_TIMEOUT_SECONDS
        clock = self._request("POST", "clock/add", timeout, offsetMilli=offset, jump=jump)
        for warning in json.loads(clock).get("warnings", []):
            print(f"skep: warning: {warning}", file=sys.stderr)
        self._mocks.check()

    def reset(self) -> None:
        """End the mocks, purge all data, and return to real time. Raises if a mock has died."""
        try:
            self._record_coverage()
            self._mocks.check()
        finally:
            self._mocks.end_all()
            # In the other order, a clock that was pinned in the past would fire remaining timers.
            self._request("POST", "cluster/purge")
            self._request("DELETE", "clock")

    def stop(self) -> None:
        """End the mocks and the server, and wait. A forked process leaves them to its parent."""
        try:
            if self._is_owned_and_running():
                self._record_coverage()
        except SkepError as error:
            print(f"skep: warning: {error}", file=sys.stderr)
        finally:
            self._mocks.end_all()
            self._end_server()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _run(self, arguments: Sequence[str], stdin: str = "", wait_seconds: float = 0) -> str:
        self._check_running()
        status, stdout, stderr = self._commands.run(arguments, stdin, wait_seconds)
        if status not in (0, UNMET):
            # If the server has died, this raises with its log.
            self.now()
            raise SkepError(f"`skep test {arguments[0]}` failed: {stderr}")
        self._mocks.check()
        if status == UNMET:
            message = re.sub("^error: ", "", stderr, count=1, flags=re.MULTILINE)
            raise AssertionError(f"{message}\n\n{stdout}".rstrip())
        if stderr:
            print(stderr, file=sys.stderr)
        return stdout

    def _record_coverage(self) -> None:
        if self._coverage_folder:
            self._run(["record", "--", self._coverage_folder])

    def _check_running(self) -> None:
        # Another server may have the ports by now.
        if self._supervisor.returncode is not None:
            raise self._failure("has stopped")

    def _is_owned_and_running(self) -> bool:
        return self._supervisor in _supervisors and self._supervisor.returncode is None

    def _end_server(self) -> None:
        if self._is_owned_and_running():
            self._request_stop()
            self._log += self._supervisor.communicate()[0].decode(errors="replace")

    def _request_stop(self) -> None:
        assert self._supervisor.stdin
        # Closing the pipe is not enough if native code has forked and inherited it.
        with suppress(BrokenPipeError):
            self._supervisor.stdin.write(b"\n")

    def _read_addresses(self) -> dict[str, str]:
        assert self._supervisor.stdout
        problem = "exited during its start"

        def give_up() -> None:
            nonlocal problem
            problem = f"was not ready within {TIMEOUT_SECONDS} s"
            self._request_stop()

        timeout = threading.Timer(TIMEOUT_SECONDS, give_up)
        timeout.start()
        try:
            while line := self._supervisor.stdout.readline().decode(errors="replace"):
                self._log += line
                if "management" in (addresses := dict(_ADDRESS.findall(line))):
                    return addresses
        finally:
            timeout.cancel()
        raise self._failure(problem)

    def _request(
        self, method: str, endpoint: str, timeout: int = TIMEOUT_SECONDS, **fields: int
    ) -> str:
        path, body = f"/actuator/{endpoint}", json.dumps(fields) if fields else None
        self._check_running()
        address = self.management_url.removeprefix("http://")
        try:
            # Unlike urllib, http.client ignores the proxy variables.
            with closing(HTTPConnection(address, timeout=timeout)) as connection:
                connection.request(method, path, body, {"Content-Type": "application/json"})
                response = connection.getresponse()
                text = response.read().decode()
        except (OSError, HTTPException) as error:
            raise self._failure(f"did not respond to {method} {path}: {error}") from None
        if response.status >= 300:
            raise SkepError(f"Skep rejected {method} {path} with {response.status}: {text}")
        return text

    def _failure(self, reason: str) -> SkepError:
        self._end_server()
        return SkepError(f"Skep {reason}. Its log:\n{self._log}")

"""An in-memory server with a virtual clock."""

import json
import os
import re
import subprocess
import threading
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection, HTTPException
from typing import Self
from weakref import WeakSet

from .cli import BINARY

# For the start and for each request. Generous, because CI machines stall.
TIMEOUT_SECONDS = 60

_ADDRESS = re.compile(r'"(grpc|rest|management)":"([^"]+)"')

_supervisors: WeakSet[subprocess.Popen[bytes]] = WeakSet()


def _disown_supervisors() -> None:
    """A forked process that held their pipes would keep the servers alive after a kill."""
    for supervisor in _supervisors:
        assert supervisor.stdin
        supervisor.stdin.close()
    _supervisors.clear()


os.register_at_fork(after_in_child=_disown_supervisors)


class SkepError(Exception):
    """The server did not start, did not respond, or rejected a request."""


class Skep:
    """A server on free loopback ports. It ends with `stop()`, a `with` block or this process."""

    def __init__(self, flags: Sequence[str] = (), env: Mapping[str, str] | None = None) -> None:
        """Start `skep serve` with more flags. It gets `env`, and inherits only PATH and TMPDIR."""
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

    @property
    def client_config(self) -> dict[str, str]:
        """The `configuration` of a client from camunda-orchestration-sdk."""
        return {"CAMUNDA_REST_ADDRESS": self.rest_url, "CAMUNDA_AUTH_STRATEGY": "NONE"}

    def now(self) -> datetime:
        """The server's time."""
        clock = json.loads(self._request("GET", "clock"))
        return datetime.fromtimestamp(clock["epochMilli"] / 1000, UTC)

    def pin_clock(self, time: datetime) -> None:
        """Stop the clock at `time`. A naive datetime is local time."""
        self._request("POST", "clock/pin", epochMilli=round(time.timestamp() * 1000))

    def advance_clock(self, duration: timedelta) -> None:
        """Move the clock forward, and return when all due timers have fired."""
        if not isinstance(duration, timedelta):
            raise TypeError(f"duration is a timedelta, such as timedelta(days=2), not {duration!r}")
        self._request("POST", "clock/add", offsetMilli=round(duration.total_seconds() * 1000))

    def reset(self) -> None:
        """Purge definitions, instances and history, and return to real time."""
        # In the other order, a clock that was pinned in the past would fire the remaining timers.
        self._request("POST", "cluster/purge")
        self._request("DELETE", "clock")

    def stop(self) -> None:
        """End the server and wait for it. A forked process leaves it to its parent."""
        if self._supervisor in _supervisors and self._supervisor.returncode is None:
            self._request_stop()
            self._log += self._supervisor.communicate()[0].decode(errors="replace")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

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

    def _request(self, method: str, endpoint: str, **fields: int) -> str:
        path, body = f"/actuator/{endpoint}", json.dumps(fields) if fields else None
        # Another server may have the port by now.
        if self._supervisor.returncode is not None:
            raise self._failure("has stopped")
        address = self.management_url.removeprefix("http://")
        try:
            # Unlike urllib, http.client ignores the proxy variables.
            with closing(HTTPConnection(address, timeout=TIMEOUT_SECONDS)) as connection:
                connection.request(method, path, body, {"Content-Type": "application/json"})
                response = connection.getresponse()
                text = response.read().decode()
        except (OSError, HTTPException) as error:
            raise self._failure(f"did not respond to {method} {path}: {error}") from None
        if response.status >= 300:
            raise SkepError(f"Skep rejected {method} {path} with {response.status}: {text}")
        return text

    def _failure(self, reason: str) -> SkepError:
        self.stop()
        return SkepError(f"Skep {reason}. Its log:\n{self._log}")

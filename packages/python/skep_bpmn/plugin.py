"""The pytest fixtures."""

import os
from collections.abc import Iterator

import pytest

from .server import Skep


@pytest.fixture(scope="session")
def skep_server() -> Iterator[Skep]:
    """The server of this pytest process. Override it to pass flags."""
    with Skep() as server:
        yield server


@pytest.fixture
def skep(skep_server: Skep, monkeypatch: pytest.MonkeyPatch) -> Iterator[Skep]:
    """A Skep server whose data and clock are reset after the test."""
    # httpx and grpcio would send loopback requests to a configured proxy too.
    exempt = os.getenv("no_proxy") or os.getenv("NO_PROXY")
    if exempt != "*":
        monkeypatch.setenv("no_proxy", f"{exempt},127.0.0.1" if exempt else "127.0.0.1")
    yield skep_server
    skep_server.reset()

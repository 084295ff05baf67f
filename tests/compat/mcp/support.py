"""Servers on loopback, and clients of their MCP and REST endpoints."""

import asyncio
import itertools
import os
import socket
import subprocess
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import ExitStack, asynccontextmanager
from pathlib import Path
from typing import Any

import httpx2
from mcp import Client
from mcp.client.streamable_http import streamable_http_client

Json = dict[str, Any]

MODEL = (Path(os.environ["SKEP_COMPAT_MODELS"]) / "mcp.bpmn").read_text()
PASSWORD = "a-password-for-tests"
DEADLINE = 60


class Servers(ExitStack):
    """Stops its servers, and deletes their data, when it exits."""

    def port(self) -> int:
        """A reserved port. It refuses connections until a server binds it with SO_REUSEADDR."""
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]

    def start(self, command: str, **variables: str) -> int:
        """Starts `skep COMMAND` in a new folder, and returns its REST port."""
        folder, port = Path(self.enter_context(tempfile.TemporaryDirectory())), self.port()
        ports = ["--rest-port", str(port), "--grpc-port", "0", "--management-port", "0"]
        binary = Path(os.environ["SKEP_BINARY"]).resolve()
        if "--auth basic" in command:
            variables["SKEP_ADMIN_PASSWORD"] = PASSWORD
        process = subprocess.Popen(
            [binary, *command.split(), *ports],
            cwd=folder,
            env={"SKEP_DATA_DIR": "data", **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
        )
        self.callback(process.wait)
        self.callback(process.kill)
        return port


class RoundRobin(httpx2.AsyncHTTPTransport):
    """A load balancer without affinity."""

    def __init__(self, ports: list[int]) -> None:
        super().__init__()
        self.ports = itertools.cycle(ports)

    async def handle_async_request(self, request: httpx2.Request) -> httpx2.Response:
        request.url = request.url.copy_with(port=next(self.ports))
        return await super().handle_async_request(request)


def http(ports: list[int], user: str | None = None) -> httpx2.AsyncClient:
    return httpx2.AsyncClient(
        base_url=f"http://127.0.0.1:{ports[0]}",
        transport=RoundRobin(ports),
        auth=(user, PASSWORD) if user else None,
        timeout=DEADLINE,
    )


async def until(probe: Callable[[], Awaitable[Any]]) -> Any:
    """Polls until the probe returns something true."""
    async with asyncio.timeout(DEADLINE):
        while True:
            try:
                if found := await probe():
                    return found
            except httpx2.ConnectError:
                pass
            await asyncio.sleep(0.05)


async def ready(ports: list[int], user: str | None = None, path: str = "/v2/status") -> None:
    """Waits until a GET succeeds on every port."""
    for port in ports:
        async with http([port], user) as rest:

            async def succeeds(rest: httpx2.AsyncClient = rest) -> bool:
                return (await rest.get(path)).is_success

            await until(succeeds)


async def deploy(rest: httpx2.AsyncClient, model: str = MODEL, tenant: str = "<default>") -> Json:
    response = await rest.post(
        "/v2/deployments",
        files={"resources": ("mcp.bpmn", model)},
        data={"tenantId": tenant},
        headers={"skep-wait-for": "all-partitions"},
    )
    return response.raise_for_status().json()


async def ping(rest: httpx2.AsyncClient, **headers: str) -> httpx2.Response:
    """One MCP request, without the SDK."""
    return await rest.post(
        "/mcp/cluster",
        json={"jsonrpc": "2.0", "id": 1, "method": "ping"},
        headers={"accept": "application/json, text/event-stream", **headers},
    )


class Tools:
    def __init__(self, client: Client) -> None:
        self.client = client

    async def names(self) -> list[str]:
        return [tool.name for tool in (await self.client.list_tools()).tools]

    async def call(self, tool: str, /, **arguments: Any) -> Json:
        result = await self.client.call_tool(tool, arguments)
        assert not result.is_error, result
        return result.structured_content

    async def items(self, tool: str, /, **conditions: Any) -> list[Json]:
        return (await self.call(tool, filter=conditions))["items"]

    async def error(self, tool: str, /, **arguments: Any) -> Json:
        result = await self.client.call_tool(tool, arguments)
        assert result.is_error, result
        return result.structured_content


@asynccontextmanager
async def connect(rest: httpx2.AsyncClient, server: str, mode: str) -> AsyncIterator[Tools]:
    url = str(rest.base_url.join(f"mcp/{server}"))
    async with Client(streamable_http_client(url, http_client=rest), mode=mode) as client:
        assert client.protocol_version == ("2025-11-25" if mode == "legacy" else "2026-07-28")
        yield Tools(client)

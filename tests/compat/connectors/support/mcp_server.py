"""The process of `mcp_app.py`, and tasks that call it."""

import sys
import threading
from pathlib import Path

from . import bpmn
from .process import Process

MCP_CLIENT = "io.camunda.agenticai:mcpremoteclient:1"


class McpServer:
    """It starts when the first check needs it."""

    def __init__(self, workspace):
        self.workspace, self.port = workspace, workspace.port()
        self.address = f"127.0.0.1:{self.port}"
        self.process, self.starting = None, threading.Lock()

    def url(self, path):
        command = [sys.executable, "-P", Path(__file__).with_name("mcp_app.py"), self.port]
        with self.starting:
            self.process = self.process or Process(self.workspace, command)
        self.process.logged("Uvicorn running")
        return f"http://{self.address}/{path}"

    def requests(self, check):
        """The method, protocol version and credentials of those with this `X-Check` header."""
        lines = (it.split(" ", 3) for it in self.process.log().splitlines())
        return [(it[0], *it[2:]) for it in lines if it[1:2] == [check]]


def mcp_task(url, mode, transport=None, **settings):
    kind = "sse" if url.endswith("/sse") else "http"
    inputs = bpmn.prefixed(f"data.transport.{kind}", url=url, **transport or {})
    inputs |= {"data.transport.type": kind} | bpmn.prefixed("data.connectorMode", **mode)
    return bpmn.task(MCP_CLIENT, **inputs, **settings)

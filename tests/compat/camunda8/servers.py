"""Servers and commands of the binary under test."""

import base64
import http.client
import json
import os
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

TIMEOUT_S = 120
PASSWORD = "correct horse"

# The virtual clocks start here.
START_MS = 2_000_000_000_000
HOUR_MS = 3_600_000


def equal(expected: object, actual: object) -> None:
    assert expected == actual, f"expected {expected!r}, got {actual!r}"


def until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.02)


def basic(username: str, password: str) -> str:
    return "Basic " + base64.b64encode(f"{username}:{password}".encode()).decode()


@dataclass
class Response:
    status: int
    body: bytes = b""
    content_type: str = "application/json"


@dataclass
class Server:
    """The REST API of a Skep, without the proxy."""

    port: int
    has_login: bool

    def send(self, method: str, path: str, body: bytes, headers: dict[str, str]) -> Response:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        try:
            connection.request(method, path, body or None, headers)
            response = connection.getresponse()
            return Response(response.status, response.read(), response.headers.get_content_type())
        finally:
            connection.close()

    def call(self, method: str, path: str, body: bytes, content_type: str) -> Any:
        headers = {"Content-Type": content_type}
        if self.has_login:
            headers["Authorization"] = basic("admin", PASSWORD)
        response = self.send(method, f"/v2{path}", body, headers)
        assert response.status < 300, f"{method} {path}: {response}"
        return json.loads(response.body or b"null")

    def do(self, path: str, body: object = None, method: str = "POST") -> Any:
        content = b"" if body is None else json.dumps(body).encode()
        return self.call(method, path, content, "application/json")

    def find(self, collection: str, **conditions: object) -> list[Any]:
        query = {"page": {"limit": 10_000}} | ({"filter": conditions} if conditions else {})
        path = f"/{collection}/search"
        if collection.endswith("variables"):
            path += "?truncateValues=false"
        return list(self.do(path, query)["items"])

    def deploy(self, files: dict[str, str], tenant: str = "<default>") -> None:
        head = "--part\r\nContent-Disposition: form-data; name="
        parts = [f'{head}"resources"; filename="{name}"\r\n\r\n{files[name]}\r\n' for name in files]
        body = "".join(parts) + f'{head}"tenantId"\r\n\r\n{tenant}\r\n--part--\r\n'
        self.call("POST", "/deployments", body.encode(), "multipart/form-data; boundary=part")

    def create(self, process: str, variables: object = None, **fields: object) -> str:
        request = {"processDefinitionId": process, "variables": variables or {}} | fields
        return str(self.do("/process-instances", request)["processInstanceKey"])


@dataclass
class Result:
    code: int
    stdout: str
    stderr: str
    # The lines of its report.
    outcomes: list[Any]

    def exits(self, code: int) -> Result:
        assert self.code == code, f"exit code {self.code}, not {code}:\n{self.stdout}{self.stderr}"
        return self

    def instances(self) -> dict[str, Any]:
        return {it["sourceKey"]: it for it in self.outcomes if it["type"] == "instance"}


class Sandbox(ExitStack):
    """The servers and files of one check."""

    def __init__(self, binary: Path) -> None:
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.binary = self.folder / "skep"
        self.binary.symlink_to(binary.resolve())
        self.environment = {"PATH": f"{self.folder}:{os.environ['PATH']}"}

    def serve(self, *flags: str) -> Server:
        # Only a listener with SO_REUSEADDR can take the port while this socket holds it.
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        server = Server(holder.getsockname()[1], "--auth" in flags)
        ports = ["--rest-port", str(server.port), "--grpc-port", "0", "--management-port", "0"]
        log = self.folder / f"{server.port}.log"
        process = subprocess.Popen(
            [str(self.binary), "serve", "--in-memory", "--virtual-time", *ports, *flags],
            cwd=self.folder,
            env=self.environment | ({"SKEP_ADMIN_PASSWORD": PASSWORD} if server.has_login else {}),
            stdout=self.enter_context(log.open("w")),
            stderr=subprocess.STDOUT,
        )
        self.callback(process.wait)
        self.callback(process.kill)

        def is_ready() -> bool:
            assert process.poll() is None, log.read_text()
            try:
                # Failed logins would slow down the later ones.
                assert server.send("GET", "/v2/status", b"", {}).status < 300
                server.do("/clock", {"timestamp": START_MS}, "PUT")
            except OSError, AssertionError:
                return False
            return True

        until(is_ready, "the server has started")
        return server

    def run(self, target: Server, command: list[str], **variables: str) -> Result:
        environment = self.environment | {"SKEP_REST_ADDRESS": f"127.0.0.1:{target.port}"}
        if target.has_login:
            environment |= {"SKEP_USERNAME": "admin", "SKEP_PASSWORD": PASSWORD}
        report = self.folder / "report.ndjson"
        report.unlink(missing_ok=True)
        done = subprocess.run(
            command,
            cwd=self.folder,
            env=environment | variables,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )
        lines = report.read_text().splitlines() if report.exists() else []
        return Result(done.returncode, done.stdout, done.stderr, [json.loads(it) for it in lines])

    def imports(self, url: str, target: Server, *flags: str, **variables: str) -> Result:
        command = ["skep", "import", "--from", "camunda8", url, "--report", "report.ndjson"]
        return self.run(target, [*command, *flags], **variables)

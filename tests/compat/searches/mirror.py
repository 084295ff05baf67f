"""Two servers that receive the same requests, and must give the same responses."""

import http.client
import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from servers import PASSWORD, START_MS, TIMEOUT_S, basic, until

from comparison import DEFINITION_ELEMENTS, Comparison, Json, accept_distinct_counts

JSON = "application/json"
ADMIN = "admin"


@dataclass(frozen=True)
class Response:
    status: int
    body: Json

    def is_success(self) -> bool:
        return self.status < 300


class Node:
    """An unclustered broker with one partition. Its data folder outlives its process."""

    def __init__(self, binary: Path, folder: Path) -> None:
        log = folder.with_suffix(".log")
        ports = ["--rest-port", "0", "--grpc-port", "0", "--management-port", "0"]
        # Without authentication the audit log has no entries for commands.
        flags = ["--virtual-time", "--auth", "basic", "--variable-history", "contract,loop,saga"]
        with log.open("w") as output:
            self.process = subprocess.Popen(
                [binary, "serve", "--data-dir", folder, *ports, *flags],
                env={"SKEP_ADMIN_PASSWORD": PASSWORD},
                stdout=output,
                stderr=subprocess.STDOUT,
            )
        try:
            self.connect(log)
        except BaseException:
            self.kill()
            raise

    def connect(self, log: Path) -> None:
        def is_listening() -> bool:
            assert self.process.poll() is None, log.read_text()
            return "\n  management " in log.read_text()

        until(is_listening, "the server has logged its addresses")
        (port,) = re.findall(r"\n  REST +\S+:(\d+)", log.read_text())
        self.connection = http.client.HTTPConnection("127.0.0.1", int(port), TIMEOUT_S)
        until(lambda: self.send("GET", "/v2/status").is_success(), "the server is ready")

    def send(
        self, method: str, path: str, body: str = "", kind: str = JSON, user: str = ADMIN
    ) -> Response:
        headers = {"Content-Type": kind, "Authorization": basic(user, PASSWORD)}
        self.connection.request(method, path, body.encode() or None, headers)
        response = self.connection.getresponse()
        content = response.read()
        if content and response.headers.get_content_type().endswith("json"):
            return Response(response.status, json.loads(content))
        return Response(response.status, content.decode("latin-1"))

    def stop(self) -> None:
        self.process.terminate()
        status = self.process.wait(TIMEOUT_S)
        assert status == 0, f"the server exited with {status}"

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Difference(Exception):
    """The servers responded differently."""


class Mirror:
    """Sends each request to the reference, and to the subject once that has started."""

    def __init__(self) -> None:
        self.nodes: list[Node] = []
        self.comparison = Comparison()
        self.now_ms = START_MS
        self.compared = 0

    def send(self, method: str, path: str, body: str, kind: str, user: str = ADMIN) -> Response:
        reference, *subjects = self.nodes
        expected = reference.send(method, path, body, kind, user)
        request = f"{user}: {method} {path} {body:.2000}"
        assert expected.status < 500, f"{request}: the reference responded with {expected}"
        for subject in subjects:
            translate = self.comparison.translate
            actual = subject.send(method, translate(path), translate(body), kind, user)
            self.compared += 1
            if expected.status != actual.status:
                raise Difference(f"{request}\n{actual!r:.500} instead of {expected!r:.500}")
            if expected.is_success() and DEFINITION_ELEMENTS.match(path):
                accept_distinct_counts(expected.body["items"], actual.body["items"])
            for difference in self.comparison.differences(expected.body, actual.body, "body"):
                raise Difference(f"{request}\n{difference}")
        return expected

    def request(self, method: str, path: str, body: Json = None, user: str = ADMIN) -> Response:
        return self.send(method, path, "" if body is None else json.dumps(body), JSON, user)

    def do(self, method: str, path: str, body: Json = None) -> Json:
        """A request that has to succeed."""
        response = self.request(method, path, body)
        assert response.is_success(), f"{method} {path}: {response}"
        return response.body

    def deploy(self, files: dict[str, str]) -> None:
        head = '--part\r\nContent-Disposition: form-data; name="resources"; filename='
        body = "".join(f'{head}"{name}"\r\n\r\n{text}\r\n' for name, text in files.items())
        kind = "multipart/form-data; boundary=part"
        response = self.send("POST", "/v2/deployments", f"{body}--part--\r\n", kind)
        assert response.is_success(), response

    def pin_clock(self) -> None:
        """A server starts with the real time, which is before `START_MS`, so nothing is due."""
        self.do("PUT", "/v2/clock", {"timestamp": self.now_ms})
        self.advance_clock(1)

    def advance_clock(self, offset_ms: int) -> None:
        """Returns when nothing is queued or due."""
        self.now_ms += offset_ms
        self.do("POST", "/v2/clock/add", {"offset": f"PT{offset_ms / 1000}S"})

    def kill(self) -> None:
        while self.nodes:
            self.nodes.pop().kill()

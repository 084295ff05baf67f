"""The clients of scenarios: those of the contract and import suites, on top of a mirror."""

import json
from typing import Any

import data
import servers

from support import placer
from support.mirror import Mirror
from support.node import JSON, Json

UNPREFIXED = ("/v1/", "/v2/", "/cluster/v2/", "/console/", "/inbound/", "http://")


class Api(data.Server):
    """Paths are relative to `/v2`. Assertions are about the reference."""

    def __init__(self, mirror: Mirror, openapi: dict[str, Any]) -> None:
        self.mirror = mirror
        self.openapi = openapi
        self.names = placer.names()
        self.start_key = self.unique()

    def unique(self) -> str:
        return next(self.names)

    def send(self, method: str, path: str, body: bytes | None, kind: str) -> data.Answer:
        url = path if path.startswith(UNPREFIXED) else f"/v2{path}"
        response = self.mirror.rest(method, url, body, Content_Type=kind)
        is_json = response.content and response.content_type.endswith("json")
        return int(response.status), response.body if is_json else response.content

    def step(self, name: str) -> None:
        self.mirror.step = name

    def fails(self, status: int, path: str, body: object = None, method: str = "POST") -> None:
        content = None if method == "GET" else json.dumps(body or {}).encode()
        actual, problem = self.send(method, path, content, JSON)
        assert actual == status, f"{method} {path}: expected {status}, got {actual} {problem}"

    def rpc(self, name: str, expected: str = "OK", /, **request: object) -> Json:
        response = self.mirror.rpc(name, request)
        assert response.status == expected, f"{name}: {response.status} {response.body}"
        return response.body

    def find(self, collection: str, **conditions: object) -> list[Any]:
        return ImportServer(self).find(collection, **conditions)

    def one(self, collection: str, **conditions: object) -> Json:
        (row,) = self.find(collection, **conditions)
        return row

    def define(self, model: str, name: str = "model.bpmn") -> str:
        """Deploys one process, and returns its key."""
        (deployed,) = self.deploy({name: model.encode()})["deployments"]
        return str(deployed["processDefinition"]["processDefinitionKey"])

    def create(self, process: str, variables: object = None, **fields: object) -> str:
        return ImportServer(self).create(process, variables, **fields)

    def activate(self, job_type: str, expected: int, **fields: object) -> list[Any]:
        """Takes every available job: which ones a smaller request gets depends on placement."""
        request = {"type": job_type, "worker": "placement", "timeout": servers.HOUR_MS}
        request |= {"maxJobsToActivate": 100, "requestTimeout": -1} | fields
        jobs = self.do("/jobs/activation", request)["jobs"]
        data.equal(expected, len(jobs))
        return list(jobs)

    def advance(self, offset_ms: int) -> None:
        self.do("/clock/add", {"offset": f"PT{offset_ms / 1000}S"})


class ImportServer(servers.Server):
    """The interface that the scenarios of the import suite use."""

    def __init__(self, api: Api) -> None:
        super().__init__(api.mirror.reference.port, has_login=False)
        self.mirror = api.mirror

    def send(
        self, method: str, path: str, body: bytes, headers: dict[str, str]
    ) -> servers.Response:
        response = self.mirror.rest(method, path, body or None, **headers)
        return servers.Response(int(response.status), response.content, response.content_type)

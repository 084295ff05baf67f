"""A client of the REST API that never retries."""

import base64
import http.client
import json
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from typing import Any

from checks import Failure

REQUEST_TIMEOUT_SECONDS = 60
PAGE_SIZE = 1000

Json = dict[str, Any]


class Unavailable(Failure):
    """The request may or may not have been applied."""


class NotFound(Failure):
    """Status 404."""


@dataclass
class Client:
    address: str
    admin_password: str | None = None

    def post(self, path: str, body: Json) -> Json:
        return self.send(path, "application/json", json.dumps(body))

    def deploy(self, bpmn: str) -> None:
        header = 'Content-Disposition: form-data; name="resources"; filename="model.bpmn"'
        body = f"--part\r\n{header}\r\n\r\n{bpmn}\r\n--part--\r\n"
        self.send("deployments", "multipart/form-data; boundary=part", body)

    def search(self, resource: str, conditions: Json) -> Iterator[Json]:
        query: Json = {"filter": conditions, "page": {"limit": PAGE_SIZE}}
        while (result := self.post(f"{resource}/search", query))["items"]:
            yield from result["items"]
            if result["page"]["endCursor"] == query["page"].get("after"):
                raise Failure(f"the cursor does not advance: {query}")
            query["page"]["after"] = result["page"]["endCursor"]

    def send(self, path: str, content_type: str, body: str) -> Json:
        headers = {"Content-Type": content_type}
        if self.admin_password:
            credentials = base64.b64encode(f"admin:{self.admin_password}".encode())
            headers["Authorization"] = f"Basic {credentials.decode()}"
        connection = http.client.HTTPConnection(self.address, timeout=REQUEST_TIMEOUT_SECONDS)
        try:
            with closing(connection):
                connection.request("POST", f"/v2/{path}", body.encode(), headers)
                response = connection.getresponse()
                text = response.read().decode()
        except (OSError, http.client.IncompleteRead) as error:
            raise Unavailable(f"{path}: {error!r}") from error
        description = f"{path}: status {response.status}: {text}"
        match response.status:
            case 200:
                return dict(json.loads(text))
            case 204:
                return {}
            case 404:
                raise NotFound(description)
            case 503 | 504:
                raise Unavailable(description)
            case _:
                raise Failure(description)

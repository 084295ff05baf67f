"""One server process, with its REST and gRPC responses as plain values."""

import csv
import http.client
import io
import json
import re
from collections.abc import Callable, Sequence
from contextlib import closing
from dataclasses import dataclass
from itertools import islice
from typing import Any

import grpc
from google.protobuf import json_format
from google.protobuf.message_factory import GetMessageClass
from servers import PASSWORD, TIMEOUT_S, Sandbox, basic, until

from support import protos

JSON = "application/json"

# A parsed body.
Json = Any


@dataclass
class Response:
    # An HTTP status, or the name of a gRPC status code.
    status: int | str
    body: Json
    content_type: str = JSON
    location: str | None = None
    content: bytes = b""

    def is_success(self) -> bool:
        return self.status < 400 if isinstance(self.status, int) else self.status == "OK"

    def compared(self) -> dict[str, Any]:
        fields = {"status": self.status, "type": self.content_type, "location": self.location}
        return fields | {"body": self.body}


class Node:
    """An in-memory server with a pinned clock. It stops with its sandbox."""

    def __init__(self, sandbox: Sandbox, partitions: int, flags: Sequence[str]) -> None:
        server = sandbox.serve("--partitions", str(partitions), *flags)
        self.port = server.port
        self.headers = {"authorization": basic("admin", PASSWORD)} if server.has_login else {}
        log = sandbox.folder / f"{server.port}.log"
        until(lambda: "\n  management " in log.read_text(), "the server has logged its addresses")
        (address,) = re.findall(r"\n  gRPC +(\S+)", log.read_text())
        channel = grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)])
        self.channel = sandbox.enter_context(channel)

    def rest(self, method: str, url: str, body: bytes | None, headers: dict[str, str]) -> Response:
        path = url.removeprefix(f"http://127.0.0.1:{self.port}")
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, TIMEOUT_S)) as connection:
            connection.request(method, path, body, self.headers | headers)
            response = connection.getresponse()
            content, kind = response.read(), response.headers.get_content_type()
        return Response(
            response.status, parse(content, kind), kind, response.headers["Location"], content
        )

    def post(self, path: str, body: object) -> Json:
        """A request of the test itself, which is not compared and has to succeed."""
        response = self.rest("POST", path, json.dumps(body).encode(), {"Content-Type": JSON})
        assert response.is_success(), f"POST {path}: {response.status} {response.body}"
        return response.body

    def advance_clock(self, offset_ms: int) -> None:
        """Returns when nothing is queued or due on any partition, or in transit between them."""
        self.post("/v2/clock/add", {"offset": f"PT{offset_ms / 1000}S"})

    def rpc(
        self,
        name: str,
        request: str,
        messages: int | None = None,
        when_open: Callable[[], None] | None = None,
    ) -> Response:
        """A stream of jobs is joined into one list, and cancelled after `messages`."""
        method = protos.methods()[name]
        message = json_format.Parse(request, GetMessageClass(method.input_type)())
        # A unary call is a stream of one response on the wire.
        call: Any = self.channel.unary_stream(f"/{method.containing_service.full_name}/{name}")
        stream = call(message.SerializeToString(), TIMEOUT_S, tuple(self.headers.items()))
        try:
            if when_open:
                stream.initial_metadata()
                when_open()
            replies = [
                json_format.MessageToDict(
                    GetMessageClass(method.output_type).FromString(it),
                    always_print_fields_with_no_presence=True,
                )
                for it in islice(stream, messages)
            ]
        except grpc.RpcError as error:
            return Response(error.code().name, error.details())
        finally:
            stream.cancel()
        if method.server_streaming:
            return Response("OK", {"jobs": [job for it in replies for job in it.get("jobs", [it])]})
        (reply,) = replies
        if name == "Search":
            reply["answer"] = json.loads(reply["answer"])
        return Response("OK", reply)


def parse(content: bytes, content_type: str) -> Json:
    if content and content_type in (JSON, "application/problem+json"):
        return json.loads(content)
    if content_type == "text/csv":
        table = csv.DictReader(io.StringIO(content.decode("utf-8-sig"), newline=""))
        return {"items": list(table), "columns": table.fieldnames}
    return content.decode("latin-1")

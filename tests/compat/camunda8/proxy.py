"""A proxy that reduces a Skep to the REST contract of one release of Camunda 8."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any
from urllib.parse import parse_qs

from contract import Contract, Schema
from servers import Response, Sandbox, Server
from traffic import Traffic

# Filters that earlier releases have only with plain values. The contract does not date operators.
PLAIN_BEFORE = {"/user-tasks/search": 10, "/incidents/search": 9}


@dataclass
class Exchange:
    """A request and its response, which a fault may change."""

    path: str
    query: Any
    authorization: str
    status: int
    # Parsed, if it is JSON.
    body: Any

    def keep(self, is_kept: Callable[[Any], bool]) -> None:
        """Removes results as if the source did not have them."""
        kept = [item for item in self.body["items"] if is_kept(item)]
        self.body["page"]["totalItems"] -= len(self.body["items"]) - len(kept)
        self.body["items"] = kept


def minor(version: object) -> int:
    return int(str(version).split(".")[1])


class Proxy:
    """Forwards only operations, request fields and response fields of Camunda 8.`release`."""

    def __init__(self, sandbox: Sandbox, known: Contract, source: Server, release: int) -> None:
        self.known, self.source, self.release = known, source, release
        self.routes = Traffic(known)
        self.fault: Callable[[Exchange], None] = lambda _: None
        self.reads: list[str] = []
        self.writes: list[str] = []
        proxy = self

        class Handler(BaseHTTPRequestHandler):
            def handle_one(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"] or 0))
                authorization = self.headers["Authorization"] or ""
                response = proxy.respond(self.command, self.path, body, authorization)
                if response.status == 0:
                    return
                self.send_response(response.status)
                self.send_header("Content-Type", response.content_type)
                self.send_header("Content-Length", str(len(response.body)))
                if response.status in (429, 503):
                    self.send_header("Retry-After", "0")
                self.end_headers()
                self.wfile.write(response.body)

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_one

            def log_message(self, format: str, *args: object) -> None:
                pass

        server = sandbox.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        sandbox.callback(server.shutdown)
        self.url = f"http://127.0.0.1:{server.server_port}"

    def respond(self, method: str, target: str, body: bytes, authorization: str) -> Response:
        path, _, parameters = target.removeprefix("/v2").partition("?")
        is_read = method == "GET" or method == "POST" and path.endswith("/search")
        (self.reads if is_read else self.writes).append(path)
        patterns = self.routes.patterns.items()
        name = next((name for name, it in patterns if it.fullmatch(f"{method} {path}")), "")
        operation = self.routes.operations.get(name)
        if not operation or minor(operation.get("x-added-in-version", "8.0")) > self.release:
            return Response(404, b"{}")
        query = json.loads(body or b"{}")
        if problems := self.objections(path, operation, query, set(parse_qs(parameters))):
            return Response(400, json.dumps({"detail": "; ".join(problems)}).encode())
        headers = {"Content-Type": "application/json"}
        if authorization and self.source.has_login:
            headers["Authorization"] = authorization
        response = self.source.send(method, target, body, headers)
        exchange = Exchange(path, query, authorization, response.status, response.body)
        if response.status == 200 and (schema := self.known.answer(operation)):
            exchange.body = self.reduced(json.loads(response.body), schema)
            if path == "/element-instances/wait-states/search":
                self.hide_wait_states(exchange)
        self.fault(exchange)
        if not isinstance(exchange.body, bytes):
            exchange.body = json.dumps(exchange.body, separators=(",", ":")).encode()
        return Response(exchange.status, exchange.body, response.content_type)

    def hide_wait_states(self, exchange: Exchange) -> None:
        """Camunda documents none for attached events, event sub-processes and gateways."""
        active = self.source.find("element-instances", state="ACTIVE")
        own = {(it["elementInstanceKey"], it["elementId"]) for it in active}
        exchange.keep(lambda it: (it["elementInstanceKey"], it["elementId"]) in own)

    def objections(self, path: str, operation: Schema, query: Any, names: set[str]) -> list[str]:
        problems = sorted(names - {it.get("name") for it in operation.get("parameters", [])})
        content = operation.get("requestBody", {}).get("content", {})
        schema = content.get("application/json", {}).get("schema")
        if schema and self.reduced(query, schema) != query:
            problems.append("it has fields that this release lacks")
        conditions = query.get("filter", {})
        has_operator = isinstance(conditions.get("processInstanceKey"), dict)
        if has_operator and self.release < PLAIN_BEFORE.get(path, 0):
            problems.append("processInstanceKey must be a key")
        if self.release < 10 and "SUSPENDED" in json.dumps(conditions.get("state")):
            problems.append("SUSPENDED is no state")
        return problems

    def fields(self, schema: Schema) -> dict[str, Schema]:
        """Those of an object in this release."""
        schema = self.known.resolve(schema)
        found: dict[str, Schema] = {}
        for part in schema.get("allOf", []) + schema.get("oneOf", []) + schema.get("anyOf", []):
            found |= self.fields(part)
        found |= schema.get("properties", {})
        for added in schema.get("x-properties-added-in-version", []):
            if minor(added.get("addedInVersion", "8.0")) > self.release:
                found.pop(added["propertyName"], None)
        return found

    def reduced(self, value: Any, schema: Schema) -> Any:
        """A value without what its schema does not describe."""
        schema = self.known.resolve(schema)
        if isinstance(value, list):
            return [self.reduced(item, schema.get("items", {})) for item in value]
        if not isinstance(value, dict):
            return value
        if fields := self.fields(schema):
            return {it: self.reduced(value[it], fields[it]) for it in value if it in fields}
        return None if schema.get("type") == "string" else value

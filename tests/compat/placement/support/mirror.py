"""Sends each request to two servers in lockstep, and compares their responses.

The reference has one partition. A scenario sees only its responses, and the subject gets each
request with its own keys. Both therefore act on the same entities, whatever the order of a list.
"""

import json
import re
from collections.abc import Callable, Sequence
from typing import Any
from urllib.parse import urlsplit

from servers import until

from support.comparison import EXACT_ORDER, Comparison
from support.coverage import Coverage
from support.known import Finding
from support.masking import Tokens
from support.node import JSON, Node, Response
from support.placer import ROUND_ROBIN, Placer

QUERY = re.compile(r"^GET |^Search$|/search$|/statistics/|/exports/")

# Its default order is that of the log, whose positions differ.
STEPS = "POST /v2/process-instances/{processInstanceKey}/steps/search"

# It is eventually consistent after a deletion or a migration.
VARIABLE_NAMES = "POST /v2/process-definitions/{processDefinitionKey}/variable-names/search"

PAGES_MAX = 1_000

# No scenario expects these, so it does not suffice that both servers agree on them.
SERVER_ERRORS = (500, "INTERNAL", "UNKNOWN", "DATA_LOSS")

# Sends a request to a node. The second argument rewrites keys for that node.
Request = Callable[[Node, Callable[[str], str]], Response]


class Mirror:
    def __init__(self, reference: Node, subject: Node, tokens: Tokens, coverage: Coverage) -> None:
        self.reference, self.subject = reference, subject
        self.tokens = tokens
        self.coverage = coverage
        self.placer: Placer | None = None
        self.is_steering = False
        # Names the part of the scenario in findings.
        self.step = ""
        self.findings: list[Finding] = []
        self.requests = 0

    def exchange(self, operation: str, request: Request, sort: Sequence[str] = ()) -> Response:
        """Each command gets its own millisecond, and its effects end before the next request."""
        is_command = not QUERY.search(operation)
        if self.placer and self.is_steering and operation in ROUND_ROBIN:
            self.placer.steer()
        responses = []
        for node, rewrite in ((self.reference, str), (self.subject, self.tokens.translate)):
            if is_command:
                node.advance_clock(1)
            responses.append(request(node, rewrite))
            if is_command:
                node.advance_clock(0)
        reference, subject = responses
        self.requests += 1
        assert reference.status not in SERVER_ERRORS, f"{operation}: {summary(reference)}"
        if reference.is_success() and subject.is_success():
            self.coverage.succeeded.add(operation)
        if self.placer:
            self.placer.observe(subject.body)
        comparison = Comparison(self.tokens, [EXACT_ORDER] if operation == STEPS else sort)
        if reference.status == subject.status:
            comparison.compare(reference.compared(), subject.compared())
        else:
            comparison.report(summary(reference), summary(subject), "status")
        self.findings += [Finding(self.step, operation, it) for it in comparison.differences]
        return reference

    def rest(self, method: str, url: str, body: bytes | None = None, **headers: str) -> Response:
        headers = {name.replace("_", "-"): value for name, value in headers.items()}

        def send(node: Node, rewrite: Callable[[str], str]) -> Response:
            content = body and rewrite(body.decode("latin-1")).encode("latin-1")
            return node.rest(method, rewrite(url), content, headers)

        operation = self.coverage.operation(method, urlsplit(url).path)
        if operation == VARIABLE_NAMES:
            return self.exchange(operation, self.converged(send), ["name"])
        is_search = QUERY.search(operation) and body and headers.get("Content-Type") == JSON
        return self.exchange(operation, send, sort_of(json.loads(body or "")) if is_search else [])

    def converged(self, request: Request) -> Request:
        """Polls until both servers list the same items, and replays these two responses."""
        responses: dict[Node, Response] = {}

        def agree() -> bool:
            for node, rewrite in ((self.reference, str), (self.subject, self.tokens.translate)):
                responses[node] = request(node, rewrite)
            reference, subject = (it.body.get("items") for it in responses.values())
            return bool(reference == subject)

        until(agree, "both servers list the same items")
        return lambda node, _: responses[node]

    def rpc(self, name: str, request: dict[str, Any]) -> Response:
        text = json.dumps(request)
        sort = sort_of(json.loads(request.get("query", "{}")))
        return self.exchange(name, lambda node, it: node.rpc(name, it(text)), sort)

    def stream_jobs(self, request: dict[str, Any], count: int, offset_ms: int) -> list[Any]:
        """Opens a job stream, moves the clock, and receives the jobs that this makes available."""
        name = "StreamActivatedJobs"

        def receive(node: Node, rewrite: Callable[[str], str]) -> Response:
            text = rewrite(json.dumps(request))
            return node.rpc(name, text, count, lambda: node.advance_clock(offset_ms))

        response = self.exchange(name, receive)
        assert response.is_success(), f"{name}: {response.status} {response.body}"
        return list(response.body["jobs"])

    def pages(self, path: str, body: dict[str, Any]) -> list[Any]:
        """Compares the rows of all pages: in key order, single pages have different rows."""

        def read(node: Node, rewrite: Callable[[str], str]) -> Response:
            request, items = json.loads(rewrite(json.dumps(body))), []
            for _ in range(PAGES_MAX):
                page = node.post(path, request)
                items += page["items"]
                if "page" in page and page["items"]:
                    request["page"]["after"] = page["page"]["endCursor"]
                elif page.get("next"):
                    request["after"] = page["next"]
                else:
                    return Response(200, {"items": items})
            raise AssertionError(f"{path} has more than {PAGES_MAX} pages")

        operation = self.coverage.operation("POST", path)
        return list(self.exchange(operation, read, sort_of(body)).body["items"])


def sort_of(search: dict[str, Any]) -> list[str]:
    return [it["field"] for it in search.get("sort", [])]


def summary(response: Response) -> str:
    if response.is_success():
        return str(response.status)
    body = response.body
    return f"{response.status} {body.get('detail', body) if isinstance(body, dict) else body}"

"""Stands in for the shop's API, and for a language model with scripted responses."""

import json
import re
import sys
from typing import Any
from urllib.parse import parse_qsl
from wsgiref.simple_server import make_server
from wsgiref.types import StartResponse, WSGIEnvironment

Json = dict[str, Any]


def call(tool: str, **arguments: str) -> Json:
    function = {"name": tool, "arguments": json.dumps(arguments)}
    return {"tool_calls": [{"id": f"call_{tool}", "type": "function", "function": function}]}


def next_turn(messages: list[Json]) -> Json:
    """It depends only on the conversation, so a repeated request gets the same response."""
    mail = next(json.loads(it["content"]) for it in messages if it["role"] == "user")
    order = re.search(r"\b[A-Z]-\d+\b", mail["text"] or "")
    if not order:
        return {"content": "Please send us the number of your order, such as A-1."}
    match [it["content"] for it in messages if it["role"] == "tool"]:
        case []:
            return call("find_order", orderId=order[0])
        case [found]:
            item = json.loads(found)["item"]
            return call("ask_colleague", question=f"Refund or replace the {item} of {order[0]}?")
        case [_, answer]:
            return call("open_ticket", action="replace" if "replac" in answer.lower() else "refund")
        case results:
            ticket = json.loads(results[-1])
            return {"content": f"We will {ticket['action']} {order[0]}; see {ticket['id']}."}


def application(request: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    length = int(request.get("CONTENT_LENGTH") or 0)
    body, status = json.loads(request["wsgi.input"].read(length) or "{}"), "200 OK"
    match request["PATH_INFO"]:
        case "/orders":
            response = dict(parse_qsl(request["QUERY_STRING"])) | {"item": "teapot"}
        case "/tickets":
            response = body | {"id": f"T-{request['HTTP_IDEMPOTENCY_KEY'][:8]}"}
        case "/v1/chat/completions":
            response = {"choices": [{"message": next_turn(body["messages"])}]}
        case _:
            response, status = {}, "404 Not Found"
    start_response(status, [("Content-Type", "application/json")])
    return [json.dumps(response).encode()]


if __name__ == "__main__":
    make_server("127.0.0.1", int(sys.argv[1]), application).serve_forever()

"""Requests and responses of the REST connector."""

from base64 import b64encode

import requests
from support import bpmn
from support.expect import DEADLINE, contains, equal
from werkzeug import Response

BYTES = bytes(range(256)) * 20
LATIN_XML = '<?xml version="1.0" encoding="ISO-8859-1"?><a>ü</a>'


def sent(world, body, media_type=None, variables=None, **settings):
    route = world.httpbin.route()
    task = bpmn.rest(route.url, "POST", body=body, headers={"Content-Type": media_type}, **settings)
    world.skep.run(task, **variables or {}).completed()
    return route.requests[0]


def check_methods(world):
    for method in ["get", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"]:
        route = world.httpbin.route()
        result = world.skep.call(route.url, method, body={"a": 1}).result()
        equal((result["status"], result["reason"]), (200, "OK"))
        body = b"" if method in ["get", "HEAD", "OPTIONS"] else b'{"a":1}'
        equal([(it.method, it.data) for it in route.requests], [(method.upper(), body)])


def check_headers_and_query(world):
    query = {"text": "a b&c=ü+", "list": [1, 2], "absent": None}
    url = f"{world.httpbin.url}/get?own=x%26y z"
    result = world.skep.call(url, queryParameters=query, headers={"X-Count": 3}).result()
    equal(result["body"]["args"], {"own": "x&y z", "text": query["text"], "list": ["1", "2"]})
    equal(result["body"]["headers"]["X-Count"], "3")
    for name in ["Content-Type", "content-type"]:
        equal(result["headers"][name], "application/json")


def check_response_header_in_the_spelling_of_the_model(world):
    route = world.httpbin.route(Response(status=204, headers={"OData-EntityId": "a"}))
    instance = world.skep.call(route.url, resultExpression="={id: headers.`OData-EntityId`}")
    equal(instance.completed()["id"], "a")


def check_json_keeps_its_values(world):
    data = {"text": 'ü😀"\n', "id": 2**53 + 1, "price": 0.1, "list": [None, True, {}], "empty": ""}
    task = bpmn.rest(
        f"{world.httpbin.url}/post", "POST", body="=data", resultExpression="={echo: body.json}"
    )
    equal(world.skep.run(task, data=data).completed()["echo"], data)


def check_request_bodies(world):
    equal(sent(world, {"a": None, "b": {"c": None}}, ignoreNullValues=True).json, {"b": {}})
    equal(sent(world, [1, 2]).json, [1, 2])
    equal(sent(world, LATIN_XML, "text/xml").data, LATIN_XML.encode("latin-1"))
    equal(sent(world, '<a b="c">ü\n</a>', "text/xml").data.decode(), '<a b="c">ü\n</a>')
    form = sent(world, {"a": "x &y", "b": 2}, "application/x-www-form-urlencoded").form
    equal(form.to_dict(), {"a": "x &y", "b": "2"})


def check_a_null_is_not_sent_as_an_empty_body(world):
    route = world.httpbin.route()
    task = bpmn.rest(route.url, "PUT", body='="Amount: " + total')
    contains(world.skep.run(task, total=5).incident(), "'body' is null")
    equal(route.requests, [])
    for body in ["=null", "=if false then 1 else (null)", '=""', None]:
        equal(sent(world, body).data, b"")
    world.skep.run(bpmn.rest(route.url, "POST"), body=None).completed()
    world.skep.call(route.url, body="=missing").completed()


def check_response_bodies(world):
    for response, expected in [
        (Response(status=204), None),
        (Response("<a/>", content_type="text/xml"), "<a/>"),
        (Response(b"\xfc", content_type="text/plain; charset=ISO-8859-1"), "ü"),
        (Response(LATIN_XML.encode("latin-1"), content_type="text/xml"), LATIN_XML),
        (Response("{broken", content_type="application/json"), "{broken"),
        (Response(iter([b"[1,", b"2]"]), content_type="application/hal+json"), [1, 2]),
    ]:
        equal(world.skep.call(world.httpbin.route(response).url).result()["body"], expected)


def check_compressed_response(world):
    for coding, flag in [("gzip", "gzipped"), ("deflate", "deflated")]:
        equal(world.skep.call(f"{world.httpbin.url}/{coding}").result()["body"][flag], True)


def check_oversized_responses_raise_an_incident(world):
    for megabytes, advice in [(17, "request less"), (5, "storeResponse")]:
        route = world.httpbin.route(Response(b"x" * (megabytes << 20)))
        contains(world.skep.call(route.url, retries=3).incident(), advice)
        equal(len(route.requests), 1)


def check_documents_in_requests(world):
    variables = {"file": world.skep.upload("März.png", BYTES, "image/png")}
    raw = sent(world, "=file", None, variables)
    equal((raw.data, raw.content_type), (BYTES, "image/png"))
    equal(sent(world, "={a: [file]}", None, variables).json, {"a": [b64encode(BYTES).decode()]})
    form = sent(world, '={note: "hi", scan: file}', "multipart/form-data", variables)
    scan = form.files["scan"]
    equal((form.form["note"], scan.filename, scan.mimetype), ("hi", "März.png", "image/png"))
    equal(scan.read(), BYTES)


def check_external_document(world):
    route = world.httpbin.route(Response(BYTES), Response(status=404))
    reference = {"camunda.document.type": "external", "url": route.url}
    equal(sent(world, reference).data, BYTES)
    missing = world.skep.call(f"{world.httpbin.url}/post", "POST", body=reference)
    equal(missing.error()["code"], "DOWNLOAD_FAILED")


def check_document_functions(world):
    file = world.skep.upload("a.json", b"[1]", "application/json")
    names = ["base64", "getText", "getJson", "createLink"]
    calls = ", ".join(f'{it}: {{"camunda.function.type": "{it}", params: [file]}}' for it in names)
    body = sent(world, f"={{{calls}}}", None, {"file": file}).json
    link = body.pop("createLink")
    equal(body, {"base64": "WzFd", "getText": "[1]", "getJson": [1]})
    assert link.startswith(f"{world.skep.url}/"), link
    equal(requests.get(link, timeout=DEADLINE).content, b"[1]")


def check_response_as_document(world):
    headers = {"Content-Disposition": 'attachment; filename="a.pdf"'}
    route = world.httpbin.route(Response(BYTES, headers=headers, content_type="application/pdf"))
    document = world.skep.call(route.url, storeResponse=True).result()["document"]
    equal(world.skep.download(document), BYTES)
    equal(document["metadata"]["fileName"], "a.pdf")
    equal(document["metadata"]["contentType"], "application/pdf")


def check_return_format(world):
    def call(content, choice, **more):
        route = world.httpbin.route(Response(content, content_type="text/plain"))
        inputs = bpmn.prefixed("documentReturnFormat", choice=choice, **more)
        return world.skep.call(route.url, **inputs)

    equal(call(b"[1]", "TEXT").result()["body"], "[1]")
    equal(call(b"M\xfcller", "TEXT", encoding="ISO-8859-1").result()["body"], "Müller")
    equal(call(b"12", "JSON").result()["body"], 12)
    equal(world.skep.download(call(b"[1]", "DOCUMENT").result()["document"]), b"[1]")
    contains(call(b"<html>", "JSON").incident(), "its response is not JSON")
    contains(call(b"[1]", "XML").incident(), "DOCUMENT, TEXT or JSON")


def check_url_from_a_cluster_variable(world):
    name = bpmn.unique()
    world.skep.api("POST", "cluster-variables/global", {"name": name, "value": world.httpbin.url})
    equal(world.skep.call(f'=camunda.vars.env.{name} + "/get"').result()["status"], 200)


def check_later_expression_reads_a_header_as_it_is_spelled(world):
    route = world.httpbin.route(Response(status=204, headers={"X-CSRF-Token": "t"}))
    second = world.httpbin.route()
    first = bpmn.rest(route.url, resultVariable="login")
    world.skep.run(
        first, bpmn.rest(second.url, "POST", body="=login.headers.`X-CSRF-Token`")
    ).completed()
    equal(second.requests[0].data, b"t")


def check_odata_key_and_query_options(world):
    url = f'="{world.httpbin.url}/anything/Parts(" + part + ")"'
    options = {"$filter": "Stock gt 0", "$top": 2}
    task = bpmn.rest(url, queryParameters=options, headers={"OData-Version": "4.0"})
    echo = world.skep.run(task, part="'P-7'").result()["body"]
    contains(echo["url"], "/Parts('P-7')?")
    equal((echo["args"], echo["headers"]["Odata-Version"]), (options | {"$top": "2"}, "4.0"))

"""Text that cannot be decoded never continues a process with replacement characters."""

from support import bpmn
from support.expect import contains, equal
from werkzeug import Response

LATIN_1 = '{"name": "Grüße", "id": 7}'.encode("latin-1")
JSON = "application/json"
CAUSE = "not valid text in its charset"


def check_rest_response(world):
    skep, route = world.skep, world.httpbin.route(Response(LATIN_1, content_type=JSON))
    contains(skep.call(route.url, retries=3).incident(), CAUSE)
    equal(len(route.requests), 1)
    as_text = {"documentReturnFormat.choice": "TEXT"}
    contains(skep.call(route.url, **as_text).incident(), CAUSE)
    named = skep.call(route.url, **as_text, **{"documentReturnFormat.encoding": "ISO-8859-1"})
    contains(named.result()["body"], "Grüße")
    intact = skep.call(route.url, resultVariable=None, resultExpression="={id: body.id}")
    equal(intact.completed()["id"], 7)


def check_a_header_in_latin_1(world):
    url = world.httpbin.route(Response("", headers={"X-Name": "Grüße"})).url
    equal(world.skep.call(url).result()["headers"]["x-name"], "Grüße")


def check_document_functions(world):
    skep, route = world.skep, world.httpbin.route()
    file = skep.upload("a.json", LATIN_1, JSON)
    for function in ["getText", "getJson"]:
        body = f'={{"camunda.function.type": "{function}", params: [file]}}'
        contains(skep.run(bpmn.rest(route.url, "POST", body=body), file=file).incident(), CAUSE)
    equal(route.requests, [])


def check_webhook(world):
    skep, body = world.skep, {"data": LATIN_1, "headers": {"Content-Type": JSON}}
    path, definition = skep.listen()
    contains(skep.deliver(path, 422, **body).text, CAUSE)
    contains(skep.deliver(f"{path}?name=Gr%FC", 422).text, CAUSE)
    equal(skep.instances(definition), [])
    path, _ = skep.listen(resultVariable="", resultExpression="={id: request.body.id}")
    equal(skep.trigger(path, **body).completed()["id"], 7)

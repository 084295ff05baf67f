"""What a webhook makes of a request."""

from concurrent.futures import ThreadPoolExecutor

import requests
from support import bpmn
from support.expect import DEADLINE, equal, status, until


def check_taken_path_or_missing_secret_is_not_served(world):
    skep = world.skep
    path, owner = skep.listen()

    def served(definition):
        return skep.api("GET", f"process-definitions/{definition}/connectors")["items"][0]

    for context, cause in [(path, "another process"), ("{{secrets.UNSET}}", "SECRET_UNSET")]:
        item = served(skep.deploy(bpmn.webhook(context)))
        assert not item["isServed"] and cause in item["advice"], item
    assert "isMisconfigured" not in served(owner)


def check_start_right_after_the_deployment(world):
    skep, path = world.skep, f"shop/{bpmn.unique()}"
    skep.deliver(path, 404)
    skep.deploy(bpmn.webhook(path, resultExpression="={n: request.body.n}"))
    headers = {"X-Event": "paid", "Cookie": "a=b"}
    variables = skep.trigger(path, json={"n": 1}, params={"q": "a ü"}, headers=headers).completed()
    request = variables["event"]["request"]
    equal((variables["n"], request["params"]), (1, {"q": "a ü"}))
    equal([request["headers"].get(it) for it in ["x-event", "cookie"]], ["paid", None])


def check_a_document_from_base64_in_the_body(world):
    skep = world.skep
    path, _ = skep.listen(resultExpression="={file: createDocument(request.body)}")
    file = skep.trigger(path, json={"data": "aGk=", "fileName": "a.pdf"}).completed()["file"]
    equal((skep.download(file), file["metadata"]["contentType"]), (b"hi", "application/pdf"))
    skep.deliver(path, 422, json={"data": "?"})


def check_an_unused_document_is_deleted(world):
    skep = world.skep
    expression = """={file: createDocument("aGk="),
        parts: {id: split(file.documentId, ""), hash: file.contentHash}}.parts"""
    variables = skep.trigger(skep.listen(resultExpression=expression)[0]).completed()
    url = f"{skep.url}/v2/documents/{''.join(variables['id'])}?contentHash={variables['hash']}"
    status(requests.get(url, timeout=DEADLINE), 404)


def check_an_imported_process_listens_from_its_resumption(world):
    skep, path, source = world.skep, bpmn.unique(), {"source": bpmn.unique()}
    xml = bpmn.process(bpmn.webhook(path), process_id=(process_id := bpmn.unique()))
    versions = [{"type": "PROCESS", "id": process_id, "version": 1}]
    deployment = {"resources": [{"name": "model.bpmn", "content": xml}], "versions": versions}
    skep.api("POST", "imports/deployments", source | {"deployment": deployment})
    skep.deliver(path, 404)
    skep.api("POST", "imports/resumption", source)
    skep.trigger(path).completed()


def check_methods_and_bodies(world):
    path, definition = world.skep.listen({"method": "post"})
    world.skep.deliver(path, 405, "GET")
    world.skep.deliver(path, 400, data="{", headers={"Content-Type": "application/json"})
    equal(world.skep.instances(definition), [])
    for body in [{"a": "b c", "list": ["1", "2"]}, "<a/>", {}]:
        equal(world.skep.trigger(path, data=body).completed()["event"]["request"]["body"], body)


def check_message_start_ignores_repeated_ids(world):
    skep = world.skep
    path, definition = skep.listen(name=bpmn.unique(), messageIdExpression="=request.body.id")
    with ThreadPoolExecutor(8) as pool:
        responses = list(pool.map(lambda it: skep.deliver(path, json={"id": it}), [1, 2] * 4))
    equal(sum("messageKey" in it.json() for it in responses), 2)
    until("both instances", lambda: len(skep.instances(definition)) >= 2)
    equal(
        sorted(
            it.completed()["event"]["request"]["body"]["id"] for it in skep.instances(definition)
        ),
        [1, 2],
    )


def check_catch_event_receive_task_and_boundary_event(world):
    skep = world.skep
    for kind, before in [
        ("intermediateCatchEvent", []),
        ("receiveTask", []),
        ("boundaryEvent", [bpmn.USER_TASK]),
    ]:
        path = bpmn.unique()
        definition = skep.deploy(*before, bpmn.webhook(path, kind))
        meant, other = skep.create(definition, key=1), skep.create(definition, key=2)
        skep.deliver(path, 422, json={})
        skep.deliver(path, json={"key": 1})
        equal(meant.completed()["event"]["request"]["body"], {"key": 1})
        skep.deliver(path, json={"key": "early"})
        skep.create(definition, key="early").completed()
        equal(other.get()["state"], "ACTIVE")


def check_activation_condition(world):
    for consumes, code in [(False, 422), (True, 200)]:
        path, definition = world.skep.listen(
            activationCondition="=request.body.n > 1", consumeUnmatchedEvents=consumes
        )
        for body in [{"n": 1}, {}]:
            world.skep.deliver(path, code, json=body)
        equal(world.skep.instances(definition), [])
        world.skep.trigger(path, json={"n": 2}).completed()


def check_conditions_choose_among_the_elements_of_a_path(world):
    skep, path = world.skep, bpmn.unique()
    skep.deploy(
        bpmn.webhook(path, activationCondition="=request.body.opens", resultExpression="={key: 1}"),
        bpmn.webhook(path, "intermediateCatchEvent", activationCondition="=request.body.closes"),
    )
    instance = skep.trigger(path, json={"opens": True})
    skep.deliver(path, 422, json={"opens": True, "closes": True, "key": 1})
    skep.deliver(path, json={"closes": True, "key": 1})
    instance.completed()


def check_response_expressions(world):
    skep = world.skep
    expression = """={statusCode: 201, body: correlation.processInstanceKey,
        headers: {"X-Echo": request.params.q, "Set-Cookie": "a=b"}}"""
    path, definition = skep.listen({"responseExpression": expression})
    response = skep.deliver(f"{path}?q=hi", 201)
    equal([response.text], [it.key for it in skep.instances(definition)])
    equal([response.headers.get(it) for it in ["X-Echo", "Set-Cookie"]], ["hi", None])
    assert "sandbox" in response.headers["Content-Security-Policy"]
    path, _ = skep.listen({"responseBodyExpression": "={old: true}"})
    equal(skep.deliver(path).json(), {"old": True})


def check_verification_starts_nothing(world):
    expression = "=if request.body.challenge != null then {body: request.body.challenge} else null"
    path, definition = world.skep.listen({"verificationExpression": expression})
    equal(world.skep.deliver(path, json={"challenge": "abc"}).text, "abc")
    equal(world.skep.instances(definition), [])
    world.skep.trigger(path).completed()


def check_verification_rejects_a_request_with_its_own_status_and_headers(world):
    refusal = '{statusCode: 412, headers: {"X-Needs": "sku"}, body: {ok: false}}'
    expression = f"=if request.body.item.sku = null then {refusal} else null"
    path, definition = world.skep.listen({"verificationExpression": expression})
    response = world.skep.deliver(path, 412, json={"item": {}})
    equal((response.headers["X-Needs"], response.json()), ("sku", {"ok": False}))
    equal(world.skep.instances(definition), [])


def check_xml_is_text_and_correlates_by_a_header(world):
    skep, path, xml = world.skep, bpmn.unique(), {"Content-Type": "application/xml"}
    inbound = {"responseExpression": '={headers: {"Content-Type": "text/xml"}, body: "<ok/>"}'}
    key = "=request.headers.`x-order`"
    element = bpmn.webhook(path, "receiveTask", inbound=inbound, correlationKeyExpression=key)
    instance = skep.run(element, key="A-1")
    response = skep.deliver(path, data="<paid/>", headers=xml | {"X-Order": "A-1"})
    equal((response.text, response.headers["Content-Type"]), ("<ok/>", "text/xml"))
    equal(instance.completed()["event"]["request"]["body"], "<paid/>")


def check_correlation_of_each_element_and_response_mode(world):
    for name, is_synchronous, expected in [
        (None, False, {"processInstanceKey"}),
        (None, True, {"processInstanceKey", "variables"}),
        (bpmn.unique(), False, {"messageKey"}),
        (bpmn.unique(), True, {"messageKey", "processInstanceKey"}),
    ]:
        inbound = {"responseExpression": "={body: correlation}"}
        path, _ = world.skep.listen(inbound, name=name, synchronousResponse=is_synchronous)
        equal(set(world.skep.deliver(path).json()), expected | {"tenantId"})


def check_synchronous_response(world):
    skep, start, catch = world.skep, bpmn.unique(), bpmn.unique()
    skep.deploy(
        bpmn.webhook(start, synchronousResponse=True), bpmn.rest(f"{world.httpbin.url}/get")
    )
    equal(skep.deliver(start).json()["variables"]["result"]["status"], 200)
    skep.deploy(bpmn.webhook(catch, "intermediateCatchEvent", synchronousResponse=True))
    skep.deliver(catch, 404, json={"key": "nobody"})


def check_multipart_files_become_documents(world):
    (path, _), content = world.skep.listen(), bytes(range(256)) * 20_000
    files = {"scan": ("a.png", content, "image/png")}
    event = world.skep.trigger(path, data={"note": "hi"}, files=files).completed()["event"]
    (document,) = event["documents"]
    equal((event["request"]["body"], document["metadata"]["fileName"]), ({"note": "hi"}, "a.png"))
    equal(world.skep.download(document), content)
    path, _ = world.skep.listen({"responseExpression": "={body: documents}"})
    (document,) = world.skep.deliver(path, files={"note": b"hi"}).json()
    equal(world.skep.download(document), b"hi")


def check_limits(world):
    (path, definition), megabyte = world.skep.listen(), b"x" * 2**20
    world.skep.deliver(path, 413, data=megabyte * 11)
    world.skep.deliver(path, 413, data=iter([megabyte] * 11))
    world.skep.deliver(path, 413, json=[0] * 250_001)
    # Small enough for a request, too large for variables.
    world.skep.deliver(path, 413, data=megabyte * 5)
    world.skep.deliver(path, 413, files={str(it): b"x" for it in range(101)})
    equal(world.skep.instances(definition), [])


def check_new_version_takes_over_at_once(world):
    skep, old, new = world.skep, bpmn.unique(), bpmn.unique()
    for version, path in enumerate([old, old, new]):
        skep.deploy(bpmn.webhook(path, resultExpression={"version": version}), process_id=old)
        equal(skep.trigger(path).completed()["version"], version)
    skep.deliver(old, 404)


def check_old_version_listens_while_an_instance_waits(world):
    skep, path = world.skep, bpmn.unique()
    instance = skep.create(skep.deploy(bpmn.webhook(path, "receiveTask"), process_id=path), key=1)
    instance.first("message-subscriptions")
    skep.deploy(bpmn.USER_TASK, process_id=path)
    skep.deliver(path, json={"key": 1})
    instance.completed()
    skep.deliver(path, 404, json={"key": 1})


def check_oldest_process_owns_a_path_until_it_is_deleted(world):
    path, first = world.skep.listen()
    second = world.skep.deploy(bpmn.webhook(path))
    for owner in [first, second]:
        instance = world.skep.trigger(path)
        instance.completed()
        equal(instance.get()["processDefinitionKey"], owner)
        world.skep.api("POST", f"resources/{owner}/deletion", {})
    world.skep.deliver(path, 404)


def check_a_form_is_read_in_its_charset(world):
    path, _ = world.skep.listen()
    form = "application/x-www-form-urlencoded"
    latin = {
        "data": "name=M%FCller+%2B",
        "headers": {"Content-Type": form + "; charset=ISO-8859-1"},
    }
    event = world.skep.trigger(path, **latin).completed()["event"]
    equal(event["request"]["body"], {"name": "Müller +"})
    world.skep.deliver(path, 400, data="name=M%FCller", headers={"Content-Type": form})

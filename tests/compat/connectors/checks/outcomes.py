"""Result and error expressions, retries and timeouts."""

from support import bpmn
from support.expect import contains, equal, until
from support.httpbin_server import reply
from support.skep import Skep


def check_result_mapping(world):
    url = world.httpbin.route(reply({"n": 2})).url
    expression = "={double: response.body.n * 2, bare: body.n, hidden: own}"
    variables = world.skep.run(bpmn.rest(url, resultExpression=expression), own=1).completed()
    equal([variables[it] for it in ["double", "bare", "hidden"]], [4, 2, None])
    equal(variables["result"]["body"], {"n": 2})
    equal(set(world.skep.call(url, resultVariable=None).completed()), {"url", "method"})


def check_bpmn_error_after_failure_and_after_success(world):
    for code, condition, body in [
        (404, 'error.code = "404"', "error.variables.response.body"),
        (200, "response.body.why != null", "response.body"),
    ]:
        route = world.httpbin.route(reply({"why": "sold"}, code))
        expression = f'=if {condition} then bpmnError("GONE", "gone", {body}) else null'
        task = bpmn.rest(route.url, errorExpression=expression, retries=3)
        instance = world.skep.run(task, bpmn.error_boundary("GONE"))
        equal((instance.completed()["why"], len(route.requests)), ("sold", 1))
        assert instance.has_passed("step2")


def check_error_expression_tests_for_an_error_and_reads_mapped_variables(world):
    expression = """=if is defined(error) then bpmnError(error.code)
        else if result.status = 202 then bpmnError("202") else null"""
    for code in ["410", "202", "200"]:
        task = bpmn.rest(f"{world.httpbin.url}/status/{code}", errorExpression=expression)
        instance = world.skep.run(task, bpmn.error_boundary(code))
        instance.completed()
        equal(instance.has_passed("caught"), code != "200")


def check_ignore_error(world):
    instance = world.skep.call(
        f"{world.httpbin.url}/status/409", errorExpression="=ignoreError({code: error.code})"
    )
    equal(instance.completed()["code"], "409")


def check_job_error(world):
    route = world.httpbin.route()
    expression = '=jobError("not ready", {}, job.retries - 1, duration("PT0.1S"))'
    equal(world.skep.call(route.url, errorExpression=expression, retries=2).incident(), "not ready")
    equal(len(route.requests), 2)


def check_retries_and_resolution_keep_the_idempotency_key(world):
    route = world.httpbin.route(*[reply({"why": "busy"}, 409)] * 3, reply({}))
    instance = world.skep.call(route.url, retries=3, headers='={"Idempotency-Key": uuid()}')
    error = instance.error()
    equal((error["code"], error["message"], len(route.requests)), ("409", "Conflict", 3))
    equal(error["variables"]["response"]["body"], {"why": "busy"})
    instance.resolve()
    instance.completed()
    equal(len({it.headers["Idempotency-Key"] for it in route.requests}), 1)


def check_backoff(world):
    start, minute = 2_000_000_000_000, 60_000
    with Skep(world.workspace, "--virtual-time", allow=[world.httpbin]) as skep:
        # Without a backoff of its own, a job still pauses after a server error.
        for backoff, early, late in [("PT1H", 59 * minute, 61 * minute), (None, 4_000, 6_000)]:
            skep.api("PUT", "clock", {"timestamp": start})
            route = world.httpbin.route(reply({}, 500), reply({}))
            instance = skep.call(route.url, retries=2, retryBackoff=backoff)
            instance.first("variables", name="error")
            skep.api("PUT", "clock", {"timestamp": start + early})
            # A job that was due would be activated before this one.
            skep.call(f"{world.httpbin.url}/get").completed()
            equal(len(route.requests), 1)
            start += late
            skep.api("PUT", "clock", {"timestamp": start})
            instance.completed()


def check_a_rate_limit_is_awaited_without_a_retry(world):
    start, minute = 2_000_000_000_000, 60_000
    limited = reply({}, 429)
    limited.headers["Retry-After"] = "120"
    api, issuer, file = (world.httpbin.route(limited, reply({"access_token": "a"})) for _ in "abc")
    oauth = bpmn.authentication(
        "oauth-client-credentials-flow",
        oauthTokenEndpoint=issuer.url,
        clientId="a",
        clientSecret="b",
    )
    document = {"camunda.document.type": "external", "url": file.url}
    with Skep(world.workspace, "--virtual-time", allow=[world.httpbin]) as skep:
        skep.api("PUT", "clock", {"timestamp": start})
        url = f"{world.httpbin.url}/anything"
        calls = [skep.call(api.url), skep.call(url, **oauth), skep.call(url, "PUT", body=document)]
        until("the failures", lambda: all("error" in it.variables() for it in calls))
        skep.api("PUT", "clock", {"timestamp": start + minute})
        # A job that was due would be activated before this one.
        skep.call(url).completed()
        equal([len(it.requests) for it in [api, issuer, file]], [1, 1, 1])
        skep.api("PUT", "clock", {"timestamp": start + 3 * minute})
        for instance in calls:
            instance.completed()


def check_backoff_function(world):
    route = world.httpbin.route(reply({}, 503), reply({}))
    retry = 'jobError("busy", {}, job.retries - 1, backoff(3 - job.retries))'
    expression = f'=if error.code = "503" then {retry} else null'
    world.skep.call(route.url, errorExpression=expression, retries=2).completed()
    equal(len(route.requests), 2)


def check_documents_from_a_part_of_the_response(world):
    skep = world.skep
    files = [{"data": "aGk=", "name": "a.txt"}, {"content": "AP8="}]
    url = world.httpbin.route(reply({"files": files})).url
    expression = "={files: for it in body.files return createDocument(it)}"
    named, unnamed = skep.call(url, resultExpression=expression).completed()["files"]
    equal([skep.download(it) for it in [named, unnamed]], [b"hi", b"\0\xff"])
    equal([named["metadata"][it] for it in ["fileName", "contentType"]], ["a.txt", "text/plain"])

    url = world.httpbin.route(reply(files[0], 422)).url
    expression = '=bpmnError("E", "", {report: createDocument(error.variables.response.body)})'
    instance = skep.run(bpmn.rest(url, errorExpression=expression), bpmn.error_boundary("E"))
    equal(skep.download(instance.completed()["report"]), b"hi")

    url = world.httpbin.route(reply({})).url
    instance = skep.call(url, resultExpression="={file: createDocument(body.missing)}")
    contains(instance.incident(), "createDocument needs base64 text")


def check_timeout_and_refused_connection(world):
    route = world.httpbin.route(held=True)
    equal(world.skep.call(route.url, readTimeoutInSeconds=1).error()["code"], "408")
    equal(world.skep.call(f"http://{world.refusing}/").error()["code"], "408")


def check_mistakes_raise_an_incident_without_a_call(world):
    route = world.httpbin.route()
    for name, value in [
        ("url", "=missing"),
        ("url", "no scheme"),
        ("method", "FETCH"),
        ("headers", "=1"),
        ("authentication.type", "magic"),
        ("readTimeoutInSeconds", "soon"),
        ("resultExpression", "={a:"),
        ("errorExpression", "=bpmnError("),
        ("retryBackoff", "later"),
    ]:
        settings = {"url": route.url, "retries": 3, "retryBackoff": "PT1H", name: value}
        contains(world.skep.call(**settings).incident(), name)
    equal(route.requests, [])

"""Where secrets go, and where they must not."""

from base64 import b64encode

import requests
from support import bpmn
from support.expect import DEADLINE, contains, equal, until
from support.httpbin_server import reply
from support.skep import Skep
from support.world import TOKEN

SECRET = "{{secrets.TOKEN}}"


def check_spellings_and_unchanged_result(world):
    route = world.httpbin.route()
    body = {"a": ["<{{ secrets.TOKEN }}>"], "old": "secrets.TOKEN"}
    body["prose"] = prose = "Renew secrets.TOKEN soon"
    echo = world.skep.call(route.url, "POST", body=body, queryParameters={"q": SECRET}).result()[
        "body"
    ]
    equal(route.requests[0].json, {"a": [f"<{TOKEN}>"], "old": TOKEN, "prose": prose})
    equal(echo["json"], route.requests[0].json)
    equal(echo["args"], {"q": TOKEN})


def check_placeholder_in_process_data_is_not_replaced(world):
    route = world.httpbin.route()
    task = bpmn.rest(route.url, "POST", body=f'={{own: "{SECRET}", note: note}}')
    world.skep.run(task, note=SECRET).completed()
    world.skep.run(bpmn.rest(route.url, "POST"), body=[SECRET]).completed()
    mixed = bpmn.rest(route.url, "POST", body=f'="{SECRET}" + note')
    contains(world.skep.run(mixed, note=SECRET).incident(), "more secret placeholders")
    equal([it.json for it in route.requests], [{"own": TOKEN, "note": SECRET}, [SECRET]])


def check_process_data_neither_steers_a_secret_nor_calls_a_function(world):
    route = world.httpbin.route()
    task = bpmn.rest(route.url, "POST", headers={"Key": SECRET})
    world.skep.run(task, queryParameters={"a": 1}).completed()
    function = {"camunda.function.type": "base64", "params": ["a"]}
    contains(world.skep.run(task, body=function).incident(), "does not spell out")
    equal([it.query_string for it in route.requests], [b""])


def check_secret_file_is_added_and_rotated(world):
    route, headers = world.httpbin.route(), {"Key": "{{secrets.LATE}}"}
    instance = world.skep.call(route.url, headers=headers)
    contains(instance.incident(), "SECRET_LATE")
    (world.secrets / "LATE").write_text("first-value\n")
    instance.resolve()
    instance.completed()
    (world.secrets / "LATE").write_text("second-value\n")
    world.skep.call(route.url, headers=headers).completed()
    equal([it.headers["Key"] for it in route.requests], ["first-value", "second-value"])


def check_secret_in_a_webhook_path_is_rotated(world):
    folder = world.workspace.folder()
    (folder / "PATH").write_text("first-path")
    # On the shared server, the deployments of other checks would refresh the paths.
    with Skep(world.workspace, f"--connectors-secrets-dir={folder}", allow=[]) as skep:
        skep.deploy(bpmn.webhook("{{secrets.PATH}}"))
        skep.trigger("first-path")
        (folder / "PATH").write_text("second-path")
        url = f"{skep.url}/inbound/second-path"
        until("the new path", lambda: requests.post(url, timeout=DEADLINE).ok)
        skep.deliver("first-path", 404)


def check_grants_follow_the_expression(world):
    for body, expected in [
        ('={a: "key " + helper, b: note}', {"a": f"key {TOKEN}", "b": SECRET}),
        (f'={{a: "{SECRET}", b: a}}', {"a": TOKEN, "b": TOKEN}),
        (f'={{a: if note = null then "none" else "{SECRET}"}}', {"a": TOKEN}),
        (f'={{a: "" /* helper {SECRET} */ + note}}', {"a": SECRET}),
    ]:
        route = world.httpbin.route()
        task = bpmn.rest(route.url, "POST", helper=SECRET, body=body)
        world.skep.run(task, note=SECRET).completed()
        equal((body, route.requests[0].json), (body, expected))


def check_tenants(world):
    secrets = {"TOKEN": "of-default", "red__TOKEN": "of-red"}
    with Skep(
        world.workspace,
        "--multi-tenancy",
        allow=[world.httpbin],
        secrets=secrets,
        password=bpmn.unique(),
    ) as skep:
        for tenant in ["red", "blue"]:
            skep.api("POST", "tenants", {"tenantId": tenant, "name": tenant})
            skep.api("PUT", f"tenants/{tenant}/users/admin")
        route = world.httpbin.route()
        task = bpmn.rest(route.url, headers={"Key": SECRET})
        inbound = bpmn.prefixed("auth", type="BASIC", username="shop", password=SECRET)
        for tenant in ["<default>", "red", "blue"]:
            skep.deploy(bpmn.webhook("order", inbound=inbound), task, tenant=tenant)
        skep.trigger("order", auth=("shop", "of-default")).completed()
        skep.trigger("@red/order", auth=("shop", "of-red")).completed()
        skep.deliver("@red/order", 401, auth=("shop", "of-default"))
        skep.deliver("@blue/order", 500, auth=("shop", "of-default"))
        contains(skep.run(task, tenant="blue").incident(), "SECRET_blue__TOKEN")
        equal([it.headers["Key"] for it in route.requests], ["of-default", "of-red"])
        send = bpmn.task(bpmn.SEND_MESSAGE, messageName="hello")
        equal(skep.run(send, tenant="red").result()["tenantId"], "red")


def check_secret_is_in_no_variable_incident_log_or_file(world):
    secret, access_token, control = bpmn.unique(), bpmn.unique(), bpmn.unique()
    echo = f"{world.httpbin.url}/anything/{SECRET}"
    rejecting = world.httpbin.route(reply({"error": f"bad key {secret}"}, 401)).url
    issuer = world.httpbin.route(reply({"access_token": access_token})).url

    def oauth(url):
        return bpmn.authentication(
            "oauth-client-credentials-flow",
            oauthTokenEndpoint=url,
            clientId="a",
            clientSecret=SECRET,
        )

    with Skep(
        world.workspace,
        "--log-level=trace",
        allow=[world.httpbin, world.refusing],
        secrets={"TOKEN": secret},
        durable=True,
    ) as skep:
        skep.call(world.httpbin.route(reply(control)).url).completed()
        basic = bpmn.authentication("basic", username="a", password=SECRET)
        for login in [basic, oauth(issuer)]:
            skep.call(echo, resultVariable=None, **login).completed()
            skep.call(echo, errorExpression='=jobError("no", body.headers)', **login).incident()
        skep.call(echo, **oauth(rejecting)).incident()
        skep.call(echo, errorExpression="=jobError(body.url)").incident()
        for url in [f"{rejecting}?key={SECRET}", f"http://{world.refusing}/{SECRET}", SECRET]:
            skep.call(url).incident()
        path, _ = skep.listen(bpmn.prefixed("auth", type="BASIC", username="a", password=SECRET))
        skep.trigger(path, auth=("a", secret)).completed()
        key = {"type": "APIKEY", "apiKey": SECRET, "apiKeyLocator": "=request.params.key"}
        path, _ = skep.listen(bpmn.prefixed("auth", **key))
        skep.trigger(path, params={"key": secret}).completed()

        forbidden = [secret.encode(), access_token.encode(), b64encode(f"a:{secret}".encode())]
        for entity in ["variables", "incidents", "jobs"]:
            for item in skep.search(entity):
                assert not any(it.decode() in str(item) for it in forbidden), item
        skep.process.crash()
        has_control = False
        for file in [skep.process.output, *(it for it in skep.data.rglob("*") if it.is_file())]:
            content = file.read_bytes()
            assert not any(it in content for it in forbidden), f"{file} has a secret"
            has_control |= control.encode() in content
        assert has_control, "the search cannot find even an ordinary response in the files"

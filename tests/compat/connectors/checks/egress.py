"""Redirects, the allowlist and the concurrency limit. Every denied target is a server of ours."""

from support import bpmn
from support.expect import contains, equal
from support.httpbin_server import Httpbin
from support.skep import Skep


def redirect(base, target, code=302):
    return f"{base}/redirect-to?url={target}&status_code={code}"


def check_redirects(world):
    skep, base = world.skep, world.httpbin.url
    equal(skep.call(f"{base}/redirect/2").result()["status"], 302)
    equal(skep.call(f"{base}/redirect/2", followRedirects=True).result()["status"], 200)
    contains(skep.call(f"{base}/redirect/50", followRedirects=True).incident(), "redirects")
    for code, expected in [(303, ("GET", None)), (307, ("POST", [1]))]:
        url = redirect(base, "/anything", code)
        echo = skep.call(url, "POST", body=[1], followRedirects=True).result()["body"]
        equal((echo["method"], echo["json"]), expected)


def check_credentials_stay_with_their_origin(world):
    inputs = bpmn.authentication("bearer", token="a") | {"headers": {"Key": "{{secrets.TOKEN}}"}}
    for server, expected in [(world.httpbin, True), (world.other_origin, False)]:
        route = server.route()
        url = redirect(world.httpbin.url, route.url)
        world.skep.call(url, followRedirects=True, **inputs).completed()
        equal([it in route.requests[0].headers for it in ["Authorization", "Key"]], [expected] * 2)


def check_redirect_may_not_drop_tls(world):
    route = world.httpbin.route()
    url = redirect(f"https://localhost:{world.nginx.trusted}", route.url)
    contains(world.skep.call(url, followRedirects=True).incident(), "without TLS")
    equal(route.requests, [])


def check_unlisted_server_sees_no_connection(world):
    skep, allowed, denied = world.skep, world.httpbin.url, Httpbin()
    oauth = bpmn.authentication(
        "oauth-client-credentials-flow",
        oauthTokenEndpoint=denied.url,
        clientId="a",
        clientSecret="b",
    )
    for instance in [
        skep.call(denied.url),
        skep.call(f"http://{world.httpbin.address}@{denied.address}/"),
        skep.call(redirect(allowed, denied.url), followRedirects=True),
        skep.call(allowed, "POST", body={"camunda.document.type": "external", "url": denied.url}),
        skep.call(allowed, **oauth),
    ]:
        contains(instance.incident(), "--connectors-allow")
    equal(denied.connections, 0)


def check_neither_the_default_nor_a_wildcard_allows_loopback(world):
    denied = Httpbin()
    for allow in [[], ["*"]]:
        with Skep(world.workspace, allow=allow) as skep:
            # With the wildcard, the name passes and its address does not.
            for host in ["127.0.0.1", "localhost", "[::ffff:127.0.0.1]"]:
                contains(
                    skep.call(f"http://{host}:{denied.port}/").incident(), "--connectors-allow"
                )
    equal(denied.connections, 0)


def check_slow_endpoint_delays_no_other(world):
    slow, fast = world.httpbin.route(held=True), world.other_origin.route()
    allow = [world.httpbin, world.other_origin]
    with Skep(world.workspace, "--connectors-concurrency=4", allow=allow) as skep:
        definition = skep.deploy(bpmn.rest(slow.url, readTimeoutInSeconds=0))
        waiting = [skep.create(definition) for _ in range(6)]
        slow.received(2)
        skep.call(fast.url).completed()
        equal(len(slow.requests), 2)
        slow.release()
        for instance in waiting:
            instance.completed()
        equal(len(slow.requests), 6)

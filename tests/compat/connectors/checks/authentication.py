"""Credentials and TLS of outbound calls."""

from urllib.parse import unquote_plus

from support.bpmn import REST, authentication, prefixed, task, unique
from support.expect import contains, equal
from support.httpbin_server import reply
from support.world import TOKEN

SECRET = "{{secrets.TOKEN}}"


def sent(world, inputs):
    route = world.httpbin.route()
    world.skep.call(route.url, **inputs).completed()
    return route.requests[0]


def oauth(issuer, kind="oauth-client-credentials-flow", **entries):
    return authentication(
        kind, oauthTokenEndpoint=issuer.url, clientId="shop", clientSecret=SECRET, **entries
    )


def token(value, **fields):
    return reply({"access_token": value, "expires_in": 3600} | fields)


def check_reusable_credential(world):
    route, name = world.httpbin.route(), unique()
    value = {"authentication": {"type": "bearer", "token": "abc"}, "url": route.url}
    world.skep.api("POST", "cluster-variables/global", {"name": name, "value": value})
    bound = {"authenticationConfiguration": f"=camunda.vars.env.{name}"}
    world.skep.run(task(REST, method="GET", **bound)).completed()
    below, other = world.httpbin.route(), world.other_origin.route()
    world.skep.call(below.url, **bound).completed()
    contains(world.skep.call(other.url, **bound).incident(), "host and port of its own URL")
    equal((below.requests[0].headers["Authorization"], other.requests), ("Bearer abc", []))
    item = f'="{route.url}/" + absent'
    contains(world.skep.call(item, "DELETE", **bound).incident(), "'url' is null")
    missing = world.skep.call(route.url, authenticationConfiguration="=camunda.vars.env.absent")
    contains(missing.incident(), "'authenticationConfiguration' is null")
    world.skep.call(route.url, authenticationConfiguration="=null").completed()
    equal([it.headers.get("Authorization") for it in route.requests], ["Bearer abc", None])


def check_a_variable_does_not_replace_the_mapped_authentication(world):
    route = world.httpbin.route()
    own = task(REST, url=route.url, method="GET", **authentication("bearer", token="model"))
    other = {"authentication": {"type": "bearer", "token": "variable"}}
    world.skep.run(own, authenticationConfiguration=other).completed()
    equal([it.headers["Authorization"] for it in route.requests], ["Bearer model"])


def check_a_variable_that_hides_cluster_variables_does_not_redirect_a_secret(world):
    own, other, name = world.httpbin.route(), world.httpbin.route(), unique()
    value = {"authentication": {"type": "noAuth"}, "url": own.url}
    world.skep.api("POST", "cluster-variables/global", {"name": name, "value": value})
    hiding = {"vars": {"env": {name: value | {"url": other.url}}}}
    secret = {"method": "GET", "headers": f'={{key: "{SECRET}"}}'}
    for target, member in [("authenticationConfiguration", ""), ("url", ".url")]:
        element = task(REST, **secret, **{target: f"=camunda.vars.env.{name}{member}"})
        contains(world.skep.run(element, camunda=hiding).incident(), "hides the cluster variables")
    world.skep.run(task(REST, url=own.url, **secret), camunda=hiding).completed()
    equal(([it.headers["key"] for it in own.requests], other.requests), ([TOKEN], []))


def check_basic(world):
    url = f"{world.httpbin.url}/basic-auth/ann/007"
    right, wrong = (authentication("basic", username="ann", password=it) for it in ["007", "7"])
    equal(world.skep.call(url, **right).result()["body"]["user"], "ann")
    equal(world.skep.call(url, **wrong).error()["code"], "401")


def check_none_bearer_and_api_key(world):
    equal(sent(world, authentication("noAuth")).authorization, None)
    bearer = sent(world, authentication("bearer", token=SECRET))
    equal(bearer.headers["Authorization"], f"Bearer {TOKEN}")
    for location, part in [("headers", "headers"), ("query", "args")]:
        inputs = authentication("apiKey", apiKeyLocation=location, name="Key", value=SECRET)
        equal(getattr(sent(world, inputs), part)["Key"], TOKEN)


def check_oauth_token_is_cached(world):
    issuer = world.httpbin.route(token("first-token"))
    inputs = oauth(issuer, clientAuthentication="basicAuthHeader", scopes="a b", audience="api")
    for _ in range(2):
        equal(sent(world, inputs).authorization.token, "first-token")
    (request,) = issuer.requests
    equal(unquote_plus(request.authorization.password), TOKEN)
    equal(
        request.form.to_dict(),
        {"grant_type": "client_credentials", "scope": "a b", "audience": "api"},
    )


def check_revoked_oauth_token_is_replaced_without_a_retry(world):
    issuer = world.httpbin.route(token("first-token"), token("second-token"))
    inputs = oauth(issuer, clientAuthentication="credentialsBody")
    sent(world, inputs)
    api = world.httpbin.route(reply({}, 401), reply({}))
    world.skep.call(api.url, **inputs).completed()
    equal([it.authorization.token for it in api.requests], ["first-token", "second-token"])
    equal(issuer.requests[0].form["client_secret"], TOKEN)


def check_oauth_refresh_token_rotates(world):
    issuer = world.httpbin.route(token("expired", expires_in=0, refresh_token="next"), token("new"))
    inputs = oauth(issuer, "oauth-refresh-token", refreshToken="initial")
    equal([sent(world, inputs).authorization.token for _ in range(2)], ["expired", "new"])
    equal([it.form["refresh_token"] for it in issuer.requests], ["initial", "next"])


def check_oauth_failure(world):
    issuer, api = (
        world.httpbin.route(reply({"error": "invalid_client"}, 401)),
        world.httpbin.route(),
    )
    error = world.skep.call(api.url, **oauth(issuer)).error()
    equal((error["code"], api.requests), ("OAUTH_FAILED", []))
    contains(error["message"], "invalid_client")


def check_tls_verifies_the_issuer_and_the_name(world):
    skep, nginx = world.skep, world.nginx
    skep.call(f"https://localhost:{nginx.trusted}/get").completed()
    contains(skep.call(f"https://127.0.0.1:{nginx.trusted}/get").incident(), "certificate")
    private = f"https://localhost:{nginx.private}/get"
    skep.call(
        private, **prefixed("clientTls", trustedCertificate=nginx.pem("other.pem"))
    ).completed()
    contains(skep.call(private).incident(), "--connectors-ca-file")


def check_client_certificate_is_not_shared_with_other_calls(world):
    url = f"https://localhost:{world.nginx.mutual}/headers"
    inputs = prefixed(
        "clientTls",
        clientCertificate=world.nginx.pem("client.pem"),
        clientPrivateKey="{{secrets.CLIENT_KEY}}",
    )
    equal(world.skep.call(url, **inputs).result()["body"]["headers"]["Client-Name"], "CN=client")
    equal(world.skep.call(url).error()["code"], "400")


def check_credentials_without_a_type_are_not_dropped(world):
    route = world.httpbin.route()
    instance = world.skep.call(route.url, **{"authentication.token": "a"})
    assert "authentication.type" in instance.incident()
    assert "skep update retries" in world.skep.cli("show", instance.key)
    equal(route.requests, [])

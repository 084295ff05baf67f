"""Signatures and credentials of webhooks."""

import time
from base64 import b64encode

from support.bpmn import prefixed, unique, webhook
from support.expect import equal
from support.httpbin_server import Httpbin, reply
from support.openssl import TokenSigner, hmac
from support.world import TOKEN

SECRET = "{{secrets.TOKEN}}"
HMAC = {"shouldValidateHmac": "enabled", "hmacSecret": SECRET, "hmacHeader": "Signature"}
BODY = '{ "n":  1 }'


def signed(text, key=TOKEN):
    return {"Signature": hmac(key, text).hex()}


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def jwt(url, **settings):
    return {"auth.type": "JWT"} | prefixed("auth.jwt", jwkUrl=url, **settings)


def check_hmac_algorithms_and_encodings(world):
    for bits in [1, 256, 512]:
        path, _ = world.skep.listen(HMAC | {"hmacAlgorithm": f"sha_{bits}"})
        digest = hmac(TOKEN, BODY, f"sha{bits}")
        for signature in [digest.hex().upper(), f"sha{bits}={digest.hex()}", b64encode(digest)]:
            world.skep.trigger(path, data=BODY, headers={"Signature": signature})


def check_wrong_signature_starts_nothing(world):
    path, definition = world.skep.listen(HMAC)
    short = {"Signature": signed(BODY)["Signature"][:32]}
    for headers in [{}, {"Signature": ""}, short, signed('{"n":1}'), signed(BODY, SECRET)]:
        world.skep.deliver(path, 401, data=BODY, headers=headers)
    equal(world.skep.instances(definition), [])


def check_hmac_scopes(world):
    skep = world.skep
    path, _ = skep.listen(HMAC | {"hmacScopes": ["URL", "PARAMETERS", "BODY"]})
    url = f"{skep.url}/inbound/{path}"
    for value, code in [("1", 200), ("9", 401)]:
        fields = {"b": "x y", "a": value}
        skep.deliver(path, code, "GET", params=fields, headers=signed(f"{url}?b=x+y&a=1"))
        skep.deliver(path, code, data=fields, headers=signed(f"{url}a1bx y"))


def check_hmac_of_the_url_and_json(world):
    skep = world.skep
    path, _ = skep.listen(HMAC | {"hmacScopes": ["BODY", "URL"]})
    for body, text, code in [
        ('{"b": "x y", "a": "1"}', "a1bx y", 200),
        ('[1, "a"]', '[1,"a"]', 200),
        ('{"a": 1}', "a1", 401),
    ]:
        headers = signed(f"{skep.url}/inbound/{path}{text}") | {"Content-Type": "application/json"}
        skep.deliver(f"{path}?unsigned=1", code, data=body, headers=headers)


def check_a_challenge_needs_the_signature_and_the_credentials(world):
    skep = world.skep
    expression = "=if request.params.nonce != null then {body: request.params.nonce} else null"
    inbound = HMAC | {"verificationExpression": expression}
    path, definition = skep.listen(inbound)
    skep.deliver(f"{path}?nonce=n1", 401, method="GET")
    equal(skep.deliver(f"{path}?nonce=n1", data=BODY, headers=signed(BODY)).text, "n1")
    equal(skep.instances(definition), [])
    path, _ = skep.listen(inbound | prefixed("auth", type="BASIC", username="a", password=SECRET))
    skep.deliver(f"{path}?nonce=n1", 401, data=BODY, headers=signed(BODY))
    skep.deliver(f"{path}?nonce=n1", data=BODY, headers=signed(BODY), auth=("a", TOKEN))


def check_hmac_timestamp(world):
    path, _ = world.skep.listen(
        HMAC | {"hmacScopes": ["TIMESTAMP", "BODY"], "hmacTimestampHeader": "Time"}
    )
    for offset, code in [(0, 200), (-3600, 401), (3600, 401)]:
        stamp = str(int(time.time()) + offset)
        world.skep.deliver(
            path, code, data=BODY, headers=signed(f"{stamp}:{BODY}") | {"Time": stamp}
        )


def check_stripe_and_slack_signatures(world):
    def stripe(stamp):
        old, new = (hmac(key, f"{stamp}.{BODY}").hex() for key in ["old", TOKEN])
        return {"Stripe-Signature": f"t={stamp},v1={old},v1={new},v0={old}"}

    def slack(stamp):
        signature = hmac(TOKEN, f"v0:{stamp}:{BODY}").hex()
        return {"X-Slack-Signature": f"v0={signature}", "X-Slack-Request-Timestamp": str(stamp)}

    for header, sign in [("Stripe-Signature", stripe), ("X-Slack-Signature", slack)]:
        path, _ = world.skep.listen(HMAC | {"hmacHeader": header})
        for age, body, code in [(0, BODY, 200), (0, "{}", 401), (3600, BODY, 401)]:
            world.skep.deliver(path, code, data=body, headers=sign(int(time.time()) - age))


def check_example_of_slack(world):
    """The request on Slack's page "Verifying requests from Slack"."""
    body = (
        "token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow"
        "&channel_id=G8PSS9T3V&channel_name=foobar&user_id=U2CERLKJA&user_name=roadrunner"
        "&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack.com%2Fcommands"
        "%2FT1DC2JH3J%2F397700885554%2F96rGlfmibIGlgcZRskXaIFfN"
        "&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c"
    )
    headers = {
        "Content-Type": "application/x-www-form-urlencoded",
        "X-Slack-Request-Timestamp": "1531420618",
        "X-Slack-Signature": "v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503",
    }
    slack = {"hmacHeader": "X-Slack-Signature", "hmacSecret": "8f742231b10e8888abcd99yyyzzz85a5"}
    for tolerance, code in [("PT5M", 401), ("P36500D", 200)]:
        path, _ = world.skep.listen(HMAC | slack | {"hmacTolerance": tolerance})
        world.skep.deliver(path, code, data=body, headers=headers)


def check_basic(world):
    path, definition = world.skep.listen(
        prefixed("auth", type="BASIC", username="ann", password=SECRET)
    )
    for auth in [None, ("ann", "wrong"), ("bob", TOKEN)]:
        assert world.skep.deliver(path, 401, auth=auth).headers["WWW-Authenticate"]
    equal(world.skep.instances(definition), [])
    world.skep.trigger(path, auth=("ann", TOKEN))


def check_api_key(world):
    locator = '=split(request.headers.authorization, " ")[2]'
    path, _ = world.skep.listen(
        prefixed("auth", type="APIKEY", apiKey=SECRET, apiKeyLocator=locator)
    )
    for headers in [{}, bearer("wrong")]:
        world.skep.deliver(path, 401, headers=headers)
    event = world.skep.trigger(path, headers=bearer(TOKEN)).completed()["event"]
    equal(event["request"]["headers"]["authorization"], "Bearer ***")
    path, _ = world.skep.listen(
        prefixed("auth", type="APIKEY", apiKey=SECRET, apiKeyLocator="=request.body.pin")
    )
    world.skep.deliver(path, 401, json={})
    event = world.skep.trigger(path, json={"pin": TOKEN}).completed()["event"]
    equal(event["request"]["body"], {"pin": "***"})


def check_jwt(world):
    skep = world.skep
    signer, stranger = (TokenSigner(world.workspace.folder()) for _ in range(2))
    keys = world.httpbin.route(reply(signer.key_set()))
    path, definition = skep.listen(
        jwt(
            keys.url,
            issuer="us",
            audience="shop",
            permissionsExpression="=roles",
            requiredPermissions=["a", "b"],
        )
    )
    claims = {"iss": "us", "aud": "shop", "exp": int(time.time()) + 3600, "roles": ["a", "b"]}
    for change, code in [
        ({}, 200),
        ({"exp": 1}, 401),
        ({"iss": "them"}, 401),
        ({"aud": "bank"}, 401),
        ({"roles": ["a"]}, 403),
    ]:
        skep.deliver(path, code, headers=bearer(signer.sign(claims | change)))
    for headers in [{}, bearer(stranger.sign(claims))]:
        skep.deliver(path, 401, headers=headers)
    equal(len(skep.instances(definition)), 1)

    denied = Httpbin()
    skep.deliver(skep.listen(jwt(denied.url))[0], 503, headers=bearer(signer.sign(claims)))
    equal(denied.connections, 0)


def check_misconfigured_webhook_accepts_nothing(world):
    for inbound in [
        HMAC | {"hmacSecret": "{{secrets.ABSENT}}"},
        HMAC | {"hmacScopes": ["URL"]},
        HMAC | {"hmacScopes": ["BODY", "BODY"]},
        HMAC | {"hmacScopes": ["TIMESTAMP"]},
        HMAC | {"hmacScopes": ["TIMESTAMP"], "hmacTimestampHeader": "signature"},
        HMAC | {"hmacScopes": ["TIMESTAMP"], "hmacTimestampHeader": "T", "hmacTolerance": "PT0S"},
        {"auth.type": "MAGIC"},
        {"auth.type": "BASIC"},
        {"hmacSecret": SECRET, "hmacHeader": "Signature"},
        prefixed("auth", username="ann", password=SECRET),
    ]:
        path, definition = world.skep.listen(inbound)
        assert "ABSENT" not in world.skep.deliver(path, 500).text
        equal(world.skep.instances(definition), [])
    world.skep.process.logged("SECRET_ABSENT")


def check_only_the_credentials_of_an_event_are_masked(world):
    (world.secrets / "USER").write_text("webshop")
    path, _ = world.skep.listen(
        prefixed("auth", type="BASIC", username="{{secrets.USER}}", password=SECRET)
    )
    instance = world.skep.trigger(path, auth=("webshop", TOKEN), json=["webshop", TOKEN])
    request = instance.completed()["event"]["request"]
    equal(request["body"], ["webshop", TOKEN])
    equal(request["headers"]["authorization"], "Basic ***")


def check_old_version_without_a_signature_reaches_only_its_own_instances(world):
    skep, path, instances = world.skep, unique(), []
    for key, inbound in [("old", None), ("new", HMAC)]:
        definition = skep.deploy(webhook(path, "receiveTask", path, inbound), process_id=path)
        instances.append(skep.create(definition, key=key))
        instances[-1].first("message-subscriptions")
    old, new = instances
    skep.deliver(path, 401, json={"key": "new"})
    body = '{"key": "new", "signed": true}'
    skep.deliver(path, data=body, headers=signed(body))
    equal(new.completed()["event"]["request"]["body"], {"key": "new", "signed": True})
    skep.deliver(path, json={"key": "old"})
    old.completed()

"""examples/connectors, unmodified, with kill -9 at each step."""

import json

from support.expect import equal, until
from support.httpbin_server import Httpbin
from support.openssl import hmac
from support.process import REPOSITORY
from support.skep import Instance, Skep

KEY, TOKEN = "webhook-key", "api-token"


def server(world, api):
    secrets = {"WEBHOOK_KEY": KEY, "API_TOKEN": TOKEN}
    skep = Skep(world.workspace, allow=[api], secrets=secrets, durable=True)
    skep.api("POST", "cluster-variables/global", {"name": "apiUrl", "value": api.url})
    skep.cli("deploy", REPOSITORY / "examples/connectors")
    return skep


def submit(skep, policy, key=KEY, expected=202):
    body = json.dumps({"id": "C-1", "policy": policy})
    skep.deliver("claims", expected, data=body, headers={"X-Signature": hmac(key, body).hex()})


def only_instance(skep):
    (found,) = until("the instance", lambda: skep.search("process-instances"))
    return Instance(skep, found["processInstanceKey"])


def crash_during_call(skep, route):
    """The repeated request, which comes when the lease of the first has ended."""
    route.received()
    skep.process.crash()
    route.release()
    skep.start()
    requests = route.received(2)
    equal(len({it.headers["Idempotency-Key"] for it in requests}), 1)
    equal({it.authorization.token for it in requests}, {TOKEN})
    return requests[-1]


def check_claim_is_filed(world):
    api = Httpbin()
    claims, receipts = (
        api.route(held=True, path=f"/anything/{it}") for it in ["claims", "receipts"]
    )
    with server(world, api) as skep:
        skep.crash_and_restart()
        submit(skep, "P-7", "wrong key", 401)
        submit(skep, None, expected=422)
        submit(skep, "P-7")
        registration = crash_during_call(skep, claims)
        equal(registration.json, {"id": "C-1", "policy": "P-7"})
        task = only_instance(skep).first("user-tasks", state="CREATED")["userTaskKey"]
        skep.crash_and_restart()
        equal(skep.api("GET", f"user-tasks/{task}/form")["formId"], "receipt")
        receipt = skep.upload("receipt.txt", b"42 EUR")
        skep.crash_and_restart()
        skep.api("POST", f"user-tasks/{task}/completion", {"variables": {"receipt": [receipt]}})
        upload = crash_during_call(skep, receipts)
        equal(upload.files["receipt"].read(), b"42 EUR")
        assert upload.headers["Idempotency-Key"] != registration.headers["Idempotency-Key"]
        assert TOKEN not in str(only_instance(skep).completed())
        skep.crash_and_restart()
        submit(skep, "P-7")
        assert only_instance(skep).has_passed("filed")


def check_unknown_policy_is_rejected(world):
    api = Httpbin()
    route = api.route(held=True, path="/status/404")
    with server(world, api) as skep:
        submit(skep, "unknown")
        skep.crash_and_restart()
        route.release()
        only_instance(skep).completed()
        assert only_instance(skep).has_passed("rejected")

"""The state that runtimes share: owners of paths, rotated tokens, and problems of webhooks."""

import threading

from support import bpmn
from support.expect import contains, equal, until
from support.httpbin_server import reply
from support.skep import Skep
from werkzeug import Request

from .running import standalone

ASSIGNMENT = "connectors/webhook-paths/assignment"


class Issuer:
    """A token endpoint that accepts each refresh token once. Its access tokens expire at once."""

    def __init__(self, world):
        self.tokens, self.rejected, self.lock = [bpmn.unique()], [], threading.Lock()
        self.url = world.httpbin.route(self.serve).url

    def serve(self, environ, start_response):
        given = Request(environ).form["refresh_token"]
        with self.lock:
            if given == self.tokens[-1]:
                self.tokens.append(bpmn.unique())
                issued = {"access_token": "a", "expires_in": 0, "refresh_token": self.tokens[-1]}
                return reply(issued)(environ, start_response)
            self.rejected.append(given)
        error = {"error": "invalid_grant", "error_description": f"{given} is spent"}
        return reply(error, 400)(environ, start_response)

    def task(self, world, **entries):
        inputs = bpmn.authentication(
            "oauth-refresh-token",
            oauthTokenEndpoint=self.url,
            clientId="shop",
            refreshToken="{{secrets.REFRESH}}",
            **entries,
        )
        return bpmn.rest(world.httpbin.route(reply({})).url, **inputs)


def member_of_role(skep):
    """The flags and the environment of a runtime that has only the role `connectors`."""
    password = bpmn.unique()
    skep.api("POST", "users", {"username": "runtime", "password": password})
    skep.api("PUT", "roles/connectors/users/runtime")
    flags = ["--address", skep.grpc, "--rest-address", skep.url, "--username=runtime"]
    return flags, {"SKEP_PASSWORD": password}


def check_shared_path_changes_its_tenant_only_by_assignment(world):
    with Skep(
        world.workspace, "--multi-tenancy", allow=[], durable=True, password=bpmn.unique()
    ) as skep:
        flags, env = member_of_role(skep)
        for tenant in ["red", "blue"]:
            skep.api("POST", "tenants", {"tenantId": tenant, "name": tenant})
            skep.api("PUT", f"tenants/{tenant}/users/admin")
            skep.deploy(bpmn.webhook("order"), tenant=tenant)
        equal(skep.deliver("order").json()["tenantId"], "red")

        skep.api("PUT", "tenants/blue/users/runtime")
        runtime, of_blue = standalone(world, *flags, **env)
        skep.deliver("@blue/order", base=of_blue)
        skep.deliver("order", 404, base=of_blue)
        skep.api("DELETE", "tenants/red")
        skep.crash_and_restart()
        for base in [skep.url, of_blue]:
            skep.deliver("order", 404, base=base)

        skep.api("POST", ASSIGNMENT, {"path": "order", "tenantId": "blue"})
        for base in [skep.url, of_blue]:
            equal(skep.deliver("order", base=base).json()["tenantId"], "blue")
        equal(runtime.stop(), 0)


def check_rotated_token_is_shared_survives_and_stays_secret(world):
    issuer, secrets = Issuer(world), world.workspace.folder()
    (secrets / "REFRESH").write_text(issuer.tokens[0])
    settings = [f"--connectors-secrets-dir={secrets}", "--connectors-concurrency=2"]
    with Skep(
        world.workspace, *settings, allow=[world.httpbin], durable=True, password=bpmn.unique()
    ) as skep:
        flags, env = member_of_role(skep)
        runtimes = [standalone(world, *flags, *settings, **env)[0] for _ in range(2)]
        definitions = [skep.deploy(issuer.task(world, scopes=it)) for it in ["a", "b"]]
        for instance in [skep.create(it) for it in definitions * 10]:
            instance.completed()
        equal([it.stop() for it in runtimes], [0, 0])
        logs = [it.log() for it in [*runtimes, skep.process]]
        skep.crash_and_restart()
        skep.create(definitions[0]).completed()
        equal((issuer.rejected, len(issuer.tokens)), ([], 22))

        issuer.tokens.append(bpmn.unique())
        incident = skep.create(definitions[0]).incident()
        contains(incident, "(*** is spent); configure a new refresh token")
        (secrets / "REFRESH").write_text(issuer.tokens[-1])
        skep.create(definitions[0]).completed()

        equal(skep.search("cluster-variables"), [])
        files = [it.read_bytes() for it in skep.data.rglob("*") if it.is_file()]
        written = b"".join(files) + "".join([*logs, skep.process.log()]).encode()
        equal([it for it in issuer.tokens if it.encode() in written], [])


def check_standalone_reports_webhooks_that_cannot_listen(world):
    secrets = world.workspace.folder()
    with Skep(world.workspace, password=bpmn.unique()) as skep:
        flags, env = member_of_role(skep)
        paths = ["order", "order", "{{secrets.PATH}}"]
        first, second, secret = (skep.deploy(bpmn.webhook(it)) for it in paths)
        runtime, _ = standalone(world, *flags, f"--connectors-secrets-dir={secrets}", **env)

        def item(definition):
            return skep.api("GET", f"process-definitions/{definition}/connectors")["items"][0]

        until("both reports", lambda: all("isMisconfigured" in item(it) for it in [second, secret]))
        equal([item(it)["isServed"] for it in [first, second, secret]], [True, False, False])
        contains(item(second)["advice"], "another process has its path")
        contains(item(secret)["advice"], "SECRET_PATH")
        (secrets / "PATH").write_text("refund")
        until("the end of the report", lambda: item(secret)["isServed"])
        equal(runtime.stop(), 0)

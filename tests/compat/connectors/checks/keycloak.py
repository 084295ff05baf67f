"""Check OAuth and webhook tokens against a real Keycloak."""

import json
import subprocess

import requests
from support import bpmn
from support.expect import DEADLINE, contains, equal, status
from support.process import Process
from support.skep import Skep
from support.world import TOKEN

from .webhook_security import bearer, jwt

# As in crates/dev/xtask/src/keycloak.rs, so that Maven downloads it once.
VERSION = "26.7.3"
START_SECONDS = 600
CLIENT = {"secret": TOKEN, "serviceAccountsEnabled": True}
REALM = {
    "realm": "skep",
    "enabled": True,
    "roles": {"realm": [{"name": "sender"}]},
    "clients": [CLIENT | {"clientId": it} for it in ["shop", "stranger"]],
    "users": [
        {
            "username": "service-account-shop",
            "enabled": True,
            "serviceAccountClientId": "shop",
            "realmRoles": ["sender"],
        }
    ],
}


def start(workspace):
    """Installs it from Maven, and returns its address."""
    folder, port = workspace.folder(), workspace.port()
    artifact = f"-Dartifact=org.keycloak:keycloak-quarkus-dist:{VERSION}:tar.gz"
    for line in [
        ["mvn", "-q", "-B", "dependency:copy", "-DoutputDirectory=.", artifact],
        ["tar", "xzf", f"keycloak-quarkus-dist-{VERSION}.tar.gz"],
    ]:
        subprocess.run(line, cwd=folder, check=True)
    home = folder / f"keycloak-{VERSION}"
    (home / "data/import").mkdir(parents=True)
    (home / "data/import/skep-realm.json").write_text(json.dumps(REALM))
    env = {
        # Keycloak looks for SSSD on the system's D-Bus; this address has no socket.
        "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={home / 'no-bus'}",
        "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1",
    }
    flags = ["--http-host=127.0.0.1", f"--http-port={port}", "--cache=local", "--import-realm"]
    process = Process(workspace, [home / "bin/kc.sh", "start-dev", *flags], env)
    process.logged("Listening on", START_SECONDS)
    address = f"127.0.0.1:{port}"
    process.until(
        "the realm",
        lambda: requests.get(f"http://{address}/realms/skep", timeout=DEADLINE).ok,
        START_SECONDS,
    )
    return address


def client_credentials(skep, base):
    def call(secret, mode):
        inputs = bpmn.authentication(
            "oauth-client-credentials-flow",
            oauthTokenEndpoint=f"{base}/token",
            clientId="shop",
            clientSecret=secret,
            clientAuthentication=mode,
            scopes="openid",
        )
        return skep.call(f"{base}/userinfo", **inputs)

    for mode in ["basicAuthHeader", "credentialsBody"]:
        user = call("{{secrets.TOKEN}}", mode).result()["body"]
        equal(user["preferred_username"], "service-account-shop")
        contains(call("wrong", mode).incident(), "OAUTH_FAILED")


def webhook_tokens(skep, issuer, base):
    def token(client):
        form = {"grant_type": "client_credentials", "client_id": client, "client_secret": TOKEN}
        return status(requests.post(f"{base}/token", form, timeout=DEADLINE), 200).json()[
            "access_token"
        ]

    path, definition = skep.listen(
        jwt(
            f"{base}/certs",
            issuer=issuer,
            permissionsExpression="=realm_access.roles",
            requiredPermissions=["sender"],
        )
    )
    shop, stranger = token("shop"), token("stranger")
    wrongly_signed = f"{shop.rpartition('.')[0]}.{stranger.rpartition('.')[2]}"
    for value, code in [(shop, 200), (stranger, 403), (wrongly_signed, 401)]:
        skep.deliver(path, code, headers=bearer(value))
    (instance,) = skep.instances(definition)
    assert shop not in str(instance.completed())


def check_client_credentials_and_webhook_tokens(world):
    address = start(world.workspace)
    issuer = f"http://{address}/realms/skep"
    base = f"{issuer}/protocol/openid-connect"
    with Skep(world.workspace, allow=[address], secrets={"TOKEN": TOKEN}) as skep:
        client_credentials(skep, base)
        webhook_tokens(skep, issuer, base)

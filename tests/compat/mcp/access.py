"""Rights, tenants, the audit log and the protections of the endpoints."""

import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx2
import jwt
from cryptography.hazmat.primitives.asymmetric import ec
from support import PASSWORD, Json, Servers, connect, deploy, http, ping, ready, until

METADATA = "/.well-known/oauth-protected-resource"
ME = "/v2/authentication/me"


async def audited(admin: httpx2.AsyncClient, **conditions: str) -> list[Json]:
    response = await admin.post("/v2/audit-logs/search", json={"filter": conditions})
    return response.raise_for_status().json()["items"]


async def add_clerk(admin: httpx2.AsyncClient) -> None:
    """`clerk` may read and start `mcp-refund` in the tenant `red`. `blue` has that process too."""
    grant = {
        "ownerType": "USER",
        "ownerId": "clerk",
        "resourceType": "PROCESS_DEFINITION",
        "resourceId": "mcp-refund",
        "permissionTypes": ["READ_PROCESS_INSTANCE", "CREATE_PROCESS_INSTANCE"],
    }
    for method, path, body in [
        ("POST", "users", {"username": "clerk", "password": PASSWORD}),
        ("POST", "authorizations", grant),
        ("POST", "tenants", {"tenantId": "red", "name": "Red"}),
        ("POST", "tenants", {"tenantId": "blue", "name": "Blue"}),
        ("PUT", "tenants/red/users/admin", None),
        ("PUT", "tenants/blue/users/admin", None),
        ("PUT", "tenants/red/users/clerk", None),
    ]:
        (await admin.request(method, f"/v2/{path}", json=body)).raise_for_status()
    for tenant in ["red", "blue"]:
        await deploy(admin, tenant=tenant)


async def check_rights_and_audit_behind_a_load_balancer(servers: Servers) -> None:
    cluster, flags = f"127.0.0.1:{servers.port()}", "--mcp --auth basic --multi-tenancy"
    ports = [
        servers.start(f"serve --peers 0={cluster} --partitions 2 {flags}"),
        servers.start(f"gateway --brokers {cluster} {flags}"),
    ]
    await ready(ports, "admin", ME)
    async with http(ports[:1], "admin") as admin, http(ports, "clerk") as clerk:
        await add_clerk(admin)

        async def knows_clerk() -> bool:
            return all(["red" in (await clerk.get(ME)).text for _ in ports])

        await until(knows_clerk)
        async with connect(admin, "processes", "auto") as tools:
            twins = [name for name in await tools.names() if name.startswith("refundOrder_")]
            started = [await tools.call(name) for name in twins]
            keys = {it["tenantId"]: it["processInstanceKey"] for it in started}
            assert set(keys) == {"red", "blue"}, started
        for mode in ["auto", "legacy"]:
            async with connect(clerk, "processes", mode) as tools:
                assert (await tools.names())[3:] == ["refundOrder"]
                assert (await tools.call("refundOrder"))["tenantId"] == "red"
            async with connect(clerk, "cluster", mode) as tools:
                found = await tools.items("searchProcessInstances")
                assert {it["tenantId"] for it in found} == {"red"}, found
                for tool in ["getProcessInstance", "explainProcessInstance"]:
                    await tools.call(tool, processInstanceKey=keys["red"])
                    hidden = await tools.error(tool, processInstanceKey=keys["blue"])
                    assert hidden["status"] in (403, 404), hidden
                echo = {"processDefinitionId": "mcp-echo", "tenantId": "red"}
                assert (await tools.error("createProcessInstance", **echo))["status"] == 403
                assert (await tools.error("evaluateExpression", expression="1"))["status"] == 403

        expected = {
            ("refundOrder", "correlate_message", "SUCCESS"),
            ("createProcessInstance", "create_instance", "FAIL"),
            ("evaluateExpression", "evaluate_expression", "FAIL"),
            ("searchProcessInstances", "call_mcp_tool", "SUCCESS"),
            ("getProcessInstance", "call_mcp_tool", "FAIL"),
        }

        async def complete_entries() -> list[Json]:
            """The gateways write their own entries a moment later."""
            items = await audited(admin, actorId="clerk", inboundChannelType="MCP")
            seen = {(it["inboundChannelToolName"], it["action"], it["result"]) for it in items}
            return items if seen >= expected else []

        entries = await until(complete_entries)
        assert {it["sourceAddress"] for it in entries} == {"127.0.0.1"}, entries
        assert {it["inboundChannelType"] for it in await audited(admin, action="deploy")} == {None}


async def check_logins_and_sessions(servers: Servers) -> None:
    port = servers.start("serve --in-memory --mcp --auth basic --max-feature-level 2")
    await ready([port], "admin", ME)
    async with http([port]) as browser, http([port], "admin") as admin:
        refused = await ping(browser)
        assert refused.status_code == 401 and "Basic" in refused.headers["www-authenticate"]
        assert (await browser.get(f"{METADATA}/mcp/cluster")).status_code == 404
        login = await browser.post("/login", data={"username": "admin", "password": PASSWORD})
        login.raise_for_status()
        assert (await ping(browser, origin=f"http://127.0.0.1:{port}")).status_code == 200
        assert (await ping(browser, origin="http://127.0.0.1:1")).status_code == 403

        # Below feature level 3, an entry has no tool.
        await deploy(admin)
        async with connect(admin, "cluster", "auto") as tools:
            await tools.call("createProcessInstance", processDefinitionId="mcp-echo")
        [entry] = await audited(admin, action="create_instance")
        assert (entry["actorId"], entry["inboundChannelType"]) == ("admin", None), entry


def serve_key(servers: Servers, key: ec.EllipticCurvePrivateKey) -> str:
    """Starts a provider that only publishes a key, and returns its issuer."""
    jwk = jwt.algorithms.ECAlgorithm.to_jwk(key.public_key(), as_dict=True) | {"kid": "one"}

    class Provider(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("content-type", "application/json")
            self.end_headers()
            document = {"issuer": issuer, "jwks_uri": f"{issuer}/keys", "keys": [jwk]}
            self.wfile.write(json.dumps(document).encode())

    provider = servers.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Provider))
    issuer = f"http://127.0.0.1:{provider.server_port}"
    threading.Thread(target=provider.serve_forever, daemon=True).start()
    servers.callback(provider.shutdown)
    return issuer


async def check_oauth_discovery_under_a_base_path(servers: Servers) -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    issuer = serve_key(servers, key)
    oidc = f"--auth oidc --oidc-issuer-uri {issuer} --oidc-audiences skep"
    port = servers.start(f"serve --in-memory --mcp {oidc} --public-url https://bpm.example/skep")
    await ready([port])
    async with http([port]) as rest:

        def bearer(audience: str) -> str:
            claims = {"iss": issuer, "aud": audience, "sub": "ada", "exp": int(time.time()) + 600}
            return f"Bearer {jwt.encode(claims, key, 'ES256', {'kid': 'one'})}"

        async def is_admitted() -> bool:
            return (await ping(rest, authorization=bearer("skep"))).is_success

        await until(is_admitted)
        link = f'resource_metadata="https://bpm.example/skep{METADATA}/mcp/cluster"'
        for refused in [await ping(rest), await ping(rest, authorization=bearer("other"))]:
            assert refused.status_code == 401 and link in refused.headers["www-authenticate"]
        for path in [f"/skep{METADATA}/mcp/cluster", f"{METADATA}/skep/mcp/cluster"]:
            metadata = (await rest.get(path)).json()
            assert metadata["resource"] == "https://bpm.example/skep/mcp/cluster", metadata
            assert metadata["authorization_servers"] == [issuer], metadata
        assert (await rest.get(f"{METADATA}/v2")).status_code == 404


async def check_origins_paths_and_sizes(servers: Servers) -> None:
    off, on = servers.start("serve --in-memory"), servers.start("serve --in-memory --mcp")
    await ready([off, on])
    async with http([off]) as rest:
        response = await ping(rest)
        assert response.status_code == 404 and "--mcp" in response.json()["detail"]
    async with http([on]) as rest:
        assert (await ping(rest, origin="http://localhost:6274")).status_code == 200
        assert (await ping(rest, origin="https://other.example")).status_code == 403
        rebound = await ping(rest, origin="http://other.example", host="other.example")
        assert rebound.status_code == 403 and "--trusted-hosts" in rebound.text
        assert "/mcp/cluster" in (await rest.post("/mcp")).json()["detail"]
        assert (await rest.get("/mcp/cluster")).status_code == 405
        accept = {"accept": "application/json, text/event-stream"}
        large = await rest.post("/mcp/cluster", json=" " * 2**20, headers=accept)
        assert large.status_code == 413

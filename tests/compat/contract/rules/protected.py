"""The rules that need authentication, virtual time, or a server without other users."""

from concurrent.futures import ThreadPoolExecutor
from typing import Any

import admin
from data import Server, equal

from .bpmn import START, chain, listener, user_task
from .members import create
from .support import Process, cases, eventually, new_id, request, responds, rule, search

MESSAGES = {"filter": {"resourceType": "MESSAGE"}}


def login(server: Server, username: str, password: str = "secret") -> Server:
    return Server(server.origin.removeprefix("http://"), server.traffic, f"{username}:{password}")


@cases({"of a group": (["groups"],), "of a role": (["roles"],), "of a group's role": (["groups", "roles"],)})
def member_inherits_authorizations(server: Server, containers: list[str]) -> None:
    username = create(server, "users")
    member, memberships = f"users/{username}", []
    for kind in containers:
        owner = create(server, kind)
        memberships.append(f"/{kind}/{owner}/{member}")
        server.do(memberships[-1], {}, "PUT")
        member = f"{kind}/{owner}"
    grant = {"ownerType": kind[:-1].upper(), "ownerId": owner, "resourceType": "MESSAGE", "resourceId": "*"}
    server.do("/authorizations", grant | {"permissionTypes": ["CREATE"]})
    user = login(server, username)
    eventually(200, lambda: user.post("/messages/publication", {"name": new_id()})[0])
    equal([owner], [row["ownerId"] for row in user.items("/authentication/me/authorizations/search", MESSAGES)])
    server.do(memberships[-1], {}, "DELETE")
    eventually(403, lambda: user.post("/messages/publication", {"name": new_id()})[0])


@rule
def blank_password_keeps_the_old_one(server: Server) -> None:
    username = create(server, "users")
    for update in ({"password": ""}, {"password": "  "}, {}):
        name = new_id()
        server.do(f"/users/{username}", {"name": name} | update, "PUT")
        equal(name, login(server, username).do_get("/authentication/me")["displayName"])
    server.do(f"/users/{username}", {"password": "changed"}, "PUT")
    eventually(401, lambda: login(server, username).get("/authentication/me")[0])
    equal(username, login(server, username, "changed").do_get("/authentication/me")["username"])


@rule
def secret_without_permission_is_an_error_entry(server: Server) -> None:
    answer = login(server, create(server, "users")).do("/secrets/resolve", {"references": ["camunda.secrets.token"]})
    equal(["ACCESS_DENIED"], [error["code"] for error in answer["errors"]])


@rule
def global_listeners_run_by_priority_around_those_of_the_model(server: Server) -> None:
    process = Process(server, chain(START, user_task("task", listener("completing"))))
    instance = process.start()
    path = f"/user-tasks/{instance.rows('user-tasks')[0]['userTaskKey']}/completion"
    options: dict[str, Any] = {"low": {"priority": 10}, "high": {"priority": 90, "retries": 7}}
    options["after"] = {"priority": 99, "afterNonGlobal": True, "eventTypes": ["all"]}
    try:
        for name, option in options.items():
            body = {"id": f"{process.id}-{name}", "type": f"{process.id}-{name}", "eventTypes": ["completing"]}
            server.do("/global-task-listeners", body | option)
            responds(server, 409, "/global-task-listeners", body)
        with ThreadPoolExecutor(1) as pool:
            command = pool.submit(request, server, "POST", path)
            retries = [process.work(name)["retries"] for name in ("high", "low", "listener", "after")]
            equal((7, 204), (retries[0], command.result()[0]))
    finally:
        for one in search(server, "global-task-listeners"):
            server.do(f"/global-task-listeners/{one['id']}", {}, "DELETE")


@rule
def pinned_clock_stands_until_it_is_reset(server: Server) -> None:
    def now() -> Any:
        return server.do("/expression/evaluation", {"expression": "=string(now())"})["result"]

    server.do("/clock", {"timestamp": 4_200_000_000_000}, "PUT")
    pinned = now()
    # A long poll takes real time.
    Process(server).jobs(requestTimeout=50)
    equal(("2103-02-04T02:40:00", pinned), (pinned[:19], now()))
    server.do("/clock/reset", {})
    assert now() < pinned, "the clock is still pinned"


@rule
def restore_takes_either_backup_ids_or_a_time_range(server: Server) -> None:
    for prefix in ("", "/cluster/v2"):
        responds(server, 400, f"{prefix}/restore?dryRun=true", {"backupIds": [4], "from": "2026-01-31T12:00:00Z"})


@rule
def backup_ids_ascend_and_are_listed_in_reverse(server: Server) -> None:
    for backup_id in (110, 112, 120):
        admin.back_up(server, backup_id)
    responds(server, 409, "/backups/runtime", {"backupId": 111})
    equal([112, 110], [backup["backupId"] for backup in server.do_get("/backups/runtime?prefix=11*")])
    responds(server, 400, "/backups/runtime?prefix=11", None, "GET")


@cases({"history": ("history",), "runtime": ("runtime",)})
def backup_needs_an_id(server: Server, kind: str) -> None:
    """The server has no backup schedule."""
    responds(server, 400, f"/backups/{kind}", {})


@rule
def status_needs_no_credentials(server: Server) -> None:
    anonymous = Server(server.origin.removeprefix("http://"), server.traffic)
    equal("HEALTHY", anonymous.do_get("/cluster/v2/status")["status"])
    equal(401, anonymous.get("/cluster/v2/topology")[0])

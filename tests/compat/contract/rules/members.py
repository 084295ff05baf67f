"""Identity: ids, memberships and authorizations."""

from typing import Any

from data import Server, equal
from identity import IDS, attributes

from .support import cases, has, new_id, responds, rule

MEMBERS = {
    "groups": ("users", "clients", "mapping-rules"),
    "roles": ("users", "clients", "groups", "mapping-rules"),
    "tenants": ("users", "clients", "groups", "roles", "mapping-rules"),
}
PAIRS = [(container, member) for container, members in MEMBERS.items() for member in members]


def table(pairs: list[tuple[str, str]]) -> dict[str, tuple[str, str]]:
    return {f"{member} of {container}": (container, member) for container, member in pairs}


def create(server: Server, kind: str) -> str:
    """Returns the id of a new entity. Clients are not stored."""
    own = new_id()
    if kind != "clients":
        claim = {"claimValue": own} if kind == "mapping-rules" else {}
        server.do(f"/{kind}", {IDS[kind]: own} | attributes(kind, 0) | claim)
    return own


@cases(table(PAIRS))
def membership_is_added_and_removed_once(server: Server, container: str, member: str) -> None:
    """The contract states no conflict for tenants."""
    members = f"/{container}/{create(server, container)}/{member}"
    path = f"{members}/{create(server, member)}"
    responds(server, 204, path, None, "PUT")
    if container != "tenants":
        responds(server, 409, path, None, "PUT")
    equal(1, len(server.items(f"{members}/search", {})))
    responds(server, 204, path, None, "DELETE")
    equal([], server.items(f"{members}/search", {}))
    responds(server, 404, path, None, "DELETE")


@cases(table([pair for pair in PAIRS if pair[1] != "clients"]))
def unknown_member_is_not_found(server: Server, container: str, member: str) -> None:
    responds(server, 404, f"/{container}/{create(server, container)}/{member}/{new_id()}", None, "PUT")


@rule
def group_id_has_the_strict_pattern(server: Server) -> None:
    responds(server, 400, "/groups", {"groupId": f"{new_id()} /", "name": "Group"})
    responds(server, 201, "/groups", {"groupId": f"{new_id()}_~@.+-", "name": "Group"})


def authorization(owner_type: str, owner: str) -> Any:
    return {"ownerType": owner_type, "ownerId": owner, "resourceType": "USER_TASK", "permissionTypes": ["READ"]}


BY_ID, BY_PROPERTY = {"resourceId": "*"}, {"resourcePropertyName": "assignee"}


@rule
def authorization_changes_from_an_id_to_a_property(server: Server) -> None:
    body = authorization("ROLE", create(server, "roles"))
    path = f"/authorizations/{server.do('/authorizations', body | BY_ID)['authorizationKey']}"
    has(BY_ID | {"resourcePropertyName": None}, server.do_get(path))
    server.do(path, body | BY_PROPERTY, "PUT")
    has(BY_PROPERTY | {"resourceId": None}, server.do_get(path))


@rule
def authorization_takes_either_an_id_or_a_property(server: Server) -> None:
    body = authorization("ROLE", create(server, "roles"))
    for resource in ({}, BY_ID | BY_PROPERTY):
        responds(server, 400, "/authorizations", body | resource)


@cases({owner_type: (owner_type,) for owner_type in ("USER", "GROUP", "ROLE", "MAPPING_RULE")})
def unknown_owner_is_not_found(server: Server, owner_type: str) -> None:
    responds(server, 404, "/authorizations", authorization(owner_type, new_id()) | BY_ID)

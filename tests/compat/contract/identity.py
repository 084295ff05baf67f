"""The identity operations: every command, with the status and body of the contract."""

import json
import re
import uuid
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from contract import Contract
from data import Server

# The path of each entity type, with the name of its id.
IDS = {
    "users": "username",
    "groups": "groupId",
    "roles": "roleId",
    "mapping-rules": "mappingRuleId",
    "tenants": "tenantId",
}

MEMBERSHIP = re.compile(r"^/(groups|roles|tenants)/{\w+}/[\w-]+/{\w+}$")

# Entities of each type: enough for several pages of two.
COUNT = 5


def attributes(kind: str, number: int) -> dict[str, str]:
    """The fields of an entity besides its id."""
    fields = {"name": f"Name {COUNT - number}"}
    if kind == "users":
        return fields | {"password": "secret"} | ({"email": f"u{number}@example.com"} if number % 2 else {})
    if kind == "mapping-rules":
        return fields | {"claimName": f"claim{number % 2}", "claimValue": f"value{number}"}
    return fields | ({"description": "Described"} if number % 2 else {})


class Identity:
    """Creates the data that searches are checked with, and deletes it."""

    def __init__(self, server: Server, known: Contract) -> None:
        self.server = server
        self.known = known
        # A server may be used twice.
        own = uuid.uuid4().hex[:8]
        self.ids = {name: [f"{own}-{number}" for number in range(COUNT)] for name in [*IDS.values(), "clientId"]}
        self.ids["authorizationKey"] = []

    def call(self, method: str, template: str, body: Any = None, ids: tuple[str, ...] = ()) -> Any:
        """Sends a request that has to succeed."""
        path = re.sub(r"{\w+}", "{}", template).format(*ids)
        content = None if body is None else json.dumps(body).encode()
        status, answer = self.server.send(method.upper(), path, content, "application/json")
        assert status < 300, f"{path} answered {status}: {answer}"
        return answer

    def memberships(self) -> list[str]:
        return [template for template, _ in self.known.operations("put") if MEMBERSHIP.match(template)]

    def creations(self) -> Iterator[tuple[str, Callable[[], None]]]:
        yield "POST /setup/user", self.set_up
        for kind in IDS:
            yield f"create and update {kind}", partial(self.create, kind)
        for template in self.memberships():
            yield f"PUT {template}", partial(self.change_members, "put", template)
        yield "create and update authorizations", self.authorize

    def deletions(self) -> Iterator[tuple[str, Callable[[], None]]]:
        for template in self.memberships():
            yield f"DELETE {template}", partial(self.change_members, "delete", template)
        for kind, name in [("authorizations", "authorizationKey"), *IDS.items()]:
            yield f"delete {kind}", partial(self.delete, f"/{kind}/{{{name}}}", name)

    def set_up(self) -> None:
        user = {"username": "contract-admin", "password": "secret"}
        if not self.server.items("/roles/admin/users/search", {}):
            self.call("post", "/setup/user", user)
        status, _ = self.server.post("/setup/user", user)
        assert status == 403, f"a second setup answered {status}"

    def create(self, kind: str) -> None:
        name = IDS[kind]
        for number, one in enumerate(self.ids[name]):
            body = {name: one} | attributes(kind, number)
            created = self.call("post", f"/{kind}", body | {"name": "Before"})
            updated = self.call("put", f"/{kind}/{{{name}}}", attributes(kind, number), (one,))
            assert updated == created | {"name": body["name"]}, f"{created} became {updated}"
            assert self.call("get", f"/{kind}/{{{name}}}", ids=(one,)) == updated, "another one is read"
            status, _ = self.server.post(f"/{kind}", body)
            assert status == 409, f"a taken id answered {status}"

    def change_members(self, method: str, template: str) -> None:
        container, member = re.findall(r"{(\w+)}", template)
        for one in self.ids[member]:
            self.call(method, template, ids=(self.ids[container][0], one))

    def authorize(self) -> None:
        owners = {"USER": "username", "CLIENT": "clientId", "GROUP": "groupId", "ROLE": "roleId"}
        for owner_type, name in (owners | {"MAPPING_RULE": "mappingRuleId"}).items():
            owner = {"ownerType": owner_type, "ownerId": self.ids[name][0], "permissionTypes": ["READ"]}
            by_property = owner | {"resourceType": "USER_TASK", "resourcePropertyName": "assignee"}
            key = self.call("post", "/authorizations", by_property)["authorizationKey"]
            self.ids["authorizationKey"].append(key)
            by_id = owner | {"resourceType": "GROUP", "resourceId": name}
            self.call("put", "/authorizations/{authorizationKey}", by_id, (key,))
            read = self.call("get", "/authorizations/{authorizationKey}", ids=(key,))
            assert read == by_id | {"authorizationKey": key, "resourcePropertyName": None}, f"{read} is read"
        self.call("get", "/authentication/me")
        self.call("post", "/authentication/me/authorizations/search", {})

    def delete(self, template: str, name: str) -> None:
        for one in self.ids[name]:
            self.call("delete", template, ids=(one,))
            status, _ = self.server.get(re.sub(r"{\w+}", one, template))
            assert status == 404, f"a deleted one answered {status}"

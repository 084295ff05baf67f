import { expect, it } from "vitest";
import { auditSearch } from "./audit-filter.ts";
import { bodyOf, ENTITIES } from "./entities.ts";

const DRAFT = {
  ownerType: "USER",
  ownerId: " kim ",
  resourceId: "*",
  resourcePropertyName: "assignee",
  permissionTypes: ["CLAIM", "READ", "ACCESS"],
};

it("sends a task property or a resource id, and only permissions of the resource type", () => {
  const body = (more: object) => bodyOf(ENTITIES.authorizations.fields, { ...DRAFT, ...more });
  const owner = { ownerType: "USER", ownerId: "kim" };
  expect(body({ resourceType: "USER_TASK" })).toEqual({
    ...owner,
    resourceType: "USER_TASK",
    resourcePropertyName: "assignee",
    permissionTypes: ["READ", "CLAIM"],
  });
  expect(body({ resourceType: "GROUP" })).toEqual({
    ...owner,
    resourceType: "GROUP",
    resourceId: "*",
    permissionTypes: ["READ"],
  });
  expect(body({ resourceType: "USER_TASK", resourcePropertyName: null })).not.toHaveProperty(
    "resourcePropertyName",
  );
});

it("keeps the spaces of a password", () => {
  expect(
    bodyOf(ENTITIES.users.fields, { username: "kim ", password: " a b ", repeated: " a b " }),
  ).toEqual({
    username: "kim",
    name: "",
    email: "",
    password: " a b ",
  });
});

it("turns the audit log's URL into a search", () => {
  const query = new URLSearchParams(
    "actorId=kim&result=FAIL&from=2026-01-31T10:00:00.000Z&tenant=a&entry=7",
  );
  expect(JSON.parse(JSON.stringify(auditSearch(query)))).toEqual({
    filter: {
      actorId: "kim",
      result: "FAIL",
      tenantId: "a",
      timestamp: { $gte: "2026-01-31T10:00:00.000Z" },
    },
    sort: [{ field: "timestamp", order: "DESC" }],
  });
});

import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { Access, type Rights, type Session } from "./access.ts";
import { denialText } from "./denial.ts";
import { canOpen, missingFor } from "./pages.ts";
import { PERMISSION_TYPES } from "./permissions.ts";

const SESSION: Session = {
  authentication: "basic",
  providers: [],
  authorizations: true,
  multiTenancy: false,
  exposed: false,
  virtualTime: false,
  user: { id: "kim", isClient: false },
};

const holding = (permissions: Rights["permissions"], session: Partial<Session> = {}) =>
  new Access({ ...SESSION, ...session }, { tenants: "*", groups: ["sales"], permissions });

const PROPERTIES = ["assignee", "candidateUsers", "candidateGroups"];
const TASK_WORKER = {
  "USER_TASK:READ": PROPERTIES,
  "USER_TASK:CLAIM": PROPERTIES,
  "USER_TASK:COMPLETE": PROPERTIES,
};
const TASK = {
  processDefinitionId: "order",
  assignee: null,
  candidateUsers: [],
  candidateGroups: [],
};

describe("rights", () => {
  it("tell one resource from all and from any", () => {
    const access = holding({ "USER:READ": ["kim"], "ROLE:READ": "*" });
    expect([
      access.can("USER:READ", "kim"),
      access.canAny("USER:READ"),
      access.can("ROLE:READ"),
    ]).toEqual([true, true, true]);
    expect([
      access.can("USER:READ", "ki"),
      access.can("USER:READ"),
      access.canAny("GROUP:READ"),
    ]).toEqual([false, false, false]);
  });

  it("are unrestricted without authentication or authorizations", () => {
    expect(new Access({ ...SESSION, authentication: "none", user: null }).can("SYSTEM:READ")).toBe(
      true,
    );
    expect(holding({}, { authorizations: false }).can("SYSTEM:READ")).toBe(true);
  });

  it("select a task by each granted property", () => {
    const worker = holding(TASK_WORKER);
    for (const mine of [
      { assignee: "kim" },
      { candidateUsers: ["kim"] },
      { candidateGroups: ["sales"] },
    ]) {
      expect(worker.canTask("COMPLETE", { ...TASK, ...mine })).toBe(true);
      expect(worker.canTask("UPDATE", { ...TASK, ...mine })).toBe(false);
    }
    expect(worker.canTask("CLAIM", { ...TASK, assignee: "sam", candidateGroups: ["hr"] })).toBe(
      false,
    );
    expect(
      holding({ "USER_TASK:CLAIM": ["assignee"] }).canTask("CLAIM", {
        ...TASK,
        candidateUsers: ["kim"],
      }),
    ).toBe(false);
    const client = holding(TASK_WORKER, { user: { id: "kim", isClient: true } });
    expect(client.canTask("COMPLETE", { ...TASK, assignee: "kim" })).toBe(false);
  });

  it("let UPDATE claim and complete a task, but not read it", () => {
    const access = holding({ "PROCESS_DEFINITION:UPDATE_USER_TASK": ["order"] });
    expect((["CLAIM", "COMPLETE", "READ"] as const).map((it) => access.canTask(it, TASK))).toEqual([
      true,
      true,
      false,
    ]);
    expect(access.canTask("CLAIM", { ...TASK, processDefinitionId: "refund" })).toBe(false);
  });

  it("offer an action per process, and for several instances only with a batch permission", () => {
    const cancel = { "PROCESS_DEFINITION:CANCEL_PROCESS_INSTANCE": ["order"] };
    expect(isOffered(holding(cancel), ACTIONS.cancel, "order")).toBe(true);
    expect(isOffered(holding(cancel), ACTIONS.cancel, "refund")).toBe(false);
    expect(isOffered(holding(cancel), ACTIONS.cancel, "order", 2)).toBe(false);
    const batch = holding({
      ...cancel,
      "BATCH:CREATE_BATCH_OPERATION_CANCEL_PROCESS_INSTANCE": "*",
    });
    expect(isOffered(batch, ACTIONS.cancel, "order", 2)).toBe(true);
    expect(isOffered(batch, ACTIONS.delete, "order", 2)).toBe(false);
  });
});

describe("pages", () => {
  it("open only Tasks for a task worker", () => {
    const pages = [
      "instances",
      "incidents",
      "tasks",
      "processes",
      "decisions",
      "operations",
      "cluster",
      "admin",
    ] as const;
    expect(pages.filter((it) => canOpen(holding(TASK_WORKER), it))).toEqual(["tasks"]);
  });

  it("need the component and something to read", () => {
    expect(missingFor(holding({ "SYSTEM:READ": "*" }), "cluster")).toBe(
      'ACCESS on COMPONENT "operate"',
    );
    expect(missingFor(holding({ "COMPONENT:ACCESS": "*" }), "admin")).toBe("READ on USER");
    expect(
      canOpen(holding({ "COMPONENT:ACCESS": ["identity"], "ROLE:READ": ["a"] }), "admin"),
    ).toBe(true);
  });
});

it("names the missing permission of a denial", () => {
  const denial = "Insufficient permissions to perform operation 'READ' on resource 'USER'";
  expect(denialText(denial)).toContain("the permission READ on USER.");
  expect(
    denialText(`Rejected: ${denial}, required resource identifiers are one of '[*, kim]'`),
  ).toContain('READ on USER "kim".');
  expect(denialText("Not a member of tenant 'a'")).toBe("Not a member of tenant 'a'");
});

it("has the server's permission types", () => {
  const path = "../../../crates/pure/protocol/src/access/permission.rs";
  const source = readFileSync(new URL(path, import.meta.url), "utf8");
  const constant = (name: string) => name.replace(/(?<=.)[A-Z]/g, "_$&").toUpperCase();
  const arms = [...source.matchAll(/Self::(\w+) => &\[([^\]]+)\]/g)];
  const types = arms.map(([, resource = "", list = ""]) => [
    constant(resource),
    list.match(/\w+/g)?.map(constant),
  ]);
  expect(PERMISSION_TYPES).toEqual(Object.fromEntries(types));
});

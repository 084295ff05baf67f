/** Display names and the picker of people, with single sign-on, UUIDs as usernames, and two tenants. */
import { beforeAll, expect, it } from "vitest";
import { has, lists, POLL } from "./inbox.ts";
import { line, task, userTask } from "./models.ts";
import type { Claims } from "./oidc-provider.ts";
import type { Person } from "./person.ts";
import { ADMIN, ssoServer } from "./sso-server.ts";
import { until } from "./until.ts";

const { client, as } = ssoServer(["--variable-history", "order"]);

const person = (number: number, name: string, login: string) => ({
  sub: `5f0c7d1${number}-3b52-4c6a-9a77-0d2f6a8e41b9`,
  name,
  preferred_username: login,
});

const TOM = person(1, "Tom Clerk", "tom");
const OTHER_TOM = person(2, "Tom Clerk", "tclerk");
const EVE = person(3, "<b>Eve</b> & Co", "eve");
/** The only one in the tenant `south`. */
const SUE = person(4, "Sue South", "sue");

const api = <T>(method: string, path: string, body?: object) =>
  client().request<T>(method, `/v2${path}`, body);

const lookUp = async (as: Claims, username: string) =>
  (
    await client(as).request<{ items: object[] }>("POST", "/console/api/people", {
      usernames: [username],
    })
  ).items;

async function join(claims: Claims, tenant: string): Promise<void> {
  await api("PUT", `/tenants/${tenant}/users/${claims.sub}`);
  await api("PUT", `/roles/clerk/users/${claims.sub}`);
}

/** An access token with a name stores the profile too. */
const known = (claims: Claims) =>
  until(`${claims.name} has a profile`, async () => (await lookUp(claims, claims.sub)).length > 0);

beforeAll(async () => {
  await api("POST", "/roles", { roleId: "clerk", name: "Clerk" });
  for (const [resourceType, permissionTypes] of [
    ["PROCESS_DEFINITION", ["READ_USER_TASK", "UPDATE_USER_TASK"]],
    ["COMPONENT", ["ACCESS"]],
  ]) {
    const owner = { ownerType: "ROLE", ownerId: "clerk" };
    await api("POST", "/authorizations", {
      ...owner,
      resourceType,
      resourceId: "*",
      permissionTypes,
    });
  }
  const candidates = '<zeebe:assignmentDefinition candidateUsers="=candidates"/>';
  const model = line("order", "Order", [
    userTask("check", "Check", candidates),
    task("ship", "Ship"),
  ]);
  for (const tenantId of ["north", "south"]) {
    await api("POST", "/tenants", { tenantId, name: tenantId });
    await api("PUT", `/tenants/${tenantId}/roles/admin`);
    await client().deploy({ "order.bpmn": model }, tenantId);
  }
  for (const it of [TOM, OTHER_TOM, EVE, SUE]) {
    await join(it, it === SUE ? "south" : "north");
    await known(it);
  }
});

async function start(businessId: string, candidates: string[] = []) {
  const { processInstanceKey: instance } = await client().start(
    "order",
    { candidates },
    { tenantId: "north", businessId },
  );
  const [found] = await client().search("user-tasks", { processInstanceKey: instance });
  const path = `/user-tasks/${found?.userTaskKey}`;
  const assignee = async () => (await api<{ assignee: string | null }>("GET", path)).assignee;
  return { instance, path, page: `/tasks/${found?.userTaskKey}`, assignee };
}

const shows = (me: Person, selector: string, text: string) =>
  expect
    .poll(async () => (await me.page.locator(selector).allTextContents()).join("\n"), POLL)
    .toContain(text);

const suggests = (me: Person, ...options: string[]) =>
  expect
    .poll(() => me.page.getByRole("listbox").getByRole("option").allTextContents(), POLL)
    .toEqual(options);

it("names whoever has logged in: in the header and at their task", async () => {
  const nora = person(5, "Nora New", "nora");
  await join(nora, "north");
  const { page } = await start("named", [nora.sub]);
  const me = await as(nora, page, { permissions: ["clipboard-read", "clipboard-write"] });
  await shows(me, "header.bar", "Nora New");
  await me.press("Claim");
  await me.sees("Assigned to Nora New");
  await me.press("Complete and next");
  await me.sees(/^Completed "/);
  await me.page.goto(`/console${page}`);
  await shows(me, "dt:text-is('Completed by') + dd", "Nora New (nora)");
  await me.press(`Copy username ${nora.sub}`);
  await me.page.getByRole("button", { name: "Copied" }).waitFor();
  expect(await me.page.evaluate(() => navigator.clipboard.readText())).toBe(nora.sub);
  expect(await me.barriers()).toEqual([]);
  await api("DELETE", `/users/${nora.sub}`);
});

it("names a colleague in the open task, the history, the replay and the audit log", async () => {
  const { instance, path, page } = await start("followed");
  await api("POST", `${path}/assignment`, { assignee: TOM.sub });
  const admin = await as(ADMIN, page);
  await admin.sees("Tom Clerk (tom) has this task");
  await client(TOM).request("POST", `/v2${path}/completion`, {});
  await admin.sees("Tom Clerk (tom) completed this task");
  await admin.page.goto(`/console/instances/${instance}`);
  await admin.sees("assigned to Tom Clerk (tom)");
  await admin.page.goto(`/console/instances/${instance}?replay=1`);
  await admin.sees("Instance created, by Alice Root (alice)");
  await admin.page.goto("/console/admin/audit-log?category=USER_TASKS");
  await admin.type("Actor", "tom");
  await admin.key("Enter");
  await admin.page.waitForURL(new RegExp(`actorId=${TOM.sub}`));
  await has(admin, "Actor", "Tom Clerk (tom)");
  await shows(admin, "tbody", "Tom Clerk (tom)");
  expect(await admin.barriers()).toEqual([]);
});

it("names the actor of a batch operation", async () => {
  const { instance } = await start("batch");
  await api("POST", "/process-instances/cancellation", {
    filter: { processInstanceKey: instance },
  });
  const me = await as(ADMIN, "/operations");
  await shows(me, "tbody", "Alice Root (alice)");
  await me.press("Cancel process instance");
  await me.sees("Actor: Alice Root (alice)");
});

it("tells namesakes apart, keeps names as text, and shows no name from another tenant", async () => {
  await start("listed", [OTHER_TOM.sub, EVE.sub, SUE.sub, "nobody"]);
  const me = await as(TOM, "/tasks?q=nothing");
  await me.settled();
  const lookups: unknown[] = [];
  me.page.on("request", (it) => it.url().endsWith("/people") && lookups.push(it.postDataJSON()));
  const names = `Tom Clerk (tclerk), <b>Eve</b> & Co (eve), ${SUE.sub}, nobody`;
  await me.type("Find tasks", "listed");
  await me.sees(`Unassigned (${names})`);
  await me.press(/Check.*listed/);
  await shows(me, "dt:text-is('Candidate users') + dd", names);
  await me.settled();
  expect(lookups).toEqual([{ usernames: [OTHER_TOM.sub, EVE.sub, SUE.sub, "nobody"] }]);
});

it("assigns by keyboard, and suggests the candidates first and only the task's tenant", async () => {
  const { page, assignee } = await start("picked", [OTHER_TOM.sub]);
  const me = await as(ADMIN, page);
  await me.press("Assign to…");
  await me.type("New assignee", "clerk");
  await suggests(me, "Tom Clerk (tclerk)candidate", "Tom Clerk (tom)");
  await me.type("New assignee", "sue");
  await me.sees("No matching people.");
  await me.type("New assignee", "Tom Clerk");
  await me.key("Enter");
  await me.sees('Choose from the list whom you mean by "Tom Clerk".');
  await suggests(me, "Tom Clerk (tclerk)candidate", "Tom Clerk (tom)");
  await me.key("ArrowUp");
  expect(await me.barriers()).toEqual([]);
  await me.key("Enter");
  await has(me, "New assignee", "Tom Clerk (tom)");
  expect(await assignee()).toBeNull();
  await me.key("Enter");
  await me.sees('Assigned "Check" to Tom Clerk (tom).');
  expect(await assignee()).toBe(TOM.sub);
});

it("assigns a typed login to its person, and an unknown name only after a confirmation", async () => {
  const { page, assignee } = await start("typed");
  const me = await as(EVE, page);
  await me.press("Assign to…");
  await me.type("New assignee", "tom");
  await me.press("Assign");
  await me.sees("Assigned to Tom Clerk (tom)");
  expect(await assignee()).toBe(TOM.sub);
  await me.press("Reassign to…");
  for (const name of [SUE.sub, "tmo"]) {
    await me.type("New assignee", name);
    await me.key("Enter");
    await me.sees(`Nobody in tenant north has logged in as "${name}".`);
  }
  await me.key("Enter");
  await me.settled();
  expect(await assignee()).toBe(TOM.sub);
  await me.press("Assign anyway");
  await me.sees("Assigned to tmo");
  expect(await assignee()).toBe("tmo");
});

it("assigns nothing if the name cannot be checked", async () => {
  const { page, assignee } = await start("unchecked");
  const me = await as(EVE, page);
  await me.page.route("**/console/api/people", (route) =>
    route.fulfill({ status: 503, json: { title: "UNAVAILABLE", detail: "No identity data" } }),
  );
  await me.press("Assign to…");
  await me.type("New assignee", "tom");
  await me.key("Enter");
  await shows(me, "dialog [role=alert]", "No identity data");
  expect(await assignee()).toBeNull();
});

it("filters tasks by a chosen person, and by an unknown username", async () => {
  await start("filter-tom", [TOM.sub]);
  await start("filter-other", [OTHER_TOM.sub, "ghost"]);
  const me = await as(EVE, "/tasks?q=filter-");
  await me.press(/^Filters/);
  await me.type("Candidate user", "clerk");
  await suggests(me, "Tom Clerk (tom)", "Tom Clerk (tclerk)");
  expect(await me.barriers()).toEqual([]);
  await me.page.getByRole("option", { name: "Tom Clerk (tom)" }).click();
  await lists(me, "filter-tom");
  await has(me, "Candidate user", "Tom Clerk (tom)");
  await me.type("Candidate user", "ghost");
  await me.key("Tab");
  await lists(me, "filter-other");
  await me.press("Reset filters");
  await has(me, "Candidate user", "");
});

it("grants rights to a chosen person or a new username, but never by a typed login", async () => {
  await api("POST", "/groups", { groupId: "sales", name: "Sales" });
  const members = async () =>
    (await client().search("groups/sales/users")).map((it) => it.username).sort();
  const me = await as(ADMIN, "/admin/groups?id=sales");
  await me.press("Add user");
  await me.type(/^Username/, "sue");
  await me.key("Enter");
  await me.sees('Choose from the list whom you mean by "sue".');
  expect(await members()).toEqual([]);
  expect(await me.barriers()).toEqual([]);
  await me.page.getByRole("option", { name: "Sue South (sue)" }).click();
  await me.press("Add");
  await me.page.getByRole("button", { name: "Remove Sue South (sue)" }).waitFor();
  await me.press("Add user");
  await me.type(/^Username/, "newcomer");
  await me.press("Add");
  await me.page.getByRole("button", { name: "Remove newcomer" }).waitFor();
  await me.press("Add user");
  await me.type(/^Username/, "eve");
  await me.press("Add");
  await me.press("Add anyway");
  await me.page.getByRole("button", { name: "Remove eve" }).waitFor();
  expect(await members()).toEqual([SUE.sub, "eve", "newcomer"]);
  await me.type("Find users", "south");
  await me.sees(/^1 found/);

  await me.press("Authorizations");
  await me.press("Create authorization");
  await me.page.getByLabel("Owner type").selectOption("USER");
  await me.type("Owner ID", "south");
  await me.page.getByRole("option", { name: "Sue South (sue)" }).click();
  await me.page.getByLabel("Resource type").selectOption("COMPONENT");
  await me.type("Resource ID", "operate");
  await me.page.getByLabel("ACCESS", { exact: true }).check();
  await me.press("Create");
  await shows(me, "dt:text-is('Owner ID') + dd", "Sue South (sue)");
  expect(await client().count("authorizations", { ownerId: SUE.sub })).toBe(1);
});

it("offers no password for a user who was stored before single sign-on", async () => {
  const me = await as(ADMIN, "/admin/roles");
  const user = { username: "kim", name: "Kim", email: "" };
  await me.page.route("**/v2/users/search", (route) =>
    route.fulfill({ json: { items: [user], page: { totalItems: 1 } } }),
  );
  await me.page.route("**/v2/users/kim", (route) => route.fulfill({ json: user }));
  await me.page.goto("/console/admin/users");
  await me.page.getByRole("link", { name: "kim" }).waitFor();
  const passwords = me.page.getByRole("button", { name: /Create user|password/ });
  expect(await passwords.count()).toBe(0);
  await me.press("kim");
  await me.page.getByRole("button", { name: "Delete", exact: true }).waitFor();
  expect(await passwords.count()).toBe(0);
});

it("lists those who have logged in, offers no password, and deletes a profile", async () => {
  const leo = person(6, "Leo Left", "leo");
  await join(leo, "south");
  await known(leo);
  const me = await as(ADMIN, "/admin/users");
  await shows(me, "tbody", `Leo Left (leo)${leo.sub}`);
  expect(await me.barriers()).toEqual([]);
  expect(await me.page.getByRole("button", { name: /Create user|password/ }).count()).toBe(0);
  await me.type("Find people", "leo");
  await me.press("Delete the profile of Leo Left (leo)");
  await me.sees("This revokes nothing");
  await me.press("Delete profile");
  await me.sees("No matching people.");
  expect(await lookUp(ADMIN, leo.sub)).toEqual([]);
  expect(await client().search("roles/clerk/users")).toContainEqual({ username: leo.sub });
});

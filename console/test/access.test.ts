/** The console of a protected server: login, admin pages, and what each kind of user is offered. */
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { constant, line, needs, task, userTask } from "./models.ts";
import { browse, Person } from "./person.ts";
import { PASSWORD, ProtectedServer } from "./protected-server.ts";
import { until } from "./until.ts";

let server: ProtectedServer;
let browser: Browser;
const people: Person[] = [];
const forbidden: string[] = [];

beforeAll(async () => {
  server = await ProtectedServer.start();
  browser = await browse();
});

afterAll(async () => {
  await browser?.close();
  await server?.stop();
});

afterEach(async () => {
  await Promise.all(people.splice(0).map((it) => it.leave()));
  expect(forbidden.splice(0)).toEqual([]);
});

/** Opens a page. A forbidden request fails the test. */
async function at(path: string): Promise<Person> {
  const me = await Person.at(browser, path, { baseURL: server.url });
  people.push(me);
  me.page.on("response", (it) => it.status() === 403 && forbidden.push(it.url()));
  return me;
}

async function as(username: string, path: string): Promise<Person> {
  const me = await at(path);
  await me.logIn(username, PASSWORD);
  return me;
}

const button = (me: Person, name: string | RegExp) =>
  me.page.getByRole("button", { name, exact: true });

const places = (me: Person) =>
  me.page.getByRole("navigation", { name: "Main" }).locator("a").allTextContents();

it("logs in, returns to the requested page, and logs out", async () => {
  const me = await at("/instances?state=all");
  await me.submitLogin("admin", "wrong password");
  await me.sees("The username or password is wrong.");
  expect(await me.barriers()).toEqual([]);
  await me.logIn("admin", PASSWORD);
  await me.page.getByRole("heading", { name: "Instances", exact: true }).waitFor();
  expect(me.page.url()).toBe(`${server.url}/console/instances?state=all`);
  await me.page.locator("header .user").getByText("Administrator (admin)").waitFor();
  expect(await places(me)).toEqual([
    "Instances",
    "Incidents",
    "Tasks",
    "Processes",
    "Decisions",
    "Analytics",
    "Events",
    "Operations",
    "Job limits",
    "Cluster",
    "Admin",
  ]);
  await me.logOut();
  const session = await me.page.request.get("/console/api/session");
  expect((await session.json()).user).toBeNull();
});

it("creates a user with a role and an authorization, and deletes the user", async () => {
  const name = "<b>Kim</b> & Co";
  const me = await as("admin", "/admin");
  await me.press("Create user");
  await me.type("Username", "kim.lee");
  await me.type("Name (optional)", name);
  await me.type(/^Password/, PASSWORD);
  await me.type("Repeat the password", PASSWORD);
  expect(await me.barriers()).toEqual([]);
  await me.press("Create");
  await me.sees(name);

  await me.press("Create authorization");
  await me.page.getByLabel("Resource type").selectOption("COMPONENT");
  await me.type("Resource ID", "operate");
  expect(await me.page.locator("fieldset label").allTextContents()).toEqual(["ACCESS"]);
  await me.page.getByLabel("ACCESS", { exact: true }).check();
  await me.press("Create");
  await me.page.getByRole("cell", { name: "operate" }).waitFor();

  await me.press("Roles");
  await me.press("task-worker");
  await me.sees("Built-in: only its members can be changed.");
  await me.settled();
  expect(await button(me, /^(Edit|Delete|Create authorization)$/).count()).toBe(0);
  await me.press("Add user");
  await me.type("Username", "kim.lee");
  await me.press("Add");
  await button(me, `Remove ${name} (kim.lee)`).waitFor();
  expect(await me.barriers()).toEqual([]);
  await server.granted("kim.lee", "USER_TASK:CLAIM");
  await server.granted("kim.lee", "operate");

  await me.press(`${name} (kim.lee)`);
  await me.press("Delete");
  await me.press("Delete user");
  await me.type("Find users", "ADMI");
  await me.sees(/^1 found/);
  expect(await server.search("users", { username: "kim.lee" })).toEqual([]);
});

it("finds a login in the audit log", async () => {
  const me = await as("admin", "/admin/audit-log?action=login");
  // A login is recorded after its response.
  const isRecorded = async () =>
    (await server.search("audit-logs", { actorId: "admin", result: "SUCCESS" })).some(
      (it) => it.action === "login",
    );
  await until("the login is in the audit log", isRecorded);
  await me.page.getByLabel("Result").selectOption("SUCCESS");
  await me.press("Refresh");
  await me.settled();
  const rows = me.page.locator("tbody tr");
  expect(await rows.allTextContents()).toContainEqual(
    expect.stringMatching(/admin.*login.*Success.*127\.0\.0\.1/),
  );
  expect(await rows.filter({ hasNotText: /login.*Success/ }).allTextContents()).toEqual([]);
  expect(await me.barriers()).toEqual([]);
});

it("keeps what was typed when the session ends", async () => {
  const me = await as("admin", "/admin/groups");
  await me.press("Create group");
  await me.type("Group ID", "kept");
  await me.type(/^Name/, "Typed before");
  await me.page.context().clearCookies();
  await me.sees("Your session has ended");
  await me.logIn("admin", PASSWORD);
  await me.press("Create");
  await me.page.getByRole("heading", { name: "Members", exact: true }).waitFor();
  expect(await server.api("GET", "/v2/groups/kept")).toMatchObject({ name: "Typed before" });
});

it("lets a task worker claim and complete the tasks of their group", async () => {
  const check = (group: string) =>
    userTask(
      "check",
      `Check for ${group}`,
      `<zeebe:formDefinition formId="note"/><zeebe:assignmentDefinition candidateGroups="${group}"/>`,
    );
  const components = [{ type: "textfield", key: "note", label: "Note" }];
  await server.deploy({
    "note.form": JSON.stringify({ id: "note", type: "default", schemaVersion: 16, components }),
    "sales.bpmn": line("sales", "Sales", [check("sales")]),
    "legal.bpmn": line("legal", "Legal", [check("legal")]),
  });
  const processInstanceKey = await server.startInstance("sales", { note: "stored" });
  await server.startInstance("legal");
  await server.createUser("worker", "task-worker");
  await server.api("POST", "/v2/groups", { groupId: "sales", name: "Sales" });
  await server.api("PUT", "/v2/groups/sales/users/worker");
  await server.granted("worker", '"sales"');

  const me = await as("worker", "/");
  await me.page.waitForURL("**/console/tasks");
  expect(await places(me)).toEqual(["Tasks"]);
  await me.sees("Check for sales");
  await me.settled();
  expect(await me.page.locator(".task").count()).toBe(1);
  expect(await me.page.getByLabel("I am").count()).toBe(0);
  await me.press("My groups");
  await me.press(/Check for sales/);
  expect(await me.page.getByLabel("Note").inputValue()).toBe("stored");
  await me.press("Claim");
  await me.sees("Assigned to worker");
  expect(await button(me, "Unassign").count()).toBe(0);
  await me.press("Complete and next");
  await me.sees("Choose a task.");
  expect(await server.search("user-tasks", { processInstanceKey })).toMatchObject([
    { state: "COMPLETED", assignee: "worker" },
  ]);
  await me.page.goto("/console/cluster");
  await me.sees('You need the permission ACCESS on COMPONENT "operate"');
});

it("offers a reader no actions", async () => {
  await server.deploy({ "stuck.bpmn": line("stuck", "Stuck", [needs("pay", "Pay", "country")]) });
  const key = await server.startInstance("stuck", { total: 5 });
  await server.createUser("reader", "readonly-admin");
  await server.api("POST", "/v2/authorizations", {
    ownerType: "USER",
    ownerId: "reader",
    resourceType: "COMPONENT",
    resourceId: "*",
    permissionTypes: ["ACCESS"],
  });
  await server.granted("reader", "COMPONENT:ACCESS");

  const me = await as("reader", "/");
  const actions =
    /^(Retry|Repair|Modify|Step|Migrate|Suspend|Cancel|Delete|Edit|Add|Remove|Start|Select|Create|Change|choose)/;
  for (const [path, content] of [
    ["/", /Stuck · Pay/],
    ["/instances", key],
    [`/instances/${key}`, "total"],
    ["/incidents", key],
    ["/processes?process=stuck", "Versions of stuck"],
    ["/admin/users?id=reader", "COMPONENT"],
    ["/admin/roles?id=readonly-admin", /^reader$/],
  ] as const) {
    await me.page.goto(`/console${path}`);
    const main = me.page.getByRole("main");
    await main.getByText(content).or(main.getByLabel(content)).first().waitFor();
    await me.settled();
    expect(await button(me, actions).allTextContents(), path).toEqual([]);
    expect(await me.page.getByRole("checkbox").count(), path).toBe(0);
  }
});

it("keeps processes with the same id in two tenants apart", async () => {
  await server.api("POST", "/v2/tenants", { tenantId: "north", name: "North" });
  await server.api("PUT", "/v2/tenants/north/users/admin");
  await server.granted("admin", '"north"');
  await server.deploy({ "ship.bpmn": line("ship", "Ship by road", [task("road", "Road")]) });

  const me = await as("admin", "/processes");
  const buffer = Buffer.from(line("ship", "Ship by sea", [task("sea", "Sea")]));
  await me.page
    .getByLabel("Files to deploy")
    .setInputFiles({ name: "ship.bpmn", mimeType: "text/xml", buffer });
  expect(await button(me, "Deploy").isDisabled()).toBe(true);
  await me.page.getByRole("dialog").getByLabel("Tenant").selectOption("north");
  await me.sees("ship is new");
  await me.press("Deploy");
  await me.sees(/^ship version/);

  await me.page.goto("/console/processes?process=ship");
  await me.press("north");
  await me.press("Start instance");
  await me.page.getByRole("dialog").getByRole("button", { name: "Start" }).click();
  await me.page.waitForURL("**/instances/*");
  await me.sees("tenant north");
  expect(await server.search("process-instances", { processDefinitionId: "ship" })).toMatchObject([
    { tenantId: "north", processDefinitionName: "Ship by sea" },
  ]);

  await me.page.goto("/console/instances?process=ship");
  await me.sees("Several tenants have this process.");
  await me.page.getByLabel("Tenant").selectOption("<default>");
  await me.sees("0 found");
  await me.page.getByLabel("Tenant").selectOption("north");
  await me.sees("1 found");

  await server.startInstance("ship");
  await me.page.goto("/console/instances?process=ship");
  await me.sees("2 found");
  await me.press(/^Select all/);
  await me.press("Cancel instances");
  await me.sees("This covers 2 tenants: <default>, north.");
  await me.sees("1 instance of Ship by sea in tenant north");
});

it("limits incidents and decisions to what the user may read and retry", async () => {
  const stuck = (id: string) => line(id, id, [needs("pay", "Pay", "country")]);
  await server.deploy({
    "mine.bpmn": stuck("mine"),
    "seen.bpmn": stuck("seen"),
    "hidden.bpmn": stuck("hidden"),
    "fee.dmn": constant("fee", "7"),
  });
  for (const id of ["mine", "seen", "hidden"]) await server.startInstance(id);
  await server.api("POST", "/v2/users", { username: "ops", password: PASSWORD });
  await server.api("PUT", "/v2/tenants/%3Cdefault%3E/users/ops");
  for (const [resourceType, resourceId, ...permissionTypes] of [
    ["PROCESS_DEFINITION", "mine", "READ_PROCESS_INSTANCE", "UPDATE_PROCESS_INSTANCE"],
    ["PROCESS_DEFINITION", "seen", "READ_PROCESS_INSTANCE"],
    ["DECISION_DEFINITION", "fee", "READ_DECISION_DEFINITION"],
    ["COMPONENT", "operate", "ACCESS"],
  ]) {
    const grant = { resourceType, resourceId, permissionTypes };
    await server.api("POST", "/v2/authorizations", { ownerType: "USER", ownerId: "ops", ...grant });
  }
  await server.granted("ops", "COMPONENT:ACCESS");

  const me = await as("ops", "/incidents");
  await me.sees("2 found");
  await me.settled();
  expect(await places(me)).not.toContain("Operations");
  expect(await button(me, "Retry").count()).toBe(1);
  await me.press("Select all");
  await me.press("Retry selected");
  await me.sees("1 selected incident is left out");
  await me.press("Retry 1");
  await me.sees("1 failed again");
  const processDefinitionId = { $in: ["mine", "seen", "hidden"] };
  expect(
    await server.search("incidents", { processDefinitionId, state: "RESOLVED" }),
  ).toMatchObject([{ processDefinitionId: "mine" }]);
  await me.press("Done");
  await me.press("Decisions");
  await me.press("fee");
  await me.page.getByRole("cell", { name: "> 1000" }).waitFor();
  await me.settled();
  expect(await me.page.getByText("Evaluations").count()).toBe(0);
});

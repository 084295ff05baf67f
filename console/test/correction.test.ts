/** From a wrong value in a replay to corrected instances, and the files that a deployment needs. Beside 10 000 instances. */
import { beforeAll, expect, it } from "vitest";
import { field, form } from "./forms.ts";
import { loadedServer } from "./loaded-server.ts";
import { constant, decision, line, script, task, userTask } from "./models.ts";
import type { Person } from "./person.ts";

const loaded = loadedServer(["--variable-history", "invoice,rated,paused,billed,closed,edited"]);
const WIDE = { viewport: { width: 1280, height: 900 } };
const POLL = { timeout: 20_000 };
const BOUND = (id: string) => `<zeebe:formDefinition formId="${id}" bindingType="deployment"/>`;

beforeAll(async () => {
  const { server } = loaded;
  await server.createUser("olga", "readonly-admin");
  const access = { resourceType: "COMPONENT", resourceId: "operate", permissionTypes: ["ACCESS"] };
  await server.api("POST", "/v2/authorizations", { ownerType: "USER", ownerId: "olga", ...access });
  await server.granted("olga", "COMPONENT:ACCESS");
});

const client = () => loaded.server.client();
const start = async (process: string, variables: object) =>
  (await client().start(process, variables, { tenantId: "<default>" })).processInstanceKey;
const valuesOf = async (name: string, keys: string[]) => {
  const all = await client().search("variables", { name, processInstanceKey: { $in: keys } });
  return keys.map((key) => all.find((it) => it.processInstanceKey === key)?.value);
};
const versionsOf = async (processDefinitionId: string) =>
  (await client().search("process-definitions", { processDefinitionId })).length;

async function replace(me: Person, before: string, after: string): Promise<void> {
  await me.press("Source");
  const source = me.page.getByLabel("Source of the file");
  await source.fill((await source.inputValue()).replace(before, after));
}

async function deploy(me: Person): Promise<void> {
  await me.press("Deploy…");
  await me.press("Deploy");
}

it("leads from a replayed step through the editor to correct totals", async () => {
  const steps = [
    script("total", "Add tax", "net * 1.9"),
    task("book", "Book", "inv-book"),
    userTask("approve", "Approve", BOUND("sign")),
  ];
  await loaded.server.deploy({
    "invoice.bpmn": line("invoice", "Invoice", steps),
    "sign.form": form("sign", [field("number", "total")]),
  });
  const nets = Array.from({ length: 39 }, (_, at) => 100 * (at + 1));
  const keys: string[] = [];
  for (const net of nets) keys.push(await start("invoice", { net }));
  const ended = await start("invoice", { net: 100 });
  await client().request("POST", `/v2/process-instances/${ended}/cancellation`, {});
  for (const job of await client().search("jobs", {
    processInstanceKey: { $in: keys.slice(0, 30) },
  }))
    await client().request("POST", `/v2/jobs/${job.jobKey}/completion`, {});

  const me = await loaded.as("admin", `/instances/${keys[0]}`, WIDE);
  await me.press("Replay");
  await me.page.locator('.diagram [data-element-id="total"]').click();
  await me.page.getByLabel("Changes of this step").getByText("190").waitFor();
  await me.press("Edit this element");
  await me.page.locator('.modeler .selected[data-element-id="total"]').waitFor();
  await replace(me, "net * 1.9", "net * 1.19");
  // The draft remembers what it corrects.
  await me.page.reload();
  await deploy(me);
  await me.press('Correct the instances that passed "Add tax"…');
  await me.sees("39 instances can be corrected");
  await me.sees("total: 190 → 119");
  await me.sees('"Book" ran with the old total (30 instances)');
  await me.sees("1 instance has ended");
  expect(await me.page.getByText("gets a new job").count()).toBe(0);
  await me.page.getByLabel(/^Repeat them/).check();
  await me.sees('"Book": the worker of inv-book gets a new job (30 instances)');
  await me.sees('"Approve": the open task ends, with its assignee and drafts (30 instances)');
  expect(await me.barriers()).toEqual([]);

  await me.press("Try with one");
  await me.sees("38 instances can be corrected");
  // This one moves on behind the preview's back.
  const [late] = await client().search("jobs", { processInstanceKey: keys[35] });
  await client().request("POST", `/v2/jobs/${late?.jobKey}/completion`, {});
  await me.press("Correct 38 and repeat steps");
  await me.sees("38 instances corrected.");
  await me.sees("1 instance: not changed, because it has moved on");
  await me.press("Examine 1 again");
  await me.press("Correct 1 and repeat steps");
  await me.sees("39 instances corrected.");
  await me.press("Close");
  await me.press('Correct the instances that passed "Add tax"…');
  await me.sees("39 instances are not affected");

  expect(await valuesOf("total", keys)).toEqual(nets.map((it) => String((it * 119) / 100)));
  const open = { type: "inv-book", state: { $in: ["CREATED", "MIGRATED"] } };
  const jobs = await client().search("jobs", open);
  expect(jobs.map((it) => it.processInstanceKey).sort()).toEqual(keys.toSorted());
  // The bound form went along.
  for (const job of await client().activate("inv-book")) await client().complete(job);
  expect(
    await client().count("user-tasks", { processDefinitionId: "invoice", state: "CREATED" }),
  ).toBe(39);
});

/** Instances with the total 150 instead of 105 that have passed a job, and the dialog that offers their correction. */
async function preview(process: string, length: number) {
  const version = (fee: number) => ({
    "a.bpmn": line(process, process, [
      script("total", "Fee", `total + ${fee}`),
      task("charge", "Charge", process),
      userTask("ship", "Ship"),
    ]),
  });
  await loaded.server.deploy(version(50));
  const keys: string[] = [];
  for (let at = 0; at < length; at++) keys.push(await start(process, { total: 100 }));
  for (const job of await client().search("jobs", { type: process }))
    await client().request("POST", `/v2/jobs/${job.jobKey}/completion`, {});
  await loaded.server.deploy(version(5));
  const me = await loaded.as("admin", `/instances/${keys[0]}?replay=last`, WIDE);
  await me.page.locator('.diagram [data-element-id="total"]').click();
  await me.press("Correct instances…");
  await me.sees(`${length} instances can be corrected`);
  return { me, keys };
}

it("finishes a correction whose page is closed at once, and lists it under Operations", async () => {
  const { me, keys } = await preview("closed", 12);
  await me.page.getByLabel(/^Repeat them/).check();
  // The page never receives the response.
  const accepted = Promise.withResolvers<{ batchOperationKey: string }>();
  await me.page.route("**/console/api/corrections", async (route) =>
    accepted.resolve((await route.fetch()).json()),
  );
  await me.press("Correct 12 and repeat steps");
  const { batchOperationKey } = await accepted.promise;
  await me.page.close();

  const next = await loaded.as("admin", "/operations", WIDE);
  const row = next.page.locator(`tr[data-key="${batchOperationKey}"]`);
  await row.getByText("closed in tenant <default>").waitFor();
  await row.getByRole("link", { name: "Correction" }).click();
  await next.sees("12 corrected");
  await next.sees("Applies to closed in tenant <default>");
  const outcomes = next.page.getByRole("cell", { name: "Corrected", exact: true });
  await expect.poll(() => outcomes.count(), POLL).toBe(12);
  expect(await next.barriers()).toEqual([]);
  expect(await valuesOf("total", keys)).toEqual(keys.map(() => "105"));
  const migrated = { processDefinitionId: "closed", processDefinitionVersion: 2 };
  expect(await client().count("process-instances", migrated)).toBe(12);
  expect(await client().count("jobs", { type: "closed", state: "CREATED" })).toBe(12);
  expect(
    await client().count("user-tasks", { processDefinitionId: "closed", state: "CREATED" }),
  ).toBe(0);
});

it("rejects an instance that has changed since the preview, and examines it again", async () => {
  const { me, keys } = await preview("edited", 2);
  const variables = { total: 120 };
  await client().request("PUT", `/v2/element-instances/${keys[1]}/variables`, { variables });
  await me.press("Correct 2");
  const reason = "because it has received a new value for 'total' since the preview";
  await me.sees(`${keys[0]} corrected.`);
  await me.sees(`1 instance: not changed, ${reason}`);
  expect(await valuesOf("total", keys)).toEqual(["105", "120"]);
  const migrated = { processDefinitionId: "edited", processDefinitionVersion: 2 };
  expect(await client().count("process-instances", migrated)).toBe(1);
  expect(await me.barriers()).toEqual([]);

  await me.press("Examine 1 again");
  await me.sees("total: 120 → 105");
  await me.sees("Check it first: total was changed");
  expect(await me.page.getByLabel(`Correct ${keys[1]}`).isChecked()).toBe(false);

  const link = me.page.getByRole("link", { name: "Batch operation" });
  await me.page.goto((await link.getAttribute("href")) ?? "");
  await me.page.getByRole("heading", { name: "Correction" }).waitFor();
  await me.sees("1 corrected · 1 failed");
  await me.sees(`${keys[1]} Not changed, ${reason}`);
});

it("corrects a decision without a migration, and offers nothing to a reader", async () => {
  const steps = [decision("rate", "Rate", "fee"), task("rated-pay", "Pay")];
  await loaded.server.deploy({
    "rated.bpmn": line("rated", "Rated", steps),
    "fee.dmn": constant("fee", "70"),
  });
  const keys = [await start("rated", { total: 1 }), await start("rated", { total: 2 })];
  for (const user of ["olga", "admin"]) {
    const me = await loaded.as(user, `/instances/${keys[0]}?replay=last`, WIDE);
    await me.page.locator('.diagram [data-element-id="rate"]').click();
    await me.settled();
    if (user === "olga") {
      expect(await me.page.getByText(/Edit this element|Correct instances/).count()).toBe(0);
      continue;
    }
    await me.press("Edit its decision");
    await replace(me, "<text>70<", "<text>7<");
    await deploy(me);
    await me.press(/^Correct the instances/);
    await me.page.getByLabel(`Correct ${keys[1]}`).uncheck();
    await me.press("Correct 1");
    await me.sees(`${keys[0]} corrected.`);
  }
  expect(await valuesOf("result", keys)).toEqual(["7", "70"]);
});

it("offers no correction after a deployment to another tenant", async () => {
  const { server } = loaded;
  await server.api("POST", "/v2/tenants", { tenantId: "red", name: "Red" });
  await server.api("PUT", "/v2/tenants/red/users/admin");
  const steps = [script("total", "Total", "net * 12"), userTask("pay", "Pay")];
  await server.deploy({ "a.bpmn": line("billed", "Billed", steps) });
  const me = await loaded.as(
    "admin",
    `/instances/${await start("billed", { net: 1 })}?replay=last`,
    WIDE,
  );
  await me.page.locator('.diagram [data-element-id="total"]').click();
  await me.press("Edit this element");
  await replace(me, "net * 12", "net * 2");
  await me.press("Deploy…");
  await me.page.locator("dialog").getByLabel("Tenant").selectOption("red");
  await me.press("Deploy");
  await me.sees("billed version 1");
  expect(await me.page.getByRole("button", { name: /^Correct/ }).count()).toBe(0);
});

it("says what a migration does not change, before and after, and can run that again", async () => {
  const version = (tax: string, group: string) =>
    line("queue", "Queue", [
      script("tax", "Tax", tax),
      userTask("check", "Check", `<zeebe:assignmentDefinition candidateGroups="${group}"/>`),
      script("late", "Late", tax),
    ]);
  await loaded.server.deploy({ "a.bpmn": version("1", "clekrs") });
  const key = await start("queue", {});
  await loaded.server.deploy({ "a.bpmn": version("2", "clerks") });
  const me = await loaded.as("admin", `/instances/${key}`, WIDE);
  await me.press("Migrate");
  await me.sees("Applies when a token next enters it: Check, Tax, Late.");
  await me.press("Migrate");
  await me.sees("Migrated:");
  await me.sees("candidate groups differs: clekrs → clerks; active ones keep the old one");
  await me.sees("It was completed 1 time; those results stay.");
  await me.press('Correct "Check"…');
  await me.sees("queue has no complete variable history");
  await me.page.getByLabel(/^Repeat them/).check();
  await me.press("Correct 1 and repeat steps");
  await me.sees(`${key} corrected.`);
  const tasks = await client().search("user-tasks", { processInstanceKey: key, state: "CREATED" });
  expect(tasks.map((it) => it.candidateGroups)).toEqual([["clerks"]]);
});

it("edits the latest version of a form, and deploys the processes that are bound to it", async () => {
  const fields = ["one", "two"].map((it) => field("textfield", it));
  const model = (id: string, binding: string) => line(id, id, [userTask("fill", "Fill", binding)]);
  await loaded.server.deploy({
    "bound.bpmn": model("bound", BOUND("sheet")),
    "free.bpmn": model("free", '<zeebe:formDefinition formId="sheet"/>'),
    "sheet.form": form("sheet", fields.slice(0, 1)),
  });
  await loaded.server.deploy({ "sheet.form": form("sheet", fields) });
  const me = await loaded.as("admin", "/processes?process=bound", WIDE);
  await me.press("sheet");
  await me.sees("Version 2, as deployed");
  await replace(me, '"label":"two"', '"label":"second"');
  await me.press("Deploy…");
  await me.sees("bound.bpmn, version 1 (bound to the form sheet)");
  await me.press("Deploy");
  await me.sees("bound version 2");
  expect(await versionsOf("free")).toBe(1);
  const [open] = await client().search("user-tasks", {
    processInstanceKey: await start("bound", {}),
  });
  const used = await client().request<{ schema: string }>(
    "GET",
    `/v2/user-tasks/${open?.userTaskKey}/form`,
  );
  expect(used.schema).toContain("second");
});

it("stops a deployment that would revert what was deployed while its dialog was open", async () => {
  const sheet = (key: string) => form("race", [field("textfield", key)]);
  const model = (name: string) => line("raced", "Raced", [userTask("fill", name, BOUND("race"))]);
  await loaded.server.deploy({ "raced.bpmn": model("Fill"), "race.form": sheet("old") });
  const me = await loaded.as("admin", "/editor?processId=raced", WIDE);
  await replace(me, 'name="Fill"', 'name="Mine"');
  await me.press("Deploy…");
  await me.sees("race.form, version 1");
  await loaded.server.deploy({ "race.form": sheet("new") });
  await me.press("Deploy");
  await me.sees("have changed meanwhile");
  await me.sees("race.form, version 2");
  expect(await versionsOf("raced")).toBe(1);
  await me.press("Deploy");
  await me.sees("raced version 2");
  const latest = await client().request<{ schema: string }>(
    "GET",
    `/v2/user-tasks/${(await client().search("user-tasks", { processInstanceKey: await start("raced", {}) }))[0]?.userTaskKey}/form`,
  );
  expect(latest.schema).toBe(sheet("new"));
});

it("corrects a suspended instance, and skips no task", async () => {
  const [sum, sign] = [(text: string) => script("sum", "Sum", text), userTask("sign", "Sign")];
  await loaded.server.deploy({ "a.bpmn": line("paused", "Paused", [sum("1"), sign]) });
  const key = await start("paused", {});
  await client().request("POST", `/v2/process-instances/${key}/suspension`, {});
  await loaded.server.deploy({ "a.bpmn": line("paused", "Paused", [sign, sum("2")]) });
  const me = await loaded.as("admin", `/instances/${key}?replay=last`, WIDE);
  await me.page.locator('.diagram [data-element-id="sum"]').click();
  await me.press("Correct instances…");
  await me.sees('waits at "Sign", which the latest version has before "Sum"');
  await me.press("Close");
  await loaded.server.deploy({ "a.bpmn": line("paused", "Paused", [sum("3"), sign]) });
  await me.press("Correct instances…");
  await me.sees("it stays suspended");
  await me.press("Correct 1");
  // The page behind the dialog follows its instance to the new version.
  await me.page.locator("main").getByText("Paused v3").waitFor();
  await me.settled();
  await me.sees(`${key} corrected.`);
  await client().request("POST", `/v2/process-instances/${key}/resumption`, {});
  await expect.poll(() => valuesOf("sum", [key]), POLL).toEqual(["3"]);
  expect(await client().count("user-tasks", { processInstanceKey: key, state: "CREATED" })).toBe(1);
});

it("warns of a missing bound file, and of a process that the file would revert", async () => {
  const other = (name: string) =>
    `<bpmn:process id="twin" name="${name}" isExecutable="true"><bpmn:startEvent id="twin-start"/></bpmn:process>`;
  const pair = line("pair", "Pair", [task("pair-work", "Work")]).replace(
    "<bpmndi:BPMNDiagram",
    `${other("Old")}$&`,
  );
  await loaded.server.deploy({ "pair.bpmn": pair });
  await loaded.server.deploy({ "twin.bpmn": line("twin", "New", []) });
  const me = await loaded.as("admin", "/editor?processId=pair", WIDE);
  await replace(
    me,
    /<bpmn:serviceTask.*?<\/bpmn:serviceTask>/.exec(pair)?.[0] ?? "",
    userTask("pair-work", "Work", BOUND("nowhere")).xml,
  );
  await me.press("Deploy…");
  await me.sees("older version of the process twin. Deploying it reverts version 2.");
  await me.sees("A model needs the form nowhere in the same deployment.");
});

it("configures a connector with its template, and shows the mappings of a foreign one", async () => {
  const foreign = task("foreign", "Foreign").xml.replace(
    "name=",
    'zeebe:modelerTemplate="io.camunda.connectors.HttpJson.v2" name=',
  );
  await loaded.server.deploy({
    "a.bpmn": line("call", "Call", [
      task("send", "Send"),
      { id: "foreign", name: "", xml: foreign },
    ]),
  });
  const me = await loaded.as("admin", "/editor?processId=call&element=foreign", WIDE);
  const panel = me.page.locator(".modeler-panel");
  await panel.getByText("Task definition", { exact: true }).waitFor();
  await me.page.locator('.modeler .djs-shape[data-element-id="send"]').click();
  await panel.getByRole("button", { name: /Select/ }).click();
  const entries = me.page.locator(".djs-popup .entry");
  await expect.poll(() => entries.count(), POLL).toBe(7);
  await entries.filter({ hasText: "Send message" }).click();
  await me.type("Message name", "paid");
  await me.sees("Draft of version 1");
  await me.press("Source");
  const xml = await me.page.getByLabel("Source of the file").inputValue();
  expect(xml).toContain('type="io.camunda:sendMessage:1"');
  expect(xml).toContain('source="paid" target="messageName"');
  expect(xml).not.toContain('target="correlationKey"');
  await deploy(me);
  await me.sees("call version 2");
});

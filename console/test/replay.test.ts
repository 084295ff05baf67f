/** Replay and the comparison of versions, on a server with login and 10 000 instances. `SKEP_SHOTS=DIR` also writes screenshots. */
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import type { ProcessInstanceStep } from "../src/api/schema.ts";
import { LOAD_INSTANCES } from "./loaded-server.ts";
import {
  callActivity,
  constant,
  decision,
  forEach,
  line,
  script,
  task,
  userTask,
} from "./models.ts";
import { browse, Person } from "./person.ts";
import { PASSWORD, ProtectedServer } from "./protected-server.ts";
import { until } from "./until.ts";

let server: ProtectedServer;
let browser: Browser;
const people: Person[] = [];
const tenantId = "<default>";

beforeAll(async () => {
  server = await ProtectedServer.start(["--variable-history", "long,many,filler"]);
  browser = await browse();
  const calls = forEach(
    "each",
    "Each",
    "for i in 1..1000 return i",
    callActivity("call", "Call", "filler"),
  );
  await server.deploy({
    "fill.bpmn": line("fill", "Fill", [calls]),
    "filler.bpmn": line("filler", "Filler", []),
  });
  const thousands = LOAD_INSTANCES / 1_000;
  for (let started = 0; started < thousands; started += 1) await server.startInstance("fill");
  const filled = () =>
    server.search("process-instances", { processDefinitionId: "fill", state: "COMPLETED" });
  await vi.waitFor(async () => expect(await filled()).toHaveLength(thousands), {
    timeout: 170_000,
    interval: 500,
  });
}, 200_000);

afterAll(async () => {
  await browser?.close();
  await server?.stop();
});

afterEach(() => Promise.all(people.splice(0).map((it) => it.leave())));

async function at(path: string): Promise<Person> {
  const me = await Person.at(browser, path, { baseURL: server.url });
  people.push(me);
  await me.logIn("admin", PASSWORD);
  return me;
}

/** The page has no barriers and no horizontal scrollbar, wide and narrow. */
async function checkLayout(me: Person, name: string): Promise<void> {
  for (const [width, colorScheme] of [
    [390, "dark"],
    [1280, "light"],
  ] as const) {
    await me.page.setViewportSize({ width, height: 900 });
    await me.page.emulateMedia({ colorScheme });
    await me.settled();
    const folder = process.env.SKEP_SHOTS;
    if (folder)
      await me.page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
    expect(await me.page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
    expect(await me.barriers()).toEqual([]);
  }
}

async function rows(me: Person, name: string | RegExp): Promise<string[]> {
  const table = me.page.getByRole("table", { name });
  await table.waitFor();
  await me.settled();
  return (await table.locator("tbody tr").allInnerTexts()).map((it) =>
    it.replace(/\s+/g, " ").trim(),
  );
}

async function tokens(me: Person): Promise<(string | null)[]> {
  await me.settled();
  return me.page
    .locator(".djs-overlays:has(.badge .active:not([hidden]))")
    .evaluateAll((all) => all.map((it) => it.getAttribute("data-container-id")));
}

const slider = (me: Person) => me.page.getByRole("slider", { name: "Step" });

async function completeJob(type: string, variables: object): Promise<void> {
  const activation = {
    type,
    worker: "w1",
    timeout: 60_000,
    maxJobsToActivate: 1,
    tenantIds: [tenantId],
  };
  const { jobs } = await server.api<{ jobs: { jobKey: string }[] }>(
    "POST",
    "/v2/jobs/activation",
    activation,
  );
  await server.api("POST", `/v2/jobs/${jobs[0]?.jobKey}/completion`, { variables });
}

async function drop(me: Person, name: string, content: string): Promise<void> {
  const file = { name, mimeType: "text/xml", buffer: Buffer.from(content) };
  await me.page.getByLabel("Files to deploy").setInputFiles(file);
}

async function confirmMigration(me: Person): Promise<void> {
  await me.sees("Map automatically");
  // The button moves until both diagrams are drawn.
  await me.settled();
  await me.press("Migrate");
}

/** 200 steps that each add 1 to `total`, but for the one that has `fault`. */
function long(fault: string): string {
  const adders = Array.from({ length: 200 }, (_, index) => {
    const node = script(`s${index}`, `Add ${index}`, index === 137 ? fault : "total + 1");
    return { ...node, xml: node.xml.replace(/resultVariable="\w+"/, 'resultVariable="total"') };
  });
  return line("long", "Long", [task("quote", "Quote"), ...adders, userTask("check", "Check")]);
}

it("finds the step that set a wrong value among 200, and migrates to the corrected version", async () => {
  await server.deploy({ "long.bpmn": long("total - 1000") });
  const key = await server.startInstance("long", { total: 0, items: Array(50).fill("item") });
  await completeJob("quote", { total: 10 });
  const hasArrived = async () =>
    (await server.search("user-tasks", { processInstanceKey: key })).length > 0;
  await until("the instance has taken all steps", hasArrived);
  const me = await at(`/instances/${key}`);
  await me.press("Replay");
  await me.sees("Step 203 of 203");
  await me.type("Find a variable or value", "-853");
  await me.sees("worker w1, by Administrator (admin)");
  expect(await rows(me, "All changes")).toEqual([
    "141 total -853 Add 137: completed Job completed: quote, worker w1, by Administrator (admin)",
  ]);
  await me.press("Go to step 141");
  expect(await rows(me, "Changes of this step")).toEqual(["total 147 -853"]);
  expect(await tokens(me)).toEqual(["s138"]);
  const { items } = await server.api<{ items: ProcessInstanceStep[] }>(
    "POST",
    `/v2/process-instances/${key}/steps/search`,
    { filter: { name: "total", value: "-853" } },
  );
  expect(items.map((it) => it.elementId)).toEqual(["s137"]);
  await checkLayout(me, "replay");
  await me.page.waitForURL(/replay=141/);
  await me.page.reload();
  await slider(me).press("ArrowLeft");
  expect((await rows(me, "Variables after this step"))[1]).toBe("total 147 140");
  await slider(me).fill("3");
  await me.sees('{"total":10}');

  await me.press("Processes");
  await drop(me, "long.bpmn", long("total + 1"));
  await me.press("Deploy");
  await me.press("Compare and migrate");
  expect(await rows(me, "Properties of Add 137")).toEqual([
    "script › expression =total - 1000 =total + 1",
  ]);
  await me.page.locator('.diff-changed[data-element-id="s137"]').first().waitFor();
  await me.press("Migrate to version 2");
  await confirmMigration(me);
  await me.sees(/is now in Long, version 2/);
  const [instance] = await server.search("process-instances", { processInstanceKey: key });
  expect(instance?.processDefinitionVersion).toBe(2);
}, 180_000);

it("replays thousands of steps, follows new ones, and shows what a task submitted", async () => {
  const each = forEach(
    "each",
    "Each",
    "for i in 1..1000 return i",
    script("double", "Double", "item * 2"),
  );
  await server.deploy({
    "many.bpmn": line("many", "Many", [each, userTask("approve", "Approve")]),
  });
  const key = await server.startInstance("many", { note: "a".repeat(10_000) });
  const tasks = () => server.search("user-tasks", { processInstanceKey: key });
  await expect.poll(tasks, { timeout: 60_000 }).toHaveLength(1);
  const me = await at(`/instances/${key}?replay=last`);
  await expect.poll(() => tokens(me), { timeout: 30_000 }).toEqual(["approve"]);
  const length = Number(await slider(me).getAttribute("max"));
  expect(length).toBeGreaterThan(3_000);
  const variables = { note: `${"a".repeat(10_000)}end` };
  await server.api("POST", `/v2/user-tasks/${(await tasks())[0]?.userTaskKey}/completion`, {
    variables,
  });
  await me.sees("Instance: completed");
  await slider(me).fill(String(length + 1));
  await me.sees("User task completed, by Administrator (admin)");
  await me.press("Show all");
  await me.page.getByRole("dialog").getByText(/aend"/).waitFor();
}, 180_000);

it("moves the tokens without variable history, and records after a migration to a model with the property", async () => {
  const model = line("plain", "Plain", [task("first", "First"), task("second", "Second")]);
  await server.deploy({ "plain.bpmn": model });
  const key = await server.startInstance("plain", { total: 1 });
  await completeJob("first", { total: 2 });
  const me = await at(`/instances/${key}?replay=2`);
  await me.sees("--variable-history plain");
  expect(await tokens(me)).toEqual(["first"]);
  await me.press("Next step");
  expect(await tokens(me)).toEqual(["second"]);
  await checkLayout(me, "tokens");

  const property =
    '<zeebe:properties><zeebe:property name="skep.variableHistory" value="true"/></zeebe:properties>';
  const next = line("plain", "Plain", [task("second", "Second", "other"), task("third", "Third")]);
  await server.deploy({
    "plain.bpmn": next.replace(
      'isExecutable="true">',
      `$&<bpmn:extensionElements>${property}</bpmn:extensionElements>`,
    ),
  });
  await server.deploy({ "plain.bpmn": model });
  await me.page.goto("/console/versions?process=plain&from=1&to=2");
  await me.sees("4 removed");
  expect(await rows(me, "Properties of Second")).toEqual(["taskDefinition › type second other"]);
  await me.page.locator('.diff-added[data-element-id="third"]').waitFor();
  await checkLayout(me, "process-diff");
  await me.press("Migrate to version 2");
  await confirmMigration(me);
  await me.sees(/is now in Plain, version 2/);
  await me.page.goto(`/console/instances/${key}?replay=1`);
  await me.sees("The variable history of this instance is incomplete.");
  expect(await rows(me, "Changes of this step")).toEqual(["total not recorded 2"]);
}, 180_000);

it("lists the results that a decision would change before it is deployed, and stores nothing", async () => {
  const fee = constant("fee", "7");
  await server.deploy({
    "fee.dmn": fee,
    "fee.bpmn": line("fee", "Fee", [decision("find", "Find", "fee")]),
  });
  for (const total of [100, 700, 2_000]) {
    const body = { decisionDefinitionId: "fee", variables: { total }, tenantId };
    await server.api("POST", "/v2/decision-definitions/evaluation", body);
  }
  await server.startInstance("fee", { total: 50, limit: 10 });
  const me = await at("/processes");
  await drop(me, "fee.dmn", fee.replace("&gt; 1000", "&gt; limit"));
  await me.sees("1 of 1 result would change. 3 evaluations cannot be checked.");
  await me.sees("These variables were not recorded: limit (3).");
  await me.sees("taken from the current state of each process instance: limit.");
  await me.press("Cancel");
  await drop(me, "fee.dmn", fee.replace("&gt; 1000", "&gt; 500"));
  await me.sees("1 of 4 results would change.");
  expect((await rows(me, /would change/))[0]).toContain("Total = 700 7 rule 2 0 rule 1");
  await checkLayout(me, "impact");
  expect(await server.search("decision-instances")).toHaveLength(4);
  expect(await server.search("decision-definitions")).toHaveLength(1);
  await me.press("Deploy");
  await me.sees(/^fee version 2/);

  await me.page.goto("/console/decisions?decision=fee");
  await me.press("Compare versions");
  await me.sees("1 of 4 results would change.");
  expect(await rows(me, "Changed rules")).toEqual(["1 changed > 1000 → > 500 0 –"]);
  await me.sees("+<text>&gt; 500</text>");
  await checkLayout(me, "decision-diff");
}, 180_000);

it("shows the warning of a mistyped name on the page, and at its step of the replay", async () => {
  const nodes = [script("sum", "Sum", "totl + 1"), userTask("check", "Check")];
  await server.deploy({ "typo.bpmn": line("typo", "Typo", nodes) });
  const me = await at(`/instances/${await server.startInstance("typo")}`);
  const warnings = me.page.getByRole("note", { name: "Warnings" });
  await warnings.getByText("Sum: No variable found with name 'totl' totl + 1").waitFor();
  await checkLayout(me, "warnings");
  await me.press("Replay");
  await slider(me).press("Home");
  await warnings.waitFor({ state: "detached" });
  await me.page.locator('.djs-element[data-element-id="sum"]').click();
  await warnings.getByText("No variable found with name 'totl'").waitFor();
});

/**
 * What people come to do, as they do it, with the number of steps that it takes. Each test has a process of its own; all
 * share one server.
 */
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { constant, decision, line, needs, task, userTask } from "./models.ts";
import { browse, Person } from "./person.ts";
import {
  api,
  completeAll,
  deploy,
  failAll,
  SERVER,
  search,
  start,
  stateOf,
  take,
} from "./server.ts";

let browser: Browser;
let person: Person | undefined;

beforeAll(async () => {
  browser = await browse();
});

afterAll(() => browser.close());

afterEach(async () => {
  const last = person;
  person = undefined;
  await last?.leave();
});

async function at(path: string): Promise<Person> {
  person = await Person.at(browser, path);
  return person;
}

it("is anything wrong? the start page says it without a step", async () => {
  await deploy({ "home.bpmn": line("home", "Home delivery", [task("home-ring", "Ring")]) });
  await start("home");
  await start("home");
  await failAll("home-ring", "Nobody opens <script>alert(1)</script>");
  const me = await at("/");
  await me.sees("Nobody opens <script>alert(1)</script>");
  await me.sees(/Home delivery · Ring · version 1 · since/);
  expect(me.steps).toBe(0);
});

it("where is order 4711? two steps by its business id, by a variable and by its key", async () => {
  await deploy({ "where.bpmn": line("where", "Where", [task("where-work", "Work")]) });
  const { processInstanceKey: key } = await start("where", { total: 4711.5 }, "where-4711");
  await start("where", { total: 1 }, "where-4712");
  for (const text of ["where-4711", key]) {
    const me = await Person.at(browser, "/");
    await me.type("Search", text);
    await me.key("Enter");
    await me.page.getByRole("heading", { name: "where-4711" }).waitFor();
    expect(me.page.url()).toContain(`/console/instances/${key}`);
    expect(me.steps).toBe(2);
    await me.leave();
  }
  const me = await at("/");
  await me.type("Search", "total = 4711.5");
  await me.key("Enter");
  await me.sees("where-4711");
  await me.sees(/^1 found/);
  expect(await me.page.getByText("where-4712").count()).toBe(0);
});

it("which orders are large? comparisons and paths, and a fault instead of an empty list", async () => {
  await deploy({ "large.bpmn": line("large", "Large", [task("large-work", "Work")]) });
  await start("large", { weight: 9, buyer: { id: "C7" } }, "large-9");
  await start("large", { weight: 100, buyer: { id: "C8" } }, "large-100");
  for (const [text, seen] of [
    ["weight >= 10", "large-100"],
    ["buyer.id = C7", "large-9"],
    ["weight >= ten", /is no condition/],
  ] as const) {
    const me = await Person.at(browser, "/");
    await me.type("Search", text);
    await me.key("Enter");
    await me.sees(seen);
    await me.settled();
    expect(await me.page.getByText("1 found").count()).toBe(typeof seen === "string" ? 1 : 0);
    await me.leave();
  }
});

it("why does it stand still? the page says what it waits for, the newest first", async () => {
  await deploy({
    "why.bpmn": line("why", "Why", [task("why-first", "First"), task("why-second", "Second")]),
  });
  const { processInstanceKey: key } = await start("why", { note: "=1+1" });
  await completeAll("why-first");
  const me = await at(`/instances/${key}`);
  await me.sees(/Waits for/);
  await me.sees("why-second");
  await me.sees(/0 connected/);
  const lines = me.page.getByRole("region", { name: "History" }).getByRole("listitem");
  await lines.first().filter({ hasText: "Second" }).waitFor();
  // bpmn.io's mark has to be seen in every diagram.
  await me.page.locator(".bjs-powered-by").waitFor();
});

it("repairs an incident in four steps, and sees that it went on", async () => {
  await deploy({ "repair.bpmn": line("repair", "Repair", [needs("pay", "Payment", "country")]) });
  const { processInstanceKey: key } = await start("repair", { contry: "DE" });
  const me = await at(`/instances/${key}`);
  await me.press("Repair");
  await me.sees('There is no variable "country"; "contry" exists.');
  await me.type("Value of country", "repair-work");
  await me.press("Save and retry");
  await me.sees('Payment waits for a worker of type "repair-work" (0 connected).');
  expect(me.steps).toBeLessThanOrEqual(4);
  await completeAll("repair-work");
  await me.sees("The instance has completed.");
  expect(await stateOf(key)).toBe("COMPLETED");
});

it("calls nothing repaired that fails again", async () => {
  await deploy({ "again.bpmn": line("again", "Again", [needs("pay", "Payment", "country")]) });
  const { processInstanceKey: key } = await start("again");
  const me = await at(`/instances/${key}`);
  await me.press("Repair");
  await me.press("Retry");
  await me.sees("The same error again");
  const incidents = await search("incidents", { processInstanceKey: key });
  expect(incidents.map((it) => it.state).sort()).toEqual(["ACTIVE", "RESOLVED"]);
});

it("repairs all that have the same error, in four steps", async () => {
  await deploy({ "many.bpmn": line("many", "Many", [task("many-pay", "Pay")]) });
  for (let number = 0; number < 5; number += 1) await start("many", { number });
  await failAll("many-pay", "Many: the bank is closed");
  const me = await at("/");
  const error = me.page.getByRole("article").filter({ hasText: "Many: the bank is closed" });
  await error.getByRole("button", { name: "Retry all" }).click();
  await me.sees("5 can be retried");
  await me.press("Retry 5");
  await me.sees("None of them has an incident.");
  expect(await take("many-pay")).toHaveLength(5);
});

it("completes a task and goes to the next one", async () => {
  const group = '<zeebe:assignmentDefinition candidateGroups="tasks-group"/>';
  const tasks = [userTask("tasks-approve", "Approve", group)];
  await deploy({ "tasks.bpmn": line("tasks", "Tasks", tasks) });
  await start("tasks", { amount: 620 }, "tasks-1");
  await start("tasks", { amount: 621 }, "tasks-2");
  const me = await at("/tasks?group=tasks-group");
  await me.press(/Approve.*tasks-1/);
  await me.sees(/^620$/);
  await me.type(/Variables to set/, '{"approved": true}');
  await me.press("Complete and next");
  await me.sees(/^621$/);
  expect(await me.page.getByText("tasks-1").count()).toBe(0);
  const done = await search("process-instances", { businessId: "tasks-1", state: "COMPLETED" });
  const approved = { processInstanceKey: done[0]?.processInstanceKey, name: "approved" };
  expect(done).toHaveLength(1);
  expect(await search("variables", approved)).toMatchObject([{ value: "true" }]);
});

it("shows the form of a task, and keeps what is missing in it from being sent", async () => {
  const form = {
    id: "refund-form",
    type: "default",
    schemaVersion: 16,
    components: [
      {
        id: "one",
        type: "textfield",
        key: "reason",
        label: "Reason",
        validate: { required: true },
      },
      { id: "two", type: "number", key: "amount", label: "Amount" },
    ],
  };
  const definition = '<zeebe:formDefinition formId="refund-form"/>';
  await deploy({
    "refund.form": JSON.stringify(form),
    "forms.bpmn": line("forms", "Forms", [userTask("fill", "Fill it in", definition)]),
  });
  const { processInstanceKey: key } = await start("forms", { amount: 620 }, "forms-1");
  const me = await at("/tasks?process=forms");
  await me.press(/Fill it in.*forms-1/);
  expect(await me.page.getByLabel("Amount").inputValue()).toBe("620");
  await me.press("Complete and next");
  await me.sees("Field is required.");
  await me.type("Reason", "damaged");
  await me.press("Complete and next");
  await me.sees('Completed "Fill it in".');
  expect(await me.page.getByText("forms-1").count()).toBe(0);
  const { items } = await api<{ items: { value: string }[] }>("/v2/variables/search", {
    filter: { processInstanceKey: key, name: "reason" },
  });
  expect(items.map((it) => it.value)).toEqual(['"damaged"']);
});

it("migrates what runs, after it showed what stands in the way", async () => {
  await deploy({ "move.bpmn": line("move", "Move", [task("move-old", "Old approval", "move-a")]) });
  const { processInstanceKey: key } = await start("move");
  const next = [task("move-new", "New approval", "move-b")];
  await deploy({ "move.bpmn": line("move", "Move", next) });
  const me = await at(`/instances/${key}`);
  await me.press("Migrate");
  await me.sees("must be mapped");
  await me.page.getByLabel("Target of Old approval").selectOption("move-new");
  await me.sees(/job type differs: move-a → move-b/);
  await me.press("Check");
  await me.sees("The server would do it");
  await me.page.getByRole("dialog").getByRole("button", { name: "Migrate" }).click();
  await me.sees(/Migrated:/);
  const { processDefinitionVersion } = await api<{ processDefinitionVersion: number }>(
    `/v2/process-instances/${key}`,
    undefined,
    "GET",
  );
  expect(processDefinitionVersion).toBe(2);
});

it("gives the list as a file that no table program runs", async () => {
  await deploy({ "list.bpmn": line("list", "List", [task("list-work", "Work")]) });
  await start("list", {}, "=cmd|' /C calc'!A0");
  const me = await at("/instances?process=list");
  await me.sees("=cmd|' /C calc'!A0");
  const link = await me.page.getByRole("link", { name: "CSV" }).getAttribute("href");
  const response = await fetch(`${SERVER}${link}`);
  expect(response.headers.get("content-type")).toContain("text/csv");
  expect(await response.text()).toContain("'=cmd|' /C calc'!A0");
});

it("shows a variable beside each instance, under a name of one's own", async () => {
  await deploy({ "wide.bpmn": line("wide", "Wide", [task("wide-work", "Work")]) });
  await start("wide", { total: 4711 }, "wide-1");
  const me = await at("/instances?process=wide");
  await me.page.getByText("Columns", { exact: true }).click();
  await me.type("Variable name", "total");
  await me.press("Add variable");
  await me.page.getByRole("cell", { name: "4711", exact: true }).waitFor();
  await me.page.getByLabel("Start date", { exact: true }).uncheck();
  await me.page.getByRole("columnheader", { name: "Start date" }).waitFor({ state: "detached" });
  await me.page.getByText("Saved filters", { exact: true }).click();
  await me.type("Filter name", "with totals");
  await me.press("Save filter");
  await me.page.goto(`${SERVER}/console/instances`);
  await me.page.getByText("Saved filters", { exact: true }).click();
  await me.press("with totals");
  await me.page.getByRole("cell", { name: "4711", exact: true }).waitFor();
});

it("shows the brokers and their partitions", async () => {
  const me = await at("/cluster");
  await me.sees("Leader");
  await me.page.getByRole("table", { name: "Brokers and partitions" }).waitFor();
});

it("shows what came of tests of builds", async () => {
  await deploy({ "testbench.bpmn": line("testbench", "Test", [task("testbench-wait", "Wait")]) });
  const experiment = { plan: "production-s", title: "Leader <b>lost</b>", tookMs: 2_000 };
  const experiments = [
    { ...experiment, verdict: "passed", passed: true, witness: { longestWaitMs: 41 } },
    {
      ...experiment,
      verdict: "failed: no leader",
      passed: false,
      witness: { longestWaitMs: 1_300 },
    },
  ];
  const variables = {
    zeebeImage: "skep 7",
    aggregatedTestResult: "FAILED",
    report: { experiments },
  };
  await start("testbench", variables);
  const me = await at("/cluster");
  await me.sees("1 of 2 passed");
  await me.page.getByRole("region", { name: "Testbench runs" }).getByRole("link").first().click();
  await me.sees("failed: no leader");
  await me.page.getByRole("cell", { name: "Leader <b>lost</b>" }).first().waitFor();
});

it("tells the story of the chaos day: a decision was not there yet, incident, retry", async () => {
  const steps = [decision("fee", "Find the fee", "chaos-fee"), task("chaos-ship", "Ship")];
  await deploy({ "chaos.bpmn": line("chaos", "Chaos day", steps) });
  await start("chaos", { total: 20 }, "chaos-4711");
  const me = await at("/");
  await me.type("Search", "chaos-4711");
  await me.key("Enter");
  await me.sees(/no such decision found|no decision found/i);
  await deploy({ "fee.dmn": constant("chaos-fee", "7") });
  await me.press("Repair");
  await me.press("Retry");
  await me.sees('The instance continued to "Ship".');
  expect(await take("chaos-ship")).toHaveLength(1);
  await me.press("Close");
  await me.page
    .getByRole("main")
    .getByRole("link", { name: /^Decisions/ })
    .click();
  await me.press("chaos-fee");
  await me.page.getByRole("heading", { name: "chaos-fee = 7" }).waitFor();
  await me.sees("matched");
});

it("deploys a dropped file after it said what is new, and shows what is refused", async () => {
  const me = await at("/processes");
  const file = (name: string, xml: string) => ({
    name,
    mimeType: "text/xml",
    buffer: Buffer.from(xml),
  });
  const chooser = me.page.getByLabel("Files to deploy");
  await chooser.setInputFiles(file("drop.bpmn", line("drop", "Drop", [task("drop-a", "A")])));
  await me.sees("drop is new");
  await me.page.getByRole("dialog").getByRole("button", { name: "Deploy", exact: true }).click();
  await me.sees("drop version 1");
  await me.press("Close");
  const broken = line("drop", "Drop", [task("drop-a", "A", ""), task("drop-b", "B")]);
  await chooser.setInputFiles(file("drop.bpmn", broken));
  await me.sees('Added: "B"');
  await me.page.getByRole("dialog").getByRole("button", { name: "Deploy", exact: true }).click();
  await me.page.getByRole("dialog").getByRole("alert").waitFor();
  await me.page.getByRole("dialog").locator(".badge .incident").first().waitFor();
  const deployed = await search("process-definitions", { processDefinitionId: "drop" });
  expect(deployed).toMatchObject([{ version: 1 }]);
});

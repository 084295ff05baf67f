/** The lists of incidents, decisions and batch operations, and the time zone that they are shown in. */
import { expect, it } from "vitest";
import { constant, decision, forEach, line, needs, script, task, twoDecisions } from "./models.ts";
import type { Person } from "./person.ts";
import { api, completeAll, deploy, failAll, search, start, stateOf, untilCount } from "./server.ts";
import { session } from "./session.ts";

const at = session("lists-");

const POLL = { timeout: 20_000 };

const incidentsOf = (processDefinitionId: string, state = "ACTIVE") =>
  search("incidents", { processDefinitionId, state });

const found = (me: Person, total: number) =>
  me.page.getByText(`${total} found`, { exact: true }).waitFor();

const rows = (me: Person) => me.page.locator("tbody tr[data-key]");

async function enter(me: Person, label: string, text: string): Promise<void> {
  await me.type(label, text);
  await me.page.getByLabel(label).first().blur();
}

const choose = (me: Person, name: string, value: string) =>
  me.page.getByRole("combobox", { name }).selectOption(value);

it("filters, sorts and pages incidents, and links to the failed element", async () => {
  const each = forEach("each", "Each", "for i in 1..105 return i", needs("pay", "Pay", "item"));
  await deploy({ "a.bpmn": line("lists-find", "Find", [task("lists-find-job", "Check"), each]) });
  await start("lists-find");
  await completeAll("lists-find-job");
  const { processInstanceKey: key } = await start("lists-find");
  await failAll("lists-find-job", "<b>Bank</b> is 100% *closed*");
  await untilCount("incidents", { processDefinitionId: "lists-find" }, 106);
  const me = await at("/incidents?process=lists-find");
  await me.sees("100 of 106 incidents");
  await me.press("Show more");
  await expect.poll(() => rows(me).count(), POLL).toBe(106);
  await me.press("Element");
  await me.press("Element");
  await rows(me).first().getByRole("link", { name: "Check" }).waitFor();

  for (const [label, text, total] of [
    ["Element ID", "pay", 105],
    ["Error message", "100% *CLOSED", 1],
    ["Process instance key", key, 1],
    ["Created before", "2001-01-01T00:00", 0],
  ] as const) {
    await enter(me, label, text);
    await found(me, total);
    await enter(me, label, "");
    await found(me, 106);
  }
  await enter(me, "Process instance key", "abc");
  await me.page.getByRole("alert").getByText("processInstanceKey").waitFor();
  expect(await rows(me).count()).toBe(0);
  await enter(me, "Process instance key", "");
  await choose(me, "Error type", "JOB_NO_RETRIES");
  await me.page.reload();
  await found(me, 1);
  await me.sees("<b>Bank</b> is 100% *closed*");
  await me.press("Check");
  await me.page.waitForURL(`**/instances/${key}?element=lists-find-job`);
});

it("retries only the selected incidents of an instance, and reports each outcome", async () => {
  const each = forEach("each", "Each", "[1, 2, 3]", needs("pay", "Pay", "kind"));
  await deploy({ "a.bpmn": line("lists-some", "Some", [each]) });
  await start("lists-some");
  const [fixed, broken, untouched] = await incidentsOf("lists-some");
  const local = { variables: { kind: "lists-some-job" }, local: true };
  await api(`/v2/element-instances/${fixed?.elementInstanceKey}/variables`, local, "PUT");
  const me = await at("/incidents?process=lists-some");
  for (const it of [fixed, broken]) await me.page.getByLabel(`Select ${it?.incidentKey}`).check();
  await me.press("Retry selected");
  await me.press("Retry 2");
  await me.sees("1 failed again");
  await me.sees("1 resolved");
  expect(await me.barriers()).toEqual([]);
  const active = await incidentsOf("lists-some");
  expect(active.map((it) => it.elementInstanceKey).sort()).toEqual(
    [broken?.elementInstanceKey, untouched?.elementInstanceKey].sort(),
  );
  expect(active.map((it) => it.incidentKey)).toContain(untouched?.incidentKey);
  await me.press("Done");
  await choose(me, "State", "RESOLVED");
  await rows(me).getByText("Resolved").nth(1).waitFor();
  expect(await incidentsOf("lists-some", "RESOLVED")).toHaveLength(2);
  expect(await me.page.getByRole("button", { name: "Retry" }).count()).toBe(0);
});

it("follows a retried job to the next incident, also in a suspended instance", async () => {
  const steps = [task("lists-job-pay", "Pay"), script("ship", "Ship", "assert(to, to != null)")];
  await deploy({ "a.bpmn": line("lists-job", "Job", steps) });
  const { processInstanceKey: key } = await start("lists-job");
  await failAll("lists-job-pay", "Declined");
  const me = await at("/incidents?process=lists-job");
  await me.press("Retry");
  await me.sees("1 retried, waiting for a job worker");
  expect(await search("jobs", { processInstanceKey: key })).toMatchObject([{ retries: 1 }]);
  await completeAll("lists-job-pay");
  await me.sees("1 new incident at other elements");
  await me.press("Done");
  await rows(me).getByRole("link", { name: "Ship" }).waitFor();
  await api(`/v2/process-instances/${key}/suspension`, {});
  await me.press("Retry");
  await me.sees("1 retried, waiting for the instance to be resumed");
  expect(await incidentsOf("lists-job")).toEqual([]);
  await api(`/v2/process-instances/${key}/resumption`, {});
  await me.sees("1 failed again");
  const again = await incidentsOf("lists-job");
  expect(again).toHaveLength(1);
  await me.press("Done");
  await me.page.locator(`tr[data-key="${again[0]?.incidentKey}"]`).waitFor();

  await me.page.route("**/resolution", (route) =>
    route.fulfill({ status: 503, json: { detail: "No leader" } }),
  );
  await me.press("Retry");
  await me.sees("1 still active");
  await me.sees("No leader");
});

it("shows the versions of a decision, and filters and pages its evaluations", async () => {
  const evaluate = (total: unknown) =>
    api("/v2/decision-definitions/evaluation", {
      decisionDefinitionId: "lists-fee",
      variables: { total },
    });
  await deploy({ "a.dmn": constant("lists-fee", "7") });
  await Promise.all(Array.from({ length: 100 }, (_, total) => evaluate(total)));
  await deploy({
    "a.dmn": constant("lists-fee", "assert(8, total != 13)"),
    "a.bpmn": line("lists-fee", "Fee", [decision("fee", "Fee", "lists-fee")]),
  });
  await evaluate(13);
  const { processInstanceKey: key } = await start("lists-fee", { total: 5 });
  const me = await at("/decisions?find=lists-fee");
  await me.press("lists-fee");
  await me.page.getByRole("cell", { name: "assert(8, total != 13)", exact: true }).waitFor();
  await me.sees("100 of 102 evaluations");
  await me.press("Show more");
  await expect.poll(() => rows(me).count(), POLL).toBe(102);
  await choose(me, "Version", "1");
  await found(me, 100);
  await me.page.locator(".rules").getByRole("cell", { name: "7", exact: true }).waitFor();
  await choose(me, "Version", "");
  await enter(me, "Evaluated from", "2999-01-01T00:00");
  await found(me, 0);
  await me.press("Reset filters");
  for (const [apply, filter] of [
    [() => choose(me, "State", "FAILED"), { state: "FAILED" }],
    [() => enter(me, "Process instance key", key), { processInstanceKey: key }],
  ] as const) {
    await found(me, 102);
    await apply();
    await found(me, 1);
    const [only] = await search("decision-instances", {
      decisionDefinitionId: "lists-fee",
      ...filter,
    });
    await rows(me).getByRole("link", { name: "lists-fee" }).click();
    await me.page.waitForURL(`**/decisions/${only?.decisionEvaluationInstanceKey}`);
    await me.press("Version 2");
    await choose(me, "Version", "");
  }
});

it("opens a required decision from the requirements graph", async () => {
  await deploy({ "a.dmn": twoDecisions("lists-price") });
  const me = await at("/decisions?decision=lists-price");
  await me.sees("base * 10");
  await me.page.locator('.graph .djs-element[data-element-id="base"]').click();
  await me.page.getByRole("heading", { name: "Base" }).waitFor();
  await me.page.locator('.graph .current[data-element-id="base"]').waitFor();
});

async function beginBatch(path: string, processDefinitionId: string): Promise<string> {
  type Created = { batchOperationKey: string };
  const filter = { processDefinitionId };
  return (await api<Created>(`/v2/process-instances/${path}`, { filter })).batchOperationKey;
}

const operationOf = async (batchOperationKey: string) =>
  (await search("batch-operations", { batchOperationKey }))[0];

it("suspends, resumes and cancels a batch operation", async () => {
  await deploy({ "a.bpmn": line("lists-slow", "Slow", [task("lists-slow-job", "Work")]) });
  // At one item per second, the operation outlasts the test's timeout.
  await Promise.all(Array.from({ length: 70 }, () => start("lists-slow")));
  const key = await beginBatch("cancellation?itemsPerSecond=1", "lists-slow");
  const me = await at("/operations");
  await choose(me, "State", "ACTIVE");
  await choose(me, "Type", "CANCEL_PROCESS_INSTANCE");
  await found(me, 1);
  await me.press("Cancel process instance");
  await me.press("Suspend operation");
  await me.sees("Suspended");
  expect((await operationOf(key))?.state).toBe("SUSPENDED");
  await me.press("Resume operation");
  await me.sees("Suspend operation");
  await me.press("Cancel operation");
  await me.press("Keep operation");
  expect((await operationOf(key))?.state).toBe("ACTIVE");
  await me.press("Cancel operation");
  await me.press("Cancel remaining items");
  await me.sees(/\d+ canceled/);
  expect((await operationOf(key))?.state).toBe("CANCELED");
  const left = await search("process-instances", {
    processDefinitionId: "lists-slow",
    state: "ACTIVE",
  });
  await me.press("Canceled");
  await found(me, left.length);
});

it("lists the failed items of a batch operation with their reasons", async () => {
  await deploy({ "a.bpmn": line("lists-fail", "Fail", [task("lists-fail-job", "Work")]) });
  const { processInstanceKey } = await start("lists-fail");
  const { batchOperationKey } = await api<{ batchOperationKey: string }>(
    "/v2/process-instances/modification",
    {
      filter: { processInstanceKey },
      moveInstructions: [{ sourceElementId: "lists-fail-job", targetElementId: "missing" }],
    },
  );
  const me = await at("/operations?type=MODIFY_PROCESS_INSTANCE");
  await me.page.locator(`tr[data-key="${batchOperationKey}"] a`).click();
  await me.sees("1 failed");
  await me.sees("Completed with failures");
  await me.sees(/^Applies to lists-fail$/);
  const [item] = await search("batch-operation-items", { batchOperationKey, state: "FAILED" });
  await me.sees(item?.errorMessage ?? "a failed item");
  expect(await stateOf(processInstanceKey)).toBe("ACTIVE");
  expect(await me.barriers()).toEqual([]);
});

it("marks the lists as partial without a leader, and fits them into 360 px", async () => {
  await deploy({
    "a.dmn": constant("lists-part", "7"),
    "a.bpmn": line("lists-part", "Part", [
      decision("fee", "Fee", "lists-part"),
      needs("pay", "Pay", "kind"),
    ]),
  });
  await start("lists-part", { total: 1 });
  const me = await at("/nowhere", { viewport: { width: 360, height: 740 }, colorScheme: "dark" });
  const brokers = [{ partitions: [{ partitionId: 1, role: "leader" }] }];
  await me.page.route("**/v2/topology", (route) =>
    route.fulfill({ json: { partitionsCount: 2, brokers } }),
  );
  for (const path of ["incidents", "decisions?decision=lists-part", "operations?actor=nobody"]) {
    await me.page.goto(`/console/${path}`);
    await me.page.getByText("may be incomplete", { exact: true }).waitFor();
    expect(await me.barriers(), path).toEqual([]);
    expect(await me.page.evaluate(() => document.documentElement.scrollWidth), path).toBe(360);
  }
  await me.sees("Unknown: there may be matching batch operations");
});

it("shows and reads times in the chosen zone, and remembers it", async () => {
  await deploy({ "a.bpmn": line("lists-zone", "Zone", [needs("pay", "Pay", "kind")]) });
  await start("lists-zone");
  const [incident] = await incidentsOf("lists-zone");
  const timeIn = (timeZone: string) =>
    new Date(incident?.creationTime ?? "").toLocaleTimeString("en-GB", { timeZone });
  const me = await at("/incidents?process=lists-zone&from=2001-07-01T00:00:00Z", {
    timezoneId: "America/New_York",
  });
  const from = async () => {
    await me.rendered();
    return me.page.getByLabel("Created from").inputValue();
  };
  await me.sees(timeIn("America/New_York"));
  expect(await from()).toBe("2001-06-30T20:00");
  await me.press(/^Time zone/);
  await me.press("UTC");
  await me.sees(timeIn("UTC"));
  await me.press(/^Time zone/);
  await me.type("Other time zone", "Mars/Olympus");
  await me.press("Apply");
  await me.sees('"Mars/Olympus" is not a time zone');
  expect(await me.barriers()).toEqual([]);
  await me.type("Other time zone", "Asia/Kolkata");
  await me.press("Apply");
  await me.sees(timeIn("Asia/Kolkata"));
  expect(await from()).toBe("2001-07-01T05:30");

  await me.page.goto("/console/instances?process=lists-zone");
  await choose(me, "Filter by", "to");
  await me.type("Value: started before", "2001-07-01");
  await me.press("Apply filter");
  await found(me, 0);
  await me.sees("2001-07-01 00:00:00 UTC+05:30");
  expect(new URL(me.page.url()).searchParams.get("to")).toBe("2001-06-30T18:30:00.000Z");
});

/** Finding, assigning and completing tasks. */
import { expect, it } from "vitest";
import { complete, focuses, has, inbox, input, lists, NOTE, TEAM } from "./inbox.ts";
import { LOAD_INSTANCES } from "./loaded-server.ts";
import { jobUserTask, line } from "./models.ts";
import { holdState } from "./person.ts";
import { PASSWORD } from "./protected-server.ts";
import { until } from "./until.ts";

const { loaded, as, api, start, deploy, taskOf, variablesOf } = inbox();

it("finds tasks by words and by a variable, and saves the filter for one user", async () => {
  await deploy("find");
  await start("find", "Müller-4711", { amount: 620 });
  await start("find", "Meier-4712", { amount: 20 });
  const me = await as("ada", "/tasks?process=find");
  const openSaved = async () => {
    await me.press(/^Filters/);
    await me.page.getByText("Saved filters", { exact: true }).click();
  };
  await me.type("Find tasks", "471 MÜLL refund");
  await lists(me, "Müller-4711");
  await me.type("Find tasks", "amount > x");
  await me.sees("is not a condition");
  await me.type("Find tasks", "amount < 500");
  await lists(me, "Meier-4712");
  await openSaved();
  await me.type("Filter name", "Small");
  await me.key("Enter");
  await me.page.goto("/console/tasks");
  await openSaved();
  await me.press("Small");
  await lists(me, "Meier-4712");
  await has(me, "Find tasks", "amount < 500");
  await me.logOut();
  await me.logIn("ben", PASSWORD);
  await openSaved();
  await me.sees("No saved filters");
});

it("finds job-based tasks behind those of others, and records who completes one", async () => {
  const assigned = '<zeebe:assignmentDefinition assignee="=who" candidateGroups="=[team]"/>';
  await loaded.server.deploy({
    "a.bpmn": line("jobs", "Jobs", [jobUserTask("sign", "Sign", assigned)]),
  });
  const mine = await start("jobs", "job-mine", { who: "cal", team: "other" });
  await start("jobs", "job-team", { who: "", team: "team" });
  expect(
    await loaded.server.search("job-based-user-tasks", { candidateGroup: "load" }),
  ).toHaveLength(LOAD_INSTANCES);
  const me = await as("cal", "/tasks?list=groups&q=sign");
  await lists(me, "job-team");
  await me.page.goto("/console/tasks?q=job-");
  await lists(me, "job-mine", "job-team");
  await me.page.goto("/console/tasks?list=mine");
  await lists(me, "job-mine");
  await me.press(/Sign.*job-mine/);
  await complete(me);
  const done = await loaded.server.search("job-based-user-tasks", {
    processInstanceKey: mine.instance,
  });
  expect(done).toMatchObject([{ state: "COMPLETED", completedBy: "cal" }]);
  await me.page.goto("/console/tasks?list=done&completedBy=cal");
  await me.press(/Sign.*job-mine/);
  await me.page.locator("dt:text-is('Completed by') + dd :text-is('cal')").waitFor();
});

it("records who completed an unclaimed task, and not whom a listener denied", async () => {
  const listener =
    '<zeebe:taskListeners><zeebe:taskListener eventType="completing" type="verify"/></zeebe:taskListeners>';
  await deploy("listened", NOTE, TEAM + listener);
  const started = await start("listened", "one");
  const answer = async (denied: boolean) => {
    const activation = {
      type: "verify",
      timeout: 60_000,
      maxJobsToActivate: 1,
      tenantIds: ["<default>"],
    };
    const take = async () =>
      (await api<{ jobs: { jobKey: string }[] }>("POST", "/jobs/activation", activation)).jobs[0];
    const job = await until("the listener has a job", take);
    const result = { type: "userTask", denied, ...(denied && { deniedReason: "four eyes" }) };
    await api("POST", `/jobs/${job?.jobKey}/completion`, { result });
  };
  const ada = await as("ada", started.path);
  await ada.type("note", "denied");
  await Promise.all([ada.press("Complete and next"), answer(true)]);
  await ada.page.locator(":focus [role=alert]", { hasText: "four eyes" }).waitFor();
  await has(ada, "note", "denied");
  const cal = await as("cal", started.path);
  await cal.type("note", "allowed");
  expect(await cal.page.getByRole("button", { name: "Claim" }).count()).toBe(0);
  await Promise.all([complete(cal), answer(false)]);
  expect(await taskOf(started)).toMatchObject({ completedBy: "cal", assignee: null });
  await ada.page.locator("dt:text-is('Completed by') + dd :text-is('cal')").waitFor();
  await has(ada, "note", "denied");
  await ada.press("Discard draft");
  await has(ada, "note", "allowed");
});

it("reassigns a task, unless its assignee has changed, and keeps the former one from completing it", async () => {
  await deploy("reassign", NOTE);
  const started = await start("reassign", "one");
  const me = await as("admin", started.path);
  await me.press("Assign to…");
  await me.type("New assignee", "benn");
  await me.key("Enter");
  await me.sees('There is no user "benn" in tenant <default>.');
  await api("POST", `/user-tasks/${started.key}/assignment`, { assignee: "ada" });
  const ada = await as("ada", started.path);
  await ada.type("note", "late");
  await holdState(ada);
  await me.type("New assignee", "ben");
  await me.key("Enter");
  await me.sees("its assignee has changed");
  await me.sees("ada has it now.");
  expect((await taskOf(started)).assignee).toBe("ada");
  await me.key("Enter");
  await me.sees('Assigned "Check refund" to ben.');
  await focuses(me, "#task-name");
  await ada.press("Complete and next");
  await ada.sees("Assigned to ben");
  expect(await taskOf(started)).toMatchObject({ state: "CREATED", assignee: "ben" });
});

it("shows and reads the times of a form in the chosen zone", async () => {
  const datetime = (key: string, timeSerializingFormat = "utc_offset") => ({
    ...{ type: "datetime", subtype: "datetime", key, timeSerializingFormat, use24h: true },
    ...{ dateLabel: `${key} date`, timeLabel: `${key} time`, timeInterval: 15 },
  });
  await deploy("zone", [
    datetime("kept"),
    datetime("winter"),
    datetime("utc", "utc_normalized"),
    datetime("gap"),
  ]);
  // New York has 02:30 on 31 March, which the browser's own zone skips.
  const [summer, gap] = ["2030-07-01T02:00:30Z", "2030-03-31T06:30Z"];
  const started = await start("zone", "one", { kept: summer, winter: summer, utc: summer, gap });
  const me = await as("ada", started.path, { timezoneId: "Europe/Berlin", locale: "en-US" });
  await has(me, "kept time", "04:00");
  await me.press(/Time zone/);
  await me.type("Other time zone", "America/New_York");
  await me.key("Enter");
  await has(me, "kept time", "22:00");
  await has(me, "kept date", "6/30/2030");
  await has(me, "gap time", "02:30");
  for (const [label, text] of [
    ["winter date", "12/01/2030"],
    ["utc time", "23:15"],
    ["gap date", "04/02/2030"],
  ] as const) {
    await me.type(label, text);
    await input(me, label).blur();
    await me.settled();
  }
  await me.page.reload();
  await has(me, "utc time", "23:15");
  await complete(me);
  expect(await variablesOf(started.instance)).toEqual({
    kept: `"${summer}"`,
    winter: '"2030-12-01T22:00-05:00"',
    utc: '"2030-07-01T03:15Z"',
    gap: '"2030-04-02T02:30-04:00"',
  });
});

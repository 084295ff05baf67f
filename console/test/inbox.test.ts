/** The inbox, with login, beside 10 000 job-based tasks of other people. */
import { beforeAll, describe, expect, it } from "vitest";
import { field, form } from "./forms.ts";
import { LOAD_INSTANCES, loadedServer, logIn } from "./loaded-server.ts";
import { forEach, jobUserTask, line, task, userTask } from "./models.ts";
import type { Person } from "./person.ts";
import { until } from "./until.ts";

const loaded = loadedServer();
const { as } = loaded;
const api = <T = Record<string, unknown>>(method: string, path: string, body?: object) =>
  loaded.server.api<T>(method, `/v2${path}`, body);

const TEAM = '<zeebe:assignmentDefinition candidateGroups="team"/>';
const NOTE = [field("textfield", "note")];
const PHONE = { viewport: { width: 375, height: 667 }, hasTouch: true, isMobile: true };

async function grant(
  user: string,
  resourceType: string,
  resourceId: string,
  ...permissionTypes: string[]
) {
  const owner = { ownerType: "USER", ownerId: user };
  await api("POST", "/authorizations", { ...owner, resourceType, resourceId, permissionTypes });
  await loaded.server.granted(user, `${resourceType}:${permissionTypes[0]}`);
}

/** `ada` and `ben` are task workers of `team`. `cal` may complete its tasks, but not claim them. */
beforeAll(async () => {
  const { server } = loaded;
  await api("POST", "/groups", { groupId: "team", name: "Team" });
  await api("POST", "/roles", { roleId: "member", name: "Member" });
  await api("PUT", "/tenants/%3Cdefault%3E/roles/member");
  for (const user of ["ada", "ben", "cal"]) {
    await server.createUser(user, user === "cal" ? "member" : "task-worker");
    await api("PUT", `/groups/team/users/${user}`);
    await server.granted(user, "team");
  }
  await grant("cal", "USER_TASK", "*", "READ", "COMPLETE");
  await grant("cal", "PROCESS_DEFINITION", "*", "READ_PROCESS_INSTANCE", "UPDATE_PROCESS_INSTANCE");
});

interface Started {
  instance: string;
  key: string;
  path: string;
}

async function start(
  process: string,
  businessId: string,
  variables: object = {},
): Promise<Started> {
  const body = { processDefinitionId: process, tenantId: "<default>", businessId, variables };
  const { processInstanceKey } = await api<{ processInstanceKey: string }>(
    "POST",
    "/process-instances",
    body,
  );
  const [found] = await loaded.server.search("user-tasks", { processInstanceKey });
  const key = found?.userTaskKey ?? "";
  return { instance: processInstanceKey, key, path: `/tasks/${key}?process=${process}` };
}

/** Deploys a process with one task of `team`, which has a form if it has components. */
async function deploy(id: string, components?: object[], extensions = TEAM): Promise<void> {
  const definition = components ? `<zeebe:formDefinition formId="${id}"/>` : "";
  const steps = [userTask("check", "Check refund", definition + extensions), task("pay", "Pay")];
  const files = { [`${id}.bpmn`]: line(id, "Refunds", steps) };
  await loaded.server.deploy(
    components ? { ...files, [`${id}.form`]: form(id, components) } : files,
  );
}

const taskOf = ({ key }: Started) => api("GET", `/user-tasks/${key}`);

const variablesOf = async (scopeKey: string) =>
  Object.fromEntries(
    (await loaded.server.search("variables", { scopeKey })).map((it) => [it.name, it.value]),
  );

const setVariables = ({ instance }: Started, variables: object) =>
  api("PUT", `/element-instances/${instance}/variables`, { variables });

const POLL = { timeout: 20_000 };
const input = (me: Person, label: string) => me.page.getByLabel(label, { exact: true });
const has = (me: Person, label: string, value: string) =>
  expect.poll(() => input(me, label).first().inputValue(), POLL).toBe(value);
const lists = (me: Person, ...ids: string[]) =>
  expect
    .poll(() => me.page.locator("[aria-busy=false] .task > b + span").allTextContents(), POLL)
    .toEqual(ids);
const focuses = (me: Person, selector: string) => me.page.locator(`${selector}:focus`).waitFor();
const drafts = (me: Person) =>
  me.page.evaluate(() => Object.keys(localStorage).filter((it) => it.includes("draft.")).length);

async function complete(me: Person, button = "Complete and next"): Promise<void> {
  await me.press(button);
  await me.sees(/^Completed "/);
}

describe("a draft", () => {
  it("survives a change of task and two reloads, is only its user's, and ends with its task", async () => {
    await deploy("draft", NOTE);
    const [one, two] = [await start("draft", "one"), await start("draft", "two")];
    const me = await as("ada", one.path);
    await me.type("note", "first");
    await me.press(/Check refund.*two/);
    await has(me, "note", "");
    await me.type("note", "second");
    await me.press(/Check refund.*one.*Draft/);
    for (const _ of [1, 2]) {
      await has(me, "note", "first");
      await me.settled();
      await me.page.reload();
    }
    for (const [user, note] of [
      ["ben", ""],
      ["ada", "first"],
    ] as const) {
      await me.press("Log out");
      await logIn(me, user);
      await me.page.goto(`/console${one.path}`);
      await has(me, "note", note);
      expect(await me.page.locator(".task", { hasText: "Draft" }).count()).toBe(note ? 2 : 0);
    }
    await complete(me);
    await has(me, "note", "second");
    expect(await variablesOf(one.instance)).toEqual({ note: '"first"' });
    expect(await drafts(me)).toBe(1);
    await api("POST", `/user-tasks/${two.key}/completion`, {});
    await me.page.goto("/console/tasks?process=draft");
    await expect.poll(() => drafts(me), POLL).toBe(0);
  });

  it.each(["a form", "JSON"])("of %s does not overwrite what changed meanwhile", async (kind) => {
    const id = `changed-${kind.length}`;
    await deploy(id, kind === "JSON" ? undefined : [...NOTE, field("number", "total")]);
    const started = await start(id, "one", { note: "old", total: 1 });
    const me = await as("ada", started.path);
    await (kind === "JSON"
      ? me.type("Variables to set", '{"note":"mine"}')
      : me.type("note", "mine"));
    await me.sees("Draft saved");
    await setVariables(started, { note: "theirs", total: 2 });
    await me.page.reload();
    await me.sees('note: "theirs"');
    if (kind !== "JSON") await has(me, "total", "2");
    await me.press("Complete and next");
    await me.sees("Nothing was saved");
    expect((await taskOf(started)).state).toBe("CREATED");
    await complete(me, "Complete with my values");
    expect(await variablesOf(started.instance)).toEqual({ note: '"mine"', total: "2" });
  });

  it("keeps long numbers, the rows of a list and stored files, and can be discarded", async () => {
    const kind = field("select", "kind", { valuesExpression: '=["a"]' });
    const components = [field("textfield", "sku"), kind];
    const list = {
      type: "dynamiclist",
      path: "rows",
      isRepeating: true,
      allowAddRemove: true,
      components,
    };
    await deploy("exact", [field("number", "account"), list, field("filepicker", "scan")]);
    const rows = [1, 2].map((id) => ({ id, sku: `s${id}`, kind: "gone" }));
    const started = await start("exact", "one", { rows, scan: "kept" });
    const me = await as("ada", started.path);
    await me.type("account", "5");
    await me.press("Discard draft");
    await me.sees("Discarded the draft.");
    await has(me, "account", "");
    expect(await drafts(me)).toBe(0);
    await me.type("account", "1234567890123456789");
    await me.press("Remove list item 1");
    await has(me, "sku", "s2");
    const file = { name: "a.txt", mimeType: "text/plain", buffer: Buffer.from("a") };
    await me.page.locator("input[type=file]").setInputFiles(file);
    await me.sees("a.txt");
    await me.page.reload();
    await me.sees("A draft cannot hold files.");
    await has(me, "account", "1234567890123456789");
    await complete(me);
    expect(await variablesOf(started.instance)).toEqual({
      account: "1234567890123456789",
      rows: JSON.stringify(rows.slice(1)),
      scan: '"kept"',
    });
  });

  it.each(["full", "disabled"])(
    "that a %s storage refuses is reported, and kept in the tab",
    async (state) => {
      await deploy(state, NOTE);
      const [one] = [await start(state, "one"), await start(state, "two")];
      const me = await as("admin", one.path);
      await me.page.addInitScript((state) => {
        const get = () => {
          throw new DOMException("Access is denied.", "SecurityError");
        };
        if (state === "disabled")
          return void Object.defineProperty(window, "localStorage", { get });
        for (let size = 2 ** 23; size >= 1; size /= 2) {
          try {
            localStorage.setItem(String(size), "x".repeat(size));
          } catch {
            // The next size may fit.
          }
        }
      }, state);
      await me.page.reload();
      await me.type("note", "typed");
      await me.sees(`Your draft is not saved: this browser's storage is ${state}`);
      await me.press(/Check refund.*two/);
      await has(me, "note", "");
      await me.press(/Check refund.*one/);
      await has(me, "note", "typed");
      await me.sees("Your draft is not saved");
      await complete(me);
      expect(await variablesOf(one.instance)).toEqual({ note: '"typed"' });
    },
  );
});

it("finds tasks by words and by a variable, and saves the filter for one user", async () => {
  await deploy("find");
  await start("find", "Müller-4711", { amount: 620 });
  await start("find", "Meier-4712", { amount: 20 });
  const me = await as("ada", "/tasks?process=find");
  await me.type("Find tasks", "471 MÜLL refund");
  await lists(me, "Müller-4711");
  await me.type("Find tasks", "amount > x");
  await me.sees("is not a condition");
  await me.type("Find tasks", "amount < 500");
  await lists(me, "Meier-4712");
  await me.page.getByText("Saved filters", { exact: true }).click();
  await me.type("Filter name", "Small");
  await me.key("Enter");
  await me.page.goto("/console/tasks");
  await me.page.getByText("Saved filters", { exact: true }).click();
  await me.press("Small");
  await lists(me, "Meier-4712");
  await has(me, "Find tasks", "amount < 500");
  await me.press("Log out");
  await logIn(me, "ben");
  await me.page.getByText("Saved filters", { exact: true }).click();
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
  await me.page.locator("dt:text-is('Completed by') + dd:text-is('cal')").waitFor();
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
  await ada.page.reload();
  await ada.page.locator("dt:text-is('Completed by') + dd:text-is('cal')").waitFor();
  await has(ada, "note", "allowed");
});

it("reassigns a task, unless its assignee has changed, and keeps the former one from completing it", async () => {
  await deploy("reassign", NOTE);
  const started = await start("reassign", "one");
  const me = await as("admin", started.path);
  await me.press("Assign to…");
  await me.type("New assignee", "benn");
  await me.sees('There is no user "benn".');
  await api("POST", `/user-tasks/${started.key}/assignment`, { assignee: "ada" });
  const ada = await as("ada", started.path);
  await ada.type("note", "late");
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

const withStartForm = (id: string, name: string) =>
  line(id, name, [userTask("check", "Check leave", TEAM)]).replace(
    'id="start"/>',
    'id="start"><bpmn:extensionElements><zeebe:formDefinition formId="leave"/></bpmn:extensionElements></bpmn:startEvent>',
  );

it("starts a process from its form by keyboard, with only the right to start it", async () => {
  const required = field("textfield", "reason", { validate: { required: true } });
  await loaded.server.deploy({
    "leave.form": form("leave", [required]),
    "a.bpmn": withStartForm("leave", "Leave request"),
    "b.bpmn": withStartForm("secret", "Secret"),
  });
  await grant("ben", "PROCESS_DEFINITION", "leave", "CREATE_PROCESS_INSTANCE");
  const me = await as("ben", "/tasks?process=leave");
  await me.sees("No matching tasks.");
  await me.key("n");
  await me.sees("Leave request");
  expect(await me.page.locator(".startable li").count()).toBe(1);
  await me.key("Enter");
  await focuses(me, "dialog .form input");
  await me.page.getByRole("button", { name: "Start", exact: true }).press("Enter");
  await focuses(me, ".fjs-has-errors input");
  await me.page.keyboard.type("rest");
  await me.key("Control+Enter");
  await me.sees("Started Leave request");
  await focuses(me, "button:text-is('Start a process')");
  await lists(me, "Leave request");
  const instances = await loaded.server.search("process-instances", {
    processDefinitionId: "leave",
  });
  expect(instances).toHaveLength(1);
  expect(await variablesOf(instances[0]?.processInstanceKey ?? "")).toEqual({ reason: '"rest"' });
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

it("needs two keys from a task to its form, and leads through the list by keyboard", async () => {
  const fill = userTask("check", "Check", `<zeebe:formDefinition formId="keys"/>${TEAM}`);
  await loaded.server.deploy({
    "keys.form": form("keys", [field("textfield", "note", { validate: { required: true } })]),
    "keys.bpmn": line("keys", "Keys", [forEach("each", "Each", "for i in 1..120 return i", fill)]),
  });
  const { instance } = await start("keys", "many");
  const keys = await until("all tasks exist", async () => {
    const all = await loaded.server.search("user-tasks", { processInstanceKey: instance });
    return all.length === 120 ? all.map((it) => it.userTaskKey) : undefined;
  });
  const [, second, others, fourth, fifth] = keys ?? [];
  await api("POST", `/user-tasks/${others}/assignment`, { assignee: "ben" });
  const me = await as("admin", "/tasks?process=keys");
  await me.sees("100 of 120 tasks");
  await me.key("f");
  await me.page.keyboard.type("many");
  await me.key("Enter");
  await focuses(me, "li:first-child > .task");
  await me.key("ArrowDown");
  expect(await me.page.locator(".task[tabindex='0']").count()).toBe(1);

  me.steps = 0;
  await me.key("Enter");
  await focuses(me, "#task-name");
  await me.page.locator(".form input").waitFor();
  await me.key("Tab");
  await focuses(me, ".form input");
  expect(me.steps).toBe(2);

  await me.key("Escape");
  await me.key("c");
  await me.sees("Assigned to admin");
  await me.key("Control+Enter");
  await focuses(me, ".fjs-has-errors input");
  await me.page.keyboard.type("jack");
  await me.key("Control+Enter");
  await me.page.waitForURL(`**/tasks/${fourth}?*`);
  await focuses(me, "#task-name");
  await me.sees('Completed "Check".');
  expect(await api("GET", `/user-tasks/${second}`)).toMatchObject({
    assignee: "admin",
    completedBy: "admin",
  });
  expect((await variablesOf(instance)).note).toBe('"jack"');
  await me.key("j");
  await me.page.waitForURL(`**/tasks/${fifth}?*`);
  await me.page.locator(".form input").waitFor();
  await me.key("Escape");
  await focuses(me, `#task-${fifth}`);
});

const values = ["Damaged", "Late"].map((it) => ({ label: it, value: it }));
const EVERY_FIELD = [
  field("textfield", "note", { validate: { required: true } }),
  ...["number", "textarea", "checkbox", "filepicker"].map((it) => field(it, `a_${it}`)),
  ...["select", "radio", "checklist", "taglist"].map((it) => field(it, `a_${it}`, { values })),
  field("select", "searchable", { values, searchable: true }),
  { type: "datetime", subtype: "datetime", key: "at", dateLabel: "Day", timeLabel: "Time" },
  {
    type: "dynamiclist",
    path: "rows",
    label: "Rows",
    isRepeating: true,
    allowAddRemove: true,
    components: [field("textfield", "sku")],
  },
];

it.each([
  ["wide", { colorScheme: "light" }],
  ["narrow", { ...PHONE, colorScheme: "dark" }],
] as const)(
  "has no barrier and no sideways scrolling in any state, %s",
  { timeout: 180_000 },
  async (size, options) => {
    await deploy(size, EVERY_FIELD);
    await loaded.server.deploy({
      "leave.form": form("leave", NOTE),
      "a.bpmn": withStartForm("apply", "Apply"),
    });
    const started = await start(size, "order-4711", { note: "stored", a_taglist: ["Late"] });
    const me = await as("admin", `/tasks?process=${size}`, options);
    const found: string[] = [];
    const check = async (state: string) => {
      await me.settled();
      // A control that is half under the sticky header counts as too small.
      await me.page.evaluate(() => scrollTo(0, 0));
      found.push(...(await me.barriers()).map((it) => `${state}: ${it}`));
      const width = await me.page.evaluate(() => document.documentElement.scrollWidth);
      if (width > (me.page.viewportSize()?.width ?? 0)) found.push(`${state}: ${width} px wide`);
    };
    await check("list");
    if (size === "narrow") await me.press(/^Filters/);
    await me.press("Dates and priority");
    await me.page.getByText("Saved filters", { exact: true }).click();
    await check("filters");
    await me.key("Escape");
    await me.press("Start a process");
    await check("processes");
    await me.press(/^Apply/);
    await check("start");
    await me.press("Close");
    await me.press(/Check refund.*order-4711/);
    await check("task");
    expect(await me.page.locator(".task").isVisible()).toBe(size === "wide");
    for (const label of ["a_select", "a_taglist", "searchable", "Day", "Time"]) {
      await input(me, label).focus();
      await check(label);
    }
    await me.type("note", "");
    await me.press("Complete and next");
    await me.sees("Field is required.");
    await check("invalid");
    await me.type("note", "mine");
    await setVariables(started, { note: "theirs" });
    await me.page.reload();
    await has(me, "note*", "mine");
    await me.press("Complete and next");
    await me.sees("Nothing was saved");
    await check("conflict");
    await me.press("Assign to…");
    await check("assign");
    await me.press("Cancel");
    await complete(me, "Complete with my values");
    await check("empty");
    expect((await variablesOf(started.instance)).note).toBe('"mine"');
    await me.page.goto(`/console${started.path}&list=done`);
    await me.page.locator("dt:text-is('Completed by')").waitFor();
    await check("completed");
    await me.page.goto("/console/tasks/1");
    await me.page.getByRole("alert").waitFor();
    await check("missing");
    expect(found).toEqual([]);
  },
);

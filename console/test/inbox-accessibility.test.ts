/** The inbox by keyboard, on a phone, and under axe-core. */
import { expect, it } from "vitest";
import { field, form } from "./forms.ts";
import { complete, focuses, has, inbox, input, lists, NOTE, TEAM, withStartForm } from "./inbox.ts";
import { forEach, line, userTask } from "./models.ts";
import { until } from "./until.ts";

const { loaded, as, api, grant, start, deploy, variablesOf, setVariables } = inbox();

const PHONE = { viewport: { width: 375, height: 667 }, hasTouch: true, isMobile: true };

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
  await me.sees("Assigned to Administrator (admin)");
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
    await me.press(/^Filters/);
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

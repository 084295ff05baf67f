/** The task list's filters and sort orders, and the diagram of a task. */
import { expect, it } from "vitest";
import { lists } from "./inbox.ts";
import { forEach, jobUserTask, line, userTask } from "./models.ts";
import type { Person } from "./person.ts";
import { deploy, search, start, untilCount } from "./server.ts";
import { session } from "./session.ts";

const at = session("tf-");

const SCHEDULE = '<zeebe:taskSchedule dueDate="=due" followUpDate="=followUp"/>';
const ATTRIBUTES = `<zeebe:assignmentDefinition candidateGroups="=[team]" candidateUsers="=[who]"/>${SCHEDULE}`;

const day = (number: number) => `2031-01-0${number}T12:00:00Z`;

/** Three tasks with the business ids a, b and c, created in that order. `b` has no dates. */
async function threeTasks(process: string, node: ReturnType<typeof userTask>): Promise<void> {
  const version = (id: string, xml: string) =>
    deploy({ [`${id}.bpmn`]: line(id, id, [{ ...node, xml }]) });
  const a = { team: "tf-x", who: "ann", due: day(5), followUp: day(1), rank: 10 };
  await version(process, node.xml);
  await start(process, a, "a");
  await version(process, node.xml.replace(SCHEDULE, ""));
  await start(process, { team: "tf-x", who: "bob", rank: 90 }, "b");
  await version(process, node.xml);
  await start(process, { team: "tf-y", who: "ann", due: day(3), followUp: day(2), rank: 60 }, "c");
  await version("tf-other", node.xml);
  await start("tf-other", a, "other");
}

async function filter(me: Person, label: string, text: string): Promise<void> {
  await me.type(label, text);
  await me.page.getByLabel(label).blur();
}

const sort = (me: Person, label: string) => me.page.getByLabel("Sort by").selectOption({ label });

const NATIVE = userTask(
  "check",
  "Check",
  `${ATTRIBUTES}<zeebe:priorityDefinition priority="=rank"/>`,
);

it("sorts native tasks, and filters them by process and candidate", async () => {
  await threeTasks("tf-sort", NATIVE);
  const me = await at("/tasks");
  await me.page.getByLabel("Find tasks").waitFor();
  expect(await me.page.locator(".filters :is(input, select):visible").count()).toBe(1);
  await me.press("Filters");
  await filter(me, "Process", "tf-sort");
  await lists(me, "b", "c", "a");
  await sort(me, "Earliest due date");
  await lists(me, "c", "a", "b");
  await me.sees("Without a due date");
  await sort(me, "Earliest follow-up date");
  await lists(me, "a", "c", "b");
  await filter(me, "Candidate group", "tf-x");
  await lists(me, "a", "b");
  await filter(me, "Candidate user", "bob");
  await lists(me, "b");
});

it("filters native tasks by date and priority, and keeps the filter when one is completed", async () => {
  await threeTasks("tf-native", NATIVE);
  const me = await at("/tasks?process=tf-native&sort=priority", { timezoneId: "Asia/Tokyo" });
  await me.press(/^Filters/);
  await me.press("Dates and priority");
  for (const [label, text, ...ids] of [
    // 21:00 in Tokyo is 12:00 UTC: "from" includes that instant and "before" does not.
    ["Due from", "2031-01-05T21:00", "a"],
    ["Due before", "2031-01-05T21:00", "c"],
    ["Follow-up from", "2031-01-02T00:00", "c"],
    ["Created before", "2001-01-01T00:00"],
    ["Max. priority", "60", "a", "c"],
  ] as const) {
    await filter(me, label, text);
    await lists(me, ...ids);
    await filter(me, label, "");
    await lists(me, "a", "c", "b");
  }
  await filter(me, "Min. priority", "high");
  await me.sees('"high" is not a priority.');
  await filter(me, "Min. priority", "60");
  await me.page.reload();
  await lists(me, "c", "b");

  await me.page.locator(".task").first().click();
  await me.page.getByText("Process diagram").click();
  await me.page.locator('.diagram .chosen[data-element-id="check"]').waitFor();
  expect(await me.barriers()).toEqual([]);
  await me.press("Complete and next");
  await me.page.locator(".work").getByRole("link", { name: "b", exact: true }).waitFor();
  await lists(me, "b");
  const done = await search("user-tasks", { processDefinitionId: "tf-native", state: "COMPLETED" });
  expect(done.map((it) => it.businessId)).toEqual(["c"]);
});

it("filters job-based tasks, and says what does not apply to them", async () => {
  await threeTasks("tf-job", jobUserTask("check", "Check", ATTRIBUTES));
  const me = await at("/tasks?process=tf-job&sort=dueDate");
  await lists(me, "c", "a", "b");
  await me.press(/^Filters/);
  await filter(me, "Candidate user", "ann");
  await lists(me, "c", "a");
  await me.press("Dates and priority");
  await filter(me, "Min. priority", "51");
  await me.sees("the priority filter hides them");
  await lists(me);
  await filter(me, "Min. priority", "");
  await filter(me, "Created before", "2001-01-01T00:00");
  await me.sees("No matching tasks.");
  await filter(me, "Created before", "");
  await filter(me, "Due before", "2031-01-04T12:00");
  await lists(me, "c");
  await me.page.locator(".task").click();
  await me.page.getByText("Process diagram").click();
  await me.page.locator('.diagram .chosen[data-element-id="check"]').waitFor();
  await me.press("Complete and next");
  await me.sees("Choose a task.");
  const done = await search("jobs", { processDefinitionId: "tf-job", state: "COMPLETED" });
  expect(done.map((it) => it.businessId)).toEqual(["c"]);
});

it("sorts on the server, across pages", async () => {
  const sign = userTask("sign", "Sign", '<zeebe:priorityDefinition priority="=item"/>');
  const each = forEach("each", "Each", "for i in 0..100 return i", sign);
  await deploy({ "pages.bpmn": line("tf-pages", "Pages", [each]) });
  await start("tf-pages");
  await untilCount("user-tasks", { processDefinitionId: "tf-pages" }, 101);
  const me = await at("/tasks?process=tf-pages");
  await me.sees("100 of 101 tasks");
  const tasks = me.page.locator(".task");
  expect(await tasks.first().innerText()).toContain("priority 100");
  await me.press("Show more");
  expect(await tasks.nth(100).innerText()).toContain("priority 0");
});

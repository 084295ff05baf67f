/** User tasks: forms keep data intact, claims are exclusive, and every task is listed. */
import type { Route } from "playwright-core";
import { expect, it } from "vitest";
import { field, form, startFormTask } from "./forms.ts";
import { forEach, jobUserTask, line, userTask } from "./models.ts";
import { holdState, type Person } from "./person.ts";
import { deploy, search, start, stateOf, untilCount, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("ut-");

const group = (name: string): string => `<zeebe:assignmentDefinition candidateGroups="${name}"/>`;

async function taskOf(processInstanceKey: string): Promise<Record<string, string>> {
  return (await search("user-tasks", { processInstanceKey }))[0] ?? {};
}

async function openForm(
  id: string,
  components: object[],
  variables: string,
): Promise<[Person, string]> {
  const { key, path } = await startFormTask(id, components, variables);
  return [await at(path), key];
}

it("keeps every digit and member that the user did not edit, and the digits that were typed", async () => {
  const [me, key] = await openForm(
    "ut-digits",
    [
      { type: "number", key: "account", label: "Account" },
      { type: "textfield", key: "reference", label: "Reference" },
      { type: "number", key: "typed", label: "Typed" },
      { type: "textfield", key: "customer.name", label: "Customer" },
      { type: "filepicker", key: "scan", label: "Scan" },
      {
        type: "dynamiclist",
        path: "rows",
        label: "Rows",
        isRepeating: true,
        allowAddRemove: true,
        components: [{ type: "textfield", key: "sku", label: "Article" }],
      },
    ],
    '{"account":9007199254740993,"reference":9007199254740995,"customer":{"id":9007199254740997,"name":"A"},"scan":"kept","rows":[{"id":1,"sku":"a"},{"id":9007199254740999,"sku":"b"}]}',
  );
  await me.sees(/rounds long numbers.*account \(9007199254740993\)/);
  await me.type("Typed", "1234567890123456789");
  await me.type("Customer", "B");
  await me.page.getByRole("button", { name: "Remove list item 1" }).click();
  await me.page.getByRole("button", { name: "Remove list item 2" }).waitFor({ state: "detached" });
  await me.type("Article", "c");
  await me.press("Complete and next");
  await me.sees("Choose a task.");
  const { customer = "", rows = "", ...rest } = await variablesOf(key);
  expect(rest).toEqual({
    account: "9007199254740993",
    reference: "9007199254740995",
    typed: "1234567890123456789",
    scan: '"kept"',
  });
  expect(customer).toBe('{"id":9007199254740997,"name":"B"}');
  expect(rows).toBe('[{"id":9007199254740999,"sku":"c"}]');
});

it("does not complete a task without its required file", async () => {
  const [me, key] = await openForm(
    "ut-file",
    [{ type: "filepicker", key: "scan", label: "Scan", validate: { required: true } }],
    "{}",
  );
  await me.sees("No files selected");
  await me.press("Complete and next");
  await me.sees("Field is required.");
  expect((await taskOf(key)).state).toBe("CREATED");
});

it("lets only one of two users claim a task", async () => {
  await deploy({ "claim.bpmn": line("ut-claim", "Checks", [userTask("check", "Check")]) });
  const { processInstanceKey: key } = await start("ut-claim");
  const path = `/tasks/${(await taskOf(key)).userTaskKey}`;
  const [first, second] = await Promise.all([at(path), at(path)]);
  for (const [me, name] of [
    [first, "first"],
    [second, "second"],
  ] as const) {
    await me.type("I am", name);
    await me.key("Tab");
    await me.page.getByRole("button", { name: "Claim", exact: true }).waitFor();
  }
  await holdState(second);
  await first.press("Claim");
  await first.sees("Assigned to first");
  await second.press("Claim");
  await second.sees("Somebody else claimed this task first.");
  await second.sees("Assigned to first");
  await second.page.getByRole("button", { name: "Complete and next", disabled: true }).waitFor();
  expect((await taskOf(key)).assignee).toBe("first");
  await first.press("Unassign");
  await first.page.getByRole("button", { name: "Claim", exact: true }).waitFor();
  expect((await taskOf(key)).assignee).toBeNull();
});

it("assigns a task to any name without a confirmation", async () => {
  const [me, key] = await openForm("ut-anybody", [field("textfield", "note")], "{}");
  await me.press("Assign to…");
  await me.type("New assignee", "anybody");
  await me.key("Enter");
  await me.sees("Assigned to anybody");
  expect((await taskOf(key)).assignee).toBe("anybody");
});

it("keeps a draft when a name is entered, and records that name with the completion", async () => {
  const [me, key] = await openForm("ut-name", [field("textfield", "note")], "{}");
  await me.type("note", "typed");
  await me.type("I am", "ada");
  await me.key("Tab");
  await me.sees("Restored your draft");
  // The form is created again for the new name, and cannot be submitted before.
  expect(await me.page.getByLabel("note").inputValue()).toBe("typed");
  await me.press("Complete and next");
  await me.sees("Choose a task.");
  expect(await taskOf(key)).toMatchObject({ state: "COMPLETED", assignee: "ada" });
  expect(await variablesOf(key)).toEqual({ note: '"typed"' });
});

it("lists and completes job-based user tasks, each with the variables of its iteration", async () => {
  const embedded = `<bpmn:extensionElements><zeebe:userTaskForm id="f">${form("f", [
    { type: "textfield", key: "item", label: "Item" },
    { type: "textfield", key: "note", label: "Note" },
  ])}</zeebe:userTaskForm></bpmn:extensionElements>`;
  const review = jobUserTask(
    "review",
    "Review",
    `<zeebe:formDefinition formKey="camunda-forms:bpmn:f"/>${group("ut-job")}`,
  );
  const xml = line("ut-job", "Reviews", [forEach("each", "Each", "items", review)]);
  await deploy({ "job.bpmn": xml.replace('isExecutable="true">', `$&${embedded}`) });
  const { processInstanceKey: key } = await start("ut-job", {
    items: ["a", "b", "c"],
    item: "root",
  });
  const me = await at("/tasks?group=ut-job");
  await me.press(/Review.*Reviews/);
  await me.page.waitForURL(/\/tasks\/\d+/);
  const seen = [];
  for (let left = 3; left > 0; left -= 1) {
    const url = me.page.url();
    await me.page.locator(".tasks li").nth(left).waitFor({ state: "detached" });
    seen.push(await me.page.getByLabel("Item").inputValue());
    await me.type("Note", "fine");
    const item = await me.page.getByLabel("Item").elementHandle();
    await me.press("Complete and next");
    await me.page.waitForURL((now) => now.href !== url);
    await item?.waitForElementState("hidden");
  }
  expect(seen.sort()).toEqual(["a", "b", "c"]);
  expect(await stateOf(key)).toBe("COMPLETED");
  expect((await variablesOf(key)).note).toBe('"fine"');
  await me.press("Completed");
  await me.page.locator(".task").nth(2).waitFor();
});

it("pages through 260 tasks", async () => {
  const each = forEach(
    "each",
    "Each",
    "for i in 1..260 return i",
    userTask("sign", "Sign", group("ut-many")),
  );
  await deploy({ "many.bpmn": line("ut-many", "Many", [each]) });
  const { processInstanceKey: key } = await start("ut-many");
  await untilCount("user-tasks", { processInstanceKey: key }, 260);
  const me = await at("/tasks?group=ut-many");
  await me.settled();
  // The test controls the change stream: a refresh that began before the click would wait for the held request.
  let connect: (stream: Route) => void = () => undefined;
  const stream = new Promise<Route>((resolve) => {
    connect = resolve;
  });
  await me.page.route("**/console/api/changes*", connect, { times: 1 });
  await me.page.reload();
  await me.sees("100 of 260 tasks");
  // A live refresh cancels the request for the next page, which must then be repeated.
  let isHeld = false;
  await me.page.route("**/user-tasks/search", async (route) => {
    if (isHeld || !route.request().postDataJSON().page.after) return route.continue();
    isHeld = true;
    await (await stream).fulfill({ contentType: "text/event-stream", body: "event: change\n\n" });
  });
  await me.press("Show more");
  await me.sees("200 of 260 tasks");
  await me.press("Show more");
  await me.page.locator(".task").nth(259).waitFor();
  const links = await me.page
    .locator(".task")
    .evaluateAll((all) => all.map((it) => it.getAttribute("href")));
  expect(new Set(links).size).toBe(260);
});

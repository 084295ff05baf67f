/** Modifying an instance on its diagram. */
import { expect, it } from "vitest";
import { eachItem } from "./instance-models.ts";
import { activeIn, region, shapeOf } from "./instance-page.ts";
import { line, task } from "./models.ts";
import { api, deploy, search, start, stateOf, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("mod-");

it("moves and adds tokens by clicks and by keyboard, and shows the plan before it applies it", async () => {
  const nodes = [task("mod-a", "Check"), task("mod-b", "Pay"), task("mod-c", "Check")];
  await deploy({ "click.bpmn": line("mod-click", "Click", nodes) });
  const { processInstanceKey: key } = await start("mod-click");
  const me = await at(`/instances/${key}`);
  await me.press("Modify");
  await shapeOf(me, "mod-a").click();
  await me.press("Move token");
  await shapeOf(me, "start").click();
  await me.sees("A start or boundary event cannot get a token.");
  await shapeOf(me, "mod-b").click();
  await me.press("Set variables in change 1");
  await me.type("Variables of change 1", '{"id": 9007199254740993}');

  const elements = region(me, "Modify").getByLabel("Element", { exact: true });
  await elements.selectOption({ label: "Check (service task) after Pay" });
  await me.page.getByRole("button", { name: "Add token" }).press("Enter");
  await me.rendered();
  await me.page.reload();
  await me.page.locator('.token-removed[data-element-id="mod-a"]').waitFor();
  expect(await me.page.locator(".badge .added:visible").allInnerTexts()).toEqual(["+1", "+1"]);
  await region(me, "Modify").getByRole("button", { name: "Check", exact: true }).click();
  await me.sees("The dry run passed.");
  expect(await activeIn(key)).toEqual(["mod-a"]);
  expect(await me.barriers()).toEqual([]);
  await me.press("Apply");
  await me.sees(/Modified\. Active now: ("Pay", "Check"|"Check", "Pay")\./);
  expect(await activeIn(key)).toEqual(["mod-b", "mod-c"]);
  expect(await variablesOf(key)).toEqual({ id: "9007199254740993" });
});

it("changes single iterations, and warns when they hold the last tokens", async () => {
  await deploy({ "each.bpmn": eachItem("mod-each", task("mod-work", "Work")) });
  const { processInstanceKey: key } = await start("mod-each", { items: ["a", "b", "c"] });
  const iteration = async (value: string) =>
    (await search("variables", { processInstanceKey: key, name: "item", value }))[0]?.scopeKey;
  const tokensIn = async (value: string) =>
    (
      await search("element-instances", {
        elementInstanceScopeKey: await iteration(value),
        state: "ACTIVE",
      })
    ).length;
  const me = await at(`/instances/${key}?mode=modify`);
  const cancel = async (name: string) => {
    await region(me, "History").getByRole("link", { name }).click();
    await region(me, "Details").getByRole("heading", { name }).waitFor();
    await me.press("Cancel token");
  };
  await cancel("Each #2");
  await shapeOf(me, "each").waitFor();
  await region(me, "Modify").getByLabel("Element", { exact: true }).selectOption("mod-work");
  await me.press("Add token");
  await me.page
    .getByLabel("Scope", { exact: true })
    .selectOption({ label: 'Each #3 (item = "c")' });
  await me.press("Add here");
  await me.press("Apply");
  await me.sees("Modified.");
  expect([await tokensIn('"a"'), await tokensIn('"b"'), await tokensIn('"c"')]).toEqual([1, 0, 2]);

  await cancel("Each #1");
  await me.page.getByRole("button", { name: "Apply", exact: true, disabled: false }).waitFor();
  await cancel("Each #3");
  await me.sees("This removes the last token");
  await me.press("Apply and cancel instance");
  await me.sees("Modified. The instance was canceled.");
  expect(await stateOf(key)).toBe("TERMINATED");
});

it("moves only the failed iteration from the repair drawer", async () => {
  await deploy({ "skip.bpmn": eachItem("mod-skip", task("mod-try", "Try")) });
  const { processInstanceKey: key } = await start("mod-skip", { items: ["a", "b", "c"] });
  const [failed] = await search("jobs", { processInstanceKey: key });
  await api(`/v2/jobs/${failed?.jobKey}/failure`, { retries: 0 });
  const me = await at(`/instances/${key}`);
  await me.press("Repair");
  await me.press("Move to another element");
  await me.press("Move token");
  await shapeOf(me, "mod-try").click();
  await me.press("Apply");
  await me.sees('Modified. Active now: "Try".');
  const ended = await search("jobs", { processInstanceKey: key, state: "CANCELED" });
  expect(ended.map((it) => it.jobKey)).toEqual([failed?.jobKey]);
  expect(await search("jobs", { processInstanceKey: key, state: "CREATED" })).toHaveLength(3);
});

/** The diagram and the history of an instance, and the selection that they share. */
import { expect, it } from "vitest";
import { eachItem } from "./instance-models.ts";
import { appearance, region, SOON, shapeOf } from "./instance-page.ts";
import { callActivity, line, needs, script, task } from "./models.ts";
import { completeAll, deploy, search, start, take } from "./server.ts";
import { session } from "./session.ts";

const at = session("dia-");

it("follows the token until the user pans, and is resizable", async () => {
  const filler = (from: number) =>
    Array.from({ length: 9 }, (_, at) => script(`step${from + at}`, `Step ${from + at}`, "1"));
  const nodes = [
    task("dia-a", "A"),
    ...filler(0),
    task("dia-b", "B"),
    ...filler(10),
    task("dia-c", "C"),
  ];
  await deploy({ "long.bpmn": line("dia-long", "Long", nodes) });
  const { processInstanceKey: key } = await start("dia-long");
  const me = await at(`/instances/${key}`);
  const readable = { isInView: true, fontPx: 12 };
  await expect.poll(() => appearance(me, "dia-a"), SOON).toEqual(readable);
  await me.settled();
  await completeAll("dia-a");
  await expect.poll(() => appearance(me, "dia-b"), SOON).toEqual(readable);

  const frame = async () =>
    (await me.page.locator(".drawing").boundingBox()) ?? { x: 0, y: 0, width: 0, height: 0 };
  const { x, y, width, height } = await frame();
  expect(width).toBeGreaterThan(1_200);
  // One row of tasks and its padding.
  expect(height).toBe(168);
  await me.page.mouse.move(x + 300, y + 20);
  await me.page.mouse.down();
  await me.page.mouse.move(x + 400, y + 40, { steps: 3 });
  await me.page.mouse.up();
  await me.press("Zoom in");
  const view = () => me.page.locator(".diagram .viewport").getAttribute("transform");
  const own = await view();
  await completeAll("dia-b");
  await me.page.locator('.taken[data-element-id="step18-dia-c"]').waitFor({ state: "attached" });
  expect(await view()).toBe(own);
  await me.press("Locate");
  expect(await appearance(me, "dia-c")).toEqual(readable);

  const handle = me.page.getByRole("separator", { name: "Diagram height" });
  await handle.press("ArrowDown");
  await handle.hover();
  const grip = (await handle.boundingBox()) ?? { y: 0, height: 0 };
  await me.page.mouse.down();
  await me.page.mouse.move(x + 300, grip.y + grip.height / 2 + 60);
  await me.page.mouse.up();
  await me.page.reload();
  await me.page.getByRole("button", { name: "Full screen" }).waitFor();
  expect((await frame()).height).toBe(height + 100);
  await me.press("Full screen");
  await me.page.getByRole("button", { name: "Exit full screen" }).waitFor();
  const uncovered = async () =>
    (await me.page.evaluate(() => innerHeight)) - (await frame()).height;
  await expect.poll(uncovered, SOON).toBe(0);
  await expect.poll(() => appearance(me, "dia-c"), SOON).toEqual(readable);
});

it("shares the selection between history, diagram, variables and URL, also into called instances", async () => {
  await deploy({
    "child.bpmn": line("dia-child", "Child", [task("dia-pack", "Pack")]),
    "tree.bpmn": eachItem("dia-tree", callActivity("call", "Ship", "dia-child"), [
      script("first", "First", "1"),
    ]),
  });
  const { processInstanceKey: key } = await start("dia-tree", {
    items: ["a", "<b>b</b>", "c", "d"],
  });
  const me = await at(`/instances/${key}`);
  const [history, details] = [region(me, "History"), region(me, "Details")];
  await history.getByRole("link", { name: "First" }).click();
  await expect.poll(async () => (await appearance(me, "first")).isInView, SOON).toBe(true);

  await history.getByText('item = "<b>b</b>"').waitFor();
  await history.getByRole("button", { name: "Contents of Each #2" }).click();
  await history.getByRole("link", { name: "Ship" }).click();
  const isSelected = async () => {
    await details.getByRole("heading", { name: 'Each #2 (item = "<b>b</b>") › Ship' }).waitFor();
    await details.getByRole("row", { name: /^item "<b>b<\/b>" Each #2/ }).waitFor();
    await details.getByRole("row", { name: /^items .* process/ }).waitFor();
    await history.locator("[aria-current]", { hasText: "Ship" }).waitFor();
    // Visible only inside the collapsed sub-process.
    await shapeOf(me, "call").and(me.page.locator(".chosen")).waitFor();
  };
  await isSelected();
  await me.page.reload();
  await isSelected();
  expect(await me.barriers()).toEqual([]);

  const parentElementInstanceKey = new URL(me.page.url()).searchParams.get("elementInstance");
  const [called] = await search("process-instances", { parentElementInstanceKey });
  await history.getByRole("link", { name: "Pack" }).click();
  await details.getByRole("heading", { name: "Pack" }).waitFor();
  expect(me.page.url()).toContain(`/instances/${called?.processInstanceKey}?element=dia-pack`);
  await me.settled();
  await shapeOf(me, "start").click();
  await history.locator("[aria-current]", { hasText: "start" }).waitFor();
});

it("finds and repairs the one failed iteration of 1 500 in five steps", async () => {
  await deploy({
    "large.bpmn": eachItem("dia-large", needs("work", "Work", "item"), [
      script("zeta", "Prepare", "1"),
    ]),
  });
  const items = Array.from({ length: 1_500 }, (_, index) =>
    index === 1_233 ? null : `dia-job-${index + 1}`,
  );
  const { processInstanceKey } = await start("dia-large", { items, zone: "EU" }, "dia-4711");
  // Iterations start in batches; the last job shows that all have started.
  await expect
    .poll(async () => (await search("jobs", { processInstanceKey, type: "dia-job-1500" })).length, {
      timeout: 30_000,
    })
    .toBe(1);

  const me = await at("/");
  await me.type("Search", "dia-4711");
  await me.key("Enter");
  const history = region(me, "History");
  await history.locator(".line.incident", { hasText: /Each #1\s234.*item = null/ }).waitFor();
  await history.getByText(/^20 of 1\s500 iterations$/).waitFor();
  await history.getByRole("link", { name: "Prepare" }).waitFor();
  await me.page.getByRole("cell", { name: "zone", exact: true }).waitFor();
  await me.page.locator(".badge .active:visible", { hasText: /^1\s499$/ }).waitFor();
  await me.page.locator(".badge .incident:visible", { hasText: /^⚠ 1$/ }).waitFor();
  await me.settled();
  expect(await appearance(me, "work")).toEqual({ isInView: true, fontPx: 12 });
  await me.press("Repair");
  await me.type(/^item in Each #1\s234/, '"dia-fixed"');
  await me.press("Save and retry");
  await me.sees('Work waits for a worker of type "dia-fixed"');
  expect(me.steps).toBe(5);
  expect(await search("incidents", { processInstanceKey, state: "ACTIVE" })).toEqual([]);
  expect(await take("dia-fixed")).toHaveLength(1);

  await me.press("Close");
  await history.getByRole("button", { name: "Show more" }).click();
  await history.getByRole("link", { name: "Each #40", exact: true }).waitFor();
  await me.type("Find an iteration of Each", "job-777");
  await history.getByRole("link", { name: "Each #777" }).waitFor();
  await me.type("Find an element", "prep");
  await expect.poll(() => history.getByRole("link").allInnerTexts(), SOON).toEqual(["Prepare"]);
});

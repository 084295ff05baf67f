/** The analytics page over two versions of a process. */
import type { Page } from "playwright-core";
import { beforeAll, expect, it } from "vitest";
import { callActivity, forEach, line, needs, task } from "./models.ts";
import { api, completeAll, deploy, failAll, search, start } from "./server.ts";
import { session } from "./session.ts";

const open = session("stats-");

const NAME = "Check <b>stock</b>";
const HOUR_MS = 3_600_000;
let path = "";

// Version 1: four instances, of which three complete and one is canceled. Version 2: two, both with an incident.
beforeAll(async () => {
  const [check, pay] = [
    task("check", NAME.replaceAll("<", "&lt;"), "stats-check"),
    task("pay", "Pay", "stats-pay"),
  ];
  await deploy({ "stats.bpmn": line("stats-order", "Order", [check]) });
  const canceled = await start("stats-order");
  await api(`/v2/process-instances/${canceled.processInstanceKey}/cancellation`, {});
  await Promise.all([1, 2, 3].map(() => start("stats-order")));
  await completeAll("stats-check");
  await deploy({ "stats.bpmn": line("stats-order", "Order", [check, pay]) });
  await Promise.all([1, 2].map(() => start("stats-order")));
  await completeAll("stats-check");
  await failAll("stats-pay", "declined");
  // The server's clock is virtual, so the range is around its time.
  const [first] = await search("process-instances", { processDefinitionId: "stats-order" });
  const at = (ms: number) => new Date(Date.parse(first?.startDate ?? "") + ms).toISOString();
  path = `/analytics?process=stats-order&from=${at(-HOUR_MS)}&to=${at(HOUR_MS)}`;
});

const totals = (page: Page, version: number) => () =>
  page.getByLabel(`Summary of version ${version}`).locator(".totals dd").allTextContents();

/** The first `width` cells of each row. */
const rows = (page: Page, table: string, width: number) => () =>
  page
    .getByRole("table", { name: table })
    .locator("tbody tr")
    .evaluateAll(
      (all, end) =>
        all.map((row) => [...row.children].slice(0, end).map((it) => it.textContent?.trim())),
      width,
    );

const fill = (page: Page, version: number, element: string) => () =>
  page
    .getByLabel(`on the diagram of version ${version}`)
    .locator(`[data-element-id="${element}"] .djs-visual > :first-child`)
    .evaluate((it) => getComputedStyle(it).fill);

const [HOTTEST, WARM, WHITE] = ["rgb(234, 100, 80)", "rgb(251, 181, 92)", "rgb(255, 255, 255)"];

/** For a page that is still loading on a busy machine. */
const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 20_000 });

it("compares two versions, and keeps the choice in the URL", async () => {
  const me = await open(path);
  const { page } = me;
  await poll(totals(page, 2)).toEqual(["2", "0", "0", "2"]);
  await me.sees("No completed instances in this range");
  await page.getByLabel("Compare with").selectOption("1");
  await poll(totals(page, 1)).toEqual(["4", "3", "1", "0"]);
  await me.sees("Duration of 3 completed instances");
  await poll(rows(page, "Elements of version 1", 3)).toEqual([
    [NAME, "4", "0"],
    ["start", "4", "0"],
    ["end", "3", "0"],
  ]);
  // Both versions share the scale.
  await poll(fill(page, 1, "check")).toBe(HOTTEST);
  await poll(fill(page, 2, "check")).toBe(WARM);

  await page.getByLabel("Metric of the heatmap").getByText("Incidents").click();
  await page.reload();
  await poll(fill(page, 2, "pay")).toBe(HOTTEST);
  await poll(fill(page, 1, "check")).toBe(WHITE);
  expect((await rows(page, "Elements of version 2", 3)())[0]).toEqual(["Pay", "2", "2"]);
  await me.press("Pay");
  await me.sees("started 2, completed 0, canceled 0, incidents 2.");
  expect(await me.barriers()).toEqual([]);

  await page.getByRole("checkbox", { name: "Show as table" }).check();
  const series = await rows(page, "Counts over time of version 1", 5)();
  const sum = (column: number) => series.reduce((all, row) => all + Number(row[column]), 0);
  expect([1, 2, 3, 4].map(sum)).toEqual([4, 3, 1, 0]);
});

it("leads from the list to a report that fits a phone, and explains a bad range", async () => {
  const me = await open("/analytics?find=stats-order", {
    colorScheme: "dark",
    viewport: { width: 390, height: 844 },
  });
  const { page } = me;
  await me.press("Order");
  await page.getByLabel("Time range").selectOption("7d");
  await me.sees("in intervals of 3 h");
  expect(new URL(page.url()).search).toBe("?process=stats-order&range=7d");
  await page.locator(".djs-shape").first().waitFor();
  expect(await me.barriers()).toEqual([]);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);

  await page.getByLabel("Time range").selectOption("Custom");
  await page.getByLabel("To", { exact: true }).fill("2001-01-01T00:00");
  await me.sees("Expected 'from' to be before 'to'");
});

it("shows the incidents in called processes that the home page counts", async () => {
  await deploy({
    "child.bpmn": line("stats-child", "Child", [needs("pay", "Pay", "kind")]),
    "parent.bpmn": line("stats-parent", "Parent", [callActivity("call", "Call", "stats-child")]),
  });
  await Promise.all([1, 2, 3].map(() => start("stats-parent")));
  const me = await open("/analytics?process=stats-parent");
  await me.sees("here or in a called process: 3 in version 1.");
  expect(await me.barriers()).toEqual([]);
  await me.press("3 instances have an open incident");
  await me.sees("3 found");
});

it("frames an expanded sub-process instead of filling it", async () => {
  const group = forEach("group", "Group", "[1]", task("inner", "Inner", "stats-inner"));
  const model = line("stats-nested", "Nested", [group]);
  await deploy({ "nested.bpmn": model.replace('bpmnElement="group"', '$& isExpanded="true"') });
  await start("stats-nested");
  const { page } = await open(path.replace("stats-order", "stats-nested"));
  await poll(fill(page, 1, "start")).toBe(HOTTEST);
  const frame = page.locator('[data-element-id="group"] .djs-visual > :first-child');
  expect(await frame.evaluate((it) => getComputedStyle(it).outlineColor)).toBe(HOTTEST);
  expect(await fill(page, 1, "group")()).toBe(WHITE);
});

/** Pages show all of their data, or say what is missing. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { decision, forEach, line, needs, script, task, twoDecisions } from "./models.ts";
import { deploy, search, start, startWithJson, take } from "./server.ts";
import { session } from "./session.ts";

const at = session("data-");

it("says that data is unknown while partitions have no leader", async () => {
  const me = await at("/nowhere");
  // The responses of a gateway whose cluster has lost its quorum.
  const brokers = [{ partitions: [{ partitionId: 1, role: "follower" }] }];
  await me.page.route("**/v2/topology", (route) =>
    route.fulfill({ json: { partitionsCount: 1, brokers } }),
  );
  await me.page.route(/\/(statistics\/.*|search)$/, (route) =>
    route.fulfill({ json: { items: [], page: { totalItems: 0 } } }),
  );
  await me.page.goto("/console");
  await me.sees("No partition has a leader.");
  await me.sees("Unknown: there may be open incidents");
  await me.sees("? with incidents");
  for (const [page, what] of [
    ["Instances", "matching instances"],
    ["Tasks", "tasks"],
    ["Processes", "processes"],
  ] as const) {
    await me.press(page);
    await me.sees(`Unknown: there may be ${what}`);
  }
});

it("reports a failed background request, and repeats it", async () => {
  await deploy({ "fail.bpmn": line("data-fail", "Fail", [task("data-fail-work", "Packing")]) });
  await start("data-fail");
  const me = await at("/nowhere");
  await me.page.route("**/v2/element-instances/search", (route) =>
    route.fulfill({ status: 503, json: { detail: "no replica" } }),
  );
  await me.page.goto("/console/instances?process=data-fail");
  await me.sees("A request failed: no replica");
  await me.page.unrouteAll();
  await me.page.getByRole("cell", { name: "Packing" }).waitFor();
  await me.page.getByRole("alert").waitFor({ state: "detached" });
});

it("shows root variables, early steps and the failed iteration of a multi-instance of 1 500", async () => {
  const steps = [
    script("zeta", "Prepare", "1"),
    forEach("each", "Each", "items", needs("work", "Work", "item")),
  ];
  await deploy({ "large.bpmn": line("data-large", "Large", steps) });
  const items = Array.from({ length: 1_500 }, (_, index) =>
    index === 2 ? null : "data-large-work",
  );
  const { processInstanceKey: key } = await start("data-large", { items, zone: "EU" });
  // Iterations start in batches; the last job shows that all have started.
  await expect
    .poll(async () => (await search("jobs", { processInstanceKey: key })).length, {
      timeout: 30_000,
    })
    .toBe(1_499);
  const me = await at(`/instances/${key}`);
  await me.page.getByRole("cell", { name: "zone", exact: true }).waitFor();
  await me.page.locator(".badge .active", { hasText: /^1\s499$/ }).waitFor();
  await me.page.locator(".badge .incident", { hasText: /^⚠ 1$/ }).waitFor();
  const timeline = me.page.getByRole("region", { name: "Timeline" });
  await me.type("Find an element", "Prepare");
  await timeline.getByRole("link", { name: "Prepare" }).waitFor();
  await me.type("Find an element", "");
  await timeline.getByRole("button", { name: "failed" }).click();
  await timeline.getByRole("link", { name: "Work" }).waitFor();
  await me.page.locator(".incident-line").getByRole("button", { name: "Repair" }).click();
  const drawer = me.page.getByRole("dialog");
  await drawer.getByRole("button", { name: "Set a variable" }).click();
  await drawer.getByPlaceholder("name").fill("item");
  await drawer.getByLabel("Value of item").fill("data-large-fixed");
  await drawer.getByRole("button", { name: "Save and retry" }).click();
  await drawer.getByText('Work waits for a worker of type "data-large-fixed"').waitFor();
  expect(await take("data-large-fixed")).toHaveLength(1);
});

it("copies all of a long value", async () => {
  await deploy({ "copy.bpmn": line("data-copy", "Copy", [task("data-copy-work", "Work")]) });
  const long = "x".repeat(16_579);
  const { processInstanceKey: key } = await start("data-copy", { long });
  const me = await at(`/instances/${key}`, { permissions: ["clipboard-read", "clipboard-write"] });
  await me.press("Copy long");
  await me.page.getByRole("button", { name: "Copied" }).waitFor();
  expect(await me.page.evaluate(() => navigator.clipboard.readText())).toBe(JSON.stringify(long));
});

it("applies the filter to the badges, and exports the variable columns", async () => {
  await deploy({ "list.bpmn": line("data-list", "List", [task("data-list-work", "Work")]) });
  await startWithJson("data-list", '{"zone":"EU","id":9007199254740993,"note":"=1,2"}');
  await start("data-list", { zone: "US" });
  const me = await at("/instances?process=data-list&where=zone%3DEU&variable=id&variable=note");
  expect(await me.page.locator(".badge .active").first().innerText()).toBe("1");
  const [file] = await Promise.all([me.page.waitForEvent("download"), me.press("CSV")]);
  const [head, ...rows] = readFileSync(await file.path(), "utf8")
    .trimEnd()
    .split("\r\n");
  expect(head).toMatch(/processInstanceKey.*,variables\.id,variables\.note$/);
  expect(rows).toEqual([expect.stringMatching(/,9007199254740993,"'=1,2"$/)]);
});

it("shows the result of the called decision, and draws its graph", async () => {
  await deploy({
    "price.dmn": twoDecisions("data-price"),
    "price.bpmn": line("data-price", "Pricing", [decision("find", "Find", "data-price")]),
  });
  const { processInstanceKey: key } = await start("data-price");
  const me = await at(`/instances/${key}?tab=decisions`);
  await me.page.getByRole("region", { name: "Timeline" }).getByText("Price: 40").waitFor();
  await me.press("Price");
  await me.page.locator('.graph .taken[data-element-id="base"]').waitFor();
  await me.page.locator(".graph .bjs-powered-by").waitFor();
  expect(await me.barriers()).toEqual([]);
});

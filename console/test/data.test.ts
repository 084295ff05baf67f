/** Pages show all of their data, or say what is missing. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { decision, line, task, twoDecisions } from "./models.ts";
import { deploy, start, startWithJson } from "./server.ts";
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

it("copies all of a long value", async () => {
  await deploy({ "copy.bpmn": line("data-copy", "Copy", [task("data-copy-work", "Work")]) });
  const long = "x".repeat(16_579);
  const { processInstanceKey: key } = await start("data-copy", { long });
  const me = await at(`/instances/${key}`, { permissions: ["clipboard-read", "clipboard-write"] });
  await me.settled();
  // The confirmation disappears after a moment, unless the clock is paused.
  await me.page.clock.pauseAt(Date.now() + 3_600_000);
  await me.press("Copy long");
  await me.page.getByRole("button", { name: "Copied" }).waitFor();
  expect(await me.page.evaluate(() => navigator.clipboard.readText())).toBe(JSON.stringify(long));
});

it("applies the filter to the badges, and exports the variable columns", async () => {
  await deploy({ "list.bpmn": line("data-list", "List", [task("data-list-work", "Work")]) });
  await startWithJson("data-list", '{"zone":"EU","id":9007199254740993,"note":"=1,2"}');
  await start("data-list", { zone: "US" });
  const me = await at("/instances?process=data-list&where=zone%3DEU&variable=id&variable=note");
  await me.settled();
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
  await me.page.getByRole("region", { name: "History" }).getByText("Price: 40").waitFor();
  await me.press("Price");
  await me.page.locator('.graph .taken[data-element-id="base"]').waitFor();
  await me.page.locator(".graph .bjs-powered-by").waitFor();
  expect(await me.barriers()).toEqual([]);
});

/** Searches that take long. The tests hold the requests, and control the page's clock. */
import type { Request, Route } from "playwright-core";
import { expect, it } from "vitest";
import { line, task } from "./models.ts";
import type { Person } from "./person.ts";
import { deploy, start } from "./server.ts";
import { session } from "./session.ts";

const at = session("slow-");

const SEARCHING = "Still searching…";

/** The next search of an entity whose body has this text. It stays open until the test continues it. */
async function hold(me: Person, entity: string, text: string): Promise<{ next: Promise<Route> }> {
  const { promise, resolve } = deferred();
  await me.page.route(`**/v2/${entity}/search`, (route) =>
    route.request().postData()?.includes(text) ? resolve(route) : route.fallback(),
  );
  return { next: promise };
}

function deferred() {
  let resolve: (route: Route) => void = () => undefined;
  const promise = new Promise<Route>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}

const aborted = (me: Person, route: Route): Promise<Request> =>
  me.page.waitForEvent("requestfailed", (it) => it === route.request());

/** Opens the list of a new process with one instance. */
async function openList(process: string): Promise<Person> {
  await deploy({ "a.bpmn": line(process, "Slow", [task(`${process}-job`, "Work")]) });
  await start(process);
  const me = await at(`/instances?process=${process}`);
  await me.sees("1 found");
  return me;
}

async function addCondition(me: Person, condition: string): Promise<void> {
  await me.type("Value: variable", condition);
  await me.key("Enter");
}

it("says that it is still searching, shows no earlier rows, and does not repeat the scan", async () => {
  const me = await openList("slow-scan");
  await me.page.clock.install();
  const { next } = await hold(me, "process-instances", "needle");
  let scans = 0;
  me.page.on("request", (it) => {
    if (it.url().endsWith("/process-instances/search") && it.postData()?.includes("needle"))
      scans += 1;
  });
  await addCondition(me, "note ~ needle");
  const scan = await next;
  await me.page.locator("[aria-live]").getByText(SEARCHING).waitFor();
  await me.page.getByText("1 found").waitFor({ state: "detached" });
  expect(await me.page.getByText("No matching instances").count()).toBe(0);
  await start("slow-scan");
  await me.page.clock.fastForward("10:00");
  await scan.continue();
  await me.sees("0 found");
  await me.sees("not updated automatically");
  expect(await me.barriers()).toEqual([]);

  // The statistics of the versions show that a live update has run.
  const updated = me.page.waitForResponse("**/process-instances-by-version");
  await start("slow-scan");
  await updated;
  await me.settled();
  expect(scans).toBe(1);
  await me.page.unrouteAll();
  await me.press("Search again");
  await expect.poll(() => scans).toBe(2);
});

it("aborts a search when the filter changes or the user leaves", async () => {
  const me = await openList("slow-abort");
  const first = await hold(me, "process-instances", "first");
  await addCondition(me, "note ~ first");
  const replaced = aborted(me, await first.next);
  const second = await hold(me, "process-instances", "second");
  await addCondition(me, "note ~ second");
  await replaced;
  const left = aborted(me, await second.next);
  await me.sees(SEARCHING);
  await me.press("Cluster");
  await left;
  await me.page.getByText(SEARCHING).waitFor({ state: "detached" });
});

it("aborts the search of Select all when the user leaves", async () => {
  const me = await openList("slow-select");
  const { next } = await hold(me, "process-instances", '"limit":10000');
  await me.press("Select all 1");
  const left = aborted(me, await next);
  await me.sees("Selecting…");
  await me.press("Cluster");
  await left;
});

it("does not show an earlier empty list of incidents as the result", async () => {
  const me = await at("/incidents?process=slow-none");
  await me.sees("No matching incidents");
  const { next } = await hold(me, "incidents", "needle");
  await me.type("Error message", "needle");
  await me.key("Enter");
  await me.sees(SEARCHING);
  await me.page.getByText("No matching incidents").waitFor({ state: "detached" });
  await (await next).continue();
  await me.sees("No matching incidents");
  await me.page.getByText(SEARCHING).waitFor({ state: "detached" });
});

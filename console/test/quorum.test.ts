/** A real cluster that loses its quorum. Its last broker still answers searches, from replicas that may be stale. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { Cluster } from "./cluster.ts";
import { line, task } from "./models.ts";
import { ALL_PAGES, open, sectionPaths, topLevelPaths } from "./navigation.ts";
import type { Person } from "./person.ts";
import { session } from "./session.ts";
import { until } from "./until.ts";

const at = session("quorum-");
let cluster: Cluster;

beforeAll(async () => {
  cluster = await Cluster.start();
});

afterAll(() => cluster?.stop());

const OUTAGE = "No partition has a leader.";

/** Statements that something does not exist, or that all is well. */
const CLAIM =
  /(^|[.:] )(No|Nothing|None) |[Tt]here (is|are) no(ne)?\b|\bnot found|\bhealthy\b|(^|\s)0\s+(active|open|with incidents)/;

const DOUBT = /unknown|(cannot|could not) be read|may be incomplete/i;

/** What the open page presents as a fact although it cannot know it. */
async function claims(me: Person): Promise<string[]> {
  const main = me.page.getByRole("main");
  // The options of a filter, such as the error types "Unknown" and "Form not found", state nothing.
  const options = await main.locator("select").allInnerTexts();
  const text = options.reduce((rest, it) => rest.replace(it, ""), await main.innerText());
  const lines = text.replace(/(\d)\n/g, "$1 ").split("\n");
  const found = lines.filter((it) => CLAIM.test(it) && !DOUBT.test(it));
  const green = await main.locator(".good").allInnerTexts();
  const isEmpty = /^0 found/m.test(text) || (await main.locator("table:not(:has(td))").count()) > 0;
  return [...found, ...green, ...(isEmpty && !DOUBT.test(text) ? ["an empty list"] : [])];
}

it("shows the outage on every page, and no empty list as a fact", ALL_PAGES, async () => {
  const { client } = cluster;
  // Leaders of a new cluster may still move, and a deployment takes time to reach every partition.
  const { processInstanceKey: key } = await until("the cluster starts an instance", async () => {
    await client.deploy({ "ship.bpmn": line("ship", "Shipping", [task("pack", "Pack")]) });
    return client.start("ship");
  });
  const me = await at("/", { baseURL: client.url });
  await me.sees("Shipping");
  // With a quorum the same check finds claims, so it is able to fail.
  await until("home says that there are no incidents", async () =>
    (await claims(me)).some((it) => /^No .*incidents/.test(it)),
  );

  await cluster.loseQuorum();
  await me.sees(OUTAGE);
  await me.settled();
  expect.soft(await claims(me), "the page that was open").toEqual([]);

  const visit = async (path: string) => {
    await open(me, path);
    await me.page.getByRole("alert").filter({ hasText: OUTAGE }).waitFor();
    return claims(me);
  };
  const topLevel = await topLevelPaths(me);
  expect(topLevel).toEqual(expect.arrayContaining(["/", "/instances", "/tasks", "/cluster"]));
  const paths = new Set([
    ...topLevel,
    ...topLevel.map((it) => `${it}?process=ship`),
    "/operations",
    "/admin",
    "/instances?state=incident",
    `/instances/${key}`,
    // These may be in the part of the log that this broker lacks.
    "/processes?process=newer",
    "/analytics?process=newer",
    `/instances/${BigInt(key) + 1_000n}`,
  ]);
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    expect.soft(await visit(path), path).toEqual([]);
    if (topLevel.includes(path)) for (const it of await sectionPaths(me)) paths.add(it);
  }

  await open(me, "/cluster");
  const main = me.page.getByRole("main");
  expect(await main.getByText("Unreachable").count()).toBe(2);
  expect(await main.getByText("Leader", { exact: true }).count()).toBe(0);
});

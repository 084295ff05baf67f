/** Every page, for everybody: small and large screens, both colour schemes, nothing in the browser's log. */
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { constant, decision, line, needs, task, userTask } from "./models.ts";
import { ALL_PAGES, open, topLevelPaths } from "./navigation.ts";
import { browse, Person } from "./person.ts";
import { api, deploy, start, variablesOf } from "./server.ts";
import { until } from "./until.ts";

let browser: Browser;
const pages: Record<string, string> = {};
let instance: string;

/** Names as people have them: long, in other scripts, with markup. */
const NAME = 'Überprüfung der <b>Lieferadresse</b> & "Rechnung" für מזמין';

beforeAll(async () => {
  browser = await browse();
  const steps = [
    decision("all-fee", "Fee", "all-fee"),
    userTask("all-look", "Look"),
    needs("all-pay", "Payment", "country"),
  ];
  await deploy({
    "all.bpmn": line("all", "All", steps),
    "broken.bpmn": line("broken", "Broken", [needs("pay", "Payment", "country"), task("b", "B")]),
    "all.dmn": constant("all-fee", "7"),
  });
  const waiting = await start("all", { total: 5, [NAME]: NAME.repeat(40) }, NAME);
  instance = waiting.processInstanceKey;
  const broken = await start("broken", { contry: "DE" });
  const of = { filter: { processInstanceKey: waiting.processInstanceKey } };
  const tasks = await api<{ items: { userTaskKey: string }[] }>("/v2/user-tasks/search", of);
  const decisions = await api<{ items: { decisionEvaluationInstanceKey: string }[] }>(
    "/v2/decision-instances/search",
    of,
  );
  Object.assign(pages, {
    instances: "/instances?process=all",
    nothing: "/instances?process=nobody-has-this",
    instance: `/instances/${waiting.processInstanceKey}`,
    incident: `/instances/${broken.processInstanceKey}`,
    gone: "/instances/2251799813685249",
    task: `/tasks/${tasks.items[0]?.userTaskKey}`,
    processes: "/processes?process=all",
    decision: `/decisions/${decisions.items[0]?.decisionEvaluationInstanceKey}`,
    editor: "/editor",
    unknown: "/nowhere",
  });
});

afterAll(() => browser.close());

const SCREENS = [
  { name: "large and light", colorScheme: "light", viewport: { width: 1280, height: 900 } },
  { name: "small and dark", colorScheme: "dark", viewport: { width: 390, height: 844 } },
] as const;

async function check(me: Person, path: string): Promise<void> {
  await open(me, path);
  expect(await me.barriers(), path).toEqual([]);
  const overflow = await me.page.evaluate(
    () => document.documentElement.scrollWidth - document.documentElement.clientWidth,
  );
  expect(overflow, path).toBe(0);
  // An error that a page has caught and shows is not logged.
  expect(await me.page.locator(".failed[role=alert], .lost").allInnerTexts(), path).toEqual([]);
}

describe.each(SCREENS)("on a screen that is $name", ({ name: _, ...options }) => {
  // One tab for all pages, because it keeps the scripts cached.
  let me: Person;
  beforeAll(async () => {
    me = await Person.at(browser, "/nowhere", options);
  });
  afterAll(() => me.leave());

  it("the pages of the navigation have no barriers and fit", ALL_PAGES, async () => {
    const paths = await topLevelPaths(me);
    expect(paths).toEqual(expect.arrayContaining(["/", "/instances", "/tasks", "/cluster"]));
    for (const path of new Set([...paths, "/operations"])) await check(me, path);
  });

  it.each([
    "instances",
    "nothing",
    "instance",
    "incident",
    "gone",
    "task",
    "processes",
    "decision",
    "unknown",
  ])("%s has no barriers and fits", (page) => check(me, pages[page] ?? ""));
});

it("keeps what is typed when the server is gone, and says so", async () => {
  const person = await Person.at(browser, pages.instance ?? "");
  // Whatever is still loading would fail too while the browser is offline.
  await person.settled();
  await person.press("Add a variable");
  await person.type("Name", "kept");
  await person.type(/Value, as JSON/, "12345678901234567890");
  await person.page.context().setOffline(true);
  await person.press("Save");
  await person.sees(/The server is unreachable/);
  expect(await person.page.getByRole("dialog").getByLabel("Name").inputValue()).toBe("kept");
  await person.page.context().setOffline(false);
  await person.press("Save");
  // Not one digit is lost on the way through the browser.
  await person.sees("12345678901234567890");
  const saved = await until(
    "the variable is saved",
    async () => (await variablesOf(instance)).kept,
  );
  expect(saved).toBe("12345678901234567890");
  await person.leave();
});

/** Migration with both diagrams: mapping by click and by table, to another version or process. */
import { expect, it } from "vitest";
import { forEach, line, task, userTask } from "./models.ts";
import type { Person } from "./person.ts";
import { api, completeAll, deploy, search, start, stateOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("mi-");

const dialog = (me: Person) => me.page.getByRole("dialog");

const confirm = (me: Person) => dialog(me).getByRole("button", { name: /^Migrate( \d+)?$/ });

const click = (me: Person, side: "Source" | "Target", id: string) =>
  me.page.getByLabel(`${side} diagram`).locator(`[data-element-id="${id}"]`).click();

const targetOf = (me: Person, label: string) => me.page.getByLabel(`Target of ${label}`);

/** `process version element` for each active element, sorted. */
async function positions(processInstanceKey: string): Promise<string[]> {
  const [instance] = await search("process-instances", { processInstanceKey });
  const active = await search("element-instances", { processInstanceKey, state: "ACTIVE" });
  return active
    .filter((it) => it.type !== "PROCESS")
    .map(
      (it) =>
        `${instance?.processDefinitionId} ${instance?.processDefinitionVersion} ${it.elementId}`,
    )
    .sort();
}

it("migrates an instance to another process by clicking both diagrams", async () => {
  await deploy({
    "from.bpmn": line("mi-from", "From", [task("old", "Charge", "mi-charge")]),
    "to.bpmn": line("mi-to", "To", [userTask("old", "Review"), task("new", "Pay", "mi-charge")]),
  });
  await deploy({ "to.bpmn": line("mi-to", "To", [task("later", "Later")]) });
  const { processInstanceKey: key } = await start("mi-from");
  const me = await at(`/instances/${key}`);
  await me.press("Migrate");
  await me.sees("mi-from has no other version");
  await me.type("Target process", "mi-nowhere");
  await me.key("Enter");
  await me.sees("No process with the id mi-nowhere is deployed.");
  await me.type("Target process", "mi-to");
  await me.page.getByLabel("Target version").selectOption({ label: "1" });
  await me.sees("the target has this id, but the types differ (service task → user task)");
  await me.sees("1 element blocks the migration");
  await me.page.locator('.mapping-error[data-element-id="old"]').waitFor();

  await click(me, "Source", "old");
  await click(me, "Target", "old");
  await me.sees("It cannot be mapped to Review (old): the types differ");
  expect(await confirm(me).isDisabled()).toBe(true);
  await click(me, "Target", "new");
  await me.press("Check");
  await me.sees("The server would do it");
  expect(await targetOf(me, "Charge (old)").inputValue()).toBe("new");
  expect(await me.barriers()).toEqual([]);
  // The result of a check holds only for the mapping that was checked.
  await me.press("Unmap");
  await me.page.getByText("The server would do it").waitFor({ state: "detached" });
  expect(await positions(key)).toEqual(["mi-from 1 old"]);

  await click(me, "Target", "new");
  await confirm(me).click();
  await me.sees(/Migrated: \d+ is now in To, version 1/);
  expect(await positions(key)).toEqual(["mi-to 1 new"]);
  await completeAll("mi-charge");
  expect(await stateOf(key)).toBe("COMPLETED");
});

it("maps joins and events, and rejects another flow scope, in the table", async () => {
  const flow = (from: string, to: string) =>
    `<bpmn:sequenceFlow id="${from}.${to}" sourceRef="${from}" targetRef="${to}"/>`;
  const version = (join: string) => {
    const each = forEach("each", "Each", "[1]", task(`${join}-work`, "Work"));
    const timer = `<bpmn:boundaryEvent id="${join}-late" attachedToRef="each"><bpmn:timerEventDefinition><bpmn:timeDuration>P999D</bpmn:timeDuration></bpmn:timerEventDefinition></bpmn:boundaryEvent>`;
    const gateway = `<bpmn:parallelGateway id="${join}"/>${flow("start", join)}`;
    return line("mi-join", "Join", [
      { ...each, xml: each.xml + timer + flow(`${join}-late`, "end") },
      { id: join, name: "", xml: gateway },
      task("outer", "Work"),
    ]);
  };
  await deploy({ "join.bpmn": version("one") });
  const { processInstanceKey: key } = await start("mi-join");
  await deploy({ "join.bpmn": version("two") });
  const me = await at(`/instances/${key}`);
  await me.press("Migrate");
  await me.sees("not mapped, so its subscription is closed");
  const work = targetOf(me, "Work (one-work)");
  expect(await work.locator("option").allTextContents()).toEqual([
    "not mapped",
    "Work (two-work)",
    "Work (outer)",
  ]);
  await work.selectOption("outer");
  await me.sees("choose a target inside the target of Each (each)");
  await work.selectOption("two-work");
  await targetOf(me, "one-late").selectOption("two-late");
  await me.sees("1 element blocks the migration");
  await me.page.getByLabel("Target of one", { exact: true }).selectOption("two");
  await targetOf(me, "start → one").selectOption("start.two");
  await confirm(me).click();
  await me.sees(/is now in Join, version 2/);
  expect(await positions(key)).toEqual(["mi-join 2 each", "mi-join 2 each", "mi-join 2 two-work"]);
  const waits = await search("element-instances/wait-states", { processInstanceKey: key });
  expect(waits.map((it) => it.elementId)).toEqual(expect.arrayContaining(["two", "two-late"]));
});

it("migrates a filter's instances one version at a time, and counts those left behind", async () => {
  const version = (name: string, ...more: ReturnType<typeof task>[]) =>
    deploy({ "many.bpmn": line("mi-many", name, [task("mi-first", "First"), ...more]) });
  await version("One", task("mi-second", "Second"));
  const keys = [];
  for (let left = 3; left > 0; left -= 1) keys.push((await start("mi-many")).processInstanceKey);
  await version("Two");
  keys.push((await start("mi-many")).processInstanceKey);
  await version("Three");
  const me = await at("/instances?process=mi-many");
  await me.sees("4 found");
  await me.press(/^Select all/);
  await me.press("Migrate");
  await me.sees("1 of another version or process");
  expect(await targetOf(me, "First").inputValue()).toBe("mi-first");
  // After the plan was made, one instance advances to an element that the target lacks.
  const [job] = await search("jobs", { processInstanceKey: keys[0] });
  await api(`/v2/jobs/${job?.jobKey}/completion`, {});
  await confirm(me).click();
  await me.sees("2 of 3 instances migrated to Three, version 3. 1 is not migrated.");
  await me.sees(/'mi-second' is active and not mapped/);

  await me.page.getByLabel("Source version").selectOption({ label: "Two, version 2: 1 instance" });
  await me.sees("Source: Two, version 2");
  await confirm(me).click();
  await me.sees(/is now in Three, version 3/);
  expect((await Promise.all(keys.map(positions))).flat()).toEqual([
    "mi-many 1 mi-second",
    ...Array(3).fill("mi-many 3 mi-first"),
  ]);
});

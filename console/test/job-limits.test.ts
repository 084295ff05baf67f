/** An operator limits, pauses and releases a job type while a worker polls. */
import { expect, it } from "vitest";
import { line, task } from "./models.ts";
import type { Person } from "./person.ts";
import { api, deploy, start, take } from "./server.ts";
import { session } from "./session.ts";
import { until } from "./until.ts";

const at = session("limits-");

/** Deploys a process whose one job has the header `bank`, and starts it. */
async function startAt(process: string, type: string, bank: string, times: number) {
  const headers = `<zeebe:taskHeaders><zeebe:header key="bank" value="${bank}"/></zeebe:taskHeaders>`;
  const pay = task("pay", "Pay", type);
  pay.xml = pay.xml.replace("</bpmn:extensionElements>", `${headers}$&`);
  await deploy({ [`${process}.bpmn`]: line(process, process, [pay]) });
  return Promise.all(Array.from({ length: times }, () => start(process)));
}

/** Polls until a worker has at least this many jobs, and returns how many it has. */
async function takeAtLeast(type: string, wanted: number): Promise<number> {
  let taken = 0;
  await until(`${wanted} jobs are activated`, async () => {
    taken += (await take(type)).length;
    return taken >= wanted;
  });
  return taken;
}

const seesRow = (me: Person, name: string) =>
  me.page.getByRole("row", { name, exact: true }).waitFor();

it("sets a limit per header, shows why jobs wait, raises it and deletes it", async () => {
  const type = "limits/pay.v2";
  await startAt("limits-a", type, "&lt;b&gt;north", 4);
  await startAt("limits-b", type, "south", 1);
  const me = await at("/job-limits");
  await me.press("Set a limit");
  await me.type(/^Job type/, type);
  await me.type(/^Maximum/, "1");
  await me.type(/^Rate/, "100");
  await me.type(/^Per header/, "bank");
  await me.press("Save");
  await me.sees('"100" is not a rate.');
  expect(await me.barriers()).toEqual([]);
  await me.type(/^Rate/, "100/m");
  await me.press("Save");
  await seesRow(me, "<b>north 0 4 Waiting for a worker");

  expect(await takeAtLeast(type, 2)).toBe(2);
  await seesRow(me, "<b>north 1 3 Maximum reached");
  await seesRow(me, "south 1 0");
  expect(await me.barriers()).toEqual([]);

  await me.press("Edit");
  // Somebody else changes another setting meanwhile.
  const changed = { maxActive: 1, perHeader: "bank", rate: { count: 50, periodMs: 1_000 } };
  await api(`/v2/job-limits/${encodeURIComponent(type)}`, changed, "PUT");
  await me.type(/^Maximum/, "2");
  await me.press("Save");
  await me.sees("2 active, 50/1s, per bank");
  expect(await takeAtLeast(type, 1)).toBe(1);
  await me.press("All job limits");
  await seesRow(me, `${type} 2 active, 50/1s, per bank 3 2 Maximum reached`);

  await me.press(type);
  await me.press("Delete");
  await me.press("Delete the limit");
  await me.page.getByRole("heading", { name: "Job limits", exact: true }).waitFor();
  expect(await takeAtLeast(type, 2)).toBe(2);
});

it("pauses a job type, says so at a waiting instance, and resumes it", async () => {
  const type = "limits-paused";
  const [instance] = await startAt("limits-c", type, "north", 1);
  const me = await at("/job-limits");
  await me.press("Pause a job type");
  await me.type(/^Job type/, type);
  await me.press("Pause");
  await me.sees(/Waiting jobs: 1\. Paused\./);
  expect(await take(type)).toEqual([]);

  await me.page.goto(`/console/instances/${instance?.processInstanceKey}`);
  await me.press("the job type is paused");
  await me.press("Resume");
  await me.sees("This job type is neither limited nor paused.");
  expect(await takeAtLeast(type, 1)).toBe(1);
});

/** No action leads to a deleted version of a process. */
import { expect, it } from "vitest";
import { line, needs } from "./models.ts";
import { deploy, start } from "./server.ts";
import { session } from "./session.ts";

const at = session("dv-");

it("offers no start, deletion or migration for a deleted version, with or without instances", async () => {
  const release = (name: string) =>
    deploy({ "a.bpmn": line("dv-order", "Order", [needs("ship", name, "carrier")]) });
  await release("First");
  const { processInstanceKey } = await start("dv-order");
  await release("Second");
  const me = await at("/processes?process=dv-order");
  const offered = (name: RegExp) => me.page.getByRole("button", { name }).allInnerTexts();
  const remove = async (version: number) => {
    await me.press("Delete");
    await me.press(`Delete version ${version}`);
    await me.sees(`${version} (deleted)`);
    await me.page.getByRole("dialog").waitFor({ state: "detached" });
  };
  await remove(2);
  expect(await offered(/^(Start|Delete)/)).toEqual(["Start instance", "Start", "Delete"]);
  await me.press("Start instance");
  await me.sees("Start Order, version 1");
  await me.page.getByRole("dialog").getByRole("button", { name: "Close" }).click();
  await remove(1);
  expect(await offered(/^(Start|Delete)/)).toEqual([]);
  await me.page.goto(`/console/instances/${processInstanceKey}`);
  await me.press("Repair");
  await me.sees("Move to another element");
  await me.settled();
  expect(await offered(/^Use version/)).toEqual([]);
});

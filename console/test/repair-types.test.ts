/** A repair keeps the type of a variable unless the user chooses another. */
import { beforeAll, expect, it } from "vitest";
import { callActivity, line, needs } from "./models.ts";
import type { Person } from "./person.ts";
import { deploy, search, start, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("rt-");

beforeAll(() =>
  deploy({
    "child.bpmn": line("rt-child", "Child", [needs("ship", "Ship", "carrier")]),
    "parent.bpmn": line("rt-parent", "Parent", [callActivity("call", "Call", "rt-child")]),
  }),
);

async function set(me: Person, name: string, text: string): Promise<void> {
  await me.press("Set a variable");
  await me.page.getByPlaceholder("name", { exact: true }).last().fill(name);
  await me.type(`Value of ${name}`, text);
}

const isDisabled = (me: Person, name: string) =>
  me.page.getByRole("button", { name, exact: true }).isDisabled();

it("shows the current value and a preview, and refuses text that is not of the type", async () => {
  const { processInstanceKey: key } = await start("rt-child", {
    zip: "1011",
    address: { city: "Ulm" },
    total: "30",
  });
  const me = await at(`/instances/${key}`);
  await me.press("Repair");
  await me.type("Value of carrier", "{name: 1}");
  await me.sees("Enter a JSON object with quoted names");
  await me.type("Value of carrier", "rt-work");
  await set(me, "zip", "10117");
  await me.sees('Current: "1011" (string)');
  await me.sees('New: "10117" (string)');
  await set(me, "address", '{city: "Bonn"}');
  await me.sees("Enter a JSON object with quoted names");
  expect(await isDisabled(me, "Save and retry")).toBe(true);
  await me.type("Value of address", '{"city": "Bonn"}');
  await set(me, "total", "30");
  await me.page.getByLabel("Type of total").selectOption("number");
  await me.sees("The type changes from string to number.");
  expect(await me.barriers()).toEqual([]);
  await me.press("Save and retry");
  await me.sees("Ship waits for a worker");
  expect(await variablesOf(key)).toEqual({
    carrier: '"rt-work"',
    zip: '"10117"',
    address: '{"city":"Bonn"}',
    total: "30",
  });
});

it("keeps the type in a batch of called instances, and asks if their types differ", async () => {
  await start("rt-parent", { zip: "1", floor: 1 });
  await start("rt-parent", { zip: "2", floor: "ground" });
  const me = await at("/instances?process=rt-parent");
  await me.press("Select all 2");
  await me.press("Retry");
  await me.page.getByText("Set variables first").click();
  await set(me, "zip", "10117");
  await set(me, "floor", "0");
  await me.sees("The current values have different types.");
  expect(await isDisabled(me, "Retry 2")).toBe(true);
  await me.page.getByLabel("Type of floor").selectOption("number");
  await me.press("Retry 2");
  await me.sees("2 retried");
  const called = await search("process-instances", {
    processDefinitionId: "rt-child",
    state: "ACTIVE",
  });
  expect(await Promise.all(called.map((it) => variablesOf(it.processInstanceKey ?? "")))).toEqual(
    Array(2).fill({ zip: '"10117"', floor: "0" }),
  );
});

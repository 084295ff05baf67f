/** No editor silently overwrites a value that the user has not seen. */
import { expect, it, onTestFinished } from "vitest";
import { forEach, line, needs, task } from "./models.ts";
import { api, deploy, search, setVariables, start, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("cf-");

it("asks before it replaces a variable that has changed, or adds one that exists", async () => {
  await deploy({ "a.bpmn": line("cf-edit", "Edit", [task("cf-work", "Work")]) });
  const { processInstanceKey: key } = await start("cf-edit", { total: 1 });
  const me = await at(`/instances/${key}`);
  await me.press("Edit total");
  await me.type("Value, as JSON", "3");
  await setVariables(key, { total: 2 });
  await me.press("Save");
  await me.sees("Nothing was saved");
  expect(await variablesOf(key)).toEqual({ total: "2" });
  await me.press("Save with my values");
  await me.page.getByRole("dialog").waitFor({ state: "detached" });
  await me.press("Add a variable");
  await me.page.getByRole("dialog").getByLabel("Name").fill("total");
  await me.type("Value, as JSON", "4");
  await me.press("Save");
  await me.press("Save with the current values");
  await me.page.getByRole("dialog").waitFor({ state: "detached" });
  expect(await variablesOf(key)).toEqual({ total: "3" });
});

it("asks before a repair replaces an item that has changed", async () => {
  await deploy({
    "a.bpmn": line("cf-item", "Item", [
      forEach("each", "Each", "[1]", needs("ship", "Ship", "item")),
    ]),
  });
  const { processInstanceKey } = await start("cf-item");
  const [{ scopeKey = "" } = {}] = await search("variables", { processInstanceKey, name: "item" });
  const me = await at(`/instances/${processInstanceKey}`);
  await me.press("Repair");
  await me.type(/^item in .*as JSON/, '"cf-mine"');
  await setVariables(scopeKey, { item: "cf-theirs" });
  await me.press("Save and retry");
  await me.press("Retry with the current values");
  await me.sees("Ship waits for a worker");
  expect((await variablesOf(scopeKey)).item).toBe('"cf-theirs"');
});

it("saves only the edited fields of a group", async () => {
  const path = "/v2/groups/cf-group";
  await api("/v2/groups", { groupId: "cf-group", name: "First", description: "old" });
  onTestFinished(() => api<void>(path, undefined, "DELETE"));
  const me = await at("/admin/groups?id=cf-group");
  await me.press("Edit");
  await me.page.getByRole("dialog").getByLabel("Name").fill("Mine");
  await api(path, { name: "Second", description: " new " }, "PUT");
  await me.press("Save");
  await me.press("Save with my values");
  await me.page.getByRole("heading", { name: "Edit group" }).waitFor({ state: "detached" });
  expect(await api(path, undefined, "GET")).toMatchObject({ name: "Mine", description: " new " });
});

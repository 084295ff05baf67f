/** Actions warn before they destroy, and report the state that they leave behind. */
import { expect, it } from "vitest";
import { callActivity, forEach, line, needs, script, task } from "./models.ts";
import { api, deploy, failAll, search, start, stateOf, take, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("act-");

const openIncidents = (processDefinitionId: string) =>
  search("incidents", { processDefinitionId, state: "ACTIVE" });

it("names the consequence of canceling, and offers a way out", async () => {
  await deploy({ "cancel.bpmn": line("act-cancel", "Cancel", [task("act-cancel-work", "Work")]) });
  const { processInstanceKey: key } = await start("act-cancel");
  const me = await at(`/instances/${key}`);
  const dialog = me.page.getByRole("dialog");
  await me.press("Cancel instance");
  await me.sees("This cannot be undone.");
  expect(await me.barriers()).toEqual([]);
  await me.press("Keep running");
  expect(await stateOf(key)).toBe("ACTIVE");
  await me.press("Cancel instance");
  await dialog.locator("button.danger", { hasText: "Cancel instance" }).click();
  await me.sees(/State: +Canceled/);
  expect(await stateOf(key)).toBe("TERMINATED");
  await me.press("Close");
  await me.press("Delete instance");
  await dialog.locator("button.danger", { hasText: "Delete instance" }).click();
  await me.sees(`${key} is deleted.`);
  expect(await search("process-instances", { processInstanceKey: key })).toEqual([]);
});

it("warns before the last token is removed", async () => {
  const each = forEach("each", "Each", "[1, 2]", task("act-token", "Work"));
  await deploy({ "token.bpmn": line("act-token-process", "Token", [each]) });
  const { processInstanceKey: key } = await start("act-token-process");
  const me = await at(`/instances/${key}`);
  await me.press("Modify");
  await me.page.getByLabel("Element", { exact: true }).selectOption("act-token");
  await me.press("Cancel tokens");
  await me.sees("This removes the last token");
  await me.press("Apply and cancel instance");
  await me.sees("The instance was canceled.");
  expect(await stateOf(key)).toBe("TERMINATED");
});

it("reports incidents that stay open in called instances, and sets variables there", async () => {
  await deploy({
    "child.bpmn": line("act-child", "Child", [needs("pay", "Payment", "kind")]),
    "parent.bpmn": line("act-parent", "Parent", [callActivity("call", "Call", "act-child")]),
  });
  for (let number = 0; number < 3; number += 1) await start("act-parent");
  const me = await at("/instances?process=act-parent");
  await me.press("Select all 3");
  await me.press("Retry");
  await me.press("Try with one");
  await me.sees("1 incident is open after the retry");
  await me.press("Retry 2");
  await me.sees("2 incidents are open after the retry");
  expect(await openIncidents("act-child")).toHaveLength(3);
  await me.press("Close");
  await me.press("Retry");
  await me.page.getByText("Set variables first").click();
  await me.press("Set a variable");
  await me.page.getByPlaceholder("name", { exact: true }).fill("kind");
  await me.type("Value of kind", "act-child-work");
  await me.press("Retry 3");
  await me.sees("None of them has an incident.");
  expect(await take("act-child-work")).toHaveLength(3);
});

it("repairs a variable in its own scope, and reports the incident of the next step", async () => {
  const steps = [
    forEach("each", "Each", "[null]", script("check", "Check", "assert(item, item != null)")),
    needs("ship", "Ship", "carrier"),
  ];
  await deploy({ "scope.bpmn": line("act-scope", "Scope", steps) });
  const { processInstanceKey: key } = await start("act-scope");
  const me = await at(`/instances/${key}`);
  await me.press("Repair");
  await me.press("Set a variable");
  await me.page.getByPlaceholder("name", { exact: true }).fill("item");
  await me.type("Value of item", "7");
  await me.press("Save and retry");
  await me.sees('New incident at "Ship"');
  expect((await openIncidents("act-scope")).map((it) => it.elementId)).toEqual(["ship"]);
  const items = await search("variables", { processInstanceKey: key, name: "item" });
  expect(items.map((it) => it.value)).toEqual(["7"]);
  expect(await variablesOf(key)).not.toHaveProperty("item");
});

it("names an error instead of its hash, and keeps the result of a retry on screen", async () => {
  await deploy({ "error.bpmn": line("act-error", "Error", [task("act-error-pay", "Pay")]) });
  const { processInstanceKey: key } = await start("act-error");
  await start("act-error");
  await failAll("act-error-pay", "The card has expired");
  const me = await at(`/instances/${key}`);
  await me.sees("Waits for the incident at Pay to be resolved");
  await me.press("Skep");
  await me.press("The card has expired");
  await me.sees("error: The card has expired");
  await me.sees("2 found");
  await me.page.goBack();
  const row = me.page.getByRole("article").filter({ hasText: "The card has expired" });
  await row.getByRole("button", { name: "Retry all" }).click();
  await me.press("Retry 2");
  await row.waitFor({ state: "detached" });
  await me.sees("None of them has an incident.");
  expect(await openIncidents("act-error")).toEqual([]);
});

it("groups incidents of one cause although their messages contain values", async () => {
  await deploy({ "cause.bpmn": line("act-cause", "Cause", [needs("pay", "Payment", "method")]) });
  await Promise.all(Array.from({ length: 40 }, (_, method) => start("act-cause", { method })));
  expect(new Set((await openIncidents("act-cause")).map((it) => it.errorMessage)).size).toBe(40);
  const me = await at("/");
  const row = me.page.getByRole("article").filter({ hasText: "Cause · Payment" });
  expect(await row.locator("b").innerText()).toBe("40");
  await row.getByRole("link").click();
  await me.sees("40 found");
});

it("retries only the incidents of one cause, with variables", async () => {
  const each = forEach("each", "Each", "[1, 2]", task("act-group-pay", "Pay"));
  await deploy({ "group.bpmn": line("act-group", "Group", [each]) });
  const keys = [];
  for (const order of [17, 18, 19]) {
    keys.push((await start("act-group")).processInstanceKey);
    const errors = [`Timeout for order ${order}`, "Card blocked"];
    for (const [index, { jobKey }] of (await take("act-group-pay")).entries()) {
      await api(`/v2/jobs/${jobKey}/failure`, { retries: 0, errorMessage: errors[index] });
    }
  }
  const me = await at("/");
  const row = me.page.getByRole("article").filter({ hasText: "Timeout for order …" });
  await row.getByRole("button", { name: "Retry all" }).click();
  await me.page.getByText("Set variables first").click();
  await me.press("Set a variable");
  await me.page.getByPlaceholder("name", { exact: true }).fill("limit");
  await me.type("Value of limit", "9007199254740993");
  await me.press("Retry 3");
  await me.sees("3 retried");
  const open = await openIncidents("act-group");
  expect(open.map((it) => it.errorMessage)).toEqual(Array(3).fill("Card blocked"));
  const limits = await search("variables", { scopeKey: { $in: keys }, name: "limit" });
  expect(limits.map((it) => it.value)).toEqual(Array(3).fill("9007199254740993"));
});

it("does not list a retry as a success if its instances failed again", async () => {
  await deploy({
    "child.bpmn": line("act-again-child", "Child", [needs("pay", "Payment", "kind")]),
    "parent.bpmn": line("act-again", "Parent", [callActivity("call", "Call", "act-again-child")]),
  });
  await Promise.all([1, 2, 3].map(() => start("act-again")));
  const retry = async (variables: object) => {
    const { batchOperationKey } = await api<{ batchOperationKey: string }>(
      "/v2/process-instances/incident-resolution",
      { filter: { processDefinitionId: "act-again" }, variables },
    );
    const me = await at("/operations?type=RESOLVE_INCIDENT");
    return me.page.locator(`tr[data-key="${batchOperationKey}"]`);
  };
  const failed = await retry({ kind: 1 });
  await failed.getByRole("cell", { name: "3 failing" }).waitFor();
  await failed.locator(".state", { hasText: "Incidents open" }).waitFor();
  const repaired = await retry({ kind: "act-again-work" });
  await repaired.getByRole("cell", { name: "0", exact: true }).waitFor();
  await repaired.locator(".state", { hasText: "Completed" }).waitFor();
});

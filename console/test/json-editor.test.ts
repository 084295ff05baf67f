/** The JSON editor, in the dialog that starts an instance. */
import { expect, it } from "vitest";
import { line, task } from "./models.ts";
import type { Person } from "./person.ts";
import { deploy, SERVER, search } from "./server.ts";
import { session } from "./session.ts";

const at = session("je-");
const LABEL = "Variables, a JSON object";

async function startDialog(id: string): Promise<Person> {
  await deploy({ [`${id}.bpmn`]: line(id, id, [task(`${id}-work`, "Work")]) });
  const me = await at(`/processes?process=${id}`);
  await me.press("Start");
  await me.page.getByLabel(LABEL).waitFor();
  // "Start" is disabled until the dialog knows that there is no start form.
  await me.settled();
  return me;
}

/** Starts the instance and returns one of its variables as JSON text. */
async function started(me: Person, name: string): Promise<string> {
  await me.page.getByRole("dialog").getByRole("button", { name: "Start" }).click();
  await me.page.waitForURL(/instances\/\d+/);
  const processInstanceKey = /instances\/(\d+)/.exec(me.page.url())?.[1];
  const [variable] = await search("variables", { processInstanceKey, name });
  const response = await fetch(`${SERVER}/v2/variables/${variable?.variableKey}`);
  return ((await response.json()) as { value: string }).value;
}

it("marks syntax errors, folds, searches, lets the focus go, and keeps large numbers", async () => {
  const me = await startDialog("je-edit");
  const editor = me.page.getByLabel(LABEL);
  await me.type(LABEL, '{\n  "id": x\n}');
  await me.sees("Syntax error at line 2, column 9");
  await me.type(LABEL, '{\n  "id": 9007199254740993\n}');
  await me.page.getByText("Syntax error").waitFor({ state: "detached" });
  await me.page.getByTitle("Fold line", { exact: true }).first().click();
  await editor.getByText("9007199254740993").waitFor({ state: "detached" });
  await me.page.getByLabel("folded code").click();
  await editor.press("ControlOrMeta+f");
  await me.page.keyboard.type("993");
  await me.page.locator(".cm-searchMatch").waitFor();
  expect(await me.barriers()).toEqual([]);
  // Escape closes the search panel, not the dialog.
  await me.key("Escape");
  await me.page.locator(".cm-search").waitFor({ state: "detached" });
  await me.key("Tab");
  expect(await me.page.locator(":focus").innerText()).toBe("Start");
  expect(await started(me, "id")).toBe("9007199254740993");
});

it("edits 1 MB, of which it renders only the visible lines", async () => {
  const me = await startDialog("je-large");
  const rows = Array.from({ length: 10_000 }, (_, row) => String(row).padEnd(100, "x"));
  const editor = me.page.getByLabel(LABEL);
  await editor.press("ControlOrMeta+a");
  await editor.evaluate(
    (element, text) => {
      const clipboardData = new DataTransfer();
      clipboardData.setData("text/plain", text);
      element.dispatchEvent(new ClipboardEvent("paste", { clipboardData, cancelable: true }));
    },
    JSON.stringify({ rows }, null, 1),
  );
  for (let left = 0; left < 5; left += 1) await me.key("ArrowLeft");
  await me.page.keyboard.type(',"g i"');
  expect(await editor.locator(".cm-line").count()).toBeLessThan(500);
  expect(await started(me, "rows")).toBe(JSON.stringify([...rows, "g i"]));
});

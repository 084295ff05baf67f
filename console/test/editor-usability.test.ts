/** The three editors under axe-core, and typing in a large model. */
import { readFile } from "node:fs/promises";
import { expect, it } from "vitest";
import { field, form } from "./forms.ts";
import { loadedServer } from "./loaded-server.ts";
import { constant, line, task, twoDecisions } from "./models.ts";
import type { Person } from "./person.ts";

const { as } = loadedServer();

async function open(me: Person, name: string, content: string): Promise<void> {
  await me.page.goto("/console/editor");
  const file = { name, mimeType: "text/plain", buffer: Buffer.from(content) };
  await me.page.getByLabel("File to edit").setInputFiles(file);
  await me.page.locator("button:text-is('Undo'):enabled").waitFor();
}

const select = (me: Person, id: string) =>
  me.page.locator(`.modeler .djs-shape[data-element-id="${id}"]`).click();

it.each(["light", "dark"] as const)(
  "has no barrier in any editor, %s",
  { timeout: 180_000 },
  async (colorScheme) => {
    const me = await as("admin", "/editor", { colorScheme });
    const found: string[] = [];
    const check = async (state: string) => {
      await me.page.locator(".findings [role=status]", { hasNotText: "Validating" }).waitFor();
      await me.settled();
      found.push(...(await me.barriers()).map((it) => `${state}: ${it}`));
    };
    await open(me, "a.bpmn", line("a", "A", [task("work", "Work", "")]));
    await select(me, "work");
    await check("process");
    await me.press("Source");
    await check("source");
    await open(me, "a.dmn", twoDecisions("price"));
    await select(me, "base");
    await check("graph");
    await me.page.locator(".drill-down-overlay button").first().click();
    await me.sees("View DRD");
    await open(me, "b.dmn", constant("fee", "1 +"));
    await check("table");
    await open(me, "a.form", form("a", [field("textfield", "note")]));
    await me.page.locator(".modeler .fjs-form-field-textfield").click();
    await check("form");
    await me.press("Deploy…");
    await check("deployment");
    expect(found).toEqual([]);
  },
);

it("stores a large model when typing pauses, and before a reload, a download or leaving", async () => {
  const tasks = Array.from({ length: 500 }, (_, at) => task(`t${at}`, `Task ${at}`));
  const me = await as("admin", "/editor");
  await open(me, "large.bpmn", line("large", "Large", tasks));
  const stored = () => me.page.evaluate(() => Object.values(localStorage).join());
  const type = async (text: string) => {
    const general = me.page.locator('[data-group-id="group-general"]');
    const name = general.getByLabel("Name", { exact: true });
    await name.waitFor({ state: "attached" });
    if (!(await name.isVisible())) await general.getByText("General").click();
    await name.selectText();
    await me.page.keyboard.type(text);
  };
  // With the clock stopped, no pause passes by itself.
  await me.page.clock.install();
  await me.page.reload();
  await type("Warm");
  await me.page.clock.pauseAt(Date.now() + 3_600_000);
  await type("Paused");
  expect(await stored()).not.toContain("Paused");
  await me.page.clock.runFor(1_000);
  expect(await stored()).toContain("Paused");

  await type("Downloaded");
  const [file] = await Promise.all([me.page.waitForEvent("download"), me.press("Download")]);
  expect(await readFile(await file.path(), "utf8")).toContain('name="Downloaded"');
  await type("Reloaded");
  await me.page.reload();
  expect(await stored()).toContain("Reloaded");
  await me.page.clock.resume();

  await type("Left");
  await me.page.goBack();
  await me.sees("Your drafts in this browser");
  await me.rendered();
  expect(await stored()).toContain("Left");
});

it("reports the required inputs that a connector lacks", async () => {
  const rest = (id: string, inputs: Record<string, string>, template = "") => {
    const node = task(id, id, "io.camunda:http-json:1");
    const mappings = Object.entries(inputs).map(
      ([target, source]) => `<zeebe:input source="${source}" target="${target}"/>`,
    );
    const xml = node.xml
      .replace("name=", `${template} name=`)
      .replace("</bpmn:ext", `<zeebe:ioMapping>${mappings.join("")}</zeebe:ioMapping>$&`);
    return { ...node, xml };
  };
  const url = "http://127.0.0.1:9/";
  const template = 'zeebe:modelerTemplate="skep.connectors.rest" zeebe:modelerTemplateVersion="1"';
  const steps = [
    rest("templated", { method: "GET" }, template),
    rest("bearer", { url, "authentication.type": "bearer" }),
    rest("credential", { authenticationConfiguration: "=camunda.vars.env.SHOP" }),
    rest("context", { url, authentication: "=credentials" }),
  ];
  const me = await as("admin", "/editor");
  await open(me, "a.bpmn", line("inputs", "Inputs", steps));
  await me.sees("0 errors, 2 warnings");
  await me.press("Deploy…");
  const dialog = me.page.getByRole("dialog");
  await dialog.getByText(/^templated: .* lacks its required input "URL"/).waitFor();
  await dialog.getByText(/^bearer: .* for its required input "authentication.token"/).waitFor();
});

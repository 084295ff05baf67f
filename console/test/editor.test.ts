/** The editors on a protected server with tenants and 10 000 instances. Results are read through the API. */
import { readFile } from "node:fs/promises";
import type { Browser, Locator, Route } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, inject, it } from "vitest";
import { decisions, file, simple } from "./bare-models.ts";
import {
  callActivity,
  constant,
  forEach,
  line,
  script,
  task,
  twoDecisions,
  userTask,
} from "./models.ts";
import { browse, Person } from "./person.ts";
import { PASSWORD, ProtectedServer } from "./protected-server.ts";
import { until } from "./until.ts";

let server: ProtectedServer;
let browser: Browser;
const people: Person[] = [];
const unexpected: string[] = [];

const SOON = { timeout: 30_000 };
const CROWD = 10_000;
const HOUR_MS = 3_600_000;

beforeAll(async () => {
  server = await ProtectedServer.start(["--virtual-time"]);
  browser = await browse();
  await server.api("POST", "/v2/tenants", { tenantId: "red", name: "Red" });
  await server.api("PUT", "/v2/tenants/red/users/admin");
  await server.granted("admin", "red");
  if (inject("filled") === null) return;
  const each = forEach(
    "each",
    "Each",
    `for i in 1..${CROWD} return i`,
    callActivity("call", "Call", "one"),
  );
  await server.deploy({
    "crowd.bpmn": line("crowd", "Crowd", [each]),
    "one.bpmn": line("one", "One", [task("wait", "Wait")]),
  });
  await server.startInstance("crowd");
  const isFilled = async () => (await server.client().count("process-instances")) === CROWD;
  await until("the instances exist", isFilled, 240_000);
}, 300_000);

afterAll(async () => {
  await browser?.close();
  await server?.stop();
});

afterEach(async () => {
  await Promise.all(people.splice(0).map((it) => it.leave()));
  expect(unexpected.splice(0)).toEqual([]);
});

/** A forbidden request, or one to another host, fails the test. */
async function as(username: string, path: string): Promise<Person> {
  const viewport = { width: 1280, height: 900 };
  const me = await Person.at(browser, path, { baseURL: server.url, viewport });
  people.push(me);
  me.page.on("response", (it) => it.status() === 403 && unexpected.push(it.url()));
  me.page.on("request", (it) => it.url().includes(server.url) || unexpected.push(it.url()));
  await me.logIn(username, PASSWORD);
  return me;
}

const button = (me: Person, name: string) => me.page.getByRole("button", { name, exact: true });

const shape = (me: Person, id: string) =>
  me.page.locator(`.modeler .djs-shape[data-element-id="${id}"]`);

/** A field of a properties panel, with its group opened. */
async function property(me: Person, group: string, label: string): Promise<Locator> {
  const section = me.page.locator(`[data-group-id="group-${group}"]`);
  const field = section.getByLabel(label, { exact: true });
  // The previous selection may have the same group.
  await field.waitFor({ state: "attached" });
  await me.rendered();
  if (!(await field.isVisible()))
    await section.locator(".bio-properties-panel-group-header").click();
  return field;
}

async function setProperty(me: Person, group: string, label: string, value: string): Promise<void> {
  const field = await property(me, group, label);
  await field.fill(value);
  await field.blur();
}

async function deploy(me: Person, tenant?: string): Promise<void> {
  await me.press("Deploy…");
  if (tenant) await me.page.getByRole("dialog").getByLabel("Tenant").selectOption(tenant);
  await me.press("Deploy");
}

async function latest(type: "process" | "decision", id: string) {
  const filter = { [`${type}DefinitionId`]: id, isLatestVersion: true };
  const [it] = await server.search(`${type}-definitions`, filter);
  const key = it?.[`${type}DefinitionKey`];
  const xml = await server.client().text("GET", `/v2/${type}-definitions/${key}/xml`);
  return { key, xml, version: Number(it?.version), tenant: it?.tenantId };
}

async function downloaded(me: Person): Promise<string> {
  const [file] = await Promise.all([me.page.waitForEvent("download"), me.press("Download")]);
  return readFile(await file.path(), "utf8");
}

const openFile = (me: Person, name: string, content: string | Buffer) =>
  me.page
    .getByLabel("File to edit")
    .setInputFiles({ name, mimeType: "text/plain", buffer: Buffer.from(content) });

async function drop(me: Person, name: string, content: string): Promise<void> {
  const file = { name, mimeType: "text/xml", buffer: Buffer.from(content) };
  await me.page.getByLabel("Files to deploy").setInputFiles(file);
  await me.page.getByRole("dialog").getByLabel("Tenant").selectOption("<default>");
}

/** Holds the matching requests, and returns the route of the first. */
const hold = (me: Person, url: string) =>
  new Promise<Route>((resolve) => me.page.route(url, resolve));

/** A trial click fails if the watermark is hidden or covered. */
const seesWatermark = (me: Person) =>
  me.page
    .locator(".modeler :is(.bjs-powered-by, .powered-by, .fjs-powered-by-link)")
    .click({ trial: true });

it("corrects the model of an instance, deploys it and migrates the old version's instances", async () => {
  await server.deploy(
    { "pay.bpmn": line("pay", "Pay", [task("charge", "Charge", "wrong")]) },
    "red",
  );
  const start = () => server.client().start("pay", {}, { tenantId: "red" });
  const [{ processInstanceKey }] = [await start(), await start()];
  const me = await as("admin", `/instances/${processInstanceKey}?element=charge`);
  await me.press("Edit model");
  await me.sees("No problems");
  await seesWatermark(me);

  await setProperty(me, "taskDefinition", "Job type", "");
  await me.page.locator('[data-container-id="charge"] .finding.error').waitFor();
  await me.sees("Error in Charge");
  await (await property(me, "taskDefinition", "Job type")).focus();
  for (const key of "right") await me.key(key);
  await me.sees("No problems");
  await me.page.locator(".finding").first().waitFor({ state: "detached" });
  await me.page.reload();
  await me.sees("Draft of version 1, saved in this browser");
  expect((await latest("process", "pay")).version).toBe(1);

  await me.press("Deploy…");
  await me.page.getByText("Compare with the deployed XML").click();
  await me.page.locator(".text-diff .added", { hasText: 'type="right"' }).waitFor();
  await me.press("Deploy");
  await me.press("Migrate 2 instances of version 1");
  await me.press("Migrate 2");
  const versions = async () =>
    (await server.search("process-instances", { processDefinitionId: "pay" })).map(
      (it) => it.processDefinitionVersion,
    );
  await expect.poll(versions, SOON).toEqual([2, 2]);
  const { xml, tenant } = await latest("process", "pay");
  expect([xml.includes('type="right"'), tenant]).toEqual([true, "red"]);
  await me.page.goto("/console/editor");
  await me.sees("No drafts.");
});

it("shows the properties of a linked element if the editor loads just after the findings", async () => {
  await server.deploy({ "linked.bpmn": line("linked", "Linked", [task("work", "Work")]) });
  const key = await server.startInstance("linked");
  const me = await as("admin", `/instances/${key}?element=work`);
  const held = Promise.all([hold(me, "**/api/lint"), hold(me, "**/assets/bpmn-modeler-*.js")]);
  await me.page.clock.install();
  await me.press("Edit model");
  const [lint, chunk] = await held;
  await me.page.clock.pauseAt(Date.now() + HOUR_MS);
  // The findings schedule the page's effects. The one that selects the element joins them, ahead of the panel's.
  await lint.fallback();
  await (await lint.request().response())?.finished();
  await until("the findings are shown", async () => {
    await me.page.clock.runFor(1);
    return me.page.getByText("No problems").isVisible();
  });
  await chunk.fallback();
  await button(me, "Undo").click({ trial: true });
  await me.page.clock.resume();
  await shape(me, "work").and(me.page.locator(".selected")).waitFor();
  expect(await (await property(me, "taskDefinition", "Job type")).inputValue()).toBe("work");
});

it.each([
  ["bpmn", line("early", "Early", [task("work", "Work")]), "work", "Work"],
  ["dmn", twoDecisions("early"), "base", "Base"],
])(
  "shows the properties of an element that is selected before the %s panel is ready",
  async (kind, model, id, name) => {
    const me = await as("admin", "/editor");
    const held = hold(me, `**/assets/${kind}-modeler-*.js`);
    await me.page.clock.install();
    await openFile(me, `early.${kind}`, model);
    const route = await held;
    // The panel subscribes to the selection in an effect, and no effect runs while the clock is paused.
    await me.page.clock.pauseAt(Date.now() + HOUR_MS);
    await route.fallback();
    const title = me.page.locator(".bio-properties-panel-header-label");
    await title.waitFor();
    await shape(me, id).click();
    await shape(me, id).and(me.page.locator(".selected")).waitFor();
    expect(await title.textContent()).not.toBe(name);
    await me.page.clock.resume();
    await title.getByText(name, { exact: true }).waitFor();
  },
);

it("creates a process, deploys it to the chosen tenant and starts it", async () => {
  const me = await as("admin", "/processes");
  await me.press("open the editor");
  await me.press("New process");
  await setProperty(me, "general", "ID", "fresh");
  await shape(me, "start").click();
  await me.page.locator('.djs-context-pad [data-action="append.end-event"]').click();
  await deploy(me, "red");
  await me.press("Start instance");
  await me.press("Start");
  await me.page.waitForURL(/\/instances\/\d+/);
  const [instance] = await server.search("process-instances", { processDefinitionId: "fresh" });
  expect(instance).toMatchObject({ tenantId: "red", state: "COMPLETED" });
  expect((await latest("process", "fresh")).xml).toContain("<bpmn:endEvent");
});

it("keeps unknown extensions through edits, and names what it cannot keep", async () => {
  const kept = [
    "<!-- Licence -->",
    'acme:owner="Jürgen"',
    '<acme:note level="2">',
    "<acme:line>a &amp; b</acme:line>",
    '<zeebe:future mode="on">',
    '<zeebe:part name="x" />',
    'zeebe:flag="set"',
  ];
  const extensions = `${kept[2]}${kept[3]}</acme:note>${kept[4]}${kept[5]}</zeebe:future>`;
  const model = line("kept", "Kept", [task("work", "Work")])
    .replace('"UTF-8"?>', `"ISO-8859-1"?>${kept[0]}`)
    .replace(' id="definitions"', ' xmlns:acme="urn:acme"$&')
    .replace('name="Work"', `$& ${kept[1]} ${kept[6]} startQuantity="1"`)
    .replace("</bpmn:extensionElements>", `${extensions}$&<!-- inner --><acme:stray/>`);
  const me = await as("admin", "/editor");
  await openFile(me, "notes.txt", "");
  await me.sees("notes.txt is not a .bpmn, .dmn or .form file.");
  await openFile(me, "kept.bpmn", Buffer.from(model, "latin1"));
  await me.sees("An edit in the visual editor removes the following.");
  const lost = ['the element <acme:stray> in "work"'];
  expect(await me.page.locator(".changes li").allTextContents()).toEqual(lost);
  expect(await downloaded(me)).toBe(model.replace("ISO-8859-1", "UTF-8"));

  await shape(me, "work").click();
  await me.page.locator('.djs-context-pad [data-action="replace"]').click();
  await me.page.locator('.djs-popup [data-id="replace-with-send-task"]').click();
  const edited = await downloaded(me);
  for (const part of kept) expect(edited).toContain(part);
  expect(edited).not.toContain("skep-kept");

  // Skep rejects unknown Zeebe extensions, so the user has to remove them.
  await me.sees("this Zeebe extension is not known");
  await me.press("Source");
  await me.type(
    "Source of the file",
    edited.replace(/<zeebe:future.*future>|zeebe:flag="set"/gs, ""),
  );
  await me.press("Deploy…");
  await me.page.getByRole("dialog").getByText(String(lost[0])).waitFor();
  await me.page.getByRole("dialog").getByLabel("Tenant").selectOption("<default>");
  await me.press("Deploy");
  await me.sees("kept version 1");
  const { xml } = await latest("process", "kept");
  for (const part of [...kept.slice(0, 4), "<!-- inner -->\n    <bpmn:sendTask"])
    expect(xml).toContain(part);
});

it("lays out a model without a diagram, and opens a broken file as text", async () => {
  const model = line("bare", "Bare", [task("work", "Work")]);
  const me = await as("admin", "/editor");
  await openFile(me, "bare.bpmn", model.replace(/<bpmndi:BPMNDiagram.*Diagram>/, "<"));
  await me.sees("The visual editor cannot open this file.");
  await me.sees("1 error");
  await me.type("Source of the file", model.replace(/<bpmndi:BPMNDiagram.*Diagram>/, ""));
  await me.sees("No problems");
  await me.press("Source");
  await shape(me, "work").waitFor();
  await me.page
    .locator('.djs-connection[data-element-id="work-end"]')
    .waitFor({ state: "attached" });
});

it("names what a generated layout does not show", async () => {
  const me = await as("admin", "/editor");
  const pool = '<collaboration id="all"><participant id="pool" processRef="a"/></collaboration>';
  await openFile(me, "two.bpmn", file(pool, simple("a"), simple("b")));
  await shape(me, "a_work").waitFor();
  await me.sees("Not shown, but kept: pools and message flows, the process b.");

  await me.page.goto("/console/editor");
  await openFile(me, "bare.dmn", decisions("bare", "20191111"));
  await shape(me, "bare-base").waitFor();
  await me.sees("Not shown, but kept: Pricing.");
  expect(await me.page.locator(".djs-connection").count()).toBe(3);
  expect(await me.page.getByText("An edit in the visual editor removes").count()).toBe(0);
});

it("edits a decision table, and warns of a version that was deployed meanwhile", async () => {
  await server.deploy({ "fee.dmn": constant("fee", "7") });
  const me = await as("admin", "/decisions?decision=fee");
  await me.press("Edit");
  const cell = me.page.locator('td[data-element-id="b2-fee"]');
  const type = async (text: string) => {
    await cell.click();
    await me.key("ControlOrMeta+a");
    await me.page.keyboard.type(text);
  };
  await type("1 +");
  await me.sees(/1 (error|warning)/);
  const isMarked = () =>
    cell.evaluate((it) => getComputedStyle(it).boxShadow.includes("0px 0px 0px 2px inset"));
  await expect.poll(isMarked, SOON).toBe(true);
  await type("9");
  await me.sees("No problems");
  await seesWatermark(me);
  await server.deploy({ "fee.dmn": constant("fee", "8") });
  await me.press("Deploy…");
  await me.page.getByRole("dialog").getByText("Version 2 of fee is deployed").waitFor();
  await me.sees("Effect on recorded evaluations");
  await me.press("Deploy");
  await me.sees("fee version 3");
  const evaluation = {
    decisionDefinitionId: "fee",
    tenantId: "<default>",
    variables: { total: 1 },
  };
  expect(await server.api("POST", "/v2/decision-definitions/evaluation", evaluation)).toMatchObject(
    { output: "9" },
  );
});

it("edits the form of a process", async () => {
  const field = { id: "f", type: "textfield", key: "why", label: "Reason", acme: { own: 1 } };
  await server.deploy({
    "ask.bpmn": line("ask", "Ask", [
      userTask("ask-me", "Ask", '<zeebe:formDefinition formId="reason"/>'),
    ]),
    "reason.form": JSON.stringify({ id: "reason", type: "default", components: [field] }),
  });
  await server.startInstance("ask");
  const me = await as("admin", "/processes?process=ask");
  await me.press("reason");
  await me.page.locator('.modeler [data-id="f"]').click();
  await (await property(me, "general", "Field label")).fill("Why?");
  await me.sees("Draft of version 1");
  await seesWatermark(me);
  await me.press("Undo");
  expect(await downloaded(me)).toContain('"Reason"');
  await me.press("Redo");
  await deploy(me);
  await me.sees("reason.form version 2");
  const processInstanceKey = await server.startInstance("ask");
  const [it] = await server.search("user-tasks", { processInstanceKey });
  const { schema } = await server.api<{ schema: string }>("GET", `/v2/forms/${it?.formKey}`);
  expect(JSON.parse(schema).components).toMatchObject([{ ...field, label: "Why?" }]);
});

it("keeps the last keystroke of a form, and never shows a later edit as deployed", async () => {
  const components = [{ id: "f", type: "textfield", key: "why", label: "Old" }];
  const me = await as("admin", "/editor");
  await openFile(me, "quick.form", JSON.stringify({ id: "quick", type: "default", components }));
  await deploy(me, "<default>");
  await me.sees("quick.form version 1");
  await me.key("Escape");
  const label = async (text: string) => {
    await me.page.locator('.modeler [data-id="f"]').click();
    await (await property(me, "general", "Field label")).click();
    await me.key("ControlOrMeta+a");
    await me.page.keyboard.type(text);
  };
  await label("Before a reload");
  await me.page.reload();
  expect(await downloaded(me)).toContain('"Before a reload"');
  await label("At once");
  await me.press("Deploy…");
  await me.page.locator(".text-diff .added", { hasText: '"At once"' }).waitFor();
  await button(me, "Undo").dispatchEvent("click");
  await me.sees("This deployment lacks that edit");
  await me.press("Deploy");
  await me.sees("quick.form version 2");
  await me.sees("Draft of version 2");
  await me.page.reload();
  await me.sees("Draft of version 2");
});

it("takes an expression that is typed key by key into the BPMN properties panel", async () => {
  const me = await as("admin", "/editor");
  await openFile(me, "typed.bpmn", line("typed", "Typed", [task("work", "Work")]));
  await shape(me, "work").click();
  await (await property(me, "taskDefinition", "Job type")).click();
  await me.key("ControlOrMeta+a");
  await me.key("=");
  await me.page.locator(".modeler .cm-content:focus").waitFor();
  for (const key of "first + second") await me.key(key);
  await me.page.reload();
  expect(await downloaded(me)).toContain('type="=first + second"');
});

it("does not call a form that it cannot open free of problems", async () => {
  const me = await as("admin", "/editor");
  await openFile(me, "x.form", '{"id":"x","components":[{"type":"nope"}]}');
  await me.sees("The server would accept this file, but the editor cannot show it");
  await me.type("Source of the file", '{"id":"x","components":[null]}');
  await me.sees("components[0] is not an object with a type");
});

it("lists changed expressions, names and mapping orders before a deployment", async () => {
  const [a, b] = ["a", "b"].map((it) => `<zeebe:input source="=1" target="${it}"/>`);
  const model = (name: string, expression: string, inputs: string) =>
    line("sum", "Sum", [script("add", name, expression)]).replace(
      "</bpmn:extensionElements>",
      `<zeebe:ioMapping>${inputs}</zeebe:ioMapping>$&`,
    );
  const first = model("Add", "1", `${a}${b}`);
  await server.deploy({ "sum.bpmn": first });
  const me = await as("admin", "/processes");
  await drop(me, "sum.bpmn", model("Plus", "2", `${b}${a}`));
  await me.sees('"Plus", name: Add → Plus');
  await me.sees('"Plus", script › expression: =1 → =2');
  await me.sees('"Plus", ioMapping › order of inputs: a, b → b, a');
  await me.press("Cancel");
  await drop(me, "sum.bpmn", `${first}<!-- note -->`);
  await me.sees("The file differs from version 1 of sum");
});

it("previews a decision with the recorded results of unchanged required decisions", async () => {
  const xml = await readFile(
    new URL("../../models/order/order-decisions.dmn", import.meta.url),
    "utf8",
  );
  await server.deploy({ "order.dmn": xml });
  for (const number of [20, 21]) {
    const body = {
      decisionDefinitionId: "price",
      tenantId: "<default>",
      variables: { number, total: 120 },
    };
    await server.api("POST", "/v2/decision-definitions/evaluation", body);
  }
  const count = async () =>
    (await server.search("decision-instances", { decisionDefinitionId: "price" })).length;
  await expect.poll(count, SOON).toBe(2);
  const me = await as("admin", "/processes");
  const next = xml.replace("0.05", "0.07");
  await drop(me, "order.dmn", next);
  await me.sees("Discount: 1 of 2 results would change.");
  await me.sees("Price: 1 of 2 results would change.");
  const row = await me.page.getByRole("table", { name: /of Price/ }).textContent();
  expect(row).toMatch(/total = 120.*111\.6/);
  await me.press("Cancel");
  await drop(me, "order.dmn", next.replace("number, 10", "number, 7"));
  await me.sees("Discount: 2 evaluations cannot be checked.");
});

it("keeps drafts per user and across tabs, and needs the deployment permission", async () => {
  await server.createUser("viewer", "readonly-admin");
  await server.createUser("second", "admin");
  await server.api("POST", "/v2/authorizations", {
    ownerType: "USER",
    ownerId: "viewer",
    resourceType: "COMPONENT",
    resourceId: "operate",
    permissionTypes: ["ACCESS"],
  });
  await server.granted("viewer", "operate");
  await server.granted("second", "RESOURCE:CREATE");
  const me = await as("admin", "/editor?new=dmn");
  await me.sees("No problems");
  await seesWatermark(me);
  await me.page.locator(".drill-down-overlay .dmn-icon-decision-table").click();
  await me.page.getByText("View DRD").click();
  await me.page.locator(".bio-properties-panel").waitFor();
  expect(me.page.url()).toContain("new=dmn");
  await me.type("File name", "mine.dmn");
  await me.page.waitForURL(/draft=/);
  const tab = await me.page.context().newPage();
  await tab.goto(me.page.url());
  await tab.getByRole("button", { name: "Create knowledge source" }).waitFor();
  await tab.getByRole("button", { name: "Source", exact: true }).click();
  await tab.getByLabel("Source of the file").fill(constant("theirs", "1"));
  await me.press("Load its changes");
  await tab.close();
  expect(await downloaded(me)).toBe(constant("theirs", "1"));

  const become = async (username: string) => {
    await me.switchUser(username, PASSWORD);
    await me.page.goto("/console/editor");
  };
  await become("second");
  await me.sees("No drafts.");
  await become("viewer");
  await me.sees('You need the permission CREATE on RESOURCE "*"');
  const lint = server.api("POST", "/console/api/lint", { name: "a.form", content: "" }, "viewer");
  await expect(lint).rejects.toThrow("403");
  await become("admin");
  await me.sees("mine.dmn");
  expect(await me.barriers()).toEqual([]);
  await me.press("Discard");
  await me.press("Discard draft");
  await me.sees("No drafts.");
});

it("reports storage that is full or disabled, and asks before the edit is lost", async () => {
  const me = await as("admin", "/editor?new=form");
  await me.sees("No problems");
  await me.page.evaluate(() => {
    for (let size = 1 << 23; size > 0; size >>= 1) {
      try {
        localStorage.setItem(`filler ${size}`, "x".repeat(size));
      } catch {}
    }
  });
  await me.type("File name", "full.form");
  await me.sees("The browser's storage is full, so this edit will not survive a reload.");
  await me.page.addInitScript(() => {
    const get = () => {
      throw new DOMException("denied", "SecurityError");
    };
    Object.defineProperty(window, "localStorage", { get });
  });
  const asked: string[] = [];
  me.page.once("dialog", (it) => asked.push(it.type()) && it.accept());
  await me.page.goto("/console/editor?new=form");
  expect(asked).toEqual(["beforeunload"]);
  await me.type("File name", "disabled.form");
  await me.sees("The browser's storage is disabled");
});

it("says on every page that the clock is pinned, and returns to real time", async () => {
  const me = await as("admin", "/cluster");
  await server.api("PUT", "/v2/clock", { timestamp: Date.now() });
  await me.sees("The server's clock is pinned at");
  await me.press("Processes");
  await me.press("Return to real time");
  await me.page.getByText("clock is pinned").waitFor({ state: "detached" });
  expect(await server.api("GET", "/console/api/session")).not.toHaveProperty("clock");
});

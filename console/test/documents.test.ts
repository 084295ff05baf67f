/** Documents, connector notices and decision deletions, with a login and under a base path. */
import { readFileSync } from "node:fs";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { constant, line, task, userTask } from "./models.ts";
import { browse, Person } from "./person.ts";
import { PASSWORD, ProtectedServer } from "./protected-server.ts";

const PREFIX = "/team/skep";
const PNG = Buffer.from(
  "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==",
  "base64",
);
const ACTIVE = '<svg xmlns="http://www.w3.org/2000/svg"><script>throw "ran"</script></svg>';

let server: ProtectedServer;
let browser: Browser;
let me: Person;

beforeAll(async () => {
  server = await ProtectedServer.start(["--base-path", PREFIX]);
  browser = await browse();
  me = await Person.at(browser, "/tasks", {
    baseURL: server.url,
    viewport: { width: 1280, height: 1600 },
  });
  await me.logIn("admin", PASSWORD);
  await me.sees("Choose a task.");
});

afterAll(async () => {
  await browser?.close();
  await server?.stop();
});

const open = (path: string) => me.page.goto(`${PREFIX}/console${path}`);
const form = (id: string, components: object[]) =>
  JSON.stringify({ id, type: "default", schemaVersion: 18, components });
const picker = (key: string, more = {}) => ({ type: "filepicker", key, label: key, ...more });
const named = (...names: string[]) => names.map((fileName) => ({ metadata: { fileName } }));

/** Each file contains its name. */
const choose = (label: string, ...names: string[]) =>
  me.page
    .getByLabel(new RegExp(`^${label}`))
    .last()
    .setInputFiles(
      names.map((name) => ({ name, mimeType: "text/plain", buffer: Buffer.from(name) })),
    );

function store(name: string, type: string, content: BlobPart): Promise<{ documentId: string }> {
  const body = new FormData();
  body.append("file", new File([content], name, { type }));
  return server.api("POST", "/v2/documents", body);
}

async function openTask(id: string, components: object[], variables: object): Promise<string> {
  const steps = [userTask("fill", "Fill in", `<zeebe:formDefinition formId="${id}"/>`)];
  await server.deploy({ "a.form": form(id, components), "a.bpmn": line(id, id, steps) });
  const processInstanceKey = await server.startInstance(id, variables);
  const [found] = await server.search("user-tasks", { processInstanceKey });
  await open(`/tasks/${found?.userTaskKey}`);
  return processInstanceKey;
}

async function download(name: string): Promise<string> {
  const [file] = await Promise.all([
    me.page.waitForEvent("download"),
    me.press(`Download ${name}`),
  ]);
  return readFileSync(await file.path(), "utf8");
}

it("uploads a task's files once, although the first attempt fails halfway", async () => {
  const kept = [await store("old.txt", "text/plain", "old")];
  const list = { type: "dynamiclist", isRepeating: true, allowAddRemove: true };
  const key = await openTask(
    "upload",
    [
      { type: "textfield", key: "note", label: "Note" },
      picker("scans", { multiple: true }),
      picker("kept", { validate: { required: true } }),
      picker("empty"),
      { type: "group", path: "car", components: [picker("photo")] },
      { ...list, path: "rows", components: [picker("bill")] },
    ],
    { kept, rows: [{ id: 1, bill: kept }] },
  );
  let uploads = 0;
  await me.page.route("**/v2/documents*", (route) =>
    ++uploads === 2
      ? route.fulfill({ status: 413, json: { detail: "Too large." } })
      : route.continue(),
  );
  await me.type("Note", "typed");
  await choose("scans", "a.txt", "b.txt");
  await choose("photo", "c.txt");
  // Clearing a selection restores the stored value.
  await choose("kept", "mistake.txt");
  await me.sees("mistake.txt");
  await choose("kept");
  await me.press("Add new");
  await me.page.getByRole("button", { name: "Remove list item 2" }).waitFor();
  await choose("bill", "d.txt");
  await me.press("Complete and next");
  await me.sees("b.txt was not uploaded: Too large.");
  expect(await server.search("user-tasks", { processInstanceKey: key })).toMatchObject([
    { state: "CREATED" },
  ]);
  await me.press("Complete and next");
  await me.sees("Choose a task.");
  await me.page.unrouteAll();
  expect(uploads).toBe(5);
  const variables = await server.search("variables", { scopeKey: key });
  expect(
    Object.fromEntries(variables.map((it) => [it.name, JSON.parse(it.value ?? "")])),
  ).toMatchObject({
    note: "typed",
    scans: named("a.txt", "b.txt"),
    kept,
    empty: [],
    car: { photo: named("c.txt") },
    rows: [{ id: 1, bill: kept }, { bill: named("d.txt") }],
  });
});

it("starts an instance with files, and downloads one from a truncated variable", async () => {
  const xml = line("apply", "Apply", []).replace(
    'id="start"/>',
    'id="start"><bpmn:extensionElements><zeebe:formDefinition formId="apply"/></bpmn:extensionElements></bpmn:startEvent>',
  );
  const proofs = picker("proofs", { multiple: true, validate: { required: true } });
  await server.deploy({ "a.form": form("apply", [proofs]), "a.bpmn": xml });
  await open("/processes?process=apply");
  await me.press("Start instance");
  await me.sees("No files selected");
  const start = me.page.getByRole("dialog").getByRole("button", { name: "Start" });
  await start.click();
  await me.sees("Field is required.");
  const odd = '<b>"Zoë" 100%.txt';
  await choose("proofs", ...Array.from({ length: 40 }, (_, at) => `${at}.txt`), odd);
  await start.click();
  expect(await download(odd)).toBe(odd);
  expect(await me.barriers()).toEqual([]);
});

it("previews images and PDFs, and neither runs content nor follows a reference's URL", async () => {
  const elsewhere = `${server.url}/elsewhere`;
  const gone = await store("gone.png", "image/png", PNG);
  await server.api("DELETE", `/v2/documents/${gone.documentId}`);
  const html = await store("page.html", "text/html", ACTIVE);
  const files = [
    { ...(await store("dot.png", "image/png", PNG)), endpoint: elsewhere },
    await store("letter.pdf", "application/pdf", "%PDF-1.4"),
    await store("logo.svg", "image/svg+xml", ACTIVE),
    await store("fake.png", "image/png", ACTIVE),
    { ...html, metadata: { fileName: "fake.pdf", contentType: "application/pdf" } },
    gone,
    { ...gone, documentId: "../../elsewhere" },
    { "camunda.document.type": "external", url: elsewhere },
  ];
  const urls: string[] = [];
  me.page.on("request", (it) => urls.push(it.url()));
  await openTask(
    "preview",
    [
      { type: "textfield", key: "note", label: "Note" },
      {
        type: "documentPreview",
        dataSource: "=files",
        maxHeight: 200,
        conditional: { hide: '=note = "hide"' },
      },
    ],
    { files },
  );
  await me.sees("2 items are not shown");
  await me.sees("not a valid image");
  await me.page.locator("li", { hasText: "gone.png" }).getByRole("alert").waitFor();
  const image = me.page.getByAltText("dot.png");
  await image.evaluate((it: HTMLImageElement) => it.decode());
  const source = await image.getAttribute("src");
  // The headless shell has no PDF viewer.
  if (await me.page.evaluate(() => navigator.pdfViewerEnabled))
    await me.page.getByTitle("letter.pdf").waitFor();
  await me.type("Note", "typing reloads nothing");
  expect(await download("logo.svg")).toBe(ACTIVE);
  expect(await image.getAttribute("src")).toBe(source);
  await me.settled();
  expect(await me.page.getByTitle("fake.pdf").count()).toBe(0);
  expect(await me.page.locator(".documents img").count()).toBe(1);
  const isStray = (url: string) =>
    url.includes("elsewhere") || !url.startsWith(server.url + PREFIX);
  expect(urls.filter((it) => it.startsWith("http") && isStray(it))).toEqual([]);
  await me.type("Note", "hide");
  await image.waitFor({ state: "detached" });
  await me.type("Note", "");
  await image.waitFor();
});

it("names the connector types that nothing serves", async () => {
  const steps = [
    task("call", "Call", "io.camunda:http-json:1"),
    task("chat", "Chat", "io.camunda:slack:1"),
  ];
  await server.deploy({ "a.bpmn": line("connect", "Connect", steps) });
  const notices = me.page.locator(".told.warned", { hasText: "io.camunda:" });
  await open("/processes?process=connect");
  await notices.nth(1).waitFor();
  await open(`/instances/${await server.startInstance("connect")}`);
  expect(await notices.textContent()).toMatch(/^[^`]*http-json[^`]*$/);
  await me.page.route("**/connectors", (route) => route.fulfill({ status: 503, json: {} }));
  await me.page.reload();
  await me.sees("Waits for");
  await me.settled();
  expect(await notices.or(me.page.getByRole("alert")).count()).toBe(0);
});

it("lists the evaluations of a batch that deletes decision instances", async () => {
  await server.deploy({ "a.dmn": constant("fee", "1") });
  const filter = { decisionDefinitionId: "fee", tenantId: "<default>" };
  const { decisionEvaluationKey: key } = await server.api<{ decisionEvaluationKey: string }>(
    "POST",
    "/v2/decision-definitions/evaluation",
    { ...filter, variables: { total: 1 } },
  );
  await server.api("POST", "/v2/decision-instances/deletion", { filter });
  await open("/operations?type=DELETE_DECISION_INSTANCE");
  await me.press("Delete decision instance");
  await me.sees("Decision evaluation");
  await me.sees(key);
  expect(await me.page.locator("td a").count()).toBe(0);
});

/** A form writes what the user edited, and nothing else. */
import { expect, it } from "vitest";
import { field, form, startFormTask } from "./forms.ts";
import { line, task, userTask } from "./models.ts";
import type { Person } from "./person.ts";
import { deploy, search, setVariables, start, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("tf-");

async function open(id: string, components: object[], variables: object | string, extensions = "") {
  const json = typeof variables === "string" ? variables : JSON.stringify(variables);
  const { key, path } = await startFormTask(id, components, json, extensions);
  const me = await at(path, { timezoneId: "Europe/Berlin", locale: "en-US" });
  await me.page.locator(".fjs-form").waitFor();
  await me.settled();
  return { me, key, path };
}

/** Returns the variables that were sent. */
async function complete(me: Person, button = "Complete and next"): Promise<unknown> {
  const [request] = await Promise.all([me.page.waitForRequest("**/completion"), me.press(button)]);
  await me.sees("Choose a task.");
  return request.postDataJSON().variables;
}

const values = ["a", "b"].map((value) => ({ label: `Option ${value}`, value }));
const computed = { valuesExpression: '=["a", "b"]' };
const INSTANT = "2020-03-04T09:07:45.123Z";

const datetime = (key: string, subtype = "datetime", more = {}) => ({
  type: "datetime",
  key,
  subtype,
  dateLabel: `${key} date`,
  timeLabel: `${key} time`,
  timeInterval: 15,
  timeSerializingFormat: "utc_offset",
  use24h: true,
  ...more,
});

const list = (path: string, components: object[]) => ({
  type: "dynamiclist",
  path,
  isRepeating: true,
  allowAddRemove: true,
  components,
});

/** Each field type that has a value, with stored JSON that the viewer would rewrite. */
const KEYED: [component: (key: string) => object, stored: string[]][] = [
  [(key) => field("textfield", key), ['" a\\nb "', "10117", "null", '{"a":1}']],
  [(key) => field("textarea", key), ['"a\\r\\nb"', "true"]],
  [(key) => field("number", key), ["9007199254740993", "1.0", '"012"', '"none"']],
  [(key) => field("number", key, { serializeToString: true }), ["7", '"1.50"']],
  [(key) => field("checkbox", key), ["true", '"yes"', "null"]],
  [(key) => field("radio", key, { values }), ['"a"', '"gone"']],
  [(key) => field("radio", key, computed), ['"gone"']],
  [(key) => field("select", key, { values }), ['"a"', '"gone"']],
  [(key) => field("select", key, { ...computed, searchable: true }), ['"gone"']],
  [(key) => field("checklist", key, { values }), ['["b","gone","a"]', '"a"']],
  [(key) => field("checklist", key, computed), ['["gone","a"]']],
  [(key) => field("taglist", key, { values }), ['["b","gone"]']],
  [(key) => field("taglist", key, computed), ['["b","gone"]']],
  [(key) => datetime(key), [`"${INSTANT}"`, '"2020-03-04T09:00:00+09:00[Asia/Tokyo]"', "5"]],
  [(key) => datetime(key, "time"), ['"09:07:45.123Z"', '"09:00:00"']],
  [(key) => datetime(key, "date"), ['"1899-12-31"', `"${INSTANT}"`]],
  [(key) => datetime(key, "date", { disallowPassedDates: true }), ['"2020-03-04"']],
  [(key) => field("filepicker", key), ['"kept"', "null"]],
  [(key) => field("expression", key, { expression: "=1 + 1", computeOn: "change" }), ["2.0"]],
  [
    (path) => ({
      type: "group",
      path,
      components: [field("textfield", "name"), field("number", "age", { disabled: true })],
    }),
    ['{"z":1.0}', "null"],
  ],
  [
    (path) => list(path, [datetime("due"), field("textfield", "sku")]),
    [`[{"z":1,"due":"${INSTANT}"},3]`, "[]", "null"],
  ],
];

const UNKEYED = [
  { type: "text", text: "# Order" },
  { type: "html", content: "<b>Order</b>" },
  { type: "table", dataSource: "=[{a: 1}]", columns: [{ key: "a", label: "A" }] },
  { type: "documentPreview", dataSource: "=[]" },
  { type: "button", action: "submit", label: "Send" },
  ...["image", "iframe", "separator", "spacer"].map((type) => ({ type })),
];

it.each(["opened", "focused"])(
  "writes only the answers that are missing if fields of every type are only %s",
  async (how) => {
    const cases = KEYED.flatMap(([component, all]) => all.map((json) => ({ component, json })));
    const { me, key } = await open(
      `tf-${how}`,
      [...cases.map((it, index) => it.component(`v${index}`)), ...UNKEYED],
      `{${cases.map((it, index) => `"v${index}":${it.json}`).join(",")}}`,
    );
    const before = await variablesOf(key);
    expect(Object.keys(before)).toHaveLength(cases.length);
    if (how === "focused") {
      for (const input of await me.page
        .locator(".form :is(.fjs-input, textarea):not(:disabled)")
        .all()) {
        await input.focus();
        await me.key("Escape");
      }
    }
    // Null is no answer, and an unchecked box means false. All else stays byte for byte.
    const shown = {
      v2: "",
      v13: false,
      v14: false,
      v35: [],
      v38: { name: "" },
      v41: [{ due: null, sku: "" }],
    };
    expect(await complete(me)).toEqual(shown);
    const written = Object.entries(shown).map(([name, it]) => [name, JSON.stringify(it)]);
    expect(await variablesOf(key)).toEqual({ ...before, ...Object.fromEntries(written) });
  },
);

it("shows a time between two intervals, and sends typed and picked dates and times", async () => {
  const { me } = await open(
    "tf-times",
    ["typed", "day", "picked", "kept"].map((it) => datetime(it)),
    { typed: INSTANT, day: INSTANT, picked: "2020-03-04T09:00Z", kept: INSTANT },
  );
  expect(await me.page.getByLabel("kept time").inputValue()).toBe("10:07");
  await me.page.getByLabel("kept time").press("Enter");
  await me.page.getByLabel("day date").click();
  await me.page.locator(".flatpickr-calendar.open").getByLabel("March 10, 2020").click();
  await me.page.getByLabel("picked time").click();
  await me.page.getByText("10:15", { exact: true }).click();
  await me.type("typed time", "11:30");
  expect(await complete(me)).toEqual({
    typed: "2020-03-04T11:30+01:00",
    day: "2020-03-10T10:07+01:00",
    picked: "2020-03-04T10:15+01:00",
  });
});

it("keeps the values of a row that moves up, and of one that a reset restores", async () => {
  const rows = [1, 2, 3].map((id) => ({ id, due: `2020-03-0${id}T09:0${id}:45Z`, kind: "gone" }));
  const { me } = await open(
    "tf-rows",
    [
      list("rows", [datetime("due"), field("select", "kind", computed)]),
      { type: "button", action: "reset", label: "Reset" },
    ],
    { rows },
  );
  await me.press("Remove list item 2");
  await me.press("Reset");
  await me.press("Remove list item 1");
  await me.settled();
  expect(await complete(me)).toEqual({ rows: rows.slice(1) });
});

it("sends the consequences of an edit, but keeps values that the form cannot show", async () => {
  const { me } = await open(
    "tf-choices",
    [
      field("checkbox", "abroad"),
      field("select", "city", { valuesExpression: '=if abroad then ["Wien"] else ["Bonn"]' }),
      field("select", "carrier", { ...computed, conditional: { hide: "=not(abroad)" } }),
      field("expression", "fee", { expression: "=if abroad then 9 else 0", computeOn: "change" }),
      field("checklist", "tags", { values }),
    ],
    { abroad: false, city: "Bonn", carrier: "gone", fee: 0, tags: ["gone", "a"] },
  );
  await me.page.getByLabel("abroad").check();
  await me.settled();
  await me.page.getByLabel("Option b").check();
  expect(await complete(me)).toEqual({
    abroad: true,
    city: null,
    fee: 9,
    tags: ["gone", "a", "b"],
  });
});

it("shows newer values of read-only fields, asks about editable ones, and creates the variables that are still missing", async () => {
  const { me, key } = await open(
    "tf-newer",
    [
      field("number", "total", { readonly: true }),
      ...["status", "customer.name", "customer.city"].map((it) => field("textfield", it)),
      ...["late", "missing"].map((it) => field("textfield", it, { defaultValue: "default" })),
      field("checkbox", "approved"),
    ],
    { total: 1, status: "old", customer: { name: "A", city: "Bonn" } },
  );
  await me.type("customer.name", "B");
  await setVariables(key, {
    total: 2,
    status: "new",
    late: "set",
    customer: { name: "A", city: "Ulm", id: 7 },
  });
  await me.press("Complete and next");
  await me.page.getByLabel("Change of total").waitFor();
  await me.press("Complete and next");
  await me.page.getByLabel("Conflict in customer.city").waitFor();
  expect(await me.page.getByRole("textbox", { name: "customer.city" }).inputValue()).toBe("Bonn");
  await complete(me, "Complete with the current values");
  expect(await variablesOf(key)).toEqual({
    total: "2",
    status: '"new"',
    late: '"set"',
    customer: '{"name":"B","city":"Ulm","id":7}',
    missing: '"default"',
    approved: "false",
  });
});

const expression = (key: string, text: string) =>
  field("expression", key, { expression: text, computeOn: "change" });

it("computes chained expressions to their end, also after a change by somebody else", async () => {
  const { me, key } = await open(
    "tf-chain",
    [
      field("number", "price", { readonly: true }),
      field("number", "count"),
      expression("gross", "=total + tax"),
      expression("tax", "=total / 10"),
      expression("total", "=price * count"),
    ],
    { price: 100, count: 1 },
  );
  await me.type("count", "2");
  await setVariables(key, { price: 900 });
  await me.key("Control+Enter");
  await me.page.getByLabel("Change of price").waitFor();
  const sent = await complete(me);
  expect(sent).toMatchObject({ count: 2, total: 1_800, tax: 180, gross: 1_980 });
});

it("lets nobody change a read-only checkbox, or a field of a read-only list or group", async () => {
  const members = [field("textfield", "note"), field("checkbox", "ok")];
  const { me } = await open(
    "tf-locked",
    [
      field("checkbox", "checked", { readonly: true }),
      field("radio", "choice", { values, readonly: true }),
      { ...list("rows", members), readonly: "=not(checked)" },
      { type: "group", path: "group", components: members, disabled: true },
    ],
    { checked: false, choice: "a", rows: [{ note: "a" }], group: { note: "a" } },
  );
  const inputs = me.page.locator(".form input");
  const read = () =>
    inputs.evaluateAll((all: HTMLInputElement[]) => all.map((it) => [it.value, it.checked]));
  const before = await read();
  for (const input of await inputs.all())
    for (const key of ["z", "Space", "ArrowDown"]) await input.press(key);
  expect(await read()).toEqual(before);
  expect(await complete(me)).toEqual({});
});

it("stops once for a number with a thousands separator or an ignored digit", async () => {
  const { me } = await open(
    "tf-numbers",
    [
      field("number", "grouped"),
      field("number", "cents", { decimalDigits: 2 }),
      field("number", "whole", { decimalDigits: 0 }),
      field("number", "plain"),
    ],
    {},
  );
  for (const it of ["grouped", "cents", "whole"])
    await me.page.getByLabel(it).pressSequentially("1,000");
  await me.page.getByLabel("plain").pressSequentially("1.125");
  await me.press("Complete and next");
  await me.sees("grouped is the number 1. Type it without thousands separators");
  await me.sees("cents did not take all that you typed, and is the number 1.");
  expect(await me.page.getByRole("alert").innerText()).not.toMatch(/whole|plain/);
  await me.type("grouped", "1000");
  expect(await complete(me)).toEqual({ grouped: 1_000, cents: 1, whole: 1_000, plain: 1.125 });
});

it("gives an output mapping the value of an unedited field", async () => {
  const mappings =
    '<zeebe:ioMapping><zeebe:input source="=1" target="local"/><zeebe:output source="=local" target="result"/></zeebe:ioMapping>';
  const { me, key } = await open("tf-local", [field("number", "local")], {}, mappings);
  expect(await complete(me)).toEqual({});
  expect(await variablesOf(key)).toEqual({ result: "1" });
});

it.each([
  ["my", '"mine"'],
  ["the current", '"third"'],
])(
  "shows a conflict, again if the value changes again, and completes with %s values",
  async (choice, note) => {
    const { me, key } = await open(
      "tf-conflict",
      ["note", "other"].map((it) => field("textfield", it)),
      { note: "first", other: "" },
    );
    await me.type("note", "mine");
    await me.type("other", "typed");
    await setVariables(key, { note: "second" });
    await me.press("Complete and next");
    await me.sees("Nothing was saved");
    expect(await me.page.getByLabel("Conflict in note").locator("dd").allInnerTexts()).toEqual([
      "first",
      "second",
      "mine",
    ]);
    expect(await me.barriers()).toEqual([]);
    await setVariables(key, { note: "third" });
    await me.press(`Complete with ${choice} values`);
    await me.sees("third");
    expect(await variablesOf(key)).toEqual({ note: '"third"', other: '""' });
    await complete(me, `Complete with ${choice} values`);
    expect(await variablesOf(key)).toEqual({ note, other: '"typed"' });
  },
);

it("shows a conflict in a task without a form", async () => {
  await deploy({ "a.bpmn": line("tf-plain", "Plain", [userTask("fill", "Fill in")]) });
  const { processInstanceKey } = await start("tf-plain", { total: 1 });
  const [found] = await search("user-tasks", { processInstanceKey });
  const me = await at(`/tasks/${found?.userTaskKey}?group=tf-plain`);
  await me.type("Variables to set", '{"total": 3, "ok": true}');
  await setVariables(processInstanceKey, { total: 2 });
  await me.press("Complete and next");
  expect(await complete(me, "Complete with the current values")).toEqual({ ok: true });
});

it("shows the values that a task was completed with, and no later ones", async () => {
  const fields = [field("textfield", "note"), field("textfield", "city")];
  const { me, key, path } = await open("tf-done", fields, { city: "Bonn" });
  await me.type("note", "submitted");
  await complete(me);
  await setVariables(key, { note: "later", city: "Jena" });
  await me.page.goto(`/console${path}`);
  await me.settled();
  expect(await me.page.getByLabel("note").inputValue()).toBe("submitted");
  expect(await me.page.getByLabel("city").inputValue()).toBe("Bonn");
  expect(await me.page.getByLabel("note").isEditable()).toBe(false);

  // A task that ended under an earlier release has no snapshot.
  const [ended] = await search("user-tasks", { processInstanceKey: key });
  await me.page.route(/user-tasks\/\d+$/, (route) =>
    route.fulfill({ json: { ...ended, hasVariableSnapshot: false } }),
  );
  await me.page.reload();
  await me.sees("The values that this task ended with were not recorded.");
  expect(await me.page.getByLabel("note").count()).toBe(0);
});

const WITH_BUTTON = [
  field("textfield", "note", { validate: { required: true } }),
  { type: "button", action: "submit", label: "Send" },
];

it("completes a task with the form's own button, but not with Enter in a field", async () => {
  const { me } = await open("tf-button", WITH_BUTTON, {});
  await me.type("note", "draft");
  await me.key("Enter");
  await me.settled();
  await me.type("note", "final");
  expect(await complete(me, "Send")).toEqual({ note: "final" });
});

it("starts one instance with the start form's own button", async () => {
  const xml = line("tf-start", "Apply", [task("tf-start-work", "Work")]).replace(
    'id="start"/>',
    'id="start"><bpmn:extensionElements><zeebe:formDefinition formId="tf-start"/></bpmn:extensionElements></bpmn:startEvent>',
  );
  await deploy({ "a.form": form("tf-start", WITH_BUTTON), "a.bpmn": xml });
  const me = await at("/processes?process=tf-start");
  await me.press("Start instance");
  await me.press("Send");
  await me.sees("Field is required.");
  await me.type("note", "typed");
  await me.page.getByRole("button", { name: "Send" }).dblclick();
  await me.page.waitForURL(/instances\/\d+/);
  const started = await search("process-instances", { processDefinitionId: "tf-start" });
  expect(started).toHaveLength(1);
  expect(await variablesOf(started[0]?.processInstanceKey ?? "")).toEqual({ note: '"typed"' });
});

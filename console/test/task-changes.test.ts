/** What colleagues do to an open task: the user's answers stay, and the user is told in plain words. */
import { expect, it } from "vitest";
import { field, form } from "./forms.ts";
import { complete, focuses, has, inbox, input, NOTE } from "./inbox.ts";
import { holdState, type Person } from "./person.ts";

const { as, api, start, deploy, taskOf, variablesOf, setVariables } = inbox();

const CODE = /[A-Z]+_[A-Z]+/;
const text = (me: Person) => me.page.locator("main").innerText();
const versions = (me: Person, label: string) =>
  me.page.getByLabel(`Conflict in ${label}`).locator("dd").allInnerTexts();

const REVIEW = [
  field("checkbox", "vote.isApproved", { label: "Approve the budget" }),
  field("select", "tier", { label: "Tier", valuesExpression: '=[{value: "g", label: "Gold"}]' }),
  ...NOTE,
];

it.each(["open", "restored"])(
  "asks about the untouched fields of a form that is %s",
  async (how) => {
    await deploy(`vote-${how}`, REVIEW);
    const one = await start(`vote-${how}`, "a");
    const me = await as("ada", one.path);
    await me.type("note", "too expensive");
    await setVariables(one, { vote: { isApproved: true, by: "ben" }, tier: "g" });
    if (how === "restored") await me.page.reload();
    await has(me, "note", "too expensive");
    await me.settled();
    await me.press("Complete and next");
    await me.sees("Nothing was saved");
    expect(await versions(me, "Approve the budget")).toEqual(["(empty)", "Yes", "No"]);
    expect(await versions(me, "Tier")).toEqual(["(empty)", "Gold", "(empty)"]);
    expect(await input(me, "Approve the budget").isChecked()).toBe(false);
    await complete(me, "Complete with my values");
    expect(await variablesOf(one.instance)).toEqual({
      vote: '{"isApproved":false,"by":"ben"}',
      tier: "null",
      note: '"too expensive"',
    });
  },
);

it("computes with the current values that the user chose, and stops for a field that they add", async () => {
  await deploy("adopt", [
    field("number", "count"),
    field("expression", "total", { expression: "=count * 10", computeOn: "change" }),
    field("checkbox", "bulk", { conditional: { hide: "=count < 5" } }),
  ]);
  const one = await start("adopt", "a", { count: 1 });
  const me = await as("ada", one.path);
  await has(me, "count", "1");
  await setVariables(one, { count: 7 });
  await me.press("Complete and next");
  await me.press("Complete with the current values");
  await me.sees("The current values change other fields.");
  await complete(me);
  expect(await variablesOf(one.instance)).toEqual({ count: "7", total: "70", bulk: "false" });
});

it("stops if the chosen current values clear another answer", async () => {
  await deploy("cleared", [
    field("textfield", "country"),
    field("radio", "city", { valuesExpression: '=if country = "DE" then ["Bonn"] else ["Lyon"]' }),
  ]);
  const one = await start("cleared", "a", { country: "DE" });
  const me = await as("ada", one.path);
  await input(me, "Bonn").check();
  await setVariables(one, { country: "FR" });
  await me.press("Complete and next");
  await me.press("Complete with the current values");
  await me.sees("The current values change other fields.");
  await input(me, "Lyon").check();
  await complete(me);
  expect(await variablesOf(one.instance)).toEqual({ country: '"FR"', city: '"Lyon"' });
});

it("keeps the typed text when the task gets another form", async () => {
  await deploy("migrated", NOTE);
  const one = await start("migrated", "a");
  const me = await as("ada", one.path);
  await me.type("note", "mine");
  const schema = form("migrated", [...NOTE, field("textfield", "added")]);
  await me.page.route("**/form", (route) => route.fulfill({ json: { schema } }));
  await me.press("Claim");
  await has(me, "added", "");
  expect(await input(me, "note").inputValue()).toBe("mine");
});

const LINES = {
  type: "dynamiclist",
  path: "lines",
  label: "Invoice lines",
  isRepeating: true,
  components: [field("textfield", "account", { label: "Account", validate: { required: true } })],
};

it("lists invalid fields, unfolds their rows, and shows only the rows that conflict", async () => {
  await deploy("folded", [LINES]);
  const filled = Array.from({ length: 5 }, () => ({ account: "4400" }));
  const one = await start("folded", "a", { lines: [...filled, {}, {}] });
  const me = await as("ada", one.path, { viewport: { width: 1440, height: 600 } });
  await has(me, "Account*", "4400");
  const box = await me.page.getByRole("button", { name: "Complete and next" }).boundingBox();
  expect(box && box.y + box.height).toBeLessThan(600);
  await me.press("Complete and next");
  await me.sees("Invoice lines, row 6, Account: Field is required.");
  await focuses(me, ".fjs-has-errors input");
  await me.page.keyboard.type("6");
  await me.press("Collapse");
  await me.press("Invoice lines, row 7, Account: Field is required.");
  await focuses(me, ".fjs-has-errors input");
  await me.page.keyboard.type("7");
  await setVariables(one, { lines: [...filled, { account: "6" }, { account: "8" }] });
  await me.press("Complete and next");
  await me.sees("Nothing was saved");
  expect((await versions(me, "Invoice lines"))[1]).toBe(
    "Row 6: Account: 6\nRow 7: Account: 8\n5 unchanged rows",
  );
  await complete(me, "Complete with my values");
  expect(JSON.parse((await variablesOf(one.instance)).lines ?? "").slice(5)).toEqual([
    { account: "6" },
    { account: "7" },
  ]);
});

type Started = Awaited<ReturnType<typeof start>>;

const EVENTS: [string, (it: Started) => Promise<unknown>, sentence: RegExp][] = [
  [
    "completion",
    ({ key }) => api("POST", `/user-tasks/${key}/completion`, { variables: { note: "theirs" } }),
    /Administrator \(admin\) completed this task at/,
  ],
  [
    "cancellation",
    ({ instance }) => api("POST", `/process-instances/${instance}/cancellation`, {}),
    /This task was canceled at/,
  ],
  [
    "claim",
    ({ key }) => api("POST", `/user-tasks/${key}/assignment`, { assignee: "ben" }),
    /ben has this task, so you cannot complete it/,
  ],
  [
    "suspension",
    ({ instance }) => api("POST", `/process-instances/${instance}/suspension`, {}),
    /its process is suspended/,
  ],
];

it.each(EVENTS)("follows a %s, and keeps the typed text", async (id, happen, sentence) => {
  await deploy(id, NOTE);
  const one = await start(id, "a");
  const me = await as("ada", one.path);
  await me.type("note", "mine");
  await happen(one);
  await me.sees(sentence);
  await focuses(me, ".form input");
  const enabled = me.page.getByRole("button", { name: /^Complete /, disabled: false });
  expect(await enabled.count()).toBe(0);
  await me.page.reload();
  await me.sees(sentence);
  await has(me, "note", "mine");
  await me.press("Discard draft");
  await has(me, "note", id === "completion" ? "theirs" : "");
});

it.each(EVENTS)("explains a %s that comes just before Complete", async (id, happen, sentence) => {
  await deploy(`late-${id}`, NOTE);
  const one = await start(`late-${id}`, "a");
  const me = await as("ada", one.path);
  await me.type("note", "mine");
  await holdState(me);
  await happen(one);
  await me.press("Complete and next");
  await me.sees(sentence);
  await has(me, "note", "mine");
  expect(await text(me)).not.toMatch(CODE);
  expect(await text(me)).not.toContain("Complete with");
  expect((await taskOf(one)).completedBy).not.toBe("ada");
});

/**
 * Random forms, values, edits and concurrent changes: a completed task has stored what the screen showed, and no
 * change by somebody else has replaced the value of an editable field.
 * `SKEP_FORM_SEEDS=200` runs more seeds, and `SKEP_FORM_SEED` sets the first.
 */
import type { Locator } from "playwright-core";
import { expect, it } from "vitest";
import { startFormTask } from "./forms.ts";
import type { Person } from "./person.ts";
import {
  componentsOf,
  type Field,
  labelOf,
  randomFields,
  randomValue,
  randomVariables,
  type Tree,
} from "./random-form/form.ts";
import { Random } from "./random-form/random.ts";
import { setVariables, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("fp-");
const FIRST = Number(process.env.SKEP_FORM_SEED ?? 1);
const COUNT = process.env.SKEP_FORM_SEEDS;
/** Seeds that have found defects. */
const REGRESSIONS = [1003, 1048, 1050, 1071, 1075, 1110, 1154, 1175];
/** The same, but found with the colleague's last change. */
const CONFLICT_REGRESSIONS = [136, 141];
const SEEDS = [
  ...Array.from({ length: Number(COUNT ?? 15) }, (_, it) => FIRST + it),
  ...(COUNT ? [] : [...REGRESSIONS, ...CONFLICT_REGRESSIONS]),
];
const ATTEMPTS_MAX = 8;

/** One field on the screen; in a list, that of one row. */
interface Place {
  field: Field;
  locator: Locator;
  path: (string | number)[];
}

async function placesOf(me: Person, fields: readonly Field[]): Promise<Place[]> {
  const places: Place[] = [];
  for (const field of fields) {
    const { container, key } = field;
    const selector = ".fjs-form-field:not(:has(.fjs-form-field))";
    const all = await me.page.locator(selector, { hasText: labelOf(field) }).all();
    for (const [row, locator] of all.entries()) {
      const path = { "": [key], group: [container, key], rows: [container, row, key] }[container];
      places.push({ field, locator, path });
    }
  }
  return places;
}

const valueAt = (tree: unknown, path: Place["path"]): unknown =>
  path.reduce((it, step) => (it as Tree | undefined)?.[step], tree);

const storedIn = async (instance: string): Promise<Tree> =>
  Object.fromEntries(
    Object.entries(await variablesOf(instance)).map(([name, it]) => [name, JSON.parse(it)]),
  );

const orEmpty = (value: unknown) =>
  value === "" || JSON.stringify(value) === "[]" ? null : (value ?? null);

async function edit(me: Person, fields: readonly Field[], random: Random): Promise<void> {
  // An open calendar covers the fields below it.
  if ((await me.page.locator(".flatpickr-calendar.open").count()) > 0) {
    await me.page.locator(".form").getByText("Amount:").click();
    await me.rendered();
  }
  const buttons = await me.page.locator(".fjs-repeat-render-add, .fjs-repeat-row-remove").all();
  const editable = (await placesOf(me, fields)).filter((it) => it.field.mode === "editable");
  if (buttons.length > 0 && random.oneIn(4)) await random.pick(buttons).click();
  else if (editable.length > 0) {
    const { field, locator } = random.pick(editable);
    await field.kind.edit(locator, random);
  }
  await me.rendered();
}

/** Somebody else changes one variable. */
async function change(instance: string, fields: readonly Field[], random: Random): Promise<void> {
  const [stored, field] = [await storedIn(instance), random.pick(fields)];
  const own = { [field.key]: randomValue(field, random) ?? null };
  const rows = Array.isArray(stored.rows) ? stored.rows : [];
  const ofField = {
    "": own,
    group: { group: { ...(stored.group as Tree), ...own } },
    rows: { rows: random.oneIn(2) ? [...rows, { id: 9, ...own }] : rows.slice(1) },
  }[field.container];
  const number = random.below(1_000);
  const others = [{ amount: number }, { lines: [{ sku: `sku-${number}` }] }, { other: number }];
  await setVariables(instance, random.oneIn(3) ? random.pick(others) : ofField);
}

async function readScreen(me: Person, fields: readonly Field[]) {
  const places = await placesOf(me, fields);
  const text = await me.page.locator(".form").innerText();
  return {
    values: await Promise.all(
      places.map(async (it) => ({ ...it, value: await it.field.kind.read(it.locator) })),
    ),
    amount: Number(/Amount: (\d+)/.exec(text)?.[1]),
    sku: /sku-\d+/.exec(text)?.[0],
    rows: await me.page.locator(".fjs-repeat-row-remove").count(),
    unshown: await me.page
      .getByLabel("Values that the form cannot show")
      .locator("li")
      .allInnerTexts(),
  };
}

/** The name of each value that is in conflict. The page has only its label. */
async function readConflicts(me: Person, fields: readonly Field[]): Promise<string[]> {
  const names: string[] = [];
  for (const section of await me.page.getByLabel(/^Conflict in /).all()) {
    expect(await section.innerText()).not.toMatch(/["{}]|\b(true|false|null)\b/);
    const label = await section.locator("b").innerText();
    const field = fields.find((it) => labelOf(it) === label);
    names.push(
      field ? [field.container, field.key].filter(Boolean).join(".") : label.toLowerCase(),
    );
  }
  return names;
}

type Screen = Awaited<ReturnType<typeof readScreen>>;

const answersOn = ({ values }: Screen): Tree =>
  Object.fromEntries(
    values.filter((it) => it.field.mode === "editable").map((it) => [it.path.join("."), it.value]),
  );

/** Whether the task was completed. */
async function submit(me: Person, button: string): Promise<boolean> {
  await me.page.getByRole("button", { name: button }).dispatchEvent("click");
  await me.rendered();
  const idle = me.page.locator(".task-actions .main[aria-disabled=false]");
  const done = me.page.getByText(/^Completed "/);
  await idle.or(done).first().waitFor();
  await me.settled();
  return done.isVisible();
}

it.each(SEEDS)("stores what the screen showed, with seed %d", async (seed) => {
  const random = new Random(seed);
  const fields = randomFields(random);
  const initial = JSON.stringify(randomVariables(fields, random));
  const { key, path } = await startFormTask(`fp-${seed}`, componentsOf(fields), initial);
  const me = await at(path, { timezoneId: "UTC", locale: "en-US" });
  await me.page.locator(".fjs-form").waitFor();
  await me.settled();

  // A change between the console's last read and its request is left to the server.
  let races = random.below(3);
  let before: Tree = {};
  await me.page.route("**/completion", async (route) => {
    if (races-- > 0) await change(key, fields, random);
    before = await storedIn(key);
    await route.continue();
  });
  for (let steps = random.below(8); steps > 0; steps -= 1) {
    await (random.oneIn(4) ? change(key, fields, random) : edit(me, fields, random));
  }
  // Its own source of choices keeps the steps of the regression seeds.
  const colleague = new Random(-seed);
  const editable = fields.filter((it) => it.mode === "editable");
  if (editable.length > 0 && !REGRESSIONS.includes(seed)) await change(key, editable, colleague);

  for (let attempt = 1; ; attempt += 1) {
    expect(attempt, await me.page.locator(".work").innerText()).toBeLessThan(ATTEMPTS_MAX);
    await me.rendered();
    const screen = await readScreen(me, fields);
    const conflicts = await readConflicts(me, fields);
    const current = await storedIn(key);
    const keepsCurrent = conflicts.length > 0 && random.oneIn(2);
    const choice = keepsCurrent ? "with the current values" : "with my values";
    if (!(await submit(me, `Complete ${conflicts.length > 0 ? choice : "and next"}`))) {
      // A field may reject typed text, and says so.
      const isRetyped = (await me.page.getByText(/: you typed "/).count()) > 0;
      if (!keepsCurrent && !isRetyped)
        expect(answersOn(await readScreen(me, fields))).toMatchObject(answersOn(screen));
      continue;
    }

    const stored = await storedIn(key);
    const context = JSON.stringify({ initial, before, stored, unshown: screen.unshown });
    const chosen = keepsCurrent ? conflicts : [];
    for (const path of chosen.map((it) => it.split(".")))
      expect(valueAt(stored, path), context).toEqual(valueAt(current, path));
    const isChosen = (name: string) => chosen.some((it) => `${name}.`.startsWith(`${it}.`));
    for (const { field, path, value } of screen.values) {
      const [name, actual] = [path.join("."), valueAt(stored, path)];
      const isEditable = field.mode === "editable";
      const row = field.container === "rows" ? `Rows, row ${Number(path[1]) + 1}, ` : "";
      const isListed = screen.unshown.includes(
        `${row}${labelOf(field)}: ${JSON.stringify(actual)}`,
      );
      if (isChosen(name) || (isListed && !(isEditable && typeof value === "boolean"))) continue;
      // A field that cannot be edited gives no answer: it shows its default for a missing value.
      if (
        !isEditable &&
        (actual ?? null) === null &&
        [false, true, "default"].includes(value as never)
      )
        continue;
      const shown = actual && field.kind.shown ? field.kind.shown(actual) : actual;
      expect(orEmpty(shown), `${name} in ${context}`).toEqual(orEmpty(value));
    }
    const { amount, sku, rows } = screen;
    expect(stored, context).toMatchObject({
      amount,
      double: 2 * amount,
      lines: [{ sku }],
      other: before.other,
    });
    if (
      Array.isArray(stored.rows) &&
      fields.some((it) => it.container === "rows") &&
      !isChosen("rows")
    )
      expect(stored.rows, context).toHaveLength(rows);
    const fixed = fields.filter((it) => it.mode !== "editable" && it.container !== "rows");
    for (const path of [
      ["group", "note"],
      ...fixed.map((it) => [it.container, it.key].filter(Boolean)),
    ]) {
      const old = valueAt(before, path);
      // The server's precondition does not tell a missing variable from null.
      const isMissing = (old ?? valueAt(JSON.parse(initial), path)) === undefined;
      if (!isMissing) expect(valueAt(stored, path), `${path} in ${context}`).toEqual(old);
    }
    return;
  }
});

/** Each type of field: its values, how a user edits it, and what the screen shows. None of it uses the console's code. */
import type { Locator } from "playwright-core";
import type { Random } from "./random.ts";

export interface Kind {
  schema: (label: string) => { type: string; [property: string]: unknown };
  values: readonly unknown[];
  /** A stored value that the field cannot show. */
  unfit?: unknown;
  edit: (field: Locator, random: Random) => Promise<unknown>;
  /** The value on the screen. Null, `""` and `[]` all stand for an empty field. */
  read: (field: Locator) => Promise<unknown>;
  /** A stored value as the screen would show it. */
  shown?: (value: unknown) => unknown;
}

const OPTIONS = ["a", "b", "c"];
const values = OPTIONS.map((value) => ({ value, label: `Option ${value}` }));
const optionIn = (text: string) => /Option (\w)/.exec(text)?.[1] ?? null;
const input = (field: Locator) => field.locator("input, textarea").first();
const typed = (texts: string[]) => (field: Locator, random: Random) =>
  input(field).fill(random.pick(texts));
const simple =
  (type: string, more = {}) =>
  (label: string) => ({ type, label, ...more });
const sorted = (value: unknown) => (Array.isArray(value) ? value.toSorted() : value);

async function checked(field: Locator): Promise<(string | null)[]> {
  const boxes = field.locator("input:checked");
  const labels = await boxes.evaluateAll((all) =>
    all.map((it) => (it as HTMLInputElement).labels?.[0]?.textContent ?? ""),
  );
  return labels.map(optionIn);
}

const clickOption = (field: Locator, random: Random) =>
  field.getByLabel(`Option ${random.pick(OPTIONS)}`).click();

async function pickFromList(field: Locator, opener: Locator, random: Random): Promise<void> {
  await opener.click();
  await field.locator(".fjs-dropdownlist").waitFor();
  const items = await field.locator(".fjs-dropdownlist-item").all();
  if (items.length > 0) await random.pick(items).click();
}

const datetime = (subtype: string) => (label: string) => ({
  type: "datetime",
  subtype,
  dateLabel: label,
  timeLabel: label,
  use24h: true,
  timeInterval: 15,
  timeSerializingFormat: "utc_normalized",
});
const DATES = ["2027-04-01", "12/31/2026", "2027-02-30", "1/2/27", ""];
const TIMES = ["09:30", "23:45", "10:07", "soon", ""];
const dateInput = (field: Locator) => field.locator(".fjs-datepicker input").first();
const timeInput = (field: Locator) => field.locator(".fjs-timepicker input");

/** The browser's locale is en-US. Text that is no date stays as it is, and so equals no stored value. */
const readDate = async (field: Locator) =>
  (await dateInput(field).inputValue())
    .replace(/^(\d+)\/(\d+)\/(\d{4})$/, "$3-$1-$2")
    .replace(/-(\d)\b/g, "-0$1");

export const KINDS: Record<string, Kind> = {
  text: {
    schema: simple("textfield"),
    values: ["Ada", "", "<b>ü</b>"],
    unfit: { a: 1 },
    edit: typed(["Ben", "Ada", "", "=1"]),
    read: (field) => input(field).inputValue(),
  },
  textWithDefault: {
    schema: simple("textfield", { defaultValue: "default" }),
    values: ["Ada", ""],
    edit: typed(["Ben", "default", ""]),
    read: (field) => input(field).inputValue(),
  },
  area: {
    schema: simple("textarea"),
    values: ["one\ntwo", ""],
    edit: typed(["three\nfour", ""]),
    read: (field) => input(field).inputValue(),
  },
  number: {
    schema: simple("number"),
    values: [0, 100, 90_000, -1.5],
    unfit: "none",
    edit: typed(["100", "7.25", "0", ""]),
    read: async (field) => {
      const text = await input(field).inputValue();
      return text === "" ? null : Number(text);
    },
  },
  checkbox: {
    schema: simple("checkbox"),
    values: [true, false],
    unfit: "yes",
    edit: (field) => input(field).click(),
    read: (field) => input(field).isChecked(),
  },
  checkboxWithDefault: {
    schema: simple("checkbox", { defaultValue: true }),
    values: [true, false],
    edit: (field) => input(field).click(),
    read: (field) => input(field).isChecked(),
  },
  radio: {
    schema: simple("radio", { values }),
    values: OPTIONS,
    unfit: "gone",
    edit: clickOption,
    read: async (field) => (await checked(field))[0] ?? null,
  },
  select: {
    schema: simple("select", { values }),
    values: OPTIONS,
    unfit: "gone",
    edit: (field, random) => pickFromList(field, field.locator(".fjs-select-display"), random),
    read: async (field) => optionIn(await field.locator(".fjs-select-display").innerText()),
  },
  computedSelect: {
    schema: simple("select", { searchable: true, valuesExpression: `=${JSON.stringify(values)}` }),
    values: OPTIONS,
    unfit: "gone",
    edit: (field, random) => pickFromList(field, input(field), random),
    read: async (field) => optionIn(await input(field).inputValue()),
  },
  checklist: {
    schema: simple("checklist", { values }),
    values: [[], ["a"], ["c", "b"]],
    unfit: "a",
    edit: clickOption,
    read: checked,
    shown: sorted,
  },
  taglist: {
    schema: simple("taglist", { values }),
    values: [[], ["a"], ["c", "b"]],
    edit: (field, random) => pickFromList(field, input(field), random),
    read: async (field) =>
      (await field.locator(".fjs-taglist-tag-label").allInnerTexts()).map(optionIn).sort(),
    shown: sorted,
  },
  date: {
    schema: datetime("date"),
    values: ["2026-01-31", "2027-04-01"],
    unfit: "soon",
    edit: (field, random) => dateInput(field).fill(random.pick(DATES)),
    read: readDate,
  },
  time: {
    schema: datetime("time"),
    values: ["08:00Z", "17:07Z"],
    edit: (field, random) => timeInput(field).fill(random.pick(TIMES)),
    read: async (field) => (await timeInput(field).inputValue()).replace(/.+/, "$&Z"),
  },
  datetime: {
    schema: datetime("datetime"),
    values: ["2026-01-31T08:00Z", "2027-04-01T17:07Z"],
    unfit: 5,
    edit: async (field, random) => {
      await dateInput(field).fill(random.pick(DATES.slice(0, 2)));
      await timeInput(field).fill(random.pick(TIMES.slice(0, 3)));
    },
    read: async (field) =>
      `${await readDate(field)}T${await timeInput(field).inputValue()}Z`.replace(/^TZ$/, ""),
  },
  file: {
    schema: simple("filepicker"),
    values: [[]],
    edit: (field, random) => {
      const file = { mimeType: "text/plain", buffer: Buffer.from("content") };
      return input(field).setInputFiles({ ...file, name: `scan${random.below(9)}.txt` });
    },
    read: async (field) => (await field.innerText()).match(/scan\d\.txt/g) ?? [],
    shown: (value) => (Array.isArray(value) ? value.map((it) => it.metadata.fileName) : value),
  },
};

/** A random form with its variables. */
import { KINDS, type Kind } from "./kinds.ts";
import type { Random } from "./random.ts";

export type Tree = Record<string, unknown>;

export interface Field {
  key: string;
  kind: Kind;
  mode: "editable" | "readonly" | "disabled" | "hidden";
  /** The variable that holds it, unless it is one itself. */
  container: "" | "group" | "rows";
}

const MODES = [
  "editable",
  "editable",
  "editable",
  "editable",
  "readonly",
  "disabled",
  "hidden",
] as const;

const PROPERTIES = {
  editable: {},
  readonly: { readonly: true },
  disabled: { disabled: true },
  hidden: { conditional: { hide: "=true" } },
};

/** No label is part of another. */
export const labelOf = ({ key }: Field): string => `[${key}]`;

export function randomFields(random: Random): Field[] {
  return Array.from({ length: 3 + random.below(6) }, (_, at) => ({
    key: `v${at}`,
    kind: random.pick(Object.values(KINDS)),
    mode: random.pick(MODES),
    container: random.pick(["", "", "group", "rows"] as const),
  }));
}

/** Besides the fields, a text shows `amount`, a table `lines`, and an expression computes `double`. */
export function componentsOf(fields: readonly Field[]): object[] {
  const within = (container: Field["container"]) =>
    fields
      .filter((it) => it.container === container)
      .map((it) => ({ ...it.kind.schema(labelOf(it)), key: it.key, ...PROPERTIES[it.mode] }));
  const list = {
    type: "dynamiclist",
    isRepeating: true,
    allowAddRemove: true,
    disableCollapse: true,
  };
  return [
    { type: "text", text: "Amount: {{amount}}" },
    { type: "table", dataSource: "=lines", columns: [{ key: "sku", label: "SKU" }] },
    { type: "expression", key: "double", expression: "=amount * 2", computeOn: "change" },
    ...within(""),
    ...[
      { type: "group", path: "group", components: within("group") },
      { ...list, path: "rows", components: within("rows") },
    ].filter((it) => it.components.length > 0),
  ];
}

/** Undefined is a missing variable. */
export const randomValue = ({ kind }: Field, random: Random): unknown =>
  random.pick([undefined, null, kind.unfit, ...kind.values, ...kind.values]);

export function randomVariables(fields: readonly Field[], random: Random): Tree {
  const members = (container: Field["container"]) =>
    Object.fromEntries(
      fields
        .filter((it) => it.container === container)
        .map((it) => [it.key, randomValue(it, random)]),
    );
  const rows = Array.from({ length: random.below(3) }, (_, id) => ({ id, ...members("rows") }));
  const orMissing = (value: unknown) => random.pick([undefined, null, value, value, value]);
  const group = orMissing({ note: "no field", ...members("group") });
  const all = { amount: 100, lines: [{ sku: "sku-0" }], other: 0, ...members("") };
  return JSON.parse(JSON.stringify({ ...all, group, rows: orMissing(rows) }));
}

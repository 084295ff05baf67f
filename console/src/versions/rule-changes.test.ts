import { expect, it } from "vitest";
import type { DecisionTable } from "../decisions/table.ts";
import { ruleChanges } from "./rule-changes.ts";

/** Each rule is `id input.. output`. */
const table = (inputs: string[], ...rules: string[]): DecisionTable => ({
  hitPolicy: "FIRST",
  inputs: inputs.map((it) => ({ id: it, label: it, expression: it })),
  outputs: [{ id: "fee", label: "fee" }],
  rules: rules.map((it) => {
    const [id = "", ...cells] = it.split(" ");
    return { id, inputs: cells.slice(0, -1), outputs: cells.slice(-1), note: "" };
  }),
});

const kinds = (before: DecisionTable, after: DecisionTable) =>
  ruleChanges(before, after).rules.map((it) => `${it.before ?? "_"}${it.after ?? "_"} ${it.kind}`);

it("finds added, removed, changed and moved rules", () => {
  const before = table(["a"], "r1 1 10", "r2 2 20", "r3 3 30", "r4 4 40", "r5 5 50");
  const after = table(["a"], "r5 5 50", "r1 1 10", "r3 3 31", "r4 4 40", "r6 6 60");
  expect(kinds(before, after)).toEqual([
    "40 moved",
    "1_ removed",
    "01 same",
    "22 changed",
    "33 same",
    "_4 added",
  ]);
});

it("pairs rules with new ids by their content, and ignores a new column that matches anything", () => {
  const before = table(["a"], "r1 1 10", "r2 2 20");
  const after = table(["b", "a"], "x1 - 1 10", "x2 - 2 21");
  expect(kinds(before, after)).toEqual(["00 same", "11 changed"]);
  expect(ruleChanges(before, after).heads[0]).toEqual({ before: undefined, after: "b" });
});

/** The differences between two decision tables, by rule and column. */
import { diffArrays } from "diff";
import type { DecisionTable } from "../decisions/table.ts";

/** A column, or a rule, with its index in each version that has it. */
interface Pair {
  before: number | undefined;
  after: number | undefined;
}

export interface Cell {
  before: string | undefined;
  after: string | undefined;
}

export interface RuleChange extends Pair {
  kind: "added" | "removed" | "changed" | "moved" | "same";
  /** Inputs, outputs and the annotation. */
  cells: Cell[];
}

/** Pairs items by the first key function, the rest by the second, and so on. In the new order, then the removed ones. */
function paired<T>(
  before: readonly T[],
  after: readonly T[],
  ...keys: ((it: T, isOld: boolean) => string)[]
): Pair[] {
  const pairs = after.map((_, index): Pair => ({ before: undefined, after: index }));
  const free = new Map(before.entries());
  for (const key of keys) {
    const candidates = Map.groupBy(free, ([, it]) => key(it, true));
    candidates.delete("");
    for (const [index, it] of after.entries()) {
      const pair = pairs[index];
      const match = pair?.before === undefined && candidates.get(key(it, false))?.shift();
      if (!pair || !match) continue;
      pair.before = match[0];
      free.delete(match[0]);
    }
  }
  return [...pairs, ...[...free.keys()].map((index) => ({ before: index, after: undefined }))];
}

const at = <T>(list: readonly T[] | undefined, index: number | undefined): T | undefined =>
  index === undefined ? undefined : list?.[index];

/** A dash and an empty input entry both match anything. */
const entry = (text: string | undefined): string => (text === "-" ? "" : (text ?? ""));

export const differs = ({ before, after }: Cell): boolean => entry(before) !== entry(after);

export function ruleChanges(
  old: DecisionTable,
  next: DecisionTable,
): { heads: Cell[]; rules: RuleChange[] } {
  type Rule = DecisionTable["rules"][number];
  const inputs = paired(
    old.inputs,
    next.inputs,
    (it) => it.id,
    (it) => it.expression,
  );
  const outputs = paired(
    old.outputs,
    next.outputs,
    (it) => it.id,
    (it) => it.label,
  );
  const cellsOf = (rule: Rule | undefined, side: keyof Pair) => [
    ...inputs.map((it) => at(rule?.inputs, it[side])),
    ...outputs.map((it) => at(rule?.outputs, it[side])),
    rule?.note,
  ];
  const headsOf = (table: DecisionTable, side: keyof Pair) => [
    ...inputs.map((it) => {
      const input = at(table.inputs, it[side]);
      return (
        input &&
        (input.label === input.expression ? input.label : `${input.label} (${input.expression})`)
      );
    }),
    ...outputs.map((it) => at(table.outputs, it[side])?.label.replace(/^/, "▶ ")),
    "Annotation",
  ];
  const zip = (before: (string | undefined)[], after: (string | undefined)[]): Cell[] =>
    before.map((it, index) => ({ before: it, after: after[index] }));
  const content = (columns: number) => (rule: Rule, isOld: boolean) =>
    JSON.stringify(
      cellsOf(rule, isOld ? "before" : "after")
        .slice(0, columns)
        .map(entry),
    );
  // A generated file has new ids each time, or none.
  const pairs = paired(
    old.rules,
    next.rules,
    content(Infinity),
    (it) => it.id,
    content(inputs.length),
  );
  const kept = pairs.flatMap((it) => (it.after === undefined ? [] : (it.before ?? [])));
  const sorted = kept.toSorted((one, other) => one - other);
  const moved = new Set(diffArrays(sorted, kept).flatMap((it) => (it.added ? it.value : [])));
  const rules = pairs.map(({ before, after }): RuleChange => {
    const cells = zip(
      cellsOf(at(old.rules, before), "before"),
      cellsOf(at(next.rules, after), "after"),
    );
    if (before === undefined) return { before, after, cells, kind: "added" };
    if (after === undefined) return { before, after, cells, kind: "removed" };
    return {
      before,
      after,
      cells,
      kind: cells.some(differs) ? "changed" : moved.has(before) ? "moved" : "same",
    };
  });
  const place = (it: Pair) => it.after ?? (it.before ?? 0) - 0.5;
  return {
    heads: zip(headsOf(old, "before"), headsOf(next, "after")),
    rules: rules.sort((one, other) => place(one) - place(other)),
  };
}

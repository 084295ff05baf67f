/**
 * Builds the variables of a filled form. The viewer works on JavaScript values, so it rounds long numbers,
 * coerces types and drops members that have no field. A value that the user did not edit keeps its stored JSON text.
 * Null is no value: the engine creates variables with it.
 */
import { children, inexactNumbers, isInexact, object } from "../json.ts";
import type { Path } from "./paths.ts";

export interface Submission {
  /** The stored variables, as one JSON object. */
  stored: string;
  /** The form's data before any edit. */
  initial: unknown;
  submitted: Record<string, unknown>;
  /** The value path of each field. */
  fields: readonly Path[];
  /** Those that the user cannot edit. They are written only as part of a new variable or row. */
  readOnly?: readonly Path[];
  /** Those that are written even if their value is the initial one. */
  answered?: readonly Path[];
  /** The lists in which rows were added or removed. They are edited, even if no field is. */
  resized?: readonly Path[];
  /** The text in each number input. */
  typed: readonly string[];
  /** The path that each row of a dynamic list had when it was removed, in the order of removal. */
  removed: readonly Path[];
}

type Members = Record<string, unknown>;

const isObject = (it: unknown): it is Members =>
  typeof it === "object" && it !== null && !Array.isArray(it);

/** Replaces the `null` of an empty file picker. It is written as an empty list, but is not an edit of `null`. */
export const NO_FILES: readonly never[] = [];

const isSame = (initial: unknown, value: unknown): boolean =>
  (initial === null && value === NO_FILES) || JSON.stringify(initial) === JSON.stringify(value);

/** The JSON text without the row at this path, if it has one. */
function withoutRow(text: string, [step, ...rest]: Path): string {
  const isList = typeof step === "number";
  if (!text.startsWith(isList ? "[" : "{")) return text;
  const members = children(text);
  const child = members.get(String(step));
  if (child === undefined) return text;
  if (rest.length > 0) members.set(String(step), withoutRow(child, rest));
  else members.delete(String(step));
  return isList ? `[${[...members.values()].join(",")}]` : object(members);
}

export function submission({
  stored,
  initial,
  submitted,
  fields,
  readOnly = [],
  answered = [],
  resized = [],
  typed,
  removed,
}: Submission): string {
  const fieldPaths = new Set(fields.map((path) => JSON.stringify(path)));
  const answers = new Set([...answered, ...resized].map((path) => JSON.stringify(path)));
  const fixed = new Set(readOnly.map((path) => JSON.stringify(path)));
  /** The paths of the editable fields, and of all that contains one. */
  const editable = new Set(
    [...fields, ...resized]
      .filter((path) => !fixed.has(JSON.stringify(path)))
      .flatMap((path) => path.map((_, last) => JSON.stringify(path.slice(0, last + 1)))),
  );
  const retyped = new Set(typed.filter(isInexact).map(Number));
  const storedNumbers = inexactNumbers(stored);
  // A list without rows has no field left, but has to be sent.
  const shortened = new Set(removed.map(([name]) => name));

  /** Serializes an edited value, restoring the digits of its numbers. */
  const write = (value: unknown): string => {
    if (Array.isArray(value)) return `[${value.map(write).join(",")}]`;
    if (isObject(value))
      return object(Object.entries(value).map(([name, it]) => [name, write(it)]));
    if (typeof value !== "number") return JSON.stringify(value ?? null);
    const candidates = retyped.has(value) ? typed : storedNumbers;
    const texts = [...new Set(candidates.filter((it) => Number(it) === value))];
    if (texts.length > 1) {
      throw new Error(
        `The form cannot tell ${texts.join(" from ")}. Set these variables on the instance's page.`,
      );
    }
    return texts[0]?.replace(/^(-?)0+(?=\d)/, "$1") ?? JSON.stringify(value);
  };

  /** A group's submitted value lacks its hidden and disabled fields. */
  const isUnedited = (path: Path, before: unknown, value: unknown): boolean => {
    if (answers.has(JSON.stringify(path))) return false;
    if (fieldPaths.has(JSON.stringify(path))) return isSame(before, value);
    if (isObject(value) && isObject(before)) {
      return Object.entries(value).every(([name, it]) =>
        isUnedited([...path, name], before[name], it),
      );
    }
    if (Array.isArray(value) && Array.isArray(before)) {
      return value.every((row, at) => isUnedited([...path, at], before[at], row ?? {}));
    }
    return isSame(before, value);
  };

  const merge = (path: Path, text: string | undefined, before: unknown, value: unknown): string => {
    const isEditable = editable.has(JSON.stringify(path));
    const isRetyped = isEditable && typeof value === "number" && retyped.has(value);
    if (text === undefined || (text === "null" && isEditable) || isRetyped) return write(value);
    const isGroup = !fieldPaths.has(JSON.stringify(path));
    if (isGroup && isObject(value) && isObject(before) && text.startsWith("{")) {
      const old = children(text);
      // Variables without a field are not sent; members of a variable would be lost if they were not.
      const members = new Map([...old].filter(([name]) => path.length > 0 || shortened.has(name)));
      for (const [name, it] of Object.entries(value)) {
        const isMissing = path.length > 0 && !old.has(name);
        if (isMissing && !editable.has(JSON.stringify([...path, name]))) continue;
        members.set(name, merge([...path, name], old.get(name), before[name], it));
      }
      return object(members);
    }
    if (isGroup && Array.isArray(value) && Array.isArray(before) && text.startsWith("[")) {
      const rows = [...children(text).values()];
      for (const [at, row] of value.entries()) {
        // The viewer omits a row whose fields are all hidden.
        rows[at] = merge([...path, at], rows[at], before[at], row ?? {});
      }
      return `[${rows.join(",")}]`;
    }
    if (isUnedited(path, before, value)) return text;
    if (Array.isArray(value) && Array.isArray(before) && text.startsWith("[")) {
      // A checklist or tag list hides the items that are not among its options, so the user did not remove them.
      const shown = new Set([...before, ...value].map((it) => JSON.stringify(it)));
      const hidden = [...children(text).values()].filter(
        (it) => !shown.has(JSON.stringify(JSON.parse(it))),
      );
      return `[${[...hidden, ...value.map(write)].join(",")}]`;
    }
    return write(value);
  };

  // Rows are added only at the end, so without the removed ones each row is at its submitted index.
  const remaining = (text: string) => removed.reduce(withoutRow, text);
  return merge([], remaining(stored), JSON.parse(remaining(JSON.stringify(initial))), submitted);
}

/**
 * Builds the variables that a form submits. The viewer works on JavaScript values, so it rounds long numbers,
 * coerces types and drops members that have no field. Whatever the user did not edit keeps its stored JSON text.
 */
import { children, inexactNumbers, isInexact, object } from "../json.ts";

export interface Submission {
  /** The stored variables, as one JSON object. */
  stored: string;
  /** The form's data before any edit. */
  initial: unknown;
  submitted: Record<string, unknown>;
  /** The value path of each field. */
  fields: readonly (readonly (string | number)[])[];
  /** The text in each number input. */
  typed: readonly string[];
}

type Members = Record<string, unknown>;

const isObject = (it: unknown): it is Members =>
  typeof it === "object" && it !== null && !Array.isArray(it);

/** Replaces the `null` of an empty file picker. It is written as an empty list, but is not an edit of `null`. */
export const NO_FILES: readonly never[] = [];

const isSame = (initial: unknown, value: unknown): boolean =>
  (initial === null && value === NO_FILES) || JSON.stringify(initial) === JSON.stringify(value);

/** Whether each submitted value equals the initial one. */
function isUnedited(initial: unknown, value: unknown): boolean {
  if (isObject(initial) && isObject(value))
    return Object.entries(value).every(([name, it]) => isUnedited(initial[name], it));
  if (Array.isArray(initial) && Array.isArray(value) && initial.length === value.length)
    return value.every((it, at) => isUnedited(initial[at], it));
  return isSame(initial, value);
}

export function submission({ stored, initial, submitted, fields, typed }: Submission): string {
  const fieldPaths = new Set(fields.map((path) => JSON.stringify(path)));
  const retyped = new Set(typed.filter(isInexact).map(Number));
  const storedNumbers = inexactNumbers(stored);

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

  const merge = (
    path: readonly (string | number)[],
    text: string | undefined,
    before: unknown,
    value: unknown,
  ): string => {
    if (text === undefined || (typeof value === "number" && retyped.has(value)))
      return write(value);
    const isGroup = !fieldPaths.has(JSON.stringify(path));
    if (isGroup && isObject(value) && isObject(before) && text.startsWith("{")) {
      const old = children(text);
      // Variables without a field are not sent; members of a variable would be lost if they were not.
      const members = new Map(path.length === 0 ? [] : old);
      for (const [name, it] of Object.entries(value)) {
        members.set(name, merge([...path, name], old.get(name), before[name], it));
      }
      return object(members);
    }
    if (isGroup && Array.isArray(value) && Array.isArray(before) && text.startsWith("[")) {
      const old = children(text);
      const rows = origins(before, value).map((from, at) =>
        merge([...path, at], old.get(String(from)), before[from], value[at]),
      );
      return `[${rows.join(",")}]`;
    }
    return isSame(before, value) ? text : write(value);
  };

  return merge([], stored, initial, submitted);
}

/** For each row of a dynamic list, the index that it had at first, or -1. Rows never change their order. */
function origins(before: readonly unknown[], rows: readonly unknown[]): number[] {
  let next = 0;
  const matched = rows.map((row) => {
    const from = before.findIndex((it, at) => at >= next && isUnedited(it, row));
    if (from !== -1) next = from + 1;
    return from;
  });
  const isInPlace = matched.every((from, at) => from === -1 || from === at);
  // Without removed rows, an edited row is still at its index.
  return isInPlace && rows.length >= before.length
    ? rows.map((_, at) => (at < before.length ? at : -1))
    : matched;
}

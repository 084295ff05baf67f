/** Converts entered text to a JSON value. A variable keeps its type unless the user chooses another. */
import { fault } from "../json.ts";

export const TYPES = ["string", "number", "boolean", "object", "list", "null"] as const;
export type ValueType = (typeof TYPES)[number];

const BY_FIRST_CHARACTER: Record<string, ValueType> = {
  '"': "string",
  "{": "object",
  "[": "list",
  t: "boolean",
  f: "boolean",
  n: "null",
};

/** Also works for a truncated value. */
export const typeOf = (json: string): ValueType => BY_FIRST_CHARACTER[json.charAt(0)] ?? "number";

const EXPECTED: Record<Exclude<ValueType, "string">, string> = {
  number: "a number, such as 129.9",
  boolean: "true or false",
  object: 'a JSON object with quoted names, such as {"city": "Bonn"}',
  list: 'a JSON list, such as ["a", 1]',
  null: "null",
};

/** The types of these values. `null` says nothing about the type that a variable should have. */
export const typesOf = (values: readonly string[]): ValueType[] =>
  [...new Set(values.map(typeOf))].filter((it) => it !== "null");

/** The type of the current values, or without any, the one that the text looks like. Nothing if they disagree. */
export function defaultType(text: string, current: readonly string[]): ValueType | undefined {
  const types = typesOf(current);
  if (types.length > 0) return types.length === 1 ? types[0] : undefined;
  return !fault(text) || /^\s*[[{]/.test(text) ? typeOf(text.trim()) : "string";
}

export type Converted = { json: string; fault?: never } | { json?: never; fault: string };

/** A string may be written with or without JSON's quotes. */
export function convert(text: string, type: ValueType | undefined): Converted {
  if (!type) return { fault: "The current values have different types. Choose one." };
  if (!fault(text) && typeOf(text.trim()) === type) return { json: text.trim() };
  if (type === "string") return { json: JSON.stringify(text) };
  return { fault: `Enter ${EXPECTED[type]}, or choose another type.` };
}

/** Names and values in the words of a form, for people who know neither variables nor JSON. */
import { documentsIn } from "../documents/reference.ts";
import { words } from "../format.ts";
import { children } from "../json.ts";
import type { Component } from "./form-schema.ts";
import { toWall } from "./zoned-time.ts";

export const EMPTY = "(empty)";

/** The stand-in for a label: `Total amount` for `totalAmount`. */
export const nameText = (name: string | number = ""): string =>
  words(String(name).replace(/(\p{Ll})(\p{Lu})/gu, "$1 $2"));

export const isEmptyJson = (json: string | undefined): boolean =>
  json === undefined || /^(null|""|\[\s*\])$/.test(json);

function optionLabel(options: readonly unknown[], json: string): string | undefined {
  const wanted = JSON.stringify(JSON.parse(json));
  const option = (options as ({ value?: unknown; label?: unknown } | null)[]).find(
    (it) => JSON.stringify(it?.value) === wanted,
  );
  return option?.label ? String(option.label) : undefined;
}

/** A value as its field shows it, on one line unless it is a text with several. Numbers keep their digits. */
export function valueText(
  json: string | undefined,
  field: Component = {},
  options: readonly unknown[] = field.values ?? [],
): string {
  if (json === undefined || isEmptyJson(json)) return EMPTY;
  const value: unknown = JSON.parse(json);
  const option = optionLabel(options, json);
  if (option !== undefined) return option;
  if (typeof value === "boolean") return value ? "Yes" : "No";
  if (typeof value === "string") {
    const hasTime = field.type === "datetime" && field.subtype !== "date";
    return hasTime ? toWall(value).replace(/(\d)T(\d)/, "$1 $2") : value;
  }
  if (typeof value !== "object") return json;
  const members = [...children(json)];
  if (Array.isArray(value))
    return members
      .map(([, it]) => valueText(it, field, options))
      .join(json[1] === "{" ? "; " : ", ");
  const [document] = documentsIn(value).documents;
  if (document) return document.name;
  return members.map(([name, it]) => `${nameText(name)}: ${valueText(it)}`).join(", ") || EMPTY;
}

/** Values at a path, in a form's data and in JSON text. */
import { children, object } from "../json.ts";

export type Path = readonly (string | number)[];

export type Tree = { [name: string]: unknown };

export const startsWith = (path: Path, prefix: Path): boolean =>
  prefix.every((step, at) => path[at] === step);

export const valueAt = (data: unknown, path: Path): unknown =>
  path.reduce((it, step) => (it as Tree | null | undefined)?.[step], data);

/** Does nothing if the path's parent does not exist. */
export function setValue(data: unknown, path: Path, value: unknown): void {
  const parent = valueAt(data, path.slice(0, -1));
  if (typeof parent === "object" && parent !== null) (parent as Tree)[path.at(-1) ?? ""] = value;
}

/** The same, but creates the missing parents. */
export function createValue(data: unknown, path: Path, value: unknown): void {
  const parent = path.slice(0, -1);
  if ((valueAt(data, parent) ?? null) === null) {
    createValue(data, parent, typeof path.at(-1) === "number" ? [] : {});
  }
  setValue(data, path, value);
}

/** Looks up many paths in one JSON text, and splits each container once. */
export function jsonReader(json: string | undefined): (path: Path) => string | undefined {
  let members: Map<string, string> | undefined;
  const readers = new Map<string, ReturnType<typeof jsonReader>>();
  return ([step, ...rest]) => {
    if (step === undefined || json === undefined) return json;
    members ??= children(json);
    const reader = readers.get(String(step)) ?? jsonReader(members.get(String(step)));
    readers.set(String(step), reader);
    return reader(rest);
  };
}

/** The text of an object with another value at a path of member names; `undefined` removes it. */
export function withJson(json: string | undefined, path: Path, value: string | undefined): string {
  const [name, ...rest] = path.map(String);
  const members = children(json?.startsWith("{") ? json : "{}");
  const member = rest.length > 0 ? withJson(members.get(name ?? ""), rest, value) : value;
  if (member === undefined) members.delete(name ?? "");
  else members.set(name ?? "", member);
  return object(members);
}

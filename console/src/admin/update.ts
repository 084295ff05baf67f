/** A PUT replaces an entity, so the fields that the user did not edit are sent with their current values. */
import { type Resolution, replacements } from "../conflicts/resolver.ts";
import { applicable, bodyOf, type Field, type Row } from "./entities.ts";

/** `opened` and `mine` are request bodies, and `current` is the stored entity. Throws a `ConflictError`. */
export function updateBody(
  fields: readonly Field[],
  { opened, mine, current }: Record<"opened" | "mine" | "current", Row>,
  resolution: Resolution | undefined,
): Row {
  const json = (row: Row, name: string) => JSON.stringify(row[name] ?? null);
  const edited = fields.filter(({ name }) => json(mine, name) !== json(opened, name));
  const values = (row: Row) => new Map(edited.map((it) => [it.title, json(row, it.name)]));
  const written = replacements(
    { opened: values(opened), mine: values(mine), current: values(bodyOf(fields, current)) },
    resolution,
  );
  const merged: Row = Object.fromEntries(
    fields.map(({ name, title }) => [name, (written.has(title) ? mine : current)[name]]),
  );
  return Object.fromEntries(
    applicable(fields, merged).map(({ name }) => [name, merged[name] ?? undefined]),
  );
}

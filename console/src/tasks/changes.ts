/** A three-way merge of a filled form into the current variables. */
import { type Edit, type Resolution, Resolver, type Values } from "../conflicts/resolver.ts";
import { children, isSameJson, object } from "../json.ts";
import type { Path } from "./paths.ts";
import { isEmptyJson } from "./value-text.ts";

/** Each text is one JSON object of variables. */
export interface Filled {
  /** The variables when the form was opened. */
  stored: string;
  /** The form's data before any edit, with its defaults. */
  initial: string;
  /** The variables that have a field, edited or not. */
  variables: string;
  /** The value path of each field. */
  fields: readonly Path[];
  /** Those that the user can edit. */
  editable: readonly Path[];
}

const isObject = (json: string | undefined): json is string => json?.startsWith("{") === true;
const isSet = (json: string | undefined): boolean => json !== undefined && json !== "null";
const isContainer = (json: string): boolean => /^[[{]/.test(json);

const isBlank = (json: string): boolean =>
  isContainer(json) ? [...children(json).values()].every(isBlank) : ['""', "null"].includes(json);

/** Whether the form added at most the blank values of fields that had no value. */
function isUnchanged(opened: string | undefined, mine: string | undefined): boolean {
  if (opened === mine) return true;
  if (mine === undefined) return false;
  if (opened === undefined) return isBlank(mine);
  if (!isContainer(mine) || opened[0] !== mine[0]) return false;
  const [before, after] = [children(opened), children(mine)];
  if (!isObject(mine) && before.size !== after.size) return false;
  const names = new Set([...before.keys(), ...after.keys()]);
  return [...names].every((name) => isUnchanged(before.get(name), after.get(name)));
}

/**
 * The variables to send: the edited ones, and those that do not exist yet. Objects are merged member by member. Rows
 * have no identity, so a list is one value. Throws a `ConflictError` if the value of an editable field has changed,
 * whether or not the user has touched that field.
 */
export function changedVariables(filled: Filled, now: Values, resolution?: Resolution): Values {
  const resolver = new Resolver(resolution);
  const fields = new Set(filled.fields.map((path) => path.join(".")));
  /** The names of the editable fields, and of all that contains one. */
  const answers = new Set(
    filled.editable.flatMap((path) => path.map((_, last) => path.slice(0, last + 1).join("."))),
  );

  const merge = (edit: Edit, initial: string | undefined): string | undefined => {
    const { name, opened, current, mine } = edit;
    if (resolver.keepsCurrent(edit)) return current;
    const isChanged = !isSameJson(opened, current);
    if (!isChanged || !answers.has(name)) {
      if (opened === mine || (!isChanged && isUnchanged(opened, mine))) return current;
      if (opened === undefined && isSameJson(mine, initial)) return current ?? mine;
    } else if (isEmptyJson(current) && isEmptyJson(mine)) return mine;
    const hasMembers = isObject(mine) && isObject(current) && (isObject(opened) || !isSet(opened));
    if (fields.has(name) || !hasMembers) {
      return resolver.pick(edit);
    }
    const members = children(current);
    return object(new Map([...members, ...changes(`${name}.`, opened, initial, mine, members)]));
  };

  const changes = (
    prefix: string,
    opened: string | undefined,
    initial: string | undefined,
    mine: string,
    current: Values,
  ): Values => {
    const [before, defaults] = [children(opened ?? "{}"), children(initial ?? "{}")];
    const changed = new Map<string, string>();
    for (const [key, json] of children(mine)) {
      const edit = {
        name: prefix + key,
        opened: before.get(key),
        current: current.get(key),
        mine: json,
      };
      // Later expressions expect a variable for each field, even a blank one.
      const isNew = prefix === "" && !before.has(key) && !current.has(key);
      const merged = isNew ? json : merge(edit, defaults.get(key));
      if (merged !== undefined && !isSameJson(merged, edit.current)) changed.set(key, merged);
    }
    return changed;
  };

  const changed = changes("", filled.stored, filled.initial, filled.variables, now);
  resolver.check();
  return changed;
}

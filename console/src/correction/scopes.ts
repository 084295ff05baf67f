/** Variables as JSON text, with the engine's rules for scopes and mappings. */
import { canonical, children, object } from "../json.ts";
import type { Visit } from "./trace.ts";

export type Variables = ReadonlyMap<string, string>;

export interface Assignment {
  scope: Visit;
  name: string;
  /** Absent for a variable that does not exist. */
  value: string | undefined;
}

/** The API cannot delete a variable, so null stands for a missing one. */
export const isEqual = (one = "null", other = "null"): boolean =>
  one === other || canonical(one) === canonical(other);

/** A scope and those around it in its process instance, innermost first. */
export const chainOf = (scope: Visit): Visit[] =>
  scope.parent && scope.node.kind !== "Process" ? [scope, ...chainOf(scope.parent)] : [scope];

export class Scopes {
  private readonly scopes = new Map<Visit, Map<string, string>>();

  local(scope: Visit): Variables {
    return this.scopes.get(scope) ?? new Map();
  }

  visible(scope: Visit): Map<string, string> {
    return new Map(
      chainOf(scope)
        .reverse()
        .flatMap((it) => [...this.local(it)]),
    );
  }

  set({ scope, name, value }: Assignment): void {
    const variables = this.scopes.get(scope) ?? new Map();
    if (value === undefined) variables.delete(name);
    else variables.set(name, value);
    this.scopes.set(scope, variables);
  }

  /** Where a variable propagates to: the nearest scope that has it, or else the root. */
  owner(from: Visit, name: string): Visit {
    const chain = chainOf(from);
    return chain.find((it) => this.local(it).has(name)) ?? chain.at(-1) ?? from;
  }
}

/** The names whose values differ. */
export const differing = (one: Variables, other: Variables): string[] =>
  [...new Set([...one.keys(), ...other.keys()])].filter(
    (name) => !isEqual(one.get(name), other.get(name)),
  );

/** Sets a nested member. A value that is not an object is replaced by one. */
export function withMember(json = "", [name, ...rest]: string[], value: string): string {
  if (name === undefined) return value;
  const members = json.startsWith("{") ? children(json) : new Map<string, string>();
  return object(members.set(name, withMember(members.get(name), rest, value)));
}

export const rootOf = (path: string): string => path.replace(/^=/, "").split(".")[0]?.trim() ?? "";

/** Whether an expression may read a variable. Strings and member names count too. */
export function mentions(expression: string, name: string): boolean {
  if (!expression.includes(name)) return false;
  const escaped = name.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");
  return new RegExp(`(?<![\\p{L}\\p{N}_])${escaped}(?![\\p{L}\\p{N}_])`, "u").test(expression);
}

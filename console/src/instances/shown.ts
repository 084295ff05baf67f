/** Which columns the list of instances has: as it stands in the address, and the variables among them. */
import { useQuery } from "@tanstack/preact-query";
import type { Query } from "../address.ts";
import { findAll } from "../api/paging.ts";
import type { ProcessInstance, Variable } from "../api/types.ts";

/** Those that can be left out; the first column has the link to the instance. */
export const OPTIONAL = {
  process: "Process",
  stands: "Active elements",
  started: "Start date",
  change: "Last updated",
  ended: "End date",
  key: "Instance key",
} as const;

export type Optional = keyof typeof OPTIONAL;

const USUAL: readonly Optional[] = ["process", "stands", "started", "change", "key"];

/** Variables beside each other: more do not fit on a screen. */
export const VARIABLES_MAX = 8;

export interface Shown {
  columns: readonly Optional[];
  /** Names of variables. */
  variables: readonly string[];
}

const isOptional = (text: string): text is Optional => Object.hasOwn(OPTIONAL, text);

export function readShown(query: URLSearchParams): Shown {
  const columns = query.get("columns");
  const variables = query.getAll("variable").map((name) => name.trim());
  return {
    columns: columns === null ? USUAL : columns.split(",").filter(isOptional),
    variables: [...new Set(variables.filter((name) => name !== ""))].slice(0, VARIABLES_MAX),
  };
}

/** The same as parameters of an address; what is usual is left out. */
export function writeShown({ columns, variables }: Shown): Query {
  const chosen = Object.keys(OPTIONAL).filter((id) => columns.some((it) => it === id));
  const isUsual = chosen.join() === USUAL.join();
  // Nothing but the first column is a choice, too.
  return { columns: isUsual ? "" : chosen.join() || "none", variable: variables };
}

export type Values = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** Values of these variables, by instance and name; the list does not wait for them. */
export function useValues(instances: readonly ProcessInstance[], names: readonly string[]) {
  const keys = instances.map((it) => it.processInstanceKey);
  return useQuery({
    queryKey: ["changing", "values", keys, names],
    queryFn: async ({ signal }): Promise<Values> => {
      const filter = { scopeKey: { $in: keys }, name: { $in: names } };
      return valuesOf(await findAll("variables", filter, { signal }));
    },
    enabled: keys.length > 0 && names.length > 0,
    placeholderData: (before) => before,
  });
}

/** An instance's own variables, not those of elements in it. */
export function valuesOf(variables: readonly Variable[]): Values {
  const all = new Map<string, Map<string, string>>();
  for (const { processInstanceKey, scopeKey, name, value } of variables) {
    if (scopeKey !== processInstanceKey) continue;
    const values = all.get(processInstanceKey) ?? new Map<string, string>();
    all.set(processInstanceKey, values.set(name, value));
  }
  return all;
}

/** The values that a repair would replace. */
import { findAll } from "../api/paging.ts";
import type { Incident } from "../api/types.ts";
import { count } from "../format.ts";
import { scopesAround } from "../instance/scopes.ts";
import { readVisible } from "../instance/visible-variables.ts";
import { openIncidents } from "../operations/incidents.ts";

export interface CurrentValues {
  queryKey: readonly unknown[];
  /** The values may be truncated. */
  read: (name: string, signal: AbortSignal) => Promise<string[]>;
  /** Set if `read` covers only some of the instances. */
  caveat?: string;
}

export const valuesAt = ({ processInstanceKey, elementInstanceKey }: Incident): CurrentValues => ({
  queryKey: ["changing", "current-values", elementInstanceKey],
  read: async (name, signal) => {
    const scopes = await scopesAround(processInstanceKey, elementInstanceKey);
    return [...(await readVisible(scopes, [name], signal)).values()];
  },
});

/** The values are read again with each keystroke in a name. */
const SAMPLE = 500;

/** The values in any scope of these instances, or of the called instances that have their incidents. */
export function valuesIn(instances: readonly string[]): CurrentValues {
  const sample = instances.slice(0, SAMPLE);
  return {
    queryKey: ["current-values", sample],
    read: async (name, signal) => {
      const failed = new Set(
        (await openIncidents(sample, signal)).map((it) => it.processInstanceKey),
      );
      if (failed.size === 0) return [];
      const filter = { processInstanceKey: { $in: [...failed] }, name };
      const items = await findAll("variables", filter, { signal });
      return [...new Set(items.map((it) => it.value))];
    },
    ...(instances.length > SAMPLE && {
      caveat: `Current values are those of the first ${count(SAMPLE)} instances.`,
    }),
  };
}

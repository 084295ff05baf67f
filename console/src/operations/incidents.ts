/** The open incidents of process instances, including those of the instances that they called. */
import { findAll } from "../api/paging.ts";
import type { Incident } from "../api/types.ts";

/** Keys in one `$in` filter. */
const CHUNK = 10_000;

/** `hasIncident` also holds for the callers of an instance with an incident, so it guides the descent. */
export async function openIncidents(
  instances: readonly string[],
  signal?: AbortSignal,
): Promise<Incident[]> {
  const incidents: Incident[][] = [];
  const queue = [...instances];
  const seen = new Set(instances);
  while (queue.length > 0) {
    const keys = { $in: queue.splice(0, CHUNK) };
    const [own, called] = await Promise.all([
      findAll("incidents", { processInstanceKey: keys, state: "ACTIVE" }, { signal }),
      findAll(
        "process-instances",
        { parentProcessInstanceKey: keys, hasIncident: true },
        { signal },
      ),
    ]);
    incidents.push(own);
    for (const { processInstanceKey: key } of called) {
      if (!seen.has(key)) queue.push(key);
      seen.add(key);
    }
  }
  return incidents.flat();
}

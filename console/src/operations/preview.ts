/** What an action would do: who can, who cannot and why. Asked before anything is changed. */
import type { Access } from "../access/access.ts";
import { permissionText } from "../access/denial.ts";
import { Refusal } from "../api/client.ts";
import { findFirst } from "../api/paging.ts";
import type { Incident, ProcessInstance } from "../api/types.ts";
import { type Action, type Details, doWithOne, missingPermission } from "./actions.ts";
import { openIncidents } from "./incidents.ts";

const CHUNK = 1000;
/** Instances that the server is asked about one by one; what is refused in one is refused in most. */
export const CHECKED_MAX = 50;
const AT_ONCE = 6;

export interface Preview {
  able: ProcessInstance[];
  /** Reasons, and how many instances have them. */
  refused: Map<string, ProcessInstance[]>;
}

export async function preview(
  action: Action,
  keys: readonly string[],
  access: Access,
): Promise<Preview> {
  const result: Preview = { able: [], refused: new Map() };
  const missing = new Set(keys);
  for (let at = 0; at < keys.length; at += CHUNK) {
    const filter = { processInstanceKey: { $in: keys.slice(at, at + CHUNK) } };
    const found = await findFirst("process-instances", { filter }, CHUNK);
    const mayRetry = action.id === "repair" ? await retriable(found.items, access) : undefined;
    for (const instance of found.items) {
      missing.delete(instance.processInstanceKey);
      const process = instance.processDefinitionId;
      const lacks = missingPermission(access, action, process);
      const reason = lacks
        ? `needs the permission ${permissionText(`PROCESS_DEFINITION:${lacks}`, process)}`
        : (action.refusal(instance) ?? (mayRetry?.(instance) === false ? FOREIGN : undefined));
      if (reason === undefined) result.able.push(instance);
      else refuse(result, reason, instance);
    }
  }
  for (const key of missing)
    refuse(result, "is gone", { processInstanceKey: key } as ProcessInstance);
  return result;
}

const FOREIGN = "has its incident in a called process that you may not read or update";

/** Whether a retry would reach an incident of an instance. Nothing for a user to whom every process is open. */
async function retriable(instances: readonly ProcessInstance[], access: Access) {
  const types = ["READ_PROCESS_INSTANCE", "UPDATE_PROCESS_INSTANCE"] as const;
  if (types.every((it) => access.can(`PROCESS_DEFINITION:${it}`))) return undefined;
  const incidents = await openIncidents(instances.map((it) => it.processInstanceKey));
  const rootOf = (it: Incident | ProcessInstance) =>
    it.rootProcessInstanceKey ?? it.processInstanceKey;
  const permitted = incidents.filter((it) =>
    access.canProcess("UPDATE_PROCESS_INSTANCE", it.processDefinitionId),
  );
  const roots = new Set(permitted.map(rootOf));
  return (instance: ProcessInstance) => roots.has(rootOf(instance));
}

function refuse({ refused }: Preview, reason: string, instance: ProcessInstance): void {
  const them = refused.get(reason) ?? [];
  them.push(instance);
  refused.set(reason, them);
}

/** Asks the server what would stand in the way of a migration or a move. */
export async function blockers(
  action: Action,
  able: readonly ProcessInstance[],
  details: Details,
): Promise<Map<string, number>> {
  const reasons = new Map<string, number>();
  const waiting = able.slice(0, CHECKED_MAX);
  const ask = async () => {
    for (let one = waiting.shift(); one; one = waiting.shift()) {
      try {
        await doWithOne(action.id, one.processInstanceKey, details, true);
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        const reason = error.message.replaceAll(one.processInstanceKey, "…");
        reasons.set(reason, (reasons.get(reason) ?? 0) + 1);
      }
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, ask));
  return reasons;
}

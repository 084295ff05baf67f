/** What can be done with one instance or with many: the same, by the same names. */

import type { Access, ProcessPermission } from "../access/access.ts";
import type { PermissionType } from "../access/permissions.ts";
import { call, post, Raw } from "../api/client.ts";
import type { CreatedBatchOperation } from "../api/schema.ts";
import type { ProcessInstance } from "../api/types.ts";
import { object } from "../json.ts";
import type { Effect } from "./effects.tsx";

export type ActionId = "repair" | "cancel" | "suspend" | "resume" | "move" | "migrate" | "delete";

export interface Action {
  id: ActionId;
  title: string;
  /** `20 can be retried`. */
  done: string;
  /** Set if the action cannot be undone: its consequence, and the label of the way out. */
  danger?: { consequence: string; keep: string };
  /** Why an instance refuses it; nothing when it can. */
  refusal: (instance: ProcessInstance) => string | undefined;
}

const ended = (it: ProcessInstance) => (it.endDate === null ? undefined : "has ended");

export const ACTIONS: Record<ActionId, Action> = {
  repair: {
    id: "repair",
    title: "Retry",
    done: "retried",
    refusal: (it) => ended(it) ?? (it.hasIncident ? undefined : "has no incident"),
  },
  move: { id: "move", title: "Move", done: "moved", refusal: ended },
  migrate: { id: "migrate", title: "Migrate", done: "migrated", refusal: ended },
  suspend: {
    id: "suspend",
    title: "Suspend",
    done: "suspended",
    refusal: (it) => ended(it) ?? (it.state === "SUSPENDED" ? "is suspended" : undefined),
  },
  resume: {
    id: "resume",
    title: "Resume",
    done: "resumed",
    refusal: (it) => ended(it) ?? (it.state === "SUSPENDED" ? undefined : "is not suspended"),
  },
  cancel: {
    id: "cancel",
    title: "Cancel",
    done: "canceled",
    danger: {
      consequence:
        "Canceling terminates all active elements, jobs, user tasks and called instances. This cannot be undone.",
      keep: "Keep running",
    },
    refusal: (it) =>
      ended(it) ??
      (it.parentProcessInstanceKey
        ? `was called by ${it.parentProcessInstanceKey}: cancel that`
        : undefined),
  },
  delete: {
    id: "delete",
    title: "Delete",
    done: "deleted",
    danger: {
      consequence:
        "Deleting removes the history, including variables and incidents. This cannot be undone.",
      keep: "Keep history",
    },
    refusal: (it) =>
      it.endDate === null
        ? "is running"
        : it.parentProcessInstanceKey
          ? `was called by ${it.parentProcessInstanceKey}: delete that`
          : undefined,
  },
};

/** The permissions on the process, and the one that starts a batch. Moving and migrating read the model. */
const PERMISSIONS: Record<ActionId, [readonly ProcessPermission[], PermissionType<"BATCH">]> = {
  repair: [["UPDATE_PROCESS_INSTANCE"], "CREATE_BATCH_OPERATION_RESOLVE_INCIDENT"],
  move: [
    ["MODIFY_PROCESS_INSTANCE", "READ_PROCESS_DEFINITION"],
    "CREATE_BATCH_OPERATION_MODIFY_PROCESS_INSTANCE",
  ],
  migrate: [
    ["UPDATE_PROCESS_INSTANCE", "READ_PROCESS_DEFINITION"],
    "CREATE_BATCH_OPERATION_MIGRATE_PROCESS_INSTANCE",
  ],
  suspend: [["SUSPEND_PROCESS_INSTANCE"], "CREATE_BATCH_OPERATION_SUSPEND_PROCESS_INSTANCE"],
  resume: [["SUSPEND_PROCESS_INSTANCE"], "CREATE_BATCH_OPERATION_SUSPEND_PROCESS_INSTANCE"],
  cancel: [["CANCEL_PROCESS_INSTANCE"], "CREATE_BATCH_OPERATION_CANCEL_PROCESS_INSTANCE"],
  delete: [["DELETE_PROCESS_INSTANCE"], "CREATE_BATCH_OPERATION_DELETE_PROCESS_INSTANCE"],
};

/** The permission that the user lacks on this process, or without an id, on every process. */
export const missingPermission = (
  access: Access,
  action: Action,
  process?: string,
): ProcessPermission | undefined =>
  PERMISSIONS[action.id][0].find((it) => !access.canProcess(it, process));

export const mayStartBatch = (access: Access, action: Action): boolean =>
  access.can("BATCH:CREATE") || access.can(`BATCH:${PERMISSIONS[action.id][1]}`);

/** Whether the user may apply the action to this many instances. More than one need a batch operation. */
export const isOffered = (
  access: Access,
  action: Action,
  process?: string,
  instances = 1,
): boolean =>
  missingPermission(access, action, process) === undefined &&
  (instances <= 1 || mayStartBatch(access, action));

export interface Mapped {
  sourceElementId: string;
  targetElementId: string;
}

/** How instances are migrated, moved or retried; other actions need no more than a name. */
export interface Details {
  target?: string;
  mapping?: readonly Mapped[];
  /** What a migration changes; its outcome repeats that. */
  effects?: readonly Effect[];
  /** A retry covers only the incidents with this `causeHashCode`. */
  cause?: string | undefined;
  /** A retry sets these first. */
  variables?: readonly (readonly [name: string, json: string])[];
}

const ofCause = ({ cause }: Details): object =>
  cause ? { incidentCauseHashCode: Number(cause) } : {};

/** The body of a retry. Its variables stay JSON text, so numbers keep all their digits. */
function retryBody(fields: object, { variables = [] }: Details): Raw {
  const members = Object.entries(fields).map(([name, it]) => [name, JSON.stringify(it)] as const);
  if (variables.length > 0) members.push(["variables", object(variables)]);
  return new Raw(object(members));
}

const OF_MANY: Record<ActionId, string> = {
  repair: "incident-resolution",
  cancel: "cancellation",
  suspend: "suspension",
  resume: "resumption",
  move: "modification",
  migrate: "migration",
  delete: "deletion",
};

/** Begins an operation on exactly these instances, and gives its key. */
export async function beginForMany(
  action: ActionId,
  keys: readonly string[],
  details: Details,
  perSecond: number,
): Promise<string> {
  const rate = perSecond > 0 ? `?itemsPerSecond=${perSecond}` : "";
  const filter = { processInstanceKey: { $in: keys } };
  const { batchOperationKey } = await post<CreatedBatchOperation>(
    `/v2/process-instances/${OF_MANY[action]}${rate}`,
    action === "repair"
      ? retryBody({ filter: { ...filter, ...ofCause(details) } }, details)
      : { filter, ...detailsOfMany(action, details) },
  );
  return batchOperationKey;
}

function detailsOfMany(action: ActionId, { target, mapping = [] }: Details): object {
  if (action === "migrate")
    return { migrationPlan: { targetProcessDefinitionKey: target, mappingInstructions: mapping } };
  if (action === "move") return { moveInstructions: mapping };
  return {};
}

/**
 * Applies the action to one instance; `dryRun` only validates it. A retry runs as a batch operation, whose key is
 * returned.
 */
export async function doWithOne(
  action: ActionId,
  key: string,
  details: Details,
  dryRun = false,
): Promise<string | undefined> {
  const path = `/v2/process-instances/${key}`;
  const dry = dryRun ? "?dryRun=true" : "";
  switch (action) {
    case "repair": {
      const body = retryBody(ofCause(details), details);
      return (await post<CreatedBatchOperation>(`${path}/incident-resolution`, body))
        .batchOperationKey;
    }
    case "migrate":
      await post(`${path}/migration${dry}`, {
        targetProcessDefinitionKey: details.target,
        mappingInstructions: details.mapping ?? [],
      });
      return undefined;
    case "move": {
      const moveInstructions = (details.mapping ?? []).map(
        ({ sourceElementId, targetElementId }) => ({
          sourceElementInstruction: { sourceType: "byId", sourceElementId },
          targetElementId,
          ancestorScopeInstruction: { ancestorScopeType: "inferred" },
        }),
      );
      await post(`${path}/modification${dry}`, { moveInstructions });
      return undefined;
    }
    default:
      await call("POST", `${path}/${OF_MANY[action]}`, { body: {} });
      return undefined;
  }
}

/** Finds the changes since a preview that the engine's precondition does not cover, directly before a plan is sent. */

import { post } from "../api/client.ts";
import type { ProcessInstanceStep as Step } from "../api/schema.ts";
import type { Found } from "../api/types.ts";
import { STEPS_MAX } from "./history.ts";
import type { Plan } from "./plan.ts";
import type { Precondition } from "./precondition.ts";
import { isHeld } from "./uses.ts";

/** New steps that are read. An instance with more counts as changed. */
const NEW_STEPS_MAX = 100;

export async function isStale(plan: Plan): Promise<boolean> {
  for (const it of plan.preconditions) {
    const { steps, hasMore } = await stepsSince(it);
    if (hasMore || !steps.every((step) => isCompared(step, it))) return true;
    // The engine does not know that a job has timed out.
    if (await isHeld(...it.unactivated)) return true;
  }
  return false;
}

async function stepsSince({ processInstanceKey, steps: from }: Precondition) {
  if (from === undefined) return { steps: [], hasMore: false };
  const path = `/v2/process-instances/${processInstanceKey}/steps/search`;
  // A page that starts at an offset has to end within the search window.
  const limit = Math.min(NEW_STEPS_MAX, STEPS_MAX - from);
  const { items, page } = await post<Found<Step>>(path, { page: { from, limit } });
  const hasMore = page.hasMoreTotalItems === true || page.totalItems > from + items.length;
  return { steps: items, hasMore };
}

/** Whether a step changes nothing but a variable that the engine compares. */
const isCompared = ({ type, scopeKey, name }: Step, { expected }: Precondition): boolean =>
  type === "COMMAND" ||
  (type === "VARIABLE_UPDATED" && expected.get(scopeKey ?? "")?.has(name ?? "") === true);

/** Follows a submitted correction to the outcome of each instance. */
import { Refusal, Unreachable } from "../api/client.ts";
import { searchAll } from "../api/paging.ts";
import type { BatchItem } from "../api/types.ts";
import { rejectionOf } from "../operations/correction.ts";
import { ENDED, replayUnit, withoutKeys } from "./examine.ts";
import type { Fix } from "./fix.ts";
import { isAffected } from "./plan.ts";
import { forEach } from "./pool.ts";
import type { Planned, Report, Submitted } from "./submit.ts";

const POLL_MS = 250;

/** Ends when each item has an outcome. The operation itself looks completed before all partitions have their items. */
export async function follow(
  { key, items }: Submitted,
  fix: Fix,
  stop: AbortSignal,
  report: Report,
): Promise<void> {
  const open = new Map(items);
  while (!stop.aborted) {
    await forEach(await endedItems(key), stop, async (item) => {
      const planned = open.get(item.itemKey);
      if (!planned) return;
      open.delete(item.itemKey);
      report(item.itemKey, await problemOf(item, planned, fix));
    });
    if (open.size === 0) return;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** Empty during an outage or a login: the operation continues meanwhile. */
async function endedItems(batchOperationKey: string): Promise<BatchItem[]> {
  const filter = { batchOperationKey, state: { $neq: "ACTIVE" } };
  try {
    return (await searchAll<BatchItem>("/v2/batch-operation-items/search", { filter })).items;
  } catch (error) {
    const isTemporary = error instanceof Refusal && [401, 503, 504].includes(error.status);
    if (isTemporary || error instanceof Unreachable) return [];
    throw error;
  }
}

async function problemOf(item: BatchItem, planned: Planned, fix: Fix): Promise<string | null> {
  switch (item.state) {
    case "COMPLETED":
      return verify(planned, fix).catch(
        (error: Error) => `changed, but could not be checked: ${withoutKeys(error.message)}`,
      );
    case "FAILED":
      return `not changed, because ${withoutKeys(rejectionOf(item))}`;
    case "CANCELED":
      return "not changed, because the operation was canceled";
    default:
      throw new Error(`The item ${item.itemKey} has the unexpected state ${item.state}.`);
  }
}

/** The engine's precondition does not cover a branch that has started and ended after the preflight. */
async function verify({ correction, plan }: Planned, fix: Fix): Promise<string | null> {
  const after = await replayUnit(correction, fix);
  if (typeof after === "string") {
    // A modification may let the instance end, and a plain restart needs no history.
    const isDone = plan.rerun && (after === ENDED || plan.isRestart);
    return isDone ? null : `changed, but could not be checked: ${after}`;
  }
  const raced = after.dependents.find(
    (it) =>
      it.start <= after.runs.correctedAt &&
      !it.isSuperseded &&
      !correction.dependents.includes(it.key),
  );
  if (raced)
    return `changed, but "${raced.node.name}" ran meanwhile, and may have used an old value`;
  // The result of a repeated step may be unknown again.
  const uses = after.uses.filter((it) => it.kind !== "unknown");
  return isAffected({ ...after, uses }) ? "changed, but still differs from the fixed model" : null;
}

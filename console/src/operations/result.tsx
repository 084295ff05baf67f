/**
 * The result of a batch operation. The server calls it completed even if all of its items failed, and calls a retry
 * completed even if the step fails again.
 */
import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { findFirst } from "../api/paging.ts";
import type { BatchOperation } from "../api/types.ts";
import { count } from "../format.ts";
import { State } from "../parts/state.tsx";
import { isOpen } from "./controls.tsx";

/** A job fails again soon or not at all, and a list has one request per retry. So polling backs off. */
const POLL_STEP_MS = 2_000;
const POLL_MAX_MS = 60_000;

export const isRetry = (it: BatchOperation): boolean =>
  it.batchOperationType === "RESOLVE_INCIDENT";

/** Counts the instances of an ended retry that have an incident now. */
function useStillFailing(operation: BatchOperation) {
  const { batchOperationKey } = operation;
  const search = { filter: { batchOperationKey, hasIncident: true } };
  return useQuery({
    queryKey: ["operation", batchOperationKey, "still-failing"],
    queryFn: async ({ signal }) => (await findFirst("process-instances", search, 1, signal)).page,
    enabled:
      useAccess().canProcess("READ_PROCESS_INSTANCE") && isRetry(operation) && !isOpen(operation),
    refetchInterval: ({ state }) =>
      Math.min(POLL_STEP_MS * 2 ** state.dataUpdateCount, POLL_MAX_MS),
    gcTime: 0,
  }).data;
}

export function OperationState({ of }: { of: BatchOperation }) {
  const failing = useStillFailing(of);
  if (of.state !== "COMPLETED") return <State state={of.state} />;
  if (of.operationsFailedCount > 0) return <State state="COMPLETED_WITH_FAILURES" isFailure />;
  return failing?.totalItems ? (
    <State state="INCIDENTS_OPEN" isFailure />
  ) : (
    <State state={of.state} />
  );
}

export function FailedCount({ of }: { of: BatchOperation }) {
  const failing = useStillFailing(of);
  const rejected = of.operationsFailedCount;
  if (failing?.totalItems) {
    return (
      <b class="bad">
        {rejected > 0 && `${count(rejected)} rejected, `}
        {count(failing.totalItems)}
        {failing.hasMoreTotalItems && "+"} failing
      </b>
    );
  }
  if (rejected > 0) return <b class="bad">{count(rejected)}</b>;
  return <span class="quiet">{isRetry(of) && !failing ? "unknown" : 0}</span>;
}

/** How far an operation is, and what came of each of its items. */

import { useQuery } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { get } from "../api/client.ts";
import { usePaged } from "../api/paging.ts";
import type { BatchItem, BatchOperation } from "../api/types.ts";
import { useIsDegraded } from "../cluster/health.tsx";
import { count, many } from "../format.ts";
import { allKeys } from "../instances/list.ts";
import { Csv } from "../parts/csv.tsx";
import { Icon } from "../parts/icon.tsx";
import { MorePages } from "../parts/more.tsx";
import { Failed, Loading, LoadingOrFailed } from "../parts/small.tsx";
import { Controls, isOpen, processedOf } from "./controls.tsx";
import { outcomeOf } from "./correction.ts";
import { openIncidents } from "./incidents.ts";
import { ItemKey } from "./item.tsx";
import { isRetry, OperationState } from "./result.tsx";

const POLL_MS = 700;
/** An operation looks completed until the other partitions have received their items. */
const ENDED_POLL_MS = 3_000;
const MESSAGES_SHOWN = 20;
/** Instances that are named beside a message that many have. */
const LINKS_SHOWN = 3;

export function useOperation(key: string) {
  return useQuery({
    queryKey: ["operation", key],
    queryFn: ({ signal }) => get<BatchOperation>(`/v2/batch-operations/${key}`, signal),
    refetchInterval: ({ state }) => (state.data && isOpen(state.data) ? POLL_MS : ENDED_POLL_MS),
    staleTime: 0,
  });
}

export function Progress({ operation }: { operation: string }) {
  if (useAccess().can("BATCH:READ")) return <BatchProgress operation={operation} />;
  return (
    <p class="told" role="status">
      <Icon name="done" /> The batch operation has started. Its progress needs the permission READ
      on BATCH.
    </p>
  );
}

function BatchProgress({ operation }: { operation: string }) {
  const { data: it, error } = useOperation(operation);
  if (!it) return <LoadingOrFailed error={error} />;
  return (
    <div class="stack" role="status">
      <Summary operation={it}>
        <a href={address(["operations", operation])}>Batch operation</a>
        {isOpen(it) && <span class="quiet">It continues if you close this page.</span>}
      </Summary>
      <Failed error={error} />
      {it.operationsFailedCount > 0 && <FailedItems operation={it} />}
      <StillOpen operation={it} />
    </div>
  );
}

interface SummaryProps {
  operation: BatchOperation;
  /** Shown beside the controls. */
  children: ComponentChildren;
}

export function Summary({ operation: it, children }: SummaryProps) {
  const isDegraded = useIsDegraded();
  const remaining = it.operationsTotalCount - processedOf(it);
  return (
    <>
      <div class="row">
        <OperationState of={it} />
        <progress
          aria-label="Progress"
          max={Math.max(1, it.operationsTotalCount)}
          value={processedOf(it)}
        />
        <span>
          {count(it.operationsCompletedCount)}{" "}
          {isRetry(it) ? "retried" : it.isCorrection ? "corrected" : "completed"}
          {it.operationsFailedCount > 0 && (
            <b class="bad"> · {count(it.operationsFailedCount)} failed</b>
          )}
          {remaining > 0 && ` · ${count(remaining)} ${isOpen(it) ? "remaining" : "canceled"}`}
        </span>
        {isDegraded && <span class="warned">may be incomplete</span>}
      </div>
      <div class="row">
        {children}
        <span class="end" />
        <Controls operation={it} />
      </div>
    </>
  );
}

export function FailedItems({ operation }: { operation: BatchOperation }) {
  const filter = { batchOperationKey: operation.batchOperationKey, state: "FAILED" };
  const items = usePaged<BatchItem>(
    ["operation"],
    "/v2/batch-operation-items/search",
    { filter },
    { refetchInterval: 2_000 },
  );
  return (
    <ul class="plain results">
      <li>
        <Csv list="batch-operation-items" search={{ filter }} />
      </li>
      {items.data?.items.map((it) => (
        <li key={it.itemKey}>
          <ItemKey of={it} />{" "}
          <span class="bad">{operation.isCorrection ? outcomeOf(it) : it.errorMessage}</span>
        </li>
      ))}
      <li>
        <Failed error={items.error} />
        <MorePages list={items} what="failed items" />
      </li>
    </ul>
  );
}

/** The result of a retry: the incidents that its instances, or instances that they called, have now. */
export function StillOpen({ operation: it }: { operation: BatchOperation }) {
  const canRead = useAccess().canProcess("READ_PROCESS_INSTANCE");
  return canRead && isRetry(it) && !isOpen(it) ? (
    <OpenIncidents operation={it.batchOperationKey} />
  ) : null;
}

function OpenIncidents({ operation }: { operation: string }) {
  const isDegraded = useIsDegraded();
  const incidents = useQuery({
    queryKey: ["operation", operation, "incidents"],
    queryFn: async ({ signal }) =>
      openIncidents(
        await allKeys(
          { filter: { batchOperationKey: operation, hasIncident: true } },
          undefined,
          signal,
        ),
        signal,
      ),
    refetchInterval: 3_000,
    gcTime: 0,
  });
  if (incidents.error) return <Failed error={incidents.error} />;
  if (!incidents.data) return <Loading />;
  const items = incidents.data;
  const byMessage = [...Map.groupBy(items, (it) => it.errorMessage)];
  if (items.length === 0) {
    if (isDegraded) return <p class="warned">Unknown: their incidents cannot be read now.</p>;
    return (
      <p class="told">
        <Icon name="done" /> None of them has an incident.
      </p>
    );
  }
  return (
    <div class="told warned">
      <Icon name="incident" />
      <div class="stack">
        <b>{many(items.length, "incident is", "incidents are")} open after the retry:</b>
        <ul class="plain results">
          {byMessage.slice(0, MESSAGES_SHOWN).map(([message, them]) => (
            <li key={message}>
              <p>{message}</p>
              {them.slice(0, LINKS_SHOWN).map((it) => (
                <a
                  key={it.incidentKey}
                  href={address(["instances", it.processInstanceKey], { repair: it.incidentKey })}
                >
                  {it.processInstanceKey}{" "}
                </a>
              ))}
              {them.length > LINKS_SHOWN && `and ${count(them.length - LINKS_SHOWN)} more`}
            </li>
          ))}
        </ul>
        {byMessage.length > MESSAGES_SHOWN &&
          `and ${many(byMessage.length - MESSAGES_SHOWN, "more error")}`}
      </div>
    </div>
  );
}

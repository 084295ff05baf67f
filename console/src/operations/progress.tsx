/** How far an operation is, and what came of each of its items. */

import { useMutation, useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { get, post } from "../api/client.ts";
import { usePaged } from "../api/paging.ts";
import type { BatchItem, BatchOperation } from "../api/types.ts";
import { count, many } from "../format.ts";
import { allKeys } from "../instances/list.ts";
import { Csv } from "../parts/csv.tsx";
import { Icon } from "../parts/icon.tsx";
import { MorePages } from "../parts/more.tsx";
import { Failed, Loading } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { openIncidents } from "./incidents.ts";

const POLL_MS = 700;
const MESSAGES_SHOWN = 20;
/** Instances that are named beside a message that many have. */
const LINKS_SHOWN = 3;

const isOpen = (it: BatchOperation | undefined): boolean =>
  it === undefined || ["ACTIVE", "CREATED", "SUSPENDED"].includes(it.state);

export function useOperation(key: string) {
  return useQuery({
    queryKey: ["operation", key],
    queryFn: ({ signal }) => get<BatchOperation>(`/v2/batch-operations/${key}`, signal),
    refetchInterval: ({ state }) => (isOpen(state.data) ? POLL_MS : false),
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
  const access = useAccess();
  const canSteer = access.can("BATCH:UPDATE");
  const asked = useOperation(operation);
  const it = asked.data;
  const steer = useMutation({
    mutationFn: (what: "suspension" | "resumption" | "cancellation") =>
      post(`/v2/batch-operations/${operation}/${what}`),
    onSettled: () => asked.refetch(),
  });
  if (!it) return asked.error ? <Failed error={asked.error} /> : <Loading />;
  const ended = it.operationsCompletedCount + it.operationsFailedCount;
  const isRetry = it.batchOperationType === "RESOLVE_INCIDENT";
  return (
    <div class="stack" role="status">
      <div class="row">
        <State state={it.state} />
        <progress aria-label="Done" max={Math.max(1, it.operationsTotalCount)} value={ended} />
        <span>
          {count(it.operationsCompletedCount)} {isRetry ? "retried" : "done"}
          {it.operationsFailedCount > 0 && (
            <b class="bad"> · {count(it.operationsFailedCount)} failed</b>
          )}
          {isOpen(it) && ` · ${count(it.operationsTotalCount - ended)} remaining`}
        </span>
      </div>
      <div class="row">
        <a href={address(["operations", operation])}>Batch operation</a>
        {isOpen(it) && <span class="quiet">It continues if you close this page.</span>}
        <span class="end" />
        {canSteer && it.state === "SUSPENDED" ? (
          <button type="button" onClick={() => steer.mutate("resumption")}>
            Resume
          </button>
        ) : (
          canSteer &&
          isOpen(it) && (
            <button type="button" onClick={() => steer.mutate("suspension")}>
              Pause
            </button>
          )
        )}
        {canSteer && isOpen(it) && (
          <button type="button" class="danger" onClick={() => steer.mutate("cancellation")}>
            Skip remaining items
          </button>
        )}
      </div>
      <Failed error={steer.error ?? asked.error} />
      {it.operationsFailedCount > 0 && <FailedItems operation={operation} />}
      {!isOpen(it) && isRetry && access.canProcess("READ_PROCESS_INSTANCE") && (
        <StillOpen operation={operation} />
      )}
    </div>
  );
}

function FailedItems({ operation }: { operation: string }) {
  const filter = { batchOperationKey: operation, state: "FAILED" };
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
          <a href={address(["instances", it.processInstanceKey])} class="key">
            {it.processInstanceKey}
          </a>{" "}
          <span class="bad">{it.errorMessage}</span>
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
function StillOpen({ operation }: { operation: string }) {
  const incidents = useQuery({
    queryKey: ["operation", operation, "incidents"],
    queryFn: async ({ signal }) =>
      openIncidents(
        await allKeys({ filter: { batchOperationKey: operation, hasIncident: true } }),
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

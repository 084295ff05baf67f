/** "Is anything wrong?": what runs, and incidents by error. */

import { useQuery, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { address } from "../address.ts";
import { useModel } from "../api/ask.ts";
import { post } from "../api/client.ts";
import { useLive } from "../api/live.ts";
import { searchAll, usePaged } from "../api/paging.ts";
import type { ErrorCount, Found, Incident, ProcessCount } from "../api/types.ts";
import { Empty, useIsCurrent } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { allKeys } from "../instances/list.ts";
import { ACTIONS } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { MorePages } from "../parts/more.tsx";
import { Failed, Loading, Time } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Rates } from "./rates.tsx";
import "./home.css";

const ERRORS_SHOWN = 10;
/** This page asks for each error: under load it lags by so much. */
const PAUSE_MS = 3_000;

function useCounts() {
  return useQuery({
    queryKey: ["changing", "counts"],
    queryFn: ({ signal }) =>
      searchAll<ProcessCount>(
        "/v2/process-definitions/statistics/process-instances",
        {
          sort: [
            { field: "activeInstancesWithIncidentCount", order: "DESC" },
            { field: "activeInstancesWithoutIncidentCount", order: "DESC" },
          ],
        },
        { signal },
      ),
  });
}

export function HomePage() {
  const client = useQueryClient();
  useLive({ pauseMs: PAUSE_MS }, () => client.invalidateQueries({ queryKey: ["changing"] }));
  const counts = useCounts();
  const isCurrent = useIsCurrent() && !counts.error;
  const processes = counts.data?.items ?? [];
  const failing = processes.reduce((sum, it) => sum + it.activeInstancesWithIncidentCount, 0);
  const running = processes.reduce(
    (sum, it) => sum + it.activeInstancesWithoutIncidentCount,
    failing,
  );
  return (
    <>
      <h1 class="skip">Start page</h1>
      <Failed error={counts.error} />
      {counts.isPending && !counts.error && <Loading />}
      {counts.data && (
        <div class="row numbers">
          <a href={address(["instances"])}>
            <b>{isCurrent || running > 0 ? count(running) : "?"}</b> running
          </a>
          <a
            href={address(["instances"], { state: "incident" })}
            class={failing > 0 ? "bad" : isCurrent ? "good" : ""}
          >
            <b>{isCurrent || failing > 0 ? count(failing) : "?"}</b> with incidents
          </a>
          {isCurrent && <Rates />}
        </div>
      )}
      <div class="columns">
        <Errors />
        <section class="sheet">
          <h2>Processes</h2>
          {processes.length > 0 && (
            <Table
              label="Processes"
              rows={processes}
              columns={PROCESSES}
              keyOf={(it) => it.processDefinitionId}
            />
          )}
          {counts.isSuccess && processes.length === 0 && (
            <Empty what="active instances">
              <a href={address(["processes"])}>Deploy or start a process</a>
            </Empty>
          )}
        </section>
      </div>
    </>
  );
}

const PROCESSES: readonly Column<ProcessCount>[] = [
  {
    title: "Process",
    kind: "wide",
    cell: (it) => (
      <a
        href={address(["instances"], { process: it.processDefinitionId })}
        title={it.processDefinitionId}
      >
        {it.latestProcessDefinitionName ?? it.processDefinitionId}
      </a>
    ),
  },
  {
    title: "Running",
    kind: "number",
    cell: (it) =>
      count(it.activeInstancesWithoutIncidentCount + it.activeInstancesWithIncidentCount),
  },
  {
    title: "Incidents",
    kind: "number",
    cell: (it) =>
      it.activeInstancesWithIncidentCount > 0 ? (
        <a
          class="bad"
          href={address(["instances"], { process: it.processDefinitionId, state: "incident" })}
        >
          {count(it.activeInstancesWithIncidentCount)}
        </a>
      ) : (
        <span class="quiet">0</span>
      ),
  },
];

function Errors() {
  // The dialog outlives the row of its error, which goes when the retry succeeds.
  const [keys, setKeys] = useState<string[]>();
  const errors = usePaged<ErrorCount>(
    ["changing", "errors"],
    "/v2/incidents/statistics/process-instances-by-error",
    { sort: [{ field: "activeInstancesWithErrorCount", order: "DESC" }] },
    { size: ERRORS_SHOWN },
  );
  return (
    <section class="sheet">
      <h2>Incidents by error</h2>
      <Failed error={errors.error} />
      <ul class="plain errors">
        {errors.data?.items.map((it) => (
          <li key={it.errorHashCode}>
            <OneError error={it} onRetry={setKeys} />
          </li>
        ))}
      </ul>
      {errors.isPending && <Loading />}
      {errors.isSuccess && errors.data.items.length === 0 && <Empty what="open incidents" />}
      <MorePages list={errors} what="errors" />
      {keys && (
        <PlanDialog action={ACTIONS.repair} keys={keys} onClose={() => setKeys(undefined)} />
      )}
    </section>
  );
}

function OneError({ error, onRetry }: { error: ErrorCount; onRetry: (keys: string[]) => void }) {
  const [failure, setFailure] = useState<unknown>();
  const first = useQuery({
    queryKey: ["changing", "first-incident", error.errorHashCode],
    queryFn: ({ signal }) =>
      post<Found<Incident>>(
        "/v2/incidents/search",
        {
          filter: { errorMessage: error.errorMessage, state: "ACTIVE" },
          sort: [{ field: "creationTime", order: "ASC" }],
          page: { limit: 1 },
        },
        signal,
      ),
  }).data?.items[0];
  const elements = useModel(first?.processDefinitionKey).data?.elements;
  const name = (id: string) => elements?.get(id)?.name ?? id;
  const filter = { state: "incident", error: String(error.errorHashCode) };
  // Those that have it now are the ones that are retried.
  const repair = () =>
    allKeys({ filter: { incidentErrorHashCode: error.errorHashCode, hasIncident: true } }).then(
      onRetry,
      setFailure,
    );
  return (
    <article>
      <b class="bad">{count(error.activeInstancesWithErrorCount)}</b>
      <div>
        <p class="message">
          <a href={address(["instances"], filter)}>{error.errorMessage || "No message"}</a>
        </p>
        {first && (
          <p class="quiet">
            {name(first.processDefinitionId)} · {name(first.elementId)} · since{" "}
            <Time at={first.creationTime} />
          </p>
        )}
        <Failed error={failure} />
      </div>
      <button type="button" onClick={repair}>
        Retry all
      </button>
    </article>
  );
}

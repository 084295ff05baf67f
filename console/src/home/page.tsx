/** "Is anything wrong?": what runs, and incidents by error. */
import { useQuery, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { address } from "../address.ts";
import { post } from "../api/client.ts";
import { useLive } from "../api/live.ts";
import type { ErrorCount, Found, Incident, ProcessCount } from "../api/types.ts";
import { count, many } from "../format.ts";
import { allKeys } from "../instances/list.ts";
import { ACTIONS } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Failed, Loading, Nothing, Time } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Rates } from "./rates.tsx";
import "./home.css";

/** Processes of which the counts are added up; a page lists fewer. */
const PROCESSES_MAX = 1_000;
const ERRORS_SHOWN = 10;
/** This page asks for each error: under load it lags by so much. */
const PAUSE_MS = 3_000;

function useCounts() {
  return useQuery({
    queryKey: ["changing", "counts"],
    queryFn: ({ signal }) =>
      post<Found<ProcessCount>>(
        "/v2/process-definitions/statistics/process-instances",
        {
          sort: [
            { field: "activeInstancesWithIncidentCount", order: "DESC" },
            { field: "activeInstancesWithoutIncidentCount", order: "DESC" },
          ],
          page: { limit: PROCESSES_MAX },
        },
        signal,
      ),
  });
}

export function HomePage() {
  const client = useQueryClient();
  useLive({ pauseMs: PAUSE_MS }, () => client.invalidateQueries({ queryKey: ["changing"] }));
  const counts = useCounts();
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
            <b>{count(running)}</b> running
          </a>
          <a
            href={address(["instances"], { state: "incident" })}
            class={failing > 0 ? "bad" : "good"}
          >
            <b>{count(failing)}</b> with incidents
          </a>
          <Rates />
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
          {counts.data && processes.length === 0 && (
            <Nothing>
              Nothing runs. <a href={address(["processes"])}>Deploy a process or start one</a>
            </Nothing>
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
  const errors = useQuery({
    queryKey: ["changing", "errors"],
    queryFn: ({ signal }) =>
      post<Found<ErrorCount>>(
        "/v2/incidents/statistics/process-instances-by-error",
        {
          sort: [{ field: "activeInstancesWithErrorCount", order: "DESC" }],
          page: { limit: ERRORS_SHOWN },
        },
        signal,
      ),
  });
  const rest = (errors.data?.page.totalItems ?? 0) - ERRORS_SHOWN;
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
      {errors.data?.items.length === 0 && <Nothing>No incidents. Everything goes its way.</Nothing>}
      {rest > 0 && (
        <p class="padded">
          <a href={address(["instances"], { state: "incident" })}>{many(rest, "more error")}</a>
        </p>
      )}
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
            {first.processDefinitionId} · {first.elementId} · since <Time at={first.creationTime} />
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

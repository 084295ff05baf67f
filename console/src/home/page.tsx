/** "Is anything wrong?": what runs, and incidents by error. */

import { useQuery, useQueryClient } from "@tanstack/preact-query";
import type { Access } from "../access/access.ts";
import { useAccess } from "../access/context.ts";
import { canOpen } from "../access/pages.ts";
import { tenantColumns } from "../access/tenants.tsx";
import { address } from "../address.ts";
import { activeCount } from "../api/ask.ts";
import { useLive } from "../api/live.ts";
import { searchAll } from "../api/paging.ts";
import type { ProcessCount } from "../api/types.ts";
import { Empty, useIsCurrent } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { Failed, Loading } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Errors } from "./errors.tsx";
import { Rates } from "./rates.tsx";
import "./home.css";

/** The statistics read every open incident, so under load the page refreshes at most this often. */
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
  const access = useAccess();
  const client = useQueryClient();
  useLive({ pauseMs: PAUSE_MS }, () => client.invalidateQueries({ queryKey: ["changing"] }));
  const counts = useCounts();
  const isCurrent = useIsCurrent() && !counts.error;
  const canBegin = access.can("RESOURCE:CREATE") || access.canProcess("CREATE_PROCESS_INSTANCE");
  const processes = counts.data?.items ?? [];
  const failing = processes.reduce((sum, it) => sum + it.activeInstancesWithIncidentCount, 0);
  const running = processes.reduce((sum, it) => sum + activeCount(it), 0);
  return (
    <>
      <h1 class="skip">Start page</h1>
      <Failed error={counts.error} />
      {counts.isPending && !counts.error && <Loading />}
      {counts.data && (
        <div class="row numbers">
          <a href={address(["instances"])}>
            <b>{isCurrent || running > 0 ? count(running) : "?"}</b> active
          </a>
          <a
            href={address(["instances"], { state: "incident" })}
            class={failing > 0 ? "bad" : isCurrent ? "good" : ""}
          >
            <b>{isCurrent || failing > 0 ? count(failing) : "?"}</b> with incidents
          </a>
          {isCurrent && access.can("SYSTEM:READ_USAGE_METRIC") && <Rates />}
        </div>
      )}
      <div class="columns">
        <Errors failing={counts.data && failing} />
        <section class="sheet">
          <h2>Processes</h2>
          {processes.length > 0 && (
            <Table
              label="Processes"
              rows={processes}
              columns={processColumns(access)}
              keyOf={(it) => `${it.tenantId} ${it.processDefinitionId}`}
            />
          )}
          {counts.isSuccess && processes.length === 0 && (
            <Empty what="active instances">
              {canOpen(access, "processes") && canBegin && (
                <a href={address(["processes"])}>Deploy or start a process</a>
              )}
            </Empty>
          )}
        </section>
      </div>
    </>
  );
}

const instancesOf = (access: Access, it: ProcessCount, state?: string): string =>
  address(["instances"], { process: it.processDefinitionId, tenant: access.tenantOf(it), state });

const processColumns = (access: Access): Column<ProcessCount>[] => [
  {
    title: "Process",
    kind: "wide",
    cell: (it) => (
      <a href={instancesOf(access, it)} title={it.processDefinitionId}>
        {it.latestProcessDefinitionName ?? it.processDefinitionId}
      </a>
    ),
  },
  ...tenantColumns(access),
  {
    title: "Active",
    kind: "number",
    cell: (it) => count(activeCount(it)),
  },
  {
    title: "Incidents",
    kind: "number",
    cell: (it) =>
      it.activeInstancesWithIncidentCount > 0 ? (
        <a class="bad" href={instancesOf(access, it, "incident")}>
          {count(it.activeInstancesWithIncidentCount)}
        </a>
      ) : (
        <span class="quiet">0</span>
      ),
  },
];

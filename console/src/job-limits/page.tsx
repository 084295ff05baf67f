/** The limited and paused job types, and why their jobs wait. */
import { useQuery } from "@tanstack/preact-query";
import { DEFAULT_TENANT } from "../access/access.ts";
import { useAccess } from "../access/context.ts";
import { TenantFilter, TenantLabel, tenantColumns, useTenantFilter } from "../access/tenants.tsx";
import { address, changed, usePlace } from "../address.ts";
import { getIfExists } from "../api/client.ts";
import type { JobLimit, JobLimitValue } from "../api/schema.ts";
import { Empty } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { Failed, Loading, Nothing } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { LimitActions, ListActions, pathOf } from "./actions.tsx";
import { JOB_LIMITS, type LimitId, listLimits } from "./list.ts";
import { rateText } from "./rate.ts";

/** The change stream does not report job limits. */
const POLL_MS = 2_000;

const REASONS: Record<string, string> = {
  PAUSED: "Paused",
  MAX_ACTIVE: "Maximum reached",
  RATE: "Rate reached",
  PARTITIONS: "Waiting for partitions",
  WORKER: "Waiting for a worker",
};

type Counts = Pick<JobLimitValue, "active" | "waiting" | "reason">;

const reasonOf = ({ reason }: Counts): string => (reason ? (REASONS[reason] ?? reason) : "");

const COUNTS: readonly Column<Counts>[] = [
  { title: "Active", kind: "number", cell: (it) => count(it.active) },
  { title: "Waiting", kind: "number", cell: (it) => count(it.waiting) },
  { title: "Reason", cell: (it) => <span title={reasonOf(it)}>{reasonOf(it)}</span> },
];

function describe({ paused, maxActive, rate, perHeader }: JobLimit): string {
  const parts = [
    paused && "paused",
    maxActive && `${count(maxActive)} active`,
    rate && rateText(rate),
    perHeader && `per ${perHeader}`,
  ];
  return parts.filter(Boolean).join(", ");
}

export function JobLimitsPage() {
  const { query } = usePlace();
  const jobType = query.get("type");
  const tenantId = useTenantFilter() ?? DEFAULT_TENANT;
  if (!jobType) return <LimitList />;
  return <LimitPage id={{ jobType, tenantId }} from={query.get("from") ?? ""} />;
}

function LimitList() {
  const access = useAccess();
  const tenant = useTenantFilter();
  const { data, error, isLoading } = useQuery({
    queryKey: [JOB_LIMITS, "list"],
    queryFn: ({ signal }) => listLimits(signal),
    refetchInterval: POLL_MS,
  });
  const rows = data?.filter((it) => !tenant || it.tenantId === tenant);
  const columns: Column<JobLimit>[] = [
    {
      title: "Job type",
      cell: (it) => (
        <a
          href={address(["job-limits"], { type: it.jobType, tenant: access.tenantOf(it) })}
          title={it.jobType}
        >
          {it.jobType}
        </a>
      ),
    },
    ...tenantColumns(access),
    {
      title: "Limit",
      kind: "wide",
      cell: (it) => <span title={describe(it)}>{describe(it)}</span>,
    },
    ...COUNTS,
  ];
  return (
    <>
      <div class="row">
        <h1>Job limits</h1>
        <TenantFilter />
        <span class="end" />
        <ListActions />
      </div>
      <Failed error={error} />
      {isLoading && <Loading />}
      <Pending limits={rows ?? []} />
      {rows && (
        <section class="sheet">
          {rows.length > 0 ? (
            <Table
              label="Job limits"
              rows={rows}
              columns={columns}
              keyOf={(it) => `${it.tenantId} ${it.jobType}`}
            />
          ) : (
            <Empty what="limited or paused job types" />
          )}
        </section>
      )}
    </>
  );
}

function LimitPage({ id, from }: { id: LimitId; from: string }) {
  const { data, error, isLoading } = useQuery({
    queryKey: [JOB_LIMITS, id, from],
    queryFn: ({ signal }) =>
      getIfExists<JobLimit>(`${pathOf(id)}&${new URLSearchParams({ from })}`, signal),
    refetchInterval: POLL_MS,
  });
  return (
    <>
      <div class="row">
        <h1>{id.jobType}</h1>
        <TenantLabel of={id} />
        <a class="end" href={address(["job-limits"])}>
          All job limits
        </a>
      </div>
      <Failed error={error} />
      {isLoading && <Loading />}
      {data === null && <Nothing>This job type is neither limited nor paused.</Nothing>}
      {data && (
        <>
          <p>
            Limit: <b>{describe(data)}</b>. Active jobs: <b>{count(data.active)}</b>. Waiting jobs:{" "}
            <b>{count(data.waiting)}</b>. {!data.perHeader && data.reason && `${reasonOf(data)}.`}
          </p>
          <LimitActions limit={data} />
          <Pending limits={[data]} />
          {data.perHeader && <Values limit={data} header={data.perHeader} isFirstPage={!from} />}
        </>
      )}
    </>
  );
}

interface ValuesProps {
  limit: JobLimit;
  header: string;
  isFirstPage: boolean;
}

function Values({ limit: { values, nextValue }, header, isFirstPage }: ValuesProps) {
  const value: Column<JobLimitValue> = {
    title: `Header ${header}`,
    kind: "wide",
    cell: ({ value }) =>
      value === null ? <span class="quiet">(no header)</span> : <span title={value}>{value}</span>,
  };
  return (
    <section class="sheet">
      {values.length > 0 ? (
        <Table
          label="Jobs by header value"
          rows={values}
          columns={[value, ...COUNTS]}
          keyOf={(it) => it.value ?? ""}
        />
      ) : (
        <Empty what="active or waiting jobs" />
      )}
      {(nextValue || !isFirstPage) && (
        <p class="row padded">
          {!isFirstPage && <a href={changed({ from: undefined })}>First values</a>}
          {nextValue && <a href={changed({ from: nextValue })}>Next values</a>}
        </p>
      )}
    </section>
  );
}

function Pending({ limits }: { limits: readonly JobLimit[] }) {
  const partitions = [...new Set(limits.flatMap((it) => it.pendingPartitions))];
  if (partitions.length === 0) return null;
  return (
    <p class="told warned" role="status">
      <Icon name="incident" /> These partitions have not confirmed the last change, or do not
      respond: {partitions.sort((one, other) => one - other).join(", ")}. They may still activate
      jobs as before, and the counts may be incomplete.
    </p>
  );
}

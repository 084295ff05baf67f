/** "Is the cluster well?": brokers, partitions, disks, views, exporters and workers. */

import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { canOpen } from "../access/pages.ts";
import { address } from "../address.ts";
import { get } from "../api/client.ts";
import type { ClusterPage as Page } from "../api/types.ts";
import { bytes, count, duration, fullMoment, many, words } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { Failed, LoadingOrFailed, Nothing } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Empty } from "./health.tsx";
import { Tests } from "./tests.tsx";
import "./cluster.css";

const POLL_MS = 2_000;
/** From here on a view or an exporter that is behind is a warning, as in the log. */
const LAG_MS = 10_000;
const FULL = 0.1;

export function ClusterPage() {
  const cluster = useQuery({
    queryKey: ["cluster"],
    queryFn: ({ signal }) => get<Page>("/console/api/cluster", signal),
    refetchInterval: POLL_MS,
  });
  if (!cluster.data) return <LoadingOrFailed error={cluster.error} />;
  const it = cluster.data;
  const faults = it.brokers.flatMap(({ nodeId, faults }) =>
    faults.map((fault) => `broker ${nodeId}: ${fault}`),
  );
  return (
    <>
      <header class="row">
        <h1>Cluster</h1>
        <span class="quiet">
          {many(it.clusterSize, "broker")}, {many(it.partitionsCount, "partition")}, version{" "}
          {it.version}
          {it.restorableTime && `, restorable up to ${fullMoment(it.restorableTime)}`}
        </span>
      </header>
      <Failed error={cluster.error} />
      {it.missing && it.missing.length > 0 && (
        <p class="told warned" role="status">
          <Icon name="incident" /> Could not be read: {it.missing.join(", ")}
        </p>
      )}
      {it.lateDistributions && (
        <Alert title="Deployments or signals have not reached every partition">
          <p>{it.lateDistributions}</p>
        </Alert>
      )}
      {it.backupProblem && (
        <Alert title="The newest backup is not known to be restorable">
          <p>{it.backupProblem}</p>
        </Alert>
      )}
      {faults.length > 0 && (
        <Alert title="Fault injection is active for a chaos experiment">
          {faults.map((fault) => (
            <p key={fault}>{fault}</p>
          ))}
        </Alert>
      )}
      <Brokers cluster={it} />
      <div class="columns">
        <section class="sheet">
          <h2>Job workers</h2>
          {it.workers.length > 0 ? (
            <Table
              label="Job workers by job type"
              rows={it.workers}
              columns={it.missing?.includes("jobs") ? WORKERS.slice(0, 2) : WORKERS}
              keyOf={(worker) => worker.jobType}
            />
          ) : it.missing?.includes("jobs") || it.missing?.includes("workers") ? (
            <Nothing>Unknown.</Nothing>
          ) : (
            <Empty what="job workers or open jobs" />
          )}
        </section>
        <Exporters exporters={it.exporters} isKnown={!it.missing?.includes("exporters")} />
        <Tests />
      </div>
      <Rules />
    </>
  );
}

const Alert = ({ title, children }: { title: string; children: preact.ComponentChildren }) => (
  <div class="failed" role="alert">
    <Icon name="incident" />
    <div>
      <b>{title}</b>
      {children}
    </div>
  </div>
);

function Brokers({ cluster: { brokers, partitionsCount } }: { cluster: Page }) {
  const partitions = Array.from({ length: partitionsCount }, (_, at) => at + 1);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll a wide table
    <section class="sheet scrolled" tabIndex={0}>
      <table aria-label="Brokers and partitions" class="brokers">
        <thead>
          <tr>
            <th>Broker</th>
            {partitions.map((partition) => (
              <th key={partition}>Partition {partition}</th>
            ))}
            <th>Free disk space</th>
          </tr>
        </thead>
        <tbody>
          {brokers.map((broker) => (
            <tr key={broker.nodeId}>
              <td>
                <b>{broker.nodeId}</b>{" "}
                {broker.isReachable ? (
                  <span class="quiet">(v{broker.version})</span>
                ) : (
                  <span class="bad">
                    <Icon name="incident" /> Unreachable
                  </span>
                )}
              </td>
              {partitions.map((partition) => (
                <td key={partition}>
                  <Replica replica={broker.partitions.find((it) => it.partitionId === partition)} />
                </td>
              ))}
              <td>
                <Disk disk={broker.disk} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Replica({
  replica,
}: {
  replica: Page["brokers"][number]["partitions"][number] | undefined;
}) {
  if (!replica) return <span class="quiet">–</span>;
  const { view } = replica;
  const isBehind = view !== null && view.lagMs > LAG_MS;
  return (
    <>
      {replica.role === "leader" ? <b>Leader</b> : <span>{words(replica.role)}</span>}
      {!replica.isHealthy && (
        <span class="bad">
          {" "}
          <Icon name="incident" /> Unhealthy
        </span>
      )}
      {view && (view.state !== "searchable" || view.lagMs > 1_000) && (
        <span class={isBehind ? "warned" : "quiet"}>
          {" "}
          view {view.state === "searchable" ? `lag ${duration(view.lagMs)}` : view.state}
        </span>
      )}
    </>
  );
}

function Disk({ disk }: { disk: Page["brokers"][number]["disk"] }) {
  if (!disk) return <span class="quiet">unknown</span>;
  const free = disk.freeBytes / disk.totalBytes;
  return (
    <span class={free < FULL ? "bad" : ""}>
      {Math.round(free * 100)} % <span class="quiet">({bytes(disk.freeBytes)})</span>
    </span>
  );
}

const WORKERS: readonly Column<Page["workers"][number]>[] = [
  { title: "Job type", kind: "wide", cell: (it) => <span title={it.jobType}>{it.jobType}</span> },
  {
    title: "Connected",
    kind: "number",
    cell: (it) => (
      <span class={it.connected === 0 && it.waiting > 0 ? "warned" : ""}>
        {count(it.connected)}
      </span>
    ),
  },
  { title: "Activatable", kind: "number", cell: (it) => count(it.waiting) },
  { title: "Activated", kind: "number", cell: (it) => count(it.taken) },
];

function Exporters({ exporters, isKnown }: { exporters: Page["exporters"]; isKnown: boolean }) {
  return (
    <section class="sheet">
      <h2>Exporters</h2>
      {exporters.length === 0 &&
        (isKnown ? <Empty what="exporters" /> : <Nothing>Unknown.</Nothing>)}
      <ul class="plain padded">
        {exporters.map((it) => {
          const lag = Math.max(0, ...it.partitions.map(({ lagMs }) => lagMs));
          const error = it.partitions.find((partition) => partition.error)?.error;
          return (
            <li key={it.name}>
              <b>{it.name}</b> {words(it.phase)}{" "}
              <span class={lag > LAG_MS ? "warned" : "quiet"}>lag {duration(lag)}</span>{" "}
              {error && <span class="bad">{error}</span>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

const Rules = () => (
  <p class="quiet">
    This page is read-only. Change the cluster with <code>skep cluster</code>, exporters with{" "}
    <code>skep exporters</code>, run experiments with <code>skep chaos</code>.{" "}
    {canOpen(useAccess(), "operations") && <a href={address(["operations"])}>Batch operations</a>}
  </p>
);

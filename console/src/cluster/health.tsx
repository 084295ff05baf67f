/** Whether the data on a page can be trusted. Without a leader, searches still succeed, from a replica that may be stale. */

import { type Query, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { canOpen } from "../access/pages.ts";
import { address } from "../address.ts";
import { get, Refusal } from "../api/client.ts";
import type { Topology } from "../api/schema.ts";
import { isManual } from "../api/slow.ts";
import { Icon } from "../parts/icon.tsx";

const POLL_MS = 3_000;

/** Describes the partitions that have no leader; empty if there are none. */
function outageOf({ partitionsCount, brokers }: Topology): string {
  const led = new Set(
    brokers
      .flatMap((it) => it.partitions)
      .filter((it) => it.role === "leader")
      .map((it) => it.partitionId),
  );
  if (led.size === 0) return "No partition has a leader.";
  const leaderless = Array.from({ length: partitionsCount }, (_, at) => at + 1).filter(
    (it) => !led.has(it),
  );
  if (leaderless.length === 0) return "";
  return `No leader for partition${leaderless.length > 1 ? "s" : ""} ${leaderless.join(", ")}.`;
}

const useOutage = (refetchInterval: number | false = false) =>
  useQuery({
    queryKey: ["topology"],
    queryFn: async ({ signal }) => outageOf(await get<Topology>("/v2/topology", signal)),
    refetchInterval,
  });

/** True only if every partition is known to have a leader. */
export function useIsCurrent(): boolean {
  const { data, failureCount } = useOutage();
  return data === "" && failureCount === 0;
}

/** True if a partition has no leader or the topology cannot be read; false while it loads. */
export function useIsDegraded(): boolean {
  const { data, failureCount } = useOutage();
  return Boolean(data) || failureCount > 0;
}

const hasServerError = ({ state: { error } }: Query): boolean =>
  error instanceof Refusal && error.status >= 500;

/** A banner for every page: missing leaders, and requests that the server failed. Repeats those, except slow scans. */
export function HealthBanner() {
  const client = useQueryClient();
  const access = useAccess();
  const { data: outage, dataUpdatedAt } = useOutage(POLL_MS);
  const [failure, setFailure] = useState<string>();
  useEffect(() => {
    const cache = client.getQueryCache();
    return cache.subscribe(() => {
      const [failed] = cache.findAll({ type: "active", predicate: hasServerError });
      setFailure(failed?.state.error?.message);
    });
  }, [client]);
  useEffect(() => {
    if (outage === "")
      client.refetchQueries(
        { type: "active", predicate: (it) => hasServerError(it) && !isManual(it) },
        { cancelRefetch: false },
      );
  }, [client, outage, dataUpdatedAt]);
  if (!outage && failure === undefined) return null;
  return (
    <p class="lost" role="alert">
      <Icon name="incident" />{" "}
      {outage ? (
        <>
          <b>{outage}</b> This page may be incomplete or out of date, and actions may fail.
        </>
      ) : (
        <>
          <b>This page is incomplete or out of date.</b> A request failed: {failure}
        </>
      )}{" "}
      {canOpen(access, "cluster") && <a href={address(["cluster"])}>Cluster status</a>}
    </p>
  );
}

/** An empty list. It says "unknown" unless the data is current. */
export function Empty({ what, children }: { what: string; children?: preact.ComponentChildren }) {
  const isCurrent = useIsCurrent();
  if (useOutage().isPending) return null;
  return (
    <p class="nothing">
      {isCurrent ? (
        <>
          No {what}. {children}
        </>
      ) : (
        `Unknown: there may be ${what} that cannot be read now.`
      )}
    </p>
  );
}

/** An entity that a search did not find. A stale replica may only lack it. */
export function NotFound({ what, children }: { what: string; children: preact.ComponentChildren }) {
  const isCurrent = useIsCurrent();
  if (useOutage().isPending) return null;
  return <p class="nothing">{isCurrent ? children : `Unknown: ${what} cannot be read now.`}</p>;
}

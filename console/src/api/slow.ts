/** Slow searches: which ones the user waits for, and which ones are too expensive to repeat automatically. */
import type { Query, QueryCache, QueryClient, QueryKey } from "@tanstack/preact-query";
import { useEffect, useState } from "preact/hooks";

/** After this long, a page says that it is still searching, and drops the rows of the previous filter. */
export const SLOW_MS = 1_000;

/** A scan that took longer is not repeated automatically: one open page would occupy the server for good. */
const REPEATED_MS_MAX = 2_000;

/** The filters for which the server may read the whole history. */
const SCANNING = /"(variables|processInstanceVariables|fullText|keywords|errorMessage|\$like)":/;

type Search = Pick<Query, "meta" | "state">;

/** The start of the last attempt of each search, and its duration once it has ended. */
const attempts = new WeakMap<Search, { startedAt: number; tookMs?: number }>();

/** Times the searches of a cache. */
export function timeSearches(cache: QueryCache): void {
  cache.subscribe((event) => {
    if (event.type !== "updated" || !event.query.meta?.isSearch) return;
    const [{ type }, now] = [event.action, performance.now()];
    const attempt = attempts.get(event.query);
    // A retry follows `failed`, so the time without a connection does not count.
    if (type === "fetch" || type === "failed") attempts.set(event.query, { startedAt: now });
    else if (attempt && (type === "success" || type === "error"))
      attempt.tookMs = now - attempt.startedAt;
  });
}

const isScan = (query: Search): boolean => query.meta?.isScan === true;

const isRunning = (query: Search): boolean => query.state.fetchStatus === "fetching";

/** Whether only the user repeats this search. */
export const isManual = (query: Search): boolean =>
  isScan(query) && (attempts.get(query)?.tookMs ?? 0) > REPEATED_MS_MAX;

/** Since when the user waits for this search. Nobody waits for the live update of a list that needs no scan. */
export function awaitedSince(query: Search): number | undefined {
  const { data, fetchMeta } = query.state;
  const isAwaited = data === undefined || fetchMeta?.fetchMore || isScan(query);
  return isRunning(query) && isAwaited ? attempts.get(query)?.startedAt : undefined;
}

/** The options of a query that searches the history with this filter. */
export function searchOptions(filter: object | undefined, pollMs?: number) {
  const isAutomatic = (query: Search) => !isManual(query);
  return {
    meta: { isSearch: true, isScan: SCANNING.test(JSON.stringify(filter ?? {})) },
    refetchOnWindowFocus: isAutomatic,
    refetchOnReconnect: isAutomatic,
    refetchInterval: (query: Search) => isAutomatic(query) && (pollMs ?? false),
  };
}

/** Repeats queries after a change on the server. A running scan ends first, and a slow one is not repeated. */
export function refresh(
  client: QueryClient,
  queryKey: QueryKey,
  isWanted: (query: Query) => boolean = () => true,
): Promise<unknown> {
  const repeat = (fits: (query: Query) => boolean) =>
    client.invalidateQueries({ queryKey, predicate: (it) => fits(it) && isWanted(it) });
  const scans = client.getQueryCache().findAll({ queryKey, predicate: isScan });
  const repeatScan = async (scan: Query) => {
    // The query reports its own error.
    if (isRunning(scan)) await scan.fetch().catch(() => undefined);
    await repeat((it) => it === scan && !isManual(it) && !isRunning(it));
  };
  return Promise.all([repeat((it) => !isScan(it)), ...scans.map(repeatScan)]);
}

/** The option that keeps the previous rows while a search loads, so that a quick one does not flicker. */
export function useBriefPlaceholder(queryKey: QueryKey) {
  const key = JSON.stringify(queryKey);
  const [expired, setExpired] = useState<string>();
  useEffect(() => {
    setExpired(undefined);
    const timer = setTimeout(() => setExpired(key), SLOW_MS);
    return () => clearTimeout(timer);
  }, [key]);
  return <T>(before: T): T | undefined => (expired === key ? undefined : before);
}

import { QueryClient, QueryObserver } from "@tanstack/preact-query";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { awaitedSince, isManual, refresh, searchOptions, timeSearches } from "./slow.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

const SCAN = { variables: [{ name: "a", value: "1" }] };

/** An observed search whose requests take this long. */
function observe(filter: object, tookMs: number) {
  const client = new QueryClient();
  timeSearches(client.getQueryCache());
  const signals: AbortSignal[] = [];
  const observer = new QueryObserver(client, {
    queryKey: ["changing"],
    queryFn: ({ signal }) => {
      signals.push(signal);
      return new Promise((resolve) => setTimeout(resolve, tookMs, []));
    },
    ...searchOptions(filter, 5_000),
  });
  observer.subscribe(() => undefined);
  const changed = () => refresh(client, ["changing"]);
  return { observer, query: observer.getCurrentQuery(), signals, changed };
}

it("neither restarts nor repeats a slow scan, unless the user asks", async () => {
  const { observer, query, signals, changed } = observe(SCAN, 60_000);
  changed();
  await vi.advanceTimersByTimeAsync(60_000);
  await changed();
  expect([signals.length, isManual(query)]).toEqual([1, true]);
  expect(searchOptions(SCAN, 5_000).refetchInterval(query)).toBe(false);
  observer.refetch();
  changed();
  expect(awaitedSince(query)).toBe(performance.now());
  await vi.advanceTimersByTimeAsync(60_000);
  expect(signals.map((it) => it.aborted)).toEqual([false, false]);
});

it("repeats a quick scan once the running one has ended", async () => {
  const { query, signals, changed } = observe(SCAN, 500);
  changed();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(signals.map((it) => it.aborted)).toEqual([false, false]);
  expect(searchOptions(SCAN, 5_000).refetchInterval(query)).toBe(5_000);
});

it("keeps updating a list that needs no scan after a slow response", async () => {
  const { query, signals, changed } = observe({ state: "ACTIVE", keywords: undefined }, 60_000);
  expect(awaitedSince(query)).toBeDefined();
  await vi.advanceTimersByTimeAsync(60_000);
  changed();
  expect([signals.length, isManual(query), awaitedSince(query)]).toEqual([2, false, undefined]);
});

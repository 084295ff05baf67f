/** Pages of instances, and where each of them stands. */

import { useInfiniteQuery, useQuery } from "@tanstack/preact-query";
import { post } from "../api/client.ts";
import { findAll } from "../api/paging.ts";
import { searchOptions, useBriefPlaceholder } from "../api/slow.ts";
import type { ElementInstance, Found, Incident, ProcessInstance } from "../api/types.ts";
import { apiFilter, apiSort, type Filter } from "./filter.ts";

const PAGE = 100;
/** Rows that a page keeps; beyond it a filter helps more than scrolling. */
export const ROWS_MAX = 5_000;
/** Instances that one operation can name by key. */
export const PLAN_MAX = 100_000;

export function useInstances(filter: Filter, isValid: boolean) {
  const queryKey = ["changing", "instances", filter];
  return useInfiniteQuery({
    queryKey,
    queryFn: ({ pageParam, signal }) =>
      post<Found<ProcessInstance>>(
        "/v2/process-instances/search",
        {
          filter: apiFilter(filter),
          sort: apiSort(filter.sort),
          page: { limit: PAGE, ...(pageParam && { after: pageParam }) },
        },
        signal,
      ),
    initialPageParam: "",
    getNextPageParam: (last, pages) =>
      last.items.length === PAGE && pages.length < ROWS_MAX / PAGE
        ? (last.page.endCursor ?? undefined)
        : undefined,
    enabled: isValid,
    placeholderData: useBriefPlaceholder(queryKey),
    ...searchOptions(isValid ? apiFilter(filter) : undefined),
  });
}

/** The keys of all instances that a search finds, as the next command needs them. */
export async function allKeys(
  { filter, ...order }: { filter: object; sort?: object },
  max = Number.POSITIVE_INFINITY,
  signal?: AbortSignal,
): Promise<string[]> {
  const items = await findAll("process-instances", filter, { ...order, max, signal });
  return items.map((it) => it.processInstanceKey);
}

export interface Standing {
  names: string[];
  since: string | undefined;
  incident: string | undefined;
}

/** Elements around others: that an instance is in them says less than what is inside. */
const CONTAINERS = new Set([
  "PROCESS",
  "SUB_PROCESS",
  "MULTI_INSTANCE_BODY",
  "AD_HOC_SUB_PROCESS",
  "EVENT_SUB_PROCESS",
]);

/** Active elements and incidents that are read for the rows in view. */
const DETAILS_MAX = 20_000;

/** Where instances stand, by key; the list does not wait for it. */
export function useStandings(instances: readonly ProcessInstance[]) {
  const keys = instances.filter((it) => it.endDate === null).map((it) => it.processInstanceKey);
  return useQuery({
    queryKey: ["changing", "standings", keys],
    queryFn: async ({ signal }) => {
      const filter = { processInstanceKey: { $in: keys }, state: "ACTIVE" };
      const [elements, incidents] = await Promise.all([
        findAll("element-instances", filter, { signal, max: DETAILS_MAX }),
        findAll("incidents", filter, { signal, max: DETAILS_MAX }),
      ]);
      return standings(elements, incidents);
    },
    enabled: keys.length > 0,
    placeholderData: (before) => before,
  });
}

export function standings(
  elements: readonly ElementInstance[],
  incidents: readonly Incident[],
): Map<string, Standing> {
  const all = new Map<string, Standing>();
  const of = (key: string) => {
    const standing = all.get(key) ?? { names: [], since: undefined, incident: undefined };
    all.set(key, standing);
    return standing;
  };
  for (const element of elements) {
    if (CONTAINERS.has(element.type)) continue;
    const standing = of(element.processInstanceKey);
    if (!standing.names.includes(element.elementName)) standing.names.push(element.elementName);
    if (standing.since === undefined || element.startDate > standing.since)
      standing.since = element.startDate;
  }
  for (const incident of incidents)
    of(incident.processInstanceKey).incident ??= incident.errorMessage;
  return all;
}

/** The analytics of process definitions, as the API returns them. */

import { useQuery } from "@tanstack/preact-query";
import { get } from "../api/client.ts";
import type { ProcessAnalytics as Analytics, AnalyticsBucket } from "../api/schema.ts";
import type { Definition } from "../api/types.ts";
import { offsetAt } from "../zone.ts";
import { type Range, rangeParameters } from "./range.ts";

export type {
  AnalyticsBucket as Bucket,
  Durations,
  ElementMetrics,
  ProcessMetrics as Metrics,
} from "../api/schema.ts";
export type { Analytics };

export type Counts = Omit<AnalyticsBucket, "time">;

/** A version with its analytics. */
export interface Side extends Analytics {
  definition: Definition;
}

export const COUNTS: readonly (readonly [field: keyof Counts, title: string])[] = [
  ["started", "Started"],
  ["completed", "Completed"],
  ["canceled", "Canceled"],
  ["incidents", "Incidents"],
];

/** Half of the shortest bucket. */
export const REFRESH_MS = 30_000;

/** One query for all versions, so that a relative range is the same for each. */
export function useAnalytics(definitions: readonly Definition[], range: Range) {
  const keys = definitions.map((it) => it.processDefinitionKey);
  return useQuery({
    queryKey: ["analytics", keys, range, offsetAt(Date.now())],
    queryFn: ({ signal }): Promise<Side[]> => {
      const parameters = new URLSearchParams(rangeParameters(range, Date.now()));
      const read = async (definition: Definition) => {
        const path = `/v2/process-definitions/${definition.processDefinitionKey}/statistics/analytics`;
        return { ...(await get<Analytics>(`${path}?${parameters}`, signal)), definition };
      };
      return Promise.all(definitions.map(read));
    },
    refetchInterval: REFRESH_MS,
  });
}

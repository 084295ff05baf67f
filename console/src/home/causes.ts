/** Open incidents grouped by definition, element and cause. */

import { useQuery } from "@tanstack/preact-query";
import { post } from "../api/client.ts";
import { usePaged } from "../api/paging.ts";
import type { IncidentsByCauseStatistic as Cause } from "../api/schema.ts";
import type { Found } from "../api/types.ts";

const BY_CAUSE = "/v2/incidents/statistics/process-instances-by-cause";
const PAGE = 10;

export type { Cause };

/** The largest group first. */
export const useCauses = () =>
  usePaged<Cause>(
    ["changing", "causes"],
    BY_CAUSE,
    {
      sort: [
        { field: "activeInstancesWithErrorCount", order: "DESC" },
        { field: "firstCreationTime", order: "ASC" },
      ],
    },
    { size: PAGE },
  );

const MESSAGE_CHARS_MAX = 80;

/** The start of the message of a group, by its `causeHashCode` or its `errorHashCode`. */
export function useErrorMessage(by: "cause" | "error", hash: string): string {
  const { data, isPending } = useQuery({
    queryKey: ["error-message", by, hash],
    queryFn: ({ signal }) =>
      post<Found<{ errorMessage: string }>>(
        `/v2/incidents/statistics/process-instances-by-${by}`,
        { filter: { [`${by}HashCode`]: Number(hash) } },
        signal,
      ),
    enabled: /^-?\d+$/.test(hash),
    // The text stays when the last such incident is resolved.
    staleTime: Number.POSITIVE_INFINITY,
  });
  if (!data) return isPending ? "…" : "unknown";
  const message = data.items[0]?.errorMessage ?? "no open incident has it";
  return message.length > MESSAGE_CHARS_MAX ? `${message.slice(0, MESSAGE_CHARS_MAX)}…` : message;
}

/** Queries for decision definitions. None is sent without the permission. */
import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { callForText, get } from "../api/client.ts";
import { findAll } from "../api/paging.ts";
import { sortBy } from "../api/parameters.ts";
import type { DecisionTrace } from "../api/types.ts";
import { readDecisions } from "./table.ts";

export const READ_DEFINITION = "DECISION_DEFINITION:READ_DECISION_DEFINITION";
export const READ_INSTANCE = "DECISION_DEFINITION:READ_DECISION_INSTANCE";

export const xmlPath = (key: string): string => `/v2/decision-definitions/${key}/xml`;

export const readTrace = (key: string, signal: AbortSignal): Promise<DecisionTrace> =>
  get(`/v2/decision-instances/${encodeURIComponent(key)}`, signal);

/** The DMN file of a definition, and its decisions by ID. */
export function useDecisionFile(key: string, id: string) {
  return useQuery({
    queryKey: ["decision-file", key],
    queryFn: async ({ signal }) => {
      const xml = await callForText("GET", xmlPath(key), { signal });
      return { xml, decisions: readDecisions(xml) };
    },
    enabled: useAccess().can(READ_DEFINITION, id),
    staleTime: Number.POSITIVE_INFINITY,
  });
}

/** All definitions that match, the newest version first. */
export function useDecisionDefinitions(filter: object, enabled = true) {
  return useQuery({
    queryKey: ["decision-definitions", filter],
    queryFn: ({ signal }) =>
      findAll("decision-definitions", filter, { sort: sortBy("-version"), signal }),
    enabled,
  });
}

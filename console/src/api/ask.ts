/** What several pages ask for. */
import { useQuery } from "@tanstack/preact-query";
import { readModel } from "../model/model.ts";
import { callForText, get, post } from "./client.ts";
import { searchAll } from "./paging.ts";
import type { Definition, ElementCount, VersionCount } from "./types.ts";

/** The file of a definition never changes. */
const FOR_EVER = { staleTime: Number.POSITIVE_INFINITY, gcTime: 600_000 };

/** The XML of a process definition, and what it says. */
export function useModel(definition: string | undefined) {
  return useQuery({
    queryKey: ["model", definition],
    queryFn: async ({ signal }) => {
      const xml = await callForText("GET", `/v2/process-definitions/${definition}/xml`, { signal });
      return readModel(xml);
    },
    enabled: definition !== undefined,
    ...FOR_EVER,
  });
}

/** All versions of a process, the newest first. */
export function useVersions(process: string | undefined) {
  return useQuery({
    queryKey: ["versions", process],
    queryFn: ({ signal }) =>
      searchAll<Definition>(
        "/v2/process-definitions/search",
        {
          filter: { processDefinitionId: process },
          sort: [{ field: "version", order: "DESC" }],
        },
        { signal },
      ),
    enabled: process !== undefined && process !== "",
    select: (found) => found.items,
  });
}

/** How many instances run in each version of a process. */
export function useVersionCounts(process: string | undefined) {
  return useQuery({
    queryKey: ["changing", "version-counts", process],
    queryFn: ({ signal }) =>
      searchAll<VersionCount>(
        "/v2/process-definitions/statistics/process-instances-by-version",
        { filter: { processDefinitionId: process } },
        { signal },
      ),
    enabled: process !== undefined && process !== "",
    select: (found) => found.items,
  });
}

/** Element statistics of the instances of a definition that match a process instance filter. */
export function useElementCounts(definition: string | undefined, filter: object) {
  return useQuery({
    queryKey: ["changing", "element-counts", definition, filter],
    queryFn: ({ signal }) =>
      post<{ items: ElementCount[] }>(
        `/v2/process-definitions/${definition}/statistics/element-instances`,
        { filter },
        signal,
      ),
    enabled: definition !== undefined,
    select: (found) => found.items,
  });
}

export function useDefinition(key: string | undefined) {
  return useQuery({
    queryKey: ["definition", key],
    queryFn: ({ signal }) => get<Definition>(`/v2/process-definitions/${key}`, signal),
    enabled: key !== undefined,
    ...FOR_EVER,
  });
}

/** What several pages ask for. */

import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { readModel } from "../model/model.ts";
import { escaped } from "../search/condition.ts";
import { callForText, get, post } from "./client.ts";
import { findAll, findFirst, searchAll } from "./paging.ts";
import { sortBy } from "./parameters.ts";
import { searchOptions } from "./slow.ts";
import type { Definition, ElementCount, ProcessCount, VersionCount } from "./types.ts";

/** The file of a definition never changes. */
const FOR_EVER = { staleTime: Number.POSITIVE_INFINITY, gcTime: 600_000 };

/** Whether the user may read the definitions of this process. */
function useCanRead(process: string | undefined): boolean {
  const access = useAccess();
  return Boolean(process) && access.canProcess("READ_PROCESS_DEFINITION", process);
}

/** The XML of a definition of this process, and what it says. Not loaded without the permission. */
export function useModel(definition: string | undefined, process: string | undefined) {
  const canRead = useCanRead(process);
  return useQuery({
    queryKey: ["model", definition],
    queryFn: async ({ signal }) => {
      const xml = await callForText("GET", `/v2/process-definitions/${definition}/xml`, { signal });
      return readModel(xml);
    },
    enabled: definition !== undefined && canRead,
    ...FOR_EVER,
  });
}

/** All versions of a process, the newest first. Without a tenant, those of all tenants. */
export function useVersions(process: string | undefined, tenant: string | undefined) {
  const filter = { processDefinitionId: process, tenantId: tenant };
  return useQuery({
    queryKey: ["versions", process, tenant],
    queryFn: ({ signal }) =>
      findAll("process-definitions", filter, { sort: sortBy("-version"), signal }),
    enabled: useCanRead(process),
  });
}

export const isDeleted = ({ state }: Definition): boolean =>
  state === "DELETED" || state === "DRAINING";

export const versionLabel = ({ version, versionTag }: Definition): string =>
  versionTag ? `${version} (${versionTag})` : String(version);

export const activeCount = (of: ProcessCount | VersionCount | undefined): number =>
  of ? of.activeInstancesWithIncidentCount + of.activeInstancesWithoutIncidentCount : 0;

/** Whether the versions are of unrelated processes that share an id. */
export const spansTenants = (versions: readonly Definition[] | undefined): boolean =>
  new Set(versions?.map((it) => it.tenantId)).size > 1;

/** How many instances run in each version of a process. */
export function useVersionCounts(
  process: string | undefined,
  tenant: string | undefined,
  refetchInterval: number | false = false,
) {
  const access = useAccess();
  return useQuery({
    queryKey: ["changing", "version-counts", process, tenant],
    queryFn: ({ signal }) =>
      searchAll<VersionCount>(
        "/v2/process-definitions/statistics/process-instances-by-version",
        { filter: { processDefinitionId: process, tenantId: tenant } },
        { signal },
      ),
    enabled: Boolean(process) && access.canProcess("READ_PROCESS_INSTANCE", process),
    refetchInterval,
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
    ...searchOptions(filter),
    select: (found) => found.items,
  });
}

export function useDefinition(key: string, process: string) {
  return useQuery({
    queryKey: ["definition", key],
    queryFn: ({ signal }) => get<Definition>(`/v2/process-definitions/${key}`, signal),
    enabled: useCanRead(process),
    ...FOR_EVER,
  });
}

/** Typing narrows the suggestions, and any id can be entered. */
const SUGGESTIONS_MAX = 50;

/** The latest versions of the processes whose id contains the text. */
export function suggestProcesses(text: string, tenantId: string | undefined, signal: AbortSignal) {
  const like = text && { processDefinitionId: { $like: `*${escaped(text)}*` } };
  const filter = { isLatestVersion: true, tenantId, ...like };
  const search = { filter, sort: sortBy("processDefinitionId") };
  return findFirst("process-definitions", search, SUGGESTIONS_MAX, signal);
}

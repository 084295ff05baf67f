/** The active elements of the instances that an operation is planned for. */
import { useQuery } from "@tanstack/preact-query";
import { post } from "../api/client.ts";
import { searchAll } from "../api/paging.ts";
import type { ElementCount, ProcessInstance, WaitState } from "../api/types.ts";

/** Tokens by element, the most frequent first. The instances must be of one definition. */
export function useStanding(instances: readonly ProcessInstance[]) {
  const keys = instances.map((it) => it.processInstanceKey);
  const [first] = instances;
  return useQuery({
    queryKey: ["standing", keys],
    queryFn: async ({ signal }) => {
      const { items } = await post<{ items: ElementCount[] }>(
        `/v2/process-definitions/${first?.processDefinitionKey}/statistics/element-instances`,
        { filter: { processInstanceKey: { $in: keys } } },
        signal,
      );
      const counts = items
        .filter((it) => it.elementId !== first?.processDefinitionId && it.active + it.incidents > 0)
        .map((it) => [it.elementId, it.active + it.incidents] as const);
      return new Map(counts.sort(([, one], [, other]) => other - one));
    },
    gcTime: 0,
  });
}

/** Keys in one search: it is then counted exactly, and stays far below the API's limit on filter values. */
const KEYS_PER_SEARCH = 5_000;

export function keyChunks(instances: readonly ProcessInstance[]): string[][] {
  return Array.from({ length: Math.ceil(instances.length / KEYS_PER_SEARCH) }, (_, at) =>
    instances
      .slice(at * KEYS_PER_SEARCH, (at + 1) * KEYS_PER_SEARCH)
      .map((it) => it.processInstanceKey),
  );
}

/** The joining gateways at which tokens wait. These have no element instance, so the statistics miss them. */
export function useWaitingJoins(instances: readonly ProcessInstance[], hasJoins: boolean) {
  const chunks = keyChunks(instances);
  return useQuery({
    queryKey: ["waiting-joins", chunks, hasJoins],
    queryFn: async ({ signal }) => {
      const counts = new Map<string, number>();
      const elementType = { $in: ["PARALLEL_GATEWAY", "INCLUSIVE_GATEWAY"] };
      for (const keys of hasJoins ? chunks : []) {
        const { items } = await searchAll<WaitState>(
          "/v2/element-instances/wait-states/search",
          { filter: { processInstanceKey: { $in: keys }, elementType } },
          { signal },
        );
        for (const { elementId } of items) counts.set(elementId, (counts.get(elementId) ?? 0) + 1);
      }
      return counts;
    },
    gcTime: 0,
  });
}

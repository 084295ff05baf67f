/** The active elements of the instances that an operation is planned for. */
import { queryOptions, useQuery } from "@tanstack/preact-query";
import { post } from "../api/client.ts";
import { findAll } from "../api/paging.ts";
import type { ElementCount, ProcessInstance } from "../api/types.ts";

/** The statistics of the instances, which must be of one definition. */
function statisticsOf(instances: readonly ProcessInstance[]) {
  const keys = instances.map((it) => it.processInstanceKey);
  const [first] = instances;
  return queryOptions({
    queryKey: ["standing", keys],
    queryFn: async ({ signal }) => {
      const { items } = await post<{ items: ElementCount[] }>(
        `/v2/process-definitions/${first?.processDefinitionKey}/statistics/element-instances`,
        { filter: { processInstanceKey: { $in: keys } } },
        signal,
      );
      return items.filter((it) => it.elementId !== first?.processDefinitionId);
    },
    gcTime: 0,
  });
}

function tokensIn(items: readonly ElementCount[]): Map<string, number> {
  const counts = items.map((it) => [it.elementId, it.active + it.incidents] as const);
  return new Map(counts.filter(([, it]) => it > 0).sort(([, one], [, other]) => other - one));
}

export const useStatistics = (instances: readonly ProcessInstance[]) =>
  useQuery(statisticsOf(instances));

/** Tokens by element, the most frequent first. */
export const useStanding = (instances: readonly ProcessInstance[]) =>
  useQuery({ ...statisticsOf(instances), select: tokensIn });

/** Wait states are read from the engine's state, instance by instance: a search for thousands can time out. */
export const JOINS_CHECKED_MAX = 200;

/**
 * The joining gateways at which tokens of the first `JOINS_CHECKED_MAX` instances wait. They have no element instance,
 * so the statistics miss them.
 */
export function useWaitingJoins(instances: readonly ProcessInstance[], hasJoins: boolean) {
  const filter = {
    processInstanceKey: {
      $in: instances.slice(0, JOINS_CHECKED_MAX).map((it) => it.processInstanceKey),
    },
    elementType: { $in: ["PARALLEL_GATEWAY", "INCLUSIVE_GATEWAY"] },
  };
  return useQuery({
    queryKey: ["waiting-joins", filter],
    queryFn: async ({ signal }) => {
      const items = await findAll("element-instances/wait-states", filter, { signal });
      const byGateway = Map.groupBy(items, (it) => it.elementId);
      return new Map([...byGateway].map(([id, waits]) => [id, waits.length]));
    },
    enabled: hasJoins,
    gcTime: 0,
  });
}

/** The active elements of the instances that an operation is planned for. */
import { useQuery } from "@tanstack/preact-query";
import { post } from "../api/client.ts";
import type { ElementCount, ProcessInstance } from "../api/types.ts";

/** Tokens by element, the most frequent first. The instances must be of one definition. */
export function useStanding(
  instances: readonly ProcessInstance[],
): ReadonlyMap<string, number> | undefined {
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
  }).data;
}

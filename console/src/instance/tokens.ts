/** The tokens of a process instance. */
import type { InstancePage } from "../api/types.ts";
import type { ElementBadge } from "../diagram/badges.ts";
import type { Model } from "../model/model.ts";

/** Active element instances by element id. */
export function tokensOf(page: InstancePage): Map<string, ElementBadge> {
  const tokens = new Map<string, ElementBadge>();
  if (page.elementCounts) {
    for (const { elementId, active, incidents } of page.elementCounts) {
      if (active + incidents > 0 && elementId !== page.instance.processDefinitionId)
        tokens.set(elementId, { active, incidents });
    }
    return tokens;
  }
  const active = page.elementInstances.items.filter(
    (it) => it.endDate === null && it.type !== "PROCESS",
  );
  for (const [id, all] of Map.groupBy(active, (it) => it.elementId)) {
    // A multi-instance body has the id of its iterations, and counts only while it has none.
    const inner = all.filter((it) => it.type !== "MULTI_INSTANCE_BODY");
    const counted = inner.length > 0 ? inner : all;
    const incidents = counted.filter((it) => it.hasIncident).length;
    tokens.set(id, { active: counted.length - incidents, incidents });
  }
  return tokens;
}

/** Whether terminating these elements leaves no token, which cancels the instance. */
export function leavesNoToken(
  page: InstancePage,
  model: Model,
  terminated: readonly string[],
): boolean {
  const ancestors = (id: string): string[] => {
    const parent = model.elements.get(id)?.parent;
    return parent ? [parent, ...ancestors(parent)] : [];
  };
  const joins = page.waitStates.items.filter((it) => it.details.missingSequenceFlowIds);
  const active = [...tokensOf(page).keys(), ...joins.map((it) => it.elementId)];
  const containers = new Set(active.flatMap(ancestors));
  return active
    .filter((id) => !containers.has(id))
    .every((id) => [id, ...ancestors(id)].some((it) => terminated.includes(it)));
}

/** The tokens of a process instance. */
import type { ElementInstance, InstancePage } from "../api/types.ts";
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
    // The statistics also count the multi-instance body.
    for (const it of page.elementInstances.items) {
      const badge =
        it.type === "MULTI_INSTANCE_BODY" && it.endDate === null && tokens.get(it.elementId);
      const kind = it.hasIncident ? "incidents" : "active";
      if (badge && badge[kind] > 1) badge[kind] -= 1;
    }
    return tokens;
  }
  const active = page.elementInstances.items.filter(
    (it) => it.endDate === null && it.type !== "PROCESS",
  );
  const isBody = (it: ElementInstance) => it.type === "MULTI_INSTANCE_BODY";
  const iterated = new Set(active.filter((it) => !isBody(it)).map((it) => it.elementId));
  for (const it of active) {
    // A multi-instance body has the id of its iterations, and counts only while it has none.
    if (isBody(it) && iterated.has(it.elementId)) continue;
    const badge = tokens.get(it.elementId) ?? { active: 0, incidents: 0 };
    badge[it.hasIncident ? "incidents" : "active"] += 1;
    tokens.set(it.elementId, badge);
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

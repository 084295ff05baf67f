/** The tokens of a process instance. */
import type { ElementInstance, InstancePage, WaitState } from "../api/types.ts";
import type { ElementBadge } from "../diagram/badges.ts";
import { ancestorsOf } from "../model/elements.ts";
import type { Model } from "../model/model.ts";

/** Active element instances by element id. */
export function tokensOf(page: InstancePage): Map<string, ElementBadge> {
  const tokens = new Map<string, ElementBadge>();
  if (page.elementCounts) {
    for (const { elementId, active, incidents } of page.elementCounts) {
      if (active + incidents > 0 && elementId !== page.instance.processDefinitionId)
        tokens.set(elementId, { active, incidents });
    }
    // The statistics leave out a multi-instance body that only waits for its listeners.
    for (const it of page.elementInstances.items) {
      if (it.type === "MULTI_INSTANCE_BODY" && it.endDate === null && !tokens.has(it.elementId))
        tokens.set(it.elementId, { active: 1, incidents: 0 });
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

/** Joining gateways at which tokens wait. They have no element instance; the key is that of their scope. */
export const joinsOf = (page: InstancePage): WaitState[] =>
  page.waitStates.items.filter((it) => it.details.missingSequenceFlowIds);

/** The tokens of `tokensOf`, and one for each waiting join. */
export function tokensAndJoins(page: InstancePage): Map<string, ElementBadge> {
  const tokens = tokensOf(page);
  for (const { elementId } of joinsOf(page)) {
    const badge = tokens.get(elementId) ?? { active: 0, incidents: 0 };
    tokens.set(elementId, { ...badge, active: badge.active + 1 });
  }
  return tokens;
}

/** How many multi-instance bodies of an element are active. */
export const activeBodies = (page: InstancePage, id: string): number =>
  page.elementInstances.items.filter(
    (it) => it.elementId === id && it.type === "MULTI_INSTANCE_BODY" && it.endDate === null,
  ).length;

export const tokenCount = (badge: ElementBadge | undefined): number =>
  badge ? badge.active + badge.incidents : 0;

/** The elements that have a token, without the sub-processes around them. */
export function innermostActive(page: InstancePage, model: Model | undefined): string[] {
  const active = [...tokensAndJoins(page).keys()].filter((id) => !id.includes("#"));
  const containers = new Set(model ? active.flatMap((id) => ancestorsOf(model, id)) : []);
  return active.filter((id) => !containers.has(id));
}

/**
 * Whether terminating these elements leaves no token, which cancels the instance. With `scope`, only the tokens at or
 * inside that element count.
 */
export function leavesNoToken(
  page: InstancePage,
  model: Model,
  terminated: readonly string[],
  scope?: string,
): boolean {
  return innermostActive(page, model)
    .map((id) => [id, ...ancestorsOf(model, id)])
    .filter((path) => scope === undefined || path.includes(scope))
    .every((path) => path.some((it) => terminated.includes(it)));
}

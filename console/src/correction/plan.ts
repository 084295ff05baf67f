/** What running one instance again from an element does, or why that is not safe. */
import type { ElementInstance, WaitState } from "../api/types.ts";
import { nameOf } from "../model/elements.ts";
import type { Model } from "../model/model.ts";
import type { Reach } from "./reach.ts";

export type Visit = Pick<ElementInstance, "elementInstanceKey" | "elementId" | "state" | "type">;
export type Join = Pick<WaitState, "elementId"> & {
  details: Pick<WaitState["details"], "missingSequenceFlowIds">;
};

export interface Rerun {
  /** The ids of the elements that were completed from the start on, wholly or in part. */
  repeated: string[];
  /** The active elements that are terminated. Their keys make a stale plan fail. */
  canceled: Visit[];
  /** The ids of the joins that lose their waiting tokens. */
  joins: string[];
}

/** The keys of one instance ascend in the order of activation. */
export const byKey = (one: Visit, other: Visit): number =>
  Number(BigInt(one.elementInstanceKey) - BigInt(other.elementInstanceKey));

/**
 * `visits` are the element instances of `reach`, its scopes and the sources of its merges, and `waiting` the joins with tokens. A string is the reason
 * against it.
 */
export function planRerun(
  model: Model,
  start: string,
  reach: Reach,
  visits: readonly Visit[],
  waiting: readonly Join[],
): Rerun | string {
  const quoted = (id: string) => `"${nameOf(model, id)}"`;
  // The body of a multi-instance activity stands for its iterations.
  const outer = visits
    .filter(
      (it) =>
        !model.elements.get(it.elementId)?.isMultiInstance || it.type === "MULTI_INSTANCE_BODY",
    )
    .sort(byKey);
  const last = outer.findLast((it) => it.elementId === start);
  if (!last) return `has not reached ${quoted(start)}`;
  const following = outer.filter((it) => reach.elements.has(it.elementId));
  const since = following.filter((it) => byKey(it, last) >= 0);
  const canceled = following.filter((it) => it.state === "ACTIVE");
  // Two tokens show as an element that ran more than once since the last pass.
  const isShared =
    outer.some((it) => it.elementId === start && it !== last) &&
    new Set(since.map((it) => it.elementId)).size < since.length;
  if (isShared || canceled.some((it) => !since.includes(it))) {
    return `has tokens behind ${quoted(start)} that did not come from its last pass`;
  }
  const passes = (id: string) =>
    outer.filter((it) => it.elementId === id && it.state === "COMPLETED").length;
  for (const { from, to, isAlternative } of reach.merges) {
    const own = isAlternative ? outer.filter((it) => it.elementId === start).length : 0;
    if (passes(from) > own && following.some((it) => it.elementId === to)) {
      return `may have a token of another branch behind ${quoted(to)}: start before their fork`;
    }
  }
  for (const scope of reach.scopes) {
    const active = outer.filter((it) => it.elementId === scope && it.state === "ACTIVE");
    if (active.length > 1) return `runs ${quoted(scope)} several times at once`;
    if (active.length === 0) return `has left ${quoted(scope)}: start from there`;
  }
  const joins: string[] = [];
  for (const { id, isParallel, own, hasOthers } of reach.joins) {
    const missing = waiting.find((it) => it.elementId === id)?.details.missingSequenceFlowIds;
    const hasArrived = missing && (!isParallel || own.some((it) => !missing.includes(it)));
    const hasPassed = since.some((it) => it.elementId === id);
    if (hasOthers && (hasArrived || (hasPassed && isParallel))) {
      return `has reached the join ${quoted(id)} with another branch: start before their fork`;
    }
    if (missing && !hasOthers) joins.push(id);
  }
  if (canceled.length + joins.length === 0) return `has no token at or behind ${quoted(start)}`;
  // A scope that is still active has completed some of its children.
  const completed = since.filter(
    (it) => it.state === "COMPLETED" || (it.state === "ACTIVE" && /SUB_PROCESS|BODY/.test(it.type)),
  );
  return { repeated: [...new Set(completed.map((it) => it.elementId))], canceled, joins };
}

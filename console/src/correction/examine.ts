/** Examines one active instance, with the instances that it has called. */
import { findAll } from "../api/paging.ts";
import type { ProcessInstance } from "../api/types.ts";
import { counterpart } from "./definition.ts";
import type { Fix } from "./fix.ts";
import { loadHistory } from "./history.ts";
import {
  cancellationOf,
  isAffected,
  NEEDS_CHOICE,
  type Plan,
  type Policy,
  planFor,
} from "./plan.ts";
import { type Replayed, replay } from "./replay.ts";
import type { Change } from "./runs.ts";
import { traceOf } from "./trace.ts";

export interface Unit {
  instance: ProcessInstance;
  /** The keys of the instances that have passed the element: its own, or those of instances that it has called. */
  passed: string[];
}

export interface Correction extends Unit {
  results: Change[];
  caveats: string[];
  /** A string says why the instance is left out. */
  plans: Record<Policy, Plan | string>;
  /** The keys of the element instances that may have used an old value. */
  dependents: string[];
}

export const keyOf = (it: Unit): string => it.instance.processInstanceKey;

export const ENDED = "has ended";

/** Without their keys, equal errors form one group. */
export const withoutKeys = (message: string): string => message.replace(/\b\d{16,}\b/g, "…");

export async function replayUnit({ instance, passed }: Unit, fix: Fix): Promise<Replayed | string> {
  const history = await loadHistory(instance, fix);
  if (typeof history === "string") return history;
  const trace = traceOf(
    history,
    (node, earlier) =>
      node.id === earlier.node.id ||
      (node === fix.node && fix.isSubject(earlier.origin)) ||
      node === counterpart(earlier.node, earlier.process, fix.target),
  );
  const recorded = new Set(trace.visits.map((it) => it.instance.processInstanceKey));
  if (!passed.every((it) => recorded.has(it)))
    return "a process that it has called has no complete variable history";
  if (!trace.visits.some((it) => fix.isSubject(it.origin) || fix.isSubject(it)))
    return `has no recorded pass of "${fix.node.name}"`;
  return trace.visits[0]?.state === "active" ? replay(trace, fix) : ENDED;
}

/** Nothing if the fix does not affect it. */
export async function examine(unit: Unit, fix: Fix): Promise<Correction | undefined> {
  const replayed = await replayUnit(unit, fix);
  const plans = (plan: (policy: Policy) => Plan | string) => ({
    exclude: plan("exclude"),
    keep: plan("keep"),
    repeat: plan("repeat"),
  });
  if (typeof replayed === "string") {
    const restart = await planRestart(unit, fix);
    const plan = (policy: Policy) =>
      policy === "repeat" || !restart ? (restart ?? replayed) : `${replayed}. ${NEEDS_CHOICE}`;
    return { ...unit, results: [], caveats: [], dependents: [], plans: plans(plan) };
  }
  if (!isAffected(replayed)) return undefined;
  const { results, caveats } = replayed;
  const dependents = replayed.dependents.map((it) => it.key);
  const planned = plans((policy) => planFor(replayed, fix, policy));
  return { ...unit, results, caveats, dependents, plans: planned };
}

/** A task that is still in its first pass has overwritten nothing, so it can restart without a history. */
async function planRestart({ instance, passed }: Unit, fix: Fix): Promise<Plan | undefined> {
  const { node, target } = fix;
  const { processInstanceKey } = instance;
  if (!node.kind.endsWith("Task") || node.loop || String(passed) !== processInstanceKey) return;
  const filter = { processInstanceKey, elementId: node.id };
  const [only, other] = await findAll("element-instances", filter, { max: 2 });
  if (other || only?.state !== "ACTIVE" || only.processDefinitionKey !== target.key) return;
  const { elementInstanceKey, elementInstanceScopeKey } = only;
  const all = await findAll("element-instances", { processInstanceKey, state: "ACTIVE" });
  const active = all.map((it) => it.elementInstanceKey).filter((it) => it !== processInstanceKey);
  return {
    preconditions: [
      {
        processInstanceKey,
        definitionKey: target.key,
        active,
        unactivated: [],
        expected: new Map(),
      },
    ],
    migrations: [],
    writes: [],
    rerun: {
      processInstanceKey,
      elementId: node.id,
      name: node.name,
      ancestorKey: elementInstanceScopeKey ?? processInstanceKey,
      terminate: [{ elementInstanceKey }],
    },
    isRestart: true,
    repeated: [],
    canceled: [{ name: node.name, text: cancellationOf(node) }],
    kept: [],
  };
}

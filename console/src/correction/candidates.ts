/** Finds the active instances that hold results of an element, and examines each. */
import { Refusal, Unreachable } from "../api/client.ts";
import { findAll, findFirst, isPartial, searchAll } from "../api/paging.ts";
import type { Page, ProcessInstance } from "../api/types.ts";
import { type Correction, examine, type Unit, withoutKeys } from "./examine.ts";
import type { Fix } from "./fix.ts";
import { forEach } from "./pool.ts";

/** The active instances, and also the ended called ones, that one correction examines. */
export const INSTANCES_MAX = 10_000;
/** Keys in one search. */
const CHUNK = 1_000;

export interface Candidates {
  corrections: Correction[];
  /** How many instances the fix does not affect. */
  unaffected: number;
  /** How many have passed the element and ended, with all their callers. */
  ended: Page;
  /** Ended instances whose caller the user may not read. */
  hidden: ProcessInstance[];
  /** More instances have passed the element than one correction takes. */
  hasMore: boolean;
}

interface Options {
  /** Limits it to these instances. */
  keys?: readonly string[] | undefined;
  signal: AbortSignal;
  onProgress?: (done: number, total: number) => void;
}

export async function findCandidates(fix: Fix, options: Options): Promise<Candidates> {
  const { keys, signal } = options;
  const { processDefinitionId, tenantId } = fix.definition;
  const filter = {
    processDefinitionId,
    tenantId,
    processInstanceKey: keys && { $in: keys },
    elementId: { $in: fix.sourceIds },
  };
  const search = (more: object, sort: object) =>
    searchAll<ProcessInstance>(
      "/v2/process-instances/search",
      { filter: { ...filter, ...more }, sort: [sort] },
      { max: INSTANCES_MAX, signal },
    );
  const hasEnded = (isCalled: boolean) => ({
    endDate: { $exists: true },
    parentProcessInstanceKey: { $exists: isCalled },
  });
  const [active, called, roots] = await Promise.all([
    // Corrected instances are in the latest version, so those of older ones come first.
    search({ endDate: { $exists: false } }, { field: "processDefinitionVersion" }),
    search(hasEnded(true), { field: "endDate", order: "DESC" }),
    findFirst("process-instances", { filter: { ...filter, ...hasEnded(false) } }, 1, signal),
  ]);
  const { units, ended, hidden } = await unitsOf([...active.items, ...called.items]);
  const corrections = await examineEach(units, fix, options);
  return {
    corrections,
    unaffected: units.length - corrections.length,
    ended: { ...roots.page, totalItems: roots.page.totalItems + ended },
    hidden,
    hasMore: isPartial(active) || isPartial(called),
  };
}

/** Returns the corrections of the units that the fix affects, in their order. */
export async function examineEach(
  units: readonly Unit[],
  fix: Fix,
  { signal, onProgress }: Options,
): Promise<Correction[]> {
  const examined = new Map<Unit, Correction | undefined>();
  await forEach(units, signal, async (unit) => {
    examined.set(unit, await examine(unit, fix).catch((error) => unexamined(unit, error)));
    onProgress?.(examined.size, units.length);
  });
  signal.throwIfAborted();
  return units.flatMap((it) => examined.get(it) ?? []);
}

/** One unreadable instance does not stop the others. */
function unexamined(unit: Unit, error: Error): Correction {
  const isGeneral = error instanceof Refusal && (error.status === 401 || error.status >= 500);
  if (isGeneral || error instanceof Unreachable) throw error;
  const reason = `could not be examined: ${withoutKeys(error.message)}`;
  const plans = { exclude: reason, keep: reason, repeat: reason };
  return { ...unit, results: [], caveats: [], dependents: [], plans };
}

/** Assigns each instance to the outermost active instance that may hold results of the element. */
async function unitsOf(instances: readonly ProcessInstance[]) {
  const known = new Map(instances.map((it) => [it.processInstanceKey, it]));
  for (let level = instances; level.length > 0;) {
    const parents = new Set(level.flatMap((it) => it.parentProcessInstanceKey ?? []));
    const keys = [...parents].filter((it) => !known.has(it));
    level = [];
    for (let at = 0; at < keys.length; at += CHUNK) {
      const filter = { processInstanceKey: { $in: keys.slice(at, at + CHUNK) } };
      level = level.concat(await findAll("process-instances", filter));
    }
    for (const it of level) known.set(it.processInstanceKey, it);
  }
  const lineOf = (it: ProcessInstance | undefined): ProcessInstance[] =>
    it ? [it, ...lineOf(known.get(it.parentProcessInstanceKey ?? ""))] : [];
  const holders = new Set(instances.map((it) => lineOf(it).find(({ endDate }) => !endDate)));
  const groups = Map.groupBy(instances, (it) => lineOf(it).findLast((one) => holders.has(one)));
  const rest = groups.get(undefined) ?? [];
  const hidden = rest.filter((it) => lineOf(it).at(-1)?.parentProcessInstanceKey);
  const units = [...groups].flatMap(([instance, them]): Unit[] =>
    instance ? [{ instance, passed: them.map((it) => it.processInstanceKey) }] : [],
  );
  return { units, hidden, ended: rest.length - hidden.length };
}

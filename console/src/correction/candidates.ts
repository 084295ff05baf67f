/** Finds the instances that have passed an element, and plans each one's correction. */
import { callForText, post } from "../api/client.ts";
import { isPartial, searchAll } from "../api/paging.ts";
import type {
  Definition,
  ElementInstance,
  Found,
  ProcessInstance,
  WaitState,
} from "../api/types.ts";
import { nameOf } from "../model/elements.ts";
import { type Model, readModel } from "../model/model.ts";
import type { Mapped } from "../operations/actions.ts";
import { automaticPairs, mappingRows } from "../operations/mapping.ts";
import { nodesOf } from "../operations/migration-nodes.ts";
import { JOINS_CHECKED_MAX } from "../operations/standing.ts";
import { byKey, planRerun, type Rerun } from "./plan.ts";
import { reachOf } from "./reach.ts";
import type { Subject } from "./subject.ts";

/** Instances in one correction. It sends their commands from the browser. */
export const INSTANCES_MAX = 10_000;
/** Instances whose history one search reads. */
const CHUNK = 1_000;

export interface Correction {
  instance: ProcessInstance;
  /** Its model, to which the ids of `rerun` belong. */
  model: Model;
  rerun: Rerun;
  /** Absent if it has the target version already. */
  mapping: Mapped[] | undefined;
  /** The elements that can get a token while the canceled ones stay active. */
  watched: string[];
}

export interface Candidates {
  corrections: Correction[];
  refused: Map<string, ProcessInstance[]>;
  /** More instances have passed the element than one correction takes. */
  hasMore: boolean;
  /** How many have passed it and ended. */
  ended: Found<unknown>["page"];
}

export interface Target {
  definition: Definition;
  model: Model;
  /** The id of the element to activate. */
  start: string;
}

const chunks = <T>(all: readonly T[], size: number): T[][] =>
  Array.from({ length: Math.ceil(all.length / size) }, (_, at) =>
    all.slice(at * size, (at + 1) * size),
  );

/** The rows of some instances, by instance. */
async function rowsOf<T extends { processInstanceKey: string }>(
  list: string,
  instances: readonly ProcessInstance[],
  size: number,
  more: object,
): Promise<Map<string, T[]>> {
  const rows: T[][] = [];
  for (const chunk of chunks(instances, size)) {
    const filter = {
      processInstanceKey: { $in: chunk.map((it) => it.processInstanceKey) },
      ...more,
    };
    rows.push((await searchAll<T>(`/v2/${list}/search`, { filter })).items);
  }
  return Map.groupBy(rows.flat(), (it) => it.processInstanceKey);
}

/** `keys` limits it to these instances. */
export async function findCandidates(
  subject: Subject,
  target: Target,
  keys: readonly string[] | undefined,
): Promise<Candidates> {
  const path = "/v2/process-instances/search";
  const filter = {
    processDefinitionId: subject.process,
    tenantId: subject.tenant,
    elementId: subject.element,
    processInstanceKey: keys && { $in: keys },
  };
  const older = { processDefinitionVersion: { $lt: target.definition.version } };
  const isFixed = subject.version < target.definition.version;
  const [open, ended] = await Promise.all([
    searchAll<ProcessInstance>(
      path,
      // Corrected instances are in the latest version, so those of older ones come first.
      {
        filter: { ...filter, endDate: { $exists: false } },
        sort: [{ field: "processDefinitionVersion" }],
      },
      { max: INSTANCES_MAX },
    ),
    post<Found<unknown>>(path, {
      filter: { ...filter, ...(isFixed && older), endDate: { $exists: true } },
      page: { limit: 1 },
    }),
  ]);
  const passes = await rowsOf<ElementInstance>("element-instances", open.items, CHUNK, {
    elementId: subject.element,
  });
  const isAffected = ({ processInstanceKey }: ProcessInstance) => {
    const last = passes.get(processInstanceKey)?.toSorted(byKey).at(-1);
    const isCurrent = last?.processDefinitionKey === target.definition.processDefinitionKey;
    // An active element takes the version of a migration, so only the user's selection tells that it is affected.
    const isRight = isFixed && isCurrent && !(keys && last.state === "ACTIVE");
    return last && !isRight;
  };
  const found: Candidates = {
    corrections: [],
    refused: new Map(),
    hasMore: isPartial(open),
    ended: ended.page,
  };
  const affected = open.items.filter(isAffected);
  for (const [key, instances] of Map.groupBy(affected, (it) => it.processDefinitionKey)) {
    const plan = await plannerOf(key, instances, target);
    for (const instance of instances) {
      const planned = plan(instance);
      if (typeof planned !== "string") found.corrections.push(planned);
      else if (found.refused.has(planned)) found.refused.get(planned)?.push(instance);
      else found.refused.set(planned, [instance]);
    }
  }
  return found;
}

/** The source element that corresponds to the start, or to the first one behind a new start. */
function sourceOf(
  { model, start }: Target,
  pairs: ReadonlyMap<string, string>,
): string | undefined {
  const sources = new Map([...pairs].map(([source, target]) => [target, source]));
  const chain = new Set([start]);
  for (const id of chain) {
    if (sources.has(id)) return sources.get(id);
    const [only, other] = [...model.flows.values()].filter((it) => it.from === id);
    if (only && !other) chain.add(only.to);
  }
  return undefined;
}

/** For instances of one definition. */
async function plannerOf(
  key: string,
  instances: readonly ProcessInstance[],
  target: Target,
): Promise<(instance: ProcessInstance) => Correction | string> {
  const process = target.definition.processDefinitionId;
  const isMigrated = key !== target.definition.processDefinitionKey;
  const model = isMigrated
    ? readModel(await callForText("GET", `/v2/process-definitions/${key}/xml`))
    : target.model;
  const [from, to] = [nodesOf(model, process), nodesOf(target.model, process)];
  const pairs = automaticPairs(from, to);
  const start = sourceOf(target, pairs);
  if (!start) return () => `has a version without "${nameOf(target.model, target.start)}"`;
  const reach = reachOf(model, start);
  const elementId = {
    $in: [...reach.elements, ...reach.scopes, ...reach.merges.map((it) => it.from)],
  };
  const ahead = reachOf(target.model, target.start).elements;
  const forksLater = [...reach.elements].some((it) => model.elements.get(it)?.isNonInterrupting);
  const gateways = { elementType: { $in: ["PARALLEL_GATEWAY", "INCLUSIVE_GATEWAY"] } };
  const withJoins = reach.joins.length > 0 ? instances : [];
  const [visits, active, waiting] = await Promise.all([
    rowsOf<ElementInstance>("element-instances", instances, CHUNK, { elementId }),
    rowsOf<ElementInstance>("element-instances", isMigrated ? instances : [], CHUNK, {
      state: "ACTIVE",
    }),
    rowsOf<WaitState>("element-instances/wait-states", withJoins, JOINS_CHECKED_MAX, gateways),
  ]);
  const mapping = [...pairs].map(([sourceElementId, targetElementId]) => ({
    sourceElementId,
    targetElementId,
  }));
  /** The element that blocks the migration, by the active elements. */
  const blockers = new Map<string, string | undefined>();
  const blockerOf = (ids: string[]) => {
    const standing = String(ids.sort());
    if (!blockers.has(standing)) {
      const rows = mappingRows(from, to, new Map(ids.map((id) => [id, 1])), pairs);
      blockers.set(standing, rows.find((it) => it.errors.length > 0)?.source.name);
    }
    return blockers.get(standing);
  };
  return (instance) => {
    const of = <T>(rows: Map<string, T[]>) => rows.get(instance.processInstanceKey) ?? [];
    const blocker = isMigrated && blockerOf(of(active).map((it) => it.elementId));
    if (blocker) return `needs a mapping for "${blocker}": migrate it by hand first`;
    const rerun = planRerun(model, start, reach, of(visits), of(waiting));
    if (typeof rerun === "string") return rerun;
    const skipped = rerun.canceled.find(({ elementId: id }) => !ahead.has(pairs.get(id) ?? id));
    if (skipped) {
      const name = nameOf(model, skipped.elementId);
      return `waits at "${name}", which the new version would skip: start from there`;
    }
    // After the migration, a join has its id in the target.
    const joins = rerun.joins.map((id) => pairs.get(id) ?? id);
    return {
      instance,
      model,
      rerun: { ...rerun, joins },
      mapping: isMigrated ? mapping : undefined,
      watched: forksLater ? [...reach.elements] : [],
    };
  };
}

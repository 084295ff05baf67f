/**
 * The mapping of a migration, checked against the engine's rules for models, so that problems show while the user
 * maps. Rules that depend on an instance's state are left to the dry run.
 */
import type { Element } from "../model/model.ts";
import { isJoin, JOB_USER_TASK, labelOf, type Node, type Nodes } from "./migration-nodes.ts";

export interface Row {
  source: Node;
  /** Active element instances, or tokens that wait at a join. */
  active: number;
  /** Whether the migration touches it now: it is active, or an event or flow of an active element. */
  isInUse: boolean;
  target: Node | undefined;
  /** Why the engine would reject the migration. */
  errors: string[];
  warnings: string[];
}

/** Target ids by source id. An empty target is no mapping. */
export type Pairs = ReadonlyMap<string, string>;

/** Maps each element to a compatible one with the same id. */
function pairsById(from: Nodes, to: Nodes): Pairs {
  const pairs = new Map<string, string>();
  for (const source of from.values()) {
    const same = to.get(source.id);
    if (same && !incompatibility(source, same)) pairs.set(source.id, same.id);
  }
  return pairs;
}

/** Also maps the remaining elements, where exactly one compatible element has the same name. */
export function automaticPairs(from: Nodes, to: Nodes): Pairs {
  const pairs = new Map(pairsById(from, to));
  const free = [...to.values()].filter((it) => !pairs.has(it.id));
  const named = Map.groupBy(free, (it) => it.name);
  for (const source of from.values()) {
    const [only, other] =
      named.get(source.name)?.filter((it) => !incompatibility(source, it)) ?? [];
    if (only && !other && !pairs.has(source.id)) pairs.set(source.id, only.id);
  }
  return pairs;
}

const described = ({ loop, type }: Node): string =>
  loop ? `${loop} multi-instance ${type}` : type;

/** Why the source can never be mapped to the target, whatever else is mapped. */
export function incompatibility(source: Node, target: Node): string | undefined {
  const becomesNative = source.type === JOB_USER_TASK && target.type === "user task";
  if ((source.type !== target.type && !becomesNative) || source.loop !== target.loop) {
    return `the types differ (${described(source)} → ${described(target)})`;
  }
  return undefined;
}

export const compatibleTargets = (source: Node, to: Nodes): Node[] =>
  [...to.values()].filter((it) => !incompatibility(source, it));

/** One row for each source element, the most active first. */
export function mappingRows(
  from: Nodes,
  to: Nodes,
  active: ReadonlyMap<string, number>,
  pairs: Pairs,
): Row[] {
  const rows = [...from.values()].map((source): Row => {
    const target = to.get(pairs.get(source.id) ?? "");
    const owner = source.subscriber ?? source.gateway;
    const isActive = active.has(source.id);
    const isOwnerActive = owner !== undefined && (owner === "" || active.has(owner));
    const row = {
      source,
      target,
      active: active.get(source.id) ?? 0,
      isInUse: isActive || isOwnerActive,
    };
    if (!target) return { ...row, ...unmapped(row, to) };
    const placement = placementProblems(source, target, pairs, from);
    const ownership = ownershipProblems(source, target, pairs, from);
    // The engine checks the placement of active elements, and the events of active elements.
    const errors = [...(isActive ? placement : []), ...(isOwnerActive ? ownership : [])];
    const latent = [...placement, ...ownership].filter((it) => !errors.includes(it));
    return { ...row, errors, warnings: [...latent, ...differences(source, target)] };
  });
  return rows.sort((one, other) => other.active - one.active);
}

function unmapped(
  { source, active, isInUse }: Pick<Row, "source" | "active" | "isInUse">,
  to: Nodes,
): Pick<Row, "errors" | "warnings"> {
  const same = to.get(source.id);
  const reason = same && incompatibility(source, same);
  const warnings = reason ? [`the target has this id, but ${reason}`] : [];
  if (active > 0) return { errors: ["is active and must be mapped"], warnings };
  if (isInUse && source.gateway) warnings.push("must be mapped if a token waits on it");
  else if (isInUse && !source.type.startsWith("compensate")) {
    warnings.push("not mapped, so its subscription is closed");
  }
  return { errors: [], warnings };
}

/** Whether `target` is what `source` is mapped to. The empty id is the process, which maps to the process. */
function corresponds(source: string, target: string | undefined, pairs: Pairs): boolean {
  if (source === "" || !target) return source === target;
  // An unmapped parent is reported in its own row.
  return !pairs.get(source) || pairs.get(source) === target;
}

function nameOf(id: string, from: Nodes): string {
  const node = from.get(id);
  return node ? labelOf(node) : "the process";
}

function placementProblems(source: Node, target: Node, pairs: Pairs, from: Nodes): string[] {
  const problems = [];
  if (!corresponds(source.scope, target.scope, pairs)) {
    problems.push(
      source.scope === ""
        ? "the flow scope differs: choose a target outside any sub-process"
        : `the flow scope differs: choose a target inside the target of ${nameOf(source.scope, from)}`,
    );
  }
  if (isJoin(source) && target.incoming.length < source.incoming.length) {
    problems.push("the target joins fewer sequence flows");
  }
  return problems;
}

function ownershipProblems(source: Node, target: Node, pairs: Pairs, from: Nodes): string[] {
  const { gateway, subscriber } = source;
  if (gateway !== undefined && !corresponds(gateway, target.gateway, pairs)) {
    return [`choose a sequence flow into the target of ${nameOf(gateway, from)}`];
  }
  if (subscriber === undefined) return [];
  if (!corresponds(subscriber, target.subscriber, pairs)) {
    return [`choose an event that belongs to the target of ${nameOf(subscriber, from)}`];
  }
  const rival = [...from.values()].find(
    (it) => it !== source && it.subscriber === subscriber && pairs.get(it.id) === target.id,
  );
  return rival ? [`${labelOf(rival)} is mapped to the same event`] : [];
}

const FACTS: readonly [fact: keyof Element, name: string, note: string][] = [
  ["jobType", "job type", "the job keeps its type"],
  ["message", "message name", "they would wait for the old one"],
  ["correlationKey", "correlation key", "they keep the old one"],
  ["timer", "timer", "they keep the old one"],
  ["signal", "signal", "they keep the old one"],
  ["calls", "called process", "active ones keep the old one"],
];

const CALLED: Record<string, string> = { userTask: "form", businessRuleTask: "called decision" };

/** A job that becomes a native user task takes these from the target. */
const OF_NEW_TASK = ["assignee", "priority", "form key"];

const differs = (name: string, before: unknown, after: unknown, note: string): string[] =>
  (before || "") === (after || "")
    ? []
    : [`${name} differs: ${before || "none"} → ${after || "none"}; ${note}`];

/** What an active element or an open subscription does not take from the target. */
export function differences(
  source: Element & Partial<Node>,
  target: Element & Partial<Node>,
): string[] {
  const becomesNative = source.type !== target.type;
  const kept = "active ones keep the old one";
  const isSame = (field: "inputs" | "headers") =>
    JSON.stringify(source[field]) === JSON.stringify(target[field]);
  return [
    ...FACTS.flatMap(([fact, name, note]) =>
      fact === "calls" && becomesNative && !source.calls
        ? []
        : differs(
            (fact === "calls" && CALLED[source.kind]) || name,
            source[fact],
            target[fact],
            note,
          ),
    ),
    ...Object.entries(source.settings ?? {}).flatMap(([name, value]) =>
      becomesNative && OF_NEW_TASK.includes(name)
        ? []
        : differs(name, value, target.settings?.[name], kept),
    ),
    ...(isSame("inputs") ? [] : ["input mappings differ; active ones keep their inputs"]),
    ...(isSame("headers") ? [] : ["headers differ; active ones keep the old ones"]),
  ];
}

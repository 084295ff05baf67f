/** Plans the correction of one instance from its replay: the values to set, and the element to run again from. */
import type { Mapped } from "../operations/actions.ts";
import { counterpart, isJoin, leadsTo, type Node } from "./definition.ts";
import type { Fix } from "./fix.ts";
import { type Precondition, preconditionsOf } from "./precondition.ts";
import type { Replayed } from "./replay.ts";
import type { Change } from "./runs.ts";
import { chainOf, differing, mentions } from "./scopes.ts";
import { regionOf, type Visit } from "./trace.ts";
import type { Use } from "./uses.ts";

/** What happens to jobs, tasks and messages that have met an old value. Only `repeat` repeats any. */
export type Policy = "exclude" | "keep" | "repeat";

export interface Write extends Change {
  scopeKey: string;
  /** The name of the scope, unless that is the corrected instance itself. */
  scope: string | undefined;
  /** Set if the modification writes it: the id of its scope there. */
  scopeId?: string;
}

export interface Rerun {
  processInstanceKey: string;
  elementId: string;
  name: string;
  ancestorKey: string;
  terminate: ({ elementInstanceKey: string } | { elementId: string })[];
}

export interface Effect {
  name: string;
  text: string;
}

export interface Plan {
  preconditions: Precondition[];
  migrations: { processInstanceKey: string; mapping: Mapped[] }[];
  /** The innermost scopes first. */
  writes: Write[];
  rerun?: Rerun;
  /** It only restarts an active task, without a replay. */
  isRestart?: true;
  repeated: Effect[];
  canceled: Effect[];
  /** The steps that have met an old value, and stay as they are. */
  kept: string[];
}

/** Ends a reason that another policy removes. */
export const NEEDS_CHOICE = "It needs your choice above.";

const isActive = (it: Visit): boolean => it.state === "active";

/** Whether restarting an active element may repeat work. An incident of its output mappings follows that work. */
const startsAgain = ({ node, called, incident }: Visit): boolean =>
  node.hasJobs || (node.call ? !called : incident !== undefined && node.outputs.length > 0);

/** A string says why the instance is left out. */
export function planFor(replayed: Replayed, fix: Fix, policy: Policy): Plan | string {
  const { uses, trace } = replayed;
  const failure = uses.find((it) => it.kind === "failure");
  if (failure) return failure.reason;
  const required = uses.filter((it) => policy === "repeat" || /path|unknown/.test(it.kind));
  const [first] = required;
  const cut = first && findCut(replayed, fix, first, required);
  if (typeof cut === "string") return `${first?.reason}, but ${cut}`;
  const region = cut?.region ?? new Set<Visit>();
  const kept = uses.filter((it) => !region.has(it.visit));
  const effects = [...region].filter((it) => it.node.effect && it.loop !== "body");
  const repeated = effects.filter((it) => !isActive(it));
  const canceled = effects.filter(isActive);
  const writes = writesOf(replayed, fix, cut);
  if (policy !== "repeat") {
    const again = repeated.find((it) => !it.called) ?? canceled.find(startsAgain);
    const open =
      required.find((it) => it.kind === "unknown")?.reason ??
      (again && `${first?.reason}, so "${again.node.name}" may be repeated`) ??
      kept.find((it) => (policy === "exclude" && it.kind === "result") || !(cut || writes[0]))
        ?.reason;
    if (open) return `${open}. ${NEEDS_CHOICE}`;
  }
  const guarded = trace.visits.find(
    (it) =>
      isActive(it) &&
      [it.node, migrated(it.node, it, fix)].some((node) => node?.hasUpdateListeners) &&
      writes.some(({ scopeKey }) => scopeKey === it.key),
  );
  // The engine would reject the correction, because it cannot wait for that listener.
  if (guarded) return `"${guarded.node.name}" has a listener that may deny its new values`;
  const migrations = migrationsOf(trace.visits, region, fix);
  if (typeof migrations === "string") return migrations;
  const waiting = replayed.waiting.filter((it) => !region.has(it));
  return {
    preconditions: preconditionsOf(replayed, writes, new Set(waiting)),
    migrations,
    writes,
    ...(cut && { rerun: cut.rerun }),
    repeated: repeated.map(({ node }) => ({ name: node.name, text: node.effect ?? "" })),
    canceled: canceled.map(({ node }) => ({ name: node.name, text: cancellationOf(node) })),
    kept: [...new Set(kept.map((it) => it.reason))],
  };
}

export function cancellationOf({ actor }: Node): string {
  if (actor === "user") return "the open task ends, with its assignee and drafts";
  return actor ? "a worker that has the job cannot complete it" : "it is terminated";
}

/** The part of an instance that runs again. */
interface Cut {
  start: Visit;
  region: Set<Visit>;
  rerun: Rerun;
}

/** The latest element instance from which all required steps can run again. */
function findCut(replayed: Replayed, fix: Fix, first: Use, required: Use[]): Cut | string {
  const before = new Set([first.visit]);
  for (const { causes, parent } of before)
    for (const it of parent ? [...causes, parent] : causes) before.add(it);
  let obstacle = "no element before it can run again";
  for (const start of [...before].reverse().sort((one, other) => other.start - one.start)) {
    const { node, parent, loop } = start;
    if (!parent || !isActive(parent) || !node.canActivate || isJoin(node)) continue;
    if (loop === "iteration" || start.isSuperseded) continue;
    if (chainOf(parent).some((it) => it.node.kind === "AdHocSubProcess")) continue;
    const region = regionOf(replayed.trace, start);
    if (!required.every((it) => region.has(it.visit))) continue;
    const rerun = obstacleTo(replayed, fix, start, region) ?? rerunOf(replayed, fix, start, region);
    if (typeof rerun !== "string") return { start, region, rerun };
    obstacle = rerun;
  }
  return obstacle;
}

function obstacleTo(
  { trace, runs: { log } }: Replayed,
  fix: Fix,
  start: Visit,
  region: ReadonlySet<Visit>,
): string | undefined {
  const isInside = (it: Visit | undefined) => it !== undefined && region.has(it);
  for (const it of region) {
    const name = `"${it.node.name}"`;
    if (it !== start && !isInside(it.parent) && !it.causes.every(isInside))
      return `another branch has joined it at ${name}`;
    if (it.node.isCompensable && !isActive(it)) return `${name} takes part in a compensation`;
    if (it.node.isPinned && it.called && fix.sourceIn(it.called.process))
      return `${name} is bound to its version of the process`;
  }
  const others = trace.visits.filter((it) => !region.has(it) && it.end > start.start);
  if (others.some((it) => it.isManual && it.start > start.start && it.parent === start.parent))
    return "the instance was modified since";
  /** By scope and name: the first write of the region. */
  const overwritten = new Map<string, (typeof log)[number]>();
  for (const write of log.filter((it) => isActive(it.scope) && !region.has(it.scope))) {
    const id = `${write.scope.key} ${write.name}`;
    if (overwritten.has(id) && !isInside(write.by))
      return `${write.by ? `"${write.by.node.name}"` : "somebody"} has set ${write.name} since`;
    if (isInside(write.by) && !overwritten.has(id)) overwritten.set(id, write);
  }
  const around = chainOf(start);
  for (const { scope, name, at } of overwritten.values()) {
    // A modification names scopes by element id, which a body shares with its iterations.
    if (scope.loop || !around.includes(scope)) return `${name} cannot be restored in its scope`;
    const reader = others.find(
      (it) =>
        (isActive(it) ? it.start : it.end) > at &&
        chainOf(it).includes(scope) &&
        mayRead(it.node, name),
    );
    if (reader) return `"${reader.node.name}" on another branch may have read ${name}`;
  }
  return undefined;
}

function mayRead({ inputs, outputs, logic, call, settings, flows, loop }: Node, name: string) {
  const sources = [...inputs, ...outputs, logic].map((it) => it?.source);
  const all = [...sources, ...settings.values(), ...flows.map((it) => it.condition)];
  const text = [...all, loop?.outputElement].filter((it) => it?.startsWith("=")).join("\n");
  return call !== undefined || logic?.kind === "decision" || mentions(text, name);
}

/** An element as it is after the migration, if its instance has one. */
function migrated(node: Node, { process }: Visit, { target }: Fix): Node | undefined {
  return process.id === target.id ? counterpart(node, process, target) : node;
}

function rerunOf(
  { trace }: Replayed,
  fix: Fix,
  start: Visit,
  region: ReadonlySet<Visit>,
): Rerun | string {
  const node = fix.isSubject(start.origin) ? fix.node : migrated(start.node, start, fix);
  if (!node) return `the latest version has no "${start.node.name}"`;
  const terminate: Rerun["terminate"] = [...region]
    .filter((it) => isActive(it) && it.parent === start.parent)
    .map((it) => ({ elementInstanceKey: it.key }));
  const waiting = trace.tokens.filter((it) => it.from.instance === start.instance);
  const own = waiting.filter((it) => region.has(it.from) && it.from.parent === start.parent);
  for (const [id, [token]] of Map.groupBy(own, (it) => it.to?.id)) {
    const join = token?.to && migrated(token.to, token.from, fix);
    if (!join || !isJoin(join)) return "a token is between two elements: resume the instance first";
    if (waiting.some((it) => it.to?.id === id && !region.has(it.from)))
      return `another branch waits at "${join.name}"`;
    terminate.push({ elementId: join.id });
  }
  if (terminate.length === 0) return "no token has come from there";
  const { processInstanceKey } = start.instance;
  const ancestorKey = start.parent?.key ?? processInstanceKey;
  return { processInstanceKey, elementId: node.id, name: node.name, ancestorKey, terminate };
}

/** Gives every remaining variable its fixed value, from before the repeated steps if they have set it. */
function writesOf({ trace, runs }: Replayed, fix: Fix, cut?: Cut): Write[] {
  const { actual, fixed, log } = runs;
  const scopes = trace.visits.filter((it) => isActive(it) && !cut?.region.has(it));
  const undone = Map.groupBy(
    log.filter((it) => it.by && cut?.region.has(it.by)).reverse(),
    (it) => it.scope,
  );
  const around = cut ? chainOf(cut.start) : [];
  return scopes.reverse().flatMap((scope) => {
    const values = new Map(fixed.local(scope));
    for (const { name, value = "null" } of undone.get(scope) ?? []) values.set(name, value);
    const isModified = around.includes(scope) && !scope.loop;
    const id = scope.node.kind === "Process" ? "" : migrated(scope.node, scope, fix)?.id;
    return differing(actual.local(scope), values).map((name) => ({
      scopeKey: scope.key,
      scope: scope.parent && scope.node.name,
      ...(isModified && id !== undefined && { scopeId: id }),
      name,
      before: actual.local(scope).get(name),
      after: values.get(name) ?? "null",
    }));
  });
}

function migrationsOf(visits: Visit[], region: Set<Visit>, fix: Fix): Plan["migrations"] | string {
  const { target } = fix;
  const migrations: Plan["migrations"] = [];
  const active = visits.filter(isActive);
  for (const root of active) {
    const { process, node, key } = root;
    if (node.kind !== "Process" || process.id !== target.id) continue;
    if (process === target || region.has(root)) continue;
    const source = fix.sourceIn(process);
    for (const it of active.filter(({ instance }) => instance === root.instance)) {
      const next = counterpart(it.node, process, target);
      if (!next) return `needs a mapping for "${it.node.name}": migrate it by hand first`;
      if (source && leadsTo(target, next, fix.node) && !leadsTo(process, it.node, source))
        return `waits at "${it.node.name}", which the latest version has before "${fix.node.name}"`;
    }
    migrations.push({ processInstanceKey: key, mapping: mappingOf(process, fix) });
  }
  return migrations;
}

/** Maps elements to their counterparts, and the flows into joins by their ids. */
function mappingOf(process: Visit["process"], { target }: Fix): Mapped[] {
  return [...process.nodes.values()].flatMap((node) => {
    const next = node.kind === "Process" ? undefined : counterpart(node, process, target);
    if (!next) return [];
    const flows = isJoin(node) ? node.incoming.filter((it) => next.incoming.includes(it)) : [];
    return [
      { sourceElementId: node.id, targetElementId: next.id },
      ...flows.map((id) => ({ sourceElementId: id, targetElementId: id })),
    ];
  });
}

/** Whether the fixed run differs from the recorded one in a way that still matters. */
export const isAffected = ({ uses, trace, runs }: Replayed): boolean =>
  uses.length > 0 || trace.visits.some((it) => isActive(it) && runs.differingIn(it).length > 0);

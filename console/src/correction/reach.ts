/** What follows an element in a model, and whether a process can run again from there. */
import { activationObstacle, ancestorsOf, nameOf } from "../model/elements.ts";
import type { Element, Flow, Model } from "../model/model.ts";

export interface Reach {
  /** The element, and all that can follow it in its scope without a loop leading back. */
  elements: Set<string>;
  /** The sub-processes around it. */
  scopes: string[];
  /** The parallel and inclusive joins among them. `own` are their flows from these elements. */
  joins: { id: string; isParallel: boolean; own: string[]; hasOthers: boolean }[];
  /**
   * The other flows by which a concurrent token can enter these elements. An alternative leaves an exclusive gateway that
   * also leads to the element.
   */
  merges: { from: string; to: string; isAlternative: boolean }[];
}

/** The targets of flows and links, and boundary events, by element. */
function successors({ elements, flows }: Model): Map<string, string[]> {
  const all = [...elements.values()];
  const catches = all.filter((it) => it.link && it.kind === "intermediateCatchEvent");
  const edges = [
    ...flows.values(),
    ...all.flatMap((it) => (it.attachedTo ? [{ from: it.attachedTo, to: it.id }] : [])),
    ...all.flatMap((it) =>
      catches
        .filter((to) => to !== it && to.link === it.link && to.parent === it.parent)
        .map((to) => ({ from: it.id, to: to.id })),
    ),
  ];
  const targets = new Map<string, string[]>();
  for (const { from, to } of edges) targets.set(from, [...(targets.get(from) ?? []), to]);
  return targets;
}

/** The same without the edges that close a loop. */
function forwardSuccessors(model: Model): Map<string, string[]> {
  const all = successors(model);
  const targets = new Set([...all.values()].flat());
  const forward = new Map<string, string[]>();
  const path = new Set<string>();
  const visit = (id: string) => {
    if (forward.has(id)) return;
    path.add(id);
    const next = all.get(id)?.filter((it) => !path.has(it)) ?? [];
    forward.set(id, next);
    for (const it of next) visit(it);
    path.delete(id);
  };
  for (const id of model.elements.keys()) if (!targets.has(id)) visit(id);
  return forward;
}

function closure(next: ReadonlyMap<string, string[]>, start: string): Set<string> {
  const all = new Set([start]);
  for (const id of all) for (const it of next.get(id) ?? []) all.add(it);
  return all;
}

const isChoice = (model: Model, id: string): boolean =>
  ["exclusiveGateway", "eventBasedGateway"].includes(model.elements.get(id)?.kind ?? "");

export function reachOf(model: Model, start: string): Reach {
  const next = forwardSuccessors(model);
  const scopes = ancestorsOf(model, start).slice(0, -1);
  const elements = closure(next, start);
  const isOwn = ({ from }: Flow) => elements.has(from);
  const joins = [...elements].flatMap((id) => {
    const kind = model.elements.get(id)?.kind;
    const isParallel = kind === "parallelGateway";
    if (!isParallel && kind !== "inclusiveGateway") return [];
    const flows = [...model.flows.values()].filter((it) => it.to === id);
    if (flows.length < 2) return [];
    const own = flows.filter(isOwn).map((it) => it.id);
    return [{ id, isParallel, own, hasOthers: own.length < flows.length }];
  });
  const forks = (id: string) =>
    model.elements.get(id)?.isNonInterrupting ||
    (!isChoice(model, id) && [...model.flows.values()].filter((it) => it.from === id).length > 1);
  const isConcurrent = [...model.elements.keys()].some((it) => !elements.has(it) && forks(it));
  const merges = (isConcurrent ? [...next] : []).flatMap(([from, targets]) =>
    targets
      .filter((to) => !elements.has(from) && elements.has(to) && to !== start)
      .filter((to) => joins.every((it) => it.id !== to))
      .map((to) => ({
        from,
        to,
        isAlternative: isChoice(model, from) && closure(next, from).has(start),
      })),
  );
  return { elements, scopes, joins, merges };
}

/** Its children have no single place in which to start. */
const isClosed = ({ isMultiInstance, kind, isEventSubProcess }: Element): boolean =>
  isMultiInstance || kind === "adHocSubProcess" || isEventSubProcess === true;

/** Why no instance can run again from this element. */
export function startObstacle(model: Model, element: Element): string | undefined {
  const around = ancestorsOf(model, element.id).flatMap((it) => model.elements.get(it) ?? []);
  const closed = around.findLast(isClosed);
  if (closed) return `It is inside "${closed.name}", which can only run again as a whole.`;
  if (element.isEventSubProcess) return "An event sub-process runs only for its event.";
  const isJoin = reachOf(model, element.id).joins.some((it) => it.id === element.id);
  return isJoin
    ? `"${nameOf(model, element.id)}" joins branches. Choose an element before or after it.`
    : activationObstacle(model, element);
}

/** The element itself, or the sub-process that has to run again for it. */
export const defaultStart = (model: Model, id: string): string =>
  ancestorsOf(model, id).findLast((it) => {
    const scope = model.elements.get(it);
    return scope && isClosed(scope);
  }) ?? id;

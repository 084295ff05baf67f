/** Queries on the elements of a model. */
import { words } from "../format.ts";
import type { Element, Model } from "./model.ts";

/** The ids of the sub-processes and the process around an element, innermost first. */
export function ancestorsOf(model: Model, id: string): string[] {
  const parent = model.elements.get(id)?.parent;
  return parent ? [parent, ...ancestorsOf(model, parent)] : [];
}

/** All elements inside a process or sub-process, at any depth. A file may hold several processes. */
export const elementsIn = (model: Model, scope: string): Element[] =>
  [...model.elements.values()].filter((it) => ancestorsOf(model, it.id).includes(scope));

export const nameOf = (model: Model | undefined, id: string): string =>
  model?.elements.get(id)?.name ?? id;

const predecessorOf = (model: Model, id: string): Element | undefined =>
  model.elements.get([...model.flows.values()].find((it) => it.to === id)?.from ?? "");

/**
 * A distinct label for each element of a process. Names that repeat get the sub-process, the predecessor and the id,
 * as far as needed.
 */
export function labelsOf(model: Model, process: string): Map<string, string> {
  const kind = (it: Element) => words(it.kind.replace(/([A-Z])/g, " $1")).toLowerCase();
  const details: ((it: Element) => string | undefined)[] = [
    (it) => (it.parent === process ? undefined : ` in ${nameOf(model, it.parent)}`),
    (it) => {
      if (it.attachedTo) return ` on ${nameOf(model, it.attachedTo)}`;
      const before = predecessorOf(model, it.id);
      return before && ` after ${before.name}`;
    },
    (it) => ` [${it.id}]`,
  ];
  const elements = elementsIn(model, process);
  const labels = new Map(elements.map((it) => [it.id, `${it.name} (${kind(it)})`]));
  for (const detail of details) {
    const all = [...labels.values()];
    for (const it of elements) {
      const label = labels.get(it.id) ?? "";
      if (all.indexOf(label) !== all.lastIndexOf(label))
        labels.set(it.id, label + (detail(it) ?? ""));
    }
  }
  return labels;
}

/** Why a modification cannot put a token on this element. */
export function activationObstacle(model: Model, element: Element): string | undefined {
  if (element.kind === "startEvent" || element.kind === "boundaryEvent")
    return "A start or boundary event cannot get a token. Choose the element after it.";
  if (predecessorOf(model, element.id)?.kind === "eventBasedGateway")
    return "An event after an event-based gateway cannot get a token. Choose the gateway.";
  if (element.isForCompensation) return "A compensation handler cannot get a token.";
  return undefined;
}

/** The events that can catch an error thrown at an element, innermost first. One without `error` catches all codes. */
export function errorCatchers(model: Model, id: string): Element[] {
  const events = [...model.elements.values()].filter((it) => it.isErrorEvent);
  const path = [id, ...ancestorsOf(model, id)];
  const startsIn = (event: Element, scope: string) => {
    const parent = model.elements.get(event.parent);
    // An event sub-process does not catch the errors that it throws itself.
    return event.kind === "startEvent" && parent?.parent === scope && !path.includes(parent.id);
  };
  const all = path.flatMap((scope) => [
    ...events.filter((it) => startsIn(it, scope)),
    ...events.filter((it) => it.attachedTo === scope),
  ]);
  return all.filter((it, at) => all.findIndex((other) => other.error === it.error) === at);
}

/**
 * Steps from element instances, for an instance without variable history. Keys give the order of activations. An end has
 * only a time, so within one millisecond it is placed before the activation of its successor.
 */
import type { ElementInstance, InstancePage } from "../../api/types.ts";
import type { Model } from "../../model/model.ts";
import { BODY, keyOf } from "../scopes.ts";
import type { Step } from "./steps.ts";

interface Node {
  element: ElementInstance;
  /** Epoch milliseconds; infinite while it is active. */
  end: number;
}

export function deriveSteps(
  { instance, sequenceFlows }: Pick<InstancePage, "instance" | "sequenceFlows">,
  elements: readonly ElementInstance[],
  model: Model | undefined,
  isWhole: boolean,
): Step[] {
  const flows = sequenceFlows.flatMap((it) => model?.flows.get(it.elementId) ?? []);
  const [incoming, sources] = [
    Map.groupBy(flows, (it) => it.to),
    new Set(flows.map((it) => it.from)),
  ];
  const steps: Step[] = [];
  const add = (type: Step["type"], timestamp: string, fields: Partial<Step>) =>
    steps.push({ type, timestamp, processDefinitionKey: instance.processDefinitionKey, ...fields });
  const fieldsOf = (it: ElementInstance): Partial<Step> => ({
    elementInstanceKey: keyOf(it),
    elementId: it.elementId,
    elementType: it.type,
    scopeKey: it.elementInstanceScopeKey,
  });
  // By time, and within it the innermost first.
  const nodes = elements.map(
    (element): Node => ({ element, end: element.endDate ? Date.parse(element.endDate) : Infinity }),
  );
  const byEnd = nodes.toReversed().sort((one, other) => one.end - other.end || 0);
  const children = Map.groupBy(nodes, (it) => it.element.elementInstanceScopeKey);
  /** Active nodes by element id, the oldest first. */
  const active = new Map<string, Set<Node>>();
  const ended = new Set<string>();
  const end = (node: Node) => {
    const { element } = node;
    if (!element.endDate || !active.get(element.elementId)?.delete(node)) return;
    children.get(keyOf(element))?.forEach(end);
    ended.add(element.elementId);
    const type = element.state === "TERMINATED" ? "ELEMENT_TERMINATED" : "ELEMENT_COMPLETED";
    add(type, element.endDate, fieldsOf(element));
  };
  let next = 0;
  const endBefore = (time: number) => {
    for (let node = byEnd[next]; node && node.end < time; node = byEnd[++next]) end(node);
  };
  for (const node of nodes) {
    const { element } = node;
    const [start, into] = [Date.parse(element.startDate), incoming.get(element.elementId) ?? []];
    endBefore(start);
    const host = model?.elements.get(element.elementId)?.attachedTo;
    for (const id of [...into.map((it) => it.from), ...(host ? [host] : [])]) {
      const isPredecessor = (it: Node) =>
        it.end <= start && it.element.elementInstanceScopeKey === element.elementInstanceScopeKey;
      const predecessor = [...(active.get(id) ?? [])].find(isPredecessor);
      if (predecessor) end(predecessor);
    }
    for (const flow of into) {
      if (ended.has(flow.from))
        add("SEQUENCE_FLOW_TAKEN", element.startDate, { elementId: flow.id });
    }
    active.set(element.elementId, (active.get(element.elementId) ?? new Set<Node>()).add(node));
    add("ELEMENT_ACTIVATED", element.startDate, fieldsOf(element));
    const isLeaf = element.type !== BODY && !children.has(keyOf(element));
    if (node.end <= start && isLeaf && !sources.has(element.elementId)) end(node);
  }
  // Activations that are not loaded may precede the remaining ends.
  if (isWhole) for (const node of byEnd) end(node);
  return steps;
}

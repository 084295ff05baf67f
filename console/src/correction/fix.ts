/** The fixed element in the latest version, and how it relates to the elements of older versions. */
import { callForText } from "../api/client.ts";
import { findAll } from "../api/paging.ts";
import type { DecisionDefinition, Definition } from "../api/types.ts";
import { cached } from "./cache.ts";
import { behaviorOf, counterpart, loadProcess, type Node, type Process } from "./definition.ts";
import type { Subject } from "./subject.ts";
import type { Place } from "./trace.ts";

export interface Fix {
  subject: Subject;
  definition: Definition;
  target: Process;
  node: Node;
  /** The latest version of the decision that `node` calls, and the first version with the fault. */
  decision: (DecisionDefinition & { faultySince: number }) | undefined;
  /** Whether it is the element that `node` replaces, or the one after it if `node` is new. */
  isSubject: (place: Place) => boolean;
  /** That element of a version. */
  sourceIn: (process: Process) => Node | undefined;
  /** The ids by which instances have passed it. */
  sourceIds: string[];
  /** Whether an element is as it was in the version in which the fault was found. */
  isFaulty: (node: Node) => boolean;
  process: (key: string, id: string) => Promise<Process>;
  decisionXml: (key: string) => Promise<string>;
}

/** `element` is an id in `definition`, the latest version. */
export async function loadFix(
  subject: Subject,
  definition: Definition,
  element: string,
): Promise<Fix> {
  const { processDefinitionId, processDefinitionKey, tenantId } = definition;
  const process = cached(loadProcess);
  const decisionXml = cached((key: string) =>
    callForText("GET", `/v2/decision-definitions/${key}/xml`),
  );
  const target = await process(processDefinitionKey, processDefinitionId);
  const node = target.nodes.get(element);
  if (!node) throw new Error(`Version ${definition.version} has no element ${element}.`);
  const sources = new Map<Process, Node | undefined>();
  const sourceIn = (it: Process) => {
    if (!sources.has(it)) sources.set(it, sourceOf(node, target, it));
    return sources.get(it);
  };
  const filter = { processDefinitionId, tenantId, version: subject.version };
  const [origin] = await findAll("process-definitions", filter);
  const faulty =
    origin && sourceIn(await process(origin.processDefinitionKey, processDefinitionId));
  const decision =
    node.logic?.kind === "decision"
      ? await latestDecision(node.logic.source, tenantId, decisionXml)
      : undefined;
  const isFaulty = (it: Node) => faulty !== undefined && behaviorOf(it) === behaviorOf(faulty);
  const sourceIds = [...new Set([node.id, faulty?.id ?? node.id])];
  const isSubject = (it: Place) => sourceIn(it.process) === it.node;
  const related = { isSubject, sourceIn, sourceIds, isFaulty };
  return { subject, definition, target, node, decision, ...related, process, decisionXml };
}

function sourceOf(node: Node, target: Process, process: Process): Node | undefined {
  if (process.id !== target.id) return undefined;
  const chain = new Set([node]);
  for (const it of chain) {
    const source = counterpart(it, target, process);
    if (source) return it === node ? source : firstRemoved(source, process, target);
    const next = it.flows.length === 1 && target.nodes.get(it.flows[0]?.to ?? "");
    if (next) chain.add(next);
  }
  return undefined;
}

/** Goes back over the elements that the target no longer has. */
function firstRemoved(node: Node, process: Process, target: Process): Node {
  const chain = new Set([node]);
  for (const it of chain) {
    const [only, other] = [...process.nodes.values()].filter(({ next }) => next.includes(it.id));
    if (only?.canActivate && !other && !counterpart(only, process, target)) chain.add(only);
  }
  return [...chain].at(-1) ?? node;
}

/** The fault is taken to be in the previous content. Deploying a file again repeats its content. */
async function latestDecision(
  decisionDefinitionId: string,
  tenantId: string,
  xmlOf: Fix["decisionXml"],
): Promise<Fix["decision"]> {
  const sort = [{ field: "version", order: "DESC" }];
  const all = await findAll("decision-definitions", { decisionDefinitionId, tenantId }, { sort });
  const contents = new Set<string>();
  let faultySince = 0;
  for (const { decisionDefinitionKey, version } of all) {
    if (contents.add(await xmlOf(decisionDefinitionKey)).size > 2) break;
    faultySince = version;
  }
  return all[0] && { ...all[0], faultySince };
}

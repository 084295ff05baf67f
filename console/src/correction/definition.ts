/** A process definition, reduced to what reads and writes variables. Parsed without the DOM. */
// @ts-expect-error the package exports its types under another path
import { BpmnModdle } from "bpmn-moddle";
import { callForText } from "../api/client.ts";
import type { Mapping } from "../model/model.ts";

export interface Node {
  id: string;
  name: string;
  /** `ServiceTask`, `BoundaryEvent`, ... */
  kind: string;
  /** The kind with its event definition and loop. A migration maps only equal types. */
  type: string;
  inputs: Mapping[];
  outputs: Mapping[];
  /** A script's expression, or a decision's id. */
  logic?: { kind: "script" | "decision"; source: string; resultVariable: string };
  call?: { passesAll: boolean; returnsAll: boolean };
  /** It calls a decision or process by deployment or version tag. */
  isPinned: boolean;
  loop?: Partial<Record<"inputElement" | "outputElement" | "outputCollection", string>>;
  /** Its other attributes by path, with those of the events that it subscribes to. */
  settings: Map<string, string>;
  /** The outgoing flows, in the order in which a gateway evaluates them. */
  flows: { id: string; to: string; condition: string | undefined; isDefault: boolean }[];
  incoming: string[];
  /** Where a token can go next: along flows and links, and to boundary events. */
  next: string[];
  attachedTo: string | undefined;
  /** A worker or a person sees its variables. */
  actor: "worker" | "user" | undefined;
  /** It creates jobs, for itself or for its listeners. */
  hasJobs: boolean;
  /** Task listeners may deny a change of its local variables. */
  hasUpdateListeners: boolean;
  /** It gets the variables of a message or signal. */
  isReceiver: boolean;
  /** What happens outside the engine if it runs again. */
  effect: string | undefined;
  canActivate: boolean;
  isCompensable: boolean;
}

export interface Process {
  key: string;
  id: string;
  nodes: Map<string, Node>;
  /** The conditions of its conditional events. */
  conditions: string;
}

/** An element of bpmn-moddle. Extension elements have their attributes as properties. */
// biome-ignore lint/suspicious/noExplicitAny: the properties depend on the tag
type Tag = Record<string, any>;

const tagName = (tag: Tag): string => tag.$type.split(":").at(-1);
const list = (tags: Tag[] | undefined): Tag[] => tags ?? [];
const extension = (tag: Tag | undefined, name: string): Tag | undefined =>
  list(tag?.extensionElements?.values).find((it) => tagName(it) === name);

export async function loadProcess(key: string, id: string): Promise<Process> {
  const xml = await callForText("GET", `/v2/process-definitions/${key}/xml`);
  const { rootElement } = await new BpmnModdle().fromXML(xml);
  const root = list(rootElement.rootElements).find((it) => it.id === id);
  if (!root) throw new Error(`The definition ${key} has no process ${id}.`);
  const tags = [root];
  for (const it of tags) tags.push(...list(it.flowElements));
  const elements = tags.filter((it) => it === root || it.$instanceOf("bpmn:FlowNode"));
  const events = elements.flatMap((it) => list(it.eventDefinitions));
  return {
    key,
    id,
    nodes: new Map(elements.map((it) => [it.id, nodeOf(it)])),
    conditions: events.map((it) => it.condition?.body ?? "").join("\n"),
  };
}

function nodeOf(tag: Tag): Node {
  const kind = tagName(tag);
  const siblings = list(tag.$parent.flowElements);
  const into = siblings.filter((it) => it.targetRef === tag);
  const rank = (flow: Tag) => list(tag.outgoing).indexOf(flow) >>> 0;
  const out = siblings.filter((it) => it.sourceRef === tag).sort((a, b) => rank(a) - rank(b));
  const boundaries = siblings.filter((it) => it.attachedToRef === tag);
  const event = eventOf(tag);
  const link = (it: Tag) => (eventOf(it) === "Link" ? it.eventDefinitions[0].name : undefined);
  const links = siblings.filter(
    (it) => link(tag) && link(it) === link(tag) && tagName(it) === "IntermediateCatchEvent",
  );
  const subscribed = [
    ...boundaries,
    ...(kind === "EventBasedGateway" ? out.map((it) => it.targetRef) : []),
    ...list(tag.flowElements)
      .flatMap((it) => (it.triggeredByEvent ? list(it.flowElements) : []))
      .filter((it) => tagName(it) === "StartEvent"),
  ];
  const mappings = (name: string): Mapping[] =>
    list(extension(tag, "ioMapping")?.$children)
      .filter((it) => tagName(it) === name)
      .map(({ source = "", target }) => ({ source, target }));
  const [script, decision] = [extension(tag, "script"), extension(tag, "calledDecision")];
  const [called, loop] = [extension(tag, "calledElement"), tag.loopCharacteristics];
  const logic = script ?? decision;
  const jobType = (
    extension(tag, "taskDefinition") ?? extension(tag.eventDefinitions?.[0], "taskDefinition")
  )?.type;
  const hasJob = jobType !== undefined || extension(tag, "executionListeners") !== undefined;
  return {
    id: tag.id,
    name: tag.name?.replace(/\s+/g, " ").trim() || tag.id,
    kind,
    type: [kind, event, tag.triggeredByEvent, loop && `loop ${!!loop.isSequential}`].join(),
    inputs: mappings("input"),
    outputs: mappings("output"),
    ...(logic && {
      logic: {
        kind: script ? "script" : "decision",
        source: logic.expression ?? logic.decisionId,
        resultVariable: logic.resultVariable,
      },
    }),
    ...(called && {
      call: {
        passesAll: called.propagateAllParentVariables !== "false",
        returnsAll: called.propagateAllChildVariables !== "false",
      },
    }),
    isPinned: ((called ?? decision)?.bindingType ?? "latest") !== "latest",
    ...(loop && { loop: { ...extension(loop, "loopCharacteristics") } }),
    settings: new Map([tag, ...subscribed].flatMap((it, at) => settingsOf(it, String(at)))),
    flows: out.map((it) => ({
      id: it.id,
      to: it.targetRef.id,
      condition: it.conditionExpression?.body?.trim() || undefined,
      isDefault: it === tag.default,
    })),
    incoming: into.map((it) => it.id),
    next: [...out.map((it) => it.targetRef), ...boundaries, ...links]
      .filter((it) => it !== tag)
      .map((it) => it.id),
    attachedTo: tag.attachedToRef?.id,
    actor: kind === "UserTask" ? "user" : hasJob ? "worker" : undefined,
    hasJobs: hasJob || extension(tag, "taskListeners") !== undefined,
    isReceiver: kind === "ReceiveTask" || (/Message|Signal/.test(event) && !/Throw|End/.test(kind)),
    hasUpdateListeners: list(extension(tag, "taskListeners")?.$children).some((it) =>
      /^updat/i.test(it.eventType),
    ),
    effect: effectOf(kind, event, jobType) ?? (hasJob ? "its listeners run again" : undefined),
    canActivate:
      !["Process", "StartEvent", "BoundaryEvent"].includes(kind) &&
      !tag.triggeredByEvent &&
      !tag.isForCompensation &&
      into.every((it) => tagName(it.sourceRef) !== "EventBasedGateway"),
    isCompensable: event === "Compensate" || boundaries.some((it) => eventOf(it) === "Compensate"),
  };
}

const eventOf = (tag: Tag): string =>
  list(tag.eventDefinitions).map(tagName).join().replace("EventDefinition", "");

function effectOf(kind: string, event: string, jobType: string | undefined): string | undefined {
  if (kind === "UserTask") return "somebody does the task again";
  if (jobType) return `the worker of ${jobType} gets a new job`;
  if (kind === "CallActivity") return "a new instance of its process starts";
  if (event === "Timer") return "the timer starts again";
  if (/Throw|End/.test(kind))
    return ["Signal", "Escalation"].includes(event) ? "its event is thrown again" : undefined;
  if (kind === "ReceiveTask" || event === "Message") return "it waits for another message";
  return event === "Signal" ? "it waits for another signal" : undefined;
}

/** Tags that have their own field in a node, or that the engine ignores. */
const NO_SETTINGS = ["ioMapping", "script", "properties"];
const NESTED =
  /^(extensionElements|values|\$children|eventDefinitions|loopCharacteristics|completionCondition|condition|time[A-Z]\w+|(message|signal|error|escalation)Ref)$/;
const NO_ATTRIBUTES = /^(\$type|id|xmlns.*|outputElement|outputCollection|resultVariable)$/;

function settingsOf(tag: Tag, path: string, isRoot = true): [string, string][] {
  if (NO_SETTINGS.includes(tagName(tag))) return [];
  // References are not enumerable.
  return Object.getOwnPropertyNames(tag).flatMap((name): [string, string][] => {
    const value = tag[name];
    if (NESTED.test(name) && value) {
      const all: Tag[] = [value].flat();
      return all.flatMap((it, at) => settingsOf(it, `${path}/${name}${at}${tagName(it)}`, false));
    }
    const isStaticDecision = name === "decisionId" && !value.startsWith("=");
    const isSetting = !NO_ATTRIBUTES.test(name) && !(isRoot && name === "name");
    return isSetting && !isStaticDecision && ["string", "boolean"].includes(typeof value)
      ? [[`${path}@${name}`, String(value).trim()]]
      : [];
  });
}

/** Equal for elements that do the same. */
export const behaviorOf = ({ inputs, outputs, logic, loop, settings, flows, kind }: Node): string =>
  JSON.stringify([
    [inputs, outputs, logic, loop?.outputElement, loop?.outputCollection, [...settings].sort()],
    isSplit({ kind }) && flows.map((it) => [it.to, it.condition, it.isDefault]),
  ]);

export const isSplit = ({ kind }: Pick<Node, "kind">): boolean =>
  kind === "ExclusiveGateway" || kind === "InclusiveGateway";

export const isJoin = ({ kind, incoming }: Node): boolean =>
  (kind === "ParallelGateway" || kind === "InclusiveGateway") && incoming.length > 1;

/** The element of the same type with the same id, or else the only new one with the same name. */
export function counterpart(node: Node, from: Process, to: Process): Node | undefined {
  const same = to.nodes.get(node.id);
  if (same?.type === node.type) return same;
  const [only, other] = [...to.nodes.values()].filter(
    (it) => it.name === node.name && it.type === node.type && !from.nodes.has(it.id),
  );
  return other ? undefined : only;
}

/** Whether a token at one element can get to another in the same scope. */
export function leadsTo({ nodes }: Process, from: Node, to: Node): boolean {
  const reached = new Set(from.next);
  for (const id of reached) for (const it of nodes.get(id)?.next ?? []) reached.add(it);
  return reached.has(to.id);
}

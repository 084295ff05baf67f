/** The elements of one process, with the traits that decide what they can be migrated to. */
import type { Element, Model } from "../model/model.ts";

export interface Node extends Element {
  /** The type in words, such as `timer boundary event`. The engine maps only equal types. */
  type: string;
  loop: "" | "parallel" | "sequential";
  /** The enclosing sub-process; empty at the top level. */
  scope: string;
  /** For an event, the element that holds its subscription; empty for the process itself. */
  subscriber?: string | undefined;
  /** Ids of the incoming sequence flows. */
  incoming: string[];
  /** For a sequence flow, the joining gateway that it leads to. */
  gateway?: string;
  /** The settings that it evaluates when it is activated, by their names in words. */
  settings: Record<string, string>;
  /** Equal for elements that do the same. */
  behavior: string;
}

export type Nodes = ReadonlyMap<string, Node>;

export const JOB_USER_TASK = "job-based user task";

/** Tokens wait on the incoming sequence flows of such a gateway. */
export const isJoin = (it: Node): boolean =>
  ["parallelGateway", "inclusiveGateway"].includes(it.kind) && it.incoming.length > 1;

/** A name that is unique within its process. */
export const labelOf = ({ id, name }: Pick<Element, "id" | "name">): string =>
  name === id ? id : `${name} (${id})`;

export function nodesOf({ xml, elements, flows }: Model, process: string): Nodes {
  const document = new DOMParser().parseFromString(xml, "text/xml");
  const tags = new Map([...document.querySelectorAll("[id]")].map((it) => [it.id, it]));
  const incoming = Map.groupBy(flows.values(), (it) => it.to);
  const outgoing = Map.groupBy(flows.values(), (it) => it.from);
  const scopeOf = (id: string) => {
    const parent = elements.get(id)?.parent ?? "";
    return parent === process ? "" : parent;
  };
  const nodes = new Map<string, Node>();
  // Parents precede their children, so this skips the file's other processes.
  for (const element of elements.values()) {
    const { id, kind, parent } = element;
    const tag = tags.get(id);
    if (!tag || (parent !== process && !nodes.has(parent))) continue;
    const into = incoming.get(id) ?? [];
    const isEventStart = kind === "startEvent" && isEventSubProcess(tag.parentElement);
    const node: Node = {
      ...element,
      type: typeOf(element, tag),
      loop: loopOf(tag),
      scope: scopeOf(id),
      subscriber: isEventStart
        ? scopeOf(parent)
        : (tag.getAttribute("attachedToRef") ??
          into.find((it) => elements.get(it.from)?.kind === "eventBasedGateway")?.from),
      incoming: into.map((it) => it.id),
      settings: settingsOf(tag),
      behavior: JSON.stringify([
        behaviorOf(tag),
        outgoing
          .get(id)
          ?.flatMap((it) => it.condition ?? [])
          .sort() ?? [],
      ]),
    };
    nodes.set(id, node);
    for (const flow of isJoin(node) ? into : []) {
      const name = `${elements.get(flow.from)?.name ?? flow.from} → ${element.name}`;
      const traits = {
        kind: "sequenceFlow",
        type: "sequence flow",
        incoming: [],
        gateway: id,
        behavior: "",
      };
      nodes.set(flow.id, { ...node, ...traits, id: flow.id, name });
    }
  }
  return nodes;
}

type Tag = globalThis.Element;

const SETTINGS: [name: string, selector: string, attribute: string][] = [
  ["assignee", "assignmentDefinition", "assignee"],
  ["candidate groups", "assignmentDefinition", "candidateGroups"],
  ["candidate users", "assignmentDefinition", "candidateUsers"],
  ["due date", "taskSchedule", "dueDate"],
  ["follow-up date", "taskSchedule", "followUpDate"],
  ["priority", ":is(priorityDefinition, jobPriorityDefinition)", "priority"],
  ["retries", "taskDefinition", "retries"],
  ["external form", "formDefinition", "externalReference"],
  ["form key", "formDefinition", "formKey"],
  ["binding", ":is(formDefinition, calledElement)", "bindingType"],
  ["version tag", ":is(formDefinition, calledElement)", "versionTag"],
];

function settingsOf(tag: Tag): Record<string, string> {
  const read = (path: string, attribute: string) =>
    tag.querySelector(`:scope > ${path}`)?.getAttribute(attribute) ?? "";
  const loop = "multiInstanceLoopCharacteristics > extensionElements > loopCharacteristics";
  return {
    ...Object.fromEntries(
      SETTINGS.map(([name, selector, attribute]) => [
        name,
        read(`extensionElements > ${selector}`, attribute),
      ]),
    ),
    "input collection": read(loop, "inputCollection"),
  };
}

/** Its extensions, event definitions and loop, without ids and the order of attributes. */
function behaviorOf(tag: Tag): unknown {
  const describe = (it: Tag): unknown => [
    it.localName,
    [...it.attributes]
      .filter(({ name }) => !/^(id$|xmlns|xsi:)|Ref$/.test(name))
      .map(({ name, value }) => `${name}=${value}`)
      .sort(),
    it.children.length > 0 ? [...it.children].map(describe) : it.textContent?.trim(),
  ];
  const isSetting = ({ localName }: Tag) =>
    /^extensionElements$|EventDefinition$|LoopCharacteristics$|^completionCondition$/.test(
      localName,
    );
  return [tag.getAttribute("default") !== null, [...tag.children].filter(isSetting).map(describe)];
}

const isEventSubProcess = (tag: Tag | null): boolean =>
  tag?.getAttribute("triggeredByEvent") === "true";

function loopOf(tag: Tag): Node["loop"] {
  const loop = tag.querySelector(":scope > multiInstanceLoopCharacteristics");
  if (!loop) return "";
  return loop.getAttribute("isSequential") === "true" ? "sequential" : "parallel";
}

const KINDS: Record<string, string> = {
  subProcess: "sub-process",
  adHocSubProcess: "ad-hoc sub-process",
  eventBasedGateway: "event-based gateway",
};

function typeOf({ kind, jobType }: Element, tag: Tag): string {
  if (isEventSubProcess(tag)) return "event sub-process";
  if (kind === "userTask" && !tag.querySelector(":scope > extensionElements > userTask")) {
    return JOB_USER_TASK;
  }
  const type = KINDS[kind] ?? kind.replace(/[A-Z]/g, (it) => ` ${it.toLowerCase()}`);
  if (jobType && ["scriptTask", "businessRuleTask"].includes(kind)) return `job-based ${type}`;
  const event = [...tag.children].find((it) => it.localName.endsWith("EventDefinition"));
  return event ? `${event.localName.replace("EventDefinition", "")} ${type}` : type;
}

/** What a BPMN file says about its elements, as far as pages tell it. The file itself is drawn by its viewer. */

export interface Mapping {
  source: string;
  target: string;
}

export interface Element {
  id: string;
  name: string;
  /** `serviceTask`, `boundaryEvent`, .. */
  kind: string;
  /** Id of the sub-process or process around it. */
  parent: string;
  documentation?: string;
  jobType?: string;
  /** Process, decision or form that it calls. */
  calls?: string;
  message?: string;
  correlationKey?: string;
  /** Duration, date or cycle of its timer. */
  timer?: string;
  signal?: string;
  error?: string;
  /** Set for an error event, including one without a code. */
  isErrorEvent?: boolean;
  /** The activity of a boundary event. */
  attachedTo?: string;
  isNonInterrupting?: boolean;
  isForCompensation?: boolean;
  isEventSubProcess?: boolean;
  /** The name of its link event. */
  link?: string;
  /** Has a `zeebe:agentDefinition`. */
  isAgent?: boolean;
  /** The variable that holds the item of each multi-instance iteration. */
  inputElement?: string;
  inputs: Mapping[];
  outputs: Mapping[];
  headers: Mapping[];
  isMultiInstance: boolean;
}

export interface Flow {
  id: string;
  from: string;
  to: string;
  condition?: string;
}

export interface Model {
  xml: string;
  elements: Map<string, Element>;
  flows: Map<string, Flow>;
}

const INTERMEDIATE = new Set([
  "laneSet",
  "lane",
  "dataObject",
  "dataObjectReference",
  "dataStoreReference",
  "textAnnotation",
  "association",
  "group",
]);

export function readModel(xml: string): Model {
  const model: Model = { xml, elements: new Map(), flows: new Map() };
  const document = new DOMParser().parseFromString(xml, "text/xml");
  const named = new Map(
    [...document.querySelectorAll("[id]")].map((it) => [it.getAttribute("id") ?? "", it]),
  );
  for (const process of children(document.documentElement, "process")) {
    addElement(model, process, "", named);
    addChildren(model, process, named);
  }
  return model;
}

function addChildren(
  model: Model,
  scope: globalThis.Element,
  named: Map<string, globalThis.Element>,
): void {
  const parent = scope.getAttribute("id") ?? "";
  for (const child of scope.children) {
    const id = child.getAttribute("id");
    if (id === null || INTERMEDIATE.has(child.localName)) continue;
    if (child.localName === "sequenceFlow") {
      const flow: Flow = {
        id,
        from: child.getAttribute("sourceRef") ?? "",
        to: child.getAttribute("targetRef") ?? "",
      };
      const condition = children(child, "conditionExpression")[0]?.textContent?.trim();
      if (condition) flow.condition = condition;
      model.flows.set(id, flow);
    } else if (child.querySelector(":scope > incoming, :scope > outgoing") || hasKind(child)) {
      addElement(model, child, parent, named);
      addChildren(model, child, named);
    }
  }
}

const hasKind = (element: globalThis.Element): boolean =>
  /(Task|task|Event|Gateway|Activity|SubProcess|subProcess|transaction)$/.test(element.localName);

function addElement(
  model: Model,
  it: globalThis.Element,
  parent: string,
  named: Map<string, globalThis.Element>,
): void {
  const id = it.getAttribute("id") ?? "";
  const extensions = children(it, "extensionElements")[0];
  const mappings = children(extensions, "ioMapping")[0];
  const loop = children(it, "multiInstanceLoopCharacteristics")[0];
  const element: Element = {
    id,
    name: it.getAttribute("name")?.replace(/\s+/g, " ").trim() || id,
    kind: it.localName,
    parent,
    inputs: pairs(mappings, "input", "source", "target"),
    outputs: pairs(mappings, "output", "source", "target"),
    headers: pairs(children(extensions, "taskHeaders")[0], "header", "value", "key"),
    isMultiInstance: loop !== undefined,
  };
  const facts: Partial<Element> = {
    documentation: children(it, "documentation")
      .map((one) => one.textContent)
      .join("\n\n"),
    jobType: attribute(extensions, "taskDefinition", "type"),
    calls:
      attribute(extensions, "calledElement", "processId") ??
      attribute(extensions, "calledDecision", "decisionId") ??
      attribute(extensions, "formDefinition", "formId"),
    timer: children(it, "timerEventDefinition")[0]?.textContent?.trim(),
    signal: referred(it, "signalEventDefinition", "signalRef", named)?.getAttribute("name"),
    error: referred(it, "errorEventDefinition", "errorRef", named)?.getAttribute("errorCode"),
    isErrorEvent: children(it, "errorEventDefinition").length > 0,
    attachedTo: it.getAttribute("attachedToRef"),
    isNonInterrupting: it.getAttribute("cancelActivity") === "false",
    isForCompensation: it.getAttribute("isForCompensation") === "true",
    isEventSubProcess: it.getAttribute("triggeredByEvent") === "true",
    link: attribute(it, "linkEventDefinition", "name"),
    isAgent: children(extensions, "agentDefinition").length > 0,
    inputElement: attribute(
      children(loop, "extensionElements")[0],
      "loopCharacteristics",
      "inputElement",
    ),
    ...messageOf(it, named),
  } as Partial<Element>;
  for (const [name, fact] of Object.entries(facts)) {
    if (fact) Object.assign(element, { [name]: fact });
  }
  model.elements.set(id, element);
}

function messageOf(
  it: globalThis.Element,
  named: Map<string, globalThis.Element>,
): { message?: string; correlationKey?: string } {
  const message =
    named.get(it.getAttribute("messageRef") ?? "") ??
    referred(it, "messageEventDefinition", "messageRef", named);
  if (!message) return {};
  const correlationKey = attribute(
    children(message, "extensionElements")[0],
    "subscription",
    "correlationKey",
  );
  return { message: message.getAttribute("name") ?? "", ...(correlationKey && { correlationKey }) };
}

function referred(
  it: globalThis.Element,
  definition: string,
  reference: string,
  named: Map<string, globalThis.Element>,
): globalThis.Element | undefined {
  return named.get(children(it, definition)[0]?.getAttribute(reference) ?? "");
}

/** By their name without its prefix: files call the namespaces as they like. */
const children = (it: globalThis.Element | undefined, name: string): globalThis.Element[] =>
  [...(it?.children ?? [])].filter((child) => child.localName === name);

const attribute = (
  it: globalThis.Element | undefined,
  child: string,
  name: string,
): string | undefined => children(it, child)[0]?.getAttribute(name) ?? undefined;

const pairs = (
  it: globalThis.Element | undefined,
  child: string,
  source: string,
  target: string,
): Mapping[] =>
  children(it, child).map((one) => ({
    source: one.getAttribute(source) ?? "",
    target: one.getAttribute(target) ?? "",
  }));

/** Turns recorded steps into element instances, the tokens between them, and events in causal order. */
import type { ProcessInstanceStep as Step } from "../api/schema.ts";
import type { ProcessInstance } from "../api/types.ts";
import { children } from "../json.ts";
import { isJoin, type Node, type Process } from "./definition.ts";
import type { History } from "./history.ts";
import { type Assignment, rootOf, type Variables } from "./scopes.ts";

/** An element in one version of its process. */
export interface Place {
  process: Process;
  node: Node;
}

/** An element instance. A migration changes its place. */
export interface Visit extends Place {
  key: string;
  instance: ProcessInstance;
  /** Its place when it was activated. */
  origin: Place;
  /** Its flow scope. For a called process, the call activity. */
  parent: Visit | undefined;
  /** The element instances whose tokens it took. */
  causes: Visit[];
  /** The numbers of events before its activation and its end. */
  start: number;
  end: number;
  state: "active" | "completed" | "terminated";
  loop?: "body" | "iteration";
  /** The root of the instance that it called, if that has a history. */
  called?: Visit;
  /** The variables with which its job or task was completed. */
  submitted?: Variables;
  /** The type of its open incident. */
  incident?: string | undefined;
  /** A modification has activated it. */
  isManual?: boolean;
  /** A modification has moved the token back to it, or to an element before it. */
  isSuperseded?: boolean;
}

/** A token on a sequence flow. */
export interface Token {
  flow: string;
  from: Visit;
  to: Node | undefined;
}

export interface Transition extends Place {
  type: "enter" | "exit";
  visit: Visit;
  /** The results of the input mappings, or of the completion. */
  writes: Assignment[];
}

export type Event =
  | Transition
  | { type: "terminate"; visit: Visit }
  /** A manual write is not an element's, but counts as one `by` the pass that its modification replaces. */
  | { type: "write"; write: Assignment; by: Visit | undefined; isManual: boolean }
  | { type: "rewind"; visits: ReadonlySet<Visit> };

export interface Trace {
  /** In the order of activation. */
  visits: Visit[];
  events: Event[];
  /** The tokens that no element has taken. */
  tokens: Token[];
  /** The number of recorded steps, by process instance key. */
  lengths: Map<string, number>;
}

/** An element instance with all that it contains and all that its tokens have led to. */
export function regionOf({ visits }: Trace, start: Visit): Set<Visit> {
  const region = new Set([start]);
  for (const it of visits) {
    if ((it.parent && region.has(it.parent)) || it.causes.some((cause) => region.has(cause)))
      region.add(it);
  }
  return region;
}

/** `isRestart` tells whether an element that a modification activates takes the place of an earlier visit. */
export function traceOf(history: History, isRestart: (node: Node, of: Visit) => boolean): Trace {
  const trace: Trace = { visits: [], events: [], tokens: [], lengths: new Map() };
  new Tracer(trace, history, undefined, isRestart).run();
  return trace;
}

/** Traces one instance. A called instance is traced as a whole, directly after its call. */
class Tracer {
  private readonly visits = new Map<string, Visit>();
  /** By flow scope, in the order in which they were last activated or ended. */
  private readonly recent = new Map<Visit | undefined, Visit[]>();
  private tokens: Token[] = [];
  /** An activation whose input mappings may still follow. */
  private entering: Transition | undefined;
  /** Activations that an incident has stopped before their input mappings. */
  private readonly stopped = new Set<Visit>();
  /** Writes that belong to a completion, if that follows them directly. */
  private pending: Extract<Event, { type: "write" }>[] = [];

  constructor(
    private readonly trace: Trace,
    private readonly history: History,
    private readonly call: Visit | undefined,
    private readonly isRestart: (node: Node, of: Visit) => boolean,
  ) {}

  run(): void {
    const { steps, instance } = this.history;
    this.trace.lengths.set(instance.processInstanceKey, steps.length);
    // The initial variables precede the activation of their scope.
    const root = steps.find((it) => it.elementType === "PROCESS");
    if (!root) throw new Error(`The history of ${instance.processInstanceKey} has no start.`);
    this.activate(root);
    const started = steps.indexOf(root);
    for (const [at, step] of steps.entries()) {
      if (step.type === "VARIABLE_CREATED" || step.type === "VARIABLE_UPDATED") this.write(step);
      else if (at <= started) continue;
      else if (step.type === "ELEMENT_ACTIVATED") this.activate(step);
      else if (step.type === "ELEMENT_COMPLETED")
        this.complete(this.visitOf(step.elementInstanceKey));
      else this.other(step);
    }
    this.flush();
    this.trace.tokens.push(...this.tokens);
  }

  private visitOf(key: string | null): Visit {
    const visit = this.visits.get(key ?? "");
    if (!visit) throw new Error(`The history has no activation of the element instance ${key}.`);
    return visit;
  }

  private placeOf({ processDefinitionKey, elementId, elementType }: Step): Place {
    const process = this.history.processes.get(processDefinitionKey);
    const [id = "", inner] = (elementId ?? "").split("#");
    const node = process?.nodes.get(elementType === "PROCESS" ? process.id : id);
    if (!process || !node) throw new Error(`The model has no element ${elementId}.`);
    // The inner instances of an ad-hoc sub-process are scopes without a model.
    const bare = { inputs: [], outputs: [], incoming: [], settings: new Map(), actor: undefined };
    return { process, node: inner ? { ...node, ...bare } : node };
  }

  private write(step: Step): void {
    const write = { scope: this.visitOf(step.scopeKey), name: step.name ?? "", value: step.value };
    const by = this.visits.get(step.elementInstanceKey ?? "");
    const event = { type: "write", write, by, isManual: by === undefined } as const;
    const entering = this.entering?.visit === write.scope ? this.entering : undefined;
    if (entering && isInitial(write.scope, step)) this.trace.events.push(event);
    else if (entering && by === write.scope && isInput(entering, write.name))
      entering.writes.push(write);
    else {
      this.enter();
      this.pending.push(event);
    }
  }

  private enter(): void {
    const event = this.entering;
    if (!event) return;
    this.entering = undefined;
    this.trace.events.push(event);
    const called = this.history.called.get(event.visit.key);
    if (called) new Tracer(this.trace, called, event.visit, this.isRestart).run();
  }

  private flush(): void {
    this.enter();
    this.trace.events.push(...this.pending.splice(0));
  }

  private other(step: Step): void {
    const visit = this.visits.get(step.elementInstanceKey ?? "");
    const { entering } = this;
    if (step.type === "INCIDENT_CREATED" && entering && entering.visit === visit) {
      if (visit.node.inputs.length > 0 && entering.writes.length === 0) {
        this.stopped.add(visit);
        this.entering = undefined;
      }
    }

    this.flush();
    if (step.type === "SEQUENCE_FLOW_TAKEN") this.takeFlow(step);
    if (!visit) return;
    if (step.type === "ELEMENT_MIGRATED") Object.assign(visit, this.placeOf(step));
    if (step.type === "INCIDENT_CREATED") visit.incident = step.name ?? "";
    if (step.type === "INCIDENT_RESOLVED") {
      visit.incident = undefined;
      if (this.stopped.delete(visit) && step.cause !== "MODIFICATION") this.begin(visit);
    }
    if (step.type === "ELEMENT_TERMINATED") {
      this.end(visit, "terminated");
      this.trace.events.push({ type: "terminate", visit });
    }
    if (step.type === "COMMAND" && step.cause?.endsWith("_COMPLETION"))
      visit.submitted = new Map([...(visit.submitted ?? []), ...children(step.value || "{}")]);
  }

  private complete(visit: Visit): void {
    this.enter();
    const isOwn = (it: (typeof this.pending)[number]) => it.by === visit;
    const writes = this.pending.filter(isOwn).map((it) => it.write);
    this.pending = this.pending.filter((it) => !isOwn(it));
    this.flush();
    this.end(visit, "completed");
    const { process, node } = visit;
    this.trace.events.push({ type: "exit", visit, process, node, writes });
  }

  private end(visit: Visit, state: Visit["state"]): void {
    Object.assign(visit, { state, end: this.trace.events.length });
    this.recent.get(visit.parent)?.push(visit);
    this.tokens = this.tokens.filter((it) => it.from.parent !== visit);
  }

  private takeFlow({ scopeKey, elementId }: Step): void {
    const flowOf = (it: Visit) => it.node.flows.find(({ id }) => id === elementId);
    const from = this.recent
      .get(this.visitOf(scopeKey))
      ?.findLast((it) => it.state === "completed" && flowOf(it));
    if (!from) return;
    const to = from.process.nodes.get(flowOf(from)?.to ?? "");
    this.tokens.push({ flow: elementId ?? "", from, to });
  }

  private begin(visit: Visit): void {
    const { process, node } = visit;
    this.entering = { type: "enter", visit, process, node, writes: [] };
  }

  private activate(step: Step): void {
    this.enter();
    const isRoot = step.elementType === "PROCESS";
    const parent = isRoot ? this.call : this.visitOf(step.scopeKey);
    const origin = this.placeOf(step);
    const visit: Visit = {
      key: step.elementInstanceKey ?? "",
      instance: this.history.instance,
      ...origin,
      origin,
      parent,
      causes: [],
      start: 0,
      end: Number.POSITIVE_INFINITY,
      state: "active",
    };
    if (step.elementType === "MULTI_INSTANCE_BODY") visit.loop = "body";
    else if (parent?.loop === "body") visit.loop = "iteration";
    if (isRoot && parent) parent.called = visit;
    if (!isRoot && visit.loop !== "iteration") this.connect(visit, step);
    this.flush();
    visit.start = this.trace.events.length;
    this.visits.set(visit.key, visit);
    this.trace.visits.push(visit);
    if (!this.recent.get(parent)?.push(visit)) this.recent.set(parent, [visit]);
    this.begin(visit);
  }

  /** Finds the causes of an activation. */
  private connect(visit: Visit, step: Step): void {
    const { node, parent } = visit;
    const waiting = this.tokens.filter((it) => it.from.parent === parent && it.to?.id === node.id);
    const firsts = [...Map.groupBy(waiting, (it) => it.flow).values()].map((it) => it[0]);
    const taken = isJoin(node) ? firsts : waiting.slice(0, 1);
    this.tokens = this.tokens.filter((it) => !taken.includes(it));
    visit.causes = taken.flatMap((it) => it?.from ?? []);
    if (taken.length > 0) return;
    if (node.incoming.length === 0) {
      // A boundary event or a link.
      const cause = this.recent.get(parent)?.findLast((it) => it.node.next.includes(node.id));
      if (cause) visit.causes = [cause];
    } else if (step.cause !== "CREATION") {
      visit.isManual = true;
      if (step.cause === "MODIFICATION" || step.cause === "BATCH_OPERATION") this.rewind(visit);
    }
  }

  /** A modification that activates an element again replaces its earlier passes. */
  private rewind(visit: Visit): void {
    const siblings = this.recent.get(visit.parent) ?? [];
    const earlier = siblings.find((it) => this.isRestart(visit.node, it));
    if (!earlier) return;
    const visits = regionOf(this.trace, earlier);
    for (const it of visits) it.isSuperseded = true;
    visit.causes = earlier.causes;
    // It has removed their tokens from joins, which is not recorded.
    this.tokens = this.tokens.filter((it) => !visits.has(it.from));
    for (const it of this.pending) it.by ??= earlier;
    this.flush();
    this.trace.events.push({ type: "rewind", visits });
  }
}

/** The variables with which an instance or an iteration starts, before any mapping. */
function isInitial({ node, loop }: Visit, { type, name }: Step): boolean {
  const { inputElement, outputElement = "" } = node.loop ?? {};
  const isGiven = [inputElement, "loopCounter", rootOf(outputElement)].includes(name ?? "");
  return (
    node.kind === "Process" || (loop === "iteration" && type === "VARIABLE_CREATED" && isGiven)
  );
}

const isInput = ({ visit, node, writes }: Transition, name: string): boolean =>
  visit.loop !== "body" &&
  node.inputs.some((it) => rootOf(it.target) === name) &&
  writes.every((it) => it.name !== name);

/** Groups steps into the frames of a replay, and computes tokens and variables as of a frame. */
import type { ElementBadge } from "../../diagram/badges.ts";
import type { Model } from "../../model/model.ts";
import { BODY, modelIdOf } from "../scopes.ts";
import type { Step } from "./steps.ts";

export interface Change {
  frame: number;
  /** Absent if the variable is new. */
  before: Step | undefined;
  after: Step;
}

/** One position of the slider: what one element or one command did, and where the tokens went. */
export interface Frame {
  first: Step;
  /** The latest step about the frame's element. */
  subject: Step | undefined;
  /** The index after its last step. */
  end: number;
  changes: Change[];
  /** The job or user task command of its element. */
  submission: Step | undefined;
}

const isVariable = (it: Step): boolean => it.type.startsWith("VARIABLE_");
const isEnd = (it: Step): boolean =>
  it.type === "ELEMENT_COMPLETED" || it.type === "ELEMENT_TERMINATED";
const variableOf = (it: Step): string => `${it.scopeKey} ${it.name}`;

export function framesOf(steps: readonly Step[]): Frame[] {
  const frames: Frame[] = [];
  const values = new Map<string, Step>();
  // With task listeners, a user task completes in a later command than its submission.
  const completions = new Map<Step["elementInstanceKey"], Step>();
  for (const [index, step] of steps.entries()) {
    const isHead = step.type === "COMMAND" || step.type === "GAP";
    const key = step.elementInstanceKey;
    const isAbout =
      Boolean(key) &&
      (isHead || isEnd(step) || isVariable(step) || step.type.startsWith("INCIDENT_"));
    let frame = frames.at(-1);
    // A command without an element, such as a timer's, shares the frame of the element that it advances.
    const isOther = frame?.subject
      ? frame.subject.elementInstanceKey !== key
      : steps[index - 1]?.type !== "COMMAND";
    if (!frame || isHead || (isAbout && isOther)) {
      frame = { first: step, subject: undefined, end: 0, changes: [], submission: undefined };
      frames.push(frame);
    }
    frame.end = index + 1;
    if (isAbout) frame.subject = step;
    if (step.type === "GAP") values.clear();
    if (step.type === "COMMAND" && key) frame.submission = step;
    if (step.type === "COMMAND" && step.cause === "USER_TASK_COMPLETION")
      completions.set(key, step);
    if (step.type === "ELEMENT_COMPLETED")
      frame.submission = completions.get(key) ?? frame.submission;
    if (isVariable(step)) {
      const before = values.get(variableOf(step));
      frame.changes.push({ frame: frames.length - 1, before, after: step });
      values.set(variableOf(step), step);
    }
  }
  return frames;
}

export interface State {
  badges: Map<string, ElementBadge>;
  /** Elements and flows that were passed. */
  taken: Set<string>;
  /** Active element instances by key. */
  active: Map<string, Step>;
  /** The last change of each variable, by scope key. */
  scopes: Map<string, Map<string, Change>>;
}

const JOINS = ["parallelGateway", "inclusiveGateway"];

/** The state after the frame at `at`. */
export function stateAt(
  steps: readonly Step[],
  frames: readonly Frame[],
  at: number,
  model: Model | undefined,
): State {
  const [taken, active] = [new Set<string>(), new Map<string, Step>()];
  const failed = new Set<string>();
  /** Flows whose tokens wait at a join, by scope key. */
  const waiting = new Map<string, string[]>();
  const targetOf = (flow: string) => model?.flows.get(flow)?.to ?? "";
  for (const step of steps.slice(0, frames[at]?.end ?? 0)) {
    const [key, id, scope] = [
      step.elementInstanceKey ?? "",
      step.elementId ?? "",
      step.scopeKey ?? "",
    ];
    if (step.type === "GAP") for (const it of [active, failed, waiting]) it.clear();
    else if (step.type === "INCIDENT_CREATED") failed.add(key);
    else if (step.type === "INCIDENT_RESOLVED") failed.delete(key);
    else if (isEnd(step)) for (const it of [active, waiting]) it.delete(key);
    else if (step.type === "SEQUENCE_FLOW_TAKEN") {
      taken.add(id);
      if (scope && JOINS.includes(model?.elements.get(targetOf(id))?.kind ?? ""))
        waiting.set(scope, [...(waiting.get(scope) ?? []), id]);
    } else if (step.type.startsWith("ELEMENT_") && step.elementType !== "PROCESS") {
      active.set(key, step);
      taken.add(id);
      const flows = step.type === "ELEMENT_ACTIVATED" && waiting.get(scope);
      // A join takes one token from each of its flows.
      if (flows)
        waiting.set(
          scope,
          flows.filter((it, i) => targetOf(it) !== id || flows.indexOf(it) < i),
        );
    }
  }
  const badges = new Map<string, ElementBadge>();
  const addToken = (id: string, field: "active" | "incidents") => {
    const badge = badges.get(id) ?? { active: 0, incidents: 0 };
    badges.set(id, { ...badge, [field]: badge[field] + 1 });
  };
  const parents = new Set([...active.values()].map((it) => it.scopeKey));
  for (const [key, { elementId, elementType }] of active) {
    // A multi-instance body has the id of its iterations, and counts only while it has none.
    if (elementType !== BODY || !parents.has(key))
      addToken(elementId ?? "", failed.has(key) ? "incidents" : "active");
  }
  for (const flow of [...waiting.values()].flat()) addToken(targetOf(flow), "active");
  return { badges, taken, active, scopes: scopesAt(frames, at, active) };
}

function scopesAt(frames: readonly Frame[], at: number, active: State["active"]): State["scopes"] {
  const scopes: State["scopes"] = new Map();
  for (const { first, changes } of frames.slice(0, at + 1)) {
    if (first.type === "GAP") scopes.clear();
    for (const change of changes) {
      const { scopeKey, name, processInstanceKey } = change.after;
      if (!scopeKey || (scopeKey !== processInstanceKey && !active.has(scopeKey))) continue;
      scopes.set(scopeKey, (scopes.get(scopeKey) ?? new Map()).set(name, change));
    }
  }
  return scopes;
}

/** The id in the model of a frame's element. */
export const elementOf = ({ subject }: Frame): string | undefined =>
  subject?.elementId && subject.elementType !== "PROCESS"
    ? modelIdOf({ elementId: subject.elementId })
    : undefined;

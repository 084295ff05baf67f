import { expect, it } from "vitest";
import type { ElementInstance, InstancePage } from "../../api/types.ts";
import type { Model } from "../../model/model.ts";
import { deriveSteps } from "./derive.ts";
import { framesOf, stateAt } from "./frames.ts";
import type { Step } from "./steps.ts";

const base = {
  timestamp: "",
  processDefinitionKey: "1",
  processInstanceKey: "root",
  scopeKey: "root",
};
const step = (type: Step["type"], id?: string, more: Partial<Step> = {}): Step => ({
  ...base,
  type,
  ...(id && { elementId: id, elementInstanceKey: id }),
  ...more,
});
const flow = (elementId: string) => step("SEQUENCE_FLOW_TAKEN", undefined, { elementId });
const set = (name: string, value: string, by?: string, more: Partial<Step> = {}) =>
  step("VARIABLE_UPDATED", by, { name, value, ...more });

const flows = ["fork>a", "fork>b", "a>join", "b>join"].map((id) => {
  const [from = "", to = ""] = id.split(">");
  return { id, from, to };
});
const model = {
  elements: new Map([["join", { kind: "parallelGateway" }]]),
  flows: new Map(flows.map((it) => [it.id, it])),
} as Model;

/** The tokens and variables after each frame. */
function replay(steps: Step[]): string[] {
  const frames = framesOf(steps);
  return frames.map((_, at) => {
    const { badges, scopes } = stateAt(steps, frames, at, model);
    const tokens = [...badges].flatMap(([id, it]) => Array(it.active).fill(id));
    const changes = [...scopes.values()].flatMap((it) => [...it.values()]);
    return [...tokens, ...changes.map(({ after }) => `${after.name}=${after.value}`)].join(" ");
  });
}

it("gives each element that sets a variable its own frame, and keeps tokens at a join", () => {
  const steps = [
    step("COMMAND"),
    set("x", "1"),
    step("ELEMENT_ACTIVATED", "a"),
    step("ELEMENT_ACTIVATED", "b"),
    set("local", "5", "b", { scopeKey: "b" }),
    step("COMMAND", "a"),
    set("x", "2", "a"),
    step("ELEMENT_COMPLETED", "a"),
    flow("a>join"),
    step("COMMAND"),
    step("ELEMENT_COMPLETED", "b"),
    flow("b>join"),
    step("ELEMENT_ACTIVATED", "join"),
    step("ELEMENT_COMPLETED", "join"),
  ];
  expect(replay(steps)).toEqual([
    "a b x=1",
    "a b x=1 local=5",
    "b join x=2 local=5",
    "join x=2",
    "x=2",
  ]);
  expect(framesOf(steps)[2]?.changes.map((it) => it.before?.value)).toEqual(["1"]);
});

it("carries no token or value across a gap", () => {
  const steps = [
    step("COMMAND"),
    set("x", "1"),
    set("y", "1"),
    step("ELEMENT_ACTIVATED", "a"),
    step("GAP"),
    step("ELEMENT_SNAPSHOT", "b"),
    set("x", "7", undefined, { type: "VARIABLE_SNAPSHOT" }),
  ];
  expect(replay(steps)).toEqual(["a x=1 y=1", "b x=7"]);
  expect(framesOf(steps)[1]?.changes[0]?.before).toBeUndefined();
});

it("derives tokens from element instances that all have the same time", () => {
  const time = "2030-01-01T00:00:00Z";
  const elements = ["fork", "a", "b", "join"].map((id) => ({
    elementId: id,
    elementInstanceKey: id,
    elementInstanceScopeKey: "root",
    startDate: time,
    endDate: id === "join" ? null : time,
  }));
  const page = { instance: base, sequenceFlows: flows.map((it) => ({ elementId: it.id })) };
  const steps = deriveSteps(
    page as unknown as InstancePage,
    elements as ElementInstance[],
    model,
    true,
  );
  expect(replay(steps)).toEqual(["fork", "a b", "b", "join"]);
});
